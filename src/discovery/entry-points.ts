/**
 * Finds the entry points of a cluster: listening ports that the checks of its services do not cover. Each gets a check,
 * and is remembered between runs so that its loss is noticed. A port passes through `entryPointCandidates`,
 * `probeCandidatePort`, `mergeSavedPorts` and `discoveredEntryPoints`, in that order.
 *
 * The fields of a `SeenPort` have the names that they have in the state file:
 * - `sort` is `moving` on a floating address, `own` if the port belongs to a watched service, and otherwise `stray`.
 * - `asked` is the kind and route of the check that worked, if one did.
 * - `isCalled` means that the port has, or probably has, clients.
 */

import { baseName } from '../config/topology/known-software.ts';
import { checkSchema } from '../config/topology/schema.ts';
import { BELOW_500, hostPort, isFrontPage } from '../model/checks/kinds.ts';
import { MANAGERS } from '../model/cluster-managers.ts';
import { containerName, DOCKER_UNITS, isContainer } from '../model/containers.ts';
import { entryPointTarget } from '../model/inventory.ts';
import { SSH_PORT } from '../model/partners.ts';
import { isUserUnit, systemdName } from '../model/topology/service-units.ts';
import { ENTRY_POINT_SCHEDULE, type EntryPoint } from '../model/topology.ts';
import type { Prober } from '../observe/checks/prober.ts';
import { checksUsedOn, type DiscoveryResult, portOverrides } from './discovery-result.ts';
import type { DraftService } from './draft.ts';
import type { FoundUnit } from './found-unit.ts';
import { createAddressIndex, isAnyAddress, isLoopback } from './node-findings.ts';
import type { Listener } from './node-queries.ts';
import { type ConnectionEnds, openPortEntry, type SeenPort, unitStateEntry } from './node-queries.ts';
import { isBadRequest } from './port-probing.ts';
import { FIRST_EPHEMERAL_PORT, mayLeadToMariadb, NON_HTTP_PORTS, stablePorts } from './port-rules.ts';

/** Identifies a port by its node or, if it may move between nodes, by its floating address. */
export const portKey = ({ sort, node, host, port }: SeenPort): string =>
  `${sort === 'moving' ? host : node} ${port}`;

/** The units of cluster managers, such as Pacemaker, which move addresses between nodes. */
const MANAGER_UNITS = Object.values(MANAGERS).flatMap(({ units }) => units);
/** The ports of these units belong to the programs or containers that they run, and not to their own services. */
const RUNNER_UNITS = [...MANAGER_UNITS, ...DOCKER_UNITS];
/** On any other port, an API may answer a request for its front page with 500. */
const WEB_PORT = 80;
/** The limit for one node, which may list thousands of ports. */
const PORTS_MAX = 256;

/** A port that has not been probed yet. With no `kindsToTry`, it is only remembered. */
type Candidate = SeenPort & { readonly kindsToTry: readonly ('http' | 'tcp')[] };

const serviceAt = ({ draft }: DiscoveryResult, node: string, unit: string) =>
  draft.services.find((one) => one.unit.unit === unit && one.ports.has(node));

/** The kinds of the service's checks that go to this port of the node. */
const checkKindsAt = ({ checks }: DiscoveryResult, service: DraftService, node: string, port: number) =>
  checksUsedOn(checks, service, node).flatMap((check) =>
    (portOverrides(service, node, checks)?.get(check.port) ?? check.port) === port ? check.kind : [],
  );

type NodeContext = {
  readonly node: string;
  readonly address: string;
  /** The node's open and recently closed connections, except those of consoles. */
  readonly connections: readonly ConnectionEnds[];
  readonly floatingAddresses: readonly string[];
  /** Whether the peer of a connection is outside the cluster. */
  readonly isExternal: (ends: ConnectionEnds) => boolean;
};

const maySpeakHttp = (
  port: number,
  service: DraftService | undefined,
  hasExternalClients: () => boolean,
): boolean => {
  if (NON_HTTP_PORTS.has(port)) return false;
  if (service === undefined) return true;
  if (!service.software) return hasExternalClients();
  return service.software.checks.some((check) => isFrontPage(checkSchema.parse(check)));
};

