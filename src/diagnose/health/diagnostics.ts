/**
 * Interprets the diagnostics that are collected on the node of a failing instance (one service on one node): listening
 * sockets, the task limit, and test connections (`tries`) to the instance's partners, which are its
 * peers and dependencies on other nodes. These distinguish faults that look the same to a health check. Pure.
 */

import { newLinesOn } from '../../logs/unusual-lines.ts';
import type { CheckFacts, ClusterHealth, InstanceState } from '../../model/cluster.ts';
import type { ListeningSocket, UnitDiagnostics } from '../../model/diagnostics.ts';
import type { PortHolder } from '../../model/follow-up-schema.ts';
import { followUpOn } from '../../model/follow-ups.ts';
import { passesChecks } from '../../model/health-conditions.ts';
import { isSshUp, oncePerCluster, suspectInstances } from '../../model/lookup.ts';
import { isLoopback, partnersOf, SSH_PORT } from '../../model/partners.ts';
import { serviceByName, serviceByUnit } from '../../model/topology/graph.ts';
import type { UnitName } from '../../model/topology.ts';
import { isFailing, isUp } from '../../model/unit-state.ts';
import { showsDirectFault } from './blocked.ts';

/** A fault that the diagnostics prove. */
export type DiagnosedFault =
  /** The node would accept connections on the port, but none arrives. */
  | { readonly kind: 'port-filtered'; readonly port: number }
  | { readonly kind: 'loopback-only'; readonly port: number }
  | { readonly kind: 'port-mismatch'; readonly port: number; readonly other: number }
  | { readonly kind: 'task-limit'; readonly limit: number }
  | ({ readonly kind: 'port-in-use' } & PortHolder);

export const failingChecks = ({ checks }: InstanceState, { facts }: ClusterHealth): readonly CheckFacts[] =>
  checks.flatMap(({ id, verdict }) => (verdict === 'ok' ? [] : (facts.checks.get(id) ?? [])));

/** The instance's unit is failing, or is up while its checks or its processes show a fault. */
export const needsDiagnostics = (instance: InstanceState): boolean => {
  const { verdict, unit } = instance;
  if (unit === undefined || (verdict !== 'ok' && passesChecks(instance))) return false;
  return isFailing(unit) || (isUp(unit) && ['down', 'degraded', 'blocked'].includes(verdict));
};

/** The diagnostics of the instance's present fault; undefined if they are of another run, or too old. */
export const unitDiagnosticsOf = (
  instance: InstanceState,
  cluster: ClusterHealth,
): UnitDiagnostics | undefined => {
  const { node, service, unit } = instance;
  const diagnostics = cluster.facts.diagnostics.get(node)?.instances.find((one) => one.service === service);
  if (diagnostics === undefined || !needsDiagnostics(instance) || !isSshUp(cluster, node)) return undefined;
  const failureTimes = failingChecks(instance, cluster).flatMap(
    ({ firstFailure }) => firstFailure?.atMs ?? [],
  );
  const isSameRun = diagnostics.invocation === (isUp(unit) ? unit?.invocation : undefined);
  return isSameRun && (failureTimes.length === 0 || Math.min(...failureTimes) <= diagnostics.atMs)
    ? diagnostics
    : undefined;
};

/** The instance runs, and its checks report a problem, hang or are slow. An unreachable partner could cause that. */
export const mayHaveUnreachablePartner = (instance: InstanceState): boolean =>
  isUp(instance.unit) &&
  !showsDirectFault(instance) &&
  instance.checks.some(
    ({ reason }) =>
      reason?.kind === 'response' ||
      reason?.kind === 'slow' ||
      (reason?.kind === 'no-answer' && reason.failure === 'timeout'),
  );

const socketsAt = (unitDiagnostics: UnitDiagnostics | undefined, port: number): readonly ListeningSocket[] =>
  unitDiagnostics?.sockets?.filter((socket) => socket.port === port) ?? [];

/**
 * True if the kernel would accept a TCP connection to this port from outside. A connection attempt without an answer
 * has then been dropped on the way, whereas a server that hangs would have connections in its accept queue.
 */
