/**
 * Decides what a confirmation shows at a given size: its entries, their page, and what it asks for. An entry is a
 * labelled text, which is wrapped into rows.
 */

import { riskSentence, typeInstruction } from '../../act/plan/risk.ts';
import { rolloutTitle } from '../../act/plan/rollout-text.ts';
import type { Size } from '../../hooks/screen/layout.ts';
import { maintenanceNames } from '../../model/maintenance-windows.ts';
import type { RolloutPlan } from '../../model/rollout.ts';
import { formatAge } from '../../model/text/durations.ts';
import { plural } from '../../model/text/phrases.ts';
import { awaitedInput, hasEarlyYes } from '../../state/dialog.ts';
import { maintenanceRequest } from '../../state/maintenance.ts';
import type {
  ActionDialog,
  AppState,
  Dialog,
  MaintenanceDialog,
  RolloutControlDialog,
  ShellDialog,
} from '../../state/state.ts';
import { planningState } from '../../state/unit-preview.ts';
import { wrap } from '../text.ts';
import { planEntries } from './confirm-entries.ts';
import { type Detail, type Entry, labelledEntries, optionalEntry } from './entry.ts';
import { asSentences } from './sentences.ts';
import { summaryOf } from './summary.ts';

/** Divides rows into the `foot`, which stands on every page, and the `body`, of which a page has `pageRows`. */
const splitForPaging = (rows: readonly Entry[], pinnedRows: number, space: number) => {
  const foot = pinnedRows > 0 && 2 * pinnedRows < space ? rows.slice(-pinnedRows) : [];
  const body = rows.slice(0, rows.length - foot.length);
  return { body, foot, pageRows: Math.max(1, space - foot.length - 1) };
};

/**
 * One page of at most `space` rows; page numbers wrap around. `rows` are entries of one row each. The last `pinnedRows`
 * of them stand on every page, if that leaves half of it. `key` turns to the next page.
 */
export const pageOfEntries = (
  rows: readonly Entry[],
  pinnedRows: number,
  space: number,
  page: number,
  key: string,
): readonly Entry[] => {
  if (rows.length <= space) return rows;
  const { body, foot, pageRows: size } = splitForPaging(rows, pinnedRows, space);
  const pages = Math.ceil(body.length / size);
  // The second remainder makes a negative page wrap around, too.
  const from = (((page % pages) + pages) % pages) * size;
  const remainingRows = body.length - from - size;
  const pagingHint =
    remainingRows > 0 ? `${key} shows ${plural(remainingRows, 'more line')}` : `${key} returns to the start`;
  return [...body.slice(from, from + size), ...optionalEntry('', pagingHint, 'key'), ...foot].slice(0, space);
};

export type NamePrompt = {
  readonly kind: 'name';
  /** The name that the operator must type. */
  readonly name: string;
  readonly typed: string;
  readonly instruction: string;
};

export type Prompt =
  NamePrompt | { readonly kind: 'reason' | 'maintenance' | 'refused' | 'confirmed' | 'yes-or-no' };

export const promptFor = (dialog: Dialog): Prompt => {
  if (dialog.kind === 'maintenance') return { kind: 'maintenance' };
  if (awaitedInput(dialog) === 'reason') return { kind: 'reason' };
  if (dialog.kind !== 'confirm') return { kind: 'yes-or-no' };
  const { refusals, confirmationText: name } = dialog.plan;
  if (refusals.length > 0) return { kind: 'refused' };
  if (awaitedInput(dialog) === 'review') return { kind: 'yes-or-no' };
  if (hasEarlyYes(dialog)) return { kind: 'confirmed' };
  return name === undefined
    ? { kind: 'yes-or-no' }
    : { kind: 'name', name, typed: dialog.typed, instruction: typeInstruction(name) };
};

/** The rows of a summary with its prompt. With the border, the dialog has twelve lines. */
const SUMMARY_ROWS = 10;
/** Longer lines are hard to read. */
const MAX_COLUMNS = 104;
/** The space that the panel's border and margins take. */
const PANEL_FRAME = { columns: 6, rows: 2 } as const;

/** The title of each confirmation about a running action, and the entry that explains the effect of a yes. */
const ROLLOUT_CONTROLS: Readonly<
  Record<
    RolloutControlDialog['operation'],
    { readonly title: string; readonly label: string; readonly text: string }
  >
> = {
  resume: { title: 'Resume', label: 'runs', text: 'the next step, then the others' },
  abort: {
    title: 'End',
    label: 'skips',
    text: 'the steps that have not started; the current step continues',
  },
  'cancel-waiting': { title: 'Cancel', label: 'sends', text: 'nothing: the action is still waiting' },
  terminate: {
    title: 'End',
    label: 'sends',
    text: 'SIGTERM to the command, which may leave its work half done',
  },
  unwatch: {
    title: 'Stop watching',
    label: 'continues',
    text: 'what systemd has started; its end is not shown here',
  },
};

