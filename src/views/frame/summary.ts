/**
 * Lays out the summary in the header: the verdict, the impact on users, the causes and the notes. Each text has one
 * wording. The texts claim rows in the order of their importance, and are clipped to the rows that they get. A clue is
 * evidence for the headline, such as the error that it reports. The end of the file lists the notes of a
 * healthy cluster, which are shown outside the header. Pure.
 */

import { evidenceOfHeadline, unquotedErrorClue } from '../../diagnose/clues/clues.ts';
import { sentenceWithCauseNote } from '../../diagnose/summary/headline.ts';
import type { CauseParts, Cluster } from '../../model/cluster.ts';
import { maintenanceLines } from '../../model/maintenance-windows.ts';
import { formatAge, formatClock } from '../../model/text/durations.ts';
import { listNodes, nodesPhrase } from '../../model/text/name-lists.ts';
import { serviceTitle } from '../../model/topology/graph.ts';
import { nextStepsOf } from '../../state/derived.ts';
import { keyLabel } from '../../state/keys/bindings.ts';
import { wasPlanned } from '../../state/news.ts';
import { hasQuietHeader, headerState, progressBannerOf } from '../../state/progress-banner.ts';
import { headlineSays, isLabel } from '../../state/said-once.ts';
import { type AppState, displayedData } from '../../state/state.ts';
import { rebootReasonOf } from '../../state/versions.ts';
import { keysOfStep, stepKeysText, stepText } from '../steps/step-line.ts';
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

type RowBudget = ReturnType<typeof createRowBudget>;

/** Hands out `rows` rows to items, first come, first served. An item without a row is not shown. */
const createRowBudget = (columns: number, rows: number) => {
  // Items are identified by reference, so callers must pass the same object each time.
  const grantedRows = new Map<Item, number>();
  const columnsOf = ({ label }: Item): number => columns - MARGINS - (label ? LABEL_COLUMNS : 0);
  const rowsOf = (item: Item): number => grantedRows.get(item) ?? 0;
  const rowsFor = (item: Item, text: string): number => wrap(text + (item.end ?? ''), columnsOf(item)).length;
  const free = (): number => [...grantedRows.values()].reduce((remaining, taken) => remaining - taken, rows);
  /** Raises the item's rows to `wanted`, as far as rows are free. */
  const grant = (item: Item, wanted: number): void => {
    grantedRows.set(item, Math.max(rowsOf(item), Math.min(wanted, rowsOf(item) + free())));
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
    extend: (item: Item, text = item.text): void => grant(item, rowsOf(item) === 0 ? 0 : rowsFor(item, text)),
    fits: (item: Item, text: string): boolean => rowsFor(item, text) <= rowsOf(item),
    /** The item's text, wrapped and clipped. */
    linesOf: (item: Item, text = item.text): readonly string[] => {
      const { end = '' } = item;
      const lines = wrapTo(text, columnsOf(item), rowsOf(item));
      return lines.map((line, index) =>
        index < lines.length - 1 ? line : clip(line, columnsOf(item) - width(end)) + end,
      );
    },
  };
};

const joinWithDots = (...parts: readonly (string | undefined)[]): string => parts.filter(Boolean).join(' · ');

const moreText = (count: number): string => (count > 0 ? ` · +${count} more` : '');

/** The details of a cause in the order in which they are dropped. The program's own error always stays. */
const DETAILS = ['first seen', 'unit state', 'age'] as const;

const causeText = (
  { where, why, log, age, predatesConsole }: CauseParts,
  details: readonly (typeof DETAILS)[number][],
): string => {
  const state = log === undefined || details.includes('unit state') ? why : '';
  const since = `${details.includes('first seen') && !predatesConsole ? 'first seen ' : ''}${age} ago`;
  return joinWithDots(where, [state, log].filter(Boolean).join(': '), details.includes('age') ? since : '');
};

/** Whether the headline names the services and the nodes of the cause. */
const isNamedInHeadline = ({ id }: CauseParts, cluster: Cluster): boolean => {
  const { nodes = [], services = [] } = cluster.causes.find((cause) => cause.id === id) ?? {};
  const places = [
    nodesPhrase(nodes, cluster.nodes.size),
    listNodes(nodes),
    `all ${nodes.length} nodes`,
    'both nodes',
  ];
  return (
    places.some((place) => headlineSays(cluster, place)) &&
    services.every((name) => headlineSays(cluster, serviceTitle(cluster.topology, name)))
  );
};

