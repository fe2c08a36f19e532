/** Tests the check of a certificate's dates against local TLS servers, and how rarely it makes a handshake. */

import type { TlsOptions } from 'node:tls';
import { afterEach, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { systemClock } from '../../../../src/lib/clock.ts';
import type { CheckSpec, Service } from '../../../../src/model/topology.ts';
import { createProber } from '../../../../src/observe/checks/prober.ts';
import {
  type CertificateEntries,
  createKnownCertificates,
} from '../../../../src/observe/poll/known-certificates.ts';
import { createServers } from '../../../helpers/servers.ts';
import { createTestCa, type TestCa } from '../../../helpers/tls.ts';
import { loopbackTarget } from '../../../unit/observe/checks/target.ts';

const MINUTE_MS = 60_000;
const DAY_MS = 86_400_000;
const DATES = { kind: 'tcp', id: 'tls', port: 993, tls: true, onlyDates: true } as const;
const PAGE = { kind: 'https', id: 'page', port: 443, path: '/', status: [200], fields: [] } as const;
const EXPIRED = { notBefore: new Date(0), notAfter: new Date(1000) };
const { signal } = new AbortController();
const servers = createServers();
let trustedCa: TestCa;
let privateCa: TestCa;

beforeAll(async () => {
  [trustedCa, privateCa] = await Promise.all([createTestCa(), createTestCa('Private CA')]);
});
afterEach(() => servers.closeAll());

/** Polls a server once. `received` is all that it has got after the handshake. */
const pollServer = async (options: TlsOptions & { cert: string; key: string }, spec: CheckSpec = DATES) => {
  const received: Buffer[] = [];
  const server = await servers.tls(options, (socket) =>
    socket.on('data', (data: Buffer) => received.push(data)),
  );
  const target = loopbackTarget(server.port, spec);
  const prober = createProber({
    tls: { ca: trustedCa.cert, insecure: false },
    credentials: new Map([[target.service, { headers: { authorization: 'secret' } }]]),
    timeoutMs: 30_000,
    clock: systemClock,
    random: () => 0.5,
  });
  onTestFinished(() => prober.close());
  const result = await prober.probe(target, signal);
  await expect.poll(server.open).toBe(0);
  return { target, result, received };
};

describe('the check of the dates', () => {
  it('accepts an unknown CA and another name, and sends nothing', async () => {
    const { result, received } = await pollServer(await privateCa.issue({ names: ['other.example'] }));
    expect(result).toMatchObject({ ok: true, certificate: { names: ['other.example'] } });
    expect(result.certificate?.wantsClientCertificate).toBeUndefined();
    expect(received).toEqual([]);
  });

  it.each([DATES, PAGE])(
    '$id reports an expiry although the CA is unknown, and sends nothing',
    async (spec) => {
      const { result, received } = await pollServer(await privateCa.issue(EXPIRED), spec);
      expect(result).toMatchObject({
        failure: { kind: 'tls-expired', detail: 'certificate expired on 1970-01-01' },
      });
      expect(received).toEqual([]);
    },
  );

  it('tells a certificate that is not valid yet from an expired one', async () => {
    const { result } = await pollServer(
      await privateCa.issue({ notBefore: new Date(Date.now() + DAY_MS / 2) }),
    );
    expect(result).toMatchObject({ failure: { kind: 'tls-expired', isEarly: true } });
  });

  it.each(['trusted', 'private'])('reports an expired intermediate of a %s CA', async (kind) => {
    const root = kind === 'trusted' ? trustedCa : privateCa;
    const intermediate = await root.issueAuthority('Intermediate', new Date(Date.now() - DAY_MS));
    const { cert, key } = await intermediate.issue();
    const { result } = await pollServer({ cert: `${cert}\n${intermediate.cert}`, key });
    expect(result).toMatchObject({
      failure: { kind: 'tls-expired', detail: expect.stringContaining('CN=Intermediate') },
    });
  });

  it.each(['TLSv1.2', 'TLSv1.3'] as const)(
    'reads the certificate of a %s server that rejects us',
    async (maxVersion) => {
      const strict = { maxVersion, requestCert: true, rejectUnauthorized: true, ca: privateCa.cert };
      const valid = await pollServer({ ...(await privateCa.issue()), ...strict });
      expect(valid.result).toMatchObject({ ok: true, certificate: { wantsClientCertificate: true } });
      const expired = await pollServer({ ...(await privateCa.issue(EXPIRED)), ...strict });
      expect(expired.result).toMatchObject({ failure: { kind: 'tls-expired' } });
    },
  );
});

describe('the result of a handshake', () => {
  const service = { checks: [PAGE, DATES], ports: [] } as unknown as Service;

  /** Remembers one handshake. `isRecalled` asks after some minutes, in the same run of plasmatop or in a new one. */
  const rememberHandshake = async (options: TlsOptions, lifetimeMs = DAY_MS) => {
    const issued = await privateCa.issue({
      notBefore: new Date(0),
      notAfter: new Date(Date.now() + lifetimeMs),
    });
    const { target, result } = await pollServer({ ...options, ...issued } as TlsOptions & typeof issued);
    const state = { ageMs: 0, unchangedMs: DAY_MS, stored: [] as CertificateEntries };
    const open = () =>
      createKnownCertificates({
        clock: { ...systemClock, now: () => result.atMs + state.ageMs },
        openStore: () => ({ value: state.stored, save: (stored) => Object.assign(state, { stored }) }),
        serviceOf: () => service,
        unchangedMs: () => state.unchangedMs,
      });
    const certificates = open();
    certificates.remember(target, result);
    return (minutes: number, { unchangedMs = DAY_MS, isNewRun = false } = {}): boolean => {
      Object.assign(state, { ageMs: minutes * MINUTE_MS, unchangedMs });
      return (isNewRun ? open() : certificates).recall(target, 0) !== undefined;
    };
  };

  it('is used for two minutes, but not after a reload or in another run', async () => {
    const isRecalled = await rememberHandshake({});
    expect([isRecalled(1), isRecalled(3)]).toEqual([true, false]);
    expect([isRecalled(1, { unchangedMs: 5000 }), isRecalled(1, { isNewRun: true })]).toEqual([false, false]);
  });

  it('is used until a reload, also in another run, if the server may log the handshake as rejected', async () => {
    const isRecalled = await rememberHandshake({ requestCert: true });
    expect([isRecalled(600), isRecalled(600, { isNewRun: true })]).toEqual([true, true]);
    expect(isRecalled(600, { unchangedMs: 5000 })).toBe(false);
  });

  it('is used for a minute, or until a reload, if such a server has an expired certificate', async () => {
    const isRecalled = await rememberHandshake({ requestCert: true }, -DAY_MS);
    expect([isRecalled(0.9), isRecalled(0.9, { isNewRun: true }), isRecalled(1)]).toEqual([
      true,
      true,
      false,
    ]);
    expect(isRecalled(0.5, { unchangedMs: 5000 })).toBe(false);
  });

  it('is not used if any other server has an expired certificate', async () => {
    const isRecalled = await rememberHandshake({}, -DAY_MS);
    expect(isRecalled(0)).toBe(false);
  });

  it('is not used once the certificate has expired', async () => {
    const isRecalled = await rememberHandshake({ requestCert: true }, 10 * MINUTE_MS);
    expect([isRecalled(5), isRecalled(11)]).toEqual([true, false]);
  });
});
