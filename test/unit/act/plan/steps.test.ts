/**
 * Tests the projected cluster states against which the later steps of a repair are checked, and when a manual step
 * can be replaced by a rerun.
 */

import { expect, it } from 'vitest';
import {
  actionsFor,
  plannedSteps,
  projectBetweenRestarts,
  projectUnitsRunning,
  runGuard,
} from '../../../../src/act/plan/steps.ts';
import type { UnitFacts } from '../../../../src/model/observation.ts';
import { RETRYING, STARTING, targetOf } from '../rollout/three-services.ts';
import { maintenanceOf } from './situations.ts';
import { FAILED, type Setup, smallCluster } from './small-cluster.ts';

const rerun = { verb: 'rerun', target: targetOf('app@node01') } as const;

it.each<[label: string, facts: Partial<UnitFacts>, refusalCount: number]>([
  ['allows a rerun of a unit in a restart loop', { ...RETRYING, sub: 'start' }, 0],
  ['still refuses a rerun of a unit in its first start', STARTING, 1],
])(
  'when planning for the pause between two automatic restarts by systemd, the guard %s',
  (_, facts, refusalCount) => {
    const cluster = smallCluster({ units: { 'app@node01': facts } });
    expect(runGuard(cluster, rerun).refusals).toHaveLength(1);
    expect(runGuard(projectBetweenRestarts(cluster, 'node01'), rerun).refusals).toHaveLength(refusalCount);
  },
);

it('projectUnitsRunning marks the given units as healthy only on the node of the action', () => {
  const cluster = smallCluster({
    services: { app: {}, db: {} },
    units: { 'app@node01': FAILED, 'db@node01': FAILED, 'db@node02': FAILED },
  });
  const { instances } = projectUnitsRunning(cluster, rerun, ['db.service']);
  const healthy = [...instances.values()].filter(({ verdict }) => verdict === 'ok').map(({ id }) => id);
  expect(healthy.toSorted()).toEqual(['app@node02', 'db@node01']);
});

// biome-ignore format: one case in a line
it.each<[label: string, setup: Setup, isRerun: boolean]>([
  ['is in a restart loop', { units: { 'app@node01': RETRYING } }, true],
  ['has failed for good', { units: { 'app@node01': FAILED } }, false],
  ['runs', {}, false],
  ['is in maintenance', { units: { 'app@node01': RETRYING }, observations: [maintenanceOf('node01')] }, false],
  ['belongs to Pacemaker', { units: { 'app@node01': { ...RETRYING, manager: 'Pacemaker' } } }, false],
])('a suggested manual repair is replaced by a rerun only if the unit is in a restart loop, not in maintenance and not run by Pacemaker: the unit %s', (_, setup, isRerun) => {
  const steps = plannedSteps(smallCluster({ units: { 'app@node01': FAILED } }));
  const actions = steps.map((step) => actionsFor(smallCluster(setup), { ...step, action: undefined, manualTarget: rerun.target }));
  expect(actions).toEqual([isRerun ? [rerun] : []]);
});
