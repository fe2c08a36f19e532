/** Builds the inventory from the nodes of the configuration or of the command line. */

import { isIP } from 'node:net';
import { resolve } from 'node:path';
import type { Problem } from '../model/config-problem.ts';
import type { ClusterNode, Inventory, NodeName } from '../model/inventory.ts';
import { allTagArguments, nodesTagged, parseTagArgument, THIS_HOST } from '../model/inventory.ts';
import { nodeByName } from '../model/lookup.ts';
import { sanitiseLine } from '../model/text/sanitise.ts';
import { systemdName } from '../model/topology/service-units.ts';
import { servicesSharingUnit, sharedUnitOf } from '../model/topology/shared-unit-names.ts';
import type { ServiceName, Topology } from '../model/topology.ts';
import { readAnsible } from './ansible.ts';
import type { Environment } from './paths.ts';
import { expandList, NodeListError } from './ranges.ts';
import { isNodeName, isUserName } from './scalars.ts';
import type { NodeEntry } from './schema.ts';
import { isAddress, suggestName } from './topology/names.ts';
import type { LoadFailure, Report } from './topology/parse-yaml.ts';
import { reportIfUnknown, reportUnder } from './topology/references.ts';

type NodeDefaults = {
  readonly topology: Topology;
  /** `tls.serverName`, for nodes without one of their own. */
  readonly serverName?: string;
  /** The route of the checks, for nodes without one of their own. */
  readonly via?: NodeEntry['via'];
};

const nodeOf = ({ topology, serverName, via: defaultVia }: NodeDefaults, entry: NodeEntry): ClusterNode => {
  const address = entry.address ?? entry.name;
  const via = entry.via ?? defaultVia;
  const certificateName = (entry.serverName ?? serverName)?.replaceAll('{node}', entry.name);
  return {
    name: entry.name,
    address,
    ...(entry.ssh === false ? {} : { ssh: entry.ssh ?? address }),
    ...(entry.sshOptions && { sshOptions: entry.sshOptions }),
    services: topology.services
      .map((service) => service.name)
      .filter((service) => entry.services === undefined || entry.services.includes(service)),
    ports: entry.ports ?? new Map(),
    serverName: certificateName,
    tags: entry.tags ?? [],
    ...(via && { via }),
  };
};

/** Describes each pair of services that share a unit, and so cannot share a node. `names` defaults to all services. */
export const sharedUnitConflicts = (
  topology: Topology,
  names?: readonly ServiceName[],
): readonly string[] => {
  const servicesSharingUnits = servicesSharingUnit(topology);
  const services = topology.services.filter(
    ({ name }) => (names === undefined || names.includes(name)) && servicesSharingUnits.has(name),
  );
  return services.flatMap((service, index) =>
    services.slice(index + 1).flatMap((other) => {
      const unit = sharedUnitOf(service, other);
      return unit === undefined ? [] : [`${service.name} and ${other.name} are both ${systemdName(unit)}`];
    }),
  );
};

/** Builds the inventory from `nodes`. Reports duplicate nodes, unknown services and unused ports. */
export const buildInventory = (
  source: NodeDefaults & {
    readonly cluster: string;
    readonly entries: readonly NodeEntry[];
    readonly report: Report;
  },
): Inventory => {
  const { topology, entries } = source;
  const services = topology.services.map((service) => service.name);
  const portUsers = topology.services.flatMap((service) => [...service.ports, ...service.checks]);
  const ports = [...new Set(portUsers.map(({ port }) => String(port)))];
  const seenNames = new Set<NodeName>();
  for (const [index, entry] of entries.entries()) {
    const report = reportUnder(source.report, 'nodes', index);
    if (seenNames.has(entry.name))
      report(['name'], `node ${entry.name} is listed twice`, 'remove or rename one of them');
    seenNames.add(entry.name);
    if (entry.address === undefined && !isAddress(entry.name))
      report(['name'], `"${entry.name}" is not a valid address`, 'add "address:" to this node');
    for (const [serviceIndex, service] of entry.services?.entries() ?? [])
      reportIfUnknown('service', service, services, ['services', serviceIndex], report);
    for (const text of sharedUnitConflicts(topology, entry.services))
      report(
        [entry.services === undefined ? 'name' : 'services'],
        `${text}, so ${entry.name} cannot run both`,
        `list under "services:" of ${entry.name} only the one that runs there`,
      );
    if (entry.via === 'ssh' && entry.ssh === false)
      report(['via'], '"via: ssh" with "ssh: false"', 'remove one of them');
    for (const port of [...(entry.ports?.keys() ?? [])].map(String).filter((one) => !ports.includes(one)))
      report(['ports', port], `no service of the topology uses port ${port}`, suggestName(port, ports));
  }
  return { cluster: source.cluster, nodes: entries.map((entry) => nodeOf(source, entry)) };
};

/** Splits `ops@node01` into the user and the name. */
const splitUser = (selector: string): { readonly user?: string; readonly name: string } => {
  const atSign = selector.indexOf('@');
  return atSign > 0 && isUserName(selector.slice(0, atSign))
    ? { user: selector.slice(0, atSign), name: selector.slice(atSign + 1) }
    : { name: selector };
};

const withUser = (node: ClusterNode, user: string | undefined): ClusterNode =>
  user === undefined || node.ssh === undefined || node.ssh === THIS_HOST
    ? node
    : { ...node, ssh: node.ssh.replace(/^(ssh:\/\/)?(?:[^@:]*@)?/u, `$1${user}@`) };

const flagProblem = (message: string, remedy: string): Problem => ({
  file: '--nodes',
  path: '',
  message,
  remedy,
});

