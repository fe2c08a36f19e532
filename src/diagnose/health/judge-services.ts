/**
 * Judges all services of a cluster, given that each instance (one service on one node) was already judged on its own.
 * Services are taken in dependency order, so that a failing dependency can mark its dependents as `blocked`. Within a
 * service, the instances are compared for replication, standby roles and quorum, and then combined into one verdict.
 * Pure.
 */

import { ourTimeAt } from '../../facts/node-clock.ts';
import type { ClusterFacts, JudgeOptions, Placed, ServiceState } from '../../model/cluster.ts';
import { isStandby } from '../../model/lookup.ts';
import { note } from '../../model/reason.ts';
import { listNodes } from '../../model/text/name-lists.ts';
import { type DependencyOrder, dependencyOrderOf } from '../../model/topology/dependency-order.ts';
import { dependentsOf, isHard, isSystemOrJob } from '../../model/topology/graph.ts';
import { type Placements, placementsIn } from '../../model/topology/placements.ts';
import type { ServiceName } from '../../model/topology.ts';
import { ourSideFaultOf } from '../reasons/text.ts';
import { withoutWorkingBackends } from './backends.ts';
import {
  blockerOf,
  isServing,
  needsLostQuorum,
  recoveryOf,
  unavailableDependencyOf,
  type VerdictsSoFar,
} from './blocked.ts';
import { isNotServing } from './check-verdict.ts';
import { withBootGrace } from './cluster-boot.ts';
import { frontFailingEverywhere } from './front-checks.ts';
import type { JudgeInput, NodeContext } from './judge-input.ts';
import type { JudgedInstance } from './judge-instance.ts';
import { lastRunsOf } from './last-runs.ts';
import { withNextStart } from './next-start.ts';
import { ourSideFaultsOf, withOurSideFault } from './our-side.ts';
import { placedOf, withPlacement, withRetired } from './placed.ts';
import { hasBootGrace } from './power.ts';
import { judgePrimaries } from './primaries.ts';
import { isAsync, judgeQuorum, newestLeader } from './quorum.ts';
import { withReplicaStates } from './replication.ts';
import { judgeService } from './rollup.ts';
import { withSplit } from './split.ts';

/**
 * When an instance that is down last worked, ms; 0 if never. Without checks, this is one poll interval before its unit
 * stopped, which is when a check would have had its last answer.
 */
const lastWorkedMs = (
  { checks, unit, node }: JudgedInstance,
  facts: Pick<ClusterFacts, 'checks' | 'clocks'>,
  { intervalMs }: Pick<JudgeOptions, 'intervalMs'>,
): number => {
  if (checks.length > 0)
    return Math.max(...checks.map(({ id }) => facts.checks.get(id)?.lastAnswer?.atMs ?? 0));
  // In a crash loop, the first crash counts.
  const endMs = unit?.crashes?.firstMs ?? unit?.activeExitMs ?? 0;
  const atMs = endMs === 0 ? undefined : ourTimeAt(facts.clocks.get(node) ?? [], endMs);
  return atMs === undefined ? 0 : atMs - intervalMs;
};

/** A judged service, with its instances in the order of their nodes. */
export type JudgedService = {
  readonly state: ServiceState;
  readonly members: readonly JudgedInstance[];
};

/** Marks the instance as blocked if a failing dependency explains it, or notes that it works despite one. */
const withDependencies = (
  instance: JudgedInstance,
  dependencyOrder: DependencyOrder,
  judged: VerdictsSoFar,
): JudgedInstance => {
  const blockedBy = blockerOf(instance, dependencyOrder, judged);
  if (blockedBy !== undefined) {
    // The loss of an optional dependency, such as a cache, only degrades an instance that still serves its callers.
    const isOnlyDegraded = dependencyOrder.helpful.includes(blockedBy.service) && !isNotServing(instance);
    if (isOnlyDegraded) return { ...instance, blockedBy };
    const isGuess = dependencyOrder.guesses.includes(blockedBy.service);
    const reason = { kind: 'blocked', by: blockedBy.service, ...(isGuess && { isGuess }) } as const;
    return { ...instance, verdict: 'blocked', word: 'blocked', reason, blockedBy };
  }
  if (instance.verdict !== 'ok') return instance;
  const ignored = dependencyOrder.requires.find((name) => judged.onSameNode(name)?.verdict === 'down');
  return ignored === undefined ? instance : { ...instance, reason: note(`ok, but ${ignored} is down`) };
};

/** "on node02, by Pacemaker". */
const placementReason = (running: readonly JudgedInstance[], { manager }: Placed) =>
  note(`on ${listNodes(running.map(({ node }) => node))}${manager ? `, by ${manager}` : ''}`);

