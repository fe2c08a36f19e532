/**
 * Estimates when a problem began. Polling never gives an exact moment, only the interval between the last good poll and
 * the first bad one. For a problem from before the console started, systemd or a certificate may have the time. Pure.
 */

import { CLOCK_UNCERTAINTY_MS, localTimeAt } from '../../facts/node-clock.ts';
import type { CheckFacts, ClusterHealth, InstanceState } from '../../model/cluster.ts';
import type { ChangeInterval, Finding, SharedTag, Subject } from '../../model/finding.ts';
import type { Inventory, NodeName } from '../../model/inventory.ts';
import {
  instancesAmong,
  subjectStep,
  subjectUnit,
  suspectInstances,
  unhealthySince,
} from '../../model/lookup.ts';
import { slowestCheckIntervalMs } from '../../model/topology/check-schedule.ts';
import { isUp } from '../../model/unit-state.ts';
import type { Detection } from '../detectors/detector.ts';
import { slowLimitMs } from '../health/check-verdict.ts';
import { mayHaveUnreachablePartner } from '../health/diagnostics.ts';

export type Onset = Pick<Finding, 'sinceMs' | 'changeInterval' | 'predatesConsole'>;

/** When the newest run of failures began; undefined while the check does not fail. */
const failureOnset = (
  { failuresInRow, firstFailure, lastOk }: CheckFacts,
  startedAtMs: number,
): ChangeInterval | undefined =>
  failuresInRow === 0 || firstFailure === undefined
    ? undefined
    : { fromMs: Math.min(lastOk?.atMs ?? startedAtMs, firstFailure.atMs), toMs: firstFailure.atMs };

/** When the check's newest run of slow answers began. */
const slownessOnset = (facts: CheckFacts): ChangeInterval | undefined => {
  const { history } = facts;
  const lastNormalIndex = history.findLastIndex(({ ok, totalMs }) => !ok || totalMs <= slowLimitMs(facts));
  const lastNormal = history[lastNormalIndex];
  const firstSlow = history[lastNormalIndex + 1];
  return firstSlow && { fromMs: lastNormal?.atMs ?? firstSlow.atMs, toMs: firstSlow.atMs };
};

const checkOnsets = (instance: InstanceState, { facts }: ClusterHealth): readonly ChangeInterval[] =>
  instance.checks.flatMap(({ id, reason }) => {
    const check = facts.checks.get(id);
    if (check === undefined) return [];
    return (reason?.kind === 'slow' ? slownessOnset(check) : failureOnset(check, facts.startedAtMs)) ?? [];
  });

const earliestChange = (changes: readonly ChangeInterval[]): ChangeInterval => ({
  fromMs: Math.min(...changes.map(({ fromMs }) => fromMs)),
  toMs: Math.min(...changes.map(({ toMs }) => toMs)),
});

export const earliestOnset = (onsets: readonly Onset[]): Onset => ({
  sinceMs: Math.min(...onsets.map(({ sinceMs }) => sinceMs)),
  changeInterval: earliestChange(onsets.map(({ changeInterval }) => changeInterval)),
  predatesConsole: onsets.some(({ predatesConsole }) => predatesConsole) || undefined,
});

/** The onset of a change that only a verdict shows: at most one poll interval before that verdict. */
const onsetBeforeVerdict = (sinceMs: number, intervalMs: number): Onset => ({
  sinceMs,
  changeInterval: { fromMs: sinceMs - intervalMs, toMs: sinceMs },
});

const instanceOnset = (instance: InstanceState, cluster: ClusterHealth): Onset => {
  // The last good answer of a secondary check may be old, so it dates only a fault that no main check shows.
  const mainChecks = instance.checks.filter(
    ({ id }) => !cluster.facts.checks.get(id)?.target.spec.isSecondary,
  );
  const checks = mainChecks.some(({ verdict }) => verdict !== 'ok') ? mainChecks : instance.checks;
  const onset = onsetBeforeVerdict(
    unhealthySince(instance),
    slowestCheckIntervalMs(checks, cluster.facts, cluster.options),
  );
  const changes = checkOnsets({ ...instance, checks }, cluster);
  return changes.length === 0 ? onset : { ...onset, changeInterval: earliestChange(changes) };
};

/**
 * The onset of a fault of a whole node. A node fails in one event, after the last good poll of any of its checks. An
 * earlier failure there is another event.
 */
