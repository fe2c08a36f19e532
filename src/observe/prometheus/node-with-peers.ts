/** Uses Prometheus to find the services of a node, and the other nodes that must be watched together with it. */

import { hostIn, probedService, type Sample } from '../../model/fleet.ts';
import type { NodeName } from '../../model/inventory.ts';
import { sentenceList } from '../../model/text/phrases.ts';
import { hasUnit } from '../../model/topology/service-units.ts';
import type { Service, ServiceName } from '../../model/topology.ts';
import { type PrometheusClient, type PrometheusFailure, prometheusFailure } from './client.ts';
import { membersQuery, probesQuery, unitsQuery, type WatchedFleet } from './queries.ts';

export type NodeWithPeers =
  | {
      readonly ok: true;
      /** The node and the other members of its groups, each with its services. */
      readonly nodes: ReadonlyMap<NodeName, readonly ServiceName[]>;
      /** Services with a quorum that are left out: votes could not be counted, because not all members are known. */
      readonly leftOut: readonly ServiceName[];
    }
  | PrometheusFailure;

/** Returns the services for which one of the samples reports a unit or a probe. */
const reportedServices = (services: readonly Service[], samples: readonly Sample[]): readonly Service[] =>
  services.filter((service) =>
    samples.some(
      ({ labels }) => hasUnit(service, labels.name ?? '') || probedService(services, labels) === service.name,
    ),
  );

/** Removes the services in `leftOut`, and the nodes that run nothing else. Fails if `node` itself has none left. */
const watchableNodes = (
  node: NodeName,
  nodes: ReadonlyMap<NodeName, readonly Service[]>,
  leftOut: ReadonlySet<ServiceName>,
): NodeWithPeers => {
  if (nodes.get(node)?.length === 0) {
    const remedy = `check the name, or watch the node alone: plasmatop --nodes ${node}`;
    return prometheusFailure(`Prometheus knows no service on ${node}`, remedy);
  }
  const watchable = [...nodes]
    .map(
      ([name, services]) =>
        [name, services.flatMap((service) => (leftOut.has(service.name) ? [] : service.name))] as const,
    )
    .filter(([, services]) => services.length > 0);
  if (!watchable.some(([name]) => name === node)) {
    const problem = `${node} runs only ${sentenceList([...leftOut])}, whose members are too many to watch`;
    return prometheusFailure(problem, 'give those that matter: plasmatop --nodes A,B,C');
  }
  return { ok: true, nodes: new Map(watchable), leftOut: [...leftOut] };
};

/** Returns the node and the other members of its quorums, because a quorum can be evaluated only with all members. */
export const findNodeWithPeers = async (
  node: NodeName,
  fleet: WatchedFleet,
  runQuery: PrometheusClient['runQuery'],
): Promise<NodeWithPeers> => {
  const { topology, prometheus } = fleet;
  const nodes = new Map<NodeName, readonly Service[]>();
  const leftOut = new Set<ServiceName>();
  const queriedServices = new Set<ServiceName>();
  const queue = [node];
  for (let name = queue.shift(); name !== undefined; name = queue.shift()) {
    if (nodes.has(name)) continue;
    const units = await runQuery(unitsQuery(fleet, name));
    const probes = await runQuery(probesQuery(fleet, [name]));
    if (!units.ok) return units;
    if (!probes.ok) return probes;
    const nodeServices = reportedServices(topology.services, [...units.samples, ...probes.samples]);
    nodes.set(name, nodeServices);
    const newQuorums = nodeServices.filter(
      (service) => service.quorum !== undefined && !queriedServices.has(service.name),
    );
    for (const service of newQuorums) {
      queriedServices.add(service.name);
      const members = await runQuery(membersQuery(fleet, service));
      if (!members.ok) return members;
      if (members.samples.length === 0) leftOut.add(service.name);
      queue.push(...members.samples.flatMap(({ labels }) => hostIn(labels[prometheus.node] ?? '') || []));
    }
  }
  return watchableNodes(node, nodes, leftOut);
};
