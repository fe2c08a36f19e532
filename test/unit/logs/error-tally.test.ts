import { expect, test } from 'vitest';
import type { Span } from '../../../src/logs/episodes.ts';
import { countLines, type ErrorTally, repeatingErrors } from '../../../src/logs/error-tally.ts';

const MINUTE = 60;
const HOUR = 3600;
const NOW = 200_000;
const FULL = 'FATAL: sorry, too many clients already';

/** A line every `everyS`, from `fromS` to `toS` seconds ago. */
const logged = (text: string | ((at: number) => string), fromS: number, toS = 0, everyS = 1) =>
  Array.from({ length: Math.floor((fromS - toS) / everyS) + 1 }, (_, at) => ({
    atMs: (NOW - fromS + at * everyS) * 1000,
    text: typeof text === 'string' ? text : text(at),
  }));

/** A different word for each number. */
const wordOf = (at: number) => String(at).replaceAll(/\d/gu, (digit) => 'ghijklmnop'.charAt(Number(digit)));

const tallyOf = (
  lines: ReturnType<typeof logged>,
  knownS = 30 * HOUR,
  unread: readonly Span[] = [],
): ErrorTally => {
  const tally = {
    errorGroups: new Map(),
    ordinaryGroups: new Map(),
    past: { fromMs: (NOW - knownS) * 1000, unread },
  };
  for (const line of lines.toSorted((one, other) => one.atMs - other.atMs))
    countLines(tally, [{ unit: 'db.service', priority: 6, from: 'unit', ...line }]);
  return tally;
};
const errorsOf = (...given: Parameters<typeof tallyOf>) => repeatingErrors(tallyOf(...given), NOW * 1000);

test('quotes the first line of a new error, with its rate and its beginning', () => {
  expect(errorsOf(logged((at) => `[${at}] ${FULL}`, 10 * MINUTE, 0, 1.5))).toMatchObject([
    { text: `[0] ${FULL}`, isNew: true, perMinute: 40, sinceMs: (NOW - 10 * MINUTE) * 1000 },
  ]);
});

test.each([
  ['one that comes once a minute', logged(FULL, 5 * MINUTE, 30, MINUTE)],
  [
    'one that an outage of yesterday had, too',
    [...logged(FULL, 20 * HOUR, 19.5 * HOUR), ...logged(FULL, 30)],
  ],
  ['a rare one that has become steady', [...logged(FULL, 29 * HOUR, HOUR, HOUR), ...logged(FULL, MINUTE)]],
  [
    'one beside an old grumble',
    [...logged('cannot reach the collector', 30 * HOUR, 0, 30), ...logged(FULL, 30)],
  ],
  ['short bursts that keep coming', [120, 90, 60, 30].flatMap((agoS) => logged(FULL, agoS, agoS - 10))],
  [
    'a slow one of which two lines came days ago',
    [...logged(FULL, 29 * HOUR, 28 * HOUR, HOUR), ...logged(FULL, 6 * MINUTE, 0, MINUTE)],
  ],
  ['a message that begins like a placeholder', logged('msg="unknown column price"', 30)],
  ['work that is held up', logged('LOG: process 176 still waiting for AccessExclusiveLock', 30)],
  ['a server that hangs up', logged('ERROR query to db failed: connection reset by peer', 30)],
  ["a 503 in HAProxy's log", logged('web pages/<NOSRV> 0/-1/-1/-1/0 503 217 - - SC-- "GET / HTTP/1.1"', 30)],
  ['a 502 in an access log', logged('10.0.0.1 - - "GET / HTTP/1.1" 502 12', 30)],
])('hears %s', (_, lines) => {
  expect(errorsOf(lines)).toMatchObject([{ isNew: true }]);
});

test.each([
  ['a unit that has always grumbled', logged(FULL, 30 * HOUR, 0, 30)],
  [
    'a burst that comes every hour',
    [3, 2, 1, 0].flatMap((hours) => logged(FULL, hours * HOUR + 40, hours * HOUR)),
  ],
  ['the errors around one restart', logged(FULL, 8)],
  [
    'a few rare errors that come together by chance',
    [...logged(FULL, 600, 200, 100), ...logged(FULL, 15, 0, 3)],
  ],
  [
    'health checks that hang up',
    logged('ConnectionResetError: [Errno 104] Connection reset by peer', MINUTE),
  ],
  ['an error that has ended', logged(FULL, MINUTE, 20)],
  ['a field without a value', logged('action=pass, client_name=unknown, client_address=10.0.0.1', MINUTE)],
  ['a client without a name', logged('connect from unknown[10.0.0.1]', MINUTE)],
  ['an empty field', logged('{"level":"info","msg":"ok","error":""}', MINUTE)],
  ['housekeeping', logged('level=info msg="deleted 12 expired sessions"', MINUTE)],
  ['a count of no errors', logged('batch done: 0 errors, failed=0', MINUTE)],
  ['a client that asks for a missing page', logged('10.0.0.1 - - "GET /error HTTP/1.1" 404 12', MINUTE)],
])('is quiet about %s', (_, lines) => {
  expect(errorsOf(lines)).toEqual([]);
});

