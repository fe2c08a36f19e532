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
  const sinceMs = atMs - before.atMs;
  if (after === undefined) return before.monotonicMs + sinceMs;
  return (
    before.monotonicMs + (sinceMs * (after.monotonicMs - before.monotonicMs)) / (after.atMs - before.atMs)
  );
};

/** The local time, ms, at which the node's clock showed `monotonicMs`; undefined without a reading. */
export const ourTimeAt = (readings: readonly ClockReading[], monotonicMs: number): number | undefined =>
  nodeTimeAt(
    readings.map((reading) => ({ atMs: reading.monotonicMs, monotonicMs: reading.atMs })),
    monotonicMs,
  );

const noLater = <T extends { readonly atMs: number }>(timed: T, nowMs: number): T =>
  timed.atMs <= nowMs ? timed : { ...timed, atMs: nowMs };

const resultsNoLater = (facts: CheckFacts, nowMs: number): CheckFacts => {
  const { last, lastOk, lastAnswer, firstFailure, lastFailure } = facts;
  const at = (result: ProbeResult): ProbeResult => noLater(result, nowMs);
  return {
    ...facts,
    ...(last && { last: at(last) }),
    ...(lastOk && { lastOk: at(lastOk) }),
    ...(lastAnswer && { lastAnswer: at(lastAnswer) }),
    ...(firstFailure && { firstFailure: at(firstFailure) }),
    ...(lastFailure && { lastFailure: at(lastFailure) }),
  };
};

const snapshotNoLater = (snapshot: NodeUnits, nowMs: number): NodeUnits => {
  const pushed = [...(snapshot.pushedMs ?? [])].map(([unit, atMs]) => [unit, Math.min(atMs, nowMs)] as const);
  return { ...noLater(snapshot, nowMs), ...(snapshot.pushedMs && { pushedMs: new Map(pushed) }) };
};

/**
 * Moves every timestamp later than `nowMs` to `nowMs`, so that the facts age from now on. The readings of the nodes'
 * clocks are dropped, because they were taken against the old local time.
 */
export const clockSetBack = (facts: ClusterFacts, nowMs: number): ClusterFacts => ({
  ...facts,
  startedAtMs: Math.min(facts.startedAtMs, nowMs),
  checks: new Map([...facts.checks].map(([id, known]) => [id, resultsNoLater(known, nowMs)])),
  units: new Map([...facts.units].map(([node, snapshot]) => [node, snapshotNoLater(snapshot, nowMs)])),
  clocks: new Map(),
});

/** How precisely this host's clock and that of a node can be compared, ms. */
export const UNCERTAIN_MS = 1000;
