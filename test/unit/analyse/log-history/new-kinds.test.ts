/** Tests which log lines count as new. */

import { expect, it } from 'vitest';
import { addMeasurement, newNodeAnalysis } from '../../../../src/analyse/analyse.ts';
import type { Measurement } from '../../../../src/model/measurement-schema.ts';
import type { LogLine } from '../../../../src/model/observation.ts';

const NOW_MS = 1_800_000_000_000;
const MINUTE_MS = 60_000;
const UNIT = 'worker.service';

const line = (agoMinutes: number, text: string, fields: Partial<LogLine> = {}): LogLine => ({
  unit: UNIT,
  atMs: NOW_MS - agoMinutes * MINUTE_MS,
  priority: 6,
  from: 'unit',
  text,
  ...fields,
});

const summary = (lines: readonly LogLine[], pastMinutes = 600): Measurement => ({
  kind: 'journal-summary',
  untilMs: NOW_MS,
  pastFromMs: NOW_MS - pastMinutes * MINUTE_MS,
  episodes: lines.map((one) => ({ line: one, count: 1, lastMs: one.atMs })),
});

const feed = (lines: readonly LogLine[]): Measurement => ({ kind: 'journal-lines', lines, logs: new Map() });

const logErrorsAfter = (...measurements: readonly Measurement[]) => {
  const analysis = newNodeAnalysis();
  const context = { focus: undefined, snapshot: undefined };
  for (const measurement of measurements) addMeasurement(analysis, measurement, context);
  return addMeasurement(analysis, { kind: 'logs-read', atMs: NOW_MS, skewMs: 0 }, context).logErrors;
};

const textsAfter = (...measurements: readonly Measurement[]): readonly string[] =>
  (logErrorsAfter(...measurements)?.newLines ?? []).map(({ text }) => text);

const USUAL = line(600, 'Job 17 is done');

it('lists an ordinary line that was never logged before, but not one that differs only in its numbers', () => {
  expect(textsAfter(summary([USUAL, line(2, 'Job 18 is done'), line(1, 'Worker suspended')]))).toEqual([
    'Worker suspended',
  ]);
});

it('takes lines that differ only in an id in base64 for one kind, but not those that differ in a path', () => {
  const login = (agoMinutes: number, id: string) => line(agoMinutes, `Login: user=<alice>, session=<${id}>`);
  const missing = (agoMinutes: number, path: string) => line(agoMinutes, `missing: file=${path}`);
  const usual = [login(600, 'CoGrNEZkSqUKTQAB'), missing(600, '/srv/Archive/Letters')];
  const later = [login(2, 'vLaUL/ZkGq+KTQAB'), missing(1, '/srv/Archive/Invoices')];
  expect(textsAfter(summary([...usual, ...later]))).toEqual(['missing: file=/srv/Archive/Invoices']);
});

it('calls no line new while the log before it is unknown', () => {
  const suspended = line(1, 'Worker suspended');
  expect(textsAfter(feed([suspended]))).toEqual([]);
  expect(textsAfter(feed([suspended]), summary([USUAL, suspended]))).toEqual(['Worker suspended']);
});

it('counts a line once although both the feed and the summary have it', () => {
  const lines = [line(2, 'Worker suspended'), line(2, 'Worker suspended'), line(1, 'Worker suspended')];
  expect(logErrorsAfter(feed(lines), summary([USUAL, ...lines]))?.newLines).toMatchObject([{ count: 3 }]);
});

it('lists an error again at its second episode, but takes it for routine at the third', () => {
  const errors = [300, 200, 1].map((agoMinutes) => line(agoMinutes, 'ERROR: the disk is full'));
  expect(textsAfter(summary([USUAL, ...errors.slice(1)]))).toEqual(['the disk is full']);
  expect(textsAfter(summary([USUAL, ...errors]))).toEqual([]);
});

it('leaves out the announcements of a start, but not its errors', () => {
  const started = line(1, 'Started worker.service.', { from: 'systemd' });
  expect(
    textsAfter(
      summary([USUAL, started, line(0.99, 'Welcome to the worker'), line(0.98, 'cannot open the queue')]),
    ),
  ).toEqual(['cannot open the queue']);
});

it('leaves out a line that differs from several usual ones only in a name', () => {
  const deliveryTo = (name: string, agoMinutes: number) =>
    line(agoMinutes, `the mail for ${name} was delivered`);
  expect(
    textsAfter(summary([deliveryTo('alice', 600), deliveryTo('bob', 600), deliveryTo('carol', 1)])),
  ).toEqual([]);
});

it('leaves out logins and requests, and masks the addresses of clients', () => {
  const lines = [
    line(3, 'Accepted publickey for ops', { unit: 'ssh.service' }),
    line(2, '"GET /new HTTP/1.1" 200 17'),
    line(1, 'slow reader, client: 203.0.113.9'),
  ];
  expect(textsAfter(summary([USUAL, ...lines]))).toEqual(['slow reader, client: <address>']);
});

