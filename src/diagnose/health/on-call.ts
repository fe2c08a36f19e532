/** Recognises a service that waits for the first connection to its socket, so that none of its checks is sent. Pure. */

import { isWithheld } from '../../model/checks/failures.ts';
import type { ClusterFacts, InstanceState } from '../../model/cluster.ts';
import type { UnitFacts } from '../../model/observation.ts';
import { awaitsActivation } from '../../model/unit-state.ts';
import type { InstanceInput } from './evaluation-input.ts';

/** Waiting is no fault, except in a member of a quorum, whose vote is missing meanwhile. */
export const isOnCall = (
  { service, checkIds, checks }: InstanceInput,
  unit: UnitFacts | undefined,
): boolean =>
  unit !== undefined &&
  awaitsActivation(unit) &&
  service.quorum === undefined &&
  checkIds.length > 0 &&
  checkIds.every((id) => isWithheld(checks.get(id)?.last));

/** Whether one of the instances counts as healthy although its checks were not sent. */
export const isAnyOnCall = (instances: readonly InstanceState[], facts: ClusterFacts): boolean =>
  instances.some(
    ({ verdict, checks }) =>
      verdict === 'ok' && checks.some(({ id }) => isWithheld(facts.checks.get(id)?.last)),
  );
