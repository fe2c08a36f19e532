/**
 * Tests the detection of new, repeating errors in the log of a unit. The logs are synthetic, and times are in
 * seconds.
 */
import { expect, test } from 'vitest';
import type { Span } from '../../../../src/analyse/episodes.ts';
import { addJournalHistory, newLogHistory } from '../../../../src/analyse/log-history/history.ts';
import { lineBeforeSilence, repeatingErrors } from '../../../../src/analyse/log-history/repeating-errors.ts';
import { type WatchedLog, watchedLogsOf } from '../../../../src/analyse/log-history/watched-logs.ts';

const MINUTE = 60;
const HOUR = 3600;
const NOW_S = 200_000;
const TOO_MANY_CLIENTS = 'FATAL: sorry, too many clients already';

/** A line every `everyS`, from `fromS` to `toS` seconds ago. */
const repeatedLines = (text: string | ((index: number) => string), fromS: number, toS = 0, everyS = 1) =>
  Array.from({ length: Math.floor((fromS - toS) / everyS) + 1 }, (_, index) => ({
    atMs: (NOW_S - fromS + index * everyS) * 1000,
    text: typeof text === 'string' ? text : text(index),
  }));

/** A different word for each number. */
const wordOf = (index: number) =>
  String(index).replaceAll(/\d/gu, (digit) => 'ghijklmnop'.charAt(Number(digit)));

/** Counts the lines of a log that reaches back `historyS` seconds, except for the `unread` spans. */
const logOf = (
  lines: ReturnType<typeof repeatedLines>,
  historyS = 30 * HOUR,
  unread: readonly Span[] = [],
): WatchedLog => {
  const history = newLogHistory();
  addJournalHistory(history, {
    kind: 'journal-history',
    log: 'db.service',
    lines: lines
      .toSorted((one, other) => one.atMs - other.atMs)
      .map((line) => ({ unit: 'db.service', priority: 6, from: 'unit', ...line })),
    past: { fromMs: (NOW_S - historyS) * 1000, unread },
  });
  const [log] = watchedLogsOf(history);
  if (log === undefined) throw new Error('the log is not watched');
  return log;
};
const errorsOf = (...args: Parameters<typeof logOf>) => repeatingErrors(logOf(...args), NOW_S * 1000);

test('quotes the first line of a new error, with its rate and its beginning', () => {
  expect(
    errorsOf(repeatedLines((index) => `[${index}] ${TOO_MANY_CLIENTS}`, 10 * MINUTE, 0, 1.5)),
  ).toMatchObject([
    { text: `[0] ${TOO_MANY_CLIENTS}`, isNew: true, perMinute: 40, sinceMs: (NOW_S - 10 * MINUTE) * 1000 },
  ]);
});

test.each([
  ['an error that comes once a minute', repeatedLines(TOO_MANY_CLIENTS, 5 * MINUTE, 30, MINUTE)],
  [
    'an error that also occurred in an outage yesterday',
    [...repeatedLines(TOO_MANY_CLIENTS, 20 * HOUR, 19.5 * HOUR), ...repeatedLines(TOO_MANY_CLIENTS, 30)],
  ],
  [
    'a rare error that has become steady',
    [...repeatedLines(TOO_MANY_CLIENTS, 29 * HOUR, HOUR, HOUR), ...repeatedLines(TOO_MANY_CLIENTS, MINUTE)],
  ],
  [
    'an error alongside another, chronic error',
    [
      ...repeatedLines('cannot reach the collector', 30 * HOUR, 0, 30),
      ...repeatedLines(TOO_MANY_CLIENTS, 30),
    ],
  ],
  [
    'short bursts that keep coming',
    [120, 90, 60, 30].flatMap((agoS) => repeatedLines(TOO_MANY_CLIENTS, agoS, agoS - 10)),
  ],
  [
    'an infrequent error that also occurred twice a day ago',
    [
      ...repeatedLines(TOO_MANY_CLIENTS, 29 * HOUR, 28 * HOUR, HOUR),
      ...repeatedLines(TOO_MANY_CLIENTS, 6 * MINUTE, 0, MINUTE),
    ],
  ],
  ['a message that begins like a placeholder', repeatedLines('msg="unknown column price"', 30)],
  ['a lock wait', repeatedLines('LOG: process 176 still waiting for AccessExclusiveLock', 30)],
  ['a connection reset by a server', repeatedLines('ERROR query to db failed: connection reset by peer', 30)],
  [
    "a 503 in HAProxy's log",
    repeatedLines('web pages/<NOSRV> 0/-1/-1/-1/0 503 217 - - SC-- "GET / HTTP/1.1"', 30),
  ],
  ['a 502 in an access log', repeatedLines('10.0.0.1 - - "GET / HTTP/1.1" 502 12', 30)],
])('reports as a new error: %s', (_, lines) => {
  expect(errorsOf(lines)).toMatchObject([{ isNew: true }]);
});

