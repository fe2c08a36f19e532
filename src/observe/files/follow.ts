/**
 * Follows the log files of a node without keeping them open, by deciding which bytes to read next. A file is known by
 * its inode, so it is read to its end after a rotation has renamed it.
 */

import { unrotatedPath } from '../../logs/file-lines.ts';
import type { AccessLogSetting } from '../../model/server-configuration.ts';
import type { UnitName } from '../../model/topology.ts';
import type { NodeShell } from '../collect/shell.ts';
import type { ListedFile } from './listing.ts';
import type { LogFormat } from './log-formats.ts';
import { parseRanges, type Range, type RangeContent, readCommand } from './read-ranges.ts';

/** A file of a unit. Its path is safe to send to the node. */
export type LogFile = ListedFile & {
  readonly unit: UnitName;
  /** The settings with which a server's configuration names the file as an access log, and their formats. */
  readonly settings: readonly AccessLogSetting[];
  readonly formats: readonly LogFormat[];
  /** Any line of an access log may identify a client, even if its format is unknown. */
  readonly isAccessLog: boolean;
  /** The access log may also hold lines that are no requests. */
  readonly hasOtherLines: boolean;
  /** The topology names the file. */
  readonly isInTopology: boolean;
};

/**
 * A byte range of a file to read. Its `age` is one of:
 * - `new`: what was written since the last reading.
 * - `latest`: the end of a file at the first reading.
 * - `past`: a sample of an earlier time, which shows what is usual.
 */
export type FileRange = Range & {
  readonly file: LogFile;
  readonly age: 'new' | 'latest' | 'past';
  /** The number of new bytes before the range that were skipped, because the file has grown too fast. */
  readonly skipped: number;
};

/** The limits for one reading: of one range, and of all ranges together. They bound the cost for the node. */
export const RANGE_BYTES = 512 * 1024;
const READING_BYTES = 4 * 1024 ** 2;
const SAMPLE_BYTES = 128 * 1024;
/** About as many lines as the node sends of one range. They show the usual lines after errors have filled the end. */
const HEAD_BYTES = 14 * 1024;

export const isCompressed = (path: string): boolean => /\.(?:[gx]z|bz2|zst|lz4|zip)$/u.test(path);

export const isNamedLikeAccessLog = (path: string): boolean =>
  /access/iu.test(path.slice(path.lastIndexOf('/')));

/**
 * Whether a file is an earlier generation of its log. Some servers write to a name with a date, so a suffix is not
 * enough: a later file must exist. `isNew`: the file has appeared since the last reading. It is then the copy that
 * `copytruncate` is making, if the log also has a file without a suffix.
 */
const isRotated = (file: LogFile, files: readonly LogFile[], isNew: boolean): boolean => {
  const family = unrotatedPath(file.path);
  const isLater = ({ path, writtenMs }: LogFile): boolean =>
    writtenMs >= file.writtenMs || (isNew && path === family);
  return (
    file.path !== family &&
    files.some((other) => other !== file && unrotatedPath(other.path) === family && isLater(other))
  );
};

/** The byte offset up to which each file has been read, by `LogFile.id`. */
export type Offsets = ReadonlyMap<string, number | undefined>;

/** The fields that all ranges of a file have in common. */
const rangeFieldsOf = (file: LogFile) => ({
  file,
  source: file.path,
  formats: file.formats,
  hidesText: file.isAccessLog,
  hasOnlyRequests: file.isAccessLog && !file.hasOtherLines,
});

/** The range from `offset` to the end of the file, or only its last `maxBytes`. */
const tailRange = (file: LogFile, age: FileRange['age'], offset: number, maxBytes: number): FileRange => {
  const from = Math.max(offset, file.bytes - maxBytes);
  const skipped = age === 'new' ? from - offset : 0;
  return {
    ...rangeFieldsOf(file),
    age,
    from,
    bytes: file.bytes - from,
    skipped,
    isMidLine: from > offset,
    isDated: age !== 'past',
  };
};

/** A range of a file of which only the dated requests are wanted. */
export const requestRange = (file: LogFile, from: number, bytes: number): Range => ({
  ...rangeFieldsOf(file),
  from,
  bytes,
  isMidLine: from > 0,
  isDated: true,
  hidesText: true,
});

