/**
 * Probes HTTP, HTTPS and gRPC health checks, with one deadline for each exchange and a limited body size. Each target
 * keeps one connection, which a new one replaces after a while and after each wrong answer.
 */

import { unescape as unescapeUrl } from 'node:querystring';
import { gunzipSync } from 'node:zlib';
import type { Dispatcher } from 'undici';
import { codeOf } from '../../lib/error-code.ts';
import { SHORT_BYTES } from '../../lib/try-read.ts';
import { acceptsStatus, type Check } from '../../model/checks/kinds.ts';
import type { CheckTarget } from '../../model/inventory.ts';
import type { Phases, ProbeFailureKind, ProbeResult } from '../../model/observation.ts';
import { reuseIfEqual } from '../../model/structural-sharing.ts';
import { ENTRY_POINT_SERVICE, type ScheduleOverrides } from '../../model/topology.ts';
import type { Dialler, DiallerOptions } from './dial.ts';
import {
  failureOf,
  overdueFailure,
  type ProbeFailure,
  type ProbeOutcome,
  type ProbeStage,
  probeFailure,
  readOrFail,
} from './failure.ts';
import { grpcRequest, readGrpcReply } from './grpc-health.ts';
import { type Channel, createChannelPool, originOf, serverOf } from './http-pool.ts';
import {
  filterMetricLines,
  type HttpReply,
  hasCustomPattern,
  readReply,
  readsMetrics,
} from './http-response.ts';
import { createMask, type Mask } from './mask-credentials.ts';
import { createEarlyRenewals, createRenewalPeriods, type IsNodeStable } from './renewal.ts';
import { startDeadline, startStopwatch } from './timing.ts';

const BODY_MAX_BYTES = 65_536;
/** Programs report thousands of metrics in one answer. */
const METRICS_MAX_BYTES = 64 * BODY_MAX_BYTES;
/** One probe may receive this multiple of the body limit in total, to stop endless 1xx responses or chunk headers. */
const RESPONSE_SIZE_FACTOR = 4;

/** The gRPC fields that are read from the headers or trailers. */
const GRPC_FIELDS = ['content-type', 'grpc-status', 'grpc-message'];

type ExchangeSpec = Check<'http' | 'grpc'> & ScheduleOverrides;

