/** Recognises a service that waits for the first connection to its socket, so that none of its checks is sent. Pure. */

import { isWithheld } from '../../model/checks/failures.ts';
import type { ClusterHealth } from '../../model/cluster.ts';
import { instancesOf } from '../../model/lookup.ts';
import type { UnitFacts } from '../../model/observation.ts';
import type { ServiceName } from '../../model/topology.ts';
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

/** Whether an instance of the service counts as healthy although its checks were not sent. */
export const hasInstanceOnCall = (cluster: ClusterHealth, service: ServiceName): boolean =>
  instancesOf(cluster, service).some(
    ({ verdict, checks }) =>
      verdict === 'ok' && checks.some(({ id }) => isWithheld(cluster.facts.checks.get(id)?.last)),
  );