/** Returns one candidate for each floating address that the listener serves, or else at most one for its node. */
const candidatesFor = (
  discovery: DiscoveryResult,
  { node, address, connections, floatingAddresses, isExternal }: NodeContext,
  { unit, port, host: boundHost }: Listener,
  service: DraftService | undefined,
): Candidate[] => {
  const clients = connections.filter(({ local }) => local.port === port);
  const httpKinds = maySpeakHttp(port, service, () => clients.some(isExternal)) ? (['http'] as const) : [];
  const isPublicWebPort = isAnyAddress(boundHost) && (port === 80 || port === 443);
  const floatingHosts = floatingAddresses.filter(
    (host) => isPublicWebPort || boundHost === host || clients.some(({ local }) => local.host === host),
  );
  const isCalled =
    isPublicWebPort || service?.software?.isLoadBalancer || clients.length + floatingHosts.length > 0;
  const candidate = { node, unit, port, isCalled, kindsToTry: [...httpKinds, 'tcp'] as const };
  if (floatingHosts.length > 0) return floatingHosts.map((host) => ({ ...candidate, host, sort: 'moving' }));

  const host = isAnyAddress(boundHost) ? address : boundHost;
  if (!service) return isCalled || !isLoopback(host) ? [{ ...candidate, host, sort: 'stray' }] : [];
  if (!stablePorts(service.ports, node).includes(port)) return [];
  const hasHealthCheck = checkKindsAt(discovery, service, node, port).some((kind) => kind !== 'tcp');
  return [
    { ...candidate, host, sort: 'own', kindsToTry: hasHealthCheck || isLoopback(host) ? [] : httpKinds },
  ];
};

/** An ephemeral port changes with each start, and MariaDB blocks a host that often connects without a login. */
const isCheckable = ({ protocol, port, unit }: Listener, units: readonly FoundUnit[]): boolean =>
  protocol === 'tcp' &&
  port < FIRST_EPHEMERAL_PORT &&
  !mayLeadToMariadb(
    units.find((one) => one.unit === unit),
    port,
  );

/** Lists the listening ports that may be entry points. Pure. */
export const entryPointCandidates = (discovery: DiscoveryResult): readonly Candidate[] => {
  const { nodeAt } = createAddressIndex(discovery.nodes);
  return discovery.nodes.flatMap(({ node, address, units, sockets }) => {
    const { listeners = [], connections = [], closed = [], addedAddresses = [] } = sockets ?? {};
    const isExternal = ({ peer }: ConnectionEnds): boolean => nodeAt(node, peer.host) === undefined;
    // Connections from a host that also has an ssh session may be the checks of a console, so they are ignored.
    const logins = connections.filter((ends) => ends.local.port === SSH_PORT && isExternal(ends));
    const consoleHosts = new Set(logins.map(({ peer }) => peer.host));
    const context: NodeContext = {
      node,
      address,
      connections: [...connections, ...closed].filter(({ peer }) => !consoleHosts.has(peer.host)),
      floatingAddresses: units.some(({ unit }) => MANAGER_UNITS.includes(unit)) ? addedAddresses : [],
      isExternal,
    };
    return listeners.slice(0, PORTS_MAX).flatMap((listener) => {
      if (!isCheckable(listener, units)) return [];
      const { unit } = listener;
      if (RUNNER_UNITS.includes(unit)) return candidatesFor(discovery, context, listener, undefined);
      const service = serviceAt(discovery, node, unit);
      return service || isUserUnit(unit) ? candidatesFor(discovery, context, listener, service) : [];
    });
  });
};

/** Builds the entry point of a port with the check that has worked there, or else with a TCP check. */
const entryPointFor = ({
  node,
  unit,
  host,
  port,
  sort,
  isCalled,
  asked: workingCheck,
}: SeenPort): EntryPoint => {
  const { kind, isFromNode } = workingCheck ?? { kind: 'tcp', isFromNode: isLoopback(host) };
  const owner = `${RUNNER_UNITS.includes(unit) ? 'run by' : 'of'} ${isContainer(unit) ? containerName(unit) : baseName(systemdName(unit))}`;
  const id = hostPort(host, port);
  const request = kind === 'tcp' ? { kind } : { kind, path: '/', status: BELOW_500, fields: [] };
  return {
    title: `${sort === 'moving' ? id : `port ${port}`} ${owner}`,
    // `fall` is high because moving an address to another node takes some seconds.
    check: { ...ENTRY_POINT_SCHEDULE, ...request, id, host, port, fall: 4 },
    holder: { node, moves: sort === 'moving' },
    ...(sort !== 'own' && isUserUnit(unit) && { userUnit: unit }),
    ...(isFromNode && { from: node }),
    ...(!isCalled && { isMinor: true }),
  };
};

/** Probes a port and sets `asked` to the first kind and route of check that works. Without one, `asked` is absent. */
export const probeCandidatePort = async (
  { kindsToTry, ...port }: Candidate,
  prober: Prober,
  signal: AbortSignal,
) => {
  for (const isFromNode of isLoopback(port.host) ? [true] : [false, true])
    for (const kind of kindsToTry) {
      const probedPort: SeenPort = { ...port, asked: { kind, isFromNode } };
      const result = await prober.probe(entryPointTarget(entryPointFor(probedPort)), signal);
      const { phases, response } = result;
      // The console may have been opened during the outage.
      const outageStatuses = [502, 503, 504, ...(port.port === WEB_PORT ? [500] : [])];
      const isOutage = port.isCalled && response?.kind === 'http' && outageStatuses.includes(response.status);
      if ((result.ok && !isBadRequest(result)) || isOutage) return probedPort;
      // This route reaches the port, so another route would not help.
      if (phases.connectMs !== undefined && kind === kindsToTry.at(-1)) return port;
    }
  return port;
};

