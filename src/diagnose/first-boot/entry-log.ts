/** Quotes the log of a unit that holds up a boot, because its state alone does not say what is wrong. Pure. */

import { messageOn } from '../../logs/deciding-line.ts';
import type { Cluster } from '../../model/cluster.ts';
import type { NodeName } from '../../model/inventory.ts';
import type { BootEntry } from './boot-types.ts';

/** A start whose usual duration is unknown is never late, so it is quoted after this time, ms. */
const LONG_START_MS = 10_000;

/** The message to quote for an entry that has failed or takes long; undefined for other entries, or without a log. */
export const entryLog = (cluster: Cluster, node: NodeName, entry: BootEntry): string | undefined => {
  const { state, unit, expectedMs = 0, elapsedMs = 0 } = entry;
  const isLong = state === 'starting' && elapsedMs > Math.max(LONG_START_MS, expectedMs);
  return state === 'failed' || state === 'late' || isLong ? messageOn(cluster, node, unit) : undefined;
};
