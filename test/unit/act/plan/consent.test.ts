/** Tests which changes of a plan an earlier yes still covers. */
import { expect, it } from 'vitest';
import { coversPlan } from '../../../../src/act/plan/consent.ts';
import type { Plan } from '../../../../src/model/action.ts';
import type { RolloutPlan } from '../../../../src/model/rollout.ts';
import { rolling } from '../rollout/rolling.ts';

const READ = rolling({ nodes: 3 }).plan();
const COMMAND = READ.steps[1]?.plan.commands.at(-1) ?? [];

const secondStep = (change: Partial<Plan>): Partial<RolloutPlan> => ({
  steps: READ.steps.map((step, at) => (at === 1 ? { ...step, plan: { ...step.plan, ...change } } : step)),
});

it.each<[string, Partial<RolloutPlan>, boolean, boolean]>([
  ['another order', { steps: READ.steps.toReversed() }, true, true],
  ['no reset of the start limit', secondStep({ commands: [COMMAND] }), true, true],
  ['fewer steps', { steps: READ.steps.slice(1) }, false, false],
  ['all steps at once', { gated: false }, false, false],
  ['another target', secondStep({ target: { kind: 'node', node: 'node09' } }), false, false],
  ['another command', secondStep({ commands: [[...COMMAND, 'iam.service']] }), false, false],
  ['a name to type', { confirmationText: 'other' }, false, true],
  ['a further unit', secondStep({ starts: ['iam.service'] }), false, true],
  ['a hazard', secondStep({ hazards: ['data may be lost'] }), false, true],
  ['a risk', secondStep({ risk: { kind: 'quorum' } }), false, true],
  ['a side effect', secondStep({ effects: ['a container stops'] }), false, true],
])('compares a plan with one that has %s', (_, change, isCovered, isReverseCovered) => {
  const other = { ...READ, ...change };
  expect(coversPlan(READ, other)).toBe(isCovered);
  expect(coversPlan(other, READ)).toBe(isReverseCovered);
  expect(coversPlan(other, other)).toBe(true);
});
