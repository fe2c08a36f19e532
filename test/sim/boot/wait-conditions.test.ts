/**
 * Tests the goals of `plasmatop wait`: when a goal holds, which items are missing, and when a failure is permanent,
 * which takes two systemd snapshots. A `World` holds a topology, the observations so far and the current time. Changes
 * to units apply to node03.
 */

import { describe, expect, test } from 'vitest';
import { isFirstPollComplete } from '../../../src/commands/live.ts';
import { blockerOf } from '../../../src/commands/wait/conditions.ts';
import type { Sighting } from '../../../src/commands/wait/failure.ts';
import type { WaitGoal } from '../../../src/commands/wait/goal.ts';
import { bootProgress } from '../../../src/diagnose/first-boot/progress.ts';
import type { Cluster } from '../../../src/model/cluster.ts';
import type { SshFailureKind, SshState } from '../../../src/model/observation.ts';
import { watchBoot } from '../../helpers/boot-cluster.ts';
import { deepTest } from '../../helpers/cases.ts';
import {
  type Changes,
  evaluate,
  evaluateGoalIn,
  evaluateOverTwoSnapshots,
  healthyGoal,
  healthyWorldWithSnapshots,
  joinGoal,
  NODE3,
  nodeSnapshotWith,
  readyGoal,
  serviceGoal,
  withAllSnapshots,
  withNextSnapshots,
} from '../../unit/commands/wait/goals.ts';
import {
  advanceClock,
  afterPolls,
  evaluateWorld,
  failingProbe,
  type World,
  withObservations,
  worldWithNodes,
} from '../../unit/diagnose/world.ts';

const GOALS: readonly (readonly [string, (world: World) => WaitGoal])[] = [
  ['ready', readyGoal],
  ['healthy', healthyGoal],
  ['a service', (world) => serviceGoal(world, 'chainfire')],
  ['a service on one node', (world) => serviceGoal(world, 'iam', NODE3)],
  ['a step', (world) => joinGoal(world)],
  ['a step on one node', (world) => joinGoal(world, NODE3)],
];

/** Each missing item of the goal as "kind node name state". */
const missingOf = (world: World, goal: WaitGoal): string[] => {
  const { outcome } = evaluateGoalIn(world, goal);
  return outcome.missing.map(({ type, node = '-', name, state }) => `${type} ${node} ${name} ${state}`);
};

describe.each(GOALS)('the wait goal "%s"', (_, goal) => {
  test('a wait goal is met when the whole cluster is healthy', () => {
    const world = healthyWorldWithSnapshots();
    expect(evaluateGoalIn(world, goal(world)).outcome.kind).toBe('met');
  });

  test('a wait goal is not met before any data has arrived', () => {
    const world = worldWithNodes(3);
    expect(evaluateGoalIn(world, goal(world)).outcome.kind).toBe('not-yet');
  });
});

