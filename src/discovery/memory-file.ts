/** Stores the discovery results of a cluster in the state folder. A missing or invalid file counts as a first run. */

import { join } from 'node:path';
import { type Environment, statePath } from '../config/paths.ts';
import { ONLY_SELF_AND_ROOT, readSafeText, saveState } from '../config/safe-file.ts';
import { tryRead } from '../lib/try-read.ts';
import type { DiscoveryResult } from './discovery-result.ts';
import { memorySchema, withMemory } from './memory.ts';
import { isBooting } from './settling.ts';
import { hasUnprobedServices, toDiscoveredTopology } from './to-topology.ts';

const MAX_KIB = 16 * 1024;

/** Completes a result from earlier runs, and saves the merged result once all checks are chosen and no node boots. */
export const syncDiscoveryMemory = (
  discovery: DiscoveryResult,
  environment: Environment,
  nowMs: number,
  clusterId = '',
): DiscoveryResult => {
  const file = join(statePath(environment, 'clusters'), `${clusterId}.json`);
  const content = readSafeText(file, ONLY_SELF_AND_ROOT, MAX_KIB);
  const attempt = tryRead(() => {
    const savedMemory = 'text' in content ? memorySchema.parse(JSON.parse(content.text)) : undefined;
    const merged = withMemory(discovery, savedMemory, nowMs);
    // This call throws if the memory makes no valid topology.
    if (savedMemory !== undefined) toDiscoveredTopology(merged.found);
    return merged;
  });
  const { found, memory } = attempt.ok ? attempt.value : withMemory(discovery, undefined, nowMs);
  const isComplete = !hasUnprobedServices(discovery) && !discovery.nodes.some(isBooting);
  if (isComplete && memory.services.length > 0 && !('fault' in content)) saveState(file, memory);
  return found;
};
