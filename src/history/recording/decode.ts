/** Reads the lines of a recording: what was known at its start, and what each moment adds. Pure. */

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
  /** Results that came again: the place of the check, and how long before `t`. */
  r: numbers,
  /** Snapshots that came again: the place of the node, how long before `t`, and how far its clock was ahead. */
  u: numbers,
  l: lagSchema.nullable().optional(),
  m: z.unknown().optional(),
  /** Observations, events, actions and rollouts: cleaned before they are checked. */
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
  const checks = targets.map((target, place): [CheckTarget['id'], CheckFacts] => {
    const { results, failuresInRow, passesInRow, history, ...places } = written.checks[place] as WrittenCheck;
    const known: Partial<Record<(typeof RESULTS)[number], ProbeResult>> = {};
    for (const name of RESULTS) {
      const result = results[places[name] ?? -1];
      if (result !== undefined) known[name] = result;
    }
    return [target.id, { target, ...known, failuresInRow, passesInRow, history }];
  });
  const { links } = emptyFacts([], nodes, 0);
  return { ...written, checks: new Map(checks), links: new Map([...links, ...written.links]) };
};

/** The state before the first moment, as far as the next judgement reads it. */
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

/** The newest observation of each subject at the start, as it is written. `start` fits `startSchema`. */
const subjectsIn = (start: unknown, targets: readonly CheckTarget[]): Map<string, unknown> => {
  const { facts } = start as {
    readonly facts: {
      readonly checks: readonly { readonly results: readonly unknown[]; readonly last?: number }[];
      readonly units: readonly (readonly [string, unknown])[];
    };
  };
  return knownSubjects({
    checks: targets.map(({ id }, place) => {
      const { results = [], last } = facts.checks[place] ?? {};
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
  /** Null: this process keeps up again. Undefined: as before. */
  readonly lag: OwnLag | null | undefined;
};

type Entries = Pick<z.infer<typeof momentSchema>, 't' | 'r' | 'u' | 'o'>;

const numberAt = (list: readonly number[], place: number): number => list[place] ?? Number.NaN;

/**
 * Returns the function that reads the observations of each line, oldest first. `facts`: what is known at the start;
 * `known`: the same as it is written.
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

/** Reads the first two lines. Throws `Unreadable`, as `read` does. */
export const openFile = ([first = '', second = '']: readonly string[]) => {
  const { topology, inventory, options, ...zone } = checked(headerSchema, cleaned(firstOf(first)));
  const raw = cleaned(parsed(second));
  const { atMs: nowMs, memory, events, actions, ...written } = checked(startSchema, raw);
  const targets = expectedTargets(topology, inventory);
  const facts = factsOf(written.facts, targets, inventory);
  const observed = { topology, inventory, options, facts, nowMs };
  // The next judgement takes nothing else from the one before, so no node needs to be judged for it.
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
    /** Returns the state that the judgement of the last moment read has left for the next one. */
    remembered: (): Cluster => remembered(checked(memorySchema, cleaned(known)), blank),
    /** Must be called for each moment, oldest first: each is written as the difference to those before. */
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
 * Whose file it is, without reading more of it: many are opened at once. `owner`: the id of the cluster, or its name if
 * it has none. Throws `Unreadable` if the file is no recording.
 */
export const ownerOf = ([first = '']: readonly string[]) => {
  const { cluster, id = cluster, nodes } = checked(ownerSchema, firstOf(first)).inventory;
  return { cluster: sanitiseLine(cluster), owner: sanitiseLine(id), nodes: nodes.length };
};

/** The time at the beginning of a line. */
const TIME = /^\{"t":(\d+(?:\.\d+)?)[,}]/u;

/** The time of a moment, without reading more of it; `NaN` if the line is none. */
export const timeIn = (line: string): number => Number(TIME.exec(line)?.[1]);

/** The times of all moments. */
export const timesIn = (lines: readonly string[]): readonly number[] =>
  lines
    .slice(2)
    .map(timeIn)
    .filter((timeMs) => !Number.isNaN(timeMs));

/** How a line with changes is told from the others without reading it. A text in it cannot hold a plain quote. */
const HAS_CHANGES = ',"e":[';

/** The changes that were seen while a file was written, oldest first. */
export function* changesIn(lines: readonly string[]): Generator<ClusterEvent> {
  for (const line of lines.slice(2)) {
    if (!line.includes(HAS_CHANGES)) continue;
    const { e } = checked(momentSchema, parsed(line));
    yield* checked(eventsSchema, cleaned(e)).toReversed();
  }
}

/** When something had changed last before the file began. */
export const lastChangeBefore = ([, second = '{}']: readonly string[]): number | undefined => {
  const { events } = checked(z.object({ events: z.array(z.unknown()).default([]) }), parsed(second));
  return events.length === 0 ? undefined : checked(eventSchema, events[0]).atMs;
};
