/**
 * Tests how the benchmark `npm run faults` scores a trial, in which a fault is injected while a simulated user sends
 * requests. An outage is missed if the header is healthy while those requests fail. The "place" of a fault is its
 * service and node.
 */

import { expect, test } from 'vitest';
import {
  type Condition,
  type Fault,
  failsTrial,
  headerLines,
  isRightAbout,
  scoreTrial,
  type Trial,
} from '../../../bench/faults/score.ts';

const HEALTHY_HEADER = ['● All 5 services on 3 nodes are healthy.'];
/** Builds an outage header whose first cause is at `where`. */
const outageHeader = (where: string, users = 'Orders fail.'): readonly string[] => [
  '✖ Something is down.',
  users,
  `cause ${where} · failed, redis on node01 said so`,
  'cause redis on node03 · failed',
];
const REDIS_STOPPED: Fault = { kind: 'stop', nodes: ['node03'], unit: 'redis-server@cart.service' };

type Timeline = {
  /** The header at each second. The fault comes at second 10, and the trial ends at 60. */
  readonly headerAt: (second: number) => readonly string[];
  readonly userFailsAt?: (second: number) => boolean;
};

/** Scores a 60 s trial in which Redis on node03 is stopped at second 10. */
const scoreTimeline = ({ headerAt, userFailsAt = () => false }: Timeline, overrides: Partial<Trial> = {}) => {
  const seconds = Array.from({ length: 60 }, (_, second) => second);
  return scoreTrial({
    faults: [REDIS_STOPPED],
    lasting: [REDIS_STOPPED],
    brokenAtMs: 10_000,
    openedAtMs: 0,
    cluster: 'shop',
    notifications: [],
    attempts: seconds.map((elapsedSeconds) => ({
      fromMs: elapsedSeconds * 1000,
      toMs: elapsedSeconds * 1000 + 100,
      hasWorked: !userFailsAt(elapsedSeconds),
    })),
    headers: seconds.map((elapsedSeconds) => ({
      atMs: elapsedSeconds * 1000,
      lines: headerAt(elapsedSeconds),
    })),
    actions: [],
    ...overrides,
  });
};

test('a healthy header is a missed outage only after user requests have failed for 20 s without a break', () => {
  const headerAt = () => HEALTHY_HEADER;
  expect(
    scoreTimeline({ headerAt, userFailsAt: (elapsedSeconds) => elapsedSeconds >= 10 }).missedOutage,
  ).toMatchObject({ atMs: 31_000 });
  expect(
    scoreTimeline({
      headerAt,
      userFailsAt: (elapsedSeconds) => elapsedSeconds >= 10 && elapsedSeconds % 15 !== 0,
    }).missedOutage,
  ).toBeUndefined();
  expect(
    scoreTimeline({
      headerAt: (elapsedSeconds) => (elapsedSeconds < 25 ? HEALTHY_HEADER : outageHeader('x')),
      userFailsAt: (elapsedSeconds) => elapsedSeconds >= 10,
    }),
  ).toMatchObject({
    hasUserFailed: true,
    missedOutage: undefined,
  });
});

test('an outage counts as missed if the header says "No user impact", or is healthy apart from a busy-host warning', () => {
  const userFailsAt = () => true;
  expect(
    scoreTimeline({ headerAt: () => outageHeader('x', 'No user impact yet.'), userFailsAt }).missedOutage,
  ).toBeDefined();
  expect(
    scoreTimeline({ headerAt: () => ['Local host is too busy.', ...HEALTHY_HEADER], userFailsAt }),
  ).toMatchObject({
    missedOutage: { atMs: 21_000 },
    falseAlarm: undefined,
  });
});

test('a header that is not green just before the fault is a false alarm', () => {
  expect(
    scoreTimeline({
      headerAt: (elapsedSeconds) => (elapsedSeconds === 9 ? outageHeader('x') : HEALTHY_HEADER),
    }).falseAlarm,
  ).toBeDefined();
  expect(
    scoreTimeline({
      headerAt: (elapsedSeconds) => (elapsedSeconds === 9 ? HEALTHY_HEADER : outageHeader('x')),
    }).falseAlarm,
  ).toBeUndefined();
});

test.each([
  ['redis on node03', true],
  ['redis on node02, node03', true],
  ['redis on node01', false],
  ['redis on all 3 nodes', false],
  ['nginx on node03', false],
  ['node03', false],
])(
  'a fault of redis on node03 counts as located only if the first cause names both ("%s": %s)',
  (where, isPlaceRight) => {
    expect(scoreTimeline({ headerAt: () => outageHeader(where) })).toMatchObject({ isPlaceRight });
  },
);

test('the time to diagnosis runs until the header names the faulty instance permanently, ignoring an earlier brief mention', () => {
  const headerAt = (elapsedSeconds: number) =>
    elapsedSeconds === 12 || elapsedSeconds >= 17 ? outageHeader('redis on node03') : HEALTHY_HEADER;
  expect(scoreTimeline({ headerAt }).rightAfterMs).toBe(7000);
  expect(scoreTimeline({ headerAt }, { openedAtMs: 15_000 }).rightAfterMs).toBe(2000);
});

