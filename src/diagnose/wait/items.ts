/** Lists the items of a goal with their current state: one per node, unit, instance and quorum. */

import { hasRecurringCause } from '../../model/cause.ts';
import type { Cluster, InstanceState } from '../../model/cluster.ts';
import { instanceId, type NodeName } from '../../model/inventory.ts';
import { sshFailureOf, unitOn } from '../../model/lookup.ts';
import { formatAge, formatTook, plural } from '../../model/text/durations.ts';
import { serviceByName } from '../../model/topology/graph.ts';
import type { ServiceName } from '../../model/topology.ts';
import { isStopping, unitIn } from '../../model/unit.ts';
import type { BootEntry, NodeBoot } from '../first-boot/model.ts';
import { bootProgress } from '../first-boot/progress.ts';
import { reasonText } from '../reasons/text.ts';
import { currentSnapshot, isFinal } from './final.ts';
import { NOT_SEEN, type WaitGoal, type WaitItem, type WaitState } from './model.ts';

type NodesGoal = Extract<WaitGoal, { readonly kind: 'ready' | 'step' }>;

const stateOf = (cluster: Cluster, node: NodeName, entry: BootEntry): WaitState => {
  if (entry.state !== 'failed') return entry.state;
  const snapshot = currentSnapshot(cluster, node);
  const unit = unitIn(snapshot, entry.unit);
  return snapshot !== undefined && unit !== undefined && isFinal(cluster, unit, snapshot)
    ? 'failed'
    : 'failing';
};

/** The text without the state, which has its own column. */
const wordsOf = (cluster: Cluster, { unit, state, endMs, detail }: BootEntry): string => {
  if (unit === cluster.topology.firstBoot.ready.unit && state === 'done') {
    return endMs === undefined ? '' : `after ${formatTook(endMs)}`;
  }
  return detail;
};

const entryItem = (cluster: Cluster, node: NodeName, entry: BootEntry): WaitItem => {
  const unit = unitOn(cluster, node, entry.unit);
  const isFailed = entry.state === 'failed';
  return {
    what: 'unit',
    node,
    name: entry.name,
    unit: entry.unit,
    state: stateOf(cluster, node, entry),
    ok: entry.state === 'done',
    words: wordsOf(cluster, entry),
    elapsedMs: entry.elapsedMs,
    expectedMs: entry.expectedMs,
    ...(isFailed && unit?.restarts !== undefined ? { count: unit.restarts } : {}),
  };
};

/** The item for a node's systemd: while it cannot be reached, no items follow for its units. */
const bootItem = (cluster: Cluster, { node, seen, done, entries, snapshotAgeMs = 0 }: NodeBoot): WaitItem => {
  const item = { what: 'node', node, name: 'node' } as const;
  const failure = sshFailureOf(cluster.facts.links.get(node));
  if (currentSnapshot(cluster, node) !== undefined) {
    return { ...item, state: 'seen', ok: true, words: `${done} of ${entries.length} done` };
  }
  if (!seen) return { ...item, state: 'unseen', ok: false, words: failure?.detail ?? NOT_SEEN };
  const age = `last seen ${formatAge(snapshotAgeMs)} ago`;
  return {
    ...item,
    state: 'lost',
    ok: false,
    words: failure === undefined ? age : `${age}: ${failure.detail}`,
  };
};

const bootItems = (cluster: Cluster, boot: NodeBoot): WaitItem[] => {
  const node = bootItem(cluster, boot);
  if (!node.ok) return [node];
  const { unit: readyUnit } = cluster.topology.firstBoot.ready;
  const isReady = (entry: BootEntry): boolean => entry.unit === readyUnit;
  const units = boot.entries.filter((entry) => !entry.unit.endsWith('.target'));
  const ready = boot.entries.filter(isReady);
  return [
    node,
    ...[...units.filter((entry) => !isReady(entry)), ...ready].map((entry) =>
      entryItem(cluster, boot.node, entry),
    ),
  ];
};

const stepItems = (cluster: Cluster, goal: Extract<WaitGoal, { readonly kind: 'step' }>): WaitItem[] => {
  const boots = bootProgress(cluster, goal.nodes).nodes;
  const entryOn = (boot: NodeBoot) => boot.entries.find((entry) => entry.unit === goal.unit);
  // A step may be absent on some nodes, but not on all: then it never ran.
  const isAnywhere = boots.some((boot) => entryOn(boot) !== undefined);
  return boots.flatMap((boot): WaitItem[] => {
    const node = bootItem(cluster, boot);
    if (!node.ok) return [node];
    const entry = entryOn(boot);
    if (entry !== undefined) return [node, entryItem(cluster, boot.node, entry)];
    const { name, unit } = goal;
    const gone = { what: 'unit', node: boot.node, name, unit, words: 'no such unit' } as const;
    return [node, { ...gone, state: isAnywhere ? 'absent' : 'failed', ok: isAnywhere }];
  });
};

