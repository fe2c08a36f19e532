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
  readonly happens: (incident: Incident) => void;
  /**
   * Kind and subjects of each cause, as a person would count them: "failed chainfire@node02 chainfire@node03",
   * "unreachable node02". The order does not matter.
   */
  readonly causes: readonly string[];
  /** The symptoms: failing instances that a cause explains. Not checked when left out. */
  readonly echoes?: readonly string[];
  readonly sentence: string | RegExp;
  readonly users?: string | RegExp;
  /** Capabilities that do not fully work; all others work or are starting. Undefined: all are unknown without data. */
  readonly capabilities: Readonly<Partial<Record<CapabilityId, 'at-risk' | 'degraded' | 'lost'>>> | undefined;
};

const ALL = ['node01', 'node02', 'node03'];
const on = (service: string, nodes: readonly string[]): string[] => nodes.map((node) => `${service}@${node}`);
const failed = (service: string, nodes: readonly string[]): string =>
  ['failed', ...on(service, nodes)].join(' ');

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
const oneLess = (service: string, title: string): Situation => ({
  name: `${service} fails on one node`,
  happens: ({ crash, wait }) => {
    crash(`${service}.service`, ['node02']);
    wait();
  },
  causes: [failed(service, ['node02'])],
  echoes: [],
  sentence: downSentence(title, 'node02', failedWithExit(3)),
  users: pattern`^${NO_USER_IMPACT}`,
  capabilities: {},
});

const everywhere = (
  service: string,
  title: string,
  capabilities: NonNullable<Situation['capabilities']>,
): Situation => ({
  name: `${service} fails on every node`,
  happens: ({ crash, wait }) => {
    crash(`${service}.service`, ALL);
    wait();
  },
  causes: [failed(service, ALL)],
  echoes: [],
  sentence: downSentence(title, 'all 3 nodes', failedWithExit(3)),
  capabilities,
});

const ALONE: readonly Situation[] = [
  {
    name: 'chainfire fails on one node: what requires it there goes with it',
    happens: ({ crash, wait }) => {
      crash('chainfire.service', ['node02']);
      wait();
    },
    causes: [failed('chainfire', ['node02'])],
    echoes: ['flaredb@node02', 'iam@node02'],
    sentence: downSentence('Chainfire', 'node02', failedWithExit(3)),
    users: /One more/u,
    capabilities: CHAINFIRE_AT_RISK,
  },
  {
    name: 'flaredb fails on one node: IAM there goes with it',
    happens: ({ crash, wait }) => {
      crash('flaredb.service', ['node02']);
      wait();
    },
    causes: [failed('flaredb', ['node02'])],
    echoes: ['iam@node02'],
    sentence: downSentence('FlareDB', 'node02', failedWithExit(3)),
    users: /One more/u,
    capabilities: FLAREDB_AT_RISK,
  },
  oneLess('iam', 'IAM'),
  oneLess('plasmavmc', 'PlasmaVMC'),
  oneLess('novanet', 'NovaNET'),
  oneLess('flashdns', 'FlashDNS'),
  oneLess('fiberlb', 'FiberLB'),
  oneLess('lightningstor', 'LightningStor'),
  {
    ...oneLess('k8shost', 'K8sHost'),
    name: 'k8shost fails on one node: its pods are evicted',
    users: `Pods are degraded. ${notAffected('Cluster operations')}.`,
    capabilities: { pods: 'degraded' },
  },
  {
    name: 'one SIGKILL: systemd brings it and its dependants back',
    happens: ({ kill, wait }) => {
      kill('chainfire.service', 'node02');
      wait(120);
    },
    causes: [],
    echoes: [],
    sentence: healthySentence(9, 3),
    capabilities: {},
  },
  {
    name: 'iam crashes again and again',
    happens: ({ crash, wait }) => {
      crash('iam.service', ['node02']);
      wait(25);
    },
    causes: [failed('iam', ['node02'])],
    echoes: [],
    sentence: downSentence('IAM', 'node02', 'keeps crashing, exit 3'),
    capabilities: {},
  },
];

