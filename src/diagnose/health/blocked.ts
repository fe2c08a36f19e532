/**
 * Separates symptoms from root causes: a failing instance (one service on one node) is `blocked` if a failing
 * dependency explains it. A `DependencyOrder` lists a service's dependencies: `requires` from systemd's Requires=,
 * `needs` that the topology declares, `guessedNeeds` that were only inferred, and `optionalNeeds` such as a cache. This
 * file also tracks a service's recovery after a dependency has returned. Pure.
 */

import type { Blocker, InstanceState, ServiceState } from '../../model/cluster.ts';
import { lacksDocker } from '../../model/containers.ts';
import { shownCondition } from '../../model/health-conditions.ts';
import type { Reason } from '../../model/reason.ts';
import type { DependencyOrder } from '../../model/topology/dependency-order.ts';
import type { Service, ServiceName } from '../../model/topology.ts';
import { hasFailedToStart, isFailing, isIdle, isStopping, wasKilled } from '../../model/unit-state.ts';
import type { EvaluatedInstance } from './evaluate-instance.ts';

/** The verdicts so far: every dependency of a service is evaluated before it. */
export type VerdictsSoFar = {
  readonly service: (name: ServiceName) => ServiceState | undefined;
  /** The instance of that service on the same node. */
  readonly onSameNode: (name: ServiceName) => EvaluatedInstance | undefined;
};

const DIRECT_FAULTS: ReadonlySet<Reason['kind'] | undefined> = new Set([
  'failed',
  'unusable',
  'stopped',
  'stopping',
  'skipped',
  'stopped-with-dependency',
  'units',
  'host',
  'process',
  'internal-fault',
  'stalled',
]);

/**
 * True if the instance's unit, process or disk shows the fault. A failing check alone proves less, because it also
 * fails when a dependency does.
 */
export const showsDirectFault = ({ reason }: Pick<InstanceState, 'reason'>): boolean =>
  DIRECT_FAULTS.has(reason?.kind);

const hasTimeToStart = (instance: EvaluatedInstance): boolean =>
  shownCondition(instance).hasTimeToStart === true;

/** True if the first instance blocks the second. A starting one blocks it only once its startup grace is over. */
const blocks = ({ verdict }: EvaluatedInstance, dependent: EvaluatedInstance): boolean =>
  verdict === 'down' ||
  verdict === 'late' ||
  verdict === 'blocked' ||
  (verdict === 'starting' && !hasTimeToStart(dependent));

/**
 * Whether the dependency's checks merely time out while the instance's unit has failed. systemd reports such a
 * dependency as active, so it does not explain that failure.
 */
const isUnrelatedTimeout = (dependency: EvaluatedInstance, { unit }: EvaluatedInstance): boolean =>
  dependency.overdue && unit !== undefined && isFailing(unit);

/** The whole service is unavailable, so no node can use it. */
const isUnavailable = (service: ServiceState): boolean =>
  service.verdict === 'down' || service.verdict === 'blocked' || service.quorum?.status === 'lost';

/** The service is forming its quorum or electing a leader, so it is unavailable for a short time. */
const isElecting = ({ quorum }: ServiceState): boolean =>
  quorum?.status === 'forming' || quorum?.faults.some((fault) => fault.kind === 'no-leader') === true;

export const isServing = (service: ServiceState | undefined): boolean =>
  service !== undefined && !isUnavailable(service) && !isElecting(service);

/** True if a declared dependency of the service has lost its quorum. */
export const needsLostQuorum = ({ needs }: DependencyOrder, serviceOf: VerdictsSoFar['service']): boolean =>
  needs.some((name) => serviceOf(name)?.quorum?.status === 'lost');

/** The service is unavailable to the instance. An instance that still has time to start can wait for an election. */
const cannotServe = (service: ServiceState, instance: EvaluatedInstance): boolean =>
  isUnavailable(service) || (!hasTimeToStart(instance) && isElecting(service));

