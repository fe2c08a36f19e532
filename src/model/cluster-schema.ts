/**
 * The schemas of those parts of the cluster state that recordings store unchanged, such as quorums and the history of
 * checks. Import the types from cluster.ts, which does not load zod.
 */
import * as z from 'zod';
import { MANAGER_NAMES } from './cluster-managers.ts';
import { logLineSchema } from './log.ts';
import { feedSchema, jobEndSchema, wallReadingSchema } from './observation.ts';
import { failureKindSchema } from './probe-result.ts';
import { mapOf, type Shape } from './schema.ts';
import { serviceHistorySchema } from './service-history.ts';

const nodes = z.array(z.string());
const number = z.number();
const optionalNumber = number.optional();

export const lagSchema = z.object({
  /** How much older than usual a result may be before it counts as stale, ms. */
  slackMs: number,
  /** Healthy targets are polled this many times less often, which leaves time for the others. */
  stretch: number,
  /** The real poll interval of each node, ms; set only while the lag is large enough to report. */
  everyMs: number.optional(),
  /** For a command that polls only once: how long the poll took, ms; set only if the lag is reported. */
  tookMs: number.optional(),
  /** Set after this process was suspended: answers from before this wall time are outdated. */
  pausedMs: number.optional(),
  /** This process uses a whole core itself, so the lag is not caused by other work on this host. */
  isCpuBound: z.boolean(),
});
/** How far this process is behind with its polls. */
export type ConsoleLag = Shape<typeof lagSchema>;

export const verdictSchema = z.enum(['ok', 'degraded', 'starting', 'late', 'down', 'blocked', 'unknown']);
export type Verdict = Shape<typeof verdictSchema>;

export const sampleSchema = z.object({
  atMs: number,
  ok: z.boolean(),
  totalMs: number,
  /** See `Phases.lateMs`. */
  lateMs: optionalNumber,
  /** The kind of failure; absent if `ok`. */
  failure: failureKindSchema.optional(),
});
/** One past result of a check, for the latency strip and for counting failures in a row. */
export type CheckSample = Shape<typeof sampleSchema>;

export const clockReadingSchema = z.object({ atMs: number, monotonicMs: number });
/** A node's monotonic clock at one of our snapshots. */
export type ClockReading = Shape<typeof clockReadingSchema>;

export const pushedEventsSchema = z.object({
  feeds: z.object({ bus: feedSchema.optional(), journal: feedSchema.optional() }),
  /** Per unit, oldest first, at most LOG_LINES_KEPT. */
  logs: mapOf(z.string(), z.array(logLineSchema)),
  /** Log lines that were lost because they came faster than they can be kept. */
  logsDropped: number,
  /** Absent until a log line with both timestamps has arrived. */
  wall: wallReadingSchema.optional(),
  /** How the last systemd job of each unit ended. */
  jobEnds: mapOf(z.string(), jobEndSchema),
});
/** Events that a node has pushed over its ssh connection. */
export type PushedEvents = Shape<typeof pushedEventsSchema>;

const blockerSchema = z.object({ service: z.string(), node: z.string().optional() });
/** What blocks an instance: another instance, or a whole service that lost its quorum. */
export type Blocker = Shape<typeof blockerSchema>;

export const memberRoleSchema = z.enum(['leader', 'follower', 'candidate', 'learner', 'removed']);
/**
 * The role that a member reports. `candidate`: has a vote and knows no leader. `learner`: copies the log and
 * has no vote. `removed`: has left the group.
 */
export type MemberRole = Shape<typeof memberRoleSchema>;

export const replicaSchema = z.object({
  /** `new`: never seen to be current. `unproved`: was current, but nothing shows that it still is. */
  status: z.enum(['new', 'current', 'unproved', 'behind']),
  /** The leader's `position` at `atMs`, which this member has not reached. The member was at `from` at `fromMs`. */
  owes: z.object({ position: number, atMs: number, from: number, fromMs: number.optional() }).optional(),
  /** The node of the leader whose writes this member has missed. Kept until the member has caught up, or leads. */
  missed: z.string().optional(),
  /** A member that had missed the writes of this former leader has taken over. Kept until this one follows a leader. */
  hasDiverged: z.boolean().optional(),
});
/** The replication state of a group member, from its own and its leader's position in the replication log. */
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
  /** Nodes that have no vote, by their own report or that of the group; absent if there are none. */
  nonVoting: nodes.optional(),
  /** Those of `nonVoting` that the group does not list as voters, for example because they were never added. */
  unlisted: nodes.optional(),
  /** The number of voters, including silent ones: `members`, or more if they report a larger group. */
  expected: number,
  needed: number,
  votes: number,
  /** `forming` until the quorum was seen, or until the service's start time has passed. */
  status: z.enum(['held', 'lost', 'forming', 'unknown']),
  /** A quorum was seen since our start; from then on too few votes mean `lost`, not `forming`. */
  everHeld: z.boolean().optional(),
  leader: z.string().optional(),
  /** For a group whose leader is chosen externally: when it was first seen without a leader. */
  unledSinceMs: optionalNumber,
  /** When the first members were seen to start while the other hosts were unreachable, ms since our start. */
  begunAfterMs: optionalNumber,
  faults: z.array(quorumFaultSchema),
});
export type QuorumState = Shape<typeof quorumSchema>;

