/**
 * Tests what the usual lines of a log say about new failures. The lines come regularly or at random, and times are in
 * seconds since the event.
 */
import { describe, expect, test } from 'vitest';
import { addEvents, type Bin, type Span } from '../../../src/analyse/episodes.ts';
import { lostSuccessOf, mayHaveLostSuccess } from '../../../src/analyse/lost-success.ts';
import { reportsFailure } from '../../../src/logs/error-line.ts';
import { templateOf } from '../../../src/logs/line-kind.ts';
import type { LogLine } from '../../../src/model/observation.ts';
import { falseAlarmOf } from '../../helpers/random-logs.ts';

const MINUTE = 60;
const HOUR = 3600;
const EVENT_MS = 1_800_000_000_000;
const msOf = (seconds: number): number => EVENT_MS + Math.round(seconds * 1000);

/** Lines of Dovecot 2.3 and FreeRADIUS 3.2. */
const CONNECT = 'lmtp(45): Connect from 10.77.0.11';
const SAVED = 'lmtp(alice)<45><mIknMcwfPGstAAAANKcwsw>: msgid=unspecified: saved mail to INBOX';
const NOT_SAVED =
  'lmtp(alice)<639><M/tNNY6lOGt/AgAANKcwsw>: msgid=unspecified: save failed to INBOX: Quota exceeded (mailbox for user is full)';
const login = (user: string): string =>
  `Auth: (0) Login OK: [${user}] (from client store port 49 cli 10.77.0.1)`;
const WRONG_PASSWORD =
  'imap-login: Disconnected: Connection closed (auth failed, 1 attempts in 5 secs): user=<alice>, method=PLAIN, rip=10.77.0.1';
const USERS = ['alice', 'bob', 'carol', 'dave', 'erin', 'frank', 'grace', 'heidi'];

const SENT = 'INFO invoice 17 was sent';
const NOT_SENT = 'ERROR invoice 17 was not sent: permission denied';

const lineAt = (text: string, seconds: number): LogLine => ({
  unit: 'worker.service',
  from: 'unit',
  priority: 6,
  invocation: 'first',
  text,
  atMs: msOf(seconds),
});

const regular = (text: string, fromS: number, toS: number, everyS: number): LogLine[] =>
  Array.from({ length: Math.ceil((toS - fromS) / everyS) }, (_, index) =>
    lineAt(text, fromS + index * everyS),
  );

/** Returns a function for lines that come at random, as a Poisson process. The generator is Park and Miller's. */
const randomLines = (seed: number) => {
  let state = seed * 7919;
  return (text: string, fromS: number, toS: number, everyS: number): LogLine[] => {
    const lines: LogLine[] = [];
    for (let seconds = fromS; ;) {
      state = (state * 48_271) % 2_147_483_647;
      seconds -= everyS * Math.log(state / 2_147_483_647);
      if (seconds >= toS) return lines;
      lines.push(lineAt(text, seconds));
    }
  };
};

const kindsAt = (nowS: number, lines: readonly LogLine[]) => {
  const logged = lines
    .filter(({ atMs }) => atMs <= msOf(nowS))
    .toSorted((one, other) => one.atMs - other.atMs);
  return [...Map.groupBy(logged, ({ text }) => templateOf(text)).values()].flatMap((ofKind) => {
    const bins: Bin[] = [];
    for (const { atMs } of ofKind) addEvents(bins, atMs);
    const line = ofKind.at(-1);
    return line ? { bins, line, isError: reportsFailure(line) } : [];
  });
};

const resultAt = (nowS: number, lines: readonly LogLine[], unread: readonly Span[] = []) =>
  lostSuccessOf(
    kindsAt(nowS, lines),
    { fromMs: Math.min(...lines.map(({ atMs }) => atMs)), unread },
    msOf(nowS),
  );

const statesAt = (timesS: readonly number[], lines: readonly LogLine[]) =>
  timesS.map((seconds) => resultAt(seconds, lines)?.state);

const SEEDS = Array.from({ length: 10 }, (_, index) => index + 1);

