/**
 * Measures active time: monotonic time without the periods in which this process could not run. On a busy host, or
 * while the event loop is blocked, timers fire late and responses are read late. That must not count against a node. A
 * heartbeat timer detects these periods by how late it fires.
 */

/** Interval of the timer that measures delays; shorter delays are not noticed. */
const BEAT_MS = 50;
/** The interval while no deadline is pending and no beat was late. Fast beats cost 25 % of an idle console's CPU. */
const IDLE_BEAT_MS = 1000;
/** A beat that is later than this indicates a busy host, so the short interval is used for `BUSY_PERIOD_MS`. */
const LATE_MS = 25;
const BUSY_PERIOD_MS = 3000;

/** Creates a clock that subtracts the delays of its beats from `monotonic`. The caller runs the timer for `beat`. */
export const createActiveClock = (monotonic: () => number) => {
  let dueMs = monotonic() + BEAT_MS;
  let stalledMs = 0;
  /** The total delay as of now, including that of the next beat if it is overdue. */
  const stalledMsAt = (nowMs: number): number => stalledMs + Math.max(0, nowMs - dueMs);
  return {
    /** Must be called again after `nextMs`. Any delay counts as time in which the process could not run. */
    beat: (nextMs = BEAT_MS): void => {
      const nowMs = monotonic();
      stalledMs = stalledMsAt(nowMs);
      dueMs = nowMs + nextMs;
    },
    /** Monotonic ms without the time in which the process could not run. */
    now: (): number => {
      const nowMs = monotonic();
      return nowMs - stalledMsAt(nowMs);
    },
  };
};

/** Bound at load time, before tests can install fake timers: the delays of the real process are measured. */
const monotonic = performance.now.bind(performance);
const realSetTimeout = setTimeout;
const realClearTimeout = clearTimeout;

let activeClock: ReturnType<typeof createActiveClock> | undefined;
let nextBeat = {
  timer: undefined as NodeJS.Timeout | undefined,
  inMs: BEAT_MS,
  dueMs: Number.POSITIVE_INFINITY,
};
let busyUntilMs = 0;
/** The running waits of `afterActiveMs`, each identified by its `wait` function. Only their number is used. */
const pendingDeadlines = new Set<unknown>();

/** Records the delay of this heartbeat, and schedules the next one. */
const beat = (): void => {
  const nowMs = monotonic();
  if (nowMs - nextBeat.dueMs > LATE_MS) busyUntilMs = nowMs + BUSY_PERIOD_MS;
  const inMs = pendingDeadlines.size > 0 || nowMs < busyUntilMs ? BEAT_MS : IDLE_BEAT_MS;
  activeClock?.beat(inMs);
  realClearTimeout(nextBeat.timer);
  nextBeat = { timer: realSetTimeout(beat, inMs).unref(), inMs, dueMs: nowMs + inMs };
};

/** Returns the active time, ms. Only the difference between two values is meaningful. */
export const activeTimeMs = (): number => {
  if (activeClock === undefined) {
    activeClock = createActiveClock(monotonic);
    // The process is always busy while it starts up.
    busyUntilMs = monotonic() + BUSY_PERIOD_MS;
    beat();
  }
  return activeClock.now();
};

/** A remainder up to this counts as over: timers only have whole ms. */
const ROUNDING_MS = 1;

/**
 * Calls `onElapsed` once this process could run for `ms`, so that a response that arrived in time but is still unread
 * is not missed. Returns the function that cancels the wait.
 */
export const afterActiveMs = (ms: number, onElapsed: () => void): (() => void) => {
  const deadlineMs = activeTimeMs() + ms;
  let timer: NodeJS.Timeout;
  const wait = (delayMs: number): void => {
    timer = setTimeout(
      () => {
        const remainingMs = deadlineMs - activeTimeMs();
        if (remainingMs > ROUNDING_MS) wait(remainingMs);
        else {
          pendingDeadlines.delete(wait);
          onElapsed();
        }
      },
      Math.max(0, Math.ceil(delayMs)),
    );
  };
  pendingDeadlines.add(wait);
  if (nextBeat.inMs > BEAT_MS) beat();
  wait(ms);
  return () => {
    pendingDeadlines.delete(wait);
    clearTimeout(timer);
  };
};

/** A timer that detects missing input. Input that already waits to be read when the time is up still counts. */
export const createInactivityTimer = () => {
  let timer: NodeJS.Timeout | undefined;
  let immediate: NodeJS.Immediate | undefined;
  const stop = (): void => {
    clearTimeout(timer);
    clearImmediate(immediate);
  };
  return {
    /** Calls `onTimeout` after `ms`, unless the timer is restarted or stopped before that. */
    start: (ms: number, onTimeout: () => void): void => {
      stop();
      // Node runs timers before it reads input, and immediates after. So input that is read late on a busy machine does
      // not count as missing.
      timer = setTimeout(() => {
        immediate = setImmediate(onTimeout);
      }, ms);
    },
    stop,
  };
};
