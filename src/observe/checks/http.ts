/**
 * Probes HTTP, HTTPS and gRPC health checks, with one deadline for each exchange and a limited body size. Each target
 * keeps one connection, which a new one replaces after a while and after each wrong answer.
 */

import { unescape as unescapeUrl } from 'node:querystring';
import { gunzipSync } from 'node:zlib';
import { Client, type Dispatcher } from 'undici';
import { codeOf } from '../../lib/error-code.ts';
import { SHORT_BYTES } from '../../lib/try-read.ts';
import { acceptsStatus, type Check, hostPort } from '../../model/checks/kinds.ts';
import type { CheckTarget } from '../../model/inventory.ts';
import type { Phases, ProbeFailureKind, ProbeResult } from '../../model/observation.ts';
import { share } from '../../model/share.ts';
import { DOOR, type OwnSchedule } from '../../model/topology.ts';
import { type Connection, type Dialler, type DiallerOptions, usesTls } from './dial.ts';
import {
  failureOf,
  type Outcome,
  overdueFailure,
  type ProbeFailure,
  probeFailure,
  readOrFail,
  type Stage,
} from './failure.ts';
import { grpcRequest, readGrpcReply } from './grpc-answer.ts';
import { type HttpReply, hasOwnPattern, narrowed, readReply, readsMetrics } from './http-answer.ts';
import { createMask, type Mask } from './mask.ts';
import { createPeriods, type IsCalm } from './renewal.ts';
import { startDeadline, startStopwatch } from './timing.ts';

const BODY_MAX_BYTES = 65_536;
/** Programs report thousands of metrics in one answer. */
const METRICS_MAX_BYTES = 64 * BODY_MAX_BYTES;
/** One probe may receive this multiple of the body limit in total, to stop endless 1xx responses or chunk headers. */
const ANSWER_FACTOR = 4;

/** Longer than usual poll intervals; the server's own Keep-Alive hint may shorten it. */
const KEEP_ALIVE_MS = 120_000;
/** How long before the end of the server's hint a connection is closed. */
const KEEP_ALIVE_MARGIN_MS = 500;

/** The gRPC fields that are read from the headers or trailers. */
const GRPC_FIELDS = ['content-type', 'grpc-status', 'grpc-message'];

type ExchangeSpec = Check<'http' | 'grpc'> & OwnSchedule;

type Exchange = {
  readonly request: {
    readonly method: 'GET' | 'POST';
    readonly path: string;
    readonly headers: Readonly<Record<string, string>>;
    readonly body?: Buffer;
  };
  readonly maxBytes: number;
  readonly read: (reply: HttpReply) => Outcome;
};

export const exchangeOf = (spec: ExchangeSpec): Exchange =>
  spec.kind === 'grpc'
    ? {
        request: grpcRequest(spec),
        maxBytes: BODY_MAX_BYTES,
        read: (reply) => readGrpcReply(spec, reply),
      }
    : {
        request: { method: 'GET', path: spec.path, headers: { accept: '*/*' } },
        maxBytes: readsMetrics(spec) ? METRICS_MAX_BYTES : BODY_MAX_BYTES,
        read: (reply) => readReply(spec, reply),
      };

export type HttpProbe = {
  readonly probe: (target: CheckTarget, spec: ExchangeSpec, signal: AbortSignal) => Promise<ProbeResult>;
  /** Closes all connections, including those of running probes. */
  readonly close: () => Promise<void>;
};

/** An undici client with at most one connection, which is kept alive between the probes of one check. */
type Channel = {
  readonly key: string;
  readonly server: string;
  readonly client: Client;
  /** The client's newest connection; absent before its first request. */
  connection?: Connection;
  /** Called whenever data has arrived, before it is parsed. */
  onData?: (() => void) | undefined;
  /** The time to the first byte of the last response. */
  tripMs?: number;
};
type Head = Pick<HttpReply, 'status' | 'statusText' | 'location' | 'contentEncoding'>;

