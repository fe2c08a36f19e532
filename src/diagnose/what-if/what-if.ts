/**
 * Forecasts what stopping an instance, a service or a node would do. The first half of the file applies the stop to a
 * copy of the observed facts and evaluates them as usual, so that the forecast agrees with the screen during a real
 * stop. The second half finds the cascade: the other units that systemd stops with the target. `during` is the forecast
 * state while the target is stopped. Pure.
 */

import { unitLabel } from '../../model/actions/action-name.ts';
import type {
  CapabilityState,
  Cluster,
  ClusterHealth,
  InstanceState,
  QuorumState,
} from '../../model/cluster.ts';
import { servingCondition } from '../../model/health-conditions.ts';
import { type ClusterNode, type InstanceId, instanceId, type NodeName } from '../../model/inventory.ts';
import { instancesOf, isNodeUnreachable, unitOn } from '../../model/lookup.ts';
import type { UnitFacts } from '../../model/observation.ts';
import {
  type Dependency,
  dependentsOf,
  isHardDependency,
  needsOf,
  predecessorsOf,
  requiredBy,
  serviceByName,
  serviceByUnit,
  watchedUnits,
} from '../../model/topology/graph.ts';
import {
  expandUnitPatterns,
  hasSeveralUnits,
  hasUnit,
  matchesUnitPattern,
  unitNames,
  unitsOf,
} from '../../model/topology/service-units.ts';
import {
  instancesWithUnits,
  serviceAt,
  servicesSharingUnit,
  topologyOn,
} from '../../model/topology/shared-unit-names.ts';
import type { Service, ServiceName, Topology, UnitName } from '../../model/topology.ts';
import { hasFailed, hasJob, isInactive, isMissing, isUp } from '../../model/unit-state.ts';
import { assessHealth } from '../assess.ts';
import { servesNobody } from '../health/rollup.ts';
import { evaluateEffects } from '../impact/capabilities.ts';
import { hasNoUserImpact } from '../impact/evidence.ts';
import { withFindings } from '../summary/with-findings.ts';
import type {
  CapabilityChange,
  Cascade,
  Consequences,
  QuorumChange,
  Stop,
  StoppedUnit,
  WhatIf,
} from './forecast-types.ts';
import { type Stopped, withServiceLost, withStopped } from './hypothesis.ts';
import { sentenceOf, severityOf } from './sentence.ts';

export type StoppedUnitsByNode = ReadonlyMap<NodeName, readonly UnitName[]>;

/** True if stopping these units ends the service on this node. A service with several units needs only one to run. */
export const isEndedByStop = (
  { facts }: Cluster,
  service: Service,
  node: NodeName,
  stopped: readonly UnitName[],
): boolean =>
  stopped.some((unit) => hasUnit(service, unit)) &&
  (!hasSeveralUnits(service) ||
    unitsOf(service, facts.units.get(node)).every((unit) => !isUp(unit) || stopped.includes(unit.unit)));

/** The units and instances that stop, without those on unreachable nodes. */
const stoppedOf = (cluster: Cluster, stoppedUnits: StoppedUnitsByNode): Stopped => {
  const observed = [...stoppedUnits].filter(
    ([node, units]) => units.length > 0 && !isNodeUnreachable(cluster, node),
  );
  const instances = observed.flatMap(([node, units]) =>
    units
      .flatMap((unit) => serviceAt(cluster, node, unit) ?? [])
      .flatMap((service) =>
        isEndedByStop(cluster, service, node, units) ? instanceId(service.name, node) : [],
      ),
  );
  return {
    instances: new Set(instances),
    units: new Map(observed.map(([node, units]) => [node, new Set(units)])),
  };
};

/** The services that no longer do their work. */
const lostServices = (cluster: ClusterHealth): ReadonlySet<ServiceName> =>
  new Set(
    [...cluster.services.values()].flatMap((service) => (servesNobody(cluster, service) ? service.name : [])),
  );

/**
 * Whether the dependent of a lost service fails, too. A service that needs several others goes on with a part of its
 * work until all of them are lost.
 */
const failsWithout = (
  dependent: Dependency,
  during: ClusterHealth,
  lost: ReadonlySet<ServiceName>,
): boolean => {
  if (dependent.by !== 'needs') return isHardDependency(dependent);
  const { topology } = during;
  const { vital } = needsOf(topology, serviceByName(topology, dependent.service) ?? { needs: [] });
  const watched = vital.filter((name) => (during.services.get(name)?.instances.length ?? 0) > 0);
  return watched.length > 0 && watched.every((name) => lost.has(name));
};

/**
 * The instances that fail without the service. If the same unit runs as another service on some nodes, dependents on
 * those nodes require that one instead.
 */
