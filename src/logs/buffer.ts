/**
 * Merges the logs of all nodes. Each node has its own limit, so that a flood of lines from one node does not push out
 * those of others. Lines are `shed` if they were dropped on arrival because they came too fast, and `evicted` if they
 * were removed later to make room.
 */
import type { NodeName } from '../model/inventory.ts';
import type { LogLine } from '../model/observation.ts';
import { computeSortKeys } from './align-clocks.ts';
import type { LogBatch, LogBuffer, LogMark, LogRow, LogTally, NodeClock } from './log-types.ts';

export const EMPTY_LOG: LogBuffer = { rows: [], tallies: new Map(), nextSeq: 1 };

const EMPTY_TALLY: LogTally = {
  kept: 0,
  evicted: 0,
  shed: 0,
  accepted: 0,
  lastKeyUs: Number.NEGATIVE_INFINITY,
  skewMs: 0,
};

type BatchRows = { readonly rows: readonly LogRow[]; readonly tally: LogTally };

/** Turns a batch into rows, with marks for gaps, dropped lines and reboots, and updates the node's tally. */
const rowsOf = (
  batch: LogBatch,
  previous: LogTally,
  clock: NodeClock | undefined,
  firstSeq: number,
): BatchRows => {
  const { node, entries, shed } = batch;
  const { keysUs, skewMs } = computeSortKeys(entries, clock, previous.lastKeyUs, previous.skewMs);
  const rows: LogRow[] = [];
  const startUs = keysUs[0] ?? previous.lastKeyUs;
  const addMark = (keyUs: number, kind: LogMark): void => {
    // The first line has no predecessor to be marked off from.
    if (Number.isFinite(keyUs))
      rows.push({ kind: 'mark', seq: firstSeq + rows.length, keyUs, node, mark: kind });
  };
  if (batch.gap === true && previous.accepted > 0) addMark(startUs, { kind: 'gap' });
  if (shed > 0) addMark(startUs, { kind: 'dropped', count: shed });
  for (const { path, atUs } of batch.cuts ?? []) addMark(atUs - skewMs * 1000, { kind: 'cut', path });
  let { boot } = previous;
  for (const [index, entry] of entries.entries()) {
    const keyUs = keysUs[index] ?? startUs;
    if (entry.boot !== undefined && boot !== undefined && entry.boot !== boot)
      addMark(keyUs, { kind: 'rebooted' });
    boot = entry.boot ?? boot;
    rows.push({ kind: 'line', seq: firstSeq + rows.length, keyUs, node, line: entry.line });
  }
  const tally: LogTally = {
    kept: previous.kept + rows.length,
    evicted: previous.evicted,
    shed: previous.shed + shed,
    accepted: previous.accepted + entries.length,
    lastKeyUs: keysUs.findLast((_, index) => !entries[index]?.line.file) ?? previous.lastKeyUs,
    boot,
    skewMs,
    unreadable: batch.unreadable ?? previous.unreadable,
  };
  return { rows, tally };
};

/** Compares rows by time, then by arrival. For one node this is the order of its journal. */
export const compareLogRows = (a: LogRow, b: LogRow): number => a.keyUs - b.keyUs || a.seq - b.seq;

/** The file that a row belongs to; undefined for the journal. */
const fileOf = (row: LogRow): string | undefined => {
  if (row.kind === 'line') return row.line.file;
  return row.mark.kind === 'cut' ? row.mark.path : undefined;
};

/**
 * Chooses `count` rows of one node to remove: the oldest ones of its largest source, so that a busy access log does not
 * push out the errors.
 */
const rowsToEvict = (rows: readonly LogRow[], count: number): readonly LogRow[] =>
  [...Map.groupBy(rows, fileOf).values()]
    .flatMap((source) => source.map((row, index) => ({ row, newerCount: source.length - index })))
    .toSorted((one, other) => other.newerCount - one.newerCount)
    .slice(0, count)
    .map(({ row }) => row);

/** Turns the oldest remaining row of each shortened file into a mark, which says that older lines are missing. */
const withCutMarks = (rows: readonly LogRow[], evicted: readonly LogRow[]): readonly LogRow[] => {
  const keyOf = (row: LogRow): string => `${row.node} ${fileOf(row)}`;
  const unmarked = new Set(evicted.filter(fileOf).map(keyOf));
  return rows.map((row) => {
    const path = fileOf(row);
    if (path === undefined || !unmarked.delete(keyOf(row))) return row;
    return { kind: 'mark', seq: row.seq, keyUs: row.keyUs, node: row.node, mark: { kind: 'cut', path } };
  });
};

