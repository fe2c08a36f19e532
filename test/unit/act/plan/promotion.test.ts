/** Tests which starts in a group with asynchronous replicas need the name, and in which order the others run. */
import { describe, expect, it } from 'vitest';
import { planAction } from '../../../../src/act/plan/plan.ts';
import { plannedSteps } from '../../../../src/act/plan/steps.ts';
import { dueFixStep, planRequest } from '../../../../src/act/rollout/fix.ts';
import { baselineOf, whyGateIsClosed } from '../../../../src/act/rollout/health-gate.ts';
import type { Verb } from '../../../../src/model/action.ts';
import { actionName } from '../../../../src/model/actions/action-name.ts';
import type { Observation, UnitFacts } from '../../../../src/model/observation.ts';
import { topologyOf } from '../../diagnose/shop.ts';
import { fail, judged, pass, round, START, seen, unit, type World, worldOf } from '../../diagnose/world.ts';

const role = { id: 'role', kind: 'http', port: 80, fields: [{ name: 'role', role: 'raft' }] };
const progress = {
  ...role,
  fields: [...role.fields, { name: 'position', role: 'position' }, { name: 'replicas', role: 'replicas' }],
};
/** Patroni elects its primary. Redis is told who its primary is. Plain PostgreSQL reports no roles. */
const PROGRAMS = {
  elected: { checks: [role], quorum: { votes: 1 } },
  measured: { checks: [progress], quorum: { votes: 1 }, needs: ['store'] },
  fixed: { checks: [role] },
  silent: { checks: [{ id: 'port', kind: 'tcp', port: 80 }], replication: 'async' },
  replicaSet: { checks: [role], quorum: {}, replication: 'async' },
  majority: { checks: [role], quorum: {} },
};

/**
 * `hung`: the unit runs and answers nothing. `off`: the node has no power. `rebooted`: the unit has not run since.
 * `stalled`: it follows, but receives nothing.
 */
type State = 'leader' | 'stalled' | 'follower' | 'candidate' | 'stopped' | 'rebooted' | 'hung' | 'off';

const NODES = ['node01', 'node02', 'node03'];

/**
 * Lets the three members go through these phases, each for 20 s. The console opens at the first one. A fourth state is
 * that of the store which the group needs.
 */
const simulate = (program: keyof typeof PROGRAMS, ...phases: readonly (readonly State[])[]): World => {
  const store = { name: 'store', unit: 'store.service', checks: [{ id: 'port', kind: 'tcp', port: 81 }] };
  const services = [
    { name: 'db', unit: 'db.service', ...PROGRAMS[program] },
    ...(program === 'measured' ? [store] : []),
  ];
  let world = worldOf(3, undefined, topologyOf(JSON.stringify({ name: 'x', services })));
  const onNodeMs = (): number => 1_000_000 + world.nowMs - START;
  const units = new Map(
    NODES.map((node) => [node, unit('db', { activeEnterMs: 1000, unitFile: 'enabled' })]),
  );
  const observed = (node: string, state: State): readonly Observation[] => {
    const sinceMs = world.nowMs;
    const failure = { kind: 'timeout', detail: 'no answer', remedy: '' } as const;
    if (state === 'off')
      return [{ kind: 'connection', node, connection: { state: 'failed', sinceMs, failure } }];
    const before = units.get(node) as UnitFacts;
    const stopped = {
      active: 'inactive',
      sub: 'dead',
      activeExitMs: onNodeMs(),
      inactiveEnterMs: onNodeMs(),
    };
    const started = { active: 'active', sub: 'running', activeEnterMs: onNodeMs(), invocation: `${sinceMs}` };
    const hasChanged = (state === 'stopped') === (before.active === 'active');
    const now =
      state === 'rebooted'
        ? unit('db', { active: 'inactive', sub: 'dead' })
        : { ...before, ...(hasChanged && (state === 'stopped' ? stopped : started)) };
    units.set(node, now);
    return [
      { kind: 'connection', node, connection: { state: 'up', sinceMs: START } },
      { kind: 'units', node, snapshot: { atMs: sinceMs, monotonicMs: onNodeMs(), units: [now] } },
    ];
  };
  for (const states of phases) {
    const stateOf = (node: string): State => states[NODES.indexOf(node)] ?? 'off';
    const replicas = NODES.filter((node) => stateOf(node) === 'follower').length;
    for (let polls = 0; polls < 10; polls += 1) {
      world = seen(
        world,
        NODES.flatMap((node) => observed(node, stateOf(node))),
      );
      world = round(world, (target, atMs) => {
        const state = target.service === 'store' ? (states[3] ?? 'follower') : stateOf(target.node);
        if (state === 'stalled') return pass(target, atMs, { role: 'follower', position: 1 });
        if (state === 'stopped' || state === 'rebooted') return fail(atMs, 'refused');
        return state === 'off' || state === 'hung'
          ? fail(atMs, 'timeout')
          : pass(target, atMs, { role: state, position: world.nowMs, replicas });
      });
    }
  }
  return world;
};

