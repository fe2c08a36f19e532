/**
 * Merges later answers of a node into its findings. A unit that is down still belongs to the cluster, so nothing is
 * removed, except a port that another one has replaced. Pure.
 */

import { isUserUnit } from '../model/topology/service-units.ts';
import { hasFailed, isRunning } from '../model/unit.ts';
import { type NodeFindings, placesOf } from './draft.ts';
import type { FoundUnit } from './found-unit.ts';
import { isCandidate, isNotable, mayBeStep } from './intent.ts';
import { type Ends, type Listener, openPort, runningUnit } from './node-answers.ts';
import { withRelationsOf } from './steps.ts';

const withListeners = (
  before: readonly Listener[],
  now: readonly Listener[],
  lasting: ReadonlySet<string>,
): readonly Listener[] => {
  const isKnown = ({ unit, port }: Listener): boolean =>
    before.some((one) => one.unit === unit && one.port === port);
  const changed = new Set(
    now.filter((one) => lasting.has(openPort(one.port)) && !isKnown(one)).map(({ unit }) => unit),
  );
  return [...before.filter(({ unit }) => !changed.has(unit)), ...now.filter(({ unit }) => changed.has(unit))];
};

/** A job that has failed keeps its row when it runs again. */
const isSettled = (unit: FoundUnit | undefined): boolean =>
  isRunning(unit) || (unit?.type === 'oneshot' && hasFailed(unit));

/** Once its failed requirement has been repaired, nothing shows any more that a unit was cancelled. */
const withEarlierRequest = (unit: FoundUnit, before: FoundUnit | undefined): FoundUnit =>
  before?.wasRequested ? { ...unit, wasRequested: true } : unit;

/**
 * Returns the findings that replace the earlier ones. After the boot, a new unit is left out because it may be a short
 * job. `withLater` adds it if it lasts.
 */
export const asReplacement = (
  before: NodeFindings,
  now: NodeFindings,
  isDuringBoot: boolean,
): NodeFindings => {
  const known = new Map(before.units.map((unit) => [unit.unit, unit]));
  const units = now.units.filter(({ unit }) => isDuringBoot || known.has(unit));
  return { ...now, units: units.map((unit) => withEarlierRequest(unit, known.get(unit.unit))) };
};

/** `lasting` holds the units and ports seen in two polls in a row. Others, such as nightly jobs, are ignored. */
export const withLater = (
  before: NodeFindings,
  { units: unitsNow, sockets: now }: Pick<NodeFindings, 'units' | 'sockets'>,
  lasting: ReadonlySet<string>,
): NodeFindings => {
  const units = new Map(before.units.map((unit) => [unit.unit, unit]));
  for (const unit of unitsNow) {
    const isLasting = isUserUnit(unit.unit) || lasting.has(runningUnit(unit));
    // Logins and commands of `systemd-run` get a new unit each, and are no services.
    const isWanted = units.has(unit.unit) || isCandidate(unit) || isNotable(unit) || mayBeStep(unit);
    if (isLasting && isWanted && !isSettled(units.get(unit.unit))) units.set(unit.unit, unit);
    const [kept, { configuration }] = [units.get(unit.unit), unit];
    // A running unit gains dependencies when systemd loads a unit that names it.
    if (kept)
      units.set(unit.unit, {
        ...withRelationsOf(kept, [kept, unit]),
        ...(configuration && { configuration }),
      });
  }
  const found = { ...before, units: [...units.values()] };
  const { sockets } = before;
  if (now === undefined) return found;
  if (sockets === undefined) return { ...found, sockets: now, hidesSockets: false };
  const { listeners } = sockets;
  return {
    ...found,
    sockets: {
      ...sockets,
      addresses: now.addresses,
      addedAddresses: now.addedAddresses,
      // Connections from earlier answers still refer to the old addresses.
      formerAddresses: [...new Set([...(sockets.formerAddresses ?? []), ...sockets.addresses])],
      open: sockets.open.union(now.open),
      listeners: now.listeners ? withListeners(listeners ?? [], now.listeners, lasting) : listeners,
    },
  };
};

/** The owner of a closed connection is not known. */
type SeenConnection = Ends & { readonly unit?: string };

const keyOf = ({ unit = '', local, peer }: SeenConnection): string =>
  `${unit} ${local.host}:${local.port} ${peer.host}:${peer.port}`;

/** Concatenates lists of connections without duplicates. */
export const joined = <T extends SeenConnection>(...lists: readonly (readonly T[])[]): readonly T[] => [
  ...new Map(lists.flat().map((one) => [keyOf(one), one])).values(),
];

/** Drops the connections to hosts outside the cluster, such as a website's visitors, which show no dependency. */
export const withinCluster = (found: readonly NodeFindings[]): readonly NodeFindings[] => {
  const { nodeAt } = placesOf(found);
  return found.map((findings) => {
    const { node, sockets } = findings;
    if (sockets === undefined) return findings;
    const isWithin = ({ peer }: Ends): boolean => nodeAt(node, peer.host) !== undefined;
    const [connections, closed] = [sockets.connections.filter(isWithin), sockets.closed.filter(isWithin)];
    return { ...findings, sockets: { ...sockets, connections, closed } };
  });
};

/** Returns two keys for the route of a connection, because it is not known which end chooses a new port each time. */
const waysOf = ({ unit = '', local, peer }: SeenConnection): readonly string[] => [
  `${unit} ${local.host}:${local.port} ${peer.host}`,
  `${unit} ${local.host} ${peer.host}:${peer.port}`,
];

/**
 * Returns the routes of all connections seen so far. Further connections on them are not stored: the first counts have
 * already shown the dependencies, and a console may stay open for months.
 */
export const countedWays = (found: Iterable<NodeFindings>): ReadonlySet<string> =>
  new Set(
    [...found].flatMap(({ sockets }) =>
      [...(sockets?.connections ?? []), ...(sockets?.closed ?? [])].flatMap(waysOf),
    ),
  );

export const isCounted = (counted: ReadonlySet<string>, connection: SeenConnection): boolean =>
  waysOf(connection).some((way) => counted.has(way));
