/** Finds out whether each service still works for its callers, no matter which of its instances do the work. */

import type {
  Cluster,
  InstanceState,
  NodeState,
  QuorumState,
  RedundancyRisk,
  ServiceState,
  Wording,
} from '../../model/cluster.ts';
import type { NodeName } from '../../model/inventory.ts';
import { isOutOfReach, membersOf } from '../../model/lookup.ts';
import type { Reason } from '../../model/reason.ts';
import { sentenceList } from '../../model/text/durations.ts';
import { allNodes, listNodes } from '../../model/text/name-lists.ts';
import { needsOf, serviceTitle } from '../../model/topology/graph.ts';
import type { Service, ServiceName, Topology } from '../../model/topology.ts';
import { isVoter } from '../../model/votes.ts';
import { isRefusing, saysItRefuses } from '../health/check-verdict.ts';
import { isFunctionLost } from '../health/rollup.ts';
import { ownVerdict } from '../health/split.ts';
import { leadersLabel } from '../reasons/group-text.ts';
import { reasonText } from '../reasons/text.ts';

/** The part of a judged state that the impact depends on; a hypothetical state works, too. */
export type ServiceVerdicts = Pick<Cluster, 'topology' | 'services' | 'instances' | 'nodes'>;

/**
 * - `lost`: no instance does its work, the quorum is lost, or everything that the service needs is lost.
 * - `failing`: instances answer, but none as it should, they are late, or a part of what they need is lost.
 * - `starting`: no instance works yet.
 * - `unseen`: there is no data that tells whether an instance works.
 * - `at-risk`: the service works, but one more failure takes it away.
 */
export type ServiceImpact = Wording & {
  readonly service: ServiceName;
  readonly kind: 'works' | 'at-risk' | 'failing' | 'starting' | 'unseen' | 'lost';
  readonly risk?: RedundancyRisk;
  /** Every instance that answers is too slow, or works without its cache. */
  readonly slow: boolean;
  /** Nodes on which it is down, blocked or unreachable. */
  readonly out: readonly NodeName[];
  /** How many of its instances work, out of `total`. */
  readonly working: number;
  readonly total: number;
  /** It is healthy, by a check that is more than a connection. */
  readonly passesChecks: boolean;
};

type Member = InstanceState & { readonly unreachable: boolean };

/** The instance answers all checks, perhaps slowly, and is degraded for another reason, such as its unit. */
export const doesAnswer = (member: InstanceState): boolean =>
  member.verdict === 'degraded' &&
  member.checks.every((check) => check.verdict === 'ok' || check.reason?.kind === 'slow');

const isSlow = (member: Member): boolean =>
  doesAnswer(member) && member.checks.some((check) => check.reason?.kind === 'slow');

/** Blocked only in a part of its work: a proxy still passes on what its other servers answer. */
const isPartlyBlocked = ({ verdict, checks }: InstanceState): boolean =>
  verdict === 'blocked' && checks.some((check) => check.verdict === 'ok');

const isOut = (member: Member): boolean =>
  member.verdict === 'down' || member.verdict === 'blocked' || member.unreachable;

/** The node boots, and was never seen up: nothing that ran there is known to be lost. A single poll cannot tell. */
const isNew = (node: NodeState | undefined): boolean =>
  node?.power === 'booting' &&
  node.refusingSinceMs !== undefined &&
  node.link.state !== 'none' &&
  node.link.goneMs === undefined;

const isUnseen = (member: Member): boolean => member.verdict === 'unknown' && !member.unreachable;

const onOf = (nodes: readonly NodeName[], total = nodes.length): string =>
  `on ${nodes.length === total && total !== 1 ? allNodes(total) : listNodes(nodes)}`;

export const wording = (words: string, brief = words, least = brief): Wording => ({ words, brief, least });

/** For a text without numbers that may still be too long: "down on node02" and, as its shortest form, "down". */
const wordingOrLeast = (words: string, least: string): Wording => wording(words, words, least);

/** Where a service does not work: "down on node02, unreachable on node03"; undefined if there is no such node. */
export const outText = ({ out, total }: ServiceImpact, state: ServiceVerdicts): Wording | undefined => {
  const unreachableNodes = out.filter((node) => isOutOfReach(state, node));
  const down = out.filter((node) => !unreachableNodes.includes(node));
  const downOn = `down ${onOf(down, total)}`;
  const unreachableOn = `unreachable ${onOf(unreachableNodes, total)}`;
  if (down.length === 0)
    return unreachableNodes.length === 0 ? undefined : wordingOrLeast(unreachableOn, 'unreachable');
  return unreachableNodes.length === 0
    ? wordingOrLeast(downOn, 'down')
    : wording(`${downOn}, ${unreachableOn}`, downOn, 'down');
};

