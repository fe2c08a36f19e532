/**
 * Tests the buffer that merges the log lines of several nodes. In a batch, `shed` counts lines dropped before
 * delivery.
 */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { appendBatches, droppedLineCount, EMPTY_LOG, evictedRowCount } from '../../../src/logs/buffer.ts';
import type { LogBatch, LogBuffer, LogEntry, LogRow, NodeClock } from '../../../src/logs/log-types.ts';

const START_US = 1_700_000_000_000_000;
const BOOT = 'a'.repeat(32);
const entry = (text: string, atUs: number, more: Partial<LogEntry> = {}): LogEntry => ({
  line: {
    unit: 'a.service',
    atMs: Math.floor(atUs / 1000),
    priority: 6,
    text,
    from: 'unit',
  },
  atUs,
  ...more,
});
const batch = (node: string, entries: readonly LogEntry[], more: Partial<LogBatch> = {}): LogBatch => ({
  node,
  entries,
  shed: 0,
  ...more,
});
const noClock = (): NodeClock | undefined => undefined;
const rowTexts = (rows: readonly LogRow[]): readonly string[] =>
  rows.map((row) => (row.kind === 'line' ? row.line.text : `-- ${row.mark.kind} ${row.node}`));
const append = (buffer: LogBuffer, batches: readonly LogBatch[], capacity = 1000): LogBuffer =>
  appendBatches(buffer, batches, noClock, capacity);

describe('the merged log', () => {
  it('the merged log is in time order, whichever node sent its lines first', () => {
    const onlyN2 = append(EMPTY_LOG, [batch('n2', [entry('b', START_US + 2), entry('d', START_US + 4)])]);
    const both = append(onlyN2, [batch('n1', [entry('a', START_US + 1), entry('c', START_US + 3)])]);
    expect(rowTexts(both.rows)).toEqual(['a', 'b', 'c', 'd']);
  });

  it("the merged log keeps the order of a node's lines even if the node's clock goes back", () => {
    const firstBuffer = append(EMPTY_LOG, [
      batch('n1', [entry('a', START_US + 9_000_000), entry('b', START_US)]),
    ]);
    const secondBuffer = append(firstBuffer, [batch('n1', [entry('c', START_US + 1)])]);
    expect(rowTexts(secondBuffer.rows)).toEqual(['a', 'b', 'c']);
  });

  it("log lines of one boot are ordered by the monotonic clock when the node's wall clock jumps", () => {
    // The node's wall clock was years off until it was set.
    const early = entry('early', 1_000_000, { monotonicUs: 5_000_000, boot: BOOT });
    const now = entry('now', START_US + 10_000_000, { monotonicUs: 8_000_000, boot: BOOT });
    const between = entry('between', START_US + 8_000_000);
    const { rows } = append(EMPTY_LOG, [batch('n1', [early, now]), batch('n2', [between])]);
    expect(rowTexts(rows)).toEqual(['early', 'between', 'now']);
  });

  it("if a snapshot shows that a node's clock is a minute ahead, the node's log lines are ordered by the local clock", () => {
    // The node's clock is a minute ahead of this host's.
    const ahead = entry('first', START_US + 60_000_000, { monotonicUs: 5_000_000, boot: BOOT });
    const accurate = entry('second', START_US + 1_000_000);
    const clockOf = (node: string): NodeClock | undefined =>
      node === 'n1'
        ? {
            atMs: START_US / 1000 + 2000,
            monotonicMs: 7000,
            bootId: BOOT.replace(/^(.{8})(.{4})(.{4})(.{4})/u, '$1-$2-$3-$4-'),
          }
        : undefined;
    const buffer = appendBatches(EMPTY_LOG, [batch('n2', [accurate]), batch('n1', [ahead])], clockOf, 1000);
    expect(rowTexts(buffer.rows)).toEqual(['first', 'second']);
    expect(buffer.tallies.get('n1')?.skewMs).toBe(60_000);
    expect(buffer.tallies.get('n2')?.skewMs).toBe(0);
  });

  it('the merged log ignores a clock difference that the delay of a snapshot may explain', () => {
    const near = entry('x', START_US + 500_000, { monotonicUs: 1_000_000, boot: BOOT });
    const clock = { atMs: START_US / 1000, monotonicMs: 1000, bootId: BOOT };
    const buffer = appendBatches(EMPTY_LOG, [batch('n1', [near])], () => clock, 1000);
    expect(buffer.tallies.get('n1')?.skewMs).toBe(0);
    expect(buffer.rows[0]?.keyUs).toBe(START_US + 500_000);
  });

  it('the merged log marks reboots, gaps and dropped lines where they occurred', () => {
    const nextBoot = 'b'.repeat(32);
    const first = append(EMPTY_LOG, [batch('n1', [entry('a', START_US, { boot: BOOT })], { gap: true })]);
    const all = append(first, [
      batch('n1', [entry('b', START_US + 1, { boot: nextBoot })]),
      batch('n1', [entry('c', START_US + 2, { boot: nextBoot })], { shed: 7, gap: true }),
    ]);
    expect(rowTexts(all.rows)).toEqual(['a', '-- rebooted n1', 'b', '-- gap n1', '-- dropped n1', 'c']);
    expect(droppedLineCount(all)).toBe(7);
  });

  it('a busy file evicts only its own lines, and a mark says where they end', () => {
    const inFile = (text: string, atUs: number): LogEntry => {
      const { line } = entry(text, atUs);
      return { line: { ...line, file: '/var/log/access.log' }, atUs };
    };
    const flood = Array.from({ length: 100 }, (_, index) => inFile(`f${index}`, START_US + 1 + index));
    const after = append(EMPTY_LOG, [batch('n1', [entry('error', START_US), ...flood])], 4);
    expect(rowTexts(after.rows)).toEqual(['error', '-- cut n1', 'f98', 'f99']);
  });

  it('a flood of log lines from one node evicts no lines of another node', () => {
    const quiet = append(EMPTY_LOG, [batch('n1', [entry('keep', START_US)])], 10);
    const flood = Array.from({ length: 100 }, (_, index) => entry(`f${index}`, START_US + 1 + index));
    const after = append(quiet, [batch('n2', flood)], 10);
    expect(rowTexts(after.rows)).toEqual(['keep', ...flood.slice(-10).map(({ line }) => line.text)]);
    expect(evictedRowCount(after)).toBe(90);
  });
});

