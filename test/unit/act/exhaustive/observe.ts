/**
 * Converts a group of the reference model (model.ts) into the observations that its nodes would produce, and
 * evaluates them with the real diagnosis.
 */

import { emptyFacts } from '../../../../src/facts/fold-facts.ts';
import type { Cluster } from '../../../../src/model/cluster.ts';
import type { CheckTarget } from '../../../../src/model/inventory.ts';
import type { Observation, ProbeResult, UnitFacts, UnitSettings } from '../../../../src/model/observation.ts';
import { expectedTargets } from '../../../../src/model/topology/graph.ts';
import type { Topology } from '../../../../src/model/topology.ts';
import { containerFacts } from '../../../../src/observe/containers/container-facts.ts';
import { commandDigester } from '../../../../src/observe/processes/command-lines.ts';
import { topologyFromYaml } from '../../diagnose/shop.ts';
import {
  afterPoll,
  evaluateWorld,
  failingProbe,
  makeUnit,
  nodeName,
  passingProbe,
  START_MS,
  type World,
  withObservations,
  worldWithNodes,
} from '../../diagnose/world.ts';
import { containerWith, EXITED } from '../../observe/inspected-container.ts';
import { configuredServers, loggedServers, poolServer } from '../plan/balancer-facts.ts';
import { ownStopOf } from '../plan/small-cluster.ts';
import { IDLE_NODE } from '../world.ts';
import {
  type Condition,
  type Group,
  type GroupKind,
  hasQuorum,
  isDown,
  type Member,
  participates,
  respondsToClients,
} from './model.ts';

export const MEMBER_UNIT = 'app.service';
/** The job of a timer, which has `Requires=` on the member. */
export const JOB_UNIT = 'dump.service';
/** Takes the place of that job in a group with `containerJob`. */
export const JOB_CONTAINER = 'dump';
const CONTAINER_UNIT = `docker/${JOB_CONTAINER}`;
export const SETUP_UNIT = 'setup.service';
export const BOOT_TARGET = 'multi-user.target';
const TIMER = 'dump.timer';
const BALANCER_NODE = 'node04';

const PAGE_CHECK = { id: 'page', kind: 'http', port: 80 };
const ROLE_CHECK = { ...PAGE_CHECK, fields: [{ name: 'role', role: 'member-role' }] };
const REPLICATION_CHECK = {
  ...PAGE_CHECK,
  fields: [
    ...ROLE_CHECK.fields,
    { name: 'position', role: 'position' },
    { name: 'replicas', role: 'replicas' },
    { name: 'paused', role: 'no-takeover', equals: 'true' },
  ],
};

/** These resemble nginx, an application behind HAProxy, etcd, Patroni and Redis in `known/`. */
const SERVICES: Readonly<Record<GroupKind, object>> = {
  single: { checks: [PAGE_CHECK] },
  stateless: { checks: [PAGE_CHECK], interchangeable: true },
  balanced: { checks: [PAGE_CHECK] },
  quorum: { checks: [ROLE_CHECK, { id: 'peer', kind: 'tcp', port: 81 }], quorum: {} },
  failover: { checks: [REPLICATION_CHECK], quorum: { votes: 1 }, replication: 'async' },
  replicas: { checks: [ROLE_CHECK], replication: 'async' },
};

/** These resemble OpenSearch, and what discovery writes for a Consul that does not tell its role. */
const SOLE_VOTER_SERVICES = {
  reported: {
    checks: [
      { ...PAGE_CHECK, fields: [{ name: 'votes', role: 'member-role', roles: { false: 'non-voter' } }] },
    ],
    quorum: {},
  },
  unreported: { checks: [PAGE_CHECK], quorum: { guess: true } },
};

/** Adds the field by which a primary reports that it commits synchronously, unless the group's check lacks it. */
const serviceOf = (kind: GroupKind, { synchronous, soleVoter }: Group): object => {
  if (soleVoter) return SOLE_VOTER_SERVICES[soleVoter];
  const check = { failover: REPLICATION_CHECK, replicas: ROLE_CHECK }[kind as string];
  if (check === undefined || synchronous === 'unreported') return SERVICES[kind];
  const fields = [...check.fields, { name: 'waits', role: 'info', synchronous: true }];
  return { ...SERVICES[kind], checks: [{ ...check, fields }] };
};

const isUnread = ({ condition }: Member): boolean => condition === 'unread';

const unreadNodesOf = ({ members }: Group): readonly string[] =>
  members.flatMap((member, index) => (isUnread(member) ? nodeName(index + 1) : []));

