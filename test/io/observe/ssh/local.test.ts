/** Runs commands on this host, without ssh. */
import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { expect, it, onTestFinished } from 'vitest';
import { systemClock } from '../../../../src/lib/clock.ts';
import { createLocalConnection } from '../../../../src/observe/ssh/local-connection.ts';

const open = () => {
  const connection = createLocalConnection('here', 4, systemClock);
  onTestFinished(connection.close);
  return connection;
};
const timeoutMs = 20_000;
/** Ends only when nobody reads it, also after its shell has ended. */
const ENDLESS = '(while echo x; do sleep 0.1; done); true';

it('passes words and input unchanged', async () => {
  const ran = await open().run(['sh', '-c', 'cat; echo "$0"; exit 3', '$(id) *'], { timeoutMs, input: 'a' });
  expect(ran).toMatchObject({ ok: true, exitCode: 3, stdout: 'a$(id) *\n' });
});

it('gives up on a command whose child keeps the pipes open', async () => {
  const connection = open();
  expect(await connection.runLine(ENDLESS, { timeoutMs: 200 })).toMatchObject({
    failure: { kind: 'timeout' },
  });
  const opened = await connection.open(['sh', '-c', ENDLESS]);
  if (!opened.ok) throw new Error(opened.failure.detail);
  await once(opened.command.stdout, 'data');
  await connection.close();
  expect(await opened.command.ended).toMatchObject({ failure: { kind: 'cancelled' } });
});

it('connects to a port, or says that it is refused', async () => {
  const server = createServer((socket) => socket.end()).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const to = { host: '127.0.0.1', port: (server.address() as AddressInfo).port };
  const { signal } = new AbortController();
  const forwarded = await open().forward(to, signal);
  if (forwarded.ok) forwarded.socket.destroy();
  await once(server.close(), 'close');
  expect(forwarded.ok).toBe(true);
  expect(await open().forward(to, signal)).toMatchObject({ failure: { kind: 'refused' } });
});

it('ends a command that prints more than is wanted', async () => {
  const ran = await open().run(['yes'], { timeoutMs: 3000, maxBytes: 100, endsWhenFull: true });
  expect(ran).toMatchObject({ ok: true, truncated: true });
});
