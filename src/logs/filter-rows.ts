/** Filters and searches the rows of a log. */
import { RE2JS } from 're2js';
import { EVERY_PRIORITY, type LogRow } from './log-types.ts';
import { ownChecksIn } from './own-checks.ts';
import { hasLevel, shownLine } from './shown-line.ts';

type LogFilter = {
  readonly priority: number;
  /** The text of the search: see `parseSearch`. */
  readonly search: string;
  /** Hides the lines that do not match. Excluded lines are always hidden. */
  readonly isOnly: boolean;
  /** Hides the requests of plasmatop's own checks, which ask for these paths, unless they match the search. */
  readonly checkPaths?: readonly string[] | undefined;
};

const REGEX_SYNTAX = /[\\^$.*+?()[\]{}|]/u;

/** A search that `parseSearch` has read. `pattern` is the text before the exclusions. */
type Search = {
  readonly pattern: string;
  readonly isRegex: boolean;
  readonly finder?: RE2JS;
  readonly excluders: readonly RE2JS[];
};

const isValidPattern = (pattern: string): boolean => {
  try {
    return Boolean(RE2JS.compile(pattern));
  } catch {
    return false;
  }
};

/**
 * Compiles a pattern that also matches its own text literally, as for `sshd[123]`. RE2 runs in linear time, so no line
 * from a node can make a pattern freeze the console.
 */
const compile = (pattern: string): RE2JS => {
  const literal = RE2JS.quote(pattern);
  const isAlsoRegex = literal !== pattern && isValidPattern(pattern);
  return RE2JS.compile(isAlsoRegex ? `${literal}|${pattern}` : literal, RE2JS.CASE_INSENSITIVE);
};

let lastSearch: { readonly text: string; readonly search: Search } | undefined;

/**
 * Reads `PATTERN !EXCLUDED !EXCLUDED`, where each part is optional. A part is a regular expression that ignores case,
 * or a literal text if it is not valid as one, as while it is being typed.
 */
export const parseSearch = (text: string): Search => {
  if (lastSearch?.text === text) return lastSearch.search;
  const [pattern = '', ...excluded] = text.split(/(?:^| )!(?!=)/u);
  const finder = pattern === '' ? undefined : compile(pattern);
  const isRegex = REGEX_SYNTAX.test(pattern) && isValidPattern(pattern);
  lastSearch = {
    text,
    search: { pattern, isRegex, finder, excluders: excluded.filter(Boolean).map(compile) },
  };
  return lastSearch.search;
};

/** The positions of the search's matches in `line`, as [start, end). */
export const matchRanges = (line: string, search: string): readonly (readonly [number, number])[] =>
  [...(parseSearch(search).finder?.matchAll(line) ?? [])].flatMap(({ index = 0, 0: match }) =>
    match === '' ? [] : [[index, index + match.length] as const],
  );

/** Caches whether a row matches. RE2JS is slow, and the rows are filtered again with each new batch. */
const matchCache = new WeakMap<RE2JS, WeakMap<LogRow, boolean>>();

/** Whether the row is a line that matches. It may match as it was written or as it is shown. */
const matches = (regex: RE2JS | undefined, row: LogRow): boolean => {
  if (regex === undefined || row.kind !== 'line') return false;
  const cache = matchCache.get(regex) ?? new WeakMap<LogRow, boolean>();
  const isFound =
    cache.get(row) ??
    [...new Set([row.line.text, shownLine(row.line).text])].some((text) => regex.test(text));
  matchCache.set(regex, cache.set(row, isFound));
  return isFound;
};

export const isMatch = (row: LogRow, search: string): boolean => matches(parseSearch(search).finder, row);

const isVisible = (row: LogRow, { priority, search, isOnly }: LogFilter): boolean => {
  const { finder, excluders } = parseSearch(search);
  if (row.kind === 'line' && !hasLevel(row.line, priority)) return false;
  return (!isOnly || !finder || matches(finder, row)) && !excluders.some((regex) => matches(regex, row));
};

const filterCache = new WeakMap<readonly LogRow[], Map<string, readonly LogRow[]>>();

/** The rows that pass the filter, cached per list of rows and filter. */
export const filterRows = (rows: readonly LogRow[], logFilter: LogFilter): readonly LogRow[] => {
  if (logFilter.search === '' && logFilter.priority >= EVERY_PRIORITY && !logFilter.checkPaths) return rows;
  const cache = filterCache.getOrInsertComputed(rows, () => new Map());
  const key = `${logFilter.priority} ${logFilter.isOnly} ${!logFilter.checkPaths} ${logFilter.search}`;
  return cache.getOrInsertComputed(key, () => {
    const { checkPaths, search } = logFilter;
    const ownChecks = checkPaths && ownChecksIn(rows, checkPaths);
    return rows.filter((row) => isVisible(row, logFilter) && (!ownChecks?.has(row) || isMatch(row, search)));
  });
};

/** The index of the nearest row that matches the search, from `from` in steps of `step`; undefined without a match. */
export const findRow = (
  rows: readonly LogRow[],
  text: string,
  from: number,
  step: 1 | -1,
): number | undefined => {
  for (let index = from; index >= 0 && index < rows.length; index += step) {
    const row = rows[index];
    if (row !== undefined && matches(parseSearch(text).finder, row)) return index;
  }
  return undefined;
};

/** The filter levels that one key cycles through: everything, then less and less. */
const LEVELS: readonly number[] = [EVERY_PRIORITY, 6, 5, 4, 3];

export const nextPriority = (priority: number): number =>
  LEVELS[(LEVELS.indexOf(priority) + 1) % LEVELS.length] ?? EVERY_PRIORITY;