const EVERYWHERE: readonly Situation[] = [
  {
    name: 'chainfire fails on every node',
    happens: ({ crash, wait }) => {
      crash('chainfire.service', ALL);
      wait();
    },
    causes: [failed('chainfire', ALL)],
    echoes: [...on('flaredb', ALL), ...on('iam', ALL)],
    sentence: lostQuorumSentence('Chainfire', 0, 3, 2),
    users: `${CONTROL_PLANE_FAILS} ${notAffected('Running VMs')}.`,
    capabilities: CHAINFIRE_LOST,
  },
  {
    name: 'flaredb fails on every node',
    happens: ({ crash, wait }) => {
      crash('flaredb.service', ALL);
      wait();
    },
    causes: [failed('flaredb', ALL)],
    echoes: on('iam', ALL),
    sentence: lostQuorumSentence('FlareDB', 0, 3, 2),
    capabilities: FLAREDB_LOST,
  },
  everywhere('iam', 'IAM', { 'create-vms': 'lost', ...API_LOST }),
  everywhere('plasmavmc', 'PlasmaVMC', { 'create-vms': 'lost', metrics: 'degraded' }),
  everywhere('novanet', 'NovaNET', { 'create-vms': 'lost', networks: 'lost' }),
  everywhere('flashdns', 'FlashDNS', { 'create-vms': 'lost', dns: 'degraded' }),
  everywhere('fiberlb', 'FiberLB', { 'create-vms': 'lost', 'load-balancing': 'degraded' }),
  everywhere('lightningstor', 'LightningStor', {
    'create-vms': 'lost',
    volumes: 'lost',
    'storage-io': 'degraded',
  }),
  everywhere('k8shost', 'K8sHost', { pods: 'degraded' }),
];

const QUORUM: readonly Situation[] = [
  {
    name: 'chainfire loses two of three; what merely wants it goes on',
    happens: ({ crash, wait }) => {
      crash('chainfire.service', ['node02', 'node03']);
      wait();
    },
    causes: [failed('chainfire', ['node02', 'node03'])],
    // The remaining member cannot elect a leader. No level-3 service is among the symptoms.
    echoes: ['chainfire@node01', ...on('flaredb', ALL), ...on('iam', ALL)],
    sentence: lostQuorumSentence('Chainfire', 1, 3, 2),
    users: `${CONTROL_PLANE_FAILS} ${notAffected('Running VMs')}.`,
    capabilities: CHAINFIRE_LOST,
  },
  {
    name: 'flaredb loses two of three',
    happens: ({ crash, wait }) => {
      crash('flaredb.service', ['node02', 'node03']);
      wait();
    },
    causes: [failed('flaredb', ['node02', 'node03'])],
    echoes: ['flaredb@node01', ...on('iam', ALL)],
    sentence: lostQuorumSentence('FlareDB', 1, 3, 2),
    capabilities: FLAREDB_LOST,
  },
  {
    name: 'of five chainfire members one is down: one more may go',
    nodes: 5,
    happens: ({ crash, wait }) => {
      crash('chainfire.service', ['node02']);
      wait();
    },
    causes: [failed('chainfire', ['node02'])],
    echoes: ['flaredb@node02', 'iam@node02'],
    sentence: downSentence('Chainfire', 'node02', failedWithExit(3)),
    capabilities: {},
  },
  {
    name: 'of five chainfire members two are down: none more may go',
    nodes: 5,
    happens: ({ crash, wait }) => {
      crash('chainfire.service', ['node02', 'node04']);
      wait();
    },
    causes: [failed('chainfire', ['node02', 'node04'])],
    echoes: [...on('flaredb', ['node02', 'node04']), ...on('iam', ['node02', 'node04'])],
    sentence: downSentence('Chainfire', 'node02 and node04', failedWithExit(3)),
    users: /One more/u,
    capabilities: CHAINFIRE_AT_RISK,
  },
  {
    name: 'of five chainfire members three are down',
    nodes: 5,
    happens: ({ crash, wait }) => {
      crash('chainfire.service', ['node02', 'node04', 'node05']);
      wait();
    },
    causes: [failed('chainfire', ['node02', 'node04', 'node05'])],
    sentence: lostQuorumSentence('Chainfire', 2, 5, 3),
    capabilities: CHAINFIRE_LOST,
  },
  {
    name: 'chainfire on one node and flaredb on another: together they take the quorum of flaredb',
    happens: ({ crash, wait }) => {
      crash('chainfire.service', ['node02']);
      crash('flaredb.service', ['node03']);
      wait();
    },
    causes: [failed('chainfire', ['node02']), failed('flaredb', ['node03'])],
    echoes: ['flaredb@node01', 'flaredb@node02', ...on('iam', ALL)],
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
    happens: ({ crash, wait }) => {
      crash('chainfire.service', ['node01']);
      wait();
    },
    causes: [failed('chainfire', ['node01'])],
    echoes: ['flaredb@node01', 'iam@node01'],
    sentence: lostQuorumSentence('Chainfire', 0, 1, 1),
    capabilities: CHAINFIRE_LOST,
  },
  {
    name: 'a cluster of one node is not at risk by being one',
    nodes: 1,
    happens: ({ wait }) => wait(20),
    causes: [],
    echoes: [],
    sentence: healthySentence(9, 1),
    capabilities: {},
  },
  {
    name: 'two leaders',
    happens: ({ split, wait }) => {
      split('chainfire', ['node01']);
      wait(30);
    },
    causes: ['split chainfire@node01 chainfire@node03'],
    echoes: [],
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
    name: 'a member counts fewer members than the others',
    happens: ({ reports, wait }) => {
      reports('chainfire', ['node03'], { raft: 'follower', cluster_size: 2 });
      wait(30);
    },
    causes: ['split chainfire@node03'],
    echoes: [],
    sentence: 'Chainfire is degraded: sizes differ: 3, 2.',
    capabilities: {},
  },
];

