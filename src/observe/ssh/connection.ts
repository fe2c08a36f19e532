/** One established connection, with the long-running commands that keep a session of it open. */

import { lstatSync } from 'node:fs';
import type { Socket } from 'node:net';
import { finished } from 'node:stream/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Clock } from '../../lib/clock.ts';
import type { SshFailure } from '../../model/observation.ts';
import { sanitiseLine } from '../../model/text/sanitise.ts';
import { remoteCommand } from '../../model/text/shell-quote.ts';
import { type SshEndpoint, sshArgv } from './argv.ts';
import { CLOSED_REMEDY, noClient } from './classify.ts';
import { type Destination, type Forwarded, forwardFailure, startForward } from './forward.ts';
import { createLoginShell } from './login-shell.ts';
import type { Master } from './master.ts';
import { createMux } from './mux.ts';
import { keepStderr, type OpenProcess, runToEnd, SSH_ENVIRONMENT } from './run.ts';
import { createSessionLimit, FEW_SESSIONS, type Use } from './session-limit.ts';
import { createSharedShell } from './shared-shell.ts';
import type { Link, OpenEnd, Opened, ShellRoute } from './types.ts';
import { waitAtMost } from './wait.ts';

/** The exit of a master may be noticed this much later than the end of its commands. */
const MASTER_DEATH_MS = 250;
const LOGIN_SHELL_MS = 20_000;
/** sshd still counts a closed session if the request for the next one arrives right after the close. */
const FREE_MS = 50;
/** The connection is replaced after this many refused channels. See `refusals` in mux.ts. */
const REFUSALS_MAX = 2000;
/** About the time after which Linux gives up a TCP connect (tcp_syn_retries in tcp(7)). */
const FORWARD_MS = 130_000;

export const CLOSING: SshFailure = { kind: 'cancelled', detail: 'the console is closing', remedy: '' };
export const CANCELLED: SshFailure = { kind: 'cancelled', detail: 'cancelled', remedy: '' };

export const NO_MASTER: SshFailure = {
  kind: 'closed',
  detail: 'the connection has ended',
  remedy: 'plasmatop reconnects automatically',
};

export const NO_SESSION: SshFailure = {
  kind: 'busy',
  detail: 'its sshd refuses another session',
  remedy: 'raise MaxSessions on the node',
};

/** The connection was lost after the command was sent, so the command may have run. */
export const CUT_OFF: SshFailure = {
  kind: 'closed',
  detail: 'the connection ended while the command was running',
  remedy: CLOSED_REMEDY,
};

/** SSH_OPEN_ADMINISTRATIVELY_PROHIBITED (RFC 4254, section 5.1). */
const PROHIBITED = 1;

export type Connection = ReturnType<typeof createConnection>;

export type ConnectionOptions = {
  readonly master: Master;
  readonly endpoint: SshEndpoint;
  readonly clock: Clock;
  /** Aborted when the console closes. */
  readonly closing: AbortSignal;
};

