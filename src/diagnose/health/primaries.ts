/**
 * Finds several primaries in one replication group that has no quorum, as after a manual failover. Independent
 * databases and shards have several primaries too, so there must be evidence that the members belong together: one was
 * seen as a replica of the other, its log says that it was, or they report the same replication id.
 *
 * `group` lists the nodes that are known to
 * hold the same data, and rivals are several primaries among such nodes. A member's `memberRole` is `leader` for a
 * primary, and `follower` for a replica. Pure.
 */

import type { ClusterFacts, Primaries } from '../../model/cluster.ts';
import type { NodeName } from '../../model/inventory.ts';
import { reuseIfEqual } from '../../model/structural-sharing.ts';
import { replicatesAsynchronously } from '../../model/topology/replication.ts';
import type { Service } from '../../model/topology.ts';
import { isDownForGood, isUp } from '../../model/unit-state.ts';
import type { EvaluatedInstance } from './evaluate-instance.ts';
import type { EvaluationInput } from './evaluation-input.ts';
import { reportedValues } from './group-reports.ts';
import { FAILOVER_MS, missingPrimaryOf } from './missing-primary.ts';
import { hasBootGrace } from './power.ts';
import { rivalsByPromotion } from './promotions.ts';

/** Without automatic failover, two primaries can only seem to overlap because they are polled in turn, ms. */
const POLL_OVERLAP_MS = 5000;

const nodesOf = (members: readonly EvaluatedInstance[]): readonly NodeName[] =>
  members.map(({ node }) => node);

/** The ids of the replication histories that the member continues. An id of zeros stands for none. */
const replicationIdsOf = (member: EvaluatedInstance, facts: ClusterFacts): readonly string[] =>
  reportedValues(member, facts, 'replication-id').filter((id) => /[^0]/u.test(id));

/** The primaries that belong to the same group; empty if each has a group of its own. */
const rivalsAmong = (
  members: readonly EvaluatedInstance[],
  group: readonly NodeName[],
  input: EvaluationInput,
): readonly EvaluatedInstance[] => {
  const primaries = members.filter(({ memberRole }) => memberRole === 'leader');
  if (primaries.length < 2) return [];
  const byId = Map.groupBy(
    primaries.flatMap((member) =>
      [...new Set(replicationIdsOf(member, input.facts))].map((id) => ({ id, member })),
    ),
    ({ id }) => id,
  );
  const candidates = [
    primaries.filter(({ node }) => group.includes(node)),
    ...[...byId.values()].map((entries) => entries.map(({ member }) => member)),
    rivalsByPromotion(members, input),
  ];
  return candidates.find(({ length }) => length > 1) ?? [];
};

/** The only primary and its connected replicas; empty if the replicas may follow another member. */
const replicatingMembers = (members: readonly EvaluatedInstance[]): readonly EvaluatedInstance[] => {
  const areRolesKnown = members.every(
    ({ memberRole, unit }) => memberRole !== undefined || (unit && isDownForGood(unit)),
  );
  const hasOnePrimary = members.filter(({ memberRole }) => memberRole === 'leader').length === 1;
  return areRolesKnown && hasOnePrimary
    ? members.filter(({ memberRole }) => memberRole === 'leader' || memberRole === 'follower')
    : [];
};

/** Adds members that belong together to the group, or replaces the group if none of them is in it. */
const withMembers = (group: readonly NodeName[], newMembers: readonly NodeName[]): readonly NodeName[] => {
  if (newMembers.length < 2) return group;
  return newMembers.some((node) => group.includes(node))
    ? [...new Set([...group, ...newMembers])]
    : newMembers;
};

/** The last run in which each member was a primary. An entry is kept until its member restarts as a replica. */
const primaryRunsOf = (
  members: readonly EvaluatedInstance[],
  previousPrimaries: Primaries | undefined,
): Primaries['primaryRuns'] =>
  members.flatMap(({ node, memberRole, unit }) => {
    if (memberRole === 'leader') return { node, invocation: unit?.invocation };
    const run = previousPrimaries?.primaryRuns.find((one) => one.node === node);
    const hasStartedAsReplica =
      memberRole === 'follower' && isUp(unit) && unit?.invocation !== run?.invocation;
    return run === undefined || hasStartedAsReplica ? [] : run;
  });

/** Evaluates the primaries of a service; undefined unless it replicates asynchronously and has no quorum. */
export const evaluatePrimaries = (
  input: EvaluationInput,
  service: Service,
  members: readonly EvaluatedInstance[],
): Primaries | undefined => {
  if (service.quorum !== undefined || !replicatesAsynchronously(service)) return undefined;
  const { topology, options, nowMs, previous } = input;
  const previousPrimaries = previous?.services.get(service.name)?.primaries;
  const group =
    (previousPrimaries ?? options.history?.find(({ name }) => name === service.name))?.group ?? [];
  const primaries = members.filter(({ memberRole }) => memberRole === 'leader');
  // An unchanged list stays the same object, so `===` below tests whether the primaries are the same.
  const nodes = reuseIfEqual(previousPrimaries?.nodes, nodesOf(primaries));
  // The clock may have been set back.
  const sinceMs = previousPrimaries?.nodes === nodes ? Math.min(previousPrimaries.sinceMs, nowMs) : nowMs;
  // A command that polls only once cannot wait, and reports what it sees.
  const hasLasted = (ms: number): boolean => !hasBootGrace(options) || nowMs - sinceMs >= ms;

  const rivals = rivalsAmong(members, group, input);
  const graceMs = rivals.every(({ fixedRole }) => fixedRole) ? POLL_OVERLAP_MS : FAILOVER_MS;
  const isSplit = rivals.length > 0 && (previousPrimaries?.isSplit === true || hasLasted(graceMs));
  // While one of two groups changes its primary, its replicas seem to follow the primary of the other group.
  const isSettled = topology.unreadNodes === undefined && (members.length === 2 || hasLasted(FAILOVER_MS));
  const replicating = isSettled ? replicatingMembers(members) : [];
  const missing = missingPrimaryOf(input, members, group, previousPrimaries?.missing);
  return {
    nodes,
    sinceMs,
    group: withMembers(group, nodesOf(isSplit ? rivals : replicating)),
    rivals: nodesOf(rivals),
    primaryRuns: reuseIfEqual(previousPrimaries?.primaryRuns, primaryRunsOf(members, previousPrimaries)),
    isSplit,
    ...(missing && { missing }),
  };
};
