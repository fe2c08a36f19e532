/**
 * Tests starts in a database group with asynchronous replicas, where starting the wrong member first can lose
 * writes. Such a start has a hazard and requires a typed name. Each case is a history of the states of node01 to
 * node03.
 */

import { describe, expect, it } from 'vitest';
import { planAction } from '../../../../src/act/plan/plan.ts';
import { plannedSteps } from '../../../../src/act/plan/steps.ts';
import { dueFixStep, planRequest } from '../../../../src/act/rollout/fix.ts';
import { baselineOf, whyGateIsClosed } from '../../../../src/act/rollout/health-gate.ts';
import type { Verb } from '../../../../src/model/action.ts';
import { actionName } from '../../../../src/model/actions/action-name.ts';
import type { Observation, UnitFacts } from '../../../../src/model/observation.ts';
import { topologyFromYaml } from '../../diagnose/shop.ts';
import {
  afterPoll,
  evaluateWorld,
  failingProbe,
  makeUnit,
  passingProbe,
  START_MS,
  type World,
  withObservations,
  worldWithNodes,
} from '../../diagnose/world.ts';
import { FAILED, ownStopOf } from './small-cluster.ts';

const ROLE_CHECK = { id: 'role', kind: 'http', port: 80, fields: [{ name: 'role', role: 'member-role' }] };
const REPLICATION_CHECK = {
  ...ROLE_CHECK,
  fields: [
    ...ROLE_CHECK.fields,
    { name: 'position', role: 'position' },
    { name: 'replicas', role: 'replicas' },
  ],
};
/**
 * The kinds of database. `elected` elects its primary, like Patroni, and `withPositions` also reports replication
 * positions. `fixed` has a configured primary, like Redis. `noRoles` reports no roles, like plain PostgreSQL.
 */
const PROGRAMS = {
  elected: { checks: [ROLE_CHECK], quorum: { votes: 1 } },
  withPositions: { checks: [REPLICATION_CHECK], quorum: { votes: 1 }, needs: ['store'] },
  fixed: { checks: [ROLE_CHECK] },
  noRoles: { checks: [{ id: 'port', kind: 'tcp', port: 80 }], replication: 'async' },
  replicaSet: { checks: [ROLE_CHECK], quorum: {}, replication: 'async' },
  majority: { checks: [ROLE_CHECK], quorum: {} },
};

/**
 * `hung`: the unit runs and answers nothing. `off`: the node has no power. `rebooted`: the unit has not run since.
 * `stalled`: it follows, but receives nothing.
 */
type State =
  'leader' | 'stalled' | 'follower' | 'candidate' | 'stopped' | 'failed' | 'rebooted' | 'hung' | 'off';

const NODES = ['node01', 'node02', 'node03'];

/**
 * Lets the three members go through these phases, each for 20 s. The console opens at the first one. A fourth state is
 * that of the store which the group needs.
 */
