/**
 * One established ssh connection, which is held by an OpenSSH ControlMaster process (the master). This file opens
 * sessions and port forwards on it, and learns how many sessions the node's sshd allows.
 *
 * sshd does not announce its MaxSessions, so `start` infers it in three steps:
 * 1. After the first refusal, a session counts as ended only `RELEASE_MS` after its close, when sshd has freed it too.
 * 2. A later request that is still refused has met the real limit, which is taken to be the peak of open sessions.
 * 3. Requests beyond that limit are then refused locally, without being sent.
 * `sessionLimit` has another task: it decides which long-running commands give up their sessions.
 */

import { lstatSync } from 'node:fs';
import type { Socket } from 'node:net';
import { finished } from 'node:stream/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Clock } from '../../lib/clock.ts';
import type { SshFailure } from '../../model/observation.ts';
import { sanitiseLine } from '../../model/text/sanitise.ts';
import { remoteCommand } from '../../model/text/shell-quote.ts';
import { type SshEndpoint, sshArgv } from './argv.ts';
import { CLOSED_REMEDY, noClientFailure } from './classify-failure.ts';
import { type ForwardDestination, type ForwardResult, forwardFailure, startForward } from './forward.ts';
import { createLoginShellAdapter } from './login-shell.ts';
import type { Master } from './master.ts';
import { createMux } from './mux.ts';
import { collectStderr, type OpenProcess, runToEnd, SSH_ENVIRONMENT } from './process.ts';
import { createSessionLimit, FEW_SESSIONS, type SessionPurpose } from './session-limit.ts';
import { createSharedShell } from './shared-shell.ts';
import type { OpenCommandEnd, OpenResult, ShellRoute, SshConnection } from './types.ts';
import { waitAtMost } from './wait.ts';

/** The exit of a master may be noticed this much later than the end of its commands. */
const MASTER_EXIT_DELAY_MS = 250;
const LOGIN_SHELL_MS = 20_000;
/** sshd still counts a closed session if the request for the next one arrives right after the close. */
const RELEASE_MS = 50;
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
export const CONNECTION_LOST: SshFailure = {
  kind: 'closed',
  detail: 'the connection ended while the command was running',
  remedy: CLOSED_REMEDY,
};

/** SSH_OPEN_ADMINISTRATIVELY_PROHIBITED (RFC 4254, section 5.1). */
const PROHIBITED = 1;
const WANT_REPLY = true;
const NO_REPLY = false;

export type MasterConnection = ReturnType<typeof createMasterConnection>;

export type MasterConnectionOptions = {
  readonly master: Master;
  readonly endpoint: SshEndpoint;
  readonly clock: Clock;
  /** Aborted when the console closes. */
  readonly closing: AbortSignal;
};