/** A connection is used again for the same check, route, address and server name. */
const keyOf = ({ id, via, host, port, serverName }: CheckTarget): string =>
  [id, via, host, port, serverName].join(' ');

const headerValue = (value: string | string[] | undefined): string | undefined =>
  Array.isArray(value) ? value.join(', ') : value;

/** Proxies reject a Host header that differs from the TLS server name. The dialler still connects to `host`. */
const originOf = ({ spec, serverName, port }: CheckTarget): string => {
  // An admin port on loopback rejects any other Host, against DNS rebinding. `spec.site` sets the Host explicitly.
  const name = !usesTls(spec) && spec.host === '127.0.0.1' && !spec.site ? spec.host : serverName;
  // A URL cannot contain the zone of a link-local address.
  return `${usesTls(spec) ? 'https' : 'http'}://${hostPort(name.replace(/%.*/, ''), port)}`;
};

/** Converts an error after the status line to a failure of the body. */
const brokenBody = (error: unknown, bytes: number): ProbeFailure =>
  // undici 8 gives parser errors no code, only a name and llhttp's reason.
  error instanceof Error && error.name === 'HTTPParserError' && !error.message.includes('EOF')
    ? failureOf(error)
    : probeFailure('body', `cut short after ${bytes} ${bytes === 1 ? 'byte' : 'bytes'}`);

/** Decompresses a gzip body up to `maxBytes`. A server may use gzip if the request has no Accept-Encoding. */
const unpacked = (reply: HttpReply, maxBytes: number): HttpReply => {
  if (reply.contentEncoding?.trim().toLowerCase() !== 'gzip' || reply.broken !== undefined) return reply;
  try {
    const body = gunzipSync(reply.body, { maxOutputLength: maxBytes });
    return { ...reply, contentEncoding: undefined, body };
  } catch (error) {
    const isLarge = codeOf(error) === 'ERR_BUFFER_TOO_LARGE';
    return { ...reply, broken: isLarge ? tooLarge(maxBytes) : probeFailure('body', 'broken gzip') };
  }
};

const tooLarge = (maxBytes: number): ProbeFailure =>
  probeFailure('too-large', `body larger than ${maxBytes / 1024} KiB`);

const readWhole = (spec: ExchangeSpec, received: HttpReply, mask: Mask): Outcome => {
  const { read, maxBytes } = exchangeOf(spec);
  const whole = unpacked(received, maxBytes);
  const isNarrowed = spec.kind !== 'grpc' && whole.broken === undefined;
  const reply = isNarrowed ? { ...whole, body: narrowed(spec, whole.body) } : whole;
  const mayBeSlow = reply.body.length > SHORT_BYTES || (spec.kind !== 'grpc' && hasOwnPattern(spec));
  return readOrFail(() => read({ ...reply, body: mask.bytes(Buffer.from(reply.body)) }), mayBeSlow);
};

const lastReplies = new WeakMap<CheckTarget, { readonly reply: HttpReply; readonly outcome: Outcome }>();

const isSameReply = ({ body, ...head }: HttpReply, { body: otherBody, ...otherHead }: HttpReply): boolean =>
  Buffer.compare(body, otherBody) === 0 && share(head, otherHead) === head;

/** Most replies equal the previous one. They reuse its outcome object, so that they are not parsed again. */
const readOnce = (target: CheckTarget, spec: ExchangeSpec, reply: HttpReply, mask: Mask): Outcome => {
  const last = lastReplies.get(target);
  if (last && isSameReply(last.reply, reply)) return last.outcome;
  const outcome = readWhole(spec, reply, mask);
  // The body is copied, because a small Buffer keeps its whole pool alive.
  if (reply.body.length <= SHORT_BYTES)
    lastReplies.set(target, { reply: { ...reply, body: Uint8Array.from(reply.body) }, outcome });
  return outcome;
};

const REDIRECTS = new Set([301, 302, 303, 307, 308]);
const REDIRECTS_MAX = 3;

/**
 * Returns the path of a redirect if it has the same origin and still contains the page's name. Other redirects are not
 * followed, because a login page, for example, answers 200 whatever the state of the service is.
 */
