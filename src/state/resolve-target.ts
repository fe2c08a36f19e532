/** Determines the target of an action: what the selected row names, or the only sensible choice below it. */

import { deadUnits } from '../diagnose/health/units-to-start.ts';
import { LONE_LEADER, loneLeader } from '../diagnose/next-steps/alternatives.ts';
import type { TreeRow } from '../diagnose/tree/rows.ts';
import type { ActionTarget, Verb } from '../model/action.ts';
import { targetName, targetWord } from '../model/actions/action-name.ts';
import { verbs } from '../model/actions/verbs.ts';
import type { InstanceState, Verdict } from '../model/cluster.ts';
import type { NodeName } from '../model/inventory.ts';
import { refOf } from '../model/resource-ref.ts';
import { sentenceList } from '../model/text/durations.ts';
import { serviceByUnit, stepByName } from '../model/topology/graph.ts';
import { topologyAt } from '../model/topology/same-unit.ts';
import { isFailing } from '../model/unit.ts';
import { LISTED_MAX, type ResolvedTarget } from './offer-kinds.ts';
import { instanceOfSubject, selectedSubject, treeRowsOf } from './rows.ts';
import { type AppState, type ResourceId, shown, topFrame } from './state.ts';
import { targetOf, unitSubject } from './subjects.ts';
import { resolveUnitTarget } from './unit-offer.ts';

/** Verdicts that call for a restart, worst first. A restart does not help blocked or unreachable instances. */
const WORTH: readonly (readonly [readonly Verdict[], string])[] = [
  [['down', 'late'], 'down'],
  [['degraded'], 'degraded'],
];

const instanceTarget = ({ service, node }: InstanceState): ActionTarget => ({
  kind: 'instance',
  service,
  node,
});

/** Set when all instances belong to one service. */
const onNodes = (all: readonly InstanceState[]): Pick<Extract<ResolvedTarget, { kind: 'several' }>, 'of'> => {
  const [first] = all;
  const isOne = first !== undefined && all.every(({ service }) => service === first.service);
  return isOne ? { of: { service: first.service, nodes: all.map(({ node }) => node) } } : {};
};

const among = (all: readonly InstanceState[], name: (instance: InstanceState) => string): ResolvedTarget => {
  const [first, ...others] = all;
  if (first === undefined) return { kind: 'none' };
  if (others.length === 0) return { kind: 'only', target: instanceTarget(first), why: 'the only one' };
  for (const [verdicts, word] of WORTH) {
    const found = all.filter((instance) => verdicts.includes(instance.verdict));
    const [one] = found;
    if (one === undefined) continue;
    const of = `of ${all.length}`;
    if (found.length === 1)
      return { kind: 'only', target: instanceTarget(one), why: `the only one ${of} that is ${word}` };
    const names = found.length > LISTED_MAX ? '' : `: ${sentenceList(found.map(name))}`;
    return { kind: 'several', words: `${found.length} ${of} are ${word}${names}`, ...onNodes(found) };
  }
  const nodes = onNodes(all);
  const what = nodes.of === undefined ? 'services' : 'nodes';
  return { kind: 'several', words: `this row has ${all.length} ${what}`, ...nodes };
};

/** The instances that the filter leaves below a service's row, if the filter unfolded that row. */
const filtered = (state: AppState, id: ResourceId): readonly InstanceState[] => {
  if (state.ui.filter.text === '' || topFrame(state.ui).view !== 'tree') return [];
  const rows = treeRowsOf(state);
  const at = rows.findIndex((row) => row.id === id);
  if (rows[at]?.foldable !== false) return [];
  const after = rows.slice(at + 1);
  const end = after.findIndex((row) => row.kind !== 'instance');
  return after
    .slice(0, end < 0 ? after.length : end)
    .flatMap((row: TreeRow) => (row.kind === 'instance' ? [row.instance] : []));
};