describe('missing items of a wait goal', () => {
  test('while a unit starts, plasmatop wait lists that unit with its progress, and the ready target of the node, as missing', () => {
    const starting = { active: 'activating', sub: 'start', inactiveExitMs: 993_000, job: 7 };
    const world = withNextSnapshots(
      healthyWorldWithSnapshots(),
      { flaredb: starting },
      { systemState: 'starting' },
    );
    const { outcome } = evaluateGoalIn(world, readyGoal(world));
    expect(outcome).toMatchObject({
      kind: 'not-yet',
      missing: [
        {
          type: 'unit',
          node: NODE3,
          name: 'flaredb',
          state: 'starting',
          message: '0:07 of about 0:15',
          isMet: false,
        },
        { name: 'ready', state: 'waiting' },
      ],
    });
    const blocker = blockerOf(evaluateWorld(world), readyGoal(world), []);
    expect(blocker).toMatchObject({ node: NODE3, name: 'flaredb', message: 'starting 0:07 of about 0:15' });
  });

  test('when ssh to a node fails, the goal "ready" lists the whole node as missing, despite a healthy last snapshot', () => {
    const withoutNode3 = withObservations(healthyWorldWithSnapshots(), [
      {
        kind: 'connection',
        node: NODE3,
        connection: {
          state: 'failed',
          sinceMs: 0,
          failure: { kind: 'unreachable', detail: 'no route to host', remedy: '' },
        },
      },
    ]);
    expect(missingOf(withoutNode3, readyGoal(withoutNode3))).toEqual([`node ${NODE3} node lost`]);
    expect(missingOf(withoutNode3, joinGoal(withoutNode3))).toEqual([`node ${NODE3} node lost`]);
    expect(evaluateGoalIn(withoutNode3, healthyGoal(healthyWorldWithSnapshots())).outcome.kind).toBe('met');
  });

  test('plasmatop wait lists a node as lost when the last snapshot of that node is too old', () => {
    const world = afterPolls(healthyWorldWithSnapshots(), 13);
    expect(missingOf(world, readyGoal(world))).toContain(`node ${NODE3} node lost`);
    expect(missingOf(afterPolls(healthyWorldWithSnapshots(), 10), readyGoal(world))).toEqual([]);
  });

  test('plasmatop wait lists an unreachable node as one missing item, not as nine services', () => {
    const world = afterPolls(healthyWorldWithSnapshots(), 3, (target, atMs) =>
      target.node === NODE3 ? failingProbe(atMs, 'timeout') : undefined,
    );
    const missing = missingOf(world, healthyGoal(healthyWorldWithSnapshots()));
    expect(missing.filter((line) => line.includes(NODE3))).toEqual([`node ${NODE3} node unreachable`]);
    expect(missing.at(-1)).toBe('cluster - cluster degraded');
  });

  test('plasmatop wait keeps waiting for a quorum with two leaders, even if systemd reports the nodes as ready', () => {
    const withSecondLeader = (world: World): World =>
      afterPolls(world, 4, (target, atMs) => {
        const isRival = target.service === 'chainfire' && target.node === NODE3;
        const { checks } = world.facts;
        const last = checks.get(target.id)?.lastOk;
        if (!isRival || last?.response?.kind !== 'http') return undefined;
        const json = { ...last.response.json, raft_role: 'leader', role: 'leader', raft: 'leader' };
        return { ...last, atMs, ok: true, response: { ...last.response, json } };
      });
    const world = withAllSnapshots(withSecondLeader(healthyWorldWithSnapshots()));
    expect(missingOf(world, readyGoal(world))).toEqual(['quorum - chainfire down']);
  });

  test('plasmatop wait keeps waiting for an instance whose unit is stopping, even though its health checks pass', () => {
    const world = withNextSnapshots(healthyWorldWithSnapshots(), {
      iam: { active: 'deactivating', sub: 'stop-sigterm' },
    });
    expect(missingOf(world, healthyGoal(healthyWorldWithSnapshots()))).toEqual([
      `instance ${NODE3} iam settling`,
    ]);
  });

  test('plasmatop wait keeps waiting for a service in a crash loop, even while the service is up between crashes', () => {
    const crashing = { restarts: 7, activeExitMs: 990_000, activeEnterMs: 995_000 };
    const world = withAllSnapshots(afterPolls(worldWithNodes(3), 3), { iam: crashing });
    expect(missingOf(world, healthyGoal(healthyWorldWithSnapshots()))[0]).toBe(`instance ${NODE3} iam down`);
    expect(missingOf(world, readyGoal(world))[0]).toBe(`unit ${NODE3} iam failing`);
    const paused = { ...crashing, activeExitMs: 940_000, activeEnterMs: 945_000 };
    expect(
      missingOf(
        withAllSnapshots(afterPolls(worldWithNodes(3), 3), { iam: paused }),
        healthyGoal(healthyWorldWithSnapshots()),
      )[0],
    ).toBe(`instance ${NODE3} iam settling`);
  });

  test('plasmatop wait keeps waiting for an otherwise healthy instance whose last poll has failed', () => {
    const world = afterPolls(healthyWorldWithSnapshots(), 1, (target, atMs) =>
      target.id.startsWith(`iam@${NODE3}`) ? failingProbe(atMs, 'refused') : undefined,
    );
    expect(missingOf(world, healthyGoal(healthyWorldWithSnapshots()))).toContain(
      `instance ${NODE3} iam settling`,
    );
    expect(missingOf(afterPolls(world, 1), healthyGoal(healthyWorldWithSnapshots()))).toEqual([]);
  });

  test('a wait for a join step ignores a node on which the step is not installed, unless the goal names that node', () => {
    const notFound = { load: 'not-found', active: 'inactive', sub: 'dead' };
    const world = withNextSnapshots(healthyWorldWithSnapshots(), { 'flaredb-cluster-join': notFound });
    expect(evaluateGoalIn(world, joinGoal(world)).outcome.kind).toBe('met');
    expect(missingOf(world, joinGoal(world, NODE3))).toEqual([`unit ${NODE3} flaredb-cluster-join failed`]);
  });
});

