/**
 * Builds the PromQL queries that find failing nodes, units and probes, and the recording rules for the same queries.
 * The series come from node_exporter with its systemd collector, and from blackbox_exporter. Pure.
 */
import { stringify } from 'yaml';
import type { QueryName } from '../../model/fleet.ts';
import { unitNames } from '../../model/topology/service-units.ts';
import type { Service, Topology, UnitName } from '../../model/topology.ts';

/** How a Prometheus names the series of the nodes. */
export type SeriesNames = {
  /** PromQL matchers for every query: `cluster="prod"`; may be empty. */
  readonly select: string;
  readonly job: string;
  /** The labels that name a node and its group. */
  readonly node: string;
  readonly group?: string;
  readonly scrapeMs: number;
};

export type PrometheusConfig = SeriesNames & {
  /** Without a slash at the end. */
  readonly url: string;
  /** HTTP headers by lower-case name. They may hold secrets, and must not be displayed or written to files. */
  readonly headers: Readonly<Record<string, string>>;
  /** The CA certificate for the server, as PEM text. */
  readonly ca?: string;
};

export type WatchedFleet = {
  readonly prometheus: SeriesNames;
  readonly topology: Topology;
  /** Distinguishes the recorded series of this cluster from those of others. */
  readonly cluster: string;
};

/** The names of the recorded series, without `plasmatop:`. */
const RECORDED_SERIES: Readonly<Record<QueryName, string>> = {
  nodes: 'nodes',
  silentNodeList: 'silent_node',
  lostNodeList: 'lost_node',
  staleNodeList: 'stale_node',
  units: 'units',
  inactiveUnitList: 'inactive_unit',
  lostUnitList: 'lost_unit',
  staleUnitList: 'stale_unit',
  probes: 'probes',
  failedProbeList: 'failed_probe',
  silentProbeList: 'silent_probe',
};
export const QUERY_NAMES = Object.keys(RECORDED_SERIES) as readonly QueryName[];

/** A node or unit whose series has disappeared is reported as lost for this long. */
const LOST_WINDOW = '1h';
/** Data are stale after this many scrape intervals without an update. */
const SCRAPES_TO_STALE = 3;
const RULES_INTERVAL = '30s';

const escapePattern = (text: string): string => text.replace(/[.*+?^${}()|[\]\\]/gu, '\\$&');

/** A PromQL matcher for any of these values. */
const anyOf = (label: string, values: Iterable<string>): string =>
  `${label}=~${JSON.stringify([...values].map(escapePattern).join('|'))}`;

const selector = (name: string, matchers: readonly string[]): string =>
  `${name}{${matchers.filter((matcher) => matcher !== '').join(',')}}`;

const mainUnitsMatcher = ({ topology }: WatchedFleet): string =>
  anyOf(
    'name',
    topology.services.map(({ unit }) => unit),
  );

/** A matcher for these units, and for all that fit a pattern such as `ceph-mon@*.service`. */
const unitsMatcher = (names: readonly UnitName[]): string =>
  `name=~${JSON.stringify(names.map((name) => escapePattern(name).replace('\\*', '.+')).join('|'))}`;

/** Adds the label `port` from the address of a probe. A URL without a port gets the default port of its scheme. */
const withPort = (probes: string): string =>
  [
    ['80', 'http://.*'],
    ['443', 'https://.*'],
    ['$1', '(?:[^/]*//)?[^/]*:([0-9]+)(?:[/?].*)?'],
  ].reduce(
    (series, [port, address]) => `label_replace(${series}, "port", "${port}", "instance", "${address}")`,
    probes,
  );

/** Keeps one series for each target and value of `labels`, because an HA pair of servers writes everything twice. */
const deduplicate = (
  { prometheus: { group, node } }: WatchedFleet,
  series: string,
  labels: readonly string[] = [],
): string => `max by (${[...new Set([group ?? node, node, 'instance', ...labels])].join(', ')}) (${series})`;

/** Adds the label `host` from an address such as `https://node07:8080/health` in `label`. */
const withHost = (series: string, label: string): string =>
  `label_replace(${series}, "host", "$1", "${label}", "(?:[a-z][a-z0-9+.-]*://)?(\\\\[[^]]+\\\\]|[^/:]+).*")`;

const nodesSelector = ({ prometheus: { job, select } }: WatchedFleet, matcher = ''): string =>
  selector('up', [`job=${JSON.stringify(job)}`, select, matcher]);

