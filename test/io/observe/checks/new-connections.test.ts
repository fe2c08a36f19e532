/**
 * Tests HTTP probes against servers that keep serving established connections but accept no new ones. The prober
 * opens a new connection every RENEW_MS to detect this.
 */

import { once } from 'node:events';
import { createServer } from 'node:http';
import { type AddressInfo, createServer as createListener, type Socket } from 'node:net';
import { expect, it, onTestFinished } from 'vitest';
import { systemClock } from '../../../../src/lib/clock.ts';
import { ENTRY_POINT_SERVICE } from '../../../../src/model/topology.ts';
import { createProber } from '../../../../src/observe/checks/prober.ts';
import { RENEW_MS } from '../../../../src/observe/checks/renewal.ts';
import { jsonSpec, loopbackTarget } from '../../../unit/observe/checks/target.ts';

it.each(['closes', 'ignores', 'refuses'])(
  'an HTTP check fails for as long as the server %s new connections',
  async (behaviour) => {
    const server = createServer({ keepAliveTimeout: 0 }, (_, response) => response.end('{}'));
    const sockets: Socket[] = [];
    let isFull = false;
    const listener = createListener((socket) => {
      sockets.push(socket.on('error', () => {}));
      if (!isFull) server.emit('connection', socket);
      else if (behaviour === 'closes') socket.destroy();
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
      const result = await prober.probe(
        loopbackTarget(port, jsonSpec({ kind: 'http' })),
        new AbortController().signal,
      );
      return result.ok ? 'ok' : result.failure.kind;
    };
    expect(await poll()).toBe('ok');
    isFull = true;
    if (behaviour === 'refuses') listener.close();
    expect(await poll()).toBe('ok');
    aheadMs = RENEW_MS;
    expect([await poll(), await poll()]).toEqual(
      Array(2).fill(behaviour === 'ignores' ? 'timeout' : 'new-connections-fail'),
    );
    isFull = false;
    if (behaviour === 'refuses') await once(listener.listen(port, '127.0.0.1'), 'listening');
    expect(await poll()).toBe('ok');
  },
);

it('after one node refuses a new connection, the same service on other nodes reconnects at its next poll', async () => {
  const server = createServer({ keepAliveTimeout: 0 }, (_, response) => response.end('{}'));
  const listener = createListener((socket) => server.emit('connection', socket));
  await once(listener.listen(0, '127.0.0.1'), 'listening');
  const { port } = listener.address() as AddressInfo;
  let nowMs = 0;
  const clock = { ...systemClock, monotonic: () => nowMs };
  const prober = createProber({ tls: { insecure: false }, timeoutMs: 5000, clock, random: Math.random });
  onTestFinished(async () => {
    await prober.close();
    listener.close();
  });
  const poll = async (service: string, node: string): Promise<string> => {
    const target = loopbackTarget(port, jsonSpec({ kind: 'http' }), {
      id: `${service}@${node}#web`,
      service,
      node,
    });
    const result = await prober.probe(target, new AbortController().signal);
    return result.ok ? 'ok' : result.failure.kind;
  };
  await poll('iam', 'node01');
  nowMs = RENEW_MS / 2;
  await poll('iam', 'node02');
  await poll('dns', 'node02');
  listener.close();
  nowMs = RENEW_MS;
  expect(await poll('iam', 'node02')).toBe('ok');
  expect(await poll('iam', 'node01')).toBe('new-connections-fail');
  expect(await poll('iam', 'node02')).toBe('new-connections-fail');
  expect(await poll('dns', 'node02')).toBe('ok');
});

it('opens a new connection for every probe of an entry point', async () => {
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
  const entryPoint = {
    ...loopbackTarget((server.address() as AddressInfo).port, jsonSpec({ kind: 'http' })),
    service: ENTRY_POINT_SERVICE,
  };
  const { signal } = new AbortController();
  await prober.probe(entryPoint, signal);
  await prober.probe(entryPoint, signal);
  expect(ports.size).toBe(2);
});

it.each(['the same', 'another'])(
  'an HTTP probe passes on a server that serves one connection at a time, although %s check left a keep-alive connection open',
  async (blockingCheck) => {
    const server = createServer({ keepAliveTimeout: 0 }, (request, response) =>
      response.writeHead(request.url === '/' ? 302 : 200, { location: '/login' }).end('{}'),
    );
    /** The server handles one connection at a time. This promise resolves when all accepted ones have closed. */
    let connectionQueue: Promise<unknown> = Promise.resolve();
    const listener = createListener((socket) => {
      const closed = new Promise((resolve) => socket.on('error', () => {}).on('close', resolve));
      connectionQueue = connectionQueue.then(() => {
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
    const firstTarget = loopbackTarget(port, jsonSpec({ kind: 'http' }));
    expect((await prober.probe(firstTarget, signal)).ok).toBe(true);
    if (blockingCheck === 'the same') aheadMs = RENEW_MS;
    const secondTarget =
      blockingCheck === 'the same' ? firstTarget : { ...firstTarget, id: `${firstTarget.id}2` as const };
    expect((await prober.probe(secondTarget, signal)).ok).toBe(true);
    // No connection is kept.
    await connectionQueue;
    // A redirect to a login page does not count as healthy.
    expect(
      await prober.probe(loopbackTarget(port, jsonSpec({ kind: 'http', path: '/' })), signal),
    ).toMatchObject({
      ok: false,
      response: { status: 302 },
    });
  },
);
