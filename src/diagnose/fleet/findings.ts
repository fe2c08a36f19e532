/**
 * Separates causes from symptoms in a fleet (a cluster too large to poll over ssh), by passing the faults that
 * Prometheus reports through the ordinary diagnosis. A fleet is too large for that as a whole. Each distinct set of
 * faults on a node is therefore evaluated once, in a made-up cluster of two nodes: the faulty one, and one that stands
 * for all others. Pure.
 */

import { applyObservations, emptyFacts } from '../../facts/fold-facts.ts';
import type { Cluster } from '../../model/cluster.ts';
import type { EvaluationOptions } from '../../model/cluster-schema.ts';
import { groupsOf } from '../../model/collections.ts';
import type { Fault, FaultKind, FleetService } from '../../model/fleet.ts';
import type { NodeName } from '../../model/inventory.ts';
import { instanceId } from '../../model/inventory.ts';
import type { Observation, ProbeResult, UnitFacts } from '../../model/observation.ts';
import { expectedTargets, serviceByName } from '../../model/topology/graph.ts';
import type { ServiceName } from '../../model/topology.ts';
import type { Topology } from '../../model/topology-schema.ts';
import { evaluateCluster } from '../evaluate.ts';

const FAULTY_NODE = 'faulty';
const OTHER_NODES = 'others';
const OPTIONS: EvaluationOptions = {
  fall: 1,
  intervalMs: 2000,
  timeoutMs: 1500,
  firstPollMs: 0,
  certificateWarnMs: 0,
};

type UnitState = Pick<UnitFacts, 'active' | 'sub' | 'result'>;

const ACTIVE: UnitState = { active: 'active', sub: 'running', result: 'success' };
const INACTIVE: UnitState = { active: 'inactive', sub: 'dead', result: 'success' };

/** The state of the unit for each kind of fault. The other kinds mean that data are missing, and explain nothing. */
const UNIT_STATES: Readonly<Partial<Record<FaultKind, UnitState>>> = {
  failed: { active: 'failed', sub: 'failed', result: 'exit-code' },
  stopped: INACTIVE,
  inactive: INACTIVE,
  starting: { active: 'activating', sub: 'start', result: 'success' },
  stopping: { active: 'deactivating', sub: 'stop', result: 'success' },
  'no-answer': ACTIVE,
};

/** The services of a node, each with its fault or with undefined if it works. */
type ServiceFaults = ReadonlyMap<ServiceName, FaultKind | undefined>;

/**
 * Reduces the topology to what Prometheus knows: no roles, no boot steps, and one probe for each service. The port of
 * that probe is a placeholder.
 */
const reducedTopology = (topology: Topology): Topology => ({
  ...topology,
  entryPoints: undefined,
  firstBoot: { ...topology.firstBoot, steps: [] },
  services: topology.services.map(({ quorum: _quorum, replication: _replication, ...service }) => ({
    ...service,
    checks: [{ id: 'probe', kind: 'tcp', port: 1 }],
  })),
});

const probeResult = (fault: FaultKind | undefined): ProbeResult => {
  const timing = { atMs: 0, phases: { totalMs: 0 } };
  return fault
    ? { ...timing, ok: false, failure: { kind: 'refused', detail: 'the probe fails' } }
    : { ...timing, ok: true, response: { kind: 'tcp' } };
};

const evaluateModelCluster = (
  topology: Topology,
  faultsByNode: ReadonlyMap<NodeName, ServiceFaults>,
): Cluster => {
  const nodes = [...faultsByNode].map(([name, faults]) => ({
    name,
    address: name,
    services: [...faults.keys()],
    ports: new Map(),
    tags: [],
  }));
  const inventory = { cluster: topology.name, nodes };
  const targets = expectedTargets(topology, inventory);
  const probes = targets.map(
    ({ id, node, service }): Observation => ({
      kind: 'probe',
      check: id,
      result: probeResult(faultsByNode.get(node)?.get(service)),
    }),
  );
  const snapshots = [...faultsByNode].map(([node, faults]): Observation => {
    const units = [...faults].map(([service, fault]) => ({
      unit: serviceByName(topology, service)?.unit ?? '',
      load: 'loaded',
      ...((fault && UNIT_STATES[fault]) ?? ACTIVE),
    }));
    return { kind: 'units', node, snapshot: { atMs: 0, units } };
  });
  const facts = applyObservations(emptyFacts(targets, nodes, 0), [...probes, ...snapshots]);
  return evaluateCluster({ topology, inventory, facts, options: OPTIONS, nowMs: 0 });
};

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
