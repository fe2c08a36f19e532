/** Tests servers that go on with their old connections, but take no new ones. */
import { once } from 'node:events';
import { createServer } from 'node:http';
import { type AddressInfo, createServer as createListener, type Socket } from 'node:net';
import { expect, it, onTestFinished } from 'vitest';
import { systemClock } from '../../../../src/lib/clock.ts';
import { ENTRY_POINT_SERVICE } from '../../../../src/model/topology.ts';
import { createProber } from '../../../../src/observe/checks/prober.ts';
import { RENEW_MS } from '../../../../src/observe/checks/renewal.ts';
import { jsonSpec, target } from '../../../unit/observe/checks/target.ts';

it.each(['closes', 'ignores', 'refuses'])('fails for as long as a server %s new connections', async (how) => {
  const server = createServer({ keepAliveTimeout: 0 }, (_, response) => response.end('{}'));
  const sockets: Socket[] = [];
  let isFull = false;
  const listener = createListener((socket) => {
    sockets.push(socket.on('error', () => {}));
    if (!isFull) server.emit('connection', socket);
    else if (how === 'closes') socket.destroy();
  });
  await once(listener.listen(0, '127.0.0.1'), 'listening');
  const { port } = listener.address() as AddressInfo;
  let aheadMs = 0;
  const clock = { ...systemClock, monotonic: () => systemClock.monotonic() + aheadMs };
  const prober = createProber({ tls: { insecure: false }, timeoutMs: 1000, clock, random: Math.random });
  onTestFinished(async () => {
    await prober.close();
    for (const socket of sockets) socket.destroy();
    listener.close();
  });
  const poll = async (): Promise<string> => {
    const result = await prober.probe(target(port, jsonSpec({ kind: 'http' })), new AbortController().signal);
    return result.ok ? 'ok' : result.failure.kind;
  };
  expect(await poll()).toBe('ok');
  isFull = true;
  if (how === 'refuses') listener.close();
  expect(await poll()).toBe('ok');
  aheadMs = RENEW_MS;
  expect([await poll(), await poll()]).toEqual(Array(2).fill(how === 'ignores' ? 'timeout' : 'only-old'));
  isFull = false;
  if (how === 'refuses') await once(listener.listen(port, '127.0.0.1'), 'listening');
  expect(await poll()).toBe('ok');
});

it('comes to a door as a new client each time', async () => {
  const ports = new Set<number | undefined>();
  const server = createServer(({ socket }, response) => {
    ports.add(socket.remotePort);
    response.end('{}');
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const prober = createProber({
    tls: { insecure: false },
    timeoutMs: 5000,
    clock: systemClock,
    random: Math.random,
  });
  onTestFinished(async () => {
    await prober.close();
    server.close();
  });
  const door = {
    ...target((server.address() as AddressInfo).port, jsonSpec({ kind: 'http' })),
    service: ENTRY_POINT_SERVICE,
  };
  const { signal } = new AbortController();
  await prober.probe(door, signal);
  await prober.probe(door, signal);
  expect(ports.size).toBe(2);
});

it.each(['its own', 'another'])(
  'leaves a server that is occupied by the connection of %s check',
  async (whose) => {
    const server = createServer({ keepAliveTimeout: 0 }, (request, response) =>
      response.writeHead(request.url === '/' ? 302 : 200, { location: '/login' }).end('{}'),
    );
    let turn: Promise<unknown> = Promise.resolve();
    const listener = createListener((socket) => {
      const closed = new Promise((resolve) => socket.on('error', () => {}).on('close', resolve));
      turn = turn.then(() => {
        if (!socket.destroyed) server.emit('connection', socket);
        return closed;
      });
    });
    await once(listener.listen(0, '127.0.0.1'), 'listening');
    const { port } = listener.address() as AddressInfo;
    let aheadMs = 0;
    const clock = { ...systemClock, monotonic: () => systemClock.monotonic() + aheadMs };
    const prober = createProber({ tls: { insecure: false }, timeoutMs: 1000, clock, random: Math.random });
    onTestFinished(async () => {
      await prober.close();
      listener.close();
    });
    const { signal } = new AbortController();
    const one = target(port, jsonSpec({ kind: 'http' }));
    expect((await prober.probe(one, signal)).ok).toBe(true);
    if (whose === 'its own') aheadMs = RENEW_MS;
    const next = whose === 'its own' ? one : { ...one, id: `${one.id}2` as const };
    expect((await prober.probe(next, signal)).ok).toBe(true);
    // No connection is kept.
    await turn;
    // The page for a login says nothing about the service.
    expect(await prober.probe(target(port, jsonSpec({ kind: 'http', path: '/' })), signal)).toMatchObject({
      ok: false,
      response: { status: 302 },
    });
  },
);