it('keeps the errors of a burst of new lines, and the lines of a quiet unit beside it', () => {
  const chatter = [...'ghijklmnopqrstuvwxyz'].map((word, index) =>
    line(2 - index / 100, `${word}${word} happened`),
  );
  const quiet = line(1, 'Pool is paused', { unit: 'pool.service' });
  const texts = textsAfter(summary([USUAL, ...chatter, line(1.5, 'cannot continue'), quiet]));
  expect(texts).toHaveLength(7);
  expect(texts.slice(-2)).toEqual(['cannot continue', 'Pool is paused']);
});

it('notes the last call of sudo or job of a service, but not the start of a session', () => {
  const lines = [
    line(3, '', { unit: '(sudo)' }),
    line(1, 'Started session-7.scope.', { unit: 'session-7.scope', from: 'systemd' }),
  ];
  expect(logErrorsAfter(summary(lines))?.lastCommandMs).toBe(NOW_MS - 3 * MINUTE_MS);
});

it('no longer notes the starts of a job that runs every minute', () => {
  const start = (agoMinutes: number) => line(agoMinutes, 'Started a job', { from: 'systemd' });
  const starts = Array.from({ length: 12 }, (_, index) => summary([start(12 - index)]));
  expect(logErrorsAfter(...starts)?.lastCommandMs).toBe(NOW_MS - 5 * MINUTE_MS);
});

it('keeps an ordinary line in the list when it comes a second time, and takes it for routine at the third', () => {
  const lines = [14, 8, 1].map((agoMinutes) => line(agoMinutes, 'Worker suspended'));
  expect(logErrorsAfter(summary([USUAL, ...lines.slice(0, 2)]))?.newLines).toMatchObject([
    { atMs: lines[0]?.atMs, count: 2 },
  ]);
  expect(textsAfter(summary([USUAL, ...lines]))).toEqual([]);
});

it('keeps the line of a quiet unit, and an error of a talkative one, however much is logged afterwards', () => {
  const letters = [...'ghijklmnopqrstuvwxyz'];
  const chatterOf = (unit: string) =>
    letters.map((letter, index) => line(10 - index / 2, `${letter}${letter} happened`, { unit }));
  const deciding = [line(12, 'Pool is paused', { unit: 'pool.service' }), line(12, 'cannot continue')];
  const chatter = [UNIT, ...letters.map((letter) => `${letter}.service`)].flatMap(chatterOf);
  expect(
    textsAfter(summary([USUAL, ...deciding, ...chatter]))
      .slice(0, 2)
      .toSorted(),
  ).toEqual(['Pool is paused', 'cannot continue']);
});

it('lists the lines of services whose names only begin like those of logins', () => {
  const units = ['user-api.service', 'ssh-gateway.service', 'session-store.service'];
  const lines = units.map((unit) => line(1, 'Worker suspended', { unit }));
  expect(logErrorsAfter(summary([USUAL, ...lines]))?.newLines?.map(({ unit }) => unit)).toEqual(units);
});

it("never lists the arguments of a sudo command from a service's own log", () => {
  const call = line(1, 'deploy : PWD=/ ; USER=root ; COMMAND=/usr/sbin/rabbitmqctl add_user bob swordfish');
  expect(textsAfter(summary([USUAL]), feed([call]))).toEqual([]);
});

/** A line every two seconds, until `untilMinutes` ago. */
const everyTwoSeconds = (fromMinutes: number, untilMinutes: number, text: string): readonly LogLine[] =>
  Array.from({ length: (fromMinutes - untilMinutes) * 30 }, (_, index) =>
    line(fromMinutes - index / 30, text),
  );

const IGNORED = 'Info: Ignoring request from client 10.0.0.7';
const RESTART = line(2.01, 'Started worker.service.', { from: 'systemd' });

it('lists a new kind that keeps repeating at any level, even if it began with a restart', () => {
  const lines = [RESTART, line(2, 'Info: Ready'), ...everyTwoSeconds(2, 0, IGNORED)];
  expect(logErrorsAfter(summary([USUAL]), feed(lines))?.newLines).toMatchObject([
    { text: 'Ignoring request from client <address>', count: 60, priority: 6, isRepeating: true },
  ]);
});

it('takes the steady lines of a first run for its work', () => {
  expect(textsAfter(summary([]), feed([RESTART, ...everyTwoSeconds(2, 0, IGNORED)]))).toEqual([]);
});

it('does not call a slow line repeating only because the first minute of its log lacks it', () => {
  const slowLines = Array.from({ length: 9 }, (_, index) => line(9 - index, 'Closed 3 idle connections'));
  const { newLines = [] } = logErrorsAfter(summary([line(10, 'Ready')]), feed(slowLines)) ?? {};
  expect(newLines.map(({ text, isRepeating }) => [text, isRepeating])).toContainEqual([
    'Closed 3 idle connections',
    undefined,
  ]);
});

