/** Stores the discovery results of a cluster in the state folder. A missing or invalid file counts as a first run. */

import { join } from 'node:path';
import { type Environment, statePath } from '../config/paths.ts';
import { NO_OTHERS, readSafeText, saveState } from '../config/safe-file.ts';
import { tryRead } from '../lib/try-read.ts';
import { describe, isAsking } from './describe.ts';
import { memorySchema, withMemory } from './memory.ts';
import { isBooting } from './settling.ts';
import type { DiscoveryResult } from './write-files.ts';

const MAX_KIB = 16 * 1024;

/** Completes a result from earlier runs, and saves the merged result once all checks are chosen and no node boots. */
export const remember = (
  now: DiscoveryResult,
  environment: Environment,
  nowMs: number,
  clusterId = '',
): DiscoveryResult => {
  const file = join(statePath(environment, 'clusters'), `${clusterId}.json`);
  const read = readSafeText(file, NO_OTHERS, MAX_KIB);
  const recalled = tryRead(() => {
    const before = 'text' in read ? memorySchema.parse(JSON.parse(read.text)) : undefined;
    const both = withMemory(now, before, nowMs);
    // This call throws if the memory makes no valid topology.
    if (before !== undefined) describe(both.found);
    return both;
  });
  const { found, memory } = recalled.ok ? recalled.value : withMemory(now, undefined, nowMs);
  const isComplete = !isAsking(now) && !now.nodes.some(isBooting);
  if (isComplete && memory.services.length > 0 && !('fault' in read)) saveState(file, memory);
  return found;
};
