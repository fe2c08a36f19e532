/** Checks facts and verdicts when observations of several nodes arrive in any order, late, twice or not at all. */
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import type { Observation } from '../../../src/model/observation.ts';
import { reduce } from '../../../src/state/reduce.ts';
import type { AppState } from '../../../src/state/state.ts';
import { createAppStore } from '../../../src/state/store.ts';
import { caseCount } from '../../helpers/cases.ts';
import { arbitraryHistories, type History, replayHistory } from '../../unit/diagnose/arbitrary.ts';
import { evaluateWorld, withObservations } from '../../unit/diagnose/world.ts';

/** The node of an observation. Observations of one node arrive in the order in which they were made. */
const nodeOf = (observation: Observation): string =>
  observation.kind === 'probe'
    ? observation.check.slice(observation.check.indexOf('@') + 1, observation.check.indexOf('#'))
    : observation.node;

/** Interleaves the nodes' observations in the order of the random `picks`, and keeps the order within each node. */
const interleave = (
  observations: readonly Observation[],
  picks: Iterator<number>,
): readonly Observation[] => {
  const queues = [...Map.groupBy(observations, nodeOf).values()].map((queue) => [...queue]);
  const merged: Observation[] = [];
  while (merged.length < observations.length) {
    const left = queues.filter((queue) => queue.length > 0);
    const next = left[(picks.next().value ?? 0) % left.length]?.shift();
    if (next !== undefined) merged.push(next);
  }
  return merged;
};

/** Splits the observations into batches of any sizes. */
const splitIntoBatches = (
  observations: readonly Observation[],
  sizes: Iterator<number>,
): readonly (readonly Observation[])[] => {
  const rest = [...observations];
  const batches: Observation[][] = [];
  while (rest.length > 0) batches.push(rest.splice(0, 1 + ((sizes.next().value ?? 0) % 20)));
  return batches;
};

const initialState = ({ world: { topology, inventory, options, nowMs } }: History): AppState =>
  createAppStore({
    topology,
    inventory,
    options,
    mode: { readOnly: false, source: 'live' },
    nowMs,
    timeZone: 0,
  }).getState();

const randomNumbers = (): fc.Arbitrary<Iterator<number, undefined>> =>
  fc.iterator(fc.nat(), { minLength: Infinity });

describe('observations of several nodes', () => {
  test('observations of several nodes give the same facts and verdicts in any order between the nodes and in any batches', async () => {
    await fc.assert(
      fc.property(arbitraryHistories, randomNumbers(), randomNumbers(), (history, picks, sizes) => {
        const observations = history.batches.flat();
        const endMs = history.world.nowMs + 2000 * history.batches.length;
        const world = { ...history.world, nowMs: endMs };
        const inOrder = withObservations(world, observations);
        const reordered = splitIntoBatches(interleave(observations, picks), sizes).reduce(
          (now, batch) => withObservations(now, batch),
          world,
        );
        expect(reordered.facts).toEqual(inOrder.facts);
        expect(evaluateWorld(reordered)).toEqual(evaluateWorld(inOrder));
      }),
      { numRuns: caseCount(60) },
    );
  });

  test('when observations are reordered, lost or repeated, the facts reflect the last observation received', async () => {
    await fc.assert(
      fc.property(arbitraryHistories, randomNumbers(), (history, random) => {
        const observations = history.batches.flat().flatMap((observation) => {
          // One in eight observations is lost, and one in eight is duplicated.
          const roll = (random.next().value ?? 0) % 8;
          return roll === 0 ? [] : roll === 1 ? [observation, observation] : [observation];
        });
        const shuffled = observations
          .map((observation) => [random.next().value ?? 0, observation] as const)
          .toSorted(([left], [right]) => left - right)
          .map(([, observation]) => observation);
        let state = initialState(history);
        let nowMs = history.world.nowMs;
        for (const batch of splitIntoBatches(shuffled, random)) {
          nowMs += 500;
          const before = state;
          state = reduce(state, { kind: 'observed', observations: batch, nowMs }).state;
          const seqs = state.events.map(({ seq }) => seq);
          expect(seqs).toEqual([...seqs].sort((left, right) => right - left));
          expect(new Set(seqs).size).toBe(seqs.length);
          expect(state.cluster.instances.size).toBe(before.cluster.instances.size);
          expect(state.ui).toBe(before.ui);
        }
        for (const [check, { last }] of state.facts.checks) {
          const lastReceived = shuffled.findLast(
            (observation) => observation.kind === 'probe' && observation.check === check,
          );
          expect(last?.ok).toBe(lastReceived?.kind === 'probe' ? lastReceived.result.ok : undefined);
        }
        for (const [node, snapshot] of state.facts.units) {
          const lastReceived = shuffled.findLast(
            (observation) => observation.kind === 'units' && observation.node === node,
          );
          const units = lastReceived?.kind === 'units' ? lastReceived.snapshot.units : [];
          expect(snapshot.units.map(({ active }) => active)).toEqual(units.map(({ active }) => active));
        }
      }),
      { numRuns: caseCount(60) },
    );
  });

  test('no verdict changes when an ssh state or a snapshot is reported twice', async () => {
    await fc.assert(
      fc.property(arbitraryHistories, (history) => {
        const last = replayHistory(history, evaluateWorld).at(-1);
        if (last === undefined) throw new Error('empty history');
        const connections = (history.batches.at(-1) ?? []).filter(
          ({ kind }) => kind === 'connection' || kind === 'units',
        );
        const again = withObservations({ ...last, previous: evaluateWorld(last) }, connections);
        const before = evaluateWorld(last);
        const after = evaluateWorld(again);
        expect([...after.instances.values()].map(({ id, verdict }) => [id, verdict])).toEqual(
          [...before.instances.values()].map(({ id, verdict }) => [id, verdict]),
        );
        expect(after.verdict).toBe(before.verdict);
      }),
      { numRuns: caseCount(60) },
    );
  });
});