/** The quorum is ok when it is held and its members do not contradict each other. */
const quorumItem = (cluster: Cluster, service: ServiceName): WaitItem[] => {
  const state = cluster.services.get(service);
  const quorum = state?.quorum;
  if (state === undefined || quorum === undefined) return [];
  const isHeld = quorum.standing === 'held';
  const ok =
    isHeld && quorum.faults.every(({ kind }) => kind === 'beyond-inventory' || kind === 'leader-elsewhere');
  const votes = `${quorum.votes} of ${plural(quorum.expected, 'vote')}`;
  // The quorum is held, but no member has reported to be the leader yet: the next poll will show it.
  const nobody = isHeld ? 'leader not seen yet' : 'no leader';
  const leader = quorum.leader === undefined ? nobody : `leader ${quorum.leader}`;
  return [
    {
      what: 'quorum',
      name: service,
      state: isHeld && !ok ? state.verdict : quorum.standing,
      ok,
      words: `${votes}, ${isHeld && !ok ? reasonText(state.reason) : leader}`,
    },
  ];
};

const quorumItems = (cluster: Cluster): WaitItem[] =>
  cluster.topology.services.flatMap(({ name }) => quorumItem(cluster, name));

/** Every check passed its last poll, and systemd is not stopping the unit. */
const isSettled = ({ topology, facts }: Cluster, instance: InstanceState): boolean =>
  !isStopping(instance.unit) &&
  (serviceByName(topology, instance.service)?.checks ?? []).every(
    (spec) => (facts.checks.get(`${instance.id}#${spec.id}`)?.passesInRow ?? 0) > 0,
  );

const instanceItem = (cluster: Cluster, service: ServiceName, node: NodeName): WaitItem => {
  const instance = cluster.instances.get(instanceId(service, node));
  const unit = serviceByName(cluster.topology, service)?.unit;
  const isHealthy = instance?.verdict === 'ok';
  const isSettling =
    isHealthy &&
    (hasRecurringCause(cluster, { kind: 'instance', service, node }) || !isSettled(cluster, instance));
  return {
    what: 'instance',
    node,
    name: service,
    unit,
    state: isSettling ? 'settling' : (instance?.verdict ?? 'unknown'),
    ok: isHealthy && !isSettling,
    words: reasonText(instance?.reason),
  };
};

const reachItem = (cluster: Cluster, node: NodeName): WaitItem => {
  const state = cluster.nodes.get(node);
  const ok = state?.reachable !== false;
  return {
    what: 'node',
    node,
    name: 'node',
    state: ok ? 'reachable' : 'unreachable',
    ok,
    words: ok ? '' : reasonText(state?.reason),
  };
};

const instanceItems = (cluster: Cluster, node: NodeName, services: readonly ServiceName[]): WaitItem[] => {
  const reach = reachItem(cluster, node);
  return reach.ok ? [reach, ...services.map((service) => instanceItem(cluster, service, node))] : [reach];
};

const clusterItem = (cluster: Cluster): WaitItem => ({
  what: 'cluster',
  name: 'cluster',
  state: cluster.verdict,
  ok: cluster.verdict === 'ok',
  words: cluster.headline.sentence,
});

/** True for goals that are judged from systemd alone. */
export const isOfSystemd = (goal: WaitGoal): goal is NodesGoal =>
  goal.kind === 'ready' || goal.kind === 'step';

/** All items of a goal in the order in which they are shown: by node, each in boot order, the cluster last. */
export const itemsOf = (cluster: Cluster, goal: WaitGoal): WaitItem[] => {
  switch (goal.kind) {
    case 'ready':
      return [
        ...bootProgress(cluster, goal.nodes).nodes.flatMap((boot) => bootItems(cluster, boot)),
        ...quorumItems(cluster),
      ];
    case 'step':
      return stepItems(cluster, goal);
    case 'service':
      return [
        ...goal.nodes.flatMap((node) => instanceItems(cluster, node, [goal.service])),
        ...(goal.whole ? quorumItem(cluster, goal.service) : []),
      ];
    case 'healthy':
      return [
        ...cluster.inventory.nodes.flatMap((node) => instanceItems(cluster, node.name, node.services)),
        ...quorumItems(cluster),
        clusterItem(cluster),
      ];
    default:
      return goal satisfies never;
  }
};
