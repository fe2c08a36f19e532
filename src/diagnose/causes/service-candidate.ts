/** Headlines for services that serve nobody any more. They describe the group and not the failing members. */

import type { RootCause } from '../../model/cause.ts';
import type { InstanceState, QuorumState } from '../../model/cluster.ts';
import type { InstanceId } from '../../model/inventory.ts';
import { plural, sentenceList } from '../../model/text/durations.ts';
import { onNodes } from '../../model/text/fit-line.ts';
import { isRefusing } from '../health/check-verdict.ts';
import { concurrentLeadersOf } from '../health/split.ts';
import { leadersLabel } from '../reasons/group-text.ts';
import { reasonText, shortText } from '../reasons/text.ts';
import { type HeadlineCandidate, RANK } from './headline-candidate.ts';
import type { Subject } from './judgement.ts';
import { commonCause } from './words.ts';

const quorumLost = (
  { service }: Subject,
  quorum: QuorumState,
  causes: readonly RootCause[],
): HeadlineCandidate => ({
  verdict: 'down',
  rank: RANK.quorumLost,
  sentence:
    quorum.votes < quorum.needed
      ? `${service.title} has lost its quorum: ${quorum.votes} of ${plural(quorum.expected, 'vote')}, ${quorum.needed} needed.`
      : `${service.title} has no leader: ${quorum.votes} of ${quorum.expected} members answer.`,
  users: 'It accepts no changes until enough members are back.',
  causes,
});

const twoLeaders = (
  { service }: Subject,
  nodes: readonly string[],
  causes: readonly RootCause[],
): HeadlineCandidate => ({
  verdict: 'down',
  rank: RANK.twoLeaders,
  sentence: `${service.title} has ${leadersLabel(nodes)}: ${sentenceList(nodes)}.`,
  users: `Nothing has stopped, but the ${nodes.length === 2 ? 'two ' : ''}sides may accept different changes.`,
  causes,
});

const withVerdict = (instances: readonly InstanceState[], verdict: string): readonly InstanceState[] =>
  instances.filter((instance) => instance.verdict === verdict);

const allDown = ({ service, state, instances }: Subject, causes: readonly RootCause[]): HeadlineCandidate => {
  const down = withVerdict(instances, 'down');
  const [cause, ...others] = causes;
  const obstacle = others.length === 0 && cause?.services.includes(service.name) ? cause.obstacle : undefined;
  const where = onNodes(
    instances.map(({ node }) => node),
    instances.length,
  );
  const reason = commonCause(down.length > 0 ? down : instances) ?? state.reason;
  // What to do about it is not part of what is wrong.
  const why = reason?.kind === 'left-behind' ? shortText(reason) : reasonText(reason);
  return {
    verdict: 'down',
    rank: RANK.down,
    sentence: `${service.title} ${instances.every(isRefusing) ? 'fails' : 'is down'} on ${where}: ${obstacle ?? why}.`,
    causes,
  };
};

/**
 * `behind`: finds the causes of the given instances. Undefined if the service works, or is merely a symptom of another.
 */
export const serviceCandidates = (
  subject: Subject,
  behind: (ids: readonly InstanceId[]) => readonly RootCause[],
  culprits: readonly InstanceId[],
): HeadlineCandidate | undefined => {
  const { state, instances } = subject;
  if (state.verdict !== 'down') return undefined;
  if (state.quorum?.standing === 'lost') return quorumLost(subject, state.quorum, behind(culprits));
  const concurrentLeaders = concurrentLeadersOf(state);
  return concurrentLeaders.length === 0
    ? allDown(subject, behind(instances.map(({ id }) => id)))
    : twoLeaders(subject, concurrentLeaders, []);
};