type PermanentFailureCase = {
  readonly name: string;
  readonly goal: (world: World) => WaitGoal;
  readonly changes: Changes;
  readonly failure: object;
};

const failed = { active: 'failed', sub: 'failed', result: 'exit-code', execMainCode: 1, exitCode: 1 };
const dead = { active: 'inactive', sub: 'dead' };
const autoRestarting = { active: 'activating', sub: 'auto-restart', result: 'exit-code', exitCode: 1 };
const withRefusingService =
  (service: string) =>
  (world: World): World =>
    afterPolls(world, 3, (target, atMs) =>
      target.instance === `${service}@${NODE3}` ? failingProbe(atMs, 'refused') : undefined,
    );

const PERMANENT_FAILURES: readonly PermanentFailureCase[] = [
  {
    name: 'a step that failed',
    goal: readyGoal,
    changes: { 'flaredb-cluster-join': { ...failed, restarts: 5 } },
    failure: { node: NODE3, name: 'flaredb-cluster-join', kind: 'failed', message: 'exit 1, 5 restarts' },
  },
  {
    name: 'a start limit that was hit',
    goal: readyGoal,
    changes: { iam: { ...failed, result: 'start-limit-hit' } },
    failure: { name: 'iam', kind: 'failed', message: 'exit 1, start limit hit' },
  },
  {
    name: 'the failed dependency of a step, rather than the step',
    goal: (world) => joinGoal(world),
    changes: { flaredb: failed, 'flaredb-cluster-join': dead },
    failure: { name: 'flaredb', unit: 'flaredb.service', kind: 'failed' },
  },
  {
    name: 'a step that was not started again',
    goal: readyGoal,
    // The step ran once and was stopped later, so systemd does not report a failure.
    changes: { 'flaredb-cluster-join': { ...dead, type: 'oneshot', execMainCode: 1, exitCode: 0 } },
    failure: {
      name: 'flaredb-cluster-join',
      kind: 'not-started',
      message: 'down, and nothing will start it',
    },
  },
  {
    name: 'a failed unit in preference to a stopped unit',
    goal: readyGoal,
    changes: { 'chainfire-cluster-join': dead, 'cluster-health-check': failed },
    failure: { name: 'cluster-health-check', kind: 'failed' },
  },
  {
    name: 'a service without a unit',
    goal: readyGoal,
    changes: { k8shost: { ...dead, load: 'not-found' } },
    failure: { name: 'k8shost', kind: 'not-found', message: 'no such unit' },
  },
  {
    name: 'a service that systemd skips',
    goal: readyGoal,
    changes: { k8shost: { ...dead, condition: false, conditionMs: 505_000 } },
    failure: { kind: 'skipped', message: 'systemd skipped its start: a Condition of the unit was not met' },
  },
  {
    name: 'a masked unit',
    goal: readyGoal,
    changes: { k8shost: { ...dead, load: 'masked' } },
    failure: { kind: 'masked' },
  },
];

