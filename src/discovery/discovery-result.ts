/**
 * Defines the result of discovery, and derives from it which services and ports each node has. A topology lists one set
 * of ports for a service, so a node that uses other ports needs overrides. Pure. A node's findings are the units and
 * sockets that were read from it.
 */

import type { NodeEntry } from '../config/schema.ts';
import { appliesTo } from '../model/checks/kinds.ts';
import { MANAGERS } from '../model/cluster-managers.ts';
import type { NodeName } from '../model/inventory.ts';
import { isRunning } from '../model/unit-state.ts';
import { type ChosenCheck, readsRole } from './chosen-check.ts';
import { isServiceCandidate } from './classify-units.ts';
import type { Draft, DraftService } from './draft.ts';
import type { NodeFindings } from './node-findings.ts';
import type { SeenPort } from './node-queries.ts';

export type DiscoveryResult = {
  readonly draft: Draft;
  /** By service; absent until its ports have been probed. */
  readonly checks: ReadonlyMap<string, readonly ChosenCheck[]>;
  readonly nodes: readonly NodeFindings[];
  /** The listening ports that may be entry points: see entry-points.ts. */
  readonly ports?: readonly SeenPort[];
  /** Whether the service ran on the node when it was last observed there, and is still meant to be watched. */
  readonly wasRunning?: (
    service: { readonly name: string; readonly unit: string },
    node: NodeName,
  ) => boolean;
  /** The nodes that have not answered yet, and whose services are therefore unknown. */
  readonly silent: readonly { readonly name: NodeName; readonly address: string }[];
};

/**
 * Returns the ports for the topology: those of the first node with the most ports. A node that shares no port with the
 * software's defaults or with another node comes last, so that an outlier does not decide the checks for all.
 */
const topologyPortsOf = ({ ports, software }: DraftService): readonly number[] => {
  const portLists = [...ports.values()];
  const occurrencesByPort = Map.groupBy(
    [...portLists.flat(), ...new Set(software?.checks.map(({ port }) => port))],
    (port) => port,
  );
  const isCommon = (nodePorts: readonly number[]): boolean =>
    nodePorts.some((port) => occurrencesByPort.get(port)?.length !== 1);
  const commonLists = portLists.filter(isCommon);
  return (commonLists.length > 0 ? commonLists : portLists).toSorted((a, b) => b.length - a.length)[0] ?? [];
};

/** The node from which the ports and the checks of a service are taken. */
export const referenceNode = (service: DraftService): NodeName | undefined => {
  const topologyPorts = topologyPortsOf(service);
  // `topologyPortsOf` returns one node's own array, so its identity finds that node.
  return [...service.ports].find(([, ports]) => ports === topologyPorts)?.[0];
};

/** The checks of a service that are not off, and apply to this node. */
export const checksUsedOn = (checks: DiscoveryResult['checks'], { name }: DraftService, node: NodeName) =>
  (checks.get(name) ?? []).flatMap(({ check, isOff }) => (!isOff && appliesTo(check, node) ? check : []));

/** Maps the topology's checked ports to those that replace them on this node; undefined if that is ambiguous. */
export const portOverrides = (
  service: DraftService,
  node: NodeName,
  checks: DiscoveryResult['checks'],
): ReadonlyMap<number, number> | undefined => {
  const topologyPorts = topologyPortsOf(service);
  const nodePorts = service.ports.get(node) ?? [];
  const missingPorts = topologyPorts.filter((port) => !nodePorts.includes(port));
  const extraPorts = nodePorts.filter((port) => !topologyPorts.includes(port));
  const missingCheckedPorts = missingPorts.filter((port) =>
    checksUsedOn(checks, service, node).some((one) => one.port === port),
  );
  // A service without any port may be about to start.
  if (nodePorts.length === 0 || missingCheckedPorts.length === 0) return new Map();
  // The ports are paired in ascending order, which requires as many extra ports as missing ones.
  const replacedPorts = [missingPorts, missingCheckedPorts].find(
    (ports) => ports.length === extraPorts.length,
  );
  if (replacedPorts === undefined) return undefined;
  const pairs = replacedPorts.map((port, index) => [port, extraPorts[index] ?? port] as const);
  return new Map(pairs.filter(([port]) => missingCheckedPorts.includes(port)));
};

