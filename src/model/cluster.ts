/**
 * Types for the facts collected about a cluster of systemd services, and for the evaluation that is made from them. An
 * instance is one service on one node, and a check is a probe that asks an instance whether it works. A verdict is the
 * evaluated health, such as `ok` or `down`. A finding is one problem, and a capability is something that users can do.
 */

import type {
  Blocker,
  CheckSample,
  ClockReading,
  EvaluationOptions,
  ManagedPlacement,
  MemberRole,
  Primaries,
  PushedEvents,
  QuorumState,
  ReplicaState,
  Verdict,
} from './cluster-schema.ts';
import type { LatestResults } from './collector-results.ts';
import type { Finding } from './finding.ts';
import type { Conditions } from './health-conditions.ts';
import type { HostFault, HostHistory } from './host.ts';
import type { IdentifiedIncident } from './incident.ts';
import type { CheckId, CheckTarget, InstanceId, Inventory, NodeName } from './inventory.ts';
import type { Memory } from './memory-schema.ts';
import type { NodeUnits, ProbeResult, SshState, UnitFacts, UnmetConditions } from './observation.ts';
import type { PowerTransition, Reason } from './reason.ts';
import type { LastRun } from './service-history.ts';
import type { CapabilityId, ServiceName, Severity, Topology, UnitName } from './topology.ts';

export type * from './cluster-schema.ts';

/** The load on this process, as measured by itself. */
export type ConsoleLoad = {
  /** The fraction of the last seconds in which this process's event loop was stalled, 0 to 1. */
  readonly lateShare: number;
  /** The total time for which the event loop was stalled within the last half minute, ms. */
  readonly lateMs: number;
  /** How far the most overdue poll is behind, ms. */
  readonly behindMs: number;
  /** The fraction of one core that this process used in the last seconds. */
  readonly cpuShare: number;
};

export type CheckFacts = {
  readonly target: CheckTarget;
  readonly last?: ProbeResult;
  /** The newest result that was as expected; an answer that reports a problem counts as a failure. */
  readonly lastOk?: ProbeResult;
  /** The newest result with an answer, good or bad. */
  readonly lastResponse?: ProbeResult;
  readonly failuresInRow: number;
  readonly passesInRow: number;
  /** First and last result of the newest run of failures; both are kept after recovery. */
  readonly firstFailure?: ProbeResult;
  readonly lastFailure?: ProbeResult;
  /** Oldest first, at most HISTORY_LENGTH. */
  readonly history: readonly CheckSample[];
};

/** Everything that the reducer remembers. Maps are replaced, never mutated. */
export type ClusterFacts = LatestResults & {
  readonly startedAtMs: number;
  readonly checks: ReadonlyMap<CheckId, CheckFacts>;
  readonly units: ReadonlyMap<NodeName, NodeUnits>;
  /** Clock readings of each node since its last boot, oldest first, at most HISTORY_LENGTH. */
  readonly clocks: ReadonlyMap<NodeName, readonly ClockReading[]>;
  readonly connections: ReadonlyMap<NodeName, SshState>;
  readonly pushed: ReadonlyMap<NodeName, PushedEvents>;
  /** The unmet `Condition…=` settings of units. They are read before a start, and while systemd skips a unit. */
  readonly conditions: ReadonlyMap<NodeName, UnmetConditions>;
  /** Disks, memory and load of each node; absent until the node has reported them. */
  readonly hosts: ReadonlyMap<NodeName, HostHistory>;
};

/**
 * A unit that is down and has no pending job, although all units that it requires are up. `after` is the required unit
 * whose stop took this one down, and which was then started alone.
 */
export type StoppedWithDependency = { readonly after: UnitName };

/**
 * A first-boot step (a one-shot unit that sets a service up) that should be done on its node, and is not.
 * - `failed`: the step failed, or keeps failing.
 * - `not-started`: see `StoppedWithDependency`.
 * - `late`: the step has been running for a long time, and may hang.
 * - `held`: a unit that the step requires is down, so the step is not a cause itself.
 */
