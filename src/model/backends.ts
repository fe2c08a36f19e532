/**
 * Defines what a load balancer's log and configuration say about its backends. A backend is a named group of equivalent
 * servers.
 */
import * as z from 'zod';
import type { Shape } from './schema.ts';

const serverSchema = z.object({
  name: z.string(),
  /** `maintenance` includes a drained server. */
  state: z.enum(['down', 'maintenance']),
  /** In the balancer's words: "Layer7 wrong status, code: 503". Absent if an operator has set the state. */
  reason: z.string().optional(),
  /** The server answers its check, but declines to serve, as a replica does when it is asked for the primary. */
  declines: z.boolean().optional(),
  /** When the state began, by our clock, ms. */
  sinceMs: z.number(),
});
/** A server that gets no new connections. */
export type UnusableServer = Shape<typeof serverSchema>;

const backendSchema = z.object({
  name: z.string(),
  /** The number of servers that get connections or are ready to, backup servers included. */
  usable: z.number(),
  /** The highest value of `usable` that has lasted since the configuration was loaded; 0 if none has. */
  usual: z.number(),
  /** The most recent change first. */
  unusable: z.array(serverSchema),
  /** Since when the backend has no server, by our clock, ms. Absent until that has lasted longer than a failover. */
  lostMs: z.number().optional(),
  /** A server that keeps going down, with the reason and the time of its first recent failure. */
  flapping: serverSchema.optional(),
});
export type Backend = Shape<typeof backendSchema>;

const drainedServerSchema = z.object({
  backend: z.string(),
  name: z.string(),
  /** When the drain was logged, by our clock, ms. */
  sinceMs: z.number(),
  /** As in `PoolServer`. Both are empty if the balancer's configuration could not be read. */
  hosts: z.array(z.string()),
  ports: z.array(z.number()),
});
/** A server that somebody has drained at run time, according to the balancer's log. */
export type LoggedDrain = Shape<typeof drainedServerSchema>;

export const balancerReadingSchema = z.object({
  unit: z.string(),
  /** The InvocationID of the run that was read. */
  invocation: z.string(),
  /** Only the backends with a server that is unusable or flapping. */
  backends: z.array(backendSchema),
  /** The log was not read back to the start of the present worker, so older changes may be missing. */
  isIncomplete: z.literal(true).optional(),
  /** Absent if no server is drained. */
  drained: z.array(drainedServerSchema).optional(),
});
export type BalancerReading = Shape<typeof balancerReadingSchema>;

const liveServerSchema = z.object({
  /** `disabled` is any other way to take a server out: maintenance, a weight of 0, or an agent's order. */
  admin: z.enum(['ready', 'drained', 'disabled']),
  /** The server passes the balancer's health check, or has none. */
  isUp: z.boolean(),
  /** The ways in which somebody has disabled the server at run time. Absent if anything else keeps it out. */
  disabledBy: z.array(z.enum(['maintenance', 'weight'])).optional(),
  /** The server has open requests or connections. With `lasting`, one of them is older than a drain would wait. */
  openWork: z.enum(['recent', 'lasting']).optional(),
  /** The server has had no request for so long that no client is likely to have a session on it. */
  isIdle: z.literal(true).optional(),
});
/** The state of a server according to HAProxy's runtime API. */
export type LiveServer = Shape<typeof liveServerSchema>;

export const isInService = (server: LiveServer | undefined): boolean =>
  server?.admin === 'ready' && server.isUp;

const poolServerSchema = z.object({
  name: z.string(),
  /** The configured host, followed by the addresses and aliases that the balancer's node has for it. */
  hosts: z.array(z.string()),
  ports: z.array(z.number()),
  isBackup: z.boolean(),
  isDisabled: z.boolean(),
  /** How long nginx leaves the server out after a failure, ms. Absent if it never does. */
  failTimeoutMs: z.number().optional(),
  live: liveServerSchema.optional(),
});
export type PoolServer = Shape<typeof poolServerSchema>;

const poolRoutingSchema = z.object({
  /** A part of the request other than the client's address selects the server, so the servers may be shards. */
  isKeyed: z.literal(true).optional(),
  /** A cookie, a stick table or a rule sends some requests to a particular server, even while it is drained. */
  isSticky: z.literal(true).optional(),
});
export type PoolRouting = Shape<typeof poolRoutingSchema>;

const poolSchema = poolRoutingSchema.extend({ name: z.string(), servers: z.array(poolServerSchema) });
/** The configured servers of an HAProxy backend or an nginx upstream. */
export type Pool = Shape<typeof poolSchema>;

const runtimeSchema = z.object({
  /** When the `live` states were read, by our clock, ms. */
  atMs: z.number(),
  /** The command that connects to the runtime API. If there is none, `problem` says why. */
  client: z.array(z.string()).optional(),
  problem: z.string().optional(),
  /** A worker from before a reload still runs. The runtime API does not count its requests. */
  hasOldWorker: z.literal(true).optional(),
});
export type BalancerRuntime = Shape<typeof runtimeSchema>;

/** `pools` is absent if the unit's configuration could not be read. Only HAProxy has a `runtime`. */
export const balancerPoolsSchema = z.object({
  unit: z.string(),
  pools: z.array(poolSchema).optional(),
  runtime: runtimeSchema.optional(),
});
export type BalancerPools = Shape<typeof balancerPoolsSchema>;

/** A failover or a restart takes a server away for less than this, ms. */
export const FAILOVER_MS = 10_000;
