/**
 * Watches an action after its command was sent, until its units reach the goal of its verb or the time is up. If the
 * result of the command was lost, for example with the ssh connection, the units must also show that it ran.
 */

import type { ActionOutcome } from '../../model/action.ts';
import { unitLabel } from '../../model/actions/action-name.ts';
import { verbs } from '../../model/actions/verbs.ts';
import type { UnitFacts } from '../../model/observation.ts';
import { formatAge } from '../../model/text/durations.ts';
import { sentenceList } from '../../model/text/phrases.ts';
import type { UnitName } from '../../model/topology.ts';
import { isDownForGood } from '../../model/unit-state.ts';
import { blamedFaultText } from './attribution.ts';
import {
  ABANDONED,
  type ActionEnd,
  type Goal,
  type GoalEvidence,
  type LostResult,
  type SentAction,
  type UnitStatus,
} from './goal.ts';
import { GOALS } from './goals.ts';
import { type Moment, polling, settle, type Waiting, waiting } from './settle.ts';
import { isNewRun, readableUnitIn, runState } from './unit-status.ts';
import { type Verification, worsened } from './verifier.ts';

export type TrackedAction = SentAction &
  Pick<Verification, 'signal' | 'onProgress'> & {
    /** Monotonic time at which the command was sent, ms. */
    readonly sentAtMs: number;
    /** Only polls from this wall time on count as evidence, ms. */
    readonly sinceMs: number;
    /** Reports the InvocationIDs of the runs that the action has started so far, by unit. */
    readonly onRuns: (runs: ReadonlyMap<UnitName, string>) => void;
  };

type NamedStatus = UnitStatus & { readonly name: UnitName };

/** Missing data is no failure, so a recovery that cannot be seen gets this many times its timeout. */
const NO_DATA_FACTOR = 4;
/** A service that becomes healthy just before the timeout gets this many times `stableMs` to prove it. */
const GRACE_FACTOR = 3;
/** New workers may fail the checks for this long after a reload, ms. */
const RELOAD_GRACE_MS = 8000;
/** If the units of an action end differently, the first of their outcomes in this list is the action's. */
const PRECEDENCE: readonly ActionOutcome[] = ['timeout', 'not-healthy', 'failed', 'unknown'];

/** Returns "flaredb and iam: queued by systemd; novanet: failed, exit 3". The only unit of a goal is not named. */
const statusText = ({ units }: Goal, statuses: readonly NamedStatus[]): string =>
  [...Map.groupBy(statuses, ({ detail }) => detail)]
    .map(([detail, group]) =>
      units.length === 1 ? detail : `${sentenceList(group.map(({ name }) => unitLabel(name)))}: ${detail}`,
    )
    .join('; ');

/** Builds the result of a goal that these units have missed. If there are none, the health was not stable in time. */
const missedGoal = (goal: Goal, unsuccessfulUnits: readonly NamedStatus[]): ActionEnd => {
  const outcome =
    PRECEDENCE.find((candidate) => unsuccessfulUnits.some((status) => status.outcome === candidate)) ??
    'not-healthy';
  const reason = statusText(goal, unsuccessfulUnits) || 'it became healthy only just now';
  if (outcome === 'failed') return { outcome, message: reason };
  if (outcome === 'unknown') return { outcome, message: `result not known: ${reason}` };
  const state = outcome === 'timeout' ? 'not done' : 'not healthy';
  return { outcome, message: `${state} after ${formatAge(goal.timeoutMs)}: ${reason}` };
};

/** An uninterrupted period in which all units have been at their goal. */
type SuccessStreak = {
  /** The monotonic time at which the streak began, ms. */
  readonly fromMs: number;
  /** The wall time of the polls that first showed the success, ms. */
  readonly polledAtMs: number;
  /** The wall time from which polls counted as evidence when the streak began, ms. */
  readonly sinceMs: number;
};

/** The state of the wait for one goal, which is updated whenever the facts change. */
type GoalWatch = {
  readonly action: TrackedAction;
  readonly goal: Goal;
  /** How long the wait had lasted when the timeout began, ms. */
  timeoutFromMs: number;
  /** The exit code or a change of the units shows that the command ran. */
  hasCommandRun: boolean;
  /** Set only while the goal is reached. */
  streak?: SuccessStreak;
};

/** The state of a goal's units at one moment. */
type GoalSample = {
  readonly observed: GoalEvidence;
  readonly statuses: readonly NamedStatus[];
  /** Monotonic time, ms. */
  readonly nowMs: number;
  /** The wall time of the oldest poll on which the statuses rely, ms. */
  readonly polledAtMs: number;
};

const isUnsuccessful = ({ outcome }: UnitStatus): boolean => outcome !== 'succeeded';

const reportNewRuns = (
  { plan, snapshotBefore, onRuns }: TrackedAction,
  units: readonly UnitFacts[],
): void => {
  const startedUnits = units.filter((unit) => isNewRun(unit, readableUnitIn(snapshotBefore, unit.unit)));
  if (verbs[plan.verb].needsHealth && startedUnits.length > 0)
    onRuns(new Map(startedUnits.map(({ unit, invocation = '' }) => [unit, invocation])));
};

