/**
 * Failure situations and their expected results. The expectations are written by hand from the reference document
 * (dependencies, failure impact matrix, first boot), never copied from the program's output.
 */

import type { ScenarioName } from '../../../../src/demo/sim/scenarios.ts';
import type { CapabilityId } from '../../../../src/model/topology.ts';
import {
  CONTROL_PLANE_FAILS,
  degradedSentence,
  downOn,
  downSentence,
  failedWithExit,
  healthySentence,
  lostQuorumSentence,
  NO_USER_IMPACT,
  notAffected,
  pattern,
  unreachableNode,
} from '../../../helpers/screen-text.ts';
import type { Incident } from './incident.ts';

export type Situation = {
  readonly name: string;
  /** 3 by default. */
  readonly nodes?: number;
  /** `steady` by default. */
  readonly scenario?: ScenarioName;
  readonly injectFaults: (incident: Incident) => void;
  /**
   * Kind and subjects of each cause, as a person would count them: "failed chainfire@node02 chainfire@node03",
   * "unreachable node02". The order does not matter.
   */
  readonly causes: readonly string[];
  /** The symptoms: failing instances that a cause explains. Not checked when left out. */
  readonly symptoms?: readonly string[];
  readonly sentence: string | RegExp;
  readonly users?: string | RegExp;
  /** Capabilities that do not fully work; all others work or are starting. Undefined: all are unknown without data. */
  readonly capabilities: Readonly<Partial<Record<CapabilityId, 'at-risk' | 'degraded' | 'lost'>>> | undefined;
};

const ALL_NODES = ['node01', 'node02', 'node03'];
const instancesOn = (service: string, nodes: readonly string[]): string[] =>
  nodes.map((node) => `${service}@${node}`);
const failedCause = (service: string, nodes: readonly string[]): string =>
  ['failed', ...instancesOn(service, nodes)].join(' ');

/** Every request to the API needs a token from IAM. */
const API_LOST = { authentication: 'lost', networks: 'lost', volumes: 'lost' } as const;
const API_AT_RISK = { authentication: 'at-risk', networks: 'at-risk', volumes: 'at-risk' } as const;
const CHAINFIRE_LOST = {
  'control-plane': 'lost',
  configuration: 'lost',
  'create-vms': 'lost',
  // FlareDB requires Chainfire, and IAM requires FlareDB.
  metrics: 'lost',
  ...API_LOST,
} as const;

const CHAINFIRE_AT_RISK = {
  'control-plane': 'at-risk',
  configuration: 'at-risk',
  'create-vms': 'at-risk',
  metrics: 'at-risk',
  ...API_AT_RISK,
} as const;

const FLAREDB_LOST = { metrics: 'lost', ...API_LOST, 'create-vms': 'lost' } as const;
const FLAREDB_AT_RISK = { metrics: 'at-risk', ...API_AT_RISK, 'create-vms': 'at-risk' } as const;

/** The service is down on node02 only: two more instances run, and no service depends on this one. */
const failsOnOneNode = (service: string, title: string): Situation => ({
  name: `${service} fails on one node`,
  injectFaults: ({ crash, wait }) => {
    crash(`${service}.service`, ['node02']);
    wait();
  },
  causes: [failedCause(service, ['node02'])],
  symptoms: [],
  sentence: downSentence(title, 'node02', failedWithExit(3)),
  users: pattern`^${NO_USER_IMPACT}`,
  capabilities: {},
});

const failsOnAllNodes = (
  service: string,
  title: string,
  capabilities: NonNullable<Situation['capabilities']>,
): Situation => ({
  name: `${service} fails on every node`,
  injectFaults: ({ crash, wait }) => {
    crash(`${service}.service`, ALL_NODES);
    wait();
  },
  causes: [failedCause(service, ALL_NODES)],
  symptoms: [],
  sentence: downSentence(title, 'all 3 nodes', failedWithExit(3)),
  capabilities,
});

