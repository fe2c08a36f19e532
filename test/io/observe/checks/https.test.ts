/**
 * Tests the HTTP(S) probe against local servers with a test CA: responses, connection reuse, timeouts, certificate
 * validation and credentials.
 */

import { X509Certificate } from 'node:crypto';
import type { IncomingHttpHeaders, RequestListener } from 'node:http';
import { createServer } from 'node:http';
import { syncBuiltinESMExports } from 'node:module';
import type { Socket } from 'node:net';
import tls from 'node:tls';
import { gzipSync } from 'node:zlib';
import { afterEach, beforeAll, beforeEach, describe, expect, it, vi } from 'vitest';
import { checkSchema } from '../../../../src/config/topology/schema.ts';
import { type Clock, systemClock } from '../../../../src/lib/clock.ts';
import type { CheckTarget } from '../../../../src/model/inventory.ts';
import type { ProbeResult } from '../../../../src/model/observation.ts';
import { BODY_KEPT_CHARS } from '../../../../src/observe/checks/http-response.ts';
import { createProber, type Prober, type ProberOptions } from '../../../../src/observe/checks/prober.ts';
import { createServers } from '../../../helpers/servers.ts';
import { createTestCa, type IssuedCertificate, type TestCa } from '../../../helpers/tls.ts';
import { jsonSpec, loopbackTarget, textSpec } from '../../../unit/observe/checks/target.ts';

const servers = createServers();
const probers: Prober[] = [];
let ca: TestCa;
let validCertificate: IssuedCertificate;
let defaultProber: Prober;

const proberWith = (options: Partial<ProberOptions> = {}): Prober => {
  const prober = createProber({
    tls: { ca: ca.cert, insecure: false },
    timeoutMs: 5000,
    clock: systemClock,
    random: () => 0.5,
    ...options,
  });
  probers.push(prober);
  return prober;
};
const signal = new AbortController().signal;
const probe = (checkTarget: CheckTarget, prober = defaultProber): Promise<ProbeResult> =>
  prober.probe(checkTarget, signal);
/** Returns "kind: detail" for a failed probe, or 'none'. */
const failureOf = (result: ProbeResult): string =>
  result.ok ? 'none' : `${result.failure.kind}: ${result.failure.detail}`;
const until = async (condition: () => boolean): Promise<void> => {
  while (!condition()) await new Promise((resolve) => setImmediate(resolve));
};
const HEALTHY_BODY = '{"status":"healthy"}';

beforeAll(async () => {
  ca = await createTestCa();
  validCertificate = await ca.issue();
});
// A prober remembers each port, and a later server may get the same one.
beforeEach(() => {
  defaultProber = proberWith();
});
afterEach(async () => {
  await servers.closeAll();
  await Promise.all(probers.splice(0).map((prober) => prober.close()));
});

