/**
 * Tests parsing and filtering of the audit log. An action writes two JSON lines with the same id: an intent before
 * its command runs, and an outcome afterwards.
 */

import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { matchesAuditFilter, readAudit } from '../../../../src/act/audit/read.ts';
import { auditLine } from '../../../../src/act/audit-file/audit.ts';

const COMMON_FIELDS = {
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
const intentLine = (id: string, ts: string, overrides: object = {}): string =>
  JSON.stringify({
    ...COMMON_FIELDS,
    phase: 'intent',
    id,
    ts,
    previousRuns: { 'chainfire.service': 'a1' },
    ...overrides,
  });
const outcomeLine = (id: string, ts: string, overrides: object = {}): string =>
  JSON.stringify({
    ...COMMON_FIELDS,
    phase: 'outcome',
    id,
    ts,
    outcome: 'succeeded',
    message: 'recovered in 6 s',
    ...overrides,
  });
const T1 = '2026-11-23T09:00:00.000Z';
const T2 = '2026-11-23T09:00:06.000Z';
const T3 = '2026-11-23T09:05:00.000Z';

describe('the audit reader', () => {
  it('the audit reader flags an outcome that was written because the console stopped watching the action', () => {
    const wasLeftUnwatched = (line: string): boolean | undefined =>
      readAudit([line]).entries[0]?.end?.interrupted;
    expect(
      wasLeftUnwatched(outcomeLine('a', T1, { outcome: 'cancelled', message: 'left', interrupted: true })),
    ).toBe(true);
    expect(
      wasLeftUnwatched(outcomeLine('a', T1, { outcome: 'cancelled', message: 'nothing was sent' })),
    ).toBe(false);
    expect(wasLeftUnwatched(outcomeLine('a', T1))).toBe(false);
  });

  it('the audit reader pairs intent and outcome, and leaves an intent without an outcome open', () => {
    const { entries, invalidLineCount } = readAudit([
      intentLine('a', T1, { reason: 'it leaks' }),
      intentLine('b', T2),
      outcomeLine('a', T3, { durationMs: 300_000, exitCode: 0, runs: { 'chainfire.service': 'b2' } }),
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
        previousRuns: new Map([['chainfire.service', 'a1']]),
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

  it('an audit outcome is accepted even if its intent is missing or comes later in the log', () => {
    expect(readAudit([outcomeLine('a', T1)]).entries).toMatchObject([
      { id: 'a', target: 'chainfire@node02', end: { outcome: 'succeeded' } },
    ]);
    expect(readAudit([outcomeLine('a', T3), intentLine('a', T1)]).entries).toMatchObject([
      { atMs: Date.parse(T1), end: { atMs: Date.parse(T3) } },
    ]);
  });

  it('the audit reader counts invalid lines, and finds a record that follows half of another on the same line', () => {
    const truncatedLine = intentLine('torn', T1).slice(0, 60);
    const { entries, invalidLineCount } = readAudit([
      'nonsense',
      '{"id":"x"}',
      '[]',
      '',
      `${truncatedLine}${intentLine('b', T2)}`,
      intentLine('c', T3),
    ]);
    expect(invalidLineCount).toBe(4);
    expect(entries.map(({ id }) => id)).toEqual(['b', 'c']);
  });

  it('a record that was cut off at any point is no damage, whatever a crash has left behind it', () => {
    const line = auditLine(
      JSON.parse(intentLine('a', T1)),
      { name: 'root' },
      { host: 'jump1', pid: 4711, start: '99' },
    ).trimEnd();
    const tornLines = Array.from(line, (_, length) => line.slice(0, length)).flatMap((start) => [
      start,
      `${start}\0\0\0`,
      `${start}${line}`,
    ]);
    expect(readAudit(tornLines.flatMap((torn) => ['', torn, '', line])).unreadableLine).toBeUndefined();
  });

  it('records that were cut off one after the other are damage', () => {
    const lines = [intentLine('a', T1).slice(0, 60), '', intentLine('b', T2).slice(0, 60)];
    expect(readAudit(lines).unreadableLine).toEqual({ kind: 'damaged', text: lines[0] });
  });

  it.each([
    ['a foreign line', 'damaged', 'nonsense'],
    ['a record without a phase', 'damaged', `{"v":1,"id":"a","ts":"${T1}"}`],
    ['a record with a hole', 'damaged', '{"v":1,"id":"a","ts":"2026-,"host":"jump1","pid":4711}'],
    ['a long run of zeros', 'damaged', '\0'.repeat(20_000)],
    ['a record of version 2', 'newer', `{"v":2,"id":"a","ts":"${T1}","phase":"intent"}`],
  ])('%s counts as %s, and the other records are read', (_, kind, text) => {
    expect(readAudit([text, intentLine('b', T2)])).toMatchObject({
      entries: [{ id: 'b' }],
      unreadableLine: { kind, text },
    });
  });

  it('when an action has several outcomes in the audit log, the last outcome is used', () => {
    const { entries } = readAudit([
      intentLine('a', T1),
      outcomeLine('a', T2, { outcome: 'unknown' }),
      outcomeLine('a', T3),
    ]);
    expect(entries).toMatchObject([{ end: { outcome: 'succeeded' } }]);
  });

  it('the audit reader never throws and removes control characters, whatever the lines contain', async () => {
    const hostileLine = fc.oneof(
      fc.string(),
      fc.json(),
      fc
        .dictionary(
          fc.constantFrom('message', 'target', 'node', 'user', 'units', 'previousRuns', 'outcome'),
          fc.jsonValue(),
        )
        .map((overrides) => outcomeLine('a', T1, overrides)),
      fc
        .string({ unit: fc.constantFrom('\u001b', '[', '2', 'J', '\u009b', '\u202e', '\n', 'x') })
        .map((message) => outcomeLine('a', T1, { message, target: message, user: { name: message } })),
    );
    await fc.assert(
      fc.property(fc.array(hostileLine), (lines) => {
        const { entries } = readAudit(lines);
        const serialized = JSON.stringify(
          entries.map(({ previousRuns, end, ...rest }) => [rest, end?.message, [...previousRuns]]),
        );
        expect(serialized).not.toMatch(/[\u0000-\u001f\u007f-\u009f\u202e]|\\u00[0189]/u);
      }),
    );
  });
});

describe('the audit filter', () => {
  const [entry] = readAudit([intentLine('a', T1), outcomeLine('a', T2)]).entries;
  const [openEntry] = readAudit([intentLine('a', T1)]).entries;
  if (entry === undefined || openEntry === undefined) throw new Error('no entries');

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
  ])(
    'the audit filter matches a record only if all criteria hold (filter: %j, matches: %s)',
    (filter, matches) => {
      expect(matchesAuditFilter(entry, filter)).toBe(matches);
    },
  );

  it('the audit filter treats an action without an outcome as open', () => {
    expect(matchesAuditFilter(openEntry, { open: true })).toBe(true);
    expect(matchesAuditFilter(openEntry, { outcome: 'succeeded' })).toBe(false);
  });
});
