/**
 * Tests that the demo's simulated systemd behaves as a real one was observed to. `world.advance` takes the absolute
 * simulated time in ms.
 */

import { describe, expect, test } from 'vitest';
import type { Manager } from '../../../../src/demo/sim/manager.ts';
import type { Fault } from '../../../../src/demo/sim/scenarios.ts';
import { MULTI_USER } from '../../../../src/demo/sim/unit-definitions.ts';
import { START_LIMIT_INTERVAL_MS } from '../../../../src/demo/sim/unit-state.ts';
import type { World } from '../../../../src/demo/sim/world.ts';
import { simulatedWorld, unitStateOf } from '../worlds.ts';

const SIGKILL = 9;
const SIGTERM = 15;

const NODE = 'node02';
const CHAINFIRE = 'chainfire.service';
const FLAREDB = 'flaredb.service';
const IAM = 'iam.service';
const JOIN = 'chainfire-cluster-join.service';
const FLAREDB_JOIN = 'flaredb-cluster-join.service';
const DEPENDENTS = [JOIN, FLAREDB, FLAREDB_JOIN, IAM, 'iam-initial-setup.service'];
const CHAINFIRE_AND_DEPENDENTS = [CHAINFIRE, ...DEPENDENTS];

const managerOf = (world: World, node = NODE): Manager => {
  const manager = world.node(node)?.manager;
  if (manager === undefined) throw new Error(`${node} is off`);
  return manager;
};

/** Requests a job for a unit, and returns the job's id. */
const queueJob = (world: World, type: 'start' | 'stop' | 'restart', unit: string): number => {
  const reply = world.request(NODE, type, unit);
  if (reply?.kind !== 'queued' || reply.job === undefined)
    throw new Error(`no job: ${JSON.stringify(reply)}`);
  return reply.job;
};

const states = (world: World, units: readonly string[]): readonly string[] =>
  units.map((unit) => unitStateOf(world, NODE, unit));

