/** Compares what the audit log says that actions have left behind with the present state of the cluster. Pure. */

import { localTimeAt } from '../../facts/node-clock.ts';
import type { FailedReload } from '../../model/attempt-schema.ts';
import type { ClusterHealth } from '../../model/cluster.ts';
import type { NodeName } from '../../model/inventory.ts';
import { unitOn } from '../../model/lookup.ts';
import { isUp } from '../../model/unit-state.ts';

/** Returns the node's units whose last reload has failed. A restart, or a later reload by anybody, ends that. */
export const failedReloadsOn = (cluster: ClusterHealth, node: NodeName): readonly FailedReload[] =>
  (cluster.facts.failedReloads.get(node) ?? []).filter(({ unit: name, invocation, endedMs }) => {
    const unit = unitOn(cluster, node, name);
    if (unit?.invocation !== invocation || !isUp(unit)) return false;
    // A reload passes through the state `reloading`, and so renews this time.
    return (localTimeAt(cluster.facts.clocks.get(node) ?? [], unit.stateChangeMs ?? 0) ?? 0) <= endedMs;
  });
