/**
 * Selects the steps of the automatic fix, which runs the recommended repair steps after one confirmation. This file
 * decides which steps it runs, why it leaves out the others, and which causes remain afterwards. Pure.
 */

import type { NextStep } from '../../diagnose/steps/proposal.ts';
import type { ActionRequest, Plan } from '../../model/action.ts';
import { actionName, targetName, unitLabel } from '../../model/actions/action-name.ts';
import type { Cluster } from '../../model/cluster.ts';
import { type Finding, subjectName } from '../../model/finding.ts';
import type { NodeName } from '../../model/inventory.ts';
import { oncePerCluster } from '../../model/lookup.ts';
import { maintenanceFor, maintenanceOnUnit } from '../../model/maintenance-windows.ts';
import { changedUnits, changesOfKind, type PlannedChange } from '../../model/planned-change.ts';
import type { RolloutPlan } from '../../model/rollout.ts';
import { ownerOfUnit, requiredBy, serviceByUnit } from '../../model/topology/graph.ts';
import { topologyAt } from '../../model/topology/shared-unit-names.ts';
import type { UnitName } from '../../model/topology.ts';
import { heldByRetriedSteps } from './attempts.ts';
import { isStepFor, outageCauses, outageUnitsOn } from './fix-scope.ts';
import { hazardsOf } from './hazards.ts';
import { oneShotHazards, oneShotRuns, oneShotSafety } from './one-shots.ts';
import { startHazards } from './start-hazards.ts';
import { actionsFor, plannedSteps, runGuard } from './steps.ts';
import { undoneStops, undoneStopText } from './undone-stops.ts';

/** Returns the repair steps that have an action to run. Last resorts are only guesses, and are left out. */
const fixCandidateSteps = (cluster: Cluster): readonly NextStep[] =>
  plannedSteps(cluster).filter((step) => !step.lastResort && actionsFor(cluster, step).length > 0);

/** Returns the actions that the diagnosis recommends now, in order, whichever problem they are for. */
export const recommendedActions = (cluster: Cluster): readonly ActionRequest[] =>
  fixCandidateSteps(cluster).flatMap((step) => actionsFor(cluster, step));

/**
 * Returns the bring-up of the units on a node that are down because of `causes`. It omits the `excludedUnits`, the
 * one-shot units that are not safe to run, the units that were stopped on purpose, and all units that require one of
 * those or a step that keeps failing.
 */
export const limitedBringUp = (
  cluster: Cluster,
  causes: readonly Finding[],
  node: NodeName,
  excludedUnits: readonly UnitName[] = [],
): ActionRequest => {
  const bringUp: ActionRequest = { verb: 'bring-up', target: { kind: 'node', node } };
  const { changeSet, affected } = runGuard(cluster, bringUp);
  // A node in rescue mode comes back only as a whole.
  if (affected.units.length > 0) return bringUp;
  const unsafeUnits = changedUnits([
    ...oneShotRuns(changeSet).filter((run) => !oneShotSafety(changeSet, run).isSafe),
    ...undoneStops(cluster, changeSet.changes),
  ]);
  const omittedUnits = [...excludedUnits, ...unsafeUnits, ...heldByRetriedSteps(cluster, node)].flatMap(
    (unit) => [unit, ...requiredBy(changeSet.topology, unit)],
  );
  const onlyUnits = outageUnitsOn(cluster, causes, node).filter((unit) => !omittedUnits.includes(unit));
  return { ...bringUp, onlyUnits };
};

/** A restart of a failed service also reruns the steps that require it, whereas a start leaves them alone. */
const withoutRerunOfSteps = (cluster: Cluster, action: ActionRequest): ActionRequest => {
  if (action.verb !== 'rerun' || oneShotHazards(runGuard(cluster, action).changeSet).length === 0)
    return action;
  const start: ActionRequest = { ...action, verb: 'start' };
  const { refusals, changeSet } = runGuard(cluster, start);
  return refusals.length + oneShotHazards(changeSet).length === 0 ? start : action;
};

/** Whether the action starts a boot step, a job or a service whose start may do harm. */
export const hasUnsafeStart = (cluster: Cluster, action: ActionRequest): boolean => {
  if (action.verb === 'bring-up') return false;
  const { changeSet } = runGuard(cluster, withoutRerunOfSteps(cluster, action));
  return oneShotHazards(changeSet).length + startHazards(changeSet).length > 0;
};

