/** Builds a small cluster whose nodes each stand for many of a fleet, so that the ordinary diagnosis can run. Pure. */

import { applyObservations, emptyFacts } from '../../facts/fold-facts.ts';
import type { Cluster } from '../../model/cluster.ts';
import type { EvaluationOptions } from '../../model/cluster-schema.ts';
import type { FaultKind } from '../../model/fleet.ts';
import type { NodeName } from '../../model/inventory.ts';
import type { Observation, ProbeResult, UnitFacts } from '../../model/observation.ts';
import { expectedTargets, serviceByName } from '../../model/topology/graph.ts';
import type { ServiceName } from '../../model/topology.ts';
import type { Topology } from '../../model/topology-schema.ts';
import { evaluateCluster } from '../evaluate.ts';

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
export const UNIT_STATES: Readonly<Partial<Record<FaultKind, UnitState>>> = {
  failed: { active: 'failed', sub: 'failed', result: 'exit-code' },
  stopped: INACTIVE,
  inactive: INACTIVE,
  starting: { active: 'activating', sub: 'start', result: 'success' },
  stopping: { active: 'deactivating', sub: 'stop', result: 'success' },
  'no-answer': ACTIVE,
};

/** The services of a node, each with its fault or with undefined if it works. */
export type ServiceFaults = ReadonlyMap<ServiceName, FaultKind | undefined>;

/**
 * Reduces the topology to what Prometheus knows: no roles, no boot steps, and one probe for each service. The port of
 * that probe is a placeholder.
 */
export const reducedTopology = (topology: Topology): Topology => ({
  ...topology,
  entryPoints: undefined,
  firstBoot: { ...topology.firstBoot, steps: [] },
  services: topology.services.map(({ quorum: _quorum, replication: _replication, ...service }) => ({
    ...service,
    checks: [{ id: 'probe', kind: 'tcp', port: 1 }],
  })),
});

const probeResult = (fault: FaultKind | undefined, atMs: number): ProbeResult => {
  const timing = { atMs, phases: { totalMs: 0 } };
  return fault
    ? {
        ...timing,
        ok: false,
        failure: { kind: fault === 'no-node' ? 'unreachable' : 'refused', detail: 'the probe fails' },
      }
    : { ...timing, ok: true, response: { kind: 'tcp' } };
};

/** Evaluates nodes with these faults at `nowMs`. `previous` must be an evaluation of the same nodes and services. */
export const evaluateModelCluster = (
  topology: Topology,
  faultsByNode: ReadonlyMap<NodeName, ServiceFaults>,
  nowMs = 0,
  previous?: Cluster,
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
      result: probeResult(faultsByNode.get(node)?.get(service), nowMs),
    }),
  );
  const answeringNodes = [...faultsByNode].filter(([, faults]) => ![...faults.values()].includes('no-node'));
  const snapshots = answeringNodes.map(([node, faults]): Observation => {
    const units = [...faults].map(([service, fault]) => ({
      unit: serviceByName(topology, service)?.unit ?? '',
      load: 'loaded',
      ...((fault && UNIT_STATES[fault]) ?? ACTIVE),
    }));
    return { kind: 'units', node, snapshot: { atMs: nowMs, units } };
  });
  const facts = applyObservations(previous?.facts ?? emptyFacts(targets, nodes, nowMs), [
    ...probes,
    ...snapshots,
  ]);
  return evaluateCluster({ topology, inventory, facts, options: OPTIONS, nowMs, previous });
};
