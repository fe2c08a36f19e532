/** Tests the DNS probe against local UDP servers, and its response parser with random bytes. */

import { type Answer, decode, encode, type Packet, TRUNCATED_RESPONSE } from 'dns-packet';
import * as fc from 'fast-check';
import { afterEach, describe, expect, it } from 'vitest';
import { systemClock } from '../../../../src/lib/clock.ts';
import type { CheckTarget } from '../../../../src/model/inventory.ts';
import type { ProbeResult } from '../../../../src/model/observation.ts';
import { readDnsResponse } from '../../../../src/observe/checks/dns.ts';
import { createProber } from '../../../../src/observe/checks/prober.ts';
import { createServers } from '../../../helpers/servers.ts';
import { dnsSpec, loopbackTarget } from '../../../unit/observe/checks/target.ts';

const servers = createServers();
const proberWith = (timeoutMs = 5000) =>
  createProber({ tls: { insecure: false }, timeoutMs, clock: systemClock, random: Math.random });
const probe = (checkTarget: CheckTarget, timeoutMs?: number): Promise<ProbeResult> =>
  proberWith(timeoutMs).probe(checkTarget, new AbortController().signal);
const failureOf = (result: ProbeResult): string =>
  result.ok ? 'none' : `${result.failure.kind}: ${result.failure.detail}`;

const aRecord = (data: string, name = 'health.local'): Answer => ({ type: 'A', name, ttl: 1, data });
/** The answer to a query, with the rcode in the low bits of the flags. */
const responseTo = (query: Buffer, answers: Answer[], overrides: Partial<Packet> = {}): Buffer => {
  const { id, questions } = decode(query);
  return encode({ type: 'response', id: id ?? 0, questions: questions ?? [], answers, ...overrides });
};
const startDnsServer = async (
  respond: (query: Buffer) => readonly Buffer[],
  host?: string,
): Promise<number> => {
  const { port } = await servers.udp((query, reply) => {
    for (const response of respond(query)) reply(response);
  }, host);
  return port;
};

afterEach(() => servers.closeAll());

