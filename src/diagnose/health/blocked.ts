/** Separates symptoms from root causes: a failing instance becomes blocked when a failing dependency explains it. */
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
  readonly neighbour: (name: ServiceName) => JudgedInstance | undefined;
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
  'stalled',
]);

/**
 * The instance's unit, process or disk shows the fault, and not only a check: a check also fails for want of something
 * else. Such an instance comes first among the causes, and explains those that use it on its node.
 */
export const showsOwnFault = ({ reason }: Pick<InstanceState, 'reason'>): boolean =>
  OWN_FAULTS.has(reason?.kind);

/** The first instance keeps the second from working. While both are starting, the verdict `starting` is enough. */
const blocks = ({ verdict }: JudgedInstance, { waiting }: JudgedInstance): boolean =>
  verdict === 'down' || verdict === 'late' || verdict === 'blocked' || (verdict === 'starting' && !waiting);

/**
 * A dependency whose checks time out, though systemd reports it as active, does not explain a unit that systemd itself
 * reports as failed.
 */
const isUnrelatedTimeout = (dependency: JudgedInstance, { unit }: JudgedInstance): boolean =>
  dependency.overdue && unit !== undefined && isFailing(unit);

/** The whole service is out of work: no node can use it. */
const isGone = (service: ServiceState): boolean =>
  service.verdict === 'down' || service.verdict === 'blocked' || service.quorum?.standing === 'lost';

/**
 * A service that forms its quorum or elects a leader does not work either, but only for a while: an instance with time
 * left to start waits for it.
 */
const isUnready = ({ quorum }: ServiceState): boolean =>
  quorum?.standing === 'forming' || quorum?.faults.some((fault) => fault.kind === 'no-leader') === true;

/** The service works again, or still. */
export const isServing = (service: ServiceState | undefined): boolean =>
  service !== undefined && !isGone(service) && !isUnready(service);

/** A service that this one is known to need has lost its quorum. */
export const needsLostQuorum = ({ needs }: DependencyOrder, serviceOf: VerdictsSoFar['service']): boolean =>
  needs.some((name) => serviceOf(name)?.quorum?.standing === 'lost');

const servesNobody = (service: ServiceState, instance: JudgedInstance): boolean =>
  isGone(service) || (!instance.waiting && isUnready(service));

const blockerIn = (
  instance: JudgedInstance,
  dependency: ServiceName,
  judged: VerdictsSoFar,
): Blocker | undefined => {
  const service = judged.service(dependency);
  if (service === undefined || service.instances.length === 0) return undefined;
  // A lost quorum is the larger problem: name the service, not the neighbour that is one of its silent members.
  const { quorum } = service;
  if (quorum?.standing === 'lost') return { service: dependency };
  const neighbour = judged.neighbour(dependency);
  if (neighbour !== undefined && isUnrelatedTimeout(neighbour, instance)) return undefined;
  if (neighbour !== undefined && blocks(neighbour, instance)) {
    return { service: dependency, node: instance.node };
  }
  if (neighbour !== undefined && (quorum?.standing !== 'forming' || instance.waiting)) return undefined;
  return servesNobody(service, instance) ? { service: dependency } : undefined;
};

/**
 * The farthest service that serves nobody now, of those that this one needs on any node. A guess counts only while this
 * one has a fault, too.
 */
export const lackOf = (
  { needs, guesses }: DependencyOrder,
  verdict: ServiceState['verdict'],
  serviceOf: VerdictsSoFar['service'],
): ServiceName | undefined => {
  const hasFault = verdict !== 'ok' && verdict !== 'unknown';
  const found = (hasFault ? [...needs, ...guesses] : needs).flatMap((name) => serviceOf(name) ?? []);
  const cutOff = found.find(({ lacks }) => lacks !== undefined);
  const gone = found.find((service) => service.instances.length > 0 && !isServing(service));
  return cutOff?.lacks ?? gone?.name;
};

/** The dependencies that may explain what has happened to the instance's unit; guesses last. */
const suspects = (
  { verdict, unit }: JudgedInstance,
  { needs, guesses }: DependencyOrder,
): readonly ServiceName[] => {
  const all = [...needs, ...guesses];
  if (unit === undefined) return all;
  // systemd neither stops nor kills a unit for want of what it needs: somebody else did.
  if (wasKilled(unit) || (verdict === 'down' && isIdle(unit))) return [];
  return isStopping(unit) || (isFailing(unit) && !hasFailedToStart(unit)) ? needs : all;
};