export type StepState = {
  readonly name: string;
  readonly unit: UnitName;
  /** The service that the step sets up, or whose group it joins. */
  readonly service?: ServiceName;
  readonly state: 'failed' | 'late' | 'not-started' | 'held';
  readonly reason: Reason;
  /** The required unit whose stop took the step down (`not-started`), or which is down (`held`). */
  readonly by?: UnitName;
  readonly sinceMs: number;
};

export type CheckState = {
  readonly id: CheckId;
  readonly name: string;
  readonly verdict: 'ok' | 'degraded' | 'failing' | 'unknown';
  /** Set if the check shows that clients fail: a page fails to load, or a load balancer's backend has no server. */
  readonly clientFailure?: 'page' | 'no-server' | 'drained';
  /** The backends without a server, and since when the first has none, if the load balancer's log tells. */
  readonly lost?: { readonly backends: readonly string[]; readonly sinceMs: number };
  /** Undefined if there is nothing to report. */
  readonly reason: Reason | undefined;
};

export type InstanceState = {
  readonly id: InstanceId;
  readonly service: ServiceName;
  readonly node: NodeName;
  /** What each aspect says. To decide whether the instance works, use the queries in `health-conditions.ts`. */
  readonly conditions: Conditions;
  /** The verdict to show. It follows from the conditions, as do the label and the reason. */
  readonly verdict: Verdict;
  /** A label for a table cell: "4 ms", "failed", "no leader", or the status that the service reports. */
  readonly label: string;
  /** Undefined for a healthy instance, unless it has a warning. */
  readonly reason: Reason | undefined;
  readonly blockedBy?: Blocker;
  /** Set only while the instance is down because it stopped with a dependency, and was not started again. */
  readonly stoppedWith?: StoppedWithDependency;
  /** The first-boot step that the instance lacks; set only while it is degraded because of that step. */
  readonly missingStep?: UnitName;
  /** When this verdict began. An instance that is healthy again after a finding has the time of its checks' verdict. */
  readonly sinceMs: number;
  /** When the instance was first seen down; failed attempts to start do not reset this. */
  readonly downSinceMs?: number;
  /** Age of the newest result of any of its checks, ms, in whole poll intervals; undefined if there is none. */
  readonly ageMs?: number;
  readonly stale: boolean;
  /** Total time of the slowest check at its last poll, ms. */
  readonly latencyMs?: number;
  readonly memberRole?: MemberRole;
  /**
   * The role in a group without automatic failover, in which only an operator promotes a standby; kept while it is
   * down.
   */
  readonly fixedRole?: 'primary' | 'standby';
  /** The member is a replica in a service that has had no primary for longer than a failover takes. */
  readonly lacksPrimary?: true;
  /** The member has no vote, by its last answer or by its group's list of members; kept while it is silent. */
  readonly nonVoting?: true;
  /** Time of the poll that first showed this member role and cluster size. */
  readonly roleSinceMs?: number;
  /** How many members of its group have a vote, as it reports. */
  readonly clusterSize?: number;
  /** The replication state; absent unless a check of the service reports log positions. */
  readonly replica?: ReplicaState;
  readonly checks: readonly CheckState[];
  readonly unit?: UnitFacts;
  /**
   * The unit's `activeEnterMs` (on the node's monotonic clock), once the instance was seen healthy in this run. Later
   * failures are real ones, and no longer part of starting up.
   */
  readonly healthyRunStartMs?: number;
  /** The unit was running but disabled when first seen, so being disabled does not mean that it was retired. */
  readonly wasNeverEnabled?: boolean;
  /** The instance was removed or disabled on purpose. */
  readonly isRetired?: boolean;
  /** The earliest expiry of a certificate among the instance's checks. */
  readonly certificateNotAfterMs?: number;
  readonly insecure: boolean;
};

