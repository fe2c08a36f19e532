/**
 * Reduces the connections of plain TCP checks, because many programs log an error for each connection that sends
 * nothing. Once a port has accepted one, the node's own list of listening sockets replaces the next few. That list does
 * not reveal a firewall, so a real connection is still made as often as the other checks renew theirs, unless the
 * program is known to log an error for each. The list also replaces most handshakes of a check of a certificate's dates.
 */

import type { Clock } from '../../lib/clock.ts';
import { isDatesCheck, isStartTlsCheck } from '../../model/checks/certificates.ts';
import type { CheckId, CheckTarget, NodeName } from '../../model/inventory.ts';
import type { ProbeResult } from '../../model/observation.ts';
import { DEFAULT_SLOW_MS, STABLE_INTERVAL_MS } from '../../model/topology/check-schedule.ts';
import { serviceByName } from '../../model/topology/graph.ts';
import type { Topology } from '../../model/topology.ts';
import type { Prober } from '../checks/prober.ts';
import { createRenewalPeriods } from '../checks/renewal.ts';
import { shellOn } from '../collect/shell.ts';
import { parseSocketTable, type SocketRow } from '../sockets/sockets.ts';
import type { SshConnection } from '../ssh/types.ts';
import { waitAtMost } from '../ssh/wait.ts';
import { type KnownCertificates, mayBeLogged } from './known-certificates.ts';
import type { NodeCollector } from './node-collector.ts';

const TIMEOUT_MS = 5000;

/**
 * Asks a node on which TCP ports it listens. Needs no rights. `ss -l` would make the kernel go through all connections.
 */
export const LISTENERS_PARTS = { begin: [['ss', '-n', '-t', 'state', 'listening']] };

type Sockets = readonly SocketRow[];

/** The addresses on which a port listens, as one string. A socket with a full accept queue is left out. */
const listenAddressesOf = (sockets: Sockets, port: number): string => {
  const acceptingSockets = sockets.filter(
    ({ local, receiveQueue, sendQueue }) => local.port === port && receiveQueue <= sendQueue,
  );
  return [...new Set(acceptingSockets.map(({ local }) => local.host))].toSorted().join(' ');
};

/** A node that does not list its ports is asked again after this time. */
const NO_LIST_RETRY_MS = 300_000;

/**
 * Whether the list of sockets may replace the check's connections. A check with its own interval always connects, as
 * configured. So does a check of a host other than the node.
 */
const mayUseList = ({ spec }: CheckTarget): boolean =>
  spec.kind === 'tcp' &&
  (spec.tls !== true || isDatesCheck(spec)) &&
  spec.intervalMs === undefined &&
  [undefined, '127.0.0.1', '::1', 'localhost', '{address}'].includes(spec.host);

export type PassivePortOptions = {
  readonly probe: Prober['probe'];
  readonly connection: (node: NodeName) => SshConnection | undefined;
  /** The polling interval of the checks, ms. */
  readonly intervalMs: number;
  readonly clock: Clock;
  readonly isStable?: (node: NodeName) => boolean;
  /** Called after each connection that the port has accepted. */
  readonly onConnect?: (target: CheckTarget) => void;
  /** Whether the program behind the port logs an error for each connection. */
  readonly isSensitive?: (target: CheckTarget) => boolean;
  /** Without it, each poll of a certificate's dates makes a handshake. */
  readonly certificates?: KnownCertificates;
};

/** Returns a test of whether each of our connections to a unit has caused an error in a log of its node. */
export const sensitivityOf = (nodes: readonly NodeCollector[]) => {
  const byName = new Map(nodes.map((one) => [one.node.name, one]));
  return (node: NodeName, unit: string): boolean => byName.get(node)?.isSensitive(unit) === true;
};

/** Tells each node's analysis of our connections, and asks it which programs log an error for them. */
export const echoWatch = (
  nodes: readonly NodeCollector[],
  topology: Topology,
): Pick<PassivePortOptions, 'onConnect' | 'isSensitive'> => {
  const byName = new Map(nodes.map((one) => [one.node.name, one]));
  const unitOf = ({ service }: CheckTarget): string => serviceByName(topology, service)?.unit ?? '';
  const isSensitive = sensitivityOf(nodes);
  return {
    onConnect: (target) => byName.get(target.node)?.notePortCheck(unitOf(target)),
    isSensitive: (target) => isSensitive(target.node, unitOf(target)),
  };
};

/** The last successful connection of a check, and the addresses on which the node listened at the time. */
type LastConnection = {
  readonly result: ProbeResult & { readonly ok: true };
  readonly atMs: number;
  readonly listenAddresses: Promise<string>;
};

