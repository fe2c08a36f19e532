/** The wait loop of all actions: looks at the latest facts until they decide, and asks for new ones meanwhile. */
import type { Clock } from '../../lib/clock.ts';

/** The loop looks after every update of the facts, and at this interval so that timeouts can expire. */
const TICK_MS = 250;
/** New facts are requested at this interval, because a poller that has backed off would show the change late. */
const REFRESH_MS = 1000;
/** The wall clock counts as set back when it falls this far behind the monotonic clock. */
const SET_BACK_MS = 100;

const WAITING = Symbol('waiting');

type WaitOptions = {
  /** Tells the operator what is awaited. `stage` stays the same while only a counter in that text changes. */
  readonly progress?: string | undefined;
  readonly stage?: string;
  /** Asks for the facts that could end the wait. If it returns a promise, `refreshMs` counts from its end. */
  readonly refresh?: (() => Promise<void> | void) | undefined;
  readonly refreshMs?: number;
};

export type Waiting = WaitOptions & { readonly [WAITING]: true };

/** The answer of a look that has not decided yet. */
export const waiting = (options: WaitOptions = {}): Waiting => ({ ...options, [WAITING]: true });

const isWaiting = (value: unknown): value is Waiting =>
  typeof value === 'object' && value !== null && WAITING in value;

export type Moment = {
  /** The wall time, ms. */
  readonly nowMs: number;
  /**
   * The wall time from which polls count as new. When the wall clock is set back, this is the time of the adjustment,
   * because later polls would otherwise all look old.
   */
  readonly sinceMs: number;
  /** How long the wait has lasted, without the time in which this process was suspended, ms. */
  readonly waitedMs: number;
};

export type WaitSource = {
  /** Calls the listener after every update of the facts, until the returned function is called. */
  readonly subscribe?: (listener: () => void) => () => void;
  readonly clock: Clock;
  readonly signal: AbortSignal;
  readonly onProgress?: (message: string, stage?: string) => void;
};

/** Calls `look` until it returns a result, and resolves with that, or with `cancelled` when the signal aborts. */
export const settle = <Result>(
  { subscribe, clock, signal, onProgress }: WaitSource,
  look: (moment: Moment) => Result | Waiting,
  firstSinceMs = clock.now(),
): Promise<Result | 'cancelled'> =>
  new Promise((resolve) => {
    const beganMs = clock.activeMs();
    let sinceMs = firstSinceMs;
    let wallOffsetMs = clock.now() - clock.monotonic();
    let refreshedMs = Number.NEGATIVE_INFINITY;
    let isRefreshing = false;
    let isOver = false;

    const finish = (result: Result | 'cancelled'): void => {
      isOver = true;
      stopTicking();
      unsubscribe?.();
      signal.removeEventListener('abort', check);
      resolve(result);
    };
    const goOn = (
      { progress, stage, refresh, refreshMs = REFRESH_MS }: Waiting,
      monotonicMs: number,
    ): void => {
      if (progress !== undefined) onProgress?.(progress, stage);
      if (refresh === undefined || isRefreshing || monotonicMs - refreshedMs < refreshMs) return;
      refreshedMs = monotonicMs;
      const reading = refresh();
      if (!(reading instanceof Promise)) return;
      isRefreshing = true;
      void reading.then(() => {
        isRefreshing = false;
        refreshedMs = clock.monotonic();
        check();
      });
    };
    const check = (): void => {
      if (isOver) return;
      const [nowMs, monotonicMs] = [clock.now(), clock.monotonic()];
      if (nowMs - monotonicMs < wallOffsetMs - SET_BACK_MS) sinceMs = nowMs;
      wallOffsetMs = nowMs - monotonicMs;
      const result = signal.aborted
        ? 'cancelled'
        : look({ nowMs, sinceMs, waitedMs: clock.activeMs() - beganMs });
      if (isWaiting(result)) goOn(result, monotonicMs);
      else finish(result);
    };
    const stopTicking = clock.every(TICK_MS, check);
    const unsubscribe = subscribe?.(check);
    signal.addEventListener('abort', check, { once: true });
    check();
  });

/** A wait that polls these nodes. */
export const polling = (
  { pollNow }: { readonly pollNow: (node: string) => void },
  nodes: Iterable<string>,
  options?: WaitOptions,
): Waiting =>
  waiting({
    ...options,
    refresh: () => {
      for (const node of new Set(nodes)) pollNow(node);
    },
  });
