/**
 * Derives the draft of a topology, which lists the services of a cluster and their dependencies, from the units and
 * sockets of all nodes. Health checks are chosen later. Pure.
 */

import type { KnownSoftware } from '../config/topology/known-software.ts';
import type { NodeName } from '../model/inventory.ts';
import { isInactive, isRunning } from '../model/unit-state.ts';
import {
  isDaemon,
  isInAdminFolder,
  isNotable,
  isPulledInDaemon,
  isServiceCandidate,
  isStartedManually,
  isSystemDaemon,
  isWrittenByAdmin,
} from './classify-units.ts';
import { unitsWithFailedJoins } from './failed-joins.ts';
import type { FoundUnit } from './found-unit.ts';
import { type Groups, groupUnits, hasGroups, renameUnits, withoutGroup } from './group-units.ts';
import type { NodeFindings } from './node-findings.ts';
import { isLoopback, softwareOfUnit, tcpListenersOf } from './node-findings.ts';
import type { Listener } from './node-queries.ts';
import { mergePools } from './pools.ts';
import type { ServiceNamesById } from './service-names.ts';
import { assignServiceNames, extendServiceNames } from './service-names.ts';
import { type DraftStep, stepsIn, withRelationsOf } from './steps.ts';
import type { UnitTraffic } from './unit-traffic.ts';
import { unitTrafficOf, unwatchedPeersOf } from './unit-traffic.ts';

export type DraftService = {
  /** The unit's name, or a name for the group if the members of the unit belong to several groups. */
  readonly id: string;
  readonly name: string;
  readonly unit: FoundUnit;
  /** The description of its software from `known/`, if there is one. */
  readonly software?: KnownSoftware;
  /** The label that distinguishes this group from others with the same unit: "orders". */
  readonly group?: string;
  /** The unit's members form several groups, and the group of these members is unknown. */
  readonly isGroupUnknown?: true;
  /** Each member reports that it is in no group with others. */
  readonly hasStandaloneMembers?: true;
  /** The members that have reported their group. Their checks are known to work, whatever `ports` says. */
  readonly respondingNodes?: readonly NodeName[];
  /** By node: the TCP ports on which the service listens, in ascending order. */
  readonly ports: ReadonlyMap<NodeName, readonly number[]>;
  /** On every node, `ports` has only the open default ports of its software, because their owners are unknown. */
  readonly hasGuessedPorts?: true;
  /** One member listens at a time, and the others are standbys. Known only together with the memory. */
  readonly takesTurns?: true;
  /** Only programs on its own node can reach these ports. */
  readonly localPorts: readonly number[];
  /** How many connections were seen to each service that it needs. */
  readonly needs: ReadonlyMap<string, number>;
  /** The entries of `needs` that the service reaches only over the loopback address. */
  readonly sameNodeNeeds?: readonly string[];
  /** The services that it probably calls, based on closed connections. */
  readonly mayCall?: readonly string[];
  /** The ports on which its members are connected to each other. */
  readonly peerPorts: readonly number[];
  /** The addresses of hosts that are not watched, and seem to be members because they use those ports. */
  readonly unwatchedPeers?: readonly string[];
  /** The service runs on several nodes, but its members are not connected to each other: each works for itself. */
  readonly hasUnconnectedMembers: boolean;
};

/** A unit that is watched but is not a service: a system daemon, a manually started job, or any failed unit. */
export type MinorUnit = {
  readonly name: string;
  readonly unit: FoundUnit;
  readonly nodes: readonly NodeName[];
  readonly isSystem: boolean;
  readonly isJob: boolean;
};

export type Draft = {
  readonly services: readonly DraftService[];
  readonly steps?: readonly DraftStep[];
  readonly minor?: readonly MinorUnit[];
  /** The facts that could not be discovered, each with the reason. */
  readonly gaps: readonly string[];
};

/** Describes the nodes whose sockets could not be read, or could not be attributed to units. */
const gapsOf = (nodes: readonly NodeFindings[]): readonly string[] => {
  const gap = (
    subject: string,
    isAffected: (node: NodeFindings) => boolean,
    reason: string,
  ): readonly string[] => {
    const affectedNodes = nodes.filter(isAffected).map(({ node }) => node);
    return affectedNodes.length === 0 ? [] : [`${subject} of ${affectedNodes.join(', ')}: ${reason}`];
  };
  return [
    ...gap(
      'ports and needs',
      ({ sockets }) => sockets !== undefined && sockets.listeners === undefined,
      'ss there cannot show which unit listens (it needs iproute2 5.9 and cgroup v2)',
    ),
    ...gap(
      'ports and needs',
      ({ sockets, hidesSockets }) => sockets === undefined && hidesSockets === true,
      'ss may not run there, or gives no answer in time',
    ),
  ];
};

/** Returns true if the unit listens on several nodes, but its instances have no connections to each other. */
const areInstancesUnconnected = (
  id: string,
  nodes: readonly NodeFindings[],
  { peerPorts }: UnitTraffic,
): boolean =>
  !peerPorts.has(id) &&
  nodes.filter(
    ({ units, sockets }) =>
      units.some((one) => one.unit === id && isRunning(one)) && tcpListenersOf(id, sockets).length > 0,
  ).length > 1;