describe('a healthy endpoint', () => {
  it('a probe of a healthy HTTPS endpoint yields the response, its JSON fields, the phase timings and the certificate', async () => {
    const { port } = await servers.https(validCertificate, (request, response) => {
      response.end(
        request.url === '/health' ? '{"status":"healthy","raft":"leader","cluster_size":3}' : 'lost',
      );
    });
    const result = await probe(loopbackTarget(port, jsonSpec()));
    expect(result).toMatchObject({
      ok: true,
      response: { kind: 'http', status: 200, json: { status: 'healthy', raft: 'leader', cluster_size: 3 } },
      certificate: {
        subject: 'CN=localhost',
        issuer: 'CN=Test CA',
        names: ['localhost', '127.0.0.1', expect.any(String)],
        serial: expect.stringMatching(/^[0-9A-F]+$/u),
        fingerprint: new X509Certificate(validCertificate.cert).fingerprint256.replaceAll(':', ''),
      },
    });
    for (const phase of ['connectMs', 'tlsMs', 'firstByteMs', 'bodyMs', 'totalMs'] as const) {
      expect(result.phases[phase]).toBeGreaterThanOrEqual(0);
    }
    expect(result.certificate?.notAfterMs).toBeGreaterThan(Date.now());
    expect(result.insecure).toBeUndefined();
  });

  it('an HTTPS probe resolves the host name of its target, and sends the name as SNI', async () => {
    const names: (string | false | null)[] = [];
    const { port } = await servers.https(validCertificate, (request, response) => {
      names.push((request.socket as tls.TLSSocket).servername);
      response.end(HEALTHY_BODY);
    });
    const result = await probe(loopbackTarget(port, jsonSpec(), { host: 'localhost' }));
    expect(failureOf(result)).toBe('none');
    expect(result.phases.dnsMs).toBeGreaterThanOrEqual(0);
    expect(names).toEqual(['localhost']);
  });

  it('an HTTPS probe sends the configured server name both as SNI and in the Host header', async () => {
    const names: unknown[] = [];
    const { port } = await servers.https(validCertificate, (request, response) => {
      names.push((request.socket as tls.TLSSocket).servername, request.headers.host);
      response.end(HEALTHY_BODY);
    });
    expect(failureOf(await probe(loopbackTarget(port, jsonSpec(), { serverName: 'localhost' })))).toBe(
      'none',
    );
    expect(names).toEqual(['localhost', `localhost:${port}`]);
  });

  it('a check with host: 127.0.0.1 sends that address in the Host header instead of the node name', async () => {
    const hosts: unknown[] = [];
    const server = createServer(({ headers }, response) => response.end(String(hosts.push(headers.host))));
    const { port } = await servers.tcp((socket) => server.emit('connection', socket));
    for (const host of [{}, { host: '127.0.0.1' }])
      await probe(loopbackTarget(port, textSpec({ kind: 'http', ...host }), { serverName: 'node01' }));
    expect(hosts).toEqual([`node01:${port}`, `127.0.0.1:${port}`]);
  });

  it('a text check passes when a newline follows the expected text, and fails on different text', async () => {
    const { port } = await servers.https(validCertificate, (_request, response) => response.end('ok\n'));
    expect(await probe(loopbackTarget(port, textSpec()))).toMatchObject({
      ok: true,
      response: { status: 200, body: 'ok\n' },
    });
    expect(failureOf(await probe(loopbackTarget(port, textSpec({ text: 'fine' }))))).toBe(
      'body: expected "fine", got "ok"',
    );
  });

  it('an HTTPS probe does not ask for compression, and does not follow a redirect to another host', async () => {
    const requestLines: string[] = [];
    const { port } = await servers.https(validCertificate, (request, response) => {
      requestLines.push(
        `${request.method} ${request.url} ${request.headers['accept-encoding'] ?? 'no encoding'}`,
      );
      response.writeHead(302, { location: 'https://evil.example/%1b[31m' }).end();
    });
    const result = await probe(loopbackTarget(port, jsonSpec()));
    expect(failureOf(result)).toBe('status: 302 Found, redirects to https://evil.example/%1b[31m');
    expect(requestLines).toEqual(['GET /health no encoding']);
  });
});

