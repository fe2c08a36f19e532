/**
 * Measures from the kernel's socket timers where the units of a node wait. A flow is all connections between one unit
 * and one server port. The fields are those of `ss -i`, see tcp_info in linux/tcp.h. Pure.
 *
 * The rules use these fields:
 * - `lastsnd`, `lastrcv`, `lastack`: ms since data was sent, data was received, and an ACK was received;
 * - `data_segs_out`, `data_segs_in`: the segments with data that were sent and received;
 * - `unacked`: the segments in flight; `backoff`: how often the retransmission timeout has doubled.
 * The entries of `RULES` are independent, so one flow may give several measurements.
 */

import { groupsOf, pick } from '../model/collections.ts';
import type { DnsQuery, TcpConnection } from '../model/measurement-schema.ts';
import type { Flow } from '../model/traffic.ts';

/** A request that is open or was answered after this long counts as a wait, ms. */
const WAIT_MS = 300;
/** The same for a connection whose timers are ambiguous, and for a client that has given up, ms. */
const LONG_WAIT_MS = 1000;
/** A delayed ACK comes within this time, and the response to a TCP keepalive never does, ms. */
const DELAYED_ACK_MS = 500;
/** Data that is sent this soon after other data has arrived is a reaction to it, ms. A timer's tick lasts up to 10 ms. */
const REACTION_MS = 20;
/** An idle client is expected to send a heartbeat within this time, ms. Ceph's clients send one every 5 s. */
const HEARTBEAT_WITHIN_MS = 6000;
/** A response that arrived longer ago says nothing about the present, ms. */
const RECENT_MS = 5000;
const ABANDONED_WITHIN_MS = 60_000;
/** A connection that has received no more segments may have had only its TLS handshake. */
const HANDSHAKE_SEGMENTS = 8;
/** The round trip from which a path is slow, ms. The kernel's estimate includes delayed ACKs of about 40 ms. */
const SLOW_ROUND_TRIP_MS = { inside: 100, outside: 600 };
const HTTPS_PORTS = [443, 8443];
/** Larger answers are downloads, whose duration depends on their size and on the reader. */
const DOWNLOAD_BYTES = 65_536;
const ONE_WAY_RATIO = 8;
/** One visitor on a poor link says nothing about the server's network. */
const MIN_OUTSIDE_CLIENTS = 3;
const LOST_SHARE = 0.05;
/** Fewer connections than this are an ordinary pool. */
const MANY_CONNECTIONS = 6;
/** The timers are coarse, so among this many connections, one that is idle now and then seems to wait. */
const LARGE_POOL = 20;

/** What one reading shows about a flow. */
export type FlowReading = Flow & {
  readonly kind: 'wait' | 'connect' | 'abandoned' | 'slow-path' | 'lossy-path' | 'outgoing' | 'incoming';
  /** One entry for each connection that counts: `CONNECTION#REQUEST`, and its wait or its round trip. */
  readonly samples: readonly { readonly id: string; readonly ms: number }[];
  /** Other requests of the flow have just been answered promptly. */
  readonly hasProgress?: boolean;
  /** The only sample is of a connection that may be idle instead of waiting. */
  readonly mayBeIdle?: boolean;
};

/** For how long a client's request has been open, ms; undefined if the connection is idle. */
const openForMs = ({ info, isOutside, port }: TcpConnection): number | undefined => {
  const sentAgoMs = info.lastsnd;
  const receivedAgoMs = info.lastrcv;
  // The times are coarse. If they are equal, an ACK just after the received data shows that a request came later.
  const ackDelayMs = receivedAgoMs - info.lastack;
  const isAcknowledgedLater = receivedAgoMs === sentAgoMs && ackDelayMs > 0 && ackDelayMs < DELAYED_ACK_MS;
  const hasSentLast = receivedAgoMs > sentAgoMs || isAcknowledgedLater;
  if (hasSentLast) return sentAgoMs;
  // A TLS 1.3 server sends its session tickets after the first request, which looks like a response.
  const handshakeSegments = isOutside && HTTPS_PORTS.includes(port) ? HANDSHAKE_SEGMENTS : 0;
  const hasOnlyHandshake = info.data_segs_in <= handshakeSegments;
  // Such a late ACK responds to a keepalive, so the connection counts as idle.
  const hasIdled = ackDelayMs >= DELAYED_ACK_MS;
  return hasOnlyHandshake && !hasIdled && receivedAgoMs >= LONG_WAIT_MS ? sentAgoMs : undefined;
};

