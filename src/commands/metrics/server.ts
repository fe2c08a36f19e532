/** Serves /metrics and /healthz. Limits on connections, time and header size keep slow or invalid requests cheap. */
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import type { Clock } from '../../lib/clock.ts';
import type { ExporterHealth } from './health.ts';
import type { ListenAddress } from './listen.ts';

/** Prometheus uses one connection; the others are for people. */
const MAX_CONNECTIONS = 32;
const HEADERS_MS = 5000;
/** A connection without any traffic for this long is closed. Prometheus opens a new one. */
const IDLE_MS = 30_000;
const MAX_HEADER_BYTES = 8192;
/** Requests within this time share one rendering of the metrics. */
const CACHE_MS = 250;

export type MetricsServerOptions = {
  readonly address: ListenAddress;
  readonly clock: Clock;
  readonly contentType: string;
  readonly text: () => Promise<string>;
  readonly health: () => ExporterHealth;
};

export type Listening =
  | {
      readonly ok: true;
      /** The address with the port that was actually bound. */
      readonly address: ListenAddress;
      readonly close: () => Promise<void>;
    }
  | { readonly ok: false; readonly code: string | undefined };

const PLAIN = 'text/plain; charset=utf-8';

const respond = (
  response: ServerResponse,
  status: number,
  body: string,
  headers: Readonly<Record<string, string>> = {},
): void => {
  response.writeHead(status, {
    'content-type': PLAIN,
    'content-length': Buffer.byteLength(body),
    'x-content-type-options': 'nosniff',
    'cache-control': 'no-store',
    ...headers,
  });
  response.end(response.req.method === 'HEAD' ? undefined : body);
};

/** Starts the server. Resolves once it listens, or with the error code if it cannot. Never rejects. */
export const serveMetrics = (options: MetricsServerOptions): Promise<Listening> => {
  const { address, clock, contentType, text, health } = options;
  let cached: { readonly atMs: number; readonly text: Promise<string> } | undefined;
  const cachedText = (): Promise<string> => {
    const nowMs = clock.monotonic();
    if (cached === undefined || nowMs - cached.atMs >= CACHE_MS) cached = { atMs: nowMs, text: text() };
    return cached.text;
  };
  const handle = async (request: IncomingMessage, response: ServerResponse): Promise<void> => {
    const [path] = (request.url ?? '').split('?');
    if (path !== '/metrics' && path !== '/healthz') {
      respond(response, 404, 'The only paths are /metrics and /healthz.\n');
    } else if (request.method !== 'GET' && request.method !== 'HEAD') {
      // Further data on this connection would be an unwanted body.
      respond(response, 405, 'Only GET.\n', { allow: 'GET, HEAD', connection: 'close' });
    } else if (path === '/healthz') {
      const { ok, message } = health();
      respond(response, ok ? 200 : 503, `${message}\n`);
    } else {
      respond(response, 200, await cachedText(), { 'content-type': contentType });
    }
  };
  const server = createServer(
    {
      headersTimeout: HEADERS_MS,
      requestTimeout: HEADERS_MS,
      connectionsCheckingInterval: 1000,
      keepAliveTimeout: IDLE_MS,
      maxHeaderSize: MAX_HEADER_BYTES,
    },
    (request, response) => {
      handle(request, response).catch(() => {
        if (!response.headersSent) respond(response, 500, 'The metrics could not be collected.\n');
        else response.destroy();
      });
    },
  );
  server.maxConnections = MAX_CONNECTIONS;
  server.timeout = IDLE_MS;

  const close = (): Promise<void> =>
    new Promise((resolve) => {
      server.close(() => resolve());
      server.closeAllConnections();
    });
  return new Promise((resolve) => {
    // This listener stays: a later connection that fails for lack of file descriptors must not end the program.
    server.on('error', (error: NodeJS.ErrnoException) => resolve({ ok: false, code: error.code }));
    server.listen({ host: address.host, port: address.port }, () => {
      const { port } = server.address() as AddressInfo;
      resolve({ ok: true, address: { host: address.host, port }, close });
    });
  });
};