export const createMasterConnection = ({ master, endpoint, clock, closing }: MasterConnectionOptions) => {
  const sessionLimit = createSessionLimit(clock);
  const mux = createMux(endpoint.controlPath, (fault) => {
    master.kill({ ...NO_MASTER, detail: `the connection was given up: ${fault}` }, { isForced: true });
    return master.ended;
  });
  const variables = Object.entries({ ...endpoint.environment, ...SSH_ENVIRONMENT });
  /** The destinations whose last forward failed. */
  const failingDestinations = new Set<string>();

  let hasSeenRefusal = false;
  /** `taken`: sessions requested or open. `peak`: the most ever open at once. `limit`: the inferred MaxSessions. */
  const sessions = { taken: 0, open: new Set<unknown>(), peak: 1, limit: Number.POSITIVE_INFINITY };

  /** Why the master has ended; undefined if it is still alive a moment after one of its commands has ended. */
  const masterFailure = async (): Promise<SshFailure | undefined> => {
    const masterExit = await waitAtMost(master.ended, MASTER_EXIT_DELAY_MS);
    return masterExit.kind === 'value' ? masterExit.value : undefined;
  };
  void mux.ended.then(async () => {
    // If the master is exiting, wait for it, so that its own error is the one reported.
    await masterFailure();
    master.kill(NO_MASTER);
  });

  /** Starts a shell line in a session of its own. It counts as not started only if sshd has no session for it. */
  const start = (line: string): OpenProcess => {
    // Each request has a type, a flag for whether a reply is wanted, and its arguments (RFC 4254, section 6).
    const requests = [
      ...variables.map((variable) => ['env', NO_REPLY, ...variable]),
      ['exec', WANT_REPLY, line],
    ];
    const isOverLimit = sessions.taken >= sessions.limit;
    // The first refusals do not reveal the limit, because the delay of `RELEASE_MS` applies only after a refusal.
    const refusalRevealsLimit = hasSeenRefusal && !isOverLimit;
    const { stream, stderr, ...channel } = mux.open({ type: 'session', requests, isOverLimit });
    if (!isOverLimit) sessions.taken += 1;
    void channel.opened.then(() => {
      sessions.open.add(stream);
      sessions.peak = Math.max(sessions.peak, sessions.open.size);
    });
    const closed = Promise.withResolvers<Awaited<OpenProcess['ended']>>();
    void channel.ended.then(async ({ refusal, exitCode }) => {
      const outputs = [stream, stderr].map((output) => finished(output.resume(), { writable: false }));
      hasSeenRefusal ||= refusal !== undefined;
      sessions.open.delete(stream);
      if (refusal && refusalRevealsLimit) sessions.limit = sessions.peak;
      await Promise.allSettled([...outputs, hasSeenRefusal && !refusal && sleep(RELEASE_MS)]);
      if (!isOverLimit) sessions.taken -= 1;
      if (!refusal) sessionLimit.noteSessionEnd();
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
  const adaptToLoginShell = createLoginShellAdapter((line) => runToEnd(start(line), limits));

  /** Starts a long-running command. The session limit may close it to make room for a more important one. */
  const startLongRunning = (line: string, purpose: SessionPurpose): OpenProcess => {
    const session = start(line);
    const release = sessionLimit.register(purpose, session.close);
    void session.ended.then(release);
    return session;
  };

  /**
   * Whether the control socket exists and is ours. After a tmp cleaner removes the directory, any account may create a
   * socket at that path.
   */
  const hasSocket = (): boolean =>
    lstatSync(endpoint.controlPath, { throwIfNoEntry: false })?.uid === process.geteuid?.();

  const forwardByChannel: SshConnection['forward'] = async (destination, signal) => {
    // The destination is followed by the address and the port of the originator (RFC 4254, section 7.2).
    const fields = [destination.host, destination.port, '127.0.0.1', 0];
    const { stream, opened, ended } = mux.open({ type: 'direct-tcpip', fields });
    const result = await waitAtMost(Promise.race([opened, ended]), FORWARD_MS, signal);
    // `opened` resolves without a value, and `ended` with one.
    // TLS and undici use only the socket methods that this stream also has.
    if (result.kind === 'value' && !result.value) return { ok: true, socket: stream as Socket };
    stream.destroy();
    if (result.kind === 'aborted') return { ok: false, failure: CANCELLED };
    const refusal = result.kind === 'late' ? { code: 0, description: 'timed out' } : result.value?.refusal;
    if (refusal === undefined) return { ok: false, failure: (await masterFailure()) ?? NO_MASTER };
    const reason = refusal.code === PROHIBITED ? 'administratively prohibited' : refusal.description;
    return { ok: false, failure: forwardFailure(destination, sanitiseLine(reason, 200)) };
  };

  const forwardByClient: SshConnection['forward'] = async (destination, signal) => {
    if (!hasSocket()) return { ok: false, failure: NO_MASTER };
    const client = await startForward(endpoint, destination, signal);
    if ('socket' in client) return { ok: true, socket: client.socket };
    if (signal.aborted) return { ok: false, failure: CANCELLED };
    if ('unstarted' in client) return { ok: false, failure: noClientFailure(client.unstarted) };
    const isRefused = /Session open refused by peer/u.test(client.stderr);
    if (isRefused) return { ok: false, failure: forwardFailure(destination, master.openFailure()) };
    return { ok: false, failure: (await masterFailure()) ?? NO_MASTER };
  };

  /**
   * Opens a TCP connection from the node. Uses a separate ssh client only where it is needed; forward.ts explains when.
   */
  const forward = async (destination: ForwardDestination, signal: AbortSignal): Promise<ForwardResult> => {
    const key = `${destination.host} ${destination.port}`;
    const needsClient = destination.needsSocket || (failingDestinations.has(key) && hasSocket());
    const openForward = needsClient ? forwardByClient : forwardByChannel;
    const forwarded = await openForward(destination, signal);
    if (forwarded.ok) failingDestinations.delete(key);
    else failingDestinations.add(key);
    return forwarded;
  };

  const open = async (command: readonly string[], purpose: SessionPurpose = 'view'): Promise<OpenResult> => {
    if (sessionLimit.isDisabledFor(purpose)) return { ok: false, failure: FEW_SESSIONS };
    const { line, input } = await adaptToLoginShell(remoteCommand(command));
    const session = startLongRunning(line, purpose);
    const stderr = collectStderr(session);
    session.stdin.write(input);
    const ended = session.ended.then(async ({ exitCode, reason }): Promise<OpenCommandEnd> => {
      if (closing.aborted) return { kind: 'failed', failure: CLOSING };
      if (exitCode !== undefined) return { kind: 'exited', exitCode, stderr: stderr() };
      const wasRefused = reason !== '';
      if (wasRefused) sessionLimit.noteRefusal(purpose);
      else if (await masterFailure()) return { kind: 'failed', failure: CONNECTION_LOST };
      if (sessionLimit.isDisabledFor(purpose)) return { kind: 'failed', failure: FEW_SESSIONS };
      return { kind: 'failed', failure: wasRefused ? NO_SESSION : CANCELLED };
    });
    return { ok: true, command: { ...session, ended } };
  };

  return {
    ...master,
    endpoint,
    sessionLimit,
    start,
    adaptToLoginShell,
    /** sshd has refused a session. */
    hasFewSessions: () => hasSeenRefusal,
    /** True if the connection should be replaced: too many channels were refused, or its socket was removed. */
    needsReplacement: () => mux.refusals() > REFUSALS_MAX || !hasSocket(),
    runShared: createSharedShell((line) => startLongRunning(line, 'shared')),
    open,
    shell: (): ShellRoute =>
      hasSocket()
        ? {
            ok: true,
            argv: ['ssh', ...sshArgv(endpoint, { kind: 'shell' })],
            argvFor: (command) => ['ssh', ...sshArgv(endpoint, { kind: 'shell' }), remoteCommand(command)],
            lost: masterFailure,
          }
        : { ok: false, reason: 'the socket of its ssh connection was removed' },
    forward,
    masterFailure,
    /** Ends the master, and with it all commands; `ended` then resolves with `failure`. */
    close: async (failure: SshFailure): Promise<void> => {
      master.kill(failure);
      await master.ended;
    },
  };
};
