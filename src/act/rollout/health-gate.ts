/**
 * The health gate between two batches of a rollout. The next batch may begin only when the cluster is at least as
 * healthy as in a baseline, which is recorded at the start and raised after every successful step. Pure.
 */

import { detectorOf } from '../../diagnose/detectors/list.ts';
import { canTakeOver } from '../../diagnose/health/serving.ts';
import { causeText } from '../../diagnose/reasons/cause-text.ts';
import { reasonText } from '../../diagnose/reasons/text.ts';
import { isAwaitedLeader } from '../../diagnose/steps/promotion.ts';
import { interpretResponse, isWrongResponse } from '../../facts/health-response.ts';
import type { ActionTarget, Plan } from '../../model/action.ts';
import { fieldsOf } from '../../model/checks/kinds.ts';
import type { CheckFacts, Cluster, InstanceState, QuorumState } from '../../model/cluster.ts';
import { type Finding, stepSubject, subjectName } from '../../model/finding.ts';
import { passesChecks } from '../../model/health-conditions.ts';
import { type InstanceId, instanceId, type NodeName } from '../../model/inventory.ts';
import { instancesOfTarget, isSshUp, membersOf } from '../../model/lookup.ts';
import { interruptedUnits } from '../../model/planned-change.ts';
import { sentenceList } from '../../model/text/phrases.ts';
import { serviceByName } from '../../model/topology/graph.ts';
import type { ServiceName } from '../../model/topology.ts';
import { votesAmong } from '../../model/votes.ts';
import {
  awaitsRequests,
  type RequestFailuresByService,
  requestFailuresByService,
  worsenedRequestsText,
} from '../outcome/requests.ts';
import { rejectingPool } from '../plan/balancers.ts';
import { changedInstances } from '../plan/changed-instances.ts';
import { membersWithRoles } from '../plan/member-votes.ts';
import { balancerObstacle } from '../plan/peers.ts';

/** The state of the cluster that the gate compares with. */
export type Baseline = {
  /** For each quorum group, the nodes that had a vote, and whether the group had its quorum. */
  readonly quorums: ReadonlyMap<
    ServiceName,
    { readonly voters: ReadonlySet<NodeName>; readonly held: boolean }
  >;
  /** The ids of the warnings, and the names of the failing subjects, that existed before the rollout. */
  readonly knownProblems: ReadonlySet<string>;
  /** The real requests that failed before the rollout. */
  readonly requestFailures: RequestFailuresByService;
  /** The instances that passed their checks. Findings, such as failing requests, are compared separately. */
  readonly healthy: ReadonlySet<InstanceId>;
  /** The replicas that were seen to be current. */
  readonly upToDateReplicas: ReadonlySet<InstanceId>;
  /** The former primaries that the rollout has started. Their replicas may start only once they lead again. */
  readonly awaitedPrimaries: readonly InstanceState[];
};

/** Lists the present problems. Unfinished first-boot steps count, so that they are not taken for new problems later. */
const problemsOf = (cluster: Cluster): readonly string[] => [
  ...cluster.warnings.map(({ id }) => id),
  ...cluster.causes.flatMap(({ subjects, explains }) => [...subjects.map(subjectName), ...explains]),
  ...[...cluster.nodes.values()].flatMap(({ name, steps }) =>
    steps.map((step) => subjectName(stepSubject(step, name))),
  ),
];

const isUpToDate = ({ replica }: InstanceState): boolean => replica?.status === 'current';

const votersOf = (cluster: Cluster, { service: name, needed }: QuorumState): ReadonlySet<NodeName> => {
  const service = serviceByName(cluster.topology, name);
  return new Set(
    votesAmong(service ? membersWithRoles(cluster, service) : [], needed).map(({ node }) => node),
  );
};

/**
 * Records the present state, and keeps whatever was better in the baseline `previous`. The votes of `repaired` targets
 * count even if no poll shows them yet, because the next batch relies on them.
 */
