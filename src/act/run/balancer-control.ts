/** Takes one server out of its load balancer, and puts it back: through HAProxy's API, or with the topology's commands. */

import { isInService } from '../../model/backends.ts';
import { DRAIN_WAIT_MS, restoreCommand, stateCommand } from '../../model/drain.ts';
import type { Drain, HaproxyDrain } from '../../model/drain-schema.ts';
import { formatAge } from '../../model/text/durations.ts';
import { plural } from '../../model/text/phrases.ts';
import { sanitiseMessage } from '../../model/text/sanitise.ts';
import { type NodeShell, shellOn } from '../../observe/collect/shell.ts';
import { hasOldWorker, queryServers } from '../../observe/servers/haproxy-runtime.ts';
import { settle, waiting } from '../outcome/settle.ts';
import type { RunnerOptions } from './runner-options.ts';

const POLL_MS = 500;
/** The wait for TCP connections that are known to last. Clients keep those open for hours. */
const TCP_WAIT_MS = 5000;
const COMMAND_TIMEOUT_MS = 120_000;
/** The exit code by which the topology's command reports that somebody else has taken the server out. */
const ALREADY_OUT_EXIT_CODE = 3;
/** The exit codes by which a shell reports a program that it cannot run. */
const NOT_RUN_EXIT_CODES = [126, 127];

export type ControlResult = {
  /** The server may be out of service because of this console. */
  readonly isDrained: boolean;
  /** Why the server could not be drained, or put back. */
  readonly problem?: string;
  /** The problem is that no other server is in service. */
  readonly isLastServer?: true;
  /** The problem is that requests or connections have outlasted the wait. */
  readonly hasOpenWork?: true;
  /** An addition to the action's result. */
  readonly note?: string;
};

export type ControlContext = Pick<RunnerOptions, 'connections' | 'clock'> & {
  /** Ends the waits. A change that was begun is completed, so that its result is known. */
  readonly signal: AbortSignal;
  readonly onProgress: (message: string) => void;
};

/** Sends an optional change, and resolves with the server's state after it; undefined if that could not be read. */
const readServer = async (shell: NodeShell, drain: HaproxyDrain, state?: 'drain' | 'ready') => {
  const change = state === 'ready' ? restoreCommand(drain) : state && stateCommand(drain, state);
  const servers = await queryServers(shell, drain.client, change);
  const inBackend = servers?.filter(({ backend }) => backend === drain.backend) ?? [];
  const server = inBackend.find(({ name }) => name === drain.server);
  return server && { ...server, hasPeer: inBackend.some((peer) => peer !== server && isInService(peer)) };
};

const UNREADABLE = 'HAProxy does not report its state';
const LAST_SERVER = { problem: 'no other server is in service', isLastServer: true } as const;

type Server = NonNullable<Awaited<ReturnType<typeof readServer>>>;

/** Says what the drained server still waits for; undefined if nothing is known to be open on it. */
const openWork = async (shell: NodeShell, drain: HaproxyDrain, { sessions, isHttp }: Server) => {
  if (sessions > 0) return plural(sessions, isHttp ? 'open request' : 'open connection');
  return (await hasOldWorker(shell, drain.client)) ? "the work of HAProxy's old worker" : undefined;
};

/**
 * Reads HAProxy until `progressOf` no longer says what is awaited, the time is up or the signal aborts. Resolves with the
 * last reading.
 */
const awaitHaproxy = async <Reading>(
  context: ControlContext,
  timeoutMs: number,
  readings: { readonly first: Reading; readonly next: () => Promise<Reading> },
  progressOf: (reading: Reading) => string | undefined,
): Promise<Reading> => {
  let reading = readings.first;
  const refresh = async (): Promise<void> => {
    reading = await readings.next();
  };
  await settle(context, ({ waitedMs }) => {
    const progress = progressOf(reading);
    return (
      progress === undefined || waitedMs >= timeoutMs || waiting({ progress, refresh, refreshMs: POLL_MS })
    );
  });
  return reading;
};

const drainInHaproxy = async (
  context: ControlContext,
  shell: NodeShell,
  drain: HaproxyDrain,
): Promise<ControlResult> => {
  const before = await readServer(shell, drain);
  if (before === undefined) return { isDrained: false, problem: UNREADABLE };
  // A drain that is only inherited through `track` may be that of another server of this action.
  if (before.admin === 'disabled' || before.hasOwnDrain)
    return { isDrained: false, note: `somebody else has disabled ${drain.name}` };
  if (!before.hasPeer) return { isDrained: false, ...LAST_SERVER };
  const waitMs = drain.hasLastingWork && !before.isHttp ? TCP_WAIT_MS : DRAIN_WAIT_MS;
  const read = async (state?: 'drain') => {
    const server = await readServer(shell, drain, state);
    return {
      server,
      open: server?.admin === 'drained' && server.hasPeer ? await openWork(shell, drain, server) : undefined,
    };
  };
  const { server, open } = await awaitHaproxy(
    context,
    waitMs,
    { first: await read('drain'), next: read },
    (reading) => reading.open && `draining, waiting for ${reading.open}`,
  );
  if (open !== undefined && !context.signal.aborted) {
    const text = `${open} did not end within ${formatAge(waitMs)}`;
    // HAProxy does not show whether its old worker has anything on this server.
    return drain.hasLastingWork || server?.sessions === 0
      ? { isDrained: true, note: text }
      : { isDrained: true, problem: text, hasOpenWork: true };
  }
  if (server === undefined) return { isDrained: true, problem: UNREADABLE };
  if (server.admin === 'ready') return { isDrained: false, problem: 'HAProxy keeps sending it requests' };
  // The peer may have failed meanwhile, or another console may have drained it at the same moment.
  return { isDrained: server.admin === 'drained', ...(!server.hasPeer && LAST_SERVER) };
};

