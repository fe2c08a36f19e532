/** Searches the journals and log files of nodes. Each node does its own search, so that only the matches are sent. */

import PQueue from 'p-queue';
import { tryRead } from '../../lib/try-read.ts';
import type { LogBatch, LogPart, LogSource } from '../../logs/log-types.ts';
import { hasLevel } from '../../logs/shown-line.ts';
import type { NodeName } from '../../model/inventory.ts';
import { sanitiseLine } from '../../model/text/sanitise.ts';
import { EXIT_REFUSED } from '../collect/blind-spots.ts';
import { type NodeShell, shellOn } from '../collect/shell.ts';
import { MAX_LOG_DEPTH } from '../containers/container-logs.ts';
import type { LogOwners } from '../files/finder.ts';
import { searchFiles } from '../files/read-lines.ts';
import { entriesOf, JOURNAL_FIELDS, VIEW_CHARS } from './journal-line.ts';
import {
  logSourcesOf,
  problemOfJournalctl,
  queryCommand,
  queryContainerLogs,
  runJournalctl,
} from './journal-query.ts';
import { type JournalRequest, type JournalSelection, NO_JOURNAL_PERMISSION } from './journalctl.ts';
import { type Matches, searchByTextLevel } from './level-search.ts';

const MAX_CONCURRENT_NODES = 8;
const TIME_LIMIT_S = 20;
/** The node ends a slow search itself, so this timeout is only for a node that fails to do that. */
export const SEARCH_LIMITS = { timeoutMs: (TIME_LIMIT_S + 10) * 1000, maxBytes: 8 * 1024 ** 2 };
const NAME_CHARS = 256;
/** The exit codes of `timeout` when the time is over: GNU's, and that of busybox. */
const TIMEOUT_EXIT_CODES = [124, 143];
const NO_PCRE = /without pattern matching|PCRE2 support is not|unrecognized option .--(?:grep|case)/iu;

export type JournalSearch = Pick<JournalRequest, 'lines' | 'boot' | 'priority' | 'untilMs'> & {
  /** A regular expression of PCRE2. Case is ignored. */
  readonly pattern: string;
  readonly withinMs: number;
};

/** Without a pattern, every entry matches. Without `withinMs`, the search goes back to the beginning. */
type JournalFilter = Pick<JournalSearch, 'lines'> & Partial<JournalSearch>;

/** The pattern of a search for a level alone. */
export const ANY_TEXT = '.';

const hexEscapes = (text: string): string => Buffer.from(text).toString('hex').replace(/../gu, '\\x$&');

/**
 * Returns a pattern for exactly this text, without characters that a command filter refuses. The first character is
 * always hex-escaped, so that the search does not find its own command in the log of sudo.
 *
 * The filter is share/plasmatop-read-only, an optional forced command of sshd. It allows only ASCII letters, digits,
 * spaces and `' ; \ _ . / : , @ % + = * -`, splits commands at `;`, and refuses `\'` and `\;`. So `\(` would be
 * refused, but `\x28` passes. All of ASCII except letters, digits, spaces and `_ : / -` is escaped here, and
 * `searchCommand` escapes the characters beyond ASCII. Example: `exit(1)` becomes `\x65xit\x281\x29`.
 */
export const literalPattern = (text: string): string =>
  text.replace(/^\p{ASCII}|[^\w :/\P{ASCII}-]/gu, hexEscapes);

