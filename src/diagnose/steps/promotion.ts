/**
 * Finds the data that a start may destroy in a group with asynchronous replicas. A member that starts while there is no
 * primary may become the primary, and the others then follow its copy, however old that is. Pure.
 */

import { ourTimeAt } from '../../facts/node-clock.ts';
import type { Cluster, InstanceState } from '../../model/cluster.ts';
import { hasUnseenPeers, membersOf, unreadNodes } from '../../model/lookup.ts';
import { sentenceList } from '../../model/text/durations.ts';
import { dependentsOf, serviceByName } from '../../model/topology/graph.ts';
import type { ServiceName } from '../../model/topology.ts';
import { isUp } from '../../model/unit.ts';
import { lastRole } from '../health/judge-instance.ts';
import { isAsync } from '../health/quorum.ts';

/** A member's last answer may precede its stop by this many poll intervals, including their jitter. */
const UNSEEN_INTERVALS = 2;

/** Converts a timestamp of the member's unit to this host's clock, ms; undefined if not from the present boot. */
const unitTimeMs = (
  { facts }: Cluster,
  { node, unit }: InstanceState,
  event: 'activeEnterMs' | 'activeExitMs',
): number | undefined => (unit?.[event] ? ourTimeAt(facts.clocks.get(node) ?? [], unit[event]) : undefined);

const isRunningOrUnseen = ({ unit }: InstanceState): boolean => unit === undefined || isUp(unit);

const lastAnswerMs = ({ facts }: Cluster, { checks }: InstanceState): number =>
  Math.max(0, ...checks.map(({ id }) => facts.checks.get(id)?.lastAnswer?.atMs ?? 0));

/** The member may have run unobserved after the last answer of `leader`, and may have accepted writes as primary. */
const mayHaveLedSince = (cluster: Cluster, leader: InstanceState, member: InstanceState): boolean => {
  if (member.raft !== undefined) return false;
  if (isRunningOrUnseen(member) || member.verdict === 'unknown') return true;
  // A unit without this time has not run since its node booted, but may have run until then.
  const stoppedMs =
    unitTimeMs(cluster, member, 'activeExitMs') ??
    ourTimeAt(cluster.facts.clocks.get(member.node) ?? [], 0) ??
    Infinity;
  const observedMs = Math.max(lastAnswerMs(cluster, leader), lastAnswerMs(cluster, member));
  return stoppedMs > observedMs + UNSEEN_INTERVALS * cluster.options.intervalMs;
};

/** `leader` may have begun its present run without writes that the stopped member `own` has. */
const mayLackDataOf = (
  cluster: Cluster,
  leader: InstanceState,
  own: InstanceState,
  isElected: boolean,
): boolean => {
  const stoppedMs = unitTimeMs(cluster, own, 'activeExitMs') ?? lastAnswerMs(cluster, own);
  if ((unitTimeMs(cluster, leader, 'activeEnterMs') ?? -Infinity) <= stoppedMs) return false;
  const wasReplica =
    lastRole(own.checks.flatMap(({ id }) => cluster.facts.checks.get(id) ?? [])) === 'follower';
  // An elected primary keeps its data over a restart, so it lacks only what was written while it was down.
  return !isElected || (!wasReplica && (unitTimeMs(cluster, leader, 'activeExitMs') ?? 0) <= stoppedMs);
};

/** A hint for an operator who must choose the first member; empty unless one of them clearly stopped last. */
const stoppedLastHint = (cluster: Cluster, members: readonly InstanceState[]): string => {
  const [last, ...rest] = members
    .map((member) => ({ node: member.node, atMs: unitTimeMs(cluster, member, 'activeExitMs') ?? Number.NaN }))
    .toSorted((one, other) => other.atMs - one.atMs);
  const isClear =
    members.every(({ unit }) => !isUp(unit)) &&
    rest.every(({ atMs }) => atMs + cluster.options.intervalMs < (last?.atMs ?? 0));
  return isClear && rest.length > 0 ? ` (a guess: ${last?.node}, which stopped last)` : '';
};

