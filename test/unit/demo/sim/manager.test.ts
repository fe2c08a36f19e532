/** Compares the simulated systemd with the observed behaviour of a real one. */
import { describe, expect, test } from 'vitest';
import type { Manager } from '../../../../src/demo/sim/manager.ts';
import type { Fault } from '../../../../src/demo/sim/scenarios.ts';
import { MULTI_USER } from '../../../../src/demo/sim/unit-definitions.ts';
import { START_LIMIT_INTERVAL_MS } from '../../../../src/demo/sim/unit-state.ts';
import type { World } from '../../../../src/demo/sim/world.ts';
import { stateOf, worldOf } from '../worlds.ts';

const NODE = 'node02';
const CHAINFIRE = 'chainfire.service';
const FLAREDB = 'flaredb.service';
const IAM = 'iam.service';
const JOIN = 'chainfire-cluster-join.service';
const FLAREDB_JOIN = 'flaredb-cluster-join.service';
const DEPENDENTS = [JOIN, FLAREDB, FLAREDB_JOIN, IAM, 'iam-initial-setup.service'];
const EVERYTHING = [CHAINFIRE, ...DEPENDENTS];

const managerOf = (world: World, node = NODE): Manager => {
  const manager = world.node(node)?.manager;
  if (manager === undefined) throw new Error(`${node} is off`);
  return manager;
};

const jobOf = (world: World, type: 'start' | 'stop' | 'restart', unit: string): number => {
  const reply = world.request(NODE, type, unit);
  if (reply?.kind !== 'queued' || reply.job === undefined)
    throw new Error(`no job: ${JSON.stringify(reply)}`);
  return reply.job;
};

const states = (world: World, units: readonly string[]): readonly string[] =>
  units.map((unit) => stateOf(world, NODE, unit));

const exits = (unit: string, rest: Partial<Extract<Fault, { kind: 'exits' }>> = {}): Fault => ({
  kind: 'exits',
  node: NODE,
  unit,
  code: 3,
  afterMs: 300,
  line: 'FATAL',
  kills: false,
  heals: { by: 'reset-failed' },
  ...rest,
});

const messages = (world: World, unit: string): readonly string[] =>
  managerOf(world)
    .journal.entries([unit])
    .map((entry) => entry.message);

describe('a restart', () => {
  test('also restarts the units that require it, but its job ends when the unit itself is up', () => {
    const world = worldOf('steady');
    const before = new Map(DEPENDENTS.map((unit) => [unit, managerOf(world).unit(unit)?.invocation]));
    const job = jobOf(world, 'restart', CHAINFIRE);
    world.advance(1000);
    expect(stateOf(world, NODE, CHAINFIRE)).toBe('activating/start');
    expect(states(world, DEPENDENTS)).toEqual(DEPENDENTS.map(() => 'inactive/dead'));
    expect(managerOf(world).queue.of(FLAREDB)).toMatchObject({ type: 'start', state: 'waiting' });
    expect(stateOf(world, NODE, 'plasmavmc.service')).toBe('active/running');

    world.advance(12_000);
    expect(managerOf(world).queue.result(job)).toBe('done');
    expect(stateOf(world, NODE, FLAREDB)).toBe('activating/start');

    world.advance(60_000);
    for (const unit of DEPENDENTS) {
      expect(managerOf(world).unit(unit)?.active).toBe('active');
      expect(managerOf(world).unit(unit)?.invocation).not.toBe(before.get(unit));
    }
    expect(managerOf(world).queue.all()).toEqual([]);
  });

  test('of a stopped unit does not start its dependents', () => {
    const world = worldOf('steady');
    world.request(NODE, 'stop', CHAINFIRE);
    world.advance(2000);
    world.request(NODE, 'restart', CHAINFIRE);
    world.advance(60_000);
    expect(stateOf(world, NODE, CHAINFIRE)).toBe('active/running');
    expect(states(world, DEPENDENTS)).toEqual(DEPENDENTS.map(() => 'inactive/dead'));
  });

  test('that fails leaves its dependents stopped, with the result dependency', () => {
    const world = worldOf('steady');
    const flaredbJob = managerOf(world).queue.installed;
    world.inject(exits(CHAINFIRE));
    const job = jobOf(world, 'restart', CHAINFIRE);
    world.advance(1000);
    expect(managerOf(world).queue.result(job)).toBe('failed');
    expect(stateOf(world, NODE, CHAINFIRE)).toBe('activating/auto-restart');
    expect(managerOf(world).unit(FLAREDB)).toMatchObject({ active: 'inactive', result: 'success' });
    expect(messages(world, FLAREDB)).toContain(
      `${FLAREDB}: Job ${FLAREDB}/start failed with result 'dependency'.`,
    );
    expect(managerOf(world).queue.installed).toBeGreaterThan(flaredbJob);
    world.clearFaults();
    world.advance(60_000);
    expect(stateOf(world, NODE, CHAINFIRE)).toBe('active/running');
    expect(states(world, DEPENDENTS)).toEqual(DEPENDENTS.map(() => 'inactive/dead'));
  });
});

