/** Judges the services in dependency order, so that a failing dependency can explain its dependents. */

import type { ClusterFacts, JudgeOptions, ServiceState } from '../../model/cluster.ts';
import { isStandby } from '../../model/lookup.ts';
import { type DependencyOrder, dependencyOrderOf } from '../../model/topology/dependency-order.ts';
import { dependentsOf, isHard, isSystemOrJob } from '../../model/topology/graph.ts';
import { type Placements, placementsIn } from '../../model/topology/placements.ts';
import type { Service, ServiceName, Topology } from '../../model/topology.ts';
import { ourTimeAt } from '../facts/node-clock.ts';
import { ourSideFaultOf } from '../reasons/our-side.ts';
import {
  blockerOf,
  ignoredDependency,
  isServing,
  lackOf,
  needsLostQuorum,
  recoveryOf,
  type VerdictsSoFar,
} from './blocked.ts';
import { isOutOfWork } from './check-verdict.ts';
import type { JudgeInput, NodeContext } from './judge-input.ts';
import type { JudgedInstance } from './judge-instance.ts';
import { ourSideFaultsOf, withOurSideFault } from './our-side.ts';
import { placedOf, withPlacement } from './placed.ts';
import { hasBootGrace } from './power.ts';
import { judgeQuorum } from './quorum.ts';
import { withReplication } from './replication.ts';
import { judgeService } from './rollup.ts';

/**
 * When an instance that is down worked for the last time, ms; 0: never. Without checks, the end of its unit tells. A check
 * would have had its last answer up to one interval before that.
 */
const lastWorked = (
  { checks, unit, node }: JudgedInstance,
  facts: Pick<ClusterFacts, 'checks' | 'clocks'>,
  { intervalMs }: Pick<JudgeOptions, 'intervalMs'>,
): number => {
  if (checks.length > 0)
    return Math.max(...checks.map(({ id }) => facts.checks.get(id)?.lastAnswer?.atMs ?? 0));
  // If it keeps crashing, the first crash counts.
  const endMs = unit?.crashes?.firstMs ?? unit?.activeExitMs ?? 0;
  const atMs = endMs === 0 ? undefined : ourTimeAt(facts.clocks.get(node) ?? [], endMs);
  return atMs === undefined ? 0 : atMs - intervalMs;
};

/**
 * From effects to causes: what fell silent first stays the cause when the others fall silent, too. `silentSince`: when
 * those instances that are down worked for the last time, ms; undefined if none is. It must come from the facts alone: the
 * same facts must always lead to the same order.
 */
const judgingOrder = (
  { services }: Topology,
  silentSince: (name: ServiceName) => number | undefined,
): readonly Service[] => {
  const since = new Map(services.map(({ name }) => [name, silentSince(name) ?? Number.MAX_VALUE]));
  return services.toSorted((a, b) => (since.get(b.name) ?? 0) - (since.get(a.name) ?? 0));
};

/** A judged service, with its instances in placement order. */
export type JudgedService = {
  readonly state: ServiceState;
  readonly members: readonly JudgedInstance[];
};

/** The reading after its dependencies are considered. */
const explained = (
  reading: JudgedInstance,
  dependencyOrder: DependencyOrder,
  judged: VerdictsSoFar,
): JudgedInstance => {
  const blockedBy = blockerOf(reading, dependencyOrder, judged);
  if (blockedBy !== undefined) {
    // Such as a program without its cache, as long as it does not turn its callers away.
    const isOnlyWorse = dependencyOrder.helpful.includes(blockedBy.service) && !isOutOfWork(reading);
    if (isOnlyWorse) return { ...reading, blockedBy };
    return {
      ...reading,
      verdict: 'blocked',
      word: 'blocked',
      reason: { kind: 'blocked', by: blockedBy.service },
      blockedBy,
    };
  }
  const ignored = ignoredDependency(reading, dependencyOrder, judged);
  return ignored === undefined
    ? reading
    : { ...reading, reason: { kind: 'despite-service', service: ignored } };
};

