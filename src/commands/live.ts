/** Connects a command without a screen to the nodes, and waits for their data. */

import { tmpdir } from 'node:os';
import { settle, waiting } from '../act/outcome/settle.ts';
import type { App, AppOptions } from '../app/app.ts';
import type { Config } from '../config/types.ts';
import type { Cluster } from '../model/cluster.ts';
import type { NodeName } from '../model/inventory.ts';
import { sshFailureOf } from '../model/lookup.ts';
import type { SshFailureKind } from '../model/observation.ts';
import { hasEnoughResults } from '../model/topology/check-schedule.ts';
import { createSshPool, type SshPool, sshNodesOf } from '../observe/ssh/pool.ts';
import type { AppState } from '../state/state.ts';
import type { AppStore } from '../state/store.ts';
import type { CommandContext } from './command.ts';

/** Opens the ssh connections to the nodes that have ssh, or to `only` these. The caller closes them. */
export const connect = (
  { ssh, inventory }: Config,
  { clock, network }: Pick<CommandContext, 'clock' | 'network'>,
  only?: readonly NodeName[],
  onState: Parameters<typeof createSshPool>[0]['onState'] = () => {},
): SshPool => {
  const nodes = sshNodesOf(inventory).filter(({ name }) => only === undefined || only.includes(name));
  return (network?.createSshPool ?? createSshPool)({ nodes, ssh, runtimeDir: tmpdir(), clock, onState });
};

/** The connections to all nodes; undefined when ssh is off in the configuration. */
export const openConnections = (
  config: Config,
  context: Pick<CommandContext, 'clock' | 'network'>,
): SshPool | undefined => (config.ssh.enabled ? connect(config, context) : undefined);

/** Lets an app take over the connections that discovery has used, so that a command logs in only once. */
export const createSharedLogins = (context: Pick<CommandContext, 'clock' | 'network'>) => {
  let connections: SshPool | undefined;
  let listener: Parameters<typeof connect>[3];
  return {
    open: (config: Config): SshPool | undefined => {
      if (config.ssh.enabled)
        connections ??= connect(config, context, undefined, (...change) => listener?.(...change));
      return connections;
    },
    /** Passes on the connections, if any are open. Their new owner closes them. */
    handOver: ((onState) => {
      const pool = connections;
      connections = undefined;
      listener = onState;
      queueMicrotask(() => {
        for (const [node, state] of pool?.states() ?? []) onState(node, state);
      });
      return pool;
    }) satisfies AppOptions['takeConnections'],
    close: async (): Promise<void> => connections?.close(),
  };
};

export type SharedLogins = ReturnType<typeof createSharedLogins>;

/** Tests set this variable so that load from other tests on the same machine does not slow down the polling. */
export const ignoresConsoleLoad = (env: CommandContext['env']): boolean =>
  env.PLASMATOP_TEST_NO_STRETCH === '1';

/**
 * Creates an app, passes it to `work`, which must start it, and stops it afterwards. Its connections use ssh's batch
 * mode, because there may be no operator to answer prompts.
 */
export const withApp = async <Result>(
  options: Pick<AppOptions, 'config' | 'promptPassword' | 'takeConnections' | 'onObserved' | 'onMoment'>,
  { clock, random, network, env, unreadable }: CommandContext,
  work: (app: App) => Promise<Result>,
): Promise<Result> => {
  const { createApp } = await import('../app/app.ts');
  const runtime = { clock, random, network, unreadable, ignoresConsoleLoad: ignoresConsoleLoad(env) };
  const app = createApp({ ...options, ...runtime, source: 'live', runtimeDir: tmpdir() });
  const stopPrinting = unreadable.printAtOnce();
  try {
    return await work(app);
  } finally {
    stopPrinting();
    await app.stop();
  }
};

/** The time for one batch of `LOGIN_BATCH_SIZE` nodes to log in and send their first data. */
const FIRST_DATA_MS = 15_000;
const LOGIN_BATCH_SIZE = 8;
const FIRST_DATA_MAX_MS = 60_000;

/** Returns how long this number of nodes may take to log in and answer. */
export const loginMs = (nodes: number): number => FIRST_DATA_MS * Math.ceil(nodes / LOGIN_BATCH_SIZE);

export const firstDataMs = ({ inventory }: Config): number =>
  Math.min(FIRST_DATA_MAX_MS, loginMs(inventory.nodes.length));

/**
 * Waits until `isSatisfied` accepts the state, the time is up, or a signal comes. Time in which this process could not
 * run does not count.
 */
export const untilState = async (
  store: AppStore,
  isSatisfied: (state: AppState) => boolean,
  timeoutMs: number,
  { clock, stopped }: Pick<CommandContext, 'clock' | 'stopped'>,
): Promise<'met' | 'timeout' | 'stopped'> => {
  const deadline = new AbortController();
  const cancelDeadline = clock.afterActiveMs(timeoutMs, () => deadline.abort());
  const source = { subscribe: store.subscribe, clock, signal: AbortSignal.any([stopped, deadline.signal]) };
  let seenState: AppState | undefined;
  const result = await settle(source, () => {
    const isNew = seenState !== store.getState();
    seenState = store.getState();
    return (isNew && isSatisfied(seenState)) || waiting();
  });
  cancelDeadline();
  if (result === true) return 'met';
  return stopped.aborted ? 'stopped' : 'timeout';
};

/** The ssh failures that may be temporary: a busy node or host answers late, and the next attempt may succeed. */
const TEMPORARY_FAILURES: readonly SshFailureKind[] = ['timeout', 'closed', 'busy'];

/**
 * True when every check has enough results for a verdict and, with `usesSsh`, every node has sent a systemd snapshot or
 * failed to connect. The nodes in `requiredNodes` must also be connected, unless their failure is permanent.
 */
export const isFirstPollComplete = (
  { inventory, facts, options }: Cluster,
  usesSsh: boolean,
  requiredNodes: readonly NodeName[] = [],
): boolean => {
  const hasResponded = (name: NodeName): boolean => {
    const connection = facts.connections.get(name);
    const failure = sshFailureOf(connection);
    if (!requiredNodes.includes(name)) return facts.units.has(name) || failure !== undefined;
    return failure
      ? !TEMPORARY_FAILURES.includes(failure.kind)
      : facts.units.has(name) && connection?.state === 'up';
  };
  return (
    [...facts.checks.values()].every((check) => hasEnoughResults(check, options)) &&
    inventory.nodes.every(({ name, ssh }) => !usesSsh || ssh === undefined || hasResponded(name))
  );
};
