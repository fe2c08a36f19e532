/**
 * Determines what an unresolved action did to one unit: compares its present run with the one before the command and
 * with what other actions did. Pure.
 */

import { whySkipped } from '../../diagnose/next-steps/start-warnings.ts';
import { resultText } from '../../diagnose/reasons/unit-end.ts';
import { unitLabel } from '../../model/actions/action-name.ts';
import { isVerb, verbs } from '../../model/actions/verbs.ts';
import type { NodeUnits, UnitFacts } from '../../model/observation.ts';
import { formatAge } from '../../model/text/durations.ts';
import { stepByName } from '../../model/topology/graph.ts';
import type { Topology } from '../../model/topology.ts';
import { hasFailed, hasJob, isIdle, isInactive, isStopping, wasKilled } from '../../model/unit.ts';
import type { AuditEntry } from '../audit/model.ts';
import { runEnd } from './unit-run.ts';

/**
 * A run that begins later than this after the command, or than three times the expected duration, may have another
 * cause.
 */
const ATTRIBUTION_MS = 120_000;
/** Tolerance for comparing the node's clock with the console's, which relies on a single snapshot. */
const SLACK_MS = 2000;

export type UnitOutcome =
  | { readonly kind: 'open'; readonly why: string }
  /** The unit is as it was before the command. */
  | { readonly kind: 'same' }
  | { readonly kind: 'unclear'; readonly why: string }
  | { readonly kind: 'failed'; readonly why: string; readonly run?: string }
  /** `afterMs`: time from the command to this result, where known. */
  | { readonly kind: 'done'; readonly afterMs?: number; readonly run?: string };

/** Another action on the same cluster. `isRunning`: its console still watches it. */
export type ConcurrentAction = { readonly entry: AuditEntry; readonly isRunning: boolean };

export type UnresolvedAction = {
  readonly entry: AuditEntry;
  readonly snapshot: NodeUnits;
  readonly topology: Topology;
  readonly concurrent: readonly ConcurrentAction[];
};

/**
 * Converts a time of the node's monotonic clock to ms since the command; undefined when the node's clock is not known.
 */
export const sinceSent = (
  { entry, snapshot }: Pick<UnresolvedAction, 'entry' | 'snapshot'>,
  atMs: number | undefined,
): number | undefined =>
  atMs === undefined || atMs === 0 || snapshot.monotonicMs === undefined
    ? undefined
    : snapshot.atMs - (snapshot.monotonicMs - atMs) - entry.atMs;

const isLate = ({ expectedMs }: AuditEntry, ms: number): boolean =>
  ms > Math.max(ATTRIBUTION_MS, 3 * expectedMs);

type Effect = {
  readonly unit: UnitFacts;
  /** The run that was begun; absent when the unit was stopped. */
  readonly run?: string;
  /** Time since the command, ms, where known. */
  readonly afterMs: number | undefined;
};

/**
 * Checks whether another action may have caused this: either its record names the run, or it came in between and its
 * result is not known.
 */
const byAnother = (
  { entry, concurrent }: UnresolvedAction,
  { unit, run, afterMs }: Effect,
): UnitOutcome | undefined => {
  const isAlike = ({ verb }: AuditEntry): boolean =>
    isVerb(verb) && verbs[verb][run === undefined ? 'leavesDown' : 'needsHealth'] === true;
  const name = unitLabel(unit.unit);
  const what = run === undefined ? 'stopped' : 'started again';
  for (const { entry: other, isRunning } of concurrent) {
    const about = [...other.units, ...other.takesAlong, ...other.starts];
    if (other.id === entry.id || other.node !== entry.node || !isAlike(other)) continue;
    if (!about.includes(unit.unit)) continue;
    const { end } = other;
    const isClaimed = run !== undefined && end?.runs.get(unit.unit) === run;
    const isBetween =
      other.atMs > entry.atMs &&
      (afterMs === undefined || entry.atMs + afterMs >= other.atMs - SLACK_MS) &&
      // The record of a finished action lists the runs that it began. For a stop, having finished is the only evidence.
      (end === undefined || (run === undefined && end.outcome !== 'cancelled' && end.outcome !== 'refused'));
    if (isClaimed) return { kind: 'unclear', why: `${name} was ${what} by another action` };
    if (!isBetween) continue;
    return isRunning
      ? { kind: 'open', why: `another action on ${name} has not ended` }
      : { kind: 'unclear', why: `${name} may have been ${what} by another action` };
  }
  return undefined;
};

