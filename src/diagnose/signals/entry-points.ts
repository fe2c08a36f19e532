/**
 * Evaluates the checks of a cluster's entry points, such as a public URL or a virtual IP address. The operator
 * configures some of them. Others are discovered, and have a `holder`: the node, and perhaps the service, that listens
 * there. `holder.moves` marks an address that can move to another node, and `isMinor` a port whose loss is no outage.
 * Pure.
 */

import type { ClusterHealth, InstanceState } from '../../model/cluster.ts';
import type { Verdict } from '../../model/cluster-schema.ts';
import { instanceSubject, nodeSubject } from '../../model/finding.ts';
import { entryPointTarget } from '../../model/inventory.ts';
import { instanceAt, isStandby, membersOf, oncePerCluster } from '../../model/lookup.ts';
import { maintenanceFor } from '../../model/maintenance-windows.ts';
import { reuseIfEqual } from '../../model/structural-sharing.ts';
import { allDependencies, mainServices, portsOf } from '../../model/topology/graph.ts';
import type { EntryPoint } from '../../model/topology-schema.ts';
import { evaluateCheck } from '../health/check-verdict.ts';
import { reasonText } from '../reasons/text.ts';

/** Adds the state of its check to an entry point. `changed` is the interval in which it began to fail. */
const evaluateEntryPoint = (entryPoint: EntryPoint, { facts, options, atMs }: ClusterHealth) => {
  const { id } = entryPointTarget(entryPoint);
  const check = facts.checks.get(id);
  const { verdict, reason } = evaluateCheck(id, entryPoint.title, check, options, atMs).state;
  const isUnchecked =
    verdict === 'unknown' || (reason?.kind === 'invalid-response' && reason.failure === 'ssh');
  const checkedState = verdict === 'ok' || reason?.kind === 'slow' ? 'works' : 'fails';
  const state = isUnchecked ? 'unknown' : checkedState;
  const { lastOk, firstFailure } = check ?? {};
  const changed = { fromMs: lastOk?.atMs ?? facts.startedAtMs, toMs: firstFailure?.atMs ?? atMs };
  return { ...entryPoint, state, reason, changed, hasWorked: lastOk !== undefined } as const;
};

export type EntryPointState = ReturnType<typeof evaluateEntryPoint>;

/**
 * Whether the entry point is expected to accept connections. The port of an instance that is stopped, starting or in
 * maintenance is expected to be closed.
 */
const shouldBeOpen = ({ holder }: EntryPoint, cluster: ClusterHealth): boolean => {
  if (holder === undefined || holder.moves) return true;
  const instance = holder.service
    ? instanceAt(cluster, { service: holder.service, node: holder.node })
    : undefined;
  const subject = instance ? instanceSubject(instance) : nodeSubject(holder.node);
  if (maintenanceFor(cluster, subject, 'dead-port')) return false;
  return !holder.service || (['ok', 'degraded'].includes(instance?.verdict ?? '') && !isStandby(instance));
};

/**
 * The best state among the entry points of each title. Empty if no node responds, because this host may then be at
 * fault.
 */
export const entryPointStates = oncePerCluster((cluster): readonly EntryPointState[] => {
  const { topology, nodes } = cluster;
  if ([...nodes.values()].every(({ reachable }) => !reachable)) return [];
  const expectedOpen = topology.entryPoints?.filter((entryPoint) => shouldBeOpen(entryPoint, cluster)) ?? [];
  return [...Map.groupBy(expectedOpen, ({ title }) => title).values()].flatMap((entryPoints) => {
    const states = entryPoints.map((entryPoint) => evaluateEntryPoint(entryPoint, cluster));
    const firstInState = (wanted: EntryPointState['state']) => states.find(({ state }) => state === wanted);
    return firstInState('works') ?? firstInState('unknown') ?? firstInState('fails') ?? [];
  });
});

/** The operator has configured users' requests, and all of them succeed. */
export const doRequestsWork = (cluster: ClusterHealth): boolean => {
  const requests = entryPointStates(cluster).filter(({ holder }) => holder === undefined);
  return requests.length > 0 && requests.every(({ state }) => state === 'works');
};

export const hasServiceWithVerdict = ({ services }: ClusterHealth, wanted: Verdict): boolean =>
  [...services.values()].some(({ verdict }) => verdict === wanted);

/**
 * The entry points to report, the failing ones first, which is the alphabetical order of the states. A discovered entry
 * point is reported only while it fails and no service behind it is down, which would describe the fault better.
 */
export const reportedEntryPoints = (cluster: ClusterHealth): readonly EntryPointState[] =>
  entryPointStates(cluster)
    .filter(
      ({ holder, state, isMinor }) =>
        !holder || (state === 'fails' && !isMinor && !hasOutageBehind({ holder }, cluster)),
    )
    .toSorted((a, b) => a.state.localeCompare(b.state));

export const entryPointText = ({ title, state, reason, holder }: EntryPointState): string => {
  const subject = holder === undefined ? title : `Calls to ${title}`;
  if (state === 'works') return `${subject} ${reason?.kind === 'slow' ? 'are slow' : 'work'}.`;
  const predicate = state === 'fails' ? 'fail' : 'are not known to work';
  return reason === undefined
    ? `${subject} ${predicate}.`
    : `${subject} ${predicate}: ${reasonText(reason)}.`;
};

/**
 * Describes the entry points: "Orders fail: 503 Service Unavailable. Logins work." Empty if none is reported. A
 * `shownReason` is not repeated.
 */
export const entryPointsText = (cluster: ClusterHealth, shownReason?: EntryPointState['reason']): string =>
  reportedEntryPoints(cluster)
    .map((one) =>
      entryPointText(
        reuseIfEqual(shownReason, one.reason) === shownReason ? { ...one, reason: undefined } : one,
      ),
    )
    .join(' ');

/**
 * Whether the service of a discovered entry point, or one that it needs, is down. A shared address may lead to any
 * service.
 */
export const hasOutageBehind = ({ holder }: Pick<EntryPoint, 'holder'>, cluster: ClusterHealth): boolean =>
  holder?.service === undefined || holder.moves
    ? hasServiceWithVerdict(cluster, 'down')
    : [holder.service, ...allDependencies(cluster.topology, holder.service)].some(
        (name) => cluster.services.get(name)?.verdict === 'down',
      );

/**
 * The instances that serve an entry point: those of its holder, or of the services with its port. If neither is known,
 * these are the instances of all services for which the topology states an impact on users.
 */
export const instancesBehind = (
  { holder, check }: EntryPoint,
  cluster: ClusterHealth,
): readonly InstanceState[] => {
  const services = mainServices(cluster.topology);
  const matchingServices = services.filter(
    (one) => one.name === holder?.service || portsOf(one).includes(check.port),
  );
  const servingServices =
    matchingServices.length > 0 ? matchingServices : services.filter(({ impact }) => impact.length > 0);
  return servingServices.flatMap(({ name }) => membersOf(cluster, name));
};
