/** Sums up actions and rollouts alike, lists them with the rows that each takes, and chooses the visible ones. */
import { progressText, rolloutName, rolloutText } from '../../act/plan/rollout-text.ts';
import type { Tone } from '../../hooks/screen/theme.ts';
import type { Action } from '../../model/action.ts';
import { actionName } from '../../model/actions/action-name.ts';
import type { Verdict } from '../../model/cluster.ts';
import type { Rollout } from '../../model/rollout.ts';
import { formatElapsed } from '../../model/text/durations.ts';
import { actionEntries, openEntries, type QueueRow, queueRowsOf } from '../../state/actions.ts';
import { entryRowId, selectedRow } from '../../state/rows.ts';
import { type AppState, type Entry, type ResourceId, topFrame } from '../../state/state.ts';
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

/** False if no action runs and every outcome is acknowledged, and in the actions view, which has all of it. */
export const hasActionStatus = (state: AppState): boolean =>
  openEntries(state).length > 0 && topFrame(state.ui).view !== 'actions';

export type ActionItem = { readonly id: ResourceId; readonly height: number } & (
  | { readonly kind: 'entry'; readonly entry: Entry; readonly unfolded: Rollout | undefined }
  | { readonly kind: 'queued'; readonly queued: QueueRow; readonly hasHeading: boolean }
);

/** A blank row and a title. */
export const HEADING_ROWS = 2;

/** Below this width, an outcome has a row of its own. */
const ONE_ROW_FROM_COLUMNS = 110;

export const rowsPerAction = (columns: number): 1 | 2 => (columns >= ONE_ROW_FROM_COLUMNS ? 1 : 2);

/** A rollout shows its steps while it runs or is selected. */
const unfoldedRollout = (state: AppState, entry: Entry): Rollout | undefined =>
  entry.kind !== 'action' &&
  (entry.rollout.endedAtMs === undefined || entryRowId(entry) === selectedRow(state))
    ? entry.rollout
    : undefined;

/** The actions and rollouts of this console, then the jobs that systemd has queued on the nodes. */
export const actionItems = (state: AppState, columns: number): readonly ActionItem[] => [
  ...actionEntries(state).map((entry): ActionItem => {
    const unfolded = unfoldedRollout(state, entry);
    const height = rowsPerAction(columns) + (unfolded?.steps.length ?? 0);
    return { kind: 'entry', id: entryRowId(entry), entry, unfolded, height };
  }),
  ...queueRowsOf(state).map((queued, index): ActionItem => {
    const hasHeading = index === 0;
    return { kind: 'queued', id: queued.id, queued, hasHeading, height: hasHeading ? HEADING_ROWS + 1 : 1 };
  }),
];

export const totalHeight = (items: readonly ActionItem[]): number =>
  items.reduce((sum, { height }) => sum + height, 0);

/** The items that fill `rows`, from as near the top as leaves the selected one whole. The last one may not fit. */
export const visibleItems = (
  items: readonly ActionItem[],
  selected: ResourceId | undefined,
  rows: number,
): readonly ActionItem[] => {
  let end =
    Math.max(
      0,
      items.findIndex(({ id }) => id === selected),
    ) + 1;
  let start = end - 1;
  while (start > 0 && totalHeight(items.slice(start - 1, end)) <= rows) start -= 1;
  while (end < items.length && totalHeight(items.slice(start, end)) < rows) end += 1;
  return items.slice(start, end);
};

/** The brief text is enough for a step of a rollout; the full one may also report a change of leader. */
export const stepSummary = (action: Action | undefined): string => {
  if (action === undefined) return 'begins';
  return action.phase === 'running' ? 'command running' : (action.brief ?? action.words);
};
