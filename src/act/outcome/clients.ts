/**
 * Verifies that other services still work after a restart or a reload. A client may give up on a server that was
 * briefly away, and keep failing although that server is healthy again.
 */

import { SILENCE } from '../../analyse/episodes.ts';
import { errorLogOf, errorsSince, firstErrorsBetween } from '../../analyse/log-history/error-patterns.ts';
import { canTakeOver } from '../../diagnose/health/serving.ts';
import { reasonText } from '../../diagnose/reasons/text.ts';
import { logErrorsOf } from '../../diagnose/signals/log-errors.ts';
import { skewMsOf } from '../../logs/align-clocks.ts';
import { reportsFailure } from '../../logs/error-line.ts';
import { messageOf } from '../../logs/message.ts';
import type { Plan } from '../../model/action.ts';
import { verbs } from '../../model/actions/verbs.ts';
import type { Cluster, InstanceState } from '../../model/cluster.ts';
import { instanceSubject } from '../../model/finding.ts';
import { observedCondition } from '../../model/health-conditions.ts';
import type { ErrorPattern } from '../../model/log.ts';
import { logLinesOn, membersOf } from '../../model/lookup.ts';
import { maintenanceFor } from '../../model/maintenance-windows.ts';
import { withLocalProxies } from '../../model/pool-members.ts';
import { sanitiseLine } from '../../model/text/sanitise.ts';
import { dependentsOf, isSystemOrJob, serviceByName, transitiveClosure } from '../../model/topology/graph.ts';
import { instancesWithUnits } from '../../model/topology/shared-unit-names.ts';
import { hasFailed, isIdle } from '../../model/unit-state.ts';
import { changedInstances } from '../plan/changed-instances.ts';
import { polling } from './settle.ts';
import { hasWeakChecks, healthStatus } from './unit-status.ts';
import { type Verifier, worsened } from './verifier.ts';

/** The time that a failing client gets to reconnect, ms. */
const RECONNECT_MS = 60_000;
/** A failure that continues becomes a verdict or a repeating error within this time, ms. */
const DETECT_MS = 25_000;
/** Only real work shows the faults of a service with weak checks, so it and its clients are watched for this long, ms. */
const WEAK_CHECKS_WATCH_MS = 10_000;
/**
 * An error lasts if it was logged `count` times, more than `afterMs` after the service was back, and within `silenceMs`.
 * The kinds of errors are counted only every ten seconds.
 */
const LASTING = { count: 3, afterMs: 5000, silenceMs: 20_000 };
/** The error that is allowed for when a node's time is converted to our clock, ms. */
const CLOCK_ERROR_MS = 2000;
const QUOTE_CHARS = 120;

/**
 * An instance that may use the restarted service, as it was before the action. `isKnownDependant` is false if it merely
 * runs on the same node.
 */
type Client = InstanceState & { readonly isKnownDependant: boolean };

/** Returns the instances that may call these, directly or through others. With `sameNode`, a call stays on its node. */
const callersOf = (cluster: Cluster, servers: readonly InstanceState[]): readonly InstanceState[] =>
  transitiveClosure(servers, (server) =>
    dependentsOf(cluster.topology, server.service).flatMap(({ service }) => {
      const isLocal = serviceByName(cluster.topology, service)?.sameNode?.includes(server.service);
      return membersOf(cluster, service).filter(({ node }) => !isLocal || node === server.node);
    }),
  );

/** Returns the working dependants, and the node's other services, whose use of a local socket may not be known. */
const possibleClients = (cluster: Cluster, { target, units, propagatesTo }: Plan): readonly Client[] => {
  const { topology } = cluster;
  const instances = instancesWithUnits(cluster, target.node, [...units, ...propagatesTo]);
  const servers = instances.map(({ service }) => service);
  const callerIds = new Set(callersOf(cluster, instances).map(({ id }) => id));
  const idsWithErrors = new Set(
    logErrorsOf(cluster).flatMap(({ isNew, instance }) => (isNew ? instance?.id : [])),
  );
  return [...cluster.instances.values()]
    .filter(({ id, verdict }) => verdict === 'ok' && !idsWithErrors.has(id))
    .filter(({ service }) => !servers.includes(service) && !isSystemOrJob(serviceByName(topology, service)))
    .map((instance) => ({ ...instance, isKnownDependant: callerIds.has(instance.id) }))
    .filter(({ isKnownDependant, node }) => isKnownDependant || node === target.node);
};

/** The client's errors that are new since the action, in the journal or in a file. */
const newErrorKinds = (before: Cluster, { facts }: Cluster, client: Client): readonly ErrorPattern[] =>
  errorsSince(facts.logErrors.get(client.node)?.patterns ?? [], before.atMs - CLOCK_ERROR_MS).filter(
    ({ unit }) => unit === client.unit?.unit,
  );

/**
 * A new error that the client goes on logging although the service has been back since `backMs`. An error that comes in
 * bursts is reported as repeating only now and then, so its kind counts as well.
 */
const lastingErrorOf = (before: Cluster, cluster: Cluster, client: Client, backMs: number) =>
  logErrorsOf(cluster).find(
    ({ isNew, instance, sinceMs }) =>
      isNew && instance?.id === client.id && sinceMs >= before.atMs - CLOCK_ERROR_MS,
  ) ??
  newErrorKinds(before, cluster, client).find(
    ({ count, lastMs }) =>
      count >= LASTING.count &&
      lastMs > backMs + LASTING.afterMs &&
      cluster.atMs - lastMs < LASTING.silenceMs,
  );

