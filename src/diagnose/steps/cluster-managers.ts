/**
 * Keeps the repair steps away from services that a cluster manager such as Pacemaker starts and stops. Starting such a
 * unit by hand could run it twice, so those steps are replaced by a manual one that points to the manager. Pure.
 */

import type { Cluster } from '../../model/cluster.ts';
import { MANAGERS, managerOn } from '../../model/cluster-managers.ts';
import type { NodeName } from '../../model/inventory.ts';
import { subjectUnit } from '../../model/lookup.ts';
import type { ManagerName, UnitFacts } from '../../model/observation.ts';
import { serviceAt } from '../../model/topology/shared-unit-names.ts';
import { isDisabled } from '../../model/unit-state.ts';
import type { Proposal } from './proposal.ts';

/** `isGuess` means that the only evidence is a disabled unit on a node that runs the manager. */
type UnitManager = { readonly manager: ManagerName; readonly isGuess: boolean };

/** The cluster manager that starts and stops a unit; usually undefined. */
export const clusterManagerOf = (
  cluster: Cluster,
  node: NodeName,
  unit: UnitFacts,
): UnitManager | undefined => {
  const service = serviceAt(cluster, node, unit.unit);
  const knownManager = unit.manager ?? cluster.services.get(service?.name ?? '')?.placed?.manager;
  const isNotStartedBySystemd = isDisabled(unit) && unit.triggers === undefined;
  const manager =
    knownManager ?? (isNotStartedBySystemd ? managerOn(cluster.facts.units.get(node)) : undefined);
  return manager && { manager, isGuess: knownManager === undefined };
};

/** Replaces all starts of each managed service with one manual step. */
export const deferToClusterManagers = (
  cluster: Cluster,
  proposals: readonly Proposal[],
): readonly Proposal[] => {
  const steps = new Map<string, Proposal>();
  for (const proposal of proposals) {
    const { action, expectedMs: _, ...withoutAction } = proposal;
    const target = action?.verb === 'restart' || action?.verb === 'rerun' ? action.target : undefined;
    const unit = target && subjectUnit(cluster, target);
    const unitManager = unit && clusterManagerOf(cluster, target.node, unit);
    if (unitManager === undefined || target?.kind !== 'instance') {
      // Any unique key keeps the step as it is, and in its place.
      steps.set(`${steps.size}`, proposal);
      continue;
    }
    const { manager, isGuess } = unitManager;
    const id = `manager ${target.service}`;
    const { nodes = [], restoredInstances = [] } = steps.get(id) ?? {};
    steps.set(id, {
      ...withoutAction,
      id,
      manualTarget: target,
      message: `ask ${manager} about ${target.service} (${MANAGERS[manager].status})`,
      why: `${manager} ${isGuess ? 'may place' : 'places'} it: a start from here may run it twice`,
      lastResort: false,
      nodes: [...nodes, ...proposal.nodes],
      restoredInstances: [...restoredInstances, ...proposal.restoredInstances],
    });
  }
  return [...steps.values()];
};