const simulate = (program: keyof typeof PROGRAMS, ...phases: readonly (readonly State[])[]): World => {
  const store = { name: 'store', unit: 'store.service', checks: [{ id: 'port', kind: 'tcp', port: 81 }] };
  const services = [
    { name: 'db', unit: 'db.service', ...PROGRAMS[program] },
    ...(program === 'withPositions' ? [store] : []),
  ];
  let world = worldWithNodes(3, undefined, topologyFromYaml(JSON.stringify({ name: 'x', services })));
  const nodeMonotonicMs = (): number => 1_000_000 + world.nowMs - START_MS;
  const units = new Map(
    NODES.map((node) => [node, makeUnit('db', { activeEnterMs: 1000, unitFile: 'enabled' })]),
  );
  const observationsOf = (node: string, state: State): readonly Observation[] => {
    const sinceMs = world.nowMs;
    const failure = { kind: 'timeout', detail: 'no answer', remedy: '' } as const;
    if (state === 'off')
      return [{ kind: 'connection', node, connection: { state: 'failed', sinceMs, failure } }];
    const before = units.get(node) as UnitFacts;
    const stopped = {
      active: 'inactive',
      sub: 'dead',
      activeExitMs: nodeMonotonicMs(),
      inactiveEnterMs: nodeMonotonicMs(),
    };
    const started = {
      active: 'active',
      sub: 'running',
      activeEnterMs: nodeMonotonicMs(),
      invocation: `${sinceMs}`,
    };
    const isDown = state === 'stopped' || state === 'failed';
    const hasChanged = isDown === (before.active === 'active');
    const currentUnit =
      state === 'rebooted'
        ? makeUnit('db', { active: 'inactive', sub: 'dead' })
        : { ...before, ...(hasChanged && (isDown ? stopped : started)), ...(state === 'failed' && FAILED) };
    units.set(node, currentUnit);
    return [
      ownStopOf(node, 'db', currentUnit.invocation),
      { kind: 'connection', node, connection: { state: 'up', sinceMs: START_MS } },
      {
        kind: 'units',
        node,
        snapshot: { atMs: sinceMs, monotonicMs: nodeMonotonicMs(), units: [currentUnit] },
      },
    ];
  };
  for (const states of phases) {
    const stateOf = (node: string): State => states[NODES.indexOf(node)] ?? 'off';
    const replicas = NODES.filter((node) => stateOf(node) === 'follower').length;
    for (let polls = 0; polls < 10; polls += 1) {
      world = withObservations(
        world,
        NODES.flatMap((node) => observationsOf(node, stateOf(node))),
      );
      world = afterPoll(world, (target, atMs) => {
        const state = target.service === 'store' ? (states[3] ?? 'follower') : stateOf(target.node);
        if (state === 'stalled') return passingProbe(target, atMs, { role: 'follower', position: 1 });
        if (['stopped', 'failed', 'rebooted'].includes(state)) return failingProbe(atMs, 'refused');
        return state === 'off' || state === 'hung'
          ? failingProbe(atMs, 'timeout')
          : passingProbe(target, atMs, { role: state, position: world.nowMs, replicas });
      });
    }
  }
  return world;
};

const worldCache = new Map<string, World>();

/** Caches `simulate`, which takes most of the time when the mutation tests repeat a test. */
const worldAfter: typeof simulate = (...history) => {
  const key = JSON.stringify(history);
  const world = worldCache.get(key) ?? simulate(...history);
  worldCache.set(key, world);
  return world;
};

const dbTarget = (node: string) => ({ kind: 'instance', service: 'db', node }) as const;
const planOnDb = (world: World, node: string, verb: Verb = 'start') =>
  planAction({ cluster: evaluateWorld(world), sudo: false, verb, target: dbTarget(node) });
const fixPlan = (world: World) => planRequest({ verb: 'fix', cluster: evaluateWorld(world), sudo: false });

const HEALTHY: readonly State[] = ['follower', 'follower', 'leader'];
const ONLY_PRIMARY_UP: readonly State[] = ['stopped', 'stopped', 'leader'];
const ALL_STOPPED: readonly State[] = ['stopped', 'stopped', 'stopped'];
const LAST_PRIMARY_HAZARD = /^node03 was the last primary of db: if node01 takes over/u;
const STARTED_LATER_HAZARD = /^the primary of db on node0\d started after node0\d had stopped/u;
const REPLICAS_STALLED: readonly State[] = ['stalled', 'stalled', 'leader'];
const FAILED_OVER: readonly State[] = ['leader', 'follower', 'stopped'];
const DIVERGED_HAZARD = /^a replica of db took over without the latest writes of node03/u;
const UNKNOWN_PRIMARY_HAZARD = /^the last primary of db is not known/u;