const SINGLE_FAULTS: readonly Situation[] = [
  {
    name: 'chainfire fails on one node, and stops its dependants there',
    injectFaults: ({ crash, wait }) => {
      crash('chainfire.service', ['node02']);
      wait();
    },
    causes: [failedCause('chainfire', ['node02'])],
    symptoms: ['flaredb@node02', 'iam@node02'],
    sentence: downSentence('Chainfire', 'node02', failedWithExit(3)),
    users: /One more/u,
    capabilities: CHAINFIRE_AT_RISK,
  },
  {
    name: 'flaredb fails on one node, and stops IAM there',
    injectFaults: ({ crash, wait }) => {
      crash('flaredb.service', ['node02']);
      wait();
    },
    causes: [failedCause('flaredb', ['node02'])],
    symptoms: ['iam@node02'],
    sentence: downSentence('FlareDB', 'node02', failedWithExit(3)),
    users: /One more/u,
    capabilities: FLAREDB_AT_RISK,
  },
  failsOnOneNode('iam', 'IAM'),
  failsOnOneNode('plasmavmc', 'PlasmaVMC'),
  failsOnOneNode('novanet', 'NovaNET'),
  failsOnOneNode('flashdns', 'FlashDNS'),
  failsOnOneNode('fiberlb', 'FiberLB'),
  failsOnOneNode('lightningstor', 'LightningStor'),
  {
    ...failsOnOneNode('k8shost', 'K8sHost'),
    name: 'k8shost fails on one node: its pods are evicted',
    users: `Pods are degraded. ${notAffected('Cluster operations')}.`,
    capabilities: { pods: 'degraded' },
  },
  {
    name: 'chainfire is killed once, and systemd restarts it and its dependants',
    injectFaults: ({ kill, wait }) => {
      kill('chainfire.service', 'node02');
      wait(120);
    },
    causes: [],
    symptoms: [],
    sentence: healthySentence(9, 3),
    capabilities: {},
  },
  {
    name: 'iam crashes again and again',
    injectFaults: ({ crash, wait }) => {
      crash('iam.service', ['node02']);
      wait(25);
    },
    causes: [failedCause('iam', ['node02'])],
    symptoms: [],
    sentence: downSentence('IAM', 'node02', 'keeps crashing, exit 3'),
    capabilities: {},
  },
];

const EVERYWHERE: readonly Situation[] = [
  {
    name: 'chainfire fails on every node',
    injectFaults: ({ crash, wait }) => {
      crash('chainfire.service', ALL_NODES);
      wait();
    },
    causes: [failedCause('chainfire', ALL_NODES)],
    symptoms: [...instancesOn('flaredb', ALL_NODES), ...instancesOn('iam', ALL_NODES)],
    sentence: lostQuorumSentence('Chainfire', 0, 3, 2),
    users: `${CONTROL_PLANE_FAILS} ${notAffected('Running VMs')}.`,
    capabilities: CHAINFIRE_LOST,
  },
  {
    name: 'flaredb fails on every node',
    injectFaults: ({ crash, wait }) => {
      crash('flaredb.service', ALL_NODES);
      wait();
    },
    causes: [failedCause('flaredb', ALL_NODES)],
    symptoms: instancesOn('iam', ALL_NODES),
    sentence: lostQuorumSentence('FlareDB', 0, 3, 2),
    capabilities: FLAREDB_LOST,
  },
  failsOnAllNodes('iam', 'IAM', { 'create-vms': 'lost', ...API_LOST }),
  failsOnAllNodes('plasmavmc', 'PlasmaVMC', { 'create-vms': 'lost', metrics: 'degraded' }),
  failsOnAllNodes('novanet', 'NovaNET', { 'create-vms': 'lost', networks: 'lost' }),
  failsOnAllNodes('flashdns', 'FlashDNS', { 'create-vms': 'lost', dns: 'degraded' }),
  failsOnAllNodes('fiberlb', 'FiberLB', { 'create-vms': 'lost', 'load-balancing': 'degraded' }),
  failsOnAllNodes('lightningstor', 'LightningStor', {
    'create-vms': 'lost',
    volumes: 'lost',
    'storage-io': 'degraded',
  }),
  failsOnAllNodes('k8shost', 'K8sHost', { pods: 'degraded' }),
];

