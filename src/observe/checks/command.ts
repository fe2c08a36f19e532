/** Runs the command of a check on its node, as the ssh user, and compares the result with what the check expects. */
import type { Clock } from '../../lib/clock.ts';
import { type Check, COMMAND_TIMEOUT_MS, type TextResponse } from '../../model/checks/kinds.ts';
import type { ProbeResult } from '../../model/observation.ts';
import { sanitiseOutput } from '../../model/text/sanitise.ts';
import { remoteSequence, withKillTimeout } from '../../model/text/shell-quote.ts';
import type { ScheduleOverrides } from '../../model/topology.ts';
import type { RunResult, SshConnection } from '../ssh/types.ts';
import { failedOutcome, type ProbeOutcome, probeFailure, readOrFail } from './failure.ts';
import { BODY_KEPT_CHARS } from './http-response.ts';
import { startStopwatch } from './timing.ts';

type Spec = Check<'command'> & ScheduleOverrides;

/** Shows that the node has run the line, and not a forced command instead. */
const BEGIN_MARKER = 'plasmatop:begin';
const MAX_BYTES = 64 * 1024;
/** Extra time for waiting for a free session and for the network, on top of the command's timeout. */
const SSH_OVERHEAD_MS = 5000;
/** The exit codes of the shell and of timeout(1) for a program that is missing or cannot be executed. */
const NOT_RUN_EXIT_CODES = [125, 126, 127];
/** The exit codes after a timeout: 124 from uutils, 137 for SIGKILL, and 255 if the shell has exec'd `timeout`. */
const KILLED_EXIT_CODES = [124, 137, 255];

const linesIn = (text: string): readonly string[] =>
  text.split(/\r?\n/u).filter((line) => line.trim() !== '');

/** Compares the exit code and the output of a command that has ended by itself. */
export const readCommand = (
  spec: Spec,
  exit: number,
  stdout: string,
  stderr: string,
): ProbeOutcome<TextResponse> => {
  const outputLines = linesIn(stdout);
  const errors = linesIn(stderr);
  const lines = [...outputLines, ...errors];
  const lineWith = (source: string): string | undefined => {
    const pattern = new RegExp(source, 'u');
    return lines.find((line) => pattern.test(line));
  };
  const failureLine = spec.fails === undefined ? undefined : lineWith(spec.fails);
  const response: TextResponse = { kind: 'text', body: sanitiseOutput(lines.join('\n'), BODY_KEPT_CHARS) };
  if (!spec.exit.includes(exit)) {
    // Programs print the conclusion of an error last. An indented line only continues the line before it.
    const lastError = errors.findLast((line) => /^\S/u.test(line)) ?? errors.at(-1);
    const reason = failureLine ?? lastError ?? outputLines[0] ?? `${spec.run[0]} ends with exit code ${exit}`;
    return { response: { ...response, json: { exit } }, failure: probeFailure('status', reason) };
  }
  if (failureLine !== undefined)
    return { response, failure: probeFailure('body', `says "${failureLine.trim()}"`) };
  if (spec.matches === undefined || lineWith(spec.matches) !== undefined) return { response };
  return {
    response,
    failure: probeFailure('body', lines[0] ? `says "${lines[0].trim()}"` : 'prints nothing'),
  };
};

/** Distinguishes a command that was not sent, could not run or hung from one that ended, whose output is checked. */
const outcomeOf = (spec: Spec, result: RunResult, timeoutMs: number): ProbeOutcome => {
  const hungOutcome = failedOutcome('hung', `${spec.run[0]} did not end within ${timeoutMs / 1000} s`);
  const isLate = result.durationMs >= timeoutMs;
  if (!result.ok)
    // Even SIGKILL does not end a process that is blocked on disk I/O.
    return isLate && result.partialStdout?.includes(BEGIN_MARKER)
      ? hungOutcome
      : failedOutcome('not-sent', `not asked: ${result.failure.detail}`);
  const { exitCode, stdout, stderr } = result;
  const markerIndex = stdout.indexOf(BEGIN_MARKER);
  if (markerIndex === -1 || NOT_RUN_EXIT_CODES.includes(exitCode))
    return failedOutcome(
      'not-run',
      `not run: ${linesIn(stderr).at(-1) ?? 'the node allows no such command'}`,
    );
  if (isLate && KILLED_EXIT_CODES.includes(exitCode)) return hungOutcome;
  const hasPattern = (spec.matches ?? spec.fails) !== undefined;
  return readOrFail(
    () => readCommand(spec, exitCode, stdout.slice(markerIndex + BEGIN_MARKER.length), stderr),
    hasPattern,
  );
};

/** Runs a command check. `connection` is undefined if ssh is off for the node. Never rejects. */
export const probeCommand = async (
  spec: Spec,
  connection: Pick<SshConnection, 'runLine'> | undefined,
  clock: Clock,
  signal: AbortSignal,
): Promise<ProbeResult> => {
  const { timeoutMs = COMMAND_TIMEOUT_MS } = spec;
  const stopwatch = startStopwatch(clock);
  // Some programs do not end on TERM while they wait for their server.
  const line = remoteSequence([['echo', BEGIN_MARKER], withKillTimeout(timeoutMs / 1000, ...spec.run)]);
  const result = await connection?.runLine(line, {
    timeoutMs: timeoutMs + SSH_OVERHEAD_MS,
    signal,
    maxBytes: MAX_BYTES,
  });
  if (result === undefined)
    return stopwatch.result(failedOutcome('not-run', 'not run: ssh is off for the node'));
  return stopwatch.result(outcomeOf(spec, result, timeoutMs));
};
