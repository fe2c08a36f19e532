/** Computes the UTC offset of a time zone at a given moment. */

/** A name such as `Europe/Berlin`, or minutes east of UTC that never change. */
export type TimeZone = string | number;

/** Offsets change only at a full quarter of an hour, so Intl's answer is cached for each quarter. */
const QUARTER_MS = 900_000;

const zones = new Map<string, { format: Intl.DateTimeFormat; offsets: Map<number, number> }>();

/** Minutes east of UTC. Throws for a name that this host does not know. */
export const offsetAt = (atMs: number, timeZone: TimeZone): number => {
  if (typeof timeZone === 'number') return timeZone;
  const zone = zones.get(timeZone) ?? {
    format: new Intl.DateTimeFormat('en', { timeZone, timeZoneName: 'longOffset' }),
    offsets: new Map<number, number>(),
  };
  zones.set(timeZone, zone);
  const quarter = Math.floor(atMs / QUARTER_MS);
  const cachedOffset = zone.offsets.get(quarter);
  if (cachedOffset !== undefined) return cachedOffset;
  // A damaged recording may contain any time, and must still be displayed.
  const date = new Date(atMs);
  const text = Number.isNaN(date.getTime()) ? '' : zone.format.format(date);
  const [, sign, hours = 0, minutes = 0] = /GMT([+-])(\d\d):(\d\d)/u.exec(text) ?? [];
  const offset = (sign === '-' ? -1 : 1) * (Number(hours) * 60 + Number(minutes));
  zone.offsets.set(quarter, offset);
  return offset;
};

/** Shifts `atMs` so that its UTC fields give the local time in `zone`. */
export const wallMs = (atMs: number, zone: TimeZone): number => atMs + offsetAt(atMs, zone) * 60_000;
