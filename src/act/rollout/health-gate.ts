/**
 * The health gate between two batches of a rollout. The next batch may begin only when the cluster is at least as
 * healthy as in a baseline, which is recorded at the start and raised after every successful step. Pure.
 */

import { canTakeOver } from '../../diagnose/health/serving.ts';
import { causeText } from '../../diagnose/reasons/cause-text.ts';
import { reasonText } from '../../diagnose/reasons/text.ts';
import { isAwaitedLeader } from '../../diagnose/steps/promotion.ts';
import { isAnswer, readAnswer } from '../../facts/answer.ts';
import type { ActionTarget, Plan } from '../../model/action.ts';
import { fieldsOf } from '../../model/checks/kinds.ts';
import type { CheckFacts, Cluster, InstanceState, QuorumState } from '../../model/cluster.ts';
import { type Finding, stepSubject, subjectName } from '../../model/finding.ts';
import { type InstanceId, instanceId, type NodeName } from '../../model/inventory.ts';
import { instancesOfTarget, isLinkUp, membersOf, passesChecks } from '../../model/lookup.ts';
import { interruptedUnits } from '../../model/planned-change.ts';
import { sentenceList } from '../../model/text/durations.ts';
import { instancesWith } from '../../model/topology/same-unit.ts';
import type { ServiceName } from '../../model/topology.ts';
import { votesAmong } from '../../model/votes.ts';
import { awaitsRequests, type FailedShares, failedSharesOf, worseRequests } from '../outcome/requests.ts';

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
  readonly failedShares: FailedShares;
  /** The instances that passed their checks. Findings, such as failing requests, are compared separately. */
  readonly healthy: ReadonlySet<InstanceId>;
  /** The replicas that were seen to be current. */
  readonly current: ReadonlySet<InstanceId>;
  /** The last primaries that the rollout has started. Their replicas may start only once they lead again. */
  readonly primaries: readonly InstanceState[];
};

/** Lists the present problems. Unfinished first-boot steps count, so that they are not taken for new problems later. */
const problemsOf = (cluster: Cluster): readonly string[] => [
  ...cluster.warnings.map(({ id }) => id),
  ...cluster.causes.flatMap(({ subjects, explains }) => [...subjects.map(subjectName), ...explains]),
  ...[...cluster.nodes.values()].flatMap(({ name, steps }) =>
    steps.map((step) => subjectName(stepSubject(step, name))),
  ),
];

const isCurrent = ({ replica }: InstanceState): boolean => replica?.standing === 'current';

const votersOf = (cluster: Cluster, { service, needed }: QuorumState): ReadonlySet<NodeName> =>
  new Set(votesAmong(membersOf(cluster, service), needed).map(({ node }) => node));

/**
 * Records the present state, and keeps whatever was better in the baseline `before`. The votes of `repaired` targets
 * count even if no poll shows them yet, because the next batch relies on them.
 */
export const baselineOf = (
  cluster: Cluster,
  before?: Baseline,
  repaired: readonly ActionTarget[] = [],
): Baseline => {
  const quorums = [...cluster.services.values()].flatMap(({ name, quorum }) => {
    if (quorum === undefined) return [];
    const known = before?.quorums.get(name);
    const repairedMembers = repaired.filter(
      (target) =>
        target.kind === 'instance' && target.service === name && quorum.members.includes(target.node),
    );
    const voters = new Set([
      ...(known?.voters ?? []),
      ...votersOf(cluster, quorum),
      ...repairedMembers.map(({ node }) => node),
    ]);
    return [[name, { voters, held: quorum.standing === 'held' || known?.held === true }] as const];
  });
  const healthy = [...cluster.instances.values()].filter(passesChecks).map(({ id }) => id);
  const isRepaired = ({ service, node }: InstanceState): boolean =>
    repaired.some(
      (target) => target.node === node && (target.kind !== 'instance' || target.service === service),
    );
  // A restarted replica must catch up too, unless the checks never show any replica of its group as current.
  const isProvable = ({ service }: InstanceState): boolean =>
    membersOf(cluster, service).some((one) => isCurrent(one) || before?.current.has(one.id));
  const current = [...cluster.instances.values()]
    .filter((one) => isCurrent(one) || (one.replica !== undefined && isRepaired(one) && isProvable(one)))
    .map(({ id }) => id);
  return {
    current: new Set([...(before?.current ?? []), ...current]),
    primaries: [...cluster.instances.values()].filter(
      (one) => isRepaired(one) && isAwaitedLeader(cluster, one),
    ),
    quorums: new Map(quorums),
    knownProblems: before?.knownProblems ?? new Set(problemsOf(cluster)),
    failedShares: before?.failedShares ?? failedSharesOf(cluster),
    healthy: new Set([...(before?.healthy ?? []), ...healthy]),
  };
};

const reportsVotes = ({ target }: CheckFacts): boolean =>
  fieldsOf(target.spec).some(({ role }) => role === 'raft');

/**
 * Whether a check has reported the member's state since `sinceMs`. A member without a leader answers 503 together with
 * its Raft state. That answer counts too, because the leader that it waits for may never come.
 */
const hasAnsweredSince = ({ target, last }: CheckFacts, sinceMs: number): boolean =>
  last !== undefined &&
  last.atMs >= sinceMs &&
  (last.ok || (isAnswer(last.failure.kind) && readAnswer(target.spec, last).raft !== undefined));

