/** Assigns the log lines that journald has stored without an invocation id to their runs. Pure. */

import type { LogLine } from './observation.ts';

/** journald may read a process's last line up to this long before or after systemd's message about its end, ms. */
const LATE_MS = 2000;

/**
 * Gives a process's line that has no invocation the invocation of the line before it. journald omits it if the run is
 * over by the time it reads the line, as often happens to the only error of a failed start. To exclude processes that
 * outlive the run, the line must be within `LATE_MS` of a message from systemd about that run, and at most that long
 * after its failure. `lines` are those of one unit, oldest first.
 */
export const withInvocations = (lines: readonly LogLine[]): readonly LogLine[] => {
  const fromSystemd = lines.filter(({ from }) => from === 'systemd');
  const messagesByRun = Map.groupBy(fromSystemd, ({ invocation }) => invocation);
  let run: string | undefined;
  return lines.map((line) => {
    run = line.invocation ?? run;
    if (run === undefined || line.invocation !== undefined || line.from !== 'unit') return line;
    const messages = messagesByRun.get(run) ?? [];
    const isNear = messages.some(({ atMs }) => Math.abs(line.atMs - atMs) <= LATE_MS);
    const failedMs = messages.find(({ text }) => text.includes('Failed with result'))?.atMs ?? Infinity;
    return isNear && line.atMs <= failedMs + LATE_MS ? { ...line, invocation: run } : line;
  });
};
