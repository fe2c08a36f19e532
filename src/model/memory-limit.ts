/** Finds the memory limit that a unit has reached: its own, or that of the slice around it. Pure. */
import type { MemoryUse, UnitMemory } from './observation.ts';

/** The kernel acts when an allocation would exceed the limit, so usage is hardly ever exactly at the limit. */
const AT_LIMIT_SHARE = 0.95;
const MIB = 1024 ** 2;

const isFull = ({ used = 0, peak = 0 }: MemoryUse, limit: number | undefined): limit is number =>
  limit !== undefined && Math.max(used, peak) >= AT_LIMIT_SHARE * limit;

/** `slice`: absent if the limit is the unit's own. */
export type ReachedLimit = { readonly bytes: number; readonly slice?: string };

/** The `MemoryMax=` that the unit has reached since its start; undefined if it is not known to have reached one. */
export const reachedLimit = (memory: UnitMemory | undefined): ReachedLimit | undefined => {
  if (memory === undefined) return undefined;
  const { limit, slice } = memory;
  if (isFull(memory, limit)) return { bytes: limit };
  return slice !== undefined && isFull(slice, slice.limit)
    ? { bytes: slice.limit, slice: slice.name }
    : undefined;
};

/** Whether the kernel slows the unit's processes down now, because they use more than `MemoryHigh=`. */
export const isThrottled = ({ used, high }: MemoryUse): boolean => isFull({ used }, high);

/** Reduces a killed unit's memory figures to those that are displayed, so that equal texts are equal values. */
export const displayedMemory = (memory: UnitMemory): UnitMemory => {
  const reached = reachedLimit(memory);
  if (reached?.slice !== undefined) {
    return { slice: { name: reached.slice, limit: reached.bytes, peak: reached.bytes } };
  }
  const { limit, peak } = memory;
  if (reached !== undefined) return { limit, peak: limit };
  return {
    ...(limit !== undefined && { limit }),
    ...(peak !== undefined && { peak: Math.round(peak / MIB) * MIB }),
  };
};
