/** Finds in the lines of an audit file the rollout whose console ended before it did. */
import { expect, it } from 'vitest';
import { interruptedRollout, remainingTargetsText } from '../../../../src/act/audit/interrupted.ts';
import { readAudit } from '../../../../src/act/audit/read.ts';
import { START, worldOf } from '../../diagnose/world.ts';

const { inventory } = worldOf(3);
const ALL = ['iam@node02', 'iam@node03', 'iam@node01'];
const GONE = 41;
const ALIVE = 42;

const record = (id: string, phase: string, fields: object = {}): string =>
  JSON.stringify({
    v: 1,
    id,
    phase,
    ts: new Date(START).toISOString(),
    cluster: inventory.cluster,
    verb: 'restart',
    pid: GONE,
    ...fields,
  });
const begin = (fields: object = {}): string =>
  record('rollout', 'rollout-begin', { target: 'iam on 3 nodes', targets: ALL, batch: 2, ...fields });
const step = (target: string, outcome?: string): readonly string[] => [
  record(target, 'intent', { target }),
  ...(outcome === undefined ? [] : [record(target, 'outcome', { target, outcome })]),
];
const found = (lines: readonly string[], nowMs = START + 1000) =>
  interruptedRollout(readAudit(lines).entries, inventory, nowMs, ({ pid }) => pid === GONE);

it('lists the remaining targets of a killed console, including a step without a success', () => {
  const rollout = found([begin(), ...step('iam@node02', 'succeeded'), ...step('iam@node03')]);
  expect(rollout).toMatchObject({ verb: 'restart', name: 'iam on 3 nodes', batch: 2 });
  expect(rollout && remainingTargetsText(rollout)).toBe('node03 and node01 left');
  expect(found([begin(), ...step('iam@node02', 'not-healthy')])?.remainingTargets).toEqual(ALL);
});

it('distinguishes a console that was closed from an operator who ended the rollout', () => {
  const end = (fields: object): string => record('rollout', 'rollout-end', { outcome: 'stopped', ...fields });
  expect(found([begin({ pid: ALIVE }), end({ left: true })])?.remainingTargets).toEqual(ALL);
  expect(found([begin(), end({})])).toBeUndefined();
});

it('ignores a rollout that still runs, is of other nodes or another cluster, or is a day old', () => {
  expect(found([begin({ pid: ALIVE })])).toBeUndefined();
  expect(found([begin({ targets: ['iam@web1'] })])).toBeUndefined();
  expect(found([begin({ cluster: 'other' })])).toBeUndefined();
  expect(found([begin()], START + 24 * 3_600_000)).toBeUndefined();
});

it('is over when the rest was done one by one, or a later rollout has taken it over', () => {
  expect(found([begin(), ...ALL.flatMap((target) => step(target, 'succeeded'))])).toBeUndefined();
  expect(found([begin(), begin({ id: 'later', pid: ALIVE })])).toBeUndefined();
  const refused = record('later', 'rollout-end', { outcome: 'stopped' });
  expect(found([begin(), begin({ id: 'later', pid: ALIVE }), refused])?.remainingTargets).toEqual(ALL);
  expect(found([begin(), begin({ id: 'later', pid: ALIVE, verb: 'start' })])?.remainingTargets).toEqual(ALL);
});
