/** Lists the items of a goal with their current state: one per node, unit, instance and quorum. */

import type { InstanceState } from '../../model/cluster.ts';
import { instanceId, type NodeName } from '../../model/inventory.ts';
import { formatAge, formatTook, plural } from '../../model/text/durations.ts';
import { scheduleOf } from '../../model/topology/check-schedule.ts';
import { serviceByName } from '../../model/topology/graph.ts';
import type { ServiceName } from '../../model/topology.ts';
import type { BootEntry, NodeBoot } from '../first-boot/model.ts';
import { bootProgress } from '../first-boot/progress.ts';
import { sshFailureOf } from '../health/first-poll.ts';
import { reasonText } from '../reasons/text.ts';
import { isFinal } from './final.ts';
import { freshPoll } from './is-current.ts';
import { NOT_SEEN, type WaitGoal, type WaitInput, type WaitItem, type WaitState } from './model.ts';

type NodesGoal = Extract<WaitGoal, { readonly kind: 'ready' | 'step' }>;

/** The boot of these nodes only, in the order of the inventory. */
export const bootsOf = (input: WaitInput, names: readonly NodeName[]): readonly NodeBoot[] => {
  const nodes = input.inventory.nodes.filter((node) => names.includes(node.name));
  return bootProgress({ ...input, inventory: { ...input.inventory, nodes } }).nodes;
};

const stateOf = (input: WaitInput, node: NodeName, entry: BootEntry): WaitState => {
  if (entry.state !== 'failed') return entry.state;
  const snapshot = freshPoll(input, node);
  const unit = snapshot?.units.find((one) => one.unit === entry.unit);
  return snapshot !== undefined && unit !== undefined && isFinal(input, unit, snapshot)
    ? 'failed'
    : 'failing';
};

/** The text without the state, which has its own column. */
const wordsOf = (input: WaitInput, { unit, state, endMs, detail }: BootEntry): string => {
  if (unit === input.topology.firstBoot.ready.unit && state === 'done') {
    return endMs === undefined ? '' : `after ${formatTook(endMs)}`;
  }
  return detail;
};

const entryItem = (input: WaitInput, node: NodeName, entry: BootEntry): WaitItem => {
  const unit = input.facts.units.get(node)?.units.find((one) => one.unit === entry.unit);
  const isFailed = entry.state === 'failed';
  return {
    what: 'unit',
    node,
    name: entry.name,
    unit: entry.unit,
    state: stateOf(input, node, entry),
    ok: entry.state === 'done',
    words: wordsOf(input, entry),
    elapsedMs: entry.elapsedMs,
    documentedMs: entry.documentedMs,
    ...(isFailed && unit?.restarts !== undefined ? { count: unit.restarts } : {}),
  };
};

/** The item for a node's systemd: while it cannot be reached, no items follow for its units. */
const bootItem = (input: WaitInput, { node, seen, done, entries, snapshotAgeMs = 0 }: NodeBoot): WaitItem => {
  const item = { what: 'node', node, name: 'node' } as const;
  const failure = sshFailureOf(input.facts.links.get(node));
  if (freshPoll(input, node) !== undefined) {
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

const bootItems = (input: WaitInput, boot: NodeBoot): WaitItem[] => {
  const node = bootItem(input, boot);
  if (!node.ok) return [node];
  const { unit: readyUnit } = input.topology.firstBoot.ready;
  const isReady = (entry: BootEntry): boolean => entry.unit === readyUnit;
  const units = boot.entries.filter((entry) => !entry.unit.endsWith('.target'));
  const ready = boot.entries.filter(isReady);
  return [
    node,
    ...[...units.filter((entry) => !isReady(entry)), ...ready].map((entry) =>
      entryItem(input, boot.node, entry),
    ),
  ];
};

const stepItems = (input: WaitInput, goal: Extract<WaitGoal, { readonly kind: 'step' }>): WaitItem[] => {
  const boots = bootsOf(input, goal.nodes);
  const entryOn = (boot: NodeBoot) => boot.entries.find((entry) => entry.unit === goal.unit);
  // A step may be absent on some nodes, but not on all: then it never ran.
  const isAnywhere = boots.some((boot) => entryOn(boot) !== undefined);
  return boots.flatMap((boot): WaitItem[] => {
    const node = bootItem(input, boot);
    if (!node.ok) return [node];
    const entry = entryOn(boot);
    if (entry !== undefined) return [node, entryItem(input, boot.node, entry)];
    const { name, unit } = goal;
    const gone = { what: 'unit', node: boot.node, name, unit, words: 'no such unit' } as const;
    return [node, { ...gone, state: isAnywhere ? 'absent' : 'failed', ok: isAnywhere }];
  });
};

/** The quorum is ok when it is held and its members do not contradict each other. */
const quorumItem = ({ cluster }: WaitInput, service: ServiceName): WaitItem[] => {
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

const quorumItems = (input: WaitInput): WaitItem[] =>
  input.topology.services.flatMap(({ name }) => quorumItem(input, name));

/** Every check has passed as often in a row as `rise` requires, and systemd is not stopping the unit. */
const isSettled = ({ topology, facts, options }: WaitInput, instance: InstanceState): boolean =>
  instance.unit?.active !== 'deactivating' &&
  (serviceByName(topology, instance.service)?.checks ?? []).every(
    (spec) =>
      (facts.checks.get(`${instance.id}#${spec.id}`)?.passesInRow ?? 0) >= scheduleOf(spec, options).rise,
  );

const instanceItem = (input: WaitInput, service: ServiceName, node: NodeName): WaitItem => {
  const instance = input.cluster.instances.get(instanceId(service, node));
  const unit = serviceByName(input.topology, service)?.unit;
  const isHealthy = instance?.verdict === 'ok';
  const isSettling = isHealthy && !isSettled(input, instance);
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

const reachItem = ({ cluster }: WaitInput, node: NodeName): WaitItem => {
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

const instanceItems = (input: WaitInput, node: NodeName, services: readonly ServiceName[]): WaitItem[] => {
  const reach = reachItem(input, node);
  return reach.ok ? [reach, ...services.map((service) => instanceItem(input, service, node))] : [reach];
};

const clusterItem = ({ cluster }: WaitInput): WaitItem => ({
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
export const itemsOf = (input: WaitInput, goal: WaitGoal): WaitItem[] => {
  switch (goal.kind) {
    case 'ready':
      return [...bootsOf(input, goal.nodes).flatMap((boot) => bootItems(input, boot)), ...quorumItems(input)];
    case 'step':
      return stepItems(input, goal);
    case 'service':
      return [
        ...goal.nodes.flatMap((node) => instanceItems(input, node, [goal.service])),
        ...(goal.whole ? quorumItem(input, goal.service) : []),
      ];
    case 'healthy':
      return [
        ...input.inventory.nodes.flatMap((node) => instanceItems(input, node.name, node.services)),
        ...quorumItems(input),
        clusterItem(input),
      ];
    default:
      return goal satisfies never;
  }
};
