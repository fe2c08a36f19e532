/**
 * Combines a new reading of a node's units and sockets (its findings) with the stored one. Pure.
 * - Merging is the usual case. A unit that is down still belongs to the cluster, so no unit is removed, and a unit's
 *   listeners change only when it opens a new port.
 * - Replacing is for findings from a boot or an outage, which do not show the usual state of the node.
 * - Connections accumulate, because their counts reveal dependencies. Once discovery only watches for changes, each
 *   route (a connection without the client's port) seen so far is "counted", and no more connections on it are stored.
 */

import { isUserUnit } from '../model/topology/service-units.ts';
import { hasFailed, isRunning } from '../model/unit-state.ts';
import { isNotable, isServiceCandidate, mayBeBootStep } from './classify-units.ts';
import type { FoundUnit } from './found-unit.ts';
import { createAddressIndex, type NodeFindings } from './node-findings.ts';
import { type ConnectionEnds, type Listener, openPortEntry, unitStateEntry } from './node-queries.ts';
import { withRelationsOf } from './steps.ts';

/** Replaces the listeners of each unit that has opened a new, stable port. Other units keep their old listeners. */
const mergeListeners = (
  oldListeners: readonly Listener[],
  newListeners: readonly Listener[],
  stableEntries: ReadonlySet<string>,
): readonly Listener[] => {
  const isKnown = ({ unit, port }: Listener): boolean =>
    oldListeners.some((listener) => listener.unit === unit && listener.port === port);
  const changedUnits = new Set(
    newListeners
      .filter((listener) => stableEntries.has(openPortEntry(listener.port)) && !isKnown(listener))
      .map(({ unit }) => unit),
  );
  return [
    ...oldListeners.filter(({ unit }) => !changedUnits.has(unit)),
    ...newListeners.filter(({ unit }) => changedUnits.has(unit)),
  ];
};

/**
 * Whether a stored unit keeps its state in a merge: it ran, or is a failed job, which must stay listed when it reruns.
 */
const keepsEarlierState = (unit: FoundUnit | undefined): boolean =>
  isRunning(unit) || (unit?.type === 'oneshot' && hasFailed(unit));

/**
 * Copies `wasRequested` from the earlier reading. Once a failed requirement has been repaired, the new reading no
 * longer shows that systemd cancelled the start of the unit.
 */
const withEarlierRequest = (unit: FoundUnit, oldUnit: FoundUnit | undefined): FoundUnit =>
  oldUnit?.wasRequested ? { ...unit, wasRequested: true } : unit;

/**
 * Returns the findings that replace the earlier ones. After the boot, a new unit is left out because it may be a short
 * job. `mergeNodeFindings` adds it if it lasts.
 */
export const replaceNodeFindings = (
  oldFindings: NodeFindings,
  newFindings: NodeFindings,
  isDuringBoot: boolean,
): NodeFindings => {
  const oldUnits = new Map(oldFindings.units.map((unit) => [unit.unit, unit]));
  const units = newFindings.units.filter(({ unit }) => isDuringBoot || oldUnits.has(unit));
  return { ...newFindings, units: units.map((unit) => withEarlierRequest(unit, oldUnits.get(unit.unit))) };
};

/** Adds the new, stable units that may be watched. Stored units get their latest dependencies and configuration. */
const mergeUnits = (
  oldFindings: NodeFindings,
  newUnits: readonly FoundUnit[],
  stableEntries: ReadonlySet<string>,
): readonly FoundUnit[] => {
  const units = new Map(oldFindings.units.map((unit) => [unit.unit, unit]));
  for (const unit of newUnits) {
    const isStable = isUserUnit(unit.unit) || stableEntries.has(unitStateEntry(unit));
    // Logins and commands of `systemd-run` get a new unit each, and are no services.
    const isWanted =
      units.has(unit.unit) || isServiceCandidate(unit) || isNotable(unit) || mayBeBootStep(unit);
    if (isStable && isWanted && !keepsEarlierState(units.get(unit.unit))) units.set(unit.unit, unit);
    const storedUnit = units.get(unit.unit);
    const { configuration, dependsOn, composeProject, isUsableDocker, dataFolder } = unit;
    // A running unit gains dependencies when systemd loads a unit that names it.
    if (storedUnit)
      units.set(unit.unit, {
        ...withRelationsOf(storedUnit, [storedUnit, unit]),
        hasJustStarted: unit.hasJustStarted,
        ...(configuration && { configuration }),
        ...(dependsOn?.length && { dependsOn }),
        ...(composeProject && { composeProject }),
        ...(isUsableDocker && { isUsableDocker }),
        // A daemon that starts as root shows its account, and so its folder, only later.
        ...(dataFolder && { dataFolder }),
      });
  }
  return [...units.values()];
};

