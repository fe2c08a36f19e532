/** Sums up a rollout in one line, for the status bar and the title of its page. */

import { CANARY_STAGE } from '../../act/plan/canary.ts';
import { actionCountText, rolloutName, rolloutText } from '../../act/plan/rollout-text.ts';
import { offersKill } from '../../act/plan/stuck-stops.ts';
import { targetName } from '../../model/actions/action-name.ts';
import { isPatch } from '../../model/actions/custom-command.ts';
import { singleActionOf } from '../../model/actions/rollouts.ts';
import { parseResourceRef } from '../../model/resource-ref.ts';
import type { Rollout } from '../../model/rollout.ts';
import { formatProgress } from '../../model/text/durations.ts';
import { openRollouts } from '../../state/actions.ts';
import { selectedRollout, selectedSubject } from '../../state/rows.ts';
import type { AppState } from '../../state/state.ts';
import { targetsBelow } from '../../state/subjects.ts';
import { rolloutTone, rolloutVerdict } from '../verdict-labels.ts';

/**
 * Returns "0:24 of about 0:30" for a single action, or "1 of 3 done" for several steps; empty if there is no progress
 * to show.
 */
const progressText = (rollout: Rollout, nowMs: number): string => {
  const { plan, state, startedAtMs } = rollout;
  const singleAction = singleActionOf(rollout);
  if (state === 'done' || singleAction?.phase === 'waiting') return '';
  if (singleAction === undefined) return actionCountText(rollout);
  return formatProgress(nowMs - startedAtMs, plan.expectedMs);
};

/** Says what a step does if it is a patch, a canary or overdue, or if its unit does not stop; otherwise empty. */
const overdueNote = (rollout: Rollout, nowMs: number): string => {
  if (rollout.state !== 'running' || singleActionOf(rollout) !== undefined) return '';
  const message = rollout.steps.find(
    ({ state, plan, action }) =>
      offersKill(action) ||
      (state === 'running' && isPatch(plan.customCommand)) ||
      (state === 'running' &&
        action?.phase === 'watching' &&
        (action.stage === CANARY_STAGE || nowMs - action.startedAtMs > 2 * plan.expectedMs)),
  )?.action?.message;
  return message ? `: ${message}` : '';
};

/** Returns the parts of the line. `message` says what the rollout does or how it ended, in the colour `tone`. */
export const summarizeRollout = (rollout: Rollout, nowMs: number) => ({
  verdict: rolloutVerdict(rollout),
  name: rolloutName(rollout.plan),
  progress: progressText(rollout, nowMs),
  message: `${rolloutText(rollout)}${overdueNote(rollout, nowMs)}`,
  tone: rolloutTone(rollout),
  endedAtMs: rollout.endedAtMs,
});

/** Whether the key for logs would now show the log of a target on which the rollout has failed. */
export const isFailedTargetSelected = (state: AppState, { steps }: Rollout): boolean => {
  const selectedNames = targetsBelow(state, parseResourceRef(selectedSubject(state))).map(targetName);
  return steps.some(
    ({ plan, action }) =>
      (action?.outcome === 'failed' || action?.outcome === 'not-healthy') &&
      selectedNames.includes(targetName(plan.target)),
  );
};

/** Whether a rollout runs or has an unacknowledged result, other than the one whose details are on the screen. */
export const hasActionStatus = (state: AppState): boolean =>
  openRollouts(state).some((rollout) => rollout !== selectedRollout(state));
