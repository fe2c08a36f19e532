/** Tests connecting to a host name with several addresses. DNS lookups are mocked. */

import dns, { type LookupAddress } from 'node:dns';
import { syncBuiltinESMExports } from 'node:module';
import { type Answer, decode, encode } from 'dns-packet';
import { afterEach, beforeAll, describe, expect, it, vi } from 'vitest';
import { systemClock } from '../../../../src/lib/clock.ts';
import { connectToHost } from '../../../../src/observe/checks/connect.ts';
import { overdueFailure } from '../../../../src/observe/checks/failure.ts';
import { createProber, type Prober } from '../../../../src/observe/checks/prober.ts';
import { createServers } from '../../../helpers/servers.ts';
import { createTestCa, type IssuedCertificate } from '../../../helpers/tls.ts';
import { dnsSpec, jsonSpec, loopbackTarget } from '../../../unit/observe/checks/target.ts';

const servers = createServers();
let certificate: IssuedCertificate;
let prober: Prober;

/** Makes every name resolve to these addresses. */
const resolveTo = (...addresses: readonly string[]): void => {
  const records: LookupAddress[] = addresses.map((address) => ({
    address,
    family: address.includes(':') ? 6 : 4,
  }));
  vi.spyOn(dns, 'lookup').mockImplementation(((_name: string, _options: object, done: CallableFunction) =>
    setImmediate(() => done(null, records))) as unknown as typeof dns.lookup);
  syncBuiltinESMExports();
};

beforeAll(async () => {
  const ca = await createTestCa();
  certificate = await ca.issue({ names: ['node01'] });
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

/** For each check kind, starts a server on 127.0.0.1 and returns a target that addresses it by name. */
const SERVER_BY_KIND = {
  https: async () => {
    const { port } = await servers.https(certificate, (_, response) => response.end('{"status":"healthy"}'));
    return loopbackTarget(port, jsonSpec(), { host: 'node01' });
  },
  tcp: async () => {
    const { port } = await servers.tcp((socket) => socket.resume());
    return loopbackTarget(port, { kind: 'tcp', id: 'raft', port: 2380 }, { host: 'node01' });
  },
  dns: async () => {
    const answer: Answer = { type: 'A', name: 'health.local', ttl: 1, data: '127.0.0.1' };
    const { port } = await servers.udp((question, reply) => {
      const { id = 0, questions = [] } = decode(question);
      reply(encode({ type: 'response', id, questions, answers: [answer] }));
    });
    return loopbackTarget(port, dnsSpec(), { host: 'node01' });
  },
};

describe('a node whose name has several addresses', () => {
  it.each(Object.entries(SERVER_BY_KIND))(
    'when the first address of a host refuses the connection, the check passes at the second address (%s)',
    async (_, serve) => {
      const checkTarget = await serve();
      resolveTo('::1', '127.0.0.1');
      expect(await prober.probe(checkTarget, new AbortController().signal)).toMatchObject({ ok: true });
    },
  );

  it('when the first address of a host does not respond, connectToHost uses the next address and closes the first attempt', async () => {
    resolveTo('2001:db8::1', '192.0.2.1', '192.0.2.2');
    const attempts: string[] = [];
    const closed: string[] = [];
    const connectedAddress = await new Promise((resolve, reject) => {
      connectToHost<string>({
        host: 'node01',
        onResolved: () => attempts.push('resolved'),
        attempt: ({ address }, { onReached }) => {
          attempts.push(address);
          if (address === '192.0.2.1') setImmediate(() => onReached(address));
          return () => closed.push(address);
        },
        onReached: resolve,
        onFailed: reject,
      });
    });
    expect(connectedAddress).toBe('192.0.2.1');
    expect(attempts).toEqual(['resolved', '2001:db8::1', '192.0.2.1']);
    expect(closed).toEqual(['2001:db8::1']);
  });

  it('when the first address of a host responds after the second attempt has begun, connectToHost uses the first address', async () => {
    resolveTo('192.0.2.1', '192.0.2.2');
    let completeFirstAttempt = (): void => {};
    const connectedAddress = await new Promise((resolve, reject) => {
      connectToHost<string>({
        host: 'node01',
        onResolved: () => {},
        attempt: ({ address }, { onReached }) => {
          if (address === '192.0.2.1') completeFirstAttempt = () => onReached(address);
          else setImmediate(completeFirstAttempt);
          return () => {};
        },
        onReached: resolve,
        onFailed: reject,
      });
    });
    expect(connectedAddress).toBe('192.0.2.1');
  });

  it('when one address of a host refuses and the other does not respond, the failure is a refusal, not a timeout', async () => {
    resolveTo('192.0.2.1', '192.0.2.2');
    const refused = Object.assign(new Error('connect ECONNREFUSED'), { code: 'ECONNREFUSED' });
    const attempts: string[] = [];
    const pendingConnect = connectToHost({
      host: 'node01',
      onResolved: () => {},
      attempt: ({ address }, { onFailed }) => {
        attempts.push(address);
        if (address === '192.0.2.1') setImmediate(() => onFailed(refused));
        return () => {};
      },
      onReached: () => {},
      onFailed: () => {},
    });
    await vi.waitFor(() => expect(attempts).toHaveLength(2));
    expect(overdueFailure('timeout', 'connect', 5000, pendingConnect.refusal())).toEqual({
      kind: 'refused',
      detail: 'connect ECONNREFUSED',
    });
    pendingConnect.stop();
  });

  it('when one address of a host refuses and the others are unreachable, the check reports the refusal', async () => {
    const port = await servers.closedPort();
    resolveTo('255.255.255.255', '127.0.0.1', '255.255.255.255');
    const checkTarget = loopbackTarget(port, { kind: 'tcp', id: 'raft', port: 2380 }, { host: 'node01' });
    expect(await prober.probe(checkTarget, new AbortController().signal)).toMatchObject({
      failure: { kind: 'refused', detail: `connect ECONNREFUSED 127.0.0.1:${port}` },
    });
  });
});
