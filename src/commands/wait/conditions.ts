/**
 * Splits the goal of `plasmatop wait` into conditions, and reads their states from the evaluated cluster. The goal is
 * reached when all conditions are met. docs/scripts.md lists the states, which are part of the JSON output. A
 * goal's `only` limits it to one service or step. Pure.
 */

import { detectorOf } from '../../diagnose/detectors/list.ts';
import type { BootEntry, BootState, NodeBoot } from '../../diagnose/first-boot/boot-types.ts';
import { entryLog } from '../../diagnose/first-boot/entry-log.ts';
import { bootProgress } from '../../diagnose/first-boot/progress.ts';
import { isPrimaryUndecided } from '../../diagnose/health/missing-primary.ts';
import { concurrentLeadersText } from '../../diagnose/reasons/group-text.ts';
import { reasonText } from '../../diagnose/reasons/text.ts';
import { anomalyOf, reportedVerdict, undiscoveredNodes } from '../../diagnose/summary/reported-verdict.ts';
import type { Cluster, QuorumState, ServiceState, Verdict } from '../../model/cluster.ts';
import { pick } from '../../model/collections.ts';
import { hasRecurringCause } from '../../model/finding.ts';
import { hasNoFault } from '../../model/health-conditions.ts';
import { instanceId, type NodeName } from '../../model/inventory.ts';
import { nodeByName, sshFailureOf, unitOn } from '../../model/lookup.ts';
import { sortByScores } from '../../model/sort-by-scores.ts';
import { formatAge, formatTook } from '../../model/text/durations.ts';
import { plural } from '../../model/text/phrases.ts';
import { serviceByName } from '../../model/topology/graph.ts';
import type { ServiceName, UnitName } from '../../model/topology.ts';
import { isStopping } from '../../model/unit-state.ts';
import { currentSnapshot, failureKindOf, withLog } from './failure.ts';
import { isWholeBoot, type WaitGoal } from './goal.ts';

type NodeContact = 'unconnected' | 'connected' | 'lost' | 'reachable' | 'unreachable';

/**
 * `failing`: the unit has failed, and systemd will try again. `absent`: the node does not have this step. `settling`:
 * the instance is healthy, but is being stopped, has failed its last check, or has a recurring fault or an anomaly.
 */
export type ConditionState =
  BootState | Verdict | QuorumState['status'] | NodeContact | 'failing' | 'absent' | 'settling';

/** The fields up to `expectedMs` appear in the JSON output under these names. */
export type Condition = {
  readonly type: 'node' | 'unit' | 'instance' | 'quorum' | 'cluster';
  readonly node?: NodeName;
  /** The name of a service or step, `ready` for the whole boot of a node, `node` or `cluster`. */
  readonly name: string;
  readonly unit?: UnitName;
  readonly state: ConditionState;
  /** Details for people, such as "0:07 of 0:15" or "exit 1, 2 restarts"; may be empty. */
  readonly message: string;
  readonly elapsedMs?: number;
  readonly expectedMs?: number;
  readonly isMet: boolean;
  /** The restarts of a failed unit. Each one is printed, although the state stays the same. */
  readonly restarts?: number;
  /** The state is not meaningful yet, so it is not printed. */
  readonly isProvisional?: boolean;
};

const unitCondition = (cluster: Cluster, node: NodeName, entry: BootEntry): Condition => {
  const { state, unit, endMs, detail } = entry;
  const failedUnit = state === 'failed' ? unitOn(cluster, node, unit) : undefined;
  const willRetry = state === 'failed' && (!failedUnit || failureKindOf(failedUnit) === undefined);
  const isBootDone = unit === cluster.topology.firstBoot.ready.unit && state === 'done';
  return {
    type: 'unit',
    node,
    ...pick(entry, 'name', 'unit', 'elapsedMs', 'expectedMs'),
    state: willRetry ? 'failing' : state,
    message:
      isBootDone && endMs !== undefined
        ? `after ${formatTook(endMs)}`
        : withLog(detail, entryLog(cluster, node, entry)),
    isMet: state === 'done',
    restarts: failedUnit?.restarts,
  };
};

/** The condition that the node's systemd can be read. */
const systemdCondition = (cluster: Cluster, boot: NodeBoot): Condition => {
  const { node, hasSnapshot, done, entries, snapshotAgeMs = 0 } = boot;
  const base = { type: 'node', node, name: 'node', isMet: false } as const;
  if (currentSnapshot(cluster, node)) {
    return { ...base, state: 'connected', message: `${done} of ${entries.length} done`, isMet: true };
  }
  const error = sshFailureOf(cluster.facts.connections.get(node))?.detail;
  if (!hasSnapshot)
    return { ...base, state: 'unconnected', message: error ?? 'not yet seen', isProvisional: !error };
  return {
    ...base,
    state: 'lost',
    message: `last seen ${formatAge(snapshotAgeMs)} ago${error ? `: ${error}` : ''}`,
  };
};

