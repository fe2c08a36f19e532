/** Tests that a node whose systemd signals nothing is pinged instead of asked. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { createApp } from '../../../src/app/app.ts';
import { systemClock } from '../../../src/lib/clock.ts';
import { waitFor } from '../../helpers/wait-for.ts';
import { configOf, startTestDemo } from '../demo/demos.ts';

const watchCalmNode = async () => {
  let asked = 0;
  const demo = await startTestDemo({
    nodes: 1,
    onCommand: (_node, line) => {
      if (line.includes('list-jobs')) asked += 1;
    },
  });
  const runtimeDir = mkdtempSync(join(tmpdir(), 'pt-'));
  const written = configOf(demo);
  const config = { ...written, poll: { ...written.poll, intervalMs: 250 } };
  let inRow = { asked, snapshots: 0 };
  const app = createApp({
    ...{ config, clock: systemClock, random: Math.random, source: 'demo', runtimeDir },
    onObserved: (all) => {
      const snapshots = all.filter(({ kind }) => kind === 'units').length;
      inRow = { asked, snapshots: inRow.asked === asked ? inRow.snapshots + snapshots : 0 };
    },
  });
  onTestFinished(async () => {
    await app.stop();
    rmSync(runtimeDir, { recursive: true, force: true });
  });
  app.start();
  /** Resolves when several snapshots in a row have come without a question. */
  const calm = () => waitFor(() => expect(inRow.asked === asked && inRow.snapshots >= 4).toBe(true), 60_000);
  await calm();
  return { demo, calm, asked: () => asked, facts: () => app.store.getState().facts };
};

it('keeps the snapshot of a calm node fresh without a question, and asks after a signal', async () => {
  const { demo, calm, asked, facts } = await watchCalmNode();
  const before = asked();
  demo.world.request('node01', 'stop', 'flashdns.service');
  demo.advanceTo(demo.world.nowMs + 2000);
  await waitFor(() => expect(asked()).toBeGreaterThan(before));
  await calm();
  const unit = facts()
    .units.get('node01')
    ?.units.find(({ unit }) => unit === 'flashdns.service');
  expect(unit?.sub).toBe('dead');
});
