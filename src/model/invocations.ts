/** Assigns the log lines that journald has stored without an invocation id to their runs. Pure. */

import type { LogLine } from './observation.ts';

/** journald may read a process's last line up to this long after systemd has reported its failure, ms. */
const LATE_MS = 2000;

/**
 * Gives a process's line that has no invocation the invocation of the line before it. journald omits it if the run is
 * over by the time it reads the line, as often happens to the only error of a failed start. Processes that outlive a
 * failed run do not add to it. `lines` are those of one unit, oldest first.
 */
export const withInvocations = (lines: readonly LogLine[]): readonly LogLine[] => {
  let run: { readonly invocation: string; failedMs?: number } | undefined;
  return lines.map((line) => {
    const { invocation, from, text, atMs } = line;
    if (invocation !== undefined && invocation !== run?.invocation) run = { invocation };
    if (run && from === 'systemd' && text.includes('Failed with result')) run.failedMs = atMs;
    if (!run || invocation !== undefined || from !== 'unit') return line;
    return atMs - (run.failedMs ?? atMs) <= LATE_MS ? { ...line, invocation: run.invocation } : line;
  });
};
