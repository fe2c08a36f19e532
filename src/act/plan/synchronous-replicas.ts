/**
 * Decides whether the writes to a database may wait, or fail, while one of its members is away. A role does not show how
 * the primary commits, so each replica counts as synchronous until the primary's own answer shows otherwise. Pure.
 */

import { declinesTakeover } from '../../diagnose/health/group-reports.ts';
import { canTakeOver, doesNoWork } from '../../diagnose/health/serving.ts';
import { interpretResponse } from '../../facts/health-response.ts';
import { fieldsOf, responseValues } from '../../model/checks/kinds.ts';
import type { Cluster, InstanceState } from '../../model/cluster.ts';
import type { NodeName } from '../../model/inventory.ts';
import { membersOf } from '../../model/lookup.ts';
import type { PlannedChange } from '../../model/planned-change.ts';
import { replicatesAsynchronously } from '../../model/topology/replication.ts';
import type { Service } from '../../model/topology.ts';
import { isUp } from '../../model/unit-state.ts';
import { changedInstances } from './changed-instances.ts';

const SWITCHED_OFF = /^(?:off|false)$/iu;

const isPrimary = ({ memberRole }: InstanceState): boolean => memberRole === 'leader';

/** Whether the primary's newest answers show that its writes depend on replicas; undefined if they do not say. */
const commitsSynchronously = ({ facts }: Cluster, primary: InstanceState): boolean | undefined => {
  const readings = primary.checks.flatMap(({ id }) => {
    const { target, last } = facts.checks.get(id) ?? {};
    const values = last?.ok ? responseValues(last.response) : undefined;
    if (target === undefined || last === undefined || values === undefined) return [];
    // A missing field proves something only in the answer of a primary.
    if ((interpretResponse(target.spec, last).memberRole ?? 'leader') !== 'leader') return [];
    return fieldsOf(target.spec)
      .filter(({ synchronous }) => synchronous)
      .map(({ name }) => Object.hasOwn(values, name) && !SWITCHED_OFF.test(String(values[name])));
  });
  return readings.length === 0 ? undefined : readings.includes(true);
};

/** A replica that rejects its clients, or does not answer its check, may still confirm the primary's writes. */
const mayConfirmWrites = (member: InstanceState, isSynchronous: boolean): boolean => {
  if (member.unit !== undefined && !isUp(member.unit)) return false;
  if (member.memberRole !== undefined) return member.memberRole === 'follower';
  return isSynchronous || !doesNoWork(member);
};

/** Whether the member is a working replica that its group may choose to confirm writes. */
const isSpareReplica = ({ facts }: Cluster, member: InstanceState): boolean =>
  member.memberRole === 'follower' &&
  canTakeOver(member) &&
  !declinesTakeover(member, facts) &&
  (member.replica === undefined || member.replica.status === 'current');

/**
 * Says why writes may stop while the service's member on `node` is away; undefined if they go on. `remaining` has the
 * members that keep running meanwhile. The sentence is stable between polls.
 */
export const waitingWritesText = (
  cluster: Cluster,
  service: Service,
  node: NodeName,
  remaining: readonly InstanceState[],
): string | undefined => {
  const members = membersOf(cluster, service.name);
  const member = members.find((one) => one.node === node);
  const readings = members.filter(isPrimary).map((primary) => commitsSynchronously(cluster, primary));
  // Without a primary, there are no writes that could wait.
  if (!replicatesAsynchronously(service) || member === undefined || readings.every((one) => one === false))
    return undefined;
  const isSynchronous = readings.includes(true);
  // Only a group with elections replaces a synchronous replica. Any other primary may wait for this very one.
  const isElected = service.quorum !== undefined;
  const spareCount = isElected
    ? remaining.filter((one) => one !== member && isSpareReplica(cluster, one)).length
    : 0;
  if (isPrimary(member))
    return isElected && spareCount === 1
      ? `writes to ${service.name} may stop until ${node} is back, because the next primary has no replica that could confirm them`
      : undefined;
  // A group that decides by a majority may wait for so many members with each write, including the primary.
  const { needed = 0 } =
    (service.quorum?.votes === undefined && cluster.services.get(service.name)?.quorum) || {};
  if (spareCount >= Math.max(1, needed - 1) || !mayConfirmWrites(member, isSynchronous)) return undefined;
  const evidence = isSynchronous
    ? 'the primary needs a replica to confirm them'
    : 'it is not known whether the primary waits for this replica';
  return `writes to ${service.name} may stop until ${node} is back, because ${evidence}`;
};

/** Returns the nodes whose answers decide whether writes wait during these changes. */
export const primaryNodesFor = (cluster: Cluster, changes: readonly PlannedChange[]): ReadonlySet<NodeName> =>
  new Set(
    changedInstances(cluster, changes)
      .flatMap(({ service }) => membersOf(cluster, service).filter(isPrimary))
      .filter((primary) => commitsSynchronously(cluster, primary) !== undefined)
      .map(({ node }) => node),
  );
