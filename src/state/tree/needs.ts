/** Says who needs whom in the tree: the direct needs of each service, and the relatives of the selected one. Pure. */

import { parseResourceRef } from '../../model/resource-ref.ts';
import {
  type Dependency,
  dependenciesOf,
  isDispensable,
  isHardDependency,
  serviceByName,
  transitiveClosure,
} from '../../model/topology/graph.ts';
import type { ServiceName, Topology } from '../../model/topology.ts';
import { memoizeByInputs } from '../derived.ts';
import { selectedRow } from '../rows.ts';
import type { AppState } from '../state.ts';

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

const selectedService = (state: AppState): ServiceName | undefined => {
  const ref = parseResourceRef(selectedRow(state));
  return ref?.kind === 'service' || ref?.kind === 'instance' ? ref.service : undefined;
};

export type Relatives = {
  readonly service: ServiceName;
  readonly needed: readonly ServiceName[];
  readonly dependants: readonly ServiceName[];
};

/**
 * What the selected service needs and what needs it, directly or not. Only vital needs count, so that the dependants
 * are those that would fail with it. Undefined if the selected row has no service.
 */
export const relativesOf = memoizeByInputs(
  (state) => [state.topology, selectedService(state)],
  (state): Relatives | undefined => {
    const service = selectedService(state);
    if (service === undefined) return undefined;
    const edges = [...needsByServiceOf(state)].flatMap(([from, needs]) =>
      needs.flatMap((need) => (need.strength === 'vital' ? { from, to: need.service } : [])),
    );
    const reached = (start: 'from' | 'to', end: 'from' | 'to') =>
      transitiveClosure([service], (name) =>
        edges.flatMap((edge) => (edge[start] === name ? edge[end] : [])),
      ).slice(1);
    return { service, needed: reached('from', 'to'), dependants: reached('to', 'from') };
  },
);
