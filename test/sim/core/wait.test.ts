/**
 * Property tests of every goal of `plasmatop wait`, on random histories of observations. The counters ensure that some
 * generated cases have reached each assertion.
 */

import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { blockerOf } from '../../../src/commands/wait/conditions.ts';
import type { Sighting } from '../../../src/commands/wait/failure.ts';
import { isWholeBoot, type WaitGoal } from '../../../src/commands/wait/goal.ts';
import { createChangeFilter } from '../../../src/commands/wait/writers.ts';
import { bootProgress } from '../../../src/diagnose/first-boot/progress.ts';
import type { Cluster } from '../../../src/model/cluster.ts';
import { hasNoFault } from '../../../src/model/health-conditions.ts';
import { caseCount } from '../../helpers/cases.ts';
import {
  evaluate,
  type GoalEvaluation,
  healthyGoal,
  readyGoal,
  serviceGoal,
} from '../../unit/commands/wait/goals.ts';
import {
  arbitraryHistories,
  type History,
  replayHistory as worldsAfterEachBatch,
} from '../../unit/diagnose/arbitrary.ts';
import { evaluateWorld, type World } from '../../unit/diagnose/world.ts';

const goalsOf = (world: World): WaitGoal[] => [
  readyGoal(world),
  healthyGoal(world),
  ...world.topology.services.flatMap(({ name }) => {
    const nodes = world.inventory.nodes.flatMap((node) => (node.services.includes(name) ? node.name : []));
    return nodes.length === 0 ? [] : [{ ...serviceGoal(world, name), nodes }];
  }),
  ...world.topology.firstBoot.steps.map(({ name, unit }) => ({
    ...readyGoal(world),
    only: { name, unit },
    needsQuorum: false,
  })),
];

/** A failure is final only if a later snapshot shows it again, which random snapshots never do. */
const withLastRepeated = ({ world, batches }: History): History => {
  const repeated = (batches.at(-1) ?? []).flatMap((one) =>
    one.kind === 'units' ? [{ ...one, snapshot: { ...one.snapshot, atMs: one.snapshot.atMs + 2000 } }] : [],
  );
  return { world, batches: [...batches, repeated] };
};

/** Evaluates every goal on each state of every generated history and passes the result to `check`. */
const forEachEvaluation = async (
  check: (cluster: Cluster, goal: WaitGoal, step: GoalEvaluation, index: number) => void,
): Promise<void> => {
  await fc.assert(
    fc.property(arbitraryHistories, (history) => {
      const moments = worldsAfterEachBatch(withLastRepeated(history), evaluateWorld).map((world) =>
        evaluateWorld(world),
      );
      for (const goal of goalsOf(history.world)) {
        let memory: Sighting | undefined;
        for (const [index, cluster] of moments.entries()) {
          const step = evaluate(cluster, goal, memory);
          memory = step.memory;
          check(cluster, goal, step, index);
        }
      }
    }),
    { numRuns: caseCount(30) },
  );
};

describe('a wait goal', () => {
  test('a wait goal lists each unmet condition as missing', async () => {
    await forEachEvaluation((_, __, { conditions, outcome }) => {
      expect(new Set(outcome.missing)).toEqual(new Set(conditions.filter(({ isMet }) => !isMet)));
    });
  });

  test('whenever a wait goal is met, the cluster or the instances named in the goal are healthy or ready', async () => {
    let heldCount = 0;
    await forEachEvaluation((cluster, goal, { outcome }) => {
      if (outcome.kind !== 'met') return;
      heldCount += 1;
      if (goal.title === 'healthy') expect(cluster.verdict).toBe('ok');
      if (isWholeBoot(goal)) expect(bootProgress(cluster).phase).toBe('ready');
      if (goal.source !== 'health' || !goal.only) return;
      for (const node of goal.nodes) {
        const instance = cluster.instances.get(`${goal.only.name}@${node}`);
        expect(instance && hasNoFault(instance)).toBe(true);
      }
    });
    expect(heldCount).toBeGreaterThan(0);
  });

  test('whenever a wait goal fails, the reported unit is down in the newest snapshot, with no job or automatic restart pending', async () => {
    let failedCount = 0;
    await forEachEvaluation((cluster, _, { outcome }, index) => {
      if (outcome.failure === undefined) return;
      failedCount += 1;
      expect(index).toBeGreaterThan(0);
      const { node, unit: name } = outcome.failure;
      const unit = cluster.facts.units.get(node)?.units.find((one) => one.unit === name);
      expect(['failed', 'inactive']).toContain(unit?.active);
      expect(unit?.job ?? 0).toBe(0);
      expect(unit?.sub).not.toContain('auto-restart');
    });
    expect(failedCount).toBeGreaterThan(0);
  });

  test('the blocker of an unmet wait goal has a name, and evaluating the same conditions twice reports no change', async () => {
    let blockerCount = 0;
    await forEachEvaluation((cluster, goal, { conditions, outcome }) => {
      const changesIn = createChangeFilter();
      changesIn(conditions);
      expect(changesIn(conditions)).toEqual([]);
      if (outcome.kind === 'met') return;
      const blocker = blockerOf(cluster, goal, outcome.missing);
      expect(blocker?.name).not.toBe('');
      if (blocker !== undefined) blockerCount += 1;
    });
    expect(blockerCount).toBeGreaterThan(0);
  });
});
