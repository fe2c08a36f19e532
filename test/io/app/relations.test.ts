/** Tests that unit dependencies are read again as soon as a node's systemd has reloaded its files, and not before. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, onTestFinished, test } from 'vitest';
import { type App, createApp } from '../../../src/app/app.ts';
import type { Config } from '../../../src/config/types.ts';
import type { Demo } from '../../../src/demo/start.ts';
import { driftLine, findDrift } from '../../../src/diagnose/drift.ts';
import { systemClock } from '../../../src/lib/clock.ts';
import { waitFor } from '../../helpers/wait-for.ts';
import { configOf, ssh, startTestDemo } from '../demo/demos.ts';

const UNIT = 'flaredb.service';
const LOST = 'flaredb requires chainfire: missing on node02';

const watching = async (demo: Demo, change: (config: Config) => Config): Promise<App> => {
  const runtimeDir = mkdtempSync(join(tmpdir(), 'pt-'));
  const app = createApp({
    ...{ config: change(configOf(demo)), clock: systemClock, random: Math.random },
    ...{ source: 'demo', runtimeDir },
  });
  onTestFinished(async () => {
    await app.stop();
    rmSync(runtimeDir, { recursive: true, force: true });
  });
  app.start();
  await until(() => expect(app.store.getState().facts.relations.size).toBe(3));
  expect(driftIn(app)).toEqual([]);
  return app;
};

const until = (holds: () => void): Promise<void> => waitFor(holds);

const driftIn = ({ store }: App): readonly string[] => {
  const { topology, inventory, facts } = store.getState();
  return findDrift({ topology, inventory, relations: facts.relations }).map(driftLine);
};

const unitIn = ({ store }: App) =>
  store
    .getState()
    .facts.units.get('node02')
    ?.units.find(({ unit }) => unit === UNIT);

const editFile = (demo: Demo): void =>
  demo.world.inject({ kind: 'unit-file', node: 'node02', unit: UNIT, says: { requires: [] } });

const reload = async (demo: Demo): Promise<void> => {
  const ran = await ssh(demo, ['node02', 'sudo -n systemctl daemon-reload']);
  expect(ran).toMatchObject({ code: 0, err: '' });
  demo.advanceTo(demo.world.nowMs + 1);
};

describe('a daemon-reload on a node', () => {
  test('shows new drift at once through the bus, although the next poll is an hour away', async () => {
    const demo = await startTestDemo();
    const app = await watching(demo, (config) => ({
      ...config,
      poll: { ...config.poll, intervalMs: 3_600_000 },
    }));
    await until(() =>
      expect(app.store.getState().facts.pushed.get('node02')?.feeds.bus).toMatchObject({ state: 'live' }),
    );
    editFile(demo);
    await reload(demo);
    await until(() => expect(driftIn(app)).toEqual([LOST]));
  });

  test('shows new drift at the next snapshot when there is no bus', async () => {
    const demo = await startTestDemo();
    const app = await watching(demo, (config) => ({
      ...config,
      poll: { ...config.poll, intervalMs: 250, timeoutMs: 200 },
      ssh: { ...config.ssh, follow: false },
    }));
    editFile(demo);
    await until(() => expect(unitIn(app)?.needsReload).toBe(true));
    // The file has changed on disk, but systemd still uses what it read before.
    const asked = app.store.getState().facts.units.get('node02')?.atMs ?? 0;
    await until(() =>
      expect(app.store.getState().facts.units.get('node02')?.atMs).toBeGreaterThan(asked + 500),
    );
    expect(driftIn(app)).toEqual([]);
    await reload(demo);
    await until(() => expect(driftIn(app)).toEqual([LOST]));
    expect(unitIn(app)?.needsReload).toBe(false);
  });
});
