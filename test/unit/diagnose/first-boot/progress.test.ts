/**
 * Tests the boot progress (the state, timing and estimate of each unit), on twelve numbered snapshots that a real
 * systemd produced during a first boot. Times are the monotonic clock of the node, in ms; the boot began at
 * 1,340,798.
 */

import { describe, expect, test } from 'vitest';
import type { NodeUnits, UnitFacts } from '../../../../src/model/observation.ts';
import { failedWithExit } from '../../../helpers/screen-text.ts';
import { entryOf, firstBootSnapshot, progressOf, recordedUnits, statesOf } from './snapshots.ts';

/** A copy of the snapshot in which one unit has these facts. */
const withUnitChange = (
  snapshot: Omit<NodeUnits, 'atMs'>,
  unit: string,
  change: Partial<UnitFacts>,
): Omit<NodeUnits, 'atMs'> => ({
  ...snapshot,
  units: snapshot.units.map((one) => (one.unit === unit ? { ...one, ...change } : one)),
});

describe('a first boot', () => {
  test('at the beginning of a first boot, chainfire is starting and the later units are shown as waiting', () => {
    const progress = progressOf(firstBootSnapshot(1));
    expect(progress).toMatchObject({ phase: 'booting', done: 1, total: 15, isLongPast: false });
    expect(statesOf(progress).slice(0, 4)).toEqual([
      'network-online done',
      'chainfire starting',
      'chainfire-cluster-join waiting',
      'flaredb waiting',
    ]);
    expect(entryOf(progress, 'chainfire').message).toBe('starting 0:01 of about 0:10');
    expect(entryOf(progress, 'iam')).toMatchObject({
      state: 'waiting',
      waitsFor: 'chainfire',
      message: 'waits for chainfire: starting 0:01 of about 0:10',
    });
    expect(progress.heldBy?.message).toBe('chainfire on node01: starting 0:01 of about 0:10');
    // Remaining seconds: chainfire 8.8, flaredb 15, two joins 1 each, plasmavmc 10, k8shost 15. iam delays no unit.
    expect((progress.etaMs ?? 0) / 1000).toBeCloseTo(50.8, 1);
  });

  test('boot times are measured from the start of the first service, by the clock of the node', () => {
    const progress = progressOf(firstBootSnapshot(6));
    const chainfire = entryOf(progress, 'chainfire');
    expect(chainfire).toMatchObject({ state: 'done', beginMs: 0, expectedMs: 10_000, message: 'took 0:10' });
    expect(chainfire.endMs).toBeCloseTo(10_112.84, 1);
    expect(entryOf(progress, 'flaredb')).toMatchObject({
      state: 'starting',
      message: 'starting 0:04 of about 0:15',
      expected: { endMs: expect.closeTo(25_126, -2) as number },
    });
    expect(progress.nodes[0]?.elapsedMs).toBeCloseTo(14_702, 0);
  });

  test('the number of finished units never decreases over the twelve snapshots of a first boot', () => {
    const done = Array.from({ length: 12 }, (_, index) => progressOf(firstBootSnapshot(index + 1)).done);
    expect(done).toEqual(done.toSorted((a, b) => a - b));
    expect(done[0]).toBe(1);
    expect(done.at(-1)).toBe(12);
  });

  test('a unit with a queued stop job is shown as "queued to stop"', () => {
    const snapshot = firstBootSnapshot(6);
    const id = snapshot.units.find(({ unit }) => unit === 'k8shost.service')?.job ?? 0;
    const entryWithJob = (type: string, unit = 'k8shost.service'): string => {
      const progress = progressOf({ ...snapshot, jobs: [{ id, unit, type, state: 'waiting' }] });
      const { state, message } = entryOf(progress, 'k8shost');
      return `${state}: ${message}`;
    };
    const waits = entryWithJob('start');
    expect(waits).toMatch(/^waiting: waits for flaredb/u);
    expect(entryWithJob('stop')).toBe('waiting: queued to stop');
    // A job with this id that belongs to another unit is ignored.
    expect(entryWithJob('stop', 'other.service')).toBe(waits);
  });

  test('a unit whose start job was cancelled is shown as "not queued by systemd" during the boot, and as not started afterwards', () => {
    const booting = progressOf(firstBootSnapshot(6));
    expect(entryOf(booting, 'novanet')).toMatchObject({ state: 'waiting', message: 'not queued by systemd' });
    const finishedBoot = progressOf({ ...firstBootSnapshot(12), systemState: 'running' });
    expect(finishedBoot.phase).toBe('unfinished');
    expect(entryOf(finishedBoot, 'novanet')).toMatchObject({ state: 'not-started' });
    expect(finishedBoot.etaMs).toBeUndefined();
    expect(finishedBoot.heldBy?.message).toBe('novanet on node01: down, and nothing will start it');
  });

  test('a service that systemd skipped is shown as not started, and a later unit does not wait for that service', () => {
    const skipped = { active: 'inactive', sub: 'dead', job: 0, condition: false, conditionMs: 1_350_000 };
    const progress = progressOf(withUnitChange(firstBootSnapshot(6), 'flaredb.service', skipped));
    expect(entryOf(progress, 'flaredb').state).toBe('not-started');
    expect(entryOf(progress, 'lightningstor').waitsFor).toBeUndefined();
  });

  test('a starting unit becomes late after twice its documented start time', () => {
    const snapshot = firstBootSnapshot(1);
    const chainfireAfterSeconds = (seconds: number) =>
      entryOf(progressOf({ ...snapshot, monotonicMs: 1_340_798 + seconds * 1000 }), 'chainfire');
    expect(chainfireAfterSeconds(19.9)).toMatchObject({
      state: 'starting',
      message: 'starting 0:19 (expected 0:10)',
    });
    expect(chainfireAfterSeconds(20.1)).toMatchObject({
      state: 'late',
      message: 'late 0:20 (expected 0:10)',
    });
  });

  test('the estimate allows for a slow start, but is withdrawn once a start is late', () => {
    const snapshot = { ...firstBootSnapshot(1), monotonicMs: 1_360_000 };
    expect(entryOf(progressOf(snapshot), 'fiberlb').state).toBe('late');
    expect(progressOf(snapshot).etaMs).toBeUndefined();
    const noneLate = withUnitChange(snapshot, 'fiberlb.service', { inactiveExitMs: 1_359_000 });
    // A unit over its documented time counts as 1 s. Then follow two joins, flaredb 15, plasmavmc 10, k8shost 15.
    expect(progressOf(noneLate).etaMs).toBe(43_000);
  });

  test('of three booting nodes, the node that is furthest behind is marked as last', () => {
    const snapshot = firstBootSnapshot(2);
    const ahead = { ...snapshot, monotonicMs: (snapshot.monotonicMs ?? 0) + 1000 };
    const { nodes } = progressOf(ahead, snapshot, firstBootSnapshot(1));
    expect(nodes.map(({ isLast }) => isLast)).toEqual([false, false, true]);
  });
});