/** Yields the recommended actions for the `causes` of the outage, in order. A bring-up is not limited to them yet. */
export const fixActions = (cluster: Cluster, causes = outageCauses(cluster)): Iterable<ActionRequest> =>
  fixCandidateSteps(cluster)
    .values()
    .filter((step) => isStepFor(causes, step))
    .flatMap((step) => actionsFor(cluster, step))
    .map((action) => withoutRerunOfSteps(cluster, action));

/** Whether the plan would start a unit that is down for maintenance. */
const undoesMaintenance = (cluster: Cluster, changes: readonly PlannedChange[]): boolean =>
  changesOfKind(changes, 'start').some(({ node, unit }) => {
    const service = serviceByUnit(cluster.topology, unit)?.name;
    return (
      maintenanceOnUnit(cluster, node, unit) ??
      (service && maintenanceFor(cluster, { kind: 'instance', service, node }))
    );
  });

/** Why the fix leaves an action to the operator although the guard allows it; undefined if it is proved safe. */
export const whyUnproved = (
  cluster: Cluster,
  plan: Pick<Plan, 'hazards'> & { readonly changes: readonly PlannedChange[] },
): string | undefined =>
  undoesMaintenance(cluster, plan.changes)
    ? 'it would start a unit that is down for maintenance'
    : (plan.hazards?.[0] ?? undoneStops(cluster, plan.changes).map(undoneStopText)[0]);

/** `whyUnproved` for an action that has no plan yet. */
export const whyUnprovedNow = (cluster: Cluster, action: ActionRequest): string | undefined => {
  const { changeSet } = runGuard(cluster, action);
  return whyUnproved(cluster, { changes: changeSet.changes, hazards: [...hazardsOf(changeSet).keys()] });
};

/** Returns true if the fix can run the action now, or else why it leaves it to the operator; undefined if it is moot. */
const mayFixRun = (
  cluster: Cluster,
  causes: readonly Finding[],
  action: ActionRequest,
): true | string | undefined => {
  if (action.verb !== 'bring-up') return whyUnprovedNow(cluster, action) ?? true;
  const bringUp = limitedBringUp(cluster, causes, action.target.node);
  const hasUnits = runGuard(cluster, bringUp).affected.starts.length > 0;
  return hasUnits ? (whyUnprovedNow(cluster, bringUp) ?? true) : whyUnprovedNow(cluster, action);
};

/** Returns true if the fix has a step to run, or else why its first step is left out; undefined without any step. */
export const hasProvedStep = oncePerCluster((cluster: Cluster): true | string | undefined => {
  const causes = outageCauses(cluster);
  let firstReason: string | undefined;
  for (const action of fixActions(cluster, causes)) {
    const result = mayFixRun(cluster, causes, action);
    if (result === true) return true;
    firstReason ??= result && `${actionName(action)} needs your decision: ${result}`;
  }
  const refusedStep = plannedSteps(cluster).find((step) => step.isRefused && isStepFor(causes, step));
  return firstReason ?? (refusedStep && `${refusedStep.message} needs your decision: ${refusedStep.why}`);
});

/** The steps for `causes` that the guard has refused, and the last resorts, each with the reason why the fix omits it. */
export const stepsOmittedFromFix = (
  cluster: Cluster,
  causes = outageCauses(cluster),
): RolloutPlan['leftOut'] => {
  const considered = new Set(fixCandidateSteps(cluster));
  return plannedSteps(cluster).flatMap((step) => {
    const target = step.isRefused ? step.manualTarget : (step.action ?? step.retry)?.target;
    if (target === undefined || considered.has(step) || !isStepFor(causes, step)) return [];
    if (step.action?.verb === 'undrain') return { target, why: 'only :undrain puts a drained server back' };
    const doubt = step.action?.verb === 'kill' ? 'a kill may lose work' : 'a restart is not certain to help';
    return { target, why: step.isRefused ? step.why : doubt };
  });
};

/** The causes that are still there when every step has worked: no step acts on one of their subjects. */
export const causesRemainingAfter = (cluster: Cluster, { steps }: RolloutPlan): readonly Finding[] => {
  const repairedSubjects = new Set(
    steps.flatMap(({ plan: { target, units, propagatesTo, starts } }) => [
      targetName(target),
      ...[...units, ...propagatesTo, ...starts].flatMap((unit) => {
        const owner = ownerOfUnit(topologyAt(cluster, target.node), unit)?.name ?? unitLabel(unit);
        return [owner, `${owner}@${target.node}`];
      }),
    ]),
  );
  return cluster.causes.filter(
    ({ verdict, subjects }) =>
      verdict !== 'starting' && !subjects.every((subject) => repairedSubjects.has(subjectName(subject))),
  );
};
