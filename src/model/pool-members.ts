/** Relates the servers in the pools of a load balancer to the instances of the cluster. Pure. */

import type { PoolServer } from './backends.ts';
import type { ClusterHealth, InstanceState } from './cluster.ts';
import type { NodeName } from './inventory.ts';
import { instanceAt, nodeByName } from './lookup.ts';
import { portsOf, serviceByName, transitiveClosure } from './topology/graph.ts';
import { isLoopbackAddress } from './traffic.ts';

/** Returns the instance, and the proxies on its node that pass requests to it. */
export const withLocalProxies = (cluster: ClusterHealth, instance: InstanceState): readonly InstanceState[] =>
  transitiveClosure([instance], ({ service, node }) =>
    cluster.topology.services
      .filter(({ proxySyntax, sameNode }) => proxySyntax !== undefined && sameNode?.includes(service))
      .flatMap(({ name }) => instanceAt(cluster, { service: name, node }) ?? []),
  );

/** Returns a test of whether a server of the balancer on `balancerNode` is this instance. */
export const serverMatcher = (cluster: ClusterHealth, balancerNode: NodeName, instance: InstanceState) => {
  const { node } = instance;
  const clusterNode = nodeByName(cluster.inventory, node);
  const service = serviceByName(cluster.topology, instance.service);
  const ports = (service ? portsOf(service) : []).map((port) => clusterNode?.ports.get(port) ?? port);
  const addresses = [node, clusterNode?.address, ...(cluster.facts.processStats.get(node)?.addresses ?? [])];
  const isOnNode = (host: string): boolean =>
    isLoopbackAddress(host) ? node === balancerNode : addresses.includes(host);
  return (server: Pick<PoolServer, 'hosts' | 'ports'>): boolean =>
    server.ports.some((port) => ports.includes(port)) && server.hosts.some(isOnNode);
};
