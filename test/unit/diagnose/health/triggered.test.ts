/** Tests the verdict on units that a timer or a socket starts, and that are therefore inactive most of the time. */

import { describe, expect, test } from 'vitest';
import { NO_ALERTS, nextAlert } from '../../../../src/commands/console/alerts.ts';
import { builtinTopology } from '../../../../src/config/topology/builtin.ts';
import { nextSteps } from '../../../../src/diagnose/next-steps.ts';
import type { UnitFacts } from '../../../../src/model/observation.ts';
import { reasonWithText } from '../../../helpers/reason-matcher.ts';
import { failedWithExit } from '../../../helpers/screen-text.ts';
import { topologyFromYaml } from '../shop.ts';
import {
  advanceClock,
  afterPolls,
  evaluateWorld,
  makeUnit,
  NODE_CLOCK_MS,
  type World,
  withSnapshot,
  worldWithTopology,
} from '../world.ts';

const TIMER = 'plasmavmc.timer';

/** Three nodes. The service plasmavmc has no checks, and its unit on node02 goes through these states. */
const worldWith = (...unitStates: readonly Partial<UnitFacts>[]) => {
  const topology = builtinTopology();
  const services = topology.services.map((one) => (one.name === 'plasmavmc' ? { ...one, checks: [] } : one));
  let world = afterPolls(worldWithTopology({ ...topology, services }, { nodes: 3 }), 3);
  for (const facts of unitStates) world = withSnapshot(world, 'node02', [makeUnit('plasmavmc', facts)]);
  return world;
};

const stateOf = (...unitStates: readonly Partial<UnitFacts>[]) =>
  evaluateWorld(worldWith(...unitStates)).instances.get('plasmavmc@node02');

const dead = { active: 'inactive', sub: 'dead', result: 'success' } as const;
const triggers = [{ unit: TIMER, active: 'active' }];
const idleRun = { ...dead, type: 'oneshot', triggers };
const failed = {
  ...idleRun,
  active: 'failed',
  sub: 'failed',
  result: 'exit-code',
  execMainCode: 1,
  exitCode: 3,
};
const activeRun = { ...idleRun, active: 'activating', sub: 'start' };

describe('a unit that a timer or a socket starts', () => {
  test('a unit that a timer or a socket starts is healthy while awaiting activation', () => {
    expect(stateOf(idleRun)).toMatchObject({ verdict: 'ok', label: 'on call' });
    expect(stateOf({ ...idleRun, inactiveEnterMs: 9 })).toMatchObject({ verdict: 'ok', label: 'done' });
    expect(
      stateOf({ ...dead, type: 'notify', triggers: [{ unit: 'x.socket', active: 'active' }] }),
    ).toMatchObject({ verdict: 'ok', label: 'on call' });
  });

  test('a long-running timer job is healthy if its timer has no known interval', () => {
    expect(stateOf({ ...activeRun, inactiveExitMs: 1 })).toMatchObject({ verdict: 'ok', label: 'running' });
  });

  test('a timer job that has run for 15 minutes is degraded if its next run is already due', () => {
    const running = (ranMs: number, everyMs: number) => {
      const timer = { unit: TIMER, active: 'active', everyMs };
      return worldWith({ ...activeRun, triggers: [timer], inactiveExitMs: NODE_CLOCK_MS - ranMs });
    };
    const late = running(900_000, 600_000);
    const cluster = evaluateWorld(late);
    expect(cluster.instances.get('plasmavmc@node02')).toMatchObject({
      ...{ verdict: 'degraded', label: 'hangs?' },
      reason: reasonWithText('still runs though its next run is due'),
    });
    expect(nextSteps(cluster).map(({ message }) => message)).toEqual([
      'stop plasmavmc on node02 if its log says nothing new',
    ]);
    const healthyRun = { verdict: 'ok', label: 'running' };
    expect(evaluateWorld(running(900_000, 3_600_000)).instances.get('plasmavmc@node02')).toMatchObject(
      healthyRun,
    );
    expect(evaluateWorld(running(120_000, 60_000)).instances.get('plasmavmc@node02')).toMatchObject(
      healthyRun,
    );
  });

  test('two hanging timer jobs on the same node each get their own "stop" step', () => {
    const twoTimers = topologyFromYaml(
      'name: x\nservices: [{ name: dump, unit: dump.service }, { name: sync, unit: sync.service }]',
    );
    const hanging = {
      ...{ ...activeRun, inactiveExitMs: 100_000 },
      triggers: [{ unit: TIMER, active: 'active', everyMs: 600_000 }],
    };
    const units = [makeUnit('dump', hanging), makeUnit('sync', hanging)];
    const world = withSnapshot(afterPolls(worldWithTopology(twoTimers, { nodes: 1 }), 1), 'node01', units);
    const steps = nextSteps(evaluateWorld(world));
    expect(steps.map(({ message }) => message)).toEqual([
      'stop dump on node01 if its log says nothing new',
      'stop sync on node01 if its log says nothing new',
    ]);
    expect(new Set(steps.map(({ id }) => id)).size).toBe(2);
  });

  test('a timer job is down if its timer is stopped', () => {
    expect(stateOf({ ...idleRun, triggers: [{ unit: TIMER, active: 'inactive' }] })).toMatchObject({
      verdict: 'down',
      label: 'no timer',
      reason: reasonWithText('plasmavmc.timer is stopped'),
    });
  });

  test('a timer job stays down after a failed run until a later run succeeds', () => {
    const down = { verdict: 'down', reason: reasonWithText(failedWithExit(3)) };
    expect(stateOf(failed)).toMatchObject(down);
    expect(stateOf(failed, activeRun)).toMatchObject(down);
    expect(stateOf(failed, activeRun, activeRun)).toMatchObject(down);
    expect(stateOf(failed, activeRun, idleRun)).toMatchObject({ verdict: 'ok' });
    expect(stateOf(failed, activeRun, idleRun, activeRun)).toMatchObject({ verdict: 'ok' });
  });
});

test('the notification of an outage names the service, and not a job that had failed before', () => {
  const topology = topologyFromYaml(
    'name: x\nservices: [{ name: dump, unit: dump.service, job: true }, { name: web, unit: web.service }]',
  );
  const withUnits = (world: World, web: Partial<UnitFacts>) =>
    withSnapshot(advanceClock(world, 120_000), 'node01', [makeUnit('dump', failed), makeUnit('web', web)]);
  const before = withUnits(worldWithTopology(topology, { nodes: 1 }), {});
  const outage = evaluateWorld(withUnits(before, { active: 'failed', sub: 'failed', result: 'timeout' }));
  const { alert } = nextAlert(nextAlert(NO_ALERTS, evaluateWorld(before)).state, outage);
  expect(outage.causes.map(({ services }) => services)).toEqual([['web'], ['dump']]);
  expect(alert?.sentence).toContain('web');
  expect(alert?.sentence).not.toContain('dump');
});
