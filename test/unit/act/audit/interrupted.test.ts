/**
 * Tests `interruptedRollout`, which searches the audit log for a rollout whose console exited before the last step.
 * The log lines are built by hand, for a restart of iam on three nodes.
 */

import { expect, it } from 'vitest';
import { interruptedRollout, remainingTargetsText } from '../../../../src/act/audit/interrupted.ts';
import { readAudit } from '../../../../src/act/audit/read.ts';
import { START_MS, worldWithNodes } from '../../diagnose/world.ts';

const { inventory } = worldWithNodes(3);
const ALL_TARGETS = ['iam@node02', 'iam@node03', 'iam@node01'];
const DEAD_PID = 41;
const LIVE_PID = 42;

const auditLine = (id: string, phase: string, fields: object = {}): string =>
  JSON.stringify({
    v: 1,
    id,
    phase,
    ts: new Date(START_MS).toISOString(),
    cluster: inventory.cluster,
    verb: 'restart',
    pid: DEAD_PID,
    ...fields,
  });
const beginLine = (fields: object = {}): string =>
  auditLine('rollout', 'rollout-begin', {
    target: 'iam on 3 nodes',
    targets: ALL_TARGETS,
    batch: 2,
    ...fields,
  });
/** Returns the intent line of a step, and its outcome line if the step has ended. */
const stepLines = (target: string, outcome?: string): readonly string[] => [
  auditLine(target, 'intent', { target }),
  ...(outcome === undefined ? [] : [auditLine(target, 'outcome', { target, outcome })]),
];
const findInterrupted = (lines: readonly string[], nowMs = START_MS + 1000) =>
  interruptedRollout(readAudit(lines).entries, inventory, nowMs, ({ pid }) => pid === DEAD_PID);

it('lists the remaining targets of an interrupted rollout, including one whose step began but did not succeed', () => {
  const rollout = findInterrupted([
    beginLine(),
    ...stepLines('iam@node02', 'succeeded'),
    ...stepLines('iam@node03'),
  ]);
  expect(rollout).toMatchObject({ verb: 'restart', name: 'iam on 3 nodes', batch: 2 });
  expect(rollout && remainingTargetsText(rollout)).toBe('node03 and node01 left');
  expect(findInterrupted([beginLine(), ...stepLines('iam@node02', 'not-healthy')])?.remainingTargets).toEqual(
    ALL_TARGETS,
  );
});

it('does not offer a rollout in which a step has lost its success, even if its console was killed', () => {
  const step = { target: 'iam@node02', rollout: 'rollout' };
  const lines = [
    beginLine(),
    auditLine('step', 'intent', step),
    auditLine('step', 'outcome', { ...step, outcome: 'succeeded' }),
  ];
  expect(findInterrupted(lines)?.finishedSteps).toMatchObject([{ id: 'step' }]);
  const retraction = auditLine('step', 'outcome', { ...step, outcome: 'not-healthy', retracted: true });
  expect(findInterrupted([...lines, retraction])).toBeUndefined();
});

it('distinguishes a console that was closed from an operator who ended the rollout', () => {
  const endLine = (fields: object): string =>
    auditLine('rollout', 'rollout-end', { outcome: 'stopped', ...fields });
  expect(
    findInterrupted([beginLine({ pid: LIVE_PID }), endLine({ interrupted: true })])?.remainingTargets,
  ).toEqual(ALL_TARGETS);
  expect(findInterrupted([beginLine(), endLine({})])).toBeUndefined();
});

it('does not report a rollout as interrupted if it is still running, targets other nodes or another cluster, or is a day old', () => {
  expect(findInterrupted([beginLine({ pid: LIVE_PID })])).toBeUndefined();
  expect(findInterrupted([beginLine({ targets: ['iam@web1'] })])).toBeUndefined();
  expect(findInterrupted([beginLine({ clusterId: 'other' })])).toBeUndefined();
  expect(findInterrupted([beginLine()], START_MS + 24 * 3_600_000)).toBeUndefined();
});

it('ignores a rollout whose targets were all restarted since, or that a later rollout has taken over', () => {
  expect(
    findInterrupted([beginLine(), ...ALL_TARGETS.flatMap((target) => stepLines(target, 'succeeded'))]),
  ).toBeUndefined();
  expect(findInterrupted([beginLine(), beginLine({ id: 'later', pid: LIVE_PID })])).toBeUndefined();
  const refusedEndLine = auditLine('later', 'rollout-end', { outcome: 'stopped' });
  expect(
    findInterrupted([beginLine(), beginLine({ id: 'later', pid: LIVE_PID }), refusedEndLine])
      ?.remainingTargets,
  ).toEqual(ALL_TARGETS);
  expect(
    findInterrupted([beginLine(), beginLine({ id: 'later', pid: LIVE_PID, verb: 'start' })])
      ?.remainingTargets,
  ).toEqual(ALL_TARGETS);
});
