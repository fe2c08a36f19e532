/** Tests which requests in a log count as plasmatop's own checks, and the strip of errors and matches above a log. */

import { expect, it } from 'vitest';
import { filterRows } from '../../../src/logs/filter-rows.ts';
import { EVERY_PRIORITY, type LogRow } from '../../../src/logs/log-types.ts';
import { timeStripOf } from '../../../src/views/logs/time-strip.ts';
import { logEntry } from '../../helpers/log-batches.ts';

const rowsOf = (texts: readonly string[]): readonly LogRow[] =>
  texts.map((text, seq) => ({
    kind: 'line',
    seq,
    keyUs: seq * 1e6,
    node: 'node01',
    line: logEntry(seq, text).line,
  }));

const proxyLine = (client: string, path: string, status = 200): string =>
  `${client}:45082 [30/Dec/2026:11:03:49.632] www web/node02 0/0/0/1/1 ${status} 217 - - ---- 1/1/0/0/0 0/0 "GET ${path} HTTP/1.1"`;

const serverLine = (agent: string): string =>
  `10.0.0.1 - - [30/Dec/2026:11:03:49 +0000] "GET / HTTP/1.1" 200 5 "-" "${agent}"`;

const shownIndices = (texts: readonly string[], search = ''): readonly number[] =>
  filterRows(rowsOf(texts), { priority: EVERY_PRIORITY, search, isOnly: false, checkPaths: ['/'] }).map(
    ({ seq }) => seq,
  );

it('hides the requests of a client that only asks for the checked page, but not its failures or a visitor', () => {
  const checks = [200, 200, 429, 503].map((status) => proxyLine('10.0.0.1', '/', status));
  const visit = ['/', '/cart', '/', '/search', '/', '/pay'].map((path) => proxyLine('203.0.113.9', path));
  expect(shownIndices([...checks, ...visit])).toEqual([2, 3, 4, 5, 6, 7, 8, 9]);
});

it('goes by the user agent where the log has it, and shows a check that matches the search', () => {
  const lines = ['plasmatop', 'curl/8', 'curl/8', 'curl/8'].map(serverLine);
  expect(shownIndices(lines)).toEqual([1, 2, 3]);
  expect(shownIndices(lines, 'plasmatop')).toEqual([0, 1, 2, 3]);
});

it('the strip places errors, matches and the page by their times, and is absent from a log without any', () => {
  const rows = rowsOf(['started', 'cannot open the file', 'idle', 'idle', 'order 7', 'idle', 'idle', 'idle']);
  const strip = timeStripOf(rows, 'order');
  expect(strip).toMatchObject({ errorCount: 1, matchCount: 1 });
  expect(strip?.cells(7, rows.slice(-2))).toEqual([
    'empty',
    'error',
    'empty',
    'empty',
    'match',
    'empty',
    'page',
  ]);
  expect(timeStripOf(rowsOf(['idle', 'idle']), '')).toBeUndefined();
});
