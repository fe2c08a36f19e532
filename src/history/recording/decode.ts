/** Decodes the lines of a recording: a header, the initial state, and one line for each moment. Pure. */

import * as z from 'zod';
import { judge } from '../../diagnose/judge.ts';
import { emptyFacts } from '../../facts/fold-facts.ts';
import { type Action, actionSchema } from '../../model/action.ts';
import type { CheckFacts, Cluster, ClusterEvent, ClusterFacts, OwnLag } from '../../model/cluster.ts';
import { eventSchema, lagSchema, optionsSchema } from '../../model/cluster-schema.ts';
import type { CheckTarget, Inventory } from '../../model/inventory.ts';
import { inventorySchema } from '../../model/inventory-schema.ts';
import type { NodeUnits, Observation, ProbeResult } from '../../model/observation.ts';
import { observationSchema } from '../../model/observation.ts';
import { sanitiseLine } from '../../model/text/sanitise.ts';
import { expectedTargets } from '../../model/topology/graph.ts';
import { topologySchema } from '../../model/topology-schema.ts';
import { FORMAT, VERSION } from './format.ts';
import { expectedMonotonicMs, knownSubjects, RESULTS, type Recorded, withWritten } from './moment.ts';
import { changed, checked, cleaned, parsed, Unreadable } from './parse.ts';
import {
  factsSchema,
  type Memory,
  memorySchema,
  rolloutSchema,
  type WrittenCheck,
  type WrittenFacts,
  type WrittenRollout,
} from './schema/facts.ts';
import { zoneIn, zoneSchema } from './zone.ts';

const headerSchema = z.object({
  topology: topologySchema,
  inventory: inventorySchema,
  options: optionsSchema,
  ...zoneSchema.shape,
});

const eventsSchema = z.array(eventSchema);

const startSchema = z.object({
  atMs: z.number(),
  facts: factsSchema,
  memory: memorySchema,
  events: eventsSchema,
  actions: z.array(actionSchema),
  rollouts: z.array(rolloutSchema),
});

const numbers = z.array(z.number()).default([]);

const momentSchema = z.object({
  t: z.number(),
  /** Repeated results, two numbers each: the index of the check, and the ms before `t`. */
  r: numbers,
  /** Repeated snapshots, three numbers each: the index of the node, the ms before `t`, and its clock drift in µs. */
  u: numbers,
  l: lagSchema.nullable().optional(),
  m: z.unknown().optional(),
  /** Observations, events, actions and rollouts. They are sanitised before they are validated. */
  o: z.array(z.unknown()).default([]),
  e: z.array(z.unknown()).default([]),
  j: z.array(z.unknown()).default([]),
  p: z.array(z.unknown()).default([]),
});

/** Parses the header line. Throws `Unreadable` if the file has another format or version. */
const firstOf = (line: string): unknown => {
  const value = parsed(line);
  const { format, version } = (value ?? {}) as { readonly format?: unknown; readonly version?: unknown };
  if (format !== FORMAT) throw new Unreadable('it is not a plasmatop recording');
  if (version !== VERSION) {
    throw new Unreadable('another version of plasmatop wrote it: read it with that version, or a newer one');
  }
  return value;
};

const factsOf = (
  written: WrittenFacts,
  targets: readonly CheckTarget[],
  { nodes }: Inventory,
): ClusterFacts => {
  if (written.checks.length !== targets.length) throw new Unreadable('its facts belong to other checks');
  const checks = targets.map((target, index): [CheckTarget['id'], CheckFacts] => {
    const { results, failuresInRow, passesInRow, history, ...indexes } = written.checks[
      index
    ] as WrittenCheck;
    const known: Partial<Record<(typeof RESULTS)[number], ProbeResult>> = {};
    for (const name of RESULTS) {
      const result = results[indexes[name] ?? -1];
      if (result !== undefined) known[name] = result;
    }
    return [target.id, { target, ...known, failuresInRow, passesInRow, history }];
  });
  const { links } = emptyFacts([], nodes, 0);
  return { ...written, checks: new Map(checks), links: new Map([...links, ...written.links]) };
};

/** Rebuilds a `Cluster` with only the fields that `judge` reads from the previous judgement. */
const remembered = ({ instances, services, nodes, series }: Memory, blank: Cluster): Cluster => ({
  ...blank,
  ...(series && { series }),
  instances: new Map(
    instances.map((one) => [
      one.id,
      { ...one, word: '', reason: undefined, stale: false, checks: [], insecure: false },
    ]),
  ),
  services: new Map(services.map((one) => [one.name, { ...one, reason: undefined, instances: [] }])),
  nodes: new Map(
    nodes.map((one) => [
      one.name,
      {
        ...one,
        reason: undefined,
        steps: one.steps.map((step) => ({ ...step, reason: { kind: 'unseen' } })),
        hostFaults: [],
        link: { state: 'none' },
      },
    ]),
  ),
});

/** Returns the raw newest observation of each subject in the initial state. `start` must fit `startSchema`. */
const subjectsIn = (start: unknown, targets: readonly CheckTarget[]): Map<string, unknown> => {
  const { facts } = start as {
    readonly facts: {
      readonly checks: readonly { readonly results: readonly unknown[]; readonly last?: number }[];
      readonly units: readonly (readonly [string, unknown])[];
    };
  };
  return knownSubjects({
    checks: targets.map(({ id }, index) => {
      const { results = [], last } = facts.checks[index] ?? {};
      return { id, last: last === undefined ? undefined : results[last] };
    }),
    units: facts.units,
  });
};