const topologyOf = (group: Group): Topology => {
  const { kind, members, setup } = group;
  const unreadNodes = unreadNodesOf(group);
  // Discovery finds neither a quorum nor replication in a single member.
  const seemsSingle = members.length - unreadNodes.length === 1;
  const services = [
    { name: 'app', unit: MEMBER_UNIT, ...serviceOf(seemsSingle ? 'single' : kind, group) },
    group.containerJob
      ? { name: 'dump', unit: CONTAINER_UNIT }
      : { name: 'dump', unit: JOB_UNIT, job: true, safeToRepeat: setup === undefined },
    ...(kind === 'balanced' ? [{ name: 'haproxy', unit: 'haproxy.service', needs: ['app'] }] : []),
  ];
  const step = { name: 'setup', title: 'Set-up', unit: SETUP_UNIT, service: 'app', requires: [MEMBER_UNIT] };
  const firstBoot = { steps: setup ? [step] : [], ready: { unit: BOOT_TARGET, title: 'Ready' } };
  const topology = topologyFromYaml(JSON.stringify({ name: 'test', services, firstBoot }));
  return unreadNodes.length === 0 ? topology : { ...topology, unreadNodes };
};

const emptyWorldOf = (group: Group): World => {
  const topology = topologyOf(group);
  const world = worldWithNodes(
    group.members.length + Number(group.kind === 'balanced'),
    ['app', 'dump'],
    topology,
  );
  const nodes = world.inventory.nodes.map((node) => {
    if (node.name === BALANCER_NODE) return { ...node, services: ['haproxy'] };
    return topology.unreadNodes?.includes(node.name) ? { ...node, services: [] } : node;
  });
  const inventory = { ...world.inventory, nodes };
  const targets = expectedTargets(topology, inventory);
  return { ...world, inventory, targets, facts: emptyFacts(targets, nodes, START_MS) };
};

const POLL_MS = 5000;
/** A phase lasts long enough for a replica to count as stalled. */
const POLLS_PER_PHASE = 7;
const PHASE_MS = POLL_MS * POLLS_PER_PHASE;
const UPTIME_MS = 86_400_000;

const toNodeMonotonicMs = (atMs: number): number => UPTIME_MS + atMs - START_MS;

/**
 * Returns the three phases that lead to a state. At first all members are healthy. Then the replicas and the former
 * primary get their faults, while the primary accepts more writes. The primary gets its fault last.
 */
const phasesOf = (members: readonly Member[]): readonly (readonly Member[])[] => {
  const hasFailedOver = members.some((member) => member.role === 'former primary');
  const beforeFault = (member: Member): Member =>
    isUnread(member) ? member : { ...member, condition: 'healthy' };
  const firstRole = (member: Member) => {
    if (!hasFailedOver) return member.role;
    return member.role === 'former primary' ? 'primary' : 'replica';
  };
  return [
    members.map((member) => ({ ...beforeFault(member), role: firstRole(member) })),
    members.map((member) => (member.role === 'primary' ? beforeFault(member) : member)),
    members,
  ];
};

const faultTimeOf = (member: Member): number =>
  START_MS + PHASE_MS * (member.role === 'primary' ? 2 : 1) + 1000;

const UNIT_STATES: Partial<Record<Condition, Partial<UnitFacts>>> = {
  stopped: { active: 'inactive', sub: 'dead' },
  failed: { active: 'failed', sub: 'failed', result: 'exit-code', execMainCode: 1, exitCode: 1 },
  frozen: { isFrozen: true },
};

/** A finished step stops together with the member that it requires. */
const setupUnitOf = ({ setup }: Group, { condition }: Member): UnitFacts =>
  makeUnit(SETUP_UNIT, {
    type: 'oneshot',
    unitFile: 'enabled',
    inactiveExitMs: 2100,
    ...(setup === 'failed'
      ? UNIT_STATES.failed
      : { sub: 'exited', activeEnterMs: 2200, ...(condition === 'stopped' && UNIT_STATES.stopped) }),
  });

const containerJobOf = (end: Group['containerJob']): UnitFacts =>
  containerFacts(
    containerWith({ ...EXITED, name: `/${JOB_CONTAINER}`, exitCode: end === 'failed' ? 1 : 0 }),
    START_MS - UPTIME_MS,
    START_MS,
  );