/** Validates one item of `--nodes`, which is a node's name, an address or `@tag`. */
const selectorProblems = (selector: string, inventory: Inventory, topology: Topology): readonly Problem[] => {
  const tag = parseTagArgument(selector);
  if (tag !== undefined) {
    return nodesTagged(inventory, tag).length > 0
      ? []
      : [flagProblem(`no node has the tag "${tag}"`, suggestName(selector, allTagArguments(inventory)))];
  }
  if (inventory.nodes.some((node) => node.name === selector)) return [];
  if (isIP(selector) === 0 && !(isNodeName(selector) && isAddress(selector)))
    return [flagProblem(`"${selector}" is neither a host name nor an IP address`, 'write --nodes a,b,c')];
  // A node without an entry is assumed to run all services.
  const [conflict] = sharedUnitConflicts(topology);
  const remedy = `add ${selector} to "nodes:" in the configuration, with its "services:"`;
  return conflict === undefined
    ? []
    : [flagProblem(`${conflict}, and it is unknown which ${selector} runs`, remedy)];
};

/**
 * The nodes of `--nodes a,@storage,ops@c`, in that order. Nodes in the configuration keep their settings; others are
 * known by name alone.
 */
export const selectInventoryNodes = (
  source: NodeDefaults & { readonly inventory: Inventory; readonly selectors: readonly string[] },
): { readonly ok: true; readonly inventory: Inventory } | LoadFailure => {
  const { inventory } = source;
  const logins = source.selectors.map(splitUser);
  const selectors = logins.map(({ name }) => name);
  const problems = selectors.flatMap((selector, index) => {
    if (selector === '') return [flagProblem('a name is empty', 'write --nodes a,b,c')];
    if (selectors.indexOf(selector) !== index)
      return [flagProblem(`node ${selector} is listed twice`, 'name it once')];
    return selectorProblems(selector, inventory, source.topology);
  });
  if (problems.length > 0) return { ok: false, problems };
  const users = new Map<NodeName, string | undefined>();
  for (const { name: selector, user } of logins) {
    const tag = parseTagArgument(selector);
    for (const name of tag === undefined ? [selector] : nodesTagged(inventory, tag))
      users.set(name, user ?? users.get(name));
  }
  const nodes = [...users].map(([name, user]) =>
    withUser(nodeByName(inventory, name) ?? nodeOf(source, { name }), user),
  );
  const omittedNodes = inventory.nodes.flatMap(({ name, services }) =>
    users.has(name) ? [] : { name, services },
  );
  return { ok: true, inventory: { ...inventory, nodes, ...(omittedNodes.length > 0 && { omittedNodes }) } };
};

export type NodeFlags = {
  /** `--nodes a,b,c`: watch only these nodes. Names that are not in the file are used as addresses. */
  readonly nodes?: string;
  /** `--inventory`: a file or folder of Ansible. Its hosts are watched, unless `nodes` chooses. */
  readonly inventoryFile?: string;
  /** The name of the host that the console runs on. */
  readonly hostName?: string;
};

export type NodeFlagSelection = {
  /** The nodes and tags to watch; undefined if the flags name none. */
  readonly selectors?: readonly string[];
  /** The settings that the flags give to nodes, besides their names. */
  readonly entries: readonly NodeEntry[];
  /** The files and folders of the Ansible inventory. `notes` describe the parts that were skipped. */
  readonly files?: readonly string[];
  readonly notes?: readonly Problem[];
};

/** The nodes that the command line names: by `--nodes`, by `--inventory`, or this host. */
export const nodesFromFlags = (options: NodeFlags & Environment): NodeFlagSelection | Problem => {
  const { nodes, inventoryFile, hostName = '', cwd } = options;
  const file = inventoryFile === undefined ? undefined : resolve(cwd, inventoryFile);
  // The input that is being read, which is blamed for an error that names no file.
  let source = '--nodes';
  const problemOf = ({ file = source, line, message, remedy }: NodeListError): Problem => {
    return { file, ...(line && { line }), path: '', message: sanitiseLine(message, 300), remedy };
  };
  try {
    const flagSelectors = nodes === undefined ? undefined : expandList(nodes);
    source = file ?? source;
    const {
      entries: ansibleEntries = [],
      files,
      notes,
    } = file === undefined ? {} : readAnsible(file, options, flagSelectors);
    const [shortHostName = ''] = hostName.split('.');
    const thisHost = {
      name: isNodeName(shortHostName) ? shortHostName : 'localhost',
      address: '127.0.0.1',
      ssh: THIS_HOST,
    };
    const selectors = flagSelectors?.map((selector) => (selector === THIS_HOST ? thisHost.name : selector));
    return {
      selectors: selectors ?? (file === undefined ? undefined : ansibleEntries.map(({ name }) => name)),
      entries: flagSelectors?.includes(THIS_HOST)
        ? mergeNodeEntries(ansibleEntries, [thisHost])
        : ansibleEntries,
      files,
      notes: notes?.map(problemOf),
    };
  } catch (error) {
    if (!(error instanceof NodeListError)) throw error;
    return problemOf(error);
  }
};

/** Adds `additions` to the entries. A node in both keeps its `entries` settings, and has the tags of both. */
export const mergeNodeEntries = (
  entries: readonly NodeEntry[],
  additions: readonly NodeEntry[],
): readonly NodeEntry[] => {
  const unmergedByName = new Map(additions.map((entry) => [entry.name, entry]));
  const merged = entries.map((entry) => {
    const addition = unmergedByName.get(entry.name);
    unmergedByName.delete(entry.name);
    return {
      ...addition,
      ...entry,
      ...(addition?.tags && { tags: [...new Set([...(entry.tags ?? []), ...addition.tags])] }),
    };
  });
  return [...merged, ...unmergedByName.values()];
};
