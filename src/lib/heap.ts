/** Keeps V8's heap small. V8 reads these flags whenever it uses them, so they can be set after its start. */
import { PerformanceObserver } from 'node:perf_hooks';
import { getHeapSpaceStatistics, getHeapStatistics, setFlagsFromString } from 'node:v8';

const MB = 1024 * 1024;

/** Turns off parallel minor collections and the recompilation of WebAssembly, which cost more than they save. */
const FIXED_FLAGS = '--no-parallel-scavenge --no-wasm-tier-up --no-wasm-dynamic-tiering';

/**
 * The size of the young generation, which V8 would grow to 64 MB, and how much the old one grows between two
 * collections. A large heap gets more room, because its collections are slow enough to delay keys.
 */
const LIMITS = {
  small: { youngBytes: 8 * MB, growthPercent: 25 },
  large: { youngBytes: 32 * MB, growthPercent: 60 },
};
const LARGE_HEAP_BYTES = 90 * MB;

/** Node discards its compile cache if the flags change while modules load, so they stay the same for this long, ms. */
const START_MS = 4000;

const flagsFor = (growthPercent: number, mayYoungGrow: boolean): string =>
  `--heap-growing-percent=${growthPercent} --semi-space-growth-factor=${mayYoungGrow ? 2 : 1}`;

const currentFlags = (): string => {
  const youngSpace = getHeapSpaceStatistics().find((space) => space.space_name === 'new_space');
  const oldBytes = getHeapStatistics().used_heap_size - (youngSpace?.space_used_size ?? 0);
  const { youngBytes, growthPercent } = oldBytes < LARGE_HEAP_BYTES ? LIMITS.small : LIMITS.large;
  return flagsFor(growthPercent, (youngSpace?.space_size ?? 0) < 0.75 * youngBytes);
};

/**
 * Applies `LIMITS` for the rest of this process. `--max-semi-space-size` has no effect after the start, so the growth
 * is switched on or off after each collection.
 */
export const limitHeapGrowth = (): void => {
  let flags = flagsFor(LIMITS.small.growthPercent, false);
  setFlagsFromString(`${FIXED_FLAGS} ${flags}`);
  const observer = new PerformanceObserver(() => {
    const nextFlags = currentFlags();
    if (nextFlags !== flags) setFlagsFromString(nextFlags);
    flags = nextFlags;
  });
  setTimeout(() => observer.observe({ type: 'gc' }), START_MS).unref();
};
