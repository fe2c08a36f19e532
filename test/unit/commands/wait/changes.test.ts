/** Tests which state changes of the awaited units, nodes and quorums `plasmatop wait` prints. */

import { describe, expect, test } from 'vitest';
import type { Condition, ConditionState } from '../../../../src/commands/wait/conditions.ts';
import { createChangeFilter } from '../../../../src/commands/wait/writers.ts';

const condition = (state: ConditionState, overrides: Partial<Condition> = {}): Condition => ({
  type: 'unit',
  node: 'node01',
  name: 'iam',
  state,
  isMet: false,
  message: '',
  ...overrides,
});

/** Returns the changes, as "FROM>TO", that are printed for one condition that passes through these states. */
const printedFor = (...states: readonly (Condition | ConditionState)[]): string[] => {
  const changesIn = createChangeFilter();
  return states
    .flatMap((state) => changesIn([typeof state === 'string' ? condition(state) : state]))
    .map((change) => `${change.from ?? ''}>${change.state}`);
};

describe('the reported changes', () => {
  test('each state transition is printed once, and an initial state of waiting or done is not printed', () => {
    expect(printedFor('unknown', 'waiting', 'waiting', 'starting', 'starting', 'done', 'done')).toEqual([
      'waiting>starting',
      'starting>done',
    ]);
    expect(printedFor('done', 'done')).toEqual([]);
    expect(printedFor('starting', 'ok')).toEqual(['>starting', 'starting>ok']);
    expect(printedFor('failing')).toEqual(['>failing']);
  });

  test('a start that finishes between two snapshots is printed as a change from waiting to done', () => {
    expect(printedFor('waiting', 'done')).toEqual(['waiting>done']);
  });

  test('a unit that passes through "unknown" and "settling" is printed as changing directly from starting to ok', () => {
    expect(printedFor('starting', 'unknown', 'starting', 'settling', 'ok')).toEqual([
      '>starting',
      'starting>ok',
    ]);
    expect(printedFor('settling', 'ok')).toEqual([]);
  });

  test('every failed start attempt of a unit is printed as a change', () => {
    const failing = (restarts: number) => condition('failing', { restarts });
    expect(printedFor(failing(0), failing(0), failing(1), failing(2))).toEqual([
      '>failing',
      'failing>failing',
      'failing>failing',
    ]);
  });

  test('an unreachable node is printed once the reason is known, and again when the node connects', () => {
    const node = (state: ConditionState, message: string) =>
      condition(state, { type: 'node', name: 'node', message });
    expect(
      printedFor(
        { ...node('unconnected', ''), isProvisional: true },
        node('unconnected', 'no route'),
        node('connected', '1 of 15 done'),
        node('lost', ''),
      ),
    ).toEqual(['>unconnected', 'unconnected>connected', 'connected>lost']);
  });

  test('a unit, an instance and a quorum with the same name are reported as three separate changes', () => {
    const all = (['unit', 'instance', 'quorum'] as const).map((type) => condition('late', { type }));
    expect(createChangeFilter()(all)).toHaveLength(3);
  });
});
