/**
 * Finds a split in a replicated group: members that are each healthy, but contradict each other. Either several
 * claim to be the leader, or they report different sizes or ids of the group. Pure.
 */

import type { ServiceState } from '../../model/cluster.ts';
import type { NodeName } from '../../model/inventory.ts';
import { note, type Reason } from '../../model/reason.ts';
import {
  distinctSizes,
  leadersLabel,
  MAX_LISTED_SIZES,
  type Sizes,
  separateClustersText,
} from '../reasons/group-text.ts';
import { type Assessed, withCondition } from './with-condition.ts';

/** How members of a group contradict each other: several claim to lead, or they report different sizes or ids. */
type SplitKind = 'two-leaders' | 'sizes' | 'clusters';

/**
 * `nodes`: the members whose answers are in doubt. `sizes`: the group size that each member reports; empty for two
 * leaders.
 */
export type Split = { readonly kind: SplitKind; readonly nodes: readonly NodeName[]; readonly sizes: Sizes };

type Group = Pick<ServiceState, 'quorum' | 'primaries' | 'clusters'>;

/** The nodes that claim to lead one group at the same time; empty unless there are several. */
export const concurrentLeadersOf = ({ quorum, primaries }: Group): readonly NodeName[] =>
  primaries?.isSplit
    ? primaries.rivals
    : (quorum?.faults.flatMap((fault) => (fault.kind === 'two-leaders' ? fault.nodes : [])) ?? []);

/**
 * The nodes outside the largest cluster of a group, or all nodes if no cluster is the largest. Empty for a service
 * without a quorum, whose members may be independent on purpose.
 */
export const separatedNodesOf = ({ quorum, clusters }: Group): readonly NodeName[] => {
  if (quorum === undefined || clusters === undefined) return [];
  return (clusters[0]?.length === clusters[1]?.length ? clusters : clusters.slice(1)).flat();
};

/** The reason of a group with several clusters or leaders, and of the members in doubt; undefined for any other. */
export const splitBrainReason = (group: Group): Reason | undefined => {
  if (group.clusters && separatedNodesOf(group).length > 0)
    return note(separateClustersText(group.clusters), { short: 'separate clusters', label: 'separate' });
  const nodes = concurrentLeadersOf(group);
  if (nodes.length === 0) return undefined;
  return { kind: 'two-leaders', nodes, ...(group.primaries && { arePrimaries: true }) };
};

/** The nodes that report another size than the largest group of nodes; all nodes when no group is the largest. */
const minorityNodes = (sizes: Sizes): readonly NodeName[] => {
  const groups = [...Map.groupBy(sizes, ([, size]) => size).values()].toSorted((a, b) => b.length - a.length);
  const [largest = [], secondLargest = []] = groups;
  const minority = largest.length > secondLargest.length ? groups.slice(1) : groups;
  return minority.flat().map(([node]) => node);
};

/** Finds the service's split; undefined if its members agree. */
export const splitIn = (service: Group & Pick<ServiceState, 'verdict'>): Split | undefined => {
  const { verdict, quorum } = service;
  const separatedNodes = separatedNodesOf(service);
  if (separatedNodes.length > 0) return { kind: 'clusters', nodes: separatedNodes, sizes: new Map() };
  // Two leaders are a split, whatever the other members answer.
  const concurrentLeaders = concurrentLeadersOf(service);
  if (concurrentLeaders.length > 0)
    return { kind: 'two-leaders', nodes: concurrentLeaders, sizes: new Map() };
  // While members start, each counts only those that it has met so far.
  if (quorum?.status !== 'held' || (verdict !== 'down' && verdict !== 'degraded')) return undefined;
  const dispute = quorum.faults.find((fault) => fault.kind === 'size-disagreement');
  if (dispute === undefined) return undefined;
  const { sizes } = dispute;
  const minority = minorityNodes(sizes);
  return { kind: 'sizes', nodes: quorum.members.filter((node) => minority.includes(node)), sizes };
};

/** Describes a split that remains after an action: "two leaders still: node01, node03". Empty if there is none. */
export const remainingSplitText = (service: ServiceState | undefined): string => {
  const split = service && splitIn(service);
  if (split === undefined) return '';
  if (split.kind === 'clusters') return 'the clusters are still separate';
  return split.kind === 'two-leaders'
    ? `${leadersLabel(split.nodes, service?.primaries?.isSplit)} still: ${split.nodes.join(', ')}`
    : `sizes still differ: ${distinctSizes(split.sizes.values()).slice(0, MAX_LISTED_SIZES).join(', ')}`;
};

/** Gives the members whose answers contradict their group the condition `group`. */
export const withSplit = <T extends Assessed & { readonly node: NodeName }>(
  members: readonly T[],
  service: ServiceState,
): readonly T[] => {
  const { nodes, sizes } = splitIn(service) ?? {};
  if (nodes === undefined || sizes === undefined) return members;
  return members.map((member) => {
    if (!nodes.includes(member.node)) return member;
    const reason: Reason = splitBrainReason(service) ?? { kind: 'odd-size', nodes: [member.node], sizes };
    return withCondition(member, 'group', { verdict: 'degraded', reason });
  });
};
