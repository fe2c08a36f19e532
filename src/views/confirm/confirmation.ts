/** Decides what a confirmation shows at a given size: its entries, their page, and what it asks for. */

import { riskWords } from '../../act/plan/risk.ts';
import { rolloutTitle } from '../../act/plan/rollout-text.ts';
import type { Size } from '../../hooks/screen/layout.ts';
import { actionTitle } from '../../model/actions/action-name.ts';
import { maintenanceNames } from '../../model/maintenance.ts';
import { formatAge, plural } from '../../model/text/durations.ts';
import { awaitedInput, isPlain } from '../../state/dialog.ts';
import { maintenanceRequest } from '../../state/maintenance.ts';
import type { AppState, Dialog, MaintenanceDialog, SteerDialog, Why } from '../../state/state.ts';
import { width, wrap } from '../text.ts';
import { entriesOf } from './confirm-entries.ts';
import {
  type Detail,
  type Entry,
  inReadingOrder,
  isAskedFor,
  LABEL_COLUMNS,
  NARROW,
  plainWhen,
} from './entry.ts';
import { rolloutEntries } from './rollout-entries.ts';

type EntryPage = {
  readonly rows: readonly Entry[];
  /** The last row of the page, which names the key for the next one; empty if there is no such row. */
  readonly more: string;
  /** Number of hidden rows, if `more` does not report them. */
  readonly unsaid: number;
};

/** An entry that goes on at the next page stays at the end of this one. */
const firstPage = (ordered: readonly Entry[], size: number): readonly Entry[] => {
  const rows = ordered.slice(0, size);
  const cutAt = ordered[size]?.label === '' ? rows.findLastIndex(({ label }) => label !== '') : size;
  return [...inReadingOrder(rows.slice(0, cutAt)), ...rows.slice(cutAt)];
};

/**
 * One page of at most `space` rows; page numbers wrap around. `rows` are entries of one row each, the most important
 * first. `key` turns to the next page.
 */
export const cutTo = (rows: readonly Entry[], space: number, page: number, key: string): EntryPage => {
  if (rows.length <= space) return { rows: inReadingOrder(rows), more: '', unsaid: 0 };
  // Why it is refused matters more than a command that cannot run.
  const commands = rows[0]?.label === 'refused' ? [] : rows.filter(isAskedFor);
  const usual = Math.max(1, space - 1);
  const isWhole = rows.slice(0, usual).filter(isAskedFor).length >= commands.length;
  const ordered = isWhole ? rows : [...commands, ...rows.filter((row) => !isAskedFor(row))];
  // No row announces further pages if the commands alone fill the first page, or if there is only one row.
  const first = commands.length === space ? space : usual;
  const starts = [0];
  for (let at = first; at < ordered.length; at += usual) starts.push(at);
  const from = starts.at(page % starts.length) ?? 0;
  const size = from === 0 ? first : usual;
  const shown = from === 0 ? firstPage(ordered, size) : ordered.slice(from, from + size);
  if (size === space) return { rows: shown, more: '', unsaid: rows.length - shown.length };
  const left = ordered.length - from - size;
  const more = left > 0 ? `${plural(left, 'more line')}: ${key}` : `end: ${key} shows the start`;
  return { rows: shown, more, unsaid: 0 };
};

export type NamePrompt = {
  readonly kind: 'name';
  /** What has to be typed. */
  readonly name: string;
  readonly typed: string;
  readonly words: string;
  /** Why a name is asked for: beside the words if the whole name still fits there, otherwise in rows above them. */
  readonly riskBeside: string;
  readonly riskAbove: readonly string[];
};

export type Prompt = NamePrompt | { readonly kind: 'reason' | 'maintenance' | 'refused' | 'yes-or-no' };

export const promptFor = (dialog: Dialog, columns: number): Prompt => {
  if (dialog.kind === 'maintenance') return { kind: 'maintenance' };
  if (awaitedInput(dialog) === 'reason') return { kind: 'reason' };
  if (isPlain(dialog)) return { kind: 'yes-or-no' };
  const { refusals, typed: name, risk } = dialog.plan;
  if (refusals.length > 0) return { kind: 'refused' };
  if (name === undefined) return { kind: 'yes-or-no' };
  const words = `Type ${name} to go on:`;
  const sentence = risk === undefined ? '' : riskWords(risk).sentence;
  // The caret needs a column, too.
  const isBeside = sentence === '' || (columns >= NARROW && width(`${sentence} ${words} ${name}`) < columns);
  return {
    kind: 'name',
    name,
    typed: dialog.typed,
    words,
    riskBeside: isBeside ? sentence : '',
    riskAbove: isBeside ? [] : wrap(sentence, columns),
  };
};

const promptHeight = (prompt: Prompt): number => (prompt.kind === 'name' ? prompt.riskAbove.length + 1 : 1);

/** Longer lines are hard to read. */
const MAX_COLUMNS = 104;
const PANEL_FROM_ROWS = 12;
/** What the title and the margins take, with and without a panel. */
const AROUND = { panel: { columns: 6, rows: 5 }, bare: { columns: 2, rows: 1 } } as const;

