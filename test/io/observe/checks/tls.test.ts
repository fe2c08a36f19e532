/** Tests the TLS handshake probe against local servers with a test CA. */

import { afterEach, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { systemClock } from '../../../../src/lib/clock.ts';
import { createProber, type Prober } from '../../../../src/observe/checks/prober.ts';
import { createServers } from '../../../helpers/servers.ts';
import { createTestCa, type IssuedCertificate, type TestCa } from '../../../helpers/tls.ts';
import { loopbackTarget } from '../../../unit/observe/checks/target.ts';

const servers = createServers();
const spec = { kind: 'tcp', id: 'ldaps', port: 636, tls: true } as const;
const signal = new AbortController().signal;
let ca: TestCa;
let validCertificate: IssuedCertificate;
let prober: Prober;

beforeAll(async () => {
  ca = await createTestCa();
  validCertificate = await ca.issue();
});
// A prober remembers each port, and a later server may get the same one.
beforeEach(() => {
  prober = createProber({
    tls: { ca: ca.cert, insecure: false },
    timeoutMs: 5000,
    clock: systemClock,
    random: () => 0.5,
  });
});
afterEach(() => servers.closeAll());
afterEach(() => prober.close());

describe('the TLS probe', () => {
  it('the TLS probe completes a handshake with a non-HTTP service, reads its certificate, and closes', async () => {
    // This server would refuse a client that offers only HTTP in ALPN.
    const server = await servers.tls({ ...validCertificate, ALPNProtocols: ['mqtt'] }, (socket) =>
      socket.resume(),
    );
    const result = await prober.probe(loopbackTarget(server.port, spec), signal);
    expect(result).toMatchObject({
      ok: true,
      response: { kind: 'tcp' },
      certificate: { subject: 'CN=localhost', issuer: 'CN=Test CA' },
    });
    expect(result.phases.tlsMs).toBeGreaterThanOrEqual(0);
    await expect.poll(server.open).toBe(0);
  });

  it.each(['P-384', 'P-521'])(
    'the TLS probe passes against a server that supports a single curve (%s)',
    async (ecdhCurve) => {
      const server = await servers.tls({ ...validCertificate, ecdhCurve }, (socket) => socket.resume());
      expect(await prober.probe(loopbackTarget(server.port, spec), signal)).toMatchObject({ ok: true });
    },
  );

  it('the TLS probe keeps passing when the server restarts with a different ECDH curve', async () => {
    const firstServer = await servers.tls(validCertificate, (socket) => socket.resume());
    expect(await prober.probe(loopbackTarget(firstServer.port, spec), signal)).toMatchObject({ ok: true });
    await firstServer.close();
    await servers.tls(
      { ...validCertificate, ecdhCurve: 'P-384' },
      (socket) => socket.resume(),
      firstServer.port,
    );
    expect(await prober.probe(loopbackTarget(firstServer.port, spec), signal)).toMatchObject({ ok: true });
  });

  it('the TLS probe rejects a certificate from an unknown CA', async () => {
    const untrustedCertificate = await (await createTestCa()).issue();
    const { port } = await servers.tls(untrustedCertificate, (socket) => socket.resume());
    const result = await prober.probe(loopbackTarget(port, spec), signal);
    expect(result).toMatchObject({ ok: false, failure: { kind: 'tls-untrusted' } });
  });

  it('the TLS probe rejects a certificate for another host name, and reports the expected name', async () => {
    const { port } = await servers.tls(validCertificate, (socket) => socket.resume());
    const result = await prober.probe(loopbackTarget(port, spec, { serverName: 'ldap.example' }), signal);
    expect(result).toMatchObject({
      ok: false,
      failure: { kind: 'tls-name', detail: expect.stringContaining('not for ldap.example') },
    });
  });

  it('the TLS probe reports no-tls for a plaintext port, and a timeout for a silent port', async () => {
    const plain = await servers.tcp((socket) => socket.write('220 mail ready\r\n'));
    expect(await prober.probe(loopbackTarget(plain.port, spec), signal)).toMatchObject({
      ok: false,
      failure: { kind: 'no-tls' },
    });
    const silent = await servers.tcp((socket) => socket.resume());
    const shortTimeoutSpec = { ...spec, timeoutMs: 200 };
    expect(await prober.probe(loopbackTarget(silent.port, shortTimeoutSpec), signal)).toMatchObject({
      ok: false,
      failure: { kind: 'timeout' },
    });
    await expect.poll(silent.open).toBe(0);
  });
});
