/** Tests the text and JSON lines that `plasmatop wait` prints for each change and for its result. */

import { describe, expect, it } from 'vitest';
import type { Condition } from '../../../../src/commands/wait/conditions.ts';
import { jsonWriter, textWriter, type WaitEnd } from '../../../../src/commands/wait/writers.ts';
import { worldWithNodes } from '../../diagnose/world.ts';
import { readyGoal } from './goals.ts';

const AT_MS = Date.UTC(2026, 10, 23, 9, 41, 7, 120);
const { topology, inventory } = worldWithNodes(3);
const goal = readyGoal({ inventory });
const writerFor = (ascii: boolean) => textWriter(goal, { topology, inventory, ui: { ascii } }, () => 0);
const startingUnit: Condition = {
  type: 'unit',
  node: 'node03',
  name: 'flaredb',
  unit: 'flaredb.service',
  state: 'starting',
  isMet: false,
  message: '0:07 of about 0:15',
  elapsedMs: 7000,
  expectedMs: 15_000,
};
const unicodeWriter = writerFor(false);
const finalLine = (end: Partial<WaitEnd>): string =>
  unicodeWriter.end({ outcome: 'timeout', afterMs: 600_000, missing: [startingUnit], ...end }, AT_MS);

describe('the text lines of plasmatop wait', () => {
  it('a change is printed in fixed columns: time, node, name, state, details', () => {
    expect(unicodeWriter.change(startingUnit, AT_MS)).toBe(
      '09:41:07  node03  flaredb                 starting     0:07 of about 0:15\n',
    );
    const quorum: Condition = {
      type: 'quorum',
      name: 'chainfire',
      state: 'held',
      isMet: true,
      message: '3 of 3 votes, leader node01',
    };
    expect(unicodeWriter.change(quorum, AT_MS)).toBe(
      '09:41:07  -       chainfire quorum        held         3 of 3 votes, leader node01\n',
    );
  });

  it('the last line says whether the wait succeeded, timed out or failed', () => {
    expect(finalLine({ outcome: 'met', afterMs: 47_900, missing: [] })).toBe('ready after 0:47: 3 nodes\n');
    expect(finalLine({ heldBy: { name: 'chainfire', node: 'node03', message: 'exit 1' } })).toBe(
      'timeout after 10:00: missing flaredb on node03 (starting 0:07 of about 0:15), blocked by chainfire on node03 (exit 1)\n',
    );
    const failed = {
      node: 'node03',
      unit: 'iam.service',
      name: 'iam',
      kind: 'failed',
      message: 'exit 1',
      remedy: 'ssh node03 -- systemctl restart iam.service',
    } as const;
    expect(finalLine({ outcome: 'failed', afterMs: 31_000, failed })).toBe(
      'failed after 0:31: iam on node03, exit 1: ssh node03 -- systemctl restart iam.service\n',
    );
  });

  it('the timeout line lists at most three missing units, and does not repeat the first unit as the blocker', () => {
    const missing = ['a', 'b', 'c', 'd', 'e'].map((name) => ({ ...startingUnit, name }));
    expect(finalLine({ missing, heldBy: { name: 'a', node: 'node03', message: '' } })).toMatch(
      /missing a on node03 .*, b on .*, c on node03 \([^)]*\) and 2 more\n$/,
    );
  });

  it('a change whose message contains control characters is printed as a single clean line', () => {
    const withControlCharacters = { ...startingUnit, message: 'a\nb\u001b[31mc·' };
    expect(unicodeWriter.change(withControlCharacters, AT_MS).match(/[\x00-\x1f]/gu)).toEqual(['\n']);
    expect(writerFor(true).change(withControlCharacters, AT_MS)).toMatch(/^[\x20-\x7e]+\n$/);
  });
});

describe('the JSON lines of plasmatop wait', () => {
  const json = jsonWriter(goal);

  it('each change and the final result are printed as one JSON object per line, with stable field names', () => {
    expect(JSON.parse(json.change({ ...startingUnit, from: 'waiting' }, AT_MS))).toEqual({
      v: 1,
      ts: '2026-11-23T09:41:07.120Z',
      kind: 'change',
      type: 'unit',
      node: 'node03',
      name: 'flaredb',
      unit: 'flaredb.service',
      state: 'starting',
      from: 'waiting',
      message: '0:07 of about 0:15',
      elapsedMs: 7000,
      expectedMs: 15_000,
    });
    const end = json.end({ outcome: 'timeout', afterMs: 600_000.4, missing: [startingUnit] }, AT_MS);
    expect(end.split('\n')).toHaveLength(2);
    expect(JSON.parse(end)).toMatchObject({
      v: 1,
      kind: 'end',
      for: 'ready',
      outcome: 'timeout',
      durationMs: 600_000,
      missing: [{ name: 'flaredb', node: 'node03', state: 'starting' }],
    });
  });
});
