/**
 * Tests filtering, searching and formatting in the log view. Priorities are syslog levels (3 error, 7 debug), and
 * `isOnly` hides the lines that do not match the search.
 */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { filterRows, findRow, matchRanges, nextPriority } from '../../../src/logs/filter-rows.ts';
import type { LogRow } from '../../../src/logs/log-types.ts';
import { readableText, rowLine } from '../../../src/logs/text.ts';

const line = (seq: number, text: string, priority = 6): LogRow => ({
  kind: 'line',
  seq,
  keyUs: seq,
  node: 'n1',
  line: { unit: 'a.service', atMs: Date.UTC(2026, 10, 23, 9, 41, 6, 7), priority, text, from: 'unit' },
});
const rebootMarker: LogRow = { kind: 'mark', seq: 9, keyUs: 9, node: 'n1', mark: { kind: 'rebooted' } };
const rows = [line(1, 'open wal'), line(2, 'cannot open WAL', 3), line(3, 'slow', 4), rebootMarker];
const rowNumbers = (found: readonly LogRow[]): readonly number[] => found.map(({ seq }) => seq);

describe('the log filter', () => {
  it('the log filter keeps lines of the chosen priority or worse, and all marker rows', () => {
    expect(filterRows(rows, { priority: 7, search: '', isOnly: true })).toBe(rows);
    expect(rowNumbers(filterRows(rows, { priority: 4, search: '', isOnly: true }))).toEqual([2, 3, 9]);
    expect(rowNumbers(filterRows(rows, { priority: 3, search: '', isOnly: true }))).toEqual([2, 9]);
  });

  it('a text filter keeps the log lines that match case-insensitively, and hides other lines and marker rows', () => {
    expect(rowNumbers(filterRows(rows, { priority: 7, search: 'wal', isOnly: true }))).toEqual([1, 2]);
    expect(rowNumbers(filterRows(rows, { priority: 3, search: 'wal', isOnly: true }))).toEqual([2]);
    expect(rowNumbers(filterRows(rows, { priority: 7, search: 'wal.', isOnly: true }))).toEqual([]);
  });

  it.each([
    ['open|slow', true, [1, 2, 3]],
    ['^open', true, [1]],
    ['wal !cannot', true, [1]],
    ['!wal !slow', false, [9]],
    ['slow !cannot', false, [1, 3, 9]],
    ['wal !', true, [1, 2]],
  ])(
    'the log filter reads the search "%s" as a regular expression, in which !word excludes lines',
    (search, isOnly, expected) => {
      expect(rowNumbers(filterRows(rows, { priority: 7, search, isOnly }))).toEqual(expected);
    },
  );

  it('the log filter matches a JSON line by its raw text and by its displayed text', () => {
    const json = [line(1, '{"level":"info","msg":"done","status":500}')];
    for (const search of ['"status":5', 'status=5\\d\\d'])
      expect(filterRows(json, { priority: 7, search, isOnly: true })).toHaveLength(1);
  });

  it('the log filter ignores a level in JSON that is not a string', () => {
    const json = [line(1, '{"msg":"done","level":{"name":"info"}}')];
    expect(filterRows(json, { priority: 7, search: '^done$', isOnly: true })).toHaveLength(1);
  });

  it('the log filter cycles its minimum priority from debug up to error, and then back to debug', () => {
    const priorities = [7];
    for (let level = nextPriority(7); level !== 7; level = nextPriority(level)) priorities.push(level);
    expect(priorities).toEqual([7, 6, 5, 4, 3]);
  });
});

describe('a log search', () => {
  it('a log search goes up or down from the current row and stops at the ends', () => {
    expect(findRow(rows, 'open', 3, -1)).toBe(1);
    expect(findRow(rows, 'open', 0, -1)).toBe(0);
    expect(findRow(rows, 'open', -1, -1)).toBeUndefined();
    expect(findRow(rows, 'slow', 0, 1)).toBe(2);
    expect(findRow(rows, 'nothing', 0, 1)).toBeUndefined();
  });

  it('a log search matches an invalid regular expression as literal text, and never throws', async () => {
    expect(matchRanges('in open(2) failed', 'open(2')).toEqual([[3, 9]]);
    expect(matchRanges('by sshd[123]:', 'sshd[123]')).toEqual([[3, 12]]);
    expect(matchRanges('a != b', 'a != b')).toEqual([[0, 6]]);
    await fc.assert(
      fc.property(fc.string({ maxLength: 8 }), fc.string(), (search, text) => {
        for (const [start, end] of matchRanges(text, search)) expect(end).toBeGreaterThan(start);
      }),
    );
  });
});

it.each([
  [
    '{"time":"09:41","level":"error","msg":"cannot open","path":"/a","try":2}',
    'ERROR cannot open  path=/a try=2',
  ],
  ['{"level":50,"msg":"red\\u001b[31m"}', 'ERROR red·'],
  ['{"status":500}', '{"status":500}'],
  ['{"level":"info","msg":"cut o', '{"level":"info","msg":"cut o'],
])('the JSON log line %s is displayed as %s', (text, expected) => {
  const row = line(1, text);
  expect(row.kind === 'line' && readableText(row.line).trim()).toBe(expected);
});

it('each log row is one plain line in the pager', () => {
  expect(rows.map(rowLine)).toEqual([
    '2026-11-23T09:41:06.007Z n1 a.service open wal',
    '2026-11-23T09:41:06.007Z n1 a.service error: cannot open WAL',
    '2026-11-23T09:41:06.007Z n1 a.service warning: slow',
    '-- n1 rebooted --',
  ]);
});
