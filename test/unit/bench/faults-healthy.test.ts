/** Checks how `npm run faults -- --healthy` tells the console's error lines from those of the cluster. */
import { expect, test } from 'vitest';
import {
  failsHealthy,
  healthyText,
  isErrorLine,
  type LogLine,
  scoreHealthy,
  type Watched,
} from '../../../bench/faults/healthy-score.ts';

const GREEN = { atMs: 0, lines: ['● All 5 services on 3 nodes are healthy.'] };

const line = (text: string, more: Partial<LogLine> = {}): LogLine => ({
  node: 'node01',
  source: 'journal of patroni',
  text,
  ...more,
});

const resets = (count: number, more: Partial<LogLine> = {}): readonly LogLine[] =>
  Array.from({ length: count }, (_, at) => line(`07:50:${at} [${count}] Connection reset by peer`, more));

/** A watch of 10 minutes, and a baseline of one. */
const watched = (logged: readonly LogLine[], baseline: readonly LogLine[] = []): Watched => ({
  cluster: 'shop',
  openedAtMs: 0,
  attempts: [],
  headers: [GREEN],
  notifications: [],
  statusRuns: [{ exitCode: 0, output: '' }],
  logged: { forMs: 600_000, lines: logged },
  baseline: { forMs: 60_000, lines: baseline },
});

const fails = (trial: Watched): boolean => failsHealthy(scoreHealthy(trial));

test.each([
  ['FATAL:  role "plasmatop" does not exist', true],
  ['LOG:  invalid length of startup packet', true],
  ['ConnectionResetError: [Errno 104]', true],
  ['10.77.0.1 - - [29/Dec/2026:07:50:14 +0000] "GET /healthz HTTP/1.1" 404 153 "-" "-"', true],
  ['10.77.0.1 - - [29/Dec/2026:07:50:14 +0000] "GET / HTTP/1.1" 200 404 "-" "-"', false],
  ['10.77.0.1:4040 [29/Dec/2026:07:50:14.1] web web/node01 0/0/0/1/1 404 290 - - ---- "GET /x"', true],
  ['INFO: no action. I am (node01), a secondary, and following a leader (node03)', false],
  ['ops : PWD=/home/ops ; USER=root ; COMMAND=/usr/bin/systemctl reset-failed', false],
])('"%s" is an error line: %s', (text, isError) => {
  expect(isErrorLine(line(text, { priority: 6 }))).toBe(isError);
});

test('the priority err makes any line an error', () => {
  expect([3, 4].map((priority) => isErrorLine(line('no luck', { priority })))).toEqual([true, false]);
});

test('a single error line fails the run and is printed, unless the same source logs it without a console', () => {
  const trial = watched(resets(1));
  expect(fails(trial)).toBe(true);
  expect(healthyText(scoreHealthy(trial), trial)).toMatch(/ADDED ERROR.*node01.*Connection reset by peer/u);
  expect(fails(watched(resets(1), resets(2, { node: 'node02' })))).toBe(false);
  expect(fails(watched(resets(1), resets(2, { source: '/var/log/nginx/error.log' })))).toBe(true);
});

test('an error of the baseline counts if the console makes it much more frequent', () => {
  expect([20, 100].map((count) => fails(watched(resets(count), resets(2))))).toEqual([false, true]);
});

test("a visitor's mistake does not fail the run, but a visitor who gives up and the console's own 401 do", () => {
  const request = (client: string, status: number) =>
    line(`${client} - - "POST /login HTTP/1.1" ${status} 116`);
  const requests = [request('198.51.100.7', 401), request('198.51.100.7', 499), request('10.77.0.1', 401)];
  expect(requests.map((one) => fails(watched([one])))).toEqual([false, true, true]);
});

test('a status that is not green, a lapse of the header and an alarm each fail the run', () => {
  const quiet = watched([line('checkpoint complete')]);
  expect(fails(quiet)).toBe(false);
  expect(fails({ ...quiet, statusRuns: [{ exitCode: 1, output: '' }] })).toBe(true);
  expect(fails({ ...quiet, headers: [GREEN, { atMs: 1000, lines: ['✖ Something is down.'] }] })).toBe(true);
  expect(fails({ ...quiet, notifications: [{ atMs: 0, verdict: 'down', text: '' }] })).toBe(true);
});