describe('connections', () => {
  it('repeated HTTPS probes share one connection, and each result includes the certificate', async () => {
    const server = await servers.https(validCertificate, (_request, response) => response.end(HEALTHY_BODY));
    const checkTarget = loopbackTarget(server.port, jsonSpec());
    const prober = proberWith();
    const first = await probe(checkTarget, prober);
    const results = [];
    for (let i = 0; i < 10; i += 1) results.push(await probe(checkTarget, prober));
    expect(server.accepted()).toBe(1);
    for (const result of results) {
      expect(result.ok).toBe(true);
      expect(result.phases.connectMs).toBeUndefined();
      expect(result.phases.tlsMs).toBeUndefined();
      expect(result.certificate).toEqual(first.certificate);
    }
  });

  it('after the server closes an idle connection, the next probe reconnects and passes', async () => {
    const server = await servers.https(validCertificate, (_request, response) => response.end(HEALTHY_BODY));
    const checkTarget = loopbackTarget(server.port, jsonSpec());
    const prober = proberWith();
    await probe(checkTarget, prober);
    server.dropConnections();
    expect(failureOf(await probe(checkTarget, prober))).toBe('none');
    expect(server.accepted()).toBe(2);
  });

  it('when a reused connection breaks during a request, the probe retries on a new connection and passes', async () => {
    let requests = 0;
    const server = await servers.https(validCertificate, (request, response) => {
      requests += 1;
      if (requests === 2) request.socket.destroy();
      else response.end(HEALTHY_BODY);
    });
    const checkTarget = loopbackTarget(server.port, jsonSpec());
    const prober = proberWith();
    await probe(checkTarget, prober);
    expect(failureOf(await probe(checkTarget, prober))).toBe('none');
    expect([requests, server.accepted()]).toEqual([3, 2]);
  });

  it('when a new connection breaks during its first request, the probe fails without a retry', async () => {
    let requests = 0;
    const server = await servers.https(validCertificate, (request) => {
      requests += 1;
      request.socket.destroy();
    });
    const result = await probe(loopbackTarget(server.port, jsonSpec()));
    expect(failureOf(result)).toBe('protocol: connection reset or closed without an answer');
    expect(requests).toBe(1);
  });

  it('a keep-alive connection older than ten seconds is replaced at the next probe', async () => {
    let aheadMs = 0;
    const clock: Clock = {
      ...systemClock,
      now: () => systemClock.now() + aheadMs,
      monotonic: () => systemClock.monotonic() + aheadMs,
      activeMs: systemClock.activeMs,
    };
    const server = await servers.https(validCertificate, (_request, response) => response.end(HEALTHY_BODY));
    const checkTarget = loopbackTarget(server.port, jsonSpec());
    const prober = proberWith({ clock });
    await probe(checkTarget, prober);
    aheadMs = 1000;
    await probe(checkTarget, prober);
    expect(server.accepted()).toBe(1);
    for (aheadMs of [10_001, 60_001]) expect(failureOf(await probe(checkTarget, prober))).toBe('none');
    expect(server.accepted()).toBe(3);
    await until(() => server.open() === 1);
  });

  it('a reconnecting probe offers X25519 as its sole curve, and falls back to other curves if the server rejects X25519', async () => {
    const reply = `HTTP/1.1 200 OK\r\nconnection: close\r\ncontent-length: ${HEALTHY_BODY.length}\r\n\r\n${HEALTHY_BODY}`;
    const respond = (socket: Socket) => socket.once('data', () => socket.end(reply));
    const first = await servers.tls(validCertificate, respond);
    const checkTarget = loopbackTarget(first.port, jsonSpec());
    const renew = async (): Promise<string> => failureOf(await probe(checkTarget));
    expect(await renew()).toBe('none');
    await first.close();
    const second = await servers.tls({ ...validCertificate, ecdhCurve: 'prime256v1' }, respond, first.port);
    expect([await renew(), await renew(), await renew()]).toEqual(['none', 'none', 'none']);
    // The one further connection has offered only X25519.
    expect(second.accepted()).toBe(4);
  });

  it('when the certificate of a keep-alive connection expires, the next probe reconnects and reports the expiry', async () => {
    const endsAtMs = Math.ceil(Date.now() / 1000) * 1000 + 3000;
    const server = await servers.https(
      await ca.issue({ notAfter: new Date(endsAtMs) }),
      (_request, response) => response.end(HEALTHY_BODY),
    );
    const checkTarget = loopbackTarget(server.port, jsonSpec());
    const prober = proberWith();
    expect(failureOf(await probe(checkTarget, prober))).toBe('none');
    // A certificate is valid during the whole of its last second (RFC 5280, 4.1.2.5), and OpenSSL counts in seconds.
    while (Date.now() <= endsAtMs + 1000) await new Promise((resolve) => setTimeout(resolve, 50));
    expect(failureOf(await probe(checkTarget, prober))).toMatch(/^tls-expired: certificate expired on /);
    expect(server.accepted()).toBe(2);
  });

  it('two concurrent probes of one target pass on separate connections, and a single connection is kept afterwards', async () => {
    const pendingResponses: (() => void)[] = [];
    const server = await servers.https(validCertificate, (_request, response) => {
      pendingResponses.push(() => response.end(HEALTHY_BODY));
    });
    const checkTarget = loopbackTarget(server.port, jsonSpec());
    const prober = proberWith();
    const both = [probe(checkTarget, prober), probe(checkTarget, prober)];
    await until(() => pendingResponses.length === 2);
    for (const respond of pendingResponses) respond();
    expect((await Promise.all(both)).map(({ ok }) => ok)).toEqual([true, true]);
    expect(server.accepted()).toBe(2);
    // Only one of the two connections is kept.
    await until(() => server.open() === 1);
  });

  it('closing the prober closes every connection, including the connection of a running probe', async () => {
    let requests = 0;
    const server = await servers.https(validCertificate, (_request, response) => {
      requests += 1;
      if (requests < 3) response.end(HEALTHY_BODY);
    });
    const prober = proberWith();
    await probe(loopbackTarget(server.port, jsonSpec({ id: 'other' })), prober);
    await probe(loopbackTarget(server.port, jsonSpec()), prober);
    const hanging = probe(loopbackTarget(server.port, jsonSpec()), prober);
    await until(() => requests === 3);
    await prober.close();
    expect((await hanging).ok).toBe(false);
    await until(() => server.open() === 0);
    expect(server.accepted()).toBe(2);
  });
});