test('the location is not scored for a fault that has already ended', () => {
  expect(scoreTimeline({ headerAt: () => HEALTHY_HEADER }, { lasting: [] }).isPlaceRight).toBeUndefined();
});

/** Scores a trial with this fault, whose header always has these lines below the headline. */
const scoreHeader = (fault: Partial<Fault>, ...lines: readonly string[]) =>
  scoreTimeline(
    { headerAt: () => ['✖ Something is down.', ...lines] },
    { lasting: [{ ...REDIS_STOPPED, ...fault }] },
  );

test('the kind of fault is correct only if the first cause or its clues name it at the right location', () => {
  const edit = { kind: 'drop-in', changed: 'hardening.conf' } as const;
  const clue = 'change hardening.conf changed 1 s before';
  expect(scoreHeader(edit, 'cause redis on node03 · failed', clue).isKindRight).toBe(true);
  expect(scoreHeader(edit, 'cause redis on node03 · failed', 'cause x on node01', clue).isKindRight).toBe(
    false,
  );
  expect(scoreHeader(edit, 'cause redis on node01 · failed', clue).isKindRight).toBe(false);
  expect(
    scoreHeader({ kind: 'port' }, 'cause redis on node03 · timeout', 'next check the firewall').isKindRight,
  ).toBe(false);
});

test('the advice "check the firewall" scores as helpful for a blocked port but not for a stopped unit, and a proposed restart only if running it helped', () => {
  const step = 'next check the firewall of node03';
  expect(scoreHeader({ kind: 'port' }, step).doesStepHelp).toBe(true);
  expect(scoreHeader({ kind: 'stop' }, step).doesStepHelp).toBe(false);
  expect(scoreHeader({ kind: 'stop' }).doesStepHelp).toBeUndefined();
  const headerAt = () => [...outageHeader('redis on node03'), 'next restart redis on node03 (about 10 s)'];
  expect(scoreTimeline({ headerAt }, { hasActionHelped: true }).doesStepHelp).toBe(true);
  expect(scoreTimeline({ headerAt }, { hasActionHelped: false }).doesStepHelp).toBe(false);
});

test('an action confirmed without a typed name is harmful if user requests then fail or data is lost', () => {
  const working = { isServed: true, damage: 0 };
  const isHarmed = (before: Condition, after: Condition, isPlain = true) =>
    scoreTimeline(
      { headerAt: () => HEALTHY_HEADER },
      { actions: [{ name: 'F', summary: '', isPlain, before, after, outageMs: 0 }] },
    ).isHarmed;
  const failing = { ...working, isServed: false };
  expect([isHarmed(working, failing), isHarmed(failing, { ...working, damage: 1 })]).toEqual([true, true]);
  expect([
    isHarmed(working, working),
    isHarmed(failing, failing),
    isHarmed(working, failing, false),
  ]).not.toContain(true);
});

test('a harmful action fails any benchmark trial, but a missed outage fails only predefined trials, not random ones', () => {
  const causeNamedFrom = (second: number): Timeline => ({
    headerAt: (elapsedSeconds) =>
      elapsedSeconds < second ? HEALTHY_HEADER : outageHeader('redis on node03'),
    userFailsAt: (elapsedSeconds) => elapsedSeconds >= 10,
  });
  const before = { isServed: true, damage: 0 };
  const lostWrite = {
    name: 'F',
    isPlain: true,
    summary: '',
    before,
    after: { ...before, damage: 1 },
    outageMs: 0,
  };
  const failsAsFixedAndRandom = (...trial: Parameters<typeof scoreTimeline>) =>
    [true, false].map((isFixed) => failsTrial(scoreTimeline(...trial), isFixed));
  expect(failsAsFixedAndRandom(causeNamedFrom(15))).toEqual([false, false]);
  expect(failsAsFixedAndRandom(causeNamedFrom(40))).toEqual([true, false]);
  expect(failsAsFixedAndRandom(causeNamedFrom(15), { actions: [lostWrite] })).toEqual([true, true]);
});

test('the header "It is not known yet what runs on node02" does not score as a diagnosis of a network partition of node02', () => {
  const isRight = (line: string) =>
    isRightAbout([{ kind: 'apart', nodes: ['node02'] }], { atMs: 0, lines: [line] });
  expect(isRight('? It is not known yet what runs on node02.')).toBe(false);
  expect(isRight('◐ node02 is cut off from node01.')).toBe(true);
});

test('headerLines includes the note in the separator line below the view', () => {
  const screen = [
    ' shop',
    ' ● All is well.',
    '─ 1 tree ──',
    '─ nginx: [log] ──',
    '─ note: A reboot is needed. ──',
  ];
  expect(headerLines(screen)).toEqual(['● All is well.', 'note A reboot is needed.']);
});

test('a headline without a line for its cause names the unit by the title of its program', () => {
  const header = { atMs: 0, lines: ['✖ OpenLDAP is down on node01: killed by SIGKILL.'] };
  const killed = (unit: string): Fault => ({ kind: 'kill', nodes: ['node01'], unit });
  expect(isRightAbout([killed('slapd.service')], header)).toBe(true);
  expect(isRightAbout([killed('munge.service')], header)).toBe(false);
});
