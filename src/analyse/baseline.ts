/** Defines when a measurement is unusual. Each analysis learns its own usual level, and all compare with it here. */

/** Healthy services vary by two or three times with their load, whereas a fault usually changes a level tenfold. */
export const UNUSUAL_FACTOR = 4;

/** Whether `value` is far above its `usual` level, and is at least `least`, below which nobody notices it. */
export const isUnusual = (value: number, usual: number, least = 0): boolean =>
  value > 0 && value >= Math.max(least, UNUSUAL_FACTOR * usual);
