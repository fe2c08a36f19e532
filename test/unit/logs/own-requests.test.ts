import { expect, it } from 'vitest';
import {
  AMBIGUOUS_HEALTH_PATHS,
  createEchoFilter,
  HEALTH_PATHS,
  NONEXISTENT_PATH,
} from '../../../src/logs/console-requests.ts';
import { isError, reportsFailure } from '../../../src/logs/error-line.ts';
import { sampleOf } from '../../../src/logs/new-lines.ts';
import type { LogLine } from '../../../src/model/observation.ts';

const linesOf = (texts: readonly string[], fromMs = 0, unit = 'site.service'): LogLine[] =>
  texts.map((text, at) => ({ unit, text, atMs: fromMs + at, priority: 6, from: 'unit' }));
const errorsIn = (lines: readonly LogLine[]) =>
  lines.filter((line) => reportsFailure(line) || isError(line)).map(({ text }) => text);

const CLIENT = '10.77.0.1 - - [29/Dec/2026 07:49:38]';
const access = (path: string, status: number) => `${CLIENT} "GET ${path} HTTP/1.1" ${status} -`;
const NOT_FOUND = `${CLIENT} code 404, message File not found`;
const python = (path: string) => [NOT_FOUND, access(path, 404)];
const PATHS = [NONEXISTENT_PATH, ...HEALTH_PATHS, ...AMBIGUOUS_HEALTH_PATHS];

it.each<[string, (path: string) => readonly string[]]>([
  ['Python', python],
  ['Django', (path) => [`Not Found: ${path}`]],
  ['Rails', (path) => [`ActionController::RoutingError (No route matches [GET] "${path}"):`]],
  ['nginx', (path) => [`[error] 9#9: *1 open() "/srv${path}" failed (2: No such file or directory)`]],
  ['a log in JSON', (path) => [`{"level":"error","path":"${path}","status":404}`]],
])('removes the errors that %s logs for a search, also across batches', (_, log) => {
  const lines = linesOf(PATHS.flatMap(log));
  expect(errorsIn(lines)).toHaveLength(PATHS.length);
  const filter = createEchoFilter();
  expect(errorsIn([...filter(lines.slice(0, 6)), ...filter(lines.slice(6))])).toEqual([]);
});

it.each([
  [['2026-12-29 07:49:38.297 UTC [160] FATAL:  role "plasmatop" does not exist']],
  [['FATAL:  no pg_hba.conf entry for host "10.0.0.1", user "plasmatop", database "postgres"']],
  [["[Warning] Access denied for user 'plasmatop'@'10.0.0.1' (using password: NO)"]],
  [['FATAL:  Ident authentication failed for user "plasmatop"']],
  [python('/')],
])('removes %j without a search', (texts) => {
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
  access('/health', 500),
  `${access('/cart', 500)} "not found" "plasmatop"`,
])('keeps %s while a client imitates the search around it', (error) => {
  const forged = access(NONEXISTENT_PATH, 404);
  expect(errorsIn(createEchoFilter()(linesOf([forged, error, forged])))).toEqual([error]);
});

it('keeps the same errors if they are of other paths, another unit or another time', () => {
  const filter = createEchoFilter();
  filter(linesOf(python(NONEXISTENT_PATH)));
  expect(errorsIn(filter(linesOf(python('/logo.png'), 10)))).toEqual([NOT_FOUND]);
  expect(errorsIn(filter(linesOf(python('/health'), 20, 'other.service')))).toEqual([NOT_FOUND]);
  expect(errorsIn(filter(linesOf(python('/health'), 60_000)))).toEqual([NOT_FOUND]);
});

it('does not quote a search as the cause of a fault', () => {
  const lines = linesOf([...PATHS.flatMap(python), 'ERROR: disk full']);
  const read = lines.map((line) => ({ line, agoMs: 1000 }));
  expect(errorsIn(sampleOf(read, { agoMs: 2000, run: undefined }).lines)).toEqual(['ERROR: disk full']);
});

it.each([
  '2026-12-31 10:07:21.994 UTC [15151] LOG:  invalid length of startup packet',
  '1798711647: Client <unknown> disconnected due to protocol error.',
  'ERROR: invalid frame size 1195725856',
])('removes the two complaints that discovery can cause, but not those about a real client: %s', (text) => {
  const filter = createEchoFilter();
  expect(filter(linesOf([text, text]))).toEqual([]);
  expect(filter(linesOf([text], 60_000))).toHaveLength(1);
  expect(filter(linesOf([text, text], 3_600_000))).toEqual([]);
});

it('does not take the start of a standby for an error', () => {
  expect(errorsIn(linesOf(['LOG:  database system is ready to accept read-only connections']))).toEqual([]);
});