it('no longer calls a kind repeating once it has ended', () => {
  const { newLines } = logErrorsAfter(summary([USUAL]), feed(everyTwoSeconds(3, 2, IGNORED))) ?? {};
  expect(newLines?.map(({ isRepeating }) => isRepeating)).toEqual([undefined]);
});

it('counts a line once although the feed, a query and an excerpt have it', () => {
  const lines = everyTwoSeconds(0.5, 0, IGNORED);
  const query: Measurement = { kind: 'journal-history', log: UNIT, lines: lines.slice(0, 10) };
  const excerpt: Measurement = {
    kind: 'log-excerpts',
    atMs: NOW_MS,
    snapshot: { atMs: NOW_MS, uptimeMs: 0, wallMs: NOW_MS },
    excerpts: [{ unit: UNIT, journal: lines.slice(0, 12).map((one) => ({ line: one })), fileLines: [] }],
  };
  const readings = [summary([USUAL]), feed(lines.slice(0, 5)), query, excerpt, feed(lines.slice(5))];
  expect(logErrorsAfter(...readings)?.newLines).toMatchObject([{ count: 15 }]);
});

it('dates a routine error by its first episode, so that it is no first sign of a fault', () => {
  const errors = [300, 200, 0].map((agoMinutes) => line(agoMinutes, 'ERROR: the report is empty'));
  const live: Measurement = { kind: 'journal-lines', lines: errors.slice(2), logs: new Map([[UNIT, UNIT]]) };
  expect(logErrorsAfter(summary(errors.slice(0, 2)), live)?.patterns).toMatchObject([
    { firstMs: errors[0]?.atMs },
  ]);
});

it('goes on counting the lines of a file after an excerpt with a line from the future', () => {
  const file = '/var/log/worker.log';
  const reading = (lines: readonly LogLine[]): Measurement => ({
    kind: 'file-lines',
    log: file,
    lines: lines.map((one) => ({ ...one, file })),
    coverage: { fromMs: USUAL.atMs, unread: [] },
  });
  const fileLines = [USUAL, line(-60, 'Job 18 is done')].map((one) => ({ ...one, file }));
  const excerpt: Measurement = {
    kind: 'log-excerpts',
    atMs: NOW_MS,
    snapshot: { atMs: NOW_MS, uptimeMs: 0, wallMs: NOW_MS },
    excerpts: [{ unit: UNIT, journal: [], fileLines }],
  };
  expect(textsAfter(reading([USUAL]), excerpt, reading([line(1, 'Worker suspended')]))).toEqual([
    'Worker suspended',
  ]);
});

const MARKER_MISSING = 'Error on folder contracts: folder marker missing';
const SCAN = 'Scanned the folder contracts';

it.each([
  ['nothing follows it', [line(30, SCAN), line(2, MARKER_MISSING)], true],
  [
    'only a new line follows it',
    [line(30, SCAN), line(2, MARKER_MISSING), line(1, 'Entering state B')],
    true,
  ],
  ['a usual line follows it', [line(30, SCAN), line(2, MARKER_MISSING), line(1, SCAN)], false],
  ['a success follows it', [line(30, SCAN), line(2, MARKER_MISSING), line(1, 'Sync is done')], false],
  ['it has only just been logged', [line(30, SCAN), line(0.1, MARKER_MISSING)], false],
  ['it is long ago', [line(30, SCAN), line(11, MARKER_MISSING)], false],
  ['it has come before', [line(30, SCAN), line(20, MARKER_MISSING), line(2, MARKER_MISSING)], false],
  ['it names a connection', [line(30, SCAN), line(2, 'tcp:10.0.0.1:54576: error parsing stream')], false],
  ['it names a process', [line(30, SCAN), line(2, "Fail to open '/proc/2706/cmdline' error = (2)")], false],
  ['it was frequent and has ended', [line(30, SCAN), ...everyTwoSeconds(3, 2, MARKER_MISSING)], false],
  [
    'a success follows it at once',
    [line(30, SCAN), line(2, MARKER_MISSING), line(1.99, 'Sync is done')],
    false,
  ],
  [
    'a scanner has caused it',
    [
      line(30, SCAN),
      line(2, 'SSL_accept error from unknown[203.0.113.5]: -1'),
      line(1.999, 'warning: TLS library problem: error:0A000102'),
    ],
    false,
  ],
  ['it blames a peer', [line(30, SCAN), line(2, 'Error: connection refused')], false],
])('says whether an error is unanswered if %s', (_, lines, isUnanswered) => {
  const { newLines = [] } = logErrorsAfter(summary([]), feed(lines)) ?? {};
  expect(newLines.some(({ unansweredMs }) => unansweredMs !== undefined)).toBe(isUnanswered);
});