const QUORUM: readonly Situation[] = [
  {
    name: 'chainfire loses two of three members, and services that only want it keep running',
    injectFaults: ({ crash, wait }) => {
      crash('chainfire.service', ['node02', 'node03']);
      wait();
    },
    causes: [failedCause('chainfire', ['node02', 'node03'])],
    // The remaining member cannot elect a leader. No level-3 service is among the symptoms.
    symptoms: ['chainfire@node01', ...instancesOn('flaredb', ALL_NODES), ...instancesOn('iam', ALL_NODES)],
    sentence: lostQuorumSentence('Chainfire', 1, 3, 2),
    users: `${CONTROL_PLANE_FAILS} ${notAffected('Running VMs')}.`,
    capabilities: CHAINFIRE_LOST,
  },
  {
    name: 'flaredb loses two of three members',
    injectFaults: ({ crash, wait }) => {
      crash('flaredb.service', ['node02', 'node03']);
      wait();
    },
    causes: [failedCause('flaredb', ['node02', 'node03'])],
    symptoms: ['flaredb@node01', ...instancesOn('iam', ALL_NODES)],
    sentence: lostQuorumSentence('FlareDB', 1, 3, 2),
    capabilities: FLAREDB_LOST,
  },
  {
    name: 'one of five chainfire members is down, which leaves a spare vote',
    nodes: 5,
    injectFaults: ({ crash, wait }) => {
      crash('chainfire.service', ['node02']);
      wait();
    },
    causes: [failedCause('chainfire', ['node02'])],
    symptoms: ['flaredb@node02', 'iam@node02'],
    sentence: downSentence('Chainfire', 'node02', failedWithExit(3)),
    capabilities: {},
  },
  {
    name: 'two of five chainfire members are down, which leaves no spare vote',
    nodes: 5,
    injectFaults: ({ crash, wait }) => {
      crash('chainfire.service', ['node02', 'node04']);
      wait();
    },
    causes: [failedCause('chainfire', ['node02', 'node04'])],
    symptoms: [...instancesOn('flaredb', ['node02', 'node04']), ...instancesOn('iam', ['node02', 'node04'])],
    sentence: downSentence('Chainfire', 'node02 and node04', failedWithExit(3)),
    users: /One more/u,
    capabilities: CHAINFIRE_AT_RISK,
  },
  {
    name: 'three of five chainfire members are down',
    nodes: 5,
    injectFaults: ({ crash, wait }) => {
      crash('chainfire.service', ['node02', 'node04', 'node05']);
      wait();
    },
    causes: [failedCause('chainfire', ['node02', 'node04', 'node05'])],
    sentence: lostQuorumSentence('Chainfire', 2, 5, 3),
    capabilities: CHAINFIRE_LOST,
  },
  {
    name: 'chainfire fails on one node and flaredb on another, so flaredb loses its quorum',
    injectFaults: ({ crash, wait }) => {
      crash('chainfire.service', ['node02']);
      crash('flaredb.service', ['node03']);
      wait();
    },
    causes: [failedCause('chainfire', ['node02']), failedCause('flaredb', ['node03'])],
    symptoms: ['flaredb@node01', 'flaredb@node02', ...instancesOn('iam', ALL_NODES)],
    sentence: lostQuorumSentence('FlareDB', 1, 3, 2),
    capabilities: {
      metrics: 'lost',
      ...API_LOST,
      'create-vms': 'lost',
      'control-plane': 'at-risk',
      configuration: 'at-risk',
    },
  },
  {
    name: 'a cluster of one node loses chainfire',
    nodes: 1,
    injectFaults: ({ crash, wait }) => {
      crash('chainfire.service', ['node01']);
      wait();
    },
    causes: [failedCause('chainfire', ['node01'])],
    symptoms: ['flaredb@node01', 'iam@node01'],
    sentence: lostQuorumSentence('Chainfire', 0, 1, 1),
    capabilities: CHAINFIRE_LOST,
  },
  {
    name: 'a healthy single-node cluster is not at risk',
    nodes: 1,
    injectFaults: ({ wait }) => wait(20),
    causes: [],
    symptoms: [],
    sentence: healthySentence(9, 1),
    capabilities: {},
  },
  {
    name: 'two leaders',
    injectFaults: ({ split, wait }) => {
      split('chainfire', ['node01']);
      wait(30);
    },
    causes: ['split-brain chainfire@node01 chainfire@node03'],
    symptoms: [],
    sentence: /^Chainfire has two leaders: node01 and node0[23]\.$/u,
    // Everything works, but the changes that one of the two sides accepts will be undone.
    capabilities: {
      'control-plane': 'at-risk',
      configuration: 'at-risk',
      'create-vms': 'at-risk',
      networks: 'at-risk',
      volumes: 'at-risk',
    },
  },
  {
    name: 'one member reports a smaller group size than the others',
    injectFaults: ({ respondHealthy, wait }) => {
      respondHealthy('chainfire', ['node03'], { raft: 'follower', cluster_size: 2 });
      wait(30);
    },
    causes: ['split-brain chainfire@node03'],
    symptoms: [],
    sentence: 'Chainfire is degraded: sizes differ: 3, 2.',
    capabilities: {},
  },
];

