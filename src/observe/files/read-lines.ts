/** Reads the lines of log files on demand: the last ones, the new ones, and the matches of a search. */

import { fileEntries } from '../../logs/file-lines.ts';
import type { FileCut, LogEntry } from '../../logs/log-types.ts';
import { hasLevel } from '../../logs/shown-line.ts';
import { unitSet } from '../../model/topology/service-units.ts';
import { marker, splitAtMarkers } from '../collect/parts.ts';
import type { NodeShell } from '../collect/shell.ts';
import type { JournalRequest } from '../journal/journalctl.ts';
import { type LogFinderCache, type LogOwners, listLogFiles } from './finder.ts';
import * as follow from './follow.ts';
import type { Range, RangeContent } from './read-ranges.ts';

type FileQuery = Omit<JournalRequest, 'follow'> & Pick<Range, 'isForViewer'>;

/**
 * Whether the query covers the file; a query without units covers all units. A log file records neither boot nor
 * invocation, so a query for a particular one excludes all files.
 */
const isWanted = ({ units, boot, invocations }: FileQuery, file: follow.LogFile): boolean =>
  !boot && !invocations && (units.length === 0 || unitSet(units).has(file.unit));

/** The oldest time that the query wants, ms. `since` is a relative time such as `-60s`. */
const startOf = ({ since }: FileQuery, nowMs: number): number =>
  since === undefined ? 0 : nowMs + 1000 * Number.parseInt(since, 10);

/** Filters entries by their level and their time. */
const filterEntries = (entries: readonly LogEntry[], query: FileQuery, nowMs: number) => {
  const { priority, untilMs = Infinity } = query;
  const fromMs = startOf(query, nowMs);
  return entries.filter(
    ({ line }) => line.atMs >= fromMs && line.atMs <= untilMs && hasLevel(line, priority),
  );
};

/** A generous length of a line, and the least that a viewer reads of a file, in bytes. */
const VIEWER_BYTES = { perLine: 300, least: 64 * 1024 };

/** Whether the wanted lines may be far from the end of a file. */
const isSelective = ({ priority, untilMs }: FileQuery): boolean => (priority ?? untilMs) !== undefined;

const firstBytesFor = (query: FileQuery): number =>
  isSelective(query) ? Infinity : Math.max(VIEWER_BYTES.least, query.lines * VIEWER_BYTES.perLine);

/** Where the lines of a file begin that were read, if the query also wants older ones. */
const cutOf = (path: string, [first]: readonly LogEntry[], fromMs: number): readonly FileCut[] =>
  first && first.line.atMs > fromMs ? [{ path, atUs: first.atUs }] : [];

/** The new lines that the node has not passed on. The number of those in skipped bytes is an estimate. */
const droppedLinesOf = ({ skipped }: follow.FileRange, { bytes, textCount, text }: RangeContent): number =>
  textCount - text.length + Math.round((skipped * textCount) / (bytes || 1));

/** The read positions in the files of one node. The caller keeps it between calls of `readFiles`. */
export type FileCursor = LogFinderCache & { offsets?: follow.Offsets };

/**
 * Reads the last lines of the units' files or, with a `cursor` from an earlier call, the new ones. Access logs are read
 * only with `isForViewer`. The other fields of the result say what is missing: `droppedCount` new lines that came too
 * fast, the lines before `cuts`, and the `unreadable` files. `nowMs` is 0 if the files could not be listed.
 */
