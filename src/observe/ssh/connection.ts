/** One established connection, with the long-running commands that keep a session of it open. */

import type { Clock } from '../../lib/clock.ts';
import type { SshFailure } from '../../model/observation.ts';
import { remoteCommand } from '../../model/text/shell-quote.ts';
import { type SshEndpoint, sshArgv } from './argv.ts';
import { classifyCommand, noClient } from './classify.ts';
import { type Destination, type Forwarded, forwardFailure, startForward } from './forward.ts';
import { type Carried, createLoginShell } from './login-shell.ts';
import type { Master } from './master.ts';
import { type OpenProcess, openProcess, runProcess } from './run.ts';
import { createSessionLimit, FEW_SESSIONS, type SessionLimit, type Use } from './session-limit.ts';
import { createSharedShell, type SharedShell } from './shared-shell.ts';
import type { Link, OpenEnd, ShellRoute } from './types.ts';
import { waitAtMost } from './wait.ts';

/** When a master dies, its end may be noticed a moment after that of its command. */
const MASTER_DEATH_MS = 250;
const LOGIN_SHELL_MS = 20_000;

export const CLOSING: SshFailure = { kind: 'cancelled', detail: 'the console is closing', remedy: '' };
export const CANCELLED: SshFailure = { kind: 'cancelled', detail: 'cancelled', remedy: '' };

export const NO_MASTER: SshFailure = {
  kind: 'closed',
  detail: 'the connection has ended',
  remedy: 'it is opened again by itself',
};

export type Connection = Master & {
  readonly endpoint: SshEndpoint;
  readonly sharedShell: SharedShell;
  readonly sessionLimit: SessionLimit;
  /** The line as the login shell of the node can read it. */
  readonly carry: (line: string) => Promise<Carried>;
  readonly open: Link['open'];
  readonly shell: () => ShellRoute;
  readonly forward: (to: Destination, signal: AbortSignal) => Promise<Forwarded>;
  /** Why the master has ended; undefined if it is still alive a moment after one of its commands has ended. */
  readonly death: () => Promise<SshFailure | undefined>;
  /** Ends the master and all open commands; `ended` then resolves with `failure`. */
  readonly close: (failure: SshFailure) => Promise<void>;
};

export type ConnectionOptions = {
  readonly master: Master;
  readonly endpoint: SshEndpoint;
  readonly clock: Clock;
  /** Aborted when the console closes. */
  readonly closing: AbortSignal;
  /** Called when the journal or the signals are given up because sshd allows too few sessions. */
  readonly onSessionLimit: () => void;
};

export const createConnection = ({
  master,
  endpoint,
  clock,
  closing,
  onSessionLimit,
}: ConnectionOptions): Connection => {
  const sessionLimit = createSessionLimit(clock, onSessionLimit);
  const processes = new Set<OpenProcess>();
  const limits = { timeoutMs: LOGIN_SHELL_MS, maxBytes: 65_536, clock, signal: closing };
  const carry = createLoginShell((line) =>
    runProcess('ssh', sshArgv(endpoint, { kind: 'command', line }), limits),
  );

  /** Starts a shell line and leaves it running until it ends, has to give way, or the connection is closed. */
  const startLine = async (line: string, use: Use): Promise<OpenProcess> => {
    const opened = await openProcess('ssh', sshArgv(endpoint, { kind: 'command', line }));
    const release = sessionLimit.hold(use, opened.close);
    processes.add(opened);
    void opened.ended.then(() => {
      processes.delete(opened);
      release();
    });
    if (closing.aborted) opened.close();
    return opened;
  };

  const death = async (): Promise<SshFailure | undefined> => {
    const died = await waitAtMost(master.ended, MASTER_DEATH_MS);
    return died.kind === 'value' ? died.value : undefined;
  };

  return {
    ...master,
    endpoint,
    sessionLimit,
    carry,
    sharedShell: createSharedShell((line) => startLine(line, 'shared')),
    open: async (command, use = 'view') => {
      if (sessionLimit.isClosedTo(use)) return { ok: false, failure: FEW_SESSIONS };
      const { line, input } = await carry(remoteCommand(command));
      const { stdin, stdout, stderr, close, ...opened } = await startLine(line, use);
      stdin.write(input);
      const ended = opened.ended.then(async ({ exitCode, stderr: errorText, reason }): Promise<OpenEnd> => {
        if (closing.aborted) return { kind: 'failed', failure: CLOSING };
        if (reason !== '') return { kind: 'failed', failure: noClient(reason) };
        if (exitCode !== undefined && exitCode !== 255)
          return { kind: 'exited', exitCode, stderr: errorText };
        const isAlive = (await death()) === undefined;
        const failure =
          classifyCommand(errorText, isAlive) ?? (exitCode === undefined ? CANCELLED : undefined);
        if (failure?.kind === 'busy') sessionLimit.refused(use);
        if (isAlive && sessionLimit.isClosedTo(use)) return { kind: 'failed', failure: FEW_SESSIONS };
        return failure ? { kind: 'failed', failure } : { kind: 'exited', exitCode: 255, stderr: errorText };
      });
      return { ok: true, command: { stdin, stdout, stderr, ended, close } };
    },
    shell: () => ({ ok: true, words: ['ssh', ...sshArgv(endpoint, { kind: 'shell' })], lost: death }),
    forward: async (to, signal) => {
      const started = await startForward(endpoint, to, signal);
      if ('socket' in started) return { ok: true, socket: started.socket };
      if (signal.aborted) return { ok: false, failure: CANCELLED };
      if ('unstarted' in started) return { ok: false, failure: noClient(started.unstarted) };
      const isRefused = /Session open refused by peer/u.test(started.stderr);
      if (isRefused) return { ok: false, failure: forwardFailure(to, master.openFailure()) };
      return { ok: false, failure: (await death()) ?? NO_MASTER };
    },
    death,
    close: async (failure) => {
      const open = [...processes];
      for (const one of open) one.close();
      master.kill(failure);
      await Promise.all([master.ended, ...open.map(({ ended }) => ended)]);
    },
  };
};
