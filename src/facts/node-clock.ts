/**
 * Converts between local time and a node's monotonic clock, and corrects the facts after the local clock was set back.
 */
import type { CheckFacts, ClockReading, ClusterFacts } from '../model/cluster.ts';
import type { NodeUnits, ProbeResult } from '../model/observation.ts';

/**
 * The node's monotonic clock at the local time `atMs`, ms; undefined without a reading from the current boot.
 * Interpolates between two readings; before the first and after the last, both clocks are taken to run at the same
 * speed.
 */
export const nodeTimeAt = (readings: readonly ClockReading[], atMs: number): number | undefined => {
  // Searches from the end, because callers ask about recent times.
  const index = readings.findLastIndex((reading) => reading.atMs <= atMs);
  const before = readings[index];
  const after = readings[index + 1];
  if (before === undefined) return after === undefined ? undefined : after.monotonicMs - (after.atMs - atMs);
  const elapsedMs = atMs - before.atMs;
  if (after === undefined) return before.monotonicMs + elapsedMs;
  return (
    before.monotonicMs + (elapsedMs * (after.monotonicMs - before.monotonicMs)) / (after.atMs - before.atMs)
  );
};

/**
 * The local time, ms, at which the node's clock showed `monotonicMs`; undefined without a reading. This is `nodeTimeAt`
 * with the two clocks swapped.
 */
export const localTimeAt = (readings: readonly ClockReading[], monotonicMs: number): number | undefined =>
  nodeTimeAt(
    readings.map((reading) => ({ atMs: reading.monotonicMs, monotonicMs: reading.atMs })),
    monotonicMs,
  );

const clampTime = <T extends { readonly atMs: number }>(value: T, nowMs: number): T =>
  value.atMs <= nowMs ? value : { ...value, atMs: nowMs };

const clampResultTimes = (facts: CheckFacts, nowMs: number): CheckFacts => {
  const { last, lastOk, lastResponse, firstFailure, lastFailure } = facts;
  const clamp = (result: ProbeResult): ProbeResult => clampTime(result, nowMs);
  return {
    ...facts,
    ...(last && { last: clamp(last) }),
    ...(lastOk && { lastOk: clamp(lastOk) }),
    ...(lastResponse && { lastResponse: clamp(lastResponse) }),
    ...(firstFailure && { firstFailure: clamp(firstFailure) }),
    ...(lastFailure && { lastFailure: clamp(lastFailure) }),
  };
};

const clampSnapshotTimes = (snapshot: NodeUnits, nowMs: number): NodeUnits => {
  const pushTimes = [...(snapshot.pushedMs ?? [])].map(
    ([unit, atMs]) => [unit, Math.min(atMs, nowMs)] as const,
  );
  return { ...clampTime(snapshot, nowMs), ...(snapshot.pushedMs && { pushedMs: new Map(pushTimes) }) };
};

/**
 * Moves every timestamp later than `nowMs` to `nowMs`, so that the facts age from now on. The readings of the nodes'
 * clocks are dropped, because they were taken against the old local time.
 */
export const afterClockSetBack = (facts: ClusterFacts, nowMs: number): ClusterFacts => ({
  ...facts,
  startedAtMs: Math.min(facts.startedAtMs, nowMs),
  checks: new Map([...facts.checks].map(([id, check]) => [id, clampResultTimes(check, nowMs)])),
  units: new Map([...facts.units].map(([node, snapshot]) => [node, clampSnapshotTimes(snapshot, nowMs)])),
  clocks: new Map(),
});

/** How precisely this host's clock and that of a node can be compared, ms. */
export const CLOCK_UNCERTAINTY_MS = 1000;