/** Returns true if the service runs on the node, but its port there is unknown, so that checks would fail falsely. */
const isPortUnknown = (
  service: DraftService,
  { node, sockets, units }: NodeFindings,
  checks: DiscoveryResult['checks'],
): boolean => {
  if (sockets === undefined || service.respondingNodes?.includes(node)) return false;
  if (!units.some((unit) => unit.unit === service.unit.unit && isRunning(unit))) return false;
  if (sockets.listeners !== undefined) return portOverrides(service, node, checks) === undefined;
  // A group that lacked this member would seem to need fewer votes than it does.
  if (service.software?.quorum !== undefined) return false;
  // The owners of the sockets are unknown, so each checked TCP port must at least be open.
  return checksUsedOn(checks, service, node).some(
    ({ kind, port }) => kind !== 'dns' && kind !== 'command' && !sockets.open.has(port),
  );
};

const abbreviateList = ([first = '', ...others]: readonly string[]): string =>
  others.length === 0 ? first : `${first} and ${others.length} more`;

/** Lists the services that are left out on a node because their port there is unknown. */
export const servicesWithUnknownPort = ({ draft, nodes, checks }: DiscoveryResult) =>
  nodes.flatMap((findings) =>
    draft.services
      .filter((service) => service.ports.has(findings.node) && isPortUnknown(service, findings, checks))
      .map(({ name }) => ({ name, node: findings.node })),
  );

/** Lists the facts that could not be discovered, each with the reason, the most important first. */
export const discoveryGaps = (discovery: DiscoveryResult): readonly string[] => {
  const untrustedServices = discovery.draft.services.flatMap(({ name }) =>
    discovery.checks.get(name)?.some(({ isUntrusted }) => isUntrusted) ? [name] : [],
  );
  const unverifiedChecks = [...discovery.checks.values()].flat().filter(({ check }) => check.allowUnknownCa);
  return [
    ...unverifiedChecks.map(
      ({ check }) =>
        `a trusted CA for the certificate of ${check.site}. If your own CA signed it, set tls.ca to that CA's file`,
    ),
    ...discovery.draft.gaps,
    ...(untrustedServices.length === 0
      ? []
      : [`the health of ${abbreviateList(untrustedServices)}. Set tls.ca to the CA of their certificates`]),
    ...servicesWithUnknownPort(discovery).map(({ name, node }) => `the port of ${name} on ${node}`),
  ];
};

/**
 * Whether the service's cluster manager, such as Pacemaker, is on the node and may move the service there. The unit
 * itself cannot show that, because systemd does not list a disabled unit that is stopped. False for a group that votes,
 * in which each further node would count as a member.
 */
const mayMoveTo = (
  { name, unit, software }: DraftService,
  { units }: NodeFindings,
  checks: DiscoveryResult['checks'],
): boolean => {
  const managerUnits = unit.manager === undefined ? [] : MANAGERS[unit.manager].units;
  const votes =
    software?.quorum || checks.get(name)?.some(({ isVoter, check }) => isVoter || readsRole(check));
  return (
    !votes && units.some((nodeUnit) => managerUnits.includes(nodeUnit.unit) && isServiceCandidate(nodeUnit))
  );
};

/** Returns the nodes with their services and differing ports. A node that did not answer has only remembered ones. */
export const nodeEntries = ({ draft, nodes, silent, checks }: DiscoveryResult): readonly NodeEntry[] => {
  const silentNodes = silent.map(({ name, address }): NodeFindings => ({ node: name, address, units: [] }));
  return [...nodes, ...silentNodes].map((findings): NodeEntry => {
    const { node, address } = findings;
    const nodeServices = draft.services.filter((service) =>
      service.ports.has(node)
        ? !isPortUnknown(service, findings, checks)
        : mayMoveTo(service, findings, checks),
    );
    const overrides = nodeServices.flatMap((service) => [...(portOverrides(service, node, checks) ?? [])]);
    return {
      name: node,
      ...(address !== node && { address }),
      services: [...nodeServices, ...(draft.minor ?? []).filter((one) => one.nodes.includes(node))].map(
        ({ name }) => name,
      ),
      ...(overrides.length === 0 ? {} : { ports: new Map(overrides) }),
    };
  });
};