/** The instance on the same node, if this one uses it and it does not work. */
const blockerHere = (
  instance: JudgedInstance,
  name: ServiceName,
  judged: VerdictsSoFar,
): Blocker | undefined => {
  const neighbour = judged.neighbour(name);
  if (neighbour === undefined) return undefined;
  const failsAll = neighbour.explainable && neighbour.checks.every(({ verdict }) => verdict !== 'ok');
  const isBroken = neighbour.verdict === 'degraded' && (failsAll || showsOwnFault(neighbour));
  return isBroken ? { service: name, node: instance.node } : blockerIn(instance, name, judged);
};

/**
 * The nearest failing dependency that explains this instance: first what it requires, then what it needs on its node,
 * then anywhere, then what its own answer reports as disconnected. Wants= alone explains nothing. Undefined: the instance is healthy, or is a cause itself.
 */
export const blockerOf = (
  instance: JudgedInstance,
  dependencyOrder: DependencyOrder,
  judged: VerdictsSoFar,
): Blocker | undefined => {
  if (!instance.explainable) return undefined;
  if (dependencyOrder.isFound && instance.unit !== undefined && wasKilled(instance.unit)) return undefined;
  for (const dependency of dependencyOrder.requires) {
    if (dependencyOrder.onlyHere.has(dependency) && judged.neighbour(dependency) === undefined) continue;
    const blocker = blockerIn(instance, dependency, judged);
    if (blocker !== undefined) return blocker;
  }
  const suspected = suspects(instance, dependencyOrder);
  for (const needed of suspected.filter((name) => dependencyOrder.service.sameNode?.includes(name))) {
    const blocker = blockerHere(instance, needed, judged);
    if (blocker !== undefined) return blocker;
  }
  for (const needed of suspected) {
    const service = judged.service(needed);
    if (service !== undefined && service.instances.length > 0 && servesNobody(service, instance))
      return { service: needed };
    // What stands between may notice later that it can do nothing, such as a database without the store of its locks.
    if (service?.lacks !== undefined && instance.verdict === 'degraded') return { service: service.lacks };
  }
  for (const needed of instance.verdict === 'degraded' ? dependencyOrder.helpful : []) {
    const service = judged.service(needed);
    if (service !== undefined && service.instances.length > 0 && isGone(service)) return { service: needed };
  }
  for (const linked of instance.brokenLinks) {
    const blocker = blockerIn(instance, linked, judged);
    if (blocker !== undefined) return blocker;
    const service = judged.service(linked);
    if (service !== undefined && servesNobody(service, instance)) return { service: linked };
  }
  return undefined;
};

/** A hard dependency on the same node that is down although this instance is healthy; undefined: no contradiction. */
export const ignoredDependency = (
  instance: JudgedInstance,
  dependencyOrder: DependencyOrder,
  judged: VerdictsSoFar,
): ServiceName | undefined =>
  instance.verdict === 'ok'
    ? dependencyOrder.requires.find((name) => judged.neighbour(name)?.verdict === 'down')
    : undefined;

/** Members find each other, elect a leader and are noticed by their clients within this time after their start. */
const REJOIN_MS = 30_000;

/** How long a service may take to notice that it can work again, ms. */
export const rejoinMs = (service: Pick<Service, 'startMs'> | undefined): number =>
  REJOIN_MS + (service?.startMs ?? 0);

/** The service without which this one cannot work, on whatever node. */
const missingFor = (state: Pick<ServiceState, 'lacks' | 'blockedBy'>): ServiceName | undefined =>
  state.lacks ?? state.blockedBy?.service;

/**
 * What the service could not work without until a moment ago. If that one has itself recovered after another one, the
 * other one is meant. `now`: what keeps it from working at present.
 */
export const recoveryOf = (
  service: Service,
  now: Pick<ServiceState, 'lacks' | 'blockedBy'>,
  { previous, nowMs }: Pick<JudgeInput, 'previous' | 'nowMs'>,
  isBack: (name: ServiceName) => boolean,
): ServiceState['recovers'] => {
  const before = previous?.services.get(service.name);
  if (missingFor(now) !== undefined || before === undefined) return undefined;
  const missing = missingFor(before);
  const known = missing === undefined ? before.recovers : undefined;
  const after = known?.after ?? (missing && (previous?.services.get(missing)?.recovers?.after ?? missing));
  if (after === undefined) return undefined;
  // This service may have started already before the other one works.
  if (!isBack(after)) return { after };
  const sinceMs = known?.sinceMs ?? nowMs;
  return nowMs - sinceMs < rejoinMs(service) ? { after, sinceMs } : undefined;
};

/** The service that is back, and after which this one still recovers. */
export const recoversAfter = (
  service: Pick<ServiceState, 'recovers'> | undefined,
): ServiceName | undefined => (service?.recovers?.sinceMs === undefined ? undefined : service.recovers.after);