const PAIRS: readonly Situation[] = [
  {
    name: 'two unrelated services fail on two nodes',
    injectFaults: ({ crash, wait }) => {
      crash('iam.service', ['node01']);
      crash('novanet.service', ['node03']);
      wait();
    },
    causes: [failedCause('iam', ['node01']), failedCause('novanet', ['node03'])],
    symptoms: [],
    sentence: downSentence('IAM', 'node01', failedWithExit(3)),
    capabilities: {},
  },
  {
    name: 'two services fail in the same way on one node, which is one cause',
    injectFaults: ({ crash, wait }) => {
      crash('plasmavmc.service', ['node02']);
      crash('novanet.service', ['node02']);
      wait();
    },
    causes: ['failed novanet@node02 plasmavmc@node02'],
    symptoms: [],
    sentence: `2 services are down on node02: ${failedWithExit(3)}.`,
    capabilities: {},
  },
  {
    name: 'one service fails and another is stopped on the same node',
    injectFaults: ({ crash, systemctl, wait }) => {
      crash('plasmavmc.service', ['node02']);
      systemctl('node02', 'stop', 'novanet.service');
      wait();
    },
    causes: [failedCause('plasmavmc', ['node02']), 'stopped novanet@node02'],
    symptoms: [],
    sentence: downSentence('PlasmaVMC', 'node02', failedWithExit(3)),
    capabilities: {},
  },
  {
    name: 'all six application services fail on one node',
    injectFaults: ({ crash, wait }) => {
      for (const name of ['plasmavmc', 'novanet', 'flashdns', 'fiberlb', 'lightningstor', 'k8shost']) {
        crash(`${name}.service`, ['node02']);
      }
      wait();
    },
    causes: [
      'failed fiberlb@node02 flashdns@node02 k8shost@node02 lightningstor@node02 novanet@node02 plasmavmc@node02',
    ],
    symptoms: [],
    sentence: `6 services are down on node02: ${failedWithExit(3)}.`,
    capabilities: { pods: 'degraded' },
  },
  {
    name: 'iam and plasmavmc fail on all nodes, and Wants= does not link the two causes',
    injectFaults: ({ crash, wait }) => {
      crash('iam.service', ALL_NODES);
      crash('plasmavmc.service', ALL_NODES);
      wait();
    },
    causes: [failedCause('iam', ALL_NODES), failedCause('plasmavmc', ALL_NODES)],
    symptoms: [],
    sentence: downSentence('IAM', 'all 3 nodes', failedWithExit(3)),
    users: /^New VMs, API logins, new networks and new volumes fail/u,
    capabilities: { ...API_LOST, 'create-vms': 'lost', metrics: 'degraded' },
  },
  {
    name: 'iam fails on all nodes and plasmavmc on one, and Wants= does not link the two causes',
    injectFaults: ({ crash, wait }) => {
      crash('iam.service', ALL_NODES);
      crash('plasmavmc.service', ['node01']);
      wait();
    },
    causes: [failedCause('iam', ALL_NODES), failedCause('plasmavmc', ['node01'])],
    symptoms: [],
    sentence: downSentence('IAM', 'all 3 nodes', failedWithExit(3)),
    capabilities: { 'create-vms': 'lost', ...API_LOST },
  },
  {
    name: 'novanet and plasmavmc fail, which does not propagate to k8shost through Wants= or After=',
    injectFaults: ({ crash, wait }) => {
      crash('plasmavmc.service', ALL_NODES);
      crash('novanet.service', ALL_NODES);
      wait();
    },
    causes: [failedCause('plasmavmc', ALL_NODES), failedCause('novanet', ALL_NODES)],
    symptoms: [],
    sentence: downSentence('NovaNET', 'all 3 nodes', failedWithExit(3)),
    capabilities: { 'create-vms': 'lost', metrics: 'degraded', networks: 'lost' },
  },
  {
    name: 'two of three IAM instances fail',
    injectFaults: ({ crash, wait }) => {
      crash('iam.service', ['node01', 'node02']);
      wait();
    },
    causes: [failedCause('iam', ['node01', 'node02'])],
    symptoms: [],
    sentence: downSentence('IAM', 'node01 and node02', failedWithExit(3)),
    users: /One more/u,
    capabilities: { 'create-vms': 'at-risk', ...API_AT_RISK },
  },
  {
    name: 'two of three PlasmaVMC instances fail',
    injectFaults: ({ crash, wait }) => {
      crash('plasmavmc.service', ['node01', 'node02']);
      wait();
    },
    causes: [failedCause('plasmavmc', ['node01', 'node02'])],
    symptoms: [],
    sentence: downSentence('PlasmaVMC', 'node01 and node02', failedWithExit(3)),
    users: /One more/u,
    capabilities: { 'create-vms': 'at-risk', metrics: 'at-risk' },
  },
  {
    name: 'chainfire loses its quorum while IAM also crashes, and only chainfire is blamed',
    injectFaults: ({ crash, wait }) => {
      crash('chainfire.service', ['node01', 'node03']);
      crash('iam.service', ['node02']);
      wait();
    },
    causes: [failedCause('chainfire', ['node01', 'node03'])],
    symptoms: ['chainfire@node02', ...instancesOn('flaredb', ALL_NODES), ...instancesOn('iam', ALL_NODES)],
    sentence: lostQuorumSentence('Chainfire', 1, 3, 2),
    capabilities: CHAINFIRE_LOST,
  },
];

