/** Says why users notice nothing of a failure: the quorum holds, other instances work, or the service still answers. */

import type { QuorumState } from '../../model/cluster.ts';
import { isVoter } from '../../model/votes.ts';
import { byItself } from '../health/split.ts';
import type { Subject } from './judgement.ts';

export const quorumHolds = ({ votes, expected, needed }: QuorumState): string =>
  votes === needed
    ? `Quorum holds, ${votes} of ${expected}: one more failure loses it.`
    : `Quorum holds, ${votes} of ${expected}, ${needed} needed.`;

export const inForce = (subject: Subject): string => {
  const { quorum } = subject.state;
  if (quorum?.standing === 'held' && quorum.votes < quorum.expected) return quorumHolds(quorum);
  if (quorum?.standing === 'unknown') return 'The state of the other members is not known yet.';
  if (quorum?.standing === 'forming')
    return `No quorum yet, ${quorum.votes} of ${quorum.expected}, ${quorum.needed} needed.`;
  const { length: total } = subject.instances;
  const works = subject.instances.filter(({ verdict }) => verdict === 'ok').length;
  if (works > 0 && quorum === undefined) {
    return `No user impact: ${subject.service.title} works on ${works} of ${total} nodes.`;
  }
  // Without a leader the votes are there, but nobody decides.
  const isLed = quorum?.faults.every(({ kind }) => kind !== 'no-leader');
  return quorum?.standing === 'held' && isLed
    ? `No user impact: quorum ${quorum.votes} of ${quorum.expected}.`
    : 'It still answers, but is degraded.';
};

/** Says that a group carries on without one of its members. */
export const membersGoOn = (subject: Subject | undefined): string => {
  const quorum = subject?.state.quorum;
  if (subject === undefined) return 'No user impact.';
  if (quorum === undefined) return inForce(subject);
  if (quorum.votes < quorum.expected) return quorumHolds(quorum);
  const healthy = subject.instances.filter((one) => isVoter(one) && byItself(one) === 'ok').length;
  return `No user impact: ${healthy} of ${quorum.expected} members work, ${quorum.needed} needed.`;
};

export const stillHealthyText = (subject: Subject | undefined): string =>
  subject === undefined ? 'No user impact.' : `No user impact: ${subject.service.title} is healthy.`;