const localPortsOf = (listeners: readonly Listener[]): readonly number[] => {
  const publicPorts = new Set(listeners.filter(({ host }) => !isLoopback(host)).map(({ port }) => port));
  return [...new Set(listeners.map(({ port }) => port))].filter((port) => !publicPorts.has(port));
};

/** Lists the units that are watched besides the services and the boot steps, whose names are in `existingNames`. */
const minorUnits = (
  nodes: readonly NodeFindings[],
  existingNames: ServiceNamesById,
): readonly MinorUnit[] => {
  const instances = nodes.flatMap(({ node, units }) =>
    units.filter((unit) => isNotable(unit) && !existingNames.has(unit.unit)).map((unit) => ({ node, unit })),
  );
  const byUnit = Map.groupBy(instances, ({ unit }) => unit.unit);
  const names = extendServiceNames(existingNames, [...byUnit.keys()]);
  return [...byUnit]
    .flatMap(([id, copies]) =>
      copies.slice(0, 1).map(({ unit }) => ({
        name: names.get(id) ?? id,
        unit,
        nodes: copies.map(({ node }) => node),
        isSystem: !isWrittenByAdmin(unit),
        isJob: !copies.some((copy) => isSystemDaemon(copy.unit)),
      })),
    )
    .toSorted((a, b) => a.name.localeCompare(b.name));
};

/** Selects the units that count as services, by unit name. */
const serviceUnitsIn = (nodes: readonly NodeFindings[]): ReadonlyMap<string, FoundUnit> => {
  const listeningUnits = new Set(
    nodes.flatMap(({ sockets }) => (sockets?.listeners ?? []).map(({ unit }) => unit)),
  );
  const units = new Map<string, FoundUnit>();
  for (const { units: nodeUnits } of nodes) {
    for (const unit of nodeUnits.filter(isServiceCandidate)) {
      // Without a unit file, nothing shows whether the unit was enabled or who installed it.
      const isCustomService = (isInAdminFolder(unit) && !isStartedManually(unit)) || unit.runsWithoutFile;
      const isService =
        isDaemon(unit) ||
        isPulledInDaemon(unit) ||
        listeningUnits.has(unit.unit) ||
        isCustomService ||
        unit.manager ||
        softwareOfUnit(unit);
      // The description and the start time are taken from a node on which it runs.
      const isBetter = !units.has(unit.unit) || isInactive(units.get(unit.unit)) || unit.manager;
      if (isService && isBetter) units.set(unit.unit, unit);
    }
  }
  return units;
};

type DraftContext = {
  readonly nodes: readonly NodeFindings[];
  readonly traffic: UnitTraffic;
  readonly names: ServiceNamesById;
  readonly groups: Groups;
  /** Returns the label of a service that is one of several groups with the same unit. */
  readonly labelOf: (id: string) => string | undefined;
};

const defaultPortsOf = (unit: FoundUnit): readonly number[] =>
  softwareOfUnit(unit)?.checks.flatMap(({ kind, port }) => (kind === 'dns' ? [] : port)) ?? [];

/**
 * Returns the TCP ports on which a unit listens. Where ss names no owners, these are the open default ports of its
 * software, unless another running program has the same default.
 */
const tcpPortsOf = (unit: FoundUnit, { units, sockets }: NodeFindings): readonly number[] => {
  if (sockets === undefined || sockets.listeners !== undefined)
    return tcpListenersOf(unit.unit, sockets).map(({ port }) => port);
  // A finished one-shot unit, such as Debian's postgresql.service, only starts other units.
  const servers = units.filter((one) => isRunning(one) && one.type !== 'oneshot');
  const { own = [], other = [] } = Object.groupBy(servers, (one) =>
    one.unit === unit.unit ? 'own' : 'other',
  );
  const otherPorts = other.flatMap(defaultPortsOf);
  return own.flatMap(defaultPortsOf).filter((port) => sockets.open.has(port) && !otherPorts.includes(port));
};

/** Returns the nodes that are members of the service, each with its TCP ports there. */
const portsByNode = (unit: FoundUnit, nodes: readonly NodeFindings[]): DraftService['ports'] => {
  // A daemon that still runs on other nodes is a member here too, even if it has exited successfully.
  const isMember = (copy: FoundUnit): boolean =>
    isServiceCandidate(isRunning(unit) && isDaemon(copy) ? { ...copy, isDone: false } : copy);
  const members = nodes.filter(({ units }) =>
    units.some((copy) => copy.unit === unit.unit && isMember(copy)),
  );
  return new Map(
    members.map((member) => [member.node, [...new Set(tcpPortsOf(unit, member))].toSorted((a, b) => a - b)]),
  );
};