const skipped = { ...dead, activeEnterMs: undefined, condition: false, conditionMs: 505_000 };

test('the goal "ready" holds when the first-boot steps are not needed, as in every later boot', () => {
  const world = withNextSnapshots(healthyWorldWithSnapshots(), {
    'chainfire-cluster-join': skipped,
    'iam-initial-setup': skipped,
  });
  expect(evaluateGoalIn(world, readyGoal(world)).outcome.kind).toBe('met');
});

describe('a permanent failure', () => {
  test.each(PERMANENT_FAILURES)(
    'plasmatop wait reports a permanent failure when two snapshots show a unit that will not start by itself: $name',
    ({ goal, changes, failure }) => {
      expect(evaluateOverTwoSnapshots(changes, goal).outcome).toMatchObject({ kind: 'failed', failure });
    },
  );

  test('a wait for a healthy service fails permanently when the unit has failed, unless the service passes its health checks', () => {
    const first = withAllSnapshots(withRefusingService('iam')(healthyWorldWithSnapshots()), { iam: failed });
    for (const goal of [healthyGoal(first), serviceGoal(first, 'iam'), serviceGoal(first, 'iam', NODE3)]) {
      const { memory, outcome } = evaluateGoalIn(first, goal);
      expect(outcome.kind).toBe('not-yet');
      const second = withAllSnapshots(withRefusingService('iam')(first), { iam: failed });
      expect(evaluateGoalIn(second, goal, memory).outcome).toMatchObject({
        kind: 'failed',
        failure: { name: 'iam' },
      });
      expect(evaluateGoalIn(second, serviceGoal(second, 'chainfire'), memory).outcome.kind).toBe('met');
    }
    const iamGoal = (world: World) => serviceGoal(world, 'iam');
    expect(evaluateOverTwoSnapshots({ iam: failed }, iamGoal).outcome.kind).toBe('met');
    // The header warns about the unit, so the cluster is not healthy either.
    expect(evaluateOverTwoSnapshots({ iam: failed }, healthyGoal).outcome.kind).toBe('not-yet');
  });

  test('a stopped service is no permanent failure for the goal "healthy", because an operator may start the service again', () => {
    const first = withAllSnapshots(withRefusingService('iam')(healthyWorldWithSnapshots()), { iam: dead });
    const { memory } = evaluateGoalIn(first, healthyGoal(healthyWorldWithSnapshots()));
    const second = withAllSnapshots(withRefusingService('iam')(first), { iam: dead });
    expect(evaluateGoalIn(second, healthyGoal(second), memory).outcome.kind).toBe('not-yet');
  });
});