describe('a worker that fails nine of ten jobs, after a short healthy past', () => {
  const failing = (untilS: number) => [
    ...regular(SENT, -25, 0, 0.3),
    ...regular(SENT, 2.7, untilS, 3),
    ...regular(NOT_SENT, 0, untilS, 1 / 3),
  ];

  test('has lost its work, with the usual line and both rates as evidence', () => {
    expect(resultAt(30, failing(HOUR))).toMatchObject({
      state: 'failing',
      sinceMs: msOf(0),
      usual: { label: 'invoice … was sent', perMinute: 200, perMinuteNow: 20, isLost: true },
      failure: { text: NOT_SENT, perMinute: 200 },
    });
  });

  test('raises no alarm in its first seconds, and keeps it as long as the fault lasts', () => {
    expect(statesAt([10, 5 * MINUTE, 20 * MINUTE], failing(20 * MINUTE))).toEqual([
      undefined,
      'failing',
      'failing',
    ]);
  });

  test('is well again five seconds after the repair', () => {
    const lines = [...failing(5 * MINUTE), ...regular(SENT, 5 * MINUTE, 10 * MINUTE, 0.3)];
    expect(statesAt([305, 330, 400, 600], lines)).not.toContain('failing');
  });

  test('is well again if the errors go on after the repair', () => {
    const lines = [...failing(10 * MINUTE), ...regular(SENT, 5 * MINUTE, 10 * MINUTE, 0.3)];
    expect(statesAt([315, 400, 600], lines)).not.toContain('failing');
  });

  test('is seen to fail a second time', () => {
    const lines = [...failing(60), ...regular(SENT, 60, 200, 0.3), ...regular(NOT_SENT, 200, 400, 0.3)];
    expect(statesAt([230, 300, 400], lines)).toEqual(['failing', 'failing', 'failing']);
  });
});

test.each(SEEDS)('half of the jobs fail, which is a fault, but no total loss (seed %i)', (seed) => {
  const random = randomLines(seed);
  const lines = [...random(SENT, -600, 0, 0.5), ...random(SENT, 0, 300, 1), ...random(NOT_SENT, 0, 300, 1)];
  for (const seconds of [90, 150, 300])
    expect(resultAt(seconds, lines)).toMatchObject({ state: 'failing', usual: { isLost: false } });
});

test.each(SEEDS)('a few mails a minute are no longer saved, while connections go on (seed %i)', (seed) => {
  const random = randomLines(seed);
  const lines = [
    ...random(CONNECT, -HOUR, HOUR, 5),
    ...random(SAVED, -HOUR, 0, 15),
    ...random(NOT_SAVED, 0, 10 * MINUTE, 15),
    ...regular(SAVED, 10 * MINUTE + 5, HOUR, 15),
  ];
  expect(resultAt(4 * MINUTE, lines)).toMatchObject({
    state: 'failing',
    usual: { label: 'saved mail to INBOX', perMinuteNow: 0, isLost: true },
  });
  expect(resultAt(10 * MINUTE + 40, lines)?.state).not.toBe('failing');
});

test.each(SEEDS)('the logins of many users stop, and a usual refusal takes their place (seed %i)', (seed) => {
  const random = randomLines(seed);
  const lines = [
    ...USERS.flatMap((user) => random(login(user), -HOUR, 0, 40)),
    ...random(WRONG_PASSWORD, -HOUR, 0, 60),
    ...random(WRONG_PASSWORD, 0, HOUR, 5),
  ];
  expect(resultAt(2 * MINUTE, lines)).toMatchObject({ state: 'failing', usual: { isLost: true } });
});

test.each([
  'INFO job 17 status=deferred',
  'Info: request 17 was dropped',
  'level=info msg="job rejected" id=17',
  'WARNING job 17 goes back into the queue',
  'job 17 finished, result: rejected',
])('a failure needs no word of error: %s', (text) => {
  const lines = [...regular('INFO job 17 status=sent', -120, 0, 2), ...regular(text, 0, 60, 2)];
  expect(resultAt(30, lines)).toMatchObject({
    state: 'failing',
    usual: { label: 'status=sent' },
    failure: { text },
  });
  expect(mayHaveLostSuccess(kindsAt(30, lines), msOf(30))).toBe(true);
});