/** Removes rows of each node that has more than `capacity`. */
const evictOverCapacity = (
  rows: readonly LogRow[],
  tallies: ReadonlyMap<NodeName, LogTally>,
  capacity: number,
): Pick<LogBuffer, 'rows' | 'tallies'> => {
  const surplusOf = (node: NodeName): number => Math.max(0, (tallies.get(node)?.kept ?? 0) - capacity);
  if ([...tallies.keys()].every((node) => surplusOf(node) === 0)) return { rows, tallies };
  const newTallies = new Map(
    [...tallies].map(([node, tally]): [NodeName, LogTally] => [
      node,
      { ...tally, kept: tally.kept - surplusOf(node), evicted: tally.evicted + surplusOf(node) },
    ]),
  );
  const evicted = [...Map.groupBy(rows, ({ node }) => node)].flatMap(([node, nodeRows]) =>
    surplusOf(node) > 0 ? rowsToEvict(nodeRows, surplusOf(node)) : [],
  );
  const evictedRows = new Set(evicted);
  const remaining = rows.filter((row) => !evictedRows.has(row));
  return { rows: withCutMarks(remaining, evicted), tallies: newTallies };
};

/** Only the ends of two lines are compared, because their prefixes may differ. */
const COMPARED_END_CHARS = 30;

/** Removes the lines of files that are also in the journal, since some programs write to both. */
const withoutCopies = (batch: LogBatch, { rows }: LogBuffer, batches: readonly LogBatch[]): LogBatch => {
  if (!batch.entries.some(({ line }) => line.file)) return batch;
  const keyOf = ({ atMs, text }: LogLine): string =>
    `${Math.floor(atMs / 1000)} ${text.slice(-COMPARED_END_CHARS)}`;
  const bufferedRows = rows.flatMap((row) => (row.kind === 'line' && row.node === batch.node ? row : []));
  const nodeEntries = [
    ...bufferedRows,
    ...batches.flatMap(({ node, entries }) => (node === batch.node ? entries : [])),
  ];
  const journalKeys = new Set(nodeEntries.flatMap(({ line }) => (line.file ? [] : keyOf(line))));
  return {
    ...batch,
    entries: batch.entries.filter(({ line }) => !line.file || !journalKeys.has(keyOf(line))),
  };
};

/** Adds new batches; each node keeps at most `capacity` rows. */
export const appendBatches = (
  buffer: LogBuffer,
  batches: readonly LogBatch[],
  clockOf: (node: NodeName) => NodeClock | undefined,
  capacity: number,
): LogBuffer => {
  const tallies = new Map(buffer.tallies);
  const newRows: LogRow[] = [];
  let { nextSeq } = buffer;
  for (const batch of batches) {
    const { rows, tally } = rowsOf(
      withoutCopies(batch, buffer, batches),
      tallies.get(batch.node) ?? EMPTY_TALLY,
      clockOf(batch.node),
      nextSeq,
    );
    for (const row of rows) newRows.push(row);
    nextSeq += rows.length;
    tallies.set(batch.node, tally);
  }
  return {
    ...evictOverCapacity([...buffer.rows, ...newRows].sort(compareLogRows), tallies, capacity),
    nextSeq,
  };
};

/** How many lines of all nodes were dropped because they came too fast. */
export const droppedLineCount = ({ tallies }: LogBuffer): number =>
  [...tallies.values()].reduce((sum, { shed }) => sum + shed, 0);

/** How many rows of all nodes were removed to make room. */
export const evictedRowCount = ({ tallies }: LogBuffer): number =>
  [...tallies.values()].reduce((sum, { evicted }) => sum + evicted, 0);

type LineRow = Extract<LogRow, { kind: 'line' }>;

const linesIn = (rows: readonly LogRow[]): readonly LineRow[] => rows.filter((row) => row.kind === 'line');

/** Names the journal or the file of a row. */
const sourceOf = ({ node, line }: LineRow): string => `${node} ${line.file ?? ''}`;

/**
 * The matches of one source that the buffer lacks, because they are older than its lines, were dropped, or came after a
 * pause. Only the texts of newer lines are compared, because a line of a file may have no time of its own.
 */
const missingMatches = (matches: readonly LineRow[], lines: readonly LineRow[] = []): readonly LineRow[] => {
  const firstMs = lines[0]?.line.atMs ?? Infinity;
  const texts = new Set(lines.map(({ line }) => line.text));
  return matches.filter(({ line }) => line.atMs < firstMs || !texts.has(line.text));
};

const mergedRows = new WeakMap<LogBuffer, WeakMap<LogBuffer, readonly LogRow[]>>();

/** The rows of a log, and those matches of a search on its nodes that are not among them. */
export const withOlderMatches = (buffer: LogBuffer, matches: LogBuffer): readonly LogRow[] => {
  const cache = mergedRows.get(matches) ?? new WeakMap<LogBuffer, readonly LogRow[]>();
  const cachedRows = cache.get(buffer);
  if (cachedRows !== undefined) return cachedRows;
  const linesBySource = Map.groupBy(linesIn(buffer.rows), sourceOf);
  const olderRows = [...Map.groupBy(linesIn(matches.rows), sourceOf)].flatMap(([source, rows]) =>
    missingMatches(rows, linesBySource.get(source)),
  );
  const rows = [...olderRows, ...buffer.rows].sort(compareLogRows);
  mergedRows.set(matches, cache.set(buffer, rows));
  return rows;
};
