/** Turns systemd's CPU and memory counters into rounded figures, so that most snapshots equal the one before. Pure. */
import type { NodeUnits, UnitFacts, UnitUsage } from '../../model/observation.ts';
import type { UnitName } from '../../model/topology.ts';
import { hasProcesses } from '../../model/unit.ts';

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

/** Keeps the previous figure while the new one is within `slack` of it. */
const steadied = (now: number, before: number | undefined, slack: number): number =>
  before !== undefined && Math.abs(now - before) <= slack ? before : now;

const cpuOf = (
  cpuMs: number | undefined,
  atMs: number,
  before: UsageSample | undefined,
): number | undefined => {
  if (cpuMs === undefined || before?.cpuMs === undefined || cpuMs < before.cpuMs) return undefined;
  const percent = (100 * (cpuMs - before.cpuMs)) / (atMs - before.atMs);
  return steadied(Number(percent.toFixed(percent < 10 ? 1 : 0)), before.usage.cpu, 0.1 + percent / 10);
};

const sampleOf = (
  { unit, invocation, counters }: UnitFacts,
  atMs: number,
  before?: UsageSample,
): UsageSample => {
  const { cpuMs, memory: bytes } = counters ?? {};
  const cpu = cpuOf(cpuMs, atMs, before);
  const memory = bytes && steadied(Math.ceil(bytes / MIB) * MIB, before?.usage.memory, bytes / 50);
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
    const next = (unit: UnitFacts): UsageSample => {
      const before = readings.get(unit.unit);
      if (before === undefined || before.invocation !== unit.invocation || atMs < before.atMs)
        return sampleOf(unit, atMs);
      const awaitsRate = before.cpuMs !== undefined && before.usage.cpu === undefined;
      return (isTick || awaitsRate) && atMs - before.atMs >= RATE_MIN_MS
        ? sampleOf(unit, atMs, before)
        : before;
    };
    readings = new Map(snapshot.units.filter(isCounted).map((unit) => [unit.unit, next(unit)]));
    return {
      ...snapshot,
      units: snapshot.units.map(({ counters: _, ...unit }) => unit),
      ...(readings.size > 0 && { usage: [...readings.values()].map(({ usage }) => usage) }),
    };
  };
};
