/**
 * Decides on which nodes name resolution fails, and finds the watched services that answer their queries. Many clusters
 * work without DNS, and a node's name may be only an alias of ssh. A failed lookup therefore counts only with evidence
 * that it should succeed. Pure.
 */

import { LOOKUP_ERROR, unresolvedNameIn } from '../../logs/lookup-errors.ts';
import type { ClusterHealth, InstanceState } from '../../model/cluster.ts';
import { isContainer } from '../../model/containers.ts';
import type { NameRequests } from '../../model/focus.ts';
import type { NodeName } from '../../model/inventory.ts';
import {
  instancesOn,
  isNodeUnreachable,
  isSshUp,
  nodeAtAddress,
  oncePerCluster,
  suspectInstances,
  unitOn,
} from '../../model/lookup.ts';
import { RESOLVED_STUB, silentServers } from '../../model/name-resolution.ts';
import type { Lookup, NameServer, NodeNames } from '../../model/names.ts';
import { partnersOf } from '../../model/partners.ts';
import { portsOf, serviceByName } from '../../model/topology/graph.ts';
import { isLoopbackAddress } from '../../model/traffic.ts';
import { isUp } from '../../model/unit-state.ts';
import { mayHaveUnreachablePartner } from '../health/diagnostics.ts';
import { type WeighedError, weighedErrors } from './lost-success.ts';
import { DNS_PORT } from './waits.ts';

const MAX_REQUESTED_NAMES = 4;

const RESOLVED_UNIT = 'systemd-resolved.service';
/** The ports of a service that was never seen running are not known. */
const NAME_SERVER_UNIT = /^(?:dnsmasq|unbound|named|bind9|coredns|pdns-recursor|kresd)(?:@.*)?\.service$/u;

/** The watched instance that a node reaches at the address of one of its name servers. */
export const nameServerAt = (
  address: string,
  from: NodeName,
  cluster: ClusterHealth,
): InstanceState | undefined => {
  const node = nodeAtAddress(cluster, address, from);
  return (node === undefined ? [] : instancesOn(cluster, node)).find(({ service }) => {
    const definition = serviceByName(cluster.topology, service);
    if (definition === undefined) return false;
    if (address === RESOLVED_STUB || definition.unit === RESOLVED_UNIT)
      return address === RESOLVED_STUB && definition.unit === RESOLVED_UNIT;
    return portsOf(definition).includes(DNS_PORT) || NAME_SERVER_UNIT.test(definition.unit);
  });
};

/** The errors about lookups that the running units of a node repeat. A container has a resolver of its own. */
const lookupErrorsOn = (node: NodeName, cluster: ClusterHealth): readonly WeighedError[] =>
  weighedErrors(node, cluster).filter(
    ({ unit, text }) => LOOKUP_ERROR.test(text) && !isContainer(unit) && isUp(unitOn(cluster, node, unit)),
  );

/** The failing instances that may be waiting for a partner, each with the nodes of its partners. */
const partnerNodes = oncePerCluster((cluster) =>
  suspectInstances(cluster)
    .filter(mayHaveUnreachablePartner)
    .map((instance) => ({ instance, nodes: partnersOf(instance, cluster).map(({ node }) => node) })),
);

/** Whether only DNS can have resolved the name. Some systems answer for a node's own name themselves. */
const isFoundInDns = ({ outcome, isInHostsFile, node }: Lookup, askingNode: NodeName): boolean =>
  outcome === 'found' && !isInHostsFile && node !== askingNode;

/** What works on some node: the names that resolve, those that do so through DNS, and the servers that answer. */
const workingAnywhere = oncePerCluster(({ facts }) => {
  const lookups = [...facts.names].flatMap(([from, names]) =>
    names.lookups.map((lookup) => ({ from, lookup })),
  );
  const found = lookups.filter(({ from, lookup }) => lookup.outcome === 'found' && lookup.node !== from);
  const servers = [...facts.names.values()].flatMap((names) => names.servers);
  return {
    names: new Set(found.map(({ lookup }) => lookup.name)),
    dnsNames: new Set(found.flatMap(({ from, lookup }) => (isFoundInDns(lookup, from) ? lookup.name : []))),
    servers: new Set(
      servers.flatMap(({ address, answers }) => (answers && !isLoopbackAddress(address) ? address : [])),
    ),
  };
});

export type NameFault = {
  readonly node: NodeName;
  /** The lookups that fail and should not. May be empty if `silent` is not. */
  readonly lookups: readonly Lookup[];
  /** The servers of which none answers; empty if one does. */
  readonly silent: readonly NameServer[];
  /** The watched instances among the node's name servers. */
  readonly resolvers: readonly InstanceState[];
  /** The running instances on the node that show the fault in their logs, or whose partners have those names. */
  readonly users: readonly InstanceState[];
  readonly names: NodeNames;
};

/** The failed lookups of a node for which there is evidence that they should succeed. */
const wrongLookups = (node: NodeName, names: NodeNames, isDnsSilent: boolean, cluster: ClusterHealth) => {
  const errors = lookupErrorsOn(node, cluster);
  const partners = partnerNodes(cluster).flatMap(({ instance, nodes }) =>
    instance.node === node ? nodes : [],
  );
  return names.lookups.filter(({ name, outcome, wasFound, unit, node: owner }) => {
    // A DHCP server or a cloud forgets the name of a host that is switched off.
    if (outcome === 'found' || (owner !== undefined && !isDnsSilent && isNodeUnreachable(cluster, owner)))
      return false;
    const logged = errors.filter(({ text }) => unresolvedNameIn(text) === name);
    // The unit's usual lines of success have stopped with this error, so the name has resolved until then.
    // Older recordings say so with `hasReplacedUsual`.
    if (logged.some((error) => error.lostLines !== undefined || error.hasReplacedUsual)) return true;
    const isNeeded = unit !== undefined || logged.some(({ isNew }) => isNew);
    if (isNeeded && (isDnsSilent || outcome === 'slow')) return true;
    const isUsed =
      unit !== undefined || logged.length > 0 || (owner !== undefined && partners.includes(owner));
    // Any other name is looked up only for comparison with the node that needs it.
    if (wasFound && (isUsed || owner !== undefined)) return true;
    const elsewhere = workingAnywhere(cluster);
    return (
      (isUsed && elsewhere.names.has(name)) ||
      (isDnsSilent && owner !== undefined && elsewhere.dnsNames.has(name))
    );
  });
};

