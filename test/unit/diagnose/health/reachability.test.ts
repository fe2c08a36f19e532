/** Tests since when a node counts as unreachable, if its checks have different intervals. */

import { expect, it } from 'vitest';
import { responsivenessOf } from '../../../../src/diagnose/health/reachability.ts';
import type { CheckFacts } from '../../../../src/model/cluster.ts';
import { evaluateWorld, failingProbe, passingProbe, withObservations, worldWithNodes } from '../world.ts';

const schedule = { intervalMs: 2000, timeoutMs: 1500, fall: 2 };

/** The facts of one check of node01 after these results. */
const checkFactsAfter = (results: Parameters<typeof withObservations>[1]): CheckFacts => {
  const world = withObservations(worldWithNodes(1), results);
  evaluateWorld(world);
  const [facts] = world.facts.checks.values();
  if (facts === undefined) throw new Error('no check was seen');
  return facts;
};

it('a node is unreachable since its first timeout, not since an earlier refused connection', () => {
  const [target] = worldWithNodes(1).targets;
  if (target === undefined) throw new Error('no check');
  const probe = (result: ReturnType<typeof passingProbe>) =>
    ({ kind: 'probe', check: target.id, result }) as const;
  const refusedThenTimedOut = checkFactsAfter([
    probe(failingProbe(1000, 'refused')),
    probe(failingProbe(3000, 'refused')),
    probe(failingProbe(5000, 'timeout')),
    probe(failingProbe(7000, 'timeout')),
  ]);
  const passedCheck = checkFactsAfter([probe(passingProbe(target, 4000))]);
  const rarelyPolledCheck = {
    ...passedCheck,
    target: { ...target, spec: { ...target.spec, intervalMs: 60_000 } },
  };
  expect(responsivenessOf([refusedThenTimedOut], schedule)).toMatchObject({
    responds: false,
    unreachableSinceMs: 5000,
  });
  // The rarely polled check passed before the other one went silent.
  expect(responsivenessOf([refusedThenTimedOut, rarelyPolledCheck], schedule)).toMatchObject({
    responds: false,
  });
});
