/** Completes discovery's results from the store, and saves them there. */

import type { Environment } from '../config/paths.ts';
import { tryRead } from '../lib/try-read.ts';
import type { DiscoveryResult } from './discovery-result.ts';
import { withMemory } from './memory.ts';
import { isBooting } from './settling.ts';
import { openDiscoveryStore } from './store.ts';
import { hasUnprobedServices, toDiscoveredTopology } from './to-topology.ts';

/**
 * Completes a result from earlier runs, and saves the merged result once all checks are chosen and no node boots. The
 * last result is removed in any case, because this one may have seen more.
 */
export const syncDiscoveryMemory = (
  discovery: DiscoveryResult,
  environment: Environment,
  nowMs: number,
  clusterId = '',
): DiscoveryResult => {
  const store = openDiscoveryStore(environment, clusterId);
  const { value: content = {} } = store;
  const savedMemory = content.version === undefined ? undefined : content;
  const attempt = tryRead(() => {
    const merged = withMemory(discovery, savedMemory, nowMs);
    // This call throws if the memory makes no valid topology.
    if (savedMemory !== undefined) toDiscoveredTopology(merged.found);
    return merged;
  });
  const { found, memory } = attempt.ok ? attempt.value : withMemory(discovery, undefined, nowMs);
  // An intact memory may conflict with what the cluster has become. It is then outdated, and a valid result replaces it.
  const isValid = attempt.ok || tryRead(() => toDiscoveredTopology(found)).ok;
  const isComplete = !hasUnprobedServices(discovery) && !discovery.nodes.some(isBooting);
  if (isValid && isComplete && memory.services.length > 0) store.save(memory);
  else if (content.lastResult !== undefined) store.save({ ...content, lastResult: undefined });
  return found;
};
