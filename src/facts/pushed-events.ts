/** Merges the events that a node pushes between two snapshots: unit changes, job ends, log lines and feed states. */

import type { PushedEvents } from '../model/cluster.ts';
import { withInvocations } from '../model/invocations.ts';
import type { LogLine, LogObservation, NodeUnits, Observation, UnitFacts } from '../model/observation.ts';
import { hasFailed, isActivating, isTriggeredOneshot, unitEndOf, unitIn } from '../model/unit-state.ts';
import { withCrashes } from './crash-series.ts';

/** The log lines kept per unit: enough to see how a step failed; the journal has the whole log. */
export const LOG_LINES_KEPT = 50;

export const NOTHING_PUSHED: PushedEvents = {
  feeds: {},
  logs: new Map(),
  logsDropped: 0,
  jobEnds: new Map(),
};

/** True when `a` is a later state of the unit than `b`, by the node's own clock. */
const isNewer = (a: UnitFacts, b: UnitFacts): boolean => (a.stateChangeMs ?? 0) > (b.stateChangeMs ?? 0);

/**
 * Adds to a unit its crashes and its last failed run, from its previous facts. `nowMs` is on the node's monotonic
 * clock.
 */
const withRunHistory = (
  unit: UnitFacts,
  previous: UnitFacts | undefined,
  nowMs: number | undefined,
): UnitFacts => {
  const next = withCrashes(unit, previous, nowMs);
  if (!isTriggeredOneshot(unit) || !isActivating(unit)) return next;
  const failedRun = previous !== undefined && hasFailed(previous) ? unitEndOf(previous) : previous?.failedRun;
  return failedRun === undefined ? next : { ...next, failedRun };
};

/**
 * The snapshot with one unit replaced by its state as pushed at `atMs`. A push about a unit that is not in the snapshot
 * is ignored. So is a push older than the snapshot's state: it may have queued behind the snapshot's response.
 */
export const withUnit = (snapshot: NodeUnits, pushed: UnitFacts, atMs: number): NodeUnits => {
  const previous = unitIn(snapshot, pushed.unit);
  if (previous === undefined || isNewer(previous, pushed)) return snapshot;
  const { monotonicMs } = snapshot;
  const nowMs = monotonicMs && Math.max(monotonicMs, pushed.stateChangeMs ?? 0);
  // No signal reports changed files, so the snapshot's corrected `needsReload` is kept.
  const { needsReload } = previous;
  const next = pushed.needsReload === needsReload ? pushed : { ...pushed, needsReload };
  return {
    ...snapshot,
    units: snapshot.units.map((unit) => (unit === previous ? withRunHistory(next, previous, nowMs) : unit)),
    pushedMs: new Map(snapshot.pushedMs).set(pushed.unit, atMs),
  };
};

/** Keeps pushed states that are newer than the new snapshot: a push may arrive while the snapshot is being taken. */
const keepPushed = (snapshot: NodeUnits, previous: NodeUnits | undefined): NodeUnits => {
  const pushedMs = new Map([...(previous?.pushedMs ?? [])].filter(([, atMs]) => atMs >= snapshot.atMs));
  if (previous === undefined || pushedMs.size === 0 || previous.bootId !== snapshot.bootId) return snapshot;
  return {
    ...snapshot,
    units: snapshot.units.map((unit) => {
      const pushedUnit = pushedMs.has(unit.unit) ? unitIn(previous, unit.unit) : undefined;
      return pushedUnit !== undefined && isNewer(pushedUnit, unit) ? pushedUnit : unit;
    }),
    pushedMs,
  };
};

/** Carries newer pushed states, crash series and failed runs over from the previous snapshot of the same boot. */
export const mergeWithPreviousSnapshot = (
  snapshot: NodeUnits,
  previous: NodeUnits | undefined,
): NodeUnits => {
  const merged = keepPushed(snapshot, previous);
  const previousUnits = new Map(
    previous?.bootId === snapshot.bootId ? previous?.units.map((unit) => [unit.unit, unit]) : [],
  );
  const units = merged.units.map((unit) =>
    withRunHistory(unit, previousUnits.get(unit.unit), merged.monotonicMs),
  );
  return { ...merged, units };
};

const includesLine = (lines: readonly LogLine[], { atMs, text }: LogLine): boolean =>
  lines.some((line) => line.atMs === atMs && line.text === text);

/** Prepends the older lines of a `backlog` to the stored lines of a unit. Both are oldest first. */
export const withBacklog = (
  storedLines: readonly LogLine[],
  backlog: readonly LogLine[],
): readonly LogLine[] => [
  ...backlog.filter(
    (line) => line.atMs <= (storedLines[0]?.atMs ?? Infinity) && !includesLine(storedLines, line),
  ),
  ...storedLines,
];

const withLines = (
  logs: PushedEvents['logs'],
  { lines, isBacklog }: LogObservation,
): PushedEvents['logs'] => {
  const next = new Map(logs);
  for (const [unit, receivedLines] of Map.groupBy(lines, (line) => line.unit)) {
    const storedLines = next.get(unit) ?? [];
    // The feed may repeat lines that a backlog has brought a moment before.
    const newLines = receivedLines.slice(
      receivedLines.findLastIndex((line) => includesLine(storedLines, line)) + 1,
    );
    const merged = isBacklog ? withBacklog(storedLines, receivedLines) : [...storedLines, ...newLines];
    next.set(unit, withInvocations(merged).slice(-LOG_LINES_KEPT));
  }
  return next;
};

type PushedObservation = Extract<Observation, { readonly kind: 'job-end' | 'log' | 'feed' }>;

export const withPushed = (events: PushedEvents, observation: PushedObservation): PushedEvents => {
  switch (observation.kind) {
    case 'job-end':
      return { ...events, jobEnds: new Map(events.jobEnds).set(observation.end.unit, observation.end) };
    case 'log':
      return {
        ...events,
        logs: withLines(events.logs, observation),
        logsDropped: events.logsDropped + observation.dropped,
        ...(observation.wall === undefined ? {} : { wall: observation.wall }),
      };
    case 'feed':
      return { ...events, feeds: { ...events.feeds, [observation.feed]: observation.state } };
  }
};