/** The recorded content of one moment. */
export type Written = {
  readonly observations: readonly Observation[];
  readonly atMs: number;
  readonly changes: readonly ClusterEvent[];
  readonly actions: readonly Action[];
  readonly rollouts: readonly WrittenRollout[];
  /** The console's own lag. Null means that it has ended, and undefined that it is unchanged. */
  readonly lag: OwnLag | null | undefined;
};

type Entries = Pick<z.infer<typeof momentSchema>, 't' | 'r' | 'u' | 'o'>;

const numberAt = (list: readonly number[], index: number): number => list[index] ?? Number.NaN;

/**
 * Returns a function that decodes the observations of each line, and must get the lines oldest first. `facts` is the
 * initial state. `known` holds the raw last observation of each subject, to which deltas are applied.
 */
const createObservationReader = (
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
  const resultAt = (index: number, atMs: number): Observation => {
    const check = targets[index]?.id;
    const result = check && results.get(check);
    if (check === undefined || !result) throw new Unreadable('it repeats a result that it does not have');
    return { kind: 'probe', check, result: { ...result, atMs } };
  };
  const snapshotAt = (index: number, atMs: number, aheadUs: number): Observation => {
    const node = nodes[index]?.name;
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
    const repeats: Observation[] = [];
    for (let at = 0; at < r.length; at += 2) repeats.push(resultAt(numberAt(r, at), t - numberAt(r, at + 1)));
    for (let at = 0; at < u.length; at += 3)
      repeats.push(snapshotAt(numberAt(u, at), t - numberAt(u, at + 1), numberAt(u, at + 2)));
    return [...repeats, ...o.map(written)];
  };
};

/** Decodes the header and the initial state. This function and the returned ones throw `Unreadable` on bad input. */
export const openFile = ([first = '', second = '']: readonly string[]) => {
  const { topology, inventory, options, ...zone } = checked(headerSchema, cleaned(firstOf(first)));
  const raw = cleaned(parsed(second));
  const { atMs: nowMs, memory, events, actions, ...written } = checked(startSchema, raw);
  const targets = expectedTargets(topology, inventory);
  const facts = factsOf(written.facts, targets, inventory);
  const observed = { topology, inventory, options, facts, nowMs };
  // Only `memory` matters to the next judgement, so the other fields can come from judging an empty cluster.
  const blank = judge({
    ...observed,
    inventory: { ...inventory, nodes: [] },
    facts: emptyFacts([], [], nowMs),
  });
  const cluster = remembered(memory, blank);
  const rollouts = withWritten([], written.rollouts.toReversed(), actions.toReversed());
  const start: Recorded = { ...observed, timeZone: zoneIn(zone), cluster, events, rollouts };
  const readObservations = createObservationReader(facts, inventory, subjectsIn(raw, targets));
  let known = (raw as { readonly memory: unknown }).memory;

  return {
    /** The state before the first moment. */
    start,
    /** Returns the previous judgement for the moment that follows the last one read. */
    remembered: (): Cluster => remembered(checked(memorySchema, cleaned(known)), blank),
    /** Must be called for each moment, oldest first, because each is stored as a delta. */
    read: (line: string): Written => {
      const { m, l, e, j, p, ...entries } = checked(momentSchema, parsed(line));
      if (m !== undefined) known = changed(known, m);
      return {
        observations: readObservations(entries),
        atMs: entries.t,
        changes: checked(eventsSchema, cleaned(e)),
        actions: checked(startSchema.shape.actions, cleaned(j)),
        rollouts: checked(startSchema.shape.rollouts, cleaned(p)),
        lag: l,
      };
    },
  };
};

const ownerSchema = z.object({
  inventory: z.object({ cluster: z.string(), id: z.string().optional(), nodes: z.array(z.unknown()) }),
});

/**
 * Identifies the cluster of a file from its header alone, which is fast. `owner` is the id of the cluster, or its name
 * if it has none. Throws `Unreadable` if the file is not a recording.
 */
export const ownerOf = ([first = '']: readonly string[]) => {
  const { cluster, id = cluster, nodes } = checked(ownerSchema, firstOf(first)).inventory;
  return { cluster: sanitiseLine(cluster), owner: sanitiseLine(id), nodes: nodes.length };
};

const TIME = /^\{"t":(\d+(?:\.\d+)?)[,}]/u;

/** Returns the time of a moment without parsing the whole line; `NaN` if the line is not a moment. */
export const timeIn = (line: string): number => Number(TIME.exec(line)?.[1]);

export const timesIn = (lines: readonly string[]): readonly number[] =>
  lines
    .slice(2)
    .map(timeIn)
    .filter((timeMs) => !Number.isNaN(timeMs));

/** Detects a line with events without parsing it. A JSON string cannot contain this, because its quotes are escaped. */
const HAS_CHANGES = ',"e":[';

/** The changes that were seen while a file was written, oldest first. */
export function* changesIn(lines: readonly string[]): Generator<ClusterEvent> {
  for (const line of lines.slice(2)) {
    if (!line.includes(HAS_CHANGES)) continue;
    const { e } = checked(momentSchema, parsed(line));
    yield* checked(eventsSchema, cleaned(e)).toReversed();
  }
}

/** Returns the time of the last event before the file began; undefined if there was none. */
export const lastChangeBefore = ([, second = '{}']: readonly string[]): number | undefined => {
  const { events } = checked(z.object({ events: z.array(z.unknown()).default([]) }), parsed(second));
  return events.length === 0 ? undefined : checked(eventSchema, events[0]).atMs;
};
