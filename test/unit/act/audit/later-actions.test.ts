/** Tests how later actions in the audit log end failed attempts, drains and the maintenance windows of stops. */

import { describe, expect, it } from 'vitest';
import { failedAttemptsIn } from '../../../../src/act/audit/failed-attempts.ts';
import { drainsUnderWayIn, failedReloadsIn, leftDrainedIn } from '../../../../src/act/audit/leftovers.ts';
import { maintenanceIn } from '../../../../src/act/audit/maintenance-windows.ts';
import { type AuditEntry, nodeOfTarget } from '../../../../src/act/audit/records.ts';
import { RETRY_AFTER_MS } from '../../../../src/diagnose/clues/failed-attempts.ts';
import { targetName } from '../../../../src/model/actions/action-name.ts';
import { inventoryOf, topology } from '../world.ts';

const cluster = { topology, inventory: inventoryOf(2) };

const entry = (verb: string, target: string, outcome: string, units = ['iam.service']): AuditEntry => ({
  id: `${verb} ${target}`,
  atMs: 0,
  cluster: 'test',
  verb,
  target,
  node: nodeOfTarget(target),
  units,
  user: { name: 'alice' },
  commands: [],
  commandLines: [],
  propagatesTo: [],
  starts: [],
  expectedMs: 0,
  previousRuns: new Map(units.map((unit) => [unit, 'before'])),
  end: { atMs: 0, outcome, message: '', interrupted: false, runs: new Map() },
});

describe('a failed attempt', () => {
  const failure = entry('bring-up', 'node01', 'failed');
  const failedTargets = (entries: readonly AuditEntry[], nowMs = 0) =>
    failedAttemptsIn(entries, cluster, nowMs).map(({ target }) => targetName(target));

  it('a failed attempt to bring up a node is forgotten once the retry delay has passed, so that the action can be recommended again', () => {
    expect(failedTargets([failure], RETRY_AFTER_MS - 1)).toEqual(['node01']);
    expect(failedTargets([failure], RETRY_AFTER_MS)).toEqual([]);
  });

  it('a failed bring-up is forgotten after a successful restart on the same node, but not after a restart elsewhere or of unknown outcome', () => {
    expect(failedTargets([failure, entry('restart', 'iam@node01', 'succeeded')])).toEqual([]);
    expect(failedTargets([failure, entry('restart', 'iam@node02', 'succeeded')])).toEqual(['node01']);
    expect(failedTargets([failure, entry('restart', 'iam@node01', 'unknown')])).toEqual(['node01']);
  });
});

describe('the maintenance window of a stopped node', () => {
  const units = ['iam.service', 'fiberlb.service'];
  const silencedAfterStart = (target: string) =>
    maintenanceIn(
      [entry('stop', 'node01', 'succeeded', units), entry('start', target, 'succeeded')],
      cluster,
    ).flatMap(({ runs }) => [...(runs?.keys() ?? [])]);

  it('the maintenance window of a stopped node no longer covers a unit that was started again', () => {
    expect(silencedAfterStart('iam@node01')).toEqual(['fiberlb.service']);
  });

  it('the maintenance window of a stopped node is not affected by a start on another node', () => {
    expect(silencedAfterStart('iam@node02')).toEqual(units);
  });
});

describe('a drained server', () => {
  const restored = { ...entry('restart', 'iam@node01', 'succeeded'), drains: ['web/a'] };
  const unfinished = { ...restored, end: undefined };
  const leftOver = (entries: readonly AuditEntry[], isUnderWay = false) =>
    leftDrainedIn(entries, cluster, () => isUnderWay, 'alice')
      .get('node01')
      ?.map(({ name }) => name);

  it('is left over if its console has died, or has said so', () => {
    const end = restored.end && { ...restored.end, leftDrained: ['web/a'] };
    expect([leftOver([unfinished]), leftOver([{ ...restored, end }])]).toEqual([['web/a'], ['web/a']]);
  });

  it('names the person who drained it, unless that is the operator', () => {
    const personFor = (operator: string) =>
      leftDrainedIn([unfinished], cluster, () => false, operator).get('node01')?.[0]?.by;
    expect([personFor(unfinished.user.name), personFor('somebody')]).toEqual([
      undefined,
      unfinished.user.name,
    ]);
  });

  it('is under way only while its console works on it', () => {
    const namesOf = (one: AuditEntry, isUnderWay: boolean) =>
      drainsUnderWayIn([one], cluster, () => isUnderWay).get('node01');
    expect([namesOf(unfinished, true), namesOf(unfinished, false), namesOf(restored, true)]).toEqual([
      ['web/a'],
      undefined,
      undefined,
    ]);
  });

  it('is deliberate only if the drain itself was asked for', () => {
    const drain = { ...unfinished, verb: 'drain' };
    const isDeliberate = (one: AuditEntry) =>
      leftDrainedIn([one], cluster, () => false, 'alice').get('node01')?.[0]?.isDeliberate;
    expect([isDeliberate(drain), isDeliberate(unfinished)]).toEqual([true, undefined]);
  });

  it.each([
    ['unverified', { target: { kind: 'node' }, isDeliberate: true }],
    ['refused', { target: { kind: 'instance' } }],
  ])('is taken over by the drain of its node only if that is carried out (%s)', (outcome, expected) => {
    const { end, ...drain } = entry('drain', 'node01', outcome);
    const later = { ...drain, drains: ['web/a'], end: end && { ...end, leftDrained: ['web/a'] } };
    expect(leftDrainedIn([unfinished, later], cluster, () => false, 'alice').get('node01')).toMatchObject([
      expected,
    ]);
  });

  it('is not left over while its action runs, or after a later action has put it back', () => {
    expect([leftOver([unfinished], true), leftOver([unfinished, restored])]).toEqual([undefined, undefined]);
  });
});

it('a reload that only the program has rejected counts as failed until a later one works', () => {
  const reload = (outcome: string, exitCode = 0): AuditEntry => {
    const { end, ...fields } = entry('reload', 'iam@node01', outcome);
    return { ...fields, end: end && { ...end, exitCode } };
  };
  const hasFailed = (...entries: readonly AuditEntry[]) => failedReloadsIn(entries, cluster).has('node01');
  expect(hasFailed(reload('failed'), reload('refused'))).toBe(true);
  expect(hasFailed(reload('failed'), reload('succeeded'))).toBe(false);
  expect(hasFailed(reload('failed', 1))).toBe(false);
});