/** How long the response took that has just arrived, ms. A subscription receives much more often than it sends. */
const responseMs = ({ info }: TcpConnection): number | undefined => {
  const isSubscription = info.data_segs_in > 2 * info.data_segs_out + HANDSHAKE_SEGMENTS;
  const isDownload = info.bytes_received > DOWNLOAD_BYTES * info.data_segs_out;
  return info.lastrcv < RECENT_MS && !isSubscription && !isDownload ? info.lastsnd - info.lastrcv : undefined;
};

const isEstablishedOutgoing = ({ isIncoming, state }: TcpConnection): boolean =>
  !isIncoming && state === 'ESTAB';

/** The duration of an outgoing request that is open or was just answered; undefined below `WAIT_MS`. */
const waitMs = (connection: TcpConnection): number | undefined => {
  const { info } = connection;
  // A stream of logs or metrics expects no answer.
  const isOneWay = info.data_segs_out > ONE_WAY_RATIO * (info.data_segs_in + 1);
  const ms =
    isEstablishedOutgoing(connection) && !isOneWay
      ? (openForMs(connection) ?? responseMs(connection) ?? 0)
      : 0;
  return ms >= WAIT_MS ? ms : undefined;
};

const hasPromptResponse = (connection: TcpConnection): boolean =>
  isEstablishedOutgoing(connection) &&
  openForMs(connection) === undefined &&
  (responseMs(connection) ?? WAIT_MS) < WAIT_MS;

/**
 * Whether the client may have sent an application-level acknowledgement, as Ceph's clients do, and expects no answer.
 * Until its next heartbeat, the timers are the same as those of a request that has directly followed a response.
 */
const mayHaveAcknowledged = ({ info }: TcpConnection): boolean =>
  info.data_segs_in > 0 &&
  info.unacked === 0 &&
  info.lastrcv >= info.lastsnd &&
  info.lastrcv - info.lastsnd <= REACTION_MS &&
  info.lastsnd < HEARTBEAT_WITHIN_MS;

/** How long a client has waited for a response before it closed the connection, ms. Its FIN was the last ACK. */
const abandonedAfterMs = ({ isIncoming, state, info }: TcpConnection): number | undefined => {
  const hasNoResponse = info.data_segs_in > 0 && info.lastrcv <= info.lastsnd;
  const isRecent = info.lastack < ABANDONED_WITHIN_MS;
  const ms = info.lastrcv - info.lastack;
  return isIncoming && state === 'CLOSE-WAIT' && hasNoResponse && isRecent && ms >= LONG_WAIT_MS
    ? ms
    : undefined;
};

const isActive = ({ state, info }: TcpConnection): boolean =>
  state !== 'SYN-SENT' && (info.unacked > 0 || info.lastsnd < RECENT_MS);

const slowRoundTripMs = ({ info, isOutside }: TcpConnection): number | undefined =>
  info.rtt >= SLOW_ROUND_TRIP_MS[isOutside ? 'outside' : 'inside'] ? info.rtt : undefined;

/**
 * Whether the connection retransmits repeatedly, or a large share of its bytes. A retransmission that the peer has
 * reported as a duplicate was no loss.
 */
const losesPackets = ({ info }: TcpConnection): boolean =>
  (info.unacked > 0 && info.backoff > 1) ||
  (info.bytes_retrans > LOST_SHARE * info.bytes_sent && info.dsack_dups === 0);

/** The `host` of a flow whose clients are measured together. */
const ANY_CLIENT = '';

