/** Judges the impact of each service, also of those that lose only what they need: their own checks may not notice. */

import { needsOf, serviceTitle } from '../../model/topology/graph.ts';
import type { Service, ServiceName, Topology } from '../../model/topology.ts';
import { type ImpactInput, type ServiceImpact, serviceImpactOf } from './service-impact.ts';

type Impacts = ReadonlyMap<ServiceName, ServiceImpact>;

/**
 * `lost` if everything that the service cannot work without is lost; `failing` if it can still do a part of its work with
 * the rest: a proxy without one of its backends, or a program without its cache, which is slower.
 */
const withoutNeeds = (
  topology: Topology,
  service: Service,
  own: ServiceImpact,
  impacts: Impacts,
  titleOf: (name: ServiceName) => string,
): ServiceImpact | undefined => {
  if (own.kind !== 'works' && own.kind !== 'at-risk' && own.kind !== 'failing') return undefined;
  const isLost = (name: ServiceName): boolean => impacts.get(name)?.kind === 'lost';
  const { vital, helpful } = needsOf(topology, service);
  const watched = vital.filter((name) => impacts.has(name));
  const [first = helpful.find(isLost)] = watched.filter(isLost);
  if (first === undefined) return undefined;
  const isAll = watched.length > 0 && watched.every(isLost);
  if (!isAll && own.kind === 'failing') return undefined;
  const words = `without ${titleOf(first)}`;
  const { risk: _, ...rest } = own;
  const isSlow = !watched.some(isLost);
  return {
    ...rest,
    kind: isAll ? 'lost' : 'failing',
    slow: own.slow || isSlow,
    ...{ words, brief: words, least: words },
  };
};

/** The same impacts, with services made worse whose `needs` are lost, directly or through others. */
const passedOn = (topology: Topology, impacts: Impacts): Impacts => {
  if (![...impacts.values()].some(({ kind }) => kind === 'lost')) return impacts;
  const titleOf = (name: ServiceName): string => serviceTitle(topology, name);
  const found = new Map(impacts);
  // Each round goes one step further. An impact only gets worse, so this also ends where services need each other.
  for (;;) {
    const worse = topology.services.flatMap((service): ServiceImpact[] => {
      const own = found.get(service.name);
      const impact = own && withoutNeeds(topology, service, own, found, titleOf);
      return impact === undefined ? [] : [impact];
    });
    if (worse.length === 0) return found;
    for (const impact of worse) found.set(impact.service, impact);
  }
};

/**
 * The impact of each service that runs on some node. If no node is reachable, nothing is known to be lost, and every
 * service is `unseen`.
 */
export const serviceImpactsOf = (
  topology: Topology,
  state: ImpactInput,
): ReadonlyMap<ServiceName, ServiceImpact> => {
  const hasNoData = state.nodes.size > 0 && [...state.nodes.values()].every((node) => !node.reachable);
  const own = new Map(
    topology.services.flatMap((service): [ServiceName, ServiceImpact][] => {
      const impact = serviceImpactOf(topology, service, state, hasNoData);
      return impact === undefined ? [] : [[service.name, impact]];
    }),
  );
  return passedOn(topology, own);
};
