/**
 * Evaluates all services of a cluster, given that each instance (one service on one node) was already evaluated on its
 * own. Services are taken in dependency order, so that a failing dependency can mark its dependents as `blocked`.
 * Within a service, the instances are compared for replication, standby roles and quorum, and then combined into one
 * verdict. Pure.
 */

import { localTimeAt } from '../../facts/node-clock.ts';
import type { ClusterFacts, EvaluationOptions, ServiceState } from '../../model/cluster.ts';
import type { ManagedPlacement } from '../../model/cluster-schema.ts';
import { isStandby } from '../../model/lookup.ts';
import { note } from '../../model/reason.ts';
import { listNodes } from '../../model/text/name-lists.ts';
import { type DependencyOrder, dependencyOrderOf } from '../../model/topology/dependency-order.ts';
import { dependentsOf, isHardDependency, isSystemOrJob } from '../../model/topology/graph.ts';
import { type Placements, placementsIn } from '../../model/topology/placements.ts';
import { hasFieldWithRole, replicatesAsynchronously } from '../../model/topology/replication.ts';
import type { ServiceName } from '../../model/topology.ts';
import type { Service } from '../../model/topology-schema.ts';
import { localFaultOfReason } from '../reasons/text.ts';
import { withAwaitedJobs } from './awaited-jobs.ts';
import { withoutWorkingBackends } from './backends.ts';
import { blockerOf, needsLostQuorum, unavailableDependencyOf, type VerdictsSoFar } from './blocked.ts';
import { isNotServing } from './check-verdict.ts';
import { withBootGrace } from './cluster-boot.ts';
import type { EvaluatedInstance } from './evaluate-instance.ts';
import type { EvaluationInput, NodeContext } from './evaluation-input.ts';
import { failingPrimaryOf, withFailingPrimary } from './failing-primary.ts';
import { frontFailingEverywhere } from './front-checks.ts';
import { clustersAmong } from './group-reports.ts';
import { lastRunsOf } from './last-runs.ts';
import { localFaultCondition, localFaultsByPlacement } from './local-faults.ts';
import { withMissingPrimary } from './missing-primary.ts';
import { withNextStart } from './next-start.ts';
import { placedOf, withPlacement, withRetired } from './placed-services.ts';
import { hasBootGrace } from './power.ts';
import { evaluatePrimaries } from './primaries.ts';
import { evaluateQuorum, newestLeader } from './quorum.ts';
import { withReplicaStates } from './replication.ts';
import { evaluateService, type ServiceVerdict } from './rollup.ts';
import { withSplit } from './split.ts';
import { withUnlisted } from './unlisted-members.ts';
import { withCondition } from './with-condition.ts';

/**
 * When an instance that is down last worked, ms; 0 if never. Without checks, this is one poll interval before its unit
 * stopped, which is when a check would have had its last answer.
 */
const lastWorkedMs = (
  { checks, unit, node }: EvaluatedInstance,
  facts: Pick<ClusterFacts, 'checks' | 'clocks'>,
  { intervalMs }: Pick<EvaluationOptions, 'intervalMs'>,
): number => {
  if (checks.length > 0)
    return Math.max(...checks.map(({ id }) => facts.checks.get(id)?.lastResponse?.atMs ?? 0));
  // In a crash loop, the first crash counts.
  const endMs = unit?.crashes?.firstMs ?? unit?.activeExitMs ?? 0;
  const atMs = endMs === 0 ? undefined : localTimeAt(facts.clocks.get(node) ?? [], endMs);
  return atMs === undefined ? 0 : atMs - intervalMs;
};

/** An evaluated service, with its instances in the order of their nodes. */
export type EvaluatedService = {
  readonly state: ServiceState;
  readonly members: readonly EvaluatedInstance[];
};

/** Marks the instance as blocked if a failing dependency explains it, or notes that it works despite one. */
const withDependencies = (
  instance: EvaluatedInstance,
  dependencyOrder: DependencyOrder,
  verdicts: VerdictsSoFar,
): EvaluatedInstance => {
  const blockedBy = blockerOf(instance, dependencyOrder, verdicts);
  if (blockedBy !== undefined) {
    // The loss of an optional dependency, such as a cache, only degrades an instance that still serves its callers.
    const isOnlyDegraded =
      dependencyOrder.optionalNeeds.includes(blockedBy.service) && !isNotServing(instance);
    if (isOnlyDegraded) return { ...instance, blockedBy };
    const isGuess = dependencyOrder.guessedNeeds.includes(blockedBy.service);
    const reason = { kind: 'blocked', by: blockedBy.service, ...(isGuess && { isGuess }) } as const;
    return withCondition({ ...instance, blockedBy }, 'dependency', { verdict: 'blocked', reason });
  }
  if (instance.verdict !== 'ok') return instance;
  const downRequirement = dependencyOrder.requires.find(
    (name) => verdicts.onSameNode(name)?.verdict === 'down',
  );
  return downRequirement === undefined
    ? instance
    : withCondition(instance, 'dependency', {
        verdict: 'ok',
        reason: note(`ok, but ${downRequirement} is down`),
      });
};