test('does not call an error new that is as old as the log', () => {
  expect(errorsOf(logged(FULL, HOUR), HOUR + 1)).toMatchObject([{ isNew: false }]);
});

test('does not take a time that was not read for a quiet one', () => {
  const lines = [...logged(FULL, HOUR + 20, HOUR), ...logged(FULL, 20)];
  const gap = { fromMs: (NOW - HOUR) * 1000, toMs: (NOW - 20) * 1000 };
  expect(errorsOf(lines, HOUR + 20, [gap])).toMatchObject([{ isNew: false }]);
  expect(errorsOf(lines, HOUR + 20)).toMatchObject([{ isNew: true }]);
});

test('hears errors of which no two are alike, in bounded memory', () => {
  const tally = tallyOf(logged((at) => `${wordOf(at)} failed`, 100, 0, 0.01));
  expect(repeatingErrors(tally, NOW * 1000)).toMatchObject([{ isNew: true, perMinute: 6000 }]);
  expect([...tally.errorGroups.values()].flatMap(({ bins }) => bins).length).toBeLessThan(200);
});

const CONNECT = 'ERROR the connection to the server of the shop has failed:';
const REVOKED = 'ERROR licence key was revoked';

test.each([
  [
    'begins with the same words',
    logged(`${CONNECT} refused`, 5 * MINUTE, MINUTE),
    `${CONNECT} wrong password`,
  ],
  ['came once a minute', logged(FULL, 10 * MINUTE, 2 * MINUTE, MINUTE), REVOKED],
  ['came in bursts', [310, 240, 170, 100].flatMap((agoS) => logged(FULL, agoS, agoS - 10)), REVOKED],
])('reports only the new error after one has ended that %s', (_, ended, text) => {
  expect(errorsOf([...ended, ...logged(text, MINUTE)]).map((error) => error.text)).toEqual([text]);
});

test('reports a slow error beside a new one while it is not overdue', () => {
  expect(errorsOf([...logged(FULL, 630, 30, MINUTE), ...logged(REVOKED, 20)])).toHaveLength(2);
});

test('reports new errors that alternate, although ended ones fill its memory', () => {
  const ended = Array.from({ length: 70 }, (_, at) =>
    logged(`${wordOf(at)} failed`, HOUR + at * 5, HOUR + at * 5 - 4),
  );
  const errors = errorsOf([...ended.flat(), ...logged((at) => (at % 2 === 0 ? FULL : REVOKED), 20)]);
  expect(errors.map(({ text }) => text)).toEqual([FULL, REVOKED]);
});

test.each([
  '{"level":50,"time":1700000000,"pid":7,"msg":"order was not saved"}',
  '[10:00:00 ERR] Order 7 was not saved',
  '2026-01-05 10:00:00 CET [7] FEHLER:  Schreiben ist nicht möglich',
  '2026/01/05 10:00:00 [E] order was not saved',
  'Jan 05, 2026 10:00:00 AM SEVERE order was not saved',
  'E0105 10:00:00.000000 7 store.go:12] order was not saved',
])('reads the level of %s', (text) => {
  expect(errorsOf(logged(text, MINUTE))).toMatchObject([{ isNew: true }]);
});

test.each([
  '{"level":30,"msg":"retried 3 failed uploads"}',
  '[error] 58#58: *4 open() "/srv/old.js" failed (2: No such file or directory), client: 192.0.2.7',
  '[error] 58#58: *9 limiting requests, excess: 5.210 by zone "each", client: 192.0.2.7',
  'INFO the report of ERROR rates was sent',
  '{"request":"GET /search?q=error HTTP/2.0","status":200}',
  "[7] shop@shop STATEMENT:  select * from mails where state = 'failed'",
])('does not take %s for an error', (text) => {
  expect(errorsOf(logged(text, MINUTE))).toEqual([]);
});

const SENT = logged('mail was sent', 10 * MINUTE, MINUTE);

test.each([
  [true, 'stopped as the errors began', SENT],
  [false, 'go on', logged('mail was sent', 10 * MINUTE)],
  [false, 'stopped long before', logged('mail was sent', HOUR, 50 * MINUTE)],
  [false, 'are rare', logged('mail was sent', 2 * HOUR, MINUTE, 10 * MINUTE)],
  [false, 'have a new wording', [...SENT, ...logged('delivered a message', MINUTE)]],
])('says %s of whether an error has replaced usual lines that %s', (hasReplacedUsual, _, usual) => {
  expect(errorsOf([...usual, ...logged(FULL, MINUTE)])).toMatchObject([{ text: FULL, hasReplacedUsual }]);
});

test('reports a new line that is no error only on request, and never a usual line or a request', () => {
  const tally = tallyOf([
    ...logged('mail was sent', 30 * HOUR, 0, 30),
    ...logged('10.0.0.1 - - "GET /new HTTP/1.1" 200 12', MINUTE),
    ...logged('serving from the fallback', MINUTE),
  ]);
  expect(repeatingErrors(tally, NOW * 1000)).toEqual([]);
  expect(repeatingErrors(tally, NOW * 1000, true)).toMatchObject([
    { text: 'serving from the fallback', isOrdinary: true },
  ]);
});
