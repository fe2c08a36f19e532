/**
 * Encodes a console's observations as lines of JSON. A file has a header, the initial state, and then one line for each
 * moment, which is one evaluation of the cluster. Most results in a healthy cluster repeat the previous one, and are
 * stored as just two numbers. Pure.
 */

import { isDeepStrictEqual } from 'node:util';
import { SLOWER_CHECK } from '../../diagnose/signals/delays.ts';
import { isRestartMessage } from '../../facts/crash-series.ts';
import { interpretResponse } from '../../facts/health-response.ts';
import { mayExplain } from '../../logs/error-line.ts';
import { withoutValues } from '../../logs/file-lines.ts';
import { WARNING } from '../../logs/log-types.ts';
import { filterRecords } from '../../logs/records.ts';
import type { Action } from '../../model/action.ts';
import { actionsOf, singlePlanOf } from '../../model/actions/rollouts.ts';
import { serversOf } from '../../model/checks/kinds.ts';
import type { CheckFacts, ClusterFacts, PushedEvents } from '../../model/cluster.ts';
import type { CheckTarget } from '../../model/inventory.ts';
import { isJsonObject } from '../../model/json.ts';
import type { Memory } from '../../model/memory-schema.ts';
import type {
  LogLine,
  NodeResults,
  NodeUnits,
  Observation,
  ProbeResult,
  UnitSettings,
} from '../../model/observation.ts';
import type { Rollout } from '../../model/rollout.ts';
import { reuseIfEqual } from '../../model/structural-sharing.ts';
import { redactCommand, redactForStorage } from '../../model/text/redact.ts';
import { remoteCommand } from '../../model/text/shell-quote.ts';
import { DEFAULT_SLOW_MS } from '../../model/topology/check-schedule.ts';
import { deltaOf } from './delta.ts';
import { FORMAT, VERSION } from './format.ts';
import type { RecordedConsoleState } from './moment.ts';
import {
  expectedMonotonicMs,
  lastObservationsBySubject,
  RESULT_FIELDS,
  subjectOf,
  toStoredRollout,
} from './moment.ts';
import type { StoredCheck } from './schema/facts.ts';
import { encodeTimeZone } from './zone.ts';

/** Stores each map of the memory as a list, because its entries have their keys. */
const encodeMemory = ({ instances, services, nodes, ...memory }: Memory) => ({
  instances: [...instances.values()],
  services: [...services.values()],
  nodes: [...nodes.values()],
  ...memory,
});

const EVENTS_KEPT = 100;
const ACTIONS_KEPT = 20;
const ROLLOUTS_KEPT = 5;
/** Only this many results are kept for a check that has always passed in time. Other checks keep their history. */
const PASSES_KEPT = 4;

const toJson = (value: unknown): string =>
  JSON.stringify(value, (key, inner: unknown) => {
    // A plain word among the arguments of a sudo command may be a password.
    if (key === 'plainCommand') return undefined;
    // Every plan of an ad hoc command has a copy of the typed line.
    if (key === 'adHocLine' && typeof inner === 'string') return redactCommand(inner);
    return inner instanceof Map ? [...inner] : inner;
  });

/** A check may log in with its command, its lines or the query of its path. None is needed to replay its results. */
const withoutCheckArguments = (_: string, value: unknown): unknown => {
  if (!isJsonObject(value)) return value;
  const { kind, run, send, path } = value;
  if (typeof path === 'string' && path.includes('?'))
    return { ...value, path: redactForStorage(path, Infinity) };
  if (kind === 'line' && Array.isArray(send)) return { ...value, send: send.map(redactCommand) };
  if (kind !== 'command' || !Array.isArray(run)) return value;
  const line = remoteCommand(run);
  const redacted = redactCommand(line);
  return redacted === line ? value : { ...value, run: redacted.split(' ') };
};