/** A narrow dialog has no column of labels. Commands, votes and units need none; these entries start with theirs. */
const NARROW_LABELS: readonly string[] = [
  'refused',
  'hazard',
  'recent',
  'meanwhile',
  'safer',
  'manual',
  'leaves',
  'starts',
  'also starts',
  'also stops',
  'to undo',
  'afterwards',
  'pending',
  'first',
  'limit',
  'condition',
  'changed',
  'not',
  'if it fails',
  'may stop',
  'also restarts',
  'silences',
];

/** What is asked about a running action, and what a yes does. */
const STEERS: Readonly<
  Record<SteerDialog['how'], { readonly title: string; readonly label: string; readonly text: string }>
> = {
  resume: { title: 'Resume', label: 'runs', text: 'the next step, then the others' },
  abort: {
    title: 'End',
    label: 'skips',
    text: 'the steps that have not started; the current step continues',
  },
  'take-back': { title: 'Cancel', label: 'sends', text: 'nothing: the action is still waiting' },
  unwatch: {
    title: 'Stop watching',
    label: 'continues',
    text: 'what systemd has started; its end is not shown here',
  },
};

const maintenanceEntries = (dialog: MaintenanceDialog): readonly Entry[] => {
  const { scopes, forMs } = maintenanceRequest(dialog);
  if (forMs === undefined) return [{ label: 'then', text: 'its faults page again', tone: 'plain' }];
  const what = scopes.every(({ runs }) => runs) ? 'this failure, not the next one' : 'its faults';
  return [
    { label: 'silences', text: `${what}; never a lost quorum or service`, tone: 'plain' },
    ...plainWhen('lasts', `${formatAge(forMs)}; for another time, type it first: 3h kernel`),
  ];
};

export const dialogTitle = (dialog: Dialog): string => {
  switch (dialog.kind) {
    case 'confirm':
      return actionTitle(dialog.plan);
    case 'rollout':
      return rolloutTitle(dialog.plan);
    case 'shell':
      return `Shell on ${dialog.node}`;
    case 'maintenance':
      return `${dialog.ends ? 'End maintenance' : 'Maintenance'} on ${maintenanceNames(dialog.scopes)}`;
    case 'steer':
      return `${STEERS[dialog.how].title} ${dialog.name}`;
    default:
      return dialog satisfies never;
  }
};

export const dialogEntries = (
  state: AppState,
  dialog: Dialog,
  detail: Detail,
  columns: number,
): readonly Entry[] => {
  switch (dialog.kind) {
    case 'confirm':
      return entriesOf(dialog, state, detail, columns);
    case 'rollout':
      return rolloutEntries(dialog, state, detail, columns);
    case 'shell':
      return [{ label: 'opens', text: `a login on ${dialog.node}; exit or Ctrl-D returns`, tone: 'plain' }];
    case 'maintenance':
      return maintenanceEntries(dialog);
    case 'steer':
      return [{ ...STEERS[dialog.how], tone: 'plain' }];
    default:
      return dialog satisfies never;
  }
};

/** The entry as entries of one row each. */
const wrapEntry = ({ label, text, tone }: Entry, columns: number): readonly Entry[] => {
  const texts =
    columns < NARROW
      ? wrap(NARROW_LABELS.includes(label) ? `${label}: ${text}` : text, columns)
      : wrap(text, columns - LABEL_COLUMNS);
  return texts.map((part, index) => ({ label: index === 0 ? label : '', text: part, tone }));
};

type Confirmation = EntryPage & {
  readonly hasPanel: boolean;
  /** Of the text, without margins and border. */
  readonly columns: number;
  /** Rows of the entries, with `more`. All pages have the same. */
  readonly height: number;
  /** The operator's reason, if it is shown. */
  readonly reason: Why | undefined;
  readonly prompt: Prompt;
};

/** If rows are short, the panel is dropped first, then the details. `moreKey` turns to the next page. */
export const confirmationFor = (
  state: AppState,
  dialog: Dialog,
  size: Size,
  moreKey: string,
): Confirmation => {
  const hasPanel = size.rows >= PANEL_FROM_ROWS;
  const around = hasPanel ? AROUND.panel : AROUND.bare;
  const columns = Math.min(size.columns, MAX_COLUMNS) - around.columns;
  const prompt = promptFor(dialog, columns);
  const spaceBeside = (reason: Why | undefined): number =>
    Math.max(1, size.rows - around.rows - promptHeight(prompt) - (reason === undefined ? 0 : 1));
  const rowsAt = (detail: Detail): readonly Entry[] =>
    dialogEntries(state, dialog, detail, columns).flatMap((entry) => wrapEntry(entry, columns));
  const brief = rowsAt('brief');
  // The operator knows the given reason but not the command, so the reason is dropped first.
  const isCrowded = brief.filter(isAskedFor).length > spaceBeside(dialog.why);
  const reason = isCrowded && dialog.why?.given === true ? undefined : dialog.why;
  const space = spaceBeside(reason);
  const rows = [rowsAt('full'), rowsAt('short')].find(({ length }) => length <= space) ?? brief;
  const page = cutTo(rows, space, isPlain(dialog) ? 0 : (dialog.page ?? 0), moreKey);
  return { ...page, hasPanel, columns, height: Math.min(rows.length, space), reason, prompt };
};
