/** Compares what the audit log says that actions have left behind with the present state of the cluster. Pure. */

import { localTimeAt } from '../../facts/node-clock.ts';
import type { FailedReload } from '../../model/attempt-schema.ts';
import type { ClusterHealth } from '../../model/cluster.ts';
import { balancerSuffix, haproxyDrainName } from '../../model/drain.ts';
import type { LeftDrained } from '../../model/drain-schema.ts';
import type { NodeName } from '../../model/inventory.ts';
import { unitOn } from '../../model/lookup.ts';
import { isUp } from '../../model/unit-state.ts';
import { loggedBackends } from './log-errors.ts';

/** Whether the balancer's log shows that somebody else, or a reload, has put the server back. */
const isBackInService = (cluster: ClusterHealth, { name }: LeftDrained): boolean => {
  const balancer = cluster.instances.values().find((instance) => name.endsWith(balancerSuffix(instance)));
  const backends = balancer && loggedBackends(cluster, balancer);
  if (balancer === undefined || backends === undefined) return false;
  return !backends.some((backend) =>
    backend.unusable.some((server) => haproxyDrainName(backend.name, server.name, balancer) === name),
  );
};

/** Returns the servers that an action has drained, and that are not known to be back. */
export const leftDrained = (cluster: ClusterHealth): readonly LeftDrained[] =>
  [...cluster.facts.leftDrained.values()].flat().filter((server) => !isBackInService(cluster, server));

/** Returns the node's units whose last reload has failed. A restart, or a later reload by anybody, ends that. */
export const failedReloadsOn = (cluster: ClusterHealth, node: NodeName): readonly FailedReload[] =>
  (cluster.facts.failedReloads.get(node) ?? []).filter(({ unit: name, invocation, endedMs }) => {
    const unit = unitOn(cluster, node, name);
    if (unit?.invocation !== invocation || !isUp(unit)) return false;
    // A reload passes through the state `reloading`, and so renews this time.
    return (localTimeAt(cluster.facts.clocks.get(node) ?? [], unit.stateChangeMs ?? 0) ?? 0) <= endedMs;
  });
