/**
 * Combines the verdicts of a service's instances (one per node, also called members) into the verdict of the service,
 * and orders verdicts by severity. A service with a quorum is never healthier than that quorum. `blocked` means that a
 * failing dependency explains the failure, and `late` that a start takes longer than expected.
 */

import type { Blocker, ClusterHealth, QuorumState, ServiceState, Verdict } from '../../model/cluster.ts';
import { isNodeUnreachable, membersOf } from '../../model/lookup.ts';
import { note, type Reason } from '../../model/reason.ts';
import { listNodes } from '../../model/text/name-lists.ts';
import { distinctSizes } from '../reasons/group-text.ts';
import { reasonText } from '../reasons/text.ts';
import { isNoneServing, isPrimaryLost, isRefusing, type ServingFacts } from './check-verdict.ts';
import type { EvaluatedInstance } from './evaluate-instance.ts';
import { isBooting } from './power.ts';
import { splitBrainReason } from './split.ts';

/**
 * Worst first. `late` is worse than `blocked` because it is a cause. `blocked` is worse than `starting` because it does
 * not end by waiting. `unknown` comes last before `ok`, so that missing data does not hide a known problem.
 */
export const SEVERITY: readonly Verdict[] = [
  'down',
  'degraded',
  'late',
  'blocked',
  'starting',
  'unknown',
  'ok',
];

/** The worst verdict; `unknown` when there are none. */
export const worst = (verdicts: Iterable<Verdict>): Verdict => {
  const present = new Set(verdicts);
  return SEVERITY.find((verdict) => present.has(verdict)) ?? 'unknown';
};

export const isWorse = (a: Verdict, b: Verdict): boolean => SEVERITY.indexOf(a) < SEVERITY.indexOf(b);

export const countVerdicts = (
  instances: Iterable<{ readonly verdict: Verdict }>,
): Readonly<Record<Verdict, number>> => {
  const counts = { ok: 0, degraded: 0, starting: 0, late: 0, down: 0, blocked: 0, unknown: 0 };
  for (const instance of instances) counts[instance.verdict] += 1;
  return counts;
};

export type ServiceVerdict = Pick<ServiceState, 'verdict' | 'reason' | 'blockedBy' | 'partlyBlockedBy'>;

type Member = Pick<
  EvaluatedInstance,
  | 'node'
  | 'verdict'
  | 'reason'
  | 'checks'
  | 'memberRole'
  | 'fixedRole'
  | 'lacksPrimary'
  | 'unreachable'
  | 'stale'
  | 'blockedBy'
>;

const withVerdict = (members: readonly Member[], verdict: Verdict): readonly Member[] =>
  members.filter((member) => member.verdict === verdict);

/** The reason of the members when it reads the same for all of them, else `otherwise`. */
const agreedReason = (members: readonly Member[], otherwise: Reason): Reason => {
  const reason = members[0]?.reason;
  const text = reasonText(reason);
  return reason !== undefined && members.every((member) => reasonText(member.reason) === text)
    ? reason
    : otherwise;
};

const countReason = (count: number, total: number, state: string): Reason =>
  note(`${count} of ${total} ${state}`);

/** Leaves out the details that the rows of the instances show, so that "1 check fails" or "not joined" remains. */
const withoutDetail = (reason: Reason): Reason => {
  if (reason.kind === 'checks') return { kind: reason.kind, checks: reason.checks, total: reason.total };
  return reason.kind === 'unmet-step' ? { kind: reason.kind, missingStep: reason.missingStep } : reason;
};

/** The dependency that blocks the blocked members. Its node is named only if it is the same for all of them. */
const blockerOf = (members: readonly Member[]): Blocker | undefined => {
  const blockers = withVerdict(members, 'blocked').flatMap((member) => member.blockedBy ?? []);
  const [first] = blockers;
  if (first === undefined) return undefined;
  const isSame = blockers.every((other) => other.service === first.service && other.node === first.node);
  return isSame ? first : { service: first.service };
};

const blockedService = (members: readonly Member[]): ServiceVerdict => {
  const blockedBy = blockerOf(members);
  const isGuess = members.some(({ reason }) => reason?.kind === 'blocked' && reason.isGuess);
  if (blockedBy === undefined) return { verdict: 'blocked', reason: { kind: 'blocked' } };
  const reason: Reason = { kind: 'blocked', by: blockedBy.service, ...(isGuess && { isGuess }) };
  return { verdict: 'blocked', reason, blockedBy };
};

/** Some members are healthy, some are blocked, and none is worse. */
const isPartlyBlocked = (members: readonly Member[]): boolean => {
  const { ok, blocked, down, degraded, late } = countVerdicts(members);
  return ok > 0 && blocked > 0 && down + degraded + late === 0;
};

/** The verdict of a service of which `count` of `total` members work, while a dependency blocks the others. */
const partlyBlocked = (members: readonly Member[], count: number, total: number): ServiceVerdict => {
  const blockedBy = blockerOf(members);
  const short = `${count} of ${total} up, ${withVerdict(members, 'blocked').length} blocked`;
  const reason = note(blockedBy ? `${short} by ${blockedBy.service}` : short, { short });
  return { verdict: 'degraded', reason, partlyBlockedBy: blockedBy };
};

