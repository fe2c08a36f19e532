/**
 * Finds the errors that a unit logs again and again. Error lines are grouped by their template, and each group is
 * compared with its own past (episodes.ts). Times are on the node's wall clock, ms. A template is a message without
 * its numbers and ids. No I/O.
 */

import { ACCESS_STATUS, isError, reportsFailure } from '../logs/error-line.ts';
import { redactLogLine } from '../logs/file-lines.ts';
import { messageOf } from '../logs/message.ts';
import { templateOf } from '../logs/new-lines.ts';
import { recordsOf } from '../logs/records.ts';
import type { ErrorLog, ErrorPattern, RepeatingError } from '../model/log.ts';
import type { LogLine } from '../model/observation.ts';
import {
  addEvents,
  type Bin,
  type Coverage,
  countOf,
  hasFlowStopped,
  SILENCE,
  unusualEpisode,
} from './episodes.ts';
import type { LoggedKind } from './lost-success.ts';

/** The line that represents a group, its whole template, and when a line with that template was last logged. */
type Quote = { readonly line: LogLine; readonly template: string; readonly lastMs: number };

/** The groups, keyed by the first words of their template, the least recently logged first. */
type LineGroups = Map<string, { readonly bins: Bin[]; readonly quote: Quote }>;

export type ErrorTally = {
  /** The lines that are errors. */
  readonly errorGroups: LineGroups;
  /** The lines that are not errors. */
  readonly ordinaryGroups: LineGroups;
  /** Absent until the unit's past has been read. */
  readonly past?: Coverage;
  lastLine?: LogLine;
  /** Lines are grouped by their whole template, and not only by its first words. */
  readonly isExact?: true;
};

const MAX_GROUPS = 64;
/** The most recently logged groups are never evicted, so that a new error gets the time to repeat. */
const PROTECTED_GROUPS = 16;
/** Only the first words group lines, because the names of users and files make their ends differ. */
const GROUP_WORDS = 8;
/** A pseudo group of the first lines of all groups. It detects a stream of errors of which no two are alike. */
const DISSIMILAR_GROUP = '*';
/** The group of all requests that have succeeded, which are never quoted. */
const REQUESTS_GROUP = '/';
/** A steady line has not stopped before `minMs`. */
const STEADY_LINE = { minMs: 20_000 };

/** Keeps the quoted line while its message recurs, so that the screen does not flicker, and replaces it afterwards. */
const nextQuote = (quote: Quote | undefined, line: LogLine, template: string): Quote => {
  const newQuote = { line, template, lastMs: line.atMs };
  if (quote === undefined || line.invocation !== quote.line.invocation) return newQuote;
  const silentMs = line.atMs - quote.lastMs;
  if (template !== quote.template) return silentMs > SILENCE.minMs ? newQuote : quote;
  return silentMs > SILENCE.maxMs ? newQuote : { ...newQuote, line: quote.line };
};

const addToGroup = (series: LineGroups, group: string, line: LogLine, template: string): void => {
  const { bins = [], quote } = series.get(group) ?? {};
  addEvents(bins, line.atMs);
  // Deleting the key first moves the group to the end of the map.
  series.delete(group);
  series.set(group, { bins, quote: nextQuote(quote, line, template) });
};

/** The key under which records with this template are counted together. */
export const groupOf = (template: string): string => template.split(' ', GROUP_WORDS).join(' ');

/** Adds a record to its group, and evicts the rarest unprotected group if there are too many. */
const countRecord = (tally: ErrorTally, line: LogLine): void => {
  if (line.from !== 'unit') return;
  tally.lastLine = line;
  const isFailure = reportsFailure(line);
  const series = isFailure ? tally.errorGroups : tally.ordinaryGroups;
  const template =
    !isFailure && ACCESS_STATUS.test(line.text) ? REQUESTS_GROUP : templateOf(messageOf(line.text));
  const group = tally.isExact ? template : groupOf(template);
  if (isFailure && !series.has(group)) addToGroup(series, DISSIMILAR_GROUP, line, template);
  addToGroup(series, group, line, template);
  if (series.size <= MAX_GROUPS) return;
  const totals = [...series].map(([name, { bins }]) => ({ name, total: countOf(bins) }));
  const [rarest] = totals.slice(0, -PROTECTED_GROUPS).toSorted((one, other) => one.total - other.total);
  series.delete(rarest?.name ?? '');
};

/** Adds the records of these lines to the unit's tally, so that a stack trace counts once. Lines come oldest first. */
export const countLines = (tally: ErrorTally, lines: readonly LogLine[]): void => {
  for (const { lines: _, ...record } of recordsOf(lines)) countRecord(tally, record);
};

/** When the latest error was logged; -Infinity if there was none. */
export const lastErrorMs = ({ errorGroups }: ErrorTally): number =>
  Math.max(...[...errorGroups.values()].map(({ bins }) => bins.at(-1)?.toMs ?? -Infinity));

/** An error that has not been logged for this long has ended, ms. */
export const ENDED_MS = 30_000;

/** When an error returned after it had last ended, and its count since then; undefined if it has never ended. */
const resumptionIn = (bins: readonly Bin[]): ErrorPattern['resumed'] => {
  const index = bins.findLastIndex(({ fromMs }, at) => fromMs - (bins[at - 1]?.toMs ?? fromMs) > ENDED_MS);
  const first = bins[index];
  return first && { atMs: first.fromMs, count: countOf(bins.slice(index)) };
};

/** When the newest kind of error was first logged; -Infinity if there was none. */
export const newestKindMs = ({ errorGroups }: ErrorTally): number =>
  Math.max(...[...errorGroups.values()].map(({ bins }) => bins[0]?.fromMs ?? -Infinity));