/** Wraps `probe` so that it connects only when the node's list is not enough. Only a real connection can fail. */
export const withPassivePortChecks = ({
  probe,
  connection: connectionTo,
  intervalMs,
  clock,
  isStable,
  onConnect,
  isSensitive,
  certificates,
}: PassivePortOptions): Prober['probe'] => {
  const lastConnections = new Map<CheckId, LastConnection>();
  const periodOf = createRenewalPeriods(isStable);
  /** The newest request to each node, which serves all its checks until `untilMs`. */
  const requests = new Map<NodeName, { untilMs: number; readonly sockets: Promise<Sockets> }>();

  /** Resolves with no sockets if the node does not list them. Never rejects. */
  const listenersOf = async (node: NodeName, signal: AbortSignal): Promise<Sockets> => {
    const connection = connectionTo(node);
    if (connection?.state().state !== 'up') return [];
    const nowMs = clock.monotonic();
    const lastRequest = requests.get(node);
    const extraWhileStableMs = isStable?.(node) ? STABLE_INTERVAL_MS - intervalMs : 0;
    if (lastRequest !== undefined && nowMs < lastRequest.untilMs + extraWhileStableMs)
      return lastRequest.sockets;
    const options = { timeoutMs: TIMEOUT_MS, signal, isShared: true };
    const sockets = shellOn(connection, options)
      .parts(LISTENERS_PARTS)
      .then(({ parts, result }) => {
        // Without a table, the node has no `ss`, or may not run it.
        const hasNoList = result.ok && !parts.begin.some((line) => line.startsWith('Recv-Q'));
        request.untilMs = nowMs + (hasNoList ? NO_LIST_RETRY_MS : intervalMs / 2);
        return hasNoList ? [] : parseSocketTable(parts.begin);
      });
    const request = { untilMs: Number.POSITIVE_INFINITY, sockets };
    requests.set(node, request);
    return sockets;
  };

  const connect: Prober['probe'] = async (target, signal) => {
    const result = await probe(target, signal);
    if (result.ok) onConnect?.(target);
    return result;
  };

  /** A slow listing may come from a slow network, which only a connection can measure. That is not worth an error. */
  const listingLimitMs = (target: CheckTarget): number =>
    isSensitive?.(target) ? TIMEOUT_MS : (target.spec.slowMs ?? DEFAULT_SLOW_MS);

  /** Repeats the result of the last handshake while that holds and the port listens. */
  const checkDates: Prober['probe'] = async (target, signal) => {
    const recall = () => certificates?.recall(target, isSensitive?.(target) ? Infinity : periodOf(target, 0));
    const atMs = clock.now();
    const knownResult = recall();
    const limitMs = mayBeLogged(target, knownResult) ? TIMEOUT_MS : listingLimitMs(target);
    const listing =
      knownResult && (await waitAtMost(listenersOf(target.node, signal), limitMs, signal, clock));
    const isListed = listing?.kind === 'value' && listenAddressesOf(listing.value, target.port) !== '';
    // Without a list, a conversation at every poll would fill the server's log.
    const mustSpareLog =
      isStartTlsCheck(target.spec) && !(listing?.kind === 'value' && listing.value.length > 0);
    // A snapshot that has arrived meanwhile may show a restart.
    const lastResult = (isListed || mustSpareLog) && recall();
    if (lastResult && !(lastResult.ok && isListed)) return { ...lastResult, atMs };
    if (lastResult) return { ...lastResult, atMs, response: { kind: 'tcp', isListed: true } };
    const result = await connect(target, signal);
    if (!signal.aborted) certificates?.remember(target, result);
    return result;
  };

  const checkPort: Prober['probe'] = async (target, signal) => {
    const { slowMs = DEFAULT_SLOW_MS } = target.spec;
    const atMs = clock.now();
    const lastConnection = lastConnections.get(target.id);
    const mustConnect =
      lastConnection !== undefined &&
      !isSensitive?.(target) &&
      clock.monotonic() - lastConnection.atMs >= periodOf(target, lastConnection.atMs);
    // A poll that connects anyway needs no list: if the addresses have changed, the next one connects again.
    const listenAddresses = mustConnect
      ? lastConnection.listenAddresses
      : listenersOf(target.node, signal).then((sockets) => listenAddressesOf(sockets, target.port));
    if (lastConnection !== undefined && !mustConnect) {
      const listing = await waitAtMost(
        Promise.all([listenAddresses, lastConnection.listenAddresses]),
        listingLimitMs(target),
        signal,
        clock,
      );
      const [currentAddresses, previousAddresses] = listing.kind === 'value' ? listing.value : [];
      if (currentAddresses && currentAddresses === previousAddresses)
        return { ...lastConnection.result, atMs, response: { kind: 'tcp', isListed: true } };
    }
    const result = await connect(target, signal);
    if (result.ok && result.phases.totalMs <= slowMs)
      lastConnections.set(target.id, { result, atMs: clock.monotonic(), listenAddresses });
    else lastConnections.delete(target.id);
    return result;
  };

  return (target, signal) => {
    if (!mayUseList(target) && !isStartTlsCheck(target.spec)) return probe(target, signal);
    return isDatesCheck(target.spec) ? checkDates(target, signal) : checkPort(target, signal);
  };
};
