/** Finds, reads and checks the configuration, and combines file, flags and defaults. Never throws. */

import { dirname, join, resolve } from 'node:path';
import { isUtf8 } from '../model/appearance.ts';
import { type Inventory, THIS_HOST, UNNAMED } from '../model/inventory.ts';
import type { Problem } from '../model/problem.ts';
import type { Topology } from '../model/topology.ts';
import { readPoll, readUsers, withThresholds } from './check-schedule.ts';
import { readCredentials, readPemFiles, readPrometheus } from './credentials.ts';
import { withIdentity } from './identity.ts';
import type { NamedNodes, NodeFlags } from './inventory.ts';
import { buildInventory, inventoryOfFlag, namedNodes, sameUnits, withEntries } from './inventory.ts';
import { readCommands, readKeys } from './keys.ts';
import { candidateFiles, type Environment, knownFolders, requestedFile, statePath } from './paths.ts';
import { SSH_CONFIG_MAX_KIB } from './read-text.ts';
import { NO_OTHERS, namedFiles, readSafeText, type SafeText } from './safe-file.ts';
import { type ConfigFile, configSchema, DEFAULT_RECORD_HOURS, type NodeEntry } from './schema.ts';
import { builtinTopology } from './topology/builtin.ts';
import { learnSoftware } from './topology/known.ts';
import { loadTopology } from './topology/load.ts';
import { type Parsed, parseYaml, type Refused, type Report, refused } from './topology/source.ts';
import { programDigest, type Trust, trustNeeded, trustState } from './trust.ts';
import type { Config } from './types.ts';

export type LoadOptions = Environment &
  NodeFlags & {
    /** `--config`. */
    readonly file?: string;
    /**
     * Path of the configuration that was found earlier, for a reload: no other file is searched for. `file` has
     * precedence.
     */
    readonly found?: string;
    /** If neither a file nor a flag names nodes, this host is watched. */
    readonly orThisHost?: boolean;
    /** `--topology`: the path of a file, `plasmacloud` or `found`. */
    readonly topologyFile?: string;
    /** The result of discovery, where no file describes the nodes. */
    readonly discovered?: { readonly topology: Topology; readonly nodes: readonly NodeEntry[] };
    /** Set by `plasmatop trust`. The file needs neither trust nor nodes, which later flags may supply. */
    readonly isTrusting?: boolean;
    readonly clusterFlags?: Config['clusterFlags'];
    readonly readOnly?: boolean;
    readonly insecure?: boolean;
    readonly ascii?: boolean;
    readonly color?: boolean;
    readonly screenReader?: boolean;
  };

export type LoadedConfig = { readonly ok: true; readonly config: Config } | Refused;

const BUILTIN = 'plasmacloud';
/** `topology: found` forces discovery, even if the file has settings for services. */
const FOUND = 'found';

/** Returns the configuration, or everything that is wrong with it. */
export const loadConfig = (options: LoadOptions): Assembled => {
  const found = findFile(options);
  if (!found.ok) return found;
  const { file } = found;
  const isUnnamed = (file ?? options.nodes ?? options.inventoryFile) === undefined;
  const named = namedNodes(isUnnamed ? { ...options, nodes: THIS_HOST } : options);
  if ('message' in named) return { ok: false, problems: [named] };

  const parsed =
    file === undefined ? undefined : parseYaml({ ...file, file: file.path, schema: configSchema });
  if (parsed?.ok === false) return parsed;
  const mistakes = learnSoftware(knownFolders(options));
  if (mistakes.length > 0) return { ok: false, problems: mistakes };

  // A topology that was written since the discovery replaces the discovered one.
  const known =
    parsed?.value.nodes === undefined || isBare(options, parsed.value)
      ? options
      : { ...options, discovered: undefined };
  const topology = chooseTopology(known, parsed, file);
  if (!topology.ok) return topology;
  const loaded = assemble(known, named, topology, parsed, file);
  if (!loaded.ok || parsed === undefined || !file?.needsTrust) return loaded;
  const { powers } = loaded.trust;
  const state = powers.length === 0 ? 'trusted' : trustState(file.path, loaded.trust, options);
  if (state === 'trusted') return loaded;
  const why = state === 'new' ? 'is not trusted yet' : 'has changed since it was trusted';
  const remedy = 'read it and the files that it names; if you trust them: plasmatop trust';
  const problems = powers.map(({ at, does }) =>
    parsed.problemAt(at, `${does}, but this configuration of the current folder ${why}`, remedy),
  );
  return refused(problems);
};