describe('the start of a member', () => {
  it.each<
    [
      label: string,
      program: keyof typeof PROGRAMS,
      phases: (readonly State[])[],
      node: string,
      hazard: RegExp | undefined,
    ]
  >([
    ['a replica whose primary is running', 'elected', [HEALTHY, ONLY_PRIMARY_UP], 'node01', undefined],
    [
      'the last primary, after the replicas stopped',
      'elected',
      [HEALTHY, ONLY_PRIMARY_UP, ALL_STOPPED],
      'node03',
      undefined,
    ],
    ['the last primary, when all stopped at once', 'elected', [HEALTHY, ALL_STOPPED], 'node03', undefined],
    [
      'a replica, while the last primary is stopped',
      'elected',
      [HEALTHY, ONLY_PRIMARY_UP, ALL_STOPPED],
      'node01',
      LAST_PRIMARY_HAZARD,
    ],
    [
      'a replica, while the last primary has no power',
      'elected',
      [HEALTHY, ONLY_PRIMARY_UP, ['stopped', 'stopped', 'off']],
      'node01',
      LAST_PRIMARY_HAZARD,
    ],
    [
      'any member, if the console opened too late',
      'elected',
      [ALL_STOPPED],
      'node03',
      UNKNOWN_PRIMARY_HAZARD,
    ],
    [
      'the last primary, if another member cannot be seen',
      'elected',
      [HEALTHY, ['off', 'stopped', 'stopped']],
      'node03',
      UNKNOWN_PRIMARY_HAZARD,
    ],
    [
      'the last primary, if another member ran unobserved',
      'elected',
      [HEALTHY, ['hung', 'stopped', 'stopped'], ALL_STOPPED],
      'node03',
      UNKNOWN_PRIMARY_HAZARD,
    ],
    [
      'the old primary, after a failover',
      'elected',
      [HEALTHY, ['leader', 'follower', 'stopped']],
      'node03',
      undefined,
    ],
    [
      'a primary whose replica waits for it',
      'fixed',
      [HEALTHY, ['candidate', 'stopped', 'stopped']],
      'node03',
      /less data than its replica on node01, or with none/u,
    ],
    [
      'a member with a waiting replica, if the console opened after it stopped',
      'fixed',
      [['candidate', 'leader', 'stopped']],
      'node03',
      /less data than its replica on node01/u,
    ],
    [
      'a primary whose replicas are stopped',
      'fixed',
      [HEALTHY, ALL_STOPPED],
      'node03',
      /less data than its replica on node01 and node02/u,
    ],
    [
      'the old primary, after a manual failover',
      'fixed',
      [HEALTHY, FAILED_OVER],
      'node03',
      /was a primary, and may start as a second primary beside node01/u,
    ],
    [
      'the old primary, after a command made it a replica',
      'fixed',
      [HEALTHY, ['leader', 'follower', 'follower'], FAILED_OVER],
      'node03',
      /became a replica only at run time/u,
    ],
    [
      'the old primary, after it has started as a replica',
      'fixed',
      [HEALTHY, FAILED_OVER, ['leader', 'follower', 'follower'], FAILED_OVER],
      'node03',
      undefined,
    ],
    ['a replica whose primary ran on', 'fixed', [HEALTHY, ONLY_PRIMARY_UP], 'node01', undefined],
    [
      'a replica whose primary has restarted meanwhile',
      'fixed',
      [HEALTHY, ONLY_PRIMARY_UP, ALL_STOPPED, ONLY_PRIMARY_UP],
      'node01',
      STARTED_LATER_HAZARD,
    ],
    [
      'one of three independent primaries',
      'fixed',
      [['leader', 'leader', 'leader'], ONLY_PRIMARY_UP],
      'node01',
      undefined,
    ],
    [
      'one of two primaries of the same group',
      'fixed',
      [...Array.from({ length: 8 }, () => HEALTHY), ['leader', 'follower', 'leader'], ONLY_PRIMARY_UP],
      'node01',
      /second primary/u,
    ],
    [
      'a member whose role is never reported',
      'noRoles',
      [HEALTHY, ONLY_PRIMARY_UP],
      'node01',
      UNKNOWN_PRIMARY_HAZARD,
    ],
    [
      'the old primary, after a stale replica took over',
      'elected',
      [ONLY_PRIMARY_UP, ALL_STOPPED, ['leader', 'stopped', 'stopped']],
      'node03',
      STARTED_LATER_HAZARD,
    ],
    [
      'a replica that stopped before the console opened, when its primary is back',
      'elected',
      [ONLY_PRIMARY_UP, ALL_STOPPED, ONLY_PRIMARY_UP],
      'node01',
      undefined,
    ],
    [
      'a replica that never ran since its boot, beside a primary that may be empty',
      'fixed',
      [HEALTHY, ['rebooted', 'stopped', 'stopped'], ['rebooted', 'stopped', 'leader']],
      'node01',
      STARTED_LATER_HAZARD,
    ],
    [
      'the old primary, after a current replica took over',
      'withPositions',
      [HEALTHY, FAILED_OVER],
      'node03',
      undefined,
    ],
    [
      'the old primary, after a lagging replica took over',
      'withPositions',
      [HEALTHY, REPLICAS_STALLED, REPLICAS_STALLED, FAILED_OVER],
      'node03',
      DIVERGED_HAZARD,
    ],
    [
      'the old primary, after a lagging replica caught up and then took over',
      'withPositions',
      [HEALTHY, REPLICAS_STALLED, REPLICAS_STALLED, HEALTHY, FAILED_OVER],
      'node03',
      undefined,
    ],
    [
      'the old primary, if it has rejoined since a lagging replica took over',
      'withPositions',
      [
        HEALTHY,
        REPLICAS_STALLED,
        REPLICAS_STALLED,
        FAILED_OVER,
        ['leader', 'follower', 'follower'],
        FAILED_OVER,
      ],
      'node03',
      undefined,
    ],
    [
      'the old primary, after a lagging replica took over and was replaced in turn',
      'withPositions',
      [HEALTHY, REPLICAS_STALLED, REPLICAS_STALLED, FAILED_OVER, ['follower', 'leader', 'stopped']],
      'node03',
      DIVERGED_HAZARD,
    ],
    [
      'the old primary, after a replica took over that had caught up beside a stalled one',
      'withPositions',
      [HEALTHY, ['stopped', 'stalled', 'leader'], ['follower', 'stalled', 'leader'], FAILED_OVER],
      'node03',
      undefined,
    ],
    ['the last primary of a replica set', 'replicaSet', [HEALTHY, ALL_STOPPED], 'node03', undefined],
    [
      'a secondary, while the last primary waits for its vote',
      'replicaSet',
      [HEALTHY, ['stopped', 'stopped', 'candidate']],
      'node01',
      undefined,
    ],
    [
      'a secondary, while the last primary is stopped',
      'replicaSet',
      [HEALTHY, ALL_STOPPED],
      'node01',
      LAST_PRIMARY_HAZARD,
    ],
    ['a member of a group that needs a majority', 'majority', [ALL_STOPPED], 'node01', undefined],
  ])(
    'starting a database member is a hazard if, and only if, writes may be lost (member: %s)',
    (_, program, phases, node, hazard) => {
      const { hazards, confirmationText, refusals } = planOnDb(worldAfter(program, ...phases), node);
      expect({ hazards, confirmationText, refusals }).toEqual(
        hazard === undefined
          ? { refusals: [] }
          : { hazards: [expect.stringMatching(hazard)], confirmationText: 'db', refusals: [] },
      );
    },
  );

  it('while the last primary has no power, a restart or bring-up of a replica gives a warning that names the last primary', () => {
    const world = worldAfter('elected', HEALTHY, ONLY_PRIMARY_UP, ['stopped', 'hung', 'off']);
    const target = { kind: 'node', node: 'node01' } as const;
    expect([
      planOnDb(world, 'node01', 'restart').hazards,
      planOnDb(world, 'node02', 'restart').hazards,
      planAction({ cluster: evaluateWorld(world), sudo: false, verb: 'bring-up', target }).hazards,
    ]).toEqual(
      Array(3).fill(expect.arrayContaining([expect.stringContaining('node03 was the last primary')])),
    );
  });

  it('in a stopped group without reported roles, a start warns that the node that stopped last may be the primary, and no fix is planned', () => {
    const world = worldAfter('noRoles', HEALTHY, ONLY_PRIMARY_UP, ALL_STOPPED);
    expect(planOnDb(world, 'node01').hazards).toEqual([
      expect.stringContaining('(a guess: node03, which stopped last)'),
    ]);
    expect(fixPlan(world).steps).toEqual([]);
  });
});

