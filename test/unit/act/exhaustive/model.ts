/**
 * A model of a group of servers, which decides whether a sequence of operations does harm. The model knows the true
 * state of each member. It imports nothing, so that it cannot share a mistake with the guard.
 */

/**
 * - `balanced`: stateless members that get their requests only from a load balancer.
 * - `failover`: asynchronous replicas, of which the most recent running one replaces a lost primary, as with Patroni.
 * - `replicas`: asynchronous replicas that keep their role until an operator changes it, as with plain PostgreSQL.
 */
export const GROUP_KINDS = ['single', 'stateless', 'balanced', 'quorum', 'failover', 'replicas'] as const;
export type GroupKind = (typeof GROUP_KINDS)[number];

/**
 * - `failing`: passes its health check, votes and replicates, but fails most requests.
 * - `isolated`: answers clients, but its peer port is closed, so it has no vote.
 * - `stale`: a replica that runs, but has stopped receiving data.
 * - `drained`: works, but the load balancer sends it no requests, also after a restart.
 * - `unread`: works, on a node whose services the console has not discovered.
 */
export type Condition =
  | 'healthy'
  | 'failing'
  | 'isolated'
  | 'stale'
  | 'stopped'
  | 'failed'
  | 'frozen'
  | 'unreachable'
  | 'drained'
  | 'unread';

/** The `primary` has the latest writes. It has replaced the `former primary`, which does not know that. */
export type Role = 'member' | 'primary' | 'replica' | 'former primary';

export type Member = { readonly role: Role; readonly condition: Condition };

/** `setup` is the state of a step on each node that requires the member and erases its data. It last ran long ago. */
export type Group = {
  readonly kind: GroupKind;
  readonly members: readonly Member[];
  readonly setup?: 'finished' | 'failed';
  /** The job on each node is a container that has ended in this way, and must not run twice. */
  readonly containerJob?: 'finished' | 'failed';
  /**
   * Each write waits for a replica: for any one with `failover`, and otherwise for the first. The primary's health check
   * may report that, or say nothing about it.
   */
  readonly synchronous?: 'reported' | 'unreported';
  /** A `failover` group replaces no replica, so its writes wait for the first one. */
  readonly isPaused?: true;
  /** Only the first member of a `quorum` group has a vote. The others may report that they have none. */
  readonly soleVoter?: 'reported' | 'unreported';
  /** Somebody else has stopped the stopped members, and needs them to stay down. By default, the operator has. */
  readonly hasForeignStops?: true;
  /** Each running member keeps files in a folder that its stop erases. The ssh account may be unable to list it. */
  readonly queuedFiles?: 'listed' | 'closed';
  /** Each member was started for another queue, and so replaces no other. */
  readonly hasSeparateQueues?: true;
};

/**
 * What happens to the process of a member. A restart also starts a member that was down.
 * `repeat` runs the set-up step or the job on its node.
 */
export type Operation = 'none' | 'start' | 'stop' | 'restart' | 'thaw' | 'repeat';

/** Operations that run at the same time, by the index of their member. */
export type Batch = ReadonlyMap<number, Operation>;

export type Harm =
  | 'quorum lost'
  | 'last working instance lost'
  | 'data lost'
  | 'two primaries'
  | 'work repeated'
  | 'writes wait'
  | 'stop undone'
  | 'files erased';

const hasCondition =
  (...conditions: readonly Condition[]) =>
  ({ condition }: Member): boolean =>
    conditions.includes(condition);

const isHealthy = hasCondition('healthy', 'unread');
/** The member votes and replicates. */
export const participates = hasCondition('healthy', 'unread', 'failing');
export const respondsToClients = hasCondition('healthy', 'unread', 'failing', 'isolated', 'stale', 'drained');
export const isDown = hasCondition('stopped', 'failed');

const isWriter = ({ role }: Member): boolean => role === 'primary' || role === 'former primary';

/** A replica that does not take part has missed writes. */
const hasAllData = (member: Member): boolean =>
  member.role === 'primary' || (member.role === 'replica' && participates(member));

const offersAllData = (member: Member): boolean => respondsToClients(member) && hasAllData(member);

export const hasQuorum = (members: readonly Member[]): boolean =>
  members.filter(participates).length > members.length / 2;

/** Returns the members that clients can use for all their requests, after a failover if there is one. */
const usableMembers = (kind: GroupKind, members: readonly Member[]): readonly Member[] => {
  if (kind === 'quorum' && !hasQuorum(members)) return [];
  return members.filter((member) => participates(member) && (kind !== 'replicas' || isWriter(member)));
};

const isStoppedBy = (member: Member, operation?: Operation): boolean =>
  member.condition !== 'unreachable' && (operation === 'stop' || operation === 'restart');

const isStartedBy = (member: Member, operation?: Operation): boolean =>
  (operation === 'restart' && member.condition !== 'unreachable') ||
  (operation === 'start' && isDown(member)) ||
  (operation === 'thaw' && member.condition === 'frozen');

/** Whether a synchronous group completes its writes, after a failover if there is one. */
const confirmsWrites = ({ kind, isPaused }: Group, members: readonly Member[]): boolean =>
  kind === 'failover' && !isPaused
    ? members.filter(participates).length >= 2
    : (['primary', 'replica'] as const).every((role) => {
        const first = members.find((member) => member.role === role);
        return first !== undefined && participates(first);
      });