describe('a failed boot entry', () => {
  const [join, flaredbJoin] = recordedUnits('join-fail-state.out');
  /** A finished boot in which chainfire cannot join: systemd reports running and has no jobs left. */
  const finishedBoot = {
    monotonicMs: 1_368_000,
    systemState: 'running',
    units: firstBootSnapshot(12).units.map((unit) =>
      unit.unit === 'chainfire-cluster-join.service'
        ? { ...unit, ...join, stateChangeMs: 1_365_000, restartMs: 10_000 }
        : unit.unit === 'flaredb-cluster-join.service'
          ? { ...unit, ...flaredbJoin }
          : unit.unit === 'novanet.service' || unit.unit === 'cluster-health-check.service'
            ? {
                ...unit,
                active: 'active',
                sub: 'running',
                inactiveExitMs: 1_366_000,
                activeEnterMs: 1_367_000,
              }
            : unit,
    ),
  };

  test('a failed boot step is shown as failed while systemd waits to retry, and a step that requires it waits', () => {
    const progress = progressOf(finishedBoot);
    expect(progress.phase).toBe('unfinished');
    expect(entryOf(progress, 'chainfire-cluster-join')).toMatchObject({
      state: 'failed',
      message: 'exit 1, next try in 7 s',
    });
    expect(entryOf(progress, 'flaredb-cluster-join')).toMatchObject({
      state: 'waiting',
      message: 'waits for chainfire-cluster-join',
    });
    expect(entryOf(progress, 'ready')).toMatchObject({
      state: 'waiting',
      message: 'waits for chainfire-cluster-join: exit 1, next try in 7 s',
    });
    expect(progress.heldBy).toEqual({
      node: 'node01',
      unit: 'chainfire-cluster-join.service',
      message: 'chainfire-cluster-join on node01: exit 1, next try in 7 s',
    });
    expect(progress.etaMs).toBeUndefined();
    expect(progress.nodes[0]?.remainingMs).toBeUndefined();
  });

  test('a failing boot step shows its restart count between attempts, during an attempt and after the last attempt', () => {
    const unit = 'chainfire-cluster-join.service';
    expect(
      entryOf(progressOf(withUnitChange(finishedBoot, unit, { restarts: 3 })), 'chainfire-cluster-join')
        .message,
    ).toBe('exit 1, 3 restarts, next try in 7 s');
    const trying = withUnitChange(finishedBoot, unit, {
      sub: 'start',
      result: 'success',
      restarts: 2,
      job: 90,
    });
    expect(entryOf(progressOf(trying), 'chainfire-cluster-join')).toMatchObject({
      state: 'failed',
      message: 'keeps restarting, 2 restarts',
    });
    const failed = withUnitChange(finishedBoot, unit, { active: 'failed', sub: 'failed', restarts: 5 });
    expect(entryOf(progressOf(failed), 'chainfire-cluster-join').message).toBe(
      `${failedWithExit(1)}, 5 restarts`,
    );
  });

  test('when one node is starting a unit and another has a failed step, the failed step is named as delaying the boot', () => {
    const progress = progressOf(firstBootSnapshot(6), finishedBoot);
    expect(progress.phase).toBe('booting');
    expect(progress.heldBy?.node).toBe('node02');
    expect(progress.etaMs).toBeUndefined();
  });

  test('a service whose unit does not exist is shown as failed, but a boot step whose unit does not exist is left out', () => {
    const missingUnit = { load: 'not-found', active: 'inactive', sub: 'dead' } as const;
    const snapshot = withUnitChange(
      withUnitChange(firstBootSnapshot(12), 'k8shost.service', missingUnit),
      'iam-initial-setup.service',
      missingUnit,
    );
    const progress = progressOf(snapshot);
    expect(entryOf(progress, 'k8shost')).toMatchObject({ state: 'failed', message: 'no such unit' });
    expect(statesOf(progress).some((line) => line.startsWith('iam-initial-setup'))).toBe(false);
    expect(progress.total).toBe(14);
    expect(
      progressOf(withUnitChange(firstBootSnapshot(12), 'iam-initial-setup.service', { load: 'masked' }))
        .total,
    ).toBe(14);
  });
});

