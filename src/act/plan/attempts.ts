/**
 * Plans the rerun of a boot step that systemd keeps retrying. Such a unit alternates between an attempt and a pause. The
 * runner lets an attempt finish, so the rerun is always planned for the pause, and its plan is the same in both. Pure.
 */

import type { ActionRequest } from '../../model/action.ts';
import type { Cluster } from '../../model/cluster.ts';
import type { NodeName } from '../../model/inventory.ts';
import { subjectUnit, unitOn } from '../../model/lookup.ts';
import type { UnitFacts } from '../../model/observation.ts';
import { requiredBy } from '../../model/topology/graph.ts';
import { topologyAt } from '../../model/topology/shared-unit-names.ts';
import type { UnitName } from '../../model/topology.ts';
import { isInAutomaticAttempt, isInactive, isInRestartDelay } from '../../model/unit-state.ts';

/**
 * Returns a copy of the cluster in which some facts about the node's units are changed. `change` returns the fields to
 * replace in a unit, or false to keep it as it is. Verdicts are not recomputed.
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

/** Returns the unit of the boot step that the action reruns, if systemd is in the middle of its own attempt. */
export const attemptUnderWay = (cluster: Cluster, { verb, target }: ActionRequest): UnitFacts | undefined => {
  const unit = verb === 'rerun' && target.kind === 'step' ? subjectUnit(cluster, target) : undefined;
  return isInAutomaticAttempt(unit) ? unit : undefined;
};

/** Projects the cluster to the moment when that attempt has failed, which also cancels the jobs that wait for it. */
export const projectAfterAttempt = (cluster: Cluster, action: ActionRequest): Cluster => {
  const attempt = attemptUnderWay(cluster, action);
  if (attempt === undefined) return cluster;
  const { node } = action.target;
  const dependants = requiredBy(topologyAt(cluster, node), attempt.unit);
  return withUnits(cluster, node, (unit) =>
    unit.unit === attempt.unit
      ? { sub: 'auto-restart', job: 0 }
      : dependants.includes(unit.unit) && isInactive(unit) && { job: 0 },
  );
};

/** Returns the units on a node that cannot start, because they require a boot step that systemd is still retrying. */
export const heldByRetriedSteps = (cluster: Cluster, node: NodeName): readonly UnitName[] => {
  const topology = topologyAt(cluster, node);
  return topology.firstBoot.steps.flatMap((step) => {
    const unit = unitOn(cluster, node, step.unit);
    return isInRestartDelay(unit) || isInAutomaticAttempt(unit) ? requiredBy(topology, step.unit) : [];
  });
};
