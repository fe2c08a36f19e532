/** Combines the parsed plasmatop.yaml, the flags, the topology and the defaults into the final `Config`. */

import { dirname, join } from 'node:path';
import { isUtf8 } from '../model/appearance.ts';
import type { Problem } from '../model/config-problem.ts';
import { DEFAULT_CLUSTER_NAME, type Inventory } from '../model/inventory.ts';
import type { Topology } from '../model/topology.ts';
import { applyServiceSettings, readPoll, readUserChecks } from './check-schedule.ts';
import { readCredentials, readPemFiles, readPrometheus } from './credentials.ts';
import { withIdentity } from './identity.ts';
import type { NodeFlagSelection } from './inventory.ts';
import { buildInventory, mergeNodeEntries, selectInventoryNodes, sharedUnitConflicts } from './inventory.ts';
import { readCommands, readKeys } from './keys.ts';
import type { ChosenTopology, ConfigSource, LoadOptions, ParsedConfigFile } from './load-inputs.ts';
import {
  BUILTIN_TOPOLOGY_NAME,
  DISCOVERED_TOPOLOGY_NAME,
  leavesServicesToDiscovery,
  pathResolver,
} from './load-inputs.ts';
import { statePath } from './paths.ts';
import { SSH_CONFIG_MAX_KIB } from './read-text.ts';
import type { SafeFileReader } from './safe-file.ts';
import { createSafeFileReader, ONLY_SELF_AND_ROOT } from './safe-file.ts';
import { type ConfigFile, configSchema, DEFAULT_RECORD_HOURS, type NodeEntry } from './schema.ts';
import { type LoadFailure, loadFailure, type Report } from './topology/parse-yaml.ts';
import { programDigest, type Trust, trustNeeded } from './trust.ts';
import type { Config } from './types.ts';

/** `trust` lists the settings that need the operator's trust if the file was only found in the current folder. */
export type AssembledConfig =
  { readonly ok: true; readonly config: Config; readonly trust: Trust } | LoadFailure;

const DEFAULT_CONNECT_MS = 5000;

/** The inputs that all steps of `assembleConfig` share. A step reports its problems and continues. */
type Context = {
  readonly options: LoadOptions;
  /** The content of the configuration file, or the defaults if there is none. */
  readonly settings: ConfigFile;
  /** The nodes that the command line selects. */
  readonly selection: NodeFlagSelection;
  readonly problems: Problem[];
  readonly report: Report;
  readonly resolvePath: (path: string) => string;
  /** Reads the files that the configuration refers to. */
  readonly files: SafeFileReader;
};

const createContext = (
  options: LoadOptions,
  selection: NodeFlagSelection,
  parsed: ParsedConfigFile | undefined,
  source: ConfigSource | undefined,
): Context => {
  const settings = parsed?.value ?? configSchema.parse({});
  const problems: Problem[] = [];
  const report: Report = (path, message, remedy) =>
    problems.push(parsed?.problemAt(path, message, remedy) ?? { path: '', message, remedy });
  const resolvePath = pathResolver(source === undefined ? options.cwd : dirname(source.path), options.home);
  const files = createSafeFileReader(resolvePath, source?.owners ?? ONLY_SELF_AND_ROOT, report);
  return { options, settings, selection, problems, report, resolvePath, files };
};

const isDiscoveryForced = ({ options, settings }: Context): boolean =>
  (options.topologyFile ?? settings.topology) === DISCOVERED_TOPOLOGY_NAME;

/** Returns true if nodes are listed, but nothing describes their services. */
const isDiscoveryNeeded = ({ options, settings, selection }: Context): boolean => {
  if (leavesServicesToDiscovery(options, settings)) return true;
  const hasTopology =
    (options.topologyFile ?? settings.topology ?? DISCOVERED_TOPOLOGY_NAME) !== DISCOVERED_TOPOLOGY_NAME;
  return selection.selectors !== undefined && settings.nodes === undefined && !hasTopology;
};

