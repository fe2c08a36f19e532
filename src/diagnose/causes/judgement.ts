/** The judged state before causes are known, and lookups in it. */

import type { ClusterState, InstanceState, ServiceState, StepState } from '../../model/cluster.ts';
import { instanceId, type NodeName } from '../../model/inventory.ts';
import { membersOf } from '../../model/lookup.ts';
import { serviceByName } from '../../model/topology/graph.ts';
import type { Service, ServiceName, Topology, UnitName } from '../../model/topology.ts';

export type Judged = Omit<ClusterState, 'headline' | 'causes' | 'contradictions'>;

/** A service that runs on some node, with its instances. */
export type Subject = {
  readonly service: Service;
  readonly state: ServiceState;
  readonly instances: readonly InstanceState[];
};

export const subjectsOf = (topology: Topology, state: Judged): readonly Subject[] =>
  topology.services.flatMap((service): Subject[] => {
    const found = state.services.get(service.name);
    if (found === undefined || found.instances.length === 0) return [];
    return [{ service, state: found, instances: membersOf(state, service.name) }];
  });

export const isUnreachable = (state: Judged, { node }: InstanceState): boolean =>
  state.nodes.get(node)?.reachable === false;

/** The instance runs, but no check on its node is answered in time. */
export const isOverdue = (
  state: Pick<ClusterState, 'nodes'> | undefined,
  { id, node }: Pick<InstanceState, 'id' | 'node'>,
): boolean => state?.nodes.get(node)?.overdue?.instances.includes(id) === true;

/** While the service that a step works on is down, the step cannot succeed: its failure is a symptom. */
export const isSymptomStep = (state: Judged, node: NodeName, step: StepState): boolean => {
  const verdict = state.instances.get(instanceId(step.service ?? '', node))?.verdict;
  return verdict === 'down' || verdict === 'blocked';
};

export const withoutSuffix = (unit: UnitName): string => unit.replace(/\.(?:service|target)$/u, '');

/** `flaredb-cluster-join@node02`. */
export const stepId = (unit: UnitName, node: NodeName): string => `${withoutSuffix(unit)}@${node}`;

export const unique = <T>(values: Iterable<T>): readonly T[] => [...new Set(values)];

/** The unit that tells how the instance is, the worst of several; without data from systemd, the documented one. */
export const unitOfInstance = (
  topology: Topology,
  { instances }: Pick<Judged, 'instances'>,
  service: ServiceName,
  node: NodeName,
): UnitName | undefined =>
  instances.get(instanceId(service, node))?.unit?.unit ?? serviceByName(topology, service)?.unit;
