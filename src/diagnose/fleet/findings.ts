/**
 * Separates causes from symptoms in a fleet (a cluster too large to poll over ssh), by passing the faults that
 * Prometheus reports through the ordinary diagnosis. A fleet is too large for that as a whole. Each distinct set of
 * faults on a node is therefore evaluated once, in a made-up cluster of two nodes: the faulty one, and one that stands
 * for all others. Pure.
 */

import { groupsOf } from '../../model/collections.ts';
import type { Fault, FleetService } from '../../model/fleet.ts';
import { instanceId } from '../../model/inventory.ts';
import type { Topology } from '../../model/topology-schema.ts';
import { evaluateModelCluster, reducedTopology, type ServiceFaults, UNIT_STATES } from './model-cluster.ts';

const FAULTY_NODE = 'faulty';
const OTHER_NODES = 'others';
/** The faults that the causal graph traces to another service. A fault on nodes that are only counted stands alone. */
export const explainedFaults = (
  topology: Topology,
  faults: readonly Fault[],
  services: readonly FleetService[],
): ReadonlySet<Fault> => {
  const reduced = reducedTopology(topology);
  const otherNodesFaults: ServiceFaults = new Map(
    services.map(({ name, down, total }) => [name, down === total ? 'failed' : undefined]),
  );
  const faultsByNode = groupsOf(
    faults.filter(({ kind }) => kind in UNIT_STATES),
    // A counted fault has no node. As its own key, it forms a group by itself.
    (fault) => fault.node ?? fault,
  );
  const nodesByFaultSet = groupsOf(faultsByNode, (nodeFaults) =>
    nodeFaults
      .map(({ service, kind }) => `${service} ${kind}`)
      .toSorted()
      .join(),
  );
  const explained = nodesByFaultSet.flatMap((nodes) => {
    const faultyNodeFaults: ServiceFaults = new Map(nodes[0].map(({ service, kind }) => [service, kind]));
    const { causes } = evaluateModelCluster(
      reduced,
      new Map([
        [FAULTY_NODE, faultyNodeFaults],
        [OTHER_NODES, otherNodesFaults],
      ]),
    );
    const symptoms = new Set(causes.flatMap(({ explains }) => explains));
    return nodes.flat().filter(({ service }) => symptoms.has(instanceId(service, FAULTY_NODE)));
  });
  return new Set(explained);
};
