/** The parts of a cluster that a recording holds as they are. Their types come through cluster.ts, which loads no zod. */
import * as z from 'zod';
import { logLineSchema } from './log.ts';
import { MANAGER_NAMES } from './managers.ts';
import { failureKindSchema, feedSchema, jobEndSchema, wallSchema } from './observation.ts';
import { mapOf, type Shape } from './schema.ts';

const nodes = z.array(z.string());
const number = z.number();
const maybe = number.optional();

export const lagSchema = z.object({
  /** How much older than usual a result may be before it counts as stale, ms. */
  slackMs: number,
  /** Healthy targets are polled this many times less often, which leaves time for the others. */
  stretch: number,
  /** How often each node is really polled, ms; set only while that is worth mentioning. */
  everyMs: number.optional(),
  /** For a command that polls only once: how long that took, ms; set only if that is worth mentioning. */
  tookMs: number.optional(),
  /** This process did not run for a while: what was asked before this wall time is outdated. */
  pausedMs: number.optional(),
  /** This process fills a whole core itself, so no other work on this host is to blame. */
  isOwnWork: z.boolean(),
});
/** How far this process is behind with its polls. */
export type OwnLag = Shape<typeof lagSchema>;

export const verdictSchema = z.enum(['ok', 'degraded', 'starting', 'late', 'down', 'blocked', 'unknown']);
export type Verdict = Shape<typeof verdictSchema>;

export const sampleSchema = z.object({
  atMs: number,
  ok: z.boolean(),
  totalMs: number,
  /** See `Phases.lateMs`. */
  lateMs: maybe,
  /** Why it failed; absent if `ok`. */
  failure: failureKindSchema.optional(),
});
/** One past result of a check, for the latency strip and for counting failures in a row. */
export type Sample = Shape<typeof sampleSchema>;

export const clockReadingSchema = z.object({ atMs: number, monotonicMs: number });
/** A node's monotonic clock at one of our snapshots. */
export type ClockReading = Shape<typeof clockReadingSchema>;

export const pushedSchema = z.object({
  feeds: z.object({ bus: feedSchema.optional(), journal: feedSchema.optional() }),
  /** Per unit, oldest first, at most LOG_LINES_KEPT. */
  logs: mapOf(z.string(), z.array(logLineSchema)),
  /** Log lines that were lost because they came faster than they can be kept. */
  logsDropped: number,
  /** Absent until a log line has brought one. */
  wall: wallSchema.optional(),
  /** How the last systemd job of each unit ended. */
  jobEnds: mapOf(z.string(), jobEndSchema),
});
/** Events that a node has pushed over its ssh connection. */
export type PushedEvents = Shape<typeof pushedSchema>;

export const blockerSchema = z.object({ service: z.string(), node: z.string().optional() });
/** What blocks an instance: another instance, or a whole service that lost its quorum. */
export type Blocker = Shape<typeof blockerSchema>;

export const raftRoleSchema = z.enum(['leader', 'follower', 'candidate', 'learner', 'removed']);
/**
 * The Raft role that a member reports. `candidate`: it has a vote and knows no leader. `learner`: it copies the log and
 * has no vote. `removed`: it has left the group.
 */
export type RaftRole = Shape<typeof raftRoleSchema>;

export const replicaSchema = z.object({
  /** `new`: it was never seen to be current. `unproved`: it was, but nothing shows that it is now. */
  standing: z.enum(['new', 'current', 'unproved', 'behind']),
  /** A position that the leader had at `atMs`, and that this member has not reached. `from`: its own one then. */
  owes: z.object({ position: number, atMs: number, from: number }).optional(),
  /** The node of the leader whose writes this member has missed. Kept until the member has caught up, or leads. */
  missed: z.string().optional(),
  /** A member that had missed the writes of this former leader has taken over. Kept until this one follows a leader. */
  hasDiverged: z.boolean().optional(),
});
/** How a member of a group keeps up with its leader, by their positions in the replication log. */
export type ReplicaState = Shape<typeof replicaSchema>;

