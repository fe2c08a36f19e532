/** Reads the lines of log files on demand: the last ones, the new ones, and the matches of a search. */

import { fileEntries } from '../../logs/file-lines.ts';
import type { LogEntry } from '../../logs/log-types.ts';
import { unitSet } from '../../model/topology/service-units.ts';
import { marker, splitAtMarkers } from '../collect/parts.ts';
import type { NodeShell } from '../collect/shell.ts';
import type { JournalRequest } from '../journal/journalctl.ts';
import { type LogFinderCache, type LogOwners, listLogFiles } from './finder.ts';
import * as follow from './follow.ts';
import type { Range } from './read-ranges.ts';

type FileQuery = Omit<JournalRequest, 'follow'> & Pick<Range, 'showsFailures'>;

/**
 * Whether the query covers the file; a query without units covers all units. A log file records neither boot nor
 * invocation, so a query for a particular one excludes all files.
 */
const isWanted = ({ units, boot, invocations }: FileQuery, file: follow.LogFile): boolean =>
  !boot && !invocations && (units.length === 0 || unitSet(units).has(file.unit));

/** Filters entries by priority and age. `since` is a relative time such as `-60s`. */
const filterEntries = (entries: readonly LogEntry[], { priority = 7, since }: FileQuery, nowMs: number) => {
  const fromMs = since === undefined ? 0 : nowMs + 1000 * Number.parseInt(since, 10);
  return entries.filter(({ line }) => line.priority <= priority && line.atMs >= fromMs);
};

/** The read positions in the files of one node. The caller keeps it between calls of `readFiles`. */
export type FileCursor = LogFinderCache & { offsets?: follow.Offsets };

/**
 * Reads the last lines of the units' files or, with a `cursor` from an earlier call, the new ones. It also counts the
 * new lines that were dropped. Access logs are read only with `showsFailures`.
 */
export const readFiles = async (
  shell: NodeShell,
  owners: LogOwners,
  query: FileQuery,
  cursor: FileCursor = {},
) => {
  const { files: allFiles, nowMs = 0 } = (await listLogFiles(shell, owners, cursor)) ?? {};
  const { showsFailures = false } = query;
  const files = (allFiles ?? []).filter(
    (file) => file.isReadable && isWanted(query, file) && (showsFailures || !file.isAccessLog),
  );
  const reachesEndOfFile = ({ from, bytes, file }: follow.FileRange): boolean => from + bytes === file.bytes;
  const ranges = follow
    .rangesToRead(files, cursor.offsets)
    .filter(reachesEndOfFile)
    .map((range) => ({ ...range, showsFailures }));
  const results = (await follow.readContents(shell, ranges)) ?? [];
  if (allFiles) cursor.offsets = follow.offsetsAfter(files, ranges, results, cursor.offsets);
  const entries = results.flatMap(({ range, content }) => fileEntries(range.file, content.text));
  const newContents = results.flatMap(({ range, content }) => (range.age === 'new' ? content : []));
  const droppedCount = newContents.reduce((sum, { textCount, text }) => sum + textCount - text.length, 0);
  return { entries: filterEntries(entries, query, nowMs), droppedCount, nowMs };
};

/** Only the end of a file is searched, which bounds the cost for the node. */
const SEARCH_BYTES = 64 * 1024 ** 2;
/** Takes a pattern of PCRE2, the number of matches for each file, and the files. */
const SEARCH_SCRIPT = `p=$1 n=$2; shift 2; for f; do echo ${marker('file')}; tail -c ${SEARCH_BYTES} "$f" | LC_ALL=C grep -aiP -e "$p" | tail -n "$n" | cut -c 1-2000; done`;

/**
 * Searches the files, access logs included. `isTruncated`: older matches may exist. `hasFailed`: any match may be
 * missing. `unreadable`: the path of a file that the account may not read.
 */
export const searchFiles = async (shell: NodeShell, owners: LogOwners, pattern: string, query: FileQuery) => {
  const { files: allFiles = [], nowMs = 0 } = (await listLogFiles(shell, owners)) ?? {};
  const wantedFiles = allFiles.filter((file) => isWanted(query, file));
  const files = wantedFiles.filter(({ isReadable }) => isReadable);
  const unreadable = wantedFiles.find(({ isReadable }) => !isReadable)?.path;
  const args = [SEARCH_SCRIPT, 'sh', pattern, `${query.lines + 1}`, ...files.map(({ path }) => path)];
  const result =
    files.length === 0 ? undefined : await shell.run(['timeout', '-s', 'TERM', '20', 'sh', '-c', ...args]);
  const [, ...matches] = splitAtMarkers(result?.ok ? result.stdout : '', ['file']);
  const endsWithLastLine = false;
  const entries = files.flatMap((file, index) =>
    fileEntries(file, matches[index]?.lines ?? [], endsWithLastLine),
  );
  const hasFailed =
    result && (!result.ok || result.truncated || result.exitCode !== 0 || result.stderr.includes('grep:'));
  const isTruncated = files.some(({ bytes }) => bytes > SEARCH_BYTES);
  return { entries: filterEntries(entries, query, nowMs), isTruncated, hasFailed, unreadable };
};
