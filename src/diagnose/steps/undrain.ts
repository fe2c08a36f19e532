/** Offers to put a drained server back when the servers that were left to do its work have failed. Pure. */

import { targetName, targetPhrase } from '../../model/actions/action-name.ts';
import type { Cluster, InstanceState } from '../../model/cluster.ts';
import type { Finding } from '../../model/finding.ts';
import { explainedBy, instancesAmong, instancesOn, membersOf } from '../../model/lookup.ts';
import { maintenanceFor } from '../../model/maintenance-windows.ts';
import { type DrainedServer, drainedServers, drainsInFrontOf } from '../health/drains.ts';
import { canTakeOver } from '../health/serving.ts';
import type { NextStep } from './proposal.ts';

/** Returns the cause that has left one of the server's services without a working instance in service, if any. */
const causeBeside = (cluster: Cluster, server: DrainedServer, causes: readonly Finding[]) => {
  const behind = instancesOn(cluster, server.target.node).filter((instance) =>
    drainsInFrontOf(cluster, instance).includes(server),
  );
  if (!behind.every(canTakeOver)) return undefined;
  const serves = (peer: InstanceState): boolean =>
    canTakeOver(peer) && drainsInFrontOf(cluster, peer).length === 0;
  const peers = behind
    .map(({ service }) => membersOf(cluster, service))
    .flatMap((members) => (members.some(serves) ? [] : members.filter((one) => !behind.includes(one))));
  return causes.find((cause) =>
    [...instancesAmong(cluster, cause.subjects), ...explainedBy(cause, cluster)].some(({ id }) =>
      peers.some((peer) => peer.id === id),
    ),
  );
};

/** Returns an undrain for each healthy server whose peers have failed. Maintenance rules that out. */
export const undrainSteps = (cluster: Cluster, causes: readonly Finding[]): readonly NextStep[] => {
  const steps = drainedServers(cluster).flatMap((server): NextStep | [] => {
    const { target } = server;
    const cause = causeBeside(cluster, server, causes);
    if (cause === undefined || maintenanceFor(cluster, target) !== undefined) return [];
    return {
      id: `undrain ${targetName(target)}`,
      cause: cause.id,
      action: { verb: 'undrain', target },
      message: `undrain ${targetPhrase(target)}`,
      why: 'it passes its checks, and no other server is left',
      lastResort: false,
      nodes: [target.node],
      regains: [],
    };
  });
  return [...new Map(steps.map((step) => [step.id, step])).values()];
};
