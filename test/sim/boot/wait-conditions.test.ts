/** Checks when a wait goal holds, what is missing, and when it has failed for good. */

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
  healthy,
  joinGoal,
  lookedAgain,
  lookedAll,
  lookWith,
  NODE3,
  ready,
  serviceGoal,
  stepOf,
  twice,
  wellWorld,
} from '../../unit/commands/wait/goals.ts';
import { fail, judged, later, rounds, seen, type World, worldOf } from '../../unit/diagnose/world.ts';

const GOALS: readonly (readonly [string, (world: World) => WaitGoal])[] = [
  ['ready', ready],
  ['healthy', healthy],
  ['a service', (world) => serviceGoal(world, 'chainfire')],
  ['a service on one node', (world) => serviceGoal(world, 'iam', NODE3)],
  ['a step', (world) => joinGoal(world)],
  ['a step on one node', (world) => joinGoal(world, NODE3)],
];

const missingOf = (world: World, goal: WaitGoal): string[] => {
  const { outcome } = stepOf(world, goal);
  return outcome.missing.map(({ what, node = '-', name, state }) => `${what} ${node} ${name} ${state}`);
};

describe.each(GOALS)('the wait goal "%s"', (_, goal) => {
  test('holds when everything is healthy', () => {
    const world = wellWorld();
    expect(stepOf(world, goal(world)).outcome.kind).toBe('holds');
  });

  test('does not hold before there is any data', () => {
    const world = worldOf(3);
    expect(stepOf(world, goal(world)).outcome.kind).toBe('not-yet');
  });
});