describe('stop and start jobs', () => {
  test('stop the dependents of a unit, too, but start only the unit itself', () => {
    const world = worldOf('steady');
    world.request(NODE, 'stop', CHAINFIRE);
    world.advance(2000);
    expect(states(world, EVERYTHING)).toEqual(EVERYTHING.map(() => 'inactive/dead'));
    expect(managerOf(world).unit(CHAINFIRE)).toMatchObject({
      result: 'success',
      statusText: 'serving on :2379',
    });
    expect(managerOf(world).systemState).toBe('running');
    world.request(NODE, 'start', CHAINFIRE);
    world.advance(60_000);
    expect(stateOf(world, NODE, CHAINFIRE)).toBe('active/running');
    expect(states(world, DEPENDENTS)).toEqual(DEPENDENTS.map(() => 'inactive/dead'));
  });

  test('stop units in reverse order: a unit outlives those that start after it', () => {
    const world = worldOf('steady');
    world.request(NODE, 'stop', CHAINFIRE);
    expect(states(world, [CHAINFIRE, FLAREDB, IAM])).toEqual([
      'active/running',
      'active/running',
      'deactivating/stop-sigterm',
    ]);
    world.advance(150);
    expect(states(world, [CHAINFIRE, FLAREDB, IAM])).toEqual([
      'active/running',
      'deactivating/stop-sigterm',
      'inactive/dead',
    ]);
  });

  test('start everything that is down through multi-user.target, and leave the rest alone', () => {
    const world = worldOf('steady');
    const untouched = managerOf(world).unit('plasmavmc.service')?.invocation;
    world.request(NODE, 'stop', CHAINFIRE);
    world.advance(2000);
    world.request(NODE, 'start', MULTI_USER);
    world.advance(120_000);
    expect(
      managerOf(world)
        .units()
        .filter(({ definition }) => !definition.description.startsWith('Daily'))
        .filter((unit) => unit.active !== 'active'),
    ).toEqual([]);
    expect(managerOf(world).unit('plasmavmc.service')?.invocation).toBe(untouched);
  });

  test('end with the result dependency if a required unit fails to start', () => {
    const world = worldOf('steady');
    world.request(NODE, 'stop', CHAINFIRE);
    world.advance(2000);
    world.inject(exits(CHAINFIRE));
    const job = jobOf(world, 'start', FLAREDB);
    world.advance(4000);
    expect(managerOf(world).queue.result(job)).toBe('dependency');
  });

  test('replace each other: a start cancels a running stop and waits for the process to end', () => {
    const world = worldOf('steady');
    const stop = jobOf(world, 'stop', 'fiberlb.service');
    const start = jobOf(world, 'start', 'fiberlb.service');
    expect(managerOf(world).queue.result(stop)).toBe('canceled');
    expect(stateOf(world, NODE, 'fiberlb.service')).toBe('deactivating/stop-sigterm');
    world.advance(30_000);
    expect(managerOf(world).queue.result(start)).toBe('done');
  });

  test('are not created for a unit that does not exist', () => {
    expect(worldOf('steady').request(NODE, 'restart', 'nosuch.service')).toEqual({
      kind: 'not-found',
      unit: 'nosuch.service',
    });
  });
});

