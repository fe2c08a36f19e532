/** Defines who has a vote in a Raft group. All code that counts votes or members uses this file. */
import type { InstanceState, RaftRole } from './cluster.ts';

/** The names that programs use for the roles, in lower case. */
const ROLES: ReadonlyMap<string, RaftRole> = new Map([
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

/** Says that a member takes no part for now, as a sealed Vault: like a silent one, it counts towards the size only. */
export const INACTIVE = 'inactive';

export const ROLE_WORDS: readonly string[] = [...ROLES.keys(), INACTIVE];

/** The role that a word in an answer or a topology means; undefined for an unknown word. */
export const raftRole = (word: string): RaftRole | undefined => ROLES.get(word.toLowerCase());

/** A learner only copies the log, and a removed member has left the group. */
export const isVotelessRole = (role: RaftRole): boolean => role === 'learner' || role === 'removed';

type Member = Pick<InstanceState, 'raft' | 'voteless'>;

/** The member counts towards the majority. Every member does unless it has said otherwise; silence changes nothing. */
export const isVoter = ({ voteless }: Member): boolean => voteless !== true;

/** The member answers and has a vote; a candidate gives it to itself. */
export const isVoting = ({ raft }: Member): boolean => raft !== undefined && !isVotelessRole(raft);

/** The member has a vote, and leads or follows a leader. */
export const leadsOrFollows = ({ raft }: Member): boolean => raft === 'leader' || raft === 'follower';

/**
 * The members whose votes a group has. Beside enough members that lead or follow, a candidate is cut off from them or
 * has never joined. Otherwise there is an election, in which all that answer may take part.
 */
export const votesAmong = <T extends Member>(members: readonly T[], needed: number): readonly T[] => {
  const led = members.filter(leadsOrFollows);
  return led.length >= needed ? led : members.filter(isVoting);
};