const PAIRS: readonly Situation[] = [
  {
    name: 'two services that have nothing to do with each other, on two nodes',
    happens: ({ crash, wait }) => {
      crash('iam.service', ['node01']);
      crash('novanet.service', ['node03']);
      wait();
    },
    causes: [failed('iam', ['node01']), failed('novanet', ['node03'])],
    echoes: [],
    sentence: downSentence('IAM', 'node01', failedWithExit(3)),
    capabilities: {},
  },
  {
    name: 'two services fail alike on one node: one thing about that node',
    happens: ({ crash, wait }) => {
      crash('plasmavmc.service', ['node02']);
      crash('novanet.service', ['node02']);
      wait();
    },
    causes: ['failed novanet@node02 plasmavmc@node02'],
    echoes: [],
    sentence: `2 services are down on node02: ${failedWithExit(3)}.`,
    capabilities: {},
  },
  {
    name: 'two services on one node, each in its own way',
    happens: ({ crash, systemctl, wait }) => {
      crash('plasmavmc.service', ['node02']);
      systemctl('node02', 'stop', 'novanet.service');
      wait();
    },
    causes: [failed('plasmavmc', ['node02']), 'stopped novanet@node02'],
    echoes: [],
    sentence: downSentence('PlasmaVMC', 'node02', failedWithExit(3)),
    capabilities: {},
  },
  {
    name: 'all of level 3 fails on one node',
    happens: ({ crash, wait }) => {
      for (const name of ['plasmavmc', 'novanet', 'flashdns', 'fiberlb', 'lightningstor', 'k8shost']) {
        crash(`${name}.service`, ['node02']);
      }
      wait();
    },
    causes: [
      'failed fiberlb@node02 flashdns@node02 k8shost@node02 lightningstor@node02 novanet@node02 plasmavmc@node02',
    ],
    echoes: [],
    sentence: `6 services are down on node02: ${failedWithExit(3)}.`,
    capabilities: { pods: 'degraded' },
  },
  {
    name: 'iam and plasmavmc everywhere: Wants= explains nothing',
    happens: ({ crash, wait }) => {
      crash('iam.service', ALL);
      crash('plasmavmc.service', ALL);
      wait();
    },
    causes: [failed('iam', ALL), failed('plasmavmc', ALL)],
    echoes: [],
    sentence: downSentence('IAM', 'all 3 nodes', failedWithExit(3)),
    users: /^New VMs, API logins, new networks and new volumes fail/u,
    capabilities: { ...API_LOST, 'create-vms': 'lost', metrics: 'degraded' },
  },
  {
    name: 'iam everywhere and plasmavmc on one node: Wants= explains nothing',
    happens: ({ crash, wait }) => {
      crash('iam.service', ALL);
      crash('plasmavmc.service', ['node01']);
      wait();
    },
    causes: [failed('iam', ALL), failed('plasmavmc', ['node01'])],
    echoes: [],
    sentence: downSentence('IAM', 'all 3 nodes', failedWithExit(3)),
    capabilities: { 'create-vms': 'lost', ...API_LOST },
  },
  {
    name: 'k8shost wants novanet and starts after plasmavmc: neither takes it along',
    happens: ({ crash, wait }) => {
      crash('plasmavmc.service', ALL);
      crash('novanet.service', ALL);
      wait();
    },
    causes: [failed('plasmavmc', ALL), failed('novanet', ALL)],
    echoes: [],
    sentence: downSentence('NovaNET', 'all 3 nodes', failedWithExit(3)),
    capabilities: { 'create-vms': 'lost', metrics: 'degraded', networks: 'lost' },
  },
  {
    name: 'two of three IAMs: the last one carries all logins',
    happens: ({ crash, wait }) => {
      crash('iam.service', ['node01', 'node02']);
      wait();
    },
    causes: [failed('iam', ['node01', 'node02'])],
    echoes: [],
    sentence: downSentence('IAM', 'node01 and node02', failedWithExit(3)),
    users: /One more/u,
    capabilities: { 'create-vms': 'at-risk', ...API_AT_RISK },
  },
  {
    name: 'two of three PlasmaVMCs',
    happens: ({ crash, wait }) => {
      crash('plasmavmc.service', ['node01', 'node02']);
      wait();
    },
    causes: [failed('plasmavmc', ['node01', 'node02'])],
    echoes: [],
    sentence: downSentence('PlasmaVMC', 'node01 and node02', failedWithExit(3)),
    users: /One more/u,
    capabilities: { 'create-vms': 'at-risk', metrics: 'at-risk' },
  },
  {
    name: 'chainfire without a quorum, and an IAM that fails by itself: first things first',
    happens: ({ crash, wait }) => {
      crash('chainfire.service', ['node01', 'node03']);
      crash('iam.service', ['node02']);
      wait();
    },
    causes: [failed('chainfire', ['node01', 'node03'])],
    echoes: ['chainfire@node02', ...on('flaredb', ALL), ...on('iam', ALL)],
    sentence: lostQuorumSentence('Chainfire', 1, 3, 2),
    capabilities: CHAINFIRE_LOST,
  },
];

