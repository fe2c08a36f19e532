/**
 * Forecasts when each entry of a node's boot ends: the longest path through After= and Requires=, with the documented
 * times.
 */

import { isStep, ownerOfUnit, predecessorsOf, serviceByName } from '../../model/topology/graph.ts';
import type { Topology, UnitName } from '../../model/topology.ts';
import type { RawBootEntry } from './entries.ts';
import type { BootEntry, BootState } from './model.ts';

/** The time of a unit without a documented one, and the time left for a unit that has used up its documented one. */
const QUICK_MS = 1000;

export type Forecast = {
  /** Time from now until it can start; 0 when it has started. */
  readonly beginsInMs: number;
  /** Time from now until it is done; 0 when it is, Infinity when it waits for a failed entry. */
  readonly endsInMs: number;
  /** Time from now until the units that are ordered after it may start. */
  readonly releasesInMs: number;
  /**
   * The entry that currently holds this one up, at the start of its longest path; the entry itself when it waits for no
   * other.
   */
  readonly holder: RawBootEntry;
};

type Edges = {
  /** These must be up, or at least executed for Type=simple, before this one starts. */
  readonly after: readonly UnitName[];
  /** These must be done before this one can be done. */
  readonly needs: readonly UnitName[];
};

const edgesOf = (topology: Topology, reading: RawBootEntry, all: readonly RawBootEntry[]): Edges => {
  const { ready } = topology.firstBoot;
  if (reading.unit === ready.unit) {
    return { after: [], needs: all.map((one) => one.unit).filter((unit) => unit !== ready.unit) };
  }
  const of = ownerOfUnit(topology, reading.unit);
  if (of === undefined) return { after: [], needs: [] };

  // A step itself waits for the service that it sets up.
  const set = isStep(of) ? serviceByName(topology, of.service ?? '') : undefined;
  return {
    after: [...predecessorsOf(topology, reading.unit), ...of.requires],
    needs: set === undefined ? [] : [set.unit],
  };
};

const ownMs = (reading: RawBootEntry): number => {
  switch (reading.state) {
    case 'done':
      return 0;
    case 'starting':
    case 'late':
      return Math.max((reading.documentedMs ?? 0) - (reading.elapsedMs ?? 0), QUICK_MS);
    case 'unknown':
    case 'waiting':
      return reading.isQueued ? (reading.documentedMs ?? QUICK_MS) : Number.POSITIVE_INFINITY;
    case 'failed':
    case 'left-behind':
      return Number.POSITIVE_INFINITY;
    default:
      return reading.state satisfies never;
  }
};

type When = 'endsInMs' | 'releasesInMs';

const later = (one: Forecast | undefined, other: Forecast, when: When): Forecast =>
  one === undefined || other[when] > one[when] ? other : one;

/** The forecast of every entry of one node. Always ends: a dependency that closes a cycle is not followed. */
export const forecastOf = (
  topology: Topology,
  readings: readonly RawBootEntry[],
): Map<UnitName, Forecast> => {
  const byUnit = new Map(readings.map((reading) => [reading.unit, reading]));
  const found = new Map<UnitName, Forecast>();
  const entered = new Set<UnitName>();

  const longest = (units: readonly UnitName[], when: When): Forecast | undefined => {
    let worst: Forecast | undefined;
    for (const unit of units) {
      const reading = byUnit.get(unit);
      const forecast = reading === undefined || reading.state === 'done' ? undefined : visit(reading);
      if (forecast !== undefined && forecast[when] > 0) worst = later(worst, forecast, when);
    }
    return worst;
  };

  const visit = (reading: RawBootEntry): Forecast | undefined => {
    const known = found.get(reading.unit);
    if (known !== undefined || entered.has(reading.unit)) return known;
    entered.add(reading.unit);
    const forecast = forecastFor(reading);
    found.set(reading.unit, forecast);
    return forecast;
  };

  const forecastFor = (reading: RawBootEntry): Forecast => {
    if (reading.state === 'done') return { beginsInMs: 0, endsInMs: 0, releasesInMs: 0, holder: reading };
    const { after, needs } = edgesOf(topology, reading, readings);
    const hasBegun = reading.state === 'starting' || reading.state === 'late' || reading.state === 'failed';
    const first = hasBegun ? undefined : longest(after, 'releasesInMs');
    const needed = longest(needs, 'endsInMs');
    const freeInMs = first?.releasesInMs ?? 0;
    const allInMs = Math.max(freeInMs, needed?.endsInMs ?? 0);
    const isHeldByNeed = needed !== undefined && needed.endsInMs > freeInMs;
    const holder = hasBegun ? reading : ((isHeldByNeed ? needed : first)?.holder ?? reading);
    const isReady = reading.unit === topology.firstBoot.ready.unit;
    const beginsInMs = isReady ? allInMs : freeInMs;
    const endsInMs = isReady ? allInMs : allInMs + ownMs(reading);
    // systemd does not wait for a unit that it will not start.
    const isIdle = reading.state === 'left-behind' || (reading.state === 'waiting' && !reading.isQueued);
    const isReleased = reading.isActiveAtOnce && Number.isFinite(endsInMs);
    const releasesInMs = isIdle && !isReady ? 0 : isReleased ? beginsInMs : endsInMs;
    return { beginsInMs, endsInMs, releasesInMs, holder };
  };

  for (const reading of readings) visit(reading);
  return found;
};

const isOpen = (state: BootState): boolean => state === 'waiting' || state === 'starting' || state === 'late';

/** `elapsedMs` is the time since the node's boot began; undefined when not known. */
export const buildEntries = (
  readings: readonly RawBootEntry[],
  forecasts: ReadonlyMap<UnitName, Forecast>,
  elapsedMs: number | undefined,
): BootEntry[] =>
  readings.map((reading): BootEntry => {
    const { isActiveAtOnce: _, isQueued, ...entry } = reading;
    const { unit, state, beginMs } = entry;
    const forecast = forecasts.get(unit);
    const holder = forecast?.holder ?? reading;
    const isHeld = state === 'waiting' && isQueued && holder.unit !== unit;
    const waits = `waits for ${holder.name}: ${holder.words}`;
    // When a failure ends is not known, and so neither is when the entries after it start.
    const isExpected = isOpen(state) && Number.isFinite(forecast?.endsInMs);
    return {
      ...entry,
      ...(isExpected && forecast !== undefined && elapsedMs !== undefined
        ? {
            expected: {
              beginMs: beginMs ?? elapsedMs + forecast.beginsInMs,
              // The node's clock may lag behind its own time stamps: the end must not come before the start.
              endMs: Math.max(beginMs ?? 0, elapsedMs + forecast.endsInMs),
            },
          }
        : {}),
      waitsFor: isHeld ? holder.name : undefined,
      ...(isHeld && holder.words !== '' && { words: waits, detail: waits }),
    };
  });
