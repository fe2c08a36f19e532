/** Tests the early poll of `status`, which shares its ssh connections with the discovery and the poll after it. */

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { pollUntilSettled } from '../../../src/app/settle.ts';
import { loadConfig } from '../../../src/config/load.ts';
import { systemClock } from '../../../src/lib/clock.ts';
import { createSshPool } from '../../../src/observe/ssh/pool.ts';
import { finishCommand, startSshServer } from '../../helpers/ssh-server.ts';

it('a poll that is abandoned returns at once, and does not cut off a login that is in progress', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'pt-early-'));
  const service = '{ name: store, unit: store.service, checks: [{ id: port, kind: tcp, port: 5432 }] }';
  writeFileSync(join(directory, 'one.yaml'), `name: one\nservices: [${service}]\n`);
  // The server holds up the login until it is approved.
  const approval = Promise.withResolvers<void>();
  const server = await startSshServer({
    approval: approval.promise,
    exec: (_, channel) => finishCommand(channel, 0),
  });
  const text = [
    'topology: one.yaml',
    'via: ssh',
    'nodes: [{ name: node01, address: 127.0.0.1, ssh: node01 }]',
    `ssh: { config: ${server.configFile} }`,
  ];
  writeFileSync(join(directory, 'plasmatop.yaml'), text.join('\n'));
  const loaded = loadConfig({ env: {}, cwd: directory, home: directory, file: 'plasmatop.yaml' });
  if (!loaded.ok) throw new Error(JSON.stringify(loaded.problems));
  const states: string[] = [];
  const pool = createSshPool({
    nodes: [{ name: 'node01', target: 'node01' }],
    ssh: loaded.config.ssh,
    runtimeDir: directory,
    clock: systemClock,
    onState: (_, { state }) => states.push(state),
  });
  onTestFinished(async () => {
    await pool.close();
    await server.close();
    rmSync(directory, { recursive: true, force: true });
  });

  const stop = new AbortController();
  const options = { clock: systemClock, random: Math.random, stopped: stop.signal, onFault: expect.fail };
  const poll = pollUntilSettled(loaded.config, pool, options);
  await expect.poll(() => server.connections()).toBe(1);
  stop.abort();
  await poll;
  approval.resolve();
  await expect.poll(() => states.length).toBeGreaterThan(1);
  expect(states).toEqual(['connecting', 'up']);
  expect(server.connections()).toBe(1);
});