/** The `measure` of a rule that only counts the matching connections. */
const countIf =
  (matches: (connection: TcpConnection) => boolean): Rule['measure'] =>
  (connection) =>
    matches(connection) ? 0 : undefined;

type Rule = {
  readonly kind: FlowReading['kind'];
  /**
   * The connection's duration in ms, or 0 if the rule only counts connections. Undefined if the rule does not match.
   */
  readonly measure: (connection: TcpConnection) => number | undefined;
  /** The least number of connections of a flow that must count. */
  readonly minConnections?: (flow: readonly TcpConnection[]) => number;
  /** Whether the clients of a port are measured together. Their addresses are then dropped. */
  readonly mergesClients?: (connection: TcpConnection) => boolean;
};

const isOutsideClient = ({ isIncoming, isOutside }: TcpConnection): boolean => isIncoming && isOutside;

/** A network path counts as slow or lossy only if at least half of the flow's active connections show it. */
const PATH_RULE = {
  minConnections: (flow) =>
    Math.max(flow.filter(isActive).length / 2, flow.every(isOutsideClient) ? MIN_OUTSIDE_CLIENTS : 1),
  mergesClients: isOutsideClient,
} satisfies Partial<Rule>;

const RULES: readonly Rule[] = [
  { kind: 'wait', measure: waitMs },
  {
    kind: 'connect',
    measure: countIf(({ state, info }) => state === 'SYN-SENT' && info.retrans > 0),
  },
  { kind: 'abandoned', measure: abandonedAfterMs, mergesClients: ({ isIncoming }) => isIncoming },
  {
    kind: 'slow-path',
    measure: (connection) => (isActive(connection) ? slowRoundTripMs(connection) : undefined),
    ...PATH_RULE,
  },
  {
    kind: 'lossy-path',
    measure: countIf((connection) => isActive(connection) && losesPackets(connection)),
    ...PATH_RULE,
  },
  {
    kind: 'outgoing',
    measure: countIf(isEstablishedOutgoing),
    minConnections: () => MANY_CONNECTIONS,
  },
  {
    kind: 'incoming',
    measure: countIf(({ isIncoming, state }) => isIncoming && state === 'ESTAB'),
    minConnections: () => MANY_CONNECTIONS,
  },
];

/** Applies all rules to the connections of one reading. */
export const measureFlows = (connections: readonly TcpConnection[]): readonly FlowReading[] =>
  RULES.flatMap(({ kind, measure, minConnections, mergesClients }) => {
    const hostOf = (connection: TcpConnection): string =>
      mergesClients?.(connection) ? ANY_CLIENT : connection.host;
    return groupsOf(
      connections,
      (connection) => `${connection.unit} ${hostOf(connection)} ${connection.port}`,
    ).flatMap((flow) => {
      const samples = flow.flatMap((connection) => {
        const ms = measure(connection);
        return ms === undefined ? [] : { id: `${connection.id}#${connection.info.bytes_sent}`, ms };
      });
      if (samples.length < Math.max(1, minConnections?.(flow) ?? 0)) return [];
      const [first] = flow;
      const hasProgress = flow.some(hasPromptResponse);
      const mayBeIdle =
        samples.length === 1 &&
        (flow.length >= LARGE_POOL ||
          flow.some((one) => measure(one) !== undefined && mayHaveAcknowledged(one)));
      return {
        kind,
        unit: first.unit,
        host: hostOf(first),
        port: first.port,
        samples,
        hasProgress,
        mayBeIdle,
      };
    });
  });

/** Counts the open DNS queries as waits. UDP has no timers, but an answered query closes its socket. */
export const measureLookups = (queries: readonly DnsQuery[]): readonly FlowReading[] =>
  groupsOf(queries, ({ unit, host }) => `${unit} ${host}`).map((group) => ({
    kind: 'wait',
    ...pick(group[0], 'unit', 'host', 'port'),
    samples: group.map(({ id }) => ({ id, ms: 0 })),
  }));
