/** Combines the entries of a boot with their forecast: when an entry is expected, and what it waits for. */
import type { UnitName } from '../../model/topology.ts';
import type { Reading } from './entries.ts';
import type { Forecast } from './forecast.ts';
import type { BootEntry, BootState } from './model.ts';

const isOpen = (state: BootState): boolean => state === 'waiting' || state === 'starting' || state === 'late';

/** True when an earlier entry holds this one up. */
const isHeld = (reading: Reading, holder: Reading): boolean =>
  reading.state === 'waiting' && reading.isQueued && holder.unit !== reading.unit;

/** "waits for flaredb: starting 0:07 of 0:15", or the entry's own text. */
const waitText = (reading: Reading, holder: Reading): Pick<BootEntry, 'words' | 'detail'> =>
  isHeld(reading, holder) && holder.words !== ''
    ? {
        words: `waits for ${holder.name}: ${holder.words}`,
        detail: `waits for ${holder.name}: ${holder.words}`,
      }
    : { words: reading.words, detail: reading.detail };

/** `elapsedMs` is the time since the node's boot began; undefined when not known. */
export const buildEntries = (
  readings: readonly Reading[],
  forecasts: ReadonlyMap<UnitName, Forecast>,
  elapsedMs: number | undefined,
): BootEntry[] =>
  readings.map((reading): BootEntry => {
    const { unit, name, inChain, state, documentedMs, beginMs, endMs } = reading;
    const forecast = forecasts.get(unit);
    const holder = forecast?.holder ?? reading;
    // When a failure ends is not known, and so neither is when the entries after it start.
    const isExpected = isOpen(state) && Number.isFinite(forecast?.endsInMs);
    const waitsFor = isHeld(reading, holder) ? holder.name : undefined;
    return {
      unit,
      name,
      inChain,
      state,
      beginMs,
      endMs,
      elapsedMs: reading.elapsedMs,
      documentedMs,
      ...(isExpected && forecast !== undefined && elapsedMs !== undefined
        ? {
            expected: {
              beginMs: beginMs ?? elapsedMs + forecast.beginsInMs,
              // The node's clock may lag behind its own time stamps: the end must not come before the start.
              endMs: Math.max(beginMs ?? 0, elapsedMs + forecast.endsInMs),
            },
          }
        : {}),
      waitsFor,
      ...waitText(reading, holder),
    };
  });
