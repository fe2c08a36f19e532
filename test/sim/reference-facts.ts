/**
 * The facts of "Service Dependencies Diagram", version 1.0, which describes PlasmaCloud. They are copied from that
 * document and not from the topology file, so that a mistake in that file shows. Units are named without `.service`.
 */

/** The document's keywords for mitigations, and the sentence that the screen has for each. */
export const MITIGATIONS = {
  'Raft quorum (3/5)': ['quorum', 'The Raft quorum holds'],
  'Auto-leader election': ['quorum', 'A new leader is elected automatically'],
  'Data replicated': ['everywhere', 'Stored data is replicated'],
  'Existing VMs run': ['everywhere', 'Existing VMs keep running'],
  'Cache last tokens': ['everywhere', 'Cached tokens remain valid'],
  'Token cache (TTL)': ['everywhere', 'Cached tokens remain valid until they expire'],
  'Distributed agents': ['everywhere', 'The agent on each node keeps working'],
  'DNS caching': ['everywhere', 'Cached DNS answers remain valid'],
  'Fallback DNS': ['everywhere', 'Clients can use a fallback DNS server'],
  'Multiple instances': ['one node', 'The other instances take over'],
  'Load balanced': ['one node', 'The load balancer avoids a failed instance'],
  'Stateless (uses DB)': ['one node', 'The state is kept in the database'],
  'Auto-restart VMs': ['one node', 'VMs are restarted automatically'],
  'Control plane HA': ['one node', 'The control plane is highly available'],
  'VIP failover': ['one node', 'The virtual IP moves to another node'],
  'Health checks': ['one node', 'Health checks remove a failed instance'],
  'Replication (3x)': ['one node', 'Each volume has three replicas'],
  'Auto-rebalance': ['one node', 'Replicas are rebalanced automatically'],
  'Multi-node cluster': ['one node', 'The other storage nodes take over'],
  'Pod replicas': ['one node', 'Pods have replicas on other nodes'],
  'Kubernetes HA': ['one node', 'Kubernetes is highly available'],
  'Auto-rescheduling': ['one node', 'Pods are rescheduled automatically'],
} as const;

export type ServiceFacts = {
  readonly title: string;
  readonly longName: string;
  readonly level: 1 | 2 | 3;
  readonly purpose: string;
  readonly critical?: string;
  /** With the After= of the first-boot picture. */
  readonly after: readonly string[];
  readonly requires?: readonly string[];
  /** Without network-online.target, which only the unit files have. */
  readonly wants?: readonly string[];
  readonly type: string;
  readonly ports: readonly string[];
  readonly data?: string;
  readonly start: string;
  readonly backend?: string;
  /** Each endpoint, followed by the parts of its expected response. */
  readonly endpoints: readonly (readonly [string, ...string[]])[];
  /** The rows of the impact matrix, each with its mark. */
  readonly impact: readonly string[];
  /** The rows speak of one failed node. */
  readonly isImpactPerNode?: true;
  /** The service is on the path of the request, but its rows do not say that new VMs fail without it. */
  readonly hasDerivedImpact?: true;
  readonly mitigations: readonly (keyof typeof MITIGATIONS)[];
  readonly unitFile?: string;
};

const CHAINFIRE_UNIT = `[Unit]
Description=Chainfire Distributed Configuration Service
After=network-online.target
Wants=network-online.target

[Service]
Type=notify
ExecStart=/nix/store/.../bin/chainfire-server --config /etc/nixos/chainfire.toml
Restart=on-failure
RestartSec=10s
TimeoutStartSec=60s

# Environment
Environment="CHAINFIRE_LOG_LEVEL=info"
EnvironmentFile=-/etc/nixos/secrets/chainfire.env

# Permissions
User=chainfire
Group=chainfire
StateDirectory=chainfire
ConfigurationDirectory=chainfire

# Security hardening
PrivateTmp=true
ProtectSystem=strict
ProtectHome=true
NoNewPrivileges=true

[Install]
WantedBy=multi-user.target`;

const FLAREDB_UNIT = `[Unit]
Description=FlareDB Time-Series Database
After=network-online.target chainfire.service
Requires=chainfire.service
Wants=network-online.target

[Service]
Type=notify
ExecStart=/nix/store/.../bin/flaredb-server --config /etc/nixos/flaredb.toml
Restart=on-failure
RestartSec=10s
TimeoutStartSec=90s

# Dependencies: Wait for Chainfire
ExecStartPre=/bin/sh -c 'until curl -k https://localhost:2379/health; do sleep 5; done'

[Install]
WantedBy=multi-user.target`;

export const JOIN_UNIT = `[Unit]
Description=Chainfire Cluster Join (First Boot)
After=chainfire.service
Requires=chainfire.service
Before=flaredb-cluster-join.service

[Service]
Type=oneshot
RemainAfterExit=true
ExecStart=/nix/store/.../bin/cluster-join.sh --service chainfire
Restart=on-failure
RestartSec=10s

[Install]
WantedBy=multi-user.target`;