const NODES: readonly Situation[] = [
  {
    name: 'one node of three is gone',
    injectFaults: ({ makeUnreachable, wait }) => {
      makeUnreachable('node02');
      wait(60);
    },
    causes: ['unreachable node02'],
    sentence: `${unreachableNode('node02')}, which affects 9 instances. Quorum holds, 2 of 3.`,
    capabilities: { ...CHAINFIRE_AT_RISK, pods: 'degraded' },
  },
  {
    name: 'two nodes of three are gone, and the quorum with them',
    injectFaults: ({ makeUnreachable, wait }) => {
      makeUnreachable('node02', 'node03');
      wait(60);
    },
    causes: ['unreachable node02 node03'],
    sentence: 'node02 and node03 are unreachable. Chainfire has lost its quorum: 1 of 3 votes, 2 needed.',
    capabilities: {
      ...CHAINFIRE_LOST,
      pods: 'degraded',
      dns: 'at-risk',
      'load-balancing': 'at-risk',
      'storage-io': 'at-risk',
    },
  },
  {
    name: 'all nodes are unreachable, so the fault may be local',
    injectFaults: ({ makeUnreachable, wait }) => {
      makeUnreachable(...ALL_NODES);
      wait(60);
    },
    causes: ['unreachable node01 node02 node03'],
    sentence: 'All 3 nodes are unreachable.',
    capabilities: undefined,
  },
  {
    name: 'a node is gone, and chainfire fails on another',
    injectFaults: ({ makeUnreachable, crash, wait }) => {
      makeUnreachable('node02');
      crash('chainfire.service', ['node03']);
      wait();
    },
    causes: ['unreachable node02', failedCause('chainfire', ['node03'])],
    sentence: lostQuorumSentence('Chainfire', 1, 3, 2),
    capabilities: { ...CHAINFIRE_LOST, pods: 'degraded' },
  },
  {
    name: 'ssh is refused on one node while all checks pass',
    injectFaults: ({ refuseSsh, wait }) => {
      refuseSsh('node02');
      wait(60);
    },
    causes: [],
    symptoms: [],
    sentence: 'The services answer, but ssh does not on node02.',
    capabilities: {},
  },
];

const SERVICES = [
  'chainfire',
  'flaredb',
  'iam',
  'plasmavmc',
  'novanet',
  'flashdns',
  'fiberlb',
  'lightningstor',
  'k8shost',
];
const allInstancesOn = (...nodes: readonly string[]): string[] =>
  SERVICES.flatMap((name) => instancesOn(name, nodes));