export const managedPlacementSchema = z.object({
  /** Undefined if no drop-in identifies the manager. */
  manager: z.enum(MANAGER_NAMES).optional(),
  /** Where the service runs, or last ran completely: several nodes for a clone, none until it was seen to run. */
  nodes,
  /** The service was seen to move or to have a standby, so a second copy is one too many. */
  isSingle: z.boolean(),
  /** The nodes on which the service runs; set only while there are too many. */
  copies: nodes.optional(),
});
/** The placement of a service whose node is chosen by a cluster manager or an operator. */
export type ManagedPlacement = Shape<typeof managedPlacementSchema>;

const missingPrimarySchema = z.object({
  sinceMs: number,
  /** The replicas follow each other, as opposed to a primary that is gone. */
  isLoop: z.boolean(),
  /** The primary has been missing for longer than a failover explains. */
  isOutage: z.boolean(),
});
export type MissingPrimary = Shape<typeof missingPrimarySchema>;

export const primariesSchema = z.object({
  /** The members that are primaries now, and since when exactly these are. */
  nodes,
  sinceMs: number,
  /** The members that are known to hold copies of the same data. */
  group: nodes,
  /** The primaries that belong to the same group; empty unless there are several. */
  rivals: nodes,
  /** The last run in which each member was a primary, until that member has started as a replica. */
  primaryRuns: z.array(z.object({ node: z.string(), invocation: z.string().optional() })),
  /** The rivals have been primaries for longer than a failover explains. */
  isSplit: z.boolean(),
  /** Set while the replicas are known to have no primary, not even on a node that is not watched. */
  missing: missingPrimarySchema.optional(),
});
/** The primaries of a service that replicates without a quorum. */
export type Primaries = Shape<typeof primariesSchema>;

const scheduleSchema = z.object({
  /** Failures in a row until a check counts as failing. */
  fall: number,
  intervalMs: number,
  /** How long a check waits for its answer, ms. */
  timeoutMs: number,
});
/** How often a check runs, and how many results in a row count. */
export type CheckSchedule = Shape<typeof scheduleSchema>;

export const evaluationOptionsSchema = scheduleSchema.extend({
  /** How long after our start an unanswered check waits for the first systemd snapshot before it counts as down, ms. */
  firstPollMs: number,
  /** A certificate that expires within this time causes a warning, ms. */
  certificateWarnMs: number,
  /** Units and patterns whose failure is no warning. */
  ignoredUnits: z.array(z.string()).optional(),
  /** For the times of day in sentences: a name, or minutes east of UTC. The default is UTC. */
  timeZone: z.union([z.string(), number]).optional(),
  /** For the commands in sentences: see `withClusterFlags`. */
  clusterFlags: z.string().optional(),
  /** The observations of earlier processes, from which the first evaluation of each service continues. */
  history: z.array(serviceHistorySchema).optional(),
  /** The names of the stored data that the safety checks need, and that could not be read: "the audit log". */
  unreadable: z.array(z.string()).optional(),
  /** Absent while this process keeps up with its polls. */
  lag: lagSchema.optional(),
});
/** The settings of an evaluation. The schedule applies to systemd snapshots, and to checks without their own. */
export type EvaluationOptions = Shape<typeof evaluationOptionsSchema>;

export const eventSchema = z.object({
  seq: number,
  atMs: number,
  /** For an operator's action on a first-boot step or another unit, `service` holds the name of that step or unit. */
  subject: z.discriminatedUnion('kind', [
    z.object({ kind: z.literal('instance'), service: z.string(), node: z.string() }),
    z.object({ kind: z.literal('node'), name: z.string() }),
    z.object({ kind: z.literal('service'), name: z.string() }),
    z.object({ kind: z.literal('cluster') }),
  ]),
  from: verdictSchema.optional(),
  to: verdictSchema,
  reason: z.string(),
  /** For the cluster: the incident to which this change belongs; absent outside one, and in older recordings. */
  incidentId: number.optional(),
  /** Set for the beginning of a finding, or for a clue to one. Such an event changes no verdict. */
  evidence: z
    .object({
      /** Stays the same while the evidence does, apart from its numbers. */
      id: z.string(),
      /** What is claimed of the finding, such as `cause` or `anomaly`, or the label of the clue. */
      label: z.string(),
      /** When it began, which may be long before the event. */
      sinceMs: number,
      nodes: z.array(z.string()),
      /** The service or boot step that it is about. */
      source: z.string().optional(),
      /** The log message that it quotes. */
      quote: z.string().optional(),
    })
    .optional(),
});
/** One line of the events view. */
export type ClusterEvent = Shape<typeof eventSchema>;
