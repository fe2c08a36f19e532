/**
 * The schemas of measurements: what collectors read from a node before `analyse/` compares it with the past. They may
 * hold ordinary log lines and the addresses of clients, so they never enter the facts or an operator's recording.
 * `atMs` is by our clock.
 */
import * as z from 'zod';
import { logLineSchema } from './log.ts';
import { mapOf, type Shape } from './schema.ts';

const number = z.number();
const strings = z.array(z.string());
const lines = z.array(logLineSchema);
const flowFields = { unit: z.string(), host: z.string(), port: number };

const requestCountSchema = z.object({
  path: z.string(),
  outcome: z.string(),
  count: number,
  /** The mean duration of these requests, if the log has it. */
  meanMs: number.optional(),
  /** The durations of these requests, each with its share of them from 0 to 1. */
  histogram: z.array(z.object({ ms: number, share: number })).optional(),
  /** Set if a single client has nearly all failures of the path: where other clients were served at that time. */
  othersServed: z.enum(['same-path', 'other-paths']).optional(),
});
/** The number of requests for one path with one outcome. `logs/access/outcome.ts` lists the outcomes. */
export type RequestCount = Shape<typeof requestCountSchema>;

const accessLogPartSchema = z.object({
  unit: z.string(),
  /** `new`: written since the last reading. `latest`: the end of a log at its first reading. `past`: an older sample. */
  age: z.enum(['new', 'latest', 'past']),
  requests: z.array(requestCountSchema.extend({ loggedMs: number })),
  /** The time of the last line if that is a request. */
  lastLineMs: number,
  /** When the file was last written; absent for the journal, whose times are those of the writing. */
  writtenMs: number.optional(),
  /** The size of the part, and the number of unread bytes before it. */
  bytes: number,
  skipped: number,
  /** How long the server's settings let it hold a line back. */
  flushDelaysMs: z.array(number),
});
/** The requests in one part of an access log. Its times are on the node's wall clock, and 0 where a line has none. */
export type AccessLogPart = Shape<typeof accessLogPartSchema>;

const coverageSchema = z.object({
  fromMs: number,
  unread: z.array(z.object({ fromMs: number, toMs: number })),
});

const tcpConnectionSchema = z.object({
  ...flowFields,
  state: z.string(),
  isIncoming: z.boolean(),
  /** The peer is outside the cluster. */
  isOutside: z.boolean(),
  /** Identifies the connection on its node. */
  id: z.string(),
  /** The numbers that `ss -i` prints under these names. */
  info: z.record(
    z.enum([
      'lastsnd',
      'lastrcv',
      'lastack',
      'data_segs_out',
      'data_segs_in',
      'bytes_sent',
      'bytes_received',
      'bytes_retrans',
      'unacked',
      'backoff',
      'retrans',
      'dsack_dups',
      'rtt',
    ]),
    number,
  ),
});
/** For an incoming connection, `host` is the client and `port` is the unit's own. */
export type TcpConnection = Shape<typeof tcpConnectionSchema>;

const dnsQuerySchema = z.object({ ...flowFields, id: z.string() });
export type DnsQuery = Shape<typeof dnsQuerySchema>;

const limitReadingSchema = z.object({
  processes: z.array(z.object({ pid: number, state: z.string(), cgroup: z.string(), unit: z.string() })),
  /** The lines of /proc/locks. */
  locks: strings,
  /** The lines of the files of control groups, by a path such as `/system.slice/cpu.max`. */
  files: mapOf(z.string(), strings),
});
export type LimitReading = Shape<typeof limitReadingSchema>;

const logExcerptSchema = z.object({
  unit: z.string(),
  /** `uptimeMs` is on the node's monotonic clock, and absent for a line of an earlier boot. */
  journal: z.array(z.object({ line: logLineSchema, uptimeMs: number.optional() })),
  fileLines: lines,
  /** The fault for which the log was read; absent for a healthy peer. */
  onset: z.object({ run: z.string().optional(), agoMs: number.optional() }).optional(),
});
/** The last lines of a unit, oldest first. */
export type LogExcerpt = Shape<typeof logExcerptSchema>;

const lineEpisodeSchema = z.object({ line: logLineSchema, count: number, lastMs: number });
/** Lines of one kind that follow each other without a long pause: the first, their number, and the time of the last. */
export type LineEpisode = Shape<typeof lineEpisodeSchema>;

const ofKind = <Kind extends string, Fields extends z.ZodRawShape>(kind: Kind, fields: Fields) =>
  z.object({ kind: z.literal(kind), ...fields });

export const measurementSchema = z.discriminatedUnion('kind', [
  ofKind('requests', {
    atMs: number,
    /** The same moment on the node's wall clock, and the time of the reading before on ours. */
    nodeNowMs: number,
    previousMs: number,
    parts: z.array(accessLogPartSchema),
    /** The units of which some requests were not read or not understood. */
    incompleteUnits: strings,
  }),
  ofKind('no-access-logs', {}),
  // The new lines of a log file that record no request.
  ofKind('file-lines', { log: z.string(), lines, coverage: coverageSchema }),
  // The journal is read anew, as it is for each configuration.
  ofKind('journal-start', {}),
  // The result of a query, which replaces the earlier lines of a service. `log` is its main unit.
  ofKind('journal-history', { log: z.string(), lines, past: coverageSchema.optional() }),
  // A batch of the feed. `logs` has the main unit of the service for each unit whose lines count.
  ofKind('journal-lines', { lines, logs: mapOf(z.string(), z.string()) }),
  // The kinds of lines in the journal since the last summary. Its times are on the node's wall clock.
  ofKind('journal-summary', {
    untilMs: number,
    episodes: z.array(lineEpisodeSchema),
    /** Set for the first summary: the time of the oldest entry that was read, of `units` or else of all units. */
    pastFromMs: number.optional(),
    units: strings.optional(),
  }),
  // The result of a search for the lines that `known/` names, oldest first in each log.
  ofKind('known-lines', { lines }),
  // A check has connected to a port of the unit, and has sent nothing.
  ofKind('port-check', { unit: z.string(), atMs: number }),
  // The logs have been read up to `atMs`. The node's wall clock is `skewMs` ahead of ours.
  ofKind('logs-read', { atMs: number, skewMs: number }),
  ofKind('log-excerpts', {
    atMs: number,
    /** The time of the node's last snapshot: by our clock, and by its own monotonic and wall clocks. */
    snapshot: z.object({ atMs: number, uptimeMs: number, wallMs: number }),
    excerpts: z.array(logExcerptSchema),
  }),
  // The accept queues that are not empty.
  ofKind('queues', {
    atMs: number,
    queues: z.array(z.object({ unit: z.string(), socket: z.string(), length: number })),
  }),
  ofKind('sockets', {
    atMs: number,
    watchedUnits: strings,
    listeners: z.array(z.object({ unit: z.string(), port: number })),
    connections: z.array(tcpConnectionSchema),
    lookups: z.array(dnsQuerySchema),
  }),
  ofKind('sockets-unread', { atMs: number }),
  ofKind('host-names', { hosts: z.array(z.object({ host: z.string(), name: z.string().optional() })) }),
  ofKind('limits', { atMs: number, reading: limitReadingSchema.optional() }),
]);
export type Measurement = Shape<typeof measurementSchema>;
export type MeasurementOf<Kind extends Measurement['kind']> = Extract<Measurement, { readonly kind: Kind }>;