const nodeOnset = (
  name: NodeName,
  affectedInstances: readonly InstanceState[],
  cluster: ClusterHealth,
): Onset => {
  const { reachable, sinceMs = cluster.atMs } = cluster.nodes.get(name) ?? {};
  const firstMs =
    reachable && affectedInstances.length > 0 ? Math.min(...affectedInstances.map(unhealthySince)) : sinceMs;
  const changes = affectedInstances.flatMap((instance) => checkOnsets(instance, cluster));
  if (changes.length === 0) return onsetBeforeVerdict(firstMs, cluster.options.intervalMs);
  const fromMs = Math.max(...changes.map((change) => change.fromMs));
  const toMs = Math.min(...changes.flatMap((change) => (change.toMs < fromMs ? [] : change.toMs)));
  return { sinceMs: firstMs, changeInterval: { fromMs, toMs } };
};

/** The onset of the subject's problem, as observed by the polls. */
const observedOnset = (subject: Subject, detection: Detection, cluster: ClusterHealth): Onset => {
  if (subject.kind === 'node') {
    const affectedInstances = [
      ...(detection.covers ?? []),
      ...(detection.coversUnexplained ?? []),
      ...(detection.disconnects ? suspectInstances(cluster).filter(mayHaveUnreachablePartner) : []),
    ];
    const onNode = affectedInstances.filter(({ node }) => node === subject.node);
    return nodeOnset(subject.node, onNode, cluster);
  }
  const [instance] = instancesAmong(cluster, [subject]);
  if (instance !== undefined) return instanceOnset(instance, cluster);
  const state =
    subject.kind === 'service' ? cluster.services.get(subject.service) : subjectStep(cluster, subject);
  return onsetBeforeVerdict(state?.sinceMs ?? cluster.atMs, cluster.options.intervalMs);
};

/** When systemd recorded the end of the subject's unit, by this host's clock; undefined unless the subject is down. */
const stopTimeMs = (subject: Subject, cluster: ClusterHealth): number | undefined => {
  const isDown = instancesAmong(cluster, [subject]).every(({ verdict }) => verdict === 'down');
  const unit = isDown ? subjectUnit(cluster, subject) : undefined;
  if (unit === undefined || isUp(unit) || subject.kind === 'service') return undefined;
  // A unit whose start has failed was never active.
  const onNodeMs = unit.activeExitMs || unit.inactiveEnterMs;
  return onNodeMs ? localTimeAt(cluster.facts.clocks.get(subject.node) ?? [], onNodeMs) : undefined;
};

/** When the problem began for one subject of a detection, or for a detection without subjects. */
export const onsetOf = (
  subject: Subject | undefined,
  detection: Detection,
  cluster: ClusterHealth,
): Onset => {
  const { facts, options } = cluster;
  if (subject === undefined || detection.sinceMs !== undefined) {
    const onset = onsetBeforeVerdict(detection.sinceMs ?? facts.startedAtMs, options.intervalMs);
    return {
      ...onset,
      changeInterval: detection.changeInterval ?? onset.changeInterval,
      predatesConsole: detection.predatesConsole,
    };
  }
  const recordedMs = detection.brokeAtMs ?? stopTimeMs(subject, cluster);
  if (recordedMs === undefined || recordedMs >= facts.startedAtMs)
    return observedOnset(subject, detection, cluster);
  const changeInterval = {
    fromMs: recordedMs - CLOCK_UNCERTAINTY_MS,
    toMs: recordedMs + CLOCK_UNCERTAINTY_MS,
  };
  return { sinceMs: recordedMs, changeInterval, predatesConsole: true };
};

/** Changes that are further apart are separate events, ms. */
export const SAME_EVENT_MS = 10_000;

/**
 * The tag, such as a rack or a switch, that all of these nodes have and some other node lacks, if the nodes changed
 * together. Of several such tags, the one with the fewest nodes is taken.
 */
export const sharedTag = (
  nodes: ReadonlyMap<NodeName, ChangeInterval>,
  inventory: Inventory,
): SharedTag | undefined => {
  if (nodes.size < 2) return undefined;
  const changes = [...nodes.values()];
  const withinMs =
    Math.max(...changes.map(({ toMs }) => toMs)) - Math.min(...changes.map(({ fromMs }) => fromMs));
  if (withinMs > SAME_EVENT_MS) return undefined;
  const tagAssignments = inventory.nodes.flatMap(({ name, tags }) => tags.map((tag) => ({ name, tag })));
  const [narrowest] = [...Map.groupBy(tagAssignments, ({ tag }) => tag)]
    .map(([tag, members]) => ({
      tag,
      nodeCount: members.length,
      affectedCount: members.filter(({ name }) => nodes.has(name)).length,
    }))
    .filter(
      ({ nodeCount, affectedCount }) => nodeCount < inventory.nodes.length && affectedCount === nodes.size,
    )
    .toSorted((a, b) => a.nodeCount - b.nodeCount);
  return narrowest && { tag: narrowest.tag, all: narrowest.nodeCount === nodes.size, withinMs };
};
