/**
 * Opens the files of a recording, which may be truncated, damaged or foreign, and finds its moments. A moment is one
 * evaluation of the cluster. A writer is a console that has recorded. Several may have run at once, so each file is
 * read only for its spans: the periods for which it is the chosen source.
 */
import { basename } from 'node:path';
import { codeOf, reasonIn } from '../../lib/error-code.ts';
import { isOutOfReach } from '../../lib/state-folder.ts';
import { type ReadFault, reportUnreadable } from '../../lib/unreadable-data.ts';
import type { ClusterEvent } from '../../model/cluster.ts';
import { sanitiseLine } from '../../model/text/sanitise.ts';
import { changesIn, createFileDecoder, lastChangeBefore, timesIn } from './decode.ts';
import { fileName, recordedFiles } from './format.ts';
import type { Moment, RecordedConsoleState } from './moment.ts';
import { EmptyRecording, NewerRecording, UnreadableRecording } from './parse.ts';
import { momentsOf, sampledStatesOf } from './play.ts';
import {
  type FileSummaryCache,
  filesIn,
  MAX_LOST_MS,
  readRecordingLines,
  type Span,
  spansOf,
  writersOf,
} from './spans.ts';

export type Range = {
  readonly fromMs?: number;
  readonly toMs?: number;
};

/** A recorded state, and the period that it stands for. */
export type SampledState = Required<Range> & { readonly state: RecordedConsoleState };

export type Recording = {
  /** The cluster's name in the newest file. */
  readonly cluster: string;
  /** The start of the first file and the time of the last moment, ms since the epoch. */
  readonly fromMs: number;
  readonly toMs: number;
  /** A sentence for each file that could not be read, with the reason. The list grows while more files are read. */
  readonly problems: readonly string[];
  /** Whether a console was recording at this time. */
  readonly covers: (atMs: number) => boolean;
  /** Yields the moments in the range, oldest first, each evaluated again. */
  readonly moments: (range?: Range) => AsyncGenerator<Moment, void>;
  /** Returns the last moment that is not later than this time; undefined before the first one. */
  readonly at: (atMs: number) => Promise<Moment | undefined>;
  /**
   * Yields some states in the range, the newest file first. `stepMsAt` chooses their distance for a file, from its end
   * and from whether it has changes.
   */
  readonly samples: (
    range: Required<Range>,
    stepMsAt: (untilMs: number, hasChanges: boolean) => number,
  ) => AsyncGenerator<SampledState>;
  /** The changes until this time, newest first. */
  readonly changesNewestFirst: (atMs: number) => AsyncGenerator<ClusterEvent>;
  /**
   * Yields the changes in the range, oldest first. This is much faster than `moments`, because nothing is evaluated.
   */
  readonly changes: (range?: Range) => AsyncGenerator<ClusterEvent>;
};

const EXAMPLE_NAME = fileName({ startMs: Date.UTC(2026, 11, 24, 3), writer: '4711-k2f', number: 1 });

/** Explains why no recording was found. A file's name holds its start time, so a renamed file cannot be read. */
const notFoundError = (paths: readonly string[]): UnreadableRecording => {
  const renamedPath = paths.find((path) => path.endsWith('.gz'));
  return renamedPath === undefined
    ? new EmptyRecording('there is no recording')
    : new UnreadableRecording(
        `${basename(renamedPath)} is not the name of a recording: give the file back its own, such as ${EXAMPLE_NAME}`,
      );
};

/** Whether the error means that nothing was recorded there, or that the retention limits have deleted it since. */
export const isNothingRecorded = (error: unknown): boolean =>
  error instanceof EmptyRecording || ['ENOENT', 'ENOTDIR'].includes(codeOf(error));

const faultOf = (error: unknown): ReadFault => {
  if (error instanceof NewerRecording) return { kind: 'newer' };
  return codeOf(error) === '' ? { kind: 'damaged' } : { kind: 'inaccessible', reason: reasonIn(error) };
};

export type OpenOptions = {
  /** A cache that makes it faster to open the same files again. */
  readonly cache?: FileSummaryCache;
  /** Files that begin after this time are ignored, unless there are no others: the clock was wrong for them. */
  readonly nowMs?: number;
};