/** A cause with as many details as fit. `isNamedAbove` lets a long error take the room of the cause's name, too. */
const fittedCause = (parts: CauseParts, isNamedAbove: boolean, fits: (text: string) => boolean): string => {
  const details = [...DETAILS];
  while (details.length > 0 && !fits(causeText(parts, details))) details.shift();
  const text = causeText(parts, details);
  return isNamedAbove && !fits(text) ? (parts.log ?? text) : text;
};

/** Whether the cause is a first-boot step, whose name tends to be long, and the headline's sentence is about it. */
const isStepInHeadline = ({ id }: CauseParts, { findings: [topFinding] }: Cluster): boolean =>
  topFinding?.id === id && topFinding.subjects.every(({ kind }) => kind === 'step');

/** Returns the causes outside maintenance. The others are represented by the note on their maintenance. */
const openCauses = ({ causes, headline }: Cluster): readonly CauseParts[] =>
  (headline.causes ?? []).filter(({ id }) => !causes.some((one) => one.id === id && one.inMaintenance));

/**
 * Returns the causes without what the headline says about the first. Its line is left out if it would add nothing,
 * unless it is one of several causes.
 */
const causesToList = (cluster: Cluster): readonly CauseParts[] => {
  const causes = openCauses(cluster);
  const [first, ...others] = causes;
  const said = cluster.causes.find(({ id }) => id === first?.id)?.why;
  if (first === undefined || said === undefined || !headlineSays(cluster, said)) return causes;
  const isNamed = isNamedInHeadline(first, cluster);
  // A word such as "stopped" may be about something else in the headline.
  if (!isNamed && isLabel(said)) return causes;
  // The reason may go on after a comma, for example with the number of crashes.
  const why = first.why.slice(`${said}, `.length);
  const log = first.log && !headlineSays(cluster, first.log) ? first.log : undefined;
  const addsNothing = isNamed && !why && !log && others.every(({ label }) => label === 'also');
  return addsNothing ? others : [{ ...first, why, log }, ...others];
};

/** Describes the last incident and the key that shows it, because operators often arrive after it has ended. */
const earlierIncidentNotes = (state: AppState): readonly Item[] => {
  if (state.earlierIncident === undefined || wasPlanned(state, state.earlierIncident)) return [];
  const { fromMs, toMs, sentence } = state.earlierIncident;
  const key = keyLabel(state, 'incident-start');
  const text = `${formatClock(fromMs, state.timeZone)} for ${formatAge(toMs - fromMs)}: ${sentence}`;
  return [{ label: 'earlier', text, end: key && ` Type ${key}` }];
};

/** The notes of a headline that lists no causes. */
const headlineNotesOf = (state: AppState): readonly Item[] => {
  const { verdict, headline } = displayedData(state).cluster;
  const { causes, cause, remedy, causeLabel = 'note' } = headline;
  if (causes !== undefined) return [];
  // Without services, the tree has space for the whole remedy, and shows it.
  const remedyNotes =
    remedy !== undefined && state.topology.services.length > 0 ? [{ label: 'advice', text: remedy }] : [];
  if (cause === undefined)
    return verdict === 'ok' ? [...earlierIncidentNotes(state), ...remedyNotes] : remedyNotes;
  return [{ label: causeLabel, text: cause }, ...remedyNotes];
};

/** Returns notes on the first `max` maintenance entries, and on a problem of this host. */
const maintenanceAndHostNotes = (state: AppState, max: number): readonly Item[] => {
  const { cluster } = displayedData(state);
  const { localProblem } = cluster.headline;
  const maintenanceTexts = maintenanceLines(cluster, state.timeZone);
  const notes = maintenanceTexts.slice(0, max).map((text, index) => ({
    label: 'note',
    text,
    end: index === max - 1 ? moreText(maintenanceTexts.length - max) : '',
  }));
  const hostTexts = [localProblem, state.fullDisk, ...(state.unreadableData ?? [])].filter(
    (text) => text !== undefined,
  );
  return [...notes, ...hostTexts.map((text) => ({ label: 'note', text }))];
};

