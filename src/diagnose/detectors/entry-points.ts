/**
 * Detects failures at the entry points of a cluster. An entry point is either a user's request that the operator has
 * configured, or a port or shared address that discovery has found. Only a discovered one has a `holder`: the node, and
 * perhaps the service, that listens there. Each entry point is checked as a new client would use it. `holder.moves`
 * marks a shared address that can move to another node.
 */

import type { ClusterHealth } from '../../model/cluster.ts';
import { instanceSubject, nodeSubject } from '../../model/finding.ts';
import { instanceAt, isNodeUnreachable } from '../../model/lookup.ts';
import { listNodes } from '../../model/text/name-lists.ts';
import { asSentence } from '../impact/user-impact.ts';
import { reasonText } from '../reasons/text.ts';
import { isInFirstBoot } from '../signals/boot-requests.ts';
import type { EntryPointState } from '../signals/entry-points.ts';
import {
  doRequestsWork,
  entryPointStates,
  entryPointText,
  hasOutageBehind,
  hasServiceWithVerdict,
  instancesBehind,
  reportedEntryPoints,
} from '../signals/entry-points.ts';
import type { Detection, Detector } from './detector.ts';

/** Describes an entry point that fails or cannot be checked, as a symptom. Returns `[]` if it needs no finding. */
const describeRequest = (entryPoint: EntryPointState, cluster: ClusterHealth): Detection | [] => {
  const { title, state, reason, changed: changeInterval, hasWorked, isMinor } = entryPoint;
  const baseDetection = { subjects: [], where: title, reason, summary: entryPointText(entryPoint) };
  // A request that has never worked is no outage while the cluster boots.
  const isStarting =
    hasServiceWithVerdict(cluster, 'starting') &&
    !hasServiceWithVerdict(cluster, 'down') &&
    !hasServiceWithVerdict(cluster, 'degraded');
  if (state === 'works' || (!hasWorked && (isStarting || isInFirstBoot(cluster)))) return [];
  if (state === 'unknown') return { ...baseDetection, verdict: 'unknown', priority: 'unconfirmed' };
  return {
    ...baseDetection,
    verdict: isMinor || doRequestsWork(cluster) ? 'degraded' : 'down',
    priority: 'no-contact',
    isUnexplained: true,
    sinceMs: changeInterval.toMs,
    changeInterval,
    entryPoint: title,
    servedBy: instancesBehind(entryPoint, cluster),
  };
};

/** Describes a discovered port that no longer serves, although its service passes its own checks. */
const describeDeadPort = (entryPoint: EntryPointState, cluster: ClusterHealth): Detection | [] => {
  const { title, holder, state, reason, changed: changeInterval } = entryPoint;
  if (holder === undefined || state !== 'fails' || isNodeUnreachable(cluster, holder.node)) return [];
  const instance = holder.service
    ? instanceAt(cluster, { service: holder.service, node: holder.node })
    : undefined;
  // The port may fail only because a service behind it is down, which has its own finding.
  if (hasOutageBehind(entryPoint, cluster) || instance?.checks.some(({ verdict }) => verdict !== 'ok'))
    return [];
  const nodes =
    cluster.topology.entryPoints?.flatMap((one) => (one.title === title && one.holder?.node) || []) ?? [];
  const location = holder.moves ? title : `${title} on ${listNodes([...new Set(nodes)])}`;
  return {
    subjects: [instance ? instanceSubject(instance) : nodeSubject(holder.node)],
    entryPoint: title,
    coversUnexplained: instance ? [instance] : [],
    where: location,
    reason,
    isUnexplained: true,
    sinceMs: changeInterval.toMs,
    changeInterval,
    priority: 'instance-down',
    summary: `${asSentence(location)} no longer serves: ${reasonText(reason)}.`,
    impact: 'The impact on users is not known.',
    advice: `find out what happened to ${location}`,
  };
};

export const ENTRY_POINT_DETECTORS: readonly Detector[] = [
  {
    kind: 'dead-port',
    title: 'Port no longer serves',
    condition: 'A discovered port or shared address fails, although its service passes its checks.',
    detect: (cluster) =>
      entryPointStates(cluster).flatMap((entryPoint) => describeDeadPort(entryPoint, cluster)),
  },
  {
    kind: 'entry-point-failed',
    title: 'Entry point fails',
    condition: 'A configured user request or a discovered entry point fails, or cannot be checked.',
    measuresUsers: true,
    role: 'symptom',
    detect: (cluster) =>
      reportedEntryPoints(cluster).flatMap((entryPoint) => describeRequest(entryPoint, cluster)),
  },
];
