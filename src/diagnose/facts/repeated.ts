/**
 * Folds many observations that said the same into the facts, in the time of two: a recording has thousands of them
 * between two moments. Pure.
 */
import type { CheckFacts, ClockReading, ClusterFacts } from '../../model/cluster.ts';
import type { CheckTarget, NodeName } from '../../model/inventory.ts';
import type { NodeUnits, ProbeResult } from '../../model/observation.ts';
import { failureOf, HISTORY_LENGTH, keepVerdicts, sampleOf } from './fold-facts.ts';
import { continueFrom } from './pushed-events.ts';

/** The same result at several times, oldest first. */
export type RepeatedResult = { readonly result: ProbeResult; readonly times: readonly number[] };

/** The same snapshot several times: the first and the last one, and the clocks of all. */
export type RepeatedSnapshot = {
  readonly first: NodeUnits;
  readonly last: NodeUnits;
  readonly readings: readonly ClockReading[];
};

export type Repeated = {
  readonly results: ReadonlyMap<CheckTarget['id'], RepeatedResult>;
  readonly snapshots: ReadonlyMap<NodeName, RepeatedSnapshot>;
};

const withResults = (facts: CheckFacts, { result, times }: RepeatedResult): CheckFacts => {
  const [firstMs, ...more] = times;
  if (firstMs === undefined) return facts;
  const first = keepVerdicts(facts, { ...result, atMs: firstMs });
  const lastMs = more.at(-1);
  if (lastMs === undefined) return first;
  const last = keepVerdicts(first, { ...result, atMs: lastMs });
  const between = more.length - 1;
  const sample = sampleOf(result, failureOf(facts.target, result));
  const samples = more.slice(-HISTORY_LENGTH).map((atMs) => ({ ...sample, atMs }));
  return {
    ...last,
    history: [...first.history, ...samples].slice(-HISTORY_LENGTH),
    ...(last.failuresInRow === 0
      ? { passesInRow: last.passesInRow + between }
      : { failuresInRow: last.failuresInRow + between }),
  };
};

/** The readings since the last boot. */
const withReadings = (
  known: readonly ClockReading[],
  readings: readonly ClockReading[],
): readonly ClockReading[] => {
  const all = [...known, ...readings];
  const boot = all.findLastIndex(({ monotonicMs }, at) => monotonicMs < (all[at - 1]?.monotonicMs ?? 0));
  return all.slice(Math.max(boot, 0)).slice(-HISTORY_LENGTH);
};

/** The facts are the same as after `observe` with each of these results and snapshots. */
export const observeRepeated = (facts: ClusterFacts, { results, snapshots }: Repeated): ClusterFacts => {
  const checks = new Map(facts.checks);
  for (const [id, repeated] of results) {
    const known = checks.get(id);
    if (known !== undefined) checks.set(id, withResults(known, repeated));
  }
  const units = new Map(facts.units);
  const clocks = new Map(facts.clocks);
  for (const [node, { first, last, readings }] of snapshots) {
    const known = units.get(node);
    const isSameBoot = known?.bootId === first.bootId;
    units.set(node, continueFrom(last, continueFrom(first, known)));
    clocks.set(node, withReadings(isSameBoot ? (clocks.get(node) ?? []) : [], readings));
  }
  return { ...facts, checks, units, clocks };
};
