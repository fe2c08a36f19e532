/** Tests the gRPC health check against real HTTP/2 servers. */
import { once } from 'node:events';
import {
  createSecureServer,
  createServer,
  type Http2Server,
  type Http2ServerResponse,
  type ServerHttp2Session,
} from 'node:http2';
import type { AddressInfo } from 'node:net';
import { afterEach, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { isRefusal } from '../../../../src/diagnose/health/check-verdict.ts';
import { reasonText } from '../../../../src/diagnose/reasons/text.ts';
import { interpretResponse } from '../../../../src/facts/health-response.ts';
import { systemClock } from '../../../../src/lib/clock.ts';
import type { Check } from '../../../../src/model/checks/kinds.ts';
import type { CheckTarget } from '../../../../src/model/inventory.ts';
import type { ProbeResult } from '../../../../src/model/observation.ts';
import { createProber, type Prober } from '../../../../src/observe/checks/prober.ts';
import { createServers } from '../../../helpers/servers.ts';
import { createTestCa, type IssuedCertificate, type TestCa } from '../../../helpers/tls.ts';
import { loopbackTarget } from '../../../unit/observe/checks/target.ts';

const servers = createServers();
const cleanups: (() => void)[] = [];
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
    credentials: new Map([['svc', { headers: { authorization: 'Bearer s3cr3t-t0k3n' } }]]),
    timeoutMs: 5000,
    clock: systemClock,
    random: () => 0.5,
  });
});
afterEach(async () => {
  for (const close of cleanups.splice(0)) close();
  await servers.closeAll();
});
afterEach(() => prober.close());

const spec = (overrides: Partial<Check<'grpc'>> = {}): Check<'grpc'> => ({
  kind: 'grpc',
  id: 'health',
  port: 50_051,
  service: '',
  tls: false,
  ...overrides,
});
const probe = (checkTarget: CheckTarget): Promise<ProbeResult> => prober.probe(checkTarget, signal);

type ReceivedRequest = {
  readonly path: string;
  readonly token: string | undefined;
  readonly message: string;
};
type Responder = (response: Http2ServerResponse) => void;

const startGrpcServer = async (respond: Responder, tls = false) => {
  const requests: ReceivedRequest[] = [];
  const sessions = new Set<ServerHttp2Session>();
  const server: Http2Server = tls
    ? (createSecureServer(validCertificate) as unknown as Http2Server)
    : createServer();
  server.on('session', (session) => void sessions.add(session));
  server.on('request', async (request, response) => {
    const chunks: Buffer[] = [];
    for await (const chunk of request) chunks.push(chunk as Buffer);
    const { authorization: token } = request.headers;
    requests.push({ path: request.url, token, message: Buffer.concat(chunks).toString('hex') });
    respond(response);
  });
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  cleanups.push(() => {
    for (const session of sessions) session.destroy();
    server.close();
  });
  return { port: (server.address() as AddressInfo).port, requests, sessions };
};

/**
 * Responds with a hex-encoded gRPC message, whose last byte is the health state (01: SERVING), and status trailers.
 */
const respondWithMessage =
  (hex: string, status = '0'): Responder =>
  (response) => {
    response.writeHead(200, { 'content-type': 'application/grpc+proto' });
    response.addTrailers({ 'grpc-status': status });
    response.end(Buffer.from(hex, 'hex'));
  };

/** Without a message, the status comes in the only headers. */
const respondWithError =
  (status: string, message: string): Responder =>
  (response) => {
    response.writeHead(200, {
      'content-type': 'application/grpc',
      'grpc-status': status,
      'grpc-message': message,
    });
    response.end();
  };

describe('a gRPC health check', () => {
  it.each([false, true])(
    'a gRPC health check passes on SERVING, and reuses one connection (TLS: %s)',
    async (tls) => {
      const { port, requests, sessions } = await startGrpcServer(respondWithMessage('00000000020801'), tls);
      const checkTarget = loopbackTarget(port, spec({ tls, service: 'shop.Cart' }));
      for (let polls = 0; polls < 3; polls += 1) {
        const result = await probe(checkTarget);
        expect(result).toMatchObject({ ok: true, response: { kind: 'grpc', state: 'SERVING' } });
        expect(result.certificate?.subject).toBe(tls ? 'CN=localhost' : undefined);
      }
      expect(sessions.size).toBe(1);
      expect(requests[0]).toEqual({
        path: '/grpc.health.v1.Health/Check',
        token: 'Bearer s3cr3t-t0k3n',
        message: `000000000b0a09${Buffer.from('shop.Cart').toString('hex')}`,
      });
    },
  );

  it.each([
    ['00000000020802', 'NOT_SERVING', true],
    ['0000000000', 'UNKNOWN', false],
    ['00000000020803', 'SERVICE_UNKNOWN', false],
  ])(
    'a gRPC health check fails on a state other than SERVING (message %s, state %s)',
    async (hex, state, rejectsRequests) => {
      const { port } = await startGrpcServer(respondWithMessage(hex));
      const result = await probe(loopbackTarget(port, spec()));
      expect(result).toMatchObject({
        ok: false,
        response: { kind: 'grpc', state },
        failure: { kind: 'status', detail: `status ${state}` },
      });
      const { reason } = interpretResponse(spec(), result);
      expect(reasonText(reason)).toBe(`status ${state}`);
      expect(isRefusal(reason)).toBe(rejectsRequests);
    },
  );

  it.each([
    ['12', 'unknown service', 'status: has no gRPC health service (UNIMPLEMENTED)'],
    ['5', 'unknown', 'status: its health service does not know "shop.Cart" (NOT_FOUND)'],
    ['14', 'no s3cr3t-t0k3n\u001b[31m', 'status: gRPC status 14: no ***'],
  ])(
    'a gRPC health check describes the gRPC error status %s in the failure',
    async (status, message, failure) => {
      const { port } = await startGrpcServer(respondWithError(status, encodeURI(message)));
      const result = await probe(loopbackTarget(port, spec({ service: 'shop.Cart' })));
      expect(result.ok ? '' : `${result.failure.kind}: ${result.failure.detail}`).toContain(failure);
    },
  );

  it('a gRPC health check fails against non-gRPC servers, malformed messages and closed ports', async () => {
    const detailOf = async (port: number, tls: boolean): Promise<string> => {
      const result = await probe(loopbackTarget(port, spec({ tls })));
      return result.ok ? 'none' : `${result.failure.kind}: ${result.failure.detail}`;
    };
    const web = await startGrpcServer((response) => response.end('hello'));
    expect(await detailOf(web.port, false)).toBe('protocol: answers with HTTP 200, but not with gRPC');
    const nonsense = await startGrpcServer(respondWithMessage('0000000002ffff'));
    expect(await detailOf(nonsense.port, false)).toBe('protocol: the answer is not a health status');
    const https = await servers.https(validCertificate, (_, response) => response.end('hello'));
    expect(await detailOf(https.port, true)).toMatch(/^protocol: answers, but not with HTTP\/2/u);
    const text = await servers.tcp((socket) => socket.end('HTTP/1.1 400 Bad Request\r\n\r\n'));
    expect(await detailOf(text.port, false)).toMatch(/^protocol: /u);
    expect(await detailOf(await servers.closedPort(), false)).toMatch(/^refused: /u);
  });
});
