/** Derives the services of a cluster and their dependencies from the answers of all nodes. Pure. */

import { type KnownSoftware, knownSoftware } from '../config/topology/known.ts';
import type { NodeName } from '../model/inventory.ts';
import { systemdName } from '../model/topology/service-units.ts';
import { isInactive, isRunning } from '../model/unit.ts';
import type { HostPort } from '../observe/systemd/sockets.ts';
import type { FoundUnit } from './found-unit.ts';
import { type Groups, groupUnits, hasGroups, renamed, withoutGroup } from './group-units.ts';
import {
  isCandidate,
  isDaemon,
  isManual,
  isNotable,
  isOwn,
  isPulledInDaemon,
  isSystemDaemon,
  isWritten,
} from './intent.ts';
import { serversBehind } from './listeners.ts';
import type { FoundSockets, Listener } from './node-answers.ts';
import { type DraftStep, stepsIn, withRelationsOf } from './steps.ts';

export type NodeFindings = {
  readonly node: NodeName;
  /** Host name or address by which the configuration knows it. */
  readonly address: string;
  readonly units: readonly FoundUnit[];
  /** The sockets, with the connections of all rounds so far; undefined until the node has listed them. */
  readonly sockets?: FoundSockets;
  /** The running units and open ports of the last answer, as `parseRunning` returns them. */
  readonly running?: ReadonlySet<string>;
  /** The node was asked for its sockets, and did not list them. */
  readonly hidesSockets?: boolean;
};