/** Converts a check's facts to their stored form, in which the fields refer to a list of distinct results by index. */
const encodeCheck = ({ target, history, ...facts }: CheckFacts) => {
  const results: ProbeResult[] = [];
  const indexes: Partial<Record<(typeof RESULT_FIELDS)[number], number>> = {};
  for (const name of RESULT_FIELDS) {
    const probeResult = facts[name];
    if (probeResult === undefined) continue;
    if (!results.includes(probeResult)) results.push(probeResult);
    indexes[name] = results.indexOf(probeResult);
  }
  const { failuresInRow, passesInRow } = facts;
  const limitMs = Math.min(SLOWER_CHECK.leastMs, target.spec.slowMs ?? DEFAULT_SLOW_MS);
  const hasAlwaysPassed = history.every(({ ok, totalMs }) => ok && totalMs <= limitMs);
  return {
    results,
    ...indexes,
    failuresInRow,
    passesInRow,
    history: hasAlwaysPassed ? history.slice(-PASSES_KEPT) : history,
  } satisfies Omit<StoredCheck, 'results' | 'history'> & Record<string, unknown>;
};

/** Drops ordinary log lines: they are numerous, do not explain failures, and may contain private data. */
const relevantLines = (lines: readonly LogLine[]): readonly LogLine[] =>
  filterRecords(lines, (record) => record.isTrace || mayExplain(record) || isRestartMessage(record));

const encodePushedEvents = (events: PushedEvents) => ({
  ...events,
  logs: new Map(
    [...events.logs].flatMap(([unit, lines]) => {
      const keptLines = relevantLines(lines);
      return keptLines.length === 0 ? [] : [[unit, keptLines]];
    }),
  ),
});

/** A command line may hold a secret that masking does not recognise. */
const withoutCommands = (settings: readonly UnitSettings[]): readonly UnitSettings[] =>
  settings.map(({ commands: _, ...otherSettings }) => otherSettings);

/** A new line that is no warning is an ordinary one, and so is the last line of a log that has stopped. */
const withoutPrivateLines = (result: NodeResults['logErrors']): NodeResults['logErrors'] => ({
  ...result,
  ...(result.silences && { silences: result.silences.map(({ text: _, ...silence }) => silence) }),
  ...(result.newLines && {
    newLines: result.newLines.map((line) =>
      line.priority > WARNING ? { ...line, text: withoutValues(line.text) } : line,
    ),
  }),
});

const recordable = (observation: Observation): Observation => {
  if (observation.kind === 'logErrors')
    return { ...observation, response: withoutPrivateLines(observation.response) };
  return observation.kind === 'unitSettings'
    ? { ...observation, response: withoutCommands(observation.response) }
    : observation;
};

const encodeFacts = (facts: ClusterFacts) => ({
  ...facts,
  unitSettings: new Map([...facts.unitSettings].map(([node, settings]) => [node, withoutCommands(settings)])),
  logErrors: new Map([...facts.logErrors].map(([node, result]) => [node, withoutPrivateLines(result)])),
  checks: [...facts.checks.values()].map(encodeCheck),
  pushed: new Map([...facts.pushed].map(([node, events]) => [node, encodePushedEvents(events)])),
});

/**
 * A latency below the check's slow limit is recorded again only if it has doubled or halved, and changed by at least
 * `LATENCY_MS`. The time in which this process could not run is ignored, because it always varies on a busy host.
 */
const LATENCY_FACTOR = 2;
const LATENCY_MS = 20;

const hasSimilarLatency = (before: ProbeResult, result: ProbeResult, { spec }: CheckTarget): boolean => {
  const previousMs = before.phases.totalMs;
  const currentMs = result.phases.totalMs;
  const limitMs = spec.slowMs ?? DEFAULT_SLOW_MS;
  if (previousMs > limitMs || currentMs > limitMs) return false;
  return (
    Math.abs(previousMs - currentMs) < LATENCY_MS ||
    Math.max(previousMs, currentMs) < LATENCY_FACTOR * Math.min(previousMs, currentMs)
  );
};

