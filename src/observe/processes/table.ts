/** Reads the table of a node's processes. It has no command lines, because they may hold secrets. */

import { sanitiseLine } from '../../model/text/sanitise.ts';
import type { Lines } from '../collect/parts.ts';
import { type NodeShell, type ShellOptions, TABLE } from '../collect/shell.ts';

/** The unit comes last, because `ps` would pad any other column to its width. */
export const PROCESSES_COMMAND = 'ps -e -ww --sort=start_time -o pid,ppid,etimes,rss,comm,unit:256'.split(
  ' ',
);

const NAME_CHARS = 40;
const ROW = /^ *(\d{1,9}) +(\d{1,9}) +(\d{1,10}) +(\d{1,15}) (.{1,100}) (\S+)$/u;

export type NodeProcess = ReturnType<typeof parseProcesses>[number];

/** Parses the output of `PROCESSES_COMMAND`. `seconds` is the age of a process, and `bytes` its resident memory. */
export const parseProcesses = (lines: Lines) =>
  lines.flatMap((line) => {
    const [, pid, parent, seconds, kib, name = '', unit] = ROW.exec(line.trimEnd()) ?? [];
    if (unit === undefined) return [];
    const numbers = { pid: Number(pid), parent: Number(parent), seconds: Number(seconds) };
    return { ...numbers, bytes: 1024 * Number(kib), name: sanitiseLine(name.trim(), NAME_CHARS), unit };
  });

/** A younger process is probably a short task in the background, such as the delivery of one mail. */
const LASTING_SECONDS = 5;

/** Returns those of a unit's processes that have no parent in the unit. */
export const topLevelProcesses = (processes: readonly NodeProcess[]): readonly NodeProcess[] => {
  const pids = new Set(processes.map(({ pid }) => pid));
  return processes.filter(({ parent }) => !pids.has(parent));
};

/** Returns the top-level processes that last, and are not the unit's main process. */
export const detachedProcesses = (
  processes: readonly NodeProcess[],
  mainPid: number | undefined,
): readonly NodeProcess[] =>
  topLevelProcesses(processes).filter(({ pid, seconds }) => pid !== mainPid && seconds >= LASTING_SECONDS);

/**
 * Resolves with the processes, oldest first; with none if the node's `ps` does not know units; and with undefined if the
 * command is refused, or its answer is missing or incomplete.
 */
export const readProcesses = async (
  shell: NodeShell,
  options: ShellOptions = TABLE,
): Promise<readonly NodeProcess[] | undefined> => {
  const { status, parts } = await shell.parts({ processes: [PROCESSES_COMMAND] }, options);
  return status === 'complete' ? parseProcesses(parts.processes) : undefined;
};
