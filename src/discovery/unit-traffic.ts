/** Finds which units call which, from the open and recently closed TCP connections of all nodes. Pure. */

import type { NodeName } from '../model/inventory.ts';
import { isServiceCandidate } from './classify-units.ts';
import type { FoundUnit } from './found-unit.ts';
import { serversBehind } from './listeners.ts';
import type { AddressIndex, NodeFindings } from './node-findings.ts';
import { createAddressIndex, isLoopback, softwareOfUnit, tcpListenersOf } from './node-findings.ts';
import type { ConnectionEnds, Listener } from './node-queries.ts';

export type UnitTraffic = {
  /** How many connections were seen from one unit to another. */
  readonly needs: Map<string, Map<string, number>>;
  /** By unit: the ports on which its instances on different nodes are connected to each other. */
  readonly peerPorts: Map<string, Set<number>>;
  /** By `NODE UNIT`: the units on that node that have a connection to the unit. */
  readonly callers: Map<string, Set<string>>;
  /** The pairs `CALLER CALLEE` of units that are connected over a non-loopback address. */
  readonly remote: Set<string>;
  /** The pairs `CALLER CALLEE` that are only guessed from closed connections. */
  readonly guessed: Set<string>;
};

const countConnection = ({ needs }: UnitTraffic, from: string, to: string, increment = 1): void => {
  const counts = needs.get(from) ?? new Map<string, number>();
  needs.set(from, counts.set(to, (counts.get(to) ?? 0) + increment));
};

type Callers = { readonly units: readonly string[]; readonly isGuess: boolean };

/**
 * Finds the units of a node that may make short-lived connections to this port. Load balancers that may have a backend
 * there are certain. Otherwise application servers, unknown servers and monitoring programs are a guess.
 */
const shortLivedCallers = ({ units, sockets }: NodeFindings, port: number): Callers => {
  const unitsWhere = (predicate: (unit: FoundUnit) => boolean | undefined): readonly string[] =>
    units.filter((unit) => isServiceCandidate(unit) && predicate(unit)).map(({ unit }) => unit);
  const mayUsePort = ({ configuration }: FoundUnit): boolean =>
    !configuration?.upstreams.length || configuration.upstreams.some((one) => (one.port ?? port) === port);
  const balancers = unitsWhere((unit) => softwareOfUnit(unit)?.isLoadBalancer && mayUsePort(unit));
  if (balancers.length > 0) return { units: balancers, isGuess: false };
  const applications = unitsWhere((unit) => softwareOfUnit(unit)?.runsApplications);
  const mayCall = (unit: FoundUnit): boolean =>
    tcpListenersOf(unit.unit, sockets).length > 0 &&
    (softwareOfUnit(unit) === undefined ||
      (softwareOfUnit(unit)?.isMonitor === true && applications.length === 0));
  return { units: [...applications, ...unitsWhere(mayCall)], isGuess: true };
};

/** The units to which a load balancer passes a connection to this listener; empty for any other listener. */
const backendUnits = (
  nodes: readonly NodeFindings[],
  addresses: AddressIndex,
  node: NodeName,
  { unit, port }: Listener,
) => {
  const balancer = nodes.find((one) => one.node === node)?.units.find((one) => one.unit === unit);
  const servers = serversBehind(balancer?.configuration?.listeners, port);
  return new Set(servers.flatMap((server) => addresses.listenerAt(node, server)?.listener.unit ?? []));
};

/** Adds the outgoing connections of one node. A call to a load balancer also counts for the units behind its port. */
const addOpenConnections = (
  traffic: UnitTraffic,
  { node, sockets }: NodeFindings,
  addresses: AddressIndex,
  nodes: readonly NodeFindings[],
): void => {
  for (const { unit, local, peer } of sockets?.connections ?? []) {
    // This is the accepting end; the calling one is listed, too.
    if (addresses.listenerAt(node, local)?.listener.unit === unit) continue;
    const server = addresses.listenerAt(node, peer);
    if (server === undefined) continue;
    const { listener } = server;
    if (listener.unit !== unit) {
      countConnection(traffic, unit, listener.unit);
      if (!isLoopback(peer.host)) traffic.remote.add(`${unit} ${listener.unit}`);
      for (const backendUnit of backendUnits(nodes, addresses, server.node, listener)) {
        countConnection(traffic, unit, backendUnit);
        traffic.remote.add(`${unit} ${backendUnit}`);
      }
      const key = `${node} ${listener.unit}`;
      traffic.callers.set(key, (traffic.callers.get(key) ?? new Set()).add(unit));
    } else if (server.node !== node)
      traffic.peerPorts.set(unit, (traffic.peerPorts.get(unit) ?? new Set()).add(listener.port));
  }
};

/** TIME-WAIT lasts a minute. In that time a health check closes about 30 connections, a stopping member one or two. */
const MIN_CLOSED_CONNECTIONS = 3;

/**
 * Returns true if the node's unit takes part in leader elections. Such members close many connections to each other.
 */
