/**
 * Detects intermittent faults: a unit that crashes repeatedly, a unit or node that somebody keeps restarting, and any
 * other cause of which earlier evaluations have counted several episodes. The fault remains one cause between its
 * episodes, so the verdict does not flicker. During an episode, `link/recurrence.ts` joins it with the present cause. A
 * series holds the count and the times of one fault's episodes. A crash series without `firstMs` began before the first
 * systemd snapshot.
 */

import { linesSinceFreshStart, runsLongEnough } from '../../facts/crash-series.ts';
import { localTimeAt } from '../../facts/node-clock.ts';
import { unitLabel } from '../../model/actions/action-name.ts';
import type { ClusterHealth, InstanceState } from '../../model/cluster.ts';
import { managerName } from '../../model/containers.ts';
import type { FaultSeries } from '../../model/fault-series.ts';
import {
  AFTER_BOOT_GRACE_MS,
  BOOT_SERIES_KEY,
  EPISODES_TO_RECUR,
  episodeIntervalMs,
  hasSeriesEnded,
  seriesQuietMs,
} from '../../model/fault-series.ts';
import { type Finding, instanceSubject, nodeSubject, type Subject } from '../../model/finding.ts';
import { RELAPSE_WINDOW_MS } from '../../model/incident.ts';
import type { NodeName } from '../../model/inventory.ts';
import { instancesAmong, logLinesOn, membersOf, unitOn } from '../../model/lookup.ts';
import type { CrashSeries, LogLine, RestartSeries } from '../../model/observation.ts';
import { listNames, listNodes } from '../../model/text/name-lists.ts';
import { serviceByUnit, serviceTitle } from '../../model/topology/graph.ts';
import {
  elapsedOnNode,
  hasFailed,
  isCrashing,
  isDownForGood,
  isUp,
  RESTARTS_TO_LOOP,
} from '../../model/unit-state.ts';
import { stoppedAtSameTime } from '../health/unit-verdict.ts';
import { failedText } from '../reasons/unit-reasons.ts';
import { readFailureLog } from '../signals/log-errors.ts';
import { READ_LOG } from '../steps/proposal.ts';
import type { Detection, Detector } from './detector.ts';

/** Restarts that have recurred for longer than this many ms are assumed to be intended. */
const ROUTINE_MS = 12 * 3_600_000;

/** An operator who tries a setting restarts a unit a few times. Without a known restarter, only more are a fault. */
const MAX_MANUAL_RESTARTS = 5;

const mayBeIntended = ({ count, firstMs = 0, lastMs, after }: RestartSeries): boolean =>
  lastMs - firstMs > ROUTINE_MS || (after === undefined && count <= MAX_MANUAL_RESTARTS);

/** One boot without a shutdown may be a power cut, or a reset by an operator. */
const ABRUPT_BOOTS_TO_RECUR = 2;

/** A node's boots, if they are a fault. A patch night has a few orderly ones, but a script can loop, too. */
const bootLoop = (node: NodeName, boots: RestartSeries): FaultSeries | [] => {
  const { count, firstMs = 0, lastMs, abruptCount } = boots;
  const isAbrupt = (abruptCount ?? 0) >= ABRUPT_BOOTS_TO_RECUR;
  if (!isAbrupt && abruptCount !== undefined && count <= MAX_MANUAL_RESTARTS) return [];
  const why = isAbrupt ? 'it reboots without a shutdown' : 'it reboots';
  return {
    count,
    firstMs,
    lastMs,
    kind: 'recurring',
    nodes: [node],
    subjects: [nodeSubject(node)],
    services: [],
    why,
  };
};

/** Adds the times and the result from the journal to a series of crashes that began before the first snapshot. */
const withJournal = (crashes: CrashSeries, lines: readonly LogLine[]): CrashSeries => {
  const failures = linesSinceFreshStart(lines).flatMap(({ from, text, atMs }) => {
    const result = from === 'systemd' ? /Failed with result '([a-z-]{1,20})'/u.exec(text)?.[1] : undefined;
    return result === undefined ? [] : [{ atMs, result }];
  });
  const last = failures.at(-1);
  if (last === undefined || crashes.firstMs !== undefined) return crashes;
  const end = crashes.end ?? { result: last.result };
  // The present series begins after the last long pause between two failures.
  const seriesStart = failures.findLastIndex(
    ({ atMs }, index) => atMs - (failures[index - 1]?.atMs ?? 0) > RELAPSE_WINDOW_MS,
  );
  const seriesFailures = failures.slice(seriesStart);
  // The fetched lines may be too few to reach back to the earlier crashes.
  if (seriesFailures.length === 1 && last.atMs - (lines[0]?.atMs ?? 0) <= RELAPSE_WINDOW_MS)
    return { ...crashes, end };
  return {
    ...crashes,
    end,
    count: seriesFailures.length,
    firstMs: crashes.lastMs - last.atMs + (seriesFailures[0]?.atMs ?? 0),
  };
};

