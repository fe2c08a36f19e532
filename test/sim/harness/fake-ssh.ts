/** Simulates the ssh connections: commands run in the demo's shell on the simulated world, without a socket. */
import { PassThrough } from 'node:stream';
import { Bridge, isBridge } from '../../../src/demo/bus/bridge.ts';
import type { Runner } from '../../../src/demo/servers/runner.ts';
import type { Output, Shell } from '../../../src/demo/shell/reply.ts';
import { ScriptRun } from '../../../src/demo/shell/session.ts';
import { pause } from '../../../src/lib/pause.ts';
import type { NodeName } from '../../../src/model/inventory.ts';
import type { SshFailure, SshState } from '../../../src/model/observation.ts';
import { remoteCommand } from '../../../src/model/text/shell-quote.ts';
import { CANCELLED, CLOSING } from '../../../src/observe/ssh/master-connection.ts';
import type { SshPool, SshPoolOptions } from '../../../src/observe/ssh/pool.ts';
import type { OpenCommandEnd, RunResult, SshConnection } from '../../../src/observe/ssh/types.ts';

export type SentCommand = { readonly node: NodeName; readonly line: string; readonly input?: string };

/** What the connections of all consoles of one test share. */
export type FakeSsh = {
  readonly runner: Runner;
  /** The account that logs in; `ops` if absent. */
  readonly user?: string;
  /** Every command that has reached a node, oldest first. */
  readonly sent: SentCommand[];
  /** The nodes that ssh cannot reach, and why. Their services go on answering. */
  readonly failures: Map<NodeName, SshFailure>;
  /** Answers in place of the node; undefined leaves it to the node. Without a `code`, the command hangs. */
  intercept?: (command: SentCommand) => Output | undefined;
  /** How long a command takes to reach a node, if that is longer than usual. */
  roundTripMs?: number;
  /** Changes what a node prints on its standard output. */
  rewrite?: (out: string, command: SentCommand) => string;
};

/** A result for `intercept` that has no exit code, so the command never ends. */
export const HANGING_COMMAND: Output = { out: '', err: '' };

type PoolOptions = Pick<SshPoolOptions, 'nodes' | 'clock' | 'onState'>;

const ROUND_TRIP_MS = 10;
/** How often a connection checks that its node is there. */
const ALIVE_MS = 1000;
const UNREACHABLE: SshFailure = {
  kind: 'timeout',
  detail: 'no answer from the node',
  remedy: 'check its power and its network',
};
const REFUSED: SshFailure = { kind: 'refused', detail: 'connection refused', remedy: 'start sshd there' };

