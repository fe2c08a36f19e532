/**
 * Formats how a systemd unit's last run ended, from its `Result`, exit status and signal, and formats its memory use
 * and limits. `execMainCode` is systemd's `ExecMainCode`: 1 for an exit, 2 for a signal and 3 for a core dump. With 2
 * or 3, `exitCode` is the number of the signal.
 */

import { CONTAINER_TYPE } from '../../model/containers.ts';
import { isThrottled, reachedLimit } from '../../model/memory-limit.ts';
import type { UnitEnd, UnitMemory } from '../../model/observation.ts';
import { formatSize } from '../../model/text/quantities.ts';
import { joinWithCommas } from './row.ts';

/** "killed at its memory limit of 64 MiB", "killed for lack of memory, it used 40 MiB, limit 64 MiB" */
const killedText = (memory: UnitMemory | undefined): string => {
  const reached = reachedLimit(memory);
  if (reached !== undefined) {
    const owner = reached.slice === undefined ? 'its' : `${reached.slice}'s`;
    return `killed at ${owner} memory limit of ${formatSize(reached.bytes)}`;
  }
  const { peak, limit } = memory ?? {};
  const used = peak === undefined ? '' : `it used ${formatSize(peak)}`;
  return joinWithCommas(
    'killed for lack of memory',
    used,
    limit === undefined ? '' : `limit ${formatSize(limit)}`,
  );
};

/** "498 MiB used", "limit 512 MiB", "limit of shop.slice 1 GiB, 900 MiB used" */
export const memoryItems = (memory: UnitMemory): readonly string[] => {
  const { used, peak, limit, slice } = memory;
  const usedOrPeak = used ?? peak;
  const inSlice = slice?.used === undefined ? '' : `, ${formatSize(slice.used)} used`;
  return [
    ...(usedOrPeak === undefined ? [] : [`${formatSize(usedOrPeak)} used`]),
    ...(limit === undefined ? [] : [`limit ${formatSize(limit)}`]),
    ...(isThrottled(memory) ? ['slowed down by MemoryHigh='] : []),
    ...(slice?.limit === undefined ? [] : [`limit of ${slice.name} ${formatSize(slice.limit)}${inSlice}`]),
  ];
};

const SIGNALS: Readonly<Record<number, string>> = {
  1: 'SIGHUP',
  2: 'SIGINT',
  3: 'SIGQUIT',
  4: 'SIGILL',
  6: 'SIGABRT',
  7: 'SIGBUS',
  8: 'SIGFPE',
  9: 'SIGKILL',
  11: 'SIGSEGV',
  13: 'SIGPIPE',
  15: 'SIGTERM',
};

const signalLabel = ({ exitCode }: UnitEnd): string =>
  exitCode === undefined ? 'a signal' : (SIGNALS[exitCode] ?? `signal ${exitCode}`);

const SIGTERM = 15;
/** The `ExecMainCode` of a process that a signal has killed. */
const CLD_KILLED = 2;

/** Describes how the main process failed, whatever systemd's `Result`; empty if it was stopped or is unknown. */
const processText = ({ execMainCode, ...end }: UnitEnd): string => {
  if (!end.exitCode || (execMainCode === CLD_KILLED && end.exitCode === SIGTERM)) return '';
  const results = { 1: 'exit-code', 2: 'signal', 3: 'core-dump' } as const;
  const result = results[execMainCode as keyof typeof results];
  return result === undefined ? '' : resultText({ ...end, result });
};

/** Texts for `Result=protocol`, by the unit's `Type=`: the process did not behave as that type requires. */
const PROTOCOL_TEXTS: Readonly<Record<string, string>> = {
  // Since systemd 258, the start also fails if the process ignores the reload signal.
  'notify-reload': 'never reported ready, or ignores the reload signal',
  forking: 'its start left no main process',
};

/**
 * systemd's `Result` as text: "exit 3", "killed by SIGKILL", "exit 3, start limit hit"; empty for success, and if no
 * more is known than that it failed.
 */
export const resultText = ({ failedCommand, ...unit }: UnitEnd): string => {
  if (failedCommand !== undefined) {
    const { setting, program, exitCode, execMainCode } = failedCommand;
    return `${setting}=${program}: ${resultText({ ...unit, exitCode, execMainCode })}`;
  }
  switch (unit.result) {
    case 'success':
    case '':
      return '';
    case 'exit-code':
      // If the main process succeeded or never ran, another command of the unit failed. A later poll names it.
      // An `ExecStop=` that fails after the main process was killed leaves this result, too.
      return unit.exitCode && unit.execMainCode !== CLD_KILLED ? `exit ${unit.exitCode}` : processText(unit);
    case 'signal':
      return `killed by ${signalLabel(unit)}${unit.type === CONTAINER_TYPE ? ' (exit 137)' : ''}`;
    case 'core-dump':
      return `crashed, ${signalLabel(unit)}`;
    case 'timeout':
      return 'timed out';
    case 'watchdog':
      return 'watchdog timed out';
    case 'oom-kill':
      return killedText(unit.memory);
    case 'start-limit-hit':
      // From systemd 262 on this replaces the result of the last run.
      return joinWithCommas(processText(unit), 'start limit hit');
    case 'protocol':
      return PROTOCOL_TEXTS[unit.type ?? ''] ?? 'never reported ready';
    case 'resources':
      // Despite its name, this result usually means something like a missing EnvironmentFile=.
      return `${unit.type === CONTAINER_TYPE ? 'Docker' : 'systemd'} could not start it`;
    case 'exec-condition':
      return 'condition not met';
    case 'dependency':
      return 'a required unit has failed';
    case 'assert':
      return 'unmet Assert';
    default:
      return unit.result;
  }
};

/** Whether a run has ended as it does when a shutdown interrupts it, or keeps it from starting. */
export const wasInterrupted = (end: { readonly result?: string | undefined } | undefined): boolean =>
  end?.result === 'signal' || end?.result === 'dependency';