const maintenanceEntries = (dialog: MaintenanceDialog): readonly Entry[] => {
  const { scopes, forMs } = maintenanceRequest(dialog);
  if (forMs === undefined) return optionalEntry('effect', 'Its faults cause notifications again.');
  const silenced = scopes.every(({ runs }) => runs) ? 'this one failure' : 'its faults';
  const mutesLines = scopes.every(({ lineKinds }) => lineKinds);
  return [
    ...optionalEntry(
      'silences',
      mutesLines
        ? 'only this kind of log line; any other error is still reported'
        : `notifications about ${silenced}, unless a quorum or a whole service is lost later`,
    ),
    ...optionalEntry(
      'lasts',
      `${formatAge(forMs)}; for another duration, begin the reason with it, as in "3h kernel update"`,
    ),
  ];
};

const shellEntries = ({ node, edit }: ShellDialog): readonly Entry[] =>
  edit === undefined
    ? optionalEntry('opens', `a login on ${node}; exit or Ctrl-D returns`)
    : [
        ...optionalEntry('opens', `systemctl edit for ${edit.unit}, in the editor of ${node}`),
        ...optionalEntry('afterwards', 'systemd reads the file, and you are asked about a restart'),
      ];

const isOneAtATime = ({ verb, gated, batch, steps }: RolloutPlan): boolean =>
  verb !== 'fix' && gated && batch === 1 && steps.length > 1;

export const dialogTitle = (dialog: Dialog): string => {
  switch (dialog.kind) {
    case 'confirm':
      return `${rolloutTitle(dialog.plan)}${isOneAtATime(dialog.plan) ? ', one at a time' : ''}`;
    case 'shell':
      return dialog.edit
        ? `Edit the unit of ${dialog.edit.service} on ${dialog.node}`
        : `Shell on ${dialog.node}`;
    case 'maintenance':
      return `${dialog.ends ? 'End maintenance' : 'Maintenance'} on ${maintenanceNames(dialog.scopes)}`;
    case 'control-rollout':
      return `${ROLLOUT_CONTROLS[dialog.operation].title} ${dialog.name}`;
  }
};

/** Adds the risk that requires a name after the consequence, unless another line describes it. */
const withRisk = (entries: readonly Entry[], plan: RolloutPlan): readonly Entry[] => {
  const { risk, quorum } = plan;
  const sentence = riskSentence(plan);
  const index = entries.findIndex(({ label }) => label === 'consequence');
  const breaksQuorum =
    risk?.kind === 'quorum' && quorum.some(({ breaks, now, needed }) => breaks && now >= needed);
  const isDescribed =
    breaksQuorum ||
    ['hazard', 'unproved', 'capability', 'last-instance'].includes(risk?.kind ?? '') ||
    (entries[index]?.text.includes(sentence) ?? true);
  const end =
    Math.max(
      index,
      entries.findLastIndex(({ label }) => label === 'order'),
    ) + 1;
  return isDescribed ? entries : entries.toSpliced(end, 0, { label: 'risk', text: sentence, tone: 'flag' });
};

export const dialogEntries = (state: AppState, dialog: Dialog, detail: Detail): readonly Entry[] => {
  const warnings = optionalEntry('warning', dialog.warning, 'down');
  switch (dialog.kind) {
    case 'confirm':
      return asSentences(
        withRisk(planEntries(dialog, planningState(state, dialog.plan), detail), dialog.plan),
      );
    case 'shell':
      return [...warnings, ...shellEntries(dialog)];
    case 'maintenance':
      return [...warnings, ...maintenanceEntries(dialog)];
    case 'control-rollout':
      return [{ ...ROLLOUT_CONTROLS[dialog.operation], tone: 'plain' }];
  }
};

/** The entry as entries of one row each. */
const wrapEntry = ({ label, text, tone, marker }: Entry, columns: number): readonly Entry[] =>
  labelledEntries(label, wrap(text, columns), tone).map((row, index) =>
    marker === undefined ? row : { ...row, marker: index === 0 ? marker : 'none' },
  );

/** The labels of the entries that must be read before a yes. The empty label continues the entry above it. */
const WARNING_LABELS = [
  '',
  'refused',
  'allowed',
  'updated',
  'consequence',
  'order',
  'risk',
  'patch',
  'unchecked',
  'users',
  'data hazard',
  'outage hazard',
  'hazard',
  'not proved',
  'quorum',
  'test',
  'balancer',
];

/**
 * The index after the refusals, the impact on users, the hazards and the votes, with which every confirmation begins.
 */
const warningsEnd = (entries: readonly Entry[]): number => {
  const index = entries.findIndex(({ label }) => !WARNING_LABELS.includes(label));
  return index < 0 ? entries.length : index;
};

/** Moves the commands directly below the refusals, the impact on users, the hazards and the votes. */
const moveCommandsUp = (entries: readonly Entry[]): readonly Entry[] => {
  const commandsIndex = entries.findIndex(({ label }) => label === 'runs');
  const insertIndex = warningsEnd(entries);
  return commandsIndex < 0
    ? entries
    : [
        ...entries.slice(0, insertIndex),
        ...entries.slice(commandsIndex),
        ...entries.slice(insertIndex, commandsIndex),
      ];
};

