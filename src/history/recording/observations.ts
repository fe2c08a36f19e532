/** Turns what is written of the moments into observations. Pure. */
import type { Repeated, RepeatedResult, RepeatedSnapshot } from '../../diagnose/facts/repeated.ts';
import type { ClockReading, ClusterFacts } from '../../model/cluster.ts';
import type { CheckTarget, Inventory, NodeName } from '../../model/inventory.ts';
import type { NodeUnits, Observation, ProbeResult } from '../../model/observation.ts';
import { observationSchema } from '../../model/observation.ts';
import { expectedMonotonicMs } from './moment.ts';
import { changed, checked, type cleaned, Unreadable } from './parse.ts';

export type Observed = {
  readonly observations: readonly Observation[];
  /** What came again after all observations so far. */
  readonly again?: Repeated;
};

/** The observations of one line. */
export type Entries = {
  readonly t: number;
  /** Results that came again: the place of the check, and how long before `t`. */
  readonly r: readonly number[];
  /** Snapshots that came again: the place of the node, how long before `t`, and how far its clock was ahead. */
  readonly u: readonly number[];
  readonly o: readonly unknown[];
  readonly clean: typeof cleaned;
};

export type ObservationReader = {
  readonly read: (entries: Entries) => Observed;
  /** The same facts follow from these as from each `read` alone; most results are only counted. */
  readonly readTogether: (moments: readonly Entries[]) => readonly Observed[];
};

const numberAt = (list: readonly number[], place: number): number => list[place] ?? Number.NaN;

const probeOf = (check: CheckTarget['id'], result: ProbeResult, atMs: number): Observation => ({
  kind: 'probe',
  check,
  result: { ...result, atMs },
});
const unitsOf = (node: NodeName, snapshot: NodeUnits): Observation => ({ kind: 'units', node, snapshot });

/** Collects what came again and again, until something else comes of the same check or node. */
const createWaiting = () => {
  const results = new Map<CheckTarget['id'], RepeatedResult & { readonly times: number[] }>();
  const snapshots = new Map<NodeName, RepeatedSnapshot & { readonly readings: ClockReading[] }>();
  return {
    all: { results, snapshots } satisfies Repeated,
    addResult: (check: CheckTarget['id'], result: ProbeResult, atMs: number): void => {
      const same = results.get(check);
      if (same === undefined) results.set(check, { result, times: [atMs] });
      else same.times.push(atMs);
    },
    addSnapshot: (node: NodeName, snapshot: NodeUnits): void => {
      const { atMs, monotonicMs = 0 } = snapshot;
      const { first = snapshot, readings = [] } = snapshots.get(node) ?? {};
      readings.push({ atMs, monotonicMs });
      snapshots.set(node, { first, last: snapshot, readings });
    },
    /** What has to be folded before this observation; it then waits no longer. */
    before: (next: Observation): readonly Observation[] => {
      if (next.kind === 'probe') {
        const { result, times = [] } = results.get(next.check) ?? {};
        results.delete(next.check);
        return result === undefined ? [] : times.map((atMs) => probeOf(next.check, result, atMs));
      }
      if (next.kind !== 'units' && next.kind !== 'unit') return [];
      const { first, readings = [] } = snapshots.get(next.node) ?? {};
      snapshots.delete(next.node);
      return first === undefined
        ? []
        : readings.map((reading) => unitsOf(next.node, { ...first, ...reading }));
    },
  };
};

/** `facts`: what is known at the start; `known`: the same as it is written. */
export const createObservationReader = (
  facts: ClusterFacts,
  { nodes }: Inventory,
  known: Map<string, unknown>,
): ObservationReader => {
  const targets = [...facts.checks.values()].map(({ target }) => target);
  const results = new Map<string, ProbeResult>();
  for (const [id, { last }] of facts.checks) if (last !== undefined) results.set(id, last);
  const snapshots = new Map<string, NodeUnits>(facts.units);
  const keep = (observation: Observation): Observation => {
    if (observation.kind === 'probe') results.set(observation.check, observation.result);
    if (observation.kind === 'units') snapshots.set(observation.node, observation.snapshot);
    return observation;
  };
  const resultAt = (place: number): readonly [CheckTarget['id'], ProbeResult] => {
    const check = targets[place]?.id;
    const result = check && results.get(check);
    if (check === undefined || !result) throw new Unreadable('it repeats a result that it does not have');
    return [check, result];
  };
  const snapshotAt = (place: number, atMs: number, aheadUs: number): readonly [string, NodeUnits] => {
    const node = nodes[place]?.name;
    const before = node === undefined ? undefined : snapshots.get(node);
    if (node === undefined || before?.monotonicMs === undefined) {
      throw new Unreadable('it repeats a snapshot that it does not have');
    }
    const { monotonicMs } = before;
    const now = expectedMonotonicMs({ atMs: before.atMs, monotonicMs }, atMs, aheadUs);
    return [node, { ...before, atMs, monotonicMs: now }];
  };
  const written = (entry: unknown, clean: typeof cleaned): Observation => {
    if (!Array.isArray(entry)) return checked(observationSchema, clean(entry));
    const [subject, delta] = entry as readonly unknown[];
    if (typeof subject !== 'string') throw new Unreadable('an observation is about nothing');
    const value = clean(changed(known.get(subject), delta));
    known.set(subject, value);
    return keep(checked(observationSchema, value));
  };
  // Most of a file is such repetitions, so nothing is built for them but what is needed.
  const eachResult = (
    { t, r }: Entries,
    call: (check: CheckTarget['id'], result: ProbeResult, atMs: number) => void,
  ): void => {
    for (let at = 0; at < r.length; at += 2) {
      const [check, result] = resultAt(numberAt(r, at));
      call(check, result, t - numberAt(r, at + 1));
    }
  };
  const eachSnapshot = ({ t, u }: Entries, call: (node: NodeName, snapshot: NodeUnits) => void): void => {
    for (let at = 0; at < u.length; at += 3) {
      call(...snapshotAt(numberAt(u, at), t - numberAt(u, at + 1), numberAt(u, at + 2)));
    }
  };

  return {
    read: (entries) => {
      const observations: Observation[] = [];
      eachResult(entries, (...again) => observations.push(probeOf(...again)));
      eachSnapshot(entries, (...again) => observations.push(unitsOf(...again)));
      for (const entry of entries.o) observations.push(written(entry, entries.clean));
      return { observations };
    },
    readTogether: (moments) => {
      const read: { observations: Observation[]; again?: Repeated }[] = [];
      let waiting = createWaiting();
      for (const entries of moments) {
        const { r, u, o, clean } = entries;
        const before = read.at(-1);
        // If the clock was set back, nothing is written as a repetition, and the order matters.
        if (r.length + u.length === 0 && o.length > 0 && before !== undefined) {
          before.again = waiting.all;
          waiting = createWaiting();
        }
        eachResult(entries, waiting.addResult);
        eachSnapshot(entries, waiting.addSnapshot);
        const observations: Observation[] = [];
        for (const entry of o) {
          const next = written(entry, clean);
          observations.push(...waiting.before(next), next);
        }
        read.push({ observations });
      }
      const last = read.at(-1);
      if (last !== undefined) last.again = waiting.all;
      return read;
    },
  };
};