/** The count and times (by this host's clock) of an instance's crashes, and the last result; undefined once over. */
const crashesOf = ({ node, unit }: InstanceState, cluster: ClusterHealth) => {
  const snapshot = cluster.facts.units.get(node);
  if (unit?.crashes === undefined || snapshot === undefined) return undefined;
  const crashes = withJournal(unit.crashes, logLinesOn(cluster, node, unit.unit));
  const upMs = elapsedOnNode(snapshot, unit.activeEnterMs, cluster.atMs) ?? 0;
  const hasEnded =
    !isCrashing(unit) &&
    (crashes.lastMs < AFTER_BOOT_GRACE_MS ||
      upMs >= seriesQuietMs(episodeIntervalMs(crashes) ?? crashes.gapMs));
  const clock = cluster.facts.clocks.get(node) ?? [];
  const lastCrashMs = localTimeAt(clock, crashes.lastMs);
  if (crashes.count < RESTARTS_TO_LOOP || hasEnded || lastCrashMs === undefined) return undefined;
  const lastMs = Math.min(lastCrashMs, cluster.atMs);
  // In whole seconds, so that the cause stays the same from one reading of the node's clock to the next.
  const floorToSecond = (ms: number): number => Math.floor(ms / 1000) * 1000;
  const firstMs = crashes.firstMs && floorToSecond(lastMs) - floorToSecond(crashes.lastMs - crashes.firstMs);
  const recurrence = { count: crashes.count, firstMs, lastMs: floorToSecond(lastMs) };
  return { recurrence, end: crashes.end ?? { result: '' } };
};

/** One series for each service that keeps crashing, with the numbers of the instance that crashed last. */
const crashSeries = (cluster: ClusterHealth): readonly FaultSeries[] => {
  const crashingInstances = [];
  for (const instance of cluster.instances.values()) {
    const crashes = instance.unit?.crashes && crashesOf(instance, cluster);
    if (crashes !== undefined) crashingInstances.push({ instance, ...crashes });
  }
  return [...Map.groupBy(crashingInstances, ({ instance }) => instance.service)].map(([service, group]) => {
    const { recurrence, end } = group.reduce((a, b) => (b.recurrence.lastMs > a.recurrence.lastMs ? b : a));
    return {
      kind: 'failed',
      subjects: group.map(({ instance }) => instanceSubject(instance)),
      nodes: group.map(({ instance }) => instance.node),
      services: [service],
      why: failedText({ kind: 'failed', state: 'crashing', end, restarts: 0 }),
      ...recurrence,
    };
  });
};

/** The nodes that keep booting, and the services that somebody keeps restarting. */
const restartSeries = (cluster: ClusterHealth): readonly FaultSeries[] =>
  cluster.inventory.nodes.flatMap(({ name: node }) =>
    [...(cluster.facts.restarts.get(node)?.series ?? [])].flatMap(([key, recurrence]): FaultSeries | [] => {
      const { count, firstMs = 0, lastMs, after } = recurrence;
      const quietMs = Math.max(
        seriesQuietMs(episodeIntervalMs(recurrence)),
        key === BOOT_SERIES_KEY ? RELAPSE_WINDOW_MS : 0,
      );
      if (count < EPISODES_TO_RECUR || cluster.atMs - lastMs >= quietMs) return [];
      if (key === BOOT_SERIES_KEY) return bootLoop(node, recurrence);
      const series = { count, firstMs, lastMs, kind: 'recurring' as const, nodes: [node] };
      const service = serviceByUnit(cluster.topology, key);
      const unit = unitOn(cluster, node, key);
      if (!service || !unit || service.job || unit.triggers || mayBeIntended(recurrence)) return [];
      // systemd restarts a unit with those that it requires.
      const requiredUnits = service.requires.flatMap((name) => unitOn(cluster, node, name) ?? []);
      if (requiredUnits.some((other) => stoppedAtSameTime(unit, other))) return [];
      const subjects = [instanceSubject({ service: service.name, node })];
      const description = `it is restarted${after ? `, each time just after ${unitLabel(after)} starts` : ''}`;
      return { ...series, subjects, services: [service.name], why: description };
    }),
  );

/** A check that was under way at a crash may still pass, ms. */
const LATE_PASS_MS = 2000;

/**
 * Whether the cause's instances have passed a check since the episode before the last, or have no checks and run for a
 * while each time. If not, they are simply down.
 */
export const worksBetweenEpisodes = ({ subjects, recurrence }: Finding, cluster: ClusterHealth): boolean => {
  const intervalMs = recurrence && episodeIntervalMs(recurrence);
  if (recurrence === undefined || intervalMs === undefined) return false;
  const sinceMs = recurrence.lastMs - intervalMs + LATE_PASS_MS;
  return instancesAmong(cluster, subjects).some(({ unit, checks }) => {
    if (unit && isDownForGood(unit)) return false;
    if (unit && checks.length === 0) return runsLongEnough(unit, intervalMs);
    return checks.some(({ id }) => (cluster.facts.checks.get(id)?.lastOk?.atMs ?? 0) > sinceMs);
  });
};

