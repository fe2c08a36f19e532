/** Groups the instances of a judgement by service, once, to avoid lookups by name. */
import type { InstanceState } from '../../model/cluster.ts';
import type { InstanceId } from '../../model/inventory.ts';
import type { ServiceName } from '../../model/topology.ts';

type Instances = ReadonlyMap<InstanceId, InstanceState>;

const membersBy = new WeakMap<Instances, ReadonlyMap<ServiceName, readonly InstanceState[]>>();

const NONE: readonly InstanceState[] = [];

/** The instances of one service, in their given order; the same list for the same `instances`. */
export const membersIn = (instances: Instances, service: ServiceName): readonly InstanceState[] => {
  const known = membersBy.get(instances) ?? Map.groupBy(instances.values(), (instance) => instance.service);
  membersBy.set(instances, known);
  return known.get(service) ?? NONE;
};
