/** Defines all metrics. Their registration, their values and docs/metrics.md are based on this table. */

export type MetricKind = 'gauge' | 'counter' | 'histogram';

export type Metric = {
  readonly kind: MetricKind;
  /** One sentence without a full stop, as Prometheus shows it. */
  readonly help: string;
  /** Every label value is a name from the configuration or the topology, or a word of a closed set. */
  readonly labels: readonly string[];
  /**
   * Makes the metric a state set: one series for each word in the last label, 1 for the present state and 0 for the
   * others.
   */
  readonly words?: readonly string[];
};

const VERDICTS = ['ok', 'degraded', 'starting', 'late', 'down', 'blocked', 'unknown'] as const;

export const METRICS = {
  plasmatop_build_info: {
    kind: 'gauge',
    help: 'Always 1; the labels name the version, the cluster and the topology',
    labels: ['version', 'cluster', 'topology'],
  },
  plasmatop_insecure: {
    kind: 'gauge',
    help: '1 if the configuration disables the verification of TLS certificates',
    labels: [],
  },
  plasmatop_data_age_seconds: {
    kind: 'gauge',
    help: 'Age of the newest result of any check; absent before the first',
    labels: [],
  },
  plasmatop_host_too_busy: {
    kind: 'gauge',
    help: '1 while this host is too busy to check each node as often as configured',
    labels: [],
  },
  plasmatop_cluster_verdict: {
    kind: 'gauge',
    help: 'Status of the whole cluster',
    labels: ['verdict'],
    words: VERDICTS,
  },
  plasmatop_level_verdict: {
    kind: 'gauge',
    help: 'Status of a level of services',
    labels: ['level', 'verdict'],
    words: VERDICTS,
  },
  plasmatop_service_verdict: {
    kind: 'gauge',
    help: 'Status of a service over all its nodes',
    labels: ['service', 'verdict'],
    words: VERDICTS,
  },
  plasmatop_instance_verdict: {
    kind: 'gauge',
    help: 'Status of a service on one node',
    labels: ['service', 'node', 'verdict'],
    words: VERDICTS,
  },
  plasmatop_instance_since_timestamp_seconds: {
    kind: 'gauge',
    help: 'Unix time since when a service on one node has its status; absent while it is ok',
    labels: ['service', 'node'],
  },
  plasmatop_instance_blocked_by: {
    kind: 'gauge',
    help: '1 while a service on one node fails because of the service in the last label; otherwise absent',
    labels: ['service', 'node', 'by'],
  },
  plasmatop_unit_state: {
    kind: 'gauge',
    help: '1 for the state of a unit that is not active, and how its last run ended; absent while it is active',
    labels: ['service', 'node', 'state', 'result'],
  },
  plasmatop_raft_role: {
    kind: 'gauge',
    help: '1 for the role that a member of a Raft service reports; absent while it reports none',
    labels: ['service', 'node', 'role'],
  },
  plasmatop_instance_data_age_seconds: {
    kind: 'gauge',
    help: 'Age of the newest check result of a service on one node; absent before the first',
    labels: ['service', 'node'],
  },
  plasmatop_node_verdict: {
    kind: 'gauge',
    help: 'Status of a node',
    labels: ['node', 'verdict'],
    words: VERDICTS,
  },
  plasmatop_node_reachable: {
    kind: 'gauge',
    help: '0 if every check of a node times out or has no route',
    labels: ['node'],
  },
  plasmatop_node_failed_steps: {
    kind: 'gauge',
    help: 'First-boot steps of a node that failed, or were not started again after a dependency failed',
    labels: ['node'],
  },
  plasmatop_node_host_fault: {
    kind: 'gauge',
    help: '1 while something is wrong with the disks, the memory or the clock of a node, or it is to shut down: full, no-inodes, read-only, filling, hanging, memory, clock or shutdown; otherwise absent',
    labels: ['node', 'kind'],
  },
  plasmatop_node_load1: {
    kind: 'gauge',
    help: 'Processes of a node that ran or waited to run, averaged over the last minute',
    labels: ['node'],
  },
  plasmatop_node_pressure_ratio: {
    kind: 'gauge',
    help: 'Share of the last ten seconds in which some process of a node had to wait for cpu, memory or io, from 0 to 1',
    labels: ['node', 'resource'],
  },
  plasmatop_node_memory_size_bytes: {
    kind: 'gauge',
    help: 'Memory of a node',
    labels: ['node'],
  },
  plasmatop_node_memory_available_bytes: {
    kind: 'gauge',
    help: 'Memory of a node that programs can still get',
    labels: ['node'],
  },
  plasmatop_node_disk_size_bytes: {
    kind: 'gauge',
    help: 'Size of the fullest disk of a node',
    labels: ['node'],
  },
  plasmatop_node_disk_available_bytes: {
    kind: 'gauge',
    help: 'Space that is left for services on the fullest disk of a node, without what is reserved for root',
    labels: ['node'],
  },
  plasmatop_link_state: {
    kind: 'gauge',
    help: 'State of the ssh connection to a node; none if the configuration disables it',
    labels: ['node', 'state'],
    words: ['none', 'connecting', 'up', 'failed'],
  },
  plasmatop_capability_state: {
    kind: 'gauge',
    help: 'State of a function that users have',
    labels: ['capability', 'state'],
    words: ['works', 'at-risk', 'degraded', 'lost', 'starting', 'unknown'],
  },
  plasmatop_cause: {
    kind: 'gauge',
    help: '1 for each node and service that a root cause is about; the service is empty if it is about the node. Only maintenance has the label maintenance',
    labels: ['kind', 'service', 'node', 'maintenance'],
  },
  plasmatop_causes: {
    kind: 'gauge',
    help: 'Number of root causes of the present failures',
    labels: [],
  },
  plasmatop_contradictions: {
    kind: 'gauge',
    help: 'Number of contradictions between observed facts',
    labels: [],
  },
  plasmatop_quorum_votes: {
    kind: 'gauge',
    help: 'Members of a Raft service that lead or follow; without a quorum, those that answer',
    labels: ['service'],
  },
  plasmatop_quorum_votes_needed: {
    kind: 'gauge',
    help: 'Votes that a Raft service needs for its quorum',
    labels: ['service'],
  },
  plasmatop_quorum_members: {
    kind: 'gauge',
    help: 'Voting members of a Raft service, up or down: as configured, or as the members report if that is more',
    labels: ['service'],
  },
  plasmatop_quorum_standing: {
    kind: 'gauge',
    help: 'State of the quorum of a Raft service',
    labels: ['service', 'standing'],
    words: ['held', 'lost', 'forming', 'unknown'],
  },
  plasmatop_quorum_leader_known: {
    kind: 'gauge',
    help: '1 if the leader of a Raft service is known',
    labels: ['service'],
  },
  plasmatop_quorum_fault: {
    kind: 'gauge',
    help: '1 while the members of a Raft service contradict each other in this way; several faults can be present',
    labels: ['service', 'fault'],
  },
  plasmatop_certificate_expiry_timestamp_seconds: {
    kind: 'gauge',
    help: 'Unix time when the first certificate of a service on one node expires',
    labels: ['service', 'node'],
  },
  plasmatop_probe_success: {
    kind: 'gauge',
    help: '1 if the newest probe of a check got the expected answer',
    labels: ['service', 'node', 'check'],
  },
  plasmatop_probe_failing: {
    kind: 'gauge',
    help: '1 while the newest probe of a check has failed, by kind of failure; otherwise absent',
    labels: ['service', 'node', 'check', 'kind'],
  },
  plasmatop_probe_last_duration_seconds: {
    kind: 'gauge',
    help: 'Duration of the newest probe of a check, answered or not',
    labels: ['service', 'node', 'check'],
  },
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
  plasmatop_unit_looks_total: {
    kind: 'counter',
    help: 'Polls of the units of a node over ssh',
    labels: ['node'],
  },
} as const satisfies Record<string, Metric>;

export type MetricName = keyof typeof METRICS;
