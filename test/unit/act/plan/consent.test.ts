/**
 * Tests `coversPlan`, which decides whether the confirmation of one plan is still valid for a changed plan. The
 * confirmed plan is a rolling restart on three nodes.
 */

import { expect, it } from 'vitest';
import { coversPlan } from '../../../../src/act/plan/consent.ts';
import type { Plan } from '../../../../src/model/action.ts';
import type { RolloutPlan } from '../../../../src/model/rollout.ts';
import { simulateRollouts } from '../rollout/simulation.ts';

const CONFIRMED_PLAN = simulateRollouts({ nodes: 3 }).plan();
const COMMAND = CONFIRMED_PLAN.steps[1]?.plan.commands.at(-1) ?? [];

const withSecondStep = (change: Partial<Plan>): Partial<RolloutPlan> => ({
  steps: CONFIRMED_PLAN.steps.map((step, index) =>
    index === 1 ? { ...step, plan: { ...step.plan, ...change } } : step,
  ),
});

it.each<[label: string, change: Partial<RolloutPlan>, isCovered: boolean, isReverseCovered: boolean]>([
  ['another order', { steps: CONFIRMED_PLAN.steps.toReversed() }, true, true],
  ['no reset of the start limit', withSecondStep({ commands: [COMMAND] }), true, true],
  ['fewer steps', { steps: CONFIRMED_PLAN.steps.slice(1) }, false, false],
  ['all steps at once', { gated: false }, false, false],
  ['another target', withSecondStep({ target: { kind: 'node', node: 'node09' } }), false, false],
  ['another command', withSecondStep({ commands: [[...COMMAND, 'iam.service']] }), false, false],
  ['a name to type', { confirmationText: 'other' }, false, true],
  ['a further unit', withSecondStep({ starts: ['iam.service'] }), false, true],
  ['a hazard', withSecondStep({ hazards: ['data may be lost'] }), false, true],
  ['a risk', withSecondStep({ risk: { kind: 'quorum' } }), false, true],
  ['a side effect', withSecondStep({ effects: ['a container stops'] }), false, true],
])(
  'a confirmation stays valid only if the plan keeps its steps and gains no risk (the plans differ by: %s)',
  (_, change, isCovered, isReverseCovered) => {
    const changedPlan = { ...CONFIRMED_PLAN, ...change };
    expect(coversPlan(CONFIRMED_PLAN, changedPlan)).toBe(isCovered);
    expect(coversPlan(changedPlan, CONFIRMED_PLAN)).toBe(isReverseCovered);
    expect(coversPlan(changedPlan, changedPlan)).toBe(true);
  },
);