/** "on node02, by Pacemaker". */
const placementReason = (running: readonly EvaluatedInstance[], { manager }: ManagedPlacement) =>
  note(`on ${listNodes(running.map(({ node }) => node))}${manager ? `, by ${manager}` : ''}`);

/** The state of the service's quorum; undefined if it has none, or if all its instances are standbys. */
const quorumOf = (
  { topology, facts, options, nowMs, previous }: EvaluationInput,
  dependencyOrder: DependencyOrder,
  voters: readonly EvaluatedInstance[],
  serviceOf: VerdictsSoFar['service'],
): ServiceState['quorum'] => {
  const { service } = dependencyOrder;
  if (service.quorum === undefined || voters.length === 0) return undefined;
  const previousQuorum = previous?.services.get(service.name)?.quorum;
  return evaluateQuorum(service, voters, previousQuorum, nowMs - facts.startedAtMs, {
    hasGrace: hasBootGrace(options),
    hasUnreadNodes: topology.unreadNodes !== undefined,
    awaitsChecks: topology.isProbingPorts && service.quorum.guess && service.checks.length === 0,
    needsLostQuorum: needsLostQuorum(dependencyOrder, serviceOf),
  });
};

/** The service is down if a page or load balancer in front of it fails everywhere, even if other checks pass. */
const withFailingFront = (
  combined: ServiceVerdict,
  members: readonly EvaluatedInstance[],
): ServiceVerdict => {
  const failingFront = combined.verdict === 'degraded' ? frontFailingEverywhere(members) : undefined;
  return failingFront ? { verdict: 'down', reason: failingFront.reason } : combined;
};

/** True for a system service or job that nothing requires, such as cron. Its failure only degrades the cluster. */
const isDispensable = ({ topology }: EvaluationInput, service: Service): boolean =>
  isSystemOrJob(service) && !dependentsOf(topology, service.name).some(isHardDependency);

