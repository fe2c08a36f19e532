/** Lists the direct needs of each service, for the tree. Pure. */

import {
  type Dependency,
  dependenciesOf,
  isDispensable,
  isHardDependency,
  serviceByName,
} from '../../model/topology/graph.ts';
import type { ServiceName, Topology } from '../../model/topology.ts';
import { memoizeByInputs } from '../derived.ts';

/** `vital`: the service fails without it. `optional`: it only works less well, as without a cache. */
export type Need = { readonly service: ServiceName; readonly strength: 'vital' | 'optional' | 'guess' };

const strengthOf = (topology: Topology, dependency: Dependency): Need['strength'] => {
  if (dependency.by === 'may need') return 'guess';
  const { impact = [] } = serviceByName(topology, dependency.service) ?? {};
  const canWorkWithout = dependency.by === 'needs' && isDispensable(impact);
  return isHardDependency(dependency) && !canWorkWithout ? 'vital' : 'optional';
};

/** The direct needs of every service. */
export const needsByServiceOf = memoizeByInputs(
  ({ topology }) => [topology],
  ({ topology }): ReadonlyMap<ServiceName, readonly Need[]> =>
    new Map(
      topology.services.map(({ name }) => [
        name,
        dependenciesOf(topology, name).map((one) => ({
          service: one.service,
          strength: strengthOf(topology, one),
        })),
      ]),
    ),
);
