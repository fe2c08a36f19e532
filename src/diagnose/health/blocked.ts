/**
 * Separates symptoms from root causes: a failing instance (one service on one node) is `blocked` if a failing
 * dependency explains it. A `DependencyOrder` lists a service's dependencies: `requires` from systemd's Requires=,
 * `needs` that the topology declares, `guesses` that were only inferred, and `helpful` ones such as a cache. This file
 * also tracks a service's recovery after a dependency has returned. Pure.
 */
import type { Blocker, InstanceState, ServiceState } from '../../model/cluster.ts';
import type { Reason } from '../../model/reason.ts';
import type { DependencyOrder } from '../../model/topology/dependency-order.ts';
import type { Service, ServiceName } from '../../model/topology.ts';
import { hasFailedToStart, isFailing, isIdle, isStopping, wasKilled } from '../../model/unit.ts';
import type { JudgeInput } from './judge-input.ts';
import type { JudgedInstance } from './judge-instance.ts';

/** The verdicts so far: every dependency of a service is judged before it. */
export type VerdictsSoFar = {
  readonly service: (name: ServiceName) => ServiceState | undefined;
  /** The instance of that service on the same node. */
  readonly onSameNode: (name: ServiceName) => JudgedInstance | undefined;
};

const OWN_FAULTS: ReadonlySet<Reason['kind'] | undefined> = new Set([
  'failed',
  'unusable',
  'stopped',
  'stopping',
  'skipped',
  'left-behind',
  'units',
  'host',
  'process',
  'inside',
  'stalled',
]);

/**
 * True if the instance's unit, process or disk shows the fault. A failing check alone proves less, because it also
 * fails when a dependency does.
 */
export const showsOwnFault = ({ reason }: Pick<InstanceState, 'reason'>): boolean =>
  OWN_FAULTS.has(reason?.kind);

/** True if the first instance blocks the second. A starting one blocks it only once its startup grace is over. */
const blocks = ({ verdict }: JudgedInstance, { hasTimeToStart }: JudgedInstance): boolean =>
  verdict === 'down' ||
  verdict === 'late' ||
  verdict === 'blocked' ||
  (verdict === 'starting' && !hasTimeToStart);

/**
 * A dependency whose checks time out, though systemd reports it as active, does not explain a unit that systemd itself
 * reports as failed.
 */
const isUnrelatedTimeout = (dependency: JudgedInstance, { unit }: JudgedInstance): boolean =>
  dependency.overdue && unit !== undefined && isFailing(unit);

/** The whole service is unavailable, so no node can use it. */
const isUnavailable = (service: ServiceState): boolean =>
  service.verdict === 'down' || service.verdict === 'blocked' || service.quorum?.standing === 'lost';

/** The service is forming its quorum or electing a leader, so it is unavailable for a short time. */
const isElecting = ({ quorum }: ServiceState): boolean =>
  quorum?.standing === 'forming' || quorum?.faults.some((fault) => fault.kind === 'no-leader') === true;

export const isServing = (service: ServiceState | undefined): boolean =>
  service !== undefined && !isUnavailable(service) && !isElecting(service);

/** True if a declared dependency of the service has lost its quorum. */
export const needsLostQuorum = ({ needs }: DependencyOrder, serviceOf: VerdictsSoFar['service']): boolean =>
  needs.some((name) => serviceOf(name)?.quorum?.standing === 'lost');

/** The service is unavailable to the instance. An instance that still has time to start can wait for an election. */
const cannotServe = (service: ServiceState, instance: JudgedInstance): boolean =>
  isUnavailable(service) || (!instance.hasTimeToStart && isElecting(service));

/** The blocker, if the dependency blocks the instance. Its instance on the same node decides, if it has one. */
const blockerIn = (
  instance: JudgedInstance,
  dependency: ServiceName,
  judged: VerdictsSoFar,
): Blocker | undefined => {
  const service = judged.service(dependency);
  if (service === undefined || service.instances.length === 0) return undefined;
  // A lost quorum is the larger problem, so the whole service is blamed and not its member on this node.
  const { quorum } = service;
  if (quorum?.standing === 'lost') return { service: dependency };
  const localInstance = judged.onSameNode(dependency);
  if (localInstance !== undefined && isUnrelatedTimeout(localInstance, instance)) return undefined;
  if (localInstance !== undefined && blocks(localInstance, instance)) {
    return { service: dependency, node: instance.node };
  }
  if (localInstance !== undefined && (quorum?.standing !== 'forming' || instance.hasTimeToStart))
    return undefined;
  return cannotServe(service, instance) ? { service: dependency } : undefined;
};

/**
 * The unavailable service at the far end of this service's chain of needs; usually undefined. A guessed dependency
 * counts only while this service has a fault, too.
 */
export const unavailableDependencyOf = (
  { needs, guesses }: DependencyOrder,
  verdict: ServiceState['verdict'],
  serviceOf: VerdictsSoFar['service'],
): ServiceName | undefined => {
  const hasFault = verdict !== 'ok' && verdict !== 'unknown';
  const dependencies = (hasFault ? [...needs, ...guesses] : needs).flatMap((name) => serviceOf(name) ?? []);
  const affected = dependencies.find(({ lacks }) => lacks !== undefined);
  const unavailable = dependencies.find((service) => service.instances.length > 0 && !isServing(service));
  return affected?.lacks ?? unavailable?.name;
};

