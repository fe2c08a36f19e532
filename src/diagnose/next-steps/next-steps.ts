/** Collects what the rules propose to do about their causes, and adds the bring-up of each node that needs one. */

import { unitLabel } from '../../model/actions/action-name.ts';
import type { RootCause } from '../../model/cause.ts';
import type { Cluster } from '../../model/cluster.ts';
import type { ClusterNode, NodeName } from '../../model/inventory.ts';
import { instanceAt } from '../../model/lookup.ts';
import type { NodeUnits } from '../../model/observation.ts';
import { listNames } from '../../model/text/name-lists.ts';
import { expectedMs, serviceByUnit } from '../../model/topology/graph.ts';
import { topologyOn } from '../../model/topology/same-unit.ts';
import type { UnitName } from '../../model/topology.ts';
import { networkBehind } from '../causes/engine/network.ts';
import { ruleFor } from '../causes/rules.ts';
import { withUndo } from '../clues/undo.ts';
import { deadUnits } from '../health/units-to-start.ts';
import { withObstacles } from './obstacles.ts';
import { orderSteps } from './order.ts';
import { leftToManagers } from './placed.ts';
import { type NextStep, type Proposal, proposedUnit, startPlace } from './proposal.ts';
import { withSshFirst } from './ssh.ts';
import { awaitedMembers, waitingFirst } from './waiting.ts';

export const RUNNING = { active: 'active', sub: 'running', result: 'success', job: 0 } as const;

/** The snapshot as it will be when these units run. */
const withUp = (snapshot: NodeUnits, up: readonly UnitName[]): NodeUnits => ({
  ...snapshot,
  units: snapshot.units.map((unit) => (up.includes(unit.unit) ? { ...unit, ...RUNNING } : unit)),
});

/** Groups by node, and keeps the order. */
const byNode = <T extends { readonly nodes: readonly NodeName[] }>(
  all: readonly T[],
): ReadonlyMap<NodeName, readonly T[]> => {
  const pairs = all.flatMap((one) => one.nodes.map((node) => ({ node, one })));
  return new Map(
    [...Map.groupBy(pairs, ({ node }) => node)].map(([node, here]) => [node, here.map(({ one }) => one)]),
  );
};

/**
 * Steps for what is still down on a node once everything that failed there runs again. A start of the boot target
 * brings all of it back at once; a single stopped unit is started alone.
 */
const startsOn = (
  cluster: Cluster,
  node: ClusterNode,
  causes: readonly RootCause[],
  reruns: readonly Proposal[],
): readonly Proposal[] => {
  const { facts } = cluster;
  const snapshot = facts.units.get(node.name);
  const first = causes.find((cause) => ruleFor(cause).needsOnlyStart) ?? causes[0];
  if (snapshot === undefined || first === undefined) return [];
  const topology = topologyOn(cluster.topology, node);
  const up = reruns.flatMap((one) => proposedUnit(cluster, one) ?? []);
  const { starts } = deadUnits(topology, node, withUp(snapshot, up), facts.conditions.get(node.name));
  const singles = causes
    .filter((cause) => ruleFor(cause).start !== undefined)
    .flatMap((cause) =>
      cause.subjects.flatMap((subject) =>
        'node' in subject && subject.node === node.name
          ? (ruleFor(cause).start?.(cause, cluster, subject) ?? [])
          : [],
      ),
    );
  const alone = singles.map((one) => proposedUnit(cluster, one));
  if (starts.every((unit) => alone.includes(unit))) return withObstacles(cluster, singles);
  const bringUp: Proposal = {
    id: `bring-up ${node.name}`,
    cause: first.id,
    action: { verb: 'bring-up', target: { kind: 'node', node: node.name } },
    words: `bring up ${node.name}`,
    why: `starts ${listNames(starts.map(unitLabel))}`,
    lastResort: false,
    nodes: [node.name],
    expectedMs: expectedMs(topology, starts),
    place: Math.min(...starts.map((unit) => startPlace(cluster, unit, node.name))),
    brings: starts.flatMap((unit) => {
      const service = serviceByUnit(topology, unit)?.name;
      return (service && instanceAt(cluster, { service, node: node.name })) || [];
    }),
  };
  const others = withObstacles(cluster, singles).flatMap((one): Proposal[] => {
    // Without what it requires, a unit stays down whatever starts it.
    if (!singles.includes(one)) return [{ ...one, place: Math.min(one.place, bringUp.place - 0.01) }];
    return starts.includes(proposedUnit(cluster, one) ?? '') ? [] : [one];
  });
  return [bringUp, ...others];
};

/** Why some of the steps may not run in this order, by their ids. */
type Guard = (steps: readonly NextStep[]) => ReadonlyMap<string, string>;

/** A refused step is left to a person. That may change the order, so the guard is asked again. */
const guarded = (cluster: Cluster, proposals: readonly Proposal[], guard?: Guard): readonly NextStep[] => {
  const steps = orderSteps(cluster, proposals);
  const refused = guard?.(steps);
  if (refused === undefined || refused.size === 0) return steps;
  const rest = proposals.map((one): Proposal => {
    const why = refused.get(one.id);
    const { action, expectedMs: _, ...byHand } = one;
    return why === undefined || action === undefined
      ? one
      : { ...byHand, about: action.target, why, isRefused: true };
  });
  return guarded(cluster, rest, guard);
};

/**
 * The steps that would repair the present causes, in the order in which they help most. Empty if there are no causes, or
 * none that can be repaired. Pure: nothing is run. What is shown comes from `plannedSteps`, which has the guard.
 */
export const nextSteps = (cluster: Cluster, guard?: Guard): readonly NextStep[] => {
  const causes = cluster.causes.filter(({ isPlanned }) => !isPlanned);
  if (causes.length === 0 && cluster.causes.length > 0) return [];
  const direct = causes.flatMap((cause) => {
    const rule = ruleFor(cause);
    const steps = rule.steps?.(cause, cluster) ?? [];
    if (networkBehind(cause, cluster.causes, cluster) === undefined) return withUndo(cause, cluster, steps);
    // A restart does not mend the network, and may cost a vote.
    return rule.isOfGroup ? [] : steps.filter(({ lastResort }) => !lastResort);
  });
  const reruns = byNode(direct.filter(({ action }) => action?.verb === 'rerun'));
  const down = byNode(causes.filter((cause) => ruleFor(cause).hasUnitsDown));
  const starts = cluster.inventory.nodes.flatMap((node) =>
    startsOn(cluster, node, down.get(node.name) ?? [], reruns.get(node.name) ?? []),
  );
  const all = leftToManagers(cluster, [...direct, ...awaitedMembers(cluster), ...starts]);
  return all.length === 0 ? [] : guarded(cluster, withSshFirst(cluster, waitingFirst(cluster, all)), guard);
};
