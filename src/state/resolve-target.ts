/**
 * Determines the targets of an action: the marked instances, the target that the selected row names, or those below the
 * row that the verb applies to. A verb is a kind of action, such as restart, or bring-up, which starts all that is down
 * on a node. A step is a one-shot unit of the first boot. The end of the file chooses a row's default verb, and its
 * node for a shell.
 */

import { isOffered, REQUIRED_STATES } from '../act/plan/eligibility.ts';
import { runGuard } from '../act/plan/steps.ts';
import { predictBringUp } from '../diagnose/health/units-to-start.ts';
import { LONE_LEADER_REASON, loneLeader } from '../diagnose/steps/alternatives.ts';
import type { ActionRequest, ActionTarget } from '../model/action.ts';
import { targetShortName } from '../model/actions/action-name.ts';
import { type Verb, verbs } from '../model/actions/verbs.ts';
import type { InstanceState, Verdict } from '../model/cluster.ts';
import { instanceSubject } from '../model/finding.ts';
import { type InstanceId, instanceId, type NodeName } from '../model/inventory.ts';
import { instanceAt, instancesOf, isSystemdSilent, subjectUnit } from '../model/lookup.ts';
import type { UnitFacts } from '../model/observation.ts';
import { parseResourceRef, type ResourceRef } from '../model/resource-ref.ts';
import { sentenceList } from '../model/text/phrases.ts';
import { isSystemOrJob, serviceByName, stepByName } from '../model/topology/graph.ts';
import { expandUnitPatterns, isSystemUnit } from '../model/topology/service-units.ts';
import { placedTargets, unitsOfTarget } from '../model/topology/targets.ts';
import { isFailing, isInactive, isTriggeredOneshot } from '../model/unit-state.ts';
import { nextStepsOf } from './derived.ts';
import { selectedSubject, selectedUnit, treeRowsOf } from './rows.ts';
import { parentOf } from './selection.ts';
import { type AppState, displayedData, topFrame } from './state.ts';
import { targetOf, targetsBelow } from './subjects.ts';

/** Returns the ids of the instances that a mark on the selected row covers. */
export const markableIds = (state: AppState): readonly InstanceId[] => {
  const ref = parseResourceRef(selectedSubject(state));
  const visibleInstances = ref?.kind === 'service' ? filteredInstances(state, ref.service) : [];
  if (visibleInstances.length > 0) return visibleInstances.map(({ id }) => id);
  const isCovered = ({ service, node }: InstanceState): boolean => {
    if (ref?.kind === 'node')
      return node === ref.node && !isSystemOrJob(serviceByName(state.topology, service));
    if (ref?.kind === 'service') return service === ref.service;
    return ref?.kind === 'instance' && service === ref.service && node === ref.node;
  };
  return [...state.cluster.instances.values()].filter(isCovered).map(({ id }) => id);
};

/** Returns the marked instances in the topology's order. Marks count only in the tree and in the nodes view. */
export const markedTargets = ({ ui, topology, inventory }: AppState): readonly ActionTarget[] =>
  ui.marks.size > 0 && ['tree', 'nodes'].includes(topFrame(ui).view)
    ? placedTargets(inventory, topology.services).filter((target) =>
        ui.marks.has(instanceId(targetShortName(target), target.node)),
      )
    : [];

export type ResolvedTarget = {
  /** Several targets are one service on several nodes, so that a rollout can cover them. */
  readonly targets: readonly ActionTarget[];
  /**
   * Explains the choice ("the only one of 3 that is down"), or why there is no target. The note is absent if the row
   * names the target itself, or obviously has none.
   */
  readonly note?: string;
};

/** The note for a row that has a single target, so that nothing was chosen. */
export const ONLY_TARGET = 'the only one';

const noTarget = (note?: string): ResolvedTarget => ({ targets: [], note });

/** Appends the names to a text, unless there are more than three. */
const withNames = (text: string, names: readonly string[]): string =>
  names.length > 3 ? text : `${text}: ${sentenceList(names)}`;

