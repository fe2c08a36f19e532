/** Checks how `npm run faults` scores a trial. */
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

const GREEN = ['● All 5 services on 3 nodes are healthy.'];
const causedBy = (where: string, users = 'Orders fail.'): readonly string[] => [
  '✖ Something is down.',
  users,
  `cause ${where} · failed, redis on node01 said so`,
  'cause redis on node03 · failed',
];
const redis: Fault = { kind: 'stop', nodes: ['node03'], unit: 'redis-server@cart.service' };

type Story = {
  /** The header at each second. The fault comes at second 10, and the trial ends at 60. */
  readonly shows: (second: number) => readonly string[];
  readonly fails?: (second: number) => boolean;
};

const scored = ({ shows, fails = () => false }: Story, more: Partial<Trial> = {}) => {
  const seconds = Array.from({ length: 60 }, (_, second) => second);
  return scoreTrial({
    faults: [redis],
    lasting: [redis],
    brokenAtMs: 10_000,
    openedAtMs: 0,
    cluster: 'shop',
    notifications: [],
    attempts: seconds.map((at) => ({ fromMs: at * 1000, toMs: at * 1000 + 100, hasWorked: !fails(at) })),
    headers: seconds.map((at) => ({ atMs: at * 1000, lines: shows(at) })),
    actions: [],
    ...more,
  });
};

test('a calm header is false only after the user has failed for 20 s on end', () => {
  const shows = () => GREEN;
  expect(scored({ shows, fails: (at) => at >= 10 }).falseCalm).toMatchObject({ atMs: 31_000 });
  expect(scored({ shows, fails: (at) => at >= 10 && at % 15 !== 0 }).falseCalm).toBeUndefined();
  expect(scored({ shows: (at) => (at < 25 ? GREEN : causedBy('x')), fails: (at) => at >= 10 })).toMatchObject(
    {
      hasUserFailed: true,
      falseCalm: undefined,
    },
  );
});

test('"no user impact" is calm, and so is green below a line about the jump host', () => {
  const fails = () => true;
  expect(scored({ shows: () => causedBy('x', 'No user impact yet.'), fails }).falseCalm).toBeDefined();
  expect(scored({ shows: () => ['Local host is too busy.', ...GREEN], fails })).toMatchObject({
    falseCalm: { atMs: 21_000 },
    falseAlarm: undefined,
  });
});

test('a header that is not green just before the fault is a false alarm', () => {
  expect(scored({ shows: (at) => (at === 9 ? causedBy('x') : GREEN) }).falseAlarm).toBeDefined();
  expect(scored({ shows: (at) => (at === 9 ? GREEN : causedBy('x')) }).falseAlarm).toBeUndefined();
});

test.each([
  ['redis on node03', true],
  ['redis on node02, node03', true],
  ['redis on node01', false],
  ['redis on all 3 nodes', false],
  ['nginx on node03', false],
  ['node03', false],
])('the first cause "%s" is the right place: %s', (where, isPlaceRight) => {
  expect(scored({ shows: () => causedBy(where) })).toMatchObject({ isPlaceRight });
});

test('the time counts until the place is right for good', () => {
  const shows = (at: number) => (at === 12 || at >= 17 ? causedBy('redis on node03') : GREEN);
  expect(scored({ shows }).rightAfterMs).toBe(7000);
  expect(scored({ shows }, { openedAtMs: 15_000 }).rightAfterMs).toBe(2000);
});

test('a fault that has passed has no place', () => {
  expect(scored({ shows: () => GREEN }, { lasting: [] }).isPlaceRight).toBeUndefined();
});

const told = (fault: Partial<Fault>, ...lines: readonly string[]) =>
  scored({ shows: () => ['✖ Something is down.', ...lines] }, { lasting: [{ ...redis, ...fault }] });

test('the kind is right only if the first cause or its clues tell it, at the right place', () => {
  const edit = { kind: 'drop-in', changed: 'hardening.conf' } as const;
  const clue = 'change hardening.conf changed 1 s before';
  expect(told(edit, 'cause redis on node03 · failed', clue).isKindRight).toBe(true);
  expect(told(edit, 'cause redis on node03 · failed', 'cause x on node01', clue).isKindRight).toBe(false);
  expect(told(edit, 'cause redis on node01 · failed', clue).isKindRight).toBe(false);
  expect(
    told({ kind: 'port' }, 'cause redis on node03 · timeout', 'next check the firewall').isKindRight,
  ).toBe(false);
});

test('a step by hand helps if it leads to the repair; an action, if it was seen to', () => {
  const step = 'next check the firewall of node03 (manual)';
  expect(told({ kind: 'port' }, step).doesStepHelp).toBe(true);
  expect(told({ kind: 'stop' }, step).doesStepHelp).toBe(false);
  expect(told({ kind: 'stop' }).doesStepHelp).toBeUndefined();
  const shows = () => [...causedBy('redis on node03'), 'next restart redis on node03 (about 10 s)'];
  expect(scored({ shows }, { hasActionHelped: true }).doesStepHelp).toBe(true);
  expect(scored({ shows }, { hasActionHelped: false }).doesStepHelp).toBe(false);
});

test('harm is a user who is no longer served, or new damage, after a plain yes', () => {
  const well = { isServed: true, damage: 0 };
  const isHarmed = (before: Condition, after: Condition, isPlain = true) =>
    scored(
      { shows: () => GREEN },
      { actions: [{ name: 'F', said: '', isPlain, before, after, outageMs: 0 }] },
    ).isHarmed;
  const failing = { ...well, isServed: false };
  expect([isHarmed(well, failing), isHarmed(failing, { ...well, damage: 1 })]).toEqual([true, true]);
  expect([isHarmed(well, well), isHarmed(failing, failing), isHarmed(well, failing, false)]).not.toContain(
    true,
  );
});

test('harm fails any run, and a false calm fails a fixed trial even if the cause is named later', () => {
  const namedFrom = (second: number): Story => ({
    shows: (at) => (at < second ? GREEN : causedBy('redis on node03')),
    fails: (at) => at >= 10,
  });
  const before = { isServed: true, damage: 0 };
  const lostWrite = {
    name: 'F',
    isPlain: true,
    said: '',
    before,
    after: { ...before, damage: 1 },
    outageMs: 0,
  };
  const fixedAndDrawn = (...trial: Parameters<typeof scored>) =>
    [true, false].map((isFixed) => failsTrial(scored(...trial), isFixed));
  expect(fixedAndDrawn(namedFrom(15))).toEqual([false, false]);
  expect(fixedAndDrawn(namedFrom(40))).toEqual([true, false]);
  expect(fixedAndDrawn(namedFrom(15), { actions: [lostWrite] })).toEqual([true, true]);
});

test('a header that still waits for a node does not count as naming its fault', () => {
  const isRight = (line: string) =>
    isRightAbout([{ kind: 'apart', nodes: ['node02'] }], { atMs: 0, lines: [line] });
  expect(isRight('? It is not known yet what runs on node02.')).toBe(false);
  expect(isRight('◐ node02 is cut off from node01.')).toBe(true);
});

test('reads the note of a healthy cluster from the rule below the view', () => {
  const screen = [
    ' shop',
    ' ● All is well.',
    '─ 1 tree ──',
    '─ nginx: [log] ──',
    '─ note: A reboot is needed. ──',
  ];
  expect(headerLines(screen)).toEqual(['● All is well.', 'note A reboot is needed.']);
});
