/**
 * Condenses the list of what is new for a quiet day. An action, a closed incident and a boot are one line each, into
 * which the log lines, findings and unit starts of their time are folded. The events view has them all. Pure.
 */

import { isWorse } from '../diagnose/health/rollup.ts';
import { jobsOf } from '../diagnose/signals/jobs.ts';
import type { Cluster, ClusterEvent } from '../model/cluster.ts';
import { groupsOf } from '../model/collections.ts';
import { changesOn, isProblemVerdict } from '../model/lookup.ts';
import { splitInstanceId } from '../model/resource-ref.ts';
import { sortByScores } from '../model/sort-by-scores.ts';
import { formatAge } from '../model/text/durations.ts';
import { plural } from '../model/text/phrases.ts';
import { allDependencies } from '../model/topology/graph.ts';
import type { Topology } from '../model/topology.ts';
import { isOperatorActionEvent, type OperatorActionEvent } from './incident/action-events.ts';
import { type IncidentEvent, incidentEvent, isIncidentEvent } from './incident/incident-events.ts';
import { isOfCluster, splitIntoIncidents } from './incident/incident-times.ts';
import { wasRunningOn } from './incident/operator-actions.ts';
import { isActionOrIncident, isChange, isRepeatingLine, type NewsEntry } from './news-entry.ts';
import { isNodeEvent } from './node-events.ts';

/** A program logs a fault this long before a console notices it, and goes on this long after its end, ms. */
const MARGIN_MS = { before: 30_000, after: 60_000 };
/** The services of a node have started and settled this long after its boot, ms. */
const BOOT_MS = 120_000;
/** A unit has logged its start or stop within this time, ms. */
const UNIT_JOB_MS = 30_000;

type Period = { readonly fromMs: number; readonly toMs: number };

const isWithin = (atMs: number, periods: readonly Period[]): boolean =>
  periods.some(({ fromMs, toMs }) => atMs >= fromMs && atMs <= toMs);

const withMargins = ({ fromMs, toMs }: Period): Period => ({
  fromMs: fromMs - MARGIN_MS.before,
  toMs: toMs + MARGIN_MS.after,
});

const periodOf = ({ action: { atMs, end } }: OperatorActionEvent): Period => ({
  fromMs: atMs,
  toMs: end?.atMs ?? atMs,
});

/** The ended incidents: those of the recording, and those that only the changes of the verdict show. */
const incidentsIn = (events: readonly ClusterEvent[]): readonly IncidentEvent[] => {
  const recorded = events.filter(isIncidentEvent);
  const changes = events
    .filter((event) => isOfCluster(event) && event.from !== undefined)
    .toSorted((one, other) => one.atMs - other.atMs);
  const others = splitIntoIncidents(changes).flatMap(({ fromMs, toMs }) => {
    if (
      toMs === undefined ||
      recorded.some(({ incident }) => incident.fromMs <= toMs && incident.toMs >= fromMs)
    )
      return [];
    const [worst] = changes
      .filter(({ atMs, to }) => atMs >= fromMs && atMs <= toMs && isProblemVerdict(to))
      .toSorted((one, other) => Number(isWorse(other.to, one.to)) - Number(isWorse(one.to, other.to)));
    return worst
      ? incidentEvent({ fromMs, toMs, verdict: worst.to, sentence: worst.reason, worstUntilMs: toMs })
      : [];
  });
  return [...recorded, ...others];
};

/** Whether the incident is the expected interruption of an action that went well. */
export const isPartOf = (incident: Period, event: OperatorActionEvent): boolean => {
  const period = periodOf(event);
  return (
    event.to === 'ok' && isWithin(incident.fromMs, [period]) && incident.toMs <= withMargins(period).toMs
  );
};

const lineOf = (event: ClusterEvent, source: string, text: string): NewsEntry => ({
  event,
  atMs: event.atMs,
  nodes: [],
  source,
  text,
  count: 1,
  severity: 'info',
});

