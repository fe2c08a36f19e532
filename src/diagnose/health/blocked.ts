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
]);

/**
 * Its unit, its process or its disk shows the fault, and not only a check: a check also fails for want of something else.
 * Such an instance comes first among the causes, and explains those that use it on its node.
 */
export const showsOwnFault = ({ reason }: Pick<InstanceState, 'reason'>): boolean =>
  OWN_FAULTS.has(reason?.kind);

/** While both are starting, the verdict `starting` is enough. */
const isInTheWay = ({ verdict }: JudgedInstance, { waiting }: JudgedInstance): boolean =>
  verdict === 'down' || verdict === 'late' || verdict === 'blocked' || (verdict === 'starting' && !waiting);

/**
 * A dependency whose checks time out, though systemd reports it as active, does not explain a unit that systemd itself
 * reports as failed.
 */
const isBeside = (dependency: JudgedInstance, { unit }: JudgedInstance): boolean =>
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

/** A service that it is known to need has lost its quorum. */
export const needsLostQuorum = ({ needs }: DependencyOrder, serviceOf: VerdictsSoFar['service']): boolean =>
  needs.some((name) => serviceOf(name)?.quorum?.standing === 'lost');

const servesNobody = (service: ServiceState, reading: JudgedInstance): boolean =>
  isGone(service) || (!reading.waiting && isUnready(service));

const blockerIn = (
  reading: JudgedInstance,
  dependency: ServiceName,
  judged: VerdictsSoFar,
): Blocker | undefined => {
  const service = judged.service(dependency);
  if (service === undefined || service.instances.length === 0) return undefined;
  // A lost quorum is the larger problem: name the service, not the neighbour that is one of its silent members.
  const { quorum } = service;
  if (quorum?.standing === 'lost') return { service: dependency };
  const neighbour = judged.neighbour(dependency);
  if (neighbour !== undefined && isBeside(neighbour, reading)) return undefined;
  if (neighbour !== undefined && isInTheWay(neighbour, reading)) {
    return { service: dependency, node: reading.node };
  }
  if (neighbour !== undefined && (quorum?.standing !== 'forming' || reading.waiting)) return undefined;
  return servesNobody(service, reading) ? { service: dependency } : undefined;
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

/** The services that it needs and that may explain what has happened to its unit; guesses last. */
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
  reading: JudgedInstance,
  name: ServiceName,
  judged: VerdictsSoFar,
): Blocker | undefined => {
  const neighbour = judged.neighbour(name);
  if (neighbour === undefined) return undefined;
  const failsAll = neighbour.explainable && neighbour.checks.every(({ verdict }) => verdict !== 'ok');
  const isBroken = neighbour.verdict === 'degraded' && (failsAll || showsOwnFault(neighbour));
  return isBroken ? { service: name, node: reading.node } : blockerIn(reading, name, judged);
};

/**
 * The nearest failing dependency that explains this instance: first what it requires, then what it needs on its node,
 * then anywhere, then what its own answer reports as disconnected. Wants= alone explains nothing. Undefined: the instance is healthy, or is a cause itself.
 */
export const blockerOf = (
  reading: JudgedInstance,
  dependencyOrder: DependencyOrder,
  judged: VerdictsSoFar,
): Blocker | undefined => {
  if (!reading.explainable) return undefined;
  if (dependencyOrder.isFound && reading.unit !== undefined && wasKilled(reading.unit)) return undefined;
  for (const dependency of dependencyOrder.requires) {
    if (dependencyOrder.onlyHere.has(dependency) && judged.neighbour(dependency) === undefined) continue;
    const blocker = blockerIn(reading, dependency, judged);
    if (blocker !== undefined) return blocker;
  }
  const suspected = suspects(reading, dependencyOrder);
  for (const needed of suspected.filter((name) => dependencyOrder.service.sameNode?.includes(name))) {
    const blocker = blockerHere(reading, needed, judged);
    if (blocker !== undefined) return blocker;
  }
  for (const needed of suspected) {
    const service = judged.service(needed);
    if (service !== undefined && service.instances.length > 0 && servesNobody(service, reading))
      return { service: needed };
    // What stands between may notice later that it can do nothing, such as a database without the store of its locks.
    if (service?.lacks !== undefined && reading.verdict === 'degraded') return { service: service.lacks };
  }
  for (const needed of reading.verdict === 'degraded' ? dependencyOrder.helpful : []) {
    const service = judged.service(needed);
    if (service !== undefined && service.instances.length > 0 && isGone(service)) return { service: needed };
  }
  for (const linked of reading.brokenLinks) {
    const blocker = blockerIn(reading, linked, judged);
    if (blocker !== undefined) return blocker;
    const service = judged.service(linked);
    if (service !== undefined && servesNobody(service, reading)) return { service: linked };
  }
  return undefined;
};

/** A hard dependency on the same node that is down although this instance is healthy; undefined: no contradiction. */
export const ignoredDependency = (
  reading: JudgedInstance,
  dependencyOrder: DependencyOrder,
  judged: VerdictsSoFar,
): ServiceName | undefined =>
  reading.verdict === 'ok'
    ? dependencyOrder.requires.find((name) => judged.neighbour(name)?.verdict === 'down')
    : undefined;

/** Members find each other, elect a leader and are noticed by their clients within this time after their start. */
const REJOIN_MS = 30_000;

/** How long a service may take to notice that it can work again, ms. */
export const rejoinMs = (service: Pick<Service, 'startMs'> | undefined): number =>
  REJOIN_MS + (service?.startMs ?? 0);

/** The service without which this one cannot work, on whatever node. */
const missingFor = ({
  lacks,
  blockedBy,
}: Pick<ServiceState, 'lacks' | 'blockedBy'>): ServiceName | undefined => lacks ?? blockedBy?.service;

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
  // It may have started already before the other one works.
  if (!isBack(after)) return { after };
  const sinceMs = known?.sinceMs ?? nowMs;
  return nowMs - sinceMs < rejoinMs(service) ? { after, sinceMs } : undefined;
};

/** The service that is back, and after which this one still recovers. */
export const recoversAfter = (
  service: Pick<ServiceState, 'recovers'> | undefined,
): ServiceName | undefined => (service?.recovers?.sinceMs === undefined ? undefined : service.recovers.after);
