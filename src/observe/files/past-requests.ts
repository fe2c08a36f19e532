/**
 * Reads the requests of the recent past from the access logs of a node, for the graphs of a console that has no
 * recording of that time. A quiet log is read completely. Of a busy one, a piece is read for about every half minute,
 * and stands for the bytes up to the next piece, which bounds the cost for the node.
 */

import { INTERVAL_MS, RATE_WINDOW_MS } from '../../analyse/request-series.ts';
import { unrotatedPath } from '../../logs/file-lines.ts';
import type { UnitName } from '../../model/topology.ts';
import type { NodeShell } from '../collect/shell.ts';
import { isCompressed, type LogFile, readContents, requestRange } from './follow.ts';
import type { LogFormat } from './log-formats.ts';
import type { LoggedRequests, Range, RangeContent } from './read-ranges.ts';

/** A log whose requests are counted. It is the unit's journal, or else has `files`: its generations, newest first. */
export type RequestLog = { readonly unit: UnitName } & (
  | {
      readonly files: readonly LogFile[];
      /** The last write to a generation that is compressed or unreadable, ms. */
      readonly missingUntilMs?: number;
    }
  | { readonly formats: readonly LogFormat[] }
);

/** The request logs of a node, and the time on its wall clock at which their files had the listed sizes, ms. */
export type RequestLogs = { readonly logs: readonly RequestLog[]; readonly nowMs: number };

/** The requests of a period on the node's wall clock, ms. If `isRateUnknown`, only their proportions are right. */
export type RequestPeriod = {
  readonly fromMs: number;
  readonly toMs: number;
  readonly requests: readonly LoggedRequests[];
  readonly isRateUnknown?: boolean;
};

/** `sinceMs`: from when on the log is known. Earlier requests of its unit would be counted without it. */
export type LogPast = {
  readonly unit: UnitName;
  readonly periods: readonly RequestPeriod[];
  readonly sinceMs: number;
};

/** Describes the logs of which these ranges were counted, with all their readable generations. */
export const requestLogsOf = (
  counted: Iterable<Range & { readonly unit: UnitName; readonly file?: LogFile }>,
  { files, nowMs }: { readonly files: readonly LogFile[]; readonly nowMs: number },
): RequestLogs => ({
  nowMs,
  logs: [...counted].map(({ unit, file, formats = [] }): RequestLog => {
    if (file === undefined) return { unit, formats };
    const generations = files
      .filter(({ path }) => unrotatedPath(path) === unrotatedPath(file.path))
      .toSorted((a, b) => b.writtenMs - a.writtenMs);
    const canRead = ({ path, isReadable }: LogFile): boolean => isReadable && !isCompressed(path);
    const missingUntilMs = generations.find((one) => !canRead(one))?.writtenMs ?? 0;
    return { unit, files: generations.filter(canRead), missingUntilMs };
  }),
});

const PIECE_BYTES = 64 * 1024;
const PIECES_PER_COMMAND = 10;
/** All logs of a node together get this many pieces, which are 24 MiB. */
const PIECES_PER_NODE = 384;
/** A piece may stand for at most this long, ms. */
const MAX_PERIOD_MS = 4 * RATE_WINDOW_MS;
const JOURNAL_PERIOD_MS = 60_000;
const JOURNAL_BYTES = 2 * PIECE_BYTES;
/** A journal's period that has this many bytes has probably reached its limit. */
const FULL_JOURNAL_BYTES = 0.98 * JOURNAL_BYTES;

type Reading = { readonly shell: NodeShell; readonly sinceMs: number; pieces: number };

const weighted = (requests: readonly LoggedRequests[], weight: number): readonly LoggedRequests[] =>
  requests.map((request) => ({ ...request, count: request.count * weight }));

const datedIn = (requests: readonly LoggedRequests[]): readonly LoggedRequests[] =>
  requests.filter(({ loggedMs }) => loggedMs > 0);

const firstMsOf = (requests: readonly LoggedRequests[]): number =>
  requests.reduce((firstMs, { loggedMs }) => Math.min(firstMs, loggedMs - INTERVAL_MS / 2), Infinity);

/** One period for each interval in which the node has counted the requests. */
const exactPeriods = (requests: readonly LoggedRequests[]): readonly RequestPeriod[] =>
  [...Map.groupBy(requests, ({ loggedMs }) => loggedMs)].map(([middleMs, group]) => ({
    fromMs: middleMs - INTERVAL_MS / 2,
    toMs: middleMs + INTERVAL_MS / 2,
    requests: group,
  }));

/** The next pieces before the offset `end`, the last one first, each with the number of bytes that it stands for. */
const piecesBefore = (file: LogFile, end: number, stride: number, count: number) =>
  Array.from({ length: Math.min(count, Math.ceil(end / stride)) }, (_, index) => {
    const until = end - index * stride;
    const from = Math.max(0, until - stride);
    return { ...requestRange(file, from, Math.min(PIECE_BYTES, until - from)), standsFor: until - from };
  });

/** How far a file has been read backwards: the offset, and the time of the earliest line. */
type Position = { readonly end: number; readonly reachedMs: number };
type Piece = { readonly range: ReturnType<typeof piecesBefore>[number]; readonly content: RangeContent };

/**
 * Turns the pieces before `start` into periods. It stops at a piece that would stand for too long a time, as the first
 * one before a flood of requests does, and then returns that time as `overshotMs`.
 */