/** Chooses `targets` out of `total` candidates, because they are in this `condition`, such as "down". */
const explainedChoice = (
  condition: string,
  targets: readonly ActionTarget[],
  total: number,
): ResolvedTarget => {
  if (total === 1) return { targets, note: ONLY_TARGET };
  if (targets.length === 1) return { targets, note: `the only one of ${total} that is ${condition}` };
  const nodes = targets.map(({ node }) => node);
  return { targets, note: withNames(`${targets.length} of ${total} are ${condition}`, nodes) };
};

/** Returns the target's units to which the verb may apply; undefined without a systemd snapshot of its node. */
const unitFactsOf = (state: AppState, verb: Verb, target: ActionTarget): readonly UnitFacts[] | undefined => {
  const snapshot = displayedData(state).facts.units.get(target.node);
  const isIncludedInNodeAction = (unit: string): boolean =>
    isSystemUnit(unit) && (verbs[verb].onNode === 'units' || !stepByName(state.topology, unit));
  const patterns = unitsOfTarget(state, target).filter(
    (unit) => target.kind !== 'node' || isIncludedInNodeAction(unit),
  );
  const names = expandUnitPatterns(patterns, snapshot);
  return snapshot?.units.filter(({ unit }) => names.includes(unit));
};

/** Resolves a verb that applies to units in one `condition`, as a start applies to units that are down. */
const resolveByCondition = (
  state: AppState,
  ref: ResourceRef,
  verb: Verb,
  condition: keyof typeof REQUIRED_STATES,
): ResolvedTarget => {
  const candidates = targetsBelow(state, ref);
  const kind = candidates[0]?.kind;
  if (kind === undefined) return noTarget();
  if (!verbs[verb].targets.includes(kind))
    return noTarget(
      kind === 'node' ? 'choose a service first' : `a step runs once: there is nothing to ${verb}`,
    );
  const units = candidates.map((target) => unitFactsOf(state, verb, target));
  if (units.every((targetUnits) => targetUnits === undefined)) return noTarget('no data from systemd yet');
  const targets = candidates.filter((_, index) => units[index]?.some((unit) => isOffered(verb, unit)));
  if (targets.length > 0)
    return ref.kind === 'service' ? explainedChoice(condition, targets, candidates.length) : { targets };
  // The verb applies to no unit, so choose the message that explains why.
  const { groupHint, unitHint, autoRestartHint } = REQUIRED_STATES[condition];
  if (autoRestartHint !== undefined && units.some((targetUnits) => targetUnits?.some(isFailing)))
    return noTarget(autoRestartHint);
  return noTarget(ref.kind === 'service' || ref.kind === 'node' ? groupHint : unitHint);
};

/** The verdicts that call for a restart, worst first. A restart does not help blocked or unreachable instances. */
const RESTART_CONDITIONS: readonly { readonly condition: string; readonly verdicts: readonly Verdict[] }[] = [
  { condition: 'down', verdicts: ['down', 'late'] },
  { condition: 'degraded', verdicts: ['degraded'] },
];

/** Chooses the instances that need a restart most, or all of them if none does. */
const worstInstances = (instances: readonly InstanceState[]): ResolvedTarget => {
  for (const { condition, verdicts } of RESTART_CONDITIONS) {
    const targets = instances.filter(({ verdict }) => verdicts.includes(verdict)).map(instanceSubject);
    if (targets.length > 0) return explainedChoice(condition, targets, instances.length);
  }
  if (instances.length === 0) return noTarget();
  const note = instances.length === 1 ? ONLY_TARGET : `this row has ${instances.length} nodes`;
  return { targets: instances.map(instanceSubject), note };
};

