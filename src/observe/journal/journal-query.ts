/** Reads past entries from a node's journal. All runs of journalctl without `--follow` go through this file. */

import { type JournalRecord, parseRecords } from '../../logs/journal-record.ts';
import type { LogEntry } from '../../logs/log-types.ts';
import { hasLevel } from '../../logs/shown-line.ts';
import { isContainer } from '../../model/containers.ts';
import { sanitiseLine } from '../../model/text/sanitise.ts';
import { unitSet } from '../../model/topology/service-units.ts';
import type { UnitName } from '../../model/topology.ts';
import { type FeedProblem, problemOfCommandEnd } from '../collect/feed.ts';
import type { Command } from '../collect/parts.ts';
import type { NodeShell, ShellOptions } from '../collect/shell.ts';
import { MAX_LOG_DEPTH, readContainerLogs } from '../containers/container-logs.ts';
import type { RunResult } from '../ssh/types.ts';
import { entriesOf, VIEW_CHARS } from './journal-line.ts';
import {
  detectSilentRefusal,
  fallbackOf,
  INSTALL_JOURNALCTL,
  type JournalRequest,
  type JournalSelection,
  journalctl,
  refusalAtEnd,
} from './journalctl.ts';

const QUERY_LIMITS = { timeoutMs: 8000, maxBytes: 2 * 1024 ** 2 };
/** The limits for the log view and `plasmatop logs`, where the operator may ask for any number of lines. */
const VIEW_LIMITS = { timeoutMs: 120_000, maxBytes: 64 * 1024 ** 2 };
const TOO_LONG = { detail: 'only the newest 64 MiB of its journal were read', remedy: 'ask for fewer lines' };
/** How often `newestOfEach` repeats its query without the units that have filled the answer. */
const MAX_REPEATS = 4;

export type JournalResult = {
  /** In the order of the output. With `problem`, they may be incomplete. */
  readonly records: readonly JournalRecord[];
  /** Why the journal could not be read in full. */
  readonly problem?: FeedProblem;
  /** The result of the last command that was tried. */
  readonly result: RunResult;
  readonly usedSudo: boolean;
};

/** Explains a run of journalctl; undefined if it has succeeded. */
export const problemOfJournalctl = (result: RunResult): FeedProblem | undefined => {
  const end = result.ok ? ({ kind: 'exited', ...result } as const) : ({ kind: 'failed', ...result } as const);
  return (
    refusalAtEnd(end) ??
    (result.ok && result.exitCode === 0
      ? undefined
      : problemOfCommandEnd(end, 'journalctl', INSTALL_JOURNALCTL))
  );
};

/**
 * Runs a command of journalctl, and its fallbacks while it is refused. `sudo` allows a fallback with `sudo -n`, and
 * `explain` replaces `problemOfJournalctl`. Never rejects.
 */
export const runJournalctl = async (
  shell: NodeShell,
  command: Command,
  options: ShellOptions & { readonly sudo: boolean; readonly explain?: typeof problemOfJournalctl },
): Promise<JournalResult> => {
  const { sudo, explain = problemOfJournalctl, ...limits } = options;
  const result = await shell.run(command, limits);
  const records = parseRecords((result.ok ? result.stdout : result.partialStdout) ?? '');
  const problem = explain(result) ?? (await detectSilentRefusal(shell, command, records));
  const fallback = problem && fallbackOf(command, problem, sudo);
  if (fallback === undefined) return { records, problem, result, usedSudo: command.includes('sudo') };
  const fallbackResult = await runJournalctl(shell, fallback, options);
  // If sudo is refused, the lines that the account may read are better than none.
  return fallbackResult.problem && fallbackResult.records.length === 0
    ? { ...fallbackResult, records }
    : fallbackResult;
};

export type JournalQuery = Omit<JournalSelection, 'follow' | 'since' | 'isNewestFirst'> & {
  /** How far back the query goes, ms; without it, to the beginning of the journal. */
  readonly withinMs?: number;
  /** The query is short enough for the shared shell. */
  readonly isShared?: boolean;
  /** `sudo -n` may be tried where the account may not read the journal. */
  readonly sudo?: boolean;
  /** Called if the journal could not be read. `hasResponded` is false if ssh has failed. */
  readonly onProblem?: (problem: FeedProblem, hasResponded: boolean) => void;
};

/** The command for a query. journalctl prints the newest entry first, so that a truncated output loses the oldest. */
export const queryCommand = ({ withinMs, ...selection }: JournalQuery): Command =>
  journalctl({
    ...selection,
    since: withinMs === undefined ? undefined : `-${Math.ceil(withinMs / 1000)}s`,
    isNewestFirst: true,
  });

const queryJournalctl = async (shell: NodeShell, query: JournalQuery) => {
  const options = { ...QUERY_LIMITS, sudo: query.sudo === true, isShared: query.isShared === true };
  const { records, problem, result } = await runJournalctl(shell, queryCommand(query), options);
  if (problem === undefined) return records.slice(0, query.lines);
  // The shell itself reports a timeout, and a journalctl that is missing or filtered.
  if (problem.kind === 'refused' && problem.remedy !== INSTALL_JOURNALCTL)
    shell.reportBlindSpot({ why: problem.detail, remedy: problem.remedy });
  query.onProblem?.(problem, result.ok);
  return undefined;
};

