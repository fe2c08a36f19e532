/** Tests the local connection, which runs commands on the console's host without ssh. */

import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { expect, it, onTestFinished } from 'vitest';
import { systemClock } from '../../../../src/lib/clock.ts';
import { createLocalConnection } from '../../../../src/observe/ssh/local-connection.ts';

const openLocalConnection = () => {
  const connection = createLocalConnection('here', 4, systemClock);
  onTestFinished(connection.close);
  return connection;
};
const timeoutMs = 20_000;
/** A subshell that outlives its parent, and ends only when its output pipe is closed. */
const ENDLESS = '(while echo x; do sleep 0.1; done); true';

it('passes arguments and stdin unchanged', async () => {
  const result = await openLocalConnection().run(['sh', '-c', 'cat; echo "$0"; exit 3', '$(id) *'], {
    timeoutMs,
    input: 'a',
  });
  expect(result).toMatchObject({ ok: true, exitCode: 3, stdout: 'a$(id) *\n' });
});

it('gives up on a command whose child keeps the pipes open', async () => {
  const connection = openLocalConnection();
  expect(await connection.runLine(ENDLESS, { timeoutMs: 200 })).toMatchObject({
    failure: { kind: 'timeout' },
  });
  const opened = await connection.open(['sh', '-c', ENDLESS]);
  if (!opened.ok) throw new Error(opened.failure.detail);
  await once(opened.command.stdout, 'data');
  await connection.close();
  expect(await opened.command.ended).toMatchObject({ failure: { kind: 'cancelled' } });
});

it('connects to an open port, and reports a closed port as refused', async () => {
  const server = createServer((socket) => socket.end()).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const endpoint = { host: '127.0.0.1', port: (server.address() as AddressInfo).port };
  const { signal } = new AbortController();
  const forwarded = await openLocalConnection().forward(endpoint, signal);
  if (forwarded.ok) forwarded.socket.destroy();
  await once(server.close(), 'close');
  expect(forwarded.ok).toBe(true);
  expect(await openLocalConnection().forward(endpoint, signal)).toMatchObject({
    failure: { kind: 'refused' },
  });
});

it('stops a command whose output exceeds maxBytes', async () => {
  const result = await openLocalConnection().run(['yes'], {
    timeoutMs: 3000,
    maxBytes: 100,
    endsWhenFull: true,
  });
  expect(result).toMatchObject({ ok: true, truncated: true });
});