/** Matches any number of terminal codes that set a colour (`m`) or erase the line (`K`), without backtracking. */
const COLOURS = String.raw`(?:\x1b\[[0-9;]*[mK])*+`;
/**
 * Finds the parts of a PCRE2 pattern that `tolerantPattern` rewrites or must skip. The alternatives, in order:
 *
 * 1. A separator (first capture), next to which a log line may change colour:
 *    - a space, one of `: = , / " ' -`, or the anchor `^` or `$`;
 *    - an escaped non-word character such as `\.`, or `\s`;
 *    - hex-escaped punctuation, as from `literalPattern`: 20-2f is the space and `!"#$%&'()*+,-./`, 3a-3f is `:;<=>?`,
 *      5b-5e is `[\]^`, and 7b-7e is `{|}~`.
 * 2. A character beyond ASCII (second capture), which may have another case.
 *
 * The rest are matched only so that nothing inside them is rewritten, such as the comma in `{1,3}`:
 *
 * 3. Quoted text: `\Q…\E`.
 * 4. Any other escape, such as `\d`.
 * 5. A character class, which may contain POSIX classes and escapes: `[[:digit:]a-f\]]`.
 * 6. Braces, such as `{1,3}`.
 * 7. `(?` up to the next colon (included) or parenthesis, as in `(?:` and `(?-i)`.
 */
