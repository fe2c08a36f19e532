/** Reads the findings of each node (its units and sockets) over ssh, and stores them in the state of discovery. */

import { SHORT_BYTES, tryRead } from '../lib/try-read.ts';
import type { NodeName } from '../model/inventory.ts';
import { unitSet } from '../model/topology/service-units.ts';
import { shellOn } from '../observe/collect/shell.ts';
import { withContainerSockets, withContainers } from './containers.ts';
import type { DiscoverOptions, DiscoveryState, NodeToDiscover } from './discovery-state.ts';
import { currentFindings } from './discovery-state.ts';
import type { FoundUnit } from './found-unit.ts';
import { isCounted, mergeConnections } from './merge-results.ts';
import type { NodeFindings } from './node-findings.ts';
import type { ConnectionEnds } from './node-queries.ts';
import {
  connectionsLine,
  openPortEntry,
  parseConnections,
  parseSockets,
  parseUnits,
  parseUserUnits,
  socketsLine,
  unitStateEntry,
  unitsLine,
  userUnitsLine,
} from './node-queries.ts';
import { withConfigurations } from './server-configuration.ts';

/** The timeout of a command, including the login. Some hosts have hundreds of units. */
const COMMAND_TIMEOUT_MS = 15_000;

const MAX_OUTPUT_BYTES = 8 * 1024 ** 2;

const PARSE_TIMEOUT_MS = 2000;

/** Connections are listed for at most this many addresses of a node. A container proxy may add thousands at the end. */
const MAX_ADDRESSES = 64;

/** Closed connections are listed again at this interval of rounds, because there are few soon after a boot. */
export const ROUNDS_PER_REFRESH = 5;

/**
 * Runs a command and parses its output; undefined if that is incomplete. With `isShared: false`, it gets an ssh session
 * of its own.
 */
export const runAndParse = async <T>(
  { connection, signal }: DiscoverOptions,
  node: NodeName,
  commandLine: string,
  parse: (text: string) => T,
  { isShared = true } = {},
) => {
  const limits = { timeoutMs: COMMAND_TIMEOUT_MS, maxBytes: MAX_OUTPUT_BYTES };
  const output = await connection(node)?.runLine(commandLine, { ...limits, signal, isShared });
  if (output?.ok !== true || output.truncated) return undefined;
  const isLong = output.stdout.length > SHORT_BYTES;
  const parsed = tryRead(() => parse(output.stdout), isLong, PARSE_TIMEOUT_MS);
  return parsed.ok ? parsed.value : undefined;
};

/** Reads the units and containers that are not ignored, with the configurations of web servers. */
const readNodeUnits = async (
  options: DiscoverOptions,
  node: NodeName,
): Promise<readonly FoundUnit[] | undefined> => {
  const { connection, signal } = options;
  // The slow command comes last. Short commands behind it would stop waiting and open their own sessions.
  const [userUnits = [], systemUnits] = await Promise.all([
    runAndParse(options, node, userUnitsLine, parseUserUnits),
    runAndParse(options, node, unitsLine, parseUnits),
  ]);
  const nodeConnection = connection(node);
  if (systemUnits === undefined || nodeConnection === undefined) return undefined;
  const shell = shellOn(nodeConnection, { timeoutMs: COMMAND_TIMEOUT_MS, signal, isShared: true });
  const ignoredUnits = unitSet(options.ignored?.() ?? []);
  const units = await withContainers(shell, [...systemUnits, ...userUnits]);
  return withConfigurations(
    shell,
    units.filter(({ unit }) => !ignoredUnits.has(unit)),
  );
};

const readNodeSockets = (options: DiscoverOptions, node: NodeName) =>
  runAndParse(options, node, socketsLine, parseSockets);

/** Reads the units and the sockets of a node. Either is undefined if the node does not list it. */
export const readUnitsAndSockets = async (options: DiscoverOptions, node: NodeName) => {
  const [sockets, units] = await Promise.all([readNodeSockets(options, node), readNodeUnits(options, node)]);
  return { units, sockets: sockets && withContainerSockets(sockets, units ?? []) };
};

/** Reads the units and sockets of a node, and stores them. Resolves with undefined if the node does not respond. */
export const readNodeFindings = async (
  { options, findingsByNode }: DiscoveryState,
  { name, address }: NodeToDiscover,
): Promise<NodeFindings | undefined> => {
  const { sockets, units } = await readUnitsAndSockets(options, name);
  if (units === undefined) return undefined;
  const running = sockets && new Set([...units.map(unitStateEntry), ...[...sockets.open].map(openPortEntry)]);
  const findings = { node: name, address, units, sockets, running, hidesSockets: sockets === undefined };
  findingsByNode.set(name, findings);
  return findings;
};

/** Starts to read each node that has not responded yet. */
export const readMissingNodes = (state: DiscoveryState): readonly Promise<NodeFindings | undefined>[] => {
  const missingNodes = state.options.nodes().filter(({ name }) => !state.findingsByNode.has(name));
  const reads = missingNodes.map((node) => readNodeFindings(state, node));
  state.pendingReads = Promise.all(reads).finally(() => {
    state.pendingReads = undefined;
  });
  return reads;
};

/**
 * Reads the missing nodes again, unless that is under way. Does not wait for the responses, because a dead node takes
 * longer to time out than a round lasts.
 */
export const retryMissingNodes = (state: DiscoveryState): void => {
  if (state.pendingReads === undefined && !state.options.signal.aborted) readMissingNodes(state);
};

/**
 * Lists the connections of a node once more, and adds the new ones to its findings. Connections reveal dependencies.
 */
export const sampleConnections = async (
  state: DiscoveryState,
  findings: NodeFindings,
  round: number,
): Promise<void> => {
  const { options, findingsByNode } = state;
  const { node, sockets } = findings;
  if (sockets === undefined) {
    const firstSockets = await readNodeSockets(options, node);
    findingsByNode.set(node, {
      ...findings,
      sockets: firstSockets && withContainerSockets(firstSockets, findings.units),
      hidesSockets: firstSockets === undefined,
    });
    return;
  }
  // Connections are useless if ss cannot show which unit owns a socket.
  if (sockets.listeners === undefined) return;
  const isNew = (ends: ConnectionEnds): boolean => !isCounted(state.countedRoutes, ends);
  if (round % ROUNDS_PER_REFRESH === ROUNDS_PER_REFRESH - 1) {
    const latestSockets = await readNodeSockets(options, node);
    if (latestSockets === undefined) return;
    const closed = mergeConnections(sockets.closed, latestSockets.closed.filter(isNew));
    // The listeners stay as they were: a service that has stopped since then belongs to the cluster, too.
    const connections = mergeConnections(sockets.connections, latestSockets.connections.filter(isNew));
    findingsByNode.set(node, { ...findings, sockets: { ...sockets, closed, connections } });
    return;
  }
  const addresses = currentFindings(state).flatMap(
    (peer) => peer.sockets?.addresses.slice(0, MAX_ADDRESSES) ?? [],
  );
  const sample = await runAndParse(options, node, connectionsLine(addresses), parseConnections, {
    isShared: false,
  });
  if (sample === undefined) return;
  const connections = mergeConnections(sockets.connections, sample.filter(isNew));
  findingsByNode.set(node, { ...findings, sockets: { ...sockets, connections } });
};
