/**
 * Runs an ad hoc command on one node, and passes on its output as it arrives. The command may be a package manager, so
 * only the operator ends it: neither time, nor the size of its output, nor the end of the connection does.
 */

import type { Clock } from '../../lib/clock.ts';
import { pause } from '../../lib/pause.ts';
import { type CommandOutput, OUTPUT_MAX_KIB } from '../../model/actions/custom-command.ts';
import { sanitiseBlock } from '../../model/text/sanitise.ts';
import { supervisedArgv, TERMINATE_REQUEST } from '../../observe/ssh/supervised.ts';
import type { OpenCommand, OpenCommandEnd, SshConnection } from '../../observe/ssh/types.ts';
import { waitAtMost } from '../../observe/ssh/wait.ts';
import { ABANDONED, type ActionEnd } from '../outcome/goal.ts';

export type AdHocOptions = {
  /** Ends the watching, and leaves the command running. */
  readonly signal: AbortSignal;
  /** Sends SIGTERM to an ad hoc command. */
  readonly terminate: AbortSignal;
  /** Receives the output of an ad hoc command, which is kept out of the action so that it is never stored. */
  readonly onOutput?: (output: CommandOutput) => void;
};

const KEPT_CHARS = OUTPUT_MAX_KIB * 1024;
const REPORT_EVERY_MS = 250;
/** Faster output has to wait, as on a slow terminal, so that a flood does not take the console's CPU. */
const CHARS_PER_REPORT = 4 * KEPT_CHARS;
/** How long a command is still watched after SIGTERM. */
const TERMINATION_MS = 10_000;
const SESSION_ATTEMPTS = 10;
const SESSION_RETRY_MS = 1000;

type Tail = Pick<CommandOutput, 'text' | 'isTruncated'>;

/** Keeps the end of the output, and reports its changes. The returned function stops that, and gives the last state. */
const followOutput = ({ stdout, stderr }: OpenCommand, clock: Clock, report: (tail: Tail) => void) => {
  const pipes = [stdout, stderr];
  let text = '';
  let isTruncated = false;
  let newChars = 0;
  for (const pipe of pipes) {
    // The connection reads stderr too, and needs bytes, so the encoding of the pipe must not be set.
    const decoder = new TextDecoder();
    pipe.on('data', (bytes: Uint8Array) => {
      const chunk = decoder.decode(bytes, { stream: true });
      text += chunk;
      newChars += chunk.length;
      if (newChars > CHARS_PER_REPORT) pipe.pause();
    });
  }
  const tail = (): Tail => {
    isTruncated ||= text.length > KEPT_CHARS;
    text = text.slice(-KEPT_CHARS);
    // A line that was cut may have lost the name by which its secret is recognised.
    const wholeLines = isTruncated ? text.slice(text.trimEnd().indexOf('\n') + 1) : text;
    // Sanitising turns a tab into two spaces.
    return { text: sanitiseBlock(wholeLines, 2 * KEPT_CHARS).trimEnd(), isTruncated };
  };
  const stopReporting = clock.every(REPORT_EVERY_MS, () => {
    if (newChars > 0) report(tail());
    newChars = 0;
    for (const pipe of pipes) pipe.resume();
  });
  return (): Tail => {
    stopReporting();
    // Reading passes what is still buffered to the listeners above.
    for (const pipe of pipes) pipe.pause().read();
    return tail();
  };
};

const notSent = (reason: string): ActionEnd => ({
  outcome: 'failed',
  message: `nothing was sent: ${reason}`,
});
const NO_SESSION = notSent('its sshd refuses another session');
const UNWATCHED: ActionEnd = {
  ...ABANDONED,
  message: 'no longer watched; the command continues on the node',
};

const actionEndOf = (end: OpenCommandEnd, wasTerminated: boolean): ActionEnd => {
  if (end.kind === 'failed')
    return end.failure.kind === 'busy'
      ? NO_SESSION
      : { outcome: 'unknown', message: 'the ssh session was lost; the command may still run' };
  const { exitCode } = end;
  if (wasTerminated) return { outcome: 'cancelled', message: `exit ${exitCode} after SIGTERM`, exitCode };
  return { outcome: exitCode === 0 ? 'succeeded' : 'failed', message: `exit ${exitCode}`, exitCode };
};

const whenAborted = (signal: AbortSignal): Promise<undefined> =>
  new Promise((resolve) => {
    if (signal.aborted) resolve(undefined);
    else signal.addEventListener('abort', () => resolve(undefined), { once: true });
  });

const awaitEnd = async (
  command: OpenCommand,
  clock: Clock,
  { signal, terminate }: AdHocOptions,
): Promise<ActionEnd> => {
  const end = await Promise.race([command.ended, whenAborted(signal), whenAborted(terminate)]);
  if (end !== undefined) return actionEndOf(end, false);
  if (!terminate.aborted) return UNWATCHED;
  command.stdin.write(TERMINATE_REQUEST);
  const wait = await waitAtMost(command.ended, TERMINATION_MS, signal, clock);
  return wait.kind === 'value'
    ? actionEndOf(wait.value, true)
    : { outcome: 'unknown', message: 'no exit after SIGTERM; the command may still run' };
};

const runOnce = async (
  line: string,
  connection: SshConnection,
  clock: Clock,
  options: AdHocOptions,
): Promise<ActionEnd> => {
  const { node } = connection;
  const opened = await connection.open(supervisedArgv(line), 'action');
  if (!opened.ok) return notSent(opened.failure.detail);
  const report = (tail: Tail) => options.onOutput?.({ node, end: 'running', isRunning: true, ...tail });
  report({ text: '' });
  const finishOutput = followOutput(opened.command, clock, report);
  const end = await awaitEnd(opened.command, clock, options);
  const lastTail = finishOutput();
  options.onOutput?.({ node, end: end.message, hasSucceeded: end.outcome === 'succeeded', ...lastTail });
  opened.command.close();
  return end;
};

/** Resolves with the end of the action, because there is no effect to verify. Never rejects. */
export const runAdHocLine: typeof runOnce = async (line, connection, clock, options) => {
  const cancellation = AbortSignal.any([options.signal, options.terminate]);
  // A command without a session has not run, and each refusal closes a less important session.
  for (let attempt = 0; attempt < SESSION_ATTEMPTS && !cancellation.aborted; attempt += 1) {
    const end = await runOnce(line, connection, clock, options);
    if (end !== NO_SESSION) return end;
    await pause(SESSION_RETRY_MS, cancellation);
  }
  return NO_SESSION;
};