const PATTERN_PARTS =
  /([ :=,/"'^$-]|\\[\Ws]|\\x(?:2.|3[a-f]|5[b-e]|7[b-e]))|(\P{ASCII})|\\Q.{0,999}?\\E|\\.|\[(?:\[:\w+:\]|\\.|[^\]\\]){1,999}\]|\{[^{}]*\}|\(\?[^:()]*:?/gu;

/**
 * Rewrites a pattern so that it ignores colour codes and the case of all letters.
 * journalctl compares bytes, so it folds only the case of ASCII, and a colour code splits a phrase. With `(*UTF)` it
 * would end at the first line that is not UTF-8. A plain word of ASCII stays as it is.
 * Example, with C for `COLOURS`: `at=é` becomes `at(?:C=C)(?:\xc3\xa9|\xc3\x89)`.
 */
export const tolerantPattern = (pattern: string): string =>
  pattern.replace(PATTERN_PARTS, (part, separator?: string, letter?: string) => {
    if (part === '^') return `^${COLOURS}`;
    if (letter === undefined) return separator === undefined ? part : `(?:${COLOURS}${part}${COLOURS})`;
    const upper = letter.toUpperCase();
    // At the end of a word, Σ has a different lower-case form.
    const forms = new Set([letter, upper, upper.toLowerCase(), `a${upper}`.toLowerCase().slice(1)]);
    return `(?:${[...forms].map(hexEscapes).join('|')})`;
  });

/** The command for a search. Without units, it searches the whole journal. */
export const searchCommand = (
  { pattern, lines, ...selection }: JournalFilter & Pick<JournalSelection, 'matches'>,
  units: LogPart['units'],
): readonly string[] => [
  // sudo passes TERM on, but not KILL.
  ...['timeout', '-s', 'TERM', String(TIME_LIMIT_S)],
  // One extra line shows whether matches were left out. Without --reverse, older versions search only the last --lines.
  ...queryCommand({
    ...selection,
    lines: lines + 1,
    fields: [...JOURNAL_FIELDS, '_TRANSPORT', 'SYSLOG_IDENTIFIER'],
    units,
  }),
  // By itself, journalctl respects case as soon as the pattern has a capital: "OOM" would miss "oom-kill".
  ...(pattern === undefined
    ? []
    : ['--case-sensitive=false', `--grep=${pattern.replace(/\P{ASCII}/gu, hexEscapes)}`]),
];

export const SEARCH_TIMED_OUT = {
  detail: `its search was ended after ${TIME_LIMIT_S} s, so lines may be missing`,
  remedy: 'name a service or a shorter time with plasmatop logs --grep',
};
const CANNOT_SEARCH = {
  detail: 'its journalctl cannot search',
  remedy: 'it needs systemd 237 or newer, with PCRE2',
};
const FILTERED = {
  detail: 'the search may not be run in full',
  remedy: 'behind a command filter, leave out signs such as | ( [; there, É does not match é',
};
const CONTAINERS_FAILED = {
  detail: 'the logs of its containers were not searched',
  remedy: 'use a simpler pattern',
};
const FILES_FAILED = { detail: 'its log files were not searched in full', remedy: 'name a service' };

/** Explains a run of `searchCommand`; undefined if it has searched everything. */
export const explainSearch: typeof problemOfJournalctl = (result) => {
  if (!result.ok) return problemOfJournalctl(result);
  // sudo may complain about the host name and still work.
  const stderr = result.stderr.replace(/^sudo: unable to resolve host.*$/gmu, '').trim();
  if (TIMEOUT_EXIT_CODES.includes(result.exitCode)) return { kind: 'ended', ...SEARCH_TIMED_OUT };
  if (NO_PCRE.test(stderr)) return { kind: 'refused', ...CANNOT_SEARCH };
  if (result.exitCode === EXIT_REFUSED) return { kind: 'refused', ...FILTERED };
  // Like grep, journalctl exits with 1 when nothing matches.
  const problem =
    result.exitCode === 1 && stderr === '' ? undefined : problemOfJournalctl({ ...result, stderr });
  // A search is not repeated, so the remedy of a feed does not apply.
  return problem?.kind === 'ended' ? { ...problem, remedy: '' } : problem;
};

type SearchOptions = {
  readonly connection: (node: NodeName) => Parameters<typeof shellOn>[0] | undefined;
  /** Returns the units of a node whose log files are searched, too. */
  readonly owners?: (node: NodeName) => LogOwners;
  /** `sudo -n` may be tried where the user may not read the whole journal. */
  readonly sudo: boolean;
  readonly signal: AbortSignal;
  /** Called once for each node. A node whose search has failed may still have found some lines. */
  readonly onResult: (batch: LogBatch, source: LogSource) => void;
};

const fileSearchProblem = (result: Awaited<ReturnType<typeof searchFiles>> | undefined) => {
  if (result?.hasFailed) return FILES_FAILED;
  if (!result?.unreadable) return undefined;
  return { detail: `no permission to read ${result.unreadable}`, remedy: 'let the ssh account read it' };
};

/** Searches the newest lines of containers. Docker cannot search, so this is done here, in JavaScript's syntax. */
const searchContainers = async (shell: NodeShell, units: LogPart['units'], search: JournalSearch) => {
  const { pattern, withinMs, untilMs, priority } = search;
  const { records, problem } = await queryContainerLogs(shell, units, { withinMs, untilMs });
  const matches = tryRead(() => {
    const regex = new RegExp(pattern, 'i');
    const entries = entriesOf(records, new Set(units), VIEW_CHARS);
    return entries.filter(({ line }) => hasLevel(line, priority) && regex.test(line.text));
  }, records.length > 0);
  return {
    entries: matches.ok ? matches.value : [],
    isTruncated: records.length >= MAX_LOG_DEPTH,
    problem: problem ?? (matches.ok || units.length === 0 ? undefined : CONTAINERS_FAILED),
  };
};

/** Runs one search of the journal. */
const runSearch = async (
  shell: NodeShell,
  units: LogPart['units'],
  filter: JournalFilter,
  sudo: boolean,
): Promise<Matches> => {
  const options = { ...SEARCH_LIMITS, sudo, explain: explainSearch };
  const { records, problem, result } = await runJournalctl(shell, searchCommand(filter, units), options);
  // Any unit matches here, so its name comes from the node and must be sanitised.
  const entries = entriesOf(records, { has: () => true }, VIEW_CHARS).map((entry) => ({
    ...entry,
    line: { ...entry.line, unit: sanitiseLine(entry.line.unit, NAME_CHARS) },
  }));
  return {
    entries,
    problem,
    isFull: records.length > filter.lines || (result.ok && result.truncated === true),
  };
};

/** Searches the journal for the operator's pattern. */
const searchText = async (
  shell: NodeShell,
  units: LogPart['units'],
  search: JournalFilter & { readonly pattern: string },
  sudo: boolean,
): Promise<Matches> => {
  const tolerant = await runSearch(
    shell,
    units,
    { ...search, pattern: tolerantPattern(search.pattern) },
    sudo,
  );
  if (tolerant.problem?.detail !== FILTERED.detail) return tolerant;
  // A command filter allows only the plain pattern. If that may miss another case, the refusal is still reported.
  const plain = await runSearch(shell, units, search, sudo);
  const mayMissOtherCase = /(?!\p{ASCII})\p{Cased}/u.test(search.pattern);
  return { ...plain, problem: plain.problem ?? (mayMissOtherCase ? tolerant.problem : undefined) };
};

/**
 * Searches the journal for the entries that have the filter's level only by their text, which `--priority` leaves out.
 * Never rejects.
 */
export const searchTextLevels = (
  shell: NodeShell,
  units: LogPart['units'],
  { priority, pattern, ...filter }: JournalFilter,
  sudo: boolean,
): Promise<Matches> =>
  searchByTextLevel({ level: priority, lines: filter.lines }, async (candidatePattern, lines) => {
    if (pattern !== undefined && pattern !== ANY_TEXT)
      return searchText(shell, units, { ...filter, pattern, lines }, sudo);
    const matches = await runSearch(shell, units, { ...filter, pattern: candidatePattern, lines }, sudo);
    // Where the node may not or cannot preselect, every line is a candidate.
    const isRefused = [FILTERED.detail, CANNOT_SEARCH.detail].includes(matches.problem?.detail ?? '');
    return isRefused ? runSearch(shell, units, { ...filter, lines }, sudo) : matches;
  });

/** Searches one node, and passes its newest matches to `onResult` unless the search was aborted. */
const searchNode = async (
  { node, units }: LogPart,
  search: JournalSearch,
  { connection: connectionTo, owners, sudo, signal, onResult }: SearchOptions,
): Promise<void> => {
  const connection = connectionTo(node);
  if (signal.aborted) return;
  if (connection === undefined)
    return onResult({ node, entries: [], shed: 0 }, { state: 'failed', detail: 'no ssh', remedy: '' });
  const { containers, journalUnits, needsJournal } = logSourcesOf(units);
  const journalShell = shellOn(connection, { signal });
  const journalResults = await Promise.all(
    (needsJournal ? [searchText, searchTextLevels] : []).map((find) =>
      find(journalShell, journalUnits, search, sudo),
    ),
  );
  const fileQuery = { ...search, units, since: `-${search.withinMs / 1000}s` };
  const shell = shellOn(connection, { signal, ...SEARCH_LIMITS });
  const fileResult =
    owners && (await searchFiles(shell, owners(node), tolerantPattern(search.pattern), fileQuery));
  const containerResult = await searchContainers(shell, containers, search);
  const problem =
    journalResults.find((result) => result.problem)?.problem ??
    containerResult.problem ??
    fileSearchProblem(fileResult);
  if (signal.aborted) return;
  // Each source must be newest first, so that the lines of one second keep their order.
  const sources = [
    ...journalResults.map((result) => result.entries),
    fileResult?.entries.toReversed() ?? [],
    containerResult.entries,
  ];
  const entries = sources.flat();
  // The journal's own order holds even if the node's clock was set meanwhile.
  if (entries.length > (sources[0]?.length ?? 0) || !needsJournal) entries.sort((a, b) => b.atUs - a.atUs);
  const batch = { node, entries: entries.slice(0, search.lines).toReversed(), shed: 0 };
  const isTruncated =
    entries.length > search.lines ||
    fileResult?.isTruncated ||
    containerResult.isTruncated ||
    journalResults.some(({ isFull }) => isFull);
  if (problem === undefined) return onResult(batch, { state: 'read', isTruncated });
  const detail =
    problem.detail === NO_JOURNAL_PERMISSION ? 'no permission to read the whole journal' : problem.detail;
  onResult(batch, {
    state: 'failed',
    detail: sanitiseLine(detail, NAME_CHARS),
    remedy: problem.remedy,
    ...(isTruncated && { isTruncated }),
  });
};

/** Resolves when all nodes have answered or were given up. Never rejects. */
export const searchJournals = async (
  parts: readonly LogPart[],
  search: JournalSearch,
  options: SearchOptions,
): Promise<void> => {
  await new PQueue({ concurrency: MAX_CONCURRENT_NODES }).addAll(
    parts.map((part) => () => searchNode(part, search, options)),
  );
};