/** Returns the instances that the filter leaves below a service's row, if the filter unfolded that row. */
const filteredInstances = (state: AppState, service: string): readonly InstanceState[] => {
  if (state.ui.filter.text === '' || topFrame(state.ui).view !== 'tree') return [];
  const id = `service:${service}`;
  const rows = treeRowsOf(state);
  const serviceRow = rows.find((row) => row.id === id);
  // A row that the filter has unfolded cannot be folded.
  if (serviceRow === undefined || serviceRow.foldable) return [];
  return rows.flatMap((row) => (row.kind === 'instance' && parentOf(row.id) === id ? [row.instance] : []));
};

/** Chooses what to restart below a row: its worst instances, or the whole node if several of its services qualify. */
const resolveRestart = (state: AppState, ref: ResourceRef): ResolvedTarget => {
  const { cluster } = displayedData(state);
  if (ref.kind === 'instance') return instanceAt(cluster, ref) ? { targets: [ref] } : noTarget();
  if (ref.kind === 'node') {
    const worst = worstInstances([...cluster.instances.values()].filter(({ node }) => node === ref.node));
    if (worst.targets.length <= 1) return worst;
    // The first-boot view does not offer a restart of all services of a node.
    const isBootView = topFrame(state.ui).view === 'first-boot';
    return isBootView
      ? noTarget('this node has several services; choose one in the tree')
      : { targets: [ref] };
  }
  if (ref.kind !== 'service') return noTarget();
  const visibleInstances = filteredInstances(state, ref.service);
  if (visibleInstances.length > 1) return worstInstances(visibleInstances);
  if (visibleInstances.length === 1)
    return { targets: visibleInstances.map(instanceSubject), note: 'the only one that the filter shows' };
  const leader = loneLeader(ref.service, cluster);
  return leader
    ? { targets: [instanceSubject(leader)], note: LONE_LEADER_REASON }
    : worstInstances(instancesOf(cluster, ref.service));
};

/** Returns the first recommended action on one of the nodes. */
const nextRepairOn = (state: AppState, nodes: readonly NodeName[]): ActionRequest | undefined =>
  nextStepsOf(state)
    .flatMap(({ action, retry }) => action ?? retry ?? [])
    .find(({ target }) => nodes.includes(target.node));

/** Chooses what to run again: the selected step, or the step that is recommended next on the selected node. */
const resolveRerun = (state: AppState, ref: ResourceRef): ResolvedTarget => {
  if (ref.kind === 'step') return { targets: [ref] };
  const target = ref.kind === 'node' ? nextRepairOn(state, [ref.node])?.target : undefined;
  return target?.kind === 'step'
    ? { targets: [target], note: `the next step on ${target.node}` }
    : noTarget();
};

/** Chooses the row's node, or else the only node on which a bring-up would start something. */
const resolveBringUp = (state: AppState, ref: ResourceRef | undefined): ResolvedTarget => {
  if (ref?.kind === 'node') return { targets: [ref] };
  if (ref !== undefined && 'node' in ref)
    return { targets: [{ kind: 'node', node: ref.node }], note: `the node of ${targetShortName(ref)}` };
  const { units, conditions, connections } = displayedData(state).facts;
  const nodes = state.inventory.nodes.flatMap((node) => {
    // In rescue mode systemd does not answer, so the last snapshot is from before.
    if (isSystemdSilent(connections.get(node.name))) return [node.name];
    const snapshot = units.get(node.name);
    const prediction = snapshot && predictBringUp(state.topology, node, snapshot, conditions.get(node.name));
    return prediction?.starts.length ? [node.name] : [];
  });
  const [node] = nodes;
  if (node === undefined) return noTarget('no node has anything to bring up');
  if (nodes.length > 1) return noTarget(`${withNames(`${nodes.length} nodes need it`, nodes)}; choose one`);
  return { targets: [{ kind: 'node', node }], note: 'the only node that needs it' };
};

