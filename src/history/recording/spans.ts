/** Finds and unpacks the files of a recording, and decides which console's file is read for which period. */

import { readdir, readFile, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { constants, createGunzip } from 'node:zlib';
import { codeOf } from '../../lib/error-code.ts';
import { ownerOf, timesIn } from './decode.ts';
import { FILE_MS, type RecordingFile, recordedFiles } from './format.ts';
import { EmptyRecording, UnreadableRecording } from './parse.ts';

/** A limit against gzip bombs. It is more than a console writes into one file. */
const MAX_FILE_BYTES = 512 * 1024 * 1024;

/** Most files fit in one chunk. Each further chunk waits for the thread pool, which is slow on a busy host. */
const CHUNK_BYTES = 1024 * 1024;

type Lines = {
  /** The complete lines of a file; none if it ends before its initial state does. */
  readonly lines: readonly string[];
  /** The reason why the rest could not be read. */
  readonly error?: unknown;
  /** The file has no gzip trailer: it is still being written, its console was killed, or its end was lost. */
  readonly isUnfinished: boolean;
};

const HEADER_LINES = 2;
/** A gzip file ends with the size of its content, in this many bytes. */
const SIZE_BYTES = 4;
/** After a power cut, a file system may show zeros in place of the last writes. More of them have erased older ones. */
const MAX_UNWRITTEN_BYTES = 64 * 1024;
/** An unfinished file that ends this long before a later one of its console has lost more than a crash explains. */
export const MAX_LOST_MS = 10_000;

/** Unpacks a file, which may be truncated, damaged or foreign. Never rejects. */
export const readRecordingLines = async (path: string): Promise<Lines> => {
  const chunks: Buffer[] = [];
  let size = 0;
  let error: unknown;
  let isUnfinished = false;
  try {
    const bytes = await readFile(path);
    const gunzip = createGunzip({ finishFlush: constants.Z_SYNC_FLUSH, chunkSize: CHUNK_BYTES });
    const writtenBytes = bytes.findLastIndex((byte) => byte !== 0) + 1;
    gunzip.end(bytes.subarray(0, writtenBytes));
    for await (const chunk of gunzip) {
      chunks.push(chunk as Buffer);
      size += (chunk as Buffer).length;
      if (size > MAX_FILE_BYTES) throw new UnreadableRecording('it is too large');
    }
    if (bytes.length - writtenBytes > MAX_UNWRITTEN_BYTES)
      throw new UnreadableRecording('it was overwritten with zeros');
    isUnfinished = size === 0 || bytes.readUInt32LE(bytes.length - SIZE_BYTES) !== size;
  } catch (cause) {
    error = codeOf(cause).startsWith('Z_')
      ? new UnreadableRecording('it is damaged, or not a recording')
      : cause;
  }
  const lines = Buffer.concat(chunks).toString('utf8').split('\n');
  // The last line is empty, or was not written to its end.
  lines.pop();
  if (lines.length >= HEADER_LINES || error !== undefined) return { lines, error, isUnfinished };
  return isUnfinished
    ? { lines: [], isUnfinished }
    : { lines, isUnfinished, error: new UnreadableRecording('it is not a plasmatop recording') };
};

export const filesIn = async (path: string): Promise<readonly string[]> =>
  (await stat(path)).isDirectory() ? (await readdir(path)).map((name) => join(path, name)) : [path];

/** A file and the period (`afterMs`, `untilMs`] for which it is read. Spans of different consoles never overlap. */
export type Span = {
  readonly path: string;
  /** The console that wrote it. */
  readonly writer: string;
  readonly startMs: number;
  readonly afterMs: number;
  readonly untilMs: number;
  /** Only a console's last file may be unfinished. */
  readonly isLastFile: boolean;
};

/** The owner and the end time of a console's files, as read from its last one. */
type FileSummary = ReturnType<typeof ownerOf> & {
  readonly size: number;
  readonly endMs: number;
  readonly isUnfinished: boolean;
};

/**
 * Caches the summary of each console's last file, by path. A host with many operators has hundreds of such files, and
 * most of them never change again.
 */
export type FileSummaryCache = Map<string, FileSummary>;

/** One console, and its files in the order in which it wrote them. */
export type Writer = Omit<FileSummary, 'size' | 'isUnfinished'> & {
  readonly files: readonly RecordingFile[];
};

const summariseFile = async (
  { path, startMs }: RecordingFile,
  cache: FileSummaryCache,
): Promise<FileSummary> => {
  const { size } = await stat(path);
  const cached = cache.get(path);
  if (cached?.size === size) return cached;
  const { lines, error, isUnfinished } = await readRecordingLines(path);
  if (lines.length === 0) throw error ?? new EmptyRecording('it is empty');
  const summary = { ...ownerOf(lines), size, isUnfinished, endMs: timesIn(lines).at(-1) ?? startMs };
  cache.set(path, summary);
  return summary;
};

/** Finds the consoles that wrote these files. `reportProblem` is called for each file that cannot be read. */
export const writersOf = async (
  paths: readonly string[],
  cache: FileSummaryCache,
  reportProblem: (path: string, error: unknown) => void,
): Promise<readonly Writer[]> => {
  const writers: Writer[] = [];
  for (const writerFiles of Map.groupBy(recordedFiles(paths), ({ writer }) => writer).values()) {
    const sortedFiles = writerFiles.toSorted((one, other) => one.number - other.number);
    const lastStartMs = sortedFiles.at(-1)?.startMs ?? 0;
    const hasLostMoments = (endMs: number): boolean => lastStartMs - endMs > MAX_LOST_MS;
    // Usually the last file is readable. A crash leaves empty only the files that were begun just before it.
    for (let lastFile = sortedFiles.at(-1); lastFile !== undefined; lastFile = sortedFiles.at(-1)) {
      try {
        const summary = await summariseFile(lastFile, cache);
        writers.push({ ...summary, files: sortedFiles });
        if (summary.isUnfinished && hasLostMoments(summary.endMs))
          reportProblem(lastFile.path, new UnreadableRecording('its end is missing'));
        break;
      } catch (error) {
        const wasEmptied = error instanceof EmptyRecording && hasLostMoments(lastFile.startMs);
        reportProblem(lastFile.path, wasEmptied ? new UnreadableRecording('its content is missing') : error);
        sortedFiles.pop();
      }
    }
  }
  return writers;
};

/** Returns the parts of `span` that are outside all `covered` spans. */
const subtractSpans = (span: Span, covered: readonly Span[]): readonly Span[] =>
  covered.reduce<readonly Span[]>(
    (parts, { afterMs, untilMs }) =>
      parts.flatMap((part) =>
        untilMs <= part.afterMs || afterMs >= part.untilMs
          ? [part]
          : [
              { ...part, untilMs: afterMs },
              { ...part, afterMs: untilMs },
            ].filter((remainder) => remainder.untilMs > remainder.afterMs),
      ),
    [span],
  );

/**
 * Decides which file is read for which period. Where consoles overlap, the one that watched the most nodes wins, and
 * then the one that started first. A suspended console leaves a gap, which another console can fill.
 */
export const spansOf = (writers: readonly Writer[]): readonly Span[] => {
  const startOf = ({ files }: Writer): number => files[0]?.startMs ?? 0;
  const spans: Span[] = [];
  const writersByPriority = writers.toSorted(
    (one, other) => other.nodes - one.nodes || startOf(one) - startOf(other),
  );
  for (const { files, endMs } of writersByPriority) {
    const writerSpans = files.map(({ path, writer, startMs }, index): Span => {
      // If the clock was set back, the next file seems to be older.
      const nextStartMs = files[index + 1]?.startMs ?? endMs;
      const latestEndMs = startMs + FILE_MS;
      return {
        path,
        writer,
        startMs,
        afterMs: startMs - 1,
        isLastFile: index === files.length - 1,
        untilMs: nextStartMs < startMs ? latestEndMs : Math.min(nextStartMs, latestEndMs),
      };
    });
    const covered = [...spans];
    spans.push(...writerSpans.flatMap((span) => subtractSpans(span, covered)));
  }
  return spans.toSorted((one, other) => one.afterMs - other.afterMs);
};
