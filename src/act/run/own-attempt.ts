/**
 * Lets systemd's own attempt at a boot step finish before a rerun is sent. A restart would end that attempt halfway,
 * and it may be about to succeed.
 */

import type { Plan } from '../../model/action.ts';
import { subjectUnit } from '../../model/lookup.ts';
import type { UnitFacts } from '../../model/observation.ts';
import { formatAge } from '../../model/text/durations.ts';
import { isInRestartDelay, isStartDone, isStopping, isUp, phaseOf } from '../../model/unit-state.ts';
import { awaitFacts, type FactsSource } from '../outcome/await-facts.ts';
import { type ActionEnd, NOT_SENT } from '../outcome/goal.ts';
import { createGroupVerifier } from '../outcome/groups.ts';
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

const factsOfNode = (options: RunnerOptions, { target }: Plan, signal: AbortSignal): FactsSource => ({
  ...options,
  signal,
  pollNow: () => options.pollNow(target.node),
});

/** Reads the node again if the step is between two attempts, because the next one may have begun since the last poll. */
const pollIfPaused = (options: RunnerOptions, plan: Plan, signal: AbortSignal) => {
  const { clock } = options;
  const deadlineMs = clock.activeMs() + SNAPSHOT_WAIT_MS;
  return awaitFacts(factsOfNode(options, plan, signal), clock.now(), (sinceMs) => {
    const cluster = options.cluster();
    const isFresh = (cluster.facts.units.get(plan.target.node)?.atMs ?? 0) >= sinceMs;
    const isPaused = isInRestartDelay(subjectUnit(cluster, plan.target));
    return isFresh || !isPaused || clock.activeMs() >= deadlineMs || undefined;
  });
};

/** Resolves with the result of the action if the attempt decides it, and with `failed` if the rerun is still needed. */
const awaitEnd = (options: RunnerOptions, plan: Plan, attempt: UnitFacts, signal: AbortSignal) => {
  const { clock } = options;
  const timeoutMs = commandTimeoutMs(options, plan);
  const deadlineMs = clock.activeMs() + timeoutMs;
  return awaitFacts<ActionEnd | 'failed'>(factsOfNode(options, plan, signal), clock.now(), () => {
    const unit = subjectUnit(options.cluster(), plan.target) ?? attempt;
    if (isUp(unit) || isStartDone(unit))
      return { outcome: 'succeeded', message: "systemd's own attempt has succeeded, so nothing was sent" };
    const isAtWork = phaseOf(unit) === 'starting' || isStopping(unit);
    if (!isAtWork || unit.invocation !== attempt.invocation) return 'failed';
    const message = `systemd's own attempt is still running after ${formatAge(timeoutMs)}; nothing was sent`;
    return clock.activeMs() < deadlineMs ? undefined : { outcome: 'refused', message };
  });
};

/** Resolves with undefined once the plan's commands may be sent, or else with the action's result. Never rejects. */
export const awaitOwnAttempt = async (
  options: RunnerOptions,
  plan: Plan,
  { signal, checkAgain, onProgress }: AttemptWait,
): Promise<ActionEnd | undefined> => {
  if (plan.verb !== 'rerun' || plan.target.kind !== 'step') return undefined;
  const verifyGroups = createGroupVerifier(options, plan, signal);
  for (let count = 1; ; count += 1) {
    await pollIfPaused(options, plan, signal);
    const attempt = attemptUnderWay(options.cluster(), plan);
    if (attempt === undefined) return undefined;
    onProgress(WAITING);
    const end = await awaitEnd(options, plan, attempt, signal);
    if (end === 'cancelled') return NOT_SENT;
    if (end !== 'failed') return end.outcome === 'succeeded' ? verifyGroups(end, onProgress) : end;
    if (count === MAX_ATTEMPTS)
      return { outcome: 'failed', message: "systemd's own attempts have failed twice; nothing was sent" };
    const objections = await checkAgain();
    if (signal.aborted) return NOT_SENT;
    if (objections.length > 0) return { outcome: 'refused', message: objections.join('; ') };
  }
};
