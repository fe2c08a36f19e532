/** Writes and reads the time zone of a recording. */
import * as z from 'zod';
import { offsetAt, type TimeZone } from '../../model/text/time-zone.ts';

/** The offset at the start of the file is the fallback for a zone that has no name, or is unknown to the reader. */
export const zoneSchema = z.object({ utcOffsetMinutes: z.number(), timeZone: z.string().optional() });
type StoredZone = z.output<typeof zoneSchema>;

export const encodeTimeZone = (zone: TimeZone, atMs: number): StoredZone => ({
  utcOffsetMinutes: offsetAt(atMs, zone),
  ...(typeof zone === 'string' && { timeZone: zone }),
});

export const decodeTimeZone = ({ utcOffsetMinutes, timeZone }: StoredZone): TimeZone => {
  const zone = timeZone ?? utcOffsetMinutes;
  try {
    offsetAt(0, zone);
    return zone;
  } catch {
    return utcOffsetMinutes;
  }
};