export const createConnection = ({ master, endpoint, clock, closing }: ConnectionOptions) => {
  const sessionLimit = createSessionLimit(clock);
  const mux = createMux(endpoint.controlPath);
  const variables = Object.entries({ ...endpoint.environment, ...SSH_ENVIRONMENT });
  /** The destinations whose last forward failed. */
  const failing = new Set<string>();

  let hasFewSessions = false;
  /** `taken`: sessions requested or open. `peak`: the most ever open at once. `limit`: the inferred MaxSessions. */
  const sessions = { taken: 0, open: new Set<unknown>(), peak: 1, limit: Number.POSITIVE_INFINITY };

  /** Why the master has ended; undefined if it is still alive a moment after one of its commands has ended. */
  const death = async (): Promise<SshFailure | undefined> => {
    const died = await waitAtMost(master.ended, MASTER_DEATH_MS);
    return died.kind === 'value' ? died.value : undefined;
  };
  void mux.ended.then(async (fault) => {
    // If the master is exiting, wait for it, so that its own error is the one reported.
    if (fault === undefined) await death();
    master.kill({ ...NO_MASTER, ...(fault && { detail: `the connection was given up: ${fault}` }) });
  });

  /** Starts a shell line in a session of its own. It counts as not started only if sshd has no session for it. */
  const start = (line: string): OpenProcess => {
    const requests = [...variables.map((variable) => ['env', false, ...variable]), ['exec', true, line]];
    const isOverLimit = sessions.taken >= sessions.limit;
    // The first refusals do not reveal the limit, because the delay of `FREE_MS` applies only after a refusal.
    const showsLimit = hasFewSessions && !isOverLimit;
    const { stream, stderr, ...channel } = mux.open({ type: 'session', requests, isOverLimit });
    if (!isOverLimit) sessions.taken += 1;
    void channel.opened.then(() => {
      sessions.peak = Math.max(sessions.peak, sessions.open.add(stream).size);
    });
    const closed = Promise.withResolvers<Awaited<OpenProcess['ended']>>();
    void channel.ended.then(async ({ refusal, exitCode }) => {
      const outputs = [stream, stderr].map((output) => finished(output.resume(), { writable: false }));
      hasFewSessions ||= refusal !== undefined;
      sessions.open.delete(stream);
      if (refusal && showsLimit) sessions.limit = sessions.peak;
      await Promise.allSettled([...outputs, hasFewSessions && !refusal && sleep(FREE_MS)]);
      if (!isOverLimit) sessions.taken -= 1;
      if (!refusal) sessionLimit.ended();
      closed.resolve({ exitCode, reason: refusal ? NO_SESSION.detail : '' });
    });
    const close = (): void => {
      stream.destroy();
      closed.resolve({ exitCode: undefined, reason: '' });
    };
    return { stdin: stream, stdout: stream, stderr, ended: closed.promise, close };
  };
  const limits = { timeoutMs: LOGIN_SHELL_MS, maxBytes: 65_536, clock, signal: closing };
  /** Wraps a line for `sh` if the login shell on the node is not a POSIX shell. */
  const carry = createLoginShell((line) => runToEnd(start(line), limits));

  /** Starts a long-running command. The session limit may close it to make room for a more important one. */
  const startFor = (line: string, use: Use): OpenProcess => {
    const started = start(line);
    void started.ended.then(sessionLimit.hold(use, started.close));
    return started;
  };

  /** Checks the owner too: after a tmp cleaner removes the directory, any account may create a socket at that path. */
  const hasSocket = (): boolean =>
    lstatSync(endpoint.controlPath, { throwIfNoEntry: false })?.uid === process.geteuid?.();

  const forwardByChannel: Link['forward'] = async (to, signal) => {
    const fields = [to.host, to.port, '127.0.0.1', 0];
    const { stream, opened, ended } = mux.open({ type: 'direct-tcpip', fields });
    const end = await waitAtMost(Promise.race([opened, ended]), FORWARD_MS, signal);
    // TLS and undici use only the socket methods that this stream also has.
    if (end.kind === 'value' && !end.value) return { ok: true, socket: stream as Socket };
    stream.destroy();
    if (end.kind === 'aborted') return { ok: false, failure: CANCELLED };
    const refusal = end.kind === 'late' ? { code: 0, words: 'timed out' } : end.value?.refusal;
    if (refusal === undefined) return { ok: false, failure: (await death()) ?? NO_MASTER };
    const reason = refusal.code === PROHIBITED ? 'administratively prohibited' : refusal.words;
    return { ok: false, failure: forwardFailure(to, sanitiseLine(reason, 200)) };
  };

  const forwardByClient: Link['forward'] = async (to, signal) => {
    if (!hasSocket()) return { ok: false, failure: NO_MASTER };
    const started = await startForward(endpoint, to, signal);
    if ('socket' in started) return { ok: true, socket: started.socket };
    if (signal.aborted) return { ok: false, failure: CANCELLED };
    if ('unstarted' in started) return { ok: false, failure: noClient(started.unstarted) };
    const isRefused = /Session open refused by peer/u.test(started.stderr);
    if (isRefused) return { ok: false, failure: forwardFailure(to, master.openFailure()) };
    return { ok: false, failure: (await death()) ?? NO_MASTER };
  };

  return {
    ...master,
    endpoint,
    sessionLimit,
    start,
    carry,
    /** sshd has refused a session. */
    hasFewSessions: () => hasFewSessions,
    /** True if the connection should be replaced: too many channels were refused, or its socket was removed. */
    isWorn: () => mux.refusals() > REFUSALS_MAX || !hasSocket(),
    runShared: createSharedShell((line) => startFor(line, 'shared')),
    open: async (command: readonly string[], use: Use = 'view'): Promise<Opened> => {
      if (sessionLimit.isClosedTo(use)) return { ok: false, failure: FEW_SESSIONS };
      const { line, input } = await carry(remoteCommand(command));
      const started = startFor(line, use);
      const stderr = keepStderr(started);
      started.stdin.write(input);
      const ended = started.ended.then(async ({ exitCode, reason }): Promise<OpenEnd> => {
        if (closing.aborted) return { kind: 'failed', failure: CLOSING };
        if (exitCode !== undefined) return { kind: 'exited', exitCode, stderr: stderr() };
        if (reason !== '') sessionLimit.refused(use);
        else if (await death()) return { kind: 'failed', failure: CUT_OFF };
        if (sessionLimit.isClosedTo(use)) return { kind: 'failed', failure: FEW_SESSIONS };
        return { kind: 'failed', failure: reason === '' ? CANCELLED : NO_SESSION };
      });
      return { ok: true, command: { ...started, ended } };
    },
    shell: (): ShellRoute =>
      hasSocket()
        ? { ok: true, words: ['ssh', ...sshArgv(endpoint, { kind: 'shell' })], lost: death }
        : { ok: false, reason: 'the socket of its ssh connection was removed' },
    forward: async (to: Destination, signal: AbortSignal): Promise<Forwarded> => {
      const key = `${to.host} ${to.port}`;
      const needsClient = to.needsSocket || (failing.has(key) && hasSocket());
      const forward = needsClient ? forwardByClient : forwardByChannel;
      const forwarded = await forward(to, signal);
      if (forwarded.ok) failing.delete(key);
      else failing.add(key);
      return forwarded;
    },
    death,
    /** Ends the master, and with it all commands; `ended` then resolves with `failure`. */
    close: async (failure: SshFailure): Promise<void> => {
      master.kill(failure);
      await master.ended;
    },
  };
};
