/**
 * Lets a single command skip discovery if the nodes have not changed since the last one. The result is saved with a
 * fingerprint of each node, which changes with a boot, a daemon-reload, each start, stop or failure of a service,
 * each listening TCP port, each new user unit and each edit of a web server's sites.
 */

import { hash } from 'node:crypto';
import { deserialize, serialize } from 'node:v8';
import type { Environment } from '../config/paths.ts';
import { readServiceHistory } from '../config/service-history.ts';
import { allSoftware, knownSoftware } from '../config/topology/known-software.ts';
import type { Config } from '../config/types.ts';
import type { Clock } from '../lib/clock.ts';
import { tryRead } from '../lib/try-read.ts';
import { pick } from '../model/collections.ts';
import { DOCKER_UNITS } from '../model/containers.ts';
import { type InstanceId, instanceId, type NodeName } from '../model/inventory.ts';
import { isUserUnit } from '../model/topology/service-units.ts';
import { type NodeShell, shellOn } from '../observe/collect/shell.ts';
import { type KnownConfigurations, knownConfigurations } from '../observe/servers/read-configuration.ts';
import { readListeners } from '../observe/sockets/tables.ts';
import type { SshPool } from '../observe/ssh/pool.ts';
import { waitWhileAnswersCome } from '../observe/ssh/wait.ts';
import { withContainers } from './containers.ts';
import type { DiscoveryResult } from './discovery-result.ts';
import type { FoundUnit } from './found-unit.ts';
import { placeholderUnit } from './node-queries.ts';
import { withConfigurations } from './server-configuration.ts';
import { isSettled } from './settling.ts';
import { openDiscoveryStore } from './store.ts';
import type { DiscoveredTopology } from './to-topology.ts';

declare const PLASMATOP_VERSION: string | undefined;

/**
 * How old a result may be, ms. The fingerprint misses new connections between services, and members that change their
 * group. These do not matter for the verdict "healthy", but the explanation of a fault and the guard rely on them.
 */
const MAX_AGE_MS = { 'health-only': 24 * 3_600_000, any: 300_000 };
/** A node that answers this much later than the one before it may be lost, and must not delay discovery, ms. */
const OTHER_NODES_MS = 1500;
/** Raise this if `Saved` changes, because all builds between two releases have the same version. */
const FORMAT = 3;
/** The timeout of a command, including the login. A node that is slower goes through discovery. */
const TIMEOUT_MS = 5000;

/** systemd keeps a link with the id of the present run for each unit that runs. Listing them costs PID 1 nothing. */
const RUNNING_UNITS_FOLDER = '/run/systemd/units';
const USER_UNIT_FOLDERS = [
  '.config/systemd/user',
  '.config/containers/systemd',
  '/etc/containers/systemd/users',
];

export const FINGERPRINT_PARTS = {
  // systemd has this time of its last daemon-reload from version 250 on.
  manager: [['systemctl', 'show', '-p', 'UnitsLoadTimestampMonotonic,NFailedUnits']],
  files: [['find', '-H', RUNNING_UNITS_FOLDER, ...USER_UNIT_FOLDERS, '-printf', String.raw`%p %l\n`]],
};
/** Each login starts `user@` and `user-runtime-dir@`. */
const RUNNING_SERVICE = /\/invocation:(?!user(?:-runtime-dir)?@)\S{1,256}\.service /u;

type SavedNode = {
  readonly name: NodeName;
  readonly state: string;
  /** The units that discovery looks into, and a digest of what it has found there. */
  readonly servers: readonly Pick<FoundUnit, 'unit' | 'program' | 'load' | 'active' | 'readyUs'>[];
  readonly contents: string;
  readonly configurations: KnownConfigurations;
};

type Saved = DiscoveredTopology & {
  readonly savedMs: number;
  readonly fingerprints: readonly SavedNode[];
  /** The result of `expectedInstances` at that time. */
  readonly expected: ReadonlySet<InstanceId>;
};