/** ssh works and systemd reports all units as active, but all checks time out. The services count as not serving. */
const PATHS: readonly Situation[] = [
  {
    name: 'all checks of one node time out while ssh works',
    injectFaults: ({ timeOutChecks, wait }) => {
      timeOutChecks('node02');
      wait(30);
    },
    causes: ['checks-timing-out node02'],
    symptoms: allInstancesOn('node02'),
    sentence: 'node02 answers ssh, but none of its 10 checks within 1.5 s.',
    users: /One more/u,
    capabilities: { ...CHAINFIRE_AT_RISK, pods: 'degraded' },
  },
  {
    name: 'all checks of two nodes time out while ssh works',
    injectFaults: ({ timeOutChecks, wait }) => {
      timeOutChecks('node02', 'node03');
      wait(30);
    },
    causes: ['checks-timing-out node02 node03'],
    // The members on node01 are no symptoms: they answer and report a leader.
    symptoms: allInstancesOn('node02', 'node03'),
    sentence: 'node02 and node03 answer ssh, but none of their 20 checks within 1.5 s.',
    users: /^New VMs, API logins, metrics, new networks and new volumes fail/u,
    capabilities: {
      ...CHAINFIRE_LOST,
      pods: 'degraded',
      dns: 'at-risk',
      'load-balancing': 'at-risk',
      'storage-io': 'at-risk',
    },
  },
  {
    name: 'all checks of all nodes time out while ssh works',
    injectFaults: ({ timeOutChecks, wait }) => {
      timeOutChecks(...ALL_NODES);
      wait(30);
    },
    causes: [`checks-timing-out ${ALL_NODES.join(' ')}`],
    symptoms: [],
    sentence: 'All 3 nodes answer ssh, but no health check answers in time.',
    users: /^If it works for others/u,
    // Without an answer from any node, the capabilities are unknown.
    capabilities: undefined,
  },
  {
    name: 'one port of a node refuses and the others time out, so the network path is not blamed',
    injectFaults: ({ timeOutChecks, failCheck, wait }) => {
      timeOutChecks('node02');
      failCheck('lightningstor', 'health', ['node02'], 'refused', 'connect ECONNREFUSED');
      wait(30);
    },
    causes: [
      'unhealthy chainfire@node02 fiberlb@node02 flashdns@node02 k8shost@node02 novanet@node02 plasmavmc@node02',
      'unhealthy lightningstor@node02',
    ],
    sentence: '6 services are down on node02: timeout.',
    capabilities: { ...CHAINFIRE_AT_RISK, pods: 'degraded' },
  },
  {
    name: 'all checks of a node time out, and then ssh fails too',
    injectFaults: ({ timeOutChecks, refuseSsh, wait }) => {
      timeOutChecks('node02');
      wait(30);
      refuseSsh('node02');
      wait(30);
    },
    causes: ['unreachable node02'],
    sentence: `${unreachableNode('node02')}, which affects 9 instances. Quorum holds, 2 of 3.`,
    capabilities: { ...CHAINFIRE_AT_RISK, pods: 'degraded' },
  },
  {
    name: 'chainfire fails on a node whose checks all time out, which gives two causes',
    injectFaults: ({ crash, timeOutChecks, wait }) => {
      crash('chainfire.service', ['node02']);
      timeOutChecks('node02');
      wait();
    },
    causes: [failedCause('chainfire', ['node02']), 'checks-timing-out node02'],
    sentence: 'node02 answers ssh, but none of its 10 checks within 1.5 s.',
    capabilities: { ...CHAINFIRE_AT_RISK, pods: 'degraded' },
  },
  {
    name: 'all checks of a node time out, and systemd lists none of its units',
    injectFaults: ({ timeOutChecks, changeSnapshot, wait }) => {
      changeSnapshot('node02', (snapshot) => ({ ...snapshot, units: [] }));
      timeOutChecks('node02');
      wait(30);
    },
    causes: [
      'unhealthy chainfire@node02 fiberlb@node02 flashdns@node02 k8shost@node02 lightningstor@node02 novanet@node02 plasmavmc@node02',
    ],
    sentence: '7 services are down on node02: timeout.',
    capabilities: { ...CHAINFIRE_AT_RISK, pods: 'degraded' },
  },
];