export const readFiles = async (
  shell: NodeShell,
  owners: LogOwners,
  query: FileQuery,
  cursor: FileCursor = {},
) => {
  const { files: allFiles, nowMs = 0 } = (await listLogFiles(shell, owners, cursor)) ?? {};
  const { isForViewer = false } = query;
  const fromMs = startOf(query, nowMs);
  const wantedFiles = (allFiles ?? []).filter(
    (file) => isWanted(query, file) && (isForViewer || !file.isAccessLog),
  );
  const files = wantedFiles.filter(({ isReadable }) => isReadable);
  const reachesEndOfFile = ({ from, bytes, file }: follow.FileRange): boolean => from + bytes === file.bytes;
  const ranges = (
    isForViewer && cursor.offsets === undefined
      ? follow.endsOf(
          files.filter(({ writtenMs }) => writtenMs >= fromMs),
          firstBytesFor(query),
        )
      : follow.rangesToRead(files, cursor.offsets).filter(reachesEndOfFile)
  ).map((range) => ({ ...range, isForViewer }));
  const results = (await follow.readContents(shell, ranges)) ?? [];
  if (allFiles) cursor.offsets = follow.offsetsAfter(files, ranges, results, cursor.offsets);
  const parts = results.map(({ range, content }) => ({
    range,
    content,
    entries: fileEntries(range.file, content.text, { isForViewer }),
  }));
  const { new: newParts = [], first: firstParts = [] } = Object.groupBy(parts, ({ range }) =>
    range.age === 'new' ? 'new' : 'first',
  );
  const failedRanges = ranges.filter((range) => !results.some((result) => result.range === range));
  return {
    entries: filterEntries(
      parts.flatMap(({ entries }) => entries),
      query,
      nowMs,
    ),
    droppedCount: newParts.reduce((sum, part) => sum + droppedLinesOf(part.range, part.content), 0),
    cuts: firstParts.flatMap(({ range, entries }) =>
      range.from > 0 ? cutOf(range.source, entries, fromMs) : [],
    ),
    unreadable: [
      ...wantedFiles.filter(({ isReadable }) => !isReadable).map(({ path }) => ({ path, isDenied: true })),
      ...(allFiles ? [] : [{ path: 'the list of log files', isDenied: false }]),
      ...failedRanges.map(({ source }) => ({ path: source, isDenied: false })),
    ],
    nowMs,
  };
};

/** Only the end of a file is searched, which bounds the cost for the node. */
const SEARCH_BYTES = 64 * 1024 ** 2;
/** The node sends this many matches of a file if their level or their end is chosen only here. */
const SELECTIVE_MATCHES = 10_000;
/** Takes a pattern of PCRE2, the number of matches for each file, and the files. */
const SEARCH_SCRIPT = `p=$1 n=$2; shift 2; for f; do echo ${marker('file')}; tail -c ${SEARCH_BYTES} "$f" | LC_ALL=C grep -aiP -e "$p" | tail -n "$n" | cut -c 1-2000; done`;

/**
 * Searches the files, access logs included. `isTruncated`: older matches may exist. `hasFailed`: any match may be
 * missing. `unreadable`: the path of a file that the account may not read.
 */
export const searchFiles = async (shell: NodeShell, owners: LogOwners, pattern: string, query: FileQuery) => {
  const listing = await listLogFiles(shell, owners);
  const { files: allFiles = [], nowMs = 0 } = listing ?? {};
  const wantedFiles = allFiles.filter((file) => isWanted(query, file));
  const files = wantedFiles.filter(({ isReadable }) => isReadable);
  const unreadable = wantedFiles.find(({ isReadable }) => !isReadable)?.path;
  const maxMatches = Math.max(query.lines + 1, isSelective(query) ? SELECTIVE_MATCHES : 0);
  const args = [SEARCH_SCRIPT, 'sh', pattern, `${maxMatches}`, ...files.map(({ path }) => path)];
  const result =
    files.length === 0 ? undefined : await shell.run(['timeout', '-s', 'TERM', '20', 'sh', '-c', ...args]);
  const [, ...matches] = splitAtMarkers(result?.ok ? result.stdout : '', ['file']);
  const byFile = files.map((file, index) =>
    fileEntries(file, matches[index]?.lines ?? [], { isEnd: false, isForViewer: true }),
  );
  const entries = byFile.flat();
  const hasFailed =
    listing === undefined ||
    (result && (!result.ok || result.truncated || result.exitCode !== 0 || result.stderr.includes('grep:')));
  const isTruncated =
    listing?.isTruncated === true ||
    files.some(({ bytes }) => bytes > SEARCH_BYTES) ||
    byFile.some(
      ({ length, 0: first }) => length >= maxMatches && (first?.line.atMs ?? 0) > startOf(query, nowMs),
    );
  return { entries: filterEntries(entries, query, nowMs), isTruncated, hasFailed, unreadable };
};
