/**
 * Tests which targets of a rollout get a step, the expected duration, and whether the rollout is gated, that is
 * whether each step waits for the previous one to recover.
 */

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
import { rolloutWithProgress, targetOf } from './three-services.ts';

const BOTH_INSTANCES = ['app@node01', 'app@node02'];
const allFailed = { units: { 'app@node01': FAILED, 'app@node02': FAILED } };

const rolloutPlan = (
  setup: Setup,
  verb: Verb,
  names = BOTH_INSTANCES,
  overrides: Partial<RolloutInput> = {},
) =>
  planRollout({
    cluster: smallCluster(setup),
    verb,
    targets: names.map(targetOf),
    name: 'all',
    batch: 1,
    sudo: false,
    ...overrides,
  });

it('the expected duration and the health gate timeout of a rollout follow from the durations of its steps', () => {
  const cluster = smallCluster();
  const step = (name: string, expectedMs: number) =>
    ({
      plan: {
        ...planOn(cluster, 'restart', name),
        expectedMs,
        estimatedMs: expectedMs + 1000,
        users: ['No orders.'],
      },
      role: 'plain',
    }) as const;
  const firstBatch = [step('node01', 20_000), step('node01', 20_000), step('node02', 30_000)];
  expect(totalsOf([firstBatch, [step('node02', 60_000)]])).toMatchObject({
    expectedMs: 103_000,
    gateMs: 180_000,
    users: ['No orders.'],
  });
});

// biome-ignore format: one case in a line
it.each<[label: string, setup: Setup, gated: boolean]>([
  ['one instance is running', { units: { 'app@node01': FAILED } }, true],
  ['all have failed', allFailed, false],
  ['all have failed, and their hazard does not depend on the order', { ...allFailed, settings: [settingsOf('app.service', { FailureAction: ['reboot'] })] }, false],
])("restarts run one at a time unless every instance has already failed: %s", (_, setup, gated) => {
  expect(rolloutPlan(setup, 'restart').gated).toBe(gated);
});

it('runs a custom command on one target at a time, even on failed units', () => {
  const customCommand = { ...REBOOT, name: 'flush', run: ['flush'], reboots: false, services: ['app'] };
  expect(rolloutPlan(allFailed, 'run', BOTH_INSTANCES, { customCommand })).toMatchObject({
    customCommand,
    gated: true,
  });
});

it.each<[label: string, dependant: string, units: Setup['units'], stepCount: number]>([
  ['on the same node', 'web@node01', {}, 1],
  ['on another node', 'web@node02', {}, 2],
  ['of a refused target', 'web@node01', { 'app@node01': { load: 'masked' } }, 2],
])(
  'a dependant gets its own restart step unless another step already restarts it: a dependant %s',
  (_, dependant, units, stepCount) => {
    const services = { app: {}, web: { requires: ['app.service'] } };
    expect(rolloutPlan({ services, units }, 'restart', ['app@node01', dependant]).steps).toHaveLength(
      stepCount,
    );
  },
);

it('refuses a rollout with the reason for each target if no target can run', () => {
  expect(rolloutPlan({}, 'start')).toMatchObject({
    leftOut: [],
    refusals: [expect.stringContaining('node01'), expect.stringContaining('node02')],
  });
});

it('refuses a rollout without targets', () => {
  expect(rolloutPlan({}, 'restart', [])).toMatchObject({
    steps: [],
    leftOut: [],
    quorum: [],
    refusals: ['no targets'],
  });
});

it('a rollout blocks other rollouts on its nodes until it has ended', () => {
  const running = rolloutWithProgress(rolloutPlan({}, 'restart'), 'running');
  expect(conflictingRollout([targetOf('node02')], [running])).toEqual(['restart all is still running']);
  expect(conflictingRollout([targetOf('node03')], [running])).toEqual([]);
  expect(conflictingRollout([targetOf('node02')], [{ ...running, state: 'done' }])).toEqual([]);
});
