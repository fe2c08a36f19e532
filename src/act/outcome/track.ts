/** Watches an action after its command was sent, until its units reach the goal of its verb or the time is up. */

import { reportsFailure } from '../../logs/error-line.ts';
import { messageOf } from '../../logs/message.ts';
import { recordsOf } from '../../logs/records.ts';
import type { ActionOutcome } from '../../model/action.ts';
import { unitLabel } from '../../model/actions/action-name.ts';
import { verbs } from '../../model/actions/verbs.ts';
import { withInvocations } from '../../model/invocations.ts';
import { formatAge, sentenceList } from '../../model/text/durations.ts';
import type { UnitName } from '../../model/topology.ts';
import { hasJob, isDownForGood } from '../../model/unit.ts';
import { awaitFacts, IDLE } from './await-facts.ts';
import { ABANDONED, type ActionEnd, type Goal, type SentAction, type UnitStatus } from './goal.ts';
import { GOALS } from './goals.ts';
import { factsIn, isNewRun, runState } from './unit-status.ts';

export type TrackedAction = SentAction & {
  /** Monotonic time at which the command was sent, ms. */
  readonly sentAtMs: number;
  /** Only polls from this wall time on count as evidence, ms. */
  readonly sinceMs: number;
  readonly signal: AbortSignal;
  /** Reports progress. `stage` stays the same while only a counter in `message` changes. */
  readonly onProgress: (message: string, stage: string) => void;
  /** Reports the InvocationIDs of the runs that the action has started so far, by unit. */
  readonly onRuns: (runs: ReadonlyMap<UnitName, string>) => void;
};

type NamedStatus = UnitStatus & { readonly name: UnitName };

/** Missing data is no failure, so a recovery that cannot be seen gets this many times its timeout. */
const NO_DATA_FACTOR = 4;
/** A service that becomes healthy just before the timeout gets this many times `stableMs` to prove it. */
const GRACE_FACTOR = 3;
/** If the units of an action end differently, the first of their outcomes in this list is the action's. */
const PRECEDENCE: readonly ActionOutcome[] = ['timeout', 'not-healthy', 'failed', 'unknown'];

/** Returns "flaredb and iam: queued by systemd; novanet: failed, exit 3". The only unit of a goal is not named. */
const statusText = ({ units }: Goal, statuses: readonly NamedStatus[]): string =>
  [...Map.groupBy(statuses, ({ detail }) => detail)]
    .map(([detail, alike]) =>
      units.length === 1 ? detail : `${sentenceList(alike.map(({ name }) => unitLabel(name)))}: ${detail}`,
    )
    .join('; ');

/** Builds the result of a goal that these units have missed. If there are none, the health was not stable in time. */
const missedGoal = (goal: Goal, missing: readonly NamedStatus[]): ActionEnd => {
  const outcome = PRECEDENCE.find((one) => missing.some((status) => status.outcome === one)) ?? 'not-healthy';
  const why = statusText(goal, missing) || 'it became healthy only just now';
  if (outcome === 'failed') return { outcome, message: why };
  if (outcome === 'unknown') return { outcome, message: `result not known: ${why}` };
  const state = outcome === 'timeout' ? 'not done' : 'not healthy';
  return { outcome, message: `${state} after ${formatAge(goal.timeoutMs)}: ${why}` };
};

