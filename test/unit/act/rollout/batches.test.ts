/** Tests which targets of a rollout run, whether they take turns, and how long that may take. */

import { expect, it } from 'vitest';
import {
  conflictingRollout,
  planRollout,
  type RolloutInput,
  totalsOf,
} from '../../../../src/act/rollout/plan.ts';
import type { Verb } from '../../../../src/model/action.ts';
import { REBOOT } from '../../../../src/model/actions/custom-command.ts';
import { FAILED, planOn, type Setup, settingsOf, smallCluster } from '../plan/small-cluster.ts';
import { rolloutAt, targetOf } from './three-services.ts';

const BOTH = ['app@node01', 'app@node02'];
const allFailed = { units: { 'app@node01': FAILED, 'app@node02': FAILED } };

const rollout = (setup: Setup, verb: Verb, names = BOTH, more: Partial<RolloutInput> = {}) =>
  planRollout({
    cluster: smallCluster(setup),
    verb,
    targets: names.map(targetOf),
    name: 'all',
    batch: 1,
    sudo: false,
    ...more,
  });

it('adds up the times of batches and of the steps on one node, and waits longer after slow steps', () => {
  const cluster = smallCluster();
  const step = (name: string, expectedMs: number) =>
    ({
      plan: { ...planOn(cluster, 'restart', name), expectedMs, users: ['No orders.'] },
      role: 'plain',
    }) as const;
  const first = [step('node01', 20_000), step('node01', 20_000), step('node02', 30_000)];
  expect(totalsOf([first, [step('node02', 60_000)]])).toMatchObject({
    expectedMs: 100_000,
    gateMs: 180_000,
    users: ['No orders.'],
  });
});

// biome-ignore format: one case in a line
it.each<[string, Setup, boolean]>([
  ['one of them runs', { units: { 'app@node01': FAILED } }, true],
  ['all have failed', allFailed, false],
  ['all have failed, and turns would not avoid their hazard', { ...allFailed, settings: [settingsOf('app.service', { FailureAction: ['reboot'] })] }, false],
])('decides whether restarts take turns if %s', (_, setup, gated) => {
  expect(rollout(setup, 'restart').gated).toBe(gated);
});

it('runs a custom command in turns, even on failed units', () => {
  const customCommand = { ...REBOOT, name: 'flush', run: ['flush'], reboots: false, services: ['app'] };
  expect(rollout(allFailed, 'run', BOTH, { customCommand })).toMatchObject({ customCommand, gated: true });
});

it.each<[string, string, Setup['units'], number]>([
  ['on the same node', 'web@node01', {}, 1],
  ['on another node', 'web@node02', {}, 2],
  ['of a refused target', 'web@node01', { 'app@node01': { load: 'masked' } }, 2],
])('decides whether a dependant %s needs a step of its own', (_, web, units, steps) => {
  const services = { app: {}, web: { requires: ['app.service'] } };
  expect(rollout({ services, units }, 'restart', ['app@node01', web]).steps).toHaveLength(steps);
});

it('is refused with the reason of each target if none can run', () => {
  expect(rollout({}, 'start')).toMatchObject({
    leftOut: [],
    refusals: [expect.stringContaining('node01'), expect.stringContaining('node02')],
  });
});

it('has an empty plan without targets', () => {
  expect(rollout({}, 'restart', [])).toMatchObject({
    steps: [],
    leftOut: [],
    quorum: [],
    refusals: ['no targets'],
  });
});

it('reserves its nodes until it has ended', () => {
  const running = rolloutAt(rollout({}, 'restart'), 'running');
  expect(conflictingRollout([targetOf('node02')], [running])).toEqual(['restart all is still running']);
  expect(conflictingRollout([targetOf('node03')], [running])).toEqual([]);
  expect(conflictingRollout([targetOf('node02')], [{ ...running, state: 'done' }])).toEqual([]);
});
