/**
 * Lays out the summary in the header: the verdict, the impact on users, the causes and the notes. Each text has one
 * wording. The texts claim rows in the order of their importance, and are clipped to the rows that they get. Pure.
 */

import type { Clue } from '../../diagnose/clues/clues.ts';
import { blamesChange } from '../../diagnose/clues/clues.ts';
import { wholeSentence } from '../../diagnose/summary/headline.ts';
import type { CauseParts, Cluster } from '../../model/cluster.ts';
import { maintenanceLines } from '../../model/maintenance.ts';
import { formatAge, formatClock } from '../../model/text/durations.ts';
import { listNodes } from '../../model/text/name-lists.ts';
import { firstCluesOf, nextStepsOf } from '../../state/derived.ts';
import { keyLabel } from '../../state/keys/bindings.ts';
import { type AppState, shown } from '../../state/state.ts';
import { hasQuietHeader, storyOf, toldState } from '../../state/story.ts';
import { rebootReasonOf } from '../../state/versions.ts';
import { clip, width, wrap, wrapTo } from '../text.ts';

/** The columns for the glyph before the verdict, and for the blanks around both. */
const MARGINS = 4;
export const LABEL_COLUMNS = 8;
const CAUSES_MAX = 3;
/** A clipped sentence is left out if less than this would be shown of it. */
const READABLE_COLUMNS = 20;

/** One text of the summary. */
type Item = {
  /** Absent for the verdict and the impact, which use the label's columns, too. */
  readonly label?: string;
  readonly text: string;
  /** Follows the text, and is never clipped: " · +2 more". */
  readonly end?: string;
};

/** Hands out `rows` rows to items, first come, first served. An item without a row is not shown. */
const createBudget = (columns: number, rows: number) => {
  const granted = new Map<Item, number>();
  const columnsOf = ({ label }: Item): number => columns - MARGINS - (label ? LABEL_COLUMNS : 0);
  const rowsOf = (item: Item): number => granted.get(item) ?? 0;
  const rowsFor = (item: Item, text: string): number => wrap(text + (item.end ?? ''), columnsOf(item)).length;
  const free = (): number => [...granted.values()].reduce((left, taken) => left - taken, rows);
  /** Raises the item's rows to `wanted`, as far as rows are free. */
  const grant = (item: Item, wanted: number): void => {
    granted.set(item, Math.max(rowsOf(item), Math.min(wanted, rowsOf(item) + free())));
  };
  return {
    free,
    rowsOf,
    rowsFor,
    /** Gives each item its first row. */
    place: (...items: readonly Item[]): void => {
      for (const item of items) grant(item, 1);
    },
    /** Gives an item that has a row the further rows that `text` needs. */
    extend: (item: Item, text = item.text): void => grant(item, rowsOf(item) && rowsFor(item, text)),
    fits: (item: Item, text: string): boolean => rowsFor(item, text) <= rowsOf(item),
    /** The item's text, wrapped and clipped. */
    linesOf: (item: Item, text = item.text): readonly string[] => {
      const { end = '' } = item;
      const lines = wrapTo(text, columnsOf(item), rowsOf(item));
      return lines.map((line, at) =>
        at < lines.length - 1 ? line : clip(line, columnsOf(item) - width(end)) + end,
      );
    },
  };
};

const dotted = (...parts: readonly (string | undefined)[]): string => parts.filter(Boolean).join(' · ');

const moreText = (count: number): string => (count > 0 ? ` · +${count} more` : '');

/** The details of a cause in the order in which they are dropped. The program's own error always stays. */
const DETAILS = ['first seen', 'unit state', 'age'] as const;

const causeText = (
  { where, why, log, age, isOlder }: CauseParts,
  details: readonly (typeof DETAILS)[number][],
): string => {
  const state = log === undefined || details.includes('unit state') ? why : '';
  const since = `${details.includes('first seen') && !isOlder ? 'first seen ' : ''}${age} ago`;
  return dotted(where, [state, log].filter(Boolean).join(': '), details.includes('age') ? since : '');
};

