/**
 * The real traffic of a node's services, and what slows it down: the requests in their access logs, their accept
 * queues, the connections on which they wait, and the resource limits that they have reached.
 */
import * as z from 'zod';
import type { Shape } from './schema.ts';

const requestFailureSchema = z.object({
  /** The beginning of the path, such as `/checkout` or `/api/orders/*`; empty for all paths together. */
  path: z.string(),
  /** The most common outcome of the failed requests: an HTTP status, `slow`, `abandoned` or `cut`. */
  outcome: z.string(),
  /** The number of failed requests. */
  count: z.number(),
  /** When the first and the last of them were logged, by our clock, ms. */
  sinceMs: z.number(),
  lastMs: z.number(),
  /** How many of the successes since then would have failed at the earlier share. The demo's recording lacks this. */
  spared: z.number().optional(),
  /**
   * - `suspected`: too few requests have failed so far, or too briefly.
   * - `new`: the log shows that these requests succeeded before.
   * - `extra`: the failing requests are additional ones, such as those of a scanner.
   * - `untried`: the log has no earlier success for this path.
   * - `always`: the requests have failed since the beginning of the log.
   */
  novelty: z.enum(['suspected', 'new', 'extra', 'untried', 'always']),
  /** The requests failed already at the beginning of the part of the log that was read. */
  mayBeOlder: z.boolean().optional(),
  /** So many requests have failed that the usual errors cannot explain it. */
  isSurprising: z.boolean().optional(),
  /** The log has no 2xx for the path, so a visitor may have made it up. */
  hasNeverWorked: z.boolean().optional(),
});
/** Requests for one path that keep failing. */
export type RequestFailure = Shape<typeof requestFailureSchema>;

const pathTrafficSchema = z.object({
  /** Empty for the rest: rare paths, and those that never worked, whose names any visitor may have made up. */
  path: z.string(),
  perSecond: z.number(),
  /** The shares of the latest requests that have failed, and that got a status of 4xx, from 0 to 1. */
  errorShare: z.number(),
  rejectedShare: z.number(),
  p95Ms: z.number().optional(),
});
/** The requests for one path in the last 30 s. */
export type PathTraffic = Shape<typeof pathTrafficSchema>;

const unitTrafficSchema = z.object({
  unit: z.string(),
  /** When the log was read, by our clock, ms. */
  atMs: z.number(),
  /** The average of the last 30 s. */
  perSecond: z.number(),
  /** For how long no request has been logged, ms. The demo's recording lacks this. */
  quietMs: z.number().optional(),
  /** The share of the latest requests that have failed, from 0 to 1. */
  failedShare: z.number(),
  /** The same share without the requests that were only slow. The demo's recording lacks this and `paths`. */
  errorShare: z.number().optional(),
  /** The 95th percentile of the latest durations, if the log has them. */
  p95Ms: z.number().optional(),
  paths: z.array(pathTrafficSchema).optional(),
  /** Set while `p95Ms` is many times its usual value. */
  slowTail: z.object({ usualMs: z.number(), sinceMs: z.number() }).optional(),
  /** The share of failures that only one client got while others were served. `failedShare` leaves them out. */
  singleClientShare: z.number().optional(),
  /** Some of the unit's requests are not read or not understood. A blind spot says why. */
  isIncomplete: z.boolean().optional(),
  /** All requests and server errors that were counted so far. Only their growth means anything. */
  totals: z.object({ requests: z.number(), errors: z.number() }).optional(),
  failures: z.array(requestFailureSchema),
  /** The last outage that has ended: its last failure, and the sum of `spared` of its paths. */
  endedOutage: z.object({ lastMs: z.number(), spared: z.number() }).optional(),
  /** The most requested paths that succeed. */
  workingPaths: z.array(z.string()),
  /** The median duration of the last 30 s for the busiest paths, and their usual one, if the log has durations. */
  durations: z
    .array(z.object({ path: z.string(), count: z.number(), ms: z.number(), usualMs: z.number().optional() }))
    .optional(),
  /** Set if steady traffic has stopped: when the last request was logged, and the rate until then. */
  silence: z.object({ sinceMs: z.number(), perSecond: z.number() }).optional(),
});
/** The requests that one unit has logged. */
export type UnitTraffic = Shape<typeof unitTrafficSchema>;

