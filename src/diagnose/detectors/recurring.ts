/**
 * Detects intermittent faults: a unit that crashes repeatedly, a unit or node that somebody keeps restarting, and any
 * other cause of which earlier evaluations have counted several episodes. The fault remains one cause between its
 * episodes, so the verdict does not flicker. During an episode, `link/recurrence.ts` joins it with the present cause.
 */

import { ourTimeAt } from '../../facts/node-clock.ts';
import { unitLabel } from '../../model/actions/action-name.ts';
import type { ClusterHealth, InstanceState } from '../../model/cluster.ts';
import { instanceSubject, nodeSubject } from '../../model/finding.ts';
import { logLinesOn, membersOf, unitOn } from '../../model/lookup.ts';
import type { CrashSeries, LogLine } from '../../model/observation.ts';
import type { FaultSeries } from '../../model/series.ts';
import {
  APART_MS,
  BOOT_MS,
  BOOTS,
  EPISODES_TO_RECUR,
  everyMsOf,
  hasEnded,
  quietMsOf,
} from '../../model/series.ts';
import { listNames, listNodes } from '../../model/text/name-lists.ts';
import { serviceByUnit } from '../../model/topology/graph.ts';
import { elapsedOnNode, isCrashing, RESTARTS_TO_LOOP } from '../../model/unit.ts';
import { wentTogether } from '../health/unit-verdict.ts';
import { failedText } from '../reasons/units.ts';
import { READ_LOG } from '../steps/proposal.ts';
import type { Detection, Detector } from './detector.ts';

/** Restarts that have recurred for longer than this many ms are assumed to be intended. */
const ROUTINE_MS = 12 * 3_600_000;

/** Adds the times and the result from the journal to a series of crashes that began before the first snapshot. */
const withJournal = (crashes: CrashSeries, lines: readonly LogLine[]): CrashSeries => {
  const ends = lines.flatMap(({ from, text, atMs }) => {
    const result = from === 'systemd' ? /Failed with result '([a-z-]{1,20})'/u.exec(text)?.[1] : undefined;
    return result === undefined ? [] : [{ atMs, result }];
  });
  const last = ends.at(-1);
  if (last === undefined || crashes.firstMs !== undefined) return crashes;
  const end = crashes.end ?? { result: last.result };
  const run = ends.slice(ends.findLastIndex(({ atMs }, at) => atMs - (ends[at - 1]?.atMs ?? 0) > APART_MS));
  // The fetched lines may be too few to reach back to the earlier crashes.
  if (run.length === 1 && last.atMs - (lines[0]?.atMs ?? 0) <= APART_MS) return { ...crashes, end };
  return { ...crashes, end, count: run.length, firstMs: crashes.lastMs - last.atMs + (run[0]?.atMs ?? 0) };
};

/** The count and times (by this host's clock) of an instance's crashes, and the last result; undefined once over. */
const crashesOf = ({ node, unit }: InstanceState, cluster: ClusterHealth) => {
  const snapshot = cluster.facts.units.get(node);
  if (unit?.crashes === undefined || snapshot === undefined) return undefined;
  const crashes = withJournal(unit.crashes, logLinesOn(cluster, node, unit.unit));
  const upMs = elapsedOnNode(snapshot, unit.activeEnterMs, cluster.atMs) ?? 0;
  const hasEnded =
    !isCrashing(unit) && (crashes.lastMs < BOOT_MS || upMs >= quietMsOf(everyMsOf(crashes) ?? crashes.gapMs));
  const clock = cluster.facts.clocks.get(node) ?? [];
  const notedMs = ourTimeAt(clock, crashes.lastMs);
  if (crashes.count < RESTARTS_TO_LOOP || hasEnded || notedMs === undefined) return undefined;
  const lastMs = Math.min(notedMs, cluster.atMs);
  // In whole seconds, so that the cause stays the same from one reading of the node's clock to the next.
  const floorToSecond = (ms: number): number => Math.floor(ms / 1000) * 1000;
  const firstMs = crashes.firstMs && floorToSecond(lastMs) - floorToSecond(crashes.lastMs - crashes.firstMs);
  const rhythm = { count: crashes.count, firstMs, lastMs: floorToSecond(lastMs) };
  return { rhythm, end: crashes.end ?? { result: '' } };
};

