/**
 * Defines every metric in one row: its name, labels, help text and value. Label values come only from the configuration
 * and from closed sets, never from a node.
 */

import type { QuorumFault, Verdict } from '../../model/cluster.ts';
import { pick } from '../../model/collections.ts';
import type { Finding } from '../../model/finding.ts';
import type { UnitFacts } from '../../model/observation.ts';
import { isRunning } from '../../model/unit-state.ts';
import type { AppState } from '../../state/state.ts';

type Labels = Readonly<Record<string, string | number>>;

/** A series without a value is left out. */
type Series = readonly [labels: Labels, value: number | undefined];

export type ScrapedState = Pick<AppState, 'cluster' | 'facts' | 'options' | 'nowMs'>;

type Scrape = ScrapedState & { readonly buildLabels: Labels };

export type Metric = {
  readonly kind: 'gauge' | 'counter' | 'histogram';
  /** One sentence without a full stop, as Prometheus shows it. */
  readonly help: string;
  readonly labels: readonly string[];
  /** The states of a state set, which has one series for each in its last label: 1 for the present one, else 0. */
  readonly states?: readonly string[];
  /** Reads the series of a gauge. Counters and histograms are fed by exposition.ts instead. */
  readonly collect?: (scrape: Scrape) => readonly Series[];
};

/**
 * Returns builders for the gauges about one kind of item, such as nodes. `names` are the labels that identify an item.
 */
const gaugesFor = <Name extends string, Item extends Record<Name, string | number>>(
  names: readonly Name[],
  itemsOf: (scrape: Scrape) => Iterable<Item>,
) => {
  const gauges = (
    extraLabels: readonly string[],
    help: string,
    seriesOf: (item: Item, scrape: Scrape) => readonly Series[],
  ): Metric => ({
    kind: 'gauge',
    help,
    labels: [...names, ...extraLabels],
    collect: (scrape) =>
      [...itemsOf(scrape)].flatMap((item) =>
        seriesOf(item, scrape).map(
          ([labels, value]): Series => [{ ...pick(item, ...names), ...labels }, value],
        ),
      ),
  });
  return {
    /** Several series for each item, which differ in `extraLabels` labels. */
    gauges,
    gauge: (help: string, valueFor: (item: Item, scrape: Scrape) => number | undefined) =>
      gauges([], help, (item, scrape) => [[{}, valueFor(item, scrape)]]),
    /** Series that are 1 while something is the case, and otherwise absent. */
    flags: (extraLabels: readonly string[], help: string, labelsOf: (item: Item) => readonly Labels[]) =>
      gauges(extraLabels, help, (item) => labelsOf(item).map((labels) => [labels, 1])),
    stateSet: (label: string, states: readonly string[], help: string, stateOf: (item: Item) => string) => ({
      ...gauges([label], help, (item) =>
        states.map((state) => [{ [label]: state }, Number(state === stateOf(item))]),
      ),
      states,
    }),
  };
};

const probesOf = ({ facts }: Scrape) =>
  [...facts.checks.values()].flatMap(({ target: { service, node, spec }, last }) =>
    last === undefined ? [] : { service, node, check: spec.id, last },
  );

const cluster = gaugesFor([], (scrape) => [scrape]);
const levels = gaugesFor(['level'], ({ cluster }) =>
  cluster.levels.map((level) => ({ ...level, level: level.number })),
);
const services = gaugesFor(['service'], ({ cluster }) =>
  [...cluster.services.values()].map((service) => ({ ...service, service: service.name })),
);
const quorums = gaugesFor(['service'], ({ cluster }) =>
  [...cluster.services.values()].flatMap(({ quorum }) => quorum ?? []),
);
const instances = gaugesFor(['service', 'node'], ({ cluster }) => cluster.instances.values());
const nodes = gaugesFor(['node'], ({ cluster }) =>
  [...cluster.nodes.values()].map((node) => ({ ...node, node: node.name })),
);
const capabilities = gaugesFor(['capability'], ({ cluster }) =>
  cluster.capabilities.map((capability) => ({ ...capability, capability: capability.id })),
);
const probes = gaugesFor(['service', 'node', 'check'], probesOf);
/** Of several series with the same labels the last one counts, which here is the newest probe of an instance. */
const newestProbes = gaugesFor(['service', 'node'], (scrape) =>
  probesOf(scrape).toSorted((a, b) => a.last.atMs - b.last.atMs),
);