export const trafficSchema = z.array(unitTrafficSchema);

const queueSchema = z.object({
  unit: z.string(),
  /** A TCP port, or the path of a Unix socket. */
  socket: z.string(),
  /** The number of connections that the unit has not accepted. */
  length: z.number(),
  /** Since when the queue has never been seen empty, by our clock, ms. */
  sinceMs: z.number(),
});
/** An accept queue that persists. */
export type AcceptQueue = Shape<typeof queueSchema>;

export const queuesSchema = z.array(queueSchema);

const flowSchema = z.object({
  unit: z.string(),
  /** The IP address of the other end; empty for clients outside the cluster, and for several together. */
  host: z.string(),
  /** The port of whichever end is the server. */
  port: z.number(),
});
/** All connections between one unit and one server port. */
export type Flow = Shape<typeof flowSchema>;

export const isLoopbackAddress = (host: string): boolean => host.startsWith('127.') || host === '::1';

const flowLevelSchema = flowSchema.extend({
  /** The number of connections. */
  count: z.number(),
  /** The longest wait or round trip among them; 0 where none is measured. */
  ms: z.number(),
  /** Since when the flow has been above its usual level, by our clock, ms. */
  sinceMs: z.number(),
});
export type FlowLevel = Shape<typeof flowLevelSchema>;

const waitSchema = flowSchema.extend({
  /** The name of the host in the node's resolver, if the host is outside the cluster. */
  name: z.string().optional(),
  /** The number of connections. */
  count: z.number(),
  /** None of the connections has been established. */
  isConnecting: z.boolean(),
  /** The longest time that a request was seen to be open, or that an answer took. */
  waitMs: z.number().optional(),
  /** Like `waitMs`, but without the readings in which the connection may have been idle. Older recordings lack this. */
  definiteWaitMs: z.number().optional(),
  /** The number of different requests that were seen to wait from `sinceMs` to `lastMs`, by our clock. */
  requests: z.number().optional(),
  /** The number of different connections that those requests used. */
  connections: z.number().optional(),
  sinceMs: z.number().optional(),
  lastMs: z.number().optional(),
  /** Other requests to that peer are answered promptly. */
  hasProgress: z.boolean().optional(),
});
/** Connections of a unit to one peer, on which the unit waits for an answer. */
export type PeerWait = Shape<typeof waitSchema>;

export const waitsSchema = z.object({
  /** The most numerous first. */
  waits: z.array(waitSchema),
  /** The units that listen on TCP ports, one of which another node may wait for. */
  listeners: z.array(z.object({ unit: z.string(), port: z.number() })),
  /** The requests to a unit that their clients have given up without an answer. */
  abandoned: z.array(flowLevelSchema).optional(),
  /** The flows with a long round trip or, if `ms` is 0, with lost packets. */
  slowPaths: z.array(flowLevelSchema).optional(),
  /** The units that have many connections to one server. */
  pools: z.array(flowLevelSchema).optional(),
  /** The hosts that have most of the `total` connections to a port of this node. */
  mainClients: z.array(flowLevelSchema.extend({ total: z.number() })).optional(),
  /** The node was seen while it was healthy, and all lists leave out what was usual then. */
  hasBaseline: z.boolean().optional(),
});
/** What the socket timers of one node show. */
export type NodeWaits = Shape<typeof waitsSchema>;

const limitSchema = z.object({
  unit: z.string(),
  kind: z.enum(['cpu', 'memory', 'tasks', 'disk', 'lock', 'suspended']),
  /** The unit or slice that has the limit, holds the lock or is suspended. */
  owner: z.string().optional(),
  /** CPUQuota in per cent, MemoryHigh in bytes, TasksMax, or the id of the process. */
  value: z.number().optional(),
  /** When it was first seen, by our clock, ms. */
  sinceMs: z.number(),
});
/** What holds back the processes of a unit. It is read only for units that are suspected of slowness. */
export type UnitLimit = Shape<typeof limitSchema>;

export const limitsSchema = z.array(limitSchema);
