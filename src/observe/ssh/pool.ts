/** Manages the ssh connections to all nodes: one ControlMaster each, with a limit on simultaneous connects. */
import { lstatSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import PQueue from 'p-queue';
import type { Clock } from '../../lib/clock.ts';
import { makeProcessDirectory } from '../../lib/process-alive.ts';
import { type Inventory, type NodeName, THIS_HOST } from '../../model/inventory.ts';
import { canLogInAgain, needsOperator } from '../../model/lookup.ts';
import type { SshFailure, SshState } from '../../model/observation.ts';
import { sanitiseLine } from '../../model/text/sanitise.ts';
import { SMALL_CLUSTER_NODES } from '../../model/topology/check-schedule.ts';
import type { SshDestination, SshEndpoint } from './argv.ts';
import { NO_SOCKET } from './classify-failure.ts';
import { isIndirect, isOldClient } from './effective-config.ts';
import { createJumps } from './jump-hosts.ts';
import { createLocalConnection, type LocalConnection } from './local-connection.ts';
import type { Login, LoginDeps, OperatorTerminal } from './login.ts';
import { type LoginResult, testLogin } from './login-test.ts';
import { CLOSING, NO_MASTER } from './master-connection.ts';
import { createSshConnection, type ManagedSshConnection } from './node-connection.ts';
import { promptEachLogin } from './prompt.ts';
import { guardConnections, sweepConnections } from './sweep.ts';
import type { ShellRoute, SshConnection } from './types.ts';
import { waitAtMost } from './wait.ts';

/** Leaves room for the feeds and a shell below sshd's default of 10 sessions. */
const MAX_CHANNELS = 4;

/** With the default `MaxStartups 10:30:100`, a bastion starts to drop connections beyond ten at once. */
const MAX_PARALLEL_CONNECTS = 8;
/**
 * The path of a Unix socket is limited to 104 bytes on some systems, and ssh first binds a temporary name that is 17
 * bytes longer.
 */
const CONTROL_PATH_BYTES = 86;
const DIRECTORY_PREFIX = 'plasmatop';
const PREFLIGHT_MS = 10_000;
/** In a small cluster, `needsPrompt` waits this long for the other logins after the first, ms. */
const OTHER_LOGINS_MS = 1000;
const CLOSE_MS = 900;

export type SshSettings = {
  readonly configFile?: string;
  readonly user?: string;
  /** `Key=value`, passed to ssh with -o. */
  readonly options: readonly string[];
  /** Applies where neither `options` nor ssh_config set ConnectTimeout. */
  readonly connectTimeoutMs: number;
  /** How many commands may run at once over one connection; by default `MAX_CHANNELS`. */
  readonly maxChannels?: number;
};

export type SshPoolNode = Pick<SshDestination, 'target' | 'options'> & { readonly name: NodeName };

export const sshNodesOf = ({ nodes }: Inventory): readonly SshPoolNode[] =>
  nodes.flatMap(({ name, ssh: target, sshOptions: options }) => (target ? [{ name, target, options }] : []));

export type SshPoolOptions = {
  readonly nodes: readonly SshPoolNode[];
  readonly ssh: SshSettings;
  /** Parent of the private directory for the control sockets. */
  readonly runtimeDir: string;
  readonly clock: Clock;
  readonly onState: (node: NodeName, state: SshState) => void;
};

export type Preflight = {
  /** True when ssh can use the terminal to ask for a password or to confirm a host key. */
  readonly interactive: boolean;
  readonly write: (line: string) => void;
  /** The default is all nodes. */
  readonly nodes?: readonly NodeName[];
  /** Total limit for the logins without prompts, ms. If it is absent, slow logins get the time that they need. */
  readonly timeoutMs?: number;
  /** Cancels the running attempts and all remaining prompts. */
  readonly signal?: AbortSignal;
};

export type SshPool = {
  /** Undefined for a node without ssh. */
  readonly connection: (node: NodeName) => SshConnection | undefined;
  readonly shell: (node: NodeName) => ShellRoute;
  readonly states: () => ReadonlyMap<NodeName, SshState>;
  /** True if every login was refused, and none will be retried until the operator asks for it. */
  readonly hasGivenUp: () => boolean;
  /** Connects to the nodes. Then prompts, one node at a time, for passwords and for unknown host keys. */
  readonly preflight: (options: Preflight) => Promise<ReadonlyMap<NodeName, SshState>>;
  /**
   * Tries to log in without prompts, for at most `timeoutMs`, and resolves with true if `preflight` may have to prompt.
   * Of a large cluster, three nodes are tried. After one login has worked, the others get little or no more time,
   * because their node may be lost.
   */
  readonly needsPrompt: (timeoutMs: number, signal: AbortSignal) => Promise<boolean>;
  /**
   * Connects to every node in the background, without prompts. No further login begins within `afterMs`, which like the
   * timeout of a check counts only the time in which this process could run.
   */
  readonly connectAll: (afterMs: number) => void;
  /** Retries the logins that need the operator. ssh prompts on the terminal, only once for a shared jump host. */
  readonly logIn: (operator: OperatorTerminal) => Promise<void>;
  /** Tests a login over a separate connection with the same route, without prompts. See login-test.ts. */
  readonly testLogin: (node: NodeName, signal: AbortSignal) => Promise<LoginResult>;
  /**
   * Changes the set of nodes: known ones keep their connection, removed ones are disconnected, and new ones connect
   * when first used.
   */
  readonly update: (nodes: readonly SshPoolNode[]) => void;
  /** Calls `Login.noteResponse` for the node. */
  readonly noteResponse: (node: NodeName) => void;
  /** Ends every command and connection within a second. Processes that already run on a node continue there. */
  readonly close: () => Promise<void>;
};

const noSocket = (detail: string): SshFailure => ({ ...NO_SOCKET, detail });

/** Creates one connection per node. Nothing connects before the first command or the preflight. */
export const createSshPool = ({ nodes, ssh, runtimeDir, clock, onState }: SshPoolOptions): SshPool => {
  const connectQueue = new PQueue({ concurrency: MAX_PARALLEL_CONNECTS });
  /** Queues a login. After one with `isAlone`, logins run one at a time until the queue is idle. */
  const limit: LoginDeps['limit'] = (start, isHostUp, isAlone) => {
    if (isAlone || connectQueue.pending === 0) connectQueue.concurrency = isAlone ? 1 : MAX_PARALLEL_CONNECTS;
    void connectQueue.add(start, { priority: isHostUp ? 1 : 0 });
  };
  let directory: string | undefined;
  const closing = new AbortController();
  /** Logins wait for this promise, so that the first checks get a head start. */
  let headStart: Promise<unknown> | undefined;
  let stopGuard = (): void => {};

  /** Returns the path of a control socket, and creates the private directory if necessary. */
  const socketPath = (index: number): string => {
    // A cleaner of /tmp may remove the directory, and any account may then create another of that name.
    if (!directory || lstatSync(directory, { throwIfNoEntry: false })?.uid !== process.geteuid?.()) {
      directory = makeProcessDirectory(runtimeDir, DIRECTORY_PREFIX);
      stopGuard();
      stopGuard = guardConnections(directory);
      void sweepConnections(runtimeDir, DIRECTORY_PREFIX);
    }
    return join(directory, String(index));
  };

  let oldClientCheck: Promise<boolean> | undefined;
  /** Counts the logins, so that each has its own socket path: one that is closing may still use its old one. */
  let loginCount = 0;
  /** Returns a function that gives the ssh settings for each attempt of one login, without its jump hosts. */
  const endpointFor = ({
    options = [],
    ...destination
  }: SshDestination): (() => Promise<SshEndpoint | SshFailure>) => {
    const index = loginCount;
    loginCount += 1;
    return async () => {
      try {
        const controlPath = socketPath(index);
        if (Buffer.byteLength(controlPath) > CONTROL_PATH_BYTES)
          return noSocket(`the path of the ssh socket is too long: ${controlPath}`);
        oldClientCheck ??= isOldClient(clock);
        return {
          ...destination,
          options,
          connectTimeoutMs: ssh.connectTimeoutMs,
          controlPath,
          isOldClient: await oldClientCheck,
        };
      } catch (error) {
        return noSocket(sanitiseLine(`no place for the ssh sockets: ${String(error)}`, 200));
      }
    };
  };
  const jumps = createJumps({ endpointFor, clock });

  const remoteConnections = new Map<NodeName, ManagedSshConnection>();
  /** The connections to the host that the console runs on. */
  const localConnections = new Map<NodeName, LocalConnection>();
  const connectionOf = (name: NodeName): LocalConnection | undefined =>
    remoteConnections.get(name) ?? localConnections.get(name);
  /** The ssh target and options of each node, by which `update` detects a changed route. */
  const targets = new Map<NodeName, string>();
  const pendingCloses = new Set<Promise<unknown>>();
  const endpoints = new WeakMap<ManagedSshConnection, LoginDeps['endpoint']>();

  const add = ({ name, target, options = [] }: SshPoolNode): void => {
    targets.set(name, `${target} ${options}`);
    if (target === THIS_HOST) {
      const local = createLocalConnection(name, ssh.maxChannels ?? MAX_CHANNELS, clock);
      localConnections.set(name, local);
      // Deferred, because `createSshPool` has not returned to its caller yet.
      queueMicrotask(() => onState(name, local.state()));
      return;
    }
    const destination = {
      target,
      configFile: ssh.configFile,
      user: ssh.user,
      options: [...options, ...ssh.options],
    };
    const directEndpoint = endpointFor(destination);
    const endpoint: LoginDeps['endpoint'] = async (signal, onWaiting) => {
      await headStart;
      if (closing.signal.aborted) return CLOSING;
      const resolved = await directEndpoint();
      return 'remedy' in resolved ? resolved : jumps.route(connection.login, resolved, signal, onWaiting);
    };
    const connection: ManagedSshConnection = createSshConnection({
      node: name,
      endpoint,
      isIndirect: (signal) => isIndirect(destination, clock, signal),
      maxChannels: ssh.maxChannels ?? MAX_CHANNELS,
      limit,
      isOneAtATime: () => connectQueue.concurrency === 1,
      clock,
      // State changes of a removed node are ignored.
      onState: (state) => {
        if (remoteConnections.get(name) === connection) onState(name, state);
      },
    });
    endpoints.set(connection, endpoint);
    remoteConnections.set(name, connection);
  };
  const remove = (name: NodeName): void => {
    const connection = connectionOf(name);
    remoteConnections.delete(name);
    localConnections.delete(name);
    targets.delete(name);
    if (connection === undefined) return;
    const closed: Promise<unknown> = connection.close().finally(() => pendingCloses.delete(closed));
    pendingCloses.add(closed);
  };
  for (const node of nodes) add(node);

  const logins = (): readonly Login[] => [
    ...[...remoteConnections.values()].map(({ login }) => login),
    ...jumps.logins(),
  ];

  const isOpenJump = (login: Login): boolean =>
    jumps.logins().includes(login) && login.connection() !== undefined;

  /** Runs `work`. If the signal aborts meanwhile, all running attempts to connect are cancelled. */
  const untilAborted = async (signal: AbortSignal | undefined, work: () => Promise<void>): Promise<void> => {
    const interrupt = (): void => {
      for (const login of logins()) login.interrupt();
    };
    if (signal?.aborted) return;
    signal?.addEventListener('abort', interrupt, { once: true });
    await work().finally(() => signal?.removeEventListener('abort', interrupt));
  };

  const promptOperator = (operator: OperatorTerminal, isWanted: typeof needsOperator): Promise<void> =>
    promptEachLogin(
      [...remoteConnections].map(([name, { login }]) => ({ name, login })),
      jumps.jumpsOf,
      operator,
      isWanted,
    );

  const states = (): ReadonlyMap<NodeName, SshState> =>
    new Map(
      [...remoteConnections, ...localConnections].map(([name, connection]) => [name, connection.state()]),
    );

  return {
    connection: connectionOf,
    shell: (node) =>
      connectionOf(node)?.shell() ?? { ok: false, reason: 'it has no ssh name in the configuration' },
    states,
    hasGivenUp: () =>
      remoteConnections.size > 0 &&
      localConnections.size === 0 &&
      logins().every((one) => one.hasGivenUp() || isOpenJump(one)),
    preflight: async ({ interactive, write, timeoutMs, signal, nodes: names }) => {
      await untilAborted(signal, async () => {
        const ready = ({ login }: ManagedSshConnection) =>
          timeoutMs ? waitAtMost(login.ready(), timeoutMs, signal) : login.readyWithin(PREFLIGHT_MS, signal);
        const wanted = [...remoteConnections].filter(([name]) => names?.includes(name) ?? true);
        await Promise.all(wanted.map(([, connection]) => ready(connection)));
        if (interactive) await promptOperator({ onLine: write, signal }, needsOperator);
      });
      return states();
    },
    needsPrompt: async (timeoutMs, signal) => {
      const isSmall = remoteConnections.size <= SMALL_CLUSTER_NODES;
      const sampleIndexes = [0, Math.floor(remoteConnections.size / 2), remoteConnections.size - 1];
      const sampledConnections = [...remoteConnections.values()].filter(
        (_, index) => isSmall || sampleIndexes.includes(index),
      );
      const firstLogin = Promise.withResolvers<void>();
      const allLogins = Promise.all(
        sampledConnections.map(async ({ login }) => {
          const failure = await login.ready();
          if (failure === undefined) firstLogin.resolve();
        }),
      );
      const firstOutcome = await waitAtMost(Promise.race([allLogins, firstLogin.promise]), timeoutMs, signal);
      if (isSmall && firstOutcome.kind === 'value') await waitAtMost(allLogins, OTHER_LOGINS_MS, signal);
      const isUndecided =
        !isSmall && sampledConnections.every(({ login }) => login.connection() === undefined);
      return isUndecided || logins().some((login) => needsOperator(login.state()));
    },
    connectAll: (afterMs) => {
      // The promise never resolves, so this is a pause that ends early when the pool closes.
      if (afterMs > 0) headStart = waitAtMost(new Promise(() => {}), afterMs, closing.signal, clock);
      for (const { login } of remoteConnections.values()) void login.ready();
    },
    logIn: (operator) => untilAborted(operator.signal, () => promptOperator(operator, canLogInAgain)),
    testLogin: async (node, signal) => {
      const connection = remoteConnections.get(node);
      const resolveEndpoint = connection && endpoints.get(connection);
      const endpoint = (await resolveEndpoint?.(signal)) ?? NO_MASTER;
      return 'remedy' in endpoint
        ? { failure: endpoint, isAuthenticated: false, durationMs: 0 }
        : testLogin(endpoint, clock, signal);
    },
    update: (wantedNodes) => {
      for (const [name, target] of [...targets]) {
        if (
          !wantedNodes.some((node) => node.name === name && `${node.target} ${node.options ?? []}` === target)
        )
          remove(name);
      }
      for (const node of wantedNodes) if (!targets.has(node.name)) add(node);
    },
    noteResponse: (node) => remoteConnections.get(node)?.login.noteResponse(),
    close: async () => {
      closing.abort();
      // Does not wait for a client that ignores TERM and is killed a little later.
      await waitAtMost(
        Promise.all([
          ...pendingCloses,
          ...[...remoteConnections.values(), ...localConnections.values(), ...jumps.logins()].map((one) =>
            one.close(),
          ),
        ]),
        CLOSE_MS,
      );
      stopGuard();
      if (directory !== undefined) await rm(directory, { recursive: true, force: true });
    },
  };
};
