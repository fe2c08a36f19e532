/** Finds the ports that the checks of the services do not cover, and keeps them, so that their loss is noticed. */

import { baseName } from '../config/topology/known.ts';
import { checkSchema } from '../config/topology/schema.ts';
import { SSH_PORT } from '../diagnose/health/diagnostics.ts';
import { BELOW_500, hostPort, isFrontPage } from '../model/checks/kinds.ts';
import { doorTarget } from '../model/inventory.ts';
import { MANAGERS } from '../model/managers.ts';
import { isUserUnit, systemdName } from '../model/topology/service-units.ts';
import { DOOR_SCHEDULE, type Door } from '../model/topology.ts';
import type { Prober } from '../observe/checks/prober.ts';
import {
  FIRST_CHANGING_PORT,
  isBadRequest,
  lastingPorts,
  MARIADB_PORT,
  NO_WEB_PORTS,
} from './choose-checks.ts';
import { type DraftService, isAnyAddress, isLoopback, placesOf } from './draft.ts';
import { type Ends, openPort, type SeenPort } from './node-answers.ts';
import { checksUsedOn, type DiscoveryResult, portsInstead } from './write-files.ts';

export const portKey = ({ sort, node, host, port }: SeenPort): string =>
  `${sort === 'moving' ? host : node} ${port}`;

const MANAGER_UNITS = Object.values(MANAGERS).flatMap(({ units }) => units);
/** The limit for one node, which may list thousands of ports. */
const PORTS_MAX = 256;

/** `tries` lists the kinds of check to try. It includes `http` only if the port may speak HTTP. */
type Candidate = SeenPort & { readonly tries: readonly ('http' | 'tcp')[] };

const serviceAt = ({ draft }: DiscoveryResult, node: string, unit: string) =>
  draft.services.find((one) => one.unit.unit === unit && one.ports.has(node));

const checksAt = ({ checks }: DiscoveryResult, service: DraftService, node: string, port: number) =>
  checksUsedOn(checks, service, node).flatMap((check) =>
    (portsInstead(service, node, checks)?.get(check.port) ?? check.port) === port ? check.kind : [],
  );

/** Lists the listening ports that may need a door. Pure. */
export const portsIn = (found: DiscoveryResult): readonly Candidate[] => {
  const { nodeAt } = placesOf(found.nodes);
  return found.nodes.flatMap(({ node, address, units, sockets }) => {
    const { listeners = [], connections = [], closed = [], addedAddresses = [] } = sockets ?? {};
    const isOutside = ({ peer }: Ends): boolean => nodeAt(node, peer.host) === undefined;
    // Connections from a host that also has an ssh session may be the checks of a console, so they are ignored.
    const logins = connections.filter((one) => one.local.port === SSH_PORT && isOutside(one));
    const consoles = new Set(logins.map(({ peer }) => peer.host));
    const calls = [...connections, ...closed].filter(({ peer }) => !consoles.has(peer.host));
    const movable = units.some(({ unit }) => MANAGER_UNITS.includes(unit)) ? addedAddresses : [];
    return listeners.slice(0, PORTS_MAX).flatMap(({ unit, protocol, port, host: bound }): Candidate[] => {
      if (protocol !== 'tcp' || port >= FIRST_CHANGING_PORT || port === MARIADB_PORT) return [];
      const service = MANAGER_UNITS.includes(unit) ? undefined : serviceAt(found, node, unit);
      if (!service && !MANAGER_UNITS.includes(unit) && !isUserUnit(unit)) return [];
      const here = calls.filter(({ local }) => local.port === port);
      const isProxy = service?.known?.checks.some((check) => isFrontPage(checkSchema.parse(check)));
      const mayBeWeb = !service || isProxy || (!service.known && here.some(isOutside));
      const page = mayBeWeb && !NO_WEB_PORTS.has(port) ? (['http'] as const) : [];
      const isFront = isAnyAddress(bound) && (port === 80 || port === 443);
      const moving = movable.filter(
        (host) => isFront || bound === host || here.some(({ local }) => local.host === host),
      );
      const isCalled = isFront || service?.known?.balances || here.length + moving.length > 0;
      const seen = { node, unit, port, isCalled, tries: [...page, 'tcp'] as const };
      if (moving.length > 0) return moving.map((host) => ({ ...seen, host, sort: 'moving' }));
      const host = isAnyAddress(bound) ? address : bound;
      if (!service) return isCalled || !isLoopback(host) ? [{ ...seen, host, sort: 'stray' }] : [];
      if (!lastingPorts(service.ports, node).includes(port)) return [];
      const isAsked = checksAt(found, service, node, port).some((kind) => kind !== 'tcp');
      return [{ ...seen, host, sort: 'own', tries: isAsked || isLoopback(host) ? [] : page }];
    });
  });
};