/** Divides units by the place of their logs. Without any unit, a query is about the whole journal. */
export const logSourcesOf = (units: readonly UnitName[] = []) => {
  const { containers = [], journalUnits = [] } = Object.groupBy(units, (unit) =>
    isContainer(unit) ? 'containers' : 'journalUnits',
  );
  return { containers, journalUnits, needsJournal: journalUnits.length > 0 || containers.length === 0 };
};

const newestFirst = (...lists: readonly (readonly JournalRecord[])[]): readonly JournalRecord[] =>
  // The journal's own order holds even if the node's clock was set meanwhile.
  lists.filter(({ length }) => length > 0).length > 1
    ? lists.flat().sort((a, b) => b.atUs - a.atUs)
    : lists.flat();

/** Reads the logs of containers within the time range and the line limit of a query. Never rejects. */
export const queryContainerLogs = (shell: NodeShell, units: readonly UnitName[], query: JournalQuery) => {
  const { withinMs, untilMs, lines = MAX_LOG_DEPTH } = query;
  const sinceOf = () => (withinMs === undefined ? undefined : `${Math.ceil(withinMs / 1000)}s`);
  return readContainerLogs(shell, units, { lines, untilMs, sinceOf });
};

/**
 * Resolves with the records, newest first; with undefined if the journal could not be read. For a container, they are
 * the lines of its log, to which `lines` applies separately. Never rejects.
 */
export const queryJournal = async (shell: NodeShell, query: JournalQuery) => {
  if (shell.signal.aborted || shell.state().state !== 'up') return undefined;
  const { containers, journalUnits, needsJournal } = logSourcesOf(query.units);
  const journalRecords = needsJournal ? await queryJournalctl(shell, { ...query, units: journalUnits }) : [];
  if (containers.length === 0) return journalRecords;
  const { records, problem } = await queryContainerLogs(shell, containers, query);
  if (problem !== undefined) shell.reportBlindSpot({ why: problem.detail, remedy: problem.remedy });
  return journalRecords || records.length > 0 ? newestFirst(journalRecords ?? [], records) : undefined;
};

/**
 * Reads the newest entries of several units, so that a unit that logs much cannot displace the others: if the answer is
 * full, the units with less than an equal share of `lines` are queried again. `query` resolves with the newest records
 * of some units. The entries are oldest first; undefined if the journal could not be read.
 */
export const newestOfEach = async (
  query: (units: readonly UnitName[]) => Promise<readonly JournalRecord[] | undefined>,
  units: readonly UnitName[],
  lines: number,
  repeats = MAX_REPEATS,
): Promise<readonly LogEntry[] | undefined> => {
  const records = await query(units);
  const entries = records && entriesOf(records, new Set(units)).toReversed();
  const journalLines = records?.filter(({ fields }) => !isContainer(`${fields._SYSTEMD_UNIT}`)).length ?? 0;
  if (!entries || journalLines < lines || repeats === 0) return entries;
  const byUnit = Map.groupBy(entries, ({ line }) => line.unit);
  const displacedUnits = units.filter(
    (unit) => !isContainer(unit) && (byUnit.get(unit)?.length ?? 0) < entries.length / units.length,
  );
  const extraEntries =
    displacedUnits.length > 0 && (await newestOfEach(query, displacedUnits, lines, repeats - 1));
  if (!extraEntries) return entries;
  const keptEntries = entries.filter(({ line }) => !displacedUnits.includes(line.unit));
  return [...extraEntries, ...keptEntries].toSorted((a, b) => a.atUs - b.atUs);
};

/** Converts a relative time of journalctl, such as `-60s`, to Docker's form. */
export const dockerSince = ({ since }: Pick<JournalRequest, 'since'>): string | undefined => since?.slice(1);

/** Converts the records of containers, newest first, to the entries that a request selects, oldest first. */
export const containerEntriesFor = (records: readonly JournalRecord[], { units, priority }: JournalRequest) =>
  entriesOf(records.toReversed(), unitSet(units), VIEW_CHARS).filter(({ line }) => hasLevel(line, priority));

const readJournalOfUnits = async (shell: NodeShell, request: JournalRequest, sudo: boolean) => {
  const command = journalctl({ ...request, isNewestFirst: true });
  const { records, problem, result } = await runJournalctl(shell, command, { ...VIEW_LIMITS, sudo });
  if (problem !== undefined) return { entries: [], problem };
  const entries = entriesOf(records.slice(0, request.lines), unitSet(request.units), VIEW_CHARS).toReversed();
  return { entries, problem: result.ok && result.truncated ? TOO_LONG : undefined };
};

/** Reads entries for the operator, oldest first. `problem` says why some are missing. Never rejects. */
export const readJournal = async (shell: NodeShell, request: JournalRequest, sudo: boolean) => {
  const { containers, journalUnits, needsJournal } = logSourcesOf(request.units);
  const journal = needsJournal
    ? await readJournalOfUnits(shell, { ...request, units: journalUnits }, sudo)
    : undefined;
  // Docker does not record the boot of a line.
  const logs = await readContainerLogs(shell, request.boot ? [] : containers, {
    ...request,
    sinceOf: () => dockerSince(request),
  });
  const entries = [...(journal?.entries ?? []), ...containerEntriesFor(logs.records, request)];
  if (logs.records.length > 0) entries.sort((a, b) => a.atUs - b.atUs);
  const problem = journal?.problem ?? logs.problem;
  return {
    entries,
    problem: problem && { detail: sanitiseLine(problem.detail, 200), remedy: problem.remedy },
  };
};
