/**
 * Converts what the nodes report by themselves into events: changed files and packages, commands that were run with
 * sudo, starts and stops of units, and new kinds of log lines. A burst of changes on one node is one event, and so is
 * the same event on several nodes. Pure.
 */

import { changeText } from '../diagnose/clues/changes.ts';
import { firstStartMs } from '../diagnose/clues/related-changes.ts';
import { mutingWindow } from '../diagnose/signals/log-errors.ts';
import { templateOf } from '../logs/line-kind.ts';
import { startsOrStopsUnits } from '../logs/sudo-commands.ts';
import type { ActionTarget } from '../model/action.ts';
import { unitLabel } from '../model/actions/action-name.ts';
import type { Cluster, ClusterEvent } from '../model/cluster.ts';
import type { NodeName } from '../model/inventory.ts';
import type { NewLine } from '../model/log.ts';
import { changesOn, membersOf, nodeAtAddress } from '../model/lookup.ts';
import type { Change, Changes } from '../model/node-changes.ts';
import { serviceAt } from '../model/topology/shared-unit-names.ts';
import type { UnitName } from '../model/topology.ts';

/** What one node has reported. */
type Report = {
  readonly node: NodeName;
  readonly atMs: number;
  readonly text: string;
  /** The kind of the report in one word: "package", "start", "log". */
  readonly label: string;
  /** The service, unit or account that the report is about; absent for the node as a whole. */
  readonly source?: string;
  readonly unit?: UnitName;
  /** Set for a new kind of log line. */
  readonly line?: Pick<NewLine, 'priority' | 'count' | 'file' | 'isRepeating'>;
  /** The report is a command that starts or stops units, and may be listed as an action, too. */
  readonly controlsUnits?: boolean;
  /** The report belongs to the installation of the node, to a login, or to plasmatop's own work. */
  readonly isRoutine?: boolean;
};

/** The reports of one or more nodes, as an event. `node` is the first of them, and `line.count` is their sum. */
export type NodeEvent = ClusterEvent & {
  readonly report: Omit<Report, 'atMs' | 'text'> & {
    readonly id: string;
    readonly nodes: readonly NodeName[];
  };
};

export const isNodeEvent = (event: ClusterEvent): event is NodeEvent => 'report' in event;

/** The longest pause within a burst of changed files or packages. */
export const BURST_MS = 10_000;
/** The longest pause between two nodes that report the same. */
const BETWEEN_NODES_MS = 60_000;
/** A start that follows a stop within this time is a restart. */
const RESTART_MS = 30_000;
const NAMES_MAX = 3;
/** This many units that start or stop in one burst are one event, as in a boot. */
const MANY_UNITS = 4;

const LABELS: Partial<Record<Change['kind'], string>> = {
  activation: 'switch',
  'daemon-reload': 'reload',
  'failed-reload': 'reload',
  'scheduled-shutdown': 'shutdown',
};

type Group<Item> = [Item, ...Item[]];

/**
 * Groups the items with the same key. An item starts a new group unless it `belongs` to the last group with its key.
 */
const groupRuns = <Item>(
  items: readonly Item[],
  keyOf: (item: Item) => string,
  belongs: (item: Item, previous: Item, group: readonly Item[]) => boolean,
): readonly Group<Item>[] =>
  [...Map.groupBy(items, keyOf).values()].flatMap((sameKey) => {
    const groups: Group<Item>[] = [];
    for (const item of sameKey) {
      const group = groups.at(-1);
      if (group !== undefined && belongs(item, group.at(-1) ?? item, group)) group.push(item);
      else groups.push([item]);
    }
    return groups;
  });

