/**
 * Decodes the lines of a recording: a header, the initial state, and one line for each moment, which is one evaluation
 * of the cluster. Verdicts are not stored, apart from the memory: the fields that one evaluation passes to the next.
 * Pure.
 */

import * as z from 'zod';
import { evaluateCluster } from '../../diagnose/evaluate.ts';
import { emptyFacts } from '../../facts/fold-facts.ts';
import { type Action, actionSchema } from '../../model/action.ts';
import type { CheckFacts, Cluster, ClusterEvent, ClusterFacts, ConsoleLag } from '../../model/cluster.ts';
import { evaluationOptionsSchema, eventSchema, lagSchema } from '../../model/cluster-schema.ts';
import type { CheckTarget, Inventory } from '../../model/inventory.ts';
import { inventorySchema } from '../../model/inventory-schema.ts';
import type { Memory } from '../../model/memory-schema.ts';
import type { NodeUnits, Observation, ProbeResult } from '../../model/observation.ts';
import { observationSchema } from '../../model/observation.ts';
import { sanitiseLine } from '../../model/text/sanitise.ts';
import { expectedTargets } from '../../model/topology/graph.ts';
import { topologySchema } from '../../model/topology-schema.ts';
import { FORMAT, VERSION } from './format.ts';
import { migrateEvent, migrateFacts, migrateMemory, migrateObservation } from './migrate.ts';
import {
  applyStoredRollouts,
  expectedMonotonicMs,
  lastObservationsBySubject,
  RESULT_FIELDS,
  type RecordedConsoleState,
} from './moment.ts';
import {
  applyRecordedDelta,
  NewerRecording,
  parseRecordedLine,
  sanitiseJson,
  UnreadableRecording,
  validateShape,
} from './parse.ts';
import {
  factsSchema,
  memorySchema,
  rolloutSchema,
  type StoredCheck,
  type StoredFacts,
  type StoredMemory,
  type StoredRollout,
} from './schema/facts.ts';
import { decodeTimeZone, zoneSchema } from './zone.ts';

const headerSchema = z.object({
  topology: topologySchema,
  inventory: inventorySchema,
  options: evaluationOptionsSchema,
  ...zoneSchema.shape,
});

const eventsSchema = z.array(z.preprocess(migrateEvent, eventSchema));
const storedMemorySchema = z.preprocess(migrateMemory, memorySchema);
const storedObservationSchema = z.preprocess(migrateObservation, observationSchema);

const initialStateSchema = z.object({
  atMs: z.number(),
  facts: z.preprocess(migrateFacts, factsSchema),
  memory: storedMemorySchema,
  events: eventsSchema,
  actions: z.array(actionSchema),
  rollouts: z.array(rolloutSchema),
});

const numberList = z.array(z.number()).default([]);

const momentSchema = z.object({
  /** The time of the moment, ms since the epoch. The keys are single letters to save space. */
  t: z.number(),
  /** Repeated results, two numbers each: the index of the check, and the ms before `t`. */
  r: numberList,
  /** Repeated snapshots, three numbers each: the index of the node, the ms before `t`, and its clock drift in µs. */
  u: numberList,
  /** The console's lag, if it has changed. */
  l: lagSchema.nullable().optional(),
  /** The delta of the memory. */
  m: z.unknown().optional(),
  /** Observations, events, actions and rollouts. They are sanitised before they are validated. */
  o: z.array(z.unknown()).default([]),
  e: z.array(z.unknown()).default([]),
  j: z.array(z.unknown()).default([]),
  p: z.array(z.unknown()).default([]),
});

/** Parses the header line. Throws `UnreadableRecording` if the file has another format or version. */
const parseHeader = (line: string): unknown => {
  const value = parseRecordedLine(line);
  const { format, version } = (value ?? {}) as { readonly format?: unknown; readonly version?: unknown };
  if (format !== FORMAT) throw new UnreadableRecording('it is not a plasmatop recording');
  if (version !== VERSION) {
    const message = 'another version of plasmatop wrote it: read it with that version, or a newer one';
    throw Number(version) > VERSION ? new NewerRecording(message) : new UnreadableRecording(message);
  }
  return value;
};

/** Rebuilds the facts. The stored checks are in the order of `targets`, and refer to their results by index. */
const decodeFacts = (
  storedFacts: StoredFacts,
  targets: readonly CheckTarget[],
  { nodes }: Inventory,
): ClusterFacts => {
  if (storedFacts.checks.length !== targets.length)
    throw new UnreadableRecording('its facts belong to other checks');
  const checks = targets.map((target, index): [CheckTarget['id'], CheckFacts] => {
    const { results, failuresInRow, passesInRow, history, ...indexes } = storedFacts.checks[
      index
    ] as StoredCheck;
    const resultsByField: Partial<Record<(typeof RESULT_FIELDS)[number], ProbeResult>> = {};
    for (const name of RESULT_FIELDS) {
      const result = results[indexes[name] ?? -1];
      if (result !== undefined) resultsByField[name] = result;
    }
    return [target.id, { target, ...resultsByField, failuresInRow, passesInRow, history }];
  });
  const { connections } = emptyFacts([], nodes, 0);
  return {
    ...storedFacts,
    checks: new Map(checks),
    connections: new Map([...connections, ...storedFacts.connections]),
  };
};

