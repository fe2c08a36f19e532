/** Provides the time and timers. Code takes a Clock as a parameter, so that a test can run it in virtual time. */
import { activeTimeMs, afterActiveMs } from './active-time.ts';

/** Cancels a timer. Does nothing if the timer has fired or was cancelled. */
export type CancelTimer = () => void;

export type Clock = {
  /** Wall clock, ms since the epoch. */
  readonly now: () => number;
  /** Monotonic time in ms, for durations. */
  readonly monotonic: () => number;
  /** Monotonic time in ms that pauses while this process cannot run, to measure how long others take. */
  readonly activeMs: () => number;
  /** Calls `callback` once, after `ms`. */
  readonly after: (ms: number, callback: () => void) => CancelTimer;
  /** Calls `callback` every `ms`, for the first time after `ms`. */
  readonly every: (ms: number, callback: () => void) => CancelTimer;
  /** Like `after`, in active time: a deadline does not pass while a response that came in time is still unread. */
  readonly afterActiveMs: (ms: number, callback: () => void) => CancelTimer;
  readonly timeout: (ms: number) => AbortSignal;
};

export const systemClock: Clock = {
  now: () => Date.now(),
  monotonic: () => performance.now(),
  activeMs: activeTimeMs,
  after: (ms, callback) => {
    const timer = setTimeout(callback, ms);
    return () => clearTimeout(timer);
  },
  every: (ms, callback) => {
    const timer = setInterval(callback, ms);
    return () => clearInterval(timer);
  },
  afterActiveMs,
  timeout: (ms) => AbortSignal.timeout(ms),
};

/** How many minutes the local time zone is ahead of UTC at that moment. */
export const utcOffsetMinutes = (atMs: number): number => -new Date(atMs).getTimezoneOffset();

/** Returns the IANA name of the local time zone, or its offset in minutes if it has none, as with a rule in TZ. */
export const localZone = (nowMs: number): string | number => {
  const name: string | undefined = new Intl.DateTimeFormat().resolvedOptions().timeZone;
  // For TZ=GMT+3, which is west of UTC, Intl answers +03:00.
  return name === undefined || /^[+-]|^Etc\/Unknown$/u.test(name) ? utcOffsetMinutes(nowMs) : name;
};