test.each([
  ['a chronic error', repeatedLines(TOO_MANY_CLIENTS, 30 * HOUR, 0, 30)],
  [
    'a burst that comes every hour',
    [3, 2, 1, 0].flatMap((hours) => repeatedLines(TOO_MANY_CLIENTS, hours * HOUR + 40, hours * HOUR)),
  ],
  ['the errors around one restart, once they have ended', repeatedLines(TOO_MANY_CLIENTS, 14, 6)],
  [
    'the errors around a second restart',
    [...repeatedLines(TOO_MANY_CLIENTS, HOUR, HOUR - 8), ...repeatedLines(TOO_MANY_CLIENTS, 8)],
  ],
  [
    'a few rare errors that come together by chance',
    [...repeatedLines(TOO_MANY_CLIENTS, 600, 200, 100), ...repeatedLines(TOO_MANY_CLIENTS, 15, 0, 3)],
  ],
  [
    'connection resets by health checks',
    repeatedLines('ConnectionResetError: [Errno 104] Connection reset by peer', MINUTE),
  ],
  ['an error that has ended', repeatedLines(TOO_MANY_CLIENTS, MINUTE, 20)],
  [
    'a field without a value',
    repeatedLines('action=pass, client_name=unknown, client_address=10.0.0.1', MINUTE),
  ],
  ['a client without a name', repeatedLines('connect from unknown[10.0.0.1]', MINUTE)],
  ['an empty field', repeatedLines('{"level":"info","msg":"ok","error":""}', MINUTE)],
  ['housekeeping', repeatedLines('level=info msg="deleted 12 expired sessions"', MINUTE)],
  ['a count of no expired keys', repeatedLines('Done loading, keys loaded: 64, keys expired: 0.', MINUTE)],
  ['a count of no errors', repeatedLines('batch done: 0 errors, failed=0', MINUTE)],
  [
    'a client that asks for a missing page',
    repeatedLines('10.0.0.1 - - "GET /error HTTP/1.1" 404 12', MINUTE),
  ],
])('reports no repeating error for %s', (_, lines) => {
  expect(errorsOf(lines)).toEqual([]);
});

test('does not mark an error as new if it is as old as the log', () => {
  expect(errorsOf(repeatedLines(TOO_MANY_CLIENTS, HOUR), HOUR + 1)).toMatchObject([{ isNew: false }]);
});

test('marks an error as new if it returns after an hour, but not if the log of that hour was never read', () => {
  const lines = [...repeatedLines(TOO_MANY_CLIENTS, HOUR + 20, HOUR), ...repeatedLines(TOO_MANY_CLIENTS, 20)];
  const gap = { fromMs: (NOW_S - HOUR) * 1000, toMs: (NOW_S - 20) * 1000 };
  expect(errorsOf(lines, HOUR + 20, [gap])).toMatchObject([{ isNew: false }]);
  expect(errorsOf(lines, HOUR + 20)).toMatchObject([{ isNew: true }]);
});

test('detects a flood of distinct errors with bounded memory', () => {
  const log = logOf(repeatedLines((index) => `${wordOf(index)} failed`, 100, 0, 0.01));
  expect(repeatingErrors(log, NOW_S * 1000)).toMatchObject([{ isNew: true, perMinute: 6000 }]);
  expect(log.series.flatMap(({ bins }) => bins).length).toBeLessThanOrEqual(400);
});

const CONNECT_ERROR = 'ERROR the connection to the server of the shop has failed:';
const LICENCE_ERROR = 'ERROR licence key was revoked';

test.each([
  [
    'begins with the same words',
    repeatedLines(`${CONNECT_ERROR} refused`, 5 * MINUTE, MINUTE),
    `${CONNECT_ERROR} wrong password`,
  ],
  ['came once a minute', repeatedLines(TOO_MANY_CLIENTS, 10 * MINUTE, 2 * MINUTE, MINUTE), LICENCE_ERROR],
  [
    'came in bursts',
    [310, 240, 170, 100].flatMap((agoS) => repeatedLines(TOO_MANY_CLIENTS, agoS, agoS - 10)),
    LICENCE_ERROR,
  ],
])(
  'when one repeating error stops and another begins, reports only the second, even if the first %s',
  (_, endedLines, text) => {
    expect(errorsOf([...endedLines, ...repeatedLines(text, MINUTE)]).map((error) => error.text)).toEqual([
      text,
    ]);
  },
);

test('keeps reporting an infrequent error alongside a new error until its next line is overdue', () => {
  expect(
    errorsOf([...repeatedLines(TOO_MANY_CLIENTS, 630, 30, MINUTE), ...repeatedLines(LICENCE_ERROR, 20)]),
  ).toHaveLength(2);
});

test('reports two alternating new errors even if the log is full of ended errors', () => {
  const endedLines = Array.from({ length: 450 }, (_, index) =>
    repeatedLines(`${wordOf(index)} failed`, HOUR + index * 5, HOUR + index * 5 - 4),
  );
  const errors = errorsOf([
    ...endedLines.flat(),
    ...repeatedLines((index) => (index % 2 === 0 ? TOO_MANY_CLIENTS : LICENCE_ERROR), 20),
  ]);
  expect(errors.map(({ text }) => text)).toEqual([TOO_MANY_CLIENTS, LICENCE_ERROR]);
});

