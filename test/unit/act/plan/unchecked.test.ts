/** Tests the confirmation of a rolling restart whose nodes could not be read in time. */

import { expect, it } from 'vitest';
import { coversPlan } from '../../../../src/act/plan/consent.ts';
import { acceptingUnread, unreadHazard, withUncheckedNodes } from '../../../../src/act/plan/unchecked.ts';
import type { Plan } from '../../../../src/model/action.ts';
import type { RolloutPlan } from '../../../../src/model/rollout.ts';
import { simulateRollouts } from '../rollout/simulation.ts';
import { planOn, smallCluster } from './small-cluster.ts';

const rollingRestart = () => simulateRollouts({ nodes: 3 }).plan();

const withEachStep = (plan: RolloutPlan, change: Partial<Plan>): RolloutPlan => ({
  ...plan,
  steps: plan.steps.map((step) => ({ ...step, plan: { ...step.plan, ...change } })),
});

it('an unread node makes a safe plan require the name', () => {
  const plan = rollingRestart();
  expect(withUncheckedNodes(plan, []).confirmationText).toBeUndefined();
  expect(withUncheckedNodes(plan, ['node02'])).toMatchObject({
    uncheckedNodes: ['node02'],
    risk: { kind: 'unproved' },
    confirmationText: 'chainfire',
  });
});

it('an unread node changes neither a known risk nor a plan without steps', () => {
  const plan = { ...rollingRestart(), risk: { kind: 'quorum' }, confirmationText: '3 nodes' } as const;
  expect(withUncheckedNodes(plan, ['node02'])).toEqual({ ...plan, uncheckedNodes: ['node02'] });
  expect(withUncheckedNodes({ ...plan, steps: [] }, ['node02']).uncheckedNodes).toBeUndefined();
});

it('the typed name accepts a reading that fails later, but no danger that is observed', () => {
  const plan = rollingRestart();
  const unchecked = withUncheckedNodes(plan, ['node02']);
  const withHazard = (hazard: string) => withEachStep(plan, { hazards: [hazard], risk: { kind: 'hazard' } });
  const unread = withHazard(unreadHazard('the settings of chainfire'));
  expect(coversPlan(unchecked, unread)).toBe(true);
  expect(coversPlan(unchecked, withHazard('data may be lost'))).toBe(false);
  expect(coversPlan(plan, unread)).toBe(false);
});

it('the failed readings are added to the confirmed hazards, and lower no risk', () => {
  const plan = planOn(smallCluster(), 'restart');
  const unread = unreadHazard('the settings of app');
  const current = { ...plan, hazards: [unread, 'a backup runs'] };
  expect(acceptingUnread(plan, plan)).toEqual(plan);
  expect(acceptingUnread(plan, current)).toMatchObject({ hazards: [unread], risk: { kind: 'hazard' } });
  expect(
    acceptingUnread({ ...plan, hazards: ['data may be lost'], risk: { kind: 'quorum' } }, current),
  ).toMatchObject({ hazards: ['data may be lost', unread], risk: { kind: 'quorum' } });
});