/** Judges one service. `judgedSoFar` contains all services that it depends on. */
const judgeOne = (
  input: JudgeInput,
  dependencyOrder: DependencyOrder,
  places: Placements,
  readings: readonly JudgedInstance[],
  judgedSoFar: ReadonlyMap<ServiceName, JudgedService>,
): JudgedService => {
  const { topology, facts, options, nowMs, previous } = input;
  const { service, requires } = dependencyOrder;
  const here = placementsIn(places, service.name);
  const alone = here.places.flatMap(({ index }) => readings[index] ?? []);
  const placed = placedOf(input, service, alone);
  const own =
    placed === undefined
      ? withReplication(service, alone, facts, previous)
      : withPlacement(facts, placed, alone);
  const before = previous?.services.get(service.name);
  const hasGrace = hasBootGrace(options);
  const quorum =
    service.quorum === undefined || own.length === 0
      ? undefined
      : judgeQuorum(service, own, before?.quorum, nowMs - facts.startedAtMs, {
          hasGrace,
          hasUnreadNodes: topology.unreadNodes !== undefined,
          needsLostQuorum: needsLostQuorum(dependencyOrder, (name) => judgedSoFar.get(name)?.state),
        });
  const isAnyDown = requires.some((name) =>
    judgedSoFar.get(name)?.members.some((member) => member.verdict === 'down'),
  );
  const members = here.places.flatMap(({ at }, slot): JudgedInstance | readonly [] => {
    const reading = own[slot];
    if (reading === undefined) return [];
    if (isStandby(reading)) return reading;
    // The usual case: nothing needs an explanation, and no dependency is down.
    if ((!reading.explainable && !isAnyDown) || ourSideFaultOf(reading.reason) !== undefined) return reading;
    return explained(reading, dependencyOrder, {
      service: (name) => judgedSoFar.get(name)?.state,
      neighbour: (name) => judgedSoFar.get(name)?.members[placementsIn(places, name).slots[at] ?? -1],
    });
  });

  const working = placed === undefined ? members : members.filter((member) => !isStandby(member));
  const { verdict: sum, reason, blockedBy, partlyBlockedBy } = judgeService(working, quorum, hasGrace);
  const isPlacedWell = sum === 'ok' && placed && (placed.manager || working.length < members.length);
  // The cluster is not down for want of cron.
  const verdict =
    sum === 'down' && isSystemOrJob(service) && !dependentsOf(topology, service.name).some(isHard)
      ? 'degraded'
      : sum;
  const lacks = lackOf(dependencyOrder, verdict, (name) => judgedSoFar.get(name)?.state);
  const recovers = recoveryOf(service, { lacks, blockedBy }, { previous, nowMs }, (name) =>
    isServing(judgedSoFar.get(name)?.state),
  );
  const state = {
    name: service.name,
    verdict,
    reason: isPlacedWell
      ? { kind: 'placed' as const, nodes: working.map(({ node }) => node), manager: placed.manager }
      : reason,
    blockedBy,
    partlyBlockedBy,
    ...(lacks === undefined ? {} : { lacks }),
    ...(recovers === undefined ? {} : { recovers }),
    instances: here.ids,
    quorum,
    ...(placed && { placed }),
    sinceMs: before?.verdict === verdict ? before.sinceMs : nowMs,
  };
  return { state, members };
};

/** Judges every service. `alone`: each instance judged on its own, by placement. The result is in topology order. */
export const judgeServices = (
  input: JudgeInput,
  places: Placements,
  contexts: readonly NodeContext[],
  alone: readonly JudgedInstance[],
): readonly JudgedService[] => {
  const { topology, facts } = input;
  const faults = ourSideFaultsOf({ topology, facts, places: places.all, readings: alone, contexts });
  const readings = alone.map((reading, index) => {
    const fault = faults.get(index);
    return fault === undefined ? reading : withOurSideFault(reading, fault);
  });
  const silentSince = (name: ServiceName): number | undefined => {
    const down = placementsIn(places, name).places.flatMap(({ index }) => {
      const reading = readings[index];
      return reading?.verdict === 'down' ? lastWorked(reading, facts, input.options) : [];
    });
    return down.length === 0 ? undefined : Math.max(...down);
  };
  const entries = judgingOrder(topology, silentSince);
  const judgedSoFar = new Map<ServiceName, JudgedService>();
  for (const dependencyOrder of dependencyOrderOf(topology, entries)) {
    judgedSoFar.set(
      dependencyOrder.service.name,
      judgeOne(input, dependencyOrder, places, readings, judgedSoFar),
    );
  }
  return topology.services.flatMap(({ name }) => judgedSoFar.get(name) ?? []);
};
