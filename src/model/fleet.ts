/**
 * Types for a fleet: a cluster too large to poll over ssh, which is evaluated from Prometheus instead. Units come from
 * node_exporter and probes from a blackbox exporter. Healthy nodes are only counted per group, such as a rack. Faulty
 * nodes are named, unless there are so many that they are counted, too.
 */
import type { Verdict } from './cluster.ts';
import type { NodeName } from './inventory.ts';
import type { Service, ServiceName, Topology } from './topology.ts';

/** One series in the answer to a query: its labels and its present value. */
export type Sample = { readonly labels: Readonly<Record<string, string>>; readonly value: number };

/** The queries to Prometheus. Those that end in `List` name each node, or count them if there are too many. */
export type QueryName =
  /** How many nodes Prometheus scrapes, by group. */
  | 'nodes'
  /** Nodes whose exporter does not answer. */
  | 'silentNodeList'
  /** Nodes of the last hour that Prometheus does not scrape any more. */
  | 'lostNodeList'
  /** Nodes without new data for three scrapes. */
  | 'staleNodeList'
  /** How many nodes report a unit, by group. */
  | 'units'
  | 'inactiveUnitList'
  /** Units of the last hour that are not reported any more. */
  | 'lostUnitList'
  | 'staleUnitList'
  /** How many nodes are probed, by group and port. */
  | 'probes'
  | 'failedProbeList'
  /** Probes without a result: they take longer than a scrape may, or their exporter does not answer. */
  | 'silentProbeList';

export type FleetQueryResults = Readonly<Record<QueryName, readonly Sample[]>> & {
  /** The lists only count: their samples have no label for the node, and their values are numbers of nodes. */
  readonly isCounted: boolean;
  /** Probes that succeed, of nodes whose exporter does not answer. */
  readonly passingProbeList: readonly Sample[];
  /** One sample for each unit of the nodes in `queriedNodes`, with its state; none for a unit that reloads. */
  readonly states: readonly Sample[];
  /** The nodes with inactive units that were asked for their states, as Prometheus names them. */
  readonly queriedNodes: ReadonlySet<string>;
};

/** A kind of fault: the verdict that it gives, and its predicate for one subject and for several. */
const faultKind = (verdict: FleetCause['verdict'], one: string, many: string) => ({ verdict, one, many });

/** The reasons why a service is not known to work on a node. */
export const FAULT_KINDS = {
  failed: faultKind('down', 'failed', 'failed'),
  stopped: faultKind('down', 'is stopped', 'are stopped'),
  starting: faultKind('starting', 'is starting', 'are starting'),
  stopping: faultKind('down', 'is stopping', 'are stopping'),
  /** So many units are not active that their exact states were not queried. */
  inactive: faultKind('down', 'is not active', 'are not active'),
  /** The unit is active, but its probe fails. */
  'no-answer': faultKind('down', 'does not answer', 'do not answer'),
  unprobed: faultKind('unknown', 'has no probe result', 'have no probe result'),
  /** The node's exporter answers, but does not report the unit. */
  unreported: faultKind('unknown', 'is not reported', 'are not reported'),
  stale: faultKind('unknown', 'has no new data', 'have no new data'),
  /** The whole node does not answer. */
  'no-node': faultKind('down', 'does not answer', 'do not answer'),
  /** The node's exporter does not answer. */
  'no-data': faultKind('unknown', 'is unknown', 'are unknown'),
};
export type FaultKind = keyof typeof FAULT_KINDS;

/** One node or, where there are too many to name, `count` nodes of a group. */
export type FaultLocation = { readonly group: string; readonly node?: NodeName; readonly count: number };

/** A service that is not known to work on the nodes of this place. */
export type Fault = FaultLocation & { readonly service: ServiceName; readonly kind: FaultKind };

