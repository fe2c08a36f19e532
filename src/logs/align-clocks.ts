/** Places the log entries of all nodes on one common clock. */

import type { WallReading } from '../model/observation.ts';
import type { EntryTime, NodeClock } from './log-types.ts';

/** Smaller differences between the clocks are ignored: a snapshot itself takes time to arrive. */
const MIN_SKEW_US = 2_000_000;

/** The node's wall clock and monotonic clock, from the newest entry that has both and its boot id. */
export const wallReading = (entries: readonly EntryTime[]): WallReading | undefined => {
  const { atUs = 0, monotonicUs, boot } = entries.findLast((one) => one.monotonicUs !== undefined) ?? {};
  return monotonicUs === undefined || boot === undefined ? undefined : { atUs, monotonicUs, boot };
};

/** How far the node's wall clock is ahead of ours, µs; undefined without a snapshot of that boot. */
const clockOffsetUs = (wall: WallReading | undefined, clock: NodeClock | undefined): number | undefined =>
  wall === undefined || clock?.monotonicMs === undefined || clock.bootId?.replaceAll('-', '') !== wall.boot
    ? undefined
    : wall.atUs - wall.monotonicUs - (clock.atMs - clock.monotonicMs) * 1000;

const significantSkewUs = (offsetUs: number): number =>
  Math.abs(offsetUs) < MIN_SKEW_US ? 0 : Math.round(offsetUs);

/** How far the node's wall clock is ahead of ours, ms; 0 when they agree, or when it is not known. */
export const skewMsOf = (wall: WallReading | undefined, clock: NodeClock | undefined): number =>
  Math.round(significantSkewUs(clockOffsetUs(wall, clock) ?? 0) / 1000);

/**
 * Computes one sort key (µs since the epoch) for each entry, in journal order. Entries of the newest boot are placed by
 * the monotonic clock, which a change of the wall clock does not affect. If the node's wall clock is `skewMs` ahead,
 * the keys are corrected to our clock. Journal keys never fall below `afterUs`, because the journal's order takes
 * precedence.
 */
export const computeSortKeys = (
  entries: readonly (EntryTime & { readonly line?: { readonly file?: string } })[],
  clock: NodeClock | undefined,
  afterUs: number,
  previousSkewMs = 0,
): { readonly keysUs: readonly number[]; readonly skewMs: number } => {
  const newest = entries.findLast(({ monotonicUs }) => monotonicUs !== undefined);
  const bootTimeUs = newest?.monotonicUs === undefined ? undefined : newest.atUs - newest.monotonicUs;
  const skewUs = significantSkewUs(clockOffsetUs(wallReading(entries), clock) ?? previousSkewMs * 1000);
  const keysUs: number[] = [];
  let lastUs = afterUs;
  for (const { atUs, monotonicUs, boot, line } of entries) {
    const wallUs =
      bootTimeUs !== undefined && monotonicUs !== undefined && boot === newest?.boot
        ? bootTimeUs + monotonicUs
        : atUs;
    // The lines of a file arrive apart from the journal's, so only their times place them.
    if (!line?.file) lastUs = Math.max(lastUs, wallUs - skewUs);
    keysUs.push(line?.file ? wallUs - skewUs : lastUs);
  }
  return { keysUs, skewMs: Math.round(skewUs / 1000) };
};
