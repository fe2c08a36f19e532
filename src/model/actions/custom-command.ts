/** Builds the command line of a custom command, which the operator has defined or typed, and describes how it ended. */
import type { Action, CustomCommand } from '../action.ts';
import { formatAge } from '../text/durations.ts';
import { redactCommand } from '../text/redact.ts';
import { sanitiseLine } from '../text/sanitise.ts';

export type { CustomCommand };

/** The exit codes of timeout(1) after it has ended the command with SIGTERM, and with SIGKILL. */
const TIMEOUT_EXIT_CODES = [124, 137];
const KILL_AFTER_S = 2;

/**
 * Returns the argv that is sent to the node. timeout(1) ends the command there, which closing the ssh session would not
 * do. SIGTERM comes first, because sudo forwards it to the command. A typed command has no time limit.
 */
export const timeLimitedArgv = (command: CustomCommand): readonly string[] => {
  const { run, timeoutMs } = command;
  return isTyped(command) ? run : ['timeout', '-k', String(KILL_AFTER_S), String(timeoutMs / 1000), ...run];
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
  /** The patch of this node has failed, during the command or after it. */
  readonly stopsPatch?: boolean;
  /** The beginning of the output was dropped. */
  readonly isTruncated?: boolean;
};

/** A longer line is refused instead of cut, because a part of a command may do something else. */
export const TYPED_LINE_MAX = 1000;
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

type TypedCommand = CustomCommand & { readonly adHocLine: string };

/** Whether the operator has typed the command. It is then either ad hoc, or a patch. */
export const isTyped = (command: CustomCommand | undefined): command is TypedCommand =>
  command?.adHocLine !== undefined;

/** Whether the command is a typed line that runs on all its nodes at once, with nothing before or after it. */
export const isAdHoc = (command: CustomCommand | undefined): boolean => isTyped(command) && !command.reboots;

/**
 * Whether the command is a typed line that runs on one drained node at a time, and is followed by the reboot or the
 * restarts that the node then needs. It is planned like a reboot, which is the most that can follow.
 */
export const isPatch = (command: CustomCommand | undefined): boolean => isTyped(command) && command.reboots;

/** The `stage` of a patch while its typed line runs. */
export const TYPED_LINE_STAGE = 'typed line';

/** Whether the action, once it is sent, has a typed line on the node that SIGTERM would end. */
export const runsTypedLine = ({ plan, stage }: Pick<Action, 'plan' | 'stage'>): boolean =>
  isAdHoc(plan.customCommand) || stage === TYPED_LINE_STAGE;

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

/** Returns the patch for a typed line. */
export const patchCommand = (line: string): CustomCommand => ({
  ...adHocCommand(line),
  reboots: true,
  timeoutMs: REBOOT.timeoutMs,
});

/** Whether the command is the built-in reboot. A plan holds only a copy of its command. */
export const isBuiltInReboot = (command: CustomCommand | undefined): boolean =>
  command?.reboots === true && command.name === REBOOT.name && command.run.join(' ') === REBOOT.run.join(' ');