const HEALTHY = ['HTTP 200', 'status: healthy'] as const;
/** The document shows a leader for one service and a follower for the other. */
const RAFT = 'raft: leader, follower or learner';

export const SERVICES: readonly ServiceFacts[] = [
  {
    title: 'Chainfire',
    longName: 'Distributed Configuration Service',
    level: 1,
    purpose: 'Distributed configuration store, service discovery',
    critical: 'all other services depend on this',
    after: ['network-online.target'],
    type: 'notify',
    ports: ['2379/tcp API', '2380/tcp Raft', '2381/tcp Gossip'],
    data: '/var/lib/chainfire',
    start: '10 s',
    endpoints: [['https://host:2379/health', ...HEALTHY, RAFT, 'cluster_size: e.g. 3']],
    impact: ['✗ Total cluster failure', '✗ All services lose config', '✗ New VMs cannot start'],
    mitigations: ['Raft quorum (3/5)', 'Data replicated', 'Existing VMs run', 'Auto-leader election'],
    unitFile: CHAINFIRE_UNIT,
  },
  {
    title: 'FlareDB',
    longName: 'Time-Series Database',
    level: 1,
    purpose: 'Time-series database for metrics and events',
    critical: 'IAM and monitoring depend on this',
    after: ['network-online.target', 'chainfire', 'chainfire-cluster-join'],
    requires: ['chainfire'],
    type: 'notify',
    ports: ['2479/tcp API', '2480/tcp Raft'],
    data: '/var/lib/flaredb',
    start: '15 s after chainfire',
    endpoints: [['https://host:2479/health', ...HEALTHY, RAFT, 'chainfire: connected']],
    // The document has the last row among the mitigations.
    impact: ['✗ Metrics not collected', '✗ IAM auth fails', '⚠ Existing VMs continue', '✗ New VMs blocked'],
    mitigations: ['Raft quorum (3/5)', 'Cache last tokens', 'Data replicated'],
    unitFile: FLAREDB_UNIT,
  },
  {
    title: 'IAM',
    longName: 'Identity and Access Management',
    level: 2,
    purpose: 'Authentication and authorization for all APIs',
    critical: 'API access requires IAM tokens',
    after: ['flaredb', 'flaredb-cluster-join'],
    requires: ['flaredb'],
    type: 'simple',
    ports: ['8080/tcp API'],
    backend: 'flaredb: users, roles, tokens',
    start: '5 s after flaredb',
    endpoints: [['https://host:8080/health', ...HEALTHY, 'database: connected', 'version: e.g. 1.0.0']],
    // The document marks the two reassurances with ⚠.
    impact: ['✗ New API requests fail', '✓ Existing sessions valid', '✓ Internal services unaffected'],
    mitigations: ['Token cache (TTL)', 'Multiple instances', 'Load balanced'],
  },
  {
    title: 'PlasmaVMC',
    longName: 'Virtual Machine Controller',
    level: 3,
    purpose: 'VM lifecycle management and orchestration',
    after: ['chainfire', 'iam'],
    wants: ['chainfire', 'iam'],
    type: 'notify',
    ports: ['9090/tcp API'],
    start: '10 s',
    endpoints: [['https://host:9090/health', ...HEALTHY, 'vms_running: e.g. 42']],
    impact: ['✗ Cannot create/delete VMs', '✓ Existing VMs unaffected', '⚠ VM monitoring stops'],
    mitigations: ['Multiple instances', 'Stateless (uses DB)', 'Auto-restart VMs'],
  },
  {
    title: 'NovaNET',
    longName: 'Software-Defined Networking',
    level: 3,
    purpose: 'Virtual networking, VXLAN overlay management',
    after: ['chainfire', 'iam'],
    wants: ['chainfire'],
    type: 'notify',
    ports: ['9091/tcp API', '4789/udp VXLAN'],
    start: '8 s',
    endpoints: [['https://host:9091/health', ...HEALTHY, 'networks: e.g. 5']],
    impact: ['✗ Cannot create new networks', '✓ Existing networks work', '⚠ VXLAN tunnels persist'],
    hasDerivedImpact: true,
    mitigations: ['Multiple instances', 'Distributed agents', 'Control plane HA'],
  },
  {
    title: 'FlashDNS',
    longName: 'High-Performance DNS',
    level: 3,
    purpose: 'DNS resolution for VMs and services',
    after: ['chainfire'],
    wants: ['chainfire'],
    type: 'forking',
    ports: ['53/udp DNS', '853/tcp DoT'],
    start: '3 s',
    endpoints: [
      ['dig @host -p 53 health.local A', '127.0.0.1 (A record)'],
      ['https://host:853/health', ...HEALTHY],
    ],
    impact: ['⚠ DNS resolution fails', '✓ Existing connections work', '⚠ New connections affected'],
    hasDerivedImpact: true,
    mitigations: ['Multiple instances', 'DNS caching', 'Fallback DNS'],
  },
  {
    title: 'FiberLB',
    longName: 'Layer 4/7 Load Balancer',
    level: 3,
    purpose: 'Load balancing and traffic distribution',
    after: ['chainfire', 'iam'],
    wants: ['chainfire'],
    type: 'notify',
    ports: ['9092/tcp API', '80/tcp HTTP', '443/tcp HTTPS'],
    start: '5 s',
    endpoints: [['https://host:9092/health', ...HEALTHY, 'backends: e.g. 3']],
    impact: ['⚠ Load balancing stops', '✓ Direct API access works', '⚠ Client requests may timeout'],
    hasDerivedImpact: true,
    mitigations: ['Multiple instances', 'VIP failover', 'Health checks'],
  },
  {
    title: 'LightningStor',
    longName: 'Distributed Block Storage',
    level: 3,
    purpose: 'Block storage for VMs and containers',
    after: ['chainfire', 'flaredb'],
    wants: ['chainfire'],
    type: 'notify',
    ports: ['9093/tcp API', '9094/tcp Replication', '3260/tcp iSCSI'],
    start: '12 s',
    endpoints: [['https://host:9093/health', ...HEALTHY, 'volumes: e.g. 15', 'total_gb: e.g. 5000']],
    impact: ['⚠ Storage I/O may degrade', '✓ Replicas on other nodes', '✗ New volumes cannot be created'],
    hasDerivedImpact: true,
    mitigations: ['Replication (3x)', 'Auto-rebalance', 'Multi-node cluster'],
  },
  {
    title: 'K8sHost',
    longName: 'Kubernetes Node Agent',
    level: 3,
    purpose: 'Kubernetes node agent for container orchestration',
    after: ['chainfire', 'plasmavmc', 'novanet'],
    wants: ['chainfire', 'novanet'],
    type: 'notify',
    ports: ['10250/tcp Kubelet', '10256/tcp Health'],
    start: '15 s',
    endpoints: [['https://host:10250/healthz', 'HTTP 200', 'the text "ok"']],
    impact: ['⚠ Pods on failed node evicted', '✓ Cluster continues', '⚠ Capacity reduced'],
    isImpactPerNode: true,
    mitigations: ['Pod replicas', 'Kubernetes HA', 'Auto-rescheduling'],
  },
];