describe('the DNS probe', () => {
  it.each(['127.0.0.1', '::1', 'localhost'])(
    'the DNS probe passes when the answer contains the expected address (server at %s)',
    async (host) => {
      const ids = new Set<number | undefined>();
      const port = await startDnsServer(
        (query) => {
          const { id, questions } = decode(query);
          ids.add(id);
          expect(questions).toEqual([{ type: 'A', class: 'IN', name: 'health.local' }]);
          return [
            responseTo(query, [
              { type: 'CNAME', name: 'health.local', data: 'h.local' },
              aRecord('10.0.0.1'),
              aRecord('127.0.0.1'),
            ]),
          ];
        },
        host === '::1' ? host : '127.0.0.1',
      );
      const result = await probe(loopbackTarget(port, dnsSpec(), { host }));
      expect(result).toMatchObject({
        ok: true,
        response: { kind: 'dns', rcode: 'NOERROR', addresses: ['10.0.0.1', '127.0.0.1'] },
      });
      expect(result.phases.firstByteMs).toBeGreaterThanOrEqual(0);
      expect(result.phases.dnsMs === undefined).toBe(host !== 'localhost');
      for (let i = 0; i < 5; i += 1) await probe(loopbackTarget(port, dnsSpec(), { host }));
      expect(ids.size).toBeGreaterThan(2);
    },
  );

  it('the DNS probe ignores the case of names, and a final dot', async () => {
    const port = await startDnsServer((query) => [
      responseTo(query, [aRecord('127.0.0.1')], { questions: [{ type: 'A', name: 'HEALTH.Local' }] }),
    ]);
    expect(failureOf(await probe(loopbackTarget(port, dnsSpec({ query: 'health.local.' }))))).toBe('none');
  });

  it.each([
    [1, 'FORMERR'],
    [2, 'SERVFAIL'],
    [3, 'NXDOMAIN'],
    [5, 'REFUSED'],
    [11, 'RCODE_11'],
  ])('the DNS probe reports an error rcode by name (%i as %s)', async (rcode, name) => {
    const port = await startDnsServer((query) => [responseTo(query, [], { flags: rcode })]);
    const result = await probe(loopbackTarget(port, dnsSpec()));
    expect(failureOf(result)).toBe(`status: ${name}`);
    expect(result.response).toEqual({ kind: 'dns', rcode: name, addresses: [] });
    const noQuestionPort = await startDnsServer((query) => [
      responseTo(query, [], { flags: rcode, questions: [] }),
    ]);
    expect(failureOf(await probe(loopbackTarget(noQuestionPort, dnsSpec())))).toBe(`status: ${name}`);
  });

  it('the DNS probe reports the returned records when the expected address is missing', async () => {
    const wrongAddressPort = await startDnsServer((query) => [
      responseTo(query, [aRecord('10.0.0.9'), aRecord('10.0.0.8')]),
    ]);
    expect(failureOf(await probe(loopbackTarget(wrongAddressPort, dnsSpec())))).toBe(
      'body: health.local is 10.0.0.9, 10.0.0.8, expected 127.0.0.1',
    );
    const noAddressPort = await startDnsServer((query) => [
      responseTo(query, [{ type: 'TXT', name: 'health.local', data: 'hi' }]),
    ]);
    expect(failureOf(await probe(loopbackTarget(noAddressPort, dnsSpec())))).toBe(
      'body: health.local is no address, expected 127.0.0.1',
    );
    const aliasPort = await startDnsServer((query) => [
      responseTo(query, [{ type: 'CNAME', name: 'health.local', data: 'h.\u001b[2Jlocal' }]),
    ]);
    expect(failureOf(await probe(loopbackTarget(aliasPort, dnsSpec())))).toBe(
      'body: health.local is an alias without an address, h.·local, expected 127.0.0.1',
    );
    const truncatedPort = await startDnsServer((query) => [
      responseTo(query, [], { flags: TRUNCATED_RESPONSE }),
    ]);
    expect(failureOf(await probe(loopbackTarget(truncatedPort, dnsSpec())))).toBe(
      'body: health.local is no address, expected 127.0.0.1 (truncated answer)',
    );
  });

  it('the DNS probe ignores responses whose id or question does not match the query', async () => {
    const port = await startDnsServer((query) => {
      const id = decode(query).id ?? 0;
      return [
        responseTo(query, [aRecord('6.6.6.6')], { id: id ^ 1 }),
        responseTo(query, [aRecord('6.6.6.6')], { questions: [{ type: 'A', name: 'other.local' }] }),
        responseTo(query, [aRecord('6.6.6.6')], { questions: [{ type: 'AAAA', name: 'health.local' }] }),
        responseTo(query, [aRecord('6.6.6.6')], { questions: [] }),
        Buffer.from('x'),
        responseTo(query, [aRecord('127.0.0.1')]),
      ];
    });
    expect(failureOf(await probe(loopbackTarget(port, dnsSpec())))).toBe('none');
  });

  it('the DNS probe reports a protocol failure if no response matches the query', async () => {
    const port = await startDnsServer((query) => [
      responseTo(query, [aRecord('127.0.0.1')], { id: ((decode(query).id ?? 0) + 1) & 0xffff }),
      Buffer.from('not DNS at all'),
    ]);
    expect(failureOf(await probe(loopbackTarget(port, dnsSpec()), 300))).toBe(
      'protocol: 2 answers, none to the question asked',
    );
  });

  it.each([1, 2, 3])(
    'the DNS probe reports a protocol failure for an answer whose last %i bytes are missing',
    async (missing) => {
      const port = await startDnsServer((query) => [
        responseTo(query, [aRecord('127.0.0.1')]).subarray(0, -missing),
      ]);
      expect(failureOf(await probe(loopbackTarget(port, dnsSpec())))).toBe(
        `protocol: an answer cut short after ${58 - missing} bytes`,
      );
    },
  );

  it('the DNS probe reports a protocol failure for garbage with a matching id, and for an echoed query', async () => {
    const garbage = await startDnsServer((query) => [
      Buffer.concat([query.subarray(0, 2), Buffer.alloc(40, 0xff)]),
    ]);
    expect(failureOf(await probe(loopbackTarget(garbage, dnsSpec())))).toBe(
      'protocol: 42 bytes that are not DNS',
    );
    const echo = await startDnsServer((query) => [query]);
    expect(failureOf(await probe(loopbackTarget(echo, dnsSpec())))).toBe(
      'protocol: the query was echoed instead of answered',
    );
  });

  it('the DNS probe reports a refused connection at once if nothing listens', async () => {
    const port = await servers.closedPort();
    expect(failureOf(await probe(loopbackTarget(port, dnsSpec()), 600_000))).toMatch(
      /^refused: .*ECONNREFUSED/,
    );
  });

  it('the DNS probe reports why an address is unreachable', async () => {
    // Linux does not connect to a broadcast address unless asked for broadcasts; elsewhere there is no route.
    const result = await probe(loopbackTarget(53, dnsSpec(), { host: '255.255.255.255' }), 600_000);
    expect(failureOf(result)).toMatch(/^(?:\w+): .*(?:EACCES|ENETUNREACH|EHOSTUNREACH)/);
  });

  it('an unanswered DNS probe fails after its timeout, or at once when the probe is aborted', async () => {
    const controller = new AbortController();
    const { port } = await servers.udp(() => controller.abort());
    expect(failureOf(await probe(loopbackTarget(port, dnsSpec()), 300))).toBe(
      'timeout: no answer within 300 ms',
    );
    const checkTimeoutResult = await probe(loopbackTarget(port, dnsSpec({ timeoutMs: 250 })), 600_000);
    expect(failureOf(checkTimeoutResult)).toBe('timeout: no answer within 250 ms');
    const secondController = new AbortController();
    const other = await servers.udp(() => secondController.abort());
    const abortedResult = await proberWith(600_000).probe(
      loopbackTarget(other.port, dnsSpec()),
      secondController.signal,
    );
    expect(failureOf(abortedResult)).toBe('timeout: stopped before it was answered');
  });

  it('the DNS probe fails if the name of the server does not resolve, or if the queried name is too long', async () => {
    expect(failureOf(await probe(loopbackTarget(53, dnsSpec(), { host: 'no-such-host.invalid' })))).toMatch(
      /^dns: /,
    );
    const port = await startDnsServer(() => []);
    expect((await probe(loopbackTarget(port, dnsSpec({ query: 'x'.repeat(600) })), 300)).ok).toBe(false);
  });
});