describe('an unhealthy response', () => {
  /** Probes a server that sends this response. */
  const probeResponse = async (
    status: number,
    body: string | Buffer,
    headers: Record<string, string> = {},
    spec = jsonSpec(),
  ): Promise<ProbeResult> => {
    const { port } = await servers.https(validCertificate, (_request, response) =>
      response.writeHead(status, headers).end(body),
    );
    return probe(loopbackTarget(port, spec));
  };

  it('a 503 response fails the check, and the result keeps the top-level scalar fields of the JSON body', async () => {
    const result = await probeResponse(
      503,
      '{"status":"unhealthy","raft":"candidate","nested":{"a":1},"list":[1]}',
    );
    expect(failureOf(result)).toBe('status: 503 Service Unavailable');
    expect(result.response).toMatchObject({ status: 503, json: { status: 'unhealthy', raft: 'candidate' } });
    expect(Object.keys((result.response as { json: object }).json)).toEqual(['status', 'raft']);
  });

  it.each([
    ['', 'body: empty body'],
    ['  \n', 'body: empty body'],
    ['<html>nginx</html>', 'body: not JSON: <html>nginx</html>'],
    ['{"status":"hea', 'body: not JSON: {"status":"hea'],
    ['[1,2]', 'body: JSON, but not an object: [1,2]'],
    ['null', 'body: JSON, but not an object: null'],
    ['"healthy"', 'body: JSON, but not an object: "healthy"'],
  ])(
    'a body that is not a JSON object fails a JSON check (%j is reported as %j)',
    async (body, expectedFailure) => {
      expect(failureOf(await probeResponse(200, body))).toBe(expectedFailure);
    },
  );

  it('a body that is not valid UTF-8 fails the check, and the result keeps the readable part', async () => {
    const result = await probeResponse(200, Buffer.from([0x7b, 0xff, 0xfe, 0x7d]));
    expect(failureOf(result)).toBe('body: not valid UTF-8');
    expect(result.response).toMatchObject({ body: '{\ufffd\ufffd}' });
  });

  it('a compressed body that exceeds 64 KiB when unpacked, is corrupt, or is not gzip fails the check', async () => {
    const bomb = gzipSync(Buffer.alloc(30_000_000));
    const result = await probeResponse(200, bomb, { 'content-encoding': 'gzip' });
    expect(failureOf(result)).toBe('too-large: body larger than 64 KiB');
    expect(failureOf(await probeResponse(200, 'x', { 'content-encoding': 'gzip' }))).toBe(
      'body: broken gzip',
    );
    expect(failureOf(await probeResponse(200, 'x', { 'content-encoding': 'br' }))).toMatch(
      /compressed with br/u,
    );
    expect(result.response).toMatchObject({ body: '' });
  });

  it('a body larger than 64 KiB fails the check as too-large, and a body of exactly 64 KiB passes', async () => {
    const result = await probeResponse(200, Buffer.alloc(1_000_000, 'x'));
    expect(failureOf(result)).toBe('too-large: body larger than 64 KiB');
    expect(result.response?.kind === 'http' && result.response.body.length).toBe(BODY_KEPT_CHARS);
    const atLimit = await probeResponse(200, `{"a":"${'x'.repeat(65_536 - 8)}"}`);
    expect(failureOf(atLimit)).toBe('none');
    // A wrong status says more than the size of its error page.
    expect(failureOf(await probeResponse(500, Buffer.alloc(1_000_000, 'x')))).toBe(
      'status: 500 Internal Server Error',
    );
  });

  it('escape codes in the body, status line and headers of a response do not reach the probe result', async () => {
    const evil = '\u001b]52;c;cm0gLXJm\u0007\u001b[2J\u202e\u0000';
    const raw = await servers.tls(validCertificate, (socket) => {
      socket.once('data', () => {
        const body = `${evil}{"a":"${evil}"}`;
        socket.end(
          `HTTP/1.1 399 ${'\u0080'}strange\r\nlocation: /${'\u009b'}31m\r\ncontent-length: ${Buffer.byteLength(body)}\r\n\r\n${body}`,
          'utf8',
        );
      });
    });
    const plain = await probe(loopbackTarget(raw.port, jsonSpec()));
    const field = await probeResponse(200, JSON.stringify({ [evil]: evil, status: `x${evil}y` }));
    for (const result of [plain, field]) {
      // JSON text escapes control characters itself, so look at the values.
      const texts: string[] = [];
      JSON.stringify(result, (key, value) => {
        texts.push(key);
        if (typeof value === 'string') texts.push(value);
        return value;
      });
      expect(texts.length).toBeGreaterThan(10);
      for (const text of texts)
        expect(text).not.toMatch(/[\u0000-\u0009\u000b-\u001f\u007f-\u009f\u202a-\u202e]/u);
    }
    expect(failureOf(plain)).toMatch(/^status: 399 .*strange, redirects to /);
  });

  it('an incomplete body fails the check as "cut short"', async () => {
    const { port } = await servers.tls(validCertificate, (socket) => {
      socket.once('data', () => socket.end('HTTP/1.1 200 OK\r\ncontent-length: 100\r\n\r\n{"status":'));
    });
    const result = await probe(loopbackTarget(port, jsonSpec()));
    expect(failureOf(result)).toBe('body: cut short after 10 bytes');
    expect(result.response).toMatchObject({ status: 200, body: '{"status":' });
    const chunked = await servers.tls(validCertificate, (socket) => {
      socket.once('data', () =>
        socket.end('HTTP/1.1 200 OK\r\ntransfer-encoding: chunked\r\n\r\n5\r\n{"a":\r\n'),
      );
    });
    expect(failureOf(await probe(loopbackTarget(chunked.port, jsonSpec())))).toBe(
      'body: cut short after 5 bytes',
    );
  });

  it.each([
    ['SSH-2.0-OpenSSH_9.2\r\n'],
    ['HTTP/1.1 two hundred\r\n\r\n'],
    ['HTTP/1.1 200 OK\r\ncontent-length: 1\r\ncontent-length: 2\r\n\r\nxx'],
    ['HTTP/1.1 200 OK\r\ntransfer-encoding: chunked\r\n\r\nzz\r\n'],
  ])('a response that is not valid HTTP is reported as a protocol failure (%j)', async (text) => {
    const { port } = await servers.tls(validCertificate, (socket) =>
      socket.once('data', () => socket.write(text)),
    );
    expect(failureOf(await probe(loopbackTarget(port, jsonSpec())))).toMatch(/^protocol: .+/);
  });

  it('a response header larger than 16 KiB fails the check as too-large', async () => {
    const { port } = await servers.tls(validCertificate, (socket) => {
      socket.once('data', () => socket.write(`HTTP/1.1 200 OK\r\nx-long: ${'y'.repeat(100_000)}\r\n`));
    });
    expect(failureOf(await probe(loopbackTarget(port, jsonSpec())))).toBe(
      'too-large: header larger than 16 KiB',
    );
  });
});

