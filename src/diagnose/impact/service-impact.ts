/**
 * Decides whether each service still works for its callers, no matter which of its instances (one per node) do the
 * work. This differs from the service's health: with one of three instances down, it is degraded but works. A service
 * also fails when the services that it needs are lost. The effect on users is derived from this result. Pure.
 */

import type {
  Cluster,
  InstanceState,
  NodeState,
  QuorumState,
  RedundancyRisk,
  ServiceState,
} from '../../model/cluster.ts';
import { servingCondition } from '../../model/health-conditions.ts';
import type { NodeName } from '../../model/inventory.ts';
import { isNodeUnreachable, membersOf } from '../../model/lookup.ts';
import type { Reason } from '../../model/reason.ts';
import { allNodesPhrase, listNodes } from '../../model/text/name-lists.ts';
import { sentenceList } from '../../model/text/phrases.ts';
import { needsOf, serviceTitle } from '../../model/topology/graph.ts';
import type { Service, ServiceName, Topology } from '../../model/topology.ts';
import { isVoter } from '../../model/votes.ts';
import { isPrimaryLost, isRefusing, reportsRefusal } from '../health/check-verdict.ts';
import { isFunctionLost } from '../health/rollup.ts';
import { separatedNodesOf } from '../health/split.ts';
import { leadersLabel } from '../reasons/group-text.ts';
import { joinWithCommas } from '../reasons/row.ts';
import { reasonText } from '../reasons/text.ts';

/** The part of an evaluated state that the impact depends on; a hypothetical state works, too. */
export type ServiceVerdicts = Pick<Cluster, 'topology' | 'services' | 'instances' | 'nodes'>;

/**
 * - `lost`: no instance does its work, the quorum is lost, or everything that the service needs is lost.
 * - `failing`: instances answer, but none as it should, they are late, or a part of what they need is lost.
 * - `starting`: no instance works yet.
 * - `unseen`: there is no data that tells whether an instance works.
 * - `at-risk`: the service works, but one more failure takes it away.
 */
export type ServiceImpact = {
  /** "quorum lost, 1 of 3 votes"; empty if the service works. */
  readonly text: string;
  readonly service: ServiceName;
  readonly kind: 'works' | 'at-risk' | 'failing' | 'starting' | 'unseen' | 'lost';
  readonly risk?: RedundancyRisk;
  /** Every instance that answers is too slow, or works without its cache. */
  readonly slow: boolean;
  /** The nodes on which the service is down, blocked by a dependency, or unreachable. */
  readonly unavailableNodes: readonly NodeName[];
  /** How many of its instances work, out of `total`. */
  readonly working: number;
  readonly total: number;
  /** The service is healthy, and has a check that does more than open a TCP connection. */
  readonly passesChecks: boolean;
};

type Member = InstanceState & { readonly unreachable: boolean };

/**
 * The instance answers all checks, perhaps slowly, and is degraded for another reason, such as its unit. No finding
 * shows that it fails at its work.
 */
export const isDegradedButResponding = (member: InstanceState): boolean =>
  member.verdict === 'degraded' &&
  !member.conditions.work &&
  member.checks.every((check) => check.verdict === 'ok' || check.reason?.kind === 'slow');

const isSlow = (member: Member): boolean =>
  isDegradedButResponding(member) && member.checks.some((check) => check.reason?.kind === 'slow');

/** A dependency blocks the instance, but some of its checks pass, as with a proxy that has lost one backend. */
const isPartlyBlocked = ({ verdict, checks }: InstanceState): boolean =>
  verdict === 'blocked' && checks.some((check) => check.verdict === 'ok');

const isUnavailable = (member: Member): boolean =>
  member.verdict === 'down' || member.verdict === 'blocked' || member.unreachable;

/** The node is booting and was never seen up, so nothing on it is known to be lost. A single poll cannot tell. */
const isFirstBoot = (node: NodeState | undefined): boolean =>
  node?.power === 'booting' &&
  node.refusingSinceMs !== undefined &&
  node.connection.state !== 'none' &&
  node.connection.disconnectedAtMs === undefined;

const isUnseen = (member: Member): boolean => member.verdict === 'unknown' && !member.unreachable;

