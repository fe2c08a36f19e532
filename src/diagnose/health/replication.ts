/** Compares each replica with its leader, by their positions in the replication log. Pure. */

import { fieldsOf, valuesOf } from '../../model/checks/kinds.ts';
import type { Cluster, ClusterFacts, ReplicaState } from '../../model/cluster.ts';
import type { Service } from '../../model/topology.ts';
import { reasonCell } from '../reasons/text.ts';
import type { JudgedInstance } from './judge-instance.ts';

/** A replica that is this late is no longer proved to be current. */
const CURRENT_MS = 3000;
/** A replica that is this late is a fault. After a failover, Patroni's replicas may need 15 s to follow the new leader. */
const BEHIND_MS = 20_000;

/** What a member's newest answer says. `replicas`: how many it feeds; undefined if its check does not ask that. */
type Progress = { readonly position: number; readonly atMs: number; readonly replicas: number | undefined };

const progressOf = ({ checks }: JudgedInstance, facts: ClusterFacts): Progress | undefined =>
  checks.flatMap(({ id }): Progress | readonly [] => {
    const { target, last } = facts.checks.get(id) ?? {};
    if (target === undefined || last?.ok !== true) return [];
    const values = valuesOf(last.answer) ?? {};
    const numbers = (role: string): readonly number[] =>
      fieldsOf(target.spec).flatMap((field) =>
        field.role === role ? Number(values[field.name] ?? Number.NaN) : [],
      );
    const positions = numbers('position').filter(Number.isFinite);
    const replicas = numbers('replicas').map((count) => count || 0)[0];
    return positions.length === 0 ? [] : { position: Math.max(...positions), atMs: last.atMs, replicas };
  })[0];

const unproved = (before: ReplicaState | undefined): ReplicaState['standing'] =>
  before === undefined || before.standing === 'new' ? 'new' : 'unproved';

/** `isFed`: the leader feeds as many replicas as follow it, or does not say. */
const judgeReplica = (
  own: Progress,
  leader: Progress,
  isFed: boolean,
  before: ReplicaState | undefined,
): ReplicaState => {
  const inTime = isFed ? 'current' : unproved(before);
  if (own.position >= leader.position) return { standing: inTime };
  const { standing = 'new', owes } = before ?? {};
  const next = { position: leader.position, atMs: leader.atMs, from: own.position };
  if (owes === undefined) return { standing: standing === 'current' ? inTime : standing, owes: next };
  const lateMs = own.atMs - owes.atMs;
  if (own.position >= owes.position) {
    // A replica that is always late reaches each position in the end, and stays what it was.
    const isLate =
      standing === 'behind' ? lateMs >= BEHIND_MS : standing !== 'current' && lateMs >= 2 * CURRENT_MS;
    return { standing: isLate ? standing : inTime, owes: next };
  }
  // Without a past, as in `status`, two signs stand in for the time: it does not move, and the leader misses a replica.
  const isStalled = standing === 'new' && !isFed && lateMs > 0 && own.position === owes.from;
  if (standing === 'behind' || lateMs >= BEHIND_MS || isStalled) return { standing: 'behind', owes };
  return { standing: standing === 'current' && lateMs < CURRENT_MS ? inTime : unproved(before), owes };
};

const tellsPositions = ({ checks }: Service): boolean =>
  checks.some((check) => fieldsOf(check).some(({ role }) => role === 'position'));

/** The members of one service, each with its `replica` state. One that is behind is degraded, and has no vote. */
export const withReplication = (
  service: Service,
  members: readonly JudgedInstance[],
  facts: ClusterFacts,
  previous: Cluster | undefined,
): readonly JudgedInstance[] => {
  if (!tellsPositions(service)) return members;
  const [leader, rival] = members.filter(({ raft }) => raft === 'leader');
  const ahead = leader && rival === undefined ? progressOf(leader, facts) : undefined;
  const isFed = (ahead?.replicas ?? Infinity) >= members.filter(({ raft }) => raft === 'follower').length;
  return members.map((member): JudgedInstance => {
    const before = previous?.instances.get(member.id)?.replica;
    if (member === leader) return { ...member, replica: { standing: 'unproved' } };
    const own = member.raft === 'follower' ? progressOf(member, facts) : undefined;
    const replica = own && ahead ? judgeReplica(own, ahead, isFed, before) : { standing: unproved(before) };
    if (replica.standing !== 'behind' || leader === undefined) return { ...member, replica };
    const { raft: _, ...voteless } = member;
    if (member.verdict !== 'ok') return { ...voteless, replica };
    const reason = { kind: 'replica-behind', leader: leader.node } as const;
    return { ...voteless, replica, verdict: 'degraded', word: reasonCell(reason), reason };
  });
};