/** The results are equal, apart from their time, their latency and their response. */
const hasSameOutcome = (before: ProbeResult, result: ProbeResult): boolean =>
  // Two passes are the usual case, and need no deep comparison.
  (before.ok &&
    result.ok &&
    before.certificate === result.certificate &&
    before.fromNode === result.fromNode &&
    before.insecure === result.insecure) ||
  deltaOf(before, { ...result, atMs: before.atMs, phases: before.phases, response: before.response }) ===
    undefined;

/** True if the result repeats the previous one. The response's text may differ if it parses to the same values. */
const isRepeat = (before: ProbeResult, result: ProbeResult, target: CheckTarget): boolean => {
  if (!hasSameOutcome(before, result) || !hasSimilarLatency(before, result, target)) return false;
  if (reuseIfEqual(before.response, result.response) === before.response) return true;
  if (!result.ok || !before.ok || !isDeepStrictEqual(serversOf(before.response), serversOf(result.response)))
    return false;
  const reading = interpretResponse(target.spec, before);
  return reuseIfEqual(reading, interpretResponse(target.spec, result)) === reading;
};

/** Returns the drift of the node's clock in µs if the snapshot repeats the previous one, and otherwise undefined. */
const driftIfRepeated = (before: NodeUnits, snapshot: NodeUnits): number | undefined => {
  const { atMs, monotonicMs } = snapshot;
  if (before.monotonicMs === undefined || monotonicMs === undefined) return undefined;
  const previousTimes = { atMs: before.atMs, monotonicMs: before.monotonicMs };
  const driftUs = Math.round((monotonicMs - expectedMonotonicMs(previousTimes, atMs, 0)) * 1000);
  // The decoder must be able to restore the exact time from the rounded drift.
  if (expectedMonotonicMs(previousTimes, atMs, driftUs) !== monotonicMs) return undefined;
  // Equal units are found faster as a whole than field by field.
  const units = reuseIfEqual(before.units, snapshot.units);
  return deltaOf(before, { ...snapshot, ...previousTimes, units }) === undefined ? driftUs : undefined;
};

/** Returns the action as it is recorded, with its `storedMessage` in place of a message that may quote output. */
const withoutOutput = ({ storedMessage, ...action }: Action): Action => ({
  ...action,
  message: storedMessage ?? action.message,
});

/** True if the action has changed in more than the seconds in its text. */
const hasActionChanged = (action: Action, stored: Action | undefined): boolean =>
  stored === undefined ||
  (action !== stored &&
    (action.stage === undefined ||
      action.stage !== stored.stage ||
      action.phase !== stored.phase ||
      action.outcome !== stored.outcome));

const progressOf = (rollout: Rollout) => toStoredRollout(rollout, { isPlanStored: true });

/** True if a rollout of several steps has changed in more than its actions, which are written separately. */
const hasProgressed = (rollout: Rollout, stored: Rollout | undefined): boolean =>
  rollout !== stored &&
  !singlePlanOf(rollout.plan) &&
  !isDeepStrictEqual(progressOf(rollout), stored && progressOf(stored));

/** True if the clock was set back: the order of all observations then matters. */
const wasSetBack = ({ checks, units }: ClusterFacts, observations: readonly Observation[]): boolean =>
  observations.some((observation) => {
    if (observation.kind === 'probe')
      return observation.result.atMs < (checks.get(observation.check)?.last?.atMs ?? 0);
    return (
      observation.kind === 'units' && observation.snapshot.atMs < (units.get(observation.node)?.atMs ?? 0)
    );
  });

/** The observations of one moment, in the form in which they are stored. */
type EncodedMoment = {
  readonly atMs: number;
  /** Two numbers for each result: the index of its check, and its age in ms. */
  readonly repeatedResults: number[];
  /** Three numbers for each snapshot: the index of its node, its age in ms, and the node's clock drift in µs. */
  readonly repeatedSnapshots: number[];
  /** All other observations, either in full or as a pair of a subject and a delta. */
  readonly entries: unknown[];
  /** The subjects in `entries`. Repeats are decoded first, so a later observation of these cannot be stored as one. */
  readonly changedSubjects: Set<string>;
};