export const LEVELS = [
  { number: 1, title: 'Foundation', description: 'No dependencies' },
  { number: 2, title: 'Core', description: 'Depend on Chainfire + FlareDB' },
  { number: 3, title: 'Application', description: 'Parallel startup' },
] as const;

/** The boot targets and the first-boot chain in their order, each followed by what it does. */
export const BOOT_ORDER: readonly (readonly [string, ...string[]])[] = [
  ['basic.target', 'mounts filesystems', 'activates swap'],
  ['network.target', 'brings up network interfaces', 'configures IP addresses'],
  ['network-online.target', 'waits for network ready', 'ensures DNS resolution'],
  ['chainfire', 'starts'],
  ['chainfire-cluster-join', 'Reads cluster-config.json', 'Detects bootstrap mode', 'Joins cluster or waits'],
  ['flaredb', 'starts'],
  ['flaredb-cluster-join', 'Waits for FlareDB healthy', 'Joins FlareDB cluster'],
  ['iam', 'starts'],
  ['iam-initial-setup', 'Creates admin user', 'Initializes IAM'],
  ['cluster-health-check', 'Validates all services', 'Checks Raft quorum', 'Reports cluster ready'],
  ['multi-user.target', 'Cluster Ready'],
];

/** The data flow. A hop with a `role` hands the request on; any other hop is a call. */
export const FLOW: readonly { from: string; to: string; text: string; role?: string }[] = [
  { from: 'client', to: 'FiberLB', text: 'HTTPS, port 8080', role: 'Load balances requests' },
  { from: 'FiberLB', to: 'IAM', text: 'Forward to', role: 'Auth check' },
  { from: 'IAM', to: 'FlareDB', text: 'Validate token (Token store)' },
  { from: 'IAM', to: 'PlasmaVMC', text: 'Token valid', role: 'API handler' },
  { from: 'PlasmaVMC', to: 'Chainfire', text: 'Coordination' },
  { from: 'Chainfire', to: 'worker node', text: 'VM host' },
  { from: 'PlasmaVMC', to: 'LightningStor', text: 'Allocate storage', role: 'Block device' },
  { from: 'LightningStor', to: 'FlareDB', text: 'Store metadata (Metadata)' },
  { from: 'LightningStor', to: 'NovaNET', text: 'Configure network', role: 'VXLAN setup' },
  { from: 'NovaNET', to: 'FlashDNS', text: 'Register DNS (Resolution)' },
];
