import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { matchesAuditFilter, readAudit } from '../../../../src/act/audit/read.ts';

const common = {
  v: 1,
  cluster: 'prod',
  verb: 'restart',
  target: 'chainfire@node02',
  node: 'node02',
  unit: 'chainfire.service',
  units: ['chainfire.service'],
  commands: [['systemctl', 'restart', '--', 'chainfire.service']],
  user: { name: 'root', sudoUser: 'alice' },
  host: 'jump1',
  pid: 4711,
  pidStart: '99',
};
const intent = (id: string, ts: string, more: object = {}): string =>
  JSON.stringify({ ...common, phase: 'intent', id, ts, before: { 'chainfire.service': 'a1' }, ...more });
const outcome = (id: string, ts: string, more: object = {}): string =>
  JSON.stringify({
    ...common,
    phase: 'outcome',
    id,
    ts,
    outcome: 'succeeded',
    message: 'recovered in 6 s',
    ...more,
  });
const T1 = '2026-11-23T09:00:00.000Z';
const T2 = '2026-11-23T09:00:06.000Z';
const T3 = '2026-11-23T09:05:00.000Z';

describe('the audit reader', () => {
  it('recognises an action that was no longer watched', () => {
    const left = (line: string): boolean | undefined => readAudit([line]).entries[0]?.end?.left;
    expect(left(outcome('a', T1, { outcome: 'cancelled', message: 'left', left: true }))).toBe(true);
    expect(left(outcome('a', T1, { outcome: 'cancelled', message: 'nothing was sent' }))).toBe(false);
    expect(left(outcome('a', T1))).toBe(false);
  });

  it('pairs intent and outcome, and leaves an intent without an outcome open', () => {
    const { entries, invalidLineCount } = readAudit([
      intent('a', T1, { reason: 'it leaks' }),
      intent('b', T2),
      outcome('a', T3, { durationMs: 300_000, exitCode: 0, runs: { 'chainfire.service': 'b2' } }),
    ]);
    expect(invalidLineCount).toBe(0);
    expect(entries).toMatchObject([
      {
        id: 'a',
        atMs: Date.parse(T1),
        verb: 'restart',
        units: ['chainfire.service'],
        user: { name: 'root', sudoUser: 'alice' },
        writer: { host: 'jump1', pid: 4711, start: '99' },
        reason: 'it leaks',
        before: new Map([['chainfire.service', 'a1']]),
        end: {
          atMs: Date.parse(T3),
          outcome: 'succeeded',
          durationMs: 300_000,
          runs: new Map([['chainfire.service', 'b2']]),
        },
      },
      { id: 'b' },
    ]);
    expect(entries[1]).not.toHaveProperty('end');
  });

  it('accepts an outcome without an intent, and one that is recorded before its intent', () => {
    expect(readAudit([outcome('a', T1)]).entries).toMatchObject([
      { id: 'a', target: 'chainfire@node02', end: { outcome: 'succeeded' } },
    ]);
    expect(readAudit([outcome('a', T3), intent('a', T1)]).entries).toMatchObject([
      { atMs: Date.parse(T1), end: { atMs: Date.parse(T3) } },
    ]);
  });

  it('counts invalid lines, and finds a record that follows half of another on the same line', () => {
    const torn = intent('torn', T1).slice(0, 60);
    const { entries, invalidLineCount } = readAudit([
      'nonsense',
      '{"id":"x"}',
      '[]',
      '',
      `${torn}${intent('b', T2)}`,
      intent('c', T3),
    ]);
    expect(invalidLineCount).toBe(4);
    expect(entries.map(({ id }) => id)).toEqual(['b', 'c']);
  });

  it('uses the last of several outcomes', () => {
    const { entries } = readAudit([
      intent('a', T1),
      outcome('a', T2, { outcome: 'unknown' }),
      outcome('a', T3),
    ]);
    expect(entries).toMatchObject([{ end: { outcome: 'succeeded' } }]);
  });

  it('never throws and removes control characters, whatever the lines contain', () => {
    const hostile = fc.oneof(
      fc.string(),
      fc.json(),
      fc
        .dictionary(
          fc.constantFrom('message', 'target', 'node', 'user', 'units', 'before', 'outcome'),
          fc.jsonValue(),
        )
        .map((more) => outcome('a', T1, more)),
      fc
        .string({ unit: fc.constantFrom('\u001b', '[', '2', 'J', '\u009b', '\u202e', '\n', 'x') })
        .map((message) => outcome('a', T1, { message, target: message, user: { name: message } })),
    );
    fc.assert(
      fc.property(fc.array(hostile), (lines) => {
        const { entries } = readAudit(lines);
        const all = JSON.stringify(
          entries.map(({ before, end, ...rest }) => [rest, end?.message, [...before]]),
        );
        expect(all).not.toMatch(/[\u0000-\u001f\u007f-\u009f\u202e]|\\u00[0189]/u);
      }),
    );
  });
});

describe('the audit filter', () => {
  const [entry] = readAudit([intent('a', T1), outcome('a', T2)]).entries;
  const [open] = readAudit([intent('a', T1)]).entries;
  if (entry === undefined || open === undefined) throw new Error('no entries');

  it.each([
    [{}, true],
    [{ sinceMs: Date.parse(T1) }, true],
    [{ sinceMs: Date.parse(T2) }, false],
    [{ target: 'chainfire@node02' }, true],
    [{ target: 'chainfire' }, true],
    [{ target: 'chainfire.service' }, true],
    [{ target: 'chain' }, false],
    [{ node: 'node02' }, true],
    [{ node: 'node01' }, false],
    [{ verb: 'restart' }, true],
    [{ verb: 'stop' }, false],
    [{ user: 'alice' }, true],
    [{ user: 'root' }, true],
    [{ user: 'bob' }, false],
    [{ outcome: 'succeeded' }, true],
    [{ outcome: 'failed' }, false],
    [{ open: true }, false],
    [{ node: 'node02', verb: 'stop' }, false],
  ])('with %j accepts the record: %s', (filter, is) => {
    expect(matchesAuditFilter(entry, filter)).toBe(is);
  });

  it('treats an action without an outcome as open', () => {
    expect(matchesAuditFilter(open, { open: true })).toBe(true);
    expect(matchesAuditFilter(open, { outcome: 'succeeded' })).toBe(false);
  });
});
