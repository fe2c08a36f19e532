/** The link to the host that the console runs on. It runs the same commands as on any node, but without ssh. */
import { connect } from 'node:net';
import type { Clock } from '../../lib/clock.ts';
import { codeOf } from '../../lib/error-code.ts';
import type { NodeName } from '../../model/inventory.ts';
import type { LinkState, SshFailure } from '../../model/observation.ts';
import { remoteCommand } from '../../model/text/shell-quote.ts';
import { CANCELLED, CLOSING } from './connection.ts';
import { forwardFailure } from './forward.ts';
import { DEFAULT_MAX_BYTES, lastLineOf, type ManagedLink, seconds } from './link.ts';
import { keepStderr, openProcess, runProcess } from './run.ts';
import type { Link, OpenEnd } from './types.ts';

export type LocalLink = Omit<ManagedLink, 'login'>;

/** Imitates a login: starts in the home directory, and unsets the variables that change the output of systemd. */
const shellArgv = (line: string): readonly string[] => [
  '-c',
  `cd 2>/dev/null; unset TZ SYSTEMD_COLORS SYSTEMD_URLIFY SYSTEMD_LOG_LEVEL; ${line}`,
];

const noShell = (reason: string): SshFailure => ({
  kind: 'config',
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

const forward: Link['forward'] = (to, signal) =>
  new Promise((resolve) => {
    if (signal.aborted) return resolve({ ok: false, failure: CANCELLED });
    const socket = connect(to);
    const cancel = (): void => {
      socket.destroy();
      resolve({ ok: false, failure: CANCELLED });
    };
    signal.addEventListener('abort', cancel, { once: true });
    socket.once('connect', () => {
      signal.removeEventListener('abort', cancel);
      resolve({ ok: true, socket });
    });
    socket.on('error', (error) => {
      signal.removeEventListener('abort', cancel);
      const code = codeOf(error) || error.message;
      resolve({ ok: false, failure: forwardFailure(to, CONNECT_ERRORS[code] ?? code) });
    });
  });

export const createLocalLink = (node: NodeName, maxChannels: number, clock: Clock): LocalLink => {
  const state: LinkState = { state: 'up', sinceMs: clock.now() };
  const closing = new AbortController();
  const running = new Set<Promise<unknown>>();
  const track = <Result>(work: Promise<Result>): Promise<Result> => {
    running.add(work);
    return work.finally(() => running.delete(work));
  };
  const opened = new Set<() => void>();

  const runLine: Link['runLine'] = async (line, { timeoutMs, maxBytes = DEFAULT_MAX_BYTES, ...options }) => {
    const signal = options.signal ? AbortSignal.any([options.signal, closing.signal]) : closing.signal;
    const cancelled = (): SshFailure => (closing.signal.aborted ? CLOSING : CANCELLED);
    if (signal.aborted) return { ok: false, failure: cancelled(), sent: false, durationMs: 0 };
    const { input, endsWhenFull } = options;
    const limits = { timeoutMs, maxBytes, clock, signal, input, endsWhenFull, lastLine: lastLineOf(line) };
    const { end, reason, exitCode, ...ran } = await track(runProcess('sh', shellArgv(line), limits));
    if (end === 'exited') return { ok: true, exitCode: exitCode ?? SIGNALLED, ...ran };
    const failed = { ok: false, sent: end !== 'not-started', durationMs: ran.durationMs } as const;
    if (end !== 'timeout') return { ...failed, failure: end === 'cancelled' ? cancelled() : noShell(reason) };
    const detail = `no answer in ${seconds(timeoutMs)}`;
    const remedy = 'this host hangs: check its load';
    return { ...failed, failure: { kind: 'timeout', detail, remedy }, printed: ran.stdout };
  };

  const open: Link['open'] = async (command) => {
    if (closing.signal.aborted) return { ok: false, failure: CLOSING };
    const started = await openProcess('sh', shellArgv(remoteCommand(command)));
    opened.add(started.close);
    if (closing.signal.aborted) started.close();
    const stderr = keepStderr(started);
    const ended = track(started.ended).then(({ exitCode, reason }): OpenEnd => {
      opened.delete(started.close);
      if (closing.signal.aborted) return { kind: 'failed', failure: CLOSING };
      if (exitCode !== undefined) return { kind: 'exited', exitCode, stderr: stderr() };
      return { kind: 'failed', failure: reason === '' ? CANCELLED : noShell(reason) };
    });
    return { ok: true, command: { ...started, ended } };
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
    shell: () => ({ ok: true, words: [process.env.SHELL || 'sh'], lost: async () => undefined }),
    close: async () => {
      closing.abort();
      for (const close of opened) close();
      await Promise.all(running);
    },
  };
};