/** Reads the units from the polls since `sinceMs`, reports their new runs, and notes any sign that the command ran. */
const takeSample = (watch: GoalWatch, sinceMs: number): GoalSample => {
  const { action, goal } = watch;
  const { options, plan, snapshotBefore } = action;
  const cluster = options.cluster();
  const lastSnapshot = cluster.facts.units.get(plan.target.node);
  const snapshot = lastSnapshot !== undefined && lastSnapshot.atMs >= sinceMs ? lastSnapshot : undefined;
  const units = goal.units.flatMap((name) => readableUnitIn(snapshot, name) ?? []);
  reportNewRuns(action, units);
  watch.hasCommandRun ||=
    snapshotBefore !== undefined &&
    units.some((unit) => goal.showsEffect(unit, readableUnitIn(snapshotBefore, unit.unit)));

  const observed = { cluster, snapshot, sinceMs };
  const statuses = goal.units.map((name): NamedStatus => ({ name, ...goal.statusOf(name, observed) }));
  const polledAtMs = Math.min(...statuses.map((status) => status.polledAtMs ?? lastSnapshot?.atMs ?? 0));
  return { observed, statuses, nowMs: options.clock.monotonic(), polledAtMs };
};

/** Begins, continues or ends the streak of successes. */
const nextStreak = ({ streak, hasCommandRun }: GoalWatch, sample: GoalSample): SuccessStreak | undefined => {
  if (!hasCommandRun || sample.statuses.some(isUnsuccessful)) return undefined;
  const { sinceMs } = sample.observed;
  // `sinceMs` changes when the wall clock is set back, and earlier polls cannot be compared with later ones.
  if (streak?.sinceMs === sinceMs) return streak;
  return { fromMs: sample.nowMs, polledAtMs: sample.polledAtMs, sinceMs };
};

/** Returns the goal's timeout, which is extended while data are missing or a service is proving its stability. */
const timeLimitMs = ({ goal, streak }: GoalWatch, statuses: readonly UnitStatus[]): number => {
  const { stableMs, timeoutMs } = goal;
  if (stableMs === undefined) return timeoutMs;
  if (streak !== undefined) return timeoutMs + GRACE_FACTOR * stableMs;
  const failures = statuses.filter(isUnsuccessful);
  const hasNoData = failures.length > 0 && failures.every(({ outcome }) => outcome === 'unknown');
  return hasNoData ? NO_DATA_FACTOR * timeoutMs : timeoutMs;
};

/** Returns the result when there is nothing more to wait for. */
const finalResult = (
  { action, goal, streak, hasCommandRun }: GoalWatch,
  { nowMs, observed, statuses }: GoalSample,
): ActionEnd | Goal => {
  const { lostResult, sentAtMs } = action;
  if (streak !== undefined) return goal.conclude(nowMs - sentAtMs, observed);
  if (hasCommandRun || lostResult === undefined) return missedGoal(goal, statuses.filter(isUnsuccessful));
  return {
    outcome: lostResult.timedOut ? 'timeout' : 'unknown',
    message: `${lostResult.why}; no sign that it ran`,
  };
};

/** Returns the result of a goal that has been kept for long enough. */
const stableResult = ({ action, goal }: GoalWatch, streak: SuccessStreak, sample: GoalSample) => {
  const end = goal.conclude(streak.fromMs - action.sentAtMs, sample.observed);
  const servesSinceMs = action.options.clock.now() - (sample.nowMs - streak.fromMs);
  return 'outcome' in end ? { ...end, servesSinceMs } : end;
};

/** Ends the wait for a reload that the diagnosis blames for a fault. A restarted service may still be warming up. */
const blamedReload = ({ action: { plan }, goal }: GoalWatch, sample: GoalSample): ActionEnd | undefined => {
  const { cluster, sinceMs } = sample.observed;
  const failures = sample.statuses.filter(isUnsuccessful);
  const isBlamed = plan.verb === 'reload' && blamedFaultText(cluster, plan, sinceMs) !== undefined;
  return isBlamed && failures.length > 0 ? worsened(plan, `it is ${statusText(goal, failures)}`) : undefined;
};

const lostResultText = ({ exitCode, why }: LostResult): string =>
  exitCode ? why : `connection lost (${why})`;

/** A text such as "1 of 3 done; iam: queued by systemd", and its stage. */
const progressOf = ({ action, goal }: GoalWatch, statuses: readonly NamedStatus[]) => {
  const doneCount = statuses.filter(({ isFinal }) => isFinal).length;
  const firstPending = statuses.find(({ isFinal }) => !isFinal);
  const parts: string[] = [];
  if (action.lostResult !== undefined) parts.push(`${lostResultText(action.lostResult)}, checking`);
  if (statuses.length > 1) parts.push(`${doneCount} of ${statuses.length} done`);
  if (firstPending !== undefined) parts.push(statusText(goal, [firstPending]));
  return {
    progress: parts.join('; '),
    stage: `${firstPending?.name} ${firstPending?.stage ?? firstPending?.detail}`,
  };
};

