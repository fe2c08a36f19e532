/**
 * Finds a replicated service without a quorum that has no primary. Seeing only replicas proves nothing, because their
 * primary may be on a node that is not watched. So each replica's chain of upstream servers is followed to its end. The
 * state of a link is not enough either: two Valkeys that follow each other both report a working link. Pure.
 */

import type { ClusterHealth, MissingPrimary, Primaries, ServiceState } from '../../model/cluster.ts';
import type { NodeName } from '../../model/inventory.ts';
import { isSshUp, membersOf } from '../../model/lookup.ts';
import { note } from '../../model/reason.ts';
import { shortList } from '../../model/text/phrases.ts';
import type { ServiceName } from '../../model/topology.ts';
import { isNotServing } from './check-verdict.ts';
import type { EvaluatedInstance } from './evaluate-instance.ts';
import type { EvaluationInput } from './evaluation-input.ts';
import { upstreamOf } from './group-reports.ts';
import { hasBootGrace } from './power.ts';
import { withCondition } from './with-condition.ts';

/** An automatic failover may take this long to promote a replica, or to demote the former primary, ms. */
export const FAILOVER_MS = 30_000;
/** In a planned switch-over, the old and the new primary may both be replicas for this long, ms. */
const SWITCH_OVER_MS = 10_000;

/** `loop`: the chain returns to one of its replicas. `lost`: its primary is gone. `open`: it may reach a primary. */
type ChainEnd = 'loop' | 'lost' | 'open';

/** Returns how the chain of each serving member ends. `group` holds the nodes that share their data. */
const chainEnds = (
  input: EvaluationInput,
  members: readonly EvaluatedInstance[],
  group: readonly NodeName[],
): readonly ChainEnd[] => {
  const upstreams = new Map(members.map((member) => [member, upstreamOf(member, members, input)]));
  const endOf = (replica: EvaluatedInstance, visited: Set<EvaluatedInstance>): ChainEnd => {
    if (visited.has(replica)) return 'loop';
    const upstream = upstreams.get(replica);
    const isCutOff = replica.memberRole === 'candidate';
    if (upstream === undefined) {
      const wasPrimaryWatched =
        group.includes(replica.node) && group.every((node) => members.some((one) => one.node === node));
      return isCutOff && wasPrimaryWatched && input.topology.unreadNodes === undefined ? 'lost' : 'open';
    }
    if (upstream.member === undefined) return 'open';
    // A primary that still feeds its replica is hidden only from this host, unless its own node says that it hangs.
    const isHalted = upstream.member.conditions.process?.verdict === 'down';
    if (isNotServing(upstream.member)) return isCutOff || isHalted ? 'lost' : 'open';
    return endOf(upstream.member, visited.add(replica));
  };
  return members.filter((member) => !isNotServing(member)).map((member) => endOf(member, new Set()));
};

/** Returns undefined if the members have a primary, or may have one. */
export const missingPrimaryOf = (
  input: EvaluationInput,
  members: readonly EvaluatedInstance[],
  group: readonly NodeName[],
  previous: MissingPrimary | undefined,
): MissingPrimary | undefined => {
  if (members.some(({ memberRole }) => memberRole === 'leader')) return undefined;
  const ends = chainEnds(input, members, group);
  if (ends.length === 0 || ends.includes('open')) return undefined;
  const { nowMs, options } = input;
  const isLoop = ends.includes('loop');
  // The clock may have been set back.
  const sinceMs = Math.min(previous?.sinceMs ?? nowMs, nowMs);
  // The time counts up to the oldest poll, because that member may have been promoted since.
  const seenMs = Math.min(...members.map(({ roleSeenMs }) => roleSeenMs ?? nowMs));
  const hasLasted = seenMs - sinceMs >= (isLoop ? SWITCH_OVER_MS : FAILOVER_MS);
  // A command that polls only once cannot wait, and reports what it sees.
  return { sinceMs, isLoop, isOutage: previous?.isOutage === true || hasLasted || !hasBootGrace(options) };
};

/** Marks the replicas of a service that has no primary, and degrades those that pass their checks all the same. */
export const withMissingPrimary = (
  input: EvaluationInput,
  members: readonly EvaluatedInstance[],
  primaries: Primaries | undefined,
): readonly EvaluatedInstance[] => {
  if (primaries?.missing?.isOutage !== true) return members;
  const { isLoop } = primaries.missing;
  return members.map((member): EvaluatedInstance => {
    if (member.memberRole === undefined) return member;
    const upstream = isLoop ? upstreamOf(member, members, input) : undefined;
    const label = 'no primary';
    const reason =
      upstream && note(`follows ${upstream.name}, which is a replica too`, { label, short: label });
    return withCondition(
      { ...member, lacksPrimary: true },
      'primary',
      reason && { verdict: 'degraded', reason },
    );
  });
};

const MAX_LISTED_LINKS = 3;

/** "node01 follows node02 and node02 follows node01". */
export const replicaLoopText = (cluster: ClusterHealth, service: ServiceName): string => {
  const members = membersOf(cluster, service);
  const links = members.flatMap((member) => {
    const upstream = upstreamOf(member, members, cluster);
    return upstream ? `${member.node} follows ${upstream.member === member ? 'itself' : upstream.name}` : [];
  });
  return shortList(links, MAX_LISTED_LINKS);
};

/** The first roles and the nodes' own addresses are awaited for at most this long, ms. */
const FIRST_DATA_MS = 30_000;

/** Whether no primary is seen, and the first data that would show a missing one have not arrived yet. */
export const isPrimaryUndecided = (cluster: ClusterHealth, { name, primaries }: ServiceState): boolean => {
  const { facts, atMs } = cluster;
  if (primaries?.nodes.length !== 0 || atMs - facts.startedAtMs >= FIRST_DATA_MS) return false;
  const members = membersOf(cluster, name);
  const lacksAddresses = members.some(({ node }) => isSshUp(cluster, node) && !facts.processStats.has(node));
  return members.some(
    (member) =>
      member.checks.some(({ id }) => facts.checks.get(id)?.last === undefined) ||
      (lacksAddresses && upstreamOf(member, members, cluster) !== undefined),
  );
};