describe('any sequence of log batches', () => {
  const arrivals = fc.array(
    fc.record({
      node: fc.constantFrom('n1', 'n2', 'n3'),
      times: fc.array(fc.integer({ min: -50, max: 50 }), { maxLength: 12 }),
      shed: fc.constantFrom(0, 0, 3),
      gap: fc.boolean(),
      boot: fc.constantFrom(undefined, BOOT, 'b'.repeat(32)),
    }),
    { maxLength: 40 },
  );

  it('for any sequence of batches, the log buffer stays ordered and within capacity, and counts the discarded lines', async () => {
    await fc.assert(
      fc.property(arrivals, fc.integer({ min: 1, max: 30 }), (batches, capacity) => {
        let buffer = EMPTY_LOG;
        let number = 0;
        const sent = new Map<string, string[]>();
        for (const { node, times, shed, gap, boot } of batches) {
          const entries = times.map((time) => {
            number += 1;
            sent.set(node, [...(sent.get(node) ?? []), String(number)]);
            return entry(String(number), START_US + time, boot === undefined ? {} : { boot });
          });
          buffer = append(buffer, [batch(node, entries, { shed, gap })], capacity);
        }
        for (const node of ['n1', 'n2', 'n3']) {
          const nodeRows = buffer.rows.filter((row) => row.node === node);
          const tally = buffer.tallies.get(node);
          expect(nodeRows.length).toBeLessThanOrEqual(capacity);
          expect(nodeRows.length).toBe(tally?.kept ?? 0);
          const lines = nodeRows.flatMap((row) => (row.kind === 'line' ? [row.line.text] : []));
          const all = sent.get(node) ?? [];
          // The node's newest lines, without repeats or gaps, in the order in which they were written.
          expect(lines).toEqual(all.slice(all.length - lines.length));
          expect(tally?.accepted ?? 0).toBe(all.length);
          expect(all.length - lines.length).toBeLessThanOrEqual(tally?.evicted ?? 0);
          const seqs = nodeRows.map(({ seq }) => seq);
          expect(seqs).toEqual(seqs.toSorted((a, b) => a - b));
        }
        const keys = buffer.rows.map(({ keyUs }) => keyUs);
        expect(keys).toEqual(keys.toSorted((a, b) => a - b));
        const shed = batches.reduce((sum, arrival) => sum + arrival.shed, 0);
        expect(droppedLineCount(buffer)).toBe(shed);
      }),
    );
  });
});