const onNodesText = (nodes: readonly NodeName[], total = nodes.length): string =>
  `on ${nodes.length === total && total !== 1 ? allNodesPhrase(total) : listNodes(nodes)}`;

/** Where a service does not work: "down on node02, unreachable on node03"; undefined if there is no such node. */
export const unavailableNodesText = (
  { unavailableNodes, total }: ServiceImpact,
  state: ServiceVerdicts,
): string | undefined => {
  const unreachableNodes = unavailableNodes.filter((node) => isNodeUnreachable(state, node));
  const down = unavailableNodes.filter((node) => !unreachableNodes.includes(node));
  const describe = (state: string, nodes: readonly NodeName[]) =>
    nodes[0] && `${state} ${onNodesText(nodes, total)}`;
  return joinWithCommas(describe('down', down), describe('unreachable', unreachableNodes)) || undefined;
};

const lostText = (topology: Topology, state: ServiceState, members: readonly Member[]): string => {
  const { quorum, verdict, blockedBy } = state;
  if (verdict === 'blocked' && blockedBy) return `blocked by ${serviceTitle(topology, blockedBy.service)}`;
  if (quorum?.status === 'lost') {
    return quorum.votes < quorum.needed
      ? `quorum lost, ${quorum.votes} of ${quorum.expected} votes`
      : `no leader, ${quorum.votes} of ${quorum.expected} answer`;
  }
  if (isPrimaryLost(members)) return 'no primary';
  const location = onNodesText(members.map((member) => member.node));
  if (members.every((member) => member.verdict === 'down')) return `down ${location}`;
  if (members.every((member) => member.unreachable)) return `unreachable ${location}`;
  const isRefused = members.every(isRefusing) || members.some(reportsRefusal);
  return isRefused ? failingText(members) : `0 of ${members.length} work`;
};

/** "dns SERVFAIL" instead of "1 of 2 checks: dns SERVFAIL". */
const firstCheckText = (reason: Reason | undefined): string =>
  reason?.kind === 'checks' && reason.first !== undefined
    ? `${reason.first.name} ${reasonText(reason.first.because)}`
    : reasonText(reason);

/** The reason that all failing instances have in common, or a general text if they differ. */
const failingText = (members: readonly Member[]): string => {
  const unhealthy = members.filter((member) => !isUnavailable(member) && member.verdict !== 'ok');
  const nodes = unhealthy.map((member) => member.node);
  const location = onNodesText(nodes, members.length);
  if (unhealthy.every(isSlow)) return `slow ${location}`;
  if (unhealthy.every((member) => member.verdict === 'late')) return `late ${location}`;
  const reasons = new Set(unhealthy.map(({ reason }) => firstCheckText(reason)));
  const [reason = ''] = reasons;
  const problem = reasons.size === 1 ? reason : 'fails its checks';
  return `${problem} ${location}`;
};

type ImpactStatus = Pick<ServiceImpact, 'kind' | 'text' | 'risk'>;

const WORKS: ImpactStatus = { kind: 'works', text: '' };

/** True if one more lost vote would break the quorum. Starting and unknown members count, as they may still vote. */
const isQuorumTight = (members: readonly Member[], quorum: QuorumState): boolean => {
  const starting = members.filter(
    (member) =>
      member.memberRole === undefined &&
      !member.unreachable &&
      (member.verdict === 'starting' || member.verdict === 'unknown'),
  ).length;
  const unwatchedCount = quorum.expected - quorum.members.length;
  const possibleVotes = quorum.votes + starting + unwatchedCount;
  return possibleVotes < quorum.expected && possibleVotes <= quorum.needed;
};

/** The impact that follows from a quorum that is not lost; undefined if the quorum shows no problem. */
const quorumImpact = (members: readonly Member[], quorum: QuorumState): ImpactStatus | undefined => {
  const votes = `${quorum.votes} of ${quorum.expected} votes`;
  if (quorum.status === 'forming') return { kind: 'starting', text: `forming, ${votes}` };
  if (quorum.status === 'unknown') return { kind: 'unseen', text: `${votes} seen` };
  for (const fault of quorum.faults) {
    if (fault.kind === 'no-leader') {
      return members.some(isUnseen)
        ? { kind: 'unseen', text: 'no leader seen' }
        : { kind: 'failing', text: 'no leader' };
    }
    if (fault.kind === 'two-leaders') {
      const text = `${leadersLabel(fault.nodes)}, ${sentenceList(fault.nodes)}`;
      return { kind: 'at-risk', text, risk: { kind: 'split' } };
    }
  }
  return isQuorumTight(members, quorum)
    ? { kind: 'at-risk', text: `${votes}, ${quorum.needed} needed`, risk: { kind: 'quorum' } }
    : undefined;
};