export type ServiceState = {
  readonly name: ServiceName;
  readonly verdict: Verdict;
  readonly reason: Reason | undefined;
  /** The failing dependency; set only while the service is blocked. */
  readonly blockedBy?: Blocker;
  /** The dependency that blocks only some members. The service is degraded, but the fault is elsewhere. */
  readonly partlyBlockedBy?: Blocker;
  /** A direct or indirect dependency that is completely unavailable now. */
  readonly missingDependency?: ServiceName;
  readonly instances: readonly InstanceId[];
  readonly quorum?: QuorumState;
  /**
   * In a group with asynchronous replicas: the node that was seen as the primary most recently, also if it is down now.
   */
  readonly lastLeader?: NodeName;
  readonly primaries?: Primaries;
  /** Set while the only primary among its replicas is degraded or, with `isLost`, serves no clients. */
  readonly failingPrimary?: { readonly node: NodeName; readonly isLost: boolean };
  /** The nodes of each cluster, the largest first; set only if the members report different cluster ids. */
  readonly clusters?: readonly (readonly NodeName[])[];
  /** For each node, the boot in which the service last ran there. Set only for a discovered service. */
  readonly lastRuns?: readonly LastRun[];
  /** Where the service runs, if a cluster manager or an operator chooses its node. */
  readonly placed?: ManagedPlacement;
  readonly sinceMs: number;
};

/** A level is a layer of the topology, such as storage. Its verdict is the worst among its services. */
export type LevelState = {
  readonly number: number;
  readonly title: string;
  readonly verdict: Verdict;
  readonly services: readonly ServiceName[];
};

/** None of a node's checks (`checks` is their number) is answered in time, although these instances are active. */
export type OverdueChecks = { readonly checks: number; readonly instances: readonly InstanceId[] };

export type NodeState = {
  readonly name: NodeName;
  readonly verdict: Verdict;
  /** False if every check, or else ssh, times out or has no route, and while it refuses all connections. */
  readonly reachable: boolean;
  /** The node's presumed activity; set only while it refuses all connections, ssh included. */
  readonly power?: PowerTransition;
  /** When the node became reachable; set only while its first systemd snapshot after that is awaited. */
  readonly wokeMs?: number;
  /** When the node began to refuse connections as if booting; kept until it is back or has long been silent. */
  readonly refusingSinceMs?: number;
  readonly reason: Reason | undefined;
  /** First-boot steps that should be done and are not; usually empty. */
  readonly steps: readonly StepState[];
  /** Faults of the host itself, such as a full disk, no free memory or a wrong clock; usually empty. */
  readonly hostFaults: readonly HostFault[];
  /** Failed units that belong to no failing service; absent if there are none, empty until the node has listed them. */
  readonly failedUnits?: readonly UnitName[];
  readonly sinceMs: number;
  readonly connection: SshState;
  /** Set only if ssh reaches the node and no check is answered in time. */
  readonly overdue?: OverdueChecks;
};

/**
 * Whether users can use a capability.
 * - `at-risk`: it works, but one more failure takes it away.
 * - `starting`: a service that it needs is still starting.
 * - `unknown`: no data shows whether it works.
 */
export type CapabilityStatus = Severity | 'at-risk' | 'starting' | 'unknown';

/** Why one more failure would be an outage: the quorum has no spare vote, one instance is left, or a split. */
export type RedundancyRisk =
  { readonly kind: 'quorum' | 'split' } | { readonly kind: 'last'; readonly node: NodeName };

/** A service that is responsible for the state of a capability. */
export type CapabilityCause = {
  /** The state of the service: "quorum lost, 1 of 3 votes". */
  readonly message: string;
  readonly service: ServiceName;
  readonly risk?: RedundancyRisk;
};

export type CapabilityState = {
  readonly id: CapabilityId;
  readonly title: string;
  readonly state: CapabilityStatus;
  /** The services that are responsible; empty if it works. */
  readonly because: readonly ServiceName[];
  readonly causes: readonly CapabilityCause[];
  /** The fallback that is in effect, if any: "Raft quorum: 2 of 3 hold". */
  readonly mitigation?: string;
  /** The effect is inferred from the kind of software, and not stated by the topology file. */
  readonly isGuess?: boolean;
  /** The state follows only from the topology's flow, and no row of its impact matrix states it. */
  readonly isDerived?: boolean;
};

/** How a listed problem relates to the headline. `also` is a problem that does not explain the headline. */
export type CauseLabel = 'cause' | 'symptom' | 'suspect' | 'also';