const seconds = (ms: number | undefined) => ms && ms / 1000;
const verdictOf = ({ verdict }: { readonly verdict: Verdict }) => verdict;

const VERDICTS: readonly Verdict[] = ['ok', 'degraded', 'starting', 'late', 'down', 'blocked', 'unknown'];

const FAULTS = [
  'no-leader',
  'two-leaders',
  'size-disagreement',
  'beyond-inventory',
  'leader-elsewhere',
] as const satisfies readonly QuorumFault['kind'][];

/** The values that systemd defines. Any other value is arbitrary text from a node, and must never become a label. */
const UNIT_STATES = ['inactive', 'failed', 'activating', 'deactivating', 'reloading', 'maintenance'];
const UNIT_RESULTS = [
  ...['success', 'protocol', 'timeout', 'exit-code', 'signal', 'core-dump', 'watchdog', 'start-limit-hit'],
  ...['resources', 'oom-kill', 'exec-condition'],
];

const orOther = (allowedValues: readonly string[], value: string): string =>
  allowedValues.includes(value) ? value : 'other';

const unitLabels = ({ active, result }: UnitFacts): Labels => ({
  state: orOther(UNIT_STATES, active),
  result: orOther(UNIT_RESULTS, result),
});

/** Returns one label set for each node and service of a cause. The service is empty if the cause names none. */
const causeLabels = ({ kind, services, nodes, inMaintenance }: Finding): readonly Labels[] =>
  nodes.flatMap((node) =>
    (services.length === 0 ? [''] : services).map((service) => ({
      kind,
      service,
      node,
      ...(inMaintenance && { maintenance: 'true' }),
    })),
  );

