/** Converts between local time and a node's monotonic clock, by the readings that come with systemd snapshots. */
import type { ClockReading } from '../../model/cluster.ts';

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