export const baselineOf = (
  cluster: Cluster,
  previous?: Baseline,
  repaired: readonly ActionTarget[] = [],
): Baseline => {
  const quorums = [...cluster.services.values()].flatMap(({ name, quorum }) => {
    if (quorum === undefined) return [];
    const previousQuorum = previous?.quorums.get(name);
    const repairedMembers = repaired.filter(
      (target) =>
        target.kind === 'instance' && target.service === name && quorum.members.includes(target.node),
    );
    const voters = new Set([
      ...(previousQuorum?.voters ?? []),
      ...votersOf(cluster, quorum),
      ...repairedMembers.map(({ node }) => node),
    ]);
    return [[name, { voters, held: quorum.status === 'held' || previousQuorum?.held === true }] as const];
  });
  const healthyIds = [...cluster.instances.values()].filter(passesChecks).map(({ id }) => id);
  const isRepaired = ({ service, node }: InstanceState): boolean =>
    repaired.some(
      (target) => target.node === node && (target.kind !== 'instance' || target.service === service),
    );
  // A restarted replica must catch up too, unless the checks never show any replica of its group as current.
  const hasSeenCurrentReplica = ({ service }: InstanceState): boolean =>
    membersOf(cluster, service).some(
      (instance) => isUpToDate(instance) || previous?.upToDateReplicas.has(instance.id),
    );
  const upToDateIds = [...cluster.instances.values()]
    .filter(
      (instance) =>
        isUpToDate(instance) ||
        (instance.replica !== undefined && isRepaired(instance) && hasSeenCurrentReplica(instance)),
    )
    .map(({ id }) => id);
  return {
    upToDateReplicas: new Set([...(previous?.upToDateReplicas ?? []), ...upToDateIds]),
    awaitedPrimaries: [...cluster.instances.values()].filter(
      (instance) => isRepaired(instance) && isAwaitedLeader(cluster, instance),
    ),
    quorums: new Map(quorums),
    knownProblems: previous?.knownProblems ?? new Set(problemsOf(cluster)),
    requestFailures: previous?.requestFailures ?? requestFailuresByService(cluster),
    healthy: new Set([...(previous?.healthy ?? []), ...healthyIds]),
  };
};

const reportsVotes = ({ target }: CheckFacts): boolean =>
  fieldsOf(target.spec).some(({ role }) => role === 'member-role');

/**
 * Whether a check has reported the member's state since `sinceMs`. A member without a leader answers 503 together with
 * its role. That response counts too, because the leader that it waits for may never come.
 */
const hasRespondedSince = ({ target, last }: CheckFacts, sinceMs: number): boolean =>
  last !== undefined &&
  last.atMs >= sinceMs &&
  (last.ok ||
    (isWrongResponse(last.failure.kind) && interpretResponse(target.spec, last).memberRole !== undefined));

/**
 * Returns the first member whose vote is counted, but not confirmed by a response since `sinceMs`. A vote is still
 * counted during the first failed polls, and polls from before the end of the batch do not show its effect on the other
 * members.
 */
const unconfirmedVoter = (
  { service, members }: QuorumState,
  cluster: Cluster,
  sinceMs: number,
): NodeName | undefined =>
  members.find((node) => {
    const member = cluster.instances.get(instanceId(service, node));
    if (member?.memberRole === undefined) return false;
    const polls = member.checks.flatMap(({ id }) => cluster.facts.checks.get(id) ?? []).filter(reportsVotes);
    return polls.some((check) => !hasRespondedSince(check, sinceMs));
  });

/**
 * Returns what the gate waits for in one quorum group; undefined if the group has all the votes that are `required`.
 */
const quorumObjection = (
  quorum: QuorumState,
  required: { readonly voters: ReadonlySet<NodeName>; readonly held: boolean },
  cluster: Cluster,
  sinceMs: number,
): string | undefined => {
  const { service, votes, expected, status, faults } = quorum;
  const waitText = `waiting for ${required.voters.size} of ${expected} votes`;
  if (!required.voters.isSubsetOf(votersOf(cluster, quorum))) {
    return `${waitText}: ${service} has ${votes}`;
  }
  if (required.held && status !== 'held') return `${waitText}: ${service} has no quorum`;
  if (required.held && faults.some((fault) => fault.kind === 'no-leader')) {
    return `${waitText}: ${service} has no leader`;
  }
  const unconfirmedNode = unconfirmedVoter(quorum, cluster, sinceMs);
  return unconfirmedNode === undefined
    ? undefined
    : `${waitText}: ${service} on ${unconfirmedNode} has not answered yet`;
};

