/** Tests which repair steps the automatic fix offers on a small cluster, and which it leaves to the operator. */

import { expect, it } from 'vitest';
import {
  causesRemainingAfter,
  hasProvedStep,
  recommendedActions,
  whyUnproved,
} from '../../../../src/act/plan/fix-steps.ts';
import { planRequest } from '../../../../src/act/rollout/fix.ts';
import { actionName } from '../../../../src/model/actions/action-name.ts';
import { subjectName } from '../../../../src/model/finding.ts';
import { RETRYING } from '../rollout/three-services.ts';
import { maintenanceOf } from './situations.ts';
import { FAILED, planOn, type Setup, STOPPED, settingsOf, smallCluster } from './small-cluster.ts';

const services = { app: {}, web: {} };
/** Makes every restart of app hazardous, because a failure would reboot the node. */
const settings = [settingsOf('app.service', { FailureAction: ['reboot'] })];
const needsDecision = (why: string) => expect.stringMatching(`app.* needs your decision: .*${why}`);

// biome-ignore format: one case in a line
it.each<[label: string, setup: Setup, expectedOffer: unknown, unfixedTargets: string[]]>([
  ['nothing has failed', {}, undefined, []],
  ['a unit has failed', { units: { 'app@node01': FAILED } }, true, []],
  ['units are stopped', { units: { 'app@node01': STOPPED, 'web@node01': STOPPED } }, true, []],
  ['the only step has a hazard', { settings, units: { 'app@node01': FAILED } }, needsDecision('the node reboots'), ['app@node01']],
  ['one of two steps has a hazard', { settings, services: { app: {}, web: { needs: ['app'] } }, units: { 'app@node01': FAILED, 'web@node02': FAILED } }, true, ['app@node01']],
  ['the only step is refused', { units: { 'app@node01': { ...FAILED, unitFile: 'disabled' } } }, needsDecision('is disabled'), ['app@node01']],
])("a fix is offered only if it has a safe step, and lists the targets of unsafe steps as left out: %s", (_, setup, expectedOffer, unfixedTargets) => {
  const cluster = smallCluster({ services, ...setup });
  const fix = planRequest({ verb: 'fix', cluster, sudo: false });
  expect(hasProvedStep(cluster)).toEqual(expectedOffer);
  expect(causesRemainingAfter(cluster, fix).flatMap(({ subjects }) => subjects.map(subjectName))).toEqual(unfixedTargets);
  expect(fix.leftOut.map(({ target }) => subjectName(target))).toEqual(unfixedTargets);
});

it('reports a cause as remaining if the fix repairs only some of its nodes', () => {
  const units = { 'app@node01': FAILED, 'app@node02': FAILED };
  const cluster = smallCluster({ units, nodes: 3 });
  const fix = planRequest({ verb: 'fix', cluster, sudo: false });
  expect(causesRemainingAfter(cluster, fix)).toEqual([]);
  expect(causesRemainingAfter(cluster, { ...fix, steps: fix.steps.slice(1) })).toHaveLength(1);
});

it.each([
  ['db@node01', 'it would start a unit that is down for maintenance'],
  ['db@node02', undefined],
])(
  'a rerun is not proved safe if it would start a dependency in maintenance on its own node (maintenance on %s)',
  (name, why) => {
    const cluster = smallCluster({
      services: { db: {}, cache: {}, app: { wants: ['db.service', 'cache.service'] } },
      units: { 'app@node01': FAILED, 'db@node01': STOPPED, 'cache@node01': STOPPED },
      observations: [maintenanceOf(name)],
    });
    expect(whyUnproved(cluster, planOn(cluster, 'rerun'))).toBe(why);
  },
);

it.each<[label: string, setup: Setup, expected: string[]]>([
  ['between two attempts', { units: { 'app@node01': RETRYING } }, ['restart app@node01']],
  ['during an attempt', { units: { 'app@node01': { ...RETRYING, sub: 'start' } } }, ['restart app@node01']],
  ['in maintenance', { units: { 'app@node01': RETRYING }, observations: [maintenanceOf('app@node01')] }, []],
  ['under Pacemaker', { units: { 'app@node01': { ...RETRYING, manager: 'Pacemaker' } } }, []],
])(
  'the fix restarts a unit in a restart loop unless it is in maintenance or managed by Pacemaker: %s',
  (_, setup, expected) => {
    expect(recommendedActions(smallCluster(setup)).map(actionName)).toEqual(expected);
  },
);