const unitsOf = (group: Group, member: Member): readonly UnitFacts[] => {
  if (isUnread(member)) return [];
  const endedMs = toNodeMonotonicMs(faultTimeOf(member));
  return [
    makeUnit(MEMBER_UNIT, {
      unitFile: 'enabled',
      canReload: true,
      invocation: 'first',
      inactiveExitMs: 1000,
      activeEnterMs: 2000,
      ...(isDown(member) ? { activeExitMs: endedMs, inactiveEnterMs: endedMs } : { mainPid: 100 }),
      ...UNIT_STATES[member.condition],
    }),
    group.containerJob
      ? containerJobOf(group.containerJob)
      : makeUnit(JOB_UNIT, {
          ...UNIT_STATES[group.setup === 'failed' ? 'failed' : 'stopped'],
          type: 'oneshot',
          unitFile: 'static',
          triggers: [{ unit: TIMER, active: 'active' }],
        }),
    makeUnit(BOOT_TARGET, { sub: 'active', activeEnterMs: 3000 }),
    ...(group.setup ? [setupUnitOf(group, member)] : []),
  ];
};

const trafficOf = (node: string, member: Member, atMs: number): Observation => {
  const failure = { path: '', outcome: '502', count: 90, novelty: 'new' } as const;
  const requests =
    member.condition === 'failing'
      ? { failedShare: 0.6, failures: [{ ...failure, sinceMs: faultTimeOf(member), lastMs: atMs }] }
      : { failedShare: 0, failures: [] };
  const response = respondsToClients(member)
    ? [{ unit: MEMBER_UNIT, atMs, perSecond: 5, workingPaths: [], ...requests }]
    : [];
  return { kind: 'traffic', node, response };
};

const sshObservations = (
  group: Group,
  node: string,
  member: Member,
  atMs: number,
): readonly Observation[] => {
  if (member.condition === 'unreachable') {
    const failure = { kind: 'timeout', detail: 'no answer', remedy: '' } as const;
    return [
      { kind: 'connection', node, connection: { state: 'failed', sinceMs: faultTimeOf(member), failure } },
    ];
  }
  const system = {
    bootId: 'first',
    systemdVersion: '257',
    systemState: 'running',
    bootFinishedMs: 3000,
    jobs: [],
  };
  return [
    { kind: 'connection', node, connection: { state: 'up', sinceMs: START_MS } },
    {
      kind: 'units',
      node,
      snapshot: { ...system, atMs, monotonicMs: toNodeMonotonicMs(atMs), units: unitsOf(group, member) },
    },
    trafficOf(node, member, atMs),
  ];
};

const unitSettings = (name: string, isActive: boolean, values: Record<string, string[]>): UnitSettings => ({
  unit: name,
  load: 'loaded',
  isActive,
  values: new Map(Object.entries(values)),
});

/** Returns the results of the collectors that run before a confirmation. */
const preConfirmationObservations = (node: string, member: Member, atMs: number): readonly Observation[] => [
  {
    kind: 'unitSettings',
    node,
    response: [
      unitSettings(MEMBER_UNIT, !isDown(member), { RequiredBy: [JOB_UNIT] }),
      unitSettings(JOB_UNIT, false, { Requires: [MEMBER_UNIT], Type: ['oneshot'], TriggeredBy: [TIMER] }),
      unitSettings(TIMER, true, {}),
      unitSettings(CONTAINER_UNIT, false, {}),
      unitSettings(SETUP_UNIT, false, { Requires: [MEMBER_UNIT], Type: ['oneshot'] }),
      unitSettings(BOOT_TARGET, true, { Wants: [MEMBER_UNIT] }),
    ],
  },
  {
    kind: 'shutdown',
    node,
    response: IDLE_NODE,
  },
  {
    kind: 'manifest',
    node,
    response: { atMs, units: [{ unit: MEMBER_UNIT, invocation: 'first', parts: [] }] },
  },
];

/** Returns the rest of what is read before a confirmation: who stopped the member, its files, and its command line. */
const memberObservations = (
  group: Group,
  node: string,
  member: Member,
  index: number,
): readonly Observation[] => {
  if (isUnread(member)) return [];
  const folder = { unit: MEMBER_UNIT, invocation: 'first', setting: 'PrivateTmp', path: '/tmp' } as const;
  const folders =
    group.queuedFiles && !isDown(member) ? [{ ...folder, hasFiles: group.queuedFiles === 'listed' }] : [];
  const command = commandDigester([node])(
    `app --name ${node} --queue ${group.hasSeparateQueues ? index : 0}`,
  );
  return [
    ...(member.condition === 'stopped' && !group.hasForeignStops ? [ownStopOf(node)] : []),
    { kind: 'unitFolders', node, response: { folders } },
    { kind: 'unitContents', node, response: { units: [], commands: new Map([[MEMBER_UNIT, [command]]]) } },
  ];
};