const mayFindMoreServices = (context: Context): boolean =>
  isDiscoveryNeeded(context) || isDiscoveryForced(context);

/** In fleet mode, only Prometheus knows the nodes. */
const isFleetMode = ({ settings, selection }: Context): boolean =>
  settings.prometheus !== undefined && settings.nodes === undefined && selection.selectors === undefined;

const withDiscoveredServices = (
  entries: readonly NodeEntry[],
  discoveredNodes?: readonly NodeEntry[],
): readonly NodeEntry[] =>
  entries.map((entry) => {
    if (discoveredNodes === undefined) return entry;
    // A node that was just added has not been discovered yet, so it has no services.
    const { services = [], ports } = discoveredNodes.find(({ name }) => name === entry.name) ?? {};
    return { ...entry, services, ...(ports && { ports }) };
  });

/** `full` has the nodes of the file, followed by the others. `selected` has only the nodes that are watched. */
type Inventories = { readonly full: Inventory; readonly selected: Inventory };

const buildInventories = (
  { options, settings, selection, problems, report }: Context,
  topology: Topology,
): Inventories => {
  const nodeDefaults = { topology, serverName: settings.tls.serverName, via: settings.via };
  const discoveredNodes = options.discovered?.nodes;
  const entries = mergeNodeEntries(
    settings.nodes ? withDiscoveredServices(settings.nodes, discoveredNodes) : (discoveredNodes ?? []),
    withDiscoveredServices(selection.entries, discoveredNodes),
  );
  const full = buildInventory({
    ...nodeDefaults,
    cluster: settings.cluster ?? topology.name,
    entries,
    report,
  });
  if (selection.selectors === undefined) return { full, selected: full };
  const result = selectInventoryNodes({ ...nodeDefaults, inventory: full, selectors: selection.selectors });
  if (!result.ok) problems.push(...result.problems);
  return { full, selected: result.ok ? result.inventory : full };
};

/** Reports missing nodes, and nodes that do not fit the chosen topology. */
const validateNodeSettings = (context: Context, topology: Topology): void => {
  const { options, settings, selection, report } = context;
  if ((settings.nodes ?? selection.selectors ?? settings.prometheus) === undefined && !options.isTrusting)
    report(
      ['nodes'],
      '"nodes" is missing',
      'add "nodes:" with one "- name:" per node, or name them with --nodes a,b,c',
    );
  for (const conflict of isFleetMode(context) ? sharedUnitConflicts(topology) : [])
    report(
      ['prometheus'],
      `${conflict}, and Prometheus cannot tell which one a node runs`,
      'describe them as one service, or list the nodes under "nodes:"',
    );
  if (
    isDiscoveryForced(context) &&
    settings.nodes !== undefined &&
    !leavesServicesToDiscovery(options, settings)
  )
    report(
      ['topology'],
      `with "${DISCOVERED_TOPOLOGY_NAME}", no node may name its services or ports`,
      'remove them, or name a topology file',
    );
};

const validateSshForDiscovery = ({ report }: Context, { nodes }: Inventory): void => {
  if (nodes.length > 0 && nodes.every((node) => node.ssh === undefined))
    report(
      ['topology'],
      'no topology is configured, and the services cannot be discovered without ssh',
      `write "topology: ${BUILTIN_TOPOLOGY_NAME}", or the path of a topology file`,
    );
};

/** Has the same effect as `ssh: false` at each node. */
const withoutSsh = ({ nodes, ...inventory }: Inventory): Inventory => ({
  ...inventory,
  nodes: nodes.map(({ ssh, ...node }) => node),
});

const sshSettings = ({ settings, resolvePath }: Context): Config['ssh'] => {
  const { config, ...ssh } = settings.ssh;
  return {
    ...ssh,
    ...(config !== undefined && { configFile: resolvePath(config) }),
    connectTimeoutMs: DEFAULT_CONNECT_MS,
  };
};

