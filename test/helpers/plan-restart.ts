/** Plans the restart of an instance that is given by its id, such as `chainfire@node02`. */
import { type PlanInput, planAction } from '../../src/act/plan/plan.ts';
import type { ActionTarget, Plan } from '../../src/model/action.ts';
import type { InstanceId } from '../../src/model/inventory.ts';

export const instanceTarget = (instance: InstanceId): ActionTarget => {
  const [service = '', node = ''] = instance.split('@');
  return { kind: 'instance', service, node };
};

export const planRestart = ({
  instance,
  ...input
}: Omit<PlanInput, 'verb' | 'target'> & { readonly instance: InstanceId }): Plan =>
  planAction({ ...input, verb: 'restart', target: instanceTarget(instance) });
