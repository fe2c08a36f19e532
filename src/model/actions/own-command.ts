/** How one of the operator's own commands is sent, and how its end is told. */
import type { OwnCommand } from '../action.ts';
import { formatAge } from '../text/durations.ts';

export type { OwnCommand };

/** The exit codes of `timeout` when the time is over: after TERM, and after KILL. */
const TIMED_OUT = [124, 137];
const KILL_AFTER_S = 2;

/**
 * What is sent. The node ends the command itself, as closing the session would not. TERM comes first, because sudo passes
 * it on.
 */
export const ownCommandWords = ({ run, timeoutMs }: OwnCommand): readonly string[] => [
  'timeout',
  '-k',
  String(KILL_AFTER_S),
  String(timeoutMs / 1000),
  ...run,
];

/** "exit 3", "ended after 10 s". */
export const ownExitText = ({ timeoutMs }: OwnCommand, exitCode: number, tookMs: number): string =>
  TIMED_OUT.includes(exitCode) && tookMs >= timeoutMs
    ? `ended after ${formatAge(timeoutMs)}`
    : `exit ${exitCode}`;

/** How long to wait for the answer: the node's own limit comes first. */
export const ownWaitMs = ({ timeoutMs }: OwnCommand): number => timeoutMs + 2 * KILL_AFTER_S * 1000;

/** The built-in reboot. It is planned like a user-defined command, but is sent through sudo like any systemctl command. */
export const REBOOT: OwnCommand = {
  name: 'reboot',
  services: [],
  run: ['systemctl', 'reboot'],
  changes: true,
  oneNode: false,
  reboots: true,
  timeoutMs: 600_000,
};

/** Whether the command is the built-in reboot. A plan holds only a copy of its command. */
export const isBuiltInReboot = (own: OwnCommand | undefined): boolean =>
  own?.reboots === true && own.name === REBOOT.name && own.run.join(' ') === REBOOT.run.join(' ');