describe('failures that may be temporary', () => {
  test.each<readonly [string, Changes] | readonly [string, Changes, { readonly systemState: string }]>([
    ['a unit that systemd will restart', { iam: autoRestarting }],
    ['a unit that systemd has restarted many times', { iam: { ...autoRestarting, restarts: 40 } }],
    [
      'a unit between its failure and its restart on systemd 254',
      { iam: { ...failed, sub: 'failed-before-auto-restart' } },
    ],
    ['a failed unit with a job', { iam: { ...failed, job: 12 } }],
    ['an inactive unit with a job', { iam: { ...dead, job: 12 } }],
    ['an inactive unit while systemd still boots', { iam: dead }, { systemState: 'starting' }],
    ['an inactive unit while the node goes down', { iam: dead }, { systemState: 'stopping' }],
    ['an inactive unit while the system state is unknown', { iam: dead }, { systemState: '' }],
    [
      'a step that waits for a step that systemd will restart',
      { 'chainfire-cluster-join': autoRestarting, 'flaredb-cluster-join': dead },
    ],
    ['a unit that is being stopped', { iam: { active: 'deactivating', sub: 'stop-sigterm' } }],
    ['an unrecognised unit state', { iam: { active: 'maintenance', sub: 'x' } }],
  ])(
    'plasmatop wait keeps waiting, without a permanent failure, for a unit that may yet start: %s',
    (...[, changes, snapshotChanges]) => {
      expect(evaluateOverTwoSnapshots(changes, readyGoal, snapshotChanges).outcome.kind).toBe('not-yet');
    },
  );

  test('a failed unit in a single snapshot is no permanent failure, however often that snapshot is evaluated', () => {
    const world = withNextSnapshots(healthyWorldWithSnapshots(), { iam: failed });
    let step = evaluateGoalIn(world, readyGoal(world));
    for (let times = 0; times < 3; times += 1) {
      step = evaluateGoalIn(advanceClock(world, times * 1000), readyGoal(world), step.memory);
      expect(step.outcome.kind).toBe('not-yet');
    }
  });

  test('a unit failure that systemd signals counts as permanent after two later snapshots confirm the failure, and not before', () => {
    const failed = { active: 'failed', sub: 'failed', result: 'exit-code', stateChangeMs: 1_001_900 };
    const healthyStart = healthyWorldWithSnapshots();
    const atEvent = advanceClock(healthyStart, 1900);
    const activeUnit = nodeSnapshotWith(atEvent, 2).units.find(({ unit }) => unit === 'flaredb.service');
    if (activeUnit === undefined) throw new Error('flaredb is not watched');
    const unit = { ...activeUnit, ...failed };
    const pushed = withObservations(atEvent, [{ kind: 'unit', node: NODE3, atMs: atEvent.nowMs, unit }]);
    const first = evaluateGoalIn(pushed, readyGoal(pushed));
    expect(first.outcome.kind).toBe('not-yet');
    const afterFirstSnapshot = withAllSnapshots(advanceClock(pushed, 400), { flaredb: failed });
    const second = evaluateGoalIn(afterFirstSnapshot, readyGoal(afterFirstSnapshot), first.memory);
    expect(second.outcome.kind).toBe('not-yet');
    const last = withAllSnapshots(advanceClock(afterFirstSnapshot, 2000), { flaredb: failed });
    expect(evaluateGoalIn(last, readyGoal(last), second.memory).outcome.kind).toBe('failed');
  });

  test('a failed unit in two snapshots is no permanent failure if a restart or a reboot happened between the snapshots', () => {
    const first = withNextSnapshots(healthyWorldWithSnapshots(), { iam: failed });
    const { memory } = evaluateGoalIn(first, readyGoal(first));
    const newer = withNextSnapshots(first, { iam: { ...failed, stateChangeMs: 900_000 } });
    expect(evaluateGoalIn(newer, readyGoal(newer), memory).outcome.kind).toBe('not-yet');
    const rebooted = withNextSnapshots(first, { iam: failed }, { bootId: 'c' });
    expect(evaluateGoalIn(rebooted, readyGoal(rebooted), memory).outcome.kind).toBe('not-yet');
    const same = withNextSnapshots(first, { iam: failed });
    expect(evaluateGoalIn(same, readyGoal(same), memory).outcome.kind).toBe('failed');
  });

  test('a failed unit is no permanent failure when its node has stopped delivering snapshots', () => {
    const first = withNextSnapshots(healthyWorldWithSnapshots(), { iam: failed });
    const { memory } = evaluateGoalIn(first, readyGoal(first));
    const old = advanceClock(first, 60_000);
    expect(evaluateGoalIn(old, readyGoal(old), memory)).toMatchObject({ outcome: { kind: 'not-yet' } });
  });
});