const unknownService = (members: readonly Member[], unknown: readonly Member[]): ServiceVerdict => {
  if (unknown.length < members.length) {
    return { verdict: 'unknown', reason: countReason(unknown.length, members.length, 'unknown') };
  }
  if (members.every(({ reason }) => reason?.kind === 'local-fault')) {
    return { verdict: 'unknown', reason: agreedReason(members, { kind: 'unseen' }) };
  }
  const isStale = members.every((member) => member.stale);
  const reason: Reason = isStale ? agreedReason(members, note('stale')) : { kind: 'unseen' };
  return { verdict: 'unknown', reason: members.length === 1 ? (members[0]?.reason ?? reason) : reason };
};

/** The verdict of a service of which no member serves; else undefined. `isAwaited`: the member's node is booting. */
const outageVerdict = (
  members: readonly Member[],
  isAwaited: (member: Member) => boolean,
): ServiceVerdict | undefined => {
  const total = members.length;
  const down = withVerdict(members, 'down');
  const blocked = withVerdict(members, 'blocked');
  const onUnreachableNodes = withVerdict(members, 'unknown').filter((member) => member.unreachable);
  if (down.length + blocked.length + onUnreachableNodes.length === total) {
    if (down.length > 0) return { verdict: 'down', reason: agreedReason(down, countReason(0, total, 'up')) };
    if (blocked.length > 0) return blockedService(members);
    if (!members.some(isAwaited)) return { verdict: 'down', reason: note('unreachable') };
  }
  if (isPrimaryLost(members)) return { verdict: 'down', reason: note('no primary') };
  const refusing = withVerdict(members, 'degraded').filter(isRefusing);
  if (refusing.length > 0 && isNoneServing(members)) {
    return { verdict: 'down', reason: agreedReason([...down, ...refusing], countReason(0, total, 'up')) };
  }
  return undefined;
};

/** Combines the instances without regard to votes: each counts the same. */
const combineInstances = (members: readonly Member[], hasGrace: boolean): ServiceVerdict => {
  const total = members.length;
  if (total === 0) return { verdict: 'unknown', reason: note('runs on no node') };
  if (members.every((member) => member.verdict === 'ok')) return { verdict: 'ok', reason: undefined };
  const down = withVerdict(members, 'down');
  const blocked = withVerdict(members, 'blocked');
  const degraded = withVerdict(members, 'degraded');
  const unknown = withVerdict(members, 'unknown');
  const onUnreachableNodes = unknown.filter((member) => member.unreachable);
  const readyCount = withVerdict(members, 'ok').length;
  const upCount = readyCount + degraded.length;
  const isAwaited = (member: Member): boolean => hasGrace && isBooting(member);

  const outage = outageVerdict(members, isAwaited);
  if (outage !== undefined) return outage;
  if (down.length > 0) {
    const reason = upCount > 0 ? countReason(upCount, total, 'up') : countReason(down.length, total, 'down');
    return { verdict: 'degraded', reason };
  }
  if (degraded.length > 0) {
    const reason = agreedReason(degraded, countReason(degraded.length, total, 'degraded'));
    return { verdict: 'degraded', reason: withoutDetail(reason) };
  }
  const [late] = withVerdict(members, 'late');
  if (late !== undefined) {
    return { verdict: 'late', reason: total === 1 ? late.reason : countReason(readyCount, total, 'ready') };
  }
  if (isPartlyBlocked(members)) return partlyBlocked(members, readyCount, total);
  if (blocked.length > 0) return blockedService(members);
  const starting = members.find((member) => member.verdict === 'starting' || isAwaited(member));
  if (starting !== undefined) {
    return {
      verdict: 'starting',
      reason: total === 1 ? starting.reason : countReason(readyCount, total, 'ready'),
    };
  }
  // An instance without data may be in any state; an unreachable node is a known problem.
  if (unknown.length > onUnreachableNodes.length) return unknownService(members, unknown);
  const nodes = onUnreachableNodes.map(({ node }) => node);
  const short = `${readyCount} of ${total} up`;
  return { verdict: 'degraded', reason: note(`${short}, ${listNodes(nodes)} unreachable`, { short }) };
};

/** Degrades the service if the first fault of its quorum is a missing leader or a disputed size. */
const withQuorumFaults = (combined: ServiceVerdict, { faults: [fault] }: QuorumState): ServiceVerdict => {
  // `blocked` already has a better explanation.
  if (fault?.kind === 'no-leader' && combined.verdict !== 'blocked' && !isWorse(combined.verdict, 'degraded'))
    return { verdict: 'degraded', reason: { kind: 'no-leader', text: 'no leader' } };
  if (fault?.kind !== 'size-disagreement' || combined.verdict !== 'ok') return combined;
  const sizes = distinctSizes(fault.sizes.values());
  return {
    verdict: 'degraded',
    reason: note(`sizes differ: ${sizes.join(', ')}`, { short: 'sizes differ' }),
  };
};