/** Returns the services that this one depends on, each with the number of connections to it. */
const observedDependencies = (id: string, { traffic, names }: DraftContext): DraftService['needs'] => {
  const counts = new Map<string, number>();
  for (const [callee, count] of traffic.needs.get(id) ?? []) {
    const name = names.get(callee);
    if (name === undefined || withoutGroup(callee) === withoutGroup(id)) continue;
    // If two services call each other, only the more frequent direction is a dependency. The other is a callback.
    const reverseCount = traffic.needs.get(callee)?.get(id) ?? 0;
    if (count > reverseCount) counts.set(name, count);
  }
  return counts;
};

const draftService = (unit: FoundUnit, context: DraftContext): DraftService => {
  const { nodes, traffic, names, groups, labelOf } = context;
  const id = unit.unit;
  const known = softwareOfUnit(unit);
  const calleeNames = (callees: Iterable<string>, matches: (pair: string) => boolean): readonly string[] =>
    [...callees].flatMap((callee) => (matches(`${id} ${callee}`) ? (names.get(callee) ?? []) : []));
  const copies = nodes.flatMap(({ units }) => units.filter((copy) => copy.unit === id));
  const group = labelOf(id);
  const reportedGroups = groups.get(id);
  const isEachStandalone = reportedGroups !== undefined && !hasGroups(reportedGroups);
  const isGroupUnknown = group === undefined && reportedGroups !== undefined && !isEachStandalone;
  const peerPorts = traffic.peerPorts.get(id);
  const unwatchedPeers = peerPorts ? unwatchedPeersOf(unit, nodes, peerPorts) : [];
  const ports = portsByNode(unit, nodes);
  const hasGuessedPorts =
    nodes.every(({ node, sockets }) => !ports.get(node)?.length || !sockets?.listeners) &&
    ports.values().some(({ length }) => length > 0);
  return {
    id,
    name: names.get(id) ?? id,
    unit: { ...withRelationsOf(unit, copies), unit: withoutGroup(id) },
    software: known,
    ...(group !== undefined && { group }),
    ...(isGroupUnknown && { isGroupUnknown }),
    ...(isEachStandalone && { hasStandaloneMembers: true }),
    ports,
    ...(hasGuessedPorts && { hasGuessedPorts }),
    localPorts: localPortsOf(nodes.flatMap(({ sockets }) => tcpListenersOf(id, sockets))),
    // A monitoring program does not depend on the services that it connects to.
    needs: known?.isMonitor ? new Map() : observedDependencies(id, context),
    sameNodeNeeds: calleeNames(traffic.needs.get(id)?.keys() ?? [], (pair) => !traffic.remote.has(pair)),
    mayCall: calleeNames(traffic.guessed.size > 0 ? names.keys() : [], (pair) => traffic.guessed.has(pair)),
    peerPorts: [...(peerPorts ?? [])].toSorted((a, b) => a - b),
    ...(unwatchedPeers.length > 0 && { unwatchedPeers }),
    hasUnconnectedMembers: areInstancesUnconnected(id, nodes, traffic),
  };
};

const draftWithGroups = (
  rawFindings: readonly NodeFindings[],
  earlierNames: ServiceNamesById,
  groups: Groups,
): Draft => {
  const { nameOn, labelOf } = groupUnits(groups, (unit) => earlierNames.has(unit));
  const nodes = mergePools(rawFindings).map((findings) =>
    renameUnits(findings, (unit) => nameOn(findings.node, unit)),
  );
  const traffic = unitTrafficOf(nodes);
  const units = serviceUnitsIn(nodes);
  const names = assignServiceNames(
    [...units.keys()],
    earlierNames,
    labelOf,
    (id) => units.get(id)?.serviceName,
  );
  const context: DraftContext = { nodes, traffic, names, groups, labelOf };
  const services = [...units.values()].map((unit) => draftService(unit, context));
  services.sort((a, b) => a.name.localeCompare(b.name));
  const steps = stepsIn(rawFindings, services, (stepUnits) => extendServiceNames(names, stepUnits));
  return {
    services,
    steps,
    minor: minorUnits(
      nodes,
      new Map([...names, ...steps.map(({ unit, name }) => [unit.unit, name] as const)]),
    ),
    gaps: gapsOf(nodes),
  };
};

/**
 * Drafts the services: units that the boot starts, that listen on a port, run known software, or were installed by an
 * administrator. `earlierNames` holds the names that earlier drafts assigned, which are kept.
 */
export const draftOf = (
  rawFindings: readonly NodeFindings[],
  earlierNames: ServiceNamesById = new Map(),
  groups: Groups = new Map(),
): Draft => {
  const draft = draftWithGroups(rawFindings, earlierNames, groups);
  const unjoinedUnits = unitsWithFailedJoins(draft, groups, rawFindings);
  if (unjoinedUnits.length === 0) return draft;
  // The members become one service with a quorum, so that the diagnosis reports their split.
  const intendedGroups = new Map([...groups].filter(([unit]) => !unjoinedUnits.includes(unit)));
  const merged = draftWithGroups(rawFindings, earlierNames, intendedGroups);
  const services = merged.services.map((service) =>
    unjoinedUnits.includes(service.id) ? { ...service, hasUnconnectedMembers: false } : service,
  );
  return { ...merged, services };
};