describe('readDnsResponse', () => {
  it('never throws on random bytes, and never accepts them as the expected address', async () => {
    const spec = dnsSpec();
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 120 }), fc.boolean(), (bytes, hasMatchingId) => {
        const message = Buffer.from(bytes);
        if (hasMatchingId && message.length > 1) message.writeUInt16BE(7, 0);
        const reading = readDnsResponse(message, 7, spec);
        if (reading !== undefined) expect(reading.failure).toBeDefined();
      }),
      { numRuns: 2000 },
    );
  });

  it('returns a response or a failure, without throwing, for corrupted messages', async () => {
    const query = encode({ type: 'query', id: 7, questions: [{ type: 'A', name: 'health.local' }] });
    const validResponse = responseTo(query, [aRecord('127.0.0.1')]);
    await fc.assert(
      fc.property(
        fc.nat(validResponse.length - 1),
        fc.integer({ min: 0, max: 255 }),
        fc.nat(validResponse.length),
        (offset, byte, length) => {
          const message = Buffer.from(validResponse);
          message[offset] = byte;
          const reading = readDnsResponse(message.subarray(0, length), 7, dnsSpec());
          if (reading !== undefined) expect(reading.response ?? reading.failure).toBeDefined();
        },
      ),
      { numRuns: 2000 },
    );
  });
});