const lostText = (topology: Topology, state: ServiceState, members: readonly Member[]): Wording => {
  const { quorum, verdict, blockedBy } = state;
  if (verdict === 'blocked' && blockedBy !== undefined) {
    const by = `by ${serviceTitle(topology, blockedBy.service)}`;
    return wordingOrLeast(`blocked ${by}`, by);
  }
  if (quorum?.standing === 'lost') {
    return quorum.votes < quorum.needed
      ? wording(`quorum lost, ${quorum.votes} of ${quorum.expected} votes`, 'quorum lost')
      : wording(`no leader, ${quorum.votes} of ${quorum.expected} answer`, 'no leader');
  }
  const where = onOf(members.map((member) => member.node));
  if (members.every((member) => member.verdict === 'down')) return wordingOrLeast(`down ${where}`, 'down');
  if (members.every((member) => member.unreachable))
    return wordingOrLeast(`unreachable ${where}`, 'unreachable');
  const isRefused = members.every(isRefusing) || members.some(saysItRefuses);
  return isRefused ? failingText(members) : wording(`0 of ${members.length} work`);
};

/** "dns SERVFAIL" instead of "1 of 2 checks: dns SERVFAIL". */
const firstText = (reason: Reason | undefined): string =>
  reason?.kind === 'checks' && reason.first !== undefined
    ? `${reason.first.name} ${reasonText(reason.first.because)}`
    : reasonText(reason);

/** The reason that all failing instances have in common, or a general text if they differ. */
const failingText = (members: readonly Member[]): Wording => {
  const unhealthy = members.filter((member) => !isOut(member) && member.verdict !== 'ok');
  const where = onOf(
    unhealthy.map((member) => member.node),
    members.length,
  );
  if (unhealthy.every(isSlow)) return wordingOrLeast(`slow ${where}`, 'slow');
  if (unhealthy.every((member) => member.verdict === 'late')) return wordingOrLeast(`late ${where}`, 'late');
  const reasons = new Set(unhealthy.map(({ reason }) => firstText(reason)));
  const [reason = ''] = reasons;
  const what = reasons.size === 1 ? reason : 'fails its checks';
  return wordingOrLeast(`${what} ${where}`, what);
};

type Standing = Wording & Pick<ServiceImpact, 'kind' | 'risk'>;

const WORKS: Standing = { kind: 'works', ...wording('') };

/**
 * True if no vote can be spared. Members that are starting or without data count as votes, because they may still vote.
 */
const isQuorumTight = (members: readonly Member[], quorum: QuorumState): boolean => {
  const coming = members.filter(
    (member) =>
      member.raft === undefined &&
      !member.unreachable &&
      (member.verdict === 'starting' || member.verdict === 'unknown'),
  ).length;
  const outside = quorum.expected - quorum.members.length;
  const counted = quorum.votes + coming + outside;
  return counted < quorum.expected && counted <= quorum.needed;
};

const raftImpact = (members: readonly Member[], quorum: QuorumState): Standing | undefined => {
  const votes = `${quorum.votes} of ${quorum.expected} votes`;
  if (quorum.standing === 'forming') return { kind: 'starting', ...wording(`forming, ${votes}`, 'forming') };
  if (quorum.standing === 'unknown') return { kind: 'unseen', ...wording(`${votes} seen`) };
  for (const fault of quorum.faults) {
    if (fault.kind === 'no-leader') {
      return members.some(isUnseen)
        ? { kind: 'unseen', ...wording('no leader seen') }
        : { kind: 'failing', ...wording('no leader') };
    }
    if (fault.kind === 'two-leaders') {
      const leaders = leadersLabel(fault.nodes);
      const words = wording(`${leaders}, ${sentenceList(fault.nodes)}`, leaders);
      return { kind: 'at-risk', ...words, risk: { kind: 'split' } };
    }
  }
  return isQuorumTight(members, quorum)
    ? { kind: 'at-risk', ...wording(`${votes}, ${quorum.needed} needed`, votes), risk: { kind: 'quorum' } }
    : undefined;
};

/** Judges by the best instance: healthy, else without data, else starting, else failing. */
const instancesImpact = (members: readonly Member[]): Standing => {
  const has = (verdict: InstanceState['verdict']): readonly Member[] =>
    members.filter((member) => member.verdict === verdict && !member.unreachable);
  const healthy = has('ok');
  const unseen = members.filter(isUnseen);
  const coming = has('starting');
  if (healthy.length === 0) {
    if (unseen.length > 0) {
      return { kind: 'unseen', ...wording(unseen.length === members.length ? 'no data' : 'incomplete data') };
    }
    return coming.length > 0
      ? { kind: 'starting', ...wording('starting') }
      : { kind: 'failing', ...failingText(members) };
  }
  const [only, ...others] = [...healthy, ...has('degraded').filter(doesAnswer)];
  const isLast = others.length + coming.length + unseen.length === 0 && members.length > 1;
  return isLast && only !== undefined
    ? {
        kind: 'at-risk',
        ...wording(`1 of ${members.length} works, on ${only.node}`, `1 of ${members.length} works`),
        risk: { kind: 'last', node: only.node },
      }
    : WORKS;
};