const NODES: readonly Situation[] = [
  {
    name: 'one node of three is gone',
    happens: ({ unreachable, wait }) => {
      unreachable('node02');
      wait(60);
    },
    causes: ['unreachable node02'],
    sentence: `${unreachableNode('node02')}, which affects 9 instances. Quorum holds, 2 of 3.`,
    capabilities: { ...CHAINFIRE_AT_RISK, pods: 'degraded' },
  },
  {
    name: 'two nodes of three are gone, and the quorum with them',
    happens: ({ unreachable, wait }) => {
      unreachable('node02', 'node03');
      wait(60);
    },
    causes: ['unreachable node02 node03'],
    sentence: lostQuorumSentence('Chainfire', 1, 3, 2),
    capabilities: {
      ...CHAINFIRE_LOST,
      pods: 'degraded',
      dns: 'at-risk',
      'load-balancing': 'at-risk',
      'storage-io': 'at-risk',
    },
  },
  {
    name: 'nothing answers at all: the fault may be here',
    happens: ({ unreachable, wait }) => {
      unreachable(...ALL);
      wait(60);
    },
    causes: ['unreachable node01 node02 node03'],
    sentence: 'All 3 nodes are unreachable.',
    capabilities: undefined,
  },
  {
    name: 'a node is gone, and chainfire fails on another',
    happens: ({ unreachable, crash, wait }) => {
      unreachable('node02');
      crash('chainfire.service', ['node03']);
      wait();
    },
    causes: ['unreachable node02', failed('chainfire', ['node03'])],
    sentence: lostQuorumSentence('Chainfire', 1, 3, 2),
    capabilities: { ...CHAINFIRE_LOST, pods: 'degraded' },
  },
  {
    name: 'ssh is refused while every endpoint is well: no service has failed',
    happens: ({ noSsh, wait }) => {
      noSsh('node02');
      wait(60);
    },
    causes: [],
    echoes: [],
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
const allOn = (...nodes: readonly string[]): string[] => SERVICES.flatMap((name) => on(name, nodes));

/** ssh works and systemd reports all units as active, but all checks time out. The services count as not serving. */
const PATHS: readonly Situation[] = [
  {
    name: 'no check of one node is answered in time, and ssh is: one thing about the way there',
    happens: ({ unanswered, wait }) => {
      unanswered('node02');
      wait(30);
    },
    causes: ['path node02'],
    echoes: allOn('node02'),
    sentence: 'node02 answers ssh, but none of its 10 checks within 1.5 s.',
    users: /One more/u,
    capabilities: { ...CHAINFIRE_AT_RISK, pods: 'degraded' },
  },
  {
    name: 'so it is with two of three: said before the quorum that nobody can see',
    happens: ({ unanswered, wait }) => {
      unanswered('node02', 'node03');
      wait(30);
    },
    causes: ['path node02 node03'],
    // The members on node01 are no symptoms: they answer and report a leader.
    echoes: allOn('node02', 'node03'),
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
    name: 'so it is with all of them: the link of this host',
    happens: ({ unanswered, wait }) => {
      unanswered(...ALL);
      wait(30);
    },
    causes: [`path ${ALL.join(' ')}`],
    echoes: [],
    sentence: 'All 3 nodes answer ssh, but no health check answers in time.',
    users: /^If it works for others/u,
    // Without an answer from any node, the capabilities are unknown.
    capabilities: undefined,
  },
  {
    name: 'one port of that node refuses: packets come through, so that each service is what it says',
    happens: ({ unanswered, fails, wait }) => {
      unanswered('node02');
      fails('lightningstor', 'health', ['node02'], 'refused', 'connect ECONNREFUSED');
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
    name: 'ssh has gone silent, too: the node is out of reach',
    happens: ({ unanswered, noSsh, wait }) => {
      unanswered('node02');
      wait(30);
      noSsh('node02');
      wait(30);
    },
    causes: ['unreachable node02'],
    sentence: `${unreachableNode('node02')}, which affects 9 instances. Quorum holds, 2 of 3.`,
    capabilities: { ...CHAINFIRE_AT_RISK, pods: 'degraded' },
  },
  {
    name: 'chainfire has failed on that node, and systemd says so: that stays a cause of its own',
    happens: ({ crash, unanswered, wait }) => {
      crash('chainfire.service', ['node02']);
      unanswered('node02');
      wait();
    },
    causes: [failed('chainfire', ['node02']), 'path node02'],
    sentence: 'node02 answers ssh, but none of its 10 checks within 1.5 s.',
    capabilities: { ...CHAINFIRE_AT_RISK, pods: 'degraded' },
  },
  {
    name: 'systemd says nothing of the units: nobody knows that they run',
    happens: ({ unanswered, changeSnapshot, wait }) => {
      changeSnapshot('node02', (snapshot) => ({ ...snapshot, units: [] }));
      unanswered('node02');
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
    happens: ({ systemctl, wait }) => {
      systemctl('node02', 'stop', 'chainfire.service');
      wait(30);
    },
    causes: ['stopped chainfire@node02'],
    echoes: ['flaredb@node02', 'iam@node02'],
    sentence: downSentence('Chainfire', 'node02', 'stopped'),
    capabilities: CHAINFIRE_AT_RISK,
  },
  {
    name: 'stopped and started again: what required it stays stopped',
    happens: ({ systemctl, wait }) => {
      systemctl('node02', 'stop', 'chainfire.service');
      wait(5);
      systemctl('node02', 'start', 'chainfire.service');
      wait(60);
    },
    causes: [
      'left-behind chainfire-cluster-join@node02 flaredb-cluster-join@node02 flaredb@node02 iam-initial-setup@node02 iam@node02',
    ],
    echoes: [],
    sentence: /not restarted/u,
    capabilities: FLAREDB_AT_RISK,
  },
  {
    name: 'somebody stops flaredb on one node',
    happens: ({ systemctl, wait }) => {
      systemctl('node02', 'stop', 'flaredb.service');
      wait(30);
    },
    causes: ['stopped flaredb@node02'],
    echoes: ['iam@node02'],
    sentence: downSentence('FlareDB', 'node02', 'stopped'),
    capabilities: FLAREDB_AT_RISK,
  },
  {
    name: 'chainfire is stopped under a flaredb that fails, too',
    happens: ({ crash, systemctl, wait }) => {
      crash('flaredb.service', ['node02']);
      systemctl('node02', 'stop', 'chainfire.service');
      wait();
    },
    causes: ['stopped chainfire@node02'],
    echoes: ['flaredb@node02', 'iam@node02'],
    sentence: downSentence('Chainfire', 'node02', 'stopped'),
    capabilities: CHAINFIRE_AT_RISK,
  },
  {
    name: 'a unit is masked',
    happens: ({ systemctl, changeSnapshot, wait }) => {
      systemctl('node02', 'stop', 'fiberlb.service');
      changeSnapshot('node02', (snapshot) => ({
        ...snapshot,
        units: snapshot.units.map((unit) =>
          unit.unit === 'fiberlb.service' ? { ...unit, load: 'masked', unitFile: 'masked' } : unit,
        ),
      }));
      wait(30);
    },
    causes: ['no-unit fiberlb@node02'],
    echoes: [],
    sentence: downSentence('FiberLB', 'node02', 'unit is masked'),
    capabilities: {},
  },
  {
    name: 'systemd skips the start of a service because a Condition is not met',
    happens: ({ systemctl, changeSnapshot, wait }) => {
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
    echoes: [],
    sentence: downSentence('FiberLB', 'node02', 'systemd skipped its start'),
    capabilities: {},
  },
  {
    name: 'a unit does not exist',
    happens: ({ systemctl, changeSnapshot, wait }) => {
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
    causes: ['no-unit novanet@node02'],
    echoes: [],
    sentence: downSentence('NovaNET', 'node02', 'no such unit'),
    capabilities: {},
  },
];

const ENDPOINTS: readonly Situation[] = [
  {
    name: 'the certificate of one node has expired: nine services, one cause',
    happens: ({ expired, wait }) => {
      expired('node02');
      wait(30);
    },
    causes: ['certificate node02'],
    sentence: 'The certificate of node02 has expired: 9 services there cannot be trusted.',
    // Clients that check certificates cannot use this node, so each quorum has one member less.
    capabilities: { ...CHAINFIRE_AT_RISK, pods: 'degraded' },
  },
  {
    name: 'a certificate ends soon: nothing has failed yet',
    happens: ({ expiring, wait }) => {
      expiring('node03', 5);
      wait(30);
    },
    causes: [],
    echoes: [],
    sentence: healthySentence(9, 3),
    capabilities: {},
  },
  {
    name: 'DNS alone fails on one node, HTTPS is fine',
    happens: ({ fails, wait }) => {
      fails('flashdns', 'dns', ['node02'], 'timeout', 'no answer in 1500 ms');
      wait(30);
    },
    causes: ['unhealthy flashdns@node02'],
    echoes: [],
    sentence: degradedSentence('FlashDNS', 'node02', 'timeout'),
    users: `${NO_USER_IMPACT}: FlashDNS works on 2 of 3 nodes.`,
    capabilities: {},
  },
  {
    name: 'DNS alone fails everywhere, HTTPS is fine',
    happens: ({ fails, wait }) => {
      fails('flashdns', 'dns', ALL, 'status', 'SERVFAIL');
      wait(30);
    },
    causes: ['unhealthy flashdns@node01 flashdns@node02 flashdns@node03'],
    echoes: [],
    sentence: degradedSentence('FlashDNS', 'all 3 nodes', 'SERVFAIL'),
    users: /^New VMs \(derived\) and DNS lookups are degraded/u,
    capabilities: { 'create-vms': 'degraded', dns: 'degraded' },
  },
  {
    name: 'IAM says that it has lost its database, which is well',
    happens: ({ says, wait }) => {
      says('iam', ['node02'], { status: 'degraded', database: 'disconnected', version: '1.0.0' });
      wait(30);
    },
    causes: ['unhealthy iam@node02'],
    echoes: [],
    sentence: degradedSentence('IAM', 'node02', '503 database disconnected'),
    capabilities: {},
  },
  {
    name: 'systemd reports it as active, but its health check fails',
    happens: ({ fails, wait }) => {
      fails('plasmavmc', 'health', ['node02'], 'timeout', 'no answer in 1500 ms');
      wait(60);
    },
    causes: ['unhealthy plasmavmc@node02'],
    echoes: [],
    sentence: pattern`^${downOn('PlasmaVMC', 'node02')}: `,
    capabilities: {},
  },
  {
    name: 'one service on one node is slow',
    happens: ({ slow, wait }) => {
      slow('lightningstor', ['node02'], 950);
      wait(30);
    },
    causes: ['slow lightningstor@node02'],
    echoes: [],
    sentence: 'LightningStor is slow on node02.',
    capabilities: {},
  },
];

const JOINS: readonly Situation[] = [
  {
    name: 'flaredb cannot join on the last node',
    scenario: 'join-failure',
    happens: ({ wait }) => wait(150),
    causes: ['step flaredb-cluster-join@node03'],
    // IAM starts after the join, but requires only flaredb.service, and reaches the members that did join.
    echoes: ['flaredb@node03'],
    sentence: /flaredb-cluster-join/u,
    capabilities: FLAREDB_AT_RISK,
  },
  {
    name: 'chainfire cannot join on the last node: flaredb cannot either',
    scenario: 'first-boot',
    happens: ({ crash, wait }) => {
      crash('chainfire-cluster-join.service', ['node03'], 1);
      wait(180);
    },
    causes: ['step chainfire-cluster-join@node03'],
    echoes: ['chainfire@node03', 'flaredb@node03'],
    sentence: /chainfire-cluster-join/u,
    capabilities: CHAINFIRE_AT_RISK,
  },
  {
    name: 'the admin user cannot be made, and all services are well',
    scenario: 'first-boot',
    happens: ({ crash, wait }) => {
      crash('iam-initial-setup.service', ['node01'], 1);
      wait(180);
    },
    causes: ['step iam-initial-setup@node01'],
    echoes: [],
    sentence: /iam-initial-setup/u,
    capabilities: {},
  },
  {
    name: 'a first boot on its way: nothing has failed',
    scenario: 'first-boot',
    happens: ({ wait }) => wait(20),
    causes: [],
    echoes: [],
    sentence: /^Cluster is starting: \d+ of 27 instances ready\.$/u,
    capabilities: {},
  },
];

export const SITUATIONS: readonly Situation[] = [
  ...ALONE,
  ...EVERYWHERE,
  ...QUORUM,
  ...PAIRS,
  ...NODES,
  ...PATHS,
  ...OPERATORS,
  ...ENDPOINTS,
  ...JOINS,
];