const simulatedConnection = (node: NodeName, fakeSsh: FakeSsh, { clock, onState }: PoolOptions) => {
  const { runner, user = 'ops' } = fakeSsh;
  let state: SshState = { state: 'none' };
  let stopChecking: (() => void) | undefined;
  /** How to end each command that is running. */
  const running = new Set<(failure: SshFailure) => void>();

  const shell = (): Shell | undefined => {
    const { power, manager } = runner.world.node(node) ?? {};
    if (power !== 'up' || manager === undefined) return undefined;
    return { world: runner.world, node, manager, user, wallMs: (ms) => runner.wallMs(ms) };
  };
  const connectionFailure = (): SshFailure | undefined => {
    const { power, manager } = runner.world.node(node) ?? {};
    if (power === 'gone') return UNREACHABLE;
    // Rescue mode stops sshd, but not the connections that it has.
    const isRefused = power !== 'up' || (manager?.isRescue && state.state !== 'up');
    return fakeSsh.failures.get(node) ?? (isRefused ? REFUSED : undefined);
  };
  const check = (): void => {
    const failure = connectionFailure();
    if (state.state === (failure ? 'failed' : 'up')) return;
    const sinceMs = clock.now();
    state = failure ? { state: 'failed', sinceMs, failure } : { state: 'up', sinceMs };
    if (failure) for (const fail of [...running]) fail(failure);
    onState(node, state);
  };
  const connect = async (): Promise<SshFailure | undefined> => {
    await Promise.resolve();
    stopChecking ??= clock.every(ALIVE_MS, check);
    if (state.state === 'none') check();
    return state.state === 'failed' ? state.failure : undefined;
  };

  /** Passes on the output of a command, now and after each change of the world. Returns the function that ends this. */
  const follow = (command: SentCommand, onOutput: (output: Output) => void): (() => void) => {
    fakeSsh.sent.push(command);
    runner.sync();
    const intercepted = fakeSsh.intercept?.(command);
    if (intercepted !== undefined) {
      onOutput(intercepted);
      return () => {};
    }
    const script = new ScriptRun(command.line, shell);
    const poll = (): void => {
      const output = script.poll();
      if (output.code !== undefined) stop();
      onOutput({ ...output, out: fakeSsh.rewrite?.(output.out, command) ?? output.out });
    };
    const stop = runner.subscribe(poll);
    poll();
    runner.sync();
    return stop;
  };

  const runLine: SshConnection['runLine'] = async (
    line,
    { timeoutMs, input, signal = new AbortController().signal },
  ) => {
    const startedMs = clock.monotonic();
    const failed = (failure: SshFailure, sent: boolean): RunResult => ({
      ok: false,
      failure,
      sent,
      durationMs: clock.monotonic() - startedMs,
    });
    await connect();
    await pause(fakeSsh.roundTripMs ?? ROUND_TRIP_MS, signal);
    if (signal.aborted) return failed(CANCELLED, false);
    if (state.state === 'failed') return failed(state.failure, false);
    const { promise, resolve } = Promise.withResolvers<RunResult>();
    const fail = (failure: SshFailure): void => resolve(failed(failure, true));
    const cancel = (): void => fail(CANCELLED);
    const endDeadline = clock.afterActiveMs(timeoutMs, () => fail(UNREACHABLE));
    running.add(fail);
    signal.addEventListener('abort', cancel);
    let stdout = '';
    let stderr = '';
    const stop = follow({ node, line, input }, ({ out, err, code: exitCode }) => {
      stdout += out;
      stderr += err;
      const durationMs = clock.monotonic() - startedMs;
      if (exitCode !== undefined)
        resolve({ ok: true, exitCode, stdout, stderr: stderr.trim(), truncated: false, durationMs });
    });
    return promise.finally(() => {
      stop();
      endDeadline();
      running.delete(fail);
      signal.removeEventListener('abort', cancel);
    });
  };

  const open: SshConnection['open'] = async (argv) => {
    if (state.state !== 'up') return { ok: false, failure: UNREACHABLE };
    const line = remoteCommand(argv);
    const stdin = new PassThrough();
    const stdout = new PassThrough();
    const stderr = new PassThrough();
    const { promise, resolve } = Promise.withResolvers<OpenCommandEnd>();
    const fail = (failure: SshFailure): void => resolve({ kind: 'failed', failure });
    let errors = '';
    const exit = (exitCode: number): void => resolve({ kind: 'exited', exitCode, stderr: errors.trim() });
    const bridgeToBus = (): (() => void) => {
      fakeSsh.sent.push({ node, line });
      const write = (bytes: Uint8Array) => void (stdout.writable && stdout.write(bytes));
      const bridge = new Bridge({ shell, write, end: exit });
      // No node answers before the write has returned.
      stdin.on('data', (bytes: Buffer) => queueMicrotask(() => bridge.feed(bytes)));
      return runner.subscribe(() => bridge.check());
    };
    running.add(fail);
    const stop = isBridge(line)
      ? bridgeToBus()
      : follow({ node, line }, ({ out, err, code }) => {
          errors += err;
          stdout.write(out);
          stderr.write(err);
          if (code !== undefined) exit(code);
        });
    const ended = promise.finally(() => {
      stop();
      running.delete(fail);
      stdout.end();
      stderr.end();
    });
    return { ok: true, command: { stdin, stdout, stderr, ended, close: () => fail(CANCELLED) } };
  };

  const connection: SshConnection = {
    node,
    state: () => state,
    isIndirect: async () => false,
    run: (command, options) => runLine(remoteCommand(command), options),
    runLine,
    spareChannels: () => 3,
    open,
    forward: async () => ({ ok: false, failure: REFUSED }),
  };
  const close = (): void => {
    stopChecking?.();
    stopChecking = () => {};
    state = { state: 'failed', sinceMs: clock.now(), failure: CLOSING };
    for (const fail of [...running]) fail(CLOSING);
  };
  return { ...connection, connect, close };
};

export const simulatedSshPool = (fakeSsh: FakeSsh, options: PoolOptions): SshPool => {
  const connections = new Map<NodeName, ReturnType<typeof simulatedConnection>>();
  const update: SshPool['update'] = (nodes) => {
    for (const [name, connection] of connections) {
      if (nodes.some((node) => node.name === name)) continue;
      connection.close();
      connections.delete(name);
    }
    for (const { name } of nodes)
      if (!connections.has(name)) connections.set(name, simulatedConnection(name, fakeSsh, options));
  };
  const states = () => new Map([...connections].map(([name, connection]) => [name, connection.state()]));
  update(options.nodes);
  return {
    connection: (node) => connections.get(node),
    shell: () => ({
      ok: true,
      argv: ['true'],
      argvFor: (command) => ['true', ...command],
      lost: async () => undefined,
    }),
    states,
    hasGivenUp: () => false,
    needsPrompt: async () => {
      await Promise.all([...connections.values()].map((connection) => connection.connect()));
      return false;
    },
    connectAll: () => {},
    preflight: async () => {
      await Promise.all([...connections.values()].map((connection) => connection.connect()));
      return states();
    },
    logIn: async () => {},
    testLogin: async (node) => {
      const failure = await connections.get(node)?.connect();
      return { failure, isAuthenticated: failure === undefined, durationMs: 0 };
    },
    update,
    noteResponse: () => {},
    close: async () => update([]),
  };
};