const actionLine = (event: OperatorActionEvent, incidents: readonly IncidentEvent[]): NewsEntry => {
  const { operator, description, end } = event.action;
  const faultMs = incidents
    .filter((one) => isPartOf(one.incident, event))
    .reduce((sum, { incident }) => sum + incident.toMs - incident.fromMs, 0);
  // What a success has cost matters more than that its targets are healthy.
  const [result, ...costs] = end?.detail.split('; ') ?? [];
  const details = event.to === 'ok' ? [...costs, result] : [result, ...costs];
  const results = new Set([end?.outcome, faultMs > 0 && `${formatAge(faultMs)} of faults`, ...details]);
  return lineOf(
    event,
    operator,
    [description, [...results].filter(Boolean).join('; ')].filter(Boolean).join(': '),
  );
};

/** The times in which nodes have shut down or booted. Their neighbours log about that, too. */
const bootPeriods = ({ facts }: Cluster): readonly Period[] =>
  [...facts.changes.values()].flatMap(({ changes }) =>
    changes.flatMap(({ kind, atMs }): Period | [] => {
      if (kind === 'boot') return { fromMs: atMs - MARGIN_MS.before, toMs: atMs + BOOT_MS };
      return kind === 'shutdown' ? withMargins({ fromMs: atMs, toMs: atMs }) : [];
    }),
  );

type Folds = {
  readonly cluster: Cluster;
  readonly actions: readonly OperatorActionEvent[];
  readonly boots: readonly Period[];
  /** The times of all incidents and boots. */
  readonly busyPeriods: readonly Period[];
  /** The entries about starts and stops of units, and about the commands for them. */
  readonly unitChanges: readonly NewsEntry[];
  /** The units that timers start. */
  readonly jobUnits: ReadonlySet<string | undefined>;
};

/** Whether the entry follows a start or stop of its own service, or a command for that on its node. */
const followsUnitChange = (entry: NewsEntry, { unitChanges }: Folds): boolean =>
  unitChanges.some((change) => {
    const isCommand = isNodeEvent(change.event) && change.event.report.controlsUnits;
    const isRelated = isCommand || (change.source === entry.source && !unitChanges.includes(entry));
    const delayMs = entry.atMs - change.atMs;
    return (
      isRelated &&
      delayMs >= -1000 &&
      delayMs < UNIT_JOB_MS &&
      entry.nodes.some((node) => change.nodes.includes(node))
    );
  });

/** An action explains the entries of its services and of their users, and the ordinary lines of its nodes. */
const isExplainedBy = (event: OperatorActionEvent, entry: NewsEntry, topology: Topology): boolean => {
  const { atMs, nodes, source, severity } = entry;
  if (!isWithin(atMs, [withMargins(periodOf(event))])) return false;
  const services = [source, ...allDependencies(topology, source)];
  return event.action.targets.some((target) => {
    const { name: service, node } = splitInstanceId(target);
    return node && services.includes(service) ? true : severity !== 'error' && nodes.includes(node || target);
  });
};