/** Resolves with the result of the action, or with the goal that follows this one. */
export const awaitGoal = async (action: TrackedAction, goal: Goal): Promise<ActionEnd | Goal> => {
  const { options, plan, before, lost, signal } = action;
  const { clock } = options;
  const { node } = plan.target;
  const { stableMs, timeoutMs } = goal;
  // `served` does not count the time in which this process was suspended and could see nothing.
  let startedMs = clock.served();
  // A reboot is expected to cut the connection, and its goal requires a new boot id as evidence.
  let hasEvidence = lost === undefined || plan.own?.reboots === true;
  /** Set while all units have reached the goal: since when, and the time of the polls that first showed it. */
  let streak: { readonly fromMs: number; readonly polledAtMs: number; readonly sinceMs: number } | undefined;

  const source = { ...options, signal, pollNow: () => options.pollNow(node) };
  const end = await awaitFacts<ActionEnd | Goal>(source, action.sinceMs, (sinceMs) => {
    const cluster = options.cluster();
    const latest = cluster.facts.units.get(node);
    const snapshot = latest !== undefined && latest.atMs >= sinceMs ? latest : undefined;
    const observed = { cluster, snapshot, sinceMs };
    const units = goal.units.flatMap((name) => factsIn(snapshot, name) ?? []);
    const started = units.filter((unit) => isNewRun(unit, factsIn(before, unit.unit)));
    if (verbs[plan.verb].needsHealth && started.length > 0)
      action.onRuns(new Map(started.map(({ unit, invocation = '' }) => [unit, invocation])));
    hasEvidence ||= !!before && units.some((unit) => goal.showsEffect(unit, factsIn(before, unit.unit)));

    const statuses = goal.units.map((name): NamedStatus => ({ name, ...goal.statusOf(name, observed) }));
    const missing = statuses.filter(({ outcome }) => outcome !== 'succeeded');
    const waiting = statuses.filter(({ isFinal }) => !isFinal);
    const nowMs = clock.monotonic();
    const polledAtMs = Math.min(...statuses.map((status) => status.polledAtMs ?? latest?.atMs ?? 0));
    const isReached = missing.length === 0 && hasEvidence;
    // `sinceMs` changes when the wall clock is set back, and earlier polls cannot be compared with later ones.
    if (!isReached || streak?.sinceMs !== sinceMs) streak = undefined;
    if (isReached) streak ??= { fromMs: nowMs, polledAtMs, sinceMs };

    const hasNoData = missing.length > 0 && missing.every(({ outcome }) => outcome === 'unknown');
    const limitMs =
      stableMs !== undefined && hasNoData
        ? NO_DATA_FACTOR * timeoutMs
        : timeoutMs + (streak === undefined ? 0 : GRACE_FACTOR * (stableMs ?? 0));
    const isOpenEnded = statuses.some(({ suspendsTimeout }) => suspendsTimeout);
    if (isOpenEnded) startedMs = clock.served();
    const isLate = clock.served() - startedMs >= limitMs;

    if (streak !== undefined && stableMs !== undefined) {
      const hasLasted = nowMs - streak.fromMs >= stableMs;
      if (hasLasted && polledAtMs > streak.polledAtMs)
        return goal.conclude(streak.fromMs - action.sentAtMs, observed);
      if (isLate) return missedGoal(goal, []);
      action.onProgress('healthy, checking that it stays healthy', 'stable');
      // The confirming poll is requested, because the next regular one may be far off.
      return hasLasted ? undefined : IDLE;
    }
    // A service that still looks healthy after a lost command may be about to restart.
    const awaitsEvidence = !hasEvidence && stableMs !== undefined;
    if (isLate || (waiting.length === 0 && !awaitsEvidence)) {
      if (isReached) return goal.conclude(nowMs - action.sentAtMs, observed);
      if (hasEvidence || lost === undefined) return missedGoal(goal, missing);
      return { outcome: lost.timedOut ? 'timeout' : 'unknown', message: `${lost.why}; no sign that it ran` };
    }
    const lostNote =
      lost === undefined ? [] : [`${lost.exitCode ? lost.why : `connection lost (${lost.why})`}, checking`];
    const count =
      statuses.length > 1 ? [`${statuses.length - waiting.length} of ${statuses.length} done`] : [];
    const [first] = waiting;
    action.onProgress(
      [...lostNote, ...count, ...(first ? [statusText(goal, [first])] : [])].join('; '),
      `${first?.name} ${first?.stage ?? first?.detail}`,
    );
    return isOpenEnded ? IDLE : undefined;
  });
  return end === 'cancelled' ? ABANDONED : end;
};

/** Returns a suffix that names the units which depend on the target and are still down; empty if there are none. */
const stillStoppedText = ({ options, plan, sinceMs }: TrackedAction): string => {
  const snapshot = options.cluster().facts.units.get(plan.target.node);
  if (!verbs[plan.verb].needsHealth || snapshot === undefined || snapshot.atMs < sinceMs) return '';
  const stopped = [...(plan.own ? plan.units : []), ...plan.takesAlong, ...plan.leavesStopped].filter(
    (name) => {
      const unit = factsIn(snapshot, name);
      if (unit === undefined || !isDownForGood(unit)) return false;
      return plan.leavesStopped.includes(name) || runState(options.topology, unit) !== 'done';
    },
  );
  return stopped.length === 0 ? '' : `; still stopped: ${sentenceList(stopped.map(unitLabel))}`;
};

/**
 * A wrapper script may exit with 0 although its work has failed. Resolves with its last message if that is an error.
 */
const errorAtExit = async ({ options, plan, before, signal }: TrackedAction): Promise<string | undefined> => {
  const unit = factsIn(options.cluster().facts.units.get(plan.target.node), plan.unit);
  const link = options.links.link(plan.target.node);
  const hasRun =
    unit !== undefined &&
    (unit.type === 'oneshot' || plan.isJob) &&
    isNewRun(unit, factsIn(before, plan.unit));
  if (!hasRun || hasJob(unit) || link === undefined) return undefined;
  // The journal is queried, because the live feed of log lines may lag.
  const log = await options.inspect?.(link, [unit.id ?? unit.unit], { signal });
  const lines = withInvocations(log?.lines?.toReversed() ?? []);
  const last = recordsOf(lines).findLast(
    ({ from, invocation }) => from === 'unit' && invocation === unit.invocation,
  );
  return last !== undefined && reportsFailure(last) ? messageOf(last.text) : undefined;
};

/** Resolves with the verified result of the action, or as `cancelled` when the signal aborts. Never rejects. */
export const track = async (action: TrackedAction): Promise<ActionEnd> => {
  const { plan, lost } = action;
  // A user-defined command leaves no trace in systemd, unless it reboots the node.
  if (lost !== undefined && plan.own?.reboots === false)
    return { outcome: lost.timedOut ? 'timeout' : 'unknown', message: `${lost.why}; its end is not known` };
  let end: ActionEnd | Goal = GOALS[plan.verb](action);
  while (!('outcome' in end)) end = await awaitGoal(action, end);
  if (end.outcome === 'cancelled' || end.outcome === 'unknown') return end;
  const error = end.outcome === 'succeeded' ? await errorAtExit(action) : undefined;
  if (error !== undefined)
    return { outcome: 'unverified', message: `exited with 0, but its last log line is an error: ${error}` };
  if (lost === undefined || end.outcome !== 'succeeded' || plan.own)
    return { ...end, message: `${end.message}${stillStoppedText(action)}` };
  const trouble = lost.exitCode ? `systemctl ended with ${lost.why}` : 'the ssh connection was lost';
  return { ...end, message: `${end.message}, although ${trouble}${stillStoppedText(action)}` };
};