/** One series for each service that keeps crashing, with the numbers of the instance that crashed last. */
const crashSeries = (cluster: ClusterHealth): readonly FaultSeries[] => {
  const crashed = [];
  for (const instance of cluster.instances.values()) {
    const crashes = instance.unit?.crashes && crashesOf(instance, cluster);
    if (crashes !== undefined) crashed.push({ instance, ...crashes });
  }
  return [...Map.groupBy(crashed, ({ instance }) => instance.service)].map(([service, all]) => {
    const { rhythm, end } = all.reduce((a, b) => (b.rhythm.lastMs > a.rhythm.lastMs ? b : a));
    return {
      kind: 'failed',
      subjects: all.map(({ instance }) => instanceSubject(instance)),
      nodes: all.map(({ instance }) => instance.node),
      services: [service],
      why: failedText({ kind: 'failed', state: 'crashing', end, restarts: 0 }),
      ...rhythm,
    };
  });
};

/** The nodes that keep booting, and the services that somebody keeps restarting. */
const restartSeries = (cluster: ClusterHealth): readonly FaultSeries[] =>
  cluster.inventory.nodes.flatMap(({ name: node }) =>
    [...(cluster.facts.restarts.get(node)?.series ?? [])].flatMap(([key, rhythm]): FaultSeries | [] => {
      const { count, firstMs = 0, lastMs, after } = rhythm;
      const quietMs = Math.max(quietMsOf(everyMsOf(rhythm)), key === BOOTS ? APART_MS : 0);
      if (count < EPISODES_TO_RECUR || cluster.atMs - lastMs >= quietMs) return [];
      const series = { count, firstMs, lastMs, kind: 'recurring', nodes: [node] };
      if (key === BOOTS) return { ...series, subjects: [nodeSubject(node)], services: [], why: 'it reboots' };
      const [service, unit] = [serviceByUnit(cluster.topology, key), unitOn(cluster, node, key)];
      if (!service || !unit || service.job || unit.triggers || lastMs - firstMs > ROUTINE_MS) return [];
      // systemd restarts a unit with those that it requires.
      const required = service.requires.flatMap((name) => unitOn(cluster, node, name) ?? []);
      if (required.some((other) => wentTogether(unit, other))) return [];
      const subjects = [instanceSubject({ service: service.name, node })];
      const why = `it is restarted${after ? `, each time just after ${unitLabel(after)} starts` : ''}`;
      return { ...series, subjects, services: [service.name], why };
    }),
  );

const describe = (series: FaultSeries, cluster: ClusterHealth): Detection => {
  const { kind, subjects, nodes, services, why, count, firstMs, lastMs } = series;
  const isOfNodes = subjects.every((subject) => subject.kind === 'node');
  const where = [isOfNodes ? '' : listNames(services), listNodes(nodes)].filter(Boolean).join(' on ');
  const worksNow = cluster.counts.ok === cluster.instances.size ? 'It works at this moment. ' : '';
  return {
    subjects,
    services,
    where,
    why,
    episodeKind: kind,
    rhythm: { count, firstMs, lastMs },
    sinceMs: firstMs ?? lastMs,
    priority: 'minor',
    summary: `${where} fails repeatedly: ${why}.`,
    impact: `${worksNow}Users may notice each time that it fails.`,
    advice: ({ instances }) =>
      instances ? `${READ_LOG} ${instances}` : `look for an intermittent fault: ${where}`,
  };
};

export const recurring: Detector = {
  kind: 'recurring',
  title: 'Intermittent fault',
  condition:
    'A crash, a restart, a reboot or another cause has occurred at least three times in short succession.',
  isBetweenEpisodes: true,
  suggestsUndo: true,
  detect: (cluster, history) => {
    const counted = history.filter(
      (series) => series.count >= EPISODES_TO_RECUR && !hasEnded(series, cluster.atMs),
    );
    // Without fresh data, it is not known whether the fault is absent at the moment.
    const isObserved = ({ services }: FaultSeries): boolean =>
      services.length === 0 || services.some((name) => membersOf(cluster, name).some(({ stale }) => !stale));
    return [
      ...[...crashSeries(cluster), ...counted].filter(isObserved).map((series) => describe(series, cluster)),
      // Each stop or boot is a short-lived cause. Their repetition is a separate cause that persists between them.
      ...restartSeries(cluster).map((series) => ({ ...describe(series, cluster), isRestartSeries: true })),
    ];
  },
};