export const isOpenAt = (unitDiagnostics: UnitDiagnostics | undefined, port: number): boolean => {
  const external = socketsAt(unitDiagnostics, port).filter(
    (socket) => socket.protocol === 'tcp' && !isLoopback(socket),
  );
  return external.length > 0 && external.every(({ waiting }) => waiting === 0);
};

/**
 * Explains a failing check by the sockets of its instance: bound to loopback, on another port, or behind a packet
 * filter. With `isBehindProxy`, the socket is Docker's, which stays open whether or not the container can be reached.
 */
const portFault = (
  unitDiagnostics: UnitDiagnostics,
  { target, last, failuresInRow }: CheckFacts,
  isBehindProxy: boolean,
): DiagnosedFault | undefined => {
  // The first failure may have occurred on a kept-alive connection, which says nothing about the port.
  if (last?.ok !== false || last.fromNode !== undefined || failuresInRow < 2) return undefined;
  const { port, spec } = target;
  const { kind } = last.failure;
  const sockets = socketsAt(unitDiagnostics, port);
  if (
    (kind === 'refused' || kind === 'remote-connections-fail') &&
    sockets.length > 0 &&
    sockets.every(isLoopback)
  )
    return { kind: 'loopback-only', port };
  if (kind === 'refused' && unitDiagnostics.otherPort !== undefined)
    return { kind: 'port-mismatch', port, other: unitDiagnostics.otherPort };
  // Over UDP, a server that gives no answer looks like a filter.
  const hasNoResponse =
    ['timeout', 'unreachable', 'new-connections-fail'].includes(kind) && spec.kind !== 'dns';
  const isDropped =
    kind === 'remote-connections-fail' ||
    (hasNoResponse && !isBehindProxy && last.phases.connectMs === undefined);
  return isDropped && isOpenAt(unitDiagnostics, port) ? { kind: 'port-filtered', port } : undefined;
};

/**
 * Finds who holds the port of a service that does not start. If the service has logged the conflict, the follow-up names
 * the holder. Otherwise only a foreign unit counts. Two services may share a port on different addresses, and systemd
 * may hold the port for a socket unit.
 */
const portConflictOf = (
  { service, sockets = [] }: Pick<UnitDiagnostics, 'service' | 'sockets'>,
  node: string,
  { topology, facts }: Pick<ClusterHealth, 'topology' | 'facts'>,
): DiagnosedFault | undefined => {
  const ownUnit = serviceByName(topology, service)?.unit ?? '';
  const { ports } = followUpOn(facts, node, ownUnit) ?? {};
  if (ports !== undefined) return ports.holder && { kind: 'port-in-use', ...ports.holder };
  const { lines } = newLinesOn(facts, node, ownUnit);
  const logsConflict = lines.some(({ text }) => /already in use|address in use|EADDRINUSE/iu.test(text));
  const isForeignUnit = (name: UnitName | undefined): boolean =>
    name !== undefined &&
    name !== 'init.scope' &&
    !name.endsWith('.socket') &&
    serviceByUnit(topology, name) === undefined;
  const hasConflictingAddress = (socket: ListeningSocket): boolean =>
    socket.address === undefined || (logsConflict && (!isLoopback(socket) || socket.address === '127.0.0.1'));
  const holder = sockets.find((socket) => isForeignUnit(socket.unit) && hasConflictingAddress(socket));
  return holder?.unit === undefined
    ? undefined
    : { kind: 'port-in-use', port: holder.port, unit: holder.unit, uid: holder.uid };
};

/** The services of a node whose port somebody else holds, and answers their checks. */
export const servicesWithTakenPort = (
  node: string,
  cluster: Pick<ClusterHealth, 'topology' | 'facts'>,
): readonly string[] => {
  const { diagnostics, followUps } = cluster.facts;
  const followedUp = (followUps.get(node)?.units ?? []).flatMap(({ unit }) => {
    const service = serviceByUnit(cluster.topology, unit)?.name;
    return service === undefined ? [] : { service };
  });
  return [...(diagnostics.get(node)?.instances ?? []), ...followedUp].flatMap((one) =>
    portConflictOf(one, node, cluster) ? one.service : [],
  );
};

