/** Checks properties of every wait goal, for any observations. */

import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { blockerOf } from '../../../src/commands/wait/conditions.ts';
import type { Sighting } from '../../../src/commands/wait/failure.ts';
import { isWholeBoot, type WaitGoal } from '../../../src/commands/wait/goal.ts';
import { createChangeFilter } from '../../../src/commands/wait/writers.ts';
import { bootProgress } from '../../../src/diagnose/first-boot/progress.ts';
import type { Cluster } from '../../../src/model/cluster.ts';
import { cases } from '../../helpers/cases.ts';
import { evaluate, healthy, ready, serviceGoal, type WaitStep } from '../../unit/commands/wait/goals.ts';
import { type History, histories, reported as toldWorlds } from '../../unit/diagnose/arbitrary.ts';
import { judged, type World } from '../../unit/diagnose/world.ts';

const goalsOf = (world: World): WaitGoal[] => [
  ready(world),
  healthy(world),
  ...world.topology.services.flatMap(({ name }) => {
    const nodes = world.inventory.nodes.flatMap((node) => (node.services.includes(name) ? node.name : []));
    return nodes.length === 0 ? [] : [{ ...serviceGoal(world, name), nodes }];
  }),
  ...world.topology.firstBoot.steps.map(({ name, unit }) => ({
    ...ready(world),
    only: { name, unit },
    needsQuorum: false,
  })),
];

/** A failure is final only if a later snapshot shows it again, which random snapshots never do. */
const withLastRepeated = ({ world, batches }: History): History => {
  const again = (batches.at(-1) ?? []).flatMap((one) =>
    one.kind === 'units' ? [{ ...one, snapshot: { ...one.snapshot, atMs: one.snapshot.atMs + 2000 } }] : [],
  );
  return { world, batches: [...batches, again] };
};

/** Evaluates every goal on each state of every generated history and passes the result to `look`. */
const forEachStep = (
  look: (cluster: Cluster, goal: WaitGoal, step: WaitStep, index: number) => void,
): void => {
  fc.assert(
    fc.property(histories, (history) => {
      const moments = toldWorlds(withLastRepeated(history), judged).map((world) => judged(world));
      for (const goal of goalsOf(history.world)) {
        let memory: Sighting | undefined;
        for (const [index, cluster] of moments.entries()) {
          const step = evaluate(cluster, goal, memory);
          memory = step.memory;
          look(cluster, goal, step, index);
        }
      }
    }),
    { numRuns: cases(30) },
  );
};

describe('a wait goal', () => {
  test('lists each unmet condition as missing', () => {
    forEachStep((_, __, { conditions, outcome }) => {
      expect(new Set(outcome.missing)).toEqual(new Set(conditions.filter(({ isMet }) => !isMet)));
    });
  });

  test('holds only if the verdicts of the cluster agree', () => {
    let held = 0;
    forEachStep((cluster, goal, { outcome }) => {
      if (outcome.kind !== 'holds') return;
      held += 1;
      if (goal.title === 'healthy') expect(cluster.verdict).toBe('ok');
      if (isWholeBoot(goal)) expect(bootProgress(cluster).phase).toBe('ready');
      if (goal.source !== 'health' || !goal.only) return;
      for (const node of goal.nodes) {
        const instance = cluster.instances.get(`${goal.only.name}@${node}`);
        expect(['ok', 'warning']).toContain(instance?.degradedBy ?? instance?.verdict);
      }
    });
    expect(held).toBeGreaterThan(0);
  });

  test('fails only for a unit that the newest snapshot shows as down, without a job or a next try', () => {
    let failed = 0;
    forEachStep((cluster, _, { outcome }, index) => {
      if (outcome.failure === undefined) return;
      failed += 1;
      expect(index).toBeGreaterThan(0);
      const { node, unit: name } = outcome.failure;
      const unit = cluster.facts.units.get(node)?.units.find((one) => one.unit === name);
      expect(['failed', 'inactive']).toContain(unit?.active);
      expect(unit?.job ?? 0).toBe(0);
      expect(unit?.sub).not.toContain('auto-restart');
    });
    expect(failed).toBeGreaterThan(0);
  });

  test('names what holds it up, and reports each change once', () => {
    let named = 0;
    forEachStep((cluster, goal, { conditions, outcome }) => {
      const changesIn = createChangeFilter();
      changesIn(conditions);
      expect(changesIn(conditions)).toEqual([]);
      if (outcome.kind === 'holds') return;
      const holder = blockerOf(cluster, goal, outcome.missing);
      expect(holder?.name).not.toBe('');
      if (holder !== undefined) named += 1;
    });
    expect(named).toBeGreaterThan(0);
  });
});