export type DraftService = {
  /** The unit's name, or a name for the group if the members of the unit belong to several groups. */
  readonly id: string;
  readonly name: string;
  readonly unit: FoundUnit;
  readonly known?: KnownSoftware;
  /** The label that distinguishes this group from others with the same unit: "orders". */
  readonly group?: string;
  /** The unit's members form several groups, and the group of these members is unknown. */
  readonly isUnplaced?: true;
  /** Each member reports that it is in no group with others. */
  readonly areAlone?: true;
  /** The members that have reported their group. Their checks are known to work, whatever `ports` says. */
  readonly answering?: readonly NodeName[];
  /** By node: the TCP ports on which the service listens, in ascending order. */
  readonly ports: ReadonlyMap<NodeName, readonly number[]>;
  /** Only programs on its own node can reach these ports. */
  readonly localPorts: readonly number[];
  /** How many connections were seen to each service that it needs. */
  readonly needs: ReadonlyMap<string, number>;
  /** The entries of `needs` that the service reaches only over the loopback address. */
  readonly sameNodeNeeds?: readonly string[];
  /** The services that it probably calls, judging by closed connections. */
  readonly mayCall?: readonly string[];
  /** The ports on which its members are connected to each other. */
  readonly peerPorts: readonly number[];
  /** The service runs on several nodes, but its members are not connected to each other: each works for itself. */
  readonly isApart: boolean;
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

const listenersOf = (unit: string, sockets: FoundSockets | undefined): readonly Listener[] =>
  (sockets?.listeners ?? []).filter((one) => one.unit === unit && one.protocol === 'tcp');

/** `worker@1.service` → `worker@`. */
const templateOf = (unit: string): string | undefined => /^[^@/]+@(?=.*\.service$)/u.exec(unit)?.[0];

/** Returns true if instances on one node listen on different ports, like `redis-server@6379` and `@6380`. */
const haveOwnPorts = (instances: readonly { readonly node: NodeName; readonly port?: number }[]): boolean => {
  const byNode = Map.groupBy(instances, ({ node }) => node);
  return [...byNode.values()].some((here) => new Set(here.flatMap(({ port }) => port ?? [])).size > 1);
};

/**
 * Finds the templates whose instances are interchangeable: those named by a number or after their node. Instances with
 * other names, such as those of databases, or with their own ports, differ and need separate checks.
 */
const pools = (found: readonly NodeFindings[]): ReadonlySet<string> => {
  const instances = found.flatMap(({ node, units, sockets }) =>
    units.filter(isCandidate).flatMap(({ unit }) => {
      const template = templateOf(unit);
      const name = unit.slice(template?.length).replace(/\.service$/u, '');
      const port = listenersOf(unit, sockets)[0]?.port;
      const isNumber = /^\d+$/u.test(name) && Number(name) !== port;
      const isAlike = isNumber || name === node || name === node.replace(/\..*/su, '');
      return template === undefined ? [] : [{ template, name, isAlike, node, port }];
    }),
  );
  const isPool = (all: typeof instances): boolean =>
    all.every(({ isAlike }) => isAlike) &&
    new Set(all.map(({ name }) => name)).size > 1 &&
    !haveOwnPorts(all);
  const byTemplate = Map.groupBy(instances, ({ template }) => template);
  return new Set([...byTemplate].flatMap(([template, all]) => (isPool(all) ? [template] : [])));
};

/** Merges the instances of each such template into one unit: `worker@*.service`. */
const withPools = (found: readonly NodeFindings[]): readonly NodeFindings[] => {
  const templates = pools(found);
  if (templates.size === 0) return found;
  const poolOf = (unit: string): string =>
    templates.has(templateOf(unit) ?? '') ? `${templateOf(unit)}*.service` : unit;
  return found.map((findings) => renamed(findings, poolOf));
};

export const isLoopback = (host: string): boolean => /^(?:127\.|::1$)/u.test(host);
export const isAnyAddress = (host: string): boolean => host === '0.0.0.0' || host === '::' || host === '*';

type Places = ReturnType<typeof placesOf>;

/** Finds the unit that a connection reaches, from the sockets of all nodes. */
export const placesOf = (found: readonly NodeFindings[]) => {
  const own = new Map(
    found.map(({ node, address, sockets }) => [node, new Set([address, ...(sockets?.addresses ?? [])])]),
  );
  const former = new Map(found.map(({ node, sockets }) => [node, new Set(sockets?.formerAddresses)]));
  const listeners = new Map(
    found.flatMap(({ node, sockets }) =>
      (sockets?.listeners ?? [])
        .filter(({ protocol }) => protocol === 'tcp')
        .map((one) => [`${node} ${isAnyAddress(one.host) ? '*' : one.host} ${one.port}`, one] as const),
    ),
  );
  /** Container bridges have the same address on every node, so a shared address means the local node or none. */
  const nodeAt = (from: NodeName, host: string): NodeName | undefined => {
    if (isLoopback(host) || own.get(from)?.has(host)) return from;
    const having = (all: typeof own): readonly NodeName[] =>
      [...all].flatMap(([node, addresses]) => (addresses.has(host) ? [node] : []));
    const now = having(own);
    const [only, ...others] = now.length > 0 ? now : having(former);
    return others.length === 0 ? only : undefined;
  };
  return {
    /** The node to which this address leads from a node; undefined for hosts that are not watched. */
    nodeAt,
    /** The listener that a connection from a node to this address reaches; undefined for hosts that are not watched. */
    reached: (from: NodeName, { host, port }: HostPort) => {
      const node = nodeAt(from, host);
      const listener = listeners.get(`${node} ${host} ${port}`) ?? listeners.get(`${node} * ${port}`);
      return node === undefined || listener === undefined ? undefined : { node, listener };
    },
  };
};

type Traffic = {
  /** How many connections were seen from one unit to another. */
  readonly needs: Map<string, Map<string, number>>;
  readonly peerPorts: Map<string, Set<number>>;
  /** By `NODE UNIT`: the units on that node that have a connection to the unit. */
  readonly callers: Map<string, Set<string>>;
  /** The pairs `CALLER CALLEE` of units that are connected over a non-loopback address. */
  readonly remote: Set<string>;
  /** The pairs `CALLER CALLEE` that are only guessed from closed connections. */
  readonly guessed: Set<string>;
};

const countConnection = ({ needs }: Traffic, from: string, to: string, by = 1): void => {
  const counts = needs.get(from) ?? new Map<string, number>();
  needs.set(from, counts.set(to, (counts.get(to) ?? 0) + by));
};

const softwareOf = ({ unit, program }: FoundUnit): KnownSoftware | undefined => knownSoftware(unit, program);

type Callers = { readonly units: readonly string[]; readonly isGuess: boolean };

/**
 * Finds the units of a node that may make short-lived connections to this port. Load balancers that may have a backend
 * there are certain. Otherwise application servers, unknown servers and monitoring programs are a guess.
 */
const shortCallersOn = ({ units, sockets }: NodeFindings, port: number): Callers => {
  const unitsWhere = (isMeant: (unit: FoundUnit) => boolean | undefined): readonly string[] =>
    units.filter((unit) => isCandidate(unit) && isMeant(unit)).map(({ unit }) => unit);
  const mayUsePort = ({ configuration }: FoundUnit): boolean =>
    !configuration?.upstreams.length || configuration.upstreams.some((one) => (one.port ?? port) === port);
  const balancers = unitsWhere((unit) => softwareOf(unit)?.balances && mayUsePort(unit));
  if (balancers.length > 0) return { units: balancers, isGuess: false };
  const applications = unitsWhere((unit) => softwareOf(unit)?.runsApplications);
  const mayCall = (unit: FoundUnit): boolean =>
    listenersOf(unit.unit, sockets).length > 0 &&
    (softwareOf(unit) === undefined || (softwareOf(unit)?.observes === true && applications.length === 0));
  return { units: [...applications, ...unitsWhere(mayCall)], isGuess: true };
};

/** The units to which a load balancer passes a connection to this listener; empty for any other listener. */
const unitsBehind = (
  found: readonly NodeFindings[],
  places: Places,
  node: NodeName,
  { unit, port }: Listener,
) => {
  const balancer = found.find((one) => one.node === node)?.units.find((one) => one.unit === unit);
  const servers = serversBehind(balancer?.configuration?.listeners, port);
  return new Set(servers.flatMap((server) => places.reached(node, server)?.listener.unit ?? []));
};

const addOpenConnections = (
  traffic: Traffic,
  { node, sockets }: NodeFindings,
  places: Places,
  found: readonly NodeFindings[],
): void => {
  for (const { unit, local, peer } of sockets?.connections ?? []) {
    // This is the accepting end; the calling one is listed, too.
    if (places.reached(node, local)?.listener.unit === unit) continue;
    const called = places.reached(node, peer);
    if (called === undefined) continue;
    const { listener } = called;
    if (listener.unit !== unit) {
      countConnection(traffic, unit, listener.unit);
      if (!isLoopback(peer.host)) traffic.remote.add(`${unit} ${listener.unit}`);
      for (const behind of unitsBehind(found, places, called.node, listener)) {
        countConnection(traffic, unit, behind);
        traffic.remote.add(`${unit} ${behind}`);
      }
      const key = `${node} ${listener.unit}`;
      traffic.callers.set(key, (traffic.callers.get(key) ?? new Set()).add(unit));
    } else if (called.node !== node)
      traffic.peerPorts.set(unit, (traffic.peerPorts.get(unit) ?? new Set()).add(listener.port));
  }
};

/** TIME-WAIT lasts a minute. In that time a health check closes about 30 connections, a stopping member one or two. */
const CHECKS_SEEN = 3;

/** The members of a group that elects a leader are connected to each other, and close many such connections together. */
const isElecting = ({ units }: NodeFindings, id: string): boolean =>
  units.some((unit) => {
    const quorum = unit.unit === id ? softwareOf(unit)?.quorum : undefined;
    return quorum !== undefined && quorum.votes === undefined;
  });

/**
 * Adds dependencies from TIME-WAIT sockets, which have no owner. A connection is attributed to the node's only unit
 * that makes short-lived ones, unless it may belong to another connected service or to a member of the same group.
 * Connections within a node are ignored, because scripts and checks over ssh make them too.
 */
const addClosedConnections = (
  traffic: Traffic,
  { node, sockets }: NodeFindings,
  places: Places,
  found: ReadonlyMap<NodeName, NodeFindings & { readonly callers: Map<number, Callers> }>,
): void => {
  const counted = new Map<string, number>();
  for (const { local, peer } of sockets?.closed ?? []) {
    const accepting = places.reached(node, local);
    const called = accepting ?? places.reached(node, peer);
    const from = accepting === undefined ? node : places.nodeAt(node, peer.host);
    if (called === undefined || from === undefined || from === called.node) continue;
    const { unit, port } = called.listener;
    const caller = found.get(from);
    if (caller === undefined) continue;
    const { units, isGuess } = caller.callers.get(port) ?? shortCallersOn(caller, port);
    caller.callers.set(port, { units, isGuess });
    const [only, ...others] = units;
    if (only === undefined || others.length > 0 || only === unit) continue;
    const isOfOthers = [...(traffic.callers.get(`${from} ${unit}`) ?? [])].some((caller) => caller !== only);
    if (isOfOthers || traffic.peerPorts.get(unit)?.has(port) || isElecting(caller, unit)) continue;
    const key = `${from} ${called.node} ${unit}`;
    const times = (counted.get(key) ?? 0) + 1;
    counted.set(key, times);
    if (times < CHECKS_SEEN) continue;
    (isGuess ? traffic.guessed : traffic.remote).add(`${only} ${unit}`);
    if (!isGuess) countConnection(traffic, only, unit, times === CHECKS_SEEN ? times : 1);
  }
};

const trafficOf = (found: readonly NodeFindings[]): Traffic => {
  const places = placesOf(found);
  const traffic: Traffic = {
    needs: new Map(),
    peerPorts: new Map(),
    callers: new Map(),
    remote: new Set(),
    guessed: new Set(),
  };
  for (const findings of found) addOpenConnections(traffic, findings, places, found);
  const byNode = new Map(found.map((one) => [one.node, { ...one, callers: new Map<number, Callers>() }]));
  for (const findings of found) addClosedConnections(traffic, findings, places, byNode);
  return traffic;
};

/** Gives each unit a unique name: `redis-server@cart.service` is `redis-server`, or `redis-server-cart` if needed. */
const namesOf = (
  units: readonly string[],
  given: Names,
  labelOf: (unit: string) => string | undefined,
): ReadonlyMap<string, string> => {
  const plain = (text: string): string =>
    text
      .toLowerCase()
      .replace(/\\x([0-9a-f]{2})/gu, '-')
      .replace(/[^a-z0-9_.-]+/gu, '-')
      .replace(/^[^a-z0-9]+|(?<!-)-+$/gu, '')
      .slice(0, 40) || 'service';
  const bare = (unit: string): string => systemdName(unit).replace(/\.service$/u, '');
  const short = (unit: string): string => plain(bare(unit).replace(/@.*/su, ''));
  const alike = Map.groupBy(units, short);
  const wantedFor = (unit: string): string => {
    const label = labelOf(unit);
    if (label === undefined) return alike.get(short(unit))?.length === 1 ? short(unit) : plain(bare(unit));
    return plain(label).startsWith(short(unit)) ? plain(label) : plain(`${short(unit)}-${label}`);
  };
  const taken = new Set(units.flatMap((unit) => given.get(unit) ?? []));
  return new Map(
    units.map((unit) => {
      const before = given.get(unit);
      if (before !== undefined) return [unit, before];
      const wanted = wantedFor(unit);
      let name = wanted;
      for (let next = 2; taken.has(name); next += 1) name = `${wanted}-${next}`;
      taken.add(name);
      return [unit, name];
    }),
  );
};

const gapsOf = (found: readonly NodeFindings[]): readonly string[] => {
  const gap = (what: string, isIn: (node: NodeFindings) => boolean, why: string): readonly string[] => {
    const nodes = found.filter(isIn).map(({ node }) => node);
    return nodes.length === 0 ? [] : [`${what} of ${nodes.join(', ')}: ${why}`];
  };
  return [
    ...gap(
      'ports and needs',
      ({ sockets }) => sockets !== undefined && sockets.listeners === undefined,
      'ss there cannot show which unit listens (iproute2 before 5.9, or no control groups)',
    ),
    ...gap(
      'ports and needs',
      ({ sockets, hidesSockets }) => sockets === undefined && hidesSockets === true,
      'ss may not run there, or gives no answer in time',
    ),
  ];
};

const isApart = (id: string, found: readonly NodeFindings[], { peerPorts }: Traffic): boolean =>
  !peerPorts.has(id) &&
  found.filter(
    ({ units, sockets }) =>
      units.some((one) => one.unit === id && isRunning(one)) && listenersOf(id, sockets).length > 0,
  ).length > 1;

const localPortsOf = (listeners: readonly Listener[]): readonly number[] => {
  const open = new Set(listeners.filter(({ host }) => !isLoopback(host)).map(({ port }) => port));
  return [...new Set(listeners.map(({ port }) => port))].filter((port) => !open.has(port));
};

/** The names of services by their ids. */
export type Names = ReadonlyMap<string, string>;

/** Names further units. The units in `named` keep their names. */
const namesBeside = (named: Names, units: readonly string[]): Names =>
  namesOf([...named.keys(), ...units], named, () => undefined);

/** `named` holds the services and the steps. */
const minorUnits = (found: readonly NodeFindings[], named: Names): readonly MinorUnit[] => {
  const all = found.flatMap(({ node, units }) =>
    units.filter((unit) => isNotable(unit) && !named.has(unit.unit)).map((unit) => ({ node, unit })),
  );
  const byUnit = Map.groupBy(all, ({ unit }) => unit.unit);
  const names = namesBeside(named, [...byUnit.keys()]);
  return [...byUnit]
    .flatMap(([id, places]) =>
      places.slice(0, 1).map(({ unit }) => ({
        name: names.get(id) ?? id,
        unit,
        nodes: places.map(({ node }) => node),
        isSystem: !isWritten(unit),
        isJob: !places.some((place) => isSystemDaemon(place.unit)),
      })),
    )
    .toSorted((a, b) => a.name.localeCompare(b.name));
};

/**
 * Drafts the services: units that the boot starts, that listen on a port, run known software, or were installed by an
 * administrator. `given` holds the names that earlier drafts assigned, which are kept.
 */
export const draftOf = (
  answers: readonly NodeFindings[],
  given: Names = new Map(),
  groups: Groups = new Map(),
): Draft => {
  const { nameOn, labelOf } = groupUnits(groups, (unit) => given.has(unit));
  const found = withPools(answers).map((one) => renamed(one, (unit) => nameOn(one.node, unit)));
  const traffic = trafficOf(found);
  const listening = new Set(
    found.flatMap(({ sockets }) => (sockets?.listeners ?? []).map(({ unit }) => unit)),
  );
  const units = new Map<string, FoundUnit>();
  for (const { units: all } of found) {
    for (const unit of all.filter(isCandidate)) {
      // Without a unit file, nothing shows whether the unit was enabled or who installed it.
      const isMeant = (isOwn(unit) && !isManual(unit)) || unit.runsWithoutFile;
      const isWanted =
        isDaemon(unit) ||
        isPulledInDaemon(unit) ||
        listening.has(unit.unit) ||
        isMeant ||
        unit.manager ||
        softwareOf(unit);
      // The description and the start time are taken from a node on which it runs.
      const isBetter = !units.has(unit.unit) || isInactive(units.get(unit.unit)) || unit.manager;
      if (isWanted && isBetter) units.set(unit.unit, unit);
    }
  }
  const names = namesOf([...units.keys()], given, labelOf);
  const sightings = (from: string, to: string): number => traffic.needs.get(from)?.get(to) ?? 0;

  const services = [...units.values()].map((unit): DraftService => {
    const { unit: id } = unit;
    const known = softwareOf(unit);
    const ports = found.flatMap(({ node, units: here, sockets }): [NodeName, readonly number[]][] => {
      // A daemon that still runs on other nodes is a member here too, even if it has exited successfully.
      const isMember = (one: FoundUnit): boolean =>
        isCandidate(isRunning(unit) && isDaemon(one) ? { ...one, isDone: false } : one);
      if (!here.some((other) => other.unit === id && isMember(other))) return [];
      const own = listenersOf(id, sockets);
      return [[node, [...new Set(own.map(({ port }) => port))].toSorted((a, b) => a - b)]];
    });
    const needs = [...(traffic.needs.get(id) ?? [])].flatMap(([other, seen]): [string, number][] => {
      const name = names.get(other);
      // If two services call each other, only the more frequent direction is a dependency. The other is a callback.
      const isNone = name === undefined || known?.observes || withoutGroup(other) === withoutGroup(id);
      return isNone || sightings(other, id) >= seen ? [] : [[name, seen]];
    });
    const named = (others: Iterable<string>, isMeant: (pair: string) => boolean): readonly string[] =>
      [...others].flatMap((other) => (isMeant(`${id} ${other}`) ? (names.get(other) ?? []) : []));
    const copies = found.flatMap((one) => one.units.filter((other) => other.unit === id));
    const group = labelOf(id);
    const all = groups.get(id);
    const areAlone = all !== undefined && !hasGroups(all);
    const isUnplaced = group === undefined && all !== undefined && !areAlone;
    return {
      id,
      name: names.get(id) ?? id,
      unit: { ...withRelationsOf(unit, copies), unit: withoutGroup(id) },
      known,
      ...(group !== undefined && { group }),
      ...(isUnplaced && { isUnplaced }),
      ...(areAlone && { areAlone }),
      ports: new Map(ports),
      localPorts: localPortsOf(found.flatMap(({ sockets }) => listenersOf(id, sockets))),
      needs: new Map(needs),
      sameNodeNeeds: named(traffic.needs.get(id)?.keys() ?? [], (pair) => !traffic.remote.has(pair)),
      mayCall: named(traffic.guessed.size > 0 ? names.keys() : [], (pair) => traffic.guessed.has(pair)),
      peerPorts: [...(traffic.peerPorts.get(id) ?? [])].toSorted((a, b) => a - b),
      isApart: isApart(id, found, traffic),
    };
  });
  services.sort((a, b) => a.name.localeCompare(b.name));
  const steps = stepsIn(answers, services, (stepUnits) => namesBeside(names, stepUnits));
  return {
    services,
    steps,
    minor: minorUnits(
      found,
      new Map([...names, ...steps.map(({ unit, name }) => [unit.unit, name] as const)]),
    ),
    gaps: gapsOf(found),
  };
};