/** The ranges for the first reading of a file: a sample of its beginning if it is large, and its end. */
const firstRanges = (file: LogFile, maxBytes: number): readonly FileRange[] => {
  const tail = tailRange(file, 'latest', 0, maxBytes);
  const head = { ...rangeFieldsOf(file), age: 'past', from: 0, bytes: SAMPLE_BYTES, skipped: 0 } as const;
  if (file.isAccessLog) return tail.from >= SAMPLE_BYTES ? [head, tail] : [tail];
  if (file.bytes <= HEAD_BYTES) return [tail];
  // Only the last lines of a range are sent, so the first sample of a text log is small.
  return [
    { ...head, bytes: HEAD_BYTES },
    { ...tailRange(file, 'latest', HEAD_BYTES, maxBytes), isMidLine: true },
  ];
};

/** Chooses the byte ranges for the next reading. `offsets` is undefined before the first reading. */
export const rangesToRead = (files: readonly LogFile[], offsets?: Offsets): readonly FileRange[] => {
  const changedFiles = files.filter(
    ({ isReadable, id, bytes }) => isReadable && bytes !== (offsets?.get(id) ?? 0),
  );
  const maxBytes = Math.min(RANGE_BYTES, Math.floor(READING_BYTES / (changedFiles.length || 1)));
  return changedFiles.flatMap((file): readonly FileRange[] => {
    const offset = offsets?.get(file.id);
    // A file that has shrunk was truncated by `copytruncate`.
    if (offset !== undefined) return [tailRange(file, 'new', offset > file.bytes ? 0 : offset, maxBytes)];
    if (!isRotated(file, files, offsets !== undefined)) return firstRanges(file, maxBytes);
    return offsets ? [] : [tailRange(file, 'past', 0, Math.min(maxBytes, SAMPLE_BYTES))];
  });
};

/** The ends of the files, for the first reading of a viewer. Each has at most `maxBytes`. */
export const endsOf = (files: readonly LogFile[], maxBytes: number): readonly FileRange[] => {
  const shareBytes = Math.min(maxBytes, Math.floor(READING_BYTES / (files.length || 1)));
  return files.filter(({ bytes }) => bytes > 0).map((file) => tailRange(file, 'latest', 0, shareBytes));
};

/** An incomplete last line is read again, unless it is longer than this. */
const LINE_BYTES = 64 * 1024;
const MAX_ABSENT_FILES = 200;

/** The offsets after a reading. A range that was not read is tried again, and a file without a range is skipped. */
export const offsetsAfter = (
  files: readonly LogFile[],
  ranges: readonly Range[],
  results: readonly { readonly range: Range; readonly content: RangeContent }[],
  previousOffsets: Offsets | undefined,
): Offsets => {
  const offsets = files.map(({ id, path, bytes, isReadable }) => {
    const { range, content } = results.findLast((result) => result.range.source === path) ?? {};
    if (range && content) {
      const isLastLineTooLong = range.bytes - content.bytes > LINE_BYTES;
      return [id, range.from + (isLastLineTooLong ? range.bytes : content.bytes)] as const;
    }
    const isSkipped = isReadable && !ranges.some(({ source }) => source === path);
    return [id, isSkipped ? bytes : previousOffsets?.get(id)] as const;
  });
  // A file may be missing from one listing, and must not be read anew when it returns.
  const absentOffsets = [...(previousOffsets ?? [])].filter(([id]) => !files.some((file) => file.id === id));
  return new Map([...absentOffsets.slice(-MAX_ABSENT_FILES), ...offsets]);
};

/** Resolves with the ranges that were read completely; with undefined if the node does not answer. */
export const readContents = async <AnyRange extends Range>(shell: NodeShell, ranges: readonly AnyRange[]) => {
  // A viewer gets every line, with a prefix. So much output must not hold up the other commands of a shared shell.
  const isForViewer = ranges.some((range) => range.isForViewer);
  const limits = { maxBytes: READING_BYTES * (isForViewer ? 3 : 1), isShared: !isForViewer };
  const result = ranges.length === 0 ? undefined : await shell.run(readCommand(ranges), limits);
  if (result?.ok === false) return undefined;
  const contents = parseRanges(result?.stdout ?? '', ranges);
  return ranges.flatMap((range, index) => (contents[index] ? { range, content: contents[index] } : []));
};
