/**
 * Searches a unit's logs for the lines that `known/` gives a meaning. The regular readings pass on only the last lines
 * of a log, but a promotion or the start of a fault may be much older. So each log is searched once, and a file again
 * if lines have come too fast to be passed on.
 */

import { fileEntries } from '../../logs/file-lines.ts';
import { isContainer } from '../../model/containers.ts';
import { type LineRules, patternsOf } from '../../model/known-lines.ts';
import { serviceByUnit } from '../../model/topology/graph.ts';
import type { UnitName } from '../../model/topology.ts';
import type { CollectorRun } from '../collect/collector.ts';
import { type Command, marker, splitAtMarkers } from '../collect/parts.ts';
import { isScriptArgument, SCRIPT_TIMEOUT_MS, scriptCommand } from '../collect/scripts.ts';
import { asOneLine } from './awk-programs.ts';
import type { FoundLogs } from './finder.ts';
import type { LogFile } from './follow.ts';

/** These limits bound the cost for the node: of the search in one file, in one journal, and of its answer. */
const FILE_BYTES = 16 * 1024 ** 2;
const JOURNAL_LINES = 5000;
const MAX_MATCHES = 200;
const MAX_FILES_OF_UNIT = 3;
const REPEAT_MS = 30_000;

/**
 * Takes three arguments for each log: a file below /var/log or a unit, the number of bytes at the end of that file, and
 * a pattern of PCRE2 in Base64. The filter share/plasmatop-read-only knows this script by its hash.
 */
export const KNOWN_LINES_SCRIPT = asOneLine(`
  while [ $# -ge 3 ]; do
    echo ${marker('log')};
    case $1 in
      /var/log/*) tail -c "$2" -- "$1" ;;
      [A-Za-z0-9]*) journalctl -q -o short-unix -n ${JOURNAL_LINES} -u "$1" ;;
    esac | LC_ALL=C grep -aP -e "$(echo "$3" | base64 -d)" | tail -n ${MAX_MATCHES} | cut -c 1-1000;
    shift 3;
  done`);

/** Combines the patterns for the node, whose lines still begin with their time. Base64 has no padding this way. */
const encodedPattern = (rules: LineRules): string => {
  let pattern = patternsOf(rules)
    .map((source) => `(?:${source.replace(/(?<=^|\||\((?:\?:)?)\^/gu, '')})`)
    .join('|');
  while (Buffer.byteLength(pattern) % 3 !== 0) pattern += '(?:)';
  return Buffer.from(pattern).toString('base64');
};

/** A file or, without `file`, the journal of the unit. */
type Search = {
  readonly unit: UnitName;
  readonly rules: LineRules;
  readonly file?: LogFile;
  readonly bytes: number;
};

export const knownLinesCommand = (searches: readonly Search[]): Command =>
  scriptCommand(
    KNOWN_LINES_SCRIPT,
    searches.flatMap(({ unit, rules, file, bytes }) => [
      file?.path ?? unit,
      `${bytes}`,
      encodedPattern(rules),
    ]),
  );

/** By the id of a file or the name of a unit: the size and the monotonic time at its last search. */
export type SearchedLogs = Map<string, { readonly bytes: number; readonly atMs: number; hasGap?: boolean }>;

/** Notes that some lines of a file were not passed on. */
export const noteUnreadLines = (searched: SearchedLogs, { id }: LogFile): void => {
  const search = searched.get(id);
  if (search !== undefined) search.hasGap = true;
};

const dueSearches = (
  { topology, units, clock }: CollectorRun,
  { files }: FoundLogs,
  searched: SearchedLogs,
): readonly Search[] =>
  units.flatMap((unit): readonly Search[] => {
    const rules = serviceByUnit(topology, unit)?.logLines;
    if (rules === undefined || patternsOf(rules).length === 0 || isContainer(unit)) return [];
    const unitFiles = files.filter((file) => file.unit === unit && !file.isAccessLog);
    if (unitFiles.length === 0) return searched.has(unit) ? [] : [{ unit, rules, bytes: 0 }];
    return unitFiles
      .filter(({ isReadable, path }) => isReadable && path.startsWith('/var/log/'))
      .slice(0, MAX_FILES_OF_UNIT)
      .toReversed()
      .flatMap((file) => {
        const last = searched.get(file.id);
        const isDue = last === undefined || (last.hasGap && clock.monotonic() - last.atMs >= REPEAT_MS);
        const newBytes = last && last.bytes <= file.bytes ? file.bytes - last.bytes : file.bytes;
        // The file may grow before the node reads its end.
        return isDue ? { unit, rules, file, bytes: Math.min(FILE_BYTES, newBytes + FILE_BYTES / 16) } : [];
      });
  });

/** The time, the host and the program before a message in the output of journalctl. The time is captured. */
const JOURNAL_PREFIX = /^(\d{10}\.\d{3})\d* \S+ [^:]{1,100}: /u;

const linesOfSearch = ({ unit, file }: Search, texts: readonly string[], nowMs: number) => {
  if (file !== undefined) return fileEntries(file, texts, { isEnd: false }).map(({ line }) => line);
  return texts.flatMap((text) => {
    const [prefix, seconds] = JOURNAL_PREFIX.exec(text) ?? [];
    if (prefix === undefined) return [];
    const origin = { path: '', unit, writtenMs: nowMs, zone: 'Z' };
    return fileEntries(origin, [text.slice(prefix.length)]).map(({ line: { file: _, ...line } }) => ({
      ...line,
      atMs: Math.round(Number(seconds) * 1000),
    }));
  });
};

/** Runs the searches that are due, and passes their lines to the analysis. Never rejects. */
export const searchKnownLines = async (
  run: CollectorRun,
  foundLogs: FoundLogs,
  searched: SearchedLogs,
): Promise<void> => {
  const searches = dueSearches(run, foundLogs, searched).filter(({ unit, file }) =>
    isScriptArgument(file?.path ?? unit),
  );
  if (searches.length === 0) return;
  const result = await run.shell.run(knownLinesCommand(searches), { timeoutMs: SCRIPT_TIMEOUT_MS });
  if (!result.ok) return;
  const [, ...sections] = splitAtMarkers(result.stdout, ['log']);
  for (const { unit, file } of searches)
    searched.set(file?.id ?? unit, { bytes: file?.bytes ?? 0, atMs: run.clock.monotonic() });
  const lines = searches.flatMap((search, index) =>
    linesOfSearch(search, sections[index]?.lines.filter(Boolean) ?? [], foundLogs.nowMs),
  );
  if (lines.length > 0) run.analyse({ kind: 'known-lines', lines });
};
