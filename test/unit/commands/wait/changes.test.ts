import { describe, expect, test } from 'vitest';
import type { Condition, ConditionState } from '../../../../src/commands/wait/conditions.ts';
import { createChangeFilter } from '../../../../src/commands/wait/writers.ts';

const item = (state: ConditionState, more: Partial<Condition> = {}): Condition => ({
  what: 'unit',
  node: 'node01',
  name: 'iam',
  state,
  isMet: false,
  message: '',
  ...more,
});

/** The changes that are reported for one item that passes through these states. */
const printedFor = (...states: readonly (Condition | ConditionState)[]): string[] => {
  const changesIn = createChangeFilter();
  return states
    .flatMap((state) => changesIn([typeof state === 'string' ? item(state) : state]))
    .map((change) => `${change.from ?? ''}>${change.state}`);
};

describe('the reported changes', () => {
  test('include each change once, and no item that is waiting or done from the start', () => {
    expect(printedFor('unknown', 'waiting', 'waiting', 'starting', 'starting', 'done', 'done')).toEqual([
      'waiting>starting',
      'starting>done',
    ]);
    expect(printedFor('done', 'done')).toEqual([]);
    expect(printedFor('starting', 'ok')).toEqual(['>starting', 'starting>ok']);
    expect(printedFor('failing')).toEqual(['>failing']);
  });

  test('include a start that finished between two snapshots', () => {
    expect(printedFor('waiting', 'done')).toEqual(['waiting>done']);
  });

  test('leave out items that are unknown for a while or still settling', () => {
    expect(printedFor('starting', 'unknown', 'starting', 'settling', 'ok')).toEqual([
      '>starting',
      'starting>ok',
    ]);
    expect(printedFor('settling', 'ok')).toEqual([]);
  });

  test('include every failed try', () => {
    const failing = (restarts: number) => item('failing', { restarts });
    expect(printedFor(failing(0), failing(0), failing(1), failing(2))).toEqual([
      '>failing',
      'failing>failing',
      'failing>failing',
    ]);
  });

  test('include an unreachable node once the reason is known, and again when it answers', () => {
    const node = (state: ConditionState, message: string) =>
      item(state, { what: 'node', name: 'node', message });
    expect(
      printedFor(
        { ...node('unseen', ''), isProvisional: true },
        node('unseen', 'no route'),
        node('seen', '1 of 15 done'),
        node('lost', ''),
      ),
    ).toEqual(['>unseen', 'unseen>seen', 'seen>lost']);
  });

  test('keep a unit, an instance and a quorum of one name apart', () => {
    const all = (['unit', 'instance', 'quorum'] as const).map((what) => item('late', { what }));
    expect(createChangeFilter()(all)).toHaveLength(3);
  });
});