const instancesFailingWithout = (
  lostService: ServiceName,
  during: ClusterHealth,
  lost: ReadonlySet<ServiceName>,
): ReadonlySet<InstanceId> => {
  const { topology } = during;
  const affectsAllNodes = !servicesSharingUnit(topology).has(lostService);
  const runsLostService = (node: NodeName): boolean => during.instances.has(instanceId(lostService, node));
  const failing = dependentsOf(topology, lostService)
    .filter((dependent) => failsWithout(dependent, during, lost))
    .flatMap(({ service, by }) =>
      instancesOf(during, service).filter(
        ({ node }) => by === 'needs' || affectsAllNodes || runsLostService(node),
      ),
    );
  return new Set(failing.map(({ id }) => id));
};

/** Evaluates the cluster after the stop, propagating each lost service to its dependents until nothing changes. */
const healthAfterStop = (cluster: Cluster, stopped: Stopped): ClusterHealth => {
  const { topology, inventory, options, atMs: nowMs } = cluster;
  const input = {
    topology,
    inventory,
    options,
    nowMs,
    previous: cluster.memory,
    isHypothetical: true,
  } as const;
  const propagated = new Set(lostServices(cluster));
  let during = assessHealth({ ...input, facts: withStopped(cluster, stopped) });
  for (;;) {
    const lost = lostServices(during);
    const [nextLost] = [...lost].filter((name) => !propagated.has(name));
    if (nextLost === undefined) return withFindings(during, cluster.findings);
    propagated.add(nextLost);
    const facts = withServiceLost(during, nextLost, instancesFailingWithout(nextLost, during, lost));
    if (facts !== during.facts) during = assessHealth({ ...input, facts });
  }
};

const unseenMembers = (cluster: ClusterHealth, quorum: QuorumState): readonly NodeName[] =>
  quorum.members.filter((node) => {
    const member = cluster.instances.get(instanceId(quorum.service, node));
    return (
      member?.verdict === 'unknown' && member.memberRole === undefined && !isNodeUnreachable(cluster, node)
    );
  });

const quorumChanges = (
  before: Cluster,
  during: ClusterHealth,
  { instances }: Stopped,
): readonly QuorumChange[] =>
  [...before.services.values()].flatMap(({ name, quorum: quorumBefore }): QuorumChange | [] => {
    const quorumDuring = during.services.get(name)?.quorum;
    if (quorumBefore === undefined || quorumDuring === undefined) return [];
    const stopsMember = quorumBefore.members.some((node) => instances.has(instanceId(name, node)));
    if (!stopsMember && quorumBefore.status === quorumDuring.status) return [];
    return {
      service: name,
      expected: quorumDuring.expected,
      during: quorumDuring.votes,
      was: quorumBefore.status,
      becomes: quorumDuring.status,
      unseen: unseenMembers(during, quorumDuring),
    };
  });

/** The instances that work before the stop and are not stopped themselves, but no longer work during it. */
const lossesOf = (before: Cluster, during: ClusterHealth, { instances }: Stopped): readonly InstanceState[] =>
  [...during.instances.values()].filter((instance) => {
    const previousState = before.instances.get(instance.id);
    const previousVerdict = previousState && servingCondition(previousState).verdict;
    const { verdict } = servingCondition(instance);
    const workedBefore = previousVerdict === 'ok' || previousVerdict === 'degraded';
    // A candidate is only degraded, but can do no work without a leader.
    const stillWorks = verdict === 'ok' || (verdict === 'degraded' && instance.memberRole !== 'candidate');
    return !instances.has(instance.id) && verdict !== previousVerdict && workedBefore && !stillWorks;
  });

/** The capabilities whose state changes. Both lists have the same entries in the same order. */
const capabilityChanges = (
  before: readonly CapabilityState[],
  during: readonly CapabilityState[],
): readonly CapabilityChange[] =>
  during.flatMap(({ id, title, state, because, isGuess, isDerived }, index): CapabilityChange[] => {
    const previousStatus = before[index]?.state ?? 'works';
    return previousStatus === state
      ? []
      : [{ id, title, before: previousStatus, during: state, because, isGuess, isDerived }];
  });

/** Forecasts what changes while these units are stopped, from the current facts. */
export const forecastStop = (cluster: Cluster, stoppedUnits: StoppedUnitsByNode): Consequences => {
  const stopped = stoppedOf(cluster, stoppedUnits);
  const during = stopped.units.size === 0 ? cluster : healthAfterStop(cluster, stopped);
  const lostBefore = lostServices(cluster);
  const losses = lossesOf(cluster, during, stopped);
  const stoppedServices = [...stopped.instances].flatMap((id) => cluster.instances.get(id)?.service ?? []);
  // The stop of an instance that does no work now takes nothing from users.
  const workingServices = [...stopped.instances, ...losses.map(({ id }) => id)].flatMap((id) => {
    const { service = '', verdict } = cluster.instances.get(id) ?? {};
    return verdict === 'down' || verdict === 'blocked' || lostBefore.has(service) ? [] : [service];
  });
  return {
    isHarmless: hasNoUserImpact(during, workingServices),
    quorums: quorumChanges(cluster, during, stopped),
    capabilities: capabilityChanges(cluster.capabilities, during.capabilities),
    effects: capabilityChanges(evaluateEffects(cluster), evaluateEffects(during)),
    affectedServices: [...new Set([...stoppedServices, ...losses.map(({ service }) => service)])],
    lostServiceNames: [...lostServices(during)].filter((name) => !lostBefore.has(name)),
    unreachable: cluster.inventory.nodes
      .map((node) => node.name)
      .filter((name) => isNodeUnreachable(cluster, name)),
    during,
  };
};

