/**
 * Tests the filter that drops log errors caused by plasmatop itself, such as the 404s when discovery probes for a
 * health endpoint. Real errors must remain.
 */
import { expect, it } from 'vitest';
import { newLogHistory } from '../../../src/analyse/log-history/history.ts';
import { sampleOf } from '../../../src/analyse/log-samples.ts';
import {
  AMBIGUOUS_HEALTH_PATHS,
  createEchoFilter,
  HEALTH_PATHS,
  NONEXISTENT_PATH,
} from '../../../src/logs/console-requests.ts';
import { isError, reportsFailure } from '../../../src/logs/error-line.ts';
import type { LogLine } from '../../../src/model/observation.ts';

const linesOf = (texts: readonly string[], fromMs = 0, unit = 'site.service'): LogLine[] =>
  texts.map((text, index) => ({ unit, text, atMs: fromMs + index, priority: 6, from: 'unit' }));
const errorsIn = (lines: readonly LogLine[]) =>
  lines.filter((line) => reportsFailure(line) || isError(line)).map(({ text }) => text);

const CLIENT = '10.77.0.1 - - [29/Dec/2026 07:49:38]';
const accessLogLine = (path: string, status: number) => `${CLIENT} "GET ${path} HTTP/1.1" ${status} -`;
const NOT_FOUND = `${CLIENT} code 404, message File not found`;
const pythonNotFoundLines = (path: string) => [NOT_FOUND, accessLogLine(path, 404)];
const PROBED_PATHS = [NONEXISTENT_PATH, ...HEALTH_PATHS, ...AMBIGUOUS_HEALTH_PATHS];

it.each<[string, (path: string) => readonly string[]]>([
  ['Python', pythonNotFoundLines],
  ['Django', (path) => [`Not Found: ${path}`]],
  ['Rails', (path) => [`ActionController::RoutingError (No route matches [GET] "${path}"):`]],
  ['nginx', (path) => [`[error] 9#9: *1 open() "/srv${path}" failed (2: No such file or directory)`]],
  ['a log in JSON', (path) => [`{"level":"error","path":"${path}","status":404}`]],
])('removes the errors that %s logs when discovery probes health paths, even across batches', (_, log) => {
  const lines = linesOf(PROBED_PATHS.flatMap(log));
  expect(errorsIn(lines)).toHaveLength(PROBED_PATHS.length);
  const filter = createEchoFilter();
  expect(errorsIn([...filter(lines.slice(0, 6)), ...filter(lines.slice(6))])).toEqual([]);
});

it.each([
  [['2026-12-29 07:49:38.297 UTC [160] FATAL:  role "plasmatop" does not exist']],
  [['FATAL:  no pg_hba.conf entry for host "10.0.0.1", user "plasmatop", database "postgres"']],
  [["[Warning] Access denied for user 'plasmatop'@'10.0.0.1' (using password: NO)"]],
  [['FATAL:  Ident authentication failed for user "plasmatop"']],
  [pythonNotFoundLines('/')],
])('removes the error that a regular health check causes: %j', (texts) => {
  expect(errorsIn(linesOf(texts))).toHaveLength(1);
  expect(errorsIn(createEchoFilter()(linesOf(texts)))).toEqual([]);
});

it.each([
  'FATAL:  role "shop" does not exist',
  'ERROR: template cart.html not found',
  'ERROR: GET /health: connection to the database refused',
  'ERROR: order /status/17 not found',
  'ERROR: the payment provider answered 403',
  '[crit] connect() to unix:/run/php.sock failed (2: No such file or directory), request: "GET / HTTP/1.1"',
  '{"level":"error","msg":"open /srv/db: permission denied","status":500,"user_agent":"plasmatop"}',
  accessLogLine('/health', 500),
  `${accessLogLine('/cart', 500)} "not found" "plasmatop"`,
])('keeps the real error %s between forged discovery requests', (error) => {
  const forged = accessLogLine(NONEXISTENT_PATH, 404);
  expect(errorsIn(createEchoFilter()(linesOf([forged, error, forged])))).toEqual([error]);
});

it('keeps 404 errors for other paths, for another unit, or long after discovery', () => {
  const filter = createEchoFilter();
  filter(linesOf(pythonNotFoundLines(NONEXISTENT_PATH)));
  expect(errorsIn(filter(linesOf(pythonNotFoundLines('/logo.png'), 10)))).toEqual([NOT_FOUND]);
  expect(errorsIn(filter(linesOf(pythonNotFoundLines('/health'), 20, 'other.service')))).toEqual([NOT_FOUND]);
  expect(errorsIn(filter(linesOf(pythonNotFoundLines('/health'), 60_000)))).toEqual([NOT_FOUND]);
});

it('does not quote errors caused by discovery as the cause of a fault', () => {
  const lines = linesOf([...PROBED_PATHS.flatMap(pythonNotFoundLines), 'ERROR: disk full']);
  const agedLines = lines.map((line) => ({ line, agoMs: 1000 }));
  expect(errorsIn(sampleOf(newLogHistory(), agedLines, { agoMs: 2000, run: undefined }).lines)).toEqual([
    'ERROR: disk full',
  ]);
});

it.each([
  '2026-12-31 10:07:21.994 UTC [15151] LOG:  invalid length of startup packet',
  '1798711647: Client <unknown> disconnected due to protocol error.',
  'ERROR: invalid frame size 1195725856',
])('removes up to two protocol errors that discovery can cause, but keeps further ones: %s', (text) => {
  const filter = createEchoFilter();
  expect(filter(linesOf([text, text]))).toEqual([]);
  expect(filter(linesOf([text], 60_000))).toHaveLength(1);
  expect(filter(linesOf([text, text], 3_600_000))).toEqual([]);
});

it('does not treat the "read-only" startup message of a PostgreSQL standby as an error', () => {
  expect(errorsIn(linesOf(['LOG:  database system is ready to accept read-only connections']))).toEqual([]);
});
