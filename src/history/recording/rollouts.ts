/** Writes rollouts without repeating what their plan and their actions say, and puts them together again. Pure. */

import type { Job } from '../../model/action.ts';
import { targetName } from '../../model/actions/action-name.ts';
import type { Operation, OperationStep } from '../../model/rollout.ts';
import type { WrittenOperation } from './schema/facts.ts';

const OPERATIONS_KEPT = 200;

/** `isKnown`: its plan was written before. */
export const writtenOperation = (operation: Operation, isKnown: boolean): WrittenOperation => {
  const { plan, steps, ...rest } = operation;
  const places = new Map(plan.steps.map((step, place) => [targetName(step.plan.target), place]));
  return {
    ...rest,
    ...(!isKnown && { plan: plan as WrittenOperation['plan'] }),
    steps: steps.map((step) => ({
      place: places.get(targetName(step.plan.target)) ?? -1,
      role: step.role,
      state: step.state,
      ...(step.state === 'ended' && { job: step.job.id, note: step.note }),
    })),
  };
};

const stepOf = (
  { place, role, state, job: id, note }: WrittenOperation['steps'][number],
  { steps }: Operation['plan'],
  jobs: readonly Job[],
): readonly OperationStep[] => {
  const plan = steps[place]?.plan;
  if (plan === undefined) return [];
  if (state !== 'ended') return [{ plan, role, state }];
  const job = jobs.find((one) => one.id === id);
  return job === undefined ? [] : [{ plan, role, state, job, ...(note !== undefined && { note }) }];
};

/** The rollouts after these were written, newest first. `jobs`: all actions so far. */
export const withOperations = (
  known: readonly Operation[],
  written: readonly WrittenOperation[],
  jobs: readonly Job[],
): readonly Operation[] => {
  let operations = known;
  for (const { plan: newPlan, steps, ...rest } of written) {
    const before = operations.find(({ id }) => id === rest.id);
    const plan = newPlan ?? before?.plan;
    if (plan === undefined) continue;
    const operation = { ...rest, plan, steps: steps.flatMap((step) => stepOf(step, plan, jobs)) };
    operations =
      before === undefined
        ? [operation, ...operations].slice(0, OPERATIONS_KEPT)
        : operations.map((one) => (one === before ? operation : one));
  }
  return operations;
};