const OPERATORS: readonly Situation[] = [
  {
    name: 'somebody stops chainfire on one node: systemd stops what requires it',
    injectFaults: ({ systemctl, wait }) => {
      systemctl('node02', 'stop', 'chainfire.service');
      wait(30);
    },
    causes: ['stopped chainfire@node02'],
    symptoms: ['flaredb@node02', 'iam@node02'],
    sentence: downSentence('Chainfire', 'node02', 'stopped'),
    capabilities: CHAINFIRE_AT_RISK,
  },
  {
    name: 'chainfire is stopped and started again, and its dependants stay stopped',
    injectFaults: ({ systemctl, wait }) => {
      systemctl('node02', 'stop', 'chainfire.service');
      wait(5);
      systemctl('node02', 'start', 'chainfire.service');
      wait(60);
    },
    causes: [
      'stopped-with-dependency chainfire-cluster-join@node02 flaredb-cluster-join@node02 flaredb@node02 iam-initial-setup@node02 iam@node02',
    ],
    symptoms: [],
    sentence: /not restarted/u,
    capabilities: FLAREDB_AT_RISK,
  },
  {
    name: 'somebody stops flaredb on one node',
    injectFaults: ({ systemctl, wait }) => {
      systemctl('node02', 'stop', 'flaredb.service');
      wait(30);
    },
    causes: ['stopped flaredb@node02'],
    symptoms: ['iam@node02'],
    sentence: downSentence('FlareDB', 'node02', 'stopped'),
    capabilities: FLAREDB_AT_RISK,
  },
  {
    name: 'chainfire is stopped on a node where flaredb also crashes',
    injectFaults: ({ crash, systemctl, wait }) => {
      crash('flaredb.service', ['node02']);
      systemctl('node02', 'stop', 'chainfire.service');
      wait();
    },
    causes: ['stopped chainfire@node02'],
    symptoms: ['flaredb@node02', 'iam@node02'],
    sentence: downSentence('Chainfire', 'node02', 'stopped'),
    capabilities: CHAINFIRE_AT_RISK,
  },
  {
    name: 'a unit is masked',
    injectFaults: ({ systemctl, changeSnapshot, wait }) => {
      systemctl('node02', 'stop', 'fiberlb.service');
      changeSnapshot('node02', (snapshot) => ({
        ...snapshot,
        units: snapshot.units.map((unit) =>
          unit.unit === 'fiberlb.service' ? { ...unit, load: 'masked', unitFile: 'masked' } : unit,
        ),
      }));
      wait(30);
    },
    causes: ['unit-load-failed fiberlb@node02'],
    symptoms: [],
    sentence: downSentence('FiberLB', 'node02', 'unit is masked'),
    capabilities: {},
  },
  {
    name: 'systemd skips the start of a service because a Condition is not met',
    injectFaults: ({ systemctl, changeSnapshot, wait }) => {
      systemctl('node02', 'stop', 'fiberlb.service');
      changeSnapshot('node02', (snapshot) => ({
        ...snapshot,
        units: snapshot.units.map((unit) =>
          unit.unit === 'fiberlb.service' ? { ...unit, condition: false } : unit,
        ),
      }));
      wait(30);
    },
    causes: ['skipped fiberlb@node02'],
    symptoms: [],
    sentence: downSentence('FiberLB', 'node02', 'systemd skipped its start'),
    capabilities: {},
  },
  {
    name: 'a unit does not exist',
    injectFaults: ({ systemctl, changeSnapshot, wait }) => {
      systemctl('node02', 'stop', 'novanet.service');
      changeSnapshot('node02', (snapshot) => ({
        ...snapshot,
        units: snapshot.units.map((unit) =>
          unit.unit === 'novanet.service'
            ? { unit: unit.unit, load: 'not-found', active: 'inactive', sub: 'dead', result: 'success' }
            : unit,
        ),
      }));
      wait(30);
    },
    causes: ['unit-load-failed novanet@node02'],
    symptoms: [],
    sentence: downSentence('NovaNET', 'node02', 'no such unit'),
    capabilities: {},
  },
];

