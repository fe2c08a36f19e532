/**
 * Chooses the lines of a confirmation that can be read in a few seconds: the consequence for users, the steps, the worst
 * warnings, what else happens, and the command. The rest is only counted. Pure.
 */

import type { Cluster } from '../../model/cluster.ts';
import type { RolloutPlan } from '../../model/rollout.ts';
import { sortByScores } from '../../model/sort-by-scores.ts';
import { wrap } from '../text.ts';
import type { Entry } from './entry.ts';
import { stepTableEntries } from './step-table.ts';

const MAX_WARNINGS = 3;
/** A narrower dialog has no room to count the warnings that it leaves out, so it shows them all. */
const COUNTS_WARNINGS_FROM_COLUMNS = 52;
const MAX_NOTES = 2;
const MAX_STEP_ROWS = 4;

/** The labels of the lines that are always shown, above and below all others. */
const LEADING = ['refused', 'updated', 'allowed', 'consequence'];
const TRAILING = ['runs', 'selected'];

/** The labels of the warnings, the worst first. Those with another label follow. */
const WORST_FIRST = [
  'data hazard',
  'quorum',
  'outage hazard',
  'risk',
  'concurrent',
  'recent',
  'safer',
  'retry',
  'warning',
  'condition',
  'not proved',
  'unchecked',
  'balancer',
  'hazard',
  'leaves',
  'result',
  'skips',
];

/** The labels of the other lines that may change the operator's decision, the most important first. */
const NOTES = [
  'balancer',
  'patch',
  'nodes',
  'state',
  'command',
  'last run',
  'effect',
  'if it fails',
  'starts',
  'counts as',
  'result',
  'to undo',
  'recent',
  'quorum',
  'timing',
  'limit',
  'for you',
];

const byLabel = (entries: readonly Entry[], labels: readonly string[]): readonly Entry[] =>
  sortByScores(entries, ({ label }) => [labels.includes(label) ? labels.length - labels.indexOf(label) : 0]);

/** The consequence says what the forecast for users says, and the table is built for the size of the summary. */
const isReplaced = ({ label }: Entry): boolean => label === 'users' || label === 'order';

export type Summary = {
  readonly entries: readonly Entry[];
  /** The number of warnings that are left out. */
  readonly hiddenWarnings: number;
};

type Space = { readonly columns: number; readonly rows: number };

/** Picks the lines for a space of this size. `entries` are sentences, each with the label of its kind. */
export const summaryOf = (
  entries: readonly Entry[],
  plan: RolloutPlan,
  cluster: Cluster,
  { columns, rows }: Space,
): Summary => {
  const heightOf = (lines: readonly Entry[]): number =>
    lines.reduce((sum, { text }) => sum + wrap(text, columns).length, 0);
  const {
    leading = [],
    trailing = [],
    warnings = [],
    notes = [],
  } = Object.groupBy(
    entries.filter((entry) => !isReplaced(entry)),
    ({ label, marker }) => {
      if (LEADING.includes(label)) return 'leading';
      if (TRAILING.includes(label)) return 'trailing';
      return marker === 'warning' ? 'warnings' : 'notes';
    },
  );
  const hasTable = entries.some(({ label }) => label === 'order');
  const table = hasTable ? stepTableEntries(plan, cluster, { columns, maxRows: MAX_STEP_ROWS }) : [];
  let freeRows = rows - heightOf([...leading, ...table, ...trailing]);
  /** Takes entries from the start of the list while they fit, so that a lesser one never displaces a worse one. */
  const take = (candidates: readonly Entry[], min: number, max: number): readonly Entry[] => {
    const count = candidates.findIndex(
      (_, index) => index >= min && (index >= max || heightOf(candidates.slice(0, index + 1)) > freeRows),
    );
    const taken = count < 0 ? candidates : candidates.slice(0, count);
    freeRows -= heightOf(taken);
    return taken;
  };
  const shownWarnings = take(
    sortByScores(byLabel(warnings, WORST_FIRST), ({ isNew = false }) => [isNew]),
    columns < COUNTS_WARNINGS_FROM_COLUMNS ? Infinity : 1,
    MAX_WARNINGS,
  );
  const importantNotes = notes.filter(({ label, marker }) => NOTES.includes(label) && marker !== 'check');
  const shownNotes = take(byLabel(importantNotes, NOTES), 0, MAX_NOTES);
  const blank: readonly Entry[] =
    table.length > 0 && freeRows >= 2 ? [{ label: 'blank', text: '', tone: 'plain', marker: 'none' }] : [];
  return {
    entries: [
      ...leading,
      ...blank,
      ...table,
      ...blank,
      // Only the consequence and what is new are bold.
      ...shownWarnings.map((entry): Entry => ({ ...entry, tone: entry.isNew ? 'flag' : 'degraded' })),
      ...shownNotes.map((entry): Entry => ({ ...entry, tone: 'plain' })),
      ...trailing,
    ],
    hiddenWarnings: warnings.length - shownWarnings.length,
  };
};