test.each([
  '{"level":50,"time":1700000000,"pid":7,"msg":"order was not saved"}',
  '[10:00:00 ERR] Order 7 was not saved',
  '2026-01-05 10:00:00 CET [7] FEHLER:  Schreiben ist nicht möglich',
  '2026/01/05 10:00:00 [E] order was not saved',
  'Jan 05, 2026 10:00:00 AM SEVERE order was not saved',
  'E0105 10:00:00.000000 7 store.go:12] order was not saved',
])('recognises the error level of %s', (text) => {
  expect(errorsOf(repeatedLines(text, MINUTE))).toMatchObject([{ isNew: true }]);
});

test.each([
  '{"level":30,"msg":"retried 3 failed uploads"}',
  '[error] 58#58: *4 open() "/srv/old.js" failed (2: No such file or directory), client: 192.0.2.7',
  '[error] 58#58: *9 limiting requests, excess: 5.210 by zone "each", client: 192.0.2.7',
  'INFO the report of ERROR rates was sent',
  '{"request":"GET /search?q=error HTTP/2.0","status":200}',
  "[7] shop@shop STATEMENT:  select * from mails where state = 'failed'",
])('does not take %s for an error', (text) => {
  expect(errorsOf(repeatedLines(text, MINUTE))).toEqual([]);
});

test('repeatingErrors leaves out a new line that is no error, and routine and access log lines', () => {
  const log = logOf([
    ...repeatedLines('mail was sent', 30 * HOUR, 0, 30),
    ...repeatedLines('10.0.0.1 - - "GET /new HTTP/1.1" 200 12', MINUTE),
    ...repeatedLines('serving from the fallback', MINUTE),
  ]);
  expect(repeatingErrors(log, NOW_S * 1000)).toEqual([]);
});

test('an error that was never logged before is reported after three seconds', () => {
  expect(errorsOf(repeatedLines(TOO_MANY_CLIENTS, 2))).toEqual([]);
  expect(errorsOf(repeatedLines(TOO_MANY_CLIENTS, 3))).toMatchObject([{ isNew: true }]);
});

test.each([
  ['has stopped', repeatedLines('job done', 5 * MINUTE, 30), 'job done'],
  ['goes on', repeatedLines('job done', 5 * MINUTE), undefined],
  ['was a short batch', repeatedLines('job done', 40, 30), undefined],
  [
    'has paused before',
    [...repeatedLines('job done', 600, 400), ...repeatedLines('job done', 300, 30)],
    undefined,
  ],
  [
    'has other words now',
    [...repeatedLines('job done', 300, 30), ...repeatedLines('finished', 29)],
    undefined,
  ],
])('the last line is quoted only after a steady flow has stopped: the flow %s', (_, lines, text) => {
  expect(lineBeforeSilence(logOf(lines), NOW_S * 1000)?.text).toBe(text);
});

test('an old error with ever new endings does not seem new when the history is full', () => {
  const lines = repeatedLines((index) => `${CONNECT_ERROR} ${wordOf(index)}`, 20 * MINUTE);
  expect(errorsOf(lines, 20 * MINUTE)).toMatchObject([{ isNew: false, sinceMs: lines[0]?.atMs }]);
});

test.each([
  ['ticket for alice@EUROPE', false],
  ['joined the realm EUROPE', false],
  ['ticket for alice@ECOMM', false],
  ['read: ECONNRESET', true],
  ['getaddrinfo EAI_AGAIN db', true],
])('takes only the name of a real errno for an error: %s', (text, isError) => {
  expect(errorsOf(repeatedLines(text, MINUTE))).toHaveLength(Number(isError));
});

const PREAUTH = 'preauth missing, asking again: alice';
const tickets = (toS = 0) => repeatedLines('ticket for alice', HOUR, toS, 0.5);

test('a kind that has always been there beside the work of its unit is no error', () => {
  const log = logOf([...repeatedLines(PREAUTH, HOUR), ...tickets()], HOUR);
  expect(repeatingErrors(log, NOW_S * 1000)).toEqual([]);
  expect(log.series.map(({ isError }) => isError)).toEqual([false, false]);
});

test.each([
  ['has no work beside it', repeatedLines(PREAUTH, HOUR)],
  ['has outlasted the work', [...repeatedLines(PREAUTH, HOUR), ...tickets(5 * MINUTE)]],
  ['has begun later', [...repeatedLines(PREAUTH, 10 * MINUTE), ...tickets()]],
  ['has the level of an error', [...repeatedLines(`ERROR ${PREAUTH}`, HOUR), ...tickets()]],
  ['blames a peer', [...repeatedLines('replica: connection refused', HOUR), ...tickets()]],
  ['says that work has failed, and none succeeds', [...repeatedLines('signing failed', HOUR), ...tickets()]],
])('a kind remains an error if it %s', (_, lines) => {
  expect(errorsOf(lines, HOUR)).toHaveLength(1);
});