describe('an unreachable or unresponsive endpoint', () => {
  it('an HTTPS probe of a closed port reports a refused connection', async () => {
    const port = await servers.closedPort();
    expect(failureOf(await probe(loopbackTarget(port, jsonSpec())))).toBe(
      `refused: connect ECONNREFUSED 127.0.0.1:${port}`,
    );
  });

  it('an HTTPS probe of a name that does not resolve reports a DNS failure', async () => {
    const result = await probe(loopbackTarget(1, jsonSpec(), { host: 'no-such-host.invalid' }));
    expect(failureOf(result)).toMatch(/^dns: getaddrinfo (ENOTFOUND|EAI_AGAIN) no-such-host\.invalid$/);
  });

  it('an HTTPS probe of a plaintext server reports no-tls', async () => {
    const { port } = await servers.tcp((socket) =>
      socket.once('data', () => socket.end('HTTP/1.1 400 Bad\r\n\r\n')),
    );
    expect(failureOf(await probe(loopbackTarget(port, jsonSpec())))).toBe(
      'no-tls: answers, but not with TLS',
    );
  });

  it('a connection that the server closes during the TLS handshake is reported as a protocol failure', async () => {
    const { port } = await servers.tcp((socket) => socket.end());
    expect(failureOf(await probe(loopbackTarget(port, jsonSpec())))).toMatch(/^protocol: /);
  });

  it('a timeout message says whether the server stalled before TLS, before the response or during the response', async () => {
    const prober = proberWith({ timeoutMs: 300 });
    const noTlsServer = await servers.tcp((socket) => socket.resume());
    const noResponseServer = await servers.https(validCertificate, () => {});
    const partialResponseServer = await servers.https(validCertificate, (_request, response) =>
      response.write('{"status":'),
    );
    expect(failureOf(await probe(loopbackTarget(noTlsServer.port, jsonSpec()), prober))).toBe(
      'timeout: connected, but no TLS within 300 ms',
    );
    expect(failureOf(await probe(loopbackTarget(noResponseServer.port, jsonSpec()), prober))).toBe(
      'timeout: no answer within 300 ms',
    );
    const halfway = await probe(loopbackTarget(partialResponseServer.port, jsonSpec()), prober);
    expect(failureOf(halfway)).toBe('timeout: answer begun, but unfinished after 300 ms');
    expect(halfway.response).toMatchObject({ status: 200, body: '{"status":' });
    // None of the three leaves a connection behind.
    await until(() => noTlsServer.open() + noResponseServer.open() + partialResponseServer.open() === 0);
  });

  it("an HTTPS probe passes if the server responds while the console's event loop is blocked past the timeout", async () => {
    const server = await servers.https(validCertificate, (_request, response) => {
      response.end(HEALTHY_BODY);
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 1000);
    });
    const result = await probe(loopbackTarget(server.port, jsonSpec()), proberWith({ timeoutMs: 300 }));
    expect(failureOf(result)).toBe('none');
    expect(result.phases.lateMs).toBeGreaterThan(900);
    expect(result.phases.totalMs).toBeLessThan(result.phases.lateMs ?? 0);
  });

  it('the timeout of a check overrides the default timeout of the prober', async () => {
    const noResponseServer = await servers.https(validCertificate, () => {});
    const prober = proberWith({ timeoutMs: 600_000 });
    expect(
      failureOf(await probe(loopbackTarget(noResponseServer.port, jsonSpec({ timeoutMs: 250 })), prober)),
    ).toBe('timeout: no answer within 250 ms');
  });

  it('a server cannot extend the timeout by trickling single bytes', async () => {
    const timers: NodeJS.Timeout[] = [];
    const { port } = await servers.https(validCertificate, (_request, response) => {
      timers.push(setInterval(() => response.write(' '), 20));
    });
    const result = await probe(loopbackTarget(port, jsonSpec()), proberWith({ timeoutMs: 400 }));
    for (const timer of timers) clearInterval(timer);
    expect(failureOf(result)).toBe('timeout: answer begun, but unfinished after 400 ms');
  });

  it('aborting a probe of a silent server ends the probe at once and closes the connection', async () => {
    let hasRequest = false;
    const server = await servers.https(validCertificate, () => {
      hasRequest = true;
    });
    const prober = proberWith({ timeoutMs: 600_000 });
    const controller = new AbortController();
    const result = prober.probe(loopbackTarget(server.port, jsonSpec()), controller.signal);
    await until(() => hasRequest);
    controller.abort();
    expect(failureOf(await result)).toBe('timeout: stopped before it was answered');
    await until(() => server.open() === 0);
    const aborted = await prober.probe(loopbackTarget(server.port, jsonSpec()), controller.signal);
    expect(failureOf(aborted)).toBe('timeout: stopped before it was answered');
  });

  it('a probe with an invalid address or path fails without throwing', async () => {
    expect((await probe(loopbackTarget(1, jsonSpec(), { host: 'not a host' }))).ok).toBe(false);
    expect((await probe(loopbackTarget(1, jsonSpec({ path: 'no slash' })))).ok).toBe(false);
  });
});

