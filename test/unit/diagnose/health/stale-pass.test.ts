/**
 * Tests that a check which passed before systemd stopped the unit no longer counts as evidence of health. The
 * instance is plasmavmc on node02 of the built-in topology. Polls are 2 s apart, and each check passes unless the
 * test overrides its result.
 */

import { describe, expect, test } from 'vitest';
import type { InstanceState } from '../../../../src/model/cluster.ts';
import type { UnitFacts } from '../../../../src/model/observation.ts';
import { reasonWithText } from '../../../helpers/reason-matcher.ts';
import {
  advanceClock,
  afterPoll,
  afterPolls,
  evaluateWorld,
  failingProbe,
  makeUnit,
  NODE_CLOCK_MS,
  passingProbe,
  type World,
  withObservations,
  withSnapshot,
  worldWithNodes,
} from '../world.ts';

const PLASMAVMC = 'plasmavmc@node02';
const JUST_AFTER_STOP_MS = 520;
const NODE = 'node02';

const instanceState = (world: World): InstanceState | undefined =>
  evaluateWorld(world).instances.get(PLASMAVMC);

/** A healthy cluster with a new snapshot of node02, whose clock is at 1,000,000. */
const healthyWorld = (): World => {
  const world = afterPolls(worldWithNodes(3), 3);
  return withSnapshot(world, NODE, [makeUnit('plasmavmc', { stateChangeMs: 1000, activeEnterMs: 1000 })]);
};

/** A unit that stopped 500 ms after the first snapshot. */
const STOPPED: Partial<UnitFacts> = {
  ...{ active: 'inactive', sub: 'dead', activeEnterMs: 1000 },
  ...{
    activeExitMs: NODE_CLOCK_MS + 490,
    inactiveEnterMs: NODE_CLOCK_MS + 500,
    stateChangeMs: NODE_CLOCK_MS + 500,
  },
};

/** Adds a change of the unit that systemd pushes between snapshots. */
const withUnitSignal = (world: World, facts: Partial<UnitFacts>): World =>
  withObservations(world, [
    { kind: 'unit', node: NODE, atMs: world.nowMs, unit: makeUnit('plasmavmc', facts) },
  ]);

const plasmavmcRefuses = (target: { readonly instance: string }, atMs: number) =>
  target.instance === PLASMAVMC ? failingProbe(atMs, 'refused') : undefined;

describe('a unit that systemd reports as down', () => {
  test('an instance whose unit has stopped is down at once, although its checks have just passed', () => {
    const world = withUnitSignal(advanceClock(healthyWorld(), JUST_AFTER_STOP_MS), STOPPED);
    expect(instanceState(world)).toMatchObject({ verdict: 'down', label: 'stopped' });
    expect(instanceState(world)?.checks[0]).toMatchObject({
      verdict: 'failing',
      reason: reasonWithText('its unit is down'),
    });
  });

  test('an instance whose unit has stopped stays down after the next snapshot and a single failed check', () => {
    const down = afterPoll(
      withUnitSignal(advanceClock(healthyWorld(), JUST_AFTER_STOP_MS), STOPPED),
      plasmavmcRefuses,
      100,
    );
    expect(instanceState(down)?.verdict).toBe('down');
    const after = withSnapshot(
      advanceClock(down, 400),
      NODE,
      [makeUnit('plasmavmc', STOPPED)],
      NODE_CLOCK_MS + 1020,
    );
    expect(instanceState(after)?.verdict).toBe('down');
  });

  test('an instance whose unit has stopped counts as ok again if its checks pass after the stop', () => {
    const world = afterPoll(
      withUnitSignal(advanceClock(healthyWorld(), JUST_AFTER_STOP_MS), STOPPED),
      () => undefined,
      100,
    );
    expect(instanceState(world)).toMatchObject({ verdict: 'ok', reason: reasonWithText(/systemd/u) });
  });

  test('an instance whose unit has stopped does not return to ok as time passes without a new check result or snapshot', () => {
    const world = withUnitSignal(advanceClock(healthyWorld(), JUST_AFTER_STOP_MS), STOPPED);
    for (const ms of [1000, 10_000, 44_000, 46_000, 100_000]) {
      expect(instanceState(advanceClock(world, ms))?.verdict).not.toBe('ok');
    }
  });

  test('a unit that systemd reports as stopped does not affect other instances', () => {
    const world = withUnitSignal(advanceClock(healthyWorld(), JUST_AFTER_STOP_MS), STOPPED);
    expect(evaluateWorld(world).instances.get('plasmavmc@node01')?.verdict).toBe('ok');
    expect(evaluateWorld(world).instances.get('novanet@node02')?.verdict).toBe('ok');
  });
});

describe('a unit that a snapshot shows as down', () => {
  test('an instance whose unit has stopped is down if its last passing check predates the stop time in the snapshot', () => {
    const world = withSnapshot(
      advanceClock(healthyWorld(), 1500),
      NODE,
      [makeUnit('plasmavmc', STOPPED)],
      NODE_CLOCK_MS + 1500,
    );
    expect(instanceState(world)?.verdict).toBe('down');
  });

  test('an instance whose unit has stopped counts as ok if its checks have passed since the stop time in the snapshot', () => {
    const answering = afterPoll(
      advanceClock(healthyWorld(), 1000),
      (target, atMs) => passingProbe(target, atMs),
      500,
    );
    const world = withSnapshot(answering, NODE, [makeUnit('plasmavmc', STOPPED)], NODE_CLOCK_MS + 1500);
    expect(instanceState(world)?.verdict).toBe('ok');
  });
});

test("an instance whose checks pass is ok, although a snapshot without the node's clock shows its unit as stopped", () => {
  const world = healthyWorld();
  const snapshot = { atMs: world.nowMs, systemState: 'running', units: [makeUnit('plasmavmc', STOPPED)] };
  const answering = afterPolls(
    withObservations(advanceClock(world, 500), [{ kind: 'units', node: 'node03', snapshot }]),
    3,
  );
  expect(evaluateWorld(answering).instances.get('plasmavmc@node03')?.verdict).toBe('ok');
});

test('an instance whose unit is active is down only after two failed checks', () => {
  const world = afterPoll(
    withUnitSignal(advanceClock(healthyWorld(), JUST_AFTER_STOP_MS), { stateChangeMs: 1000, restarts: 1 }),
    plasmavmcRefuses,
    100,
  );
  expect(instanceState(world)?.verdict).toBe('ok');
  expect(instanceState(afterPoll(world, plasmavmcRefuses, 100))?.verdict).toBe('down');
});

test('an instance that still responds two minutes after its unit stopped stays ok after one failed check, but not after two', () => {
  const stopped = withSnapshot(
    advanceClock(healthyWorld(), 1500),
    NODE,
    [makeUnit('plasmavmc', STOPPED)],
    NODE_CLOCK_MS + 1500,
  );
  const answering = afterPolls(advanceClock(stopped, 120_000), 4);
  expect(instanceState(answering)?.verdict).toBe('ok');
  const afterOneFailure = afterPoll(answering, plasmavmcRefuses);
  expect(instanceState(afterOneFailure)?.verdict).toBe('ok');
  expect(instanceState(afterPoll(afterOneFailure, plasmavmcRefuses))?.verdict).not.toBe('ok');
});
