/**
 * Tests how problems of a unit file are reported: load errors that prevent a start, and changes that take effect
 * later. The instance is plasmavmc on node02 of the built-in topology.
 */

import { describe, expect, test } from 'vitest';
import type { InstanceState } from '../../../../src/model/cluster.ts';
import { loadFault, unitNotes } from '../../../../src/model/load-faults.ts';
import type { UnitFacts } from '../../../../src/model/observation.ts';
import { reasonWithText } from '../../../helpers/reason-matcher.ts';
import { problemsOf } from '../problems.ts';
import {
  afterPolls,
  evaluateWorld,
  failingProbe,
  makeUnit,
  type World,
  withSnapshot,
  worldWithNodes,
} from '../world.ts';

const ID = 'plasmavmc@node02';
const stateWithUnit = (world: World, facts: Partial<UnitFacts>): InstanceState => {
  const found = evaluateWorld(
    withSnapshot(world, 'node02', [makeUnit('plasmavmc', facts), makeUnit('iam')]),
  ).instances.get(ID);
  if (found === undefined) throw new Error('no instance');
  return found;
};
const healthyWorld = (): World => afterPolls(worldWithNodes(3), 3);
const refusingWorld = (): World =>
  afterPolls(healthyWorld(), 2, (target, atMs) =>
    target.instance === ID ? failingProbe(atMs, 'refused') : undefined,
  );

/** Each row: load state, label, reason if the unit is stopped, reason if it still runs, and advice. */
const FAULTS: readonly (readonly [string, string, string, string, RegExp])[] = [
  [
    'not-found',
    'no unit',
    'no such unit: deploy it',
    'runs, but systemd knows no such unit',
    /deploy plasmavmc\.service/u,
  ],
  ['masked', 'masked', 'unit is masked: unmask it', 'runs, but its unit is masked', /systemctl unmask/u],
  [
    'bad-setting',
    'bad unit',
    'unit file has a bad setting: fix it',
    'runs, but its unit file has a bad setting',
    /systemd-analyze verify/u,
  ],
  [
    'error',
    'bad unit',
    'unit file cannot be read: fix it',
    'runs, but its unit file cannot be read',
    /daemon-reload/u,
  ],
];

describe('a unit that systemd cannot start', () => {
  test.each(FAULTS)(
    'a unit that systemd cannot load is down if stopped and degraded if running (load state %s)',
    (load, label, reason, reasonWhileRunning, advice) => {
      expect(stateWithUnit(refusingWorld(), { load, active: 'inactive', sub: 'dead' })).toMatchObject({
        verdict: 'down',
        label,
        reason: reasonWithText(reason),
      });
      expect(stateWithUnit(healthyWorld(), { load, active: 'active' })).toMatchObject({
        verdict: 'degraded',
        conditions: { checks: { verdict: 'ok' }, warning: { verdict: 'degraded' } },
        reason: reasonWithText(reasonWhileRunning),
      });
      expect(loadFault(makeUnit('plasmavmc', { load }))?.advice('plasmavmc.service')).toMatch(advice);
    },
  );

  test('a unit whose file loads correctly has no load fault', () => {
    expect(loadFault(makeUnit('plasmavmc'))).toBeUndefined();
  });
});

describe('a note on a unit file', () => {
  test('a running but disabled unit is ok, with the note "will not start at boot"', () => {
    expect(stateWithUnit(healthyWorld(), { unitFile: 'disabled' })).toMatchObject({
      verdict: 'ok',
      label: '4 ms',
      reason: reasonWithText('disabled: will not start at boot (:enable)'),
    });
    expect(unitNotes(makeUnit('plasmavmc', { unitFile: 'disabled' }))[0]?.advice).toContain(
      'systemctl enable plasmavmc.service',
    );
  });

  test('a unit whose file has changed on disk is ok, with the note "needs daemon-reload"', () => {
    expect(stateWithUnit(healthyWorld(), { needsReload: true })).toMatchObject({
      verdict: 'ok',
      reason: reasonWithText('unit file changed on disk: needs daemon-reload'),
    });
  });

  test('an instance with passing checks is ok, with a note, when systemctl cannot show its unit', () => {
    const facts = { load: 'unreadable', active: 'unknown', sub: 'unknown' };
    expect(stateWithUnit(healthyWorld(), facts)).toMatchObject({
      verdict: 'ok',
      reason: reasonWithText('systemctl cannot show its unit'),
    });
    expect(unitNotes(makeUnit('plasmavmc', facts))[0]?.advice).toContain('systemctl cat plasmavmc.service');
  });

  test('notes on a unit file leave the cluster healthy and are not listed as problems', () => {
    const world = withSnapshot(healthyWorld(), 'node02', [
      makeUnit('plasmavmc', { unitFile: 'disabled', needsReload: true }),
    ]);
    expect(evaluateWorld(world).verdict).toBe('ok');
    expect(problemsOf(evaluateWorld(world))).toEqual([]);
    expect(unitNotes(makeUnit('plasmavmc', { unitFile: 'disabled', needsReload: true }))).toHaveLength(2);
  });

  test('a unit whose file state is enabled, static or unknown gets no note', () => {
    for (const unitFile of ['enabled', 'static', '', undefined]) {
      const facts = unitFile === undefined ? {} : { unitFile };
      expect(unitNotes(makeUnit('plasmavmc', { ...facts, needsReload: false }))).toEqual([]);
    }
  });
});