/** Evaluates by the best instance: healthy, else without data, else starting, else failing. */
const instancesImpact = (members: readonly Member[]): ImpactStatus => {
  const withVerdict = (verdict: InstanceState['verdict']): readonly Member[] =>
    members.filter((member) => member.verdict === verdict && !member.unreachable);
  const healthy = withVerdict('ok');
  const unseen = members.filter(isUnseen);
  const starting = withVerdict('starting');
  if (healthy.length === 0) {
    if (unseen.length > 0) {
      return { kind: 'unseen', text: unseen.length === members.length ? 'no data' : 'incomplete data' };
    }
    return starting.length > 0
      ? { kind: 'starting', text: 'starting' }
      : { kind: 'failing', text: failingText(members) };
  }
  const [firstWorking, ...otherWorking] = [
    ...healthy,
    ...withVerdict('degraded').filter(isDegradedButResponding),
  ];
  const isLast = otherWorking.length + starting.length + unseen.length === 0 && members.length > 1;
  if (!isLast || firstWorking === undefined) return WORKS;
  const { node } = firstWorking;
  return { kind: 'at-risk', text: `1 of ${members.length} works, on ${node}`, risk: { kind: 'last', node } };
};

/** Worst first. */
const KINDS_WORST_FIRST: readonly ServiceImpact['kind'][] = [
  'lost',
  'failing',
  'starting',
  'unseen',
  'at-risk',
  'works',
];

const impactStatusOf = (
  topology: Topology,
  state: ServiceState,
  members: readonly Member[],
): ImpactStatus => {
  const { quorum } = state;
  if (isFunctionLost(members, quorum)) return { kind: 'lost', text: lostText(topology, state, members) };
  const byInstances = instancesImpact(members);
  if (state.primaries?.isSplit || separatedNodesOf(state).length > 0)
    return { kind: 'at-risk', text: reasonText(state.reason), risk: { kind: 'split' } };
  // Healthy replicas do not do the work of their primary.
  if (state.failingPrimary && state.verdict === 'degraded' && byInstances.kind !== 'failing')
    return { kind: 'failing', text: reasonText(state.reason) };
  if (quorum === undefined) return byInstances;
  const byQuorum = quorumImpact(members.filter(isVoter), quorum) ?? WORKS;
  // With a quorum, the votes measure the redundancy, so `at-risk` by instances is ignored. A worse result still counts.
  return byInstances.kind !== 'at-risk' &&
    KINDS_WORST_FIRST.indexOf(byInstances.kind) < KINDS_WORST_FIRST.indexOf(byQuorum.kind)
    ? byInstances
    : byQuorum;
};

const serviceImpactOf = (
  service: Service,
  cluster: ServiceVerdicts,
  hasNoData: boolean,
): ServiceImpact | undefined => {
  const state = cluster.services.get(service.name);
  if (state === undefined || state.instances.length === 0) return undefined;
  const members = membersOf(cluster, service.name).map((instance) => ({
    ...instance,
    verdict: isPartlyBlocked(instance) ? 'degraded' : servingCondition(instance).verdict,
    unreachable: isNodeUnreachable(cluster, instance.node),
  }));
  const unavailable = members.filter(
    (member) => isUnavailable(member) && !isFirstBoot(cluster.nodes.get(member.node)),
  );
  const responding = members.filter((member) => member.verdict === 'degraded' && !member.unreachable);
  const isAllSlow = responding.length > 0 && responding.every(isSlow);
  return {
    service: service.name,
    ...(hasNoData
      ? { kind: 'unseen', text: 'no node answers' }
      : impactStatusOf(cluster.topology, state, members)),
    slow: isAllSlow && !members.some((member) => member.verdict === 'ok'),
    unavailableNodes: hasNoData ? [] : unavailable.map(({ node }) => node),
    working: members.filter((member) => member.verdict === 'ok' || isDegradedButResponding(member)).length,
    total: members.length,
    passesChecks: state.verdict === 'ok' && service.checks.some(({ kind }) => kind !== 'tcp'),
  };
};