describe('starting the consensus store of a database that has no primary', () => {
  const WAITING_FOR_STORE: readonly State[] = ['follower', 'follower', 'off', 'stopped'];

  it.each<[label: string, phases: (readonly State[])[], isHazard: boolean]>([
    ['the replicas were behind', [HEALTHY, REPLICAS_STALLED, REPLICAS_STALLED, WAITING_FOR_STORE], true],
    [
      'the replicas were stopped',
      [HEALTHY, ONLY_PRIMARY_UP, ['stopped', 'stopped', 'off', 'stopped'], WAITING_FOR_STORE],
      true,
    ],
    [
      'the replicas had no power',
      [['off', 'off', 'leader'], ['off', 'off', 'off', 'stopped'], WAITING_FOR_STORE],
      true,
    ],
    [
      'the primary stepped down before it failed',
      [
        HEALTHY,
        REPLICAS_STALLED,
        REPLICAS_STALLED,
        ['stalled', 'stalled', 'follower', 'stopped'],
        WAITING_FOR_STORE,
      ],
      true,
    ],
    ['the replicas were current', [HEALTHY, WAITING_FOR_STORE], false],
    ['one replica was current', [HEALTHY, ['stopped', 'follower', 'leader'], WAITING_FOR_STORE], false],
    [
      'the last primary takes part',
      [HEALTHY, REPLICAS_STALLED, REPLICAS_STALLED, ['stalled', 'stalled', 'follower', 'stopped']],
      false,
    ],
    ['the store works', [HEALTHY, REPLICAS_STALLED, REPLICAS_STALLED, ['stalled', 'stalled', 'off']], false],
  ])(
    'starting the consensus store of a database is a hazard if a stale replica could then be elected (case: %s)',
    (_, phases, isHazard) => {
      const cluster = evaluateWorld(worldAfter('withPositions', ...phases));
      const target = { ...dbTarget('node01'), service: 'store' };
      expect(planAction({ cluster, sudo: false, verb: 'start', target }).hazards).toEqual(
        isHazard ? [expect.stringContaining('the writes that only node03 has')] : undefined,
      );
    },
  );
});