/** The width of a marker with the gap after it. */
const MARKER_COLUMNS = 2;

type Content = { readonly entries: readonly Entry[]; readonly moreTitle?: string };

/** Returns the brief entries. If the plan has changed, its new warnings are marked, so that the summary shows them. */
const briefEntries = (state: AppState, dialog: ActionDialog): readonly Entry[] => {
  const entries = dialogEntries(state, dialog, 'brief');
  if (dialog.update !== 'changed' || dialog.reviewedPlan === undefined) return entries;
  const readTexts = new Set(
    dialogEntries(state, { ...dialog, plan: dialog.reviewedPlan }, 'brief').map(({ text }) => text),
  );
  return entries.map((entry) =>
    entry.marker === 'warning' && !readTexts.has(entry.text)
      ? { ...entry, text: `New: ${entry.text}`, isNew: true }
      : entry,
  );
};

/** Returns the entries for a space of this size, and for a summary the count of what it leaves out. */
const contentOf = (state: AppState, dialog: Dialog, { columns, rows }: Size): Content => {
  const allEntries = dialogEntries(state, dialog, 'full');
  if (dialog.kind !== 'confirm') return { entries: allEntries };
  if (dialog.isInFull) return { entries: moveCommandsUp(allEntries) };
  const { cluster } = planningState(state, dialog.plan);
  const space = { columns: columns - MARKER_COLUMNS, rows };
  const { entries, hiddenWarnings } = summaryOf(briefEntries(state, dialog), dialog.plan, cluster, space);
  const hiddenCount = allEntries.length - entries.filter(({ text }) => text !== '').length;
  if (hiddenWarnings > 0) return { entries, moreTitle: plural(hiddenWarnings, 'more warning') };
  return hiddenCount > 0 ? { entries, moreTitle: plural(hiddenCount, 'more detail') } : { entries };
};

type Confirmation = {
  readonly rows: readonly Entry[];
  /** The width of the text, without margins and border. */
  readonly columns: number;
  readonly labelColumns: number;
  /** The number of rows for the entries, which is the same on every page. */
  readonly height: number;
  readonly prompt: Prompt;
  /** Says what the key for the details shows: "2 more warnings". */
  readonly moreTitle: string | undefined;
  /** Why no yes may be accepted: a warning or the command is on a page that was not reached yet. */
  readonly unreadable: string | undefined;
};

/** True if the pages up to `page` contain the whole summary, or else the warnings and the command. */
const hasReachedEssentialRows = (
  rows: readonly Entry[],
  pinnedRows: number,
  space: number,
  { page, isInFull }: { readonly page: number; readonly isInFull: boolean },
): boolean => {
  const { body, foot, pageRows } = splitForPaging(rows, pinnedRows, space);
  // A command that cannot be repeated on every page is on the last one.
  const summaryRows = foot.length < pinnedRows ? rows.length : body.length;
  const essentialRows = isInFull ? warningsEnd(rows) : summaryRows;
  return rows.length <= space || (Math.max(0, page) + 1) * pageRows >= essentialRows;
};

/** Lays out the dialog for a viewport of `size`. `moreKey` is the label of the key that turns the page. */
export const confirmationFor = (
  state: AppState,
  dialog: Dialog,
  size: Size,
  moreKey: string,
): Confirmation => {
  const columns = Math.min(size.columns, MAX_COLUMNS) - PANEL_FRAME.columns;
  const prompt = promptFor(dialog);
  const inputRows = Number(prompt.kind !== 'yes-or-no') + Number(dialog.why !== undefined);
  const freeRows = size.rows - PANEL_FRAME.rows - inputRows;
  const space = Math.max(1, freeRows);
  const { page = 0, isInFull = false } = dialog.kind === 'confirm' ? dialog : {};
  const { entries, moreTitle } = contentOf(state, dialog, {
    columns,
    rows: Math.min(space, SUMMARY_ROWS - inputRows),
  });
  const labelColumns =
    MARKER_COLUMNS + Math.max(0, ...entries.map(({ label, marker }) => (marker ? 0 : label.length)));
  const allRows = entries.flatMap((entry) => wrapEntry(entry, columns - labelColumns));
  // The rows of the command have the tone `strong`. A refused plan pins none, because the refusal matters more.
  const pinnedRows =
    isInFull || prompt.kind === 'refused' ? 0 : allRows.filter(({ tone }) => tone === 'strong').length;
  const rows = pageOfEntries(allRows, pinnedRows, space, page, moreKey);
  const isRead = hasReachedEssentialRows(allRows, pinnedRows, space, { page, isInFull });
  const readMoreHint = isRead ? undefined : `Read the rest first: press ${moreKey}.`;
  const unreadable = freeRows < 1 ? 'the terminal is too small to show the confirmation' : readMoreHint;
  return {
    rows,
    columns,
    labelColumns,
    height: Math.min(allRows.length, space),
    prompt,
    moreTitle,
    unreadable,
  };
};