const restoreInHaproxy = async (
  context: ControlContext,
  shell: NodeShell,
  drain: HaproxyDrain,
  awaitsCheck: boolean,
): Promise<ControlResult> => {
  // HAProxy keeps checking a drained server, and needs several passes in a row to use it again.
  const failsCheck = (server: Server | undefined): boolean =>
    awaitsCheck && server?.admin !== 'disabled' && !server?.isUp;
  const next = () => readServer(shell, drain);
  let server = await awaitHaproxy(context, DRAIN_WAIT_MS, { first: await next(), next }, (reading) =>
    failsCheck(reading) ? "healthy, waiting for HAProxy's check" : undefined,
  );
  if (failsCheck(server) && !context.signal.aborted)
    return {
      isDrained: server?.admin !== 'ready',
      problem: server ? "it fails HAProxy's check" : UNREADABLE,
    };
  // "ready" also ends a maintenance, but that replaces a drain, and so never comes with one.
  const mayEnable = server?.disabledBy?.every((setting) => drain.ends?.includes(setting));
  if (server?.hasOwnDrain || mayEnable) server = await readServer(shell, drain, 'ready');
  if (server === undefined || server.hasOwnDrain) return { isDrained: true, problem: UNREADABLE };
  return server.admin === 'disabled'
    ? { isDrained: false, note: `somebody else has disabled ${drain.name}, so it stays out of service` }
    : { isDrained: false };
};

/** Resolves with the exit code, if there is one, and with a description of a failure. */
const runCommand = async (
  shell: NodeShell,
  command: readonly string[],
): Promise<{ readonly exitCode?: number; readonly problem?: string; readonly hasRun: boolean }> => {
  const result = await shell.run(command, { timeoutMs: COMMAND_TIMEOUT_MS });
  if (!result.ok) return { problem: result.failure.detail, hasRun: result.sent };
  const lastLine = sanitiseMessage(result.stderr.trim().split('\n').at(-1) ?? '', 200);
  const { exitCode } = result;
  const problem = `${command[0]} exited with ${exitCode}${lastLine && `: ${lastLine}`}`;
  return { exitCode, hasRun: !NOT_RUN_EXIT_CODES.includes(exitCode), ...(exitCode !== 0 && { problem }) };
};

const shellFor = ({ connections }: ControlContext, { node }: Drain): NodeShell | undefined => {
  const connection = connections.connection(node);
  return connection && shellOn(connection);
};

/** Drains the server, and waits for its open requests. Never rejects. */
export const drainServer = async (context: ControlContext, drain: Drain): Promise<ControlResult> => {
  const shell = shellFor(context, drain);
  if (shell === undefined) return { isDrained: false, problem: `no ssh to ${drain.node}` };
  context.onProgress(`draining ${drain.name}`);
  if (drain.kind === 'haproxy') return drainInHaproxy(context, shell, drain);
  const { exitCode, problem, hasRun } = await runCommand(shell, drain.run);
  if (exitCode === ALREADY_OUT_EXIT_CODE && drain.isRepeated) return { isDrained: true };
  if (exitCode === ALREADY_OUT_EXIT_CODE)
    return { isDrained: false, note: `somebody else has disabled ${drain.name}` };
  // A command that has failed may have done a part of its work.
  return { isDrained: hasRun, problem };
};

/** Puts the server back; with `awaitsCheck`, only once it passes HAProxy's own check. Never rejects. */
export const restoreServer = async (
  context: ControlContext,
  drain: Drain,
  awaitsCheck: boolean,
): Promise<ControlResult> => {
  const shell = shellFor(context, drain);
  if (shell === undefined) return { isDrained: true, problem: `no ssh to ${drain.node}` };
  if (drain.kind === 'haproxy') return restoreInHaproxy(context, shell, drain, awaitsCheck);
  const { problem } = await runCommand(shell, drain.undo);
  return { isDrained: problem !== undefined, problem };
};

/**
 * Takes a server out at once, because it has failed after its return. HAProxy's last server stays in service. Never
 * rejects.
 */
export const withdrawServer = async (context: ControlContext, drain: Drain): Promise<ControlResult> => {
  const shell = shellFor(context, drain);
  if (shell === undefined || drain.kind === 'commands') return drainServer(context, drain);
  const before = await readServer(shell, drain);
  if (before === undefined) return { isDrained: false, problem: UNREADABLE };
  if (before.admin === 'disabled' || before.hasOwnDrain) return { isDrained: false };
  if (!before.hasPeer) return { isDrained: false, ...LAST_SERVER };
  const server = await readServer(shell, drain, 'drain');
  return server ? { isDrained: server.hasOwnDrain } : { isDrained: true, problem: UNREADABLE };
};