describe('certificate validation', () => {
  const targetWithCertificate = async (
    certificate: IssuedCertificate,
    options = {},
  ): Promise<CheckTarget> => {
    const { port } = await servers.https({ ...certificate, ...options }, (_request, response) =>
      response.end(HEALTHY_BODY),
    );
    return loopbackTarget(port, jsonSpec());
  };
  const past = { notBefore: new Date('2020-01-01T00:00:00Z'), notAfter: new Date('2021-02-03T00:00:00Z') };
  const future = { notBefore: new Date('2090-01-01T00:00:00Z'), notAfter: new Date('2091-01-01T00:00:00Z') };

  it('an HTTPS probe rejects an expired certificate, and returns its details', async () => {
    const result = await probe(await targetWithCertificate(await ca.issue(past)));
    expect(failureOf(result)).toBe('tls-expired: certificate expired on 2021-02-03');
    expect(result.certificate).toMatchObject({
      subject: 'CN=localhost',
      notAfterMs: past.notAfter.getTime(),
    });
    expect(result.response).toBeUndefined();
    expect(result.phases.tlsMs).toBeGreaterThanOrEqual(0);
  });

  it('an HTTPS probe rejects a certificate that is not yet valid', async () => {
    expect(failureOf(await probe(await targetWithCertificate(await ca.issue(future))))).toBe(
      'tls-expired: certificate is not valid before 2090-01-01',
    );
  });

  it.each(['TLSv1.2', 'TLSv1.3'] as const)(
    'a certificate for another host name is rejected at the first probe and at every later probe (%s)',
    async (version) => {
      const other = await ca.issue({ names: ['node07', '10.9.8.7', 'a.example', 'b.example'] });
      const checkTarget = await targetWithCertificate(other, { minVersion: version, maxVersion: version });
      const prober = proberWith();
      for (let i = 0; i < 3; i += 1) {
        const result = await probe(checkTarget, prober);
        expect(failureOf(result)).toBe(
          'tls-name: certificate is for node07, 10.9.8.7, a.example and 1 more, not for 127.0.0.1',
        );
        expect(result.certificate?.subject).toBe('CN=node07');
      }
      expect(failureOf(await probe({ ...checkTarget, serverName: 'node07' }, prober))).toBe('none');
      expect(failureOf(await probe({ ...checkTarget, serverName: '10.9.8.7' }, prober))).toBe('none');
    },
  );

  it('an HTTPS probe rejects a certificate from an unknown CA', async () => {
    const unknownCa = await createTestCa('Other CA');
    const result = await probe(await targetWithCertificate(await unknownCa.issue()));
    expect(failureOf(result)).toBe('tls-untrusted: certificate of an unknown authority, issuer CN=Other CA');
    expect(result.certificate?.issuer).toBe('CN=Other CA');
    // Without a configured authority, Node's own are used.
    const defaultCaProber = proberWith({ tls: { insecure: false } });
    expect(failureOf(await probe(await targetWithCertificate(validCertificate), defaultCaProber))).toMatch(
      /^tls-untrusted: /,
    );
  });

  it('an HTTPS probe accepts a chain if either the intermediate CA or the root CA is configured', async () => {
    const intermediateCa = await ca.issueAuthority('Issuing CA');
    const leaf = await intermediateCa.issue();
    const checkTarget = await targetWithCertificate({
      ...leaf,
      cert: `${leaf.cert}\n${intermediateCa.cert}`,
    });
    for (const trusted of [intermediateCa.cert, ca.cert]) {
      expect(failureOf(await probe(checkTarget, proberWith({ tls: { ca: trusted, insecure: false } })))).toBe(
        'none',
      );
    }
    const other = await ca.issueAuthority('Other issuing CA');
    const strict = proberWith({ tls: { ca: other.cert, insecure: false } });
    expect(failureOf(await probe(checkTarget, strict))).toMatch(/^tls-untrusted: /);
  });

  it('an HTTPS probe trusts the system CAs unless a CA is configured', async () => {
    const systemCa = await createTestCa('Company CA');
    const checkTarget = await targetWithCertificate(await systemCa.issue());
    const spy = vi
      .spyOn(tls, 'getCACertificates')
      .mockImplementation((type) => (type === 'system' ? [systemCa.cert] : []));
    syncBuiltinESMExports();
    try {
      expect(failureOf(await probe(checkTarget, proberWith({ tls: { insecure: false } })))).toBe('none');
      expect(failureOf(await probe(checkTarget, proberWith()))).toMatch(/^tls-untrusted: /);
    } finally {
      spy.mockRestore();
      syncBuiltinESMExports();
    }
  });

  it('an HTTPS probe removes control characters from the certificate subject', async () => {
    const evil = await ca.issue({ commonName: '\u001b]52;c;x\u0007evil', names: ['node07'] });
    const result = await probe(await targetWithCertificate(evil));
    expect(failureOf(result)).toMatch(/^tls-name: /);
    expect(result.certificate?.subject).toMatch(/^CN=.*evil$/);
    expect(result.certificate?.subject).not.toMatch(/[\u0000-\u001f]/u);
  });

  it('with insecure: true, a probe accepts invalid certificates and marks the result as insecure', async () => {
    const unknownCa = await createTestCa('Other CA');
    const insecureProber = proberWith({ tls: { insecure: true } });
    for (const certificate of [
      await unknownCa.issue(),
      await ca.issue(past),
      await ca.issue({ names: ['x'] }),
    ]) {
      const result = await probe(await targetWithCertificate(certificate), insecureProber);
      expect(result).toMatchObject({ ok: true, insecure: true, response: { status: 200 } });
      expect(result.certificate).toBeDefined();
    }
    expect(await probe(loopbackTarget(await servers.closedPort(), jsonSpec()), insecureProber)).toMatchObject(
      {
        ok: false,
        insecure: true,
      },
    );
  });

  it('when a server requires a client certificate, the probe fails without the certificate and passes once the certificate is configured', async () => {
    const requireClientCert = { ca: ca.cert, requestCert: true, rejectUnauthorized: true };
    const checkTarget = await targetWithCertificate(validCertificate, requireClientCert);
    expect(failureOf(await probe(checkTarget))).toBe('tls-untrusted: the node asks for a client certificate');
    const client = await ca.issue({ names: ['console'] });
    const mutual = proberWith({ tls: { ca: ca.cert, ...client, insecure: false } });
    expect(failureOf(await probe(checkTarget, mutual))).toBe('none');
    expect(
      failureOf(
        await probe(
          await targetWithCertificate(validCertificate, { ...requireClientCert, maxVersion: 'TLSv1.2' }),
        ),
      ),
    ).toMatch(/^protocol: the node breaks off the TLS handshake: no client certificate/);
  });

  it('an HTTPS probe fails with a reason if the configured client certificate is invalid', async () => {
    const broken = proberWith({ tls: { ca: ca.cert, cert: 'not PEM', insecure: false } });
    expect(failureOf(await probe(await targetWithCertificate(validCertificate), broken))).toMatch(
      /^tls-untrusted: configured ca, cert or key cannot be used: /,
    );
  });
});