type Summary = {
  readonly sentence: readonly string[];
  readonly users: readonly string[];
  readonly notes: readonly { readonly label?: string; readonly lines: readonly string[] }[];
  /** The rows that are left for the next steps. */
  readonly spareRows: number;
};

type CauseItem = Item & { readonly parts: CauseParts };

/** Returns items for at most `max` causes: as many as the free rows allow after `reservedRows`, but at least one. */
const fittingCauses = (
  causes: readonly CauseParts[],
  budget: RowBudget,
  { max, reservedRows }: { readonly max: number; readonly reservedRows: number },
): readonly CauseItem[] => {
  const items = causes.map((parts) => ({ parts, label: parts.label, text: causeText(parts, []) }));
  // A second row for the first cause's error matters more than a further cause.
  const isFirstLong = items[0] !== undefined && budget.rowsFor(items[0], items[0].text) > 1;
  const count = Math.min(max, Math.max(1, budget.free() - reservedRows - Number(isFirstLong)));
  return items
    .slice(0, count)
    .map((item, index) => ({ ...item, end: index === count - 1 ? moreText(items.length - count) : '' }));
};

/** Gives rows to the causes, and reserves one for the next repair step, which another component draws. */
const placeCausesAndStep = (state: AppState, budget: RowBudget) => {
  const { cluster } = displayedData(state);
  const listedCauses = causesToList(cluster);
  const hasRowForStep = budget.free() > Math.min(1, listedCauses.length);
  const step = hasRowForStep ? nextStepsOf(state).find(({ lastResort }) => !lastResort) : undefined;
  const hasStep = step !== undefined;
  const causes = fittingCauses(listedCauses, budget, {
    max: CAUSES_MAX,
    reservedRows: Number(hasStep),
  });
  const keys = step && stepKeysText(state, keysOfStep(state, step));
  const stepPlaceholder: Item = { label: 'next', text: step ? stepText(state, step) : '', end: keys };
  budget.place(...causes);
  if (hasStep) budget.place(stepPlaceholder);
  for (const cause of causes) budget.extend(cause);
  return { causes, stepPlaceholder };
};

const firstSentenceOf = (text: string): string => text.split(/(?<=\.) /u)[0] ?? '';

/** A leading log quotation, and the verdict above it, get rows for a text of this many screen widths. */
const QUOTE_SCREEN_WIDTHS = 1.5;

/** Creates the items of the summary, and gives them their rows. The statements are in the order of importance. */
const allocateRows = (state: AppState, columns: number, rows: number) => {
  const { cluster } = displayedData(state);
  const budget = createRowBudget(columns, rows);
  const clues = evidenceOfHeadline(cluster);
  const sentence: Item = { text: sentenceWithCauseNote(cluster.headline) };
  const impact: Item = { text: cluster.headline.users ?? cluster.headline.evidenceLimits ?? '' };
  budget.place(sentence);
  if (impact.text !== '') budget.place(impact);

  const { causes, stepPlaceholder } = placeCausesAndStep(state, budget);
  // A headline that stands for its cause is the only place that has the error.
  if (causesToList(cluster)[0] !== openCauses(cluster)[0]) budget.extend(sentence);
  // Show the whole first clause, because its verb comes after the list of what fails. Paths follow after a colon.
  budget.extend(impact, firstSentenceOf(impact.text).split(': ')[0]);

  // Without any cause, the quoted line is all that the header has to tell.
  const [firstClue] = clues;
  if (openCauses(cluster).length === 0 && firstClue?.label === 'log') {
    budget.place(firstClue);
    for (const item of [firstClue, sentence])
      budget.extend(item, clip(item.text, QUOTE_SCREEN_WIDTHS * columns));
  }

  const headlineNotes = headlineNotesOf(state);
  budget.place(...clues);
  budget.extend(stepPlaceholder);
  budget.place(...headlineNotes);
  const otherNotes = maintenanceAndHostNotes(state, budget.free());
  budget.place(...otherNotes);

  // The remaining rows go to texts that would otherwise be clipped.
  for (const item of [sentence, ...clues, impact, ...headlineNotes]) budget.extend(item);
  for (const cause of causes) budget.extend(cause, causeText(cause.parts, ['age']));
  const errorClues = [unquotedErrorClue(cluster) ?? []].flat();
  budget.place(...errorClues);
  for (const clue of errorClues) budget.extend(clue);
  const stepRows = budget.rowsOf(stepPlaceholder);
  return {
    budget,
    sentence,
    impact,
    causes,
    clues: [...errorClues, ...clues],
    notes: [...headlineNotes, ...otherNotes],
    stepRows,
  };
};

