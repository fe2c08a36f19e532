/**
 * Runs tasks repeatedly, each on its own schedule, until stopped. Never throws, never gives up on a task, and never
 * runs a task twice at once. Their number is not limited, so that unreachable nodes cannot delay the others. Routine
 * runs are aligned to ticks (multiples of `tickMs`). The tasks of a tick start in slices, one for each turn of the
 * event loop.
 */
import { setMaxListeners } from 'node:events';
import type { CancelTimer, Clock } from '../../lib/clock.ts';

export type PollTask = {
  readonly id: string;
  /** The time between the starts of two runs. With Infinity, the task runs only when `pollNow` names it. */
  readonly intervalMs: number;
  /** Up to this many failures in a row the interval does not grow, so that a fault is confirmed quickly. Default 2. */
  readonly failuresBeforeBackoff?: number;
  /** Called after each run: returns the next interval, for tasks whose interval changes. */
  readonly nextIntervalMs?: () => number;
  /**
   * Runs one poll; resolves to true on success, and a throw counts as a failure. The task must set its own deadline and
   * obey the signal.
   */
  readonly run: (signal: AbortSignal) => Promise<boolean>;
};

export type PollerOptions = {
  readonly tasks: readonly PollTask[];
  readonly clock: Clock;
  /** In [0, 1). */
  readonly random: () => number;
  /** A factor ≥ 1 for the interval of successful tasks, to reduce the load when this process cannot keep up. */
  readonly stretch?: () => number;
  /**
   * Successful tasks run at multiples of this time, ms. One wake-up for many requests costs far less CPU than one for
   * each. Default: no alignment.
   */
  readonly tickMs?: number;
};

export type Poller = ReturnType<typeof createPoller>;

/** A task is late only after two intervals: one for the wait with its jitter, and one for the run itself. */
const INTERVALS_IN_TIME = 2;

/** How long stop() waits for tasks that ignore their signal. */
export const STOP_GRACE_MS = 500;

/** The longest time between two polls of a failing task, unless its own interval is longer. */
export const BACKOFF_CAP_MS = 15_000;
/** Time between the starts of tasks that are due at once, ms: each may need a TLS handshake. */
const SPACING_MS = 5;
/** The same for first runs while this process is busy. */
const SLOWEST_SPACING_MS = 15;
/**
 * At most this many routine tasks start in one turn of the event loop, so that a key does not wait for a whole tick.
 */
const TASKS_PER_SLICE = 10;
const JITTER = 0.1;

/** Time from the start of one run to the start of the next, ms; `random` is in [0, 1). */
export const delayAfter = (
  intervalMs: number,
  failuresInRow: number,
  random: number,
  failuresBeforeBackoff = 2,
): number => {
  const doublings = Math.max(0, failuresInRow - failuresBeforeBackoff);
  // The jitter is added on top, so the cap is lowered to stay within BACKOFF_CAP_MS while capped tasks remain spread
  // out.
  const backoffMs = Math.min(intervalMs * 2 ** doublings, BACKOFF_CAP_MS / (1 + JITTER));
  return Math.max(intervalMs, backoffMs) * (1 - JITTER + 2 * JITTER * random);
};

/** More checks than this in one tick would delay each other's answers, and distort their latency. */
const CHECKS_PER_TICK = 50;

/** The `tickMs` for this many checks, ms. It divides their interval, so that the interval is kept. */
export const tickMsFor = (checks: number, intervalMs: number): number =>
  intervalMs / Math.max(2, Math.ceil(checks / CHECKS_PER_TICK));

/** The state of one task. All times are monotonic ms. */
type Entry = {
  readonly task: PollTask;
  intervalMs: number;
  /** When the next run is due. During a run it is Infinity, unless `pollNow` has asked for another. */
  dueMs: number;
  failuresInRow: number;
  /** When the last finished run began; undefined before it, and after a failed run. */
  polledMs?: number | undefined;
  /** The callers of `pollNow` that wait for the end of the next run. */
  readonly waiters: (() => void)[];
};