/** A cause with as many details as fit. `isNamedAbove` lets a long error take the room of the cause's name, too. */
const fittedCause = (parts: CauseParts, isNamedAbove: boolean, fits: (text: string) => boolean): string => {
  const details = [...DETAILS];
  while (details.length > 0 && !fits(causeText(parts, details))) details.shift();
  const text = causeText(parts, details);
  return isNamedAbove && !fits(text) ? (parts.log ?? text) : text;
};

/** Whether the cause is a first-boot step, whose name tends to be long, and the headline's sentence is about it. */
const isStepInHeadline = ({ id }: CauseParts, { findings: [top] }: Cluster): boolean =>
  top?.id === id && top.subjects.every(({ kind }) => kind === 'step');

/** Returns the causes outside maintenance. The others are represented by the note on their maintenance. */
const openCauses = ({ causes, headline }: Cluster): readonly CauseParts[] =>
  (headline.causes ?? []).filter(({ id }) => !causes.some((one) => one.id === id && one.inMaintenance));

/** Describes the last incident and the key that shows it, because operators often arrive after it has ended. */
const earlierTrouble = (state: AppState): readonly Item[] => {
  if (state.earlier === undefined) return [];
  const { fromMs, toMs, sentence } = state.earlier;
  const key = keyLabel(state, 'beginning');
  const text = `${formatClock(fromMs, state.timeZone)} for ${formatAge(toMs - fromMs)}: ${sentence}`;
  return [{ label: 'earlier', text, end: key && ` Type ${key}` }];
};

/** The notes of a headline that lists no causes. */
const remarksOf = (state: AppState): readonly Item[] => {
  const { verdict, headline } = shown(state).cluster;
  const { causes, cause, remedy, causeLabel = 'note' } = headline;
  if (causes !== undefined) return [];
  // Without services, the tree has space for the whole remedy, and shows it.
  const next =
    remedy !== undefined && state.topology.services.length > 0 ? [{ label: 'next', text: remedy }] : [];
  if (cause === undefined) return verdict === 'ok' ? [...earlierTrouble(state), ...next] : next;
  return [{ label: causeLabel, text: cause }, ...next];
};

/** Returns notes on the first `max` maintenance entries, and on a problem of this host. */
const notesOf = (state: AppState, max: number): readonly Item[] => {
  const { cluster } = shown(state);
  const { here } = cluster.headline;
  const all = maintenanceLines(cluster, state.timeZone);
  const notes = all
    .slice(0, max)
    .map((text, at) => ({ label: 'note', text, end: at === max - 1 ? moreText(all.length - max) : '' }));
  return here === undefined ? notes : [...notes, { label: 'note', text: here }];
};

const quotesFirst = (clues: readonly Clue[]): readonly Clue[] =>
  clues.toSorted((one, other) => Number(other.label === 'log') - Number(one.label === 'log'));

type Summary = {
  readonly sentence: readonly string[];
  readonly users: readonly string[];
  readonly notes: readonly { readonly label?: string; readonly lines: readonly string[] }[];
  /** The rows that are left for the next steps. */
  readonly spareRows: number;
};