/** Looks at the units once, and decides whether the wait is over. */
const lookAtGoal = (watch: GoalWatch, { sinceMs, waitedMs }: Moment): ActionEnd | Goal | Waiting => {
  const { action, goal } = watch;
  const sample = takeSample(watch, sinceMs);
  const { statuses } = sample;
  const streak = nextStreak(watch, sample);
  watch.streak = streak;
  const isWorking = statuses.some(({ suspendsTimeout }) => suspendsTimeout);
  if (isWorking) watch.timeoutFromMs = waitedMs;
  const hasTimedOut = waitedMs - watch.timeoutFromMs >= timeLimitMs(watch, statuses);
  const { node } = action.plan.target;

  if (streak !== undefined && goal.stableMs !== undefined) {
    const hasLasted = sample.nowMs - streak.fromMs >= goal.stableMs;
    if (hasLasted && sample.polledAtMs > streak.polledAtMs) return stableResult(watch, streak, sample);
    if (hasTimedOut) return missedGoal(goal, []);
    const progress = { progress: 'healthy, checking that it stays healthy', stage: 'stable' };
    // A new poll must confirm the success, and the next regular one may be far off.
    return hasLasted ? polling(action.options, [node], progress) : waiting(progress);
  }

  const failure = waitedMs >= RELOAD_GRACE_MS ? blamedReload(watch, sample) : undefined;
  if (failure !== undefined) return failure;

  // A service that still looks healthy after a lost command may be about to restart.
  const awaitsEvidence = !watch.hasCommandRun && goal.stableMs !== undefined;
  const isSettled = statuses.every(({ isFinal }) => isFinal) && !awaitsEvidence;
  if (hasTimedOut || isSettled) return finalResult(watch, sample);
  const progress = progressOf(watch, statuses);
  return isWorking ? waiting(progress) : polling(action.options, [node], progress);
};

/** Resolves with the result of the action, or with the goal that follows this one. */
export const awaitGoal = async (action: TrackedAction, goal: Goal): Promise<ActionEnd | Goal> => {
  const { options, plan, lostResult, signal, onProgress } = action;
  // A reboot is expected to close the connection, and its goal requires a new boot id as evidence.
  const hasCommandRun = lostResult === undefined || plan.customCommand?.reboots === true;
  const watch: GoalWatch = { action, goal, timeoutFromMs: 0, hasCommandRun };
  const end = await settle(
    { ...options, signal, onProgress },
    (moment) => lookAtGoal(watch, moment),
    action.sinceMs,
  );
  return end === 'cancelled' ? ABANDONED : end;
};

/** Returns a suffix that names the units which depend on the target and are still down; empty if there are none. */
const stillStoppedText = ({ options, plan, sinceMs }: TrackedAction): string => {
  const snapshot = options.cluster().facts.units.get(plan.target.node);
  if (!verbs[plan.verb].needsHealth || snapshot === undefined || snapshot.atMs < sinceMs) return '';
  const stoppedUnits = [
    ...(plan.customCommand ? plan.units : []),
    ...plan.propagatesTo,
    ...plan.leavesStopped,
  ].filter((name) => {
    const unit = readableUnitIn(snapshot, name);
    if (unit === undefined || !isDownForGood(unit)) return false;
    return plan.leavesStopped.includes(name) || runState(options.topology, unit) !== 'done';
  });
  return stoppedUnits.length === 0 ? '' : `; still stopped: ${sentenceList(stoppedUnits.map(unitLabel))}`;
};

/** Removes that suffix from a result. A later step may start these units, so the summary of a fix omits them. */
export const withoutStillStopped = (result: string): string => result.replace(/; still stopped: [^;]*/u, '');

/** Resolves with the verified result of the action, or as `cancelled` when the signal aborts. Never rejects. */
export const trackAction = async (action: TrackedAction): Promise<ActionEnd> => {
  const { plan, lostResult } = action;
  // A custom command leaves no trace in systemd, unless it reboots the node.
  if (lostResult !== undefined && plan.customCommand?.reboots === false)
    return {
      outcome: lostResult.timedOut ? 'timeout' : 'unknown',
      message: `${lostResult.why}; its end is not known`,
    };
  let end: ActionEnd | Goal = GOALS[plan.verb](action);
  // Only a result has an `outcome`. Anything else is a further goal to wait for.
  while (!('outcome' in end)) end = await awaitGoal(action, end);
  if (end.outcome === 'cancelled' || end.outcome === 'unknown') return end;
  if (lostResult === undefined || end.outcome !== 'succeeded' || plan.customCommand)
    return { ...end, message: `${end.message}${stillStoppedText(action)}` };
  const problem = lostResult.exitCode
    ? `systemctl ended with ${lostResult.why}`
    : 'the ssh connection was lost';
  return { ...end, message: `${end.message}, although ${problem}${stillStoppedText(action)}` };
};