type Exchange = {
  readonly request: {
    readonly method: 'GET' | 'POST';
    readonly path: string;
    readonly headers: Readonly<Record<string, string>>;
    readonly body?: Buffer;
  };
  readonly maxBytes: number;
  readonly read: (reply: HttpReply) => ProbeOutcome;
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

type Head = Pick<HttpReply, 'status' | 'statusText' | 'location' | 'contentEncoding'>;

const headerValue = (value: string | string[] | undefined): string | undefined =>
  Array.isArray(value) ? value.join(', ') : value;

/** Converts an error after the status line to a failure of the body. */
const brokenBody = (error: unknown, bytes: number): ProbeFailure =>
  // undici 8 gives parser errors no code, only a name and llhttp's reason.
  error instanceof Error && error.name === 'HTTPParserError' && !error.message.includes('EOF')
    ? failureOf(error)
    : probeFailure('body', `cut short after ${bytes} ${bytes === 1 ? 'byte' : 'bytes'}`);

/** Decompresses a gzip body up to `maxBytes`. A server may use gzip if the request has no Accept-Encoding. */
const decompress = (reply: HttpReply, maxBytes: number): HttpReply => {
  if (reply.contentEncoding?.trim().toLowerCase() !== 'gzip' || reply.bodyError !== undefined) return reply;
  try {
    const body = gunzipSync(reply.body, { maxOutputLength: maxBytes });
    return { ...reply, contentEncoding: undefined, body };
  } catch (error) {
    const isLarge = codeOf(error) === 'ERR_BUFFER_TOO_LARGE';
    return { ...reply, bodyError: isLarge ? tooLarge(maxBytes) : probeFailure('body', 'broken gzip') };
  }
};

const tooLarge = (maxBytes: number): ProbeFailure =>
  probeFailure('too-large', `body larger than ${maxBytes / 1024} KiB`);

const parseReply = (spec: ExchangeSpec, received: HttpReply, mask: Mask): ProbeOutcome => {
  const { read, maxBytes } = exchangeOf(spec);
  const decompressed = decompress(received, maxBytes);
  const canFilter = spec.kind !== 'grpc' && decompressed.bodyError === undefined;
  const reply = canFilter
    ? { ...decompressed, body: filterMetricLines(spec, decompressed.body) }
    : decompressed;
  const mayBeSlow = reply.body.length > SHORT_BYTES || (spec.kind !== 'grpc' && hasCustomPattern(spec));
  return readOrFail(() => read({ ...reply, body: mask.bytes(Buffer.from(reply.body)) }), mayBeSlow);
};

const lastReplies = new WeakMap<CheckTarget, { readonly reply: HttpReply; readonly outcome: ProbeOutcome }>();

/** Compares the bodies byte by byte, and all other fields deeply. */
const isSameReply = ({ body, ...head }: HttpReply, { body: otherBody, ...otherHead }: HttpReply): boolean =>
  Buffer.compare(body, otherBody) === 0 && reuseIfEqual(head, otherHead) === head;

/** Like `parseReply`, but returns the previous outcome object if the reply is unchanged, as most are. */
const parseReplyCached = (
  target: CheckTarget,
  spec: ExchangeSpec,
  reply: HttpReply,
  mask: Mask,
): ProbeOutcome => {
  const last = lastReplies.get(target);
  if (last && isSameReply(last.reply, reply)) return last.outcome;
  const outcome = parseReply(spec, reply, mask);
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
const redirectPath = (
  target: CheckTarget,
  spec: ExchangeSpec,
  currentPath: string,
  head: Head,
): string | undefined => {
  const { status, location } = head;
  if (spec.kind === 'grpc' || !REDIRECTS.has(status) || acceptsStatus(spec, status)) return undefined;
  const currentUrl = URL.parse(`${originOf(target)}${currentPath}`);
  const nextUrl = currentUrl && location !== undefined ? URL.parse(location, currentUrl.href) : null;
  if (!nextUrl || nextUrl.origin !== currentUrl?.origin) return undefined;
  const name = currentUrl.pathname.split('/').findLast((part) => part !== '');
  return name !== undefined && nextUrl.pathname.includes(name)
    ? `${nextUrl.pathname}${nextUrl.search}`
    : undefined;
};

/** The failures of a new connection that a firewall blocks, or that exceeds the server's connection limit. */
const BLOCKED_FAILURES: ReadonlySet<ProbeFailureKind> = new Set(['timeout', 'refused', 'protocol']);

/** True if a new connection was accepted, but no response arrived. */
const wasAcceptedWithoutResponse = (result: ProbeResult): boolean =>
  !result.ok &&
  result.failure.kind === 'timeout' &&
  result.phases.connectMs !== undefined &&
  result.phases.firstByteMs === undefined;

/** The error codes of a request on a kept connection that the server has closed. */
const STALE_CODES = new Set(['UND_ERR_SOCKET', 'ECONNRESET', 'EPIPE']);

type Headers = Readonly<Record<string, string | string[] | undefined>>;

/** Collects the head and at most `maxBytes` of the body of a reply. Credentials in the head are masked. */
const createReplyBuffer = (spec: ExchangeSpec, maxBytes: number, mask: Mask) => {
  const grpcFields: Record<string, string> = {};
  let head: Head | undefined;
  let chunks: Buffer[] = [];
  let bodyBytes = 0;

  const addGrpcFields = (headers: Headers): void => {
    if (spec.kind !== 'grpc') return;
    for (const name of GRPC_FIELDS) {
      const value = headerValue(headers[name]);
      // gRPC escapes its messages like a URL.
      if (value !== undefined) grpcFields[name] = mask.text(unescapeUrl(value));
    }
  };

  return {
    head: () => head,
    bodyBytes: () => bodyBytes,
    setHead: (status: number, statusText: string, headers: Headers): void => {
      addGrpcFields(headers);
      const location = headerValue(headers.location);
      const contentEncoding = headerValue(headers['content-encoding']);
      head = {
        status,
        statusText: mask.text(statusText),
        location: location && mask.text(location),
        contentEncoding: contentEncoding && mask.text(contentEncoding),
      };
    },
    /** Returns false if the chunk does not fit completely. */
    addChunk: (chunk: Buffer): boolean => {
      const freeBytes = maxBytes - bodyBytes;
      chunks.push(chunk.subarray(0, freeBytes));
      bodyBytes += Math.min(chunk.length, freeBytes);
      return chunk.length <= freeBytes;
    },
    addTrailers: addGrpcFields,
    clear: (): void => {
      head = undefined;
      chunks = [];
      bodyBytes = 0;
    },
    /** Undefined until the head has arrived. */
    reply: (bodyError: ProbeFailure | undefined): HttpReply | undefined =>
      head && { ...head, fields: grpcFields, body: Buffer.concat(chunks), bodyError },
  };
};

/** Creates the HTTP prober. It opens no connection before the first probe. */
export const createHttpProbe = (
  dialler: Dialler,
  options: Omit<DiallerOptions, 'routeTo'> & { readonly timeoutMs: number; readonly isStable?: IsNodeStable },
): HttpProbe => {
  const { credentials, clock } = options;
  const pool = createChannelPool(dialler, options);
  const renewalPeriodOf = createRenewalPeriods(options.isStable);
  const earlyRenewals = createEarlyRenewals();

  /** One request and its answer. `extraMs` is added to the timeout. */
  const exchange = (
    target: CheckTarget,
    spec: ExchangeSpec,
    signal: AbortSignal,
    initialChannel: Channel,
    extraMs = 0,
  ): Promise<ProbeResult> =>
    new Promise((resolve) => {
      const { atMs, total } = startStopwatch(clock);
      const { request, maxBytes } = exchangeOf(spec);
      // `spec.site` names a virtual host. Its checks get no credentials, because the web server would pass them on to
      // the application behind it.
      const { headers: auth = {} } = (!spec.site && credentials?.get(target.service)) || {};
      const mask = createMask(auth);
      let channel = initialChannel;
      const initialConnection = channel.connection;
      let hasEnded = false;
      // These times come from `clock.activeMs()`, which pauses while this process cannot run. Our own delays therefore
      // do not count as the server's latency.
      let sentMs: number | undefined;
      let headMs: number | undefined;
      const buffer = createReplyBuffer(spec, maxBytes, mask);
      let outgoing = { ...request, headers: { ...request.headers, ...auth, 'user-agent': 'plasmatop' } };
      let redirects = 0;

      const hasNewConnection = (): boolean => channel.connection !== initialConnection;
      const stage = (): ProbeStage => {
        if (headMs !== undefined) return 'body';
        return sentMs === undefined ? (channel.connection?.stage ?? 'connect') : 'response';
      };

      const phases = (): Phases => ({
        ...(hasNewConnection() && channel.connection?.laps),
        ...(headMs !== undefined && sentMs !== undefined && { firstByteMs: headMs - sentMs }),
        ...(headMs !== undefined && { bodyMs: clock.activeMs() - headMs }),
        ...total(),
      });

      /** Ends the exchange. `bodyError` means that the reply is incomplete. A failed check closes the connection. */
      const end = (bodyError?: ProbeFailure): void => {
        if (hasEnded) return;
        hasEnded = true;
        endDeadline();
        channel.onData = undefined;
        const durations = phases();
        const reply = buffer.reply(bodyError);
        const outcome: ProbeOutcome | undefined = reply
          ? parseReplyCached(target, spec, reply, mask)
          : bodyError && { failure: bodyError };
        channel.tripMs = durations.firstByteMs;
        // `ENTRY_POINT_SERVICE` marks the check of an entry point, such as a public URL. That check must connect as a
        // new client would, so its connection is never kept.
        if ((bodyError ?? outcome?.failure) === undefined && target.service !== ENTRY_POINT_SERVICE)
          pool.release(channel);
        else void pool.drop(channel);
        if (outcome)
          resolve(
            dialler.resultOf(target, channel.connection?.certificate, { atMs, phases: durations }, outcome),
          );
      };

      /** Stops an endless reply that is neither header nor body; otherwise it would be read until the deadline. */
      const watchSize = (): void => {
        const socket = channel.connection?.socket;
        const fromBytes = socket?.bytesRead ?? 0;
        channel.onData = () => {
          if ((socket?.bytesRead ?? 0) - fromBytes > RESPONSE_SIZE_FACTOR * maxBytes) {
            end(
              probeFailure('too-large', `answer larger than ${(RESPONSE_SIZE_FACTOR * maxBytes) / 1024} KiB`),
            );
          }
        };
      };

      const handler: Dispatcher.DispatchHandler = {
        onRequestStart: () => {
          sentMs = clock.activeMs();
          watchSize();
        },
        onResponseStart: (_controller, status, headers, statusText = '') => {
          if (status < 200) return;
          headMs = clock.activeMs();
          buffer.setHead(status, statusText, headers);
        },
        onResponseData: (_controller, chunk) => {
          if (!buffer.addChunk(chunk)) end(tooLarge(maxBytes));
        },
        onResponseEnd: (_controller, trailers) => {
          buffer.addTrailers(trailers);
          const head = buffer.head();
          const nextPath =
            head && !hasEnded && redirects < REDIRECTS_MAX
              ? redirectPath(target, spec, outgoing.path, head)
              : undefined;
          if (nextPath === undefined) return end();
          redirects += 1;
          outgoing = { ...outgoing, path: nextPath };
          headMs = undefined;
          buffer.clear();
          send();
        },
        onResponseError: (_controller, reportedError) => {
          const error = channel.connection?.error ?? reportedError;
          const hasHead = buffer.head() !== undefined;
          const isStaleConnection = !hasNewConnection() && !hasHead && STALE_CODES.has(codeOf(error));
          // The node may close an idle connection just as the request is sent. That says nothing about its health, so
          // the request is repeated once on a new connection.
          if (isStaleConnection && !hasEnded && pool.isOpen(channel)) {
            sentMs = undefined;
            void pool.drop(channel);
            channel = pool.openChannel(target);
            send();
          } else end(hasHead ? brokenBody(error, buffer.bodyBytes()) : failureOf(error));
        },
      };
      const send = (): void => void channel.client.dispatch(outgoing, handler);

      const { timeoutMs = options.timeoutMs } = spec;
      const endDeadline = startDeadline(timeoutMs + extraMs, signal, (cause) =>
        end(overdueFailure(cause, stage(), timeoutMs, channel.connection?.pendingConnect?.refusal())),
      );
      send();
    });

  /**
   * Probes over the kept connection, or over a new one if the kept one is due for renewal. If the new connection is
   * blocked while the old one works, the failure is `new-connections-fail`.
   */
  const probeRenewing: HttpProbe['probe'] = async (target, spec, signal) => {
    const oldChannel = pool.take(target);
    const { socket, startedMs = 0 } = oldChannel?.connection ?? {};
    const periodMs = renewalPeriodOf(target, startedMs);
    const isOutdated = earlyRenewals.isDue(target, startedMs) || clock.monotonic() - startedMs >= periodMs;
    const isRenewalDue = socket?.destroyed === false && isOutdated;
    if (oldChannel === undefined || !isRenewalDue)
      return exchange(target, spec, signal, oldChannel ?? pool.openChannel(target));
    // The old connection stays open meanwhile, because closing it would free a slot and hide a connection limit. The
    // timeout is extended by the two round trips that the TCP and TLS handshakes take.
    const newResult = await exchange(
      target,
      spec,
      signal,
      pool.openChannel(target),
      2 * (oldChannel.tripMs ?? 0),
    );
    const isBlocked =
      !newResult.ok && newResult.response === undefined && BLOCKED_FAILURES.has(newResult.failure.kind);
    if (!isBlocked || signal.aborted) {
      void pool.drop(oldChannel);
      return newResult;
    }
    // The old connection keeps its age, so each further probe begins with a new connection, too.
    const oldResult = await exchange(target, spec, signal, oldChannel);
    // A connect time means that the old channel has reconnected, so new connections are accepted after all.
    if (oldResult.phases.connectMs !== undefined) return oldResult;
    if (!oldResult.ok || wasAcceptedWithoutResponse(newResult)) return newResult;
    earlyRenewals.recordFailure(target, startedMs, clock.monotonic());
    return {
      ...newResult,
      failure: probeFailure('new-connections-fail', `${newResult.failure.detail}; an old connection works`),
    };
  };

  /** Like `probeRenewing`, but also detects a server that handles only one connection at a time. */
  const probe: HttpProbe['probe'] = async (target, spec, signal) => {
    const result = await probeRenewing(target, spec, signal);
    if (signal.aborted || !wasAcceptedWithoutResponse(result)) return result;
    // The server may be blocked by one of our idle connections, even by that of another check.
    const server = serverOf(target);
    if (!pool.closeIdle(server)) return result;
    const exclusiveResult = await exchange(target, spec, signal, pool.openChannel(target));
    if (!exclusiveResult.ok && exclusiveResult.response === undefined) return result;
    pool.markSerial(server);
    return exclusiveResult;
  };

  return { probe, close: pool.close };
};