const burstText = (burst: Group<Change>): string => {
  const [first] = burst;
  if (first.kind === 'sudo') return `ran sudo ${first.plainCommand ?? first.command}`;
  const names = [
    ...new Set(burst.map((change) => (change.kind === 'file' ? change.path : changeText(change)))),
  ];
  // A node reports only a part of a large burst, so the rest cannot be counted.
  const namesText = `${names.slice(0, NAMES_MAX).join(', ')}${names.length > NAMES_MAX ? ' and more' : ''}`;
  return first.kind === 'file' ? `${namesText} changed` : namesText;
};

/** Summarises one node's changes. Files or packages that changed in quick succession become one report. */
const changeReports = (cluster: Cluster, node: NodeName, { changes }: Changes): readonly Report[] =>
  groupRuns(
    changes,
    ({ kind }) => kind,
    ({ kind, atMs }, previous) => ['file', 'package'].includes(kind) && atMs - previous.atMs <= BURST_MS,
  ).map((burst) => {
    const [first] = burst;
    const { kind, atMs } = first;
    return {
      node,
      atMs,
      text: burstText(burst),
      label: LABELS[kind] ?? kind,
      ...(first.kind === 'sudo' && { source: first.who, controlsUnits: startsOrStopsUnits(first.command) }),
      ...(kind === 'file' && isSetup(cluster, node, atMs) && { isRoutine: true }),
    };
  });

/** Whether a file changed before the first service of the node's first known boot had started. */
const isSetup = (cluster: Cluster, node: NodeName, atMs: number): boolean => {
  const startMs = firstStartMs(cluster, node);
  const bootCount = changesOn(cluster.facts, node).filter(({ kind }) => kind === 'boot').length;
  return startMs < Infinity && atMs <= startMs && bootCount <= 1 && !hasShutDown(cluster, node);
};

const hasShutDown = ({ facts }: Cluster, node: NodeName): boolean =>
  changesOn(facts, node).some(({ kind }) => kind === 'shutdown');

/** A program outside of any unit has its name in parentheses. A second pair marks a child of systemd before its exec. */
const programName = (unit: UnitName): string =>
  unit.startsWith('((') ? 'systemd' : unitLabel(unit).replace(/^\((.*)\)$/u, '$1');

const sourceOf = (cluster: Cluster, node: NodeName, unit: UnitName): string =>
  serviceAt(cluster, node, unit)?.name ?? programName(unit);

const jobReports = (
  cluster: Cluster,
  node: NodeName,
  { starts = [], stops = [] }: Changes,
): readonly Report[] => {
  type Job = (typeof stops)[number];
  const isRestart = (stop: Job, start: Job): boolean =>
    stop.unit === start.unit && start.atMs >= stop.atMs && start.atMs - stop.atMs < RESTART_MS;
  const reportOf = ({ unit, atMs }: Job, label: string, verb: string): Report => {
    const source = sourceOf(cluster, node, unit);
    return { node, atMs, unit, label, source, text: `unit ${verb}` };
  };
  return [
    ...starts.map((start) => {
      if (start.isReload) return reportOf(start, 'reload', 'reloaded');
      const stop = stops.find((one) => isRestart(one, start));
      return stop ? reportOf(stop, 'restart', 'restarted') : reportOf(start, 'start', 'started');
    }),
    ...stops
      .filter((stop) => !starts.some((start) => isRestart(stop, start)))
      .map((stop) => reportOf(stop, 'stop', 'stopped')),
  ];
};

const withBurstsOfJobs = (jobs: readonly Report[]): readonly Report[] =>
  groupRuns(
    jobs.toSorted((one, other) => one.atMs - other.atMs),
    ({ text }) => text,
    ({ atMs }, previous) => atMs - previous.atMs <= BURST_MS,
  ).flatMap((burst) => {
    if (burst.length < MANY_UNITS) return burst;
    const [{ source: _, text, ...first }] = burst;
    const names = [...new Set(burst.map(({ source }) => source))].toSorted();
    return { ...first, text: `${text.replace('unit', 'units')}: ${names.join(', ')}` };
  });