/** Returns, for each node, the condition that its systemd can be read and, if so, one for each awaited unit. */
const bootConditions = (cluster: Cluster, { nodes, only }: WaitGoal): readonly Condition[] => {
  const boots = bootProgress(cluster, nodes).nodes;
  const readyUnit = cluster.topology.firstBoot.ready.unit;
  const isAwaited = ({ unit }: BootEntry): boolean =>
    only ? unit === only.unit : unit === readyUnit || !unit.endsWith('.target');
  // A step may be absent on some nodes. If it is absent on all, it can never run.
  const existsOnSomeNode = boots.some(({ entries }) => entries.some(isAwaited));
  const absentCondition = {
    type: 'unit',
    state: existsOnSomeNode ? 'absent' : 'failed',
    message: 'no such unit',
    isMet: existsOnSomeNode,
  } as const;
  return boots.flatMap((boot) => {
    const systemd = systemdCondition(cluster, boot);
    if (!systemd.isMet) return [systemd];
    const units = boot.entries
      .filter(isAwaited)
      .toSorted((a, b) => Number(a.unit === readyUnit) - Number(b.unit === readyUnit))
      .map((entry) => unitCondition(cluster, boot.node, entry));
    return only && units.length === 0
      ? [systemd, { ...absentCondition, ...only, node: boot.node }]
      : [systemd, ...units];
  });
};

const instanceCondition = (cluster: Cluster, service: ServiceName, node: NodeName): Condition => {
  const id = instanceId(service, node);
  const instance = cluster.instances.get(id);
  const { verdict = 'unknown', reason, unit: unitFacts } = instance ?? {};
  const { unit, checks = [] } = serviceByName(cluster.topology, service) ?? {};
  const anomaly = anomalyOf(cluster, { id });
  const isStable =
    anomaly === undefined &&
    !isStopping(unitFacts) &&
    !hasRecurringCause(cluster, { kind: 'instance', service, node }) &&
    checks.every((check) => cluster.facts.checks.get(`${id}#${check.id}`)?.passesInRow);
  const state = verdict === 'ok' && !isStable ? 'settling' : verdict;
  return {
    type: 'instance',
    node,
    name: service,
    unit,
    state,
    message: reasonText(reason) || (anomaly ?? ''),
    // A warning, such as a certificate that expires next week, must not hold up the wait for one service.
    isMet: isStable && instance !== undefined && hasNoFault(instance),
  };
};

/** Returns, for each node, the condition that it is reachable and, if so, one for each awaited service. */
const healthConditions = (cluster: Cluster, { nodes, only }: WaitGoal): readonly Condition[] =>
  nodes.flatMap((node): readonly Condition[] => {
    const { reachable = true, reason } = cluster.nodes.get(node) ?? {};
    const base = { type: 'node', node, name: 'node', isMet: reachable } as const;
    if (!reachable) return [{ ...base, state: 'unreachable', message: reasonText(reason) }];
    const services = only ? [only.name] : (nodeByName(cluster.inventory, node)?.services ?? []);
    const instances = services.map((service) => instanceCondition(cluster, service, node));
    return [{ ...base, state: 'reachable', message: '' }, ...instances];
  });

/** A boot can fail although all its units succeed, as when cloud-init ignores the user data. */
const failedBootConditions = ({ causes }: Cluster): readonly Condition[] => {
  const cause = causes.find((one) => detectorOf(one).failsBoot);
  if (cause === undefined) return [];
  return [{ type: 'cluster', name: 'cluster', state: cause.verdict, message: cause.summary, isMet: false }];
};

/** A service may also run on a node of which nothing is known. */
const unreadConditions = (cluster: Cluster): readonly Condition[] =>
  undiscoveredNodes(cluster).map((node) => ({
    type: 'node',
    node,
    name: 'node',
    state: 'unconnected',
    message: 'it is not known what runs there',
    isMet: false,
  }));

/** A service without a quorum has a condition only while it has no primary or several, even during a failover. */
const primaryConditions = (cluster: Cluster, service: ServiceState): readonly Condition[] => {
  const { name, primaries, verdict } = service;
  const base = { type: 'quorum', name, isMet: false } as const;
  if (isPrimaryUndecided(cluster, service))
    return [{ ...base, state: 'unknown', message: 'primary not seen yet', isProvisional: true }];
  if (primaries === undefined || (!primaries.missing && primaries.rivals.length === 0)) return [];
  const message = primaries.missing ? 'no primary' : concurrentLeadersText(primaries.rivals, true);
  return [{ ...base, state: verdict === 'down' ? verdict : 'forming', message }];
};

