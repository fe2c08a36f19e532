/** Defines who has a vote in a replicated group. All code that counts votes or members uses this file. */
import type { InstanceState, MemberRole } from './cluster.ts';

/** The names that programs use for the roles, in lower case. */
const ROLES: ReadonlyMap<string, MemberRole> = new Map([
  ['leader', 'leader'],
  ['follower', 'follower'],
  ['candidate', 'candidate'],
  ['pre-candidate', 'candidate'],
  ['learner', 'learner'],
  ['observer', 'learner'],
  ['non-voter', 'learner'],
  ['nonvoter', 'learner'],
  ['removed', 'removed'],
]);

/** The role of a member that is temporarily out, such as a sealed Vault. It counts towards the group's size only. */
export const INACTIVE_ROLE = 'inactive';

export const MEMBER_ROLE_NAMES: readonly string[] = [...ROLES.keys(), INACTIVE_ROLE];

/** The role that a word in an answer or a topology means; undefined for an unknown word. */
export const parseMemberRole = (name: string): MemberRole | undefined => ROLES.get(name.toLowerCase());

/** A learner only copies the log, and a removed member has left the group. */
export const isVotelessRole = (role: MemberRole): boolean => role === 'learner' || role === 'removed';

type Member = Pick<InstanceState, 'memberRole' | 'nonVoting'>;

/** Whether the member counts towards the majority. Every member does, unless it is reported to have no vote. */
export const isVoter = ({ nonVoting }: Member): boolean => nonVoting !== true;

/** Whether the member answers and has a vote. A candidate counts, because it votes for itself. */
export const isVoting = ({ memberRole }: Member): boolean =>
  memberRole !== undefined && !isVotelessRole(memberRole);

export const leadsOrFollows = ({ memberRole }: Member): boolean =>
  memberRole === 'leader' || memberRole === 'follower';

/**
 * Returns the members whose votes count. If enough members lead or follow, a candidate is cut off from them or has
 * never joined. Otherwise an election is under way, in which every voter that answers may take part.
 */
export const votesAmong = <T extends Member>(members: readonly T[], needed: number): readonly T[] => {
  const leadersAndFollowers = members.filter(leadsOrFollows);
  return leadersAndFollowers.length >= needed ? leadersAndFollowers : members.filter(isVoting);
};