const decodeMemory = ({ instances, services, nodes, ...memory }: StoredMemory): Memory => ({
  ...memory,
  instances: new Map(instances.map((instance) => [instance.id, instance])),
  services: new Map(services.map((service) => [service.name, service])),
  nodes: new Map(nodes.map((node) => [node.name, node])),
});

/** Returns the raw newest observation of each subject in the initial state. `start` must fit `initialStateSchema`. */
const subjectsIn = (start: unknown, targets: readonly CheckTarget[]): Map<string, unknown> => {
  const { facts } = start as {
    readonly facts: {
      readonly checks: readonly { readonly results: readonly unknown[]; readonly last?: number }[];
      readonly units: readonly (readonly [string, unknown])[];
    };
  };
  return lastObservationsBySubject({
    checks: targets.map(({ id }, index) => {
      const { results = [], last } = facts.checks[index] ?? {};
      return { id, last: last === undefined ? undefined : results[last] };
    }),
    units: facts.units,
  });
};

/** The recorded content of one moment. */
export type DecodedMoment = {
  readonly observations: readonly Observation[];
  readonly atMs: number;
  readonly changes: readonly ClusterEvent[];
  readonly actions: readonly Action[];
  readonly rollouts: readonly StoredRollout[];
  /** The console's own lag. Null means that it has ended, and undefined that it is unchanged. */
  readonly lag: ConsoleLag | null | undefined;
};

type Entries = Pick<z.infer<typeof momentSchema>, 't' | 'r' | 'u' | 'o'>;

const numberAt = (list: readonly number[], index: number): number => list[index] ?? Number.NaN;

/**
 * Returns a function that decodes the observations of each line, and must get the lines oldest first. `facts` is the
 * initial state. `lastBySubject` holds the raw last observation of each subject, to which deltas are applied.
 */
const createObservationReader = (
  facts: ClusterFacts,
  { nodes }: Inventory,
  lastBySubject: Map<string, unknown>,
): ((entries: Entries) => readonly Observation[]) => {
  const targets = [...facts.checks.values()].map(({ target }) => target);
  const results = new Map<string, ProbeResult>();
  for (const [id, { last }] of facts.checks) if (last !== undefined) results.set(id, last);
  const snapshots = new Map<string, NodeUnits>(facts.units);
  const remember = (observation: Observation): Observation => {
    if (observation.kind === 'probe') results.set(observation.check, observation.result);
    if (observation.kind === 'units') snapshots.set(observation.node, observation.snapshot);
    return observation;
  };
  const repeatedResult = (index: number, atMs: number): Observation => {
    const check = targets[index]?.id;
    const result = check && results.get(check);
    if (check === undefined || !result)
      throw new UnreadableRecording('it repeats a result that it does not have');
    return { kind: 'probe', check, result: { ...result, atMs } };
  };
  const repeatedSnapshot = (index: number, atMs: number, driftUs: number): Observation => {
    const node = nodes[index]?.name;
    const previous = node === undefined ? undefined : snapshots.get(node);
    if (node === undefined || previous?.monotonicMs === undefined) {
      throw new UnreadableRecording('it repeats a snapshot that it does not have');
    }
    const { monotonicMs } = previous;
    const nodeTimeMs = expectedMonotonicMs({ atMs: previous.atMs, monotonicMs }, atMs, driftUs);
    return { kind: 'units', node, snapshot: { ...previous, atMs, monotonicMs: nodeTimeMs } };
  };
  const decodeEntry = (entry: unknown): Observation => {
    if (!Array.isArray(entry)) return validateShape(storedObservationSchema, sanitiseJson(entry));
    const [subject, delta] = entry as readonly unknown[];
    if (typeof subject !== 'string') throw new UnreadableRecording('an observation is about nothing');
    const value = sanitiseJson(applyRecordedDelta(lastBySubject.get(subject), delta));
    lastBySubject.set(subject, value);
    return remember(validateShape(storedObservationSchema, value));
  };
  return ({ t: momentMs, r: resultRepeats, u: snapshotRepeats, o: otherEntries }) => {
    const repeats: Observation[] = [];
    for (let offset = 0; offset < resultRepeats.length; offset += 2)
      repeats.push(
        repeatedResult(numberAt(resultRepeats, offset), momentMs - numberAt(resultRepeats, offset + 1)),
      );
    for (let offset = 0; offset < snapshotRepeats.length; offset += 3)
      repeats.push(
        repeatedSnapshot(
          numberAt(snapshotRepeats, offset),
          momentMs - numberAt(snapshotRepeats, offset + 1),
          numberAt(snapshotRepeats, offset + 2),
        ),
      );
    return [...repeats, ...otherEntries.map(decodeEntry)];
  };
};