/**
 * Returns the first member whose vote is counted, but not confirmed by an answer since `sinceMs`. A vote is still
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
    if (member?.raft === undefined) return false;
    const polls = member.checks.flatMap(({ id }) => cluster.facts.checks.get(id) ?? []).filter(reportsVotes);
    return polls.some((check) => !hasAnsweredSince(check, sinceMs));
  });

/** Returns what the gate waits for in one quorum group; undefined if the group has all the votes that are `wanted`. */
const quorumObjection = (
  quorum: QuorumState,
  wanted: { readonly voters: ReadonlySet<NodeName>; readonly held: boolean },
  cluster: Cluster,
  sinceMs: number,
): string | undefined => {
  const { service, votes, expected, standing, faults } = quorum;
  const goal = `waiting for ${wanted.voters.size} of ${expected} votes`;
  if (!wanted.voters.isSubsetOf(votersOf(cluster, quorum))) {
    return `${goal}: ${service} has ${votes}`;
  }
  if (wanted.held && standing !== 'held') return `${goal}: ${service} has no quorum`;
  if (wanted.held && faults.some((fault) => fault.kind === 'no-leader')) {
    return `${goal}: ${service} has no leader`;
  }
  const unconfirmed = unconfirmedVoter(quorum, cluster, sinceMs);
  return unconfirmed === undefined ? undefined : `${goal}: ${service} on ${unconfirmed} has not answered yet`;
};

/**
 * Whether the member is blocked by an old fault on a node of the `next` batch. Its vote cannot come back before that
 * batch has run, so the gate must not wait for it.
 */
const waitsForNext = (
  member: InstanceState | undefined,
  { knownProblems }: Baseline,
  next: readonly NodeName[],
): boolean => {
  const { service, node } = member?.blockedBy ?? {};
  if (service === undefined || node === undefined) return false;
  return node === member?.node && next.includes(node) && knownProblems.has(instanceId(service, node));
};

/**
 * Returns what the gate waits for; undefined if it is open. The gate requires, by polls since `sinceMs`, that every
 * group has its votes, that instances on the `touched` nodes are healthy if they were before, that replicas have caught
 * up, that no new problem has appeared, that real requests succeed, and that ssh to the `next` nodes is up.
 */
export const whyGateIsClosed = (
  baseline: Baseline,
  cluster: Cluster,
  sinceMs: number,
  touched: ReadonlySet<NodeName>,
  next: readonly NodeName[],
): string | undefined => {
  if (cluster.oldMs !== undefined) return 'waiting for new answers';
  for (const { name, quorum } of cluster.services.values()) {
    const wanted = baseline.quorums.get(name);
    if (quorum === undefined || wanted === undefined) continue;
    const voters = [...wanted.voters].filter(
      (node) => !waitsForNext(cluster.instances.get(instanceId(name, node)), baseline, next),
    );
    const objection = quorumObjection(quorum, { ...wanted, voters: new Set(voters) }, cluster, sinceMs);
    if (objection !== undefined) return objection;
  }
  const unhealthy = [...cluster.instances.values()].find(
    (one) => !passesChecks(one) && touched.has(one.node) && baseline.healthy.has(one.id),
  );
  if (unhealthy !== undefined) {
    const text = reasonText(unhealthy.reason);
    const why = text === '' || text === unhealthy.verdict ? '' : `, ${text}`;
    return `waiting for ${unhealthy.service} on ${unhealthy.node}: ${unhealthy.verdict}${why}`;
  }
  const unpromoted = baseline.primaries.find(
    (one) => isAwaitedLeader(cluster, one) && (cluster.services.get(one.service)?.quorum?.needed ?? 1) === 1,
  );
  if (unpromoted !== undefined)
    return `waiting for ${unpromoted.service} on ${unpromoted.node} to become the primary`;
  const lagging = [...cluster.instances.values()].find(
    (one) =>
      baseline.healthy.has(one.id) &&
      baseline.current.has(one.id) &&
      one.raft !== 'leader' &&
      !isCurrent(one),
  );
  if (lagging !== undefined)
    return `waiting for ${lagging.service} on ${lagging.node} to catch up with its leader`;
  const failures = worseRequests(cluster, baseline.failedShares);
  if (failures !== undefined) return `waiting for requests to succeed: ${failures}`;
  const isNew = ({ subjects, isRestartSeries }: Finding): boolean =>
    !isRestartSeries && subjects.some((one) => !baseline.knownProblems.has(subjectName(one)));
  const newProblem =
    cluster.causes.find(isNew) ??
    cluster.warnings.find(({ id, verdict }) => verdict === 'down' && !baseline.knownProblems.has(id));
  if (newProblem !== undefined) {
    return `waiting for ${newProblem.where}: ${causeText(newProblem)}, which is a new problem`;
  }
  const unreachable = next.filter((node) => !isLinkUp(cluster, node));
  if (unreachable.length > 0) return `waiting for ssh to ${sentenceList(unreachable)}`;
  return awaitsRequests(cluster, sinceMs) ? 'waiting for the access logs to show the result' : undefined;
};

/**
 * Returns what the `due` steps wait for while a `finished` target still has its fault, such as failing requests. Their
 * plain yes may rest on that repair. Undefined if another instance is healthy, or if the operator has accepted a risk.
 */
export const unrepairedObjection = (
  cluster: Cluster,
  finished: readonly ActionTarget[],
  due: readonly Plan[],
): string | undefined => {
  const interrupted = due.flatMap(({ target, changes }) =>
    instancesWith(cluster, target.node, interruptedUnits(changes)),
  );
  const isNeeded = ({ service }: InstanceState): boolean =>
    interrupted.some((one) => one.service === service) &&
    !membersOf(cluster, service).some((one) => canTakeOver(one) && !interrupted.includes(one));
  const faulty = finished
    .flatMap((target) => instancesOfTarget(cluster, target))
    .find((one) => one.degradedBy === 'fault' && isNeeded(one));
  if (faulty === undefined || due.every(({ typed }) => typed !== undefined)) return undefined;
  return `waiting for ${faulty.service} on ${faulty.node}: ${reasonText(faulty.reason)}`;
};