const periodsOfPieces = (pieces: readonly Piece[], start: Position) => {
  const periods: RequestPeriod[] = [];
  let position = start;
  for (const { range, content } of pieces) {
    const requests = datedIn(content.requests);
    const toMs = position.reachedMs;
    const fromMs = Math.min(toMs, firstMsOf(requests));
    if (range.standsFor === range.bytes) periods.push(...exactPeriods(requests));
    else if (toMs - fromMs > MAX_PERIOD_MS) return { periods, position, overshotMs: toMs - fromMs };
    else periods.push({ fromMs, toMs, requests: weighted(requests, range.standsFor / range.bytes) });
    position = { end: range.from, reachedMs: fromMs };
  }
  return { periods, position };
};

/** Reads one file backwards from `untilMs`. `reachedMs` is the time of the earliest line that was read. */
const readFilePast = async (reading: Reading, file: LogFile, untilMs: number) => {
  const periods: RequestPeriod[] = [];
  let position: Position = { end: file.bytes, reachedMs: untilMs };
  let stride = PIECE_BYTES;
  // A single piece shows how fast the file grows.
  let count = 1;
  while (position.end > 0 && position.reachedMs > reading.sinceMs && reading.pieces > 0) {
    const ranges = piecesBefore(file, position.end, stride, count);
    reading.pieces -= ranges.length;
    const pieces = await readContents(reading.shell, ranges);
    if (pieces?.length !== ranges.length) break;
    const { overshotMs, ...next } = periodsOfPieces(pieces, position);
    const coveredMs = Math.max(INTERVAL_MS, position.reachedMs - next.position.reachedMs);
    const bytesPerMs = overshotMs ? stride / overshotMs : (position.end - next.position.end) / coveredMs;
    // Pieces without a dated request say nothing about the growth.
    if (pieces.some(({ content }) => datedIn(content.requests).length > 0))
      stride = Math.max(PIECE_BYTES, Math.round(bytesPerMs * RATE_WINDOW_MS));
    count = overshotMs ? 1 : Math.min(PIECES_PER_COMMAND, 4 * count);
    periods.push(...next.periods);
    position = next.position;
  }
  return { periods, reachedMs: position.reachedMs, isWhole: position.end === 0 };
};

const readFilesPast = async (reading: Reading, files: readonly LogFile[], nowMs: number) => {
  const periods: RequestPeriod[] = [];
  let reachedMs = nowMs;
  for (const file of files.filter(({ writtenMs }) => writtenMs > reading.sinceMs)) {
    const past = await readFilePast(reading, file, Math.min(reachedMs, file.writtenMs));
    periods.push(...past.periods);
    reachedMs = past.reachedMs;
    if (!past.isWhole) return { periods, sinceMs: reachedMs };
  }
  return { periods, sinceMs: reading.sinceMs };
};

/** The journal is read by time, newest line first, so a period that has reached its limit lacks its beginning. */
const journalPeriods = (
  range: Range,
  bytes: number,
  all: readonly LoggedRequests[],
): readonly RequestPeriod[] => {
  const requests = datedIn(all);
  if (bytes < FULL_JOURNAL_BYTES || requests.length === 0) return exactPeriods(requests);
  const [fromMs, toMs] = [range.from * 1000, (range.until ?? 0) * 1000];
  const coveredMs = toMs - firstMsOf(requests) - INTERVAL_MS / 2;
  const isRateUnknown = coveredMs < 2 * INTERVAL_MS;
  const weight = isRateUnknown ? 1 : (toMs - fromMs) / coveredMs;
  return [{ fromMs, toMs, requests: weighted(requests, weight), isRateUnknown }];
};

const readJournalPast = async (
  reading: Reading,
  unit: UnitName,
  formats: readonly LogFormat[],
  nowMs: number,
) => {
  const periods: RequestPeriod[] = [];
  let reachedMs = nowMs;
  while (reachedMs > reading.sinceMs && reading.pieces > 0) {
    const ranges = Array.from({ length: PIECES_PER_COMMAND }, (_, index): Range => {
      const until = (reachedMs - index * JOURNAL_PERIOD_MS) / 1000;
      const from = until - JOURNAL_PERIOD_MS / 1000;
      return { source: unit, from, until, bytes: JOURNAL_BYTES, formats, isDated: true, hidesText: true };
    });
    const results = await readContents(reading.shell, ranges);
    if (results?.length !== ranges.length) break;
    for (const { range, content } of results) {
      reading.pieces -= Math.ceil(content.bytes / PIECE_BYTES);
      periods.push(...journalPeriods(range, content.bytes, content.requests));
    }
    reachedMs -= PIECES_PER_COMMAND * JOURNAL_PERIOD_MS;
  }
  return { periods, sinceMs: reachedMs };
};

/** The size of a journal is not known, and counts as large. */
const bytesOf = (log: RequestLog): number =>
  'files' in log ? (log.files[0]?.bytes ?? 0) : Number.MAX_SAFE_INTEGER;

/** Reads the logs one after the other, back to `withinMs` before their listing. Never rejects. */
export const readPastRequests = async (
  shell: NodeShell,
  { logs, nowMs }: RequestLogs,
  withinMs: number,
): Promise<readonly LogPast[]> => {
  const pasts: LogPast[] = [];
  let piecesLeft = PIECES_PER_NODE;
  // What the small logs leave of their share goes to the large ones.
  for (const log of logs.toSorted((one, other) => bytesOf(one) - bytesOf(other))) {
    const pieces = Math.ceil(piecesLeft / (logs.length - pasts.length));
    const sinceMs = Math.max(nowMs - withinMs, ('files' in log && log.missingUntilMs) || 0);
    const reading: Reading = { shell, sinceMs, pieces };
    const past = await ('files' in log
      ? readFilesPast(reading, log.files, nowMs)
      : readJournalPast(reading, log.unit, log.formats, nowMs));
    pasts.push({ unit: log.unit, ...past });
    piecesLeft -= pieces - reading.pieces;
  }
  return pasts;
};