/** Gives the watched nodes and their cluster stable ids. An unnamed cluster of one node is named after that node. */
const identifyCluster = (
  context: Context,
  { full, selected }: Inventories,
  topologyFile: string | undefined,
) => {
  const { options, settings } = context;
  const soleNode = selected.nodes.length === 1 ? selected.nodes[0] : undefined;
  const takesNodeName =
    soleNode !== undefined && !isFleetMode(context) && full.cluster === DEFAULT_CLUSTER_NAME;
  const inventory = takesNodeName ? { ...selected, cluster: soleNode.name } : selected;
  const isNamed =
    settings.cluster !== undefined || (topologyFile !== undefined && full.cluster !== DEFAULT_CLUSTER_NAME);
  const nodesInFile = full.nodes.slice(0, settings.nodes?.length ?? 0);
  return withIdentity(
    isNamed ? { ...inventory, isNamed } : inventory,
    nodesInFile,
    sshSettings(context),
    options,
  );
};

const readSshConfig = ({ settings: { ssh }, resolvePath, files }: Context): string | undefined => {
  // /dev/null is a common way to make ssh ignore every configuration.
  if (ssh.config === undefined || resolvePath(ssh.config) === '/dev/null') return undefined;
  return files.read(ssh.config, ['ssh', 'config'], {
    maxKib: SSH_CONFIG_MAX_KIB,
    remedy: 'name a readable ssh_config',
  });
};

/** The absolute path of the notification program; undefined for a name without a slash, which is looked for in PATH. */
const resolveNotifyProgram = ({ settings, files }: Context): string | undefined => {
  const [program] = settings.notify.command;
  return program?.includes('/') ? files.program(program, ['notify', 'command']) : undefined;
};

const customCommandsOf = (context: Context, { services }: Topology) => {
  const serviceNames = mayFindMoreServices(context) ? undefined : services.map(({ name }) => name);
  return readCommands(context.settings.commands ?? [], serviceNames, context.report);
};

/** Adds the checks of the `users` block as entry points, except those that would run on an unwatched node. */
const withUserChecks = (
  { settings, report }: Context,
  topology: Topology,
  { full, selected }: Inventories,
): Topology => {
  const nodeNames = [...full.nodes, ...selected.nodes].map(({ name }) => name);
  const entryPoints = [
    ...readUserChecks(settings, nodeNames, report),
    ...(topology.entryPoints ?? []),
  ].filter(({ from }) => from === undefined || selected.nodes.some(({ name }) => name === from));
  return entryPoints.length > 0 ? { ...topology, entryPoints } : topology;
};

const uiSettings = (
  { options, settings, report }: Context,
  commands: NonNullable<Config['commands']>,
  note: Report,
): Config['ui'] => ({
  // The fonts of the Linux console lack most of the symbols.
  ascii: options.ascii ?? (!isUtf8(options.env) || options.env.TERM === 'linux'),
  color: options.color ?? true,
  theme: settings.theme,
  mouse: settings.mouse,
  screenReader: options.screenReader ?? false,
  keys: readKeys(settings, commands, report, note),
  ...(settings.banner !== undefined && { banner: settings.banner }),
});

const recordSettings = (
  { options, settings }: Context,
  clusterId: string,
  nodeIds: readonly string[],
): Config['record'] => ({
  enabled: settings.recordHours > 0,
  hours: settings.recordHours || DEFAULT_RECORD_HOURS,
  directory: join(statePath(options, 'recordings'), clusterId),
  nodeIds,
  historyFile: join(statePath(options, 'clusters'), `${clusterId}.history`),
});

const auditSettings = ({ options, settings: { audit }, resolvePath }: Context): Config['audit'] => ({
  ...audit,
  file: audit.file === undefined ? statePath(options, 'audit.jsonl') : resolvePath(audit.file),
});

