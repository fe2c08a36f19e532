/** Lists the services that a service may call, and the way to each of them. Pure. */

import type { ClusterHealth } from '../../model/cluster.ts';
import type { Finding } from '../../model/finding.ts';
import { oncePerCluster } from '../../model/lookup.ts';
import type { Dependency } from '../../model/topology/graph.ts';
import { dependenciesOf, serviceByName } from '../../model/topology/graph.ts';
import type { ServiceName } from '../../model/topology.ts';
import type { Topology } from '../../model/topology-schema.ts';

/** How a caller reaches one of its dependencies. */
export type DependencyPath = {
  /** The services between the two. */
  readonly through: readonly ServiceName[];
  /** Only the instance on the caller's node is used. */
  readonly isLocal: boolean;
  /** The last dependency on the path is only a guess. */
  readonly isGuess: boolean;
};

/**
 * The direct dependencies of a service. The service at which requests enter the cluster is also taken to call every
 * service whose failure costs users a capability.
 */
const directDependencies = (topology: Topology, name: ServiceName): readonly Dependency[] => {
  const downstreamServices = topology.flow[0]?.to === name ? topology.services : [];
  const essentialServices = downstreamServices.filter(({ impact }) =>
    impact.some(({ severity }) => severity === 'lost'),
  );
  return [
    ...dependenciesOf(topology, name),
    ...essentialServices.map((one) => ({ service: one.name, by: 'needs' as const })),
  ];
};

const pathCache = oncePerCluster(() => new Map<ServiceName, ReadonlyMap<ServiceName, DependencyPath>>());

/** The direct and indirect dependencies of a service, the nearest first. */
export const dependencyPaths = (
  cluster: ClusterHealth,
  start: ServiceName,
): ReadonlyMap<ServiceName, DependencyPath> => {
  const cachedPaths = pathCache(cluster).get(start);
  if (cachedPaths !== undefined) return cachedPaths;
  const { topology } = cluster;
  const paths = new Map<ServiceName, DependencyPath>([
    [start, { through: [], isLocal: true, isGuess: false }],
  ]);
  // A breadth-first search: the loop also visits the entries that it adds to the map.
  for (const [name, path] of paths) {
    const sameNodeServices = serviceByName(topology, name)?.sameNode ?? [];
    for (const { service, by } of directDependencies(topology, name).filter((one) => !paths.has(one.service)))
      paths.set(service, {
        through: name === start ? [] : [...path.through, name],
        isLocal: path.isLocal && sameNodeServices.includes(service),
        isGuess: by === 'may need',
      });
  }
  paths.delete(start);
  pathCache(cluster).set(start, paths);
  return paths;
};

/** The services of a finding, each followed by all that it may call. */
export const withDependencies = (
  { services }: Pick<Finding, 'services'>,
  cluster: ClusterHealth,
): readonly ServiceName[] => services.flatMap((name) => [name, ...dependencyPaths(cluster, name).keys()]);
