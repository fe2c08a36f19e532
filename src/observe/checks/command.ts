/** Runs the command of a check on its node, as the ssh user, and compares the result with what the check expects. */

import { isClaim } from '../../facts/fold-facts.ts';
import type { Clock } from '../../lib/clock.ts';
import { type Check, COMMAND_TIMEOUT_MS, type TextResponse } from '../../model/checks/kinds.ts';
import { parseJson } from '../../model/json.ts';
import type { ProbeResult } from '../../model/observation.ts';
import { redact, redactCommand, redactComparedValue, redactForStorage } from '../../model/text/redact.ts';
import { sanitiseBlock, sanitiseMessage } from '../../model/text/sanitise.ts';
import { remoteCommand, remoteSequence, withKillTimeout } from '../../model/text/shell-quote.ts';
import type { ScheduleOverrides } from '../../model/topology.ts';
import type { RunResult, SshConnection } from '../ssh/types.ts';
import { failedOutcome, type ProbeOutcome, probeFailure, readOrFail } from './failure.ts';
import { BODY_KEPT_CHARS, extractFieldValues, hasCustomPattern, lineValues } from './http-response.ts';
import { startStopwatch } from './timing.ts';

type Spec = Check<'command'> & ScheduleOverrides;

/** Shows that the node has run the line, and not a forced command instead. */
const BEGIN_MARKER = 'plasmatop:begin';
/** The limits of the output. A JSON document is of no use unless it is complete. */
const MAX_BYTES = { text: 64 * 1024, withFields: 1024 ** 2 };
/** Extra time for waiting for a free session and for the network, on top of the command's timeout. */
const SSH_OVERHEAD_MS = 5000;
/** The exit codes of the shell and of timeout(1) for a program that is missing or cannot be executed. */
const NOT_RUN_EXIT_CODES = [125, 126, 127];
/** The exit codes after a timeout: 124 from uutils, 137 for SIGKILL, and 255 if the shell has exec'd `timeout`. */
const KILLED_EXIT_CODES = [124, 137, 255];

const linesIn = (text: string): readonly string[] =>
  text.split(/\r?\n/u).filter((line) => line.trim() !== '');

/** The states of the Monitoring Plugins, by their exit codes. Any higher code means that the plugin cannot tell. */
const PLUGIN_STATES = ['OK', 'WARNING', 'CRITICAL'] as const;
const SUMMARY_CHARS = 200;

/** A plugin prints its summary first, and its performance data after a `|`. */
const readPlugin = (exit: number, lines: readonly string[]): ProbeOutcome<TextResponse> => {
  const summary = sanitiseMessage(lines[0]?.split('|', 1)[0]?.trim() ?? '', SUMMARY_CHARS);
  const state = PLUGIN_STATES[exit];
  if (state === undefined)
    return { failure: probeFailure('not-run', `cannot tell: ${summary || `exit ${exit}`}`) };
  const response: TextResponse = { kind: 'text', body: summary, json: { state, summary } };
  if (state !== 'CRITICAL') return { response };
  return {
    response: { ...response, json: { ...response.json, exit } },
    failure: probeFailure('status', summary || state),
  };
};

/** The values of the check's fields; undefined if the output has none of them. */
const fieldValuesIn = ({ fields }: Spec, stdout: string): TextResponse['json'] => {
  if (fields.length === 0) return undefined;
  const names = fields.map(({ name }) => name);
  const document = parseJson(stdout);
  const values =
    document === undefined ? lineValues(stdout, names) : extractFieldValues({ fields }, '', document);
  // A healthy answer may lack every field that stands for a fault.
  const isExpected =
    (document !== undefined || !fields.some(({ name }) => name.startsWith('$'))) &&
    fields.every(({ role }) => role === 'fault' || role === 'reason');
  return isExpected || names.some((name) => values && Object.hasOwn(values, name))
    ? (values ?? {})
    : undefined;
};

/** A claim keeps its random IDs, because two different claims would be equal without them. */
const bodyOf = (lines: readonly string[]): string => {
  // A private key has several lines.
  const redactedLines = redact(lines.join('\n'), BODY_KEPT_CHARS)
    .split('\n')
    .map((line) => (isClaim(line) ? redactComparedValue : redactForStorage)(line, BODY_KEPT_CHARS));
  return sanitiseBlock(redactedLines.join('\n'), BODY_KEPT_CHARS);
};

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
  if (spec.plugin) return readPlugin(exit, lines);
  const lineWith = (source: string): string | undefined => {
    const pattern = new RegExp(source, 'u');
    return lines.find((line) => pattern.test(line));
  };
  const failureLine = spec.fails === undefined ? undefined : lineWith(spec.fails);
  const json = fieldValuesIn(spec, stdout);
  const body = bodyOf(lines);
  const response: TextResponse = { kind: 'text', body, ...(json && { json }) };
  if (!spec.exit.includes(exit)) {
    // Programs print the conclusion of an error last. An indented line only continues the line before it.
    const lastError = errors.findLast((line) => /^\S/u.test(line)) ?? errors.at(-1);
    const reason = failureLine ?? lastError ?? outputLines[0] ?? `${spec.run[0]} ends with exit code ${exit}`;
    return { response: { ...response, json: { ...json, exit } }, failure: probeFailure('status', reason) };
  }
  if (failureLine !== undefined)
    return { response, failure: probeFailure('body', `says "${failureLine.trim()}"`) };
  const hasFields = spec.fields.length === 0 || json !== undefined;
  if (hasFields && (spec.matches === undefined || lineWith(spec.matches) !== undefined)) return { response };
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
  const hasPattern = spec.fails !== undefined || hasCustomPattern(spec);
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
    loggedLine: redactCommand(remoteCommand(spec.run)),
    maxBytes: spec.fields.length > 0 ? MAX_BYTES.withFields : MAX_BYTES.text,
  });
  if (result === undefined)
    return stopwatch.result(failedOutcome('not-run', 'not run: ssh is off for the node'));
  return stopwatch.result(outcomeOf(spec, result, timeoutMs));
};