/** The lines of the summary in `columns` by `rows`. With infinite rows, nothing is clipped. */
export const summaryOf = (state: AppState, columns: number, rows: number): Summary => {
  const { cluster } = shown(state);
  const { depth, users: impact = depth, isUnexplained } = cluster.headline;
  const { place, extend, fits, free, linesOf, rowsFor, rowsOf } = createBudget(columns, rows);
  const clues = firstCluesOf(state);
  const hasChange = blamesChange(cluster, clues.slice(0, 2));
  const sentence: Item = { text: wholeSentence(cluster.headline, hasChange && rows > 4) };
  const users: Item = { text: impact ?? '' };
  place(sentence, ...(impact ? [users] : []));

  const open = openCauses(cluster);
  // Without a known cause, the evidence matters more than further symptoms and than a step.
  const isEvidenceFirst = isUnexplained === true && clues.length > 0;
  const hasStep = !isEvidenceFirst && free() > 1 && nextStepsOf(state).some(({ lastResort }) => !lastResort);
  const items = open.map((parts) => ({
    parts,
    label: parts.label,
    text: causeText(parts, []),
  }));
  // A second row for the first cause's error matters more than a further cause.
  const isFirstLong = items[0] !== undefined && rowsFor(items[0], items[0].text) > 1;
  const count = Math.min(
    isEvidenceFirst ? 1 : CAUSES_MAX,
    Math.max(1, free() - Number(hasStep) - Number(isFirstLong)),
  );
  const causes = items
    .slice(0, count)
    .map((item, at) => ({ ...item, end: at === count - 1 ? moreText(items.length - count) : '' }));
  const step: Item = { text: '' };
  place(...causes, ...(hasStep ? [step] : []));
  for (const cause of causes) extend(cause);
  // Show the whole first sentence, because its verb comes after the list of what fails.
  const [firstImpact = ''] = users.text.split(/(?<=\.) /u);
  extend(users, firstImpact);
  const remarks = remarksOf(state);
  // Without any cause, the message of the first quoted line matters more than further clues.
  const quotes = open.length === 0 ? clues.slice(0, 1).filter(({ label }) => label === 'log') : [];
  place(...quotes);
  for (const item of quotes.length > 0 ? [...quotes, sentence] : [])
    extend(item, clip(item.text, 1.5 * columns));
  place(...clues, ...remarks);
  const notes = notesOf(state, free());
  place(...notes);
  for (const item of [sentence, users, ...clues.slice(0, 1), ...remarks]) extend(item);
  for (const cause of causes) extend(cause, causeText(cause.parts, ['age']));

  const labelled = (item: Item, text?: string) => ({ label: item.label, lines: linesOf(item, text) });
  const causeNotes = causes.map((cause) =>
    labelled(
      cause,
      fittedCause(cause.parts, isStepInHeadline(cause.parts, cluster), (text) => fits(cause, text)),
    ),
  );
  // The second sentence lists what still works. Its first words alone would read as further failures.
  const isSecondReadable = fits(users, users.text.slice(0, firstImpact.length + READABLE_COLUMNS));
  return {
    sentence: linesOf(sentence),
    users: linesOf(users, isSecondReadable ? users.text : firstImpact),
    notes: [
      ...causeNotes.slice(0, 1),
      ...quotesFirst(clues).map((clue) => labelled(clue)),
      ...causeNotes.slice(1),
      ...[...remarks, ...notes].map((item) => labelled(item)),
    ].filter(({ lines }) => lines.length > 0),
    spareRows: free() + rowsOf(step),
  };
};

/** Whether the note about a problem of this host is on the screen, in a summary of this size or below the view. */
export const showsHostNote = (state: AppState, columns: number, rows: number): boolean => {
  const { here } = shown(state).cluster.headline;
  if (here === undefined || storyOf(state) !== undefined) return false;
  return (
    hasQuietHeader(state) ||
    summaryOf(toldState(state), columns, rows).notes.some(({ lines }) =>
      lines[0]?.startsWith(here.slice(0, READABLE_COLUMNS)),
    )
  );
};

const rebootNotes = (state: AppState): readonly string[] => {
  const nodes = state.inventory.nodes.flatMap(({ name }) => (rebootReasonOf(state, name) ? name : []));
  return nodes.length === 0 ? [] : [`A reboot is needed on ${listNodes(nodes)}.`];
};

/** The notes that change no verdict, the most important first. What discovery has not found is a blind spot instead. */
export const quietNotesOf = (state: AppState): readonly Item[] => {
  const { cluster } = shown(state);
  const { here, cause, verdict } = cluster.headline;
  // Before the first verdict, a refused connection may only mean that the node is booting.
  const isWaiting = verdict === 'unknown' && hasQuietHeader(state);
  const notices = cluster.findings.flatMap(({ role, kind, summary }) =>
    role === 'notice' && kind !== 'not-found' && !isWaiting ? summary : [],
  );
  // The remark of a headline from Prometheus belongs to no finding.
  const texts = [here, ...maintenanceLines(cluster, state.timeZone), ...notices, state.fleet && cause];
  const asNote = (text: string | undefined) => (text === undefined ? [] : { label: 'note', text });
  return [
    ...[...new Set(texts)].flatMap(asNote),
    ...earlierTrouble(state),
    ...rebootNotes(state).flatMap(asNote),
  ];
};