/**
 * Adds new units, listeners and addresses to the stored findings. `stableEntries` holds the `UNIT STATE` and `port N`
 * entries seen in two polls in a row. Other system units and listeners, such as those of nightly jobs, are not added.
 */
export const mergeNodeFindings = (
  oldFindings: NodeFindings,
  { units: newUnits, sockets: newSockets }: Pick<NodeFindings, 'units' | 'sockets'>,
  stableEntries: ReadonlySet<string>,
): NodeFindings => {
  const merged = { ...oldFindings, units: mergeUnits(oldFindings, newUnits, stableEntries) };
  const { sockets } = oldFindings;
  if (newSockets === undefined) return merged;
  if (sockets === undefined) return { ...merged, sockets: newSockets, hidesSockets: false };
  const { listeners } = sockets;
  return {
    ...merged,
    sockets: {
      ...sockets,
      addresses: newSockets.addresses,
      addedAddresses: newSockets.addedAddresses,
      // Connections from earlier answers still refer to the old addresses.
      formerAddresses: [...new Set([...(sockets.formerAddresses ?? []), ...sockets.addresses])],
      open: sockets.open.union(newSockets.open),
      listeners: newSockets.listeners
        ? mergeListeners(listeners ?? [], newSockets.listeners, stableEntries)
        : listeners,
    },
  };
};

/** An open or a closed connection. A closed one has no `unit`, because its owner is not known. */
type SeenConnection = ConnectionEnds & { readonly unit?: string };

const keyOf = ({ unit = '', local, peer }: SeenConnection): string =>
  `${unit} ${local.host}:${local.port} ${peer.host}:${peer.port}`;

/** Concatenates lists of connections without duplicates. */
export const mergeConnections = <T extends SeenConnection>(
  ...lists: readonly (readonly T[])[]
): readonly T[] => [...new Map(lists.flat().map((one) => [keyOf(one), one])).values()];

/** Drops the connections to hosts outside the cluster, such as a website's visitors, which show no dependency. */
export const withoutExternalConnections = (nodes: readonly NodeFindings[]): readonly NodeFindings[] => {
  const { nodeAt } = createAddressIndex(nodes);
  return nodes.map((findings) => {
    const { node, sockets } = findings;
    if (sockets === undefined) return findings;
    const isWithin = ({ peer }: ConnectionEnds): boolean => nodeAt(node, peer.host) !== undefined;
    const connections = sockets.connections.filter(isWithin);
    const closed = sockets.closed.filter(isWithin);
    return { ...findings, sockets: { ...sockets, connections, closed } };
  });
};

/** Returns two keys for the route of a connection, because it is not known which end chooses a new port each time. */
const routeKeysOf = ({ unit = '', local, peer }: SeenConnection): readonly string[] => [
  `${unit} ${local.host}:${local.port} ${peer.host}`,
  `${unit} ${local.host} ${peer.host}:${peer.port}`,
];

/**
 * Returns the routes of all connections seen so far. Further connections on them are not stored: the first counts have
 * already shown the dependencies, and a console may stay open for months.
 */
export const connectionRouteKeys = (nodes: Iterable<NodeFindings>): ReadonlySet<string> =>
  new Set(
    [...nodes].flatMap(({ sockets }) =>
      [...(sockets?.connections ?? []), ...(sockets?.closed ?? [])].flatMap(routeKeysOf),
    ),
  );

/** Whether the connection is on one of the routes from `connectionRouteKeys`, and so need not be stored. */
export const isCounted = (routeKeys: ReadonlySet<string>, connection: SeenConnection): boolean =>
  routeKeysOf(connection).some((key) => routeKeys.has(key));
