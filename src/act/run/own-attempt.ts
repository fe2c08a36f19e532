/**
 * Lets systemd's own attempt at a boot step finish before a rerun is sent. A restart would end that attempt halfway,
 * and it may be about to succeed.
 */

import type { Plan } from '../../model/action.ts';
import { subjectUnit } from '../../model/lookup.ts';
import type { UnitFacts } from '../../model/observation.ts';
import { formatAge } from '../../model/text/durations.ts';
import { isInRestartDelay, isStartDone, isStopping, isUp, phaseOf } from '../../model/unit-state.ts';
import { type ActionEnd, NOT_SENT } from '../outcome/goal.ts';
import { verifyGroups } from '../outcome/groups.ts';
import { polling, settle } from '../outcome/settle.ts';
import { attemptUnderWay } from '../plan/attempts.ts';
import { commandTimeoutMs, type RunnerOptions } from './runner-options.ts';

const WAITING = "systemd's own attempt is running; the rerun follows if it fails";

/** If the pause is too short for a rerun, the second attempt stands for it, because it has begun after the yes. */
const MAX_ATTEMPTS = 2;
const SNAPSHOT_WAIT_MS = 3000;

type AttemptWait = {
  readonly signal: AbortSignal;
  /** Polls the cluster, and resolves with the objections to the plan. */
  readonly checkAgain: () => Promise<readonly string[]>;
  readonly onProgress: (message: string) => void;
};

/** Reads the node again if the step is between two attempts, because the next one may have begun since the last poll. */
const pollIfPaused = (options: RunnerOptions, { target }: Plan, signal: AbortSignal) =>
  settle({ ...options, signal }, ({ sinceMs, waitedMs }) => {
    const cluster = options.cluster();
    const isFresh = (cluster.facts.units.get(target.node)?.atMs ?? 0) >= sinceMs;
    const isPaused = isInRestartDelay(subjectUnit(cluster, target));
    return isFresh || !isPaused || waitedMs >= SNAPSHOT_WAIT_MS || polling(options, [target.node]);
  });

/** Resolves with the result of the action if the attempt decides it, and with `failed` if the rerun is still needed. */
const awaitEnd = (options: RunnerOptions, plan: Plan, attempt: UnitFacts, signal: AbortSignal) =>
  settle<ActionEnd | 'failed'>({ ...options, signal }, ({ waitedMs }) => {
    const unit = subjectUnit(options.cluster(), plan.target) ?? attempt;
    if (isUp(unit) || isStartDone(unit))
      return { outcome: 'succeeded', message: "systemd's own attempt has succeeded, so nothing was sent" };
    const isAtWork = phaseOf(unit) === 'starting' || isStopping(unit);
    if (!isAtWork || unit.invocation !== attempt.invocation) return 'failed';
    const timeoutMs = commandTimeoutMs(options, plan);
    const message = `systemd's own attempt is still running after ${formatAge(timeoutMs)}; nothing was sent`;
    return waitedMs < timeoutMs ? polling(options, [plan.target.node]) : { outcome: 'refused', message };
  });

/** Resolves with undefined once the plan's commands may be sent, or else with the action's result. Never rejects. */
export const awaitOwnAttempt = async (
  options: RunnerOptions,
  plan: Plan,
  { signal, checkAgain, onProgress }: AttemptWait,
): Promise<ActionEnd | undefined> => {
  if (plan.verb !== 'rerun' || plan.target.kind !== 'step') return undefined;
  const before = options.cluster();
  const baseline = { beganMs: before.atMs, inspected: { units: [] }, cluster: before };
  const verification = { options, plan, signal, onProgress, before, baseline };
  for (let count = 1; ; count += 1) {
    await pollIfPaused(options, plan, signal);
    const attempt = attemptUnderWay(options.cluster(), plan);
    if (attempt === undefined) return undefined;
    onProgress(WAITING);
    const end = await awaitEnd(options, plan, attempt, signal);
    if (end === 'cancelled') return NOT_SENT;
    if (end !== 'failed') return end.outcome === 'succeeded' ? verifyGroups(verification, end) : end;
    if (count === MAX_ATTEMPTS)
      return { outcome: 'failed', message: "systemd's own attempts have failed twice; nothing was sent" };
    const objections = await checkAgain();
    if (signal.aborted) return NOT_SENT;
    if (objections.length > 0) return { outcome: 'refused', message: objections.join('; ') };
  }
};