describe('a finished boot', () => {
  const ready = {
    monotonicMs: 1_368_000,
    systemState: 'running',
    units: firstBootSnapshot(12).units.map((unit) =>
      unit.active === 'active'
        ? unit
        : {
            ...unit,
            active: 'active',
            sub: 'exited',
            inactiveExitMs: 1_365_300,
            activeEnterMs: 1_366_300,
            job: 0,
          },
    ),
  };
  const HOUR = 3_600_000;

  test('a boot that finished on time reports its duration and names no unit as the slowest', () => {
    const progress = progressOf(ready);
    expect(progress).toMatchObject({ phase: 'ready', done: 15, total: 15, isLongPast: false });
    expect(progress.tookMs).toBeCloseTo(25_502, 0);
    expect(progress.slowest).toBeUndefined();
    expect(entryOf(progress, 'flaredb')).toMatchObject({ expectedMs: 15_000 });
    expect(entryOf(progress, 'flaredb').elapsedMs).toBeCloseTo(5148, -2);
    // A unit of Type=simple is active as soon as it is executed: systemd does not know how long its start took.
    expect(entryOf(progress, 'iam').elapsedMs).toBeUndefined();
    expect(progress.heldBy).toBeUndefined();
    expect(progress.etaMs).toBeUndefined();
  });

  /** Inactive: systemd skipped the start in this boot. */
  const skipped: Partial<UnitFacts> = {
    active: 'inactive',
    sub: 'dead',
    inactiveExitMs: undefined,
    activeEnterMs: undefined,
    condition: false,
    conditionMs: 1_365_000,
  };
  const STEPS = [
    'chainfire-cluster-join',
    'flaredb-cluster-join',
    'iam-initial-setup',
    'cluster-health-check',
  ];
  const laterBoot = STEPS.reduce<Omit<NodeUnits, 'atMs'>>(
    (snapshot, step) => withUnitChange(snapshot, `${step}.service`, skipped),
    ready,
  );

  test('a boot is complete when systemd skipped the first-boot steps for an unmet Condition, as in every later boot', () => {
    const progress = progressOf(laterBoot);
    expect(progress).toMatchObject({ phase: 'ready', done: 15, total: 15 });
    expect(entryOf(progress, 'iam-initial-setup')).toMatchObject({
      state: 'done',
      message: 'not needed: its condition is not met',
    });
  });

  test('a boot is unfinished when systemd skipped a service for an unmet Condition and a step for an unmet Assert', () => {
    const progress = progressOf(
      withUnitChange(withUnitChange(laterBoot, 'k8shost.service', skipped), 'iam-initial-setup.service', {
        condition: true,
        assertion: false,
      }),
    );
    expect(progress).toMatchObject({ phase: 'unfinished', done: 12 });
    expect(entryOf(progress, 'k8shost').message).toBe(
      'systemd skipped its start: a Condition of the unit was not met',
    );
    expect(entryOf(progress, 'iam-initial-setup').message).toMatch(/: an Assert of the unit was not met$/u);
  });

  test('a boot that ended an hour before the snapshot is marked as long past and stays in the phase "ready"', () => {
    expect(progressOf({ ...ready, monotonicMs: 1_368_000 + HOUR }).isLongPast).toBe(true);
    expect(progressOf({ ...ready, monotonicMs: 1_368_000 + HOUR }).phase).toBe('ready');
  });

  test('restarting services two days after the boot leaves the boot in the phase "ready"', () => {
    const twoDaysLaterMs = 1_368_000 + 48 * HOUR;
    const restartTimes = {
      inactiveEnterMs: twoDaysLaterMs - 20_000,
      inactiveExitMs: twoDaysLaterMs - 19_000,
    };
    const restarted = ['chainfire.service', 'flaredb.service'].reduce<Omit<NodeUnits, 'atMs'>>(
      (snapshot, unit) =>
        withUnitChange(snapshot, unit, { ...restartTimes, activeEnterMs: twoDaysLaterMs - 9000 }),
      { ...ready, monotonicMs: twoDaysLaterMs },
    );
    const progress = progressOf(restarted);
    expect(progress).toMatchObject({ phase: 'ready', isLongPast: true });
    expect(entryOf(progress, 'flaredb')).toMatchObject({
      state: 'done',
      message: 'restarted after the boot',
    });
    expect(entryOf(progress, 'flaredb').elapsedMs).toBeUndefined();
    // The first starts of the other units still date the boot, apart from the time that chainfire took.
    expect(progress.nodes[0]?.elapsedMs).toBeGreaterThan(48 * HOUR);
  });

  test('services that an operator stopped after the boot are shown as not started, and their steps wait for them', () => {
    const stopped = {
      monotonicMs: 1_000_000,
      systemState: 'running',
      units: recordedUnits('show-after-stop.out'),
    };
    const progress = progressOf(stopped);
    expect(statesOf(progress).filter((line) => line.endsWith('not-started'))).toEqual([
      'chainfire not-started',
      'flaredb not-started',
      'iam not-started',
    ]);
    expect(entryOf(progress, 'chainfire-cluster-join').message).toBe('waits for chainfire');
    expect(entryOf(progress, 'k8shost').state).toBe('done');
  });

  test('a node that finished booting an hour ago is marked as being from an earlier boot while another node is booting', () => {
    const old = { ...ready, monotonicMs: 1_368_000 + HOUR };
    const [first, second] = progressOf(old, firstBootSnapshot(6)).nodes;
    expect(first?.isFromEarlierBoot).toBe(true);
    expect(second?.isFromEarlierBoot).toBe(false);
  });
});