type ObservationOf<Kind extends Observation['kind']> = Extract<Observation, { readonly kind: Kind }>;

/** Adds an observation of a kind that is never stored as a delta. */
const addInFull = (moment: EncodedMoment, observation: Observation): void => {
  // A pushed unit may be older or newer than a snapshot in the same moment.
  if (observation.kind === 'unit') moment.changedSubjects.add(`units ${observation.node}`);
  if (observation.kind !== 'log') {
    moment.entries.push(observation);
    return;
  }
  const lines = relevantLines(observation.lines);
  if (lines.length > 0) moment.entries.push({ ...observation, lines });
};

/**
 * Returns a function that encodes the observations of each moment, relative to this initial state and earlier moments.
 */
const createObservationEncoder = ({ facts, inventory }: RecordedConsoleState) => {
  /** For each check: its index, its last result that was not a repeat, and the number of that moment. */
  const checks = new Map(
    [...facts.checks.values()].map(({ target, last }, index) => [
      target.id,
      { index, target, last, changedInMoment: 0 },
    ]),
  );
  const nodeIndexes = new Map(inventory.nodes.map(({ name }, index) => [name, index]));
  const lastBySubject = lastObservationsBySubject({
    checks: [...facts.checks].map(([id, { last }]) => ({ id, last })),
    units: facts.units,
  });
  let momentNumber = 0;

  const tryRepeatResult = (moment: EncodedMoment, observation: ObservationOf<'probe'>): boolean => {
    const check = checks.get(observation.check);
    if (check?.last === undefined || check.changedInMoment === momentNumber) return false;
    if (!isRepeat(check.last, observation.result, check.target)) return false;
    moment.repeatedResults.push(check.index, moment.atMs - observation.result.atMs);
    return true;
  };

  const tryRepeatSnapshot = (moment: EncodedMoment, { node, snapshot }: ObservationOf<'units'>): boolean => {
    const subject = `units ${node}`;
    const previous = lastBySubject.get(subject) as ObservationOf<'units'> | undefined;
    if (previous === undefined || moment.changedSubjects.has(subject)) return false;
    const index = nodeIndexes.get(node);
    const driftUs = driftIfRepeated(previous.snapshot, snapshot);
    if (index === undefined || driftUs === undefined) return false;
    moment.repeatedSnapshots.push(index, moment.atMs - snapshot.atMs, driftUs);
    return true;
  };

  /** Adds the observation as a repeat of the previous one. Returns false if that is not possible. */
  const tryRepeat = (moment: EncodedMoment, observation: Observation): boolean => {
    if (observation.kind === 'probe') return tryRepeatResult(moment, observation);
    return observation.kind === 'units' && tryRepeatSnapshot(moment, observation);
  };

  const addDelta = (moment: EncodedMoment, subject: string, observation: Observation): void => {
    moment.changedSubjects.add(subject);
    moment.entries.push([subject, deltaOf(lastBySubject.get(subject), observation) ?? {}]);
    lastBySubject.set(subject, observation);
    if (observation.kind !== 'probe') return;
    const check = checks.get(observation.check);
    if (check === undefined) return;
    check.last = observation.result;
    check.changedInMoment = momentNumber;
  };

  return (observations: readonly Observation[], atMs: number, mustKeepOrder: boolean): EncodedMoment => {
    const moment: EncodedMoment = {
      atMs,
      repeatedResults: [],
      repeatedSnapshots: [],
      entries: [],
      changedSubjects: new Set(),
    };
    momentNumber += 1;
    for (const observation of observations.map(recordable)) {
      if (!mustKeepOrder && tryRepeat(moment, observation)) continue;
      const subject = subjectOf(observation);
      if (subject === undefined) addInFull(moment, observation);
      else addDelta(moment, subject, observation);
    }
    return moment;
  };
};

