/** Lists what an operator checks in the morning: certificates, pending restarts and reboots, disks, and jobs. Pure. */

import { hostFaultText } from '../diagnose/reasons/host-text.ts';
import { expiryMsOf } from '../model/checks/certificates.ts';
import { groupsOf } from '../model/collections.ts';
import { sortByScores } from '../model/sort-by-scores.ts';
import { formatAge } from '../model/text/durations.ts';
import { nodeRanges } from '../model/text/name-lists.ts';
import { plural } from '../model/text/phrases.ts';
import { ENTRY_POINT_SERVICE } from '../model/topology.ts';
import { displayedCluster, oncePerState } from './derived.ts';
import { FULL_PERCENT } from './figures.ts';
import { jobCells, jobSummariesOf, jobWord, lastSuccessOf } from './job-summaries.ts';
import { type NodeMeter, nodeMetersOf } from './node-meters.ts';
import { type AppState, displayedData } from './state.ts';
import { nodeRowId } from './subjects.ts';
import { drawnSpan, SPANS } from './trends.ts';
import { needsRestart, rebootReasonOf } from './versions.ts';

export type DueItem = {
  readonly kind: 'certificate' | 'reboot' | 'restart' | 'disk' | 'job';
  readonly subject: string;
  readonly text: string;
  /** The item asks for work soon. The others only show that nothing is needed yet. */
  readonly isUrgent: boolean;
};

const DAY_MS = 86_400_000;

const daysText = (ms: number): string =>
  ms < 2 * DAY_MS ? formatAge(ms) : plural(Math.floor(ms / DAY_MS), 'day');

/** One item for each service, about its certificate that expires first. */
const certificateItems = (state: AppState): readonly DueItem[] => {
  const { facts, cluster, nowMs } = displayedData(state);
  const seen = [...facts.checks.values()]
    .flatMap(({ target, lastOk }) =>
      lastOk?.certificate ? { target, expiryMs: expiryMsOf(lastOk.certificate) } : [],
    )
    .map(({ target, expiryMs }) => ({
      subject: target.service === ENTRY_POINT_SERVICE ? target.serverName : target.service,
      expiryMs,
      isUrgent: cluster.instances.get(target.instance)?.reason?.kind === 'certificate-expiring',
    }))
    .toSorted((one, other) => one.expiryMs - other.expiryMs);
  const earliest = groupsOf(seen, ({ subject }) => subject).map(([first]) => first);
  // Many services often share one certificate.
  return groupsOf(earliest, ({ expiryMs }) => Math.floor((expiryMs - nowMs) / DAY_MS)).map(
    ([{ subject, expiryMs, isUrgent }, ...others]) => ({
      kind: 'certificate',
      subject: others.length === 0 ? subject : `${subject} +${others.length}`,
      text: expiryMs > nowMs ? `expires in ${daysText(expiryMs - nowMs)}` : 'has expired',
      isUrgent,
    }),
  );
};

const rebootItems = (state: AppState): readonly DueItem[] => {
  const nodes = state.inventory.nodes.flatMap(({ name }) => {
    const reason = rebootReasonOf(state, name);
    return reason === undefined ? [] : { name, reason };
  });
  return groupsOf(nodes, ({ reason }) => reason).map((group) => ({
    kind: 'reboot',
    subject: nodeRanges(group.map(({ name }) => name)),
    text: group[0].reason,
    isUrgent: true,
  }));
};

/** A reboot restarts everything on its node. */
const restartItems = (state: AppState): readonly DueItem[] => {
  const outdated = [...displayedCluster(state).instances.values()].filter(
    (instance) => needsRestart(state, instance) && rebootReasonOf(state, instance.node) === undefined,
  );
  return groupsOf(outdated, ({ service }) => service).map((group) => ({
    kind: 'restart',
    subject: group[0].service,
    text: `outdated on ${nodeRanges(group.map(({ node }) => node))}`,
    isUrgent: true,
  }));
};

/** A trend needs this much growth in this much time, and is reported up to `horizonMs` ahead. */
const DISK_TREND = { percent: 2, overMs: DAY_MS / 8, horizonMs: 30 * DAY_MS };

/** When the node's fullest disk will be full at the rate of the last day, ms from now; undefined if it hardly grows. */
const diskFullInMs = (state: AppState, { node, disk = 0 }: NodeMeter): number | undefined => {
  const { samples = [], slotMs = 0 } = drawnSpan(state, SPANS[2]) ?? {};
  const values = samples.map((sample) => sample?.get(nodeRowId(node.name))?.disk);
  const firstIndex = values.findIndex((value) => value !== undefined);
  const growth = disk - (values[firstIndex] ?? disk);
  const overMs = (values.length - 1 - firstIndex) * slotMs;
  const middle = values[Math.floor((firstIndex + values.length) / 2)] ?? disk;
  // One jump, as by a new release, is no trend.
  const isSustained = middle > disk - growth && middle < disk;
  if (!isSustained || growth < DISK_TREND.percent || overMs < DISK_TREND.overMs) return undefined;
  const ms = ((100 - disk) / growth) * overMs;
  return ms <= DISK_TREND.horizonMs ? ms : undefined;
};

const diskItems = (state: AppState): readonly DueItem[] =>
  nodeMetersOf(state).flatMap((meter): DueItem | [] => {
    const { node, disk = 0, fullestDisk } = meter;
    const item = { kind: 'disk', subject: node.name, isUrgent: true } as const;
    const fault = node.hostFaults.find(({ kind }) => kind === 'filling');
    if (fault !== undefined) return { ...item, text: hostFaultText(fault) };
    const fullInMs = diskFullInMs(state, meter);
    if (fullestDisk === undefined || (fullInMs === undefined && disk < FULL_PERCENT)) return [];
    const outlook =
      fullInMs === undefined ? `is ${disk} % full` : `will be full in about ${daysText(fullInMs)}`;
    return { ...item, text: `${fullestDisk.mount} ${outlook}` };
  });

/** The jobs that are not the distribution's, the one whose success is oldest first. */
const jobItems = (state: AppState): readonly DueItem[] => {
  const { cluster, nowMs } = displayedData(state);
  const jobs = jobSummariesOf(cluster).filter(({ isFolded }) => !isFolded);
  return sortByScores(jobs, ({ shown }) => [-(lastSuccessOf(shown)?.atMs ?? 0)]).map(
    ({ name, shown, verdict }) => {
      const { lastRun, lastSuccess } = jobCells(shown, nowMs);
      const lastRunText = shown.runs.length === 0 ? 'no run is logged' : `${jobWord(shown)} ${lastRun}`;
      const problem = verdict === 'ok' ? '' : `${jobWord(shown)}; `;
      const text = lastSuccessOf(shown) ? `${problem}last succeeded ${lastSuccess}` : lastRunText;
      return { kind: 'job', subject: name, text, isUrgent: verdict !== 'ok' };
    },
  );
};

/** The urgent items first. Among equals the kinds take turns, so that many jobs cannot hide a certificate. */
export const dueItemsOf = oncePerState((state): readonly DueItem[] => {
  const items = [certificateItems, rebootItems, restartItems, diskItems, jobItems].flatMap((itemsOf) =>
    itemsOf(state).map((item, turn) => ({ item, turn })),
  );
  return sortByScores(items, ({ item, turn }) => [item.isUrgent, -turn]).map(({ item }) => item);
});
