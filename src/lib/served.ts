/**
 * Measures time without the periods in which this process could not run. On a busy host, or during long work of its
 * own, timers fire late and answers are read late: that must not count as a delay of the other side.
 */

/** Interval of the timer that measures delays; shorter delays are not noticed. */
const BEAT_MS = 50;
/** The same while nothing is waited for, and no beat was late: to wake often costs a fourth of a calm console. */
const IDLE_BEAT_MS = 1000;
/** A beat that is later than this shows a busy host, and the next ones are quick for a while. */
const LATE_MS = 25;
const WARY_MS = 3000;

export const createServed = (monotonic: () => number) => {
  let dueMs = monotonic() + BEAT_MS;
  let lateMs = 0;
  /** The total delay as of now, including that of the next beat if it is overdue. */
  const lateAt = (nowMs: number): number => lateMs + Math.max(0, nowMs - dueMs);
  return {
    /** Must be called again after `nextMs`. The time by which that is late counts as time in which the process could not run. */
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

let own: ReturnType<typeof createServed> | undefined;
let next = { timer: undefined as NodeJS.Timeout | undefined, inMs: BEAT_MS, dueMs: Number.POSITIVE_INFINITY };
let waryUntilMs = 0;
const waits = new Set<unknown>();

const beat = (): void => {
  const nowMs = monotonic();
  if (nowMs - next.dueMs > LATE_MS) waryUntilMs = nowMs + WARY_MS;
  const inMs = waits.size > 0 || nowMs < waryUntilMs ? BEAT_MS : IDLE_BEAT_MS;
  own?.beat(inMs);
  cancel(next.timer);
  next = { timer: later(beat, inMs).unref(), inMs, dueMs: nowMs + inMs };
};

/** The time for which this process could run since the first call, ms. */
export const servedMs = (): number => {
  if (own === undefined) {
    own = createServed(monotonic);
    // To load and to start keeps any process busy.
    waryUntilMs = monotonic() + WARY_MS;
    beat();
  }
  return own.now();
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