const notifySettings = (
  { settings: { notify } }: Context,
  program: string | undefined,
): Config['notify'] => ({
  ...notify,
  command: program === undefined ? notify.command : notify.command.with(0, program),
});

/**
 * Returns the topology if its checks need the operator's trust. They need none if a flag names the topology, or if it
 * was discovered and so has only checks of known software.
 */
const untrustedTopology = ({ topologyFile }: LoadOptions, topology: Topology): Topology | undefined =>
  topologyFile === undefined && !topology.isDiscovered ? topology : undefined;

/** Returns the configuration, or all of its problems. `parsed` and `source` are undefined if there is no file. */
export const assembleConfig = (
  options: LoadOptions,
  selection: NodeFlagSelection,
  { topology: baseTopology, path: topologyFile }: ChosenTopology,
  parsed: ParsedConfigFile | undefined,
  source: ConfigSource | undefined,
): AssembledConfig => {
  const context = createContext(options, selection, parsed, source);
  const { settings, problems, report, files } = context;

  const poll = readPoll(settings.poll ?? {}, report);
  const notes = [...(selection.notes ?? [])];
  const note: Report = (...problem) => {
    if (parsed !== undefined) notes.push(parsed.problemAt(...problem));
  };
  // With discovery, an unknown service is not an error, because it may be found later.
  const noteUnknownService: Report = (...problem) => {
    if (options.discovered !== undefined) note(...problem);
  };
  const reportUnknownService = mayFindMoreServices(context) ? noteUnknownService : report;
  const topology = applyServiceSettings(baseTopology, settings, poll, report, reportUnknownService);

  const inventories = buildInventories(context, topology);
  validateNodeSettings(context, topology);
  const identity = identifyCluster(context, inventories, topologyFile);
  const inventory = settings.ssh.enabled ? identity.inventory : withoutSsh(identity.inventory);

  const pem = readPemFiles(settings.tls, ['tls'], files);
  const credentials = readCredentials(settings.services ?? {}, files);
  const prometheus = settings.prometheus && readPrometheus(settings.prometheus, files);
  const sshConfigText = readSshConfig(context);
  const notifyProgram = resolveNotifyProgram(context);

  const needsDiscovery = isDiscoveryNeeded(context);
  if (needsDiscovery) validateSshForDiscovery(context, inventory);
  const commands = customCommandsOf(context, topology);
  const config: Config = {
    file: source?.path,
    files: [source?.path, topologyFile, ...(selection.files ?? []), ...files.paths].filter(
      (path) => path !== undefined,
    ),
    notes,
    clusterFlags: options.clusterFlags,
    cluster: inventory.cluster,
    topology: withUserChecks(context, topology, inventories),
    ...(needsDiscovery && { needsDiscovery }),
    ignoredUnits: settings.ignoreUnits ?? [],
    inventory,
    configuredNodeEntries: mergeNodeEntries(settings.nodes ?? [], selection.entries),
    ...(isFleetMode(context) && { isFleet: true }),
    ...(prometheus !== undefined && { prometheus }),
    poll,
    tls: { ...pem, insecure: options.insecure || settings.tls.insecure },
    credentials,
    ssh: sshSettings(context),
    ui: uiSettings(context, commands, note),
    notify: notifySettings(context, notifyProgram),
    record: recordSettings(context, identity.inventory.id, identity.nodeIds),
    // A flag can switch read-only mode on, but not off.
    readOnly: options.readOnly || settings.readOnly,
    audit: auditSettings(context),
    ...(commands.length > 0 && { commands }),
  };
  if (problems.length > 0) return loadFailure(problems);

  const digestInputs = [source?.text, sshConfigText, notifyProgram && programDigest(notifyProgram)];
  return {
    ok: true,
    config,
    trust: trustNeeded(
      { value: settings, written: parsed?.written },
      untrustedTopology(options, topology),
      digestInputs,
    ),
  };
};