const balancerObservations = ({ kind, members }: Group, atMs: number): readonly Observation[] => {
  if (kind !== 'balanced') return [];
  const node = BALANCER_NODE;
  const states = members.flatMap((member, index) =>
    participates(member)
      ? []
      : [[nodeName(index + 1), member.condition === 'drained' ? 'maintenance' : 'down']],
  );
  return [
    { kind: 'connection', node, connection: { state: 'up', sinceMs: START_MS } },
    { kind: 'units', node, snapshot: { atMs, units: [makeUnit('haproxy', { invocation: 'first' })] } },
    configuredServers(
      node,
      members.map((_, index) => poolServer(nodeName(index + 1))),
    ),
    loggedServers(node, Object.fromEntries(states)),
  ];
};

const reportedRole = ({ kind, members }: Group, member: Member): string => {
  if (kind === 'quorum') {
    if (!hasQuorum(members)) return 'candidate';
    return member === members.find(participates) ? 'leader' : 'follower';
  }
  if (member.role === 'primary') return 'leader';
  // Redis reports a broken link to its primary. Patroni shows it only by a position that does not advance.
  const isReceivingData =
    participates(member) && members.some((one) => one.role === 'primary' && respondsToClients(one));
  return isReceivingData || kind === 'failover' ? 'follower' : 'candidate';
};

const probe = (group: Group, target: CheckTarget, atMs: number): ProbeResult => {
  const { members } = group;
  const member = members.find((_, index) => nodeName(index + 1) === target.node) as Member;
  if (!respondsToClients(member)) return failingProbe(atMs, isDown(member) ? 'refused' : 'timeout');
  if (member.condition === 'isolated' && target.spec.id === 'peer') return failingProbe(atMs, 'timeout');
  const source = member.condition === 'stale' ? member : members.find((one) => one.role === 'primary');
  const replicas = members.filter((one) => one.role === 'replica' && participates(one)).length;
  return passingProbe(target, atMs, {
    role: reportedRole(group, member),
    position: source === undefined || participates(source) ? atMs : faultTimeOf(source),
    replicas: member.role === 'primary' ? replicas : 0,
    waits: group.synchronous !== undefined && member.role === 'primary',
    paused: group.isPaused === true,
    votes: member === members[0],
  });
};

const afterPhase = (before: World, group: Group): World => {
  let world = before;
  for (let polls = 0; polls < POLLS_PER_PHASE; polls += 1) {
    const atMs = world.nowMs + POLL_MS;
    const observations = group.members.flatMap((member, index) =>
      sshObservations(group, nodeName(index + 1), member, atMs),
    );
    world = afterPoll(
      withObservations(world, [...observations, ...balancerObservations(group, atMs)]),
      (target) => probe(group, target, atMs),
      POLL_MS,
    );
  }
  return world;
};

/** Caches the world after each sequence of phases, because many states begin with the same phases. */
const worldCache = new Map<string, World>();

const afterPhases = (group: Group, phases: readonly (readonly Member[])[], initialWorld: World): World => {
  const members = phases.at(-1);
  if (members === undefined) return initialWorld;
  const earlier = phases.slice(0, -1);
  // These three show only in the readings before a confirmation.
  const { hasForeignStops: _stops, queuedFiles: _files, hasSeparateQueues: _queues, ...history } = group;
  const key = JSON.stringify([
    { ...history, members: [] },
    unreadNodesOf(group),
    initialWorld.nowMs,
    earlier,
  ]);
  const before = worldCache.get(key) ?? afterPhases(group, earlier, initialWorld);
  worldCache.set(key, before);
  return afterPhase(before, { ...group, members: members.map((member) => ({ ...member })) });
};

/** Whether the console was opened before or after the faults. */
export type ConsoleOpened = 'before' | 'after';

/** Returns the cluster as the console sees it when it shows a confirmation. Member 0 runs on node01. */
export const observedCluster = (group: Group, opened: ConsoleOpened): Cluster => {
  const { members } = group;
  const empty = emptyWorldOf(group);
  const options = { ...empty.options, intervalMs: POLL_MS };
  const world =
    opened === 'before'
      ? afterPhases(group, phasesOf(members), { ...empty, options })
      : afterPhases(group, [members], { ...empty, options, nowMs: START_MS + 3 * PHASE_MS });
  const collectorResults = members.flatMap((member, index) =>
    member.condition === 'unreachable'
      ? []
      : [
          ...preConfirmationObservations(nodeName(index + 1), member, world.nowMs),
          ...memberObservations(group, nodeName(index + 1), member, index),
        ],
  );
  return evaluateWorld(withObservations(world, collectorResults));
};
