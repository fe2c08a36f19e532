/** Sends the commands of an action over ssh, one after the other, and reports what is known about their results. */

import type { Plan } from '../../model/action.ts';
import { withRemedy } from '../../model/actions/action-name.ts';
import {
  type CustomCommand,
  customCommandExitText,
  customCommandWaitMs,
  isBuiltInReboot,
  isTyped,
} from '../../model/actions/custom-command.ts';
import type { NodeName } from '../../model/inventory.ts';
import { sanitiseMessage } from '../../model/text/sanitise.ts';
import type { RunResult, SshConnection } from '../../observe/ssh/types.ts';
import { ABANDONED, type ActionEnd, type LostResult } from '../outcome/goal.ts';
import { type AdHocOptions, runAdHocLine } from './ad-hoc.ts';
import { failureSummary } from './command-error.ts';
import { commandTimeoutMs, type RunnerOptions } from './runner-options.ts';

/**
 * The last command was sent, and its effect has to be verified. `lost` is set unless the command exited with 0.
 * `lastLine` is the last line that a custom command printed.
 */
type SentCommand = {
  readonly lost?: LostResult;
  readonly lastLine?: string;
};

/** `daemonReloadError` says why the first command has failed, so that systemd has used the old unit file. */
type SendResult = (ActionEnd | SentCommand) & { readonly daemonReloadError?: string };

/** A kill has failed, but not for lack of rights or of the unit, so some processes may have got the signal. */
const PARTIAL_KILL = /^Failed to kill unit \S+ (?!Access denied|Interactive|Unit )/mu;
/** systemd has lost its connection to systemctl, as in a daemon-reexec, and continues with the job. */
const LOST_RESPONSE = /^Failed to wait for response/mu;

const verbOf = (command: readonly string[]): string => command[command.indexOf('systemctl') + 1] ?? '';

/** Returns the last line, sanitised; empty if it has no letters or digits, such as the border of a table. */
export const lastLineOf = (text: string): string => {
  const line = sanitiseMessage(text.trimEnd().split('\n').at(-1) ?? '', 200);
  return /[\p{L}\p{N}]/u.test(line) ? line : '';
};

const customCommandResult = (
  command: CustomCommand,
  result: RunResult & { ok: true },
): SentCommand | ActionEnd => {
  const { exitCode, stdout, stderr, durationMs } = result;
  if (exitCode === 0) return { lastLine: lastLineOf(stdout) };
  const message = customCommandExitText(command, exitCode, durationMs);
  return { outcome: 'failed', message, exitCode, lastLine: lastLineOf(stderr) || lastLineOf(stdout) };
};

type SendOptions = AdHocOptions & {
  readonly input: string | undefined;
  /** Called before each command. `isLast` marks the command that does what the operator asked for. */
  readonly onCommand: (command: readonly string[], isLast: boolean) => void;
};

/** ssh reports this exit code when a signal has ended the remote command. */
const EXIT_BY_SIGNAL = 255;

/** Whether the exit code is the custom command's own result, and neither a systemctl error nor caused by a reboot. */
const isCustomExitCode = (command: CustomCommand, exitCode: number): boolean => {
  const isSystemctlError = isBuiltInReboot(command) && exitCode !== 0;
  // A reboot may kill the command before the connection closes.
  const wasKilledByReboot = command.reboots && exitCode === EXIT_BY_SIGNAL;
  return !isSystemctlError && !wasKilledByReboot;
};

/** Interprets a non-zero exit code of the last command. */
const systemctlErrorResult = (
  options: RunnerOptions,
  plan: Plan,
  node: NodeName,
  command: readonly string[],
  { exitCode, stderr }: RunResult & { ok: true },
): SentCommand | ActionEnd => {
  // A signal ends systemctl, but not the job that it has given to systemd.
  if (exitCode === EXIT_BY_SIGNAL)
    return { lost: { why: 'the command was ended by a signal', timedOut: false } };
  const rights = options.cluster().facts.rights.get(node);
  const systemctlPath = rights?.by === 'sudo' ? rights.systemctl : undefined;
  const message = failureSummary(plan, command, exitCode, stderr, systemctlPath);
  const mayHaveWorked = PARTIAL_KILL.test(stderr) || LOST_RESPONSE.test(stderr);
  return mayHaveWorked
    ? { lost: { why: message, timedOut: false, exitCode } }
    : { outcome: 'failed', message, exitCode };
};

/** The command that is being sent. `sentSoFar` describes the earlier ones, as in "only reset-failed ran". */
type SendProgress = {
  readonly command: readonly string[];
  readonly isLast: boolean;
  readonly sentSoFar: string;
};

/** Interprets a command that has no exit code, because ssh failed, timed out or was cancelled. */
const sshFailureResult = (
  plan: Plan,
  result: RunResult & { ok: false },
  { command, isLast, sentSoFar }: SendProgress,
): SentCommand | ActionEnd => {
  const { kind, detail, remedy } = result.failure;
  if (kind === 'cancelled') {
    if (result.sent && isLast) return ABANDONED;
    const message = result.sent ? `${verbOf(command)} may have run, nothing else was sent` : sentSoFar;
    return { outcome: 'cancelled', message };
  }
  if (!result.sent) return { outcome: 'failed', message: `${sentSoFar}: ${withRemedy(detail, remedy)}` };
  if (isLast) return { lost: { why: detail, timedOut: kind === 'timeout' } };
  // The command that matters was not sent. If systemd starts the unit by itself, this action did not cause it.
  return { outcome: 'failed', message: `${detail}; ${verbOf(plan.commands.at(-1) ?? [])} was not sent` };
};

/**
 * Sends the plan's commands in order. Resolves with an `ActionEnd` if the action is already over, and otherwise with a
 * `SentCommand`. Never rejects. Only the last exit code counts: earlier commands prepare for the last, for example by
 * clearing the start limit, and it may work without them.
 */
export const sendCommands = async (
  options: RunnerOptions,
  plan: Plan,
  connection: SshConnection,
  sendOptions: SendOptions,
): Promise<SendResult> => {
  const { signal, input, onCommand } = sendOptions;
  if (isTyped(plan.customCommand)) {
    onCommand(plan.customCommand.run, true);
    return runAdHocLine(plan.customCommand.adHocLine, connection, options.clock, sendOptions);
  }
  const timeoutMs = plan.customCommand
    ? customCommandWaitMs(plan.customCommand)
    : commandTimeoutMs(options, plan);
  let sentSoFar = 'nothing was sent';
  let daemonReloadError: string | undefined;
  for (const [index, command] of plan.commands.entries()) {
    const isLast = index === plan.commands.length - 1;
    onCommand(command, isLast);
    const result = await connection.run(command, { timeoutMs, signal, input });
    if (!result.ok) return sshFailureResult(plan, result, { command, isLast, sentSoFar });
    if (plan.customCommand && isCustomExitCode(plan.customCommand, result.exitCode))
      return customCommandResult(plan.customCommand, result);
    if (isLast && result.exitCode !== 0)
      return {
        ...(await systemctlErrorResult(options, plan, connection.node, command, result)),
        daemonReloadError,
      };
    if (verbOf(command) === 'daemon-reload' && result.exitCode !== 0)
      daemonReloadError = failureSummary(plan, command, result.exitCode, result.stderr);
    sentSoFar = `only ${verbOf(command)} ran`;
  }
  return daemonReloadError === undefined ? {} : { daemonReloadError };
};