/** Worst first. */
const KINDS: readonly ServiceImpact['kind'][] = ['lost', 'failing', 'starting', 'unseen', 'at-risk', 'works'];

const standingOf = (topology: Topology, state: ServiceState, members: readonly Member[]): Standing => {
  const { quorum } = state;
  if (isFunctionLost(members, quorum)) return { kind: 'lost', ...lostText(topology, state, members) };
  const rest = instancesImpact(members);
  if (quorum === undefined) return rest;
  const raft = raftImpact(members.filter(isVoter), quorum) ?? WORKS;
  // With a quorum, the votes tell how much redundancy is left, so a single working instance does not matter. Wrong
  // answers do.
  return rest.kind !== 'at-risk' && KINDS.indexOf(rest.kind) < KINDS.indexOf(raft.kind) ? rest : raft;
};

const serviceImpactOf = (
  service: Service,
  all: ServiceVerdicts,
  hasNoData: boolean,
): ServiceImpact | undefined => {
  const state = all.services.get(service.name);
  if (state === undefined || state.instances.length === 0) return undefined;
  const members = membersOf(all, service.name).map((instance) => ({
    ...instance,
    // A split is a risk of the group and no fault of this member: each side goes on working.
    verdict: isPartlyBlocked(instance) ? 'degraded' : ownVerdict(instance),
    unreachable: isOutOfReach(all, instance.node),
  }));
  const out = members.filter((member) => isOut(member) && !isNew(all.nodes.get(member.node)));
  const answering = members.filter((member) => member.verdict === 'degraded' && !member.unreachable);
  const isAllSlow = answering.length > 0 && answering.every(isSlow);
  return {
    service: service.name,
    ...(hasNoData
      ? { kind: 'unseen', ...wording('no node answers') }
      : standingOf(all.topology, state, members)),
    slow: isAllSlow && !members.some((member) => member.verdict === 'ok'),
    out: hasNoData ? [] : out.map(({ node }) => node),
    working: members.filter((member) => member.verdict === 'ok' || doesAnswer(member)).length,
    total: members.length,
    passesChecks: state.verdict === 'ok' && service.checks.some(({ kind }) => kind !== 'tcp'),
  };
};

export type Impacts = ReadonlyMap<ServiceName, ServiceImpact>;

/**
 * `lost` if everything that the service cannot work without is lost; `failing` if it can still do a part of its work with
 * the rest: a proxy without one of its backends, or a program without its cache, which is slower.
 */
const withoutNeeds = (topology: Topology, service: Service, impacts: Impacts): ServiceImpact | undefined => {
  const own = impacts.get(service.name);
  if (own?.kind !== 'works' && own?.kind !== 'at-risk' && own?.kind !== 'failing') return undefined;
  const isLost = (name: ServiceName): boolean => impacts.get(name)?.kind === 'lost';
  const { vital, helpful } = needsOf(topology, service);
  const watched = vital.filter((name) => impacts.has(name));
  const [first = helpful.find(isLost)] = watched.filter(isLost);
  const { risk: _, ...rest } = own;
  const unsure = watched.find((name) => own.kind === 'works' && impacts.get(name)?.kind === 'unseen');
  if (first === undefined)
    return unsure
      ? { ...rest, kind: 'unseen', ...wording(`needs ${serviceTitle(topology, unsure)}`) }
      : undefined;
  const isAll = watched.length > 0 && watched.every(isLost);
  if (!isAll && own.kind === 'failing') return undefined;
  const words = `without ${serviceTitle(topology, first)}`;
  // Its checks contradict the loss, but may not use what it lacks.
  if (isAll && own.passesChecks) return { ...rest, kind: 'unseen', ...wording(`answers ${words}`, words) };
  const slow = own.slow || !watched.some(isLost);
  return { ...rest, kind: isAll ? 'lost' : 'failing', slow, ...wording(words) };
};

/** The same impacts, with services made worse whose `needs` are lost, directly or through others. */
const passedOn = (topology: Topology, impacts: readonly ServiceImpact[]): Impacts => {
  const found = new Map(impacts.map((impact) => [impact.service, impact]));
  // Each round goes one step further. An impact only gets worse, so this also ends where services need each other.
  for (;;) {
    const worse = topology.services.flatMap((service) => withoutNeeds(topology, service, found) ?? []);
    if (worse.length === 0) return found;
    for (const impact of worse) found.set(impact.service, impact);
  }
};

/**
 * The impact of each service that runs on some node. If no node is reachable, nothing is known to be lost, and every
 * service is `unseen`.
 */
export const serviceImpactsOf = (state: ServiceVerdicts): ReadonlyMap<ServiceName, ServiceImpact> => {
  const { topology } = state;
  const hasNoData = state.nodes.size > 0 && [...state.nodes.values()].every((node) => !node.reachable);
  const own = topology.services.flatMap((service) => serviceImpactOf(service, state, hasNoData) ?? []);
  return passedOn(topology, own);
};
