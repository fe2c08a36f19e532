/** Defines the incidents that the demo can play, as data: an initial state and a timeline of faults. */
import type { NodeName } from '../../model/inventory.ts';
import { allHardDependencies, serviceByName } from '../../model/topology/graph.ts';
import type { Service, ServiceName, Step, Topology, UnitName } from '../../model/topology.ts';
import type { UnitEdit } from './unit-definitions.ts';

type AtNode<Kind> = { readonly kind: Kind; readonly node: NodeName };
type AtUnit<Kind> = AtNode<Kind> & { readonly unit: UnitName };

export type Fault =
  /** The unit's process exits with `code` at every start, until an operator does what `heals` names. */
  | (AtUnit<'exits'> & {
      readonly code: number;
      readonly afterMs: number;
      readonly line: string;
      /** True: a running process ends at once. False: only its next start fails. */
      readonly kills: boolean;
      readonly heals: { readonly by: 'restart'; readonly times: number } | { readonly by: 'reset-failed' };
    })
  | (AtUnit<'slow-start'> & { readonly factor: number })
  /** Power loss: the node no longer answers. */
  | AtNode<'vanish'>
  /** Health answers are delayed by this time, in real ms at any speed. */
  | (AtNode<'slow'> & {
      readonly service: ServiceName;
      readonly delayMs: number;
      /** The CPUQuota that causes the delay, in per cent. */
      readonly cpuQuota?: number;
      /** Each of these services waits for the next one, and the last for the slow one. */
      readonly callers?: readonly ServiceName[];
      /** From this world time on, the requests in the node's access log are delayed, too. */
      readonly sinceMs?: number;
    })
  /** Changes the dependencies in a unit file. systemd applies them at the next daemon-reload or boot. */
  | (AtUnit<'unit-file'> & { readonly edit: UnitEdit })
  /** Somebody edits this file. That has no effect by itself. */
  | (AtNode<'file'> & { readonly path: string })
  /** The unit logs this line if it is running and, with `during`, if the node has that fault. */
  | (AtUnit<'log'> & { readonly line: string; readonly during?: 'bad-gateway' })
  /** Requests for this path get 502 from `sinceMs` on, until the unit is restarted. Its health check passes. */
  | (AtUnit<'bad-gateway'> & { readonly path: string; readonly sinceMs: number })
  /** systemd skips every start of the unit from now on. */
  | (AtUnit<'unmet-condition'> & { readonly condition: string })
  /** The listed nodes form their own cluster, until the service is restarted on one of them. */
  | { readonly kind: 'split'; readonly service: ServiceName; readonly isolatedNodes: readonly NodeName[] };

export type FaultOf<Kind> = Extract<Fault, { kind: Kind }>;

export type CertificateState = 'valid' | 'expired' | 'soon';

export type Scenario = {
  /** `settled`: up for days. `fresh`: first boot begins at time 0. */
  readonly begins: 'settled' | 'fresh';
  /** World ms from the start of the demo. */
  readonly timeline: readonly { readonly atMs: number; readonly fault: Fault }[];
  readonly certificates: ReadonlyMap<NodeName, CertificateState>;
  /** RestartSec of units, where it differs from the topology. */
  readonly restartSecMs?: ReadonlyMap<UnitName, number>;
  /** Says what to try. It must fit into 76 columns. */
  readonly hint?: string;
  /** The service that logs the requests of clients. Without it, the cluster has no traffic. */
  readonly front?: Service | undefined;
  /** The only systemctl verbs that sudo allows the account on a node. A node that is not listed allows everything. */
  readonly sudoers?: ReadonlyMap<NodeName, readonly string[]>;
  /** On a node that is not listed, polkit lets every account manage units. */
  readonly polkit?: ReadonlyMap<NodeName, Polkit>;
};

/** `asks`: polkit requires a password from everyone but root. `absent`: there is no polkit, so only root is allowed. */
export type Polkit = 'open' | 'asks' | 'absent';

export const MAX_NODES = 200;
/** How many nodes run the voting services in a large cluster. In a small one every node runs everything. */
export const CONTROL_NODES = 5;

/** The nodes and services that a scenario may pick. They are chosen by position, so any number of nodes will do. */
type ScenarioTargets = {
  readonly topology: Topology;
  readonly voters: readonly NodeName[];
  readonly second: NodeName;
  readonly last: NodeName;
  readonly lastVoter: NodeName;
  /** The first service whose members vote. */
  readonly service: Service;
};

/** Returns how a scenario differs from a cluster that is healthy and stays so. */
type ScenarioBuilder = (targets: ScenarioTargets) => Partial<Scenario>;

const at = (atMs: number, fault: Fault) => ({ atMs, fault });

const steady: ScenarioBuilder = () => ({
  hint: 'Try: press r to restart a service, or ! to run "uname -r" on its nodes.',
});

/**
 * On the last voter the first service takes 1.4 times as long to start as documented, so one service is always late.
 */
const firstBoot: ScenarioBuilder = ({ voters, lastVoter: node, service: { unit } }) => ({
  begins: 'fresh',
  timeline: voters.length > 1 ? [at(0, { kind: 'slow-start', node, unit, factor: 1.4 })] : [],
});