type Context = Environment & { readonly clock: Clock };
type Nodes = { readonly connections: SshPool | undefined; readonly signal: AbortSignal };

const toJson = (value: unknown): string =>
  JSON.stringify(value, (_, inner) => (inner instanceof Map || inner instanceof Set ? [...inner] : inner));

const digestOf = (value: unknown): string => hash('sha256', toJson(value));

/** A digest of the saved data, and of everything on this host that discovery depends on. */
const sealOf = (data: string, config: Config): string =>
  digestOf([
    data,
    FORMAT,
    config.inventory.nodes.map((node) => pick(node, 'name', 'address', 'ssh', 'sshOptions', 'via')),
    pick(config, 'ignoredUnits', 'tls', 'credentials', 'ssh'),
    allSoftware(),
    typeof PLASMATOP_VERSION === 'string' && PLASMATOP_VERSION,
  ]);

/** The instances that discovery keeps even if it does not find them, until a poll has seen that they were retired. */
const expectedInstances = (config: Config): ReadonlySet<InstanceId> =>
  new Set(
    readServiceHistory(config).flatMap(({ name, lastRuns = [] }) =>
      lastRuns.map(({ node }) => instanceId(name, node)),
    ),
  );

const writeSaved = (config: Config, environment: Environment, saved: Saved): void => {
  const data = serialize(saved).toString('base64');
  const store = openDiscoveryStore(environment, config.inventory.id);
  store.save({ ...store.value, lastResult: { seal: sealOf(data, config), data } });
};

/** A matching seal shows that this version has written the data, which therefore needs no validation. */
const readSaved = (config: Config, environment: Environment): Saved | undefined => {
  const { seal, data } = openDiscoveryStore(environment, config.inventory.id).value?.lastResult ?? {};
  if (data === undefined || seal !== sealOf(data, config)) return undefined;
  const saved = tryRead((): Saved => deserialize(Buffer.from(data, 'base64')));
  return saved.ok ? saved.value : undefined;
};

const shellOf = ({ connections, signal }: Nodes, node: NodeName): NodeShell | undefined => {
  const connection = connections?.connection(node);
  return connection && shellOn(connection, { signal, timeoutMs: TIMEOUT_MS, isShared: true });
};

/** A digest of a node's units and ports. Undefined if the node does not answer, or if it could miss a change. */
const readState = async (shell: NodeShell | undefined): Promise<string | undefined> => {
  if (shell === undefined) return undefined;
  const [{ status, parts }, listeners] = await Promise.all([
    shell.parts(FINGERPRINT_PARTS),
    readListeners(shell),
  ]);
  const services = parts.files.filter((line) => RUNNING_SERVICE.test(line));
  const hasReloadTime = parts.manager.some((line) => line.startsWith('UnitsLoadTimestampMonotonic='));
  if (status !== 'complete' || !hasReloadTime || services.length === 0 || listeners === undefined)
    return undefined;
  const userFiles = parts.files.filter((line) => !line.startsWith(RUNNING_UNITS_FOLDER));
  const ports = listeners.tcp.map(({ address, port }) => `${address} ${port}`);
  return digestOf([...parts.manager, ...services, ...userFiles, ...ports].toSorted());
};

/** Whether discovery reads more of the unit than systemd knows: its sites, or its containers. */
const hasContents = ({ unit, program }: FoundUnit): boolean =>
  DOCKER_UNITS.includes(unit) || knownSoftware(unit, program)?.configuration !== undefined;

const contentsOf = (servers: readonly FoundUnit[]): string =>
  digestOf(servers.map((server) => pick(server, 'configuration', 'isUsableDocker')));

const isNodeUnchanged = async (nodes: Nodes, saved: SavedNode): Promise<boolean> => {
  const shell = shellOf(nodes, saved.name);
  if (shell === undefined) return false;
  for (const [key, reading] of saved.configurations) knownConfigurations(shell).set(key, reading);
  const servers = saved.servers.flatMap((server) => {
    const placeholder = placeholderUnit(server.unit, '');
    return placeholder ? { ...placeholder, ...server } : [];
  });
  const [state, currentServers] = await Promise.all([
    readState(shell),
    withContainers(shell, servers).then((units) => withConfigurations(shell, units)),
  ]);
  return state === saved.state && contentsOf(currentServers) === saved.contents;
};

