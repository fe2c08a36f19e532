import dns, { type LookupAddress } from 'node:dns';
import { syncBuiltinESMExports } from 'node:module';
import { type Answer, decode, encode } from 'dns-packet';
import { afterEach, beforeAll, describe, expect, it, vi } from 'vitest';
import { systemClock } from '../../../../src/lib/clock.ts';
import { connectToHost } from '../../../../src/observe/checks/connect.ts';
import { overdueFailure } from '../../../../src/observe/checks/failure.ts';
import { createProber, type Prober } from '../../../../src/observe/checks/prober.ts';
import { createServers } from '../../../helpers/servers.ts';
import { createTestCa, type Issued } from '../../../helpers/tls.ts';
import { dnsSpec, jsonSpec, target } from '../../../unit/observe/checks/target.ts';

const servers = createServers();
let good: Issued;
let prober: Prober;

/** Makes every name resolve to these addresses. */
const resolveTo = (...addresses: readonly string[]): void => {
  const found: LookupAddress[] = addresses.map((address) => ({
    address,
    family: address.includes(':') ? 6 : 4,
  }));
  vi.spyOn(dns, 'lookup').mockImplementation(((_name: string, _options: object, done: CallableFunction) =>
    setImmediate(() => done(null, found))) as unknown as typeof dns.lookup);
  syncBuiltinESMExports();
};

beforeAll(async () => {
  const ca = await createTestCa();
  good = await ca.issue({ names: ['node01'] });
  prober = createProber({
    tls: { ca: ca.cert, insecure: false },
    timeoutMs: 5000,
    clock: systemClock,
    random: () => 0.5,
  });
});
afterEach(async () => {
  vi.restoreAllMocks();
  syncBuiltinESMExports();
  await servers.closeAll();
});

const KINDS = {
  https: async () => {
    const { port } = await servers.https(good, (_, response) => response.end('{"status":"healthy"}'));
    return target(port, jsonSpec(), { host: 'node01' });
  },
  tcp: async () => {
    const { port } = await servers.tcp((socket) => socket.resume());
    return target(port, { kind: 'tcp', id: 'raft', port: 2380 }, { host: 'node01' });
  },
  dns: async () => {
    const answer: Answer = { type: 'A', name: 'health.local', ttl: 1, data: '127.0.0.1' };
    const { port } = await servers.udp((question, reply) => {
      const { id = 0, questions = [] } = decode(question);
      reply(encode({ type: 'response', id, questions, answers: [answer] }));
    });
    return target(port, dnsSpec(), { host: 'node01' });
  },
};

describe('a node whose name has several addresses', () => {
  it.each(Object.entries(KINDS))('is reached by the second if the first refuses (%s)', async (_, serve) => {
    const to = await serve();
    resolveTo('::1', '127.0.0.1');
    expect(await prober.probe(to, new AbortController().signal)).toMatchObject({ ok: true });
  });

  it('is reached by the next one if the first is silent, and the attempt at the first is closed', async () => {
    resolveTo('2001:db8::1', '192.0.2.1', '192.0.2.2');
    const tried: string[] = [];
    const closed: string[] = [];
    const reached = await new Promise((resolve, reject) => {
      connectToHost<string>({
        host: 'node01',
        onResolved: () => tried.push('resolved'),
        attempt: ({ address }, { onReached }) => {
          tried.push(address);
          if (address === '192.0.2.1') setImmediate(() => onReached(address));
          return () => closed.push(address);
        },
        onReached: resolve,
        onFailed: reject,
      });
    });
    expect(reached).toBe('192.0.2.1');
    expect(tried).toEqual(['resolved', '2001:db8::1', '192.0.2.1']);
    expect(closed).toEqual(['2001:db8::1']);
  });

  it('is reached by the first even if that answers after the second was tried', async () => {
    resolveTo('192.0.2.1', '192.0.2.2');
    let answer = (): void => {};
    const reached = await new Promise((resolve, reject) => {
      connectToHost<string>({
        host: 'node01',
        onResolved: () => {},
        attempt: ({ address }, { onReached }) => {
          if (address === '192.0.2.1') answer = () => onReached(address);
          else setImmediate(answer);
          return () => {};
        },
        onReached: resolve,
        onFailed: reject,
      });
    });
    expect(reached).toBe('192.0.2.1');
  });

  it('refuses, rather than giving no answer, if one address refuses and the others are silent', async () => {
    resolveTo('192.0.2.1', '192.0.2.2');
    const refused = Object.assign(new Error('connect ECONNREFUSED'), { code: 'ECONNREFUSED' });
    const tried: string[] = [];
    const reaching = connectToHost({
      host: 'node01',
      onResolved: () => {},
      attempt: ({ address }, { onFailed }) => {
        tried.push(address);
        if (address === '192.0.2.1') setImmediate(() => onFailed(refused));
        return () => {};
      },
      onReached: () => {},
      onFailed: () => {},
    });
    await vi.waitFor(() => expect(tried).toHaveLength(2));
    expect(overdueFailure('timeout', 'connect', 5000, reaching.refusal())).toEqual({
      kind: 'refused',
      detail: 'connect ECONNREFUSED',
    });
    reaching.stop();
  });

  it('refuses if one address refuses, whatever the errors of the others', async () => {
    const port = await servers.closedPort();
    resolveTo('255.255.255.255', '127.0.0.1', '255.255.255.255');
    const to = target(port, { kind: 'tcp', id: 'raft', port: 2380 }, { host: 'node01' });
    expect(await prober.probe(to, new AbortController().signal)).toMatchObject({
      failure: { kind: 'refused', detail: `connect ECONNREFUSED 127.0.0.1:${port}` },
    });
  });
});