describe('the first poll', () => {
  const withoutSsh = (world: World): World => ({
    ...world,
    inventory: {
      ...world.inventory,
      nodes: world.inventory.nodes.map(({ ssh: _ssh, ...node }) => node),
    },
  });

  test('the first poll is complete once all checks have results and all nodes with ssh have a snapshot', () => {
    const probed = afterPolls(worldWithNodes(3), 1);
    expect(isFirstPollComplete(evaluateWorld(worldWithNodes(3)), false)).toBe(false);
    expect(isFirstPollComplete(evaluateWorld(probed), false)).toBe(true);
    expect(isFirstPollComplete(evaluateWorld(probed), true)).toBe(false);
    expect(isFirstPollComplete(evaluateWorld(withoutSsh(probed)), true)).toBe(true);
    expect(isFirstPollComplete(evaluateWorld(withAllSnapshots(probed)), true)).toBe(true);
  });

  test('the first poll stays incomplete if ssh to a node that the command needs times out, but completes if the connection is refused', () => {
    const all = withAllSnapshots(afterPolls(worldWithNodes(3), 1));
    const withSshFailureOnNode02 = (kind: SshFailureKind, state: 'failed' | 'connecting') => {
      const failure = { kind, detail: 'no answer in 5 s', remedy: '' };
      const connection: SshState =
        state === 'failed' ? { state, sinceMs: 1, failure } : { state, sinceMs: 1, after: failure };
      const nodes = ['node01', 'node03'].map((node) => ({
        node,
        connection: { state: 'up', sinceMs: 1 } as const,
      }));
      return evaluateWorld(
        withObservations(
          all,
          [...nodes, { node: 'node02', connection }].map((one) => ({ kind: 'connection' as const, ...one })),
        ),
      );
    };
    const isComplete = (state: Cluster, ...needed: string[]) => isFirstPollComplete(state, true, needed);
    expect(isComplete(withSshFailureOnNode02('timeout', 'failed'))).toBe(true);
    expect(isComplete(withSshFailureOnNode02('timeout', 'failed'), 'node01')).toBe(true);
    expect(isComplete(withSshFailureOnNode02('timeout', 'failed'), 'node02')).toBe(false);
    expect(isComplete(withSshFailureOnNode02('closed', 'connecting'), 'node02')).toBe(false);
    // A refused connection counts as an answer, because waiting does not fix it.
    expect(isComplete(withSshFailureOnNode02('refused', 'failed'), 'node02')).toBe(true);
  });
});

describe('a simulated boot', () => {
  const outcomes = (scenario: 'first-boot' | 'join-failure') => {
    const boot = watchBoot({ scenario });
    let memory: Sighting | undefined;
    return Array.from({ length: 180 }, (_, second) => {
      boot.advanceTo((second + 1) * 1000);
      const state = boot.store.getState().cluster;
      const step = evaluate(state, readyGoal(state), memory);
      memory = step.memory;
      return { outcome: step.outcome, phase: bootProgress(state).phase };
    });
  };

  test('during a simulated boot, the goal "ready" is pending until the boot is complete, and is met from then on', () => {
    for (const { outcome, phase } of outcomes('first-boot')) {
      expect(outcome.kind).toBe(phase === 'ready' ? 'met' : 'not-yet');
    }
  });

  deepTest('the goal "ready" fails when the last try of the join step has failed, and not before', () => {
    const all = outcomes('join-failure');
    const first = all.findIndex(({ outcome }) => outcome.kind === 'failed');
    expect(all[first]?.outcome).toMatchObject({
      failure: {
        node: 'node03',
        name: 'flaredb-cluster-join',
        message: 'exit 1, 5 restarts, log "join refused by leader: 409 member id already in use"',
      },
    });
    expect(all.slice(0, first).every(({ outcome }) => outcome.kind === 'not-yet')).toBe(true);
    expect(all.slice(first).every(({ outcome }) => outcome.kind === 'failed')).toBe(true);
  });
});

test('a snapshot without units does not meet the goal "ready"', () => {
  const world = healthyWorldWithSnapshots();
  const empty = withObservations(world, [
    { kind: 'units', node: NODE3, snapshot: { ...nodeSnapshotWith(world, 2), units: [] } },
  ]);
  expect(evaluateGoalIn(empty, readyGoal(empty)).outcome.kind).toBe('not-yet');
});