const isElecting = ({ units }: NodeFindings, id: string): boolean =>
  units.some((unit) => {
    const quorum = unit.unit === id ? softwareOfUnit(unit)?.quorum : undefined;
    return quorum !== undefined && quorum.votes === undefined;
  });

/** The findings of a node, with the results of `shortLivedCallers` so far, by port. */
type CallingNode = NodeFindings & { readonly callersByPort: Map<number, Callers> };

/** Finds the client and the server of a closed connection on `node`; undefined unless they are two watched nodes. */
const clientAndServerOf = (node: NodeName, { local, peer }: ConnectionEnds, addresses: AddressIndex) => {
  const localServer = addresses.listenerAt(node, local);
  const server = localServer ?? addresses.listenerAt(node, peer);
  const clientNode = localServer === undefined ? node : addresses.nodeAt(node, peer.host);
  if (server === undefined || clientNode === undefined || clientNode === server.node) return undefined;
  return { clientNode, server };
};

/** Returns the only unit of the client node that can have made a closed connection to this listener. */
const soleCallerOf = (traffic: UnitTraffic, client: CallingNode, { unit: serverUnit, port }: Listener) => {
  const callers = client.callersByPort.get(port) ?? shortLivedCallers(client, port);
  client.callersByPort.set(port, callers);
  const [unit] = callers.units;
  if (unit === undefined || callers.units.length > 1 || unit === serverUnit) return undefined;
  const connectedUnits = [...(traffic.callers.get(`${client.node} ${serverUnit}`) ?? [])];
  if (connectedUnits.some((other) => other !== unit)) return undefined;
  const mayBePeerTraffic = traffic.peerPorts.get(serverUnit)?.has(port) || isElecting(client, serverUnit);
  return mayBePeerTraffic ? undefined : { unit, isGuess: callers.isGuess };
};

/**
 * Adds dependencies from TIME-WAIT sockets, which have no owner. A connection is attributed to the node's only unit
 * that makes short-lived ones, unless it may belong to another connected service or to a member of the same group.
 * Connections within a node are ignored, because scripts and checks over ssh make them too.
 */
const addClosedConnections = (
  traffic: UnitTraffic,
  { node, sockets }: NodeFindings,
  addresses: AddressIndex,
  nodesByName: ReadonlyMap<NodeName, CallingNode>,
): void => {
  const counts = new Map<string, number>();
  for (const ends of sockets?.closed ?? []) {
    const call = clientAndServerOf(node, ends, addresses);
    if (call === undefined) continue;
    const { clientNode, server } = call;
    const client = nodesByName.get(clientNode);
    const caller = client && soleCallerOf(traffic, client, server.listener);
    if (caller === undefined) continue;
    const serverUnit = server.listener.unit;
    const key = `${clientNode} ${server.node} ${serverUnit}`;
    const count = (counts.get(key) ?? 0) + 1;
    counts.set(key, count);
    if (count < MIN_CLOSED_CONNECTIONS) continue;
    if (caller.isGuess) {
      traffic.guessed.add(`${caller.unit} ${serverUnit}`);
      continue;
    }
    traffic.remote.add(`${caller.unit} ${serverUnit}`);
    // The connections below the threshold are added when it is reached.
    countConnection(traffic, caller.unit, serverUnit, count === MIN_CLOSED_CONNECTIONS ? count : 1);
  }
};

/**
 * Returns the hosts that are not watched, and with which the unit talks on one of its `peerPorts`. An incoming
 * connection counts only on a port that its software does not use for clients.
 */
export const unwatchedPeersOf = (
  unit: FoundUnit,
  nodes: readonly NodeFindings[],
  peerPorts: ReadonlySet<number>,
): readonly string[] => {
  const watchedHosts = new Set(
    nodes.flatMap(({ address, sockets }) => [
      address,
      ...(sockets?.addresses ?? []),
      ...(sockets?.formerAddresses ?? []),
    ]),
  );
  const clientPorts = new Set(softwareOfUnit(unit)?.checks.map(({ port }) => port));
  const memberPorts = peerPorts.difference(clientPorts);
  const hosts = nodes
    .flatMap(({ sockets }) => sockets?.connections ?? [])
    .filter((connection) => connection.unit === unit.unit)
    .filter(({ local, peer }) => peerPorts.has(peer.port) || memberPorts.has(local.port))
    .map(({ peer }) => peer.host)
    .filter((host) => !isLoopback(host) && !watchedHosts.has(host));
  return [...new Set(hosts)].toSorted();
};

export const unitTrafficOf = (nodes: readonly NodeFindings[]): UnitTraffic => {
  const addresses = createAddressIndex(nodes);
  const traffic: UnitTraffic = {
    needs: new Map(),
    peerPorts: new Map(),
    callers: new Map(),
    remote: new Set(),
    guessed: new Set(),
  };
  for (const findings of nodes) addOpenConnections(traffic, findings, addresses, nodes);
  const byNode = new Map(
    nodes.map((one) => [one.node, { ...one, callersByPort: new Map<number, Callers>() }]),
  );
  for (const findings of nodes) addClosedConnections(traffic, findings, addresses, byNode);
  return traffic;
};