/** A cause in parts, so that its line can be fitted to the width of the screen. */
export type CauseParts = Pick<
  Finding,
  'id' | 'where' | 'why' | 'log' | 'predatesConsole' | 'isUnexplained'
> & {
  readonly label: CauseLabel;
  /** "42 s". */
  readonly age: string;
};

/** The lines at the top: what is wrong, what it means for users, and why. Plain text without markup. */
export type Headline = {
  /** The verdict for people and scripts. Unlike the cluster's own verdict, it counts warnings. */
  readonly verdict: Verdict;
  /** The verdict without maintenance; set only if maintenance covers everything that has failed. */
  readonly verdictWithoutMaintenance?: Verdict;
  /** A problem on this host that affects everything shown about the nodes; shown first. */
  readonly localProblem?: string;
  /** The summary of the first finding. */
  readonly sentence: string;
  readonly users?: string;
  /** The part of `users` that is a guess, which notifications leave out. */
  readonly guess?: string;
  /** The limits of the evidence for "healthy", unless every service answers a health check. */
  readonly evidenceLimits?: string;
  /** One line: the causes behind the sentence, or else the most important note. */
  readonly cause?: string;
  /** The label of that line; absent for a note. */
  readonly causeLabel?: CauseLabel;
  /** Only symptoms are known. */
  readonly isUnexplained?: true;
  /** Advice for the case that nothing is known about the services, so that there is no next step. */
  readonly remedy?: string;
  /** The causes to list below the sentence, the most likely root first. */
  readonly causes?: readonly CauseParts[];
};

/** The input of an evaluation: the services (`topology`), the nodes (`inventory`), and the observations. */
export type ObservedCluster = {
  readonly topology: Topology;
  readonly inventory: Inventory;
  readonly facts: ClusterFacts;
  readonly options: EvaluationOptions;
};

/**
 * The health of a cluster's instances, services and nodes, as their checks and systemd show it. Detectors read this.
 */
export type ClusterHealth = ObservedCluster & {
  /** The time of the evaluation, ms since the epoch. */
  readonly atMs: number;
  readonly levels: readonly LevelState[];
  readonly services: ReadonlyMap<ServiceName, ServiceState>;
  readonly instances: ReadonlyMap<InstanceId, InstanceState>;
  readonly nodes: ReadonlyMap<NodeName, NodeState>;
  readonly capabilities: readonly CapabilityState[];
  readonly counts: Readonly<Record<Verdict, number>>;
  /** Age of the newest observation, ms; undefined before the first. */
  readonly dataAgeMs?: number;
  /** Age of the oldest answer that is outdated because this process lags, ms; absent if there is none. */
  readonly oldestOutdatedAgeMs?: number;
  /** At least one check runs without TLS verification. */
  readonly insecure: boolean;
};

export type DelayedInstance = Pick<InstanceState, 'id' | 'service' | 'node'> & {
  /** Clients are seen to suffer. */
  readonly isHarmful: boolean;
  /** Other instances are seen to wait for this one. */
  readonly isAwaited: boolean;
  /** The requests fail at once, instead of being slow. */
  readonly failsAtOnce: boolean;
};

/**
 * All that is known of a cluster at one moment, as `evaluateCluster` returns it. The states of its instances and
 * services include the findings. `lookup.ts` answers questions about it.
 */
export type Cluster = ClusterHealth & {
  /** Every problem, the most important first. All fields below are derived from this list. */
  readonly findings: readonly Finding[];
  /** The worst verdict among the causes and symptoms. Warnings leave it `ok`. */
  readonly verdict: Verdict;
  readonly headline: Headline;
  /** The findings that are causes, the most likely root first. Every failing instance belongs to one. */
  readonly causes: readonly Finding[];
  /** The problems that no failing instance shows: warnings, and users' requests that fail. */
  readonly warnings: readonly Finding[];
  /** The instances on the way of slow or failing requests, whose nodes are read in more detail. Usually empty. */
  readonly delayedInstances: readonly DelayedInstance[];
  /** The present incident, or one that has just ended. */
  readonly incident?: IdentifiedIncident;
  readonly memory: Memory;
};