/** Describes how the client fails now; undefined if it does not, or if somebody has stopped it. */
const failureOf = (before: Cluster, cluster: Cluster, client: Client, backMs: number): string | undefined => {
  const name = `${client.service} on ${client.node}`;
  const error = lastingErrorOf(before, cluster, client, backMs);
  if (error !== undefined)
    return `${name} keeps logging a new error: ${sanitiseLine(messageOf(error.text), QUOTE_CHARS)}`;
  const instance = cluster.instances.get(client.id);
  const { unit } = instance ?? {};
  const { verdict, reason } = (instance && observedCondition(instance)) ?? {};
  if (!client.isKnownDependant || (verdict !== 'down' && verdict !== 'degraded')) return undefined;
  const isDeliberate = (unit && isIdle(unit)) || maintenanceFor(cluster, instanceSubject(client));
  const state = [verdict, reasonText(reason)].filter(Boolean).join(', ');
  return isDeliberate ? undefined : `${name}, which depends on it, is now ${state}`;
};

/**
 * Whether the client has just logged a new error. If it came after the service was back, its silence must outlast the
 * interval in which errors are counted. The journal's feed shows an error before that count does.
 */
const hasRecentError = (before: Cluster, cluster: Cluster, client: Client, backMs: number): boolean => {
  const { node, unit } = client;
  const [oldLines, lines] = [
    logLinesOn(before, node, unit?.unit ?? ''),
    logLinesOn(cluster, node, unit?.unit ?? ''),
  ];
  const streamedErrors =
    lines !== oldLines && lines.some(reportsFailure)
      ? firstErrorsBetween(errorLogOf(oldLines), errorLogOf(lines))
      : [];
  const nodeNowMs =
    cluster.atMs + skewMsOf(cluster.facts.pushed.get(node)?.wall, cluster.facts.units.get(node));
  return (
    streamedErrors.some(({ lastMs }) => nodeNowMs - lastMs < SILENCE.minMs) ||
    newErrorKinds(before, cluster, client).some(
      ({ lastMs }) => cluster.atMs - lastMs < (lastMs > backMs ? LASTING.silenceMs : SILENCE.minMs),
    )
  );
};

/** Whether the client is a balancer, one of whose other servers has begun to fail while that of the plan works. */
const hasLostOtherServer = (before: Cluster, cluster: Cluster, plan: Plan, client: Client): boolean => {
  if (serviceByName(cluster.topology, client.service)?.proxySyntax === undefined) return false;
  const path = changedInstances(cluster, plan.changes).flatMap((one) => withLocalProxies(cluster, one));
  const workedBefore = ({ id }: InstanceState): boolean => {
    const instance = before.instances.get(id);
    return instance !== undefined && canTakeOver(instance);
  };
  return (
    path.every((one) => canTakeOver(one) && one.service !== client.service) &&
    path.some(({ service }) =>
      membersOf(cluster, service).some((one) => !canTakeOver(one) && workedBefore(one)),
    )
  );
};

/** The time that a failing client gets to reconnect, ms. It gets none if the restarted unit has failed meanwhile. */
const reconnectMsOf = (cluster: Cluster, { verb, target, units }: Plan): number => {
  const hasTargetFailed = instancesWithUnits(cluster, target.node, units).some(({ unit }) => hasFailed(unit));
  return verbs[verb].needsHealth && hasTargetFailed ? 0 : RECONNECT_MS;
};

/** Polls the known dependants, waits while a service seems to fail, and withdraws the success if it keeps failing. */
export const clientVerifier: Verifier = ({ options, plan, before, end, startMs }) => {
  const candidates = possibleClients(before, plan);
  const backMs = Math.min(startMs, end.servesSinceMs ?? startMs);
  const minWaitMs = (hasWeakChecks(before, plan) ? WEAK_CHECKS_WATCH_MS : 0) - (startMs - backMs);
  return ({ cluster, sinceMs, waitedMs }) => {
    const clients = candidates.filter((client) => !hasLostOtherServer(before, cluster, plan, client));
    const awaitsHealthCheck = ({ isKnownDependant, service, node }: Client): boolean =>
      isKnownDependant && healthStatus(cluster, service, node, sinceMs).outcome !== 'succeeded';
    const [failure] = clients.flatMap((client) => failureOf(before, cluster, client, backMs) ?? []);
    if (failure !== undefined && waitedMs >= reconnectMsOf(cluster, plan)) return worsened(plan, failure);
    const isEarly = waitedMs < minWaitMs;
    const maySoonFail = (client: Client): boolean =>
      waitedMs < DETECT_MS && (awaitsHealthCheck(client) || hasRecentError(before, cluster, client, backMs));
    if (failure === undefined && !isEarly && !clients.some(maySoonFail)) return end;
    const nodes = clients
      .filter((one) => (isEarly ? one.isKnownDependant : awaitsHealthCheck(one)))
      .map(({ node }) => node);
    return polling(options, nodes, {
      progress: failure ? `running, but ${failure}` : 'healthy, checking the other services',
    });
  };
};
