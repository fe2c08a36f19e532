/**
 * Detects failures at the entry points of a cluster. An entry point is either a user's request that the operator has
 * configured, or a port or shared address that discovery has found. Only a discovered one has a `holder`: the node,
 * and perhaps the service, that listens there. Each entry point is checked as a new client would use it.
 */

import type { ClusterHealth } from '../../model/cluster.ts';
import { instanceSubject, nodeSubject } from '../../model/finding.ts';
import { instanceAt, isOutOfReach } from '../../model/lookup.ts';
import { listNodes } from '../../model/text/name-lists.ts';
import { asSentence } from '../impact/user-impact.ts';
import { reasonText } from '../reasons/text.ts';
import type { DoorState } from '../signals/entry-points.ts';
import {
  doorStates,
  doorText,
  doRequestsWork,
  hasOutageBehind,
  hasVerdict,
  instancesBehind,
  reportedDoors,
} from '../signals/entry-points.ts';
import type { Detection, Detector } from './detector.ts';

const describeRequest = (entryPoint: DoorState, cluster: ClusterHealth): Detection | [] => {
  const { title, state, reason, changed, hasWorked, isMinor } = entryPoint;
  const baseDetection = { subjects: [], where: title, reason, summary: doorText(entryPoint) };
  // A request that has never worked is no outage while the cluster boots.
  const isBooting =
    !hasWorked &&
    hasVerdict(cluster, 'starting') &&
    !hasVerdict(cluster, 'down') &&
    !hasVerdict(cluster, 'degraded');
  if (state === 'works' || isBooting) return [];
  if (state === 'unknown') return { ...baseDetection, verdict: 'unknown', priority: 'unconfirmed' };
  return {
    ...baseDetection,
    verdict: isMinor || doRequestsWork(cluster) ? 'degraded' : 'down',
    priority: 'no-contact',
    isUnexplained: true,
    sinceMs: changed.toMs,
    changed,
    entryPoint: title,
    servedBy: instancesBehind(entryPoint, cluster),
  };
};

/** Describes a discovered port that no longer serves, although its service passes its own checks. */
const describeDeadPort = (entryPoint: DoorState, cluster: ClusterHealth): Detection | [] => {
  const { title, holder, state, reason, changed } = entryPoint;
  if (holder === undefined || state !== 'fails' || isOutOfReach(cluster, holder.node)) return [];
  const instance = instanceAt(cluster, { service: '', ...holder });
  // The port may fail only because a service behind it is down, which has its own finding.
  if (hasOutageBehind(entryPoint, cluster) || instance?.checks.some(({ verdict }) => verdict !== 'ok'))
    return [];
  const nodes =
    cluster.topology.doors?.flatMap((one) => (one.title === title && one.holder?.node) || []) ?? [];
  const location = holder.moves ? title : `${title} on ${listNodes([...new Set(nodes)])}`;
  return {
    subjects: [instance ? instanceSubject(instance) : nodeSubject(holder.node)],
    entryPoint: title,
    coversUnexplained: instance ? [instance] : [],
    where: location,
    reason,
    isUnexplained: true,
    sinceMs: changed.toMs,
    changed,
    priority: 'instance-down',
    summary: `${asSentence(location)} no longer serves: ${reasonText(reason)}.`,
    impact: 'The impact on users is not known.',
    advice: `find out what happened to ${location}`,
  };
};

export const REQUEST_DETECTORS: readonly Detector[] = [
  {
    kind: 'dead-port',
    title: 'Port no longer serves',
    condition: 'A discovered port or shared address fails, although its service passes its checks.',
    detect: (cluster) => doorStates(cluster).flatMap((entryPoint) => describeDeadPort(entryPoint, cluster)),
  },
  {
    kind: 'request',
    title: 'Entry point fails',
    condition: 'A configured user request or a discovered entry point fails, or cannot be checked.',
    measuresUsers: true,
    role: 'symptom',
    detect: (cluster) => reportedDoors(cluster).flatMap((entryPoint) => describeRequest(entryPoint, cluster)),
  },
];
