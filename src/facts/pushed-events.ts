/** Merges the events that a node pushes between two snapshots: unit changes, job ends, log lines and feed states. */

import type { PushedEvents } from '../model/cluster.ts';
import { withInvocations } from '../model/invocations.ts';
import type { LogLine, LogObservation, NodeUnits, Observation, UnitFacts } from '../model/observation.ts';
import { endOf, hasFailed, isActivating, isRecurring, unitIn } from '../model/unit.ts';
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
const withPast = (unit: UnitFacts, known: UnitFacts | undefined, nowMs: number | undefined): UnitFacts => {
  const next = withCrashes(unit, known, nowMs);
  if (!isRecurring(unit) || !isActivating(unit)) return next;
  const failedRun = known !== undefined && hasFailed(known) ? endOf(known) : known?.failedRun;
  return failedRun === undefined ? next : { ...next, failedRun };
};

/**
 * The snapshot with one unit replaced by its state as pushed at `atMs`. A push about a unit that is not in the snapshot
 * is ignored. So is a push older than the snapshot's state: it may have queued behind the snapshot's answer.
 */
export const withUnit = (snapshot: NodeUnits, pushed: UnitFacts, atMs: number): NodeUnits => {
  const known = unitIn(snapshot, pushed.unit);
  if (known === undefined || isNewer(known, pushed)) return snapshot;
  const { monotonicMs } = snapshot;
  const nowMs = monotonicMs && Math.max(monotonicMs, pushed.stateChangeMs ?? 0);
  // No signal reports changed files, so the snapshot's corrected `needsReload` is kept.
  const { needsReload } = known;
  const next = pushed.needsReload === needsReload ? pushed : { ...pushed, needsReload };
  return {
    ...snapshot,
    units: snapshot.units.map((unit) => (unit === known ? withPast(next, known, nowMs) : unit)),
    pushedMs: new Map(snapshot.pushedMs).set(pushed.unit, atMs),
  };
};

/** Keeps pushed states that are newer than the new snapshot: a push may arrive while the snapshot is being taken. */
const keepPushed = (snapshot: NodeUnits, known: NodeUnits | undefined): NodeUnits => {
  const pushedMs = new Map([...(known?.pushedMs ?? [])].filter(([, atMs]) => atMs >= snapshot.atMs));
  if (known === undefined || pushedMs.size === 0 || known.bootId !== snapshot.bootId) return snapshot;
  return {
    ...snapshot,
    units: snapshot.units.map((unit) => {
      const other = pushedMs.has(unit.unit) ? unitIn(known, unit.unit) : undefined;
      return other !== undefined && isNewer(other, unit) ? other : unit;
    }),
    pushedMs,
  };
};

/** Carries newer pushed states, crash series and failed runs over from the previous snapshot of the same boot. */
export const continueFrom = (snapshot: NodeUnits, known: NodeUnits | undefined): NodeUnits => {
  const merged = keepPushed(snapshot, known);
  const before = new Map(
    known?.bootId === snapshot.bootId ? known?.units.map((unit) => [unit.unit, unit]) : [],
  );
  const units = merged.units.map((unit) => withPast(unit, before.get(unit.unit), merged.monotonicMs));
  return { ...merged, units };
};

const isIn = (lines: readonly LogLine[], { atMs, text }: LogLine): boolean =>
  lines.some((line) => line.atMs === atMs && line.text === text);

/** Prepends the older lines of a `backlog` to the `kept` lines of a unit. Both are oldest first. */
export const withBacklog = (kept: readonly LogLine[], backlog: readonly LogLine[]): readonly LogLine[] => [
  ...backlog.filter((line) => line.atMs <= (kept[0]?.atMs ?? Infinity) && !isIn(kept, line)),
  ...kept,
];

const withLines = (
  logs: PushedEvents['logs'],
  { lines, isBacklog }: LogObservation,
): PushedEvents['logs'] => {
  const next = new Map(logs);
  for (const [unit, all] of Map.groupBy(lines, (line) => line.unit)) {
    const kept = next.get(unit) ?? [];
    // The feed may repeat lines that a backlog has brought a moment before.
    const fresh = all.slice(all.findLastIndex((line) => isIn(kept, line)) + 1);
    const merged = isBacklog ? withBacklog(kept, all) : [...kept, ...fresh];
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
