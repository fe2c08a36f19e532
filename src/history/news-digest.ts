/**
 * Condenses the list of what is new for a quiet day. An action, a closed incident and a boot are one line each, into
 * which the log lines, findings and unit starts of their time are folded. The events view has them all. Pure.
 */

import { isWorse } from '../diagnose/health/rollup.ts';
import { jobsOf } from '../diagnose/signals/jobs.ts';
import type { Cluster, ClusterEvent } from '../model/cluster.ts';
import { isProblemVerdict } from '../model/lookup.ts';
import { sortByScores } from '../model/sort-by-scores.ts';
import { formatAge } from '../model/text/durations.ts';
import { isOperatorActionEvent, type OperatorActionEvent } from './incident/action-events.ts';
import { type IncidentEvent, incidentEvent, isIncidentEvent } from './incident/incident-events.ts';
import { isOfCluster, splitIntoIncidents } from './incident/incident-times.ts';
import { wasRunningOn } from './incident/operator-actions.ts';
import { isRepeatingLine, type NewsEntry } from './news-entry.ts';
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
const isPartOf = ({ incident }: IncidentEvent, event: OperatorActionEvent): boolean => {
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
    .filter((one) => isPartOf(one, event))
    .reduce((sum, { incident }) => sum + incident.toMs - incident.fromMs, 0);
  const results = new Set([end?.outcome, faultMs > 0 && `${formatAge(faultMs)} of faults`, end?.detail]);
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
  readonly actions: readonly OperatorActionEvent[];
  readonly boots: readonly Period[];
  /** The times of all actions, incidents and boots. */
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

const isFolded = (entry: NewsEntry, folds: Folds): boolean => {
  const { event, atMs, nodes, severity } = entry;
  const { actions, boots, busyPeriods } = folds;
  if (!isNodeEvent(event)) return isWithin(atMs, busyPeriods);
  const { label, line, unit } = event.report;
  // A line that goes on is not over, but after a node's first boot, every steady line is new.
  if (isRepeatingLine(event)) return severity === 'info' && isWithin(atMs, boots);
  if (line === undefined && folds.jobUnits.has(unit)) return true;
  if (unit !== undefined) return isWithin(atMs, busyPeriods) || followsUnitChange(entry, folds);
  // Files and packages are worth their own lines, whoever has changed them.
  if (['file', 'package', 'switch'].includes(label)) return false;
  const isOfAction = nodes.some((node) => actions.some(({ action }) => wasRunningOn(action, node, atMs)));
  return isOfAction || (label === 'shutdown' && boots.some(({ toMs }) => toMs > atMs + BOOT_MS));
};

/**
 * Returns the lines since `fromMs`, the newest first, but after the log lines that keep repeating. `entries` are the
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
    actions,
    boots,
    busyPeriods: [
      ...[...actions.map(periodOf), ...incidents.map(({ incident }) => incident)].map(withMargins),
      ...boots,
    ],
    jobUnits: new Set([...jobsOf(cluster).values()].flat().flatMap(({ timer }) => timer?.unit ?? [])),
    unitChanges: entries.filter(
      ({ event }) =>
        isNodeEvent(event) && !event.report.line && (event.report.unit ?? event.report.controlsUnits),
    ),
  };
  const lines = [
    ...actions.map((event) => actionLine(event, incidents)),
    ...incidents
      .filter((incident) => !actions.some((action) => isPartOf(incident, action)))
      .map((event) => lineOf(event, 'incident', event.reason)),
    ...entries.filter((entry) => !isFolded(entry, folds)),
  ];
  return sortByScores(
    lines.filter(({ atMs }) => atMs >= fromMs),
    ({ event, atMs }) => [isRepeatingLine(event), atMs],
  );
};