const worlds = new Map<string, World>();

/** Caches `simulate`, which takes most of the time when the mutation tests repeat a test. */
const clusterAfter: typeof simulate = (...history) => {
  const key = JSON.stringify(history);
  const world = worlds.get(key) ?? simulate(...history);
  worlds.set(key, world);
  return world;
};

const db = (node: string) => ({ kind: 'instance', service: 'db', node }) as const;
const plan = (world: World, node: string, verb: Verb = 'start') =>
  planAction({ cluster: judged(world), sudo: false, verb, target: db(node) });
const fixOf = (world: World) => planRequest({ verb: 'fix', cluster: judged(world), sudo: false });

const WELL: readonly State[] = ['follower', 'follower', 'leader'];
const ALONE: readonly State[] = ['stopped', 'stopped', 'leader'];
const STOPPED: readonly State[] = ['stopped', 'stopped', 'stopped'];
const LAST_PRIMARY = /^node03 was the last primary of db: if node01 takes over/u;
const STARTED_LATER = /^the primary of db on node0\d started after node0\d had stopped/u;
const LAGGING: readonly State[] = ['stalled', 'stalled', 'leader'];
const TAKEN_OVER: readonly State[] = ['leader', 'follower', 'stopped'];
const DIVERGED = /^a replica of db took over without the latest writes of node03/u;
const NOT_KNOWN = /^the last primary of db is not known/u;

