/** Checks facts and verdicts when observations of several nodes arrive in any order, late, twice or not at all. */
import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import type { Observation } from '../../../src/model/observation.ts';
import { reduce } from '../../../src/state/reduce.ts';
import type { AppState } from '../../../src/state/state.ts';
import { createAppStore } from '../../../src/state/store.ts';
import { cases } from '../../helpers/cases.ts';
import { type History, histories, reported } from '../../unit/diagnose/arbitrary.ts';
import { judged, seen } from '../../unit/diagnose/world.ts';

/** The node of an observation. Observations of one node arrive in the order in which they were made. */
const nodeOf = (one: Observation): string =>
  one.kind === 'probe' ? one.check.slice(one.check.indexOf('@') + 1, one.check.indexOf('#')) : one.node;

/** Mixes the nodes as `deal` says, and keeps the order of each node's observations. */
const interleaved = (all: readonly Observation[], deal: Iterator<number>): readonly Observation[] => {
  const queues = [...Map.groupBy(all, nodeOf).values()].map((queue) => [...queue]);
  const dealt: Observation[] = [];
  while (dealt.length < all.length) {
    const left = queues.filter((queue) => queue.length > 0);
    const next = left[(deal.next().value ?? 0) % left.length]?.shift();
    if (next !== undefined) dealt.push(next);
  }
  return dealt;
};

/** Splits the observations into batches of any sizes. */
const cut = (all: readonly Observation[], sizes: Iterator<number>): readonly (readonly Observation[])[] => {
  const rest = [...all];
  const batches: Observation[][] = [];
  while (rest.length > 0) batches.push(rest.splice(0, 1 + ((sizes.next().value ?? 0) % 20)));
  return batches;
};

const storeOf = ({ world: { topology, inventory, options, nowMs } }: History): AppState =>
  createAppStore({
    topology,
    inventory,
    options,
    mode: { readOnly: false, source: 'live' },
    nowMs,
    timeZone: 0,
  }).getState();

const numbers = (): fc.Arbitrary<fc.Stream<number>> => fc.infiniteStream(fc.nat());

describe('observations of several nodes', () => {
  test('give the same facts and verdicts in any order between the nodes and in any batches', () => {
    fc.assert(
      fc.property(histories, numbers(), numbers(), (history, deal, sizes) => {
        const all = history.batches.flat();
        const endMs = history.world.nowMs + 2000 * history.batches.length;
        const world = { ...history.world, nowMs: endMs };
        const straight = seen(world, all);
        const dealt = cut(interleaved(all, deal), sizes).reduce((now, batch) => seen(now, batch), world);
        expect(dealt.facts).toEqual(straight.facts);
        expect(judged(dealt)).toEqual(judged(straight));
      }),
      { numRuns: cases(60) },
    );
  });

  test('are accepted in any order, with losses and repeats, and the last one received counts', () => {
    fc.assert(
      fc.property(histories, numbers(), (history, random) => {
        const all = history.batches.flat().flatMap((one) => {
          const fate = (random.next().value ?? 0) % 8;
          return fate === 0 ? [] : fate === 1 ? [one, one] : [one];
        });
        const shuffled = all
          .map((one) => [random.next().value ?? 0, one] as const)
          .toSorted(([left], [right]) => left - right)
          .map(([, one]) => one);
        let state = storeOf(history);
        let nowMs = history.world.nowMs;
        for (const batch of cut(shuffled, random)) {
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
          const said = shuffled.findLast((one) => one.kind === 'probe' && one.check === check);
          expect(last?.ok).toBe(said?.kind === 'probe' ? said.result.ok : undefined);
        }
        for (const [node, snapshot] of state.facts.units) {
          const said = shuffled.findLast((one) => one.kind === 'units' && one.node === node);
          const units = said?.kind === 'units' ? said.snapshot.units : [];
          expect(snapshot.units.map(({ active }) => active)).toEqual(units.map(({ active }) => active));
        }
      }),
      { numRuns: cases(60) },
    );
  });

  test('change no verdict when a link or a snapshot is reported twice', () => {
    fc.assert(
      fc.property(histories, (history) => {
        const last = reported(history, judged).at(-1);
        if (last === undefined) throw new Error('empty history');
        const connections = (history.batches.at(-1) ?? []).filter(
          ({ kind }) => kind === 'connection' || kind === 'units',
        );
        const again = seen({ ...last, previous: judged(last) }, connections);
        const before = judged(last);
        const after = judged(again);
        expect([...after.instances.values()].map(({ id, verdict }) => [id, verdict])).toEqual(
          [...before.instances.values()].map(({ id, verdict }) => [id, verdict]),
        );
        expect(after.verdict).toBe(before.verdict);
      }),
      { numRuns: cases(60) },
    );
  });
});