/** The fault that the instance's diagnostics prove; undefined if they prove none, or are outdated. */
export const diagnosedFaultOf = (
  instance: InstanceState,
  cluster: ClusterHealth,
): DiagnosedFault | undefined => {
  const unitDiagnostics = unitDiagnosticsOf(instance, cluster);
  if (unitDiagnostics === undefined) return undefined;
  if (!isUp(instance.unit)) return portConflictOf(unitDiagnostics, instance.node, cluster);
  const { tasks } = unitDiagnostics;
  if (tasks !== undefined && tasks.used >= tasks.limit) return { kind: 'task-limit', limit: tasks.limit };
  // A port whose connections are answered slowly is congested, and not filtered.
  const slowPorts = cluster.facts.waits
    .get(instance.node)
    ?.slowPaths?.flatMap(({ port, ms }) => (ms > 0 ? port : []));
  const [portProblem] = failingChecks(instance, cluster)
    .filter(({ target }) => !slowPorts?.includes(target.port))
    .flatMap(
      (check) => portFault(unitDiagnostics, check, instance.unit?.container?.hasOwnNetwork === true) ?? [],
    );
  return portProblem;
};

const gotThrough = ({ end }: UnitDiagnostics['tries'][number]): boolean =>
  end === 'accepted' || end === 'refused';

/** The test connections of all nodes to a port of `node`. `isThrough` means accepted or refused, and so not dropped. */
export const testConnectionsTo = ({ facts }: ClusterHealth, node: string, port: number) =>
  [...facts.diagnostics].flatMap(([from, { instances }]) =>
    instances
      .flatMap(({ tries }) => tries)
      .flatMap((attempt) =>
        attempt.node === node && attempt.port === port ? { from, isThrough: gotThrough(attempt) } : [],
      ),
  );

/**
 * True if there is evidence that `from` ought to reach this port of `to`. A checked port is often open only to the
 * console's host, so a dropped test connection alone means little.
 */
const shouldConnect = (from: string, to: string, port: number, cluster: ClusterHealth): boolean => {
  const { processStats } = cluster.facts;
  const isOpenToOtherNodes = testConnectionsTo(cluster, to, port).some(
    (attempt) => attempt.from !== to && attempt.isThrough,
  );
  const isSshDroppedToo = testConnectionsTo(cluster, to, SSH_PORT).some(
    (attempt) => attempt.from === from && !attempt.isThrough,
  );
  const hasWaitingClient = (processStats.get(from)?.unanswered ?? []).some(({ host }) =>
    processStats.get(to)?.addresses.includes(host),
  );
  return isOpenToOtherNodes || isSshDroppedToo || hasWaitingClient;
};

/** The partners that the console can reach, but test connections from the instance's node cannot. */
export const unreachablePartnersOf = (
  instance: InstanceState,
  cluster: ClusterHealth,
): readonly { readonly to: InstanceState; readonly port: number }[] => {
  const tries = mayHaveUnreachablePartner(instance) ? unitDiagnosticsOf(instance, cluster)?.tries : undefined;
  if (tries === undefined) return [];
  const nodeAttempts =
    cluster.facts.diagnostics.get(instance.node)?.instances.flatMap((one) => one.tries) ?? [];
  const reachedNodes = nodeAttempts.flatMap((one) =>
    gotThrough(one) && one.port !== SSH_PORT ? one.node : [],
  );
  return partnersOf(instance, cluster).flatMap((to) => {
    const attempt = tries.find(({ node, service }) => node === to.node && service === to.service);
    const respondsToConsole =
      isUp(to.unit) && !showsDirectFault(to) && ['ok', 'degraded'].includes(to.verdict);
    const isFiltered = diagnosedFaultOf(to, cluster)?.kind === 'port-filtered';
    if (!attempt || gotThrough(attempt)) return [];
    // The path is not to blame if the partner has a fault itself, or if another service on its node can be reached.
    if (!respondsToConsole || isFiltered || reachedNodes.includes(to.node)) return [];
    return shouldConnect(instance.node, to.node, attempt.port, cluster) ? { to, port: attempt.port } : [];
  });
};

/** The proven fault, if any, of each instance that is not healthy. */
export const diagnosedFaults = oncePerCluster(
  (cluster) => new Map(suspectInstances(cluster).map((one) => [one, diagnosedFaultOf(one, cluster)])),
);