/** The result for a unit without a new run: systemd may have stopped it and then skipped or cancelled its start. */
const withoutRun = (lookup: UnresolvedAction, unit: UnitFacts): UnitOutcome => {
  const stoppedMs = sinceSent(lookup, unit.inactiveEnterMs);
  const triedMs = sinceSent(lookup, unit.conditionMs);
  const isSince = (ms: number | undefined): boolean => ms !== undefined && ms >= -SLACK_MS;
  if (!isIdle(unit) || (!isSince(stoppedMs) && !isSince(triedMs))) return { kind: 'same' };
  const others = byAnother(lookup, { unit, afterMs: stoppedMs ?? triedMs });
  if (others !== undefined) return others;
  const why = isSince(triedMs) ? whySkipped(unit) : undefined;
  // A first-boot step whose condition is not met has usually done its work.
  const isStep = stepByName(lookup.topology, unit.unit) !== undefined;
  if (why !== undefined && isStep && !lookup.entry.units.includes(unit.unit)) return { kind: 'done' };
  return {
    kind: 'failed',
    why: `${unitLabel(unit.unit)} was not started${why === undefined ? ' again' : `: ${why}`}`,
  };
};

/** The result for a unit that should have got a new run. */
export const runOutcome = (lookup: UnresolvedAction, unit: UnitFacts): UnitOutcome => {
  const { entry, topology } = lookup;
  const name = unitLabel(unit.unit);
  const before = entry.before.get(unit.unit);
  const run = unit.invocation ?? '';
  const begunMs = sinceSent(lookup, unit.inactiveExitMs);
  const isNew =
    run !== '' && (before === undefined ? begunMs !== undefined && begunMs >= -SLACK_MS : run !== before);
  if (hasJob(unit)) return { kind: 'open', why: `systemd still has a job for ${name}` };
  if (!isNew) return withoutRun(lookup, unit);
  if (begunMs !== undefined && begunMs < -SLACK_MS) {
    return { kind: 'unclear', why: `${name} was started again before the command` };
  }
  if (begunMs !== undefined && isLate(entry, begunMs)) {
    return { kind: 'unclear', why: `the run of ${name} began ${formatAge(begunMs)} after the command` };
  }
  const others = byAnother(lookup, { unit, run, afterMs: begunMs });
  if (others !== undefined) return others;
  const end = runEnd(unit, stepByName(topology, unit.unit)?.remainAfterExit === false);
  switch (end) {
    case 'up':
    case 'done':
      // systemd restarted the unit by itself after a failure, so this run may have nothing to do with the command.
      return end === 'up' && (unit.restarts ?? 0) > 0
        ? { kind: 'unclear', why: `systemd has started ${name} again by itself` }
        : { kind: 'done', afterMs: begunMs, run };
    case 'failed':
      return { kind: 'failed', why: `${name} ${resultText(unit) || 'failed'}`, run };
    case 'stopped':
      return { kind: 'failed', why: `${name} stopped again`, run };
    case 'moving':
      return { kind: 'open', why: `${name} is ${unit.active}` };
    default:
      return end satisfies never;
  }
};

/** The unit has a run, and it is not the one from before the command. */
const isOtherRun = ({ entry }: UnresolvedAction, { unit, invocation = '' }: UnitFacts): boolean => {
  const before = entry.before.get(unit) ?? '';
  return before !== '' && invocation !== '' && invocation !== before;
};

export const stopOutcome = (lookup: UnresolvedAction, unit: UnitFacts): UnitOutcome => {
  const { entry } = lookup;
  const name = unitLabel(unit.unit);
  if (hasJob(unit)) return { kind: 'open', why: `systemd still has a job for ${name}` };
  if (isInactive(unit) || hasFailed(unit)) {
    const endedMs = sinceSent(lookup, unit.inactiveEnterMs);
    if (isOtherRun(lookup, unit))
      return { kind: 'unclear', why: `${name} was started again and then stopped` };
    if (endedMs !== undefined && endedMs < -SLACK_MS) {
      return { kind: 'unclear', why: `${name} stopped before the command` };
    }
    if (endedMs !== undefined && isLate(entry, endedMs)) {
      return { kind: 'unclear', why: `${name} stopped ${formatAge(endedMs)} after the command` };
    }
    const others = byAnother(lookup, { unit, afterMs: endedMs });
    if (others !== undefined) return others;
    return hasFailed(unit)
      ? { kind: 'failed', why: `${name} ${resultText(unit) || 'failed'}`, run: unit.invocation ?? '' }
      : { kind: 'done', afterMs: endedMs };
  }
  if (isStopping(unit)) return { kind: 'open', why: `${name} is deactivating` };
  const before = entry.before.get(unit.unit);
  return before !== undefined && before !== '' && unit.invocation === before
    ? { kind: 'same' }
    : { kind: 'unclear', why: `${name} was started again` };
};

/** A killed unit counts as failed, which is what was asked for. */
export const killOutcome = (lookup: UnresolvedAction, unit: UnitFacts): UnitOutcome => {
  const outcome = stopOutcome(lookup, unit);
  return outcome.kind === 'failed' && wasKilled(unit) ? { kind: 'done' } : outcome;
};
