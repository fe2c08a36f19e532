/**
 * Checks the proposed repair steps against the guard, which refuses actions that would do harm, such as losing a
 * quorum. A refused step stays in the list as a manual one, with the reason, and so does a step that has just failed. The
 * screen, `status` and the automatic fix all use this list. Pure.
 */

import { nextSteps, RUNNING } from '../../diagnose/next-steps.ts';
import type { NextStep } from '../../diagnose/steps/proposal.ts';
import type { ActionRequest } from '../../model/action.ts';
import type { Cluster } from '../../model/cluster.ts';
import type { NodeName } from '../../model/inventory.ts';
import { subjectUnit } from '../../model/lookup.ts';
import { maintenanceFor, maintenanceOnUnit, maintenanceOwner } from '../../model/maintenance.ts';
import type { UnitFacts } from '../../model/observation.ts';
import type { UnitName } from '../../model/topology.ts';
import { hasFailed, isFailing, runsMainCommand } from '../../model/unit.ts';
import { afterStarts, promotionHazards } from './hazards.ts';
import { managedHazards } from './managed.ts';
import { guardedAction } from './plan.ts';
import { withFailedSteps } from './retries.ts';

/**
 * Returns a copy of the cluster in which some facts about the node's units are changed. Verdicts are not recomputed.
 */
export const withUnits = (
  cluster: Cluster,
  node: NodeName,
  change: (unit: UnitFacts) => Partial<UnitFacts> | false,
): Cluster => {
  const snapshot = cluster.facts.units.get(node);
  if (snapshot === undefined) return cluster;
  const units = snapshot.units.map((unit) => ({ ...unit, ...change(unit) }));
  return {
    ...cluster,
    facts: { ...cluster.facts, units: new Map(cluster.facts.units).set(node, { ...snapshot, units }) },
  };
};

/** Projects the cluster to the moment when the start attempts that run on the node have failed, like those before. */
export const betweenTries = (cluster: Cluster, node: NodeName): Cluster =>
  withUnits(cluster, node, (unit) => isFailing(unit) && runsMainCommand(unit) && { sub: 'auto-restart' });

/** Projects the cluster to the moment when these units of the action's node are running. */
export const whenUp = (
  cluster: Cluster,
  { verb, target }: ActionRequest,
  up: readonly UnitName[],
): Cluster => {
  if (up.length === 0) return cluster;
  const { facts } = withUnits(cluster, target.node, ({ unit }) => up.includes(unit) && RUNNING);
  // Only a rerun checks the health of its requirements, and copying the instances of a large cluster is costly.
  if (verb !== 'rerun') return { ...cluster, facts };
  const instances = new Map(cluster.instances);
  for (const one of instances.values()) {
    if (one.node === target.node && up.includes(one.unit?.unit ?? ''))
      instances.set(one.id, { ...one, verdict: 'ok' });
  }
  return { ...cluster, facts, instances };
};

/** Asks the guard about the action, without regard to other actions that are running. */
export const askGuard = (cluster: Cluster, action: ActionRequest) =>
  guardedAction({ ...action, cluster, sudo: cluster.facts.rights.get(action.target.node)?.by === 'sudo' });

/** The reason why the console will not run the action as a step; undefined if there is none. */
const objectionTo = ({ changeSet, refusals }: ReturnType<typeof askGuard>): string | undefined =>
  refusals[0] ?? managedHazards(changeSet)[0] ?? promotionHazards(changeSet)[0];

/** The reasons for which steps would be refused, by step id. Each step is judged as if those before it had worked. */
const refusalsOf = (cluster: Cluster, steps: readonly NextStep[]): ReadonlyMap<string, string> => {
  const up = new Map<NodeName, readonly UnitName[]>();
  const refused = new Map<string, string>();
  let projected = cluster;
  for (const { id, action } of steps) {
    if (action === undefined) continue;
    const before = up.get(action.target.node) ?? [];
    // A rerun is refused while a start is under way, so in a crash loop the steps would change with each attempt.
    const now = action.verb === 'rerun' ? betweenTries(projected, action.target.node) : projected;
    const guarded = askGuard(whenUp(now, action, before), action);
    const { affected } = guarded;
    const maintenance =
      maintenanceFor(cluster, action.target) ??
      [...affected.units, ...affected.starts].flatMap(
        (unit) => maintenanceOnUnit(cluster, action.target.node, unit) ?? [],
      )[0];
    const refusal =
      maintenance === undefined ? objectionTo(guarded) : `maintenance ${maintenanceOwner(maintenance)}`;
    if (refusal !== undefined) {
      refused.set(id, refusal);
      continue;
    }
    up.set(action.target.node, [...before, ...affected.units, ...affected.starts]);
    projected = afterStarts(projected, { ...action, ...affected });
  }
  return refused;
};

const planSteps = (cluster: Cluster): readonly NextStep[] => {
  const steps = nextSteps(cluster, (all) => refusalsOf(cluster, all));
  return withFailedSteps(cluster, steps, (step) => actionsFor(cluster, step));
};

const stepsCache = new WeakMap<Cluster, readonly NextStep[]>();

/** The next steps for the cluster, most helpful first. The result is cached for each judgement. */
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
  { retry, action = retry, about, nodes }: NextStep,
): readonly ActionRequest[] => {
  if (action !== undefined) return [action];
  if (about?.kind !== 'instance') return [];
  return nodes.flatMap((node) => {
    const rerun: ActionRequest = { verb: 'rerun', target: { ...about, node } };
    const unit = subjectUnit(cluster, rerun.target);
    const isRetried =
      unit !== undefined && isFailing(unit) && !hasFailed(unit) && !maintenanceFor(cluster, rerun.target);
    return isRetried && objectionTo(askGuard(betweenTries(cluster, node), rerun)) === undefined
      ? [rerun]
      : [];
  });
};
