/** Sums up actions and rollouts alike. */
import { progressText, rolloutName, rolloutText } from '../../act/plan/rollout-text.ts';
import type { Tone } from '../../hooks/screen/theme.ts';
import type { Action } from '../../model/action.ts';
import { actionName } from '../../model/actions/action-name.ts';
import type { Verdict } from '../../model/cluster.ts';
import { formatElapsed } from '../../model/text/durations.ts';
import { entryRowId, openEntries } from '../../state/actions.ts';
import { selectedEntry } from '../../state/rows.ts';
import type { AppState, Entry } from '../../state/state.ts';
import { actionTone, actionVerdict, rolloutTone, rolloutVerdict } from '../verdict-words.ts';

type ActionSummary = {
  readonly verdict: Verdict;
  readonly name: string;
  /** "0:24 of about 0:30", or the count of a rollout's steps. Empty while an action waits, and after its end. */
  readonly progress: string;
  /** What it does now, or how it ended. */
  readonly words: string;
  /** Of the words. */
  readonly tone: Tone;
  readonly startedAtMs: number;
  readonly endedAtMs?: number;
};

const actionProgress = ({ outcome, phase, startedAtMs, plan }: Action, nowMs: number): string => {
  if (outcome !== undefined || phase === 'waiting') return '';
  const about = plan.expectedMs === 0 ? '' : ` of about ${formatElapsed(plan.expectedMs)}`;
  return `${formatElapsed(nowMs - startedAtMs)}${about}`;
};

export const summarize = (entry: Entry, nowMs: number): ActionSummary => {
  if (entry.kind === 'action') {
    const { action } = entry;
    return {
      ...action,
      verdict: actionVerdict(action),
      name: actionName(action.plan),
      progress: actionProgress(action, nowMs),
      words: action.outcome === 'refused' ? `refused: ${action.words}` : action.words,
      tone: actionTone(action),
    };
  }
  const { rollout } = entry;
  return {
    ...rollout,
    verdict: rolloutVerdict(rollout),
    name: rolloutName(rollout.plan),
    // The words of one that is done say how many.
    progress: rollout.state === 'done' ? '' : progressText(rollout),
    words: rolloutText(rollout),
    tone: rolloutTone(rollout),
  };
};

/** False if no action runs and every outcome is acknowledged, but for the one whose details are on the screen. */
export const hasActionStatus = (state: AppState): boolean => {
  const selected = selectedEntry(state);
  return openEntries(state).some((entry) => entryRowId(entry) !== (selected && entryRowId(selected)));
};