describe('a unit that a timer or a socket starts', () => {
  const units = firstBootSnapshot(12).units.map((one) => ({
    ...one,
    active: 'active',
    sub: 'running',
    job: 0,
  }));
  const finishedBoot = { monotonicMs: 1_400_000, systemState: 'running', units };
  const idle = { active: 'inactive', sub: 'dead' };

  test.each([idle, { active: 'activating', sub: 'start', job: 7 }])(
    'a unit that a timer starts is left out of the boot progress: %j',
    (now) => {
      const job = { ...now, type: 'oneshot', triggers: [{ unit: 'novanet.timer' }] };
      expect(progressOf(withUnitChange(finishedBoot, 'novanet.service', job))).toMatchObject({
        phase: 'ready',
        total: 14,
      });
    },
  );

  test('an inactive unit with a socket trigger lets the boot finish, but an inactive unit without a trigger does not', () => {
    const socketActivated = { ...idle, triggers: [{ unit: 'novanet.socket' }] };
    expect(progressOf(withUnitChange(finishedBoot, 'novanet.service', socketActivated)).phase).toBe('ready');
    expect(progressOf(withUnitChange(finishedBoot, 'novanet.service', idle)).phase).toBe('unfinished');
  });
});

describe('nodes without data', () => {
  test('when no node has a snapshot, every boot entry is unknown and the phase is "unseen"', () => {
    const progress = progressOf(undefined, undefined);
    expect(progress).toMatchObject({ phase: 'unseen', done: 0, total: 30 });
    expect(statesOf(progress).every((line) => line.endsWith(' unknown'))).toBe(true);
    expect(progress.heldBy).toBeUndefined();
  });

  test('the units of a node without a snapshot count towards the boot total, but not as done', () => {
    const progress = progressOf(firstBootSnapshot(12), undefined);
    expect(progress.total).toBe(30);
    expect(progress.nodes[1]).toMatchObject({ hasSnapshot: false, done: 0 });
  });
});