export type Encoder = ReturnType<typeof beginFile>['encoder'];

/** Starts a file with the complete state, so that it can be read alone. Returns the first two lines and an encoder. */
export const beginFile = (state: RecordedConsoleState) => {
  const { topology, inventory, options, facts, cluster, events, nowMs, timeZone } = state;
  const actions = actionsOf(state.rollouts);
  const rollouts = state.rollouts.filter(({ plan }) => !singlePlanOf(plan)).slice(0, ROLLOUTS_KEPT);
  const encodeObservations = createObservationEncoder(state);
  const storedActions = new Map(actions.map((action) => [action.id, action]));
  const storedRollouts = new Map(rollouts.map((rollout) => [rollout.id, rollout]));
  let memory = encodeMemory(cluster.memory);
  let { lag } = options;

  const recordedTopology: unknown = JSON.parse(JSON.stringify(topology, withoutCheckArguments));
  const header = { format: FORMAT, version: VERSION, topology: recordedTopology, inventory, options };
  const initialState = {
    atMs: nowMs,
    facts: encodeFacts(facts),
    memory,
    events: events.slice(0, EVENTS_KEPT),
    actions: actions
      .filter(({ part }, index) => index < ACTIONS_KEPT || storedRollouts.has(part?.rollout ?? ''))
      .map(withoutOutput),
    rollouts: rollouts.map((rollout) => toStoredRollout(rollout, { isPlanStored: false })),
  };
  return {
    lines: `${toJson({ ...header, ...encodeTimeZone(timeZone, nowMs) })}\n${toJson(initialState)}\n`,
    encoder: {
      /** Returns the line for one moment. `before` is the state to which these observations were added. */
      moment: (
        observations: readonly Observation[],
        before: RecordedConsoleState,
        after: RecordedConsoleState,
      ): string => {
        const lastSeq = before.events[0]?.seq ?? 0;
        const newEvents =
          after.events === before.events ? [] : after.events.filter(({ seq }) => seq > lastSeq);
        const changedActions = actionsOf(after.rollouts).filter((action) =>
          hasActionChanged(action, storedActions.get(action.id)),
        );
        for (const action of changedActions) storedActions.set(action.id, action);
        const changedRollouts = after.rollouts.filter((rollout) =>
          hasProgressed(rollout, storedRollouts.get(rollout.id)),
        );
        const progress = changedRollouts.map((rollout) =>
          toStoredRollout(rollout, { isPlanStored: storedRollouts.has(rollout.id) }),
        );
        for (const rollout of changedRollouts) storedRollouts.set(rollout.id, rollout);
        const hasLagChanged = after.options.lag !== lag;
        lag = after.options.lag;
        const previousMemory = memory;
        memory = encodeMemory(after.cluster.memory);
        const memoryDelta = deltaOf(previousMemory, memory);
        const mustKeepOrder = wasSetBack(before.facts, observations);
        const { repeatedResults, repeatedSnapshots, entries } = encodeObservations(
          observations,
          after.nowMs,
          mustKeepOrder,
        );
        // The keys are single letters to save space. `decode.ts` has their schema.
        const line = toJson({
          // The reader finds the time without parsing the line, so it comes first.
          t: after.nowMs,
          ...(repeatedResults.length > 0 && { r: repeatedResults }),
          ...(repeatedSnapshots.length > 0 && { u: repeatedSnapshots }),
          ...(entries.length > 0 && { o: entries }),
          ...(memoryDelta && { m: memoryDelta }),
          ...(hasLagChanged && { l: lag ?? null }),
          ...(newEvents.length > 0 && { e: newEvents }),
          ...(changedActions.length > 0 && { j: changedActions.map(withoutOutput) }),
          ...(progress.length > 0 && { p: progress.toReversed() }),
        });
        return `${line}\n`;
      },
    },
  };
};
