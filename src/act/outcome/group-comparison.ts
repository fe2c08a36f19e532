/**
 * Compares a replicated group before and after a one-shot step has run on one of its nodes. A join may exit with 0
 * although it has joined nothing, or has turned the only primary into a replica. Pure.
 */

import { clusterIdOf, upstreamOf } from '../../diagnose/health/group-reports.ts';
import { splitIn } from '../../diagnose/health/split.ts';
import { concurrentLeadersText, separateClustersText } from '../../diagnose/reasons/group-text.ts';
import { reasonText } from '../../diagnose/reasons/text.ts';
import type { Cluster, InstanceState, ServiceState } from '../../model/cluster.ts';
import { groupsOf } from '../../model/collections.ts';
import { ownCondition } from '../../model/health-conditions.ts';
import type { NodeName } from '../../model/inventory.ts';
import { instanceAt, membersOf, unitOn } from '../../model/lookup.ts';
import { sentenceList, shortList } from '../../model/text/phrases.ts';
import { sanitiseLine } from '../../model/text/sanitise.ts';
import { runsOn } from '../../model/topology/graph.ts';
import { hasFieldWithRole, reportsRoles } from '../../model/topology/replication.ts';
import type { Service } from '../../model/topology.ts';
import { isMissing, isStartDone, isUp } from '../../model/unit-state.ts';

/** A service that a step on `node` may change. With `mustJoin`, the node must be a member afterwards. */
export type StepGroup = { readonly service: Service; readonly node: NodeName; readonly mustJoin: boolean };

export type GroupComparison = {
  /**
   * - `sound`: the group has no fault.
   * - `bad`: the group is worse than before, or the node has not joined it.
   * - `unfinished`: the group has a fault that this step need not, or cannot, repair alone.
   * - `not-compared`: the node's member reports nothing about a group.
   */
  readonly verdict: 'sound' | 'bad' | 'unfinished' | 'not-compared';
  /** The fault, the reason why nothing was compared, or else the statement that nothing has changed. */
  readonly text: string;
  /** The differences in roles, member counts and cluster ids; empty if there are none. */
  readonly changes: string;
};

const MAX_LISTED = 3;
const MAX_ID_LENGTH = 9;

const ASPECTS = ['role', 'member count', 'cluster id'] as const;
type Report = Readonly<Record<(typeof ASPECTS)[number], string | undefined>>;

const roleOf = (cluster: Cluster, member: InstanceState): string | undefined => {
  const { memberRole, service } = member;
  if (memberRole === undefined || cluster.services.get(service)?.primaries === undefined) return memberRole;
  if (memberRole === 'leader') return 'primary';
  const upstream = upstreamOf(member, membersOf(cluster, service), cluster);
  return `${memberRole === 'candidate' ? 'disconnected ' : ''}replica${upstream ? ` of ${upstream.name}` : ''}`;
};

const reportOf = (cluster: Cluster, service: Service, node: NodeName): Report => {
  const member = instanceAt(cluster, { service: service.name, node });
  return {
    role: member && roleOf(cluster, member),
    'member count': member?.clusterSize?.toString(),
    'cluster id': member && clusterIdOf(member, cluster.facts),
  };
};

/** Returns a text such as "role of db on node02 changed from primary to replica of node01". */
const changesText = (before: Cluster, after: Cluster, service: Service): string => {
  const changes = membersOf(after, service.name).flatMap(({ node }) => {
    const reports = [before, after].map((cluster) => reportOf(cluster, service, node));
    return ASPECTS.flatMap((aspect) => {
      const values = reports.map((report) => report[aspect]);
      if (values[0] === values[1]) return [];
      const [from, to] = values.map((one) =>
        one && aspect === 'cluster id' ? sanitiseLine(one, MAX_ID_LENGTH) : one,
      );
      return { node, aspect, text: from ? `changed from ${from} to ${to ?? 'unknown'}` : `is now ${to}` };
    });
  });
  return groupsOf(changes, ({ aspect, text }) => `${aspect} ${text}`)
    .map(
      (same) =>
        `${same[0].aspect} of ${service.name} on ${shortList(
          same.map(({ node }) => node),
          MAX_LISTED,
        )} ${same[0].text}`,
    )
    .join(', ');
};