const doorOf = ({ node, unit, host, port, sort, isCalled, asked }: SeenPort): Door => {
  const { kind, isFromNode } = asked ?? { kind: 'tcp', isFromNode: isLoopback(host) };
  const owner = `${MANAGER_UNITS.includes(unit) ? 'run by' : 'of'} ${baseName(systemdName(unit))}`;
  const id = hostPort(host, port);
  const asks = kind === 'tcp' ? { kind } : { kind, path: '/', status: BELOW_500, fields: [] };
  return {
    title: `${sort === 'moving' ? id : `port ${port}`} ${owner}`,
    // `fall` is high because moving an address to another node takes some seconds.
    check: { ...DOOR_SCHEDULE, ...asks, id, host, port, fall: 4 },
    holder: { node, moves: sort === 'moving' },
    ...(sort !== 'own' && isUserUnit(unit) && { userUnit: unit }),
    ...(isFromNode && { from: node }),
    ...(!isCalled && { isMinor: true }),
  };
};

/** Probes a port and sets `asked` to the first kind and route of check that works. Without one, `asked` is absent. */
export const tryPort = async ({ tries, ...port }: Candidate, prober: Prober, signal: AbortSignal) => {
  for (const isFromNode of isLoopback(port.host) ? [true] : [false, true])
    for (const kind of tries) {
      const tried: SeenPort = { ...port, asked: { kind, isFromNode } };
      const result = await prober.probe(doorTarget(doorOf(tried)), signal);
      const { phases, answer } = result;
      // The console may have been opened during the outage.
      const isOutage = port.isCalled && answer?.kind === 'http' && [502, 503, 504].includes(answer.status);
      if ((result.ok && !isBadRequest(result)) || isOutage) return tried;
      if (phases.connectMs !== undefined && kind === tries.at(-1)) return port;
    }
  return port;
};

const isListed = ({ nodes }: DiscoveryResult, node: string, entry: string): boolean | undefined =>
  nodes.find((one) => one.node === node)?.running?.has(entry);

/** The doors for the ports that were seen. Pure. */
export const doorsOf = (found: DiscoveryResult): readonly Door[] => {
  const { ports = [] } = found;
  const isOpen = ({ node, port }: SeenPort) => isListed(found, node, openPort(port));
  return ports.flatMap((seen): Door | readonly [] => {
    const { node, unit, port, sort, asked } = seen;
    if (sort !== 'own') return asked && (sort === 'moving' || isOpen(seen) !== undefined) ? doorOf(seen) : [];
    const service = serviceAt(found, node, unit);
    if (service === undefined) return [];
    const door = { ...doorOf(seen), holder: { node, service: service.name } };
    const isClosed = !isOpen(seen) && isListed(found, node, `${unit} active`);
    if (!isClosed || checksAt(found, service, node, port).length > 0) return asked ? door : [];
    const isOpenElsewhere = ports.some((one) => one.unit === unit && one.port === port && isOpen(one));
    // The door gets a distinct title, so that a peer whose port works does not hide it.
    return isOpenElsewhere ? { ...door, title: `the ${door.title}`, isMinor: true } : door;
  });
};

/** A port that has been closed for this long is assumed to be closed on purpose, and is forgotten. */
const MISSED_MS = 24 * 3_600_000;

/** Merges the ports of this run with those of earlier runs. A port that once served HTTP keeps its HTTP check. Pure. */
export const withEarlierPorts = (found: DiscoveryResult, earlier: readonly SeenPort[], nowMs: number) => {
  const all = new Map<string, SeenPort>(earlier.map((one) => [portKey(one), { missedMs: nowMs, ...one }]));
  for (const one of found.ports ?? []) {
    const siblings = earlier.filter(({ node, unit }) => node === one.node && unit === one.unit);
    // A port that appears while another is missing may be a typo in a configuration, and disappear with the fix.
    const isStandIn = [one, ...siblings].some(({ node, port }) => !isListed(found, node, openPort(port)));
    if (siblings.length > 0 && isStandIn && !all.has(portKey(one))) continue;
    const { asked, isCalled = false } = all.get(portKey(one)) ?? {};
    const kept = asked?.kind === 'http' && one.asked?.kind !== 'http' && { asked };
    all.set(portKey(one), { ...one, ...kept, isCalled: isCalled || one.isCalled });
  }
  return [...all.values()].filter(({ missedMs = nowMs }) => nowMs - missedMs < MISSED_MS);
};