/** The blocker, if the dependency blocks the instance. Its instance on the same node decides, if it has one. */
const localOrServiceBlocker = (
  instance: EvaluatedInstance,
  dependency: ServiceName,
  verdicts: VerdictsSoFar,
): Blocker | undefined => {
  const service = verdicts.service(dependency);
  if (service === undefined || service.instances.length === 0) return undefined;
  // A lost quorum is the larger problem, so the whole service is blamed and not its member on this node.
  const { quorum } = service;
  if (quorum?.status === 'lost') return { service: dependency };
  const localInstance = verdicts.onSameNode(dependency);
  if (localInstance !== undefined) {
    if (isUnrelatedTimeout(localInstance, instance)) return undefined;
    if (blocks(localInstance, instance)) return { service: dependency, node: instance.node };
    // The local member is not at fault, but cannot serve until its group has formed.
    const lacksQuorum = quorum?.status === 'forming' && !hasTimeToStart(instance);
    if (!lacksQuorum) return undefined;
  }
  return cannotServe(service, instance) ? { service: dependency } : undefined;
};

/**
 * The unavailable service at the far end of this service's chain of needs; usually undefined. A guessed dependency
 * counts only while this service has a fault, too.
 */
export const unavailableDependencyOf = (
  { needs, guessedNeeds }: DependencyOrder,
  verdict: ServiceState['verdict'],
  serviceOf: VerdictsSoFar['service'],
): ServiceName | undefined => {
  const hasFault = verdict !== 'ok' && verdict !== 'unknown';
  const dependencies = (hasFault ? [...needs, ...guessedNeeds] : needs).flatMap(
    (name) => serviceOf(name) ?? [],
  );
  const affected = dependencies.find(({ missingDependency }) => missingDependency !== undefined);
  const unavailable = dependencies.find((service) => service.instances.length > 0 && !isServing(service));
  return affected?.missingDependency ?? unavailable?.name;
};

/** The dependencies that may explain what has happened to the instance's unit; guesses last. */
const suspectedDependencies = (
  { verdict, unit }: EvaluatedInstance,
  { needs, guessedNeeds }: DependencyOrder,
): readonly ServiceName[] => {
  const dependencies = [...needs, ...guessedNeeds];
  // A container that was never started waits for its dependencies, and Docker's end stops all containers.
  if (unit === undefined || lacksDocker(unit) || (unit.container && !unit.container.startedMs))
    return dependencies;
  // A missing dependency does not make systemd stop or kill a unit, so somebody else did.
  if (wasKilled(unit) || (verdict === 'down' && isIdle(unit))) return [];
  // A guess may explain a failed start or failing checks, but is too weak to explain why a running unit ended.
  const endsAfterRunning = isStopping(unit) || (isFailing(unit) && !hasFailedToStart(unit));
  return endsAfterRunning ? needs : dependencies;
};

/** The blocker for a dependency that must run on the same node, where a degraded instance can block, too. */
const sameNodeBlocker = (
  instance: EvaluatedInstance,
  name: ServiceName,
  verdicts: VerdictsSoFar,
): Blocker | undefined => {
  const localInstance = verdicts.onSameNode(name);
  if (localInstance === undefined) return undefined;
  const failsAllChecks =
    shownCondition(localInstance).mayBeSymptom &&
    localInstance.checks.every(({ verdict }) => verdict !== 'ok');
  const isBroken =
    localInstance.verdict === 'degraded' && (failsAllChecks || showsDirectFault(localInstance));
  return isBroken ? { service: name, node: instance.node } : localOrServiceBlocker(instance, name, verdicts);
};