/** `key` identifies a fault across evaluations. `text` follows the name of the service. */
type Fault = { readonly key: string; readonly text: string };

const leaderFault = ({ primaries, quorum }: ServiceState): Fault | undefined => {
  if (primaries?.missing)
    return { key: primaries.missing.isLoop ? 'loop' : 'leader', text: 'has no primary' };
  const isLeaderless =
    quorum?.status === 'forming' ||
    quorum?.unledSinceMs !== undefined ||
    quorum?.faults.some(({ kind }) => kind === 'no-leader');
  return isLeaderless ? { key: 'leader', text: 'has no leader' } : undefined;
};

const splitFault = (state: ServiceState): Fault | undefined => {
  const { clusters, primaries } = state;
  if (clusters) return { key: 'split', text: `runs as ${separateClustersText(clusters)}` };
  if (primaries?.rivals.length)
    return { key: 'split', text: `has ${concurrentLeadersText(primaries.rivals, true)}` };
  const split = splitIn(state);
  if (split === undefined) return undefined;
  const text =
    split.kind === 'sizes' ? 'reports different member counts' : `has ${concurrentLeadersText(split.nodes)}`;
  return { key: 'split', text };
};

/** Whether the member leads nobody, while another member leads too. Shards, which have no replication id, may do so. */
const leadsAlone = (cluster: Cluster, service: Service, member: InstanceState): boolean => {
  const members = membersOf(cluster, service.name);
  if (member.clusterSize !== undefined)
    return member.clusterSize === 1 && members.some((one) => one !== member && one.memberRole === 'leader');
  const mayFollowIt = (one: InstanceState): boolean =>
    one.memberRole === 'follower' && (upstreamOf(one, members, cluster)?.member ?? member) === member;
  return (
    member.memberRole === 'leader' &&
    (member.fixedRole !== undefined || hasFieldWithRole(service, 'replication-id')) &&
    members.some((one) => one !== member && one.memberRole === 'leader') &&
    !members.some(mayFollowIt)
  );
};

const isCutOff = ({ memberRole }: InstanceState): boolean =>
  memberRole === 'candidate' || memberRole === 'removed';

/** Whether the member takes part in a group. Without a role, only its health can tell. */
const takesPart = (member: InstanceState): boolean =>
  member.memberRole === undefined ? ownCondition(member).verdict === 'ok' : !isCutOff(member);

const memberFault = (cluster: Cluster, { service, node }: StepGroup): Fault | undefined => {
  const member = instanceAt(cluster, { service: service.name, node });
  if (member === undefined || (takesPart(member) && !leadsAlone(cluster, service, member))) return undefined;
  const why = takesPart(member) ? 'it runs by itself' : reasonText(member.reason) || member.verdict;
  return { key: 'member', text: `on ${node} is not joined: ${why}` };
};

const faultsOf = (cluster: Cluster, group: StepGroup): readonly Fault[] => {
  const state = cluster.services.get(group.service.name);
  if (state === undefined) return [];
  return [leaderFault(state), splitFault(state), memberFault(cluster, group)].flatMap((fault) => fault ?? []);
};

/** The faults that only a comparison shows: a peer was cut off, the group has shrunk, or its primary was demoted. */
const lossesOf = (before: Cluster, after: Cluster, { service }: StepGroup): readonly Fault[] => {
  const [oldMembers, members] = [membersOf(before, service.name), membersOf(after, service.name)];
  const cutOffNodes = members
    .filter((one) => isCutOff(one) && oldMembers.some((old) => old.id === one.id && takesPart(old)))
    .map(({ node }) => node);
  const [oldSize = 0, size = 0] = [oldMembers, members].map((all) =>
    Math.max(0, ...all.map(({ clusterSize = 0 }) => clusterSize)),
  );
  // The diagnosis cannot see a loop if the replicas name no primary, or name it by an alias.
  const isDemoted =
    after.services.get(service.name)?.primaries !== undefined &&
    ['leader', 'follower'].every((role) => oldMembers.some(({ memberRole }) => memberRole === role)) &&
    members.every(({ memberRole }) => memberRole === 'follower');
  return [
    cutOffNodes.length > 0 && `on ${shortList(cutOffNodes, MAX_LISTED)} has lost its group`,
    size > 0 && size < oldSize && 'has fewer members than before',
    isDemoted && 'no longer has a primary on the watched nodes',
  ].flatMap((text) => (text ? { key: 'loss', text } : []));
};