test('lines that were counted together are told apart by their outcome', () => {
  const lines = [...regular('job 17 status=sent', -120, 0, 2), ...regular('job 17 status=bounced', 0, 60, 2)];
  const parts = kindsAt(30, lines);
  const together = {
    bins: parts.flatMap(({ bins }) => bins),
    line: lineAt('job 17 status=sent', -120),
    isError: false,
    kinds: parts.map(({ bins, line }) => ({ bins, quote: line })),
  };
  expect(lostSuccessOf([together], undefined, msOf(30))?.state).toBe('failing');
});

test('a line of success needs no word of success', () => {
  const lines = [
    ...regular('job 17 received', -120, 60, 2),
    ...regular('job 17 took 30 ms', -119, 0, 2),
    ...regular('ERROR no such font', 0, 60, 2),
  ];
  expect(resultAt(30, lines)).toMatchObject({ state: 'failing', usual: { isLost: true } });
});

test('a shipper that works once a minute has failed after three tries', () => {
  const lines = [
    ...regular('INFO wrote 80 metrics, 0 dropped', -600, 0, MINUTE),
    ...regular('WARN push failed, will retry', 0, HOUR, MINUTE),
  ];
  expect(statesAt([100, 160, 1000], lines)).toEqual([undefined, 'failing', 'failing']);
});

test('a batch whose last line is a new error has only stopped', () => {
  const lines = [...regular(SENT, -600, 0, 1), lineAt(NOT_SENT, 0)];
  expect(statesAt([30, 5 * MINUTE, 20 * MINUTE], lines)).toEqual(['stopped', 'stopped', 'stopped']);
});

test.each([
  ['at once', regular(SENT, -120, -119.9, 0.001)],
  ['within ten seconds', regular(SENT, -130, -120, 0.1)],
  ['within a minute', regular(SENT, -180, -120, 0.25)],
])('a backlog that was worked off %s is no part of the usual rate', (_, backlog) => {
  const lines = [...backlog, ...regular(SENT, -118.5, 0, 1.5), ...regular(NOT_SENT, 0, 60, 1.5)];
  expect(resultAt(22, lines)).toMatchObject({ state: 'failing', usual: { perMinute: 40 } });
});

test('slow random logs with harmless failures raise no alarm in three hours', () => {
  // These seeds are among the one in a hundred that raise an alarm without the margin for chance.
  const hardSeeds = [203, 585, 708, 742, 786, 904, 950, 1208, 1257, 1328, 1355, 1400, 1410, 1441];
  expect([...SEEDS, ...hardSeeds].flatMap((seed) => falseAlarmOf(seed) ?? [])).toEqual([]);
});

test('a worker that gives up after several errors has failed, unless it says that it has finished', () => {
  const lines = [...regular(SENT, -600, -10, 1), ...regular('ERROR cannot reach the queue', -9, 1, 3)];
  expect(resultAt(5 * MINUTE, lines)).toMatchObject({ state: 'failing', failure: { perMinute: 0 } });
  expect(resultAt(5 * MINUTE, [...lines, lineAt('INFO end of the batch', 1)])?.state).not.toBe('failing');
});

test('the usual lines may be known only from an older sample of the log', () => {
  const lines = [...regular(SENT, -2 * HOUR, -2 * HOUR + 40, 1), ...regular(NOT_SENT, 0, 100, 0.5)];
  const unread = [{ fromMs: msOf(-2 * HOUR + 39), toMs: msOf(0) }];
  expect(resultAt(100, lines, unread)).toMatchObject({ state: 'failing', sinceMs: msOf(0) });
});

test('work that stops without a failure, while other lines go on, has only stopped', () => {
  const lines = [...regular(CONNECT, -600, HOUR, 2), ...regular(SAVED, -600, 0, 2)];
  expect(resultAt(40, lines)).toMatchObject({ state: 'stopped', isOld: false, usual: { perMinute: 30 } });
  expect(resultAt(HOUR, lines)).toMatchObject({ state: 'stopped', isOld: true });
});