/** The blocker for a unit in Requires=. Some of these count only where they run on the instance's node. */
const requiredBlocker = (
  instance: EvaluatedInstance,
  name: ServiceName,
  dependencyOrder: DependencyOrder,
  verdicts: VerdictsSoFar,
): Blocker | undefined => {
  if (dependencyOrder.nodeSpecificRequires.has(name) && verdicts.onSameNode(name) === undefined)
    return undefined;
  return localOrServiceBlocker(instance, name, verdicts);
};

/** The blocker for a dependency that may run on any node. */
const neededBlocker = (
  instance: EvaluatedInstance,
  name: ServiceName,
  verdicts: VerdictsSoFar,
): Blocker | undefined => {
  const service = verdicts.service(name);
  if (service === undefined) return undefined;
  if (service.instances.length > 0 && cannotServe(service, instance)) return { service: name };
  // An intermediate service may notice its loss late, such as a database that has lost its lock store.
  return service.missingDependency !== undefined && instance.verdict === 'degraded'
    ? { service: service.missingDependency }
    : undefined;
};

/** The blocker for an optional dependency, whose loss explains only a degraded instance. */
const optionalBlocker = (
  instance: EvaluatedInstance,
  name: ServiceName,
  verdicts: VerdictsSoFar,
): Blocker | undefined => {
  if (instance.verdict !== 'degraded') return undefined;
  const service = verdicts.service(name);
  return service !== undefined && service.instances.length > 0 && isUnavailable(service)
    ? { service: name }
    : undefined;
};

/** The blocker for a service that the instance's health endpoint reports as disconnected. */
const disconnectedBlocker = (
  instance: EvaluatedInstance,
  name: ServiceName,
  verdicts: VerdictsSoFar,
): Blocker | undefined => {
  const blocker = localOrServiceBlocker(instance, name, verdicts);
  if (blocker !== undefined) return blocker;
  const service = verdicts.service(name);
  return service !== undefined && cannotServe(service, instance) ? { service: name } : undefined;
};

const firstBlocker = (
  dependencies: readonly ServiceName[],
  blockerFor: (name: ServiceName) => Blocker | undefined,
): Blocker | undefined => {
  for (const name of dependencies) {
    const blocker = blockerFor(name);
    if (blocker !== undefined) return blocker;
  }
  return undefined;
};

/**
 * The nearest failing dependency that explains the instance's failure. The search order is: required units, needs on
 * the same node, needs anywhere, optional needs, and services that the instance's own answer reports as disconnected.
 * Undefined if the instance is healthy, or is a cause itself.
 */
export const blockerOf = (
  instance: EvaluatedInstance,
  dependencyOrder: DependencyOrder,
  verdicts: VerdictsSoFar,
): Blocker | undefined => {
  if (instance.verdict === 'ok' || !shownCondition(instance).mayBeSymptom) return undefined;
  if (dependencyOrder.isDiscovered && instance.unit !== undefined && wasKilled(instance.unit))
    return undefined;
  const suspected = suspectedDependencies(instance, dependencyOrder);
  const suspectedOnSameNode = suspected.filter((name) => dependencyOrder.service.sameNode?.includes(name));
  return (
    firstBlocker(dependencyOrder.requires, (name) =>
      requiredBlocker(instance, name, dependencyOrder, verdicts),
    ) ??
    firstBlocker(suspectedOnSameNode, (name) => sameNodeBlocker(instance, name, verdicts)) ??
    firstBlocker(suspected, (name) => neededBlocker(instance, name, verdicts)) ??
    firstBlocker(dependencyOrder.optionalNeeds, (name) => optionalBlocker(instance, name, verdicts)) ??
    firstBlocker(instance.disconnectedServices, (name) => disconnectedBlocker(instance, name, verdicts))
  );
};

/** Members find each other, elect a leader and are noticed by their clients within this time after their start. */
export const REJOIN_MS = 30_000;

/** How long a service may take to notice that it can work again, ms. */
export const rejoinMs = (service: Pick<Service, 'startMs'> | undefined): number =>
  REJOIN_MS + (service?.startMs ?? 0);
