/**
 * Detects failures at the entry points of a cluster, which the topology calls doors. A door is either a user's request
 * that the operator has configured, or a port or shared address that discovery has found. Only a discovered door has a
 * `holder`: the node, and perhaps the service, that listens there. Each door is checked as a new client would use it.
 */

import type { ClusterHealth, Verdict } from '../../model/cluster.ts';
import { instanceSubject, nodeSubject, UNRELATED_MS } from '../../model/finding.ts';
import { doorTarget } from '../../model/inventory.ts';
import { instanceAt, isOutOfReach, isStandby, oncePerCluster } from '../../model/lookup.ts';
import { maintenanceFor } from '../../model/maintenance.ts';
import { listNodes } from '../../model/text/name-lists.ts';
import { isSystemOrJob, serviceByName } from '../../model/topology/graph.ts';
import type { Door } from '../../model/topology.ts';
import { judgeCheck } from '../health/check-verdict.ts';
import { asSentence } from '../impact/user-impact.ts';
import { reasonText } from '../reasons/text.ts';
import type { Detection, Detector } from './detector.ts';

const judgeDoor = (door: Door, { facts, options, atMs }: ClusterHealth) => {
  const { id } = doorTarget(door);
  const check = facts.checks.get(id);
  const { verdict, reason } = judgeCheck(id, door.title, check, options, atMs).state;
  const isUnchecked = verdict === 'unknown' || (reason?.kind === 'bad-answer' && reason.failure === 'ssh');
  const state = isUnchecked ? 'unknown' : verdict === 'ok' || reason?.kind === 'slow' ? 'works' : 'fails';
  const { lastOk, firstFailure } = check ?? {};
  const changed = { fromMs: lastOk?.atMs ?? facts.startedAtMs, toMs: firstFailure?.atMs ?? atMs };
  return { ...door, state, reason, changed, hasWorked: lastOk !== undefined } as const;
};

type DoorState = ReturnType<typeof judgeDoor>;

/** The port of an instance that is stopped, starting or in maintenance is expected to be closed. */
const shouldBeOpen = ({ holder }: Door, cluster: ClusterHealth): boolean => {
  if (holder === undefined || holder.moves) return true;
  const instance = instanceAt(cluster, { service: '', ...holder });
  const subject = instance ? instanceSubject(instance) : nodeSubject(holder.node);
  if (maintenanceFor(cluster, subject, 'dead-port')) return false;
  return !holder.service || (['ok', 'degraded'].includes(instance?.verdict ?? '') && !isStandby(instance));
};

/** The best state among the doors of each title. Empty if no node answers, because this host may then be at fault. */
const doorStates = oncePerCluster((cluster): readonly DoorState[] => {
  const { topology, nodes } = cluster;
  if ([...nodes.values()].every(({ reachable }) => !reachable)) return [];
  const expected = topology.doors?.filter((door) => shouldBeOpen(door, cluster)) ?? [];
  return [...Map.groupBy(expected, ({ title }) => title).values()].flatMap((doors) => {
    const states = doors.map((door) => judgeDoor(door, cluster));
    const first = (wanted: DoorState['state']) => states.find(({ state }) => state === wanted);
    return first('works') ?? first('unknown') ?? first('fails') ?? [];
  });
});

/** The operator has configured users' requests, and all of them succeed. */
export const doRequestsWork = (cluster: ClusterHealth): boolean => {
  const requests = doorStates(cluster).filter(({ holder }) => holder === undefined);
  return requests.length > 0 && requests.every(({ state }) => state === 'works');
};

const hasVerdict = ({ services }: ClusterHealth, wanted: Verdict): boolean =>
  [...services.values()].some(({ verdict }) => verdict === wanted);

/** A discovered door is reported only while it fails and no service is down, which would describe the fault better. */
const reportedDoors = (cluster: ClusterHealth): readonly DoorState[] =>
  doorStates(cluster)
    .filter(
      ({ holder, state, isMinor }) =>
        !holder || (state === 'fails' && !isMinor && !hasVerdict(cluster, 'down')),
    )
    .toSorted((a, b) => a.state.localeCompare(b.state));

const doorText = ({ title, state, reason, holder }: DoorState): string => {
  const what = holder === undefined ? title : `Calls to ${title}`;
  if (state === 'works') return `${what} ${reason?.kind === 'slow' ? 'are slow' : 'work'}.`;
  return `${what} ${state === 'fails' ? 'fail' : 'are not known to work'}: ${reasonText(reason)}.`;
};

/** Describes the doors: "Orders fail: 503 Service Unavailable. Logins work." Empty if none is reported. */
export const requestsText = (cluster: ClusterHealth): string =>
  reportedDoors(cluster).map(doorText).join(' ');

const describeRequest = (door: DoorState, cluster: ClusterHealth): Detection | [] => {
  const { title, state, reason, changed, hasWorked, isMinor } = door;
  const common = { subjects: [], where: title, reason, summary: doorText(door) };
  // A request that has never worked is no outage while the cluster boots.
  const isBooting =
    !hasWorked &&
    hasVerdict(cluster, 'starting') &&
    !hasVerdict(cluster, 'down') &&
    !hasVerdict(cluster, 'degraded');
  if (state === 'works' || isBooting) return [];
  if (state === 'unknown') return { ...common, verdict: 'unknown', priority: 'unconfirmed' };
  return {
    ...common,
    verdict: isMinor || doRequestsWork(cluster) ? 'degraded' : 'down',
    priority: 'no-contact',
    isUnexplained: true,
    sinceMs: changed.toMs,
    changed,
    // A failed backup job explains no outage. Neither does a fault during which the door kept working for a long time.
    mayFollowFrom: ({ services: [name = ''], inMaintenance, sinceMs }) =>
      !inMaintenance &&
      !isSystemOrJob(serviceByName(cluster.topology, name)) &&
      (hasVerdict(cluster, 'down') || !hasWorked || changed.fromMs - sinceMs < UNRELATED_MS),
  };
};

/** Describes a discovered port that no longer serves, although its service passes its own checks. */
const describeDeadPort = (door: DoorState, cluster: ClusterHealth): Detection | [] => {
  const { title, holder, state, reason, changed } = door;
  if (holder === undefined || state !== 'fails' || isOutOfReach(cluster, holder.node)) return [];
  const instance = instanceAt(cluster, { service: '', ...holder });
  // The port may fail only because a service behind it is down, which has its own finding.
  if (hasVerdict(cluster, 'down') || instance?.checks.some(({ verdict }) => verdict !== 'ok')) return [];
  const nodes =
    cluster.topology.doors?.flatMap((one) => (one.title === title && one.holder?.node) || []) ?? [];
  const where = holder.moves ? title : `${title} on ${listNodes([...new Set(nodes)])}`;
  return {
    subjects: [instance ? instanceSubject(instance) : nodeSubject(holder.node)],
    where,
    reason,
    isUnexplained: true,
    sinceMs: changed.toMs,
    changed,
    priority: 'instance-down',
    summary: `${asSentence(where)} no longer serves: ${reasonText(reason)}.`,
    impact: 'The impact on users is not known.',
    advice: `find out what happened to ${where}`,
  };
};

export const REQUEST_DETECTORS: readonly Detector[] = [
  {
    kind: 'dead-port',
    detect: (cluster) => doorStates(cluster).flatMap((door) => describeDeadPort(door, cluster)),
  },
  {
    kind: 'request',
    role: 'symptom',
    detect: (cluster) => reportedDoors(cluster).flatMap((door) => describeRequest(door, cluster)),
  },
];
