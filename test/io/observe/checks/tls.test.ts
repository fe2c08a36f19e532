import { afterEach, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { systemClock } from '../../../../src/lib/clock.ts';
import { createProber, type Prober } from '../../../../src/observe/checks/prober.ts';
import { createServers } from '../../../helpers/servers.ts';
import { createTestCa, type Issued, type TestCa } from '../../../helpers/tls.ts';
import { target } from '../../../unit/observe/checks/target.ts';

const servers = createServers();
const spec = { kind: 'tcp', id: 'ldaps', port: 636, tls: true } as const;
const never = new AbortController().signal;
let ca: TestCa;
let good: Issued;
let prober: Prober;

beforeAll(async () => {
  ca = await createTestCa();
  good = await ca.issue();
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
  it('shakes hands with a service that speaks no HTTP, reads its certificate, and closes', async () => {
    // A server that knows other protocols than those of HTTP refuses a client that asks only for these.
    const server = await servers.tls({ ...good, ALPNProtocols: ['mqtt'] }, (socket) => socket.resume());
    const result = await prober.probe(target(server.port, spec), never);
    expect(result).toMatchObject({
      ok: true,
      response: { kind: 'tcp' },
      certificate: { subject: 'CN=localhost', issuer: 'CN=Test CA' },
    });
    expect(result.phases.tlsMs).toBeGreaterThanOrEqual(0);
    await expect.poll(server.open).toBe(0);
  });

  it.each(['P-384', 'P-521'])('reaches a server that has only %s', async (ecdhCurve) => {
    const server = await servers.tls({ ...good, ecdhCurve }, (socket) => socket.resume());
    expect(await prober.probe(target(server.port, spec), never)).toMatchObject({ ok: true });
  });

  it('follows a server that comes back with another group, without a failed check', async () => {
    const before = await servers.tls(good, (socket) => socket.resume());
    expect(await prober.probe(target(before.port, spec), never)).toMatchObject({ ok: true });
    await before.close();
    await servers.tls({ ...good, ecdhCurve: 'P-384' }, (socket) => socket.resume(), before.port);
    expect(await prober.probe(target(before.port, spec), never)).toMatchObject({ ok: true });
  });

  it('refuses a certificate of another authority', async () => {
    const strange = await (await createTestCa()).issue();
    const { port } = await servers.tls(strange, (socket) => socket.resume());
    const result = await prober.probe(target(port, spec), never);
    expect(result).toMatchObject({ ok: false, failure: { kind: 'tls-untrusted' } });
  });

  it('refuses a certificate for another name, and says for which', async () => {
    const { port } = await servers.tls(good, (socket) => socket.resume());
    const result = await prober.probe(target(port, spec, { serverName: 'ldap.example' }), never);
    expect(result).toMatchObject({
      ok: false,
      failure: { kind: 'tls-name', detail: expect.stringContaining('not for ldap.example') },
    });
  });

  it('says that a port does not speak TLS, or says nothing at all', async () => {
    const plain = await servers.tcp((socket) => socket.write('220 mail ready\r\n'));
    expect(await prober.probe(target(plain.port, spec), never)).toMatchObject({
      ok: false,
      failure: { kind: 'no-tls' },
    });
    const silent = await servers.tcp((socket) => socket.resume());
    const hasty = { ...spec, timeoutMs: 200 };
    expect(await prober.probe(target(silent.port, hasty), never)).toMatchObject({
      ok: false,
      failure: { kind: 'timeout' },
    });
    await expect.poll(silent.open).toBe(0);
  });
});