/**
 * Returns the lines of the impact on users. Its second sentence lists what still works, and is dropped if only its
 * first words fit, because they would read as further failures.
 */
const impactLines = (impact: Item, budget: RowBudget): readonly string[] => {
  const firstSentence = firstSentenceOf(impact.text);
  const isSecondReadable = budget.fits(impact, impact.text.slice(0, firstSentence.length + READABLE_COLUMNS));
  return budget.linesOf(impact, isSecondReadable ? impact.text : firstSentence);
};

/** The lines of the summary in `columns` by `rows`. With infinite rows, nothing is clipped. */
export const summaryOf = (state: AppState, columns: number, rows: number): Summary => {
  const { budget, sentence, impact, causes, clues, notes, stepRows } = allocateRows(state, columns, rows);
  const labelledLines = (item: Item, text?: string) => ({
    label: item.label,
    lines: budget.linesOf(item, text),
  });
  const causeNotes = causes.map((cause) => {
    const isNamedAbove = isStepInHeadline(cause.parts, displayedData(state).cluster);
    const fittedText = fittedCause(cause.parts, isNamedAbove, (text) => budget.fits(cause, text));
    return labelledLines(cause, fittedText);
  });
  const allNotes = [...causeNotes, ...notes.map((note) => labelledLines(note))];
  // The clues follow the cause that they are about, which is one of the notes if the headline describes it itself.
  const cluesIndex = Number(causeNotes.length > 0 || allNotes[0]?.label === 'cause');
  return {
    sentence: budget.linesOf(sentence),
    users: impactLines(impact, budget),
    notes: allNotes
      .toSpliced(cluesIndex, 0, ...clues.map((clue) => labelledLines(clue)))
      .filter(({ lines }) => lines.length > 0),
    spareRows: budget.free() + stepRows,
  };
};

/** Whether the note about a problem of this host is on the screen, in a summary of this size or below the view. */
export const showsHostNote = (state: AppState, columns: number, rows: number): boolean => {
  const { localProblem } = displayedData(state).cluster.headline;
  if (localProblem === undefined || progressBannerOf(state) !== undefined) return false;
  return (
    hasQuietHeader(state) ||
    summaryOf(headerState(state), columns, rows).notes.some(({ lines }) =>
      lines[0]?.startsWith(localProblem.slice(0, READABLE_COLUMNS)),
    )
  );
};

const rebootNotes = (state: AppState): readonly string[] => {
  const nodes = state.inventory.nodes.flatMap(({ name }) => (rebootReasonOf(state, name) ? name : []));
  return nodes.length === 0 ? [] : [`A reboot is needed on ${listNodes(nodes)}.`];
};

/** The notes that change no verdict, the most important first. What discovery has not found is a blind spot instead. */
export const quietNotesOf = (state: AppState): readonly Item[] => {
  const { cluster } = displayedData(state);
  const { localProblem, cause, verdict } = cluster.headline;
  // Before the first verdict, a refused connection may only mean that the node is booting.
  const isWaiting = verdict === 'unknown' && hasQuietHeader(state);
  const notices = cluster.findings.flatMap(({ role, kind, summary }) =>
    role === 'notice' && kind !== 'discovery-incomplete' && !isWaiting ? summary : [],
  );
  // The note of a headline from Prometheus belongs to no finding.
  const texts = [
    localProblem,
    state.fullDisk,
    ...(state.unreadableData ?? []),
    ...maintenanceLines(cluster, state.timeZone),
    ...notices,
    state.fleet && cause,
  ];
  const asNote = (text: string | undefined) => (text === undefined ? [] : { label: 'note', text });
  return [
    ...[...new Set(texts)].flatMap(asNote),
    ...earlierIncidentNotes(state),
    ...rebootNotes(state).flatMap(asNote),
  ];
};
