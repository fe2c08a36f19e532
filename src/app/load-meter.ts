/** Measures how much a busy host delays this process, so that late results are not blamed on the cluster. */

import type { Clock } from '../lib/clock.ts';
import type { ConsoleLoad } from '../model/cluster.ts';

/** Shortest time between two readings. */
const MIN_READING_INTERVAL_MS = 900;
/** How many readings are averaged: a single long delay does not mean that the host is busy. */
const AVERAGED_READINGS = 6;
/** Delays longer ago than this no longer count. */
const DELAY_WINDOW_MS = 30_000;

type LoadSample = {
  readonly atMs: number;
  /** Total time in which this process could not run, ms. */
  readonly lostMs: number;
  readonly cpuMs: number;
  /** Share of the time since the previous reading, 0 to 1. */
  readonly lateShare: number;
  readonly cpuShare: number;
};

/** Averages over a full window. Missing readings count as 0, so one delay after the start has no extra weight. */
const mean = (shares: readonly number[]): number =>
  shares.reduce((sum, share) => sum + share, 0) / AVERAGED_READINGS;

/**
 * Creates the meter, to be called once a second. `behindMs`: the poller's delay. `cpuMs`: the CPU time that this
 * process has used.
 */
export const createLoadMeter = (
  { monotonic, activeMs }: Clock,
  behindMs: () => number,
  cpuMs: () => number = () => process.cpuUsage().user / 1000 + process.cpuUsage().system / 1000,
): (() => ConsoleLoad) => {
  const takeReading = (): LoadSample => {
    const atMs = monotonic();
    return { atMs, lostMs: atMs - activeMs(), cpuMs: cpuMs(), lateShare: 0, cpuShare: 0 };
  };
  let readings: readonly LoadSample[] = [takeReading()];
  return () => {
    const reading = takeReading();
    const last = readings.at(-1) ?? reading;
    const elapsedMs = reading.atMs - last.atMs;
    if (elapsedMs >= MIN_READING_INTERVAL_MS) {
      const lateShare = Math.min(1, (reading.lostMs - last.lostMs) / elapsedMs);
      const cpuShare = (reading.cpuMs - last.cpuMs) / elapsedMs;
      const keptReadings = readings.filter(
        ({ atMs }, index) =>
          index >= readings.length - AVERAGED_READINGS || reading.atMs - atMs <= DELAY_WINDOW_MS,
      );
      readings = [...keptReadings, { ...reading, lateShare, cpuShare }];
    }
    const recentReadings = readings.slice(-AVERAGED_READINGS);
    const windowStart =
      readings.findLast(({ atMs }) => reading.atMs - atMs >= DELAY_WINDOW_MS) ?? readings[0] ?? reading;
    return {
      lateShare: mean(recentReadings.map((sample) => sample.lateShare)),
      lateMs: Math.max(0, reading.lostMs - windowStart.lostMs),
      behindMs: behindMs(),
      cpuShare: mean(recentReadings.map((sample) => sample.cpuShare)),
    };
  };
};