/** `trust` lists the settings that need the operator's trust if the file was only found in the current folder. */
type Assembled = { readonly ok: true; readonly config: Config; readonly trust: Trust } | Refused;

/** Returns true if the file lists nodes, but leaves their services to discovery. */
const isBare = ({ topologyFile }: LoadOptions, { topology, nodes, services }: ConfigFile): boolean =>
  ((topologyFile ?? topology) === FOUND || (topologyFile ?? topology ?? services) === undefined) &&
  nodes?.every((node) => (node.services ?? node.ports) === undefined) === true;

const withFound = (written: readonly NodeEntry[], found?: readonly NodeEntry[]): readonly NodeEntry[] =>
  written.map((entry) => {
    if (found === undefined) return entry;
    // A node that was just added has not been discovered yet, so it has no services.
    const { services = [], ports } = found.find(({ name }) => name === entry.name) ?? {};
    return { ...entry, services, ...(ports && { ports }) };
  });

/** `needsTrust`: the file was found in the current folder, and was not named explicitly. */
type SourceFile = SafeText & { readonly path: string; readonly needsTrust: boolean };

const refusal = (message: string, remedy: string, file?: string): Refused =>
  refused([{ file, path: '', message, remedy }]);

const findFile = (options: LoadOptions): { readonly ok: true; readonly file?: SourceFile } | Refused => {
  const requested = requestedFile(options.file, options);
  const fixed = requested ?? options.found;
  const [here = '', ...usual] = candidateFiles(options);
  const candidates = fixed === undefined ? [here, ...usual] : [fixed];
  for (const path of candidates) {
    // A configuration can run programs. So one of another user is used only if it was named explicitly.
    const read = readSafeText(path, requested === undefined ? NO_OTHERS : 'any');
    if ('text' in read) {
      const needsTrust = requested === undefined && !usual.includes(path) && !options.isTrusting;
      return { ok: true, file: { ...read, path, needsTrust } };
    }
    if ('fault' in read)
      return refusal(`${read.fault}: not used`, read.remedy ?? `if you trust it: --config ${path}`, path);
    // A file that exists but cannot be read must not be skipped: the next one may be for another cluster.
    if (fixed !== undefined || read.reason !== 'no such file') {
      const remedy =
        read.reason === 'permission denied'
          ? `make ${path} readable, or name another file with --config`
          : 'name a configuration with --config, or write one there';
      return refusal(`cannot be read: ${read.reason}`, remedy, path);
    }
  }
  if ((options.nodes ?? options.inventoryFile) !== undefined || options.orThisHost) return { ok: true };
  return refusal(
    `no configuration found; looked for ${candidates.join(', ')}`,
    'name nodes ("plasmatop node01 node02", --nodes a,b,c, --nodes this-host or --inventory FILE), or try "plasmatop demo"',
  );
};

type ParsedFile = Extract<Parsed<ConfigFile>, { readonly ok: true }>;

/** `path`: the topology's file; absent when it is built in. */
type ChosenTopology = { readonly topology: Topology; readonly path?: string };

const chooseTopology = (
  options: LoadOptions,
  parsed: ParsedFile | undefined,
  file: SourceFile | undefined,
): (ChosenTopology & { readonly ok: true }) | Refused => {
  const flag = options.topologyFile;
  const written = parsed?.value.topology;
  const chosen = flag ?? written ?? BUILTIN;
  if (chosen === BUILTIN || chosen === FOUND)
    return { ok: true, topology: options.discovered?.topology ?? builtinTopology() };

  const problems: Problem[] = [];
  const isWritten = flag === undefined && file !== undefined && parsed !== undefined;
  const locate = fromDirectory(isWritten ? dirname(file.path) : options.cwd, options.home);
  const files = namedFiles(locate, isWritten ? file.owners : 'any', (at, what, remedy) => {
    const message = `topology ${what}`;
    problems.push(
      isWritten ? parsed.problemAt(at, message, remedy) : { file: '--topology', path: '', message, remedy },
    );
  });
  const remedy = `write ${BUILTIN} for the built-in one, or the path of a topology file`;
  const text = files.read(chosen, ['topology'], { remedy });
  if (text === undefined) return { ok: false, problems };
  const path = locate(chosen);
  const loaded = loadTopology({ path, text });
  return loaded.ok ? { ...loaded, path } : loaded;
};