/**
 * Crashes the voting service on enough nodes to lose the quorum. The log says that the obstacle lasts two seconds. With
 * the default RestartSec of 100 ms, systemd reaches its start limit before that, so the screen has the evidence that a
 * restart is the right cure.
 */
const quorumLoss: ScenarioBuilder = ({ voters, service: { unit } }) => {
  const line = 'FATAL cannot lock data during a snapshot, retry in 2 s';
  const crash = { kind: 'exits', unit, code: 3, afterMs: 100, line, kills: true } as const;
  const failingNodes = voters.slice(-Math.ceil(voters.length / 2));
  const heals = { by: 'restart', times: 1 } as const;
  return {
    hint: 'Try: when the header is red, press F to fix the cluster.',
    restartSecMs: new Map([[unit, 100]]),
    timeline: failingNodes.map((node, index) => at(3000 + index * 2000, { ...crash, node, heals })),
  };
};

const joinFailure: ScenarioBuilder = ({ topology, lastVoter: node }) => {
  const joinsQuorumService = ({ service = '' }: Step) =>
    serviceByName(topology, service)?.quorum !== undefined;
  const unit = topology.firstBoot.steps.findLast(joinsQuorumService)?.unit ?? '';
  const line = 'ERROR join refused by leader: 409 member id already in use';
  const refusal = { kind: 'exits', node, unit, code: 1, afterMs: 1200, line, kills: false } as const;
  return {
    begins: 'fresh',
    hint: 'Try: when a join has failed, press F to rerun it, and Ctrl-Y to confirm.',
    timeline: [at(0, { ...refusal, heals: { by: 'reset-failed' } })],
  };
};

/**
 * Slows down one service on the second node with a CPU quota. The delay is above the threshold of the check, and still
 * below the usual timeout of 1.5 s.
 */
const slowResponses: ScenarioBuilder = ({ topology, second: node, service }) => {
  const path = topology.flow.flatMap(({ to }) => serviceByName(topology, to) ?? []);
  const [front, middle] = new Set(path);
  const backend = middle && serviceByName(topology, allHardDependencies(topology, middle.name)[0] ?? '');
  const { name, unit, checks } = backend ?? service;
  const callers = front && middle && backend ? [front.name, middle.name] : [];
  const delayMs = Math.min(1300, Math.max(900, (checks[0]?.slowMs ?? 0) * 1.3));
  const edit = at(2000, { kind: 'file', node, path: `/etc/systemd/system/${unit}.d/limits.conf` });
  const fault = { kind: 'slow', node, service: name, delayMs, cpuQuota: 5, callers, sinceMs: 3000 } as const;
  return {
    hint: 'Try: when requests slow down, press enter to see what they wait for.',
    front,
    timeline: [edit, at(fault.sinceMs, fault)],
  };
};

const nodeLoss: ScenarioBuilder = ({ second }) => ({
  hint: `Try: when ${second} has lost power, press 2 to see the nodes.`,
  timeline: [at(4000, { kind: 'vanish', node: second })],
});

const certExpiry: ScenarioBuilder = ({ second, last }) => ({
  certificates: new Map<NodeName, CertificateState>().set(last, 'soon').set(second, 'expired'),
});

const splitBrain: ScenarioBuilder = ({ voters, service }) => ({
  hint: 'Try: when the header is red, press enter to see which nodes lead.',
  timeline: [at(3000, { kind: 'split', service: service.name, isolatedNodes: voters.slice(0, 1) })],
});

const noSudo: ScenarioBuilder = ({ second, last, service }) => ({
  hint: `Try: type ":restart ${service.name} ${second}". sudo does not allow it there.`,
  sudoers: new Map<NodeName, readonly string[]>().set(last, ['restart']).set(second, []),
  polkit: new Map<NodeName, Polkit>().set(last, 'asks').set(second, 'absent'),
});

const stuckRestart: ScenarioBuilder = ({ lastVoter: node, service: { name, unit } }) => {
  const line = 'cannot open /var/lib/chainfire/raft.db: the log ends mid-entry';
  const crash = { kind: 'exits', node, unit, code: 3, afterMs: 400, line, kills: false } as const;
  return {
    hint: `Try: type ":restart ${name} ${node}". Only the second restart works.`,
    timeline: [at(0, { ...crash, heals: { by: 'restart', times: 2 } })],
  };
};

const missingFile: ScenarioBuilder = ({ second: node, service: { name, unit } }) => {
  const condition = `ConditionPathExists=/etc/${name}/config.toml`;
  return {
    hint: `Try: type ":restart ${name} ${node}", and read the warning.`,
    timeline: [at(0, { kind: 'unmet-condition', node, unit, condition })],
  };
};

/** The service that clients call first. */
const frontOf = (topology: Topology): Service | undefined =>
  serviceByName(topology, topology.flow[0]?.to ?? '');