/**
 * Decodes the header and the initial state. This function and the returned ones throw `UnreadableRecording` on bad
 * input.
 */
export const createFileDecoder = ([headerLine = '', stateLine = '']: readonly string[]) => {
  const { topology, inventory, options, ...zone } = validateShape(
    headerSchema,
    sanitiseJson(parseHeader(headerLine)),
  );
  const rawState = sanitiseJson(parseRecordedLine(stateLine));
  const {
    atMs: nowMs,
    memory,
    events,
    actions,
    ...initialState
  } = validateShape(initialStateSchema, rawState);
  const targets = expectedTargets(topology, inventory);
  const facts = decodeFacts(initialState.facts, targets, inventory);
  const observed = { topology, inventory, options, facts, nowMs };
  // Only `memory` matters to the next evaluation, so the other fields can come from evaluating an empty cluster.
  const emptyCluster = evaluateCluster({
    ...observed,
    inventory: { ...inventory, nodes: [] },
    facts: emptyFacts([], [], nowMs),
  });
  const cluster = { ...emptyCluster, memory: decodeMemory(memory) };
  const rollouts = applyStoredRollouts([], initialState.rollouts.toReversed(), actions.toReversed());
  const start: RecordedConsoleState = {
    ...observed,
    timeZone: decodeTimeZone(zone),
    cluster,
    events,
    rollouts,
  };
  const readObservations = createObservationReader(facts, inventory, subjectsIn(rawState, targets));
  let rawMemory = (rawState as { readonly memory: unknown }).memory;

  return {
    /** The state before the first moment. */
    start,
    /** Returns the previous evaluation for the moment that follows the last one read. */
    previousEvaluation: (): Cluster => ({
      ...emptyCluster,
      memory: decodeMemory(validateShape(storedMemorySchema, sanitiseJson(rawMemory))),
    }),
    /** Must be called for each moment, oldest first, because each is stored as a delta. */
    read: (line: string): DecodedMoment => {
      const {
        m: memoryDelta,
        l: lag,
        e: rawEvents,
        j: rawActions,
        p: rawRollouts,
        ...entries
      } = validateShape(momentSchema, parseRecordedLine(line));
      if (memoryDelta !== undefined) rawMemory = applyRecordedDelta(rawMemory, memoryDelta);
      return {
        observations: readObservations(entries),
        atMs: entries.t,
        changes: validateShape(eventsSchema, sanitiseJson(rawEvents)),
        actions: validateShape(initialStateSchema.shape.actions, sanitiseJson(rawActions)),
        rollouts: validateShape(initialStateSchema.shape.rollouts, sanitiseJson(rawRollouts)),
        lag,
      };
    },
  };
};

const ownerSchema = z.object({
  inventory: z.object({ cluster: z.string(), id: z.string().optional(), nodes: z.array(z.unknown()) }),
});

/**
 * Identifies the cluster of a file from its header alone, which is fast. `owner` is the id of the cluster, or its name
 * if it has none. Throws `UnreadableRecording` if the file is not a recording.
 */
export const ownerOf = ([headerLine = '']: readonly string[]) => {
  const { cluster, id = cluster, nodes } = validateShape(ownerSchema, parseHeader(headerLine)).inventory;
  return { cluster: sanitiseLine(cluster), owner: sanitiseLine(id), nodes: nodes.length };
};

const TIME_PREFIX = /^\{"t":(\d+(?:\.\d+)?)[,}]/u;

/** Returns the time of a moment without parsing the whole line; `NaN` if the line is not a moment. */
export const timeIn = (line: string): number => Number(TIME_PREFIX.exec(line)?.[1]);

/** Returns the time of each moment in a file. The first two lines are the header and the initial state. */
export const timesIn = (lines: readonly string[]): readonly number[] =>
  lines
    .slice(2)
    .map(timeIn)
    .filter((timeMs) => !Number.isNaN(timeMs));

/** Detects a line with events without parsing it. A JSON string cannot contain this, because its quotes are escaped. */
const EVENTS_MARKER = ',"e":[';

/** The changes that were seen while a file was written, oldest first. */
export function* changesIn(lines: readonly string[]): Generator<ClusterEvent> {
  for (const line of lines.slice(2)) {
    // A line that does not begin with a time is damaged, and fails to be parsed.
    if (!line.includes(EVENTS_MARKER) && TIME_PREFIX.test(line)) continue;
    const { e: rawEvents } = validateShape(momentSchema, parseRecordedLine(line));
    yield* validateShape(eventsSchema, sanitiseJson(rawEvents)).toReversed();
  }
}

/** Returns the time of the last event before the file began; undefined if there was none. */
export const lastChangeBefore = ([, stateLine = '{}']: readonly string[]): number | undefined => {
  const { events } = validateShape(
    z.object({ events: z.array(z.unknown()).default([]) }),
    parseRecordedLine(stateLine),
  );
  return events.length === 0 ? undefined : validateShape(eventSchema, events[0]).atMs;
};