describe('per-service credentials', () => {
  it('the headers, CA and client certificate configured for a service are used for that service and for no other', async () => {
    const other = await createTestCa();
    const server = await other.issue();
    const client = await other.issue({ names: ['console'] });
    const receivedHeaders: IncomingHttpHeaders[] = [];
    const respond: RequestListener = (request, response) => {
      receivedHeaders.push(request.headers);
      response.end(HEALTHY_BODY);
    };
    const strict = { ...server, ca: other.cert, requestCert: true, rejectUnauthorized: true };
    const mutualTlsServer = await servers.https(strict, respond);
    const ordinaryServer = await servers.https(validCertificate, respond);
    const headers = { authorization: 'Bearer s3cr3t-t0k3n', accept: 'application/json' };
    const prober = proberWith({
      credentials: new Map([['etcd', { headers, ca: other.cert, ...client }]]),
    });
    expect(
      failureOf(await probe(loopbackTarget(mutualTlsServer.port, jsonSpec(), { service: 'etcd' }), prober)),
    ).toBe('none');
    expect(failureOf(await probe(loopbackTarget(ordinaryServer.port, jsonSpec()), prober))).toBe('none');
    expect(receivedHeaders).toMatchObject([headers, { accept: '*/*' }]);
    expect(receivedHeaders[1]).not.toHaveProperty('authorization');
  });

  it('a configured token that the server echoes is masked in the probe result', async () => {
    const { port } = await servers.https(validCertificate, (request, response) => {
      const token = request.headers.authorization?.replace('Bearer ', '');
      response.writeHead(302, `for ${token}`, { location: `/login?token=${token}` });
      response.end(JSON.stringify({ status: 'healthy', headers: request.headers, token }));
    });
    const credentials = new Map([['svc', { headers: { authorization: 'Bearer s3cr3t-t0k3n' } }]]);
    const result = await probe(loopbackTarget(port, jsonSpec()), proberWith({ credentials }));
    expect(JSON.stringify(result)).not.toContain('s3cr3t');
    expect(result).toMatchObject({
      failure: { detail: '302 Found, redirects to /login?token=***' },
      response: { json: { status: 'healthy', token: '***' } },
    });
  });
});

