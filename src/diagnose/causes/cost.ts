/** Compares candidates for the headline by what they cost users. */

import type { CapabilityState, CapabilityStatus } from '../../model/cluster.ts';
import { partsOf } from '../../model/resource-ref.ts';
import { needsOf } from '../../model/topology/graph.ts';
import type { ServiceName, Topology } from '../../model/topology.ts';
import { forUsers } from '../headline/user-impact.ts';
import type { HeadlineCandidate } from './headline-candidate.ts';

/** Worst first. */
const FELT: readonly CapabilityStatus[] = ['lost', 'degraded', 'at-risk'];

/** Adds the services that cannot work without these, directly or through others, though they may still answer. */
const withDependents = (topology: Topology, lost: readonly ServiceName[]): ReadonlySet<ServiceName> => {
  const found = new Set(lost);
  for (const name of found) {
    for (const service of topology.services) {
      if (needsOf(topology, service).vital.includes(name)) found.add(service.name);
    }
  }
  return found;
};

const servicesOf = ({ causes }: HeadlineCandidate, topology: Topology): ReadonlySet<ServiceName> =>
  new Set(
    causes.flatMap(({ services, explains, verdict }) => [
      ...(verdict === 'down' ? withDependents(topology, services) : services),
      ...explains.map((id) => partsOf(id).name),
    ]),
  );

/**
 * How many capabilities it takes away, degrades and puts at risk. Of equal losses, that of a critical service costs
 * more.
 */
const costOf = (
  candidate: HeadlineCandidate,
  topology: Topology,
  capabilities: readonly CapabilityState[],
): readonly number[] => {
  const services = servicesOf(candidate, topology);
  const isCritical = topology.services.some(({ name, critical }) => critical.value && services.has(name));
  const felt = forUsers(
    topology,
    capabilities.filter(({ because }) => because.some((name) => services.has(name))),
  );
  const [lost = 0, ...less] = FELT.map((status) => felt.filter(({ state }) => state === status).length);
  return [lost, lost > 0 && isCritical ? 1 : 0, ...less];
};

/** A sort order: the higher cost for users comes first; 0 if the cost is the same. */
export const byCost = (
  topology: Topology,
  capabilities: readonly CapabilityState[],
): ((a: HeadlineCandidate, b: HeadlineCandidate) => number) => {
  const known = new Map<HeadlineCandidate, readonly number[]>();
  const cost = (candidate: HeadlineCandidate): readonly number[] => {
    const found = known.get(candidate) ?? costOf(candidate, topology, capabilities);
    known.set(candidate, found);
    return found;
  };
  return (a, b) => {
    const other = cost(b);
    return (
      cost(a)
        .map((count, index) => (other[index] ?? 0) - count)
        .find((difference) => difference !== 0) ?? 0
    );
  };
};
