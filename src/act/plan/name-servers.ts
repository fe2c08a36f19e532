/** Finds the nodes that lose name resolution if an action interrupts a name server. Pure. */

import { canTakeOver } from '../../diagnose/health/serving.ts';
import { nameServerAt } from '../../diagnose/signals/names.ts';
import type { Action } from '../../model/action.ts';
import type { InstanceState } from '../../model/cluster.ts';
import type { NodeName } from '../../model/inventory.ts';
import type { NameServer } from '../../model/names.ts';
import { interruptedUnits } from '../../model/planned-change.ts';
import { listNodes } from '../../model/text/name-lists.ts';
import { serviceByName } from '../../model/topology/graph.ts';
import type { ChangeSet } from './changes.ts';
import { createDownPredicate } from './forecast.ts';

/** Warns of each interrupted name server on which some node relies, with no other one that answers it. */
export const nameServerHazards = (
  input: ChangeSet & { readonly running?: readonly Action[] },
): readonly string[] => {
  const { cluster, node, changes, running = [] } = input;
  if (cluster.facts.names.size === 0) return [];
  const scope = { cluster, node, running, stoppedBefore: [], repairedBefore: new Set<never>() };
  const isDown = createDownPredicate(scope, interruptedUnits(changes));
  const isInterrupted = (instance: InstanceState): boolean => {
    const service = serviceByName(cluster.topology, instance.service);
    return service !== undefined && isDown(service, instance.node);
  };
  /** The interrupted instance without which none of these servers is left. */
  const lastServer = (servers: readonly NameServer[], client: NodeName): InstanceState | undefined => {
    const instances = servers.flatMap(({ address, answers }) =>
      answers === false ? [] : [nameServerAt(address, client, cluster)],
    );
    const isCovered = instances.some((one) => one === undefined || (canTakeOver(one) && !isInterrupted(one)));
    return isCovered ? undefined : instances.find((one) => one?.node === node && isInterrupted(one));
  };
  const isRebooted = changes.some(({ kind }) => kind === 'node-down');
  const losses = [...cluster.facts.names]
    .filter(([client]) => client !== node || !isRebooted)
    .flatMap(([client, { servers }]) =>
      [...Map.groupBy(servers, ({ isUpstream }) => isUpstream).values()].flatMap((group) => {
        const server = lastServer(group, client);
        return server ? { service: server.service, client } : [];
      }),
    );
  return [...Map.groupBy(losses, ({ service }) => service)].map(([service, group]) => {
    const clients = listNodes(group.map(({ client }) => client).toSorted());
    return `names would not resolve on ${clients}: ${service} on ${node} is the only name server that answers there`;
  });
};