/** The faults of a node as a whole. */
export const NODE_FAULT_KINDS = {
  /** Neither the node's exporter nor any of its probed services answers. */
  silent: faultKind('down', 'does not answer', 'do not answer'),
  exporter: faultKind('unknown', 'has no exporter that answers', 'have no exporter that answers'),
  lost: faultKind('unknown', 'is not scraped any more', 'are not scraped any more'),
  stale: faultKind('unknown', 'has no new data', 'have no new data'),
};
export type NodeFault = FaultLocation & { readonly kind: keyof typeof NODE_FAULT_KINDS };

/** On how many nodes a service runs, and on how many of them it is down, starts, or is unknown. */
export type Tally = Readonly<Record<'total' | 'down' | 'starting' | 'unknown', number>>;

export type FleetService = Tally & {
  readonly name: ServiceName;
  readonly title: string;
  readonly verdict: Verdict;
  readonly byGroup: ReadonlyMap<string, Tally>;
};

/** Faults with one explanation, in a sentence. */
export type FleetCause = {
  readonly sentence: string;
  readonly verdict: Extract<Verdict, 'down' | 'starting' | 'unknown'>;
  /** The number of affected nodes. */
  readonly count: number;
  readonly services: readonly ServiceName[];
};

export type Fleet = {
  /** How many nodes there are, as far as Prometheus knows. */
  readonly nodes: number;
  /** The group names in natural order. Without a group label, there is one group with an empty name. */
  readonly groups: readonly string[];
  readonly services: readonly FleetService[];
  readonly faults: readonly Fault[];
  readonly nodeFaults: readonly NodeFault[];
  /** Worst first. */
  readonly causes: readonly FleetCause[];
  readonly verdict: Verdict;
  readonly sentence: string;
  /** The effect on the cluster's users; absent while everything works. */
  readonly users?: string;
};

/** The labels that name a node and its group; without `group`, all nodes are in one. */
export type FleetLabels = { readonly node: string; readonly group?: string | undefined };

export type FleetInput = {
  readonly topology: Topology;
  readonly labels: FleetLabels;
  readonly results: FleetQueryResults;
};

/**
 * The host in `node07:9100`, `https://node07:8080/health` or `[fe80::7]:9100`. Probes and exporters write the same node
 * differently.
 */
export const hostIn = (instance: string): NodeName => {
  const [, host = ''] = /^(?:[a-z][a-z\d+.-]*:\/\/)?([^/?#]*)/iu.exec(instance) ?? [];
  const [, bracketed] = /^\[([^\]]+)\]/u.exec(host) ?? [];
  // Several colons without brackets are an IPv6 address without a port.
  return bracketed ?? (host.split(':').length === 2 ? host.replace(/:\d+$/u, '') : host);
};

export const groupOf = ({ labels }: Sample, { group }: FleetLabels): string =>
  group === undefined ? '' : (labels[group] ?? '');

/** The node that a sample of a list names, or how many nodes it counts. */
export const placeOf = (sample: Sample, { labels, results }: FleetInput): FaultLocation => {
  const name = sample.labels[labels.node];
  const group = groupOf(sample, labels);
  return name === undefined
    ? { group, count: results.isCounted ? sample.value : 1 }
    : { group, node: hostIn(name), count: 1 };
};

/** The service that a probe checks: by its label `service`, or by its port. */
export const probedService = (
  services: readonly Service[],
  { service, port }: Sample['labels'],
): ServiceName | undefined =>
  services.find(({ name }) => name === service)?.name ??
  services.find(
    ({ checks, ports }) =>
      service === undefined && [...checks, ...ports].some((endpoint) => String(endpoint.port) === port),
  )?.name;

/** The node of a probe: many have no label of their own for it, and name it in the address that they check. */
export const probedNode = ({ labels }: Sample, { node }: FleetLabels): NodeName | undefined => {
  const name = labels[node] ?? labels.instance;
  return name === undefined ? undefined : hostIn(name);
};

export const nodeCountOf = (places: readonly Pick<FaultLocation, 'count'>[]): number =>
  places.reduce((sum, { count }) => sum + count, 0);
