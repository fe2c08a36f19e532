/** Finds the one member of a replicated database that takes its writes, while that member does not work well. Pure. */

import type { ServiceState } from '../../model/cluster.ts';
import type { NodeName } from '../../model/inventory.ts';
import { note } from '../../model/reason.ts';
import { isNotServing } from './check-verdict.ts';
import type { EvaluatedInstance } from './evaluate-instance.ts';
import { type Observed, upstreamOf } from './group-reports.ts';
import type { ServiceVerdict } from './rollup.ts';

/** A primary that does not answer reports no role, but it was seen before, or its replicas name it. */
const primaryAmong = (
  members: readonly EvaluatedInstance[],
  lastLeader: NodeName | undefined,
  observed: Observed,
): EvaluatedInstance | undefined => {
  const leaders = members.filter(({ memberRole }) => memberRole === 'leader');
  if (leaders.length > 0) return leaders.length === 1 ? leaders[0] : undefined;
  const upstreams = members.flatMap((member) => upstreamOf(member, members, observed)?.member ?? []);
  const withoutRole = members.filter(({ memberRole }) => memberRole === undefined);
  return (
    withoutRole.find((member) => upstreams.includes(member)) ??
    withoutRole.find(({ node }) => node === lastLeader)
  );
};

/** Undefined unless the members are one primary and its replicas, and the primary fails. */
export const failingPrimaryOf = (
  members: readonly EvaluatedInstance[],
  lastLeader: NodeName | undefined,
  observed: Observed,
): ServiceState['failingPrimary'] => {
  const primary = primaryAmong(members, lastLeader, observed);
  if (primary === undefined || !members.some((member) => member !== primary && member.memberRole))
    return undefined;
  const isLost = isNotServing(primary);
  return isLost || primary.verdict === 'degraded' ? { node: primary.node, isLost } : undefined;
};

/** Replaces the count of healthy members, because the replicas do not do the work of their primary. */
export const withFailingPrimary = (
  combined: ServiceVerdict,
  primary: ServiceState['failingPrimary'],
): ServiceVerdict => {
  if (primary === undefined || combined.verdict !== 'degraded' || combined.partlyBlockedBy) return combined;
  const short = primary.isLost ? 'writes fail' : 'writes may fail';
  const state = primary.isLost ? 'does not serve' : 'is degraded';
  return { ...combined, reason: note(`${short}: the primary on ${primary.node} ${state}`, { short }) };
};