describe('finished oneshot units', () => {
  test('ignore a start, but run again with their dependents on a restart', () => {
    const world = worldOf('steady');
    const first = managerOf(world).unit(JOIN)?.invocation;
    const second = managerOf(world).unit(FLAREDB_JOIN)?.invocation;
    expect(world.request(NODE, 'start', JOIN)).toEqual({ kind: 'queued', job: undefined });
    expect(managerOf(world).unit(JOIN)?.invocation).toBe(first);
    world.request(NODE, 'restart', JOIN);
    world.advance(10_000);
    expect(states(world, [JOIN, FLAREDB_JOIN])).toEqual(['active/exited', 'active/exited']);
    expect(managerOf(world).unit(JOIN)?.invocation).not.toBe(first);
    expect(managerOf(world).unit(FLAREDB_JOIN)?.invocation).not.toBe(second);
  });

  test('stop their dependents if a restart fails, and do not start them after a later success', () => {
    const world = worldOf('steady');
    world.inject(exits(JOIN, { code: 1 }));
    world.request(NODE, 'restart', JOIN);
    world.advance(5000);
    expect(states(world, [JOIN, FLAREDB_JOIN])).toEqual(['activating/auto-restart', 'inactive/dead']);
    world.clearFaults();
    world.advance(60_000);
    expect(states(world, [JOIN, FLAREDB_JOIN])).toEqual(['active/exited', 'inactive/dead']);
    expect(managerOf(world).unit(JOIN)?.restarts).toBe(1);
  });
});

describe('a failing unit', () => {
  test('restarts after RestartSec if it was killed; its dependents run on until then', () => {
    const world = worldOf('steady');
    world.kill(NODE, CHAINFIRE, 9);
    expect(managerOf(world).unit(CHAINFIRE)).toMatchObject({
      active: 'activating',
      sub: 'auto-restart',
      result: 'signal',
      exit: { how: 2, status: 9 },
      restarts: 0,
    });
    world.advance(9000);
    expect(stateOf(world, NODE, FLAREDB)).toBe('active/running');
    world.advance(10_500);
    expect(managerOf(world).unit(CHAINFIRE)).toMatchObject({ sub: 'start', restarts: 1 });
    expect(stateOf(world, NODE, FLAREDB)).toBe('inactive/dead');
    world.advance(90_000);
    expect(EVERYTHING.map((unit) => managerOf(world).unit(unit)?.active)).toEqual(
      EVERYTHING.map(() => 'active'),
    );
  });

  test('is not restarted after SIGTERM, which counts as a clean end', () => {
    const world = worldOf('steady');
    world.kill(NODE, 'fiberlb.service', 15);
    world.advance(60_000);
    expect(managerOf(world).unit('fiberlb.service')).toMatchObject({ active: 'inactive', result: 'success' });
  });

  test('fails at the start limit, and may start again after reset-failed or after the interval', () => {
    const world = worldOf('steady');
    world.inject(exits(CHAINFIRE, { kills: true }));
    world.advance(70_000);
    expect(managerOf(world).unit(CHAINFIRE)).toMatchObject({
      active: 'failed',
      sub: 'failed',
      result: 'exit-code',
      exit: { how: 1, status: 3 },
    });
    expect(managerOf(world).systemState).toBe('degraded');
    expect(messages(world, CHAINFIRE)).toContain(`${CHAINFIRE}: Start request repeated too quickly.`);

    const limited = worldOf('steady');
    limited.inject(exits(CHAINFIRE, { kills: true }));
    while (stateOf(limited, NODE, CHAINFIRE) !== 'failed/failed') limited.advance(limited.nowMs + 100);
    const refused = jobOf(limited, 'restart', CHAINFIRE);
    expect(managerOf(limited).queue.result(refused)).toBe('failed');
    limited.resetFailed(NODE, CHAINFIRE);
    expect(managerOf(limited).unit(CHAINFIRE)).toMatchObject({
      active: 'inactive',
      result: 'success',
      restarts: 0,
    });
    const allowed = jobOf(limited, 'restart', CHAINFIRE);
    limited.advance(limited.nowMs + 20_000);
    expect(managerOf(limited).queue.result(allowed)).toBe('done');

    world.advance(70_000 + START_LIMIT_INTERVAL_MS);
    world.clearFaults();
    const later = jobOf(world, 'restart', CHAINFIRE);
    world.advance(world.nowMs + 20_000);
    expect(managerOf(world).queue.result(later)).toBe('done');
  });

  test('does not start before its next automatic restart, even if a start is requested', () => {
    const world = worldOf('steady');
    world.kill(NODE, 'novanet.service', 9);
    const job = jobOf(world, 'start', 'novanet.service');
    world.advance(5000);
    expect(stateOf(world, NODE, 'novanet.service')).toBe('activating/auto-restart');
    expect(managerOf(world).queue.result(job)).toBeUndefined();
    world.advance(30_000);
    expect(managerOf(world).queue.result(job)).toBe('done');
  });
});