/** Evaluates one service. `evaluatedServices` contains all services that it depends on. */
const evaluateServiceAndMembers = (
  input: EvaluationInput,
  fullOrder: DependencyOrder,
  placements: Placements,
  instances: readonly EvaluatedInstance[],
  evaluatedServices: ReadonlyMap<ServiceName, EvaluatedService>,
): EvaluatedService => {
  const { facts, options, nowMs, previous } = input;
  const { service } = fullOrder;
  const serviceOf = (name: ServiceName) => evaluatedServices.get(name)?.state;
  const servicePlacements = placementsIn(placements, service.name);
  const standalone = servicePlacements.placements.flatMap(({ index }) => instances[index] ?? []);
  const membersOf = (name: ServiceName) => evaluatedServices.get(name)?.members ?? [];
  const dependencyOrder = withoutWorkingBackends(fullOrder, standalone, membersOf);

  // Set if a cluster manager or an operator chooses the service's node, so that its stopped instances are standbys.
  const placed = placedOf(input, service, standalone);
  const withRoles =
    placed === undefined
      ? withReplicaStates(input, service, standalone)
      : withPlacement(facts, placed, standalone);
  const previousState = previous?.services.get(service.name);
  const remaining = withRetired(input, service, placed, withRoles, instances);
  const beforeDependencies = withUnlisted(input, service, remaining, previousState?.quorum);
  const voters = beforeDependencies.filter((member) => !isStandby(member));
  const quorum = quorumOf(input, dependencyOrder, voters, serviceOf);

  const withBlockers = servicePlacements.placements.flatMap(
    ({ nodeIndex }, slot): EvaluatedInstance | readonly [] => {
      const instance = beforeDependencies[slot];
      if (instance === undefined) return [];
      if (isStandby(instance) || localFaultOfReason(instance.reason) !== undefined) return instance;
      return withDependencies(instance, dependencyOrder, {
        service: serviceOf,
        onSameNode: (name) =>
          evaluatedServices.get(name)?.members[placementsIn(placements, name).slots[nodeIndex] ?? -1],
      });
    },
  );

  const primaries = evaluatePrimaries(input, service, voters);
  const reportsCluster = hasFieldWithRole(service, 'cluster-id') || hasFieldWithRole(service, 'members');
  const clusters = reportsCluster ? clustersAmong(voters, facts) : undefined;
  const members = withAwaitedJobs(withMissingPrimary(input, withBlockers, primaries), facts);
  const activeMembers = voters.length === 0 ? members : members.filter((member) => !isStandby(member));
  const combined = evaluateService(activeMembers, quorum, hasBootGrace(options), { primaries, clusters });
  const { blockedBy, partlyBlockedBy } = combined;
  const lastLeader = replicatesAsynchronously(service)
    ? (newestLeader(beforeDependencies)?.node ?? previousState?.lastLeader)
    : undefined;
  // In a group with elections, the quorum reports a leader that is gone.
  const failingPrimary = replicatesAsynchronously(service)
    ? failingPrimaryOf(activeMembers, quorum ? undefined : lastLeader, input)
    : undefined;
  const { verdict: uncappedVerdict, reason } = withFailingFront(
    withFailingPrimary(combined, failingPrimary),
    activeMembers,
  );
  const showsPlacement =
    uncappedVerdict === 'ok' && placed && (placed.manager || activeMembers.length < members.length);
  const verdict = uncappedVerdict === 'down' && isDispensable(input, service) ? 'degraded' : uncappedVerdict;

  const missingDependency = unavailableDependencyOf(dependencyOrder, verdict, serviceOf);
  const state = {
    name: service.name,
    verdict,
    reason: showsPlacement ? placementReason(activeMembers, placed) : reason,
    blockedBy,
    partlyBlockedBy,
    ...(missingDependency !== undefined && { missingDependency }),
    instances: servicePlacements.ids,
    quorum,
    ...(lastLeader !== undefined && { lastLeader }),
    primaries,
    ...(failingPrimary && { failingPrimary }),
    ...(clusters && { clusters }),
    lastRuns: lastRunsOf(input, service, standalone, placed),
    ...(placed && { placed }),
    sinceMs: previousState?.verdict === verdict ? previousState.sinceMs : nowMs,
  };
  return { state, members: withNextStart(withSplit(members, state), facts) };
};

/**
 * Evaluates every service, and returns them in topology order. `standalone` holds the instances in the order of
 * `placements.all`, the list of all pairs of service and node; `contexts` holds one entry per node.
 */
export const evaluateServices = (
  input: EvaluationInput,
  placements: Placements,
  contexts: readonly NodeContext[],
  standalone: readonly EvaluatedInstance[],
): readonly EvaluatedService[] => {
  const { topology, facts } = input;
  const localFaults = localFaultsByPlacement({
    topology,
    facts,
    places: placements.all,
    instances: standalone,
    contexts,
  });
  const withLocalFaults = standalone.map((instance, index) => {
    const fault = localFaults.get(index);
    return withCondition(instance, 'localFault', fault && localFaultCondition(instance, fault));
  });
  const instances = withBootGrace(input, contexts, withLocalFaults);
  const serviceLastWorkedMs = (name: ServiceName): number => {
    const lastWorkedTimes = placementsIn(placements, name).placements.flatMap(({ index }) => {
      const instance = instances[index];
      return instance?.verdict === 'down' ? lastWorkedMs(instance, facts, input.options) : [];
    });
    return lastWorkedTimes.length === 0 ? Number.MAX_VALUE : Math.max(...lastWorkedTimes);
  };
  // Where dependencies form a cycle, this order decides which service is the cause: the one that failed first. The
  // times come from the facts alone, so that the same facts always give the same result.
  const lastWorkedByService = new Map(topology.services.map(({ name }) => [name, serviceLastWorkedMs(name)]));
  const latestFailureFirst = topology.services.toSorted(
    (a, b) => (lastWorkedByService.get(b.name) ?? 0) - (lastWorkedByService.get(a.name) ?? 0),
  );
  const evaluatedServices = new Map<ServiceName, EvaluatedService>();
  for (const order of dependencyOrderOf(topology, latestFailureFirst))
    evaluatedServices.set(
      order.service.name,
      evaluateServiceAndMembers(input, order, placements, instances, evaluatedServices),
    );
  return topology.services.flatMap(({ name }) => evaluatedServices.get(name) ?? []);
};