/** Creates a poller that does nothing until `start()`. */
export const createPoller = (options: PollerOptions) => {
  const { clock, random, stretch = () => 1, tickMs } = options;
  const entries = new Map<string, Entry>();
  const running = new Map<Entry, Promise<void>>();
  const abortController = new AbortController();
  setMaxListeners(0, abortController.signal);
  let state: 'new' | 'started' | 'stopped' = 'new';
  const neverRun = new Set<Entry>();
  /** The tasks that are due, and wait for their slice. */
  const queued = new Set<Entry>();
  /** The calls of `pollNow` that have not ended. */
  const requests = new Set<Promise<unknown>>();
  let cancelSlice: CancelTimer | undefined;
  let cancelFirstRuns: CancelTimer | undefined;
  let stopPromise: Promise<void> | undefined;

  /** One timer serves all tasks. */
  let timer: { readonly dueMs: number; readonly cancel: CancelTimer } | undefined;

  /** Moves the timer forward if this task is due before it fires. */
  const armTimer = (entry: Entry): void => {
    const { dueMs } = entry;
    if (state !== 'started' || running.has(entry) || dueMs >= (timer?.dueMs ?? Infinity)) return;
    timer?.cancel();
    const waitMs = Math.max(0, Math.round(dueMs - clock.monotonic()));
    timer = { dueMs, cancel: clock.after(waitMs, () => launchDue(dueMs)) };
  };

  /**
   * How many tasks may start in one tick: twice the average. After a stall all tasks are due at once, and would stay
   * together for good if the surplus did not wait for the next tick.
   */
  const maxStartsPerTick =
    2 *
    Math.max(
      CHECKS_PER_TICK,
      options.tasks.reduce((sum, { intervalMs }) => sum + (tickMs ?? 0) / intervalMs, 0),
    );

  /** Starts the tasks that are due, and sets the timer again. A timer may fire a fraction of a ms before `armedMs`. */
  const launchDue = (armedMs: number): void => {
    timer = undefined;
    const nowMs = Math.max(armedMs, clock.monotonic());
    let nextEntry: Entry | undefined;
    let startsLeft = maxStartsPerTick;
    const postponeIfOverLimit = (entry: Entry): void => {
      const isRequested = entry.waiters.length > 0;
      if (entry.dueMs > nowMs || isRequested) return;
      startsLeft -= 1;
      if (startsLeft < 0) entry.dueMs = nowMs + (tickMs ?? 0);
    };
    for (const entry of entries.values()) {
      const isNeitherDueNorNext = entry.dueMs > nowMs && entry.dueMs >= (nextEntry?.dueMs ?? Infinity);
      if (isNeitherDueNorNext || running.has(entry)) continue;
      postponeIfOverLimit(entry);
      if (entry.dueMs <= nowMs) enqueue(entry);
      else if (entry.dueMs < (nextEntry?.dueMs ?? Infinity)) nextEntry = entry;
    }
    if (nextEntry) armTimer(nextEntry);
    launchSlice();
  };

  /** Queues a due task for a slice, or starts it at once if it has failed or was requested. */
  const enqueue = (entry: Entry): void => {
    entry.dueMs = Infinity;
    if (entry.waiters.length > 0 || entry.failuresInRow > 0) launch(entry);
    else queued.add(entry);
  };

  const launchSlice = (): void => {
    cancelSlice?.();
    for (const entry of queued.values().take(TASKS_PER_SLICE)) launch(entry);
    if (queued.size > 0) cancelSlice = clock.after(1, launchSlice);
  };

  /**
   * First runs begin one by one. After a delay they catch up only a little, so that their handshakes leave time for
   * keys.
   */
  const launchFirstRuns = (count = 1): void => {
    for (const entry of neverRun.values().take(count)) launch(entry);
    if (neverRun.size === 0) return;
    const sinceMs = clock.monotonic();
    cancelFirstRuns = clock.after(SPACING_MS, () => {
      const overdueCount = Math.ceil((clock.monotonic() - sinceMs) / SLOWEST_SPACING_MS);
      launchFirstRuns(Math.min(TASKS_PER_SLICE, overdueCount));
    });
  };

  const launch = (entry: Entry): void => {
    neverRun.delete(entry);
    queued.delete(entry);
    entry.dueMs = Infinity;
    running.set(entry, runTask(entry, abortController.signal));
  };

  /** Returns when the task is due again. A run joins the nearest tick, unless it has to confirm a failure soon. */
  const nextRunMs = ({ intervalMs, failuresInRow, task }: Entry, startedMs: number): number => {
    if (failuresInRow === 0 && tickMs !== undefined && intervalMs >= tickMs)
      return Math.round((startedMs + intervalMs) / tickMs) * tickMs;
    const delayMs = delayAfter(intervalMs, failuresInRow, random(), task.failuresBeforeBackoff);
    const isAligned = tickMs !== undefined && JITTER * delayMs >= tickMs;
    return isAligned ? Math.floor((startedMs + delayMs) / tickMs) * tickMs : startedMs + delayMs;
  };

  const runTask = async (entry: Entry, signal: AbortSignal): Promise<void> => {
    // Callers that arrive during this run wait for the next one.
    const waiterCount = entry.waiters.length;
    const startedMs = clock.monotonic();
    let ok = false;
    try {
      // Yields first, so that launch() has recorded the run before a task that never yields can end.
      await Promise.resolve();
      ok = await entry.task.run(signal);
    } catch {
      // A task reports its own errors; for the schedule it is one more failure.
    }
    running.delete(entry);
    entry.polledMs = ok ? startedMs : undefined;
    const baseMs = entry.task.nextIntervalMs?.() ?? entry.task.intervalMs;
    // The interval is not stretched after a failure, so that faults are confirmed as fast as usual.
    entry.intervalMs = ok ? baseMs * stretch() : baseMs;
    entry.failuresInRow = ok ? 0 : entry.failuresInRow + 1;
    entry.dueMs = Math.min(entry.dueMs, nextRunMs(entry, startedMs));
    armTimer(entry);
    for (const resolve of entry.waiters.splice(0, waiterCount)) resolve();
  };

  const stop = async (): Promise<void> => {
    state = 'stopped';
    cancelFirstRuns?.();
    cancelSlice?.();
    timer?.cancel();
    for (const { waiters } of entries.values()) for (const resolve of waiters.splice(0)) resolve();
    const inFlight = [...running.values()];
    abortController.abort();
    const grace = Promise.withResolvers<void>();
    const cancelGrace = clock.after(STOP_GRACE_MS, grace.resolve);
    await Promise.race([Promise.all(inFlight), grace.promise]);
    cancelGrace();
  };

  return {
    start: () => {
      if (state !== 'new') return;
      state = 'started';
      for (const task of options.tasks) {
        const entry = { task, intervalMs: task.intervalMs, dueMs: Infinity, failuresInRow: 0, waiters: [] };
        entries.set(task.id, entry);
        if (task.intervalMs !== Infinity) neverRun.add(entry);
      }
      cancelFirstRuns = clock.after(0, launchFirstRuns);
    },
    /** Aborts running tasks for good. Resolves when they have ended, at the latest after `STOP_GRACE_MS`. */
    stop: () => {
      stopPromise ??= stop();
      return stopPromise;
    },
    /** Returns the largest delay among tasks whose last run succeeded, ms; normally 0. */
    lagMs: (): number => {
      if (state !== 'started') return 0;
      const nowMs = clock.monotonic();
      let lagMs = 0;
      for (const { polledMs = nowMs, intervalMs } of entries.values()) {
        lagMs = Math.max(lagMs, nowMs - polledMs - INTERVALS_IN_TIME * intervalMs);
      }
      return lagMs;
    },
    /** Resolves when all requested runs have ended, including those that they have requested. */
    whenIdle: async (): Promise<void> => {
      while (requests.size > 0) await Promise.all(requests);
    },
    /**
     * Runs these tasks now, or once more if they are running. Resolves when each has ended a run that began after this
     * call, or when the poller is not running.
     */
    pollNow: async (ids: readonly string[]): Promise<void> => {
      if (state !== 'started') return;
      const nowMs = clock.monotonic();
      const runs = ids
        .flatMap((id) => entries.get(id) ?? [])
        .map((entry, position) => {
          entry.dueMs = Math.min(entry.dueMs, nowMs + position * SPACING_MS);
          // The earlier failures say nothing about what has changed since.
          entry.failuresInRow = 0;
          armTimer(entry);
          return new Promise<void>((resolve) => entry.waiters.push(resolve));
        });
      const request = Promise.all(runs);
      requests.add(request);
      await request;
      requests.delete(request);
    },
  };
};
