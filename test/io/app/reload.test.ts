/**
 * Tests reloading the configuration of a running console. A reload is deferred while a confirmation dialog is open,
 * but a new read-only setting takes effect at once.
 */

import { once } from 'node:events';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { type App, createApp } from '../../../src/app/app.ts';
import { type LoadedConfig, loadConfig } from '../../../src/config/load.ts';
import { systemClock } from '../../../src/lib/clock.ts';
import type { Observation } from '../../../src/model/observation.ts';

/** Creates a console that is not started, and its configuration file. */
const setUp = () => {
  const directory = mkdtempSync(join(tmpdir(), 'pt-reload-'));
  const file = join(directory, 'plasmatop.yaml');
  const load = (text: string, found?: string): LoadedConfig => {
    writeFileSync(file, text);
    return loadConfig({ env: {}, cwd: directory, home: directory, file: found ?? 'plasmatop.yaml' });
  };
  const first = load('nodes: [node01]\n');
  if (!first.ok) throw new Error('the first configuration is bad');
  const runtime = { clock: systemClock, random: Math.random, source: 'live', runtimeDir: directory } as const;
  const observed: Observation[] = [];
  const onObserved = (more: readonly Observation[]): void => void observed.push(...more);
  const app = createApp({ config: first.config, ...runtime, onObserved });
  onTestFinished(async () => {
    await app.stop();
    rmSync(directory, { recursive: true, force: true });
  });
  return { app, directory, file, load, observed };
};

const openRestartDialog = (app: App): void => {
  const target = { kind: 'instance', service: 'fiberlb', node: 'node01' } as const;
  app.store.dispatch({ kind: 'planned', plan: { ...app.plan({ verb: 'restart', target }), refusals: [] } });
};

it('stays read-only if readOnly: true is reloaded while a dialog is open, and the configuration file then becomes invalid', async () => {
  const { app, load } = setUp();
  openRestartDialog(app);
  app.reload(load('nodes: [node01]\nreadOnly: true\n'));
  expect(app.store.getState().config).toMatchObject({ kind: 'waiting' });
  expect(app.store.getState().mode.readOnly).toBe(true);

  app.reload(load('nodes: [node01]\nreadOnly: maybe\n'));
  expect(app.store.getState().config).toMatchObject({ kind: 'bad' });
  expect(app.store.getState().mode.readOnly).toBe(true);

  app.store.dispatch({ kind: 'command', command: 'cancel' });
  await expect.poll(() => app.config().readOnly).toBe(true);
  // The file is still invalid.
  expect(app.store.getState().config).toMatchObject({ kind: 'bad' });
});

it('leaves read-only mode if readOnly: true is added to the configuration and removed again while a dialog is open', () => {
  const { app, load } = setUp();
  openRestartDialog(app);
  app.reload(load('nodes: [node01]\nreadOnly: true\n'));
  app.reload(load('nodes: [node01]\n'));
  expect(app.store.getState().mode.readOnly).toBe(false);
  expect(app.store.getState().config).toBeUndefined();
});

it('reports whether a reload was unchanged, invalid, applied or deferred', async () => {
  const { app, load } = setUp();
  expect(app.reload(load('nodes: [node01]\n'))).toBe('unchanged');
  expect(app.reload(load('nodes: [node01]\nadress: 5\n'))).toBe('bad');
  expect(app.reload(load('nodes: [node01]\ncluster: other\n'))).toBe('applied');
  openRestartDialog(app);
  expect(app.reload(load('nodes: [node01]\ncluster: waited-for\n'))).toBe('deferred');
  expect(app.reload(load('nodes: [node01]\nadress: 5\n'))).toBe('bad');
  app.store.dispatch({ kind: 'command', command: 'cancel' });
  await expect.poll(() => app.config().cluster).toBe('waited-for');
});

it('sends a changed token with the next checks', async () => {
  const { app, directory, load } = setUp();
  const tokens = new Set<string | undefined>();
  const server = createServer((request, response) => {
    tokens.add(request.headers.authorization);
    response.end('ok');
  }).listen(0, '127.0.0.1');
  onTestFinished(() => void server.close());
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  const checks = `[{ id: health, kind: http, port: ${port} }]`;
  writeFileSync(
    join(directory, 'one.yaml'),
    `name: one\nservices: [{ name: front, unit: front.service, checks: ${checks} }]\n`,
  );
  const loadWith = (token: string): LoadedConfig => {
    writeFileSync(join(directory, 'token'), `Authorization: ${token}\n`, { mode: 0o600 });
    const node = '{ name: node01, address: 127.0.0.1, ssh: false }';
    return load(`topology: one.yaml\nnodes: [${node}]\nservices: { front: { headers: token } }\n`);
  };
  app.start();
  expect(app.reload(loadWith('first'))).toBe('applied');
  await expect.poll(() => tokens.has('first')).toBe(true);
  expect(app.reload(loadWith('second'))).toBe('applied');
  await expect.poll(() => tokens.has('second')).toBe(true);
});

it('drops the data from ssh when ssh is turned off', async () => {
  const { app, load, observed } = setUp();
  const connectionState = () => app.store.getState().facts.connections.get('node01')?.state;
  app.start();
  void app.connections?.preflight({ interactive: false, write: () => {} });
  // The connecting state was just reported, and waits for the next frame.
  expect(connectionState()).toBe('none');
  app.reload(load('topology: plasmacloud\nnodes: [node01]\nssh: { enabled: false }\n'));
  expect(app.connections).toBeUndefined();
  expect(observed.map(({ kind }) => kind)).toContain('connection');
  const before = observed.length;
  await expect.poll(() => observed.slice(before).some(({ kind }) => kind === 'probe')).toBe(true);
  expect(connectionState()).toBe('none');
  expect(app.store.getState().facts.pushed.size).toBe(0);

  app.reload(load('nodes: [node01]\n'));
  await expect.poll(connectionState).not.toBe('none');
});

it('reports a missing configuration file instead of searching for another one', () => {
  const { directory, file, load } = setUp();
  mkdirSync(join(directory, 'plasmatop'));
  writeFileSync(join(directory, 'plasmatop', 'plasmatop.yaml'), 'nodes: [elsewhere]\n');
  rmSync(file);
  const environment = { env: { XDG_CONFIG_HOME: directory }, cwd: directory, home: directory };
  expect(loadConfig(environment)).toMatchObject({ ok: true, config: { cluster: 'plasmacloud' } });
  const reloaded = loadConfig({ ...environment, found: file });
  expect(reloaded).toMatchObject({
    ok: false,
    problems: [{ file, message: 'cannot be read: no such file' }],
  });
  expect(load('nodes: [node02]\n', file)).toMatchObject({ ok: true });
});