const lastPollOf = ({ nodes }: DiscoveryResult, node: string) =>
  nodes.find((one) => one.node === node)?.running;

const isSeenOpen = (discovery: DiscoveryResult, { node, port }: SeenPort): boolean =>
  lastPollOf(discovery, node)?.has(openPortEntry(port)) === true;

const isUnitSeenActive = (discovery: DiscoveryResult, { node, unit }: SeenPort): boolean =>
  lastPollOf(discovery, node)?.has(unitStateEntry({ unit, active: 'active' })) === true;

/**
 * Entry points with the same title are alternatives, of which only the best state is reported (see
 * diagnose/signals/entry-points.ts). The article changes the title, so that a working peer does not hide this one.
 */
const reportedSeparately = (entryPoint: EntryPoint): EntryPoint => ({
  ...entryPoint,
  title: `the ${entryPoint.title}`,
});

/** A service's port is an entry point if a check has worked there, or if nothing else would report that it closed. */
const serviceEntryPoint = (discovery: DiscoveryResult, seenPort: SeenPort): EntryPoint | undefined => {
  const { node, unit, port, asked: workingCheck } = seenPort;
  const service = serviceAt(discovery, node, unit);
  if (service === undefined) return undefined;
  const entryPoint = { ...entryPointFor(seenPort), holder: { node, service: service.name } };
  const hasClosedUnnoticed =
    !isSeenOpen(discovery, seenPort) &&
    isUnitSeenActive(discovery, seenPort) &&
    checkKindsAt(discovery, service, node, port).length === 0;
  if (!hasClosedUnnoticed) return workingCheck ? entryPoint : undefined;
  const isOpenElsewhere = discovery.ports?.some(
    (one) => one.unit === unit && one.port === port && isSeenOpen(discovery, one),
  );
  if (isOpenElsewhere && service.takesTurns) return undefined;
  return isOpenElsewhere ? reportedSeparately({ ...entryPoint, isMinor: true }) : entryPoint;
};

/** Returns an entry point for each port that passed a probe, or that has closed while its service still runs. Pure. */
export const discoveredEntryPoints = (discovery: DiscoveryResult): readonly EntryPoint[] =>
  (discovery.ports ?? []).flatMap((seenPort) => {
    const { node, sort, asked: workingCheck } = seenPort;
    if (sort === 'own') return serviceEntryPoint(discovery, seenPort) ?? [];
    // A saved port may be on a node that this run has not polled. A floating address is tied to no node.
    const isWatched = sort === 'moving' || lastPollOf(discovery, node) !== undefined;
    return workingCheck && isWatched ? entryPointFor(seenPort) : [];
  });

/** A port that has been closed for this long is assumed to be closed on purpose, and is forgotten. */
const FORGET_AFTER_MS = 24 * 3_600_000;

/** Merges the ports of this run with those of earlier runs. A port that once served HTTP keeps its HTTP check. Pure. */
export const mergeSavedPorts = (
  discovery: DiscoveryResult,
  savedPorts: readonly SeenPort[],
  nowMs: number,
) => {
  // Each saved port counts as missing since now at the latest. The loop replaces those that this run has seen.
  const portsByKey = new Map<string, SeenPort>(
    savedPorts.map((seenPort) => [portKey(seenPort), { missedMs: nowMs, ...seenPort }]),
  );
  for (const seenPort of discovery.ports ?? []) {
    const siblings = savedPorts.filter(({ node, unit }) => node === seenPort.node && unit === seenPort.unit);
    // A port that appears while another is missing may be a typo in a configuration, and disappear with the fix.
    const mayBeTemporary = [seenPort, ...siblings].some((one) => !isSeenOpen(discovery, one));
    if (siblings.length > 0 && mayBeTemporary && !portsByKey.has(portKey(seenPort))) continue;
    const { asked: workingCheck, isCalled = false } = portsByKey.get(portKey(seenPort)) ?? {};
    const savedHttpCheck = workingCheck?.kind === 'http' &&
      seenPort.asked?.kind !== 'http' && { asked: workingCheck };
    portsByKey.set(portKey(seenPort), {
      ...seenPort,
      ...savedHttpCheck,
      isCalled: isCalled || seenPort.isCalled,
    });
  }
  return [...portsByKey.values()].filter(({ missedMs = nowMs }) => nowMs - missedMs < FORGET_AFTER_MS);
};