/** The dependencies that may explain what has happened to the instance's unit; guesses last. */
const suspectedDependencies = (
  { verdict, unit }: JudgedInstance,
  { needs, guesses }: DependencyOrder,
): readonly ServiceName[] => {
  const all = [...needs, ...guesses];
  if (unit === undefined) return all;
  // A missing dependency does not make systemd stop or kill a unit, so somebody else did.
  if (wasKilled(unit) || (verdict === 'down' && isIdle(unit))) return [];
  return isStopping(unit) || (isFailing(unit) && !hasFailedToStart(unit)) ? needs : all;
};

/** Like `blockerIn` for a dependency that must run on the same node, where a degraded instance can block, too. */
const localBlocker = (
  instance: JudgedInstance,
  name: ServiceName,
  judged: VerdictsSoFar,
): Blocker | undefined => {
  const localInstance = judged.onSameNode(name);
  if (localInstance === undefined) return undefined;
  const failsAll =
    localInstance.mayBeSymptom && localInstance.checks.every(({ verdict }) => verdict !== 'ok');
  const isBroken = localInstance.verdict === 'degraded' && (failsAll || showsOwnFault(localInstance));
  return isBroken ? { service: name, node: instance.node } : blockerIn(instance, name, judged);
};

/**
 * The nearest failing dependency that explains the instance's failure. The search order is: required units, needs on
 * the same node, needs anywhere, helpful services, and services that the instance's own answer reports as disconnected.
 * Undefined if the instance is healthy, or is a cause itself.
 */
export const blockerOf = (
  instance: JudgedInstance,
  dependencyOrder: DependencyOrder,
  judged: VerdictsSoFar,
): Blocker | undefined => {
  if (!instance.mayBeSymptom) return undefined;
  if (dependencyOrder.isFound && instance.unit !== undefined && wasKilled(instance.unit)) return undefined;
  for (const dependency of dependencyOrder.requires) {
    if (dependencyOrder.onlyHere.has(dependency) && judged.onSameNode(dependency) === undefined) continue;
    const blocker = blockerIn(instance, dependency, judged);
    if (blocker !== undefined) return blocker;
  }
  const suspected = suspectedDependencies(instance, dependencyOrder);
  for (const needed of suspected.filter((name) => dependencyOrder.service.sameNode?.includes(name))) {
    const blocker = localBlocker(instance, needed, judged);
    if (blocker !== undefined) return blocker;
  }
  for (const needed of suspected) {
    const service = judged.service(needed);
    if (service !== undefined && service.instances.length > 0 && cannotServe(service, instance))
      return { service: needed };
    // An intermediate service may notice its loss late, such as a database that has lost its lock store.
    if (service?.lacks !== undefined && instance.verdict === 'degraded') return { service: service.lacks };
  }
  for (const needed of instance.verdict === 'degraded' ? dependencyOrder.helpful : []) {
    const service = judged.service(needed);
    if (service !== undefined && service.instances.length > 0 && isUnavailable(service))
      return { service: needed };
  }
  for (const linked of instance.brokenLinks) {
    const blocker = blockerIn(instance, linked, judged);
    if (blocker !== undefined) return blocker;
    const service = judged.service(linked);
    if (service !== undefined && cannotServe(service, instance)) return { service: linked };
  }
  return undefined;
};

/** Members find each other, elect a leader and are noticed by their clients within this time after their start. */
export const REJOIN_MS = 30_000;

/** How long a service may take to notice that it can work again, ms. */
export const rejoinMs = (service: Pick<Service, 'startMs'> | undefined): number =>
  REJOIN_MS + (service?.startMs ?? 0);

/** The unavailable dependency that keeps the service from working; usually undefined. */
const missingDependency = (state: Pick<ServiceState, 'lacks' | 'blockedBy'>): ServiceName | undefined =>
  state.lacks ?? state.blockedBy?.service;

/**
 * The dependency after whose outage the service is still recovering, and since when that dependency is back. If the
 * dependency itself recovers from another one, that root is returned. `now` holds what blocks the service at present.
 */
export const recoveryOf = (
  service: Service,
  now: Pick<ServiceState, 'lacks' | 'blockedBy'>,
  { previous, nowMs }: Pick<JudgeInput, 'previous' | 'nowMs'>,
  isBack: (name: ServiceName) => boolean,
): ServiceState['recovers'] => {
  const before = previous?.services.get(service.name);
  if (missingDependency(now) !== undefined || before === undefined) return undefined;
  const missing = missingDependency(before);
  const known = missing === undefined ? before.recovers : undefined;
  const after = known?.after ?? (missing && (previous?.services.get(missing)?.recovers?.after ?? missing));
  if (after === undefined) return undefined;
  // The recovery period begins only when the dependency serves again, even if this service started earlier.
  if (!isBack(after)) return { after };
  const sinceMs = known?.sinceMs ?? nowMs;
  return nowMs - sinceMs < rejoinMs(service) ? { after, sinceMs } : undefined;
};

/** The dependency that has just returned, while the service is within its recovery period; else undefined. */
export const recoversAfter = (
  service: Pick<ServiceState, 'recovers'> | undefined,
): ServiceName | undefined => (service?.recovers?.sinceMs === undefined ? undefined : service.recovers.after);
