/**
 * Types for the inputs and intermediate results of evaluating a cluster's health. An instance is one service on one
 * node, a check is a probe of an instance, and a snapshot is the state of a node's systemd units at one poll. A
 * `NodeContext` is computed once per node, and is then used to evaluate each instance on that node.
 */

import type { BalancerReading } from '../../model/backends.ts';
import type {
  CheckFacts,
  ClockReading,
  EvaluationOptions,
  ObservedCluster,
  StepState,
  StoppedWithDependency,
  Verdict,
} from '../../model/cluster.ts';
import type { Condition } from '../../model/health-conditions.ts';
import type { HostFault } from '../../model/host.ts';
import type { CheckId, InstanceId, NodeName } from '../../model/inventory.ts';
import type { JobFacts } from '../../model/job-schema.ts';
import type { InstanceMemory, Memory } from '../../model/memory-schema.ts';
import type { NodeUnits, UnitFacts } from '../../model/observation.ts';
import type { ProcessFault } from '../../model/process-stats.ts';
import type { PowerTransition, Reason } from '../../model/reason.ts';
import type { Service, ServiceName, UnitName } from '../../model/topology.ts';
import type { TitleReading } from '../../model/unit-internals.ts';
import type { EvaluatedCheck } from './check-verdict.ts';

export type EvaluationInput = ObservedCluster & {
  /** Wall time of the evaluation, ms. */
  readonly nowMs: number;
  /** What the previous evaluation has remembered. */
  readonly previous?: Memory | undefined;
  /** The facts are hypothetical: there will be no further poll, so silence is evaluated at once. */
  readonly isHypothetical?: true;
};

export type FailedUnits = {
  /** Units that the topology names. */
  readonly watched: readonly UnitName[];
  /** All other failed units; undefined if there may be one that the node has not listed. */
  readonly unwatched: readonly UnitName[] | undefined;
};

/** The state that all instances of a node share. */
export type NodeContext = {
  readonly reachable: boolean;
  /** No check gets a response, so only a recent snapshot can prove the node reachable. */
  readonly areAllChecksSilent: boolean;
  /** The node is reachable, and each of its checks times out. */
  readonly allTimedOut: boolean;
  /** The node's first systemd snapshot, or the first since it was unreachable, is still expected. */
  readonly awaitsFirstPoll: boolean;
  /** When the node became reachable again; set only while the first snapshot after that is awaited. */
  readonly wokeMs: number | undefined;
  /** When the node began to refuse connections as if it were booting. */
  readonly refusingSinceMs: number | undefined;
  /** Set while the node refuses every connection because it shuts down or boots. */
  readonly power: PowerTransition | undefined;
  /** The node is silent, and it is not known yet whether the cause is the node or the network. */
  readonly isUndecided: boolean;
  readonly hostFaults: readonly HostFault[];
  readonly processes: readonly ProcessFault[];
  /** The roles and the faults inside the node's running units. */
  readonly innerReadings: readonly TitleReading[];
  /** The load balancers' backends that have no server, and when plasmatop started, ms. */
  readonly lostBackends: { readonly readings: readonly BalancerReading[]; readonly startedAtMs: number };
  /** The services whose port is held by another unit, so that an answer on that port is not theirs. */
  readonly servicesWithTakenPort: readonly ServiceName[];
  /** The services whose `port` does not answer the connection attempts of the nodes in `from`. */
  readonly unanswered: readonly {
    readonly service: ServiceName;
    readonly from: readonly NodeName[];
    readonly port: number;
  }[];
  readonly failedUnitNames: FailedUnits;
  /** The jobs of timers whose last run in the journal has failed. */
  readonly failedTimerJobs: readonly JobFacts[];
  /** The node's ssh connection is down or has delivered no snapshot yet, or service discovery failed there. */
  readonly isUnread: boolean;
  /** The node's first-boot steps (one-shot units that set a service up) that have a problem. */
  readonly steps: readonly StepState[];
  /** The node's services that a first-boot step is joining or setting up, or has just done so. */
  readonly joining: readonly ServiceName[];
  /** A first-boot step runs on the node, and will become late with time alone. */
  readonly hasRunningStep: boolean;
};

export type InstanceInput = {
  readonly id: InstanceId;
  /** In the order of the service's checks. */
  readonly checkIds: readonly CheckId[];
  readonly service: Service;
  readonly node: NodeName;
  readonly nodeContext: NodeContext;
  readonly checks: ReadonlyMap<CheckId, CheckFacts>;
  /** The newest systemd snapshot of the node, however old. */
  readonly snapshot: NodeUnits | undefined;
  /** The node's clock readings, one per snapshot. */
  readonly clock: readonly ClockReading[];
  readonly options: EvaluationOptions;
  readonly nowMs: number;
  /** The same instance in the previous evaluation. */
  readonly previous: InstanceMemory | undefined;
};

/** The condition of the checks, or of a boot step. */
export type InstanceVerdict = Condition & {
  /** Set if the unit stopped together with a unit that it requires, and was not started again with that one. */
  readonly stoppedWith?: StoppedWithDependency;
  /** The first-boot step that the instance lacks. */
  readonly missingStep?: UnitName;
};

/** A verdict that no dependency can explain. */
export const plainVerdict = (verdict: Verdict, reason?: Reason): Condition => ({ verdict, reason });

/** Combines the reasons of an instance's failing checks into one. `total` is the number of all its checks. */
export const joinChecks = (failing: readonly EvaluatedCheck[], total: number): Reason | undefined => {
  const [first] = failing;
  if (first === undefined || total === 1) return first?.state.reason;
  const { name, reason: because } = first.state;
  return { kind: 'checks', checks: failing.length, total, first: { name, because } };
};

/**
 * Assesses one aspect of an instance on its own facts; undefined if there is nothing to report. `unit` is undefined
 * without a recent snapshot. `checks` is the condition of the health checks and the unit.
 */
export type Assessor = (
  input: InstanceInput,
  unit: UnitFacts | undefined,
  checks: Condition,
) => Condition | undefined;
