/**
 * Keeps the repair steps away from services that a cluster manager such as Pacemaker starts and stops. Starting such a
 * unit by hand could run it twice, so those steps are replaced by a manual one that points to the manager. Pure.
 */

import type { Cluster } from '../../model/cluster.ts';
import type { NodeName } from '../../model/inventory.ts';
import { subjectUnit } from '../../model/lookup.ts';
import { MANAGERS, managerOn } from '../../model/managers.ts';
import type { ManagerName, UnitFacts } from '../../model/observation.ts';
import { serviceAt } from '../../model/topology/same-unit.ts';
import { isDisabled } from '../../model/unit.ts';
import type { Proposal } from './proposal.ts';

/** `isGuess` means that the only evidence is a disabled unit on a node that runs the manager. */
type Placer = { readonly manager: ManagerName; readonly isGuess: boolean };

/** The cluster manager that starts and stops a unit; usually undefined. */
export const placerOf = (cluster: Cluster, node: NodeName, unit: UnitFacts): Placer | undefined => {
  const service = serviceAt(cluster, node, unit.unit);
  const proved = unit.manager ?? cluster.services.get(service?.name ?? '')?.placed?.manager;
  const isNotStartedBySystemd = isDisabled(unit) && unit.triggers === undefined;
  const manager = proved ?? (isNotStartedBySystemd ? managerOn(cluster.facts.units.get(node)) : undefined);
  return manager && { manager, isGuess: proved === undefined };
};

/** Replaces all starts of each managed service with one manual step. */
export const leftToManagers = (cluster: Cluster, proposals: readonly Proposal[]): readonly Proposal[] => {
  const steps = new Map<string, Proposal>();
  for (const one of proposals) {
    const { action, expectedMs: _, ...withoutAction } = one;
    const target = action?.verb === 'restart' || action?.verb === 'rerun' ? action.target : undefined;
    const unit = target && subjectUnit(cluster, target);
    const placer = unit && placerOf(cluster, target.node, unit);
    if (placer === undefined || target?.kind !== 'instance') {
      steps.set(`${steps.size}`, one);
      continue;
    }
    const { manager, isGuess } = placer;
    const id = `manager ${target.service}`;
    const { nodes = [], brings = [] } = steps.get(id) ?? {};
    steps.set(id, {
      ...withoutAction,
      id,
      about: target,
      words: `ask ${manager} about ${target.service} (${MANAGERS[manager].status})`,
      why: `${manager} ${isGuess ? 'may place' : 'places'} it: a start from here may run it twice`,
      lastResort: false,
      nodes: [...nodes, ...one.nodes],
      brings: [...brings, ...one.brings],
    });
  }
  return [...steps.values()];
};