/**
 * Whether the member is blocked by an old fault on a node of the next batch. Its vote cannot come back before that
 * batch has run, so the gate must not wait for it.
 */
const waitsForNextBatch = (
  member: InstanceState | undefined,
  { knownProblems }: Baseline,
  nextNodes: readonly NodeName[],
): boolean => {
  const { service, node } = member?.blockedBy ?? {};
  if (service === undefined || node === undefined) return false;
  return node === member?.node && nextNodes.includes(node) && knownProblems.has(instanceId(service, node));
};

// Each of the following functions tests one condition of the gate, and returns what the gate waits for, if anything.

/** Every quorum group must have the voters, and the quorum, that it has in the baseline. */
const votesObjection = (
  baseline: Baseline,
  cluster: Cluster,
  sinceMs: number,
  nextNodes: readonly NodeName[],
): string | undefined => {
  for (const { name, quorum } of cluster.services.values()) {
    const required = baseline.quorums.get(name);
    if (quorum === undefined || required === undefined) continue;
    const voters = [...required.voters].filter(
      (node) => !waitsForNextBatch(cluster.instances.get(instanceId(name, node)), baseline, nextNodes),
    );
    const objection = quorumObjection(quorum, { ...required, voters: new Set(voters) }, cluster, sinceMs);
    if (objection !== undefined) return objection;
  }
  return undefined;
};

/** On the nodes that the rollout has acted on, every instance that was healthy must pass its checks again. */
const healthObjection = (
  baseline: Baseline,
  cluster: Cluster,
  touchedNodes: ReadonlySet<NodeName>,
): string | undefined => {
  const unhealthy = [...cluster.instances.values()].find(
    (instance) =>
      !passesChecks(instance) && touchedNodes.has(instance.node) && baseline.healthy.has(instance.id),
  );
  if (unhealthy === undefined) return undefined;
  const text = reasonText(unhealthy.reason);
  const detail = text === '' || text === unhealthy.verdict ? '' : `, ${text}`;
  return `waiting for ${unhealthy.service} on ${unhealthy.node}: ${unhealthy.verdict}${detail}`;
};

/** A former primary that was started must lead again, unless it needs the votes of other members for that. */
const promotionObjection = (baseline: Baseline, cluster: Cluster): string | undefined => {
  const primary = baseline.awaitedPrimaries.find(
    (instance) =>
      isAwaitedLeader(cluster, instance) &&
      (cluster.services.get(instance.service)?.quorum?.needed ?? 1) === 1,
  );
  return primary && `waiting for ${primary.service} on ${primary.node} to become the primary`;
};

/** Every healthy replica that the baseline lists as up to date must have caught up again. */
const replicationObjection = (baseline: Baseline, cluster: Cluster): string | undefined => {
  const replica = [...cluster.instances.values()].find(
    (instance) =>
      baseline.healthy.has(instance.id) &&
      baseline.upToDateReplicas.has(instance.id) &&
      instance.memberRole !== 'leader' &&
      !isUpToDate(instance),
  );
  return replica && `waiting for ${replica.service} on ${replica.node} to catch up with its leader`;
};

const requestsObjection = (baseline: Baseline, cluster: Cluster): string | undefined => {
  const failures = worsenedRequestsText(cluster, baseline.requestFailures);
  return failures === undefined ? undefined : `waiting for requests to succeed: ${failures}`;
};

/** No cause, and no warning with the verdict `down`, may have appeared. A mere series of restarts does not count. */
const newProblemObjection = ({ knownProblems }: Baseline, cluster: Cluster): string | undefined => {
  const isNew = (cause: Finding): boolean => {
    // A recovery has the subjects of the old fault, and stands for whatever fails since its repair.
    const names = [
      ...cause.subjects.map(subjectName),
      ...(detectorOf(cause).isRecovery ? cause.explains : []),
    ];
    return !cause.isRestartSeries && names.some((name) => !knownProblems.has(name));
  };
  const problem =
    cluster.causes.find(isNew) ??
    cluster.warnings.find(({ id, verdict }) => verdict === 'down' && !knownProblems.has(id));
  return problem && `waiting for ${problem.where}: ${causeText(problem)}, which is a new problem`;
};