const movedTo = (target: CheckTarget, spec: ExchangeSpec, from: string, head: Head): string | undefined => {
  const { status, location } = head;
  if (spec.kind === 'grpc' || !REDIRECTS.has(status) || acceptsStatus(spec, status)) return undefined;
  const here = URL.parse(`${originOf(target)}${from}`);
  const there = here && location !== undefined ? URL.parse(location, here.href) : null;
  if (!there || there.origin !== here?.origin) return undefined;
  const name = here.pathname.split('/').findLast((part) => part !== '');
  return name !== undefined && there.pathname.includes(name) ? `${there.pathname}${there.search}` : undefined;
};

/** The failures of a new connection that a firewall blocks, or that exceeds the server's connection limit. */
const BLOCKED: ReadonlySet<ProbeFailureKind> = new Set(['timeout', 'refused', 'protocol']);

const serverOf = ({ node, port }: CheckTarget): string => `${node}:${port}`;

/** True if a new connection was accepted, but no response arrived. */
const wasAcceptedButUnanswered = (result: ProbeResult): boolean =>
  !result.ok &&
  result.failure.kind === 'timeout' &&
  result.phases.connectMs !== undefined &&
  result.phases.firstByteMs === undefined;

const STALE_CODES = new Set(['UND_ERR_SOCKET', 'ECONNRESET', 'EPIPE']);