const failingRequests: ScenarioBuilder = ({ topology, second: node, service }) => {
  const front = frontOf(topology) ?? service;
  const { unit } = front;
  const line = 'ERROR no connection to a backend for /api/v1/vms: the pool is exhausted (64 of 64 in use)';
  const errors = Array.from({ length: 1800 }, (_, turn) =>
    at(3000 + 2000 * turn, { kind: 'log', node, unit, line, during: 'bad-gateway' }),
  );
  const fault = { kind: 'bad-gateway', node, unit, path: '/api/v1/vms', sinceMs: 3000 } as const;
  return {
    hint: 'Try: when requests fail, press L to read the log, and r to restart.',
    front,
    timeline: [at(fault.sinceMs, fault), ...errors],
  };
};

const scenario = <const Name extends string>(
  name: Name,
  minNodes: number,
  plot: ScenarioBuilder,
  description: string,
) => ({
  name,
  minNodes,
  plot,
  description,
});

export const scenarios = [
  scenario('steady', 1, steady, 'everything is healthy and stays so'),
  scenario(
    'first-boot',
    1,
    firstBoot,
    'the nodes boot for the first time, 1 to 4 s apart, and form the cluster',
  ),
  scenario(
    'quorum-loss',
    1,
    quorumLoss,
    'systemd gives up on chainfire on a majority of nodes; a manual restart brings it back',
  ),
  scenario('node-loss', 2, nodeLoss, 'the second node loses power and no longer answers'),
  scenario(
    'join-failure',
    2,
    joinFailure,
    'a first boot in which flaredb cannot join on the last node until reset-failed and restart',
  ),
  scenario(
    'failing-requests',
    1,
    failingRequests,
    'every unit runs and passes its checks, but requests get 502 on the second node until fiberlb is restarted',
  ),
  scenario(
    'slow',
    1,
    slowResponses,
    'a CPU quota slows down one service on one node, and the requests that wait for it',
  ),
  scenario(
    'cert-expiry',
    1,
    certExpiry,
    'the certificate of one node has expired, that of another ends in 5 days',
  ),
  scenario('split-brain', 2, splitBrain, 'the first node leads a chainfire cluster of its own: two leaders'),
  scenario(
    'no-sudo',
    2,
    noSudo,
    'sudo runs nothing on the second node, which has no polkit, and nothing but systemctl restart on the last',
  ),
  scenario(
    'stuck-restart',
    2,
    stuckRestart,
    'everything is healthy, but chainfire on the last node recovers only from the second restart',
  ),
  scenario(
    'missing-file',
    2,
    missingFile,
    'everything is healthy, but systemd would not start chainfire on the second node again: a file is missing',
  ),
];

export type ScenarioName = (typeof scenarios)[number]['name'];

export const scenarioNamed = (name: string) => scenarios.find((entry) => entry.name === name);

/** Builds a scenario for these nodes. If no service has a quorum, the faults hit the first service instead. */
export const buildScenario = (
  name: ScenarioName,
  topology: Topology,
  nodes: readonly NodeName[],
): Scenario => {
  const voters = nodes.slice(0, CONTROL_NODES);
  const [first = '', second = first] = nodes;
  const service = topology.services.find(({ quorum }) => quorum !== undefined) ?? topology.services[0];
  const targets = { topology, voters, second, last: nodes.at(-1) ?? '', lastVoter: voters.at(-1) ?? '' };
  const overrides = service && scenarioNamed(name)?.plot({ ...targets, service });
  return { begins: 'settled', timeline: [], certificates: new Map(), ...overrides };
};

const EDITED_FILES = [
  'chrony/chrony.conf',
  'logrotate.conf',
  'ssh/sshd_config',
  'hosts',
  'nftables.conf',
  'motd',
];

/** Adds routine activity: traffic, edited files, and one log line a minute from each service, from -1 h to +4 h. */
export const withRoutine = (scenario: Scenario, topology: Topology, nodes: readonly NodeName[]): Scenario => {
  if (scenario.begins === 'fresh') return scenario;
  const nodeAt = (turn: number): NodeName => nodes[turn % Math.min(nodes.length, CONTROL_NODES)] ?? '';
  const edits = EDITED_FILES.map((name, turn) =>
    at(-(turn + 0.4) * 11_000_000, { kind: 'file', node: nodeAt(turn), path: `/etc/${name}` }),
  );
  const lines = topology.services.flatMap(({ unit, quorum }, index) =>
    Array.from({ length: 300 }, (_, turn) => {
      const noise = ((turn + index * 31) ** 2 * 7919) % 997;
      const texts = [
        `served ${4000 + noise} requests, p99 ${4 + (noise % 9)} ms`,
        quorum ? `saved snapshot at index ${812_000 + turn * 1000 + noise}` : `synced ${noise} records`,
        `closed ${2 + (noise % 12)} idle connections`,
        quorum ? `compacted the log in ${20 + (noise % 70)} ms` : 'renewed its lease',
      ];
      const line = texts[turn % texts.length] ?? '';
      return at((turn - 60) * 60_000 + noise * 50, { kind: 'log', node: nodeAt(turn), unit, line });
    }),
  );
  return { front: frontOf(topology), ...scenario, timeline: [...edits, ...lines, ...scenario.timeline] };
};
