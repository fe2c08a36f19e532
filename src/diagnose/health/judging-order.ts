/**
 * Decides where to begin if services need each other in a circle. The one that is entered last is judged first, so that it
 * can explain the others.
 */

import type { ClusterFacts, JudgeOptions } from '../../model/cluster.ts';
import type { Service, ServiceName, Topology } from '../../model/topology.ts';
import { ourTimeAt } from '../facts/node-clock.ts';
import type { InstanceReading } from './judge-instance.ts';

/**
 * When an instance that is down worked for the last time, ms; 0: never. Without checks, the end of its unit tells. A check
 * would have had its last answer up to one interval before that.
 */
export const lastWorked = (
  { checks, unit, node }: InstanceReading,
  facts: Pick<ClusterFacts, 'checks' | 'clocks'>,
  { intervalMs }: Pick<JudgeOptions, 'intervalMs'>,
): number => {
  if (checks.length > 0)
    return Math.max(...checks.map(({ id }) => facts.checks.get(id)?.lastAnswer?.atMs ?? 0));
  // If it keeps crashing, the first crash counts.
  const endMs = unit?.crashes?.firstMs ?? unit?.activeExitMs ?? 0;
  const atMs = endMs === 0 ? undefined : ourTimeAt(facts.clocks.get(node) ?? [], endMs);
  return atMs === undefined ? 0 : atMs - intervalMs;
};

/**
 * From effects to causes: what fell silent first stays the cause when the others fall silent, too. `silentSince`: when
 * those instances that are down worked for the last time, ms; undefined if none is. It must come from the facts alone: the
 * same facts must always lead to the same order.
 */
export const judgingOrder = (
  { services }: Topology,
  silentSince: (name: ServiceName) => number | undefined,
): readonly Service[] => {
  const since = new Map(services.map(({ name }) => [name, silentSince(name) ?? Number.MAX_VALUE]));
  return services.toSorted((a, b) => (since.get(b.name) ?? 0) - (since.get(a.name) ?? 0));
};