const areNodesUnchanged = async (
  nodes: Nodes,
  saved: readonly SavedNode[],
  clock: Clock,
): Promise<boolean> => {
  const results = saved.map((node) => isNodeUnchanged(nodes, node).catch(() => false));
  if (!(await Promise.race(results))) return false;
  const change = new AbortController();
  for (const result of results) void result.then((isUnchanged) => isUnchanged || change.abort());
  const signal = AbortSignal.any([nodes.signal, change.signal]);
  return (await waitWhileAnswersCome(results, OTHER_NODES_MS, signal, clock)) && !signal.aborted;
};

export type RecalledDiscovery = {
  readonly discovered: DiscoveredTopology;
  /** The result is recent enough to explain a fault. */
  readonly isRecent: boolean;
  /** Resolves with whether the nodes are unchanged. The result is valid only then. Never rejects. */
  readonly isValid: Promise<boolean>;
};

/**
 * Returns the result of the last discovery, and begins to compare the nodes with it. Undefined if it is missing, invalid
 * or too old for its `use`, if the settings have changed since, or if a service was retired.
 */
export const recallDiscovery = (
  config: Config,
  context: Context,
  nodes: Nodes,
  use: keyof typeof MAX_AGE_MS,
): RecalledDiscovery | undefined => {
  const saved = readSaved(config, context);
  const ageMs = context.clock.now() - (saved?.savedMs ?? 0);
  if (saved === undefined || ageMs < 0 || ageMs > MAX_AGE_MS[use]) return undefined;
  if (!saved.expected.isSubsetOf(expectedInstances(config))) return undefined;
  return {
    discovered: pick(saved, 'topology', 'nodes'),
    isRecent: ageMs <= MAX_AGE_MS.any,
    isValid: areNodesUnchanged(nodes, saved.fingerprints, context.clock),
  };
};

/** Begins to take the fingerprints, which must not be newer than what discovery reads. */
export const prepareToSave = (config: Config, context: Context, nodes: Nodes) => {
  const states = new Map(
    config.inventory.nodes.map(({ name }) => [name, readState(shellOf(nodes, name)).catch(() => undefined)]),
  );
  /** Undefined if the cluster has a fault, or has containers or user units, which change without a trace in systemd. */
  const fingerprintsOf = async (result: DiscoveryResult): Promise<readonly SavedNode[] | undefined> => {
    const mayChangeUnseen = result.nodes.some(
      ({ units, hidesSockets }) =>
        hidesSockets || units.some(({ unit, isUsableDocker }) => isUsableDocker || isUserUnit(unit)),
    );
    if (!isSettled(result) || mayChangeUnseen || result.nodes.length < states.size) return undefined;
    const fingerprints: SavedNode[] = [];
    for (const { node: name, units } of result.nodes) {
      const state = await states.get(name);
      const shell = shellOf(nodes, name);
      if (state === undefined || shell === undefined) return undefined;
      const servers = units.filter(hasContents);
      const names = servers.map((server) => pick(server, 'unit', 'program', 'load', 'active', 'readyUs'));
      const configurations = knownConfigurations(shell);
      fingerprints.push({ name, state, servers: names, contents: contentsOf(servers), configurations });
    }
    return fingerprints;
  };
  return {
    canSave: async (result: DiscoveryResult) => (await fingerprintsOf(result)) !== undefined,
    save: async (result: DiscoveryResult, discovered: DiscoveredTopology): Promise<void> => {
      const expected = expectedInstances(config);
      const fingerprints = await fingerprintsOf(result);
      if (fingerprints !== undefined)
        writeSaved(config, context, { ...discovered, savedMs: context.clock.now(), fingerprints, expected });
    },
  };
};