/** Describes the data that the member's group may lose. Undefined if it has already joined, or nothing can be lost. */
const ownGroupHazard = (cluster: Cluster, own: InstanceState): string | undefined => {
  const { service: name, node } = own;
  const service = serviceByName(cluster.topology, name);
  const takesPart = isRunningOrUnseen(own) && (own.raft !== undefined || own.verdict === 'ok');
  if (service === undefined || !isAsync(service) || takesPart) return undefined;
  const others = membersOf(cluster, name).filter((member) => member.node !== node);
  const hasUnseen = hasUnseenPeers(cluster, name) || unreadNodes(cluster).length > 0;
  // A standby with a fixed role neither takes over nor discards its copy when its primary starts.
  if (!hasUnseen && others.every(({ fixedRole }) => fixedRole === 'standby')) return undefined;

  // An election compares the members' data. Without one, a replica copies whatever its primary has after a restart.
  const isElected = service.quorum !== undefined;
  const { lastLeader, quorum } = cluster.services.get(name) ?? {};
  const overwritten = (replicas: readonly InstanceState[]): string =>
    `${name} on ${node} may start with less data than its replica on ${sentenceList(replicas.map((one) => one.node))}, or with none, and the replica may then discard its own copy`;
  const replicasWithoutPrimary = others.filter(({ raft }) => raft === 'candidate');
  if (!isElected && replicasWithoutPrimary.length > 0) return overwritten(replicasWithoutPrimary);

  const leaders = others.filter((member) => member.raft === 'leader' && isRunningOrUnseen(member));
  if (leaders.length > 0) {
    const stale = leaders.find((leader) => mayLackDataOf(cluster, leader, own, isElected));
    if (stale !== undefined)
      return `the primary of ${name} on ${stale.node} started after ${node} had stopped, and may have less data: ${node} may then discard its own copy`;
    const loss = `a replica of ${name} took over without the latest writes of ${node}, which discards them when it rejoins`;
    return own.replica?.hasDiverged ? loss : undefined;
  }
  // The last primary cannot lead without the votes of others, but it takes part in their election.
  const isCandidate = others.some((member) => member.node === lastLeader && member.raft !== undefined);
  if (isCandidate && (quorum?.needed ?? 1) > 1) return undefined;
  if (lastLeader !== undefined && lastLeader !== node)
    return `${lastLeader} was the last primary of ${name}: if ${node} takes over, the writes that only ${lastLeader} has are lost`;
  if (lastLeader === node && others.length > 0 && !isElected) return overwritten(others);
  if (lastLeader === node && !hasUnseen && !others.some((one) => mayHaveLedSince(cluster, own, one)))
    return undefined;
  return `the last primary of ${name} is not known${stoppedLastHint(cluster, [own, ...others])}: if ${node} takes over with an older copy, the newer writes are lost`;
};

/** Starting a service that holds a group's leader lock, such as etcd, may let a stale replica be promoted. */
const electionHazard = (cluster: Cluster, store: ServiceName): string | undefined => {
  if (['ok', 'degraded'].includes(cluster.services.get(store)?.verdict ?? '')) return undefined;
  for (const { service } of dependentsOf(cluster.topology, store)) {
    const last = cluster.services.get(service)?.lastLeader;
    const candidates = membersOf(cluster, service).filter(({ raft }) => raft !== undefined);
    if (last && candidates.length > 0 && candidates.every(({ replica }) => replica?.missed === last))
      return `once ${store} works, a replica of ${service} may take over: the writes that only ${last} has are then lost`;
  }
  return undefined;
};

/** Describes the data that may be lost if `own` starts now; undefined if none. The text is stable between polls. */
export const promotionHazard = (cluster: Cluster, own: InstanceState): string | undefined =>
  ownGroupHazard(cluster, own) ?? electionHazard(cluster, own.service);

/**
 * Forecasts the cluster after these instances have started, with each former primary among them leading again. Later
 * steps of the same plan are evaluated against the result. Returns the same object if none was a primary.
 */
export const withLeadersBack = (cluster: Cluster, started: readonly InstanceState[]): Cluster => {
  const back = started.filter((one) => isAwaitedLeader(cluster, one) && !promotionHazard(cluster, one));
  if (back.length === 0) return cluster;
  const instances = new Map(cluster.instances);
  for (const one of back) instances.set(one.id, { ...one, raft: 'leader', unit: undefined });
  return { ...cluster, instances };
};

/** The instance was the last primary of its group, and nobody leads that group now. */
export const isAwaitedLeader = (
  cluster: Cluster,
  { service, node }: Pick<InstanceState, 'service' | 'node'>,
): boolean =>
  cluster.services.get(service)?.lastLeader === node &&
  membersOf(cluster, service).every(({ raft }) => raft !== 'leader');