const tallyText = ({ votes, expected }: QuorumState): string => `${votes} of ${expected} votes`;

/** Returns `blocked` if dependencies block all failing members, and otherwise `down`. */
const lostQuorumVerdict = (members: readonly Member[], quorum: QuorumState): ServiceVerdict => {
  const { votes, expected, needed } = quorum;
  // An unknown member is ignored until it has been polled again, or the verdict would flicker.
  const failing = members.filter(
    ({ verdict, unreachable }) => verdict !== 'ok' && verdict !== 'unknown' && !unreachable,
  );
  if (failing.length > 0 && failing.every((member) => member.verdict === 'blocked')) {
    return blockedService(members);
  }
  if (votes < needed) return { verdict: 'down', reason: { kind: 'no-quorum', votes, expected } };
  const text = votes < expected ? `no leader, ${tallyText(quorum)}` : 'no leader';
  return { verdict: 'down', reason: { kind: 'no-leader', text } };
};

/** Makes the count of votes the reason of a service whose quorum holds, unless its reason explains more. */
const withVoteCount = (combined: ServiceVerdict, quorum: QuorumState): ServiceVerdict => {
  const { votes, expected, leader } = quorum;
  // A failed first-boot step is a better explanation than the missing vote that results from it.
  const hasBetterReason = combined.reason?.kind === 'unmet-step' || combined.verdict === 'blocked';
  const showsVotes = combined.verdict === 'ok' || (votes < expected && !hasBetterReason);
  if (!showsVotes) return combined;
  const tally = tallyText(quorum);
  return { ...combined, reason: note(leader ? `${tally}, leader ${leader}` : tally, { short: tally }) };
};

const heldQuorumVerdict = (
  members: readonly Member[],
  quorum: QuorumState,
  combined: ServiceVerdict,
): ServiceVerdict => {
  const withVotes = isPartlyBlocked(members)
    ? partlyBlocked(members, quorum.votes, quorum.expected)
    : withVoteCount(combined, quorum);
  // A member on an unreachable node is a known missing vote.
  const isVoteUnreachable = withVotes.verdict === 'unknown' && members.some((member) => member.unreachable);
  return withQuorumFaults(isVoteUnreachable ? { ...withVotes, verdict: 'degraded' } : withVotes, quorum);
};

/** Corrects `combined`, the verdict from the instances alone, by the status of the quorum. */
const withQuorum = (
  members: readonly Member[],
  quorum: QuorumState,
  combined: ServiceVerdict,
): ServiceVerdict => {
  const tally = tallyText(quorum);
  switch (quorum.status) {
    case 'lost':
      return lostQuorumVerdict(members, quorum);
    case 'forming':
      // A quorum that never formed does no work, whichever members are up: what blocks some of them blocks the whole
      // service.
      if (isPartlyBlocked(members)) return blockedService(members);
      return combined.verdict === 'blocked' || combined.verdict === 'late'
        ? combined
        : { verdict: 'starting', reason: note(`${tally}, no quorum yet`) };
    case 'unknown':
      // A member without data may already vote. Until it is polled, the quorum counts as forming.
      return combined.verdict === 'starting' && quorum.everHeld !== true
        ? { ...combined, reason: note(`${tally}, no quorum yet`) }
        : combined;
    case 'held':
      return heldQuorumVerdict(members, quorum, combined);
  }
};

/**
 * Evaluates a service from its members. With `hasGrace`, a member on a booting node counts as starting, not as lost.
 */
export const evaluateService = (
  members: readonly Member[],
  quorum: QuorumState | undefined,
  hasGrace = false,
  group: Pick<ServiceState, 'primaries' | 'clusters'> = {},
): ServiceVerdict => {
  const splitBrain = splitBrainReason({ quorum, ...group });
  // A split brain is a fault, whatever the other members answer. After a lost quorum neither side can do any work.
  if (splitBrain !== undefined && quorum?.status !== 'lost') return { verdict: 'down', reason: splitBrain };
  const combined = combineInstances(members, hasGrace);
  return quorum === undefined ? combined : withQuorum(members, quorum, combined);
};

/** No instance does the service's work any more, or the quorum is lost. */
export const isFunctionLost = (members: readonly ServingFacts[], quorum: QuorumState | undefined): boolean =>
  quorum?.status === 'lost' || (members.length > 0 && isNoneServing(members));

/** `isFunctionLost` for a service of an evaluated cluster. */
export const servesNobody = (cluster: ClusterHealth, { name, quorum }: ServiceState): boolean =>
  isFunctionLost(
    membersOf(cluster, name).map((one) => ({ ...one, unreachable: isNodeUnreachable(cluster, one.node) })),
    quorum,
  );

/** Of the quorums that hold but lack votes, the one with the fewest votes to spare. */
export const tightestQuorum = ({ services }: ClusterHealth): QuorumState | undefined =>
  [...services.values()]
    .flatMap(({ quorum }) => (quorum?.status === 'held' && quorum.votes < quorum.expected ? [quorum] : []))
    .toSorted((a, b) => a.votes - a.needed - (b.votes - b.needed))[0];