/** Every query that can be recorded. */
export const queriesOf = (fleet: WatchedFleet): Readonly<Record<QueryName, string>> => {
  const { select, job, node, group, scrapeMs } = fleet.prometheus;
  const nodes = nodesSelector(fleet);
  const units = activeUnits(fleet, [mainUnitsMatcher(fleet)]);
  const probes = selector('probe_success', [select]);
  const probers = `${selector('up', [`job!=${JSON.stringify(job)}`, select])} and on (job) last_over_time(${probes}[${LOST_WINDOW}])`;
  // With an HA pair, a target is up if either server reaches it. A unit or probe fails if either saw it fail.
  const eachNode = (series: string): string => deduplicate(fleet, series);
  const eachUnit = (series: string): string => deduplicate(fleet, series, ['name']);
  const eachProbe = (series: string): string => deduplicate(fleet, withPort(series), ['service', 'port']);
  const countBy = (labels: readonly string[], series: string): string =>
    `count by (${[...(group === undefined ? [] : [group]), ...labels].join(', ')}) (${series})`;
  const staleAfter = (SCRAPES_TO_STALE * scrapeMs) / 1000;
  return {
    nodes: countBy([], eachNode(nodes)),
    silentNodeList: `${eachNode(nodes)} == 0`,
    lostNodeList: eachNode(`last_over_time(${nodes}[${LOST_WINDOW}]) unless on (${node}) ${nodes}`),
    staleNodeList: `time() - ${eachNode(`timestamp(${nodes})`)} > ${staleAfter}`,
    units: countBy(['name'], eachUnit(units)),
    inactiveUnitList: eachUnit(`${units} == 0`),
    lostUnitList: eachUnit(`last_over_time(${units}[${LOST_WINDOW}]) unless on (${node}, name) ${units}`),
    staleUnitList: `time() - ${eachUnit(`timestamp(${units})`)} > ${staleAfter}`,
    // Two probes of one service on a node, such as of two addresses, count once.
    probes: countBy(
      ['service', 'port'],
      countBy(['service', 'port', 'host'], withHost(withHost(withPort(probes), 'instance'), node)),
    ),
    failedProbeList: eachProbe(`${probes} == 0`),
    silentProbeList: `${eachProbe(probers)} == 0`,
  };
};

/** Asks for the present state of the watched units of these nodes. */
export const statesQuery = (fleet: WatchedFleet, nodes: readonly string[]): string => {
  const { node, select } = fleet.prometheus;
  return `${selector('node_systemd_unit_state', [mainUnitsMatcher(fleet), anyOf(node, nodes), select])} == 1`;
};

/** Asks for the scrape interval in seconds, estimated from the last ten minutes. */
export const scrapeQuery = (fleet: WatchedFleet): string => {
  const nodes = nodesSelector(fleet);
  return `max((time() - min_over_time(timestamp(${nodes})[10m:5s])) / count_over_time(${nodes}[10m]))`;
};

/** Asks how many nodes lack the label that should name them. */
export const unlabelledNodesQuery = (fleet: WatchedFleet): string =>
  `count(${nodesSelector(fleet, `${fleet.prometheus.node}=""`)})`;

/** Asks for the probes whose address matches no node with an exporter. */
export const unmatchedProbesQuery = (fleet: WatchedFleet): string => {
  const { node, select } = fleet.prometheus;
  return `${withHost(withHost(selector('probe_success', [select]), 'instance'), node)} unless on (host) ${withHost(nodesSelector(fleet), node)}`;
};

/** A matcher for all addresses on these hosts. */
const hostsMatcher = (label: string, hosts: readonly string[]): string =>
  `${label}=~${JSON.stringify(`(?:[a-z][a-z0-9+.-]*://)?\\[?(?:${hosts.map(escapePattern).join('|')})\\]?(?:[:/].*)?`)}`;

/** Asks for the probes of these hosts; with `value`, only for those that have it. */
export const probesQuery = (
  { prometheus: { node, select } }: WatchedFleet,
  hosts: readonly string[],
  value?: 1,
): string => {
  const valueFilter = value === undefined ? '' : ` == ${value}`;
  return [...new Set(['instance', node])]
    .map((label) => withPort(selector('probe_success', [hostsMatcher(label, hosts), select])) + valueFilter)
    .join(' or ');
};

const activeUnits = (fleet: WatchedFleet, matchers: readonly string[]): string =>
  selector('node_systemd_unit_state', ['state="active"', ...matchers, fleet.prometheus.select]);

/** Asks which of the topology's units a node reports. */
export const unitsQuery = (fleet: WatchedFleet, node: string): string =>
  activeUnits(fleet, [
    unitsMatcher(fleet.topology.services.flatMap(unitNames)),
    hostsMatcher(fleet.prometheus.node, [node]),
  ]);

/** A larger quorum group is too much work for one console to watch directly. */
const MEMBERS_MAX = 7;

/** Asks on which nodes a service runs; no answer if there are too many. */
export const membersQuery = (fleet: WatchedFleet, service: Pick<Service, 'unit' | 'moreUnits'>): string => {
  const units = deduplicate(fleet, activeUnits(fleet, [unitsMatcher(unitNames(service))]), ['name']);
  return `${units} and on () (count(${units}) <= ${MEMBERS_MAX})`;
};

const PREFIX = 'plasmatop:';

export const recordedQuery = ({ cluster }: WatchedFleet, names: readonly QueryName[]): string =>
  `{__name__=~"${PREFIX}(${names.map((name) => RECORDED_SERIES[name]).join('|')})",fleet=${JSON.stringify(cluster)}}`;

/** Returns the query that a recorded series stands for; undefined for any other series. */
export const queryOfSeries = (series: string): QueryName | undefined =>
  QUERY_NAMES.find((name) => `${PREFIX}${RECORDED_SERIES[name]}` === series);

/** Asks for the age of the newest data, in seconds. */
export const ageQuery = (fleet: WatchedFleet, isRecorded: boolean): string =>
  `time() - max(timestamp(${isRecorded ? recordedQuery(fleet, ['nodes']) : nodesSelector(fleet)}))`;

/** The rules file for Prometheus, as YAML. */
export const recordingRules = (fleet: WatchedFleet): string => {
  const rules = Object.entries(queriesOf(fleet)).map(([name, expr]) => ({
    record: `${PREFIX}${RECORDED_SERIES[name as QueryName]}`,
    expr,
    labels: { fleet: fleet.cluster },
  }));
  const group = { name: `plasmatop ${fleet.cluster}`, interval: RULES_INTERVAL, rules };
  return stringify({ groups: [group] }, { lineWidth: 0 });
};