/** Creates the HTTP prober. It opens no connection before the first probe. */
export const createHttpProbe = (
  dialler: Dialler,
  options: Omit<DiallerOptions, 'routeTo'> & { readonly timeoutMs: number; readonly isCalm?: IsCalm },
): HttpProbe => {
  const { tls, credentials, clock } = options;
  /** Holds connections between probes only, so that two probes of one target never share one. */
  const idle = new Map<string, Channel>();
  const open = new Set<Channel>();
  /** The servers that handle one connection at a time. A kept-alive connection would block their other clients. */
  const serialServers = new Set<string>();
  const periodOf = createPeriods(options.isCalm);

  const openChannel = (target: CheckTarget): Channel => {
    const client = new Client(originOf(target), {
      connect: (_options, callback) => {
        channel.connection = dialler.dial(target, (socket) => {
          if (socket instanceof Error) return callback(socket, null);
          // HTTP/2 bypasses the socket's events. undici speaks it if the socket's ALPN result is `h2`, so that result
          // is faked for gRPC without TLS.
          if (target.spec.kind !== 'grpc') socket.on('readable', () => channel.onData?.());
          else if (!usesTls(target.spec)) Object.assign(socket, { alpnProtocol: 'h2' });
          callback(null, socket);
        });
      },
      keepAliveTimeout: KEEP_ALIVE_MS,
      keepAliveTimeoutThreshold: KEEP_ALIVE_MARGIN_MS,
      // The probe's own deadline replaces these timeouts, which slowly arriving bytes would extend.
      headersTimeout: 0,
      bodyTimeout: 0,
    });
    const channel: Channel = { key: keyOf(target), server: serverOf(target), client };
    open.add(channel);
    return channel;
  };

  const drop = async (channel: Channel): Promise<void> => {
    open.delete(channel);
    // While connecting, the client does not know its socket yet and would not close it.
    channel.connection?.reaching?.stop();
    channel.connection?.socket?.destroy();
    await channel.client.destroy();
  };

  const take = (target: CheckTarget): Channel | undefined => {
    const key = keyOf(target);
    const channel = idle.get(key);
    idle.delete(key);
    // A new client would refuse a certificate that has expired meanwhile.
    const notAfterMs = channel?.connection?.certificate?.notAfterMs ?? Infinity;
    if (channel === undefined || tls.insecure || notAfterMs > clock.now()) return channel;
    void drop(channel);
    return undefined;
  };

  const release = (channel: Channel): void => {
    if (!open.has(channel)) return;
    if (idle.has(channel.key) || serialServers.has(channel.server)) void drop(channel);
    else idle.set(channel.key, channel);
  };

  /** One request and its answer. `extraMs` is added to the timeout. */
  const exchange = (
    target: CheckTarget,
    spec: ExchangeSpec,
    signal: AbortSignal,
    taken: Channel,
    extraMs = 0,
  ): Promise<ProbeResult> =>
    new Promise((resolve) => {
      const { atMs, total } = startStopwatch(clock);
      const { request, maxBytes } = exchangeOf(spec);
      // `spec.site` names a virtual host. Its checks get no credentials, because the web server would pass them on to
      // the application behind it.
      const { headers: auth = {} } = (!spec.site && credentials?.get(target.service)) || {};
      const mask = createMask(auth);
      let channel = taken;
      const reused = channel.connection;
      let ended = false;
      // These times come from `clock.served()`, which pauses while this process cannot run. Our own delays therefore do
      // not count as the server's latency.
      let sentMs: number | undefined;
      let headMs: number | undefined;
      let head: Head | undefined;
      const fields: Record<string, string> = {};
      const keepFields = (from: Readonly<Record<string, string | string[] | undefined>>): void => {
        if (spec.kind !== 'grpc') return;
        for (const name of GRPC_FIELDS) {
          const value = headerValue(from[name]);
          // gRPC escapes its messages like a URL.
          if (value !== undefined) fields[name] = mask.text(unescapeUrl(value));
        }
      };
      const chunks: Buffer[] = [];
      let bytes = 0;
      let outgoing = { ...request, headers: { ...request.headers, ...auth, 'user-agent': 'plasmatop' } };
      let redirects = 0;

      const dialled = (): boolean => channel.connection !== reused;
      const stage = (): Stage => {
        if (headMs !== undefined) return 'body';
        return sentMs === undefined ? (channel.connection?.stage ?? 'connect') : 'answer';
      };

      const phases = (): Phases => ({
        ...(dialled() && channel.connection?.laps),
        ...(headMs !== undefined && sentMs !== undefined && { firstByteMs: headMs - sentMs }),
        ...(headMs !== undefined && { bodyMs: clock.served() - headMs }),
        ...total(),
      });

      /** Ends the exchange. `broken` means that the reply is incomplete. A failed check closes the connection. */
      const end = (broken?: ProbeFailure): void => {
        if (ended) return;
        ended = true;
        endDeadline();
        channel.onData = undefined;
        const took = phases();
        const outcome: Outcome | undefined = head
          ? readOnce(target, spec, { ...head, fields, body: Buffer.concat(chunks), broken }, mask)
          : broken && { failure: broken };
        channel.tripMs = took.firstByteMs;
        // `DOOR` marks the check of an entry point, such as a public URL. That check must connect as a new client
        // would, so its connection is never kept.
        if ((broken ?? outcome?.failure) === undefined && target.service !== DOOR) release(channel);
        else void drop(channel);
        if (outcome)
          resolve(dialler.resultOf(target, channel.connection?.certificate, { atMs, phases: took }, outcome));
      };

      /** Stops an endless reply that is neither header nor body; otherwise it would be read until the deadline. */
      const watchSize = (): void => {
        const socket = channel.connection?.socket;
        const fromBytes = socket?.bytesRead ?? 0;
        channel.onData = () => {
          if ((socket?.bytesRead ?? 0) - fromBytes > ANSWER_FACTOR * maxBytes) {
            end(probeFailure('too-large', `answer larger than ${(ANSWER_FACTOR * maxBytes) / 1024} KiB`));
          }
        };
      };

      const handler: Dispatcher.DispatchHandler = {
        onRequestStart: () => {
          sentMs = clock.served();
          watchSize();
        },
        onResponseStart: (_controller, status, headers, statusText = '') => {
          if (status < 200) return;
          headMs = clock.served();
          keepFields(headers);
          const location = headerValue(headers.location);
          const contentEncoding = headerValue(headers['content-encoding']);
          head = {
            status,
            statusText: mask.text(statusText),
            location: location && mask.text(location),
            contentEncoding: contentEncoding && mask.text(contentEncoding),
          };
        },
        onResponseData: (_controller, chunk) => {
          const free = maxBytes - bytes;
          chunks.push(chunk.subarray(0, free));
          bytes += Math.min(chunk.length, free);
          if (chunk.length > free) end(tooLarge(maxBytes));
        },
        onResponseEnd: (_controller, trailers) => {
          keepFields(trailers);
          const moved =
            head && !ended && redirects < REDIRECTS_MAX
              ? movedTo(target, spec, outgoing.path, head)
              : undefined;
          if (moved === undefined) return end();
          redirects += 1;
          outgoing = { ...outgoing, path: moved };
          [head, headMs, bytes, chunks.length] = [undefined, undefined, 0, 0];
          send();
        },
        onResponseError: (_controller, reported) => {
          const error = channel.connection?.error ?? reported;
          // The node may close an idle connection just as the request is sent. That says nothing about its health, so
          // the request is repeated once on a new connection.
          if (
            !ended &&
            open.has(channel) &&
            !dialled() &&
            head === undefined &&
            STALE_CODES.has(codeOf(error))
          ) {
            sentMs = undefined;
            void drop(channel);
            channel = openChannel(target);
            send();
          } else end(head === undefined ? failureOf(error) : brokenBody(error, bytes));
        },
      };
      const send = (): void => void channel.client.dispatch(outgoing, handler);

      const { timeoutMs = options.timeoutMs } = spec;
      const endDeadline = startDeadline(timeoutMs + extraMs, signal, (why) =>
        end(overdueFailure(why, stage(), timeoutMs, channel.connection?.reaching?.refusal())),
      );
      send();
    });

  /** Probes over the kept connection, or over a new one if the kept one is due for renewal. */
  const probeRenewing: HttpProbe['probe'] = async (target, spec, signal) => {
    const periodMs = periodOf(target);
    const old = take(target);
    const { socket, begunMs = 0 } = old?.connection ?? {};
    if (old === undefined || socket?.destroyed !== false || clock.monotonic() - begunMs < periodMs)
      return exchange(target, spec, signal, old ?? openChannel(target));
    // The old connection stays open meanwhile, because closing it would free a slot and hide a connection limit. The
    // timeout is extended by the two round trips that the TCP and TLS handshakes take.
    const fresh = await exchange(target, spec, signal, openChannel(target), 2 * (old.tripMs ?? 0));
    if (fresh.ok || fresh.answer !== undefined || !BLOCKED.has(fresh.failure.kind) || signal.aborted) {
      void drop(old);
      return fresh;
    }
    // The old connection keeps its age, so each further probe begins with a new connection, too.
    const again = await exchange(target, spec, signal, old);
    if (again.phases.connectMs !== undefined) return again;
    if (!again.ok || wasAcceptedButUnanswered(fresh)) return fresh;
    return {
      ...fresh,
      failure: probeFailure('only-old', `${fresh.failure.detail}; an old connection works`),
    };
  };

  /** Closes the idle connections to a server; false if there are none. */
  const closeIdle = (server: string): boolean => {
    const held = [...idle].filter(([, channel]) => channel.server === server);
    for (const [key, channel] of held) {
      idle.delete(key);
      void drop(channel);
    }
    return held.length > 0;
  };

  const probe: HttpProbe['probe'] = async (target, spec, signal) => {
    const result = await probeRenewing(target, spec, signal);
    if (signal.aborted || !wasAcceptedButUnanswered(result)) return result;
    // The server may be blocked by one of our idle connections, even by that of another check.
    const server = serverOf(target);
    if (!closeIdle(server)) return result;
    const alone = await exchange(target, spec, signal, openChannel(target));
    if (!alone.ok && alone.answer === undefined) return result;
    serialServers.add(server);
    closeIdle(server);
    return alone;
  };

  return {
    probe,
    close: async () => {
      idle.clear();
      await Promise.all([...open].map(drop));
    },
  };
};