export type Impacts = ReadonlyMap<ServiceName, ServiceImpact>;

/**
 * The impact of a running service after its dependencies are considered; undefined if it does not change. A service
 * cannot work without its `vital` needs, of which only the watched ones count. A cache is merely `helpful`.
 * - No need is lost: a working service becomes `unseen` if a vital need is.
 * - All vital needs are lost: the service is `lost`, or `unseen` if its checks still pass.
 * - Some need is lost: the service is `failing`, like a proxy without one backend. If none is vital, it is only slow.
 */
const impactOfLostNeeds = (
  topology: Topology,
  service: Service,
  impacts: Impacts,
): ServiceImpact | undefined => {
  const impact = impacts.get(service.name);
  if (impact?.kind !== 'works' && impact?.kind !== 'at-risk' && impact?.kind !== 'failing') return undefined;
  const isLost = (name: ServiceName): boolean => impacts.get(name)?.kind === 'lost';
  const { vital, helpful } = needsOf(topology, service);
  const vitalNeeds = vital.filter((name) => impacts.has(name));
  const lostNeed = vitalNeeds.find(isLost) ?? helpful.find(isLost);
  const { risk: _, ...withoutRisk } = impact;
  const unknownNeed = vitalNeeds.find(
    (name) => impact.kind === 'works' && impacts.get(name)?.kind === 'unseen',
  );
  if (lostNeed === undefined)
    return unknownNeed
      ? { ...withoutRisk, kind: 'unseen', text: `needs ${serviceTitle(topology, unknownNeed)}` }
      : undefined;
  const areAllVitalLost = vitalNeeds.length > 0 && vitalNeeds.every(isLost);
  if (!areAllVitalLost && impact.kind === 'failing') return undefined;
  const text = `without ${serviceTitle(topology, lostNeed)}`;
  // The passing checks contradict the loss, but they may not exercise the lost dependency.
  if (areAllVitalLost && impact.passesChecks)
    return { ...withoutRisk, kind: 'unseen', text: `answers ${text}` };
  const slow = impact.slow || !vitalNeeds.some(isLost);
  return { ...withoutRisk, kind: areAllVitalLost ? 'lost' : 'failing', slow, text };
};

/** The same impacts, with services made worse whose `needs` are lost, directly or through others. */
const propagateLosses = (topology: Topology, impacts: readonly ServiceImpact[]): Impacts => {
  const impactByService = new Map(impacts.map((impact) => [impact.service, impact]));
  // Each round goes one step further. An impact only gets worse, so this also ends where services need each other.
  for (;;) {
    const worsened = topology.services.flatMap(
      (service) => impactOfLostNeeds(topology, service, impactByService) ?? [],
    );
    if (worsened.length === 0) return impactByService;
    for (const impact of worsened) impactByService.set(impact.service, impact);
  }
};

/** The last result for each map of instances. One evaluation needs it several times. */
const impactCache = new WeakMap<
  ServiceVerdicts['instances'],
  ServiceVerdicts & { readonly impacts: Impacts }
>();

/**
 * The impact of each service that runs on some node. If no node is reachable, nothing is known to be lost, and every
 * service is `unseen`.
 */
export const serviceImpactsOf = (state: ServiceVerdicts): ReadonlyMap<ServiceName, ServiceImpact> => {
  const { topology, services, instances, nodes } = state;
  const cached = impactCache.get(instances);
  if (cached?.topology === topology && cached.services === services && cached.nodes === nodes)
    return cached.impacts;
  const hasNoData = state.nodes.size > 0 && [...state.nodes.values()].every((node) => !node.reachable);
  const directImpacts = topology.services.flatMap(
    (service) => serviceImpactOf(service, state, hasNoData) ?? [],
  );
  const impacts = propagateLosses(topology, directImpacts);
  impactCache.set(instances, { topology, services, instances, nodes, impacts });
  return impacts;
};
