/**
 * Tests the scoring of `npm run faults -- --healthy`, a benchmark that watches a healthy cluster. The run fails on a
 * false alarm, or if the logs have more errors than in a baseline period without a console.
 */

import { expect, test } from 'vitest';
import {
  failsHealthy,
  healthyText,
  isErrorLine,
  type LogLine,
  scoreHealthy,
  type Watched,
} from '../../../bench/faults/healthy-score.ts';

const HEALTHY_HEADER = { atMs: 0, lines: ['● All 5 services on 3 nodes are healthy.'] };

const logLine = (text: string, overrides: Partial<LogLine> = {}): LogLine => ({
  node: 'node01',
  source: 'journal of patroni',
  text,
  ...overrides,
});

const connectionResets = (count: number, overrides: Partial<LogLine> = {}): readonly LogLine[] =>
  Array.from({ length: count }, (_, index) =>
    logLine(`07:50:${index} [${count}] Connection reset by peer`, overrides),
  );

/** Builds a trial that logs these lines in 10 minutes with a console, and `baseline` in 1 minute without one. */
const trialWith = (logged: readonly LogLine[], baseline: readonly LogLine[] = []): Watched => ({
  cluster: 'shop',
  openedAtMs: 0,
  attempts: [],
  headers: [HEALTHY_HEADER],
  notifications: [],
  statusRuns: [{ exitCode: 0, output: '' }],
  logged: { forMs: 600_000, lines: logged },
  baseline: { forMs: 60_000, lines: baseline },
});

const failsRun = (trial: Watched): boolean => failsHealthy(scoreHealthy(trial));

test.each([
  ['FATAL:  role "plasmatop" does not exist', true],
  ['LOG:  invalid length of startup packet', true],
  ['ConnectionResetError: [Errno 104]', true],
  ['10.77.0.1 - - [29/Dec/2026:07:50:14 +0000] "GET /healthz HTTP/1.1" 404 153 "-" "-"', true],
  ['10.77.0.1 - - [29/Dec/2026:07:50:14 +0000] "GET / HTTP/1.1" 200 404 "-" "-"', false],
  ['10.77.0.1:4040 [29/Dec/2026:07:50:14.1] web web/node01 0/0/0/1/1 404 290 - - ---- "GET /x"', true],
  ['INFO: no action. I am (node01), a secondary, and following a leader (node03)', false],
  ['ops : PWD=/home/ops ; USER=root ; COMMAND=/usr/bin/systemctl reset-failed', false],
])('the benchmark classifies a log line by its text ("%s" is an error: %s)', (text, isError) => {
  expect(isErrorLine(logLine(text, { priority: 6 }))).toBe(isError);
});

test('the benchmark counts any log line with the priority err as an error', () => {
  expect([3, 4].map((priority) => isErrorLine(logLine('no luck', { priority })))).toEqual([true, false]);
});

test('one logged error fails the benchmark, unless the same log also has that error while plasmatop is not running', () => {
  const trial = trialWith(connectionResets(1));
  expect(failsRun(trial)).toBe(true);
  expect(healthyText(scoreHealthy(trial), trial)).toMatch(/ADDED ERROR.*node01.*Connection reset by peer/u);
  expect(failsRun(trialWith(connectionResets(1), connectionResets(2, { node: 'node02' })))).toBe(false);
  expect(
    failsRun(trialWith(connectionResets(1), connectionResets(2, { source: '/var/log/nginx/error.log' }))),
  ).toBe(true);
});

test('an error that is also logged without plasmatop fails the benchmark only if it becomes much more frequent', () => {
  expect([20, 100].map((count) => failsRun(trialWith(connectionResets(count), connectionResets(2))))).toEqual(
    [false, true],
  );
});

test('the benchmark fails if an access log shows HTTP 401 for plasmatop or HTTP 499 for a visitor, but not HTTP 401 for a visitor', () => {
  const request = (client: string, status: number) =>
    logLine(`${client} - - "POST /login HTTP/1.1" ${status} 116`);
  const requests = [request('198.51.100.7', 401), request('198.51.100.7', 499), request('10.77.0.1', 401)];
  expect(requests.map((requestLine) => failsRun(trialWith([requestLine])))).toEqual([false, true, true]);
});

test('the benchmark tolerates two connection resets in the log of slurmdbd, but not three, and none in another log', () => {
  const reset = logLine(
    'error: _conn_readable: persistent connection for fd 12 experienced error[104]: Connection reset by peer',
    { source: '/var/log/slurm/slurmdbd.log' },
  );
  expect(failsRun(trialWith([reset, reset]))).toBe(false);
  expect(failsRun(trialWith([reset, reset, reset]))).toBe(true);
  expect(failsRun(trialWith([{ ...reset, source: '/var/log/slurm/slurmctld.log' }]))).toBe(true);
});

test("the benchmark tolerates RabbitMQ's report about a closing channel, but no report about another supervisor", () => {
  const report = (supervisor: string, pid: number) =>
    [`supervisor: {<0.${pid}.0>,${supervisor}}`, 'errorContext: shutdown_error'].map((text) =>
      logLine(`2027-01-04 12:40:57.316042+00:00 [error] <0.${pid}.0>     ${text}`),
    );
  const race = report('rabbit_channel_sup_sup', 1321);
  expect(failsRun(trialWith(race))).toBe(false);
  expect(failsRun(trialWith([...race, ...report('rabbit_connection_sup', 1322)]))).toBe(true);
});

test('the benchmark of a healthy cluster fails if "plasmatop status", the header or an alert reports a problem', () => {
  const cleanTrial = trialWith([logLine('checkpoint complete')]);
  expect(failsRun(cleanTrial)).toBe(false);
  expect(failsRun({ ...cleanTrial, statusRuns: [{ exitCode: 1, output: '' }] })).toBe(true);
  expect(
    failsRun({ ...cleanTrial, headers: [HEALTHY_HEADER, { atMs: 1000, lines: ['✖ Something is down.'] }] }),
  ).toBe(true);
  expect(failsRun({ ...cleanTrial, notifications: [{ atMs: 0, verdict: 'down', text: '' }] })).toBe(true);
});