/** Discovery probes the ports of a node within this time after the start, ms. */
const PROBING_MS = 20_000;
/** An IPv4 address with an ephemeral port, which is that of a client. */
const CLIENT_ADDRESS = /\b(\d{1,3}(?:\.\d{1,3}){3}):[3-6]\d{4}\b/u;

/** Whether a line is about a client outside the cluster, and first appeared while plasmatop probed the ports. */
const isReactionToProbe = (cluster: Cluster, node: NodeName, atMs: number, text: string): boolean => {
  const ageMs = atMs - cluster.facts.startedAtMs;
  const [, address] = (ageMs >= 0 && ageMs < PROBING_MS && CLIENT_ADDRESS.exec(text)) || [];
  return address !== undefined && nodeAtAddress(cluster, address, node) === undefined;
};

/** Every login, su and job of cron opens a session. The other two programs run in plasmatop's own logins. */
const isOfLogin = (unit: UnitName, text: string): boolean =>
  /^\({1,2}(?:sd-pam|systemd-stdio-bridge)\)/u.test(unit) ||
  /\bsession (?:opened|closed) for user /u.test(text);

const lineReport = (cluster: Cluster, node: NodeName, { unit, atMs, text, ...line }: NewLine): Report => ({
  node,
  atMs,
  text,
  label: 'log',
  source: sourceOf(cluster, node, unit),
  unit,
  line,
  isRoutine: isOfLogin(unit, text) || isReactionToProbe(cluster, node, atMs, text),
});

const reportsOf = (cluster: Cluster): readonly Report[] => [
  ...[...cluster.facts.changes].flatMap(([node, changes]) => [
    ...changeReports(cluster, node, changes),
    ...withBurstsOfJobs(jobReports(cluster, node, changes)),
  ]),
  ...[...cluster.facts.logErrors].flatMap(([node, { newLines = [] }]) =>
    newLines.map((line) => lineReport(cluster, node, line)),
  ),
];

const eventOf = (group: Group<Report>): NodeEvent => {
  const [{ atMs, text, line, ...first }] = group;
  const nodes = group.map(({ node }) => node).toSorted();
  const count = group.reduce((sum, report) => sum + (report.line?.count ?? 0), 0);
  const id = [first.node, atMs, first.source, text].join(' ');
  return {
    seq: atMs,
    atMs,
    subject: nodes.length === 1 ? { kind: 'node', name: first.node } : { kind: 'cluster' },
    from: undefined,
    to: 'unknown',
    reason: text,
    report: { ...first, id, nodes, ...(line && { line: { ...line, count } }) },
  };
};

/** Returns the events newest first. */
export const nodeEvents = (cluster: Cluster): readonly NodeEvent[] =>
  groupRuns(
    reportsOf(cluster).toSorted((a, b) => a.atMs - b.atMs),
    ({ source, text, line }) => `${source} ${line ? templateOf(text) : text}`,
    ({ node, atMs }, previous, group) =>
      atMs - previous.atMs <= BETWEEN_NODES_MS && group.every((other) => other.node !== node),
  )
    .map(eventOf)
    .toSorted((a, b) => b.atMs - a.atMs);

/** Where the log line of an event may appear: on every instance of its service, or else on its nodes. */
export const lineTargetsOf = (cluster: Cluster, { report }: NodeEvent): readonly ActionTarget[] => {
  const service = serviceAt(cluster, report.node, report.unit ?? '')?.name;
  return service === undefined
    ? report.nodes.map((node) => ({ kind: 'node', node }))
    : membersOf(cluster, service).map(({ node }) => ({ kind: 'instance', service, node }));
};

/** Whether the event is a log line whose very kind is muted on each of its nodes. */
export const isMutedLine = (cluster: Cluster, event: NodeEvent): boolean =>
  event.report.line !== undefined &&
  lineTargetsOf(cluster, event).every(
    (target) =>
      !event.report.nodes.includes(target.node) || mutingWindow(cluster, target, event.reason)?.lineKinds,
  );