const ENDPOINTS: readonly Situation[] = [
  {
    name: 'the certificate of one node has expired: nine services, one cause',
    injectFaults: ({ expireCertificates, wait }) => {
      expireCertificates('node02');
      wait(30);
    },
    causes: ['certificate-invalid node02'],
    sentence: 'The certificate of node02 has expired: 9 services there cannot be trusted.',
    // Clients that check certificates cannot use this node, so each quorum has one member less.
    capabilities: { ...CHAINFIRE_AT_RISK, pods: 'degraded' },
  },
  {
    name: 'a certificate expires in five days',
    injectFaults: ({ expireCertificateInDays, wait }) => {
      expireCertificateInDays('node03', 5);
      wait(30);
    },
    causes: [],
    symptoms: [],
    sentence: healthySentence(9, 3),
    capabilities: {},
  },
  {
    name: 'DNS alone fails on one node, HTTPS is fine',
    injectFaults: ({ failCheck, wait }) => {
      failCheck('flashdns', 'dns', ['node02'], 'timeout', 'no answer in 1500 ms');
      wait(30);
    },
    causes: ['unhealthy flashdns@node02'],
    symptoms: [],
    sentence: degradedSentence('FlashDNS', 'node02', 'timeout'),
    users: `${NO_USER_IMPACT}: FlashDNS works on 2 of 3 nodes.`,
    capabilities: {},
  },
  {
    name: 'DNS alone fails everywhere, HTTPS is fine',
    injectFaults: ({ failCheck, wait }) => {
      failCheck('flashdns', 'dns', ALL_NODES, 'status', 'SERVFAIL');
      wait(30);
    },
    causes: ['unhealthy flashdns@node01 flashdns@node02 flashdns@node03'],
    symptoms: [],
    sentence: degradedSentence('FlashDNS', 'all 3 nodes', 'SERVFAIL'),
    users: /^New VMs \(derived\) and DNS lookups are degraded/u,
    capabilities: { 'create-vms': 'degraded', dns: 'degraded' },
  },
  {
    name: 'IAM reports a disconnected database although the database is healthy',
    injectFaults: ({ respondUnhealthy, wait }) => {
      respondUnhealthy('iam', ['node02'], { status: 'degraded', database: 'disconnected', version: '1.0.0' });
      wait(30);
    },
    causes: ['unhealthy iam@node02'],
    symptoms: [],
    sentence: degradedSentence('IAM', 'node02', '503 database disconnected'),
    capabilities: {},
  },
  {
    name: 'a unit is active, but its health check times out',
    injectFaults: ({ failCheck, wait }) => {
      failCheck('plasmavmc', 'health', ['node02'], 'timeout', 'no answer in 1500 ms');
      wait(60);
    },
    causes: ['unhealthy plasmavmc@node02'],
    symptoms: [],
    sentence: pattern`^${downOn('PlasmaVMC', 'node02')}: `,
    capabilities: {},
  },
  {
    name: 'one service on one node is slow',
    injectFaults: ({ slowDown, wait }) => {
      slowDown('lightningstor', ['node02'], 950);
      wait(30);
    },
    causes: ['slow lightningstor@node02'],
    symptoms: [],
    sentence: 'LightningStor is slow on node02.',
    capabilities: {},
  },
];

const JOINS: readonly Situation[] = [
  {
    name: 'flaredb cannot join on the last node',
    scenario: 'join-failure',
    injectFaults: ({ wait }) => wait(150),
    causes: ['boot-step-failed flaredb-cluster-join@node03'],
    // IAM starts after the join, but requires only flaredb.service, and reaches the members that did join.
    symptoms: ['flaredb@node03'],
    sentence: /flaredb-cluster-join/u,
    capabilities: FLAREDB_AT_RISK,
  },
  {
    name: 'chainfire cannot join on the last node: flaredb cannot either',
    scenario: 'first-boot',
    injectFaults: ({ crash, wait }) => {
      crash('chainfire-cluster-join.service', ['node03'], 1);
      wait(180);
    },
    causes: ['boot-step-failed chainfire-cluster-join@node03'],
    symptoms: ['chainfire@node03', 'flaredb@node03'],
    sentence: /chainfire-cluster-join/u,
    capabilities: CHAINFIRE_AT_RISK,
  },
  {
    name: 'the step that creates the admin user fails while all services are healthy',
    scenario: 'first-boot',
    injectFaults: ({ crash, wait }) => {
      crash('iam-initial-setup.service', ['node01'], 1);
      wait(180);
    },
    causes: ['boot-step-failed iam-initial-setup@node01'],
    symptoms: [],
    sentence: /iam-initial-setup/u,
    capabilities: {},
  },
  {
    name: 'a first boot is in progress without failures',
    scenario: 'first-boot',
    injectFaults: ({ wait }) => wait(20),
    causes: [],
    symptoms: [],
    sentence: /^Cluster is starting: \d+ of 27 instances ready\.$/u,
    capabilities: {},
  },
];

export const SITUATIONS: readonly Situation[] = [
  ...SINGLE_FAULTS,
  ...EVERYWHERE,
  ...QUORUM,
  ...PAIRS,
  ...NODES,
  ...PATHS,
  ...OPERATORS,
  ...ENDPOINTS,
  ...JOINS,
];