/** Whether the node is meant to have DNS, unlike one whose /etc/resolv.conf was left over by its image. */
const isDnsExpected = (node: NodeName, names: NodeNames, cluster: ClusterHealth): boolean => {
  const silent = silentServers(names);
  const isOwn = ({ address }: NameServer): boolean => {
    if (address === RESOLVED_STUB) return names.servers.some(({ isUpstream }) => isUpstream);
    if (isLoopbackAddress(address)) return nameServerAt(address, node, cluster) !== undefined;
    return (
      nodeAtAddress(cluster, address, node) !== undefined || workingAnywhere(cluster).servers.has(address)
    );
  };
  if (silent.some(isOwn) || lookupErrorsOn(node, cluster).some(({ isNew }) => isNew)) return true;
  // systemd-resolved may reach its servers over TLS, which is not tested.
  return Boolean(names.hasAnswered || names.isReconfigured) && !silent.some(({ isUpstream }) => isUpstream);
};

const nameFaultOn = (node: NodeName, names: NodeNames, cluster: ClusterHealth): NameFault | [] => {
  const silent = names.lookups.some((lookup) => isFoundInDns(lookup, node)) ? [] : silentServers(names);
  if (silent.length === 0 && names.lookups.every(({ outcome }) => outcome === 'found')) return [];
  const lookups = wrongLookups(node, names, silent.length > 0, cluster);
  if (lookups.length === 0 && (silent.length === 0 || !isDnsExpected(node, names, cluster))) return [];
  const errors = lookupErrorsOn(node, cluster).filter(({ text }) => {
    const name = unresolvedNameIn(text);
    return silent.length > 0 || name === undefined || lookups.some((lookup) => lookup.name === name);
  });
  const lacksPartner = (instance: InstanceState): boolean =>
    partnerNodes(cluster).some(
      (one) => one.instance === instance && lookups.some(({ node: owner = '' }) => one.nodes.includes(owner)),
    );
  return {
    node,
    names,
    lookups,
    silent,
    resolvers: [
      ...new Set(names.servers.flatMap(({ address }) => nameServerAt(address, node, cluster) ?? [])),
    ],
    users: instancesOn(cluster, node).filter(
      (instance) => errors.some(({ unit }) => unit === instance.unit?.unit) || lacksPartner(instance),
    ),
  };
};

/** The nodes on which name resolution fails. */
export const nameFaults = oncePerCluster((cluster): readonly NameFault[] =>
  [...cluster.facts.names].flatMap(([node, names]) =>
    isSshUp(cluster, node) && !isNodeUnreachable(cluster, node) ? nameFaultOn(node, names, cluster) : [],
  ),
);

/** The watched name servers whose own failure explains the fault: they are down, or their node is lost. */
export const failedResolvers = (
  { resolvers, names }: NameFault,
  cluster: ClusterHealth,
): readonly InstanceState[] =>
  names.servers.some(({ answers }) => answers === false)
    ? resolvers.filter(
        ({ verdict, node }) =>
          isNodeUnreachable(cluster, node) || ['down', 'blocked', 'late'].includes(verdict),
      )
    : [];

/** The names that errors mention, and the partners of failing instances. All nodes are asked, to compare them. */
const suspectNames = oncePerCluster((cluster): Pick<NameRequests, 'names' | 'nodes'> => {
  const errors = [...cluster.facts.logErrors.keys()].flatMap((node) => lookupErrorsOn(node, cluster));
  const firstOf = (all: readonly string[]) => [...new Set(all)].toSorted().slice(0, MAX_REQUESTED_NAMES);
  return {
    names: firstOf(errors.flatMap(({ text }) => unresolvedNameIn(text) ?? [])),
    nodes: firstOf(partnerNodes(cluster).flatMap(({ nodes }) => nodes)),
  };
});

/** Nodes beyond this number are asked for the suspect names only if they have the errors themselves. */
const MAX_COMPARED_NODES = 8;

export const nameRequests = (cluster: ClusterHealth, node: NodeName): NameRequests => {
  const resolvers = (cluster.facts.names.get(node)?.servers ?? []).flatMap(
    ({ address }) => nameServerAt(address, node, cluster) ?? [],
  );
  const failingUnits = new Set(lookupErrorsOn(node, cluster).map(({ unit }) => unit));
  const isAsked =
    failingUnits.size > 0 ||
    partnerNodes(cluster).some(({ instance }) => instance.node === node) ||
    cluster.inventory.nodes.slice(0, MAX_COMPARED_NODES).some(({ name }) => name === node);
  return {
    ...(isAsked ? suspectNames(cluster) : { names: [], nodes: [] }),
    isFailing: nameFaults(cluster).some((fault) => fault.node === node),
    situation: [
      ...failingUnits,
      ...resolvers.map(({ verdict, unit }) => `${verdict} ${unit?.invocation}`),
    ].join(),
  };
};
