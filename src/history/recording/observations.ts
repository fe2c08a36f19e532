import type { ClusterFacts } from '../../model/cluster.ts';
import type { Inventory } from '../../model/inventory.ts';
import type { NodeUnits, Observation, ProbeResult } from '../../model/observation.ts';
import { observationSchema } from '../../model/observation.ts';
import { expectedMonotonicMs } from './moment.ts';
import { changed, checked, cleaned, Unreadable } from './parse.ts';

/** The observations of one line. */
export type Entries = {
  readonly t: number;
  /** Results that came again: the place of the check, and how long before `t`. */
  readonly r: readonly number[];
  /** Snapshots that came again: the place of the node, how long before `t`, and how far its clock was ahead. */
  readonly u: readonly number[];
  readonly o: readonly unknown[];
};

const numberAt = (list: readonly number[], place: number): number => list[place] ?? Number.NaN;

/**
 * Returns the function that reads the observations of each line, oldest first. `facts`: what is known at the start;
 * `known`: the same as it is written.
 */
export const createObservationReader = (
  facts: ClusterFacts,
  { nodes }: Inventory,
  known: Map<string, unknown>,
): ((entries: Entries) => readonly Observation[]) => {
  const targets = [...facts.checks.values()].map(({ target }) => target);
  const results = new Map<string, ProbeResult>();
  for (const [id, { last }] of facts.checks) if (last !== undefined) results.set(id, last);
  const snapshots = new Map<string, NodeUnits>(facts.units);
  const keep = (observation: Observation): Observation => {
    if (observation.kind === 'probe') results.set(observation.check, observation.result);
    if (observation.kind === 'units') snapshots.set(observation.node, observation.snapshot);
    return observation;
  };
  const resultAt = (place: number, atMs: number): Observation => {
    const check = targets[place]?.id;
    const result = check && results.get(check);
    if (check === undefined || !result) throw new Unreadable('it repeats a result that it does not have');
    return { kind: 'probe', check, result: { ...result, atMs } };
  };
  const snapshotAt = (place: number, atMs: number, aheadUs: number): Observation => {
    const node = nodes[place]?.name;
    const before = node === undefined ? undefined : snapshots.get(node);
    if (node === undefined || before?.monotonicMs === undefined) {
      throw new Unreadable('it repeats a snapshot that it does not have');
    }
    const { monotonicMs } = before;
    const now = expectedMonotonicMs({ atMs: before.atMs, monotonicMs }, atMs, aheadUs);
    return { kind: 'units', node, snapshot: { ...before, atMs, monotonicMs: now } };
  };
  const written = (entry: unknown): Observation => {
    if (!Array.isArray(entry)) return checked(observationSchema, cleaned(entry));
    const [subject, delta] = entry as readonly unknown[];
    if (typeof subject !== 'string') throw new Unreadable('an observation is about nothing');
    const value = cleaned(changed(known.get(subject), delta));
    known.set(subject, value);
    return keep(checked(observationSchema, value));
  };
  return ({ t, r, u, o }) => {
    const again: Observation[] = [];
    for (let at = 0; at < r.length; at += 2) again.push(resultAt(numberAt(r, at), t - numberAt(r, at + 1)));
    for (let at = 0; at < u.length; at += 3)
      again.push(snapshotAt(numberAt(u, at), t - numberAt(u, at + 1), numberAt(u, at + 2)));
    return [...again, ...o.map(written)];
  };
};