const sshObjection = (cluster: Cluster, nextNodes: readonly NodeName[]): string | undefined => {
  const unreachableNodes = nextNodes.filter((node) => !isSshUp(cluster, node));
  return unreachableNodes.length > 0 ? `waiting for ssh to ${sentenceList(unreachableNodes)}` : undefined;
};

const accessLogObjection = (cluster: Cluster, sinceMs: number, waitsSinceMs: number): string | undefined =>
  awaitsRequests(cluster, sinceMs, waitsSinceMs)
    ? 'waiting for the access logs to show the result'
    : undefined;

/**
 * Returns what the gate waits for; undefined if it is open. The gate requires, by polls since `sinceMs`, that every
 * group has its votes, that instances on the `touchedNodes` are healthy if they were before, that replicas have caught
 * up, that no new problem has appeared, that the requests since `requestsSinceMs` succeed, and that ssh to the
 * `nextNodes` is up.
 */
export const whyGateIsClosed = (
  baseline: Baseline,
  cluster: Cluster,
  sinceMs: number,
  touchedNodes: ReadonlySet<NodeName>,
  nextNodes: readonly NodeName[],
  requestsSinceMs = sinceMs,
): string | undefined => {
  if (cluster.oldestOutdatedAgeMs !== undefined) return 'waiting for new answers';
  return (
    votesObjection(baseline, cluster, sinceMs, nextNodes) ??
    healthObjection(baseline, cluster, touchedNodes) ??
    promotionObjection(baseline, cluster) ??
    replicationObjection(baseline, cluster) ??
    requestsObjection(baseline, cluster) ??
    newProblemObjection(baseline, cluster) ??
    sshObjection(cluster, nextNodes) ??
    accessLogObjection(cluster, requestsSinceMs, sinceMs)
  );
};

/** The instances that the finished steps have acted on, and those that the due steps interrupt. */
type Handover = {
  readonly finished: readonly InstanceState[];
  readonly interrupted: readonly InstanceState[];
};

/** A finished instance must have lost its fault, such as failing requests, unless another one can take over. */
const unrepairedObjection = (cluster: Cluster, { finished, interrupted }: Handover): string | undefined => {
  const isNeeded = ({ service }: InstanceState): boolean =>
    interrupted.some((instance) => instance.service === service) &&
    !membersOf(cluster, service).some(
      (one) => canTakeOver(one) && rejectingPool(cluster, one) === undefined && !interrupted.includes(one),
    );
  const faultyInstance = finished.find(
    (one) => (one.conditions.work || rejectingPool(cluster, one)) && isNeeded(one),
  );
  if (faultyInstance === undefined) return undefined;
  const pool = rejectingPool(cluster, faultyInstance);
  const fault = pool === undefined ? reasonText(faultyInstance.reason) : `${pool} does not use it yet`;
  return `waiting for ${faultyInstance.service} on ${faultyInstance.node}: ${fault}`;
};

/**
 * A balancer must be seen to use a finished instance again. Its access log is read only every few seconds, and the
 * guard would refuse the next step on the older reading.
 */
const unusedServerObjection = (cluster: Cluster, { finished, interrupted }: Handover): string | undefined => {
  const [obstacle] = interrupted.flatMap((instance) => {
    const service = serviceByName(cluster.topology, instance.service);
    const peers = membersOf(cluster, instance.service).filter((one) => !interrupted.includes(one));
    if (service === undefined || !peers.some((peer) => finished.includes(peer))) return [];
    return balancerObstacle({ cluster, service, instance, peers, repairedBefore: new Set() }) ?? [];
  });
  return obstacle && `waiting for the load balancer: ${obstacle}`;
};

/**
 * Returns what the `due` steps wait for while the `finished` targets cannot take over from them, on which their plain
 * yes may rest. Undefined if they can, or if the operator has accepted a risk.
 */
export const handoverObjection = (
  cluster: Cluster,
  finished: readonly ActionTarget[],
  due: readonly Plan[],
): string | undefined => {
  if (due.every(({ confirmationText }) => confirmationText !== undefined)) return undefined;
  const handover = {
    finished: finished.flatMap((target) => instancesOfTarget(cluster, target)),
    interrupted: due.flatMap(({ changes }) => changedInstances(cluster, changes, interruptedUnits)),
  };
  return unrepairedObjection(cluster, handover) ?? unusedServerObjection(cluster, handover);
};