/** Judges one service. `judgedSoFar` contains all services that it depends on. */
const judgeServiceAndMembers = (
  input: JudgeInput,
  fullOrder: DependencyOrder,
  placements: Placements,
  instances: readonly JudgedInstance[],
  judgedSoFar: ReadonlyMap<ServiceName, JudgedService>,
): JudgedService => {
  const { topology, facts, options, nowMs, previous } = input;
  const { service } = fullOrder;
  const serviceOf = (name: ServiceName) => judgedSoFar.get(name)?.state;
  const servicePlacements = placementsIn(placements, service.name);
  const standalone = servicePlacements.places.flatMap(({ index }) => instances[index] ?? []);
  const membersOf = (name: ServiceName) => judgedSoFar.get(name)?.members ?? [];
  const dependencyOrder = withoutWorkingBackends(fullOrder, standalone, membersOf);
  // Set if a cluster manager or an operator chooses the service's node, so that its stopped instances are standbys.
  const placed = placedOf(input, service, standalone);
  const compared =
    placed === undefined
      ? withReplicaStates(service, standalone, facts, previous)
      : withPlacement(facts, placed, standalone);
  const beforeDependencies = withRetired(input, service, placed, compared, instances);
  const voters = beforeDependencies.filter((member) => !isStandby(member));
  const before = previous?.services.get(service.name);
  const hasGrace = hasBootGrace(options);
  const quorum =
    service.quorum === undefined || voters.length === 0
      ? undefined
      : judgeQuorum(service, voters, before?.quorum, nowMs - facts.startedAtMs, {
          hasGrace,
          hasUnreadNodes: topology.unreadNodes !== undefined,
          needsLostQuorum: needsLostQuorum(dependencyOrder, serviceOf),
        });
  const members = servicePlacements.places.flatMap(({ at }, slot): JudgedInstance | readonly [] => {
    const instance = beforeDependencies[slot];
    if (instance === undefined) return [];
    if (isStandby(instance) || ourSideFaultOf(instance.reason) !== undefined) return instance;
    return withDependencies(instance, dependencyOrder, {
      service: serviceOf,
      onSameNode: (name) => judgedSoFar.get(name)?.members[placementsIn(placements, name).slots[at] ?? -1],
    });
  });

  const active = voters.length === 0 ? members : members.filter((member) => !isStandby(member));
  const primaries = judgePrimaries(input, service, voters);
  const combined = judgeService(active, quorum, hasGrace, primaries);
  // The service is down if a page or load balancer in front of it fails everywhere, even if other checks pass.
  const failingFront = combined.verdict === 'degraded' ? frontFailingEverywhere(active) : undefined;
  const { blockedBy, partlyBlockedBy } = combined;
  const { verdict: ownVerdict, reason } = failingFront
    ? { verdict: 'down' as const, reason: failingFront.reason }
    : combined;
  const isPlacedWell = ownVerdict === 'ok' && placed && (placed.manager || active.length < members.length);
  // A system service or job that nothing requires, such as cron, can only degrade the cluster.
  const verdict =
    ownVerdict === 'down' && isSystemOrJob(service) && !dependentsOf(topology, service.name).some(isHard)
      ? 'degraded'
      : ownVerdict;
  const lacks = unavailableDependencyOf(dependencyOrder, verdict, serviceOf);
  const recovers = recoveryOf(service, { lacks, blockedBy }, input, (name) => isServing(serviceOf(name)));
  const lastLeader = isAsync(service)
    ? (newestLeader(beforeDependencies)?.node ?? before?.lastLeader)
    : undefined;
  const state = {
    name: service.name,
    verdict,
    reason: isPlacedWell ? placementReason(active, placed) : reason,
    blockedBy,
    partlyBlockedBy,
    ...(lacks !== undefined && { lacks }),
    ...(recovers && { recovers }),
    instances: servicePlacements.ids,
    quorum,
    ...(lastLeader !== undefined && { lastLeader }),
    primaries,
    lastRuns: lastRunsOf(input, service, standalone, placed),
    ...(placed && { placed }),
    sinceMs: before?.verdict === verdict ? before.sinceMs : nowMs,
  };
  return { state, members: withNextStart(withSplit(members, state), facts) };
};

/**
 * Judges every service, and returns them in topology order. `standalone` holds the instances in the order of
 * `placements.all`, the list of all pairs of service and node; `contexts` holds one entry per node.
 */
export const judgeServices = (
  input: JudgeInput,
  placements: Placements,
  contexts: readonly NodeContext[],
  standalone: readonly JudgedInstance[],
): readonly JudgedService[] => {
  const { topology, facts } = input;
  const faults = ourSideFaultsOf({
    topology,
    facts,
    places: placements.all,
    instances: standalone,
    contexts,
  });
  const observable = standalone.map((instance, index) => {
    const fault = faults.get(index);
    return fault === undefined ? instance : withOurSideFault(instance, fault);
  });
  const instances = withBootGrace(input, contexts, observable);
  const serviceLastWorkedMs = (name: ServiceName): number => {
    const down = placementsIn(placements, name).places.flatMap(({ index }) => {
      const instance = instances[index];
      return instance?.verdict === 'down' ? lastWorkedMs(instance, facts, input.options) : [];
    });
    return down.length === 0 ? Number.MAX_VALUE : Math.max(...down);
  };
  // Where dependencies form a cycle, this order decides which service is the cause: the one that failed first. The
  // times come from the facts alone, so that the same facts always give the same result.
  const lastWorkedByService = new Map(topology.services.map(({ name }) => [name, serviceLastWorkedMs(name)]));
  const latestFailureFirst = topology.services.toSorted(
    (a, b) => (lastWorkedByService.get(b.name) ?? 0) - (lastWorkedByService.get(a.name) ?? 0),
  );
  const judgedSoFar = new Map<ServiceName, JudgedService>();
  for (const order of dependencyOrderOf(topology, latestFailureFirst))
    judgedSoFar.set(
      order.service.name,
      judgeServiceAndMembers(input, order, placements, instances, judgedSoFar),
    );
  return topology.services.flatMap(({ name }) => judgedSoFar.get(name) ?? []);
};