/**
 * Sorts the units so that each comes after those that it starts after. A cycle is cut where it closes; otherwise the
 * topology's order holds.
 */
const startOrder = (topology: Topology, units: readonly UnitName[]): UnitName[] => {
  const ordered = new Set<UnitName>();
  const visited = new Set<UnitName>();
  const visit = (unit: UnitName): void => {
    if (visited.has(unit)) return;
    visited.add(unit);
    const predecessors = predecessorsOf(topology, unit);
    for (const other of units) if (predecessors.includes(other)) visit(other);
    ordered.add(unit);
  };
  for (const unit of units) visit(unit);
  return [...ordered];
};

/** `runs` includes a unit that is starting, or whose job is queued. `unseen`: the unit is not observed. */
type StateBeforeStop = 'runs' | 'unseen';

const stateFromFacts = (unit: UnitFacts): StateBeforeStop | undefined => {
  const isDown = (isInactive(unit) || hasFailed(unit)) && !hasJob(unit);
  return isMissing(unit) || isDown ? undefined : 'runs';
};

/** The unit's state before the stop; undefined when it is already down or does not exist. */
const stateBeforeStop = (cluster: Cluster, node: NodeName, unit: UnitName): StateBeforeStop | undefined => {
  const observed = unitOn(cluster, node, unit);
  const [instance] = instancesWithUnits(cluster, node, [unit]);
  // An instance has unit facts only while the snapshot is fresh; otherwise its checks are newer than the snapshot.
  if (instance?.unit !== undefined) return stateFromFacts(observed ?? instance.unit);
  const checkVerdicts = (instance?.checks ?? []).map(({ verdict }) => verdict);
  if (checkVerdicts.includes('ok') || checkVerdicts.includes('degraded')) return 'runs';
  if (checkVerdicts.includes('failing')) return undefined;
  return observed === undefined ? 'unseen' : stateFromFacts(observed);
};

/** The units to stop on a node; none if the stop is not about it. */
const targetsOn = ({ topology, facts }: Cluster, node: ClusterNode, stop: Stop): readonly UnitName[] => {
  if (stop.kind !== 'service' && stop.node !== node.name) return [];
  const snapshot = facts.units.get(node.name);
  if (stop.kind === 'node') return watchedUnits(topology, node, snapshot);
  const service = serviceByName(topology, stop.service);
  return service && node.services.includes(service.name)
    ? expandUnitPatterns(unitNames(service), snapshot)
    : [];
};

/** The units that the stop affects on this node; undefined if nothing would stop, or the node is unreachable. */
const cascadeOn = (cluster: Cluster, node: ClusterNode, stop: Stop): Cascade | undefined => {
  const targets = targetsOn(cluster, node, stop);
  if (targets.length === 0 || isNodeUnreachable(cluster, node.name)) return undefined;
  const topology = topologyOn(cluster.topology, node);
  const snapshot = cluster.facts.units.get(node.name);
  const watched = watchedUnits(topology, node, snapshot);
  const isWatched = (unit: UnitName): boolean => watched.some((one) => matchesUnitPattern(unit, one));
  const requiringUnits = targets.flatMap((target) => requiredBy(topology, target, isWatched));
  const closure = new Set([...targets, ...expandUnitPatterns(requiringUnits, snapshot)]);
  const statesBefore = new Map(
    watched.map((unit) => [unit, stateBeforeStop(cluster, node.name, unit)] as const),
  );
  const stopping = watched.filter((unit) => closure.has(unit) && statesBefore.get(unit) !== undefined);
  // Steps without a snapshot are not worth reporting on their own.
  const isReported = (unit: UnitName): boolean =>
    statesBefore.get(unit) !== 'unseen' || serviceByUnit(topology, unit) !== undefined;
  if (!stopping.some(isReported)) return undefined;

  const order = startOrder(topology, stopping);
  const toStopped = (unit: UnitName): StoppedUnit => ({
    unit,
    name: unitLabel(unit),
    kind: serviceByUnit(topology, unit) === undefined ? 'step' : 'service',
  });
  return {
    node: node.name,
    stops: order.map(toStopped).toReversed(),
    leftDown: stopping.filter((unit) => !targets.includes(unit)),
  };
};

/** Forecasts the stop from the current facts, without querying any node. */
export const whatIf = (cluster: Cluster, stop: Stop): WhatIf => {
  const cascades = cluster.inventory.nodes.flatMap((node) => cascadeOn(cluster, node, stop) ?? []);
  const stoppedUnits = new Map(cascades.map(({ node, stops }) => [node, stops.map(({ unit }) => unit)]));
  const forecast = { stop, cascades, ...forecastStop(cluster, stoppedUnits) };
  const severity = severityOf(forecast);
  return { ...forecast, severity, sentence: sentenceOf(cluster, forecast, severity) };
};