describe('a body pattern that backtracks catastrophically', () => {
  it('a body pattern that backtracks catastrophically is aborted after 500 ms', async () => {
    const { port } = await servers.https(validCertificate, (_, response) =>
      response.end(`${'a'.repeat(60)}!`),
    );
    const spec = checkSchema.parse({ id: 'page', kind: 'https', port, matches: '^(a+)+$' });
    expect(failureOf(await probe(loopbackTarget(port, spec)))).toMatch(
      /^internal-error: .* takes more than 500 ms$/u,
    );
  });
});

describe('repeated probing', () => {
  it('probes of four HTTPS targets share a single TLS context', async () => {
    const httpsServers = [];
    for (let i = 0; i < 4; i += 1) {
      httpsServers.push(
        await servers.https(validCertificate, (_request, response) => response.end(HEALTHY_BODY)),
      );
    }
    const spy = vi.spyOn(tls, 'createSecureContext');
    syncBuiltinESMExports();
    try {
      const prober = proberWith();
      const results = await Promise.all(
        httpsServers.map(({ port }) => probe(loopbackTarget(port, jsonSpec()), prober)),
      );
      expect(results.map(({ ok }) => ok)).toEqual([true, true, true, true]);
      expect(spy).toHaveBeenCalledTimes(1);
    } finally {
      spy.mockRestore();
      syncBuiltinESMExports();
    }
  });

  it('a hundred failed probes leave no connection open', async () => {
    const server = await servers.https(validCertificate, (request, response) => {
      if (request.url === '/cut') request.socket.destroy();
      else response.end(Buffer.alloc(1_000_000, 'x'));
    });
    const prober = proberWith();
    for (let i = 0; i < 50; i += 1) {
      await probe(loopbackTarget(server.port, jsonSpec()), prober);
      await probe(loopbackTarget(server.port, jsonSpec({ path: '/cut' })), prober);
    }
    // Nothing of a failed probe stays open.
    await until(() => server.open() === 0);
    expect(server.accepted()).toBe(100);
  });
});
