/**
 * Converts a group of the reference model (model.ts) into the observations that its nodes would produce, and
 * evaluates them with the real diagnosis.
 */

import type { Cluster } from '../../../../src/model/cluster.ts';
import type { CheckTarget } from '../../../../src/model/inventory.ts';
import type { Observation, ProbeResult, UnitFacts, UnitSettings } from '../../../../src/model/observation.ts';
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
export const BOOT_TARGET = 'multi-user.target';
const TIMER = 'dump.timer';

const PAGE_CHECK = { id: 'page', kind: 'http', port: 80 };
const ROLE_CHECK = { ...PAGE_CHECK, fields: [{ name: 'role', role: 'raft' }] };
const REPLICATION_CHECK = {
  ...PAGE_CHECK,
  fields: [
    ...ROLE_CHECK.fields,
    { name: 'position', role: 'position' },
    { name: 'replicas', role: 'replicas' },
  ],
};

const topologyWith = (service: object) =>
  topologyFromYaml(
    JSON.stringify({
      name: 'test',
      services: [
        { name: 'app', unit: MEMBER_UNIT, ...service },
        { name: 'dump', unit: JOB_UNIT, job: true },
      ],
    }),
  );

/** These resemble nginx, etcd, Patroni and Redis in `known/`. */
const TOPOLOGIES = {
  single: topologyWith({ checks: [PAGE_CHECK] }),
  stateless: topologyWith({ checks: [PAGE_CHECK] }),
  quorum: topologyWith({ checks: [ROLE_CHECK, { id: 'peer', kind: 'tcp', port: 81 }], quorum: {} }),
  failover: topologyWith({ checks: [REPLICATION_CHECK], quorum: { votes: 1 }, replication: 'async' }),
  replicas: topologyWith({ checks: [ROLE_CHECK], replication: 'async' }),
} satisfies Record<GroupKind, unknown>;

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
  const firstRole = (member: Member) => {
    if (!hasFailedOver) return member.role;
    return member.role === 'former primary' ? 'primary' : 'replica';
  };
  return [
    members.map((member) => ({ role: firstRole(member), condition: 'healthy' })),
    members.map((member) => (member.role === 'primary' ? { ...member, condition: 'healthy' } : member)),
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

const unitsOf = (member: Member): readonly UnitFacts[] => {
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
    makeUnit(JOB_UNIT, {
      ...UNIT_STATES.stopped,
      type: 'oneshot',
      unitFile: 'static',
      triggers: [{ unit: TIMER, active: 'active' }],
    }),
    makeUnit(BOOT_TARGET, { sub: 'active', activeEnterMs: 3000 }),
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

const sshObservations = (node: string, member: Member, atMs: number): readonly Observation[] => {
  if (member.condition === 'unreachable') {
    const failure = { kind: 'timeout', detail: 'no answer', remedy: '' } as const;
    return [
      { kind: 'connection', node, connection: { state: 'failed', sinceMs: faultTimeOf(member), failure } },
    ];
  }
  const system = { bootId: 'first', systemdVersion: '257', systemState: 'running', jobs: [] };
  return [
    { kind: 'connection', node, connection: { state: 'up', sinceMs: START_MS } },
    {
      kind: 'units',
      node,
      snapshot: { ...system, atMs, monotonicMs: toNodeMonotonicMs(atMs), units: unitsOf(member) },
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
      unitSettings(BOOT_TARGET, true, { Wants: [MEMBER_UNIT] }),
    ],
  },
  {
    kind: 'shutdown',
    node,
    response: { inhibitors: [], packageManagers: [], jobs: [], isConsoleHost: false },
  },
  {
    kind: 'manifest',
    node,
    response: { atMs, units: [{ unit: MEMBER_UNIT, invocation: 'first', parts: [] }] },
  },
];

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
  });
};

const afterPhase = (before: World, group: Group): World => {
  let world = before;
  for (let polls = 0; polls < POLLS_PER_PHASE; polls += 1) {
    const atMs = world.nowMs + POLL_MS;
    const observations = group.members.flatMap((member, index) =>
      sshObservations(nodeName(index + 1), member, atMs),
    );
    world = afterPoll(withObservations(world, observations), (target) => probe(group, target, atMs), POLL_MS);
  }
  return world;
};

/** Caches the world after each sequence of phases, because many states begin with the same phases. */
const worldCache = new Map<string, World>();

const afterPhases = (kind: GroupKind, phases: readonly (readonly Member[])[], initialWorld: World): World => {
  const members = phases.at(-1);
  if (members === undefined) return initialWorld;
  const earlier = phases.slice(0, -1);
  const key = JSON.stringify([kind, initialWorld.nowMs, earlier]);
  const before = worldCache.get(key) ?? afterPhases(kind, earlier, initialWorld);
  worldCache.set(key, before);
  return afterPhase(before, { kind, members: members.map((member) => ({ ...member })) });
};

/** Whether the console was opened before or after the faults. */
export type ConsoleOpened = 'before' | 'after';

/** Returns the cluster as the console sees it when it shows a confirmation. Member 0 runs on node01. */
export const observedCluster = ({ kind, members }: Group, opened: ConsoleOpened): Cluster => {
  const empty = worldWithNodes(members.length, undefined, TOPOLOGIES[kind]);
  const options = { ...empty.options, intervalMs: POLL_MS };
  const world =
    opened === 'before'
      ? afterPhases(kind, phasesOf(members), { ...empty, options })
      : afterPhases(kind, [members], { ...empty, options, nowMs: START_MS + 3 * PHASE_MS });
  const collectorResults = members.flatMap((member, index) =>
    member.condition === 'unreachable'
      ? []
      : preConfirmationObservations(nodeName(index + 1), member, world.nowMs),
  );
  return evaluateWorld(withObservations(world, collectorResults));
};