export const METRICS = {
  plasmatop_build_info: cluster.flags(
    ['version', 'cluster', 'topology'],
    'Always 1; the labels name the version, the cluster and the topology',
    ({ buildLabels }) => [buildLabels],
  ),
  plasmatop_insecure: cluster.gauge(
    '1 if the configuration disables the verification of TLS certificates',
    ({ cluster }) => Number(Boolean(cluster.insecure)),
  ),
  plasmatop_data_age_seconds: cluster.gauge(
    'Age of the newest result of any check; absent before the first',
    ({ cluster }) => seconds(cluster.dataAgeMs),
  ),
  plasmatop_host_too_busy: cluster.gauge(
    '1 while this host is too busy to check each node as often as configured',
    ({ options }) => Number(options.lag?.everyMs !== undefined),
  ),
  plasmatop_cluster_verdict: cluster.stateSet(
    'verdict',
    VERDICTS,
    'Status of the whole cluster',
    ({ cluster }) => cluster.headline.verdict,
  ),
  plasmatop_level_verdict: levels.stateSet('verdict', VERDICTS, 'Status of a level of services', verdictOf),
  plasmatop_service_verdict: services.stateSet(
    'verdict',
    VERDICTS,
    'Status of a service over all its nodes',
    verdictOf,
  ),
  plasmatop_instance_verdict: instances.stateSet(
    'verdict',
    VERDICTS,
    'Status of a service on one node',
    verdictOf,
  ),
  plasmatop_instance_since_timestamp_seconds: instances.gauge(
    'Unix time since when a service on one node has its status; absent while it is ok',
    ({ verdict, sinceMs }) => (verdict === 'ok' ? undefined : seconds(sinceMs)),
  ),
  plasmatop_instance_blocked_by: instances.flags(
    ['by'],
    '1 while a service on one node fails because of the service in the last label; otherwise absent',
    ({ verdict, blockedBy }) => (verdict !== 'ok' && blockedBy ? [{ by: blockedBy.service }] : []),
  ),
  plasmatop_unit_state: instances.flags(
    ['state', 'result'],
    '1 for the state of a unit that is not active, and how its last run ended; absent while it is active',
    ({ unit }) => (unit && !isRunning(unit) ? [unitLabels(unit)] : []),
  ),
  plasmatop_member_role: instances.flags(
    ['role'],
    '1 for the role that a member of a replicated service reports; absent while it reports none',
    ({ memberRole }) => (memberRole ? [{ role: memberRole }] : []),
  ),
  plasmatop_instance_data_age_seconds: newestProbes.gauge(
    'Age of the newest check result of a service on one node; absent before the first',
    ({ last }, { nowMs }) => seconds(Math.max(0, nowMs - last.atMs)),
  ),
  plasmatop_node_verdict: nodes.stateSet('verdict', VERDICTS, 'Status of a node', verdictOf),
  plasmatop_node_reachable: nodes.gauge(
    '0 if every check of a node times out or has no route',
    ({ reachable }) => Number(reachable),
  ),
  plasmatop_node_failed_steps: nodes.gauge(
    'First-boot steps of a node that failed, or were not started again after a dependency failed',
    ({ steps }) => steps.filter(({ state }) => state === 'failed' || state === 'not-started').length,
  ),
  plasmatop_node_host_fault: nodes.flags(
    ['kind'],
    '1 while something is wrong with the disks, the memory or the clock of a node, or it is to shut down: full, no-inodes, read-only, filling, hanging, broken-mount, unmounted, array, memory, clock or shutdown; otherwise absent',
    ({ hostFaults }) => hostFaults.map(({ kind }) => ({ kind })),
  ),
  plasmatop_ssh_state: nodes.stateSet(
    'state',
    ['none', 'connecting', 'up', 'failed'],
    'State of the ssh connection to a node; none if the configuration disables it',
    ({ connection }) => connection.state,
  ),
  plasmatop_capability_state: capabilities.stateSet(
    'state',
    ['works', 'at-risk', 'degraded', 'lost', 'starting', 'unknown'],
    'State of a function that users have',
    ({ state }) => state,
  ),
  plasmatop_cause: cluster.flags(
    ['kind', 'service', 'node', 'maintenance'],
    '1 for each node and service that a root cause is about; the service is empty if it is about the node. Only maintenance has the label maintenance',
    ({ cluster }) => cluster.causes.flatMap(causeLabels),
  ),
  plasmatop_causes: cluster.gauge(
    'Number of root causes of the present failures',
    ({ cluster }) => cluster.causes.length,
  ),
  plasmatop_quorum_votes: quorums.gauge(
    'Members of a service with a quorum that lead or follow; without a quorum, those that answer',
    ({ votes }) => votes,
  ),
  plasmatop_quorum_votes_needed: quorums.gauge(
    'Votes that a service needs for its quorum',
    ({ needed }) => needed,
  ),
  plasmatop_quorum_members: quorums.gauge(
    'Voting members of a service with a quorum, up or down: as configured, or as the members report if that is more',
    ({ expected }) => expected,
  ),
  plasmatop_quorum_state: quorums.stateSet(
    'state',
    ['held', 'lost', 'forming', 'unknown'],
    'State of the quorum of a service',
    ({ status }) => status,
  ),
  plasmatop_quorum_leader_known: quorums.gauge(
    '1 if the leader of a service with a quorum is known',
    ({ leader }) => Number(leader !== undefined),
  ),
  plasmatop_quorum_fault: quorums.gauges(
    ['fault'],
    '1 while the members of a service with a quorum contradict each other in this way; several faults can be present',
    ({ faults }) => FAULTS.map((fault) => [{ fault }, Number(faults.some(({ kind }) => kind === fault))]),
  ),
  plasmatop_certificate_expiry_timestamp_seconds: instances.gauge(
    'Unix time when the first certificate of a service on one node expires',
    ({ certificateNotAfterMs }) => seconds(certificateNotAfterMs),
  ),
  plasmatop_probe_success: probes.gauge(
    '1 if the newest probe of a check got the expected answer',
    ({ last }) => Number(last.ok),
  ),
  plasmatop_probe_failing: probes.flags(
    ['kind'],
    '1 while the newest probe of a check has failed, by kind of failure; otherwise absent',
    ({ last }) => (last.ok ? [] : [{ kind: last.failure.kind }]),
  ),
  plasmatop_probe_last_duration_seconds: probes.gauge(
    'Duration of the newest probe of a check, answered or not',
    ({ last }) => seconds(last.phases.totalMs),
  ),
  plasmatop_probe_duration_seconds: {
    kind: 'histogram',
    help: 'Duration of the probes that got the expected answer, over all nodes',
    labels: ['service', 'check'],
  },
  plasmatop_probes_total: {
    kind: 'counter',
    help: 'Probes of a service on one node',
    labels: ['service', 'node'],
  },
  plasmatop_probe_failures_total: {
    kind: 'counter',
    help: 'Failed probes, by kind of failure; a series starts with its first failure',
    labels: ['service', 'node', 'kind'],
  },
  plasmatop_unit_polls_total: {
    kind: 'counter',
    help: 'Polls of the units of a node over ssh',
    labels: ['node'],
  },
} as const satisfies Record<string, Metric>;

export type MetricName = keyof typeof METRICS;
