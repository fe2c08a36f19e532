/**
 * Selects the steps of the automatic fix, which runs the recommended repair steps after one confirmation. This file
 * decides which steps it runs, why it leaves out the others, and which causes remain afterwards. Pure.
 */

import type { NextStep } from '../../diagnose/steps/proposal.ts';
import type { ActionRequest, Plan } from '../../model/action.ts';
import { actionName, targetName, unitLabel } from '../../model/actions/action-name.ts';
import type { Cluster } from '../../model/cluster.ts';
import { type Finding, subjectName } from '../../model/finding.ts';
import { maintenanceFor, maintenanceOnUnit } from '../../model/maintenance-windows.ts';
import { changesOfKind, type PlannedChange } from '../../model/planned-change.ts';
import type { RolloutPlan } from '../../model/rollout.ts';
import { ownerOfUnit, serviceByUnit } from '../../model/topology/graph.ts';
import { topologyAt } from '../../model/topology/shared-unit-names.ts';
import { hazardsOf } from './hazards.ts';
import { actionsFor, plannedSteps, runGuard } from './steps.ts';

/** Returns the repair steps that have an action to run. Last resorts are only guesses, and are left out. */
export const fixCandidateSteps = (cluster: Cluster): readonly NextStep[] =>
  plannedSteps(cluster).filter((step) => !step.lastResort && actionsFor(cluster, step).length > 0);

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
    : plan.hazards?.[0];

/** `whyUnproved` for an action that has no plan yet. */
export const whyUnprovedNow = (cluster: Cluster, action: ActionRequest): string | undefined => {
  const { changeSet } = runGuard(cluster, action);
  return whyUnproved(cluster, { changes: changeSet.changes, hazards: hazardsOf(changeSet) });
};

/** Returns true if the fix has a step to run, or else why its first step is left out; undefined without any step. */
export const hasProvedStep = (cluster: Cluster): true | string | undefined => {
  let firstReason: string | undefined;
  for (const action of fixCandidateSteps(cluster).flatMap((step) => actionsFor(cluster, step))) {
    const reason = whyUnprovedNow(cluster, action);
    if (reason === undefined) return true;
    firstReason ??= `${actionName(action)} needs your decision: ${reason}`;
  }
  const refusedStep = plannedSteps(cluster).find(({ isRefused }) => isRefused);
  return firstReason ?? (refusedStep && `${refusedStep.message} needs your decision: ${refusedStep.why}`);
};

/** The next steps that the guard has refused, and the last resorts, each with the reason why the fix omits it. */
export const stepsOmittedFromFix = (cluster: Cluster): RolloutPlan['leftOut'] => {
  const considered = new Set(fixCandidateSteps(cluster));
  return plannedSteps(cluster).flatMap((step) => {
    const target = step.isRefused ? step.manualTarget : (step.action ?? step.retry)?.target;
    if (target === undefined || considered.has(step)) return [];
    return { target, why: step.isRefused ? step.why : 'a restart is not certain to help' };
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