/** Names what must still run before the group can be complete: other steps of the service, and other members. */
const outstandingWork = (cluster: Cluster, { service, node }: StepGroup): readonly string[] => {
  const steps = cluster.topology.firstBoot.steps.filter((step) => step.service === service.name);
  const openSteps = steps.flatMap((step) =>
    cluster.inventory.nodes.flatMap((one) => {
      const unit = unitOn(cluster, one.name, step.unit);
      const isDone = unit !== undefined && (isUp(unit) || isStartDone(unit) || isMissing(unit));
      return runsOn(step, one) && !isDone ? `${step.name} on ${one.name}` : [];
    }),
  );
  const members = membersOf(cluster, service.name);
  const isLedByPeer = members.some((one) => one.node !== node && one.memberRole === 'leader');
  const stoppedPeers = members.filter((one) => !isLedByPeer && one.node !== node && !isRunning(one));
  return [
    ...openSteps,
    ...stoppedPeers.map((one) => `${service.name} on ${one.node}`),
    ...(cluster.topology.unreadNodes && !isLedByPeer ? ['nodes that were not read'] : []),
  ];
};

const isRunning = ({ memberRole, unit }: InstanceState): boolean => memberRole !== undefined || isUp(unit);

/** Whether the members of the service can report anything that could be compared. */
export const reportsGroup = (cluster: Cluster, service: Service): boolean =>
  reportsRoles(service) ||
  (['cluster-size', 'cluster-id'] as const).some((role) => hasFieldWithRole(service, role)) ||
  membersOf(cluster, service.name).some(({ fixedRole }) => fixedRole !== undefined);

const notCompared = (why: string) =>
  ({ verdict: 'not-compared', text: `membership not compared: ${why}` }) as const;

/** Judges the faults that the group has after the step; undefined if it has none. */
const judgeFaults = (
  before: Cluster,
  after: Cluster,
  group: StepGroup,
): Omit<GroupComparison, 'changes'> | undefined => {
  const { service, mustJoin } = group;
  const oldFaults = faultsOf(before, group);
  const faults = [...faultsOf(after, group), ...lossesOf(before, after, group)];
  const newFault = faults.find(({ key }) => !oldFaults.some((old) => old.key === key));
  const fault = newFault ?? faults[0];
  if (fault === undefined) return undefined;
  const text = `${service.name} ${fault.text}`;
  // A forming group passes through faults: etcd has no leader from a `member add` until that member starts.
  const wasComplete = oldFaults.length === 0 && membersOf(before, service.name).every(takesPart);
  const outstanding = wasComplete || newFault?.key === 'loop' ? [] : outstandingWork(after, group);
  if (outstanding.length > 0)
    return {
      verdict: 'unfinished',
      text: `${text}; the group may still need ${shortList(outstanding, MAX_LISTED)}`,
    };
  return { verdict: newFault || mustJoin ? 'bad' : 'unfinished', text };
};

const judge = (before: Cluster, after: Cluster, group: StepGroup): Omit<GroupComparison, 'changes'> => {
  const { service, node } = group;
  const reportsNothing = notCompared(`${service.name} reports no role, members or cluster id`);
  if (!reportsGroup(after, service)) return reportsNothing;
  const hasRun = [before, after].some((cluster) =>
    membersOf(cluster, service.name).some((one) => one.node === node && isRunning(one)),
  );
  // Some steps run before their service starts.
  if (!hasRun) return notCompared(`${service.name} does not run on ${node} yet`);
  const report = reportOf(after, service, node);
  const aspects = ASPECTS.filter((aspect) => report[aspect] !== undefined);
  const unchanged = { verdict: 'sound', text: `${sentenceList(aspects)} unchanged` } as const;
  return judgeFaults(before, after, group) ?? (aspects.length > 0 ? unchanged : reportsNothing);
};

export const compareGroup = (before: Cluster, after: Cluster, group: StepGroup): GroupComparison => ({
  ...judge(before, after, group),
  changes: changesText(before, after, group.service),
});