/** The target of a restart. */
const resolveRestart = (state: AppState): ResolvedTarget => {
  const now = shown(state);
  const id = selectedSubject(state);
  const exact = instanceOfSubject(now, id);
  if (exact !== undefined) return { kind: 'selected', target: instanceTarget(exact) };
  if (id === undefined) return { kind: 'none' };
  const ref = refOf(id);
  const all = [...now.cluster.instances.values()];
  if (ref?.kind === 'service') {
    const left = filtered(state, id);
    const [one] = left;
    if (one !== undefined && left.length === 1) {
      return { kind: 'only', target: instanceTarget(one), why: 'the only one that the filter shows' };
    }
    const lone = loneLeader(ref.service, now.cluster);
    if (lone !== undefined && left.length === 0) {
      return { kind: 'only', target: instanceTarget(lone), why: LONE_LEADER };
    }
    return among(
      left.length > 1 ? left : all.filter((instance) => instance.service === ref.service),
      (instance) => instance.node,
    );
  }
  if (ref?.kind === 'node') {
    // If a service on the node is broken, it is the target; otherwise all services there.
    const one = among(
      all.filter((instance) => instance.node === ref.node),
      (instance) => instance.service,
    );
    // While a node boots, a restart of all its services is not offered.
    const isWhole = one.kind === 'several' && topFrame(state.ui).view !== 'first-boot';
    return isWhole ? { kind: 'selected', target: ref } : one;
  }
  return { kind: 'none' };
};

/** Instances and steps that have failed or keep failing: of one service, on one node, or both. */
const failingOf = (state: AppState, service: string | undefined, node: NodeName | undefined) => {
  const serviceOf = (unit: string, on: NodeName): string | undefined => {
    const topology = topologyAt(state, on);
    return serviceByUnit(topology, unit)?.name ?? stepByName(topology, unit)?.service;
  };
  const all = state.inventory.nodes
    .filter(({ name }) => node === undefined || name === node)
    .flatMap(({ name }) =>
      (shown(state).facts.units.get(name)?.units ?? [])
        .filter(
          (unit) => isFailing(unit) && (service === undefined || serviceOf(unit.unit, name) === service),
        )
        .flatMap((unit) => targetOf(unitSubject(state, unit.unit, name)) ?? []),
    );
  // Several units of one instance may have failed.
  return [...new Map(all.map((target) => [targetName(target), target])).values()];
};

/** The target of a rerun: the selected step or instance, or the only failed one below the row. */
const resolveRerun = (state: AppState): ResolvedTarget => {
  const id = selectedSubject(state);
  const target = targetOf(id);
  if (target?.kind === 'step') return { kind: 'selected', target };
  const ref = refOf(id);
  const service = ref?.kind === 'service' ? ref.service : undefined;
  if (target === undefined && service === undefined) return { kind: 'none' };
  const of = target?.kind === 'instance' ? target.service : service;
  const failing = failingOf(state, of, target?.node);
  const own = failing.find((one) => target !== undefined && targetName(one) === targetName(target));
  if (own !== undefined) return { kind: 'selected', target: own };
  const [one] = failing;
  if (one === undefined) return { kind: 'none', words: 'nothing here has failed' };
  if (failing.length === 1) return { kind: 'only', target: one, why: 'the only one that failed' };
  const names = failing.length > LISTED_MAX ? '' : `: ${sentenceList(failing.map(targetName))}`;
  return { kind: 'several', words: `${failing.length} have failed${names}` };
};

/** Nodes with stopped units that a start of the boot target would bring back. */
const nodesToBringUp = (state: AppState): readonly NodeName[] =>
  state.inventory.nodes.flatMap((node) => {
    const { units, conditions } = shown(state).facts;
    const snapshot = units.get(node.name);
    if (snapshot === undefined) return [];
    const { starts } = deadUnits(state.topology, node, snapshot, conditions.get(node.name));
    return starts.length > 0 ? [node.name] : [];
  });

/** The target of a bring-up: the row's node, or the only node that needs it. */
const resolveBringUp = (state: AppState): ResolvedTarget => {
  const target = targetOf(selectedSubject(state));
  if (target !== undefined) {
    const { node } = target;
    const of: ActionTarget = { kind: 'node', node };
    return target.kind === 'node'
      ? { kind: 'selected', target: of }
      : { kind: 'only', target: of, why: `the node of ${targetWord(target)}` };
  }
  const dead = nodesToBringUp(state);
  const [node] = dead;
  if (node === undefined) return { kind: 'none', words: 'no node has anything to bring up' };
  if (dead.length === 1) {
    return { kind: 'only', target: { kind: 'node', node }, why: 'the only node that needs it' };
  }
  const names = dead.length > LISTED_MAX ? '' : `: ${sentenceList(dead)}`;
  return { kind: 'several', words: `${dead.length} nodes need it${names}` };
};

/** The target of an action on the selected row. */
export const resolveTarget = (state: AppState, verb: Verb): ResolvedTarget => {
  const { fits } = verbs[verb];
  if (fits !== undefined) return resolveUnitTarget(state, verb, fits);
  if (verb === 'rerun') return resolveRerun(state);
  return verb === 'bring-up' ? resolveBringUp(state) : resolveRestart(state);
};
