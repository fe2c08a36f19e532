/** Lists the services that a service may call, and the way to each of them. Pure. */

import type { ClusterHealth } from '../../model/cluster.ts';
import type { Finding } from '../../model/finding.ts';
import { oncePerCluster } from '../../model/lookup.ts';
import type { Dependency } from '../../model/topology/graph.ts';
import { dependenciesOf, serviceByName } from '../../model/topology/graph.ts';
import type { ServiceName } from '../../model/topology.ts';
import type { Topology } from '../../model/topology-schema.ts';

/** How a service is reached: through which others, whether only on the caller's node, and whether the last step is a guess. */
export type DependencyPath = {
  readonly through: readonly ServiceName[];
  readonly isLocal: boolean;
  readonly isGuess: boolean;
};

/** The dependencies of a service. The one at which the topology's flow enters passes requests on to all that users need. */
const calledBy = (topology: Topology, name: ServiceName): readonly Dependency[] => {
  const behind = topology.flow[0]?.to === name ? topology.services : [];
  const needed = behind.filter(({ impact }) => impact.some(({ severity }) => severity === 'lost'));
  return [
    ...dependenciesOf(topology, name),
    ...needed.map((one) => ({ service: one.name, by: 'needs' as const })),
  ];
};

const pathCache = oncePerCluster(() => new Map<ServiceName, ReadonlyMap<ServiceName, DependencyPath>>());

/** The direct and indirect dependencies of a service, the nearest first. */
export const dependencyPaths = (
  cluster: ClusterHealth,
  start: ServiceName,
): ReadonlyMap<ServiceName, DependencyPath> => {
  const known = pathCache(cluster).get(start);
  if (known !== undefined) return known;
  const { topology } = cluster;
  const paths = new Map<ServiceName, DependencyPath>([
    [start, { through: [], isLocal: true, isGuess: false }],
  ]);
  for (const [name, path] of paths) {
    const local = serviceByName(topology, name)?.sameNode ?? [];
    for (const { service, by } of calledBy(topology, name).filter((one) => !paths.has(one.service)))
      paths.set(service, {
        through: name === start ? [] : [...path.through, name],
        isLocal: path.isLocal && local.includes(service),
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
