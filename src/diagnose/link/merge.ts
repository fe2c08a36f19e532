/**
 * Groups the detections that a person would call one problem. One service that fails in the same way on several nodes
 * is one problem. So are several services that fail on one node in the same way and at the same time. Pure.
 */

import { templateOf } from '../../logs/line-kind.ts';
import type { ClusterHealth, InstanceState } from '../../model/cluster.ts';
import { groupsOf } from '../../model/collections.ts';
import { instancesAmong } from '../../model/lookup.ts';
import { isSystemOrJob, serviceByName } from '../../model/topology/graph.ts';
import { hasSucceeded, ranOutOfMemory } from '../../model/unit-state.ts';
import type { Detected, Detection } from '../detectors/detector.ts';
import { onsetOf, SAME_EVENT_MS } from './onset.ts';

/** The fields of a reason whose numbers identify a fault. Other numbers, such as counters, change from poll to poll. */
const IDENTIFYING_FIELDS: ReadonlySet<string> = new Set(['exitCode', 'code', 'port', 'limit']);

/** Returns a key that is equal for reasons that describe the same fault. */
const reasonKey = ({ reason }: Detection): string =>
  JSON.stringify(reason ?? '', (field, value: unknown) =>
    typeof value === 'object' || IDENTIFYING_FIELDS.has(field)
      ? value
      : String(value).replaceAll(/\d+/gu, '#'),
  );

/** The exit code or signal that ended a failed unit, or `oom`. systemd forgets it during each new attempt. */
const exitCodeOf = ({ reason }: Detection): number | 'oom' | undefined => {
  if (reason?.kind !== 'failed' || hasSucceeded(reason.end)) return undefined;
  return ranOutOfMemory(reason.end) ? 'oom' : reason.end.exitCode || undefined;
};

type InstanceDetection = {
  readonly detection: Detected;
  readonly instance: InstanceState;
  readonly kind: string;
};

/**
 * Splits the items of one kind and service by reason, or by exit code and log line. An unknown code or line equals the
 * first known one.
 */
const splitByReason = (items: readonly InstanceDetection[]): readonly (readonly InstanceDetection[])[] => {
  const [firstKnownCode] = items.flatMap(({ detection }) => exitCodeOf(detection) ?? []);
  const [firstKnownLog = ''] = items.flatMap(({ detection }) => detection.log ?? []);
  const keyOf = ({ detection, instance }: InstanceDetection) => {
    if (instance.verdict === 'degraded') return reasonKey(detection);
    // The line of a unit that still runs changes, which would split and join the group again and again.
    const log = detection.reason?.kind === 'failed' ? templateOf(detection.log ?? firstKnownLog) : '';
    return `${exitCodeOf(detection) ?? firstKnownCode} ${log}`;
  };
  return groupsOf(items, keyOf);
};

/**
 * Splits the items wherever more than `SAME_EVENT_MS` passed between two failures. Each group keeps the items' order.
 */
const splitByTime = (
  items: readonly InstanceDetection[],
  cluster: ClusterHealth,
): readonly (readonly InstanceDetection[])[] => {
  const times = items.map(
    ({ detection }) => onsetOf(detection.subjects[0], detection, cluster).changeInterval.toMs,
  );
  const sortedTimes = times.toSorted((a, b) => a - b);
  const groupStarts = sortedTimes.filter(
    (ms, index) => ms - (sortedTimes[index - 1] ?? -Infinity) > SAME_EVENT_MS,
  );
  return groupsOf(items, (_, index) => groupStarts.findLast((ms) => ms <= (times[index] ?? 0)));
};

/**
 * The detections in groups, each of which becomes one finding. The groups are in the order of their first detections.
 */
export const groupEqualDetections = (
  detections: readonly Detected[],
  cluster: ClusterHealth,
): readonly (readonly Detected[])[] => {
  const items = detections.flatMap((detection): InstanceDetection | [] => {
    const [instance] = detection.detector.isPerInstance ? instancesAmong(cluster, detection.subjects) : [];
    return instance ? { detection, instance, kind: `${detection.detector.kind} ${detection.variant}` } : [];
  });
  const byService = groupsOf(items, ({ kind, instance }) => `${kind} ${instance.service}`).flatMap(
    splitByReason,
  );
  const ungroupedItems = byService.flatMap((group) => (group.length === 1 ? group : []));
  const byNode = groupsOf(ungroupedItems, ({ kind, detection, instance: { node, verdict, service } }) => {
    const isJob = isSystemOrJob(serviceByName(cluster.topology, service));
    return [kind, node, verdict, isJob, reasonKey(detection), templateOf(detection.log ?? '')].join('\n');
  });
  const groups = [
    ...byService.filter((group) => group.length > 1),
    ...byNode.flatMap((group) => splitByTime(group, cluster)),
  ].map((group) => group.map(({ detection }) => detection));
  const groupByDetection = new Map(groups.flatMap((group) => group.map((detection) => [detection, group])));
  // The members of a group map to the same array, so the set keeps each group once.
  return [...new Set(detections.map((detection) => groupByDetection.get(detection) ?? [detection]))];
};
