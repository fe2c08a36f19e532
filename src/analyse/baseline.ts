/** Defines when a measurement is unusual. Each analysis learns its own usual level, and all compare with it here. */

/** Healthy services vary by two or three times with their load, whereas a fault usually changes a level tenfold. */
export const UNUSUAL_FACTOR = 4;

/** Whether `value` is far above its `usual` level, and is at least `least`, below which nobody notices it. */
export const isUnusual = (value: number, usual: number, least = 0): boolean =>
  value > 0 && value >= Math.max(least, UNUSUAL_FACTOR * usual);

const HOUR_MS = 3_600_000;

/** After this long, an unusual level becomes the usual one, ms. The more it says about users, the later. */
export const NEW_NORMAL_MS = {
  /** A wait that is not seen to harm anybody is probably a new long poll. */
  harmlessWait: HOUR_MS,
  /** Slow requests must outlast a long incident. */
  duration: 6 * HOUR_MS,
  /** An error that began at night must still be reported on the next day. */
  error: 24 * HOUR_MS,
};
