/** Turns systemd's CPU and memory counters into rounded figures, so that most snapshots equal the one before. Pure. */
import type { NodeUnits, UnitFacts, UnitUsage } from '../../model/observation.ts';
import type { UnitName } from '../../model/topology.ts';
import { hasProcesses } from '../../model/unit-state.ts';

/** The figures of a node are updated together, at this interval. CPU usage is the mean over the interval. */
const TICK_MS = 10_000;
/** Over a shorter time, the delay of one answer would falsify the rate. */
const RATE_MIN_MS = 1000;
const MIB = 1024 ** 2;

type UsageSample = {
  readonly invocation: string | undefined;
  readonly atMs: number;
  readonly cpuMs: number | undefined;
  readonly usage: UnitUsage;
};

/** Keeps the previous figure while the new one is within `tolerance` of it. */
const withHysteresis = (current: number, previous: number | undefined, tolerance: number): number =>
  previous !== undefined && Math.abs(current - previous) <= tolerance ? previous : current;

const cpuOf = (
  cpuMs: number | undefined,
  atMs: number,
  previous: UsageSample | undefined,
): number | undefined => {
  if (cpuMs === undefined || previous?.cpuMs === undefined || cpuMs < previous.cpuMs) return undefined;
  const percent = (100 * (cpuMs - previous.cpuMs)) / (atMs - previous.atMs);
  return withHysteresis(
    Number(percent.toFixed(percent < 10 ? 1 : 0)),
    previous.usage.cpu,
    0.1 + percent / 10,
  );
};

const sampleOf = (
  { unit, invocation, counters }: UnitFacts,
  atMs: number,
  previous?: UsageSample,
): UsageSample => {
  const { cpuMs, memory: bytes } = counters ?? {};
  const cpu = cpuOf(cpuMs, atMs, previous);
  const memory = bytes && withHysteresis(Math.ceil(bytes / MIB) * MIB, previous?.usage.memory, bytes / 50);
  const usage = { unit, ...(cpu !== undefined && { cpu }), ...(memory !== undefined && { memory }) };
  return { invocation, atMs, cpuMs, usage };
};

/** Whether the counters belong to a running unit. systemd also keeps the CPU time of a run that has ended. */
const isCounted = (unit: UnitFacts): boolean =>
  unit.counters !== undefined &&
  (hasProcesses(unit) || unit.mainPid !== undefined || unit.counters.memory !== undefined);

/** Creates the meter of one node: a function that returns each snapshot with `usage` instead of its units' counters. */
export const createUsageMeter = (): ((snapshot: NodeUnits) => NodeUnits) => {
  let readings: ReadonlyMap<UnitName, UsageSample> = new Map();
  let tickMs = Number.NEGATIVE_INFINITY;
  return (snapshot) => {
    const atMs = snapshot.monotonicMs ?? snapshot.atMs;
    const isTick = Math.abs(atMs - tickMs) >= TICK_MS;
    if (isTick) tickMs = atMs;
    const nextSample = (unit: UnitFacts): UsageSample => {
      const previous = readings.get(unit.unit);
      if (previous === undefined || previous.invocation !== unit.invocation || atMs < previous.atMs)
        return sampleOf(unit, atMs);
      const awaitsRate = previous.cpuMs !== undefined && previous.usage.cpu === undefined;
      return (isTick || awaitsRate) && atMs - previous.atMs >= RATE_MIN_MS
        ? sampleOf(unit, atMs, previous)
        : previous;
    };
    readings = new Map(snapshot.units.filter(isCounted).map((unit) => [unit.unit, nextSample(unit)]));
    return {
      ...snapshot,
      units: snapshot.units.map(({ counters: _, ...unit }) => unit),
      ...(readings.size > 0 && { usage: [...readings.values()].map(({ usage }) => usage) }),
    };
  };
};
