/**
 * Divides the steps of a fix into stages, which its confirmation shows and its run follows. Members of one group that are
 * down share a stage: each may be ready only when the others are there. Pure.
 */

import type { Plan } from '../../model/action.ts';
import { verbs } from '../../model/actions/verbs.ts';
import type { Cluster } from '../../model/cluster.ts';
import { unitOn } from '../../model/lookup.ts';
import { serviceByUnit } from '../../model/topology/graph.ts';
import { topologyAt } from '../../model/topology/same-unit.ts';
import type { ServiceName } from '../../model/topology.ts';
import { isUp } from '../../model/unit.ts';
import { peerPortOf } from '../plan/probable-group.ts';

/** It stops nothing that runs, so it has nothing to lose. */
export const isHarmless = (cluster: Cluster, { verb, target, units, takesAlong }: Plan): boolean =>
  !verbs[verb].interrupts ||
  ![...units, ...takesAlong].some((unit) => isUp(unitOn(cluster, target.node, unit)));

/** The known and the probable groups of which the plan brings back a member. */
const groupsOf = (cluster: Cluster, { target, units, starts }: Plan): readonly ServiceName[] =>
  [...units, ...starts].flatMap((unit) => {
    const service = serviceByUnit(topologyAt(cluster, target.node), unit);
    return service && (service.quorum ?? peerPortOf(service)) !== undefined ? service.name : [];
  });

/** Keeps the order of the plans, except that a member moves up to its group, with what comes before it on its node. */
export const stagesOf = (cluster: Cluster, plans: readonly Plan[]): readonly (readonly Plan[])[] => {
  const groups = new Map(
    plans.map((plan) => [plan, isHarmless(cluster, plan) ? groupsOf(cluster, plan) : []]),
  );
  let stages: Plan[][] = [];
  for (const plan of plans) {
    const isHere = ({ target }: Plan): boolean => target.node === plan.target.node;
    const isPeer = (other: Plan): boolean =>
      !isHere(other) && groups.get(other)?.some((name) => groups.get(plan)?.includes(name)) === true;
    const at = stages.findIndex((stage) => stage.some(isPeer));
    const moved = stages.slice(at + 1).flatMap((stage) => stage.filter(isHere));
    if (at < 0 || !moved.every((one) => isHarmless(cluster, one))) {
      stages.push([plan]);
      continue;
    }
    stages = stages
      .map((stage, index) =>
        index === at ? [...stage, ...moved, plan] : stage.filter((one) => !moved.includes(one)),
      )
      .filter((stage) => stage.length > 0);
  }
  // Every node begins its first step before any begins its second.
  return stages.map((stage) => {
    const chains = [...Map.groupBy(stage, ({ target }) => target.node).values()];
    return stage.flatMap((_, turn) => chains.flatMap((chain) => chain[turn] ?? []));
  });
};

/** The documented time of a stage, ms: that of the node with most to do. */
export const stageMs = (stage: readonly Plan[]): number =>
  Math.max(
    ...[...Map.groupBy(stage, ({ target }) => target.node).values()].map((chain) =>
      chain.reduce((sum, { expectedMs }) => sum + expectedMs, 0),
    ),
  );