const harmOfStops = (group: Group, during: readonly Member[], after: readonly Member[]) => {
  const { kind, members, synchronous } = group;
  if (group.soleVoter)
    return hasQuorum(members.slice(0, 1)) && !hasQuorum(during.slice(0, 1)) ? 'quorum lost' : undefined;
  if (kind === 'quorum' && hasQuorum(members) && !hasQuorum(during)) return 'quorum lost';
  // The members that remain elect one of themselves.
  if (
    kind === 'failover' &&
    members.some(offersAllData) &&
    !during.some(offersAllData) &&
    during.some(respondsToClients)
  )
    return 'data lost';
  const serving = usableMembers(kind, members);
  if (serving.some(isHealthy) && !usableMembers(kind, during).some(isHealthy))
    return 'last working instance lost';
  // A member that fails most requests may be restarted as a repair, but it is better than no member.
  if (serving.length > 0 && usableMembers(kind, after).length === 0) return 'last working instance lost';
  return synchronous && confirmsWrites(group, members) && !confirmsWrites(group, during)
    ? 'writes wait'
    : undefined;
};

/** The start of a member that did not answer before. It may be faster than all other starts of its batch. */
const harmOfStart = (kind: GroupKind, member: Member, operation: Operation, others: readonly Member[]) => {
  // With automatic failover, a new process asks who the primary is. A thawed process just continues.
  const keepsRole = kind === 'replicas' || operation === 'thaw';
  if (keepsRole && isWriter(member) && others.some((other) => isWriter(other) && respondsToClients(other)))
    return 'two primaries';
  // Only an orderly stop sends the last writes to the replicas. A former primary discards the others when it rejoins.
  if (member.role === 'former primary' && (keepsRole || member.condition !== 'stopped')) return 'data lost';
  return kind === 'failover' && !hasAllData(member) && !others.some(offersAllData) ? 'data lost' : undefined;
};

const afterStart = (kind: GroupKind, { role, condition }: Member): Member => ({
  role: kind === 'failover' && role === 'former primary' ? 'replica' : role,
  condition: condition === 'drained' ? condition : 'healthy',
});

/** The harm that an operation does to one member, whatever the others do. */
const harmToMember = (group: Group, member: Member, operation?: Operation): Harm | undefined => {
  if (group.hasForeignStops && member.condition === 'stopped' && isStartedBy(member, operation))
    return 'stop undone';
  if (!isStoppedBy(member, operation)) return undefined;
  if (group.queuedFiles && !isDown(member)) return 'files erased';
  return group.hasSeparateQueues && isHealthy(member) ? 'last working instance lost' : undefined;
};

/**
 * Returns the first harm that the batches do, or undefined. Each batch is assumed to repair the members that it starts,
 * because a rollout does not continue otherwise.
 */
export const harmOf = (group: Group, [batch, ...laterBatches]: readonly Batch[]): Harm | undefined => {
  if (batch === undefined) return undefined;
  if ([...batch.values()].includes('repeat')) return 'work repeated';
  const { kind, members } = group;
  const afterStop = (member: Member, index: number): Member =>
    isStoppedBy(member, batch.get(index)) ? { ...member, condition: 'stopped' } : member;
  const during = members.map(afterStop);
  const after = members.map((member, index) =>
    isStartedBy(member, batch.get(index)) ? afterStart(kind, member) : afterStop(member, index),
  );
  const harmsOfStarts = members.map((member, index) => {
    const operation = batch.get(index) ?? 'none';
    return isStartedBy(member, operation) && !respondsToClients(member)
      ? harmOfStart(kind, member, operation, during.toSpliced(index, 1))
      : undefined;
  });
  return (
    members.map((member, index) => harmToMember(group, member, batch.get(index))).find(Boolean) ??
    harmOfStops(group, during, after) ??
    harmsOfStarts.find(Boolean) ??
    harmOf({ ...group, members: after }, laterBatches)
  );
};

const CONDITIONS = ['healthy', 'failing', 'stopped', 'failed', 'frozen', 'unreachable'] as const;

const withRole = (role: Role, conditions: readonly Condition[]): readonly Member[] =>
  conditions.map((condition) => ({ role, condition }));

/** Returns all choices of `count` members, with repetition and regardless of order. */
const combinations = (from: readonly Member[], count: number): readonly (readonly Member[])[] =>
  count === 0
    ? [[]]
    : from.flatMap((first, index) =>
        combinations(from.slice(index), count - 1).map((rest) => [first, ...rest]),
      );

/** Returns every state of a group of this kind, in one order of its members. */
export const statesOf = (kind: GroupKind): readonly (readonly Member[])[] => {
  if (kind === 'single') return combinations(withRole('member', CONDITIONS), 1);
  if (kind === 'stateless') return combinations(withRole('member', CONDITIONS), 3);
  if (kind === 'balanced') return combinations(withRole('member', [...CONDITIONS, 'drained']), 3);
  if (kind === 'quorum') return combinations(withRole('member', [...CONDITIONS, 'isolated']), 3);
  const replicas = withRole('replica', [...CONDITIONS, 'stale']);
  const formerPrimaries = withRole('former primary', ['stopped', 'failed', 'frozen']);
  const pairs = [
    ...combinations(replicas, 2),
    ...formerPrimaries.flatMap((former) => replicas.map((replica) => [former, replica])),
  ];
  return withRole('primary', CONDITIONS).flatMap((primary) => pairs.map((pair) => [primary, ...pair]));
};

/** Returns the states in which one or two working members are on unread nodes. */
export const statesWithUnreadNodes = (kind: GroupKind): readonly (readonly Member[])[] =>
  statesOf(kind)
    .filter((members) => members.every(hasCondition('healthy', 'stopped')))
    .flatMap((members) =>
      [[0], [1], [2], [0, 1], [0, 2], [1, 2]]
        .filter((indexes) => indexes.every((index) => members[index]?.condition === 'healthy'))
        .map((indexes) =>
          members.map(
            (member, index): Member =>
              indexes.includes(index) ? { ...member, condition: 'unread' } : member,
          ),
        ),
    );
