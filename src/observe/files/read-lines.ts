/** Reads the lines of log files on demand: the last ones, the new ones, and the matches of a search. */

import { fileEntries } from '../../logs/file-lines.ts';
import type { LogEntry } from '../../logs/model.ts';
import { unitSet } from '../../model/topology/service-units.ts';
import type { JournalAsk } from '../systemd/journal.ts';
import { marker, splitAtMarkers } from '../systemd/parts.ts';
import type { NodeShell } from '../systemd/shell.ts';
import { type HintCache, type LogOwners, listFiles } from './finder.ts';
import * as follow from './follow.ts';
import type { Range } from './read-ranges.ts';

type Ask = Omit<JournalAsk, 'follow'> & Pick<Range, 'showsFailures'>;

/** A log file records neither boot nor invocation, so a query for a particular one excludes all files. */
const isWanted = ({ units, boot, invocations }: Ask, file: follow.LogFile): boolean =>
  !boot && !invocations && (units.length === 0 || unitSet(units).has(file.unit));

/** Filters entries by priority and age. `since` is a relative time such as `-60s`. */
const filterEntries = (entries: readonly LogEntry[], { priority = 7, since }: Ask, nowMs: number) => {
  const fromMs = since === undefined ? 0 : nowMs + 1000 * Number.parseInt(since, 10);
  return entries.filter(({ line }) => line.priority <= priority && line.atMs >= fromMs);
};

/** The read positions in the files of one node. The caller keeps it between calls of `readFiles`. */
export type FileCursor = HintCache & { offsets?: follow.Offsets };

/**
 * Reads the last lines of the units' files or, with a `cursor` from an earlier call, the new ones. `shed` counts the
 * new lines that were dropped. Access logs are read only with `showsFailures`.
 */
export const readFiles = async (shell: NodeShell, owners: LogOwners, ask: Ask, cursor: FileCursor = {}) => {
  const { files: all, nowMs = 0 } = (await listFiles(shell, owners, cursor)) ?? {};
  const { showsFailures = false } = ask;
  const files = (all ?? []).filter(
    (file) => file.isReadable && isWanted(ask, file) && (showsFailures || !file.isAccessLog),
  );
  const isEnd = ({ from, bytes, file }: follow.FileRange): boolean => from + bytes === file.bytes;
  const ranges = follow
    .rangesToRead(files, cursor.offsets)
    .filter(isEnd)
    .map((range) => ({ ...range, showsFailures }));
  const read = (await follow.readContents(shell, ranges)) ?? [];
  if (all) cursor.offsets = follow.offsetsAfter(files, ranges, read, cursor.offsets);
  const entries = read.flatMap(({ range, content }) => fileEntries(range.file, content.text));
  const fresh = read.flatMap(({ range, content }) => (range.age === 'new' ? content : []));
  const shed = fresh.reduce((sum, { textCount, text }) => sum + textCount - text.length, 0);
  return { entries: filterEntries(entries, ask, nowMs), shed, nowMs };
};

/** Only the end of a file is searched, which bounds the cost for the node. */
const SEARCH_BYTES = 64 * 1024 ** 2;
/** Takes a pattern of PCRE2, the number of matches for each file, and the files. */
const SEARCH_SCRIPT = `p=$1 n=$2; shift 2; for f; do echo ${marker('file')}; tail -c ${SEARCH_BYTES} "$f" | LC_ALL=C grep -aiP -e "$p" | tail -n "$n" | cut -c 1-2000; done`;

/**
 * Searches the files, access logs included. `isCut`: older matches may exist. `hasFailed`: any match may be missing.
 * `unreadable`: the path of a file that the account may not read.
 */
export const searchFiles = async (shell: NodeShell, owners: LogOwners, pattern: string, ask: Ask) => {
  const { files: all = [], nowMs = 0 } = (await listFiles(shell, owners)) ?? {};
  const wanted = all.filter((file) => isWanted(ask, file));
  const files = wanted.filter(({ isReadable }) => isReadable);
  const unreadable = wanted.find(({ isReadable }) => !isReadable)?.path;
  const args = [SEARCH_SCRIPT, 'sh', pattern, `${ask.lines + 1}`, ...files.map(({ path }) => path)];
  const ran = files[0] && (await shell.run(['timeout', '-s', 'TERM', '20', 'sh', '-c', ...args]));
  const [, ...matches] = splitAtMarkers(ran?.ok ? ran.stdout : '', ['file']);
  const entries = files.flatMap((file, at) => fileEntries(file, matches[at]?.lines ?? [], false));
  const hasFailed = ran && (!ran.ok || ran.truncated || ran.exitCode !== 0 || ran.stderr.includes('grep:'));
  const isCut = files.some(({ bytes }) => bytes > SEARCH_BYTES);
  return { entries: filterEntries(entries, ask, nowMs), isCut, hasFailed, unreadable };
};
