/** Measures how much this process is delayed by a busy host, in the form that the core needs. */

import type { Clock } from '../lib/clock.ts';
import type { OwnLoad } from '../model/cluster.ts';

/** Shortest time between two readings. */
const READING_MS = 900;
/** How many readings are averaged: a single long delay does not mean that the host is busy. */
const READINGS = 6;
/** Delays longer ago than this no longer count. */
const LOST_MS = 30_000;

type LoadSample = {
  readonly atMs: number;
  /** Total time in which this process could not run, ms. */
  readonly lostMs: number;
  readonly cpuMs: number;
  /** Share of the time since the previous reading, 0 to 1. */
  readonly lateShare: number;
  readonly cpuShare: number;
};

const mean = (shares: readonly number[]): number => shares.reduce((sum, share) => sum + share, 0) / READINGS;

/**
 * Creates the meter, to be called once a second. `behindMs`: the poller's delay. `cpuMs`: the CPU time that this
 * process has used.
 */
export const createLoadMeter = (
  { monotonic, served }: Clock,
  behindMs: () => number,
  cpuMs: () => number = () => process.cpuUsage().user / 1000 + process.cpuUsage().system / 1000,
): (() => OwnLoad) => {
  const now = (): LoadSample => {
    const atMs = monotonic();
    return { atMs, lostMs: atMs - served(), cpuMs: cpuMs(), lateShare: 0, cpuShare: 0 };
  };
  let readings: readonly LoadSample[] = [now()];
  return () => {
    const reading = now();
    const last = readings.at(-1) ?? reading;
    const elapsedMs = reading.atMs - last.atMs;
    if (elapsedMs >= READING_MS) {
      const lateShare = Math.min(1, (reading.lostMs - last.lostMs) / elapsedMs);
      const cpuShare = (reading.cpuMs - last.cpuMs) / elapsedMs;
      const kept = readings.filter(
        ({ atMs }, index) => index >= readings.length - READINGS || reading.atMs - atMs <= LOST_MS,
      );
      readings = [...kept, { ...reading, lateShare, cpuShare }];
    }
    const recent = readings.slice(-READINGS);
    const before = readings.findLast(({ atMs }) => reading.atMs - atMs >= LOST_MS) ?? readings[0] ?? reading;
    return {
      lateShare: mean(recent.map((one) => one.lateShare)),
      lateMs: Math.max(0, reading.lostMs - before.lostMs),
      behindMs: behindMs(),
      cpuShare: mean(recent.map((one) => one.cpuShare)),
    };
  };
};