describe('the start of a member', () => {
  it.each<[string, keyof typeof PROGRAMS, (readonly State[])[], string, RegExp | undefined]>([
    ['a replica beside its primary', 'elected', [WELL, ALONE], 'node01', undefined],
    ['the last primary, after the replicas stopped', 'elected', [WELL, ALONE, STOPPED], 'node03', undefined],
    ['the last primary, when all stopped at once', 'elected', [WELL, STOPPED], 'node03', undefined],
    [
      'a replica, while the last primary is stopped',
      'elected',
      [WELL, ALONE, STOPPED],
      'node01',
      LAST_PRIMARY,
    ],
    [
      'a replica, while the last primary has no power',
      'elected',
      [WELL, ALONE, ['stopped', 'stopped', 'off']],
      'node01',
      LAST_PRIMARY,
    ],
    ['any member, if the console opened too late', 'elected', [STOPPED], 'node03', NOT_KNOWN],
    [
      'the last primary, if another member cannot be seen',
      'elected',
      [WELL, ['off', 'stopped', 'stopped']],
      'node03',
      NOT_KNOWN,
    ],
    [
      'the last primary, if another member ran unobserved',
      'elected',
      [WELL, ['hung', 'stopped', 'stopped'], STOPPED],
      'node03',
      NOT_KNOWN,
    ],
    [
      'the old primary, after a failover',
      'elected',
      [WELL, ['leader', 'follower', 'stopped']],
      'node03',
      undefined,
    ],
    [
      'a primary whose replica waits for it',
      'fixed',
      [WELL, ['candidate', 'stopped', 'stopped']],
      'node03',
      /less data than its replica on node01, or with none/u,
    ],
    [
      'the same, if the console opened too late',
      'fixed',
      [['candidate', 'leader', 'stopped']],
      'node03',
      /less data than its replica on node01/u,
    ],
    [
      'a primary whose replicas are stopped',
      'fixed',
      [WELL, STOPPED],
      'node03',
      /less data than its replica on node01 and node02/u,
    ],
    [
      'the old primary, after a manual failover',
      'fixed',
      [WELL, TAKEN_OVER],
      'node03',
      /was a primary, and may start as a second primary beside node01/u,
    ],
    [
      'the old primary, after a command made it a replica',
      'fixed',
      [WELL, ['leader', 'follower', 'follower'], TAKEN_OVER],
      'node03',
      /became a replica only at run time/u,
    ],
    [
      'the old primary, after it has started as a replica',
      'fixed',
      [WELL, TAKEN_OVER, ['leader', 'follower', 'follower'], TAKEN_OVER],
      'node03',
      undefined,
    ],
    ['a replica whose primary ran on', 'fixed', [WELL, ALONE], 'node01', undefined],
    [
      'a replica whose primary has restarted meanwhile',
      'fixed',
      [WELL, ALONE, STOPPED, ALONE],
      'node01',
      STARTED_LATER,
    ],
    [
      'one of three independent primaries',
      'fixed',
      [['leader', 'leader', 'leader'], ALONE],
      'node01',
      undefined,
    ],
    [
      'one of two primaries of the same group',
      'fixed',
      [...Array.from({ length: 8 }, () => WELL), ['leader', 'follower', 'leader'], ALONE],
      'node01',
      /second primary/u,
    ],
    ['a member whose role is never reported', 'silent', [WELL, ALONE], 'node01', NOT_KNOWN],
    [
      'the old primary, after a stale replica took over',
      'elected',
      [ALONE, STOPPED, ['leader', 'stopped', 'stopped']],
      'node03',
      STARTED_LATER,
    ],
    [
      'a replica that stopped before the console opened, when its primary is back',
      'elected',
      [ALONE, STOPPED, ALONE],
      'node01',
      undefined,
    ],
    [
      'a replica that never ran since its boot, beside a primary that may be empty',
      'fixed',
      [WELL, ['rebooted', 'stopped', 'stopped'], ['rebooted', 'stopped', 'leader']],
      'node01',
      STARTED_LATER,
    ],
    [
      'the old primary, after a current replica took over',
      'measured',
      [WELL, TAKEN_OVER],
      'node03',
      undefined,
    ],
    [
      'the old primary, after a lagging replica took over',
      'measured',
      [WELL, LAGGING, LAGGING, TAKEN_OVER],
      'node03',
      DIVERGED,
    ],
    [
      'the same, if the replica had caught up before',
      'measured',
      [WELL, LAGGING, LAGGING, WELL, TAKEN_OVER],
      'node03',
      undefined,
    ],
    [
      'the same, if the old primary has rejoined since',
      'measured',
      [WELL, LAGGING, LAGGING, TAKEN_OVER, ['leader', 'follower', 'follower'], TAKEN_OVER],
      'node03',
      undefined,
    ],
    [
      'the same, after a further change of the primary',
      'measured',
      [WELL, LAGGING, LAGGING, TAKEN_OVER, ['follower', 'leader', 'stopped']],
      'node03',
      DIVERGED,
    ],
    [
      'the old primary, after a replica took over that had caught up beside a stalled one',
      'measured',
      [WELL, ['stopped', 'stalled', 'leader'], ['follower', 'stalled', 'leader'], TAKEN_OVER],
      'node03',
      undefined,
    ],
    ['the last primary of a replica set', 'replicaSet', [WELL, STOPPED], 'node03', undefined],
    [
      'a secondary, while the last primary waits for its vote',
      'replicaSet',
      [WELL, ['stopped', 'stopped', 'candidate']],
      'node01',
      undefined,
    ],
    ['a secondary, while the last primary is stopped', 'replicaSet', [WELL, STOPPED], 'node01', LAST_PRIMARY],
    ['a member of a group that needs a majority', 'majority', [STOPPED], 'node01', undefined],
  ])('%s', (_, program, phases, node, hazard) => {
    const { hazards, confirmationText, refusals } = plan(clusterAfter(program, ...phases), node);
    expect({ hazards, typed: confirmationText, refusals }).toEqual(
      hazard === undefined
        ? { refusals: [] }
        : { hazards: [expect.stringMatching(hazard)], typed: 'db', refusals: [] },
    );
  });

  it('is judged alike by every verb that brings it back', () => {
    const world = clusterAfter('elected', WELL, ALONE, ['stopped', 'hung', 'off']);
    const target = { kind: 'node', node: 'node01' } as const;
    expect([
      plan(world, 'node01', 'restart').hazards,
      plan(world, 'node02', 'restart').hazards,
      planAction({ cluster: judged(world), sudo: false, verb: 'bring-up', target }).hazards,
    ]).toEqual(
      Array(3).fill(expect.arrayContaining([expect.stringContaining('node03 was the last primary')])),
    );
  });

  it('names the member that stopped last as a guess, which the fix does not act on', () => {
    const world = clusterAfter('silent', WELL, ALONE, STOPPED);
    expect(plan(world, 'node01').hazards).toEqual([
      expect.stringContaining('(a guess: node03, which stopped last)'),
    ]);
    expect(fixOf(world).steps).toEqual([]);
  });
});