it('warns that a replica without a primary may hold the only copy of the data before restarting it', () => {
  const world = worldAfter('fixed', HEALTHY, ['candidate', 'stopped', 'stopped']);
  expect(planOnDb(world, 'node01', 'restart').hazards).toEqual([expect.stringContaining('the only copy')]);
});

describe('the fix of a group whose members are all down', () => {
  it('the fix of a failed database starts the last primary first, and the replicas after that member has become the leader', () => {
    const history: readonly (readonly State[])[] = [
      HEALTHY,
      ['failed', 'failed', 'leader'],
      ['failed', 'failed', 'failed'],
    ];
    const fix = fixPlan(worldAfter('elected', ...history));
    expect(fix.confirmationText).toBeUndefined();
    expect(fix.steps.map(({ stage, plan: { target } }) => [stage, target.node])).toEqual([
      [1, 'node03'],
      [2, 'node01'],
      [3, 'node02'],
    ]);
    const replicaSteps = fix.steps.slice(1).map((step) => ({ ...step, state: 'waiting' }) as const);
    const dueStepWhenPrimaryIs = (state: State) =>
      dueFixStep(
        evaluateWorld(worldAfter('elected', ...history, ['failed', 'failed', state])),
        replicaSteps,
        [],
      );
    expect(dueStepWhenPrimaryIs('follower')).toBeUndefined();
    expect(dueStepWhenPrimaryIs('leader')?.target.node).toBe('node01');
  });

  it('while the last primary has no power, the fix starts no replica, and the first suggested step concerns the powerless node', () => {
    const world = worldAfter('elected', HEALTHY, ONLY_PRIMARY_UP, ['stopped', 'stopped', 'off']);
    const { steps, leftOut } = fixPlan(world);
    expect(steps.map((step) => actionName(step.plan))).toEqual([]);
    expect(leftOut).toContainEqual({
      target: dbTarget('node01'),
      why: expect.stringMatching(LAST_PRIMARY_HAZARD),
    });
    expect(plannedSteps(evaluateWorld(world))[0]?.nodes).toEqual(['node03']);
  });
});

describe('a start of all members', () => {
  const startAll = (world: World) =>
    planRequest({
      verb: 'start',
      targets: NODES.map(dbTarget),
      name: 'db',
      batch: 1,
      cluster: evaluateWorld(world),
      sudo: false,
    });

  it('starting all members of a database begins with the last primary, and the replicas wait until that member is the leader', () => {
    const world = worldAfter('elected', HEALTHY, ONLY_PRIMARY_UP, ALL_STOPPED);
    const { gated, confirmationText, steps } = startAll(world);
    expect({ gated, confirmationText }).toEqual({ gated: true });
    expect(steps.map((step) => step.plan.target.node)).toEqual(['node03', 'node01', 'node02']);
    const isGateOpen = (state: State, service = 'db') => {
      const cluster = evaluateWorld(
        worldAfter('elected', HEALTHY, ONLY_PRIMARY_UP, ALL_STOPPED, ['stopped', 'stopped', state]),
      );
      return (
        whyGateIsClosed(
          baselineOf(cluster, undefined, [{ ...dbTarget('node03'), service }]),
          cluster,
          0,
          new Set(['node03']),
          [],
        ) === undefined
      );
    };
    expect([isGateOpen('follower'), isGateOpen('leader')]).toEqual([false, true]);
    expect(isGateOpen('follower', 'another-service')).toBe(true);
  });

  it('starting all members of a database requires a typed name if the last primary is not known', () => {
    expect(startAll(worldAfter('elected', ALL_STOPPED)).confirmationText).toBe('db');
  });
});
