/** Adds a condition to an instance, and derives its verdict, reason and label anew. Nothing else sets these. Pure. */

import type { InstanceState } from '../../model/cluster.ts';
import { type Aspect, type Condition, shownCondition } from '../../model/health-conditions.ts';
import { isStandby } from '../../model/lookup.ts';
import { reasonCell } from '../reasons/text.ts';

export type Assessed = Pick<InstanceState, 'conditions' | 'verdict' | 'reason' | 'label'>;

/** Returns the same instance if there is no condition. */
export const withCondition = <Instance extends Assessed>(
  instance: Instance,
  aspect: Aspect,
  condition: Condition | undefined,
): Instance => {
  if (condition === undefined) return instance;
  const conditions = { ...instance.conditions, [aspect]: condition };
  const { verdict, reason } = shownCondition({ conditions });
  // The label of a working instance is its latency, also if it has a remark.
  const keepsLabel = verdict === 'ok' && !isStandby({ reason });
  return {
    ...instance,
    conditions,
    verdict,
    reason,
    label: keepsLabel ? instance.label : reasonCell(reason),
  };
};