describe('the boot of a node', () => {
  test('runs jobs in their order, and the system is starting until the last one is done', () => {
    const world = worldOf('first-boot');
    world.advance(8000);
    expect(managerOf(world, 'node01').systemState).toBe('starting');
    expect(managerOf(world, 'node01').queue.of(CHAINFIRE)?.state).toBe('running');
    expect(managerOf(world, 'node01').queue.of('k8shost.service')?.state).toBe('waiting');
    expect(stateOf(world, 'node01', 'k8shost.service')).toBe('inactive/dead');
    world.advance(120_000);
    expect(managerOf(world, 'node01').systemState).toBe('running');
  });

  test('continues without a waiting unit that was stopped', () => {
    const world = worldOf('first-boot');
    world.advance(8000);
    world.request(NODE, 'stop', 'novanet.service');
    expect(managerOf(world).queue.of('novanet.service')).toBeUndefined();
    world.advance(60_000);
    expect(stateOf(world, NODE, 'novanet.service')).toBe('inactive/dead');
    expect(stateOf(world, NODE, 'plasmavmc.service')).toBe('active/running');
  });

  test('delays the restart of a waiting unit until its turn comes', () => {
    const world = worldOf('first-boot');
    world.advance(8000);
    const job = jobOf(world, 'restart', 'k8shost.service');
    world.advance(20_000);
    expect(managerOf(world).queue.result(job)).toBeUndefined();
    world.advance(120_000);
    expect(managerOf(world).queue.result(job)).toBe('done');
  });

  test('shows a unit of Type=simple as active before it serves', () => {
    const world = worldOf('first-boot');
    while (stateOf(world, NODE, IAM) !== 'active/running') world.advance(world.nowMs + 100);
    expect(world.endpoint(NODE, 'iam')).toEqual({ kind: 'closed' });
    world.advance(world.nowMs + 6000);
    expect(world.endpoint(NODE, 'iam')).toEqual({ kind: 'open', delayMs: 0 });
  });
});

test('the journal of a unit keeps the newest lines only', () => {
  const world = worldOf('steady');
  for (let index = 0; index < 400; index += 1) managerOf(world).log(CHAINFIRE, 6, `line ${index}`);
  const lines = messages(world, CHAINFIRE);
  expect(lines.at(-1)).toBe('line 399');
  expect(lines.length).toBeLessThanOrEqual(300);
});
