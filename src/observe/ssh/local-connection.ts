/**
 * Offers the interface of an ssh connection for the host that the console runs on. It runs the same commands as on any
 * node, but without ssh.
 */

import { once } from 'node:events';
import { connect } from 'node:net';
import type { Clock } from '../../lib/clock.ts';
import { codeOf, reasonIn } from '../../lib/error-code.ts';
import type { NodeName } from '../../model/inventory.ts';
import type { SshFailure, SshState } from '../../model/observation.ts';
import { remoteCommand } from '../../model/text/shell-quote.ts';
import { forwardFailure } from './forward.ts';
import { CANCELLED, CLOSING } from './master-connection.ts';
import {
  DEFAULT_MAX_BYTES,
  endMarkerOf,
  formatTimeoutSeconds,
  type ManagedSshConnection,
} from './node-connection.ts';
import { collectStderr, openProcess, runProcess } from './process.ts';
import type { OpenCommandEnd, SshConnection } from './types.ts';

export type LocalConnection = Omit<ManagedSshConnection, 'login'>;

/** Imitates a login: starts in the home directory, and unsets the variables that change the output of systemd. */
const shellArgv = (line: string): readonly string[] => [
  '-c',
  `cd 2>/dev/null; unset TZ SYSTEMD_COLORS SYSTEMD_URLIFY SYSTEMD_LOG_LEVEL; ${line}`,
];

const noShell = (reason: string): SshFailure => ({
  kind: 'config',
  summary: 'no shell starts on this host',
  detail: `sh did not start: ${reason}`,
  remedy: 'check PATH, and the limits of this account',
});

/** The exit code that ssh reports for a command that a signal has ended. */
const SIGNALLED = 255;

/** Translates error codes into the texts of sshd, which `forwardFailure` parses. */
const CONNECT_ERRORS: Readonly<Record<string, string>> = {
  ECONNREFUSED: 'Connection refused',
  ETIMEDOUT: 'Connection timed out',
  ENOTFOUND: 'Name or service not known',
};

const forward: SshConnection['forward'] = async (destination, signal) => {
  if (signal.aborted) return { ok: false, failure: CANCELLED };
  const socket = connect(destination).on('error', () => {});
  try {
    await once(socket, 'connect', { signal });
    return { ok: true, socket };
  } catch (error) {
    socket.destroy();
    if (signal.aborted) return { ok: false, failure: CANCELLED };
    const code = codeOf(error) || reasonIn(error);
    return { ok: false, failure: forwardFailure(destination, CONNECT_ERRORS[code] ?? code) };
  }
};

export const createLocalConnection = (node: NodeName, maxChannels: number, clock: Clock): LocalConnection => {
  const state: SshState = { state: 'up', sinceMs: clock.now() };
  const closing = new AbortController();
  const pendingWork = new Set<Promise<unknown>>();
  const track = <Result>(work: Promise<Result>): Promise<Result> => {
    pendingWork.add(work);
    return work.finally(() => pendingWork.delete(work));
  };
  const closeFunctions = new Set<() => void>();

  const runLine: SshConnection['runLine'] = async (
    line,
    { timeoutMs, maxBytes = DEFAULT_MAX_BYTES, ...options },
  ) => {
    const signal = options.signal ? AbortSignal.any([options.signal, closing.signal]) : closing.signal;
    const cancellation = (): SshFailure => (closing.signal.aborted ? CLOSING : CANCELLED);
    if (signal.aborted) return { ok: false, failure: cancellation(), sent: false, durationMs: 0 };
    const { input, endsWhenFull } = options;
    const limits = { timeoutMs, maxBytes, clock, signal, input, endsWhenFull, lastLine: endMarkerOf(line) };
    const { end, reason, exitCode, ...result } = await track(runProcess('sh', shellArgv(line), limits));
    if (end === 'exited') return { ok: true, exitCode: exitCode ?? SIGNALLED, ...result };
    const failedResult = { ok: false, sent: end !== 'not-started', durationMs: result.durationMs } as const;
    if (end !== 'timeout')
      return { ...failedResult, failure: end === 'cancelled' ? cancellation() : noShell(reason) };
    const detail = `no answer in ${formatTimeoutSeconds(timeoutMs)}`;
    const remedy = 'this host hangs: check its load';
    return { ...failedResult, failure: { kind: 'timeout', detail, remedy }, partialStdout: result.stdout };
  };

  const open: SshConnection['open'] = async (command) => {
    if (closing.signal.aborted) return { ok: false, failure: CLOSING };
    const child = await openProcess('sh', shellArgv(remoteCommand(command)));
    closeFunctions.add(child.close);
    if (closing.signal.aborted) child.close();
    const stderr = collectStderr(child);
    const ended = track(child.ended).then(({ exitCode, reason }): OpenCommandEnd => {
      closeFunctions.delete(child.close);
      if (closing.signal.aborted) return { kind: 'failed', failure: CLOSING };
      if (exitCode !== undefined) return { kind: 'exited', exitCode, stderr: stderr() };
      return { kind: 'failed', failure: reason === '' ? CANCELLED : noShell(reason) };
    });
    return { ok: true, command: { ...child, ended } };
  };

  return {
    node,
    state: () => state,
    isIndirect: async () => false,
    run: (command, options) => runLine(remoteCommand(command), options),
    runLine,
    spareChannels: () => maxChannels,
    open,
    forward,
    shell: () => ({
      ok: true,
      argv: [process.env.SHELL || 'sh'],
      argvFor: (command) => ['env', ...command],
      lost: async () => undefined,
    }),
    close: async () => {
      closing.abort();
      for (const close of closeFunctions) close();
      await Promise.all(pendingWork);
    },
  };
};
