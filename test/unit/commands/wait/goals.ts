/** Builds wait goals, and the snapshots to evaluate them on, for a cluster that runs every service on every node. */

import { conditionsOf, unmetOf } from '../../../../src/commands/wait/conditions.ts';
import { findFailure, type Sighting } from '../../../../src/commands/wait/failure.ts';
import type { WaitGoal } from '../../../../src/commands/wait/goal.ts';
import type { Cluster } from '../../../../src/model/cluster.ts';
import type { NodeUnits, UnitFacts } from '../../../../src/model/observation.ts';
import { watchedUnits } from '../../../../src/model/topology/graph.ts';
import {
  afterPolls,
  evaluateWorld,
  makeUnit,
  nodeName,
  type World,
  withObservations,
  worldWithNodes,
} from '../../diagnose/world.ts';

const JOIN = 'flaredb-cluster-join';

const namesOf = (world: Pick<World, 'inventory'>): string[] => world.inventory.nodes.map(({ name }) => name);
export const readyGoal = (world: Pick<World, 'inventory'>): WaitGoal => ({
  title: 'ready',
  source: 'boot',
  nodes: namesOf(world),
  needsQuorum: true,
});
export const healthyGoal = (world: World): WaitGoal => ({
  ...readyGoal(world),
  title: 'healthy',
  source: 'health',
});
export const serviceGoal = (world: World, name: string, node?: string): WaitGoal => ({
  title: name,
  source: 'health',
  nodes: node === undefined ? namesOf(world) : [node],
  only: { name, unit: `${name}.service` },
  needsQuorum: node === undefined,
});
export const joinGoal = (world: World, node?: string): WaitGoal => ({
  ...serviceGoal(world, JOIN, node),
  source: 'boot',
  needsQuorum: false,
});

/** Differences from an active unit, by the unit's name without suffix. */
export type Changes = Readonly<Record<string, Partial<UnitFacts>>>;

/** A systemd snapshot of a node on which every unit is active except for these changes. */
export const nodeSnapshotWith = (
  world: World,
  index: number,
  changes: Changes = {},
  more: Partial<NodeUnits> = {},
): NodeUnits => {
  const node = world.inventory.nodes[index];
  if (node === undefined) throw new Error(`no node ${index}`);
  const units = watchedUnits(world.topology, node).map((name) =>
    makeUnit(name, {
      inactiveExitMs: 500_000,
      activeEnterMs: 510_000,
      stateChangeMs: 510_000,
      ...changes[name.replace('.service', '')],
    }),
  );
  return { atMs: world.nowMs, monotonicMs: 1_000_000, bootId: 'b', systemState: 'running', units, ...more };
};

/** Takes a snapshot of every node now; `changes` apply to the last node. */
export const withAllSnapshots = (
  world: World,
  changes: Changes = {},
  more: Partial<NodeUnits> = {},
): World => {
  const last = world.inventory.nodes.length - 1;
  const next = withObservations(
    world,
    world.inventory.nodes.map(({ name }, index) => ({
      kind: 'units' as const,
      node: name,
      snapshot:
        index === last ? nodeSnapshotWith(world, index, changes, more) : nodeSnapshotWith(world, index),
    })),
  );
  return { ...next, previous: evaluateWorld(next) };
};

/** Three nodes with passing checks and complete systemd snapshots. */
export const healthyWorldWithSnapshots = (): World => withAllSnapshots(afterPolls(worldWithNodes(3), 3));

/** Takes snapshots one round later, so that they count as new. */
export const withNextSnapshots = (
  world: World,
  changes: Changes = {},
  more: Partial<NodeUnits> = {},
): World => withAllSnapshots(afterPolls(world, 1), changes, more);

/** Evaluates a goal for one state of the cluster. `memory` comes from the evaluation before. */
export const evaluate = (cluster: Cluster, goal: WaitGoal, memory?: Sighting) => {
  const conditions = conditionsOf(cluster, goal);
  const missing = unmetOf(conditions);
  const sighting = findFailure(cluster, goal, missing, memory);
  const failure = sighting?.isConfirmed ? sighting.failure : undefined;
  const kind = missing.length === 0 ? 'met' : failure ? 'failed' : 'not-yet';
  return { conditions, outcome: { kind, missing, failure }, memory: sighting };
};
export type GoalEvaluation = ReturnType<typeof evaluate>;

export const evaluateGoalIn = (world: World, goal: WaitGoal, memory?: Sighting): GoalEvaluation =>
  evaluate(evaluateWorld(world), goal, memory);

/** The outcome of the second of two snapshots that show the same. */
export const evaluateOverTwoSnapshots = (
  changes: Changes,
  goal: (world: World) => WaitGoal,
  more: Partial<NodeUnits> = {},
): GoalEvaluation => {
  const first = withNextSnapshots(healthyWorldWithSnapshots(), changes, more);
  const { memory, outcome } = evaluateGoalIn(first, goal(first));
  if (outcome.kind === 'failed') throw new Error('the goal failed after only one snapshot');
  const second = withNextSnapshots(first, changes, more);
  return evaluateGoalIn(second, goal(second), memory);
};

export const NODE3 = nodeName(3);