describe('harmless events', () => {
  const TIMES_S = [15, 25, 40, 60, 90, 120, 180, 300, 600];
  const inNewRun = (lines: readonly LogLine[]) => lines.map((line) => ({ ...line, invocation: 'second' }));

  test.each(SEEDS)('users mistype their passwords, while others log in (seed %i)', (seed) => {
    const random = randomLines(seed);
    const lines = [
      ...USERS.flatMap((user) => random(login(user), -HOUR, 600, 40)),
      ...random(WRONG_PASSWORD, 0, 600, 3),
    ];
    expect(statesAt(TIMES_S, lines)).not.toContain('failing');
    expect(resultAt(180, lines)).toMatchObject({
      state: 'working',
      harmlessErrors: [expect.stringContaining('auth failed')],
    });
  });

  test('an occasional job fails', () => {
    const lines = [...regular(SENT, -600, 600, 0.5), ...regular(NOT_SENT, 0, 600, 10)];
    expect(resultAt(60, lines)).toMatchObject({ state: 'working', harmlessErrors: [NOT_SENT] });
  });

  test.each<[string, readonly LogLine[]]>([
    [
      'a release rewords its lines, and adds a warning',
      inNewRun([
        ...regular('INFO job=17 ms=3', 2, 600, 1),
        ...regular('WARNING cannot open the cache', 2, 600, 1),
      ]),
    ],
    [
      'another line of success takes over',
      [
        ...regular('INFO delivered invoice 17', 0, 600, 1),
        ...regular('WARNING cannot open the cache', 0, 600, 1),
      ],
    ],
    ['a restart interrupts the work', [...regular(NOT_SENT, 0, 15, 1), ...regular(SENT, 15, 600, 1)]],
    ['a batch ends, and the worker polls', regular('INFO poll timeout, no jobs, retrying in 5 s', 0, 600, 5)],
    ['a batch ends, and its errors with it', regular(NOT_SENT, -40, 0, 3)],
    ['a batch ends with a summary', [lineAt('finished: 597 sent, 3 failed', 0)]],
    ['a scanner comes two minutes after a batch', regular(WRONG_PASSWORD, 120, 600, 1)],
    ['a phone keeps its old password into the night', regular(WRONG_PASSWORD, -400, 600, 2)],
  ])('%s', (_, lines) => {
    expect(statesAt(TIMES_S, [...regular(SENT, -600, 0, 1), ...lines])).not.toContain('failing');
  });

  test('a side line fails, while the main work goes on', () => {
    const lines = [
      ...regular(SENT, -600, 600, 0.5),
      ...regular('INFO metrics were uploaded', -600, 0, 10),
      ...regular('ERROR cannot upload metrics', 0, 600, 10),
    ];
    expect(statesAt([60, 300], lines)).toEqual([undefined, undefined]);
  });

  test('work that comes in bursts pauses as usual', () => {
    const bursts = [-1800, -1200, -600, 0].flatMap((endS) => regular(SENT, endS - 100, endS, 1));
    expect(statesAt([60, 300], [...bursts, ...regular(WRONG_PASSWORD, 0, 300, 2)])).not.toContain('failing');
  });
});

test.each<[string, readonly LogLine[]]>([
  ['has no usual lines', []],
  ['has only a heartbeat', regular('INFO heartbeat ok', -600, 60, 0.5)],
  ['has only connections', regular(CONNECT, -600, 60, 0.5)],
  ['calls every failed job done', regular('INFO job 17 done', -600, 60, 2)],
])('a log that %s gives no evidence', (_, lines) => {
  expect(resultAt(60, [...lines, ...regular(NOT_SENT, 0, 60, 2)])).toBeUndefined();
});

test('the past of a log is not read for the warnings of a start', () => {
  const lines = [...regular('WARNING no limit is set', 0, 2, 1), ...regular(SENT, 2, 60, 1)];
  expect(mayHaveLostSuccess(kindsAt(60, lines), msOf(60))).toBe(false);
});
