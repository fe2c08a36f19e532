/** Tests the plain TCP probe against local servers. */

import { afterEach, describe, expect, it } from 'vitest';
import { systemClock } from '../../../../src/lib/clock.ts';
import { createProber } from '../../../../src/observe/checks/prober.ts';
import { createServers } from '../../../helpers/servers.ts';
import { loopbackTarget } from '../../../unit/observe/checks/target.ts';

const servers = createServers();
const spec = { kind: 'tcp', id: 'raft', port: 2380 } as const;
const prober = createProber({
  tls: { insecure: false },
  timeoutMs: 5000,
  clock: systemClock,
  random: () => 0.5,
});
const signal = new AbortController().signal;

afterEach(() => servers.closeAll());

describe('the TCP probe', () => {
  it.each(['127.0.0.1', '::1'])(
    'the TCP probe passes for an open port and closes its connection (address %s)',
    async (host) => {
      const server = await servers.tcp((socket) => socket.resume(), host);
      const result = await prober.probe(loopbackTarget(server.port, spec, { host }), signal);
      expect(result).toMatchObject({ ok: true, response: { kind: 'tcp' } });
      expect(result.phases.connectMs).toBeGreaterThanOrEqual(0);
      expect(result.phases.dnsMs).toBeUndefined();
      while (server.accepted() !== 1 || server.open() !== 0)
        await new Promise((resolve) => setImmediate(resolve));
    },
  );

  it('the TCP probe lets a service finish its greeting, instead of resetting the connection', async () => {
    const greetingWrite = Promise.withResolvers<unknown>();
    // The greeting is larger than the buffers of the kernel, so it is only sent completely if the probe reads it.
    const server = await servers.tcp((socket) => socket.write(Buffer.alloc(16 << 20), greetingWrite.resolve));
    const clockWithoutTimers = { ...systemClock, after: () => () => {} };
    const proberWithoutTimers = createProber({
      tls: { insecure: false },
      timeoutMs: 5000,
      clock: clockWithoutTimers,
      random: () => 0.5,
    });
    expect(await proberWithoutTimers.probe(loopbackTarget(server.port, spec), signal)).toMatchObject({
      ok: true,
    });
    expect(await greetingWrite.promise).toBeFalsy();
  });

  it('the TCP probe resolves a host name before connecting, and records the lookup time', async () => {
    const server = await servers.tcp((socket) => socket.resume());
    const result = await prober.probe(loopbackTarget(server.port, spec, { host: 'localhost' }), signal);
    expect(result.ok).toBe(true);
    expect(result.phases.dnsMs).toBeGreaterThanOrEqual(0);
  });

  it("the TCP probe of an open port passes even if the console's event loop is blocked past the timeout", async () => {
    const server = await servers.tcp((socket) => socket.resume());
    const shortTimeoutProber = createProber({
      tls: { insecure: false },
      timeoutMs: 100,
      clock: systemClock,
      random: () => 0.5,
    });
    const pendingResult = shortTimeoutProber.probe(loopbackTarget(server.port, spec), signal);
    // This process is blocked meanwhile and cannot read an answer, however early it arrives.
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 400);
    expect(await pendingResult).toMatchObject({ ok: true });
  });

  it('the TCP probe reports a refused connection if nothing listens', async () => {
    const port = await servers.closedPort();
    expect(await prober.probe(loopbackTarget(port, spec), signal)).toMatchObject({
      ok: false,
      failure: { kind: 'refused', detail: `connect ECONNREFUSED 127.0.0.1:${port}` },
    });
    const byName = await prober.probe(loopbackTarget(port, spec, { host: 'localhost' }), signal);
    expect(byName).toMatchObject({ ok: false, failure: { kind: 'refused' } });
  });

  it('the TCP probe reports the broadcast address as unreachable, on any network', async () => {
    const result = await prober.probe(loopbackTarget(9, spec, { host: '255.255.255.255' }), signal);
    expect(result).toMatchObject({ ok: false, failure: { kind: 'unreachable' } });
  });

  it('the TCP probe reports a DNS failure for a name that does not resolve', async () => {
    const result = await prober.probe(loopbackTarget(1, spec, { host: 'no-such-host.invalid' }), signal);
    expect(result).toMatchObject({ ok: false, failure: { kind: 'dns' } });
  });

  it('a TCP probe whose signal is already aborted returns a failure', async () => {
    const result = await prober.probe(loopbackTarget(1, spec, { host: '127.0.0.1' }), AbortSignal.abort());
    expect(result).toMatchObject({
      ok: false,
      failure: { kind: 'timeout', detail: 'stopped before it was answered' },
    });
  });
});
