/** Keeps V8's heap small. V8 reads these flags whenever it uses them, so they can be set after its start. */
import { PerformanceObserver } from 'node:perf_hooks';
import { getHeapSpaceStatistics, getHeapStatistics, setFlagsFromString } from 'node:v8';

const MB = 1024 * 1024;

/** Turns off the recompilation of WebAssembly, which costs more than it saves. */
const FIXED_FLAGS = '--no-wasm-tier-up --no-wasm-dynamic-tiering';

type Limits = {
  /** The size of the young generation. */
  readonly youngBytes: number;
  /** How much the old generation grows between two collections. */
  readonly growthPercent: number;
  /** Whether minor collections use several threads, which shortens their pauses but costs CPU time. */
  readonly isParallel: boolean;
};

const LIMITS = {
  small: { youngBytes: 32 * MB, growthPercent: 60, isParallel: false },
  // The collections of a large heap are slow enough to delay keys.
  large: { youngBytes: 64 * MB, growthPercent: 60, isParallel: true },
} satisfies Record<string, Limits>;
const LARGE_HEAP_BYTES = 90 * MB;

/** Node discards its compile cache if the flags change while modules load, so they stay the same for this long, ms. */
const START_MS = 4000;

const flagsFor = ({ growthPercent, isParallel }: Limits, mayYoungGrow: boolean): string =>
  [
    `--heap-growing-percent=${growthPercent}`,
    `--semi-space-growth-factor=${mayYoungGrow ? 2 : 1}`,
    isParallel ? '--parallel-scavenge' : '--no-parallel-scavenge',
  ].join(' ');

const currentFlags = (): string => {
  const youngSpace = getHeapSpaceStatistics().find((space) => space.space_name === 'new_space');
  const oldBytes = getHeapStatistics().used_heap_size - (youngSpace?.space_used_size ?? 0);
  const limits = oldBytes < LARGE_HEAP_BYTES ? LIMITS.small : LIMITS.large;
  return flagsFor(limits, (youngSpace?.space_size ?? 0) < 0.75 * limits.youngBytes);
};

/**
 * Applies `LIMITS` for the rest of this process. `--max-semi-space-size` has no effect after the start, so the growth
 * is switched on or off after each collection.
 */
export const limitHeapGrowth = (): void => {
  let flags = flagsFor(LIMITS.small, false);
  setFlagsFromString(`${FIXED_FLAGS} ${flags}`);
  const observer = new PerformanceObserver(() => {
    const nextFlags = currentFlags();
    if (nextFlags !== flags) setFlagsFromString(nextFlags);
    flags = nextFlags;
  });
  setTimeout(() => observer.observe({ type: 'gc' }), START_MS).unref();
};