/** Met if the quorum is held and its members do not contradict each other. */
const quorumConditions = (cluster: Cluster, service: ServiceState): readonly Condition[] => {
  const { name, quorum, clusters, verdict, reason } = service;
  if (quorum === undefined) return primaryConditions(cluster, service);
  const { status, faults, leader } = quorum;
  const isHeld = status === 'held';
  const isDisputed =
    isHeld &&
    (clusters !== undefined ||
      faults.some(({ kind }) => kind !== 'beyond-inventory' && kind !== 'leader-elsewhere'));
  const noLeaderText = isHeld ? 'leader not seen yet' : 'no leader';
  const leaderText = leader ? `leader ${leader}` : noLeaderText;
  const message = `${quorum.votes} of ${plural(quorum.expected, 'vote')}, ${isDisputed ? reasonText(reason) : leaderText}`;
  return [
    { type: 'quorum', name, state: isDisputed ? verdict : status, message, isMet: isHeld && !isDisputed },
  ];
};

/** Returns the conditions in the order of the output: node by node in boot order, then the quorums and the cluster. */
export const conditionsOf = (cluster: Cluster, goal: WaitGoal): readonly Condition[] => {
  const { source, only, needsQuorum } = goal;
  const verdict = reportedVerdict(cluster);
  const services = [...cluster.services.values()].filter(({ name }) => !only || name === only.name);
  const clusterCondition = {
    type: 'cluster',
    name: 'cluster',
    state: verdict,
    message: cluster.headline.sentence,
  } as const;
  return [
    ...(source === 'boot' ? bootConditions(cluster, goal) : healthConditions(cluster, goal)),
    ...(isWholeBoot(goal) ? failedBootConditions(cluster) : []),
    ...(needsQuorum && only ? unreadConditions(cluster) : []),
    ...(needsQuorum ? services.flatMap((service) => quorumConditions(cluster, service)) : []),
    ...(source === 'health' && !only ? [{ ...clusterCondition, isMet: verdict === 'ok' }] : []),
  ];
};

/** The states of unmet conditions, most important first. Other states follow them. */
const BY_IMPORTANCE: readonly ConditionState[] = [
  'failed',
  'failing',
  'not-started',
  'down',
  'late',
  'unreachable',
  'lost',
  'degraded',
  'blocked',
  'starting',
  'forming',
  'unconnected',
  'settling',
  'waiting',
];

/** Returns the unmet conditions, most important first. The cluster comes last, because it only sums up the others. */
export const unmetOf = (conditions: readonly Condition[]): readonly Condition[] =>
  sortByScores(
    conditions.filter(({ isMet }) => !isMet),
    ({ type, state }) => [type !== 'cluster', BY_IMPORTANCE.includes(state), -BY_IMPORTANCE.indexOf(state)],
  );

/** The unit or service that an unmet condition waits for. */
export type Blocker = Pick<Condition, 'node' | 'name' | 'message'>;

/** Returns the blocker of the whole boot, or else of the first unmet condition that has one. */
export const blockerOf = (
  cluster: Cluster,
  goal: WaitGoal,
  unmet: readonly Condition[],
): Blocker | undefined => {
  const readableNodes = goal.nodes.filter((node) => currentSnapshot(cluster, node));
  const { nodes: boots, heldBy } = bootProgress(cluster, readableNodes);
  const entryOn = (node: NodeName | undefined, matches: (entry: BootEntry) => boolean) => {
    const entry = boots.find((boot) => boot.node === node)?.entries.find(matches);
    return entry && { node, ...entry };
  };
  if (isWholeBoot(goal)) return entryOn(heldBy?.node, ({ unit }) => unit === heldBy?.unit);
  for (const { node, name, unit } of unmet) {
    const dependency = cluster.instances.get(instanceId(name, node ?? ''))?.blockedBy;
    if (dependency !== undefined) {
      const { service, node: dependencyNode } = dependency;
      const state = dependencyNode
        ? cluster.instances.get(instanceId(service, dependencyNode))
        : cluster.services.get(service);
      return { node: dependencyNode, name: service, message: reasonText(state?.reason) };
    }
    const awaitedName = entryOn(node, (entry) => entry.unit === unit)?.waitsFor;
    if (awaitedName !== undefined) return entryOn(node, (entry) => entry.name === awaitedName);
  }
  return undefined;
};