/** cron logs each start of a job, which the list of what is due has. */
const CRON_START = /^\(\S{1,64}\) CMD \(/u;

const isFolded = (entry: NewsEntry, folds: Folds): boolean => {
  const { event, atMs, nodes, severity, text } = entry;
  const { cluster, actions, boots, busyPeriods } = folds;
  const isExplained =
    isWithin(atMs, busyPeriods) || actions.some((action) => isExplainedBy(action, entry, cluster.topology));
  if (!isNodeEvent(event)) return isExplained;
  if (CRON_START.test(text)) return true;
  const { label, line, unit } = event.report;
  // A line that goes on is not over, but after a node's first boot, every steady line is new.
  if (isRepeatingLine(event)) return severity === 'info' && isWithin(atMs, boots);
  if (line === undefined && folds.jobUnits.has(unit)) return true;
  if (unit !== undefined) return isExplained || followsUnitChange(entry, folds);
  // Files and packages are worth their own lines, whoever has changed them.
  if (['file', 'package', 'switch'].includes(label)) return false;
  const isOfAction = nodes.some((node) => actions.some(({ action }) => wasRunningOn(action, node, atMs)));
  const hasBootedSince = (node: string): boolean =>
    changesOn(cluster.facts, node).some((change) => change.kind === 'boot' && change.atMs > atMs);
  return isOfAction || (label === 'shutdown' && nodes.every(hasBootedSince));
};

/** One piece of work logs its ordinary lines, and changes the files of all nodes, within these times, ms. */
const BURST_MS = { lines: 5000, files: 300_000 };

const isFileChange = ({ event }: NewsEntry): boolean => isNodeEvent(event) && event.report.label === 'file';

const burstOf = (entry: NewsEntry): unknown => {
  const { severity, source, nodes, atMs } = entry;
  if (isFileChange(entry)) return Math.floor(atMs / BURST_MS.files);
  return severity === 'info' && !isChange(entry)
    ? `${source} ${nodes} ${Math.floor(atMs / BURST_MS.lines)}`
    : entry;
};

/** Keeps the first entry of each burst, and counts the others with it. */
const withBurstsFolded = (entries: readonly NewsEntry[]): readonly NewsEntry[] =>
  groupsOf(entries, burstOf).map((burst) => {
    const [first, ...others] = burst;
    if (others.length === 0) return first;
    const nodes = [...new Set(burst.flatMap((entry) => entry.nodes))].toSorted();
    const text = isFileChange(first)
      ? `${first.text.split(/,| and | changed$/u)[0]} and other files changed`
      : `${first.text} (+${plural(others.length, 'line')})`;
    return { ...first, nodes, text, count: 1 };
  });

/** What an operator asks first in the morning: what went wrong or was done, what still fails, and what has changed. */
const weightOf = (entry: NewsEntry): number => {
  const { event, severity } = entry;
  if (isActionOrIncident(entry)) return 4;
  if (isRepeatingLine(event)) return 3;
  return isChange(entry) ? 2 : Number(severity !== 'info');
};

/** A source gets this many lines before the others have their turn. */
const LINES_PER_TURN = 2;

/** The sources take turns, so that a talkative one cannot crowd out the others. */
const byImportance = (entries: readonly NewsEntry[]): readonly NewsEntry[] => {
  const newestFirst = sortByScores(entries, ({ atMs }) => [atMs]);
  const turns = groupsOf(newestFirst, (entry) => `${weightOf(entry)} ${entry.source}`).flatMap((group) =>
    group.map((entry, index) => ({ entry, turn: Math.floor(index / LINES_PER_TURN) })),
  );
  return sortByScores(turns, ({ entry, turn }) => [-turn, weightOf(entry), entry.atMs]).map(
    ({ entry }) => entry,
  );
};

/**
 * Returns the lines since `fromMs`, the most important first. `entries` are the
 * findings and what the nodes have reported, and `events` has the actions, the incidents and the changes of the verdict.
 */
export const digestOf = (
  cluster: Cluster,
  entries: readonly NewsEntry[],
  events: readonly ClusterEvent[],
  fromMs: number,
): readonly NewsEntry[] => {
  // A command that was run by hand has its line among the entries.
  const actions = events.filter(isOperatorActionEvent).filter(({ action }) => !action.isManual);
  const incidents = incidentsIn(events);
  const boots = bootPeriods(cluster);
  const folds: Folds = {
    cluster,
    actions,
    boots,
    busyPeriods: [...incidents.map(({ incident }) => withMargins(incident)), ...boots],
    jobUnits: new Set([...jobsOf(cluster).values()].flat().flatMap(({ timer }) => timer?.unit ?? [])),
    unitChanges: entries.filter(
      ({ event }) =>
        isNodeEvent(event) && !event.report.line && (event.report.unit ?? event.report.controlsUnits),
    ),
  };
  const lines = [
    ...actions.map((event) => actionLine(event, incidents)),
    ...incidents
      .filter(({ incident }) => !actions.some((action) => isPartOf(incident, action)))
      .map((event) => lineOf(event, 'incident', event.reason)),
    ...withBurstsFolded(entries.filter((entry) => !isFolded(entry, folds))),
  ];
  return byImportance(lines.filter(({ atMs }) => atMs >= fromMs));
};