describe('a missing item', () => {
  test('is a starting unit with its progress, and the ready unit of its node waits', () => {
    const starting = { active: 'activating', sub: 'start', inactiveExitMs: 993_000, job: 7 };
    const world = lookedAgain(wellWorld(), { flaredb: starting }, { systemState: 'starting' });
    const { outcome } = stepOf(world, ready(world));
    expect(outcome).toMatchObject({
      kind: 'not-yet',
      missing: [
        {
          what: 'unit',
          node: NODE3,
          name: 'flaredb',
          state: 'starting',
          message: '0:07 of about 0:15',
          isMet: false,
        },
        { name: 'ready', state: 'waiting' },
      ],
    });
    const holder = blockerOf(judged(world), ready(world), []);
    expect(holder).toMatchObject({ node: NODE3, name: 'flaredb', message: 'starting 0:07 of about 0:15' });
  });

  test('is a whole node if ssh to it fails, whatever its last snapshot showed', () => {
    const lost = seen(wellWorld(), [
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
    expect(missingOf(lost, ready(lost))).toEqual([`node ${NODE3} node lost`]);
    expect(missingOf(lost, joinGoal(lost))).toEqual([`node ${NODE3} node lost`]);
    expect(stepOf(lost, healthy(wellWorld())).outcome.kind).toBe('holds');
  });

  test('is a node whose last snapshot is old', () => {
    const world = rounds(wellWorld(), 13);
    expect(missingOf(world, ready(world))).toContain(`node ${NODE3} node lost`);
    expect(missingOf(rounds(wellWorld(), 10), ready(world))).toEqual([]);
  });

  test('is an unreachable node, not its nine services', () => {
    const world = rounds(wellWorld(), 3, (target, atMs) =>
      target.node === NODE3 ? fail(atMs, 'timeout') : undefined,
    );
    const missing = missingOf(world, healthy(wellWorld()));
    expect(missing.filter((line) => line.includes(NODE3))).toEqual([`node ${NODE3} node unreachable`]);
    expect(missing.at(-1)).toBe('cluster - cluster degraded');
  });

  test('is a quorum with two leaders, even if systemd reports the nodes as ready', () => {
    const split = (world: World): World =>
      rounds(world, 4, (target, atMs) => {
        const isRival = target.service === 'chainfire' && target.node === NODE3;
        const { checks } = world.facts;
        const last = checks.get(target.id)?.lastOk;
        if (!isRival || last?.response?.kind !== 'http') return undefined;
        const json = { ...last.response.json, raft_role: 'leader', role: 'leader', raft: 'leader' };
        return { ...last, atMs, ok: true, response: { ...last.response, json } };
      });
    const world = lookedAll(split(wellWorld()));
    expect(missingOf(world, ready(world))).toEqual(['quorum - chainfire down']);
  });

  test('is an instance that still answers while systemd stops its unit, as in a restart', () => {
    const world = lookedAgain(wellWorld(), { iam: { active: 'deactivating', sub: 'stop-sigterm' } });
    expect(missingOf(world, healthy(wellWorld()))).toEqual([`instance ${NODE3} iam settling`]);
  });

  test('is a service that keeps crashing, although it is up at the moment', () => {
    const crashing = { restarts: 7, activeExitMs: 990_000, activeEnterMs: 995_000 };
    const world = lookedAll(rounds(worldOf(3), 3), { iam: crashing });
    expect(missingOf(world, healthy(wellWorld()))[0]).toBe(`instance ${NODE3} iam down`);
    expect(missingOf(world, ready(world))[0]).toBe(`unit ${NODE3} iam failing`);
    const paused = { ...crashing, activeExitMs: 940_000, activeEnterMs: 945_000 };
    expect(missingOf(lookedAll(rounds(worldOf(3), 3), { iam: paused }), healthy(wellWorld()))[0]).toBe(
      `instance ${NODE3} iam settling`,
    );
  });

  test('is a healthy instance whose last poll has failed', () => {
    const world = rounds(wellWorld(), 1, (target, atMs) =>
      target.id.startsWith(`iam@${NODE3}`) ? fail(atMs, 'refused') : undefined,
    );
    expect(missingOf(world, healthy(wellWorld()))).toContain(`instance ${NODE3} iam settling`);
    expect(missingOf(rounds(world, 1), healthy(wellWorld()))).toEqual([]);
  });

  test('is a step only on nodes that have its unit, unless the goal names one node', () => {
    const gone = { load: 'not-found', active: 'inactive', sub: 'dead' };
    const world = lookedAgain(wellWorld(), { 'flaredb-cluster-join': gone });
    expect(stepOf(world, joinGoal(world)).outcome.kind).toBe('holds');
    expect(missingOf(world, joinGoal(world, NODE3))).toEqual([`unit ${NODE3} flaredb-cluster-join failed`]);
  });
});

type Final = {
  readonly name: string;
  readonly goal: (world: World) => WaitGoal;
  readonly changes: Changes;
  readonly failure: object;
};

const failed = { active: 'failed', sub: 'failed', result: 'exit-code', exitHow: 1, exitCode: 1 };
const dead = { active: 'inactive', sub: 'dead' };
const again = { active: 'activating', sub: 'auto-restart', result: 'exit-code', exitCode: 1 };
const refuse =
  (service: string) =>
  (world: World): World =>
    rounds(world, 3, (target, atMs) =>
      target.instance === `${service}@${NODE3}` ? fail(atMs, 'refused') : undefined,
    );

const FINALS: readonly Final[] = [
  {
    name: 'a step that failed',
    goal: ready,
    changes: { 'flaredb-cluster-join': { ...failed, restarts: 5 } },
    failure: { node: NODE3, name: 'flaredb-cluster-join', kind: 'failed', message: 'exit 1, 5 restarts' },
  },
  {
    name: 'a start limit that was hit',
    goal: ready,
    changes: { iam: { ...failed, result: 'start-limit-hit' } },
    failure: { name: 'iam', kind: 'failed', message: 'exit 1, start limit hit' },
  },
  {
    name: 'what a step needs, rather than the step',
    goal: (world) => joinGoal(world),
    changes: { flaredb: failed, 'flaredb-cluster-join': dead },
    failure: { name: 'flaredb', unit: 'flaredb.service', kind: 'failed' },
  },
  {
    name: 'a step that was not started again',
    goal: ready,
    // The step ran once and was stopped later, so systemd does not report a failure.
    changes: { 'flaredb-cluster-join': { ...dead, type: 'oneshot', exitHow: 1, exitCode: 0 } },
    failure: {
      name: 'flaredb-cluster-join',
      kind: 'left-behind',
      message: 'down, and nothing will start it',
    },
  },
  {
    name: 'the failure before what it left behind',
    goal: ready,
    changes: { 'chainfire-cluster-join': dead, 'cluster-health-check': failed },
    failure: { name: 'cluster-health-check', kind: 'failed' },
  },
  {
    name: 'a service without a unit',
    goal: ready,
    changes: { k8shost: { ...dead, load: 'not-found' } },
    failure: { name: 'k8shost', kind: 'not-found', message: 'no such unit' },
  },
  {
    name: 'a service that systemd skips',
    goal: ready,
    changes: { k8shost: { ...dead, condition: false, conditionMs: 505_000 } },
    failure: { kind: 'skipped', message: 'systemd skipped its start: a Condition of the unit was not met' },
  },
  {
    name: 'a masked unit',
    goal: ready,
    changes: { k8shost: { ...dead, load: 'masked' } },
    failure: { kind: 'masked' },
  },
];

const skipped = { ...dead, activeEnterMs: undefined, condition: false, conditionMs: 505_000 };

test('the goal "ready" holds when the first-boot steps are not needed, as in every later boot', () => {
  const world = lookedAgain(wellWorld(), { 'chainfire-cluster-join': skipped, 'iam-initial-setup': skipped });
  expect(stepOf(world, ready(world)).outcome.kind).toBe('holds');
});

describe('a permanent failure', () => {
  test.each(FINALS)('is $name', ({ goal, changes, failure }) => {
    expect(twice(changes, goal).outcome).toMatchObject({ kind: 'failed', failure });
  });

  test('is a service whose unit has failed, unless the service still answers', () => {
    const first = lookedAll(refuse('iam')(wellWorld()), { iam: failed });
    for (const goal of [healthy(first), serviceGoal(first, 'iam'), serviceGoal(first, 'iam', NODE3)]) {
      const { memory, outcome } = stepOf(first, goal);
      expect(outcome.kind).toBe('not-yet');
      const second = lookedAll(refuse('iam')(first), { iam: failed });
      expect(stepOf(second, goal, memory).outcome).toMatchObject({
        kind: 'failed',
        failure: { name: 'iam' },
      });
      expect(stepOf(second, serviceGoal(second, 'chainfire'), memory).outcome.kind).toBe('holds');
    }
    expect(twice({ iam: failed }, healthy).outcome.kind).toBe('holds');
  });

  test('is not a stopped service, because an operator may start it again', () => {
    const first = lookedAll(refuse('iam')(wellWorld()), { iam: dead });
    const { memory } = stepOf(first, healthy(wellWorld()));
    const second = lookedAll(refuse('iam')(first), { iam: dead });
    expect(stepOf(second, healthy(second), memory).outcome.kind).toBe('not-yet');
  });
});

describe('no permanent failure', () => {
  test.each<readonly [string, Changes] | readonly [string, Changes, { readonly systemState: string }]>([
    ['what systemd tries again', { iam: again }],
    ['what systemd has tried many times', { iam: { ...again, restarts: 40 } }],
    ['systemd 254 between failure and next try', { iam: { ...failed, sub: 'failed-before-auto-restart' } }],
    ['a failed unit with a job', { iam: { ...failed, job: 12 } }],
    ['what is down with a job', { iam: { ...dead, job: 12 } }],
    ['what is down while systemd still boots', { iam: dead }, { systemState: 'starting' }],
    ['what is down while the node goes down', { iam: dead }, { systemState: 'stopping' }],
    ['what is down where systemd does not say how far it is', { iam: dead }, { systemState: '' }],
    [
      'what is behind a step that is tried again',
      { 'chainfire-cluster-join': again, 'flaredb-cluster-join': dead },
    ],
    ['what is being stopped', { iam: { active: 'deactivating', sub: 'stop-sigterm' } }],
    ['a state that nobody knows', { iam: { active: 'maintenance', sub: 'x' } }],
  ])('%s', (...[, changes, more]) => {
    expect(twice(changes, ready, more).outcome.kind).toBe('not-yet');
  });

  test('is seen in a single snapshot, however often it is judged', () => {
    const world = lookedAgain(wellWorld(), { iam: failed });
    let step = stepOf(world, ready(world));
    for (let times = 0; times < 3; times += 1) {
      step = stepOf(later(world, times * 1000), ready(world), step.memory);
      expect(step.outcome.kind).toBe('not-yet');
    }
  });

  test('is seen in a pushed event and only one snapshot after it', () => {
    const failed = { active: 'failed', sub: 'failed', result: 'exit-code', stateChangeMs: 1_001_900 };
    const well = wellWorld();
    const at = later(well, 1900);
    const known = lookWith(at, 2).units.find(({ unit }) => unit === 'flaredb.service');
    if (known === undefined) throw new Error('flaredb is not watched');
    const unit = { ...known, ...failed };
    const pushed = seen(at, [{ kind: 'unit', node: NODE3, atMs: at.nowMs, unit }]);
    const first = stepOf(pushed, ready(pushed));
    expect(first.outcome.kind).toBe('not-yet');
    const soon = lookedAll(later(pushed, 400), { flaredb: failed });
    const second = stepOf(soon, ready(soon), first.memory);
    expect(second.outcome.kind).toBe('not-yet');
    const last = lookedAll(later(soon, 2000), { flaredb: failed });
    expect(stepOf(last, ready(last), second.memory).outcome.kind).toBe('failed');
  });

  test('is seen if the second snapshot shows another start or another boot', () => {
    const first = lookedAgain(wellWorld(), { iam: failed });
    const { memory } = stepOf(first, ready(first));
    const newer = lookedAgain(first, { iam: { ...failed, stateChangeMs: 900_000 } });
    expect(stepOf(newer, ready(newer), memory).outcome.kind).toBe('not-yet');
    const rebooted = lookedAgain(first, { iam: failed }, { bootId: 'c' });
    expect(stepOf(rebooted, ready(rebooted), memory).outcome.kind).toBe('not-yet');
    const same = lookedAgain(first, { iam: failed });
    expect(stepOf(same, ready(same), memory).outcome.kind).toBe('failed');
  });

  test('is seen on a node whose snapshots have stopped, even with a failed unit', () => {
    const first = lookedAgain(wellWorld(), { iam: failed });
    const { memory } = stepOf(first, ready(first));
    const old = later(first, 60_000);
    expect(stepOf(old, ready(old), memory)).toMatchObject({ outcome: { kind: 'not-yet' } });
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

  test('is complete once all checks have results and all nodes with ssh have a snapshot', () => {
    const probed = rounds(worldOf(3), 1);
    expect(isFirstPollComplete(judged(worldOf(3)), false)).toBe(false);
    expect(isFirstPollComplete(judged(probed), false)).toBe(true);
    expect(isFirstPollComplete(judged(probed), true)).toBe(false);
    expect(isFirstPollComplete(judged(withoutSsh(probed)), true)).toBe(true);
    expect(isFirstPollComplete(judged(lookedAll(probed)), true)).toBe(true);
  });

  test('is not complete while ssh to a needed node has only timed out', () => {
    const all = lookedAll(rounds(worldOf(3), 1));
    const reported = (kind: SshFailureKind, state: 'failed' | 'connecting') => {
      const failure = { kind, detail: 'no answer in 5 s', remedy: '' };
      const connection: SshState =
        state === 'failed' ? { state, sinceMs: 1, failure } : { state, sinceMs: 1, after: failure };
      const nodes = ['node01', 'node03'].map((node) => ({
        node,
        connection: { state: 'up', sinceMs: 1 } as const,
      }));
      return judged(
        seen(
          all,
          [...nodes, { node: 'node02', connection }].map((one) => ({ kind: 'connection' as const, ...one })),
        ),
      );
    };
    const isSeen = (state: Cluster, ...needed: string[]) => isFirstPollComplete(state, true, needed);
    expect(isSeen(reported('timeout', 'failed'))).toBe(true);
    expect(isSeen(reported('timeout', 'failed'), 'node01')).toBe(true);
    expect(isSeen(reported('timeout', 'failed'), 'node02')).toBe(false);
    expect(isSeen(reported('closed', 'connecting'), 'node02')).toBe(false);
    // A refused connection counts as an answer, because waiting does not fix it.
    expect(isSeen(reported('refused', 'failed'), 'node02')).toBe(true);
  });
});

describe('a simulated boot', () => {
  const outcomes = (scenario: 'first-boot' | 'join-failure') => {
    const boot = watchBoot({ scenario });
    let memory: Sighting | undefined;
    return Array.from({ length: 180 }, (_, second) => {
      boot.watch((second + 1) * 1000);
      const state = boot.store.getState().cluster;
      const step = evaluate(state, ready(state), memory);
      memory = step.memory;
      return { outcome: step.outcome, phase: bootProgress(state).phase };
    });
  };

  test('meets its goal as soon as it is ready, and never fails before', () => {
    for (const { outcome, phase } of outcomes('first-boot')) {
      expect(outcome.kind).toBe(phase === 'ready' ? 'holds' : 'not-yet');
    }
  });

  deepTest('fails when the last try of the join step has failed, and not before', () => {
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
  const world = wellWorld();
  const empty = seen(world, [{ kind: 'units', node: NODE3, snapshot: { ...lookWith(world, 2), units: [] } }]);
  expect(stepOf(empty, ready(empty)).outcome.kind).toBe('not-yet');
});
