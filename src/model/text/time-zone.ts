/** Computes the UTC offset of a time zone at a given moment. */

/** A name such as `Europe/Berlin`, or minutes east of UTC that never change. */
export type TimeZone = string | number;

/** The last time that a `Date` or an `Instant` can hold. */
export const LAST_MS = 8.64e15;

/** The date and time in the zone with this name, or with an offset such as `+05:30`. Throws for an unknown name. */
export const zonedTime = (atMs: number, zoneId: string): Temporal.ZonedDateTime =>
  Temporal.Instant.fromEpochMilliseconds(Math.floor(atMs)).toZonedDateTimeISO(zoneId);

/** Minutes east of UTC. Throws for a name that this host does not know. */
export const offsetAt = (atMs: number, zone: TimeZone): number => {
  if (typeof zone === 'number') return zone;
  // A damaged recording may contain any time, and must still be displayed.
  return Math.abs(atMs) <= LAST_MS ? Math.trunc(zonedTime(atMs, zone).offsetNanoseconds / 60e9) : 0;
};

/** Shifts `atMs` so that its UTC fields give the local time in `zone`. */
export const wallMs = (atMs: number, zone: TimeZone): number => atMs + offsetAt(atMs, zone) * 60_000;