/** Whether an error has occurred several times lately. Then its past is worth reading. */
export const mayRepeat = ({ errorGroups }: ErrorTally, nowMs: number): boolean =>
  [...errorGroups.values()].some(
    ({ bins }) => countOf(bins.filter(({ toMs }) => nowMs - toMs < SILENCE.maxMs)) > 2,
  );

/** The unusual lines that repeat at `nowMs`, in the order in which they began. Empty until the past has been read. */
const repeatingIn = (
  series: LineGroups,
  past: ErrorTally['past'],
  nowMs: number,
): readonly RepeatingError[] => {
  const episodes = [...series].flatMap(([group, { bins, quote }]) => {
    const episode =
      past && group !== REQUESTS_GROUP && unusualEpisode(bins, past, nowMs, group === DISSIMILAR_GROUP);
    return episode ? { ...episode, line: redactLogLine(quote.line) } : [];
  });
  // An overdue error has ended if another one has begun since its last line. Otherwise it would hide that one.
  const newestStartMs = Math.max(...episodes.map(({ fromMs }) => fromMs));
  return episodes
    .filter(({ toMs, silenceMs }) => toMs >= newestStartMs || nowMs - toMs <= silenceMs / 2)
    .toSorted((one, other) => one.fromMs - other.fromMs)
    .map(({ line: { unit, text, priority, invocation }, isNew, fromMs, perMinute }) => ({
      unit,
      text,
      priority,
      invocation,
      isNew,
      sinceMs: fromMs,
      // Rounding to one significant digit keeps the displayed rate stable.
      perMinute: Math.max(1, Number(perMinute.toPrecision(1))),
    }));
};

/** The errors that repeat at `nowMs`. */
export const repeatingErrors = (tally: ErrorTally, nowMs: number): readonly RepeatingError[] =>
  repeatingIn(tally.errorGroups, tally.past, nowMs);

/** Every kind of line in the tally, for lost-success.ts. */
export const loggedKinds = ({ errorGroups, ordinaryGroups }: ErrorTally): readonly LoggedKind[] =>
  [errorGroups, ordinaryGroups].flatMap((series) =>
    [...series].flatMap(([group, { bins, quote }]) =>
      group === DISSIMILAR_GROUP ? [] : { bins, line: quote.line, isError: series === errorGroups },
    ),
  );

/** The groups of errors, the most recently logged last. */
export const errorPatterns = ({ errorGroups }: ErrorTally): readonly ErrorPattern[] =>
  [...errorGroups].flatMap(([group, { bins, quote }]) => {
    if (group === DISSIMILAR_GROUP) return [];
    const { unit, text } = redactLogLine(quote.line);
    const resumed = resumptionIn(bins);
    return {
      unit,
      text: messageOf(text),
      count: countOf(bins),
      ...(isError(quote.line) && { isDefinite: true }),
      firstMs: bins[0]?.fromMs ?? 0,
      lastMs: bins.at(-1)?.toMs ?? 0,
      ...(resumed && { resumed }),
    };
  });

/**
 * The last line of a log whose steady flow of ordinary lines has stopped, with nothing in its place, and when that flow
 * began; usually undefined.
 */
export const lineBeforeSilence = (
  { ordinaryGroups, lastLine }: ErrorTally,
  nowMs: number,
): (LogLine & { readonly flowBeganMs: number }) | undefined => {
  // Requests are counted elsewhere, and are never quoted.
  if (
    lastLine === undefined ||
    ACCESS_STATUS.test(lastLine.text) ||
    nowMs - lastLine.atMs < STEADY_LINE.minMs
  )
    return undefined;
  const beginnings = [...ordinaryGroups.values()]
    .filter(
      ({ bins }) =>
        lastLine.atMs - (bins.at(-1)?.toMs ?? 0) < STEADY_LINE.minMs && hasFlowStopped(bins, nowMs),
    )
    .map(({ bins }) => bins[0]?.fromMs ?? 0);
  return beginnings.length > 0
    ? { ...redactLogLine(lastLine), flowBeganMs: Math.min(...beginnings) }
    : undefined;
};

/** The kinds of errors in these lines, which come oldest first, and the time of the last line. */
export const errorLogOf = (lines: readonly LogLine[]): ErrorLog => {
  const tally: ErrorTally = { errorGroups: new Map(), ordinaryGroups: new Map(), isExact: true };
  countLines(tally, lines);
  return { errors: errorPatterns(tally), lastLineMs: lines.at(-1)?.atMs ?? 0 };
};

/**
 * The kinds of errors that are new since `sinceMs`, each with its count since then. An error that had ended and has
 * returned is new, too, and has the field `resumed`. Only the end of a long log is read, so the kinds that an earlier
 * reading has shown are passed as `known`.
 */
export const errorsSince = (
  errors: readonly ErrorPattern[],
  sinceMs: number,
  known: readonly ErrorPattern[] = [],
): readonly ErrorPattern[] => {
  const knownTemplates = new Set(known.map(({ text }) => templateOf(text)));
  return errors.flatMap(({ resumed, ...error }): ErrorPattern | [] => {
    if (error.firstMs >= sinceMs && !knownTemplates.has(templateOf(error.text))) return error;
    return resumed && resumed.atMs >= sinceMs ? { ...error, resumed, count: resumed.count } : [];
  });
};

/** The errors that are in the log `after`, and were never logged `before`. */
export const firstErrorsBetween = (before: ErrorLog, after: ErrorLog): readonly ErrorPattern[] =>
  errorsSince(after.errors, before.lastLineMs + 1, before.errors).filter(({ resumed }) => !resumed);