/** Builds a fault that makes the unit exit shortly after each start, until `reset-failed`. */
const exitFault = (unit: string, rest: Partial<Extract<Fault, { kind: 'exits' }>> = {}): Fault => ({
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

const journalMessages = (world: World, unit: string): readonly string[] =>
  managerOf(world)
    .journal.entries([unit])
    .map((entry) => entry.message);

describe('a restart', () => {
  test('a restart of chainfire propagates to dependent units, but the job ends as soon as chainfire is up', () => {
    const world = simulatedWorld('steady');
    const before = new Map(DEPENDENTS.map((unit) => [unit, managerOf(world).unit(unit)?.invocation]));
    const job = queueJob(world, 'restart', CHAINFIRE);
    world.advance(1000);
    expect(unitStateOf(world, NODE, CHAINFIRE)).toBe('activating/start');
    expect(states(world, DEPENDENTS)).toEqual(DEPENDENTS.map(() => 'inactive/dead'));
    expect(managerOf(world).queue.of(FLAREDB)).toMatchObject({ type: 'start', state: 'waiting' });
    expect(unitStateOf(world, NODE, 'plasmavmc.service')).toBe('active/running');

    world.advance(12_000);
    expect(managerOf(world).queue.result(job)).toBe('done');
    expect(unitStateOf(world, NODE, FLAREDB)).toBe('activating/start');

    world.advance(60_000);
    for (const unit of DEPENDENTS) {
      expect(managerOf(world).unit(unit)?.active).toBe('active');
      expect(managerOf(world).unit(unit)?.invocation).not.toBe(before.get(unit));
    }
    expect(managerOf(world).queue.all()).toEqual([]);
  });

  test('restarting a stopped unit does not start the dependent units', () => {
    const world = simulatedWorld('steady');
    world.request(NODE, 'stop', CHAINFIRE);
    world.advance(2000);
    world.request(NODE, 'restart', CHAINFIRE);
    world.advance(60_000);
    expect(unitStateOf(world, NODE, CHAINFIRE)).toBe('active/running');
    expect(states(world, DEPENDENTS)).toEqual(DEPENDENTS.map(() => 'inactive/dead'));
  });

  test('a failed restart leaves the dependent units stopped, and their start jobs end with the result "dependency"', () => {
    const world = simulatedWorld('steady');
    const jobCountBefore = managerOf(world).queue.installed;
    world.inject(exitFault(CHAINFIRE));
    const job = queueJob(world, 'restart', CHAINFIRE);
    world.advance(1000);
    expect(managerOf(world).queue.result(job)).toBe('failed');
    expect(unitStateOf(world, NODE, CHAINFIRE)).toBe('activating/auto-restart');
    expect(managerOf(world).unit(FLAREDB)).toMatchObject({ active: 'inactive', result: 'success' });
    expect(journalMessages(world, FLAREDB)).toContain(
      `${FLAREDB}: Job ${FLAREDB}/start failed with result 'dependency'.`,
    );
    expect(managerOf(world).queue.installed).toBeGreaterThan(jobCountBefore);
    world.clearFaults();
    world.advance(60_000);
    expect(unitStateOf(world, NODE, CHAINFIRE)).toBe('active/running');
    expect(states(world, DEPENDENTS)).toEqual(DEPENDENTS.map(() => 'inactive/dead'));
  });
});

describe('stop and start jobs', () => {
  test('stopping a unit stops the dependent units, but starting the unit again leaves the dependent units stopped', () => {
    const world = simulatedWorld('steady');
    world.request(NODE, 'stop', CHAINFIRE);
    world.advance(2000);
    expect(states(world, CHAINFIRE_AND_DEPENDENTS)).toEqual(
      CHAINFIRE_AND_DEPENDENTS.map(() => 'inactive/dead'),
    );
    expect(managerOf(world).unit(CHAINFIRE)).toMatchObject({
      result: 'success',
      statusText: 'serving on :2379',
    });
    expect(managerOf(world).systemState).toBe('running');
    world.request(NODE, 'start', CHAINFIRE);
    world.advance(60_000);
    expect(unitStateOf(world, NODE, CHAINFIRE)).toBe('active/running');
    expect(states(world, DEPENDENTS)).toEqual(DEPENDENTS.map(() => 'inactive/dead'));
  });

  test('a unit and its dependents stop in the reverse of their start order', () => {
    const world = simulatedWorld('steady');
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

  test('starting multi-user.target starts all stopped services without restarting a running service', () => {
    const world = simulatedWorld('steady');
    const invocationBefore = managerOf(world).unit('plasmavmc.service')?.invocation;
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
    expect(managerOf(world).unit('plasmavmc.service')?.invocation).toBe(invocationBefore);
  });

  test('a start job ends with the result "dependency" if a required unit fails to start', () => {
    const world = simulatedWorld('steady');
    world.request(NODE, 'stop', CHAINFIRE);
    world.advance(2000);
    world.inject(exitFault(CHAINFIRE));
    const job = queueJob(world, 'start', FLAREDB);
    world.advance(4000);
    expect(managerOf(world).queue.result(job)).toBe('dependency');
  });

  test('a start job cancels the running stop job of the same unit and waits for the process to end', () => {
    const world = simulatedWorld('steady');
    const stop = queueJob(world, 'stop', 'fiberlb.service');
    const start = queueJob(world, 'start', 'fiberlb.service');
    expect(managerOf(world).queue.result(stop)).toBe('canceled');
    expect(unitStateOf(world, NODE, 'fiberlb.service')).toBe('deactivating/stop-sigterm');
    world.advance(30_000);
    expect(managerOf(world).queue.result(start)).toBe('done');
  });

  test('a restart request for a unit that does not exist returns not-found instead of a job', () => {
    expect(simulatedWorld('steady').request(NODE, 'restart', 'nosuch.service')).toEqual({
      kind: 'not-found',
      unit: 'nosuch.service',
    });
  });
});

describe('finished oneshot units', () => {
  test('a finished oneshot unit ignores a start, but runs again with its dependents on a restart', () => {
    const world = simulatedWorld('steady');
    const joinInvocation = managerOf(world).unit(JOIN)?.invocation;
    const dependentInvocation = managerOf(world).unit(FLAREDB_JOIN)?.invocation;
    expect(world.request(NODE, 'start', JOIN)).toEqual({ kind: 'queued', job: undefined });
    expect(managerOf(world).unit(JOIN)?.invocation).toBe(joinInvocation);
    world.request(NODE, 'restart', JOIN);
    world.advance(10_000);
    expect(states(world, [JOIN, FLAREDB_JOIN])).toEqual(['active/exited', 'active/exited']);
    expect(managerOf(world).unit(JOIN)?.invocation).not.toBe(joinInvocation);
    expect(managerOf(world).unit(FLAREDB_JOIN)?.invocation).not.toBe(dependentInvocation);
  });

  test('a failed restart of a oneshot unit stops a dependent unit, which stays stopped after a successful retry', () => {
    const world = simulatedWorld('steady');
    world.inject(exitFault(JOIN, { code: 1 }));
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
  test('a unit killed by SIGKILL is restarted after RestartSec, and its dependents keep running until that restart', () => {
    const world = simulatedWorld('steady');
    world.kill(NODE, CHAINFIRE, SIGKILL);
    expect(managerOf(world).unit(CHAINFIRE)).toMatchObject({
      active: 'activating',
      sub: 'auto-restart',
      result: 'signal',
      exit: { how: 2, status: 9 },
      restarts: 0,
    });
    world.advance(9000);
    expect(unitStateOf(world, NODE, FLAREDB)).toBe('active/running');
    world.advance(10_500);
    expect(managerOf(world).unit(CHAINFIRE)).toMatchObject({ sub: 'start', restarts: 1 });
    expect(unitStateOf(world, NODE, FLAREDB)).toBe('inactive/dead');
    world.advance(90_000);
    expect(CHAINFIRE_AND_DEPENDENTS.map((unit) => managerOf(world).unit(unit)?.active)).toEqual(
      CHAINFIRE_AND_DEPENDENTS.map(() => 'active'),
    );
  });

  test('a unit killed by SIGTERM ends with the result "success" and is not restarted', () => {
    const world = simulatedWorld('steady');
    world.kill(NODE, 'fiberlb.service', SIGTERM);
    world.advance(60_000);
    expect(managerOf(world).unit('fiberlb.service')).toMatchObject({ active: 'inactive', result: 'success' });
  });

  test('a unit that keeps crashing fails at the start limit, and can start again after reset-failed or after the limit interval', () => {
    const world = simulatedWorld('steady');
    world.inject(exitFault(CHAINFIRE, { kills: true }));
    world.advance(70_000);
    expect(managerOf(world).unit(CHAINFIRE)).toMatchObject({
      active: 'failed',
      sub: 'failed',
      result: 'exit-code',
      exit: { how: 1, status: 3 },
    });
    expect(managerOf(world).systemState).toBe('degraded');
    expect(journalMessages(world, CHAINFIRE)).toContain(`${CHAINFIRE}: Start request repeated too quickly.`);

    const worldAtLimit = simulatedWorld('steady');
    worldAtLimit.inject(exitFault(CHAINFIRE, { kills: true }));
    while (unitStateOf(worldAtLimit, NODE, CHAINFIRE) !== 'failed/failed')
      worldAtLimit.advance(worldAtLimit.nowMs + 100);
    const refusedJob = queueJob(worldAtLimit, 'restart', CHAINFIRE);
    expect(managerOf(worldAtLimit).queue.result(refusedJob)).toBe('failed');
    worldAtLimit.resetFailed(NODE, CHAINFIRE);
    expect(managerOf(worldAtLimit).unit(CHAINFIRE)).toMatchObject({
      active: 'inactive',
      result: 'success',
      restarts: 0,
    });
    const jobAfterReset = queueJob(worldAtLimit, 'restart', CHAINFIRE);
    worldAtLimit.advance(worldAtLimit.nowMs + 20_000);
    expect(managerOf(worldAtLimit).queue.result(jobAfterReset)).toBe('done');

    world.advance(70_000 + START_LIMIT_INTERVAL_MS);
    world.clearFaults();
    const jobAfterInterval = queueJob(world, 'restart', CHAINFIRE);
    world.advance(world.nowMs + 20_000);
    expect(managerOf(world).queue.result(jobAfterInterval)).toBe('done');
  });

  test('a start job for a killed unit waits until the automatic restart is due', () => {
    const world = simulatedWorld('steady');
    world.kill(NODE, 'novanet.service', SIGKILL);
    const job = queueJob(world, 'start', 'novanet.service');
    world.advance(5000);
    expect(unitStateOf(world, NODE, 'novanet.service')).toBe('activating/auto-restart');
    expect(managerOf(world).queue.result(job)).toBeUndefined();
    world.advance(30_000);
    expect(managerOf(world).queue.result(job)).toBe('done');
  });
});

describe('the boot of a node', () => {
  test('a booting node runs its start jobs in order, and the system state changes from "starting" to "running"', () => {
    const world = simulatedWorld('first-boot');
    world.advance(8000);
    expect(managerOf(world, 'node01').systemState).toBe('starting');
    expect(managerOf(world, 'node01').queue.of(CHAINFIRE)?.state).toBe('running');
    expect(managerOf(world, 'node01').queue.of('k8shost.service')?.state).toBe('waiting');
    expect(unitStateOf(world, 'node01', 'k8shost.service')).toBe('inactive/dead');
    world.advance(120_000);
    expect(managerOf(world, 'node01').systemState).toBe('running');
  });

  test('stopping a unit during the boot cancels its queued start, and the remaining units start as usual', () => {
    const world = simulatedWorld('first-boot');
    world.advance(8000);
    world.request(NODE, 'stop', 'novanet.service');
    expect(managerOf(world).queue.of('novanet.service')).toBeUndefined();
    world.advance(60_000);
    expect(unitStateOf(world, NODE, 'novanet.service')).toBe('inactive/dead');
    expect(unitStateOf(world, NODE, 'plasmavmc.service')).toBe('active/running');
  });

  test('a restart of k8shost during the boot stays queued until the units ordered before k8shost have started', () => {
    const world = simulatedWorld('first-boot');
    world.advance(8000);
    const job = queueJob(world, 'restart', 'k8shost.service');
    world.advance(20_000);
    expect(managerOf(world).queue.result(job)).toBeUndefined();
    world.advance(120_000);
    expect(managerOf(world).queue.result(job)).toBe('done');
  });

  test('a starting unit of Type=simple is active before its port is open', () => {
    const world = simulatedWorld('first-boot');
    while (unitStateOf(world, NODE, IAM) !== 'active/running') world.advance(world.nowMs + 100);
    expect(world.endpoint(NODE, 'iam')).toEqual({ kind: 'closed' });
    world.advance(world.nowMs + 6000);
    expect(world.endpoint(NODE, 'iam')).toEqual({ kind: 'open', delayMs: 0 });
  });
});

test('after a unit logs 400 lines, its journal keeps at most the newest 300', () => {
  const world = simulatedWorld('steady');
  for (let index = 0; index < 400; index += 1) managerOf(world).log(CHAINFIRE, 6, `line ${index}`);
  const lines = journalMessages(world, CHAINFIRE);
  expect(lines.at(-1)).toBe('line 399');
  expect(lines.length).toBeLessThanOrEqual(300);
});
