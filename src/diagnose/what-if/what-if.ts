/**
 * Forecasts a stop. The units are stopped in the facts, and those are judged as usual: so the forecast agrees with what
 * the screen shows during a real stop. Pure.
 */

import type { CapabilityState, Cluster, ClusterFacts, QuorumState } from '../../model/cluster.ts';
import type { ClusterNode } from '../../model/inventory.ts';
import { type InstanceId, instanceId, type NodeName } from '../../model/inventory.ts';
import { isOutOfReach, membersOf } from '../../model/lookup.ts';
import {
  type Dependency,
  dependentsOf,
  isHard,
  needsOf,
  serviceByName,
  serviceByUnit,
  watchedUnits,
} from '../../model/topology/graph.ts';
import { servicesAlike, topologyAt } from '../../model/topology/same-unit.ts';
import {
  hasSeveralUnits,
  hasUnit,
  unitNames,
  unitsOf,
  unitsThere,
} from '../../model/topology/service-units.ts';
import type { Service, ServiceName, UnitName } from '../../model/topology.ts';
import { isUp } from '../../model/unit.ts';
import { isFunctionLost } from '../health/rollup.ts';
import { ownVerdict } from '../health/split.ts';
import { judgeEffects } from '../impact/capabilities.ts';
import { hasNoUserImpact } from '../impact/evidence.ts';
import { judge } from '../judge.ts';
import { cascadeOn } from './cascade.ts';
import { type Stopped, withoutFunction, withStopped } from './hypothesis.ts';
import type { CapabilityChange, Consequences, Loss, QuorumChange, Stop, WhatIf } from './model.ts';
import { sentenceOf, weightOf } from './sentence.ts';

/** The stopped units, by node. */
export type UnitsOut = ReadonlyMap<NodeName, readonly UnitName[]>;

/** Whether the service ends on this node while these units are stopped: of several, another one may still run. */
export const isOut = (
  { facts }: Cluster,
  service: Service,
  node: NodeName,
  stopped: readonly UnitName[],
): boolean =>
  stopped.some((unit) => hasUnit(service, unit)) &&
  (!hasSeveralUnits(service) ||
    unitsOf(service, facts.units.get(node)).every((unit) => !isUp(unit) || stopped.includes(unit.unit)));

/** The units and instances that stop, without those on unreachable nodes. */
const stoppedOf = (cluster: Cluster, out: UnitsOut): Stopped => {
  const seen = [...out].filter(([node, units]) => units.length > 0 && !isOutOfReach(cluster, node));
  return {
    instances: new Set(
      seen.flatMap(([node, units]) =>
        units.flatMap((unit): InstanceId[] => {
          const service = serviceByUnit(topologyAt(cluster, node), unit);
          return service !== undefined && isOut(cluster, service, node, units)
            ? [instanceId(service.name, node)]
            : [];
        }),
      ),
    ),
    units: new Map(seen.map(([node, units]) => [node, new Set(units)])),
  };
};

/** The services that no longer do their work. */
const lostServices = (cluster: Cluster): ReadonlySet<ServiceName> =>
  new Set(
    [...cluster.services.values()]
      .filter(({ name, quorum }) =>
        isFunctionLost(
          membersOf(cluster, name).map((member) => ({
            ...member,
            unreachable: isOutOfReach(cluster, member.node),
          })),
          quorum,
        ),
      )
      .map(({ name }) => name),
  );

/** A service that needs several others goes on with a part of its work until all of them are lost. */
const failsWithout = (dependent: Dependency, during: Cluster, lost: ReadonlySet<ServiceName>): boolean => {
  if (dependent.by !== 'needs') return isHard(dependent);
  const { topology } = during;
  const { vital } = needsOf(topology, serviceByName(topology, dependent.service) ?? { needs: [] });
  const watched = vital.filter((name) => (during.services.get(name)?.instances.length ?? 0) > 0);
  return watched.length > 0 && watched.every((name) => lost.has(name));
};

/** The instances that fail without the service. Where its unit is another service, they require that one instead. */
const failingWithout = (
  gone: ServiceName,
  during: Cluster,
  lost: ReadonlySet<ServiceName>,
): ReadonlySet<InstanceId> => {
  const { topology } = during;
  const isAnywhere = !servicesAlike(topology).has(gone);
  const isThere = (id: InstanceId): boolean =>
    during.instances.has(instanceId(gone, during.instances.get(id)?.node ?? ''));
  const failing = dependentsOf(topology, gone).filter((one) => failsWithout(one, during, lost));
  return new Set(
    failing.flatMap(({ service, by }) =>
      (during.services.get(service)?.instances ?? []).filter(
        (id) => by === 'needs' || isAnywhere || isThere(id),
      ),
    ),
  );
};

/** The cluster once the effects of the stop have spread: each service that fails takes along those that need it. */
const settled = (cluster: Cluster, stopped: Stopped): Cluster => {
  const { topology, inventory, options } = cluster;
  const judged = (facts: ClusterFacts): Cluster =>
    judge({
      topology,
      inventory,
      facts,
      options,
      nowMs: cluster.atMs,
      previous: cluster,
      isHypothetical: true,
    });
  const shown = new Set(lostServices(cluster));
  let during = judged(withStopped(cluster, stopped));
  for (;;) {
    const lost = lostServices(during);
    const [gone] = [...lost].filter((name) => !shown.has(name));
    if (gone === undefined) return during;
    shown.add(gone);
    const needs = failingWithout(gone, during, lost);
    const next = withoutFunction(during, gone, needs);
    if (next !== during.facts) during = judged(next);
  }
};