/**
 * Resolves a path from the configuration or a flag: `~/` is the home directory, a relative path starts at `directory`.
 */
const fromDirectory =
  (directory: string, home: string) =>
  (path: string): string =>
    path === '~' || path.startsWith('~/') ? join(home, path.slice(1)) : resolve(directory, path);

const assemble = (
  options: LoadOptions,
  named: NamedNodes,
  { topology: documented, path: topologyFile }: ChosenTopology,
  parsed: ParsedFile | undefined,
  source: SourceFile | undefined,
): Assembled => {
  const file = source?.path;
  const written = parsed?.value ?? configSchema.parse({});
  const problems: Problem[] = [];
  const report: Report = (path, message, remedy) =>
    problems.push(parsed?.problemAt(path, message, remedy) ?? { path: '', message, remedy });
  const locate = fromDirectory(file === undefined ? options.cwd : dirname(file), options.home);
  const files = namedFiles(locate, source?.owners ?? NO_OTHERS, report);

  const poll = readPoll(written.poll ?? {}, report);
  const isFound = (options.topologyFile ?? written.topology) === FOUND;
  // With discovery, an unknown service is not an error, because it may be found later.
  const topology = withThresholds(documented, written, poll, report, isFound ? () => {} : report);
  const cluster = written.cluster ?? topology.name;
  const isTopologyNamed = !isFound && (options.topologyFile ?? written.topology) !== undefined;
  const common = { topology, serverName: written.tls.serverName, via: written.via };
  const all = buildInventory({
    ...common,
    cluster,
    entries: withEntries(
      written.nodes ? withFound(written.nodes, options.discovered?.nodes) : (options.discovered?.nodes ?? []),
      withFound(named.entries, options.discovered?.nodes),
    ),
    report,
  });
  let inventory: Inventory = all;
  if (named.words !== undefined) {
    const chosen = inventoryOfFlag({ ...common, inventory: all, words: named.words });
    if (chosen.ok) inventory = chosen.inventory;
    else problems.push(...chosen.problems);
  }
  if ((written.nodes ?? named.words ?? written.prometheus) === undefined && !options.isTrusting) {
    report(
      ['nodes'],
      '"nodes" is missing',
      'add "nodes:" with one "- name:" per node, or name them with --nodes a,b,c',
    );
  }
  const isFleet =
    written.prometheus !== undefined && written.nodes === undefined && named.words === undefined;
  const [only, other] = inventory.nodes;
  if (only && !other && !isFleet && cluster === UNNAMED) inventory = { ...inventory, cluster: only.name };
  for (const text of isFleet ? sameUnits(topology) : []) {
    report(
      ['prometheus'],
      `${text}, and Prometheus cannot tell which one a node runs`,
      'describe them as one service, or list the nodes under "nodes:"',
    );
  }
  if (isFound && written.nodes !== undefined && !isBare(options, written))
    report(
      ['topology'],
      `with "${FOUND}", no node may name its services or ports`,
      'remove them, or name a topology file',
    );
  const pem = readPemFiles(written.tls, ['tls'], files);
  const credentials = readCredentials(written.services ?? {}, files);
  const { notify, audit, banner, recordHours } = written;
  const { config: sshConfig, ...ssh } = written.ssh;
  const route = { options: ssh.options, ...(sshConfig !== undefined && { configFile: locate(sshConfig) }) };
  const isNamed = written.cluster !== undefined || (topologyFile !== undefined && cluster !== UNNAMED);
  const { inventory: identified, nodeIds } = withIdentity(
    isNamed ? { ...inventory, isNamed } : inventory,
    written.nodes ? all.nodes.slice(0, written.nodes.length) : [],
    route,
    options,
  );
  inventory = ssh.enabled ? identified : withoutSsh(identified);
  const prometheus = written.prometheus && readPrometheus(written.prometheus, files);
  // /dev/null is a common way to make ssh ignore every configuration.
  const sshText =
    sshConfig === undefined || locate(sshConfig) === '/dev/null'
      ? undefined
      : files.read(sshConfig, ['ssh', 'config'], {
          maxKib: SSH_CONFIG_MAX_KIB,
          remedy: 'name a readable ssh_config',
        });
  const { command } = notify;
  // A name without a slash is looked for in the operator's PATH.
  const program = command[0]?.includes('/') ? files.program(command[0], ['notify', 'command']) : undefined;
  const needsDiscovery =
    isBare(options, written) ||
    (named.words !== undefined && written.nodes === undefined && !isTopologyNamed);
  if (needsDiscovery && only && inventory.nodes.every((node) => node.ssh === undefined)) {
    report(
      ['topology'],
      'no topology is configured, and the services cannot be discovered without ssh',
      `write "topology: ${BUILTIN}", or the path of a topology file`,
    );
  }
  const names = needsDiscovery || isFound ? undefined : topology.services.map(({ name }) => name);
  const commands = readCommands(written.commands ?? [], names, report);
  const nodeNames = [...all.nodes, ...inventory.nodes].map(({ name }) => name);
  const doors = [...readUsers(written, nodeNames, report), ...(topology.doors ?? [])].filter(
    ({ from }) => from === undefined || inventory.nodes.some(({ name }) => name === from),
  );
  const config: Config = {
    file,
    files: [file, topologyFile, ...(named.files ?? []), ...files.paths].filter((one) => one !== undefined),
    notes: named.notes,
    clusterFlags: options.clusterFlags,
    cluster: inventory.cluster,
    topology: doors.length > 0 ? { ...topology, doors } : topology,
    ...(needsDiscovery && { needsDiscovery }),
    ignoredUnits: written.ignoreUnits ?? [],
    inventory,
    writtenNodes: withEntries(written.nodes ?? [], named.entries),
    ...(isFleet ? { isFleet } : {}),
    ...(prometheus === undefined ? {} : { prometheus }),
    poll,
    tls: { ...pem, insecure: options.insecure || written.tls.insecure },
    credentials,
    ssh: { ...ssh, ...route, connectTimeoutMs: DEFAULT_CONNECT_MS },
    ui: {
      // The fonts of the Linux console lack most of the symbols.
      ascii: options.ascii ?? (!isUtf8(options.env) || options.env.TERM === 'linux'),
      color: options.color ?? true,
      theme: written.theme,
      screenReader: options.screenReader ?? false,
      keys: readKeys(written, commands, report),
      ...(banner !== undefined && { banner }),
    },
    notify: { ...notify, command: program === undefined ? command : command.with(0, program) },
    record: {
      enabled: recordHours > 0,
      hours: recordHours || DEFAULT_RECORD_HOURS,
      directory: join(statePath(options, 'recordings'), identified.id),
      nodeIds,
      historyFile: join(statePath(options, 'clusters'), `${identified.id}.history`),
    },
    // A flag can switch read-only mode on, but not off.
    readOnly: options.readOnly || written.readOnly,
    audit: {
      ...audit,
      file: audit.file === undefined ? statePath(options, 'audit.jsonl') : locate(audit.file),
    },
    ...(commands.length > 0 && { commands }),
  };
  if (problems.length > 0) return refused(problems);
  const texts = [source?.text, sshText, program && programDigest(program)];
  // A discovered topology has only checks of known software.
  const untrustedTopology = options.topologyFile === undefined && !topology.isFound ? topology : undefined;
  const trust = trustNeeded({ value: written, written: parsed?.written }, untrustedTopology, texts);
  return { ok: true, config, trust };
};

const DEFAULT_CONNECT_MS = 5000;

/** Has the same effect as `ssh: false` at each node. */
const withoutSsh = ({ nodes, ...rest }: Inventory): Inventory => ({
  ...rest,
  nodes: nodes.map(({ ssh, ...node }) => node),
});
