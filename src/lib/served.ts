/**
 * Measures "served" time: monotonic time without the periods in which this process could not run. On a busy host, or
 * while the event loop is blocked, timers fire late and answers are read late. That must not count against a node.
 */

/** Interval of the timer that measures delays; shorter delays are not noticed. */
const BEAT_MS = 50;
/** The interval while no deadline is pending and no beat was late. Fast beats cost 25 % of an idle console's CPU. */
const IDLE_BEAT_MS = 1000;
/** A beat that is later than this indicates a busy host, so the short interval is used for `WARY_MS`. */
const LATE_MS = 25;
const WARY_MS = 3000;

export const createServed = (monotonic: () => number) => {
  let dueMs = monotonic() + BEAT_MS;
  let lateMs = 0;
  /** The total delay as of now, including that of the next beat if it is overdue. */
  const lateAt = (nowMs: number): number => lateMs + Math.max(0, nowMs - dueMs);
  return {
    /** Must be called again after `nextMs`. Any delay counts as time in which the process could not run. */
    beat: (nextMs = BEAT_MS): void => {
      const nowMs = monotonic();
      lateMs = lateAt(nowMs);
      dueMs = nowMs + nextMs;
    },
    /** Monotonic ms without the time in which the process could not run. */
    now: (): number => {
      const nowMs = monotonic();
      return nowMs - lateAt(nowMs);
    },
  };
};

/** Bound at load time, before tests can install fake timers: the delays of the real process are measured. */
const monotonic = performance.now.bind(performance);
const [later, cancel] = [setTimeout, clearTimeout];

let servedClock: ReturnType<typeof createServed> | undefined;
let next = { timer: undefined as NodeJS.Timeout | undefined, inMs: BEAT_MS, dueMs: Number.POSITIVE_INFINITY };
let waryUntilMs = 0;
const waits = new Set<unknown>();

const beat = (): void => {
  const nowMs = monotonic();
  if (nowMs - next.dueMs > LATE_MS) waryUntilMs = nowMs + WARY_MS;
  const inMs = waits.size > 0 || nowMs < waryUntilMs ? BEAT_MS : IDLE_BEAT_MS;
  servedClock?.beat(inMs);
  cancel(next.timer);
  next = { timer: later(beat, inMs).unref(), inMs, dueMs: nowMs + inMs };
};

/** Returns the served time, ms. Only the difference between two values is meaningful. */
export const servedMs = (): number => {
  if (servedClock === undefined) {
    servedClock = createServed(monotonic);
    // The process is always busy while it starts up.
    waryUntilMs = monotonic() + WARY_MS;
    beat();
  }
  return servedClock.now();
};

/** A remainder up to this counts as over: timers only have whole ms. */
const ROUNDING_MS = 1;

/**
 * Calls `onOver` once this process could run for `ms`, so that an answer that arrived in time but is still unread is
 * not missed. Returns the function that cancels the wait.
 */
export const afterServed = (ms: number, onOver: () => void): (() => void) => {
  const overMs = servedMs() + ms;
  let timer: NodeJS.Timeout;
  const wait = (leftMs: number): void => {
    timer = setTimeout(
      () => {
        const nextMs = overMs - servedMs();
        if (nextMs > ROUNDING_MS) wait(nextMs);
        else {
          waits.delete(wait);
          onOver();
        }
      },
      Math.max(0, Math.ceil(leftMs)),
    );
  };
  waits.add(wait);
  if (next.inMs > BEAT_MS) beat();
  wait(ms);
  return () => {
    waits.delete(wait);
    clearTimeout(timer);
  };
};

/** A timer that detects missing input. Input that already waits to be read when the time is up still counts. */
export const createQuietTimer = () => {
  let timer: NodeJS.Timeout | undefined;
  let last: NodeJS.Immediate | undefined;
  const stop = (): void => {
    clearTimeout(timer);
    clearImmediate(last);
  };
  return {
    /** Calls `then` after `ms`, unless the timer is restarted or stopped before that. */
    start: (ms: number, then: () => void): void => {
      stop();
      // Node runs timers before it reads input, and immediates after. So input that is read late on a busy machine does
      // not count as missing.
      timer = setTimeout(() => {
        last = setImmediate(then);
      }, ms);
    },
    stop,
  };
};