const unseenMembers = (cluster: Cluster, quorum: QuorumState): readonly NodeName[] =>
  quorum.members.filter((node) => {
    const member = cluster.instances.get(instanceId(quorum.service, node));
    return member?.verdict === 'unknown' && member.raft === undefined && !isOutOfReach(cluster, node);
  });

const quorumChanges = (before: Cluster, during: Cluster, { instances }: Stopped): readonly QuorumChange[] =>
  [...before.services.values()].flatMap(({ name, quorum: was }): QuorumChange[] => {
    const becomes = during.services.get(name)?.quorum;
    if (was === undefined || becomes === undefined) return [];
    const isTouched = was.members.some((node) => instances.has(instanceId(name, node)));
    if (!isTouched && was.standing === becomes.standing) return [];
    const leads = was.leader !== undefined && instances.has(instanceId(name, was.leader));
    return [
      {
        service: name,
        expected: becomes.expected,
        needed: becomes.needed,
        before: was.votes,
        during: becomes.votes,
        was: was.standing,
        becomes: becomes.standing,
        ...(leads && was.leader !== undefined ? { leader: was.leader } : {}),
        unseen: unseenMembers(during, becomes),
      },
    ];
  });

const lossesOf = (before: Cluster, during: Cluster, { instances }: Stopped): readonly Loss[] =>
  [...during.instances.values()].flatMap((instance): Loss[] => {
    const known = before.instances.get(instance.id);
    const was = known && ownVerdict(known);
    const verdict = ownVerdict(instance);
    const { id, service, node, blockedBy } = instance;
    if (instances.has(id) || verdict === was || (was !== 'ok' && was !== 'degraded')) return [];
    if (verdict === 'ok' || (verdict === 'degraded' && instance.raft !== 'candidate')) return [];
    return [{ instance: id, service, node, without: blockedBy?.service ?? service }];
  });

const capabilityChanges = (
  before: readonly CapabilityState[],
  during: readonly CapabilityState[],
): readonly CapabilityChange[] =>
  during.flatMap(({ id, title, state, because }, index): CapabilityChange[] => {
    const was = before[index]?.state ?? 'works';
    return was === state ? [] : [{ id, title, before: was, during: state, because }];
  });

/** What changes while these units are stopped, judged from the current facts. */
export const whileOut = (cluster: Cluster, out: UnitsOut): Consequences => {
  const { inventory } = cluster;
  const stopped = stoppedOf(cluster, out);
  const during = stopped.units.size === 0 ? cluster : settled(cluster, stopped);
  const lostBefore = lostServices(cluster);
  const losses = lossesOf(cluster, during, stopped);
  const stops = [...stopped.instances].flatMap((id) => cluster.instances.get(id)?.service ?? []);
  // What does no work now cannot be missed.
  const working = [...stopped.instances, ...losses.map(({ instance }) => instance)].flatMap((id) => {
    const { service = '', verdict } = cluster.instances.get(id) ?? {};
    return verdict === 'down' || verdict === 'blocked' || lostBefore.has(service) ? [] : [service];
  });
  return {
    isHarmless: hasNoUserImpact(during, working),
    quorums: quorumChanges(cluster, during, stopped),
    losses,
    capabilities: capabilityChanges(cluster.capabilities, during.capabilities),
    effects: capabilityChanges(judgeEffects(cluster), judgeEffects(during)),
    touched: [...new Set([...stops, ...losses.map(({ service }) => service)])],
    gone: [...lostServices(during)].filter((name) => !lostBefore.has(name)),
    unreachable: inventory.nodes.map((node) => node.name).filter((name) => isOutOfReach(cluster, name)),
    during,
  };
};

/** The affected nodes, each with the units to stop there. */
const targetsOf = (
  { topology, inventory, facts }: Cluster,
  stop: Stop,
): readonly (readonly [ClusterNode, readonly UnitName[]])[] => {
  if (stop.kind === 'node') {
    return inventory.nodes
      .filter((node) => node.name === stop.node)
      .map((node) => [node, watchedUnits(topology, node, facts.units.get(node.name))]);
  }
  const service = serviceByName(topology, stop.service);
  if (service === undefined) return [];
  return inventory.nodes
    .filter((node) => node.services.includes(stop.service))
    .filter((node) => stop.kind === 'service' || node.name === stop.node)
    .map((node) => [node, unitsThere(unitNames(service), facts.units.get(node.name))]);
};

/** The forecast from the current facts; no node is asked. */
export const whatIf = (cluster: Cluster, stop: Stop): WhatIf => {
  const cascades = targetsOf(cluster, stop).flatMap(([node, units]) =>
    isOutOfReach(cluster, node.name) ? [] : (cascadeOn(cluster, node, units) ?? []),
  );
  const out = new Map(cascades.map(({ node, stops }) => [node, stops.map(({ unit }) => unit)]));
  const found = { stop, cascades, ...whileOut(cluster, out) };
  const weight = weightOf(found);
  return { ...found, weight, sentence: sentenceOf(cluster, found, weight) };
};
