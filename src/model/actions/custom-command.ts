/** Builds the command line of a custom command, which the operator has defined or typed, and describes how it ended. */
import type { CustomCommand } from '../action.ts';
import { formatAge } from '../text/durations.ts';
import { redactCommand } from '../text/redact.ts';
import { sanitiseLine } from '../text/sanitise.ts';

export type { CustomCommand };

/** The exit codes of timeout(1) after it has ended the command with SIGTERM, and with SIGKILL. */
const TIMEOUT_EXIT_CODES = [124, 137];
const KILL_AFTER_S = 2;

/**
 * Returns the argv that is sent to the node. timeout(1) ends the command there, which closing the ssh session would not
 * do. SIGTERM comes first, because sudo forwards it to the command. An ad hoc command has no time limit.
 */
export const timeLimitedArgv = (command: CustomCommand): readonly string[] => {
  const { run, timeoutMs } = command;
  return isAdHoc(command) ? run : ['timeout', '-k', String(KILL_AFTER_S), String(timeoutMs / 1000), ...run];
};

/** "exit 3", "ended after 10 s". */
export const customCommandExitText = (
  { timeoutMs }: CustomCommand,
  exitCode: number,
  durationMs: number,
): string =>
  TIMEOUT_EXIT_CODES.includes(exitCode) && durationMs >= timeoutMs
    ? `ended after ${formatAge(timeoutMs)}`
    : `exit ${exitCode}`;

/** How long to wait for the command's result, ms. The timeout on the node expires first. */
export const customCommandWaitMs = ({ timeoutMs }: CustomCommand): number =>
  timeoutMs + 2 * KILL_AFTER_S * 1000;

/** At most this much of a command's output is kept. */
export const OUTPUT_MAX_KIB = 64;

/** How a command ended on one node, and what it printed. The text is sanitised, but may hold secrets. */
export type CommandOutput = {
  readonly node: string;
  readonly end: string;
  readonly text: string;
  readonly isRunning?: boolean;
  /** The command has run to its end, and has exited with 0. */
  readonly hasSucceeded?: boolean;
  /** The beginning of the output was dropped. */
  readonly isTruncated?: boolean;
};

const AD_HOC_NAME_CHARS = 32;

/** Returns the command for a typed line. Plans and audit records are built from `run`, so its secrets are masked. */
export const adHocCommand = (line: string): CustomCommand => ({
  name: `\`${sanitiseLine(redactCommand(line), AD_HOC_NAME_CHARS)}\``,
  services: [],
  run: ['sh', '-c', redactCommand(line)],
  changes: true,
  oneNode: false,
  reboots: false,
  timeoutMs: 0,
  adHocLine: line,
});

export const isAdHoc = (
  command: CustomCommand | undefined,
): command is CustomCommand & { readonly adHocLine: string } => command?.adHocLine !== undefined;

/**
 * The built-in reboot. It is planned like a user-defined command, but is sent through sudo like any systemctl command.
 */
export const REBOOT: CustomCommand = {
  name: 'reboot',
  services: [],
  run: ['systemctl', 'reboot'],
  changes: true,
  oneNode: false,
  reboots: true,
  timeoutMs: 600_000,
};

/** Whether the command is the built-in reboot. A plan holds only a copy of its command. */
export const isBuiltInReboot = (command: CustomCommand | undefined): boolean =>
  command?.reboots === true && command.name === REBOOT.name && command.run.join(' ') === REBOOT.run.join(' ');