describe('the start of the store that a group without a primary waits for', () => {
  const WAITING: readonly State[] = ['follower', 'follower', 'off', 'stopped'];

  it.each<[string, (readonly State[])[], boolean]>([
    ['the replicas were behind', [WELL, LAGGING, LAGGING, WAITING], true],
    ['the replicas were stopped', [WELL, ALONE, ['stopped', 'stopped', 'off', 'stopped'], WAITING], true],
    [
      'the replicas had no power',
      [['off', 'off', 'leader'], ['off', 'off', 'off', 'stopped'], WAITING],
      true,
    ],
    [
      'the primary stepped down before it failed',
      [WELL, LAGGING, LAGGING, ['stalled', 'stalled', 'follower', 'stopped'], WAITING],
      true,
    ],
    ['the replicas were current', [WELL, WAITING], false],
    ['one replica was current', [WELL, ['stopped', 'follower', 'leader'], WAITING], false],
    [
      'the last primary takes part',
      [WELL, LAGGING, LAGGING, ['stalled', 'stalled', 'follower', 'stopped']],
      false,
    ],
    ['the store works', [WELL, LAGGING, LAGGING, ['stalled', 'stalled', 'off']], false],
  ])('if %s', (_, phases, isHazard) => {
    const cluster = judged(clusterAfter('measured', ...phases));
    const target = { ...db('node01'), service: 'store' };
    expect(planAction({ cluster, sudo: false, verb: 'start', target }).hazards).toEqual(
      isHazard ? [expect.stringContaining('the writes that only node03 has')] : undefined,
    );
  });
});

it('needs the name to restart a replica that has lost its primary', () => {
  const world = clusterAfter('fixed', WELL, ['candidate', 'stopped', 'stopped']);
  expect(plan(world, 'node01', 'restart').hazards).toEqual([expect.stringContaining('the only copy')]);
});

describe('the fix of a group whose members are all stopped', () => {
  it('starts the last primary first, and the replicas only once it leads', () => {
    const world = clusterAfter('elected', WELL, ALONE, STOPPED);
    const fix = fixOf(world);
    expect(fix.confirmationText).toBeUndefined();
    expect(fix.steps.map(({ stage, plan: { target } }) => [stage, target.node])).toEqual([
      [1, 'node03'],
      [2, 'node01'],
      [3, 'node02'],
    ]);
    const rest = fix.steps.slice(1).map((step) => ({ ...step, state: 'waiting' }) as const);
    const due = (state: State) =>
      dueFixStep(
        judged(clusterAfter('elected', WELL, ALONE, STOPPED, ['stopped', 'stopped', state])),
        rest,
        [],
      );
    expect(due('follower')).toBeUndefined();
    expect(due('leader')?.target.node).toBe('node01');
  });

  it('starts nothing while the last primary has no power, and the first step is about that node', () => {
    const world = clusterAfter('elected', WELL, ALONE, ['stopped', 'stopped', 'off']);
    const { steps, leftOut } = fixOf(world);
    expect(steps.map((step) => actionName(step.plan))).toEqual([]);
    expect(leftOut).toContainEqual({ target: db('node01'), why: expect.stringMatching(LAST_PRIMARY) });
    expect(plannedSteps(judged(world))[0]?.nodes).toEqual(['node03']);
  });
});

describe('a start of all members', () => {
  const startAll = (world: World) =>
    planRequest({
      verb: 'start',
      targets: NODES.map(db),
      name: 'db',
      batch: 1,
      cluster: judged(world),
      sudo: false,
    });

  it('takes turns, beginning with the last primary, and waits until that one leads', () => {
    const world = clusterAfter('elected', WELL, ALONE, STOPPED);
    const { gated, confirmationText, steps } = startAll(world);
    expect({ gated, typed: confirmationText }).toEqual({ gated: true });
    expect(steps.map((step) => step.plan.target.node)).toEqual(['node03', 'node01', 'node02']);
    const gate = (state: State, service = 'db') => {
      const now = judged(clusterAfter('elected', WELL, ALONE, STOPPED, ['stopped', 'stopped', state]));
      return (
        whyGateIsClosed(
          baselineOf(now, undefined, [{ ...db('node03'), service }]),
          now,
          0,
          new Set(['node03']),
          [],
        ) === undefined
      );
    };
    expect([gate('follower'), gate('leader')]).toEqual([false, true]);
    expect(gate('follower', 'another-service')).toBe(true);
  });

  it('needs the name if the last primary is not known', () => {
    expect(startAll(clusterAfter('elected', STOPPED)).confirmationText).toBe('db');
  });
});
