/**
 * Computes when a task runs next, with jitter and backoff. Pure data; all times are monotonic
 * ms.
 */

/** The longest time between two polls of a failing task, unless its own interval is longer. */
export const BACKOFF_CAP_MS = 15_000;
const PATIENCE = 2;
/** Time between two first contacts, ms: each needs a TLS handshake. */
export const FIRST_CONTACT_SPACING_MS = 5;

const JITTER = 0.1;

export type Schedule = {
  readonly intervalMs: number;
  readonly dueMs: number;
  readonly failuresInRow: number;
  /** Up to this many failures in a row the interval does not grow, so that a fault is confirmed quickly. */
  readonly patience: number;
  /** When the current run began; undefined when none is running. */
  readonly runningSinceMs?: number;
  /** Another run was requested during the current one, whose result may already be outdated. */
  readonly again: boolean;
};

/** The first run of the task at position `index`; first contacts are spaced out. */
export const firstSchedule = (
  intervalMs: number,
  index: number,
  nowMs: number,
  patience = PATIENCE,
): Schedule => ({
  intervalMs,
  patience,
  dueMs: intervalMs === Infinity ? Infinity : nowMs + index * FIRST_CONTACT_SPACING_MS,
  failuresInRow: 0,
  again: false,
});

/** Time from the start of one run to the start of the next, ms; `random` is in [0, 1). */
export const delayAfter = (
  intervalMs: number,
  failuresInRow: number,
  random: number,
  patience = PATIENCE,
): number => {
  const doublings = Math.max(0, failuresInRow - patience);
  // The jitter is added on top, so the cap is lowered to stay within BACKOFF_CAP_MS while capped tasks remain spread
  // out.
  const backedOff = Math.min(intervalMs * 2 ** doublings, BACKOFF_CAP_MS / (1 + JITTER));
  return Math.max(intervalMs, backedOff) * (1 - JITTER + 2 * JITTER * random);
};

/** Marks a run as begun. */
export const begin = (schedule: Schedule, nowMs: number): Schedule => ({
  ...schedule,
  runningSinceMs: nowMs,
  again: false,
});

/** Marks the current run as finished and sets the next due time, which is never in the past. */
export const finish = (schedule: Schedule, ok: boolean, nowMs: number, random: number): Schedule => {
  const { runningSinceMs = nowMs, intervalMs, patience, again } = schedule;
  const failuresInRow = ok ? 0 : schedule.failuresInRow + 1;
  const next = runningSinceMs + delayAfter(intervalMs, failuresInRow, random, patience);
  return {
    intervalMs,
    patience,
    dueMs: again ? nowMs : Math.max(nowMs, next),
    failuresInRow,
    again: false,
    runningSinceMs: undefined,
  };
};

/**
 * Makes the task due at `dueMs` at the latest; if it is running, it runs again afterwards. The backoff begins anew, because
 * the earlier failures say nothing about what has changed since.
 */
export const pollNow = (schedule: Schedule, dueMs: number): Schedule => ({
  ...schedule,
  failuresInRow: 0,
  ...(schedule.runningSinceMs === undefined ? { dueMs: Math.min(schedule.dueMs, dueMs) } : { again: true }),
});
