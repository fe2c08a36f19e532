/**
 * Forecasts when each entry of a node's boot ends: the longest path through After= and Requires=, with the documented
 * times.
 */

import { isStep, ownerOfUnit, predecessorsOf, serviceByName } from '../../model/topology/graph.ts';
import type { Topology, UnitName } from '../../model/topology.ts';
import type { RawBootEntry } from './entries.ts';
import type { BootEntry, BootState } from './model.ts';

/** The time of a unit without an expected one, and the time left for a unit that has used up its expected one. */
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

const edgesOf = (topology: Topology, raw: RawBootEntry, all: readonly RawBootEntry[]): Edges => {
  const { ready } = topology.firstBoot;
  if (raw.unit === ready.unit) {
    return { after: [], needs: all.map((one) => one.unit).filter((unit) => unit !== ready.unit) };
  }
  const of = ownerOfUnit(topology, raw.unit);
  if (of === undefined) return { after: [], needs: [] };

  // A step itself waits for the service that it sets up.
  const set = isStep(of) ? serviceByName(topology, of.service ?? '') : undefined;
  return {
    after: [...predecessorsOf(topology, raw.unit), ...of.requires],
    needs: set === undefined ? [] : [set.unit],
  };
};

/** The time that an entry still needs by itself, if it is not done. */
const ownMs = ({ state, isQueued, expectedMs, elapsedMs = 0 }: RawBootEntry): number => {
  if (state === 'starting' || state === 'late') return Math.max((expectedMs ?? 0) - elapsedMs, QUICK_MS);
  const willStart = isQueued && (state === 'waiting' || state === 'unknown');
  return willStart ? (expectedMs ?? QUICK_MS) : Number.POSITIVE_INFINITY;
};

/** The forecast of every entry of one node. Always ends: a dependency that closes a cycle is not followed. */
export const forecastOf = (
  topology: Topology,
  rawEntries: readonly RawBootEntry[],
): Map<UnitName, Forecast> => {
  const byUnit = new Map(rawEntries.map((raw) => [raw.unit, raw]));
  const found = new Map<UnitName, Forecast>();
  const entered = new Set<UnitName>();

  const longest = (units: readonly UnitName[], when: 'endsInMs' | 'releasesInMs'): Forecast | undefined => {
    let worst: Forecast | undefined;
    for (const unit of units) {
      const raw = byUnit.get(unit);
      const forecast = raw === undefined || raw.state === 'done' ? undefined : visit(raw);
      if (forecast !== undefined && forecast[when] > (worst?.[when] ?? 0)) worst = forecast;
    }
    return worst;
  };

  const visit = (raw: RawBootEntry): Forecast | undefined => {
    if (!entered.has(raw.unit)) {
      entered.add(raw.unit);
      found.set(raw.unit, forecastFor(raw));
    }
    return found.get(raw.unit);
  };

  const forecastFor = (raw: RawBootEntry): Forecast => {
    if (raw.state === 'done') return { beginsInMs: 0, endsInMs: 0, releasesInMs: 0, holder: raw };
    const { after, needs } = edgesOf(topology, raw, rawEntries);
    const hasBegun = raw.state === 'starting' || raw.state === 'late' || raw.state === 'failed';
    const first = hasBegun ? undefined : longest(after, 'releasesInMs');
    const needed = longest(needs, 'endsInMs');
    const freeInMs = first?.releasesInMs ?? 0;
    const allInMs = Math.max(freeInMs, needed?.endsInMs ?? 0);
    const isHeldByNeed = needed !== undefined && needed.endsInMs > freeInMs;
    const holder = hasBegun ? raw : ((isHeldByNeed ? needed : first)?.holder ?? raw);
    const isReady = raw.unit === topology.firstBoot.ready.unit;
    const beginsInMs = isReady ? allInMs : freeInMs;
    const endsInMs = isReady ? allInMs : allInMs + ownMs(raw);
    // systemd does not wait for a unit that it will not start.
    const isIdle = raw.state === 'left-behind' || (raw.state === 'waiting' && !raw.isQueued);
    const isReleased = raw.isActiveAtOnce && Number.isFinite(endsInMs);
    const releasesInMs = isIdle && !isReady ? 0 : isReleased ? beginsInMs : endsInMs;
    return { beginsInMs, endsInMs, releasesInMs, holder };
  };

  for (const raw of rawEntries) visit(raw);
  return found;
};

const isOpen = (state: BootState): boolean => state === 'waiting' || state === 'starting' || state === 'late';

const expectedSpan = (
  beginMs: number | undefined,
  { beginsInMs, endsInMs }: Forecast,
  elapsedMs: number,
) => ({
  beginMs: beginMs ?? elapsedMs + beginsInMs,
  // The node's clock may lag behind its own time stamps: the end must not come before the start.
  endMs: Math.max(beginMs ?? 0, elapsedMs + endsInMs),
});

/** `elapsedMs` is the time since the node's boot began; undefined when not known. */
export const buildEntries = (
  rawEntries: readonly RawBootEntry[],
  forecasts: ReadonlyMap<UnitName, Forecast>,
  elapsedMs: number | undefined,
): BootEntry[] =>
  rawEntries.map((raw): BootEntry => {
    const { isActiveAtOnce: _, isQueued, ...entry } = raw;
    const { unit, state, beginMs } = entry;
    const forecast = forecasts.get(unit);
    const holder = forecast?.holder ?? raw;
    const isHeld = state === 'waiting' && isQueued && holder.unit !== unit;
    const waits = `waits for ${holder.name}: ${holder.words}`;
    // When a failure ends is not known, and so neither is when the entries after it start.
    const isExpected = isOpen(state) && forecast !== undefined && Number.isFinite(forecast.endsInMs);
    return {
      ...entry,
      ...(isExpected && elapsedMs !== undefined && { expected: expectedSpan(beginMs, forecast, elapsedMs) }),
      waitsFor: isHeld ? holder.name : undefined,
      ...(isHeld && holder.words !== '' && { words: waits, detail: waits }),
    };
  });
