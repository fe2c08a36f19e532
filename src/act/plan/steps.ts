/**
 * Checks the proposed repair steps against the guard, which refuses actions that would do harm, such as losing a
 * quorum. A refused step stays in the list as a manual one, with the reason, and so does a step that has just failed.
 * The screen, `status` and the automatic fix all use this list. Pure.
 */

import { nextSteps, RUNNING_UNIT_STATE } from '../../diagnose/next-steps.ts';
import type { NextStep } from '../../diagnose/steps/proposal.ts';
import type { ActionRequest } from '../../model/action.ts';
import type { Cluster } from '../../model/cluster.ts';
import type { NodeName } from '../../model/inventory.ts';
import { subjectUnit } from '../../model/lookup.ts';
import { maintenanceFor, maintenanceOnUnit, maintenanceOwner } from '../../model/maintenance-windows.ts';
import type { UnitName } from '../../model/topology.ts';
import { hasFailed, isFailing, runsMainCommand } from '../../model/unit-state.ts';
import { withUnits } from './attempts.ts';
import { managedHazards } from './cluster-manager-hazards.ts';
import { withOutageFirst } from './fix-scope.ts';
import { projectAfterStarts, promotionHazards } from './hazards.ts';
import { guardedAction } from './plan.ts';
import { withFailedSteps } from './retries.ts';

/** Projects the cluster to the moment when the start attempts that run on the node have failed, like those before. */
export const projectBetweenRestarts = (cluster: Cluster, node: NodeName): Cluster =>
  withUnits(cluster, node, (unit) => isFailing(unit) && runsMainCommand(unit) && { sub: 'auto-restart' });

/** Projects the cluster to the moment when these units of the action's node are running. */
export const projectUnitsRunning = (
  cluster: Cluster,
  { verb, target }: ActionRequest,
  runningUnits: readonly UnitName[],
): Cluster => {
  if (runningUnits.length === 0) return cluster;
  const { facts } = withUnits(
    cluster,
    target.node,
    ({ unit }) => runningUnits.includes(unit) && { ...RUNNING_UNIT_STATE, activeEnterMs: undefined },
  );
  // Only a rerun checks the health of its requirements, and copying the instances of a large cluster is costly.
  if (verb !== 'rerun') return { ...cluster, facts };
  const instances = new Map(cluster.instances);
  for (const instance of instances.values()) {
    if (instance.node === target.node && runningUnits.includes(instance.unit?.unit ?? ''))
      instances.set(instance.id, { ...instance, verdict: 'ok' });
  }
  return { ...cluster, facts, instances };
};

/** Checks the action against the guard, without regard to other actions that are running. */
export const runGuard = (cluster: Cluster, action: ActionRequest) =>
  guardedAction({ ...action, cluster, sudo: cluster.facts.rights.get(action.target.node)?.by === 'sudo' });

/** The reason why the console will not run the action as a step; undefined if there is none. */
const objectionTo = ({ changeSet, refusals }: ReturnType<typeof runGuard>): string | undefined =>
  refusals[0] ?? managedHazards(changeSet)[0] ?? promotionHazards(changeSet)[0];

/** Returns a maintenance window that covers the action's target or one of its `units`, if there is one. */
const blockingMaintenance = (cluster: Cluster, { target }: ActionRequest, units: readonly UnitName[]) =>
  maintenanceFor(cluster, target) ??
  units.flatMap((unit) => maintenanceOnUnit(cluster, target.node, unit) ?? [])[0];

/**
 * The reasons for which steps would be refused, by step id. Each step is evaluated as if those before it had worked.
 */
const refusalsOf = (cluster: Cluster, steps: readonly NextStep[]): ReadonlyMap<string, string> => {
  const startedUnitsByNode = new Map<NodeName, readonly UnitName[]>();
  const refusalsById = new Map<string, string>();
  let projectedCluster = cluster;
  for (const { id, action } of steps) {
    if (action === undefined) continue;
    const startedEarlier = startedUnitsByNode.get(action.target.node) ?? [];
    // A rerun is refused while a start is under way, so in a crash loop the steps would change with each attempt.
    const clusterAtStep =
      action.verb === 'rerun'
        ? projectBetweenRestarts(projectedCluster, action.target.node)
        : projectedCluster;
    const guardResult = runGuard(projectUnitsRunning(clusterAtStep, action, startedEarlier), action);
    const { affected } = guardResult;
    const maintenance = blockingMaintenance(cluster, action, [...affected.units, ...affected.starts]);
    const refusal =
      maintenance === undefined ? objectionTo(guardResult) : `maintenance ${maintenanceOwner(maintenance)}`;
    if (refusal !== undefined) {
      refusalsById.set(id, refusal);
      continue;
    }
    startedUnitsByNode.set(action.target.node, [...startedEarlier, ...affected.units, ...affected.starts]);
    projectedCluster = projectAfterStarts(projectedCluster, { ...action, ...affected });
  }
  return refusalsById;
};

const planSteps = (cluster: Cluster): readonly NextStep[] => {
  const steps = nextSteps(cluster, (proposedSteps) => refusalsOf(cluster, proposedSteps));
  return withFailedSteps(cluster, withOutageFirst(cluster, steps), (step) => actionsFor(cluster, step));
};

const stepsCache = new WeakMap<Cluster, readonly NextStep[]>();

/** The next steps for the cluster, most helpful first. The result is cached for each evaluation. */
export const plannedSteps = (cluster: Cluster): readonly NextStep[] => {
  const steps = stepsCache.get(cluster) ?? planSteps(cluster);
  stepsCache.set(cluster, steps);
  return steps;
};

/**
 * The actions that the automatic fix runs for a step. A unit that systemd keeps restarting has only a manual step. The
 * fix reruns it all the same, because that does no harm and clears the start limit.
 */
export const actionsFor = (
  cluster: Cluster,
  { retry, action = retry, manualTarget, nodes }: NextStep,
): readonly ActionRequest[] => {
  // Only a person can tell whether the reason for a drain still holds.
  if (action !== undefined) return action.verb === 'undrain' ? [] : [action];
  if (manualTarget === undefined || manualTarget.kind === 'node') return [];
  return nodes.flatMap((node) => {
    const rerun: ActionRequest = { verb: 'rerun', target: { ...manualTarget, node } };
    const unit = subjectUnit(cluster, rerun.target);
    const isRetried =
      unit !== undefined && isFailing(unit) && !hasFailed(unit) && !maintenanceFor(cluster, rerun.target);
    return isRetried && objectionTo(runGuard(projectBetweenRestarts(cluster, node), rerun)) === undefined
      ? [rerun]
      : [];
  });
};