/**
 * Opens these files, or all files of these directories. Throws `UnreadableRecording` with the reason if none of them
 * can be read, or if they belong to several clusters.
 */
export const openRecording = async (
  paths: readonly string[],
  { cache = new Map(), nowMs = Number.POSITIVE_INFINITY }: OpenOptions = {},
): Promise<Recording> => {
  const problems: string[] = [];
  let emptyFileError: unknown;
  const reportProblem = (path: string, error: unknown): void => {
    if (isNothingRecorded(error)) {
      emptyFileError ??= error;
      return;
    }
    reportUnreadable('recording', path, faultOf(error));
    const text = `${basename(path)}: ${sanitiseLine(reasonIn(error))}`;
    if (!problems.includes(text)) problems.push(text);
  };
  const listFiles = (path: string): Promise<readonly string[]> =>
    filesIn(path).catch((error: unknown) => {
      if (isOutOfReach(path)) throw new EmptyRecording(reasonIn(error));
      reportProblem(path, error);
      throw error;
    });
  const files = (await Promise.all(paths.map(listFiles))).flat();
  const pastFiles = recordedFiles(files).flatMap(({ path, startMs }) => (startMs > nowMs ? [] : path));
  const writers = await writersOf(pastFiles.length > 0 ? pastFiles : files, cache, reportProblem);
  if (pastFiles.length > 0 && pastFiles.length < recordedFiles(files).length) {
    problems.push('some files begin later than now: the clock of this host was wrong, or is');
  }
  const [newestWriter] = writers.toSorted((one, other) => other.endMs - one.endMs);
  if (newestWriter === undefined)
    throw problems.length > 0
      ? new UnreadableRecording(problems[0])
      : (emptyFileError ?? notFoundError(paths));
  const { cluster, owner } = newestWriter;
  const other = writers.find((writer) => writer.owner !== owner)?.cluster;
  if (other !== undefined) {
    throw new UnreadableRecording(
      `they belong to several clusters, ${cluster} and ${other}: name the files of one`,
    );
  }
  const spans = spansOf(writers);

  let cachedFile: { readonly path: string; readonly read: ReturnType<typeof readRecordingLines> } | undefined;
  /** Caches the last file, because seeking first finds a time in a file and then reads a moment from the same file. */
  const readLines = async ({ path, startMs, untilMs, isLastFile }: Span): Promise<readonly string[]> => {
    if (cachedFile?.path !== path) cachedFile = { path, read: readRecordingLines(path) };
    const { lines, error, isUnfinished } = await cachedFile.read;
    if (error !== undefined) reportProblem(path, error);
    else if (isUnfinished && !isLastFile && untilMs - (timesIn(lines).at(-1) ?? startMs) > MAX_LOST_MS)
      reportProblem(path, new UnreadableRecording('its end is missing'));
    return lines;
  };

  /** Yields the readable moments of one span. `pickStart` picks the first moment from the times in the file. */
  async function* momentsIn(
    span: Span,
    pickStart: (times: readonly number[]) => number | undefined,
  ): AsyncGenerator<Moment> {
    const { path, afterMs, untilMs } = span;
    const lines = await readLines(span);
    const fromMs = pickStart(timesIn(lines));
    if (fromMs === undefined || lines.length === 0) return;
    try {
      for (const moment of momentsOf(lines, Math.max(fromMs, afterMs))) {
        const { id = moment.inventory.cluster } = moment.inventory;
        if (id !== owner) throw new UnreadableRecording('it belongs to another cluster');
        if (moment.nowMs > untilMs) break;
        if (moment.nowMs > afterMs) yield moment;
      }
    } catch (error) {
      reportProblem(path, error);
    }
  }

  const checkedWriters = new Set<string>();
  /** Returns the readable changes of one span, oldest first. */
  const changesOf = (lines: readonly string[], span: Span): readonly ClusterEvent[] => {
    const { path, writer, afterMs, untilMs } = span;
    const changes: ClusterEvent[] = [];
    try {
      // Without this, a file in an unknown format would pass for one without changes. A console has only one format.
      if (lines.length > 0 && !checkedWriters.has(writer)) {
        createFileDecoder(lines);
        checkedWriters.add(writer);
      }
      for (const change of changesIn(lines)) {
        if (change.atMs > afterMs && change.atMs <= untilMs) changes.push(change);
      }
    } catch (error) {
      reportProblem(path, error);
    }
    return changes;
  };

  /** Returns the time of the last change before this file, which its initial state records. */
  const changeBefore = (lines: readonly string[], { path }: Span): number | undefined => {
    try {
      return lastChangeBefore(lines);
    } catch (error) {
      reportProblem(path, error);
      return undefined;
    }
  };

  /** Yields the readable samples of one span that lie in the range. */
  function* samplesIn(lines: readonly string[], span: Span, range: Required<Range>, stepMs: number) {
    // A console that was suspended has recorded nothing until its next file.
    const untilMs = Math.min(span.untilMs, range.toMs, (timesIn(lines).at(-1) ?? 0) + MAX_LOST_MS);
    try {
      for (const state of lines.length === 0 ? [] : sampledStatesOf(lines, stepMs)) {
        const fromMs = Math.max(state.nowMs, span.afterMs, range.fromMs);
        const toMs = Math.min(state.nowMs + stepMs, untilMs);
        if (state.nowMs >= untilMs) break;
        if (fromMs < toMs) yield { state, fromMs, toMs };
      }
    } catch (error) {
      reportProblem(span.path, error);
    }
  }

  const spansBetween = (fromMs: number, toMs: number): readonly Span[] =>
    spans.filter(({ startMs, untilMs }) => untilMs >= fromMs && startMs <= toMs);

  return {
    cluster,
    problems,
    fromMs: Math.min(...writers.flatMap(({ files }) => files.map(({ startMs }) => startMs))),
    toMs: Math.max(...writers.map(({ endMs }) => endMs)),
    covers: (atMs) => spans.some(({ afterMs, untilMs }) => atMs > afterMs && atMs <= untilMs),
    moments: async function* ({ fromMs = -Infinity, toMs = Infinity } = {}) {
      for (const span of spansBetween(fromMs, toMs)) {
        for await (const moment of momentsIn(span, () => fromMs)) {
          if (moment.nowMs > toMs) break;
          if (moment.nowMs >= fromMs) yield moment;
        }
      }
    },
    at: async (atMs) => {
      for (const span of spans.toReversed()) {
        if (span.afterMs >= atMs) continue;
        const toMs = Math.min(atMs, span.untilMs);
        const pickNewest = (times: readonly number[]) => times.findLast((timeMs) => timeMs <= toMs);
        for await (const moment of momentsIn(span, pickNewest)) return moment;
        // If the file is damaged before that, the moment before the damage is the last one that is known.
        let lastMoment: Moment | undefined;
        for await (const moment of momentsIn(span, () => Number.NEGATIVE_INFINITY)) {
          if (moment.nowMs > toMs) break;
          lastMoment = moment;
        }
        if (lastMoment !== undefined) return lastMoment;
      }
      return undefined;
    },
    samples: async function* (range, stepMsAt) {
      for (const span of spansBetween(range.fromMs, range.toMs).toReversed()) {
        const lines = await readLines(span);
        const stepMs = stepMsAt(Math.min(span.untilMs, range.toMs), changesOf(lines, span).length > 0);
        yield* samplesIn(lines, span, range, stepMs);
      }
    },
    changesNewestFirst: async function* (atMs) {
      let quietPeriod: { readonly writer: string; readonly sinceMs: number | undefined } | undefined;
      for (const span of spans.toReversed()) {
        if (span.afterMs >= atMs) continue;
        // Skip the files without changes: each file records when its console last saw a change before it.
        if (span.writer === quietPeriod?.writer && span.afterMs >= (quietPeriod.sinceMs ?? atMs)) continue;
        const lines = await readLines(span);
        yield* changesOf(lines, span)
          .filter((change) => change.atMs <= atMs)
          .toReversed();
        quietPeriod = { writer: span.writer, sinceMs: changeBefore(lines, span) };
      }
    },
    changes: async function* ({ fromMs = -Infinity, toMs = Infinity } = {}) {
      for (const span of spansBetween(fromMs, toMs)) {
        const lines = await readLines(span);
        yield* changesOf(lines, span).filter(({ atMs }) => atMs >= fromMs && atMs <= toMs);
      }
    },
  };
};