/** Returns the targets of a verb on the selected row. Marks are not considered. */
export const resolveTarget = (state: AppState, verb: Verb): ResolvedTarget => {
  const ref = parseResourceRef(selectedSubject(state));
  const nodes = selectedUnit(state)?.nodes;
  // A row of the units view covers only its own nodes, which may be fewer than those of the service.
  if (nodes !== undefined && ref?.kind === 'service') {
    const note = `this row has ${nodes.length} nodes`;
    const targets = nodes.map((node) => instanceSubject({ service: ref.service, node }));
    return verb === 'bring-up' ? noTarget(`${note}; choose one`) : { targets, note };
  }
  if (verb === 'bring-up') return resolveBringUp(state, ref);
  if (ref === undefined) return noTarget();
  const { requiredState } = verbs[verb];
  if (requiredState !== undefined) return resolveByCondition(state, ref, verb, requiredState);
  // A triggered one-shot unit, such as a timer's job, can be rerun without having failed, so it resolves as a restart.
  return verb === 'rerun' && !allTargetUnitsMatch(state, isTriggeredOneshot)
    ? resolveRerun(state, ref)
    : resolveRestart(state, ref);
};

/** True if a restart of the selected row has targets, and the unit of each passes the test. */
const allTargetUnitsMatch = (state: AppState, predicate: (unit: UnitFacts) => boolean): boolean => {
  const { targets } = resolveTarget(state, 'restart');
  const units = targets.map((target) => subjectUnit(displayedData(state).cluster, target));
  return units.length > 0 && units.every((unit) => unit !== undefined && predicate(unit));
};

/** Returns the node on which a shell would open, or why the selected row has none. */
export const resolveShellNode = (state: AppState): { readonly node: NodeName } | string => {
  const subject = selectedSubject(state);
  const unwatchedRow = subject === undefined ? selectedUnit(state) : undefined;
  if (unwatchedRow !== undefined)
    return unwatchedRow.nodes.length === 1
      ? { node: unwatchedRow.node }
      : 'unfold this row, and choose one node';
  if (subject === undefined) return 'nothing is selected';
  const { targets, note } = resolveTarget(state, 'restart');
  const target = targetOf(subject) ?? (targets.length === 1 ? targets[0] : undefined);
  if (target !== undefined) return { node: target.node };
  return targets.length > 1 ? `${note}; choose one` : 'choose a node, or what is on it';
};

/**
 * Returns the verb that the selected row needs. The first rule that applies wins:
 * 1. Marked rows: restart, which suits them all.
 * 2. An unwatched unit: start if it is inactive, else restart.
 * 3. A step or a triggered one-shot unit: rerun.
 * 4. A node: the verb of its next repair if that is for the node or a step, else restart.
 * 5. Frozen units: thaw.
 * 6. Units that are not all cleanly stopped: restart.
 * 7. Stopped units: bring-up if that is the next repair of their node and starts them all, else start.
 */
export const rowVerb = (state: AppState): Verb => {
  if (markedTargets(state).length > 0) return 'restart';
  const ref = parseResourceRef(selectedSubject(state));
  // For an unwatched unit, only its entry in the unit list is known.
  if (ref === undefined) return isInactive(selectedUnit(state)?.listed) ? 'start' : 'restart';
  if (ref.kind === 'step' || allTargetUnitsMatch(state, isTriggeredOneshot)) return 'rerun';
  const nodes = (ref.kind === 'node' ? [ref] : resolveTarget(state, 'restart').targets).map(
    ({ node }) => node,
  );
  const nextRepair = nextRepairOn(state, nodes);
  if (ref.kind === 'node')
    return nextRepair && nextRepair.target.kind !== 'instance' ? nextRepair.verb : 'restart';
  if (allTargetUnitsMatch(state, (unit) => isOffered('thaw', unit))) return 'thaw';
  const areCleanlyStopped = allTargetUnitsMatch(
    state,
    (unit) => isOffered('start', unit) && !isFailing(unit),
  );
  if (!areCleanlyStopped) return 'restart';
  if (nextRepair?.verb !== 'bring-up' || resolveTarget(state, 'bring-up').targets.length === 0)
    return 'start';
  const { starts } = runGuard(state.cluster, nextRepair).affected;
  return allTargetUnitsMatch(state, ({ unit }) => starts.includes(unit)) ? 'bring-up' : 'start';
};