const quorumFaultSchema = z.discriminatedUnion('kind', [
  z.object({ kind: z.literal('no-leader') }),
  z.object({ kind: z.literal('two-leaders'), nodes }),
  z.object({ kind: z.literal('size-disagreement'), sizes: mapOf(z.string(), number) }),
  /** Not a failure: the members report a group of `size`, which is more than the `watched` ones. */
  z.object({ kind: z.literal('beyond-inventory'), size: number, watched: number }),
  /** Not a failure: all watched members follow a leader that is not watched, and none reports the size of the group. */
  z.object({ kind: z.literal('leader-elsewhere') }),
]);
export type QuorumFault = Shape<typeof quorumFaultSchema>;

export const quorumSchema = z.object({
  service: z.string(),
  /** Nodes of the inventory that have a vote, as far as is known, whether or not they answer. */
  members: nodes,
  /** Nodes that report that they have no vote; absent if there are none. */
  voteless: nodes.optional(),
  /** How many members have a vote: `members`, or more if they report more. Silent members count, too. */
  expected: number,
  needed: number,
  votes: number,
  /** `forming` until the quorum was seen, or until the service's start time has passed. */
  standing: z.enum(['held', 'lost', 'forming', 'unknown']),
  /** A quorum was seen since our start; from then on too few votes mean `lost`, not `forming`. */
  everHeld: z.boolean().optional(),
  leader: z.string().optional(),
  /** Where something else chooses who leads: when it was first seen that nobody does. */
  unledSinceMs: maybe,
  /** When its first members were seen to start while the other hosts were dark, in ms since our start. */
  begunAfterMs: maybe,
  faults: z.array(quorumFaultSchema),
});
export type QuorumState = Shape<typeof quorumSchema>;

export const placedSchema = z.object({
  /** Undefined if no drop-in has proved who it is. */
  manager: z.enum(MANAGER_NAMES).optional(),
  /** Where it runs, or ran when it was last complete: several for a clone, none until it was seen to run. */
  nodes,
  /** The service was seen to move or to have a standby, so a second copy is one too many. */
  isSingle: z.boolean(),
  /** The nodes on which it runs; set only while these are too many. */
  copies: nodes.optional(),
});
/** Where a service belongs whose node is chosen by a cluster manager or a person, and not by the boot. */
export type Placed = Shape<typeof placedSchema>;

const scheduleSchema = z.object({
  /** Failures in a row until a check counts as failing. */
  fall: number,
  intervalMs: number,
  /** How long a check waits for its answer, ms. */
  timeoutMs: number,
});
/** How often a check runs, and how many results in a row count. */
export type CheckSchedule = Shape<typeof scheduleSchema>;

export const optionsSchema = scheduleSchema.extend({
  /**
   * How long after our start a check without an answer waits for the first systemd snapshot before it counts as down,
   * ms.
   */
  firstPollMs: number,
  /** A certificate that ends within this time causes a warning, ms. */
  certificateWarnMs: number,
  /** Units and patterns whose failure is no warning. */
  ignoredUnits: z.array(z.string()).optional(),
  /** For the times of day in sentences: a name, or minutes east of UTC. The default is UTC. */
  timeZone: z.union([z.string(), number]).optional(),
  /** For the commands in sentences: see `withClusterFlags`. */
  clusterFlags: z.string().optional(),
  /** Absent while this process keeps up with its polls. */
  lag: lagSchema.optional(),
});
/**
 * What the judgement depends on besides facts. The schedule is that of systemd snapshots, and of each check without its
 * own.
 */
export type JudgeOptions = Shape<typeof optionsSchema>;

export const eventSchema = z.object({
  seq: number,
  atMs: number,
  /** What an operator did may be about a step or another unit: then `service` is the name of that. */
  subject: z.discriminatedUnion('kind', [
    z.object({ kind: z.literal('instance'), service: z.string(), node: z.string() }),
    z.object({ kind: z.literal('node'), name: z.string() }),
    z.object({ kind: z.literal('service'), name: z.string() }),
    z.object({ kind: z.literal('cluster') }),
  ]),
  from: verdictSchema.optional(),
  to: verdictSchema,
  reason: z.string(),
});
/** One line of the events view. */
export type ClusterEvent = Shape<typeof eventSchema>;