export const recurringSentence = ({ where, why }: Pick<Finding, 'where' | 'why'>): string =>
  `${where} fails repeatedly: ${why}.`;

/** The error with which the first of the subjects has crashed last. */
const crashLogOf = ([subject]: readonly Subject[], cluster: ClusterHealth): string | undefined =>
  subject && readFailureLog(subject, cluster).log;

const describeSeries = (series: FaultSeries, cluster: ClusterHealth): Detection => {
  const { kind, subjects, nodes, services, why, count, firstMs, lastMs } = series;
  const isOfNodes = subjects.every((subject) => subject.kind === 'node');
  const location = [isOfNodes ? '' : listNames(services), listNodes(nodes)].filter(Boolean).join(' on ');
  const worksNowText = cluster.counts.ok === cluster.instances.size ? 'It works at this moment. ' : '';
  return {
    subjects,
    services,
    where: location,
    why,
    episodeKind: kind,
    log: kind === 'failed' ? crashLogOf(subjects, cluster) : undefined,
    recurrence: { count, firstMs, lastMs },
    sinceMs: firstMs ?? lastMs,
    priority: 'minor',
    summary: recurringSentence({ where: location, why }),
    impact: `${worksNowText}Users may notice each time that it fails.`,
    advice: ({ instances }) =>
      instances ? `${READ_LOG} ${instances}` : `look for an intermittent fault: ${location}`,
  };
};

/** One crash proves no fault. But the unit has to run for this long before it counts as healthy again, ms. */
const PROBATION_MS = 60_000;

/** When the instance crashed, if that was its first crash, is recent, and systemd restarts it; usually undefined. */
const firstCrashMs = ({ node, unit }: InstanceState, cluster: ClusterHealth): number | undefined => {
  if (unit?.crashes?.count !== 1 || hasFailed(unit) || unit.crashes.lastMs < AFTER_BOOT_GRACE_MS)
    return undefined;
  const crashMs = localTimeAt(cluster.facts.clocks.get(node) ?? [], unit.crashes.lastMs) ?? 0;
  return cluster.atMs - crashMs < PROBATION_MS ? Math.floor(crashMs / 1000) * 1000 : undefined;
};

/**
 * The sentence about a single instance that has crashed once; else undefined. It holds while the unit is down, starts
 * and works again, so the headline need not follow those states.
 */
export const firstCrashSentence = (
  subjects: readonly Subject[],
  cluster: ClusterHealth,
): string | undefined => {
  const [instance] = subjects.length === 1 ? instancesAmong(cluster, subjects) : [];
  if (instance === undefined || firstCrashMs(instance, cluster) === undefined) return undefined;
  return `${serviceTitle(cluster.topology, instance.service)} has just crashed on ${instance.node}.`;
};

const describeFirstCrash = (instance: InstanceState, cluster: ClusterHealth): Detection | [] => {
  const sinceMs = instance.verdict === 'ok' ? firstCrashMs(instance, cluster) : undefined;
  if (sinceMs === undefined) return [];
  const subjects = [instanceSubject(instance)];
  const log = crashLogOf(subjects, cluster);
  return {
    subjects,
    role: 'anomaly',
    summary: firstCrashSentence(subjects, cluster),
    impact: `${managerName(instance.unit?.unit ?? '')} ${isUp(instance.unit) ? 'has restarted' : 'will restart'} it. ${log ? `Its last error: ${log}` : 'It is not known yet whether it crashes again.'}`,
    sinceMs,
  };
};

export const recurring: Detector = {
  kind: 'recurring',
  title: 'Intermittent fault',
  condition:
    'A crash, a restart, a reboot or another fault keeps recurring. A first crash is only an anomaly.',
  isBetweenEpisodes: true,
  suggestsUndo: true,
  detect: (cluster, history) => {
    const recurringSeries = history.filter(
      (series) => series.count >= EPISODES_TO_RECUR && !hasSeriesEnded(series, cluster.atMs),
    );
    // Without fresh data, it is not known whether the fault is absent at the moment.
    const isObserved = ({ services }: FaultSeries): boolean =>
      services.length === 0 || services.some((name) => membersOf(cluster, name).some(({ stale }) => !stale));
    return [
      ...[...cluster.instances.values()].flatMap((instance) => describeFirstCrash(instance, cluster)),
      ...[...crashSeries(cluster), ...recurringSeries]
        .filter(isObserved)
        .map((series) => describeSeries(series, cluster)),
      // Each stop or boot is a short-lived cause. Their repetition is a separate cause that persists between them.
      ...restartSeries(cluster).map((series) => ({
        ...describeSeries(series, cluster),
        isRestartSeries: true,
      })),
    ];
  },
};
