import { expect, test } from 'vitest';
import { runsWithUnit } from '../../../src/diagnose/health/job-results.ts';
import { isStartDone } from '../../../src/model/unit-state.ts';
import { makeUnit, START_MS } from '../diagnose/world.ts';

test.each([
  ['that the unit accepts is a success', 5000, true],
  ['of a failure that was reset is no success', 9000, false],
])('an exit code %s', (_, stateChangeMs, isSuccess) => {
  const unit = makeUnit('mirror', {
    type: 'oneshot',
    active: 'inactive',
    sub: 'dead',
    execMainCode: 1,
    exitCode: 24,
    inactiveExitMs: 4000,
    inactiveEnterMs: 5000,
    stateChangeMs,
  });
  const runs = runsWithUnit([], unit, { atMs: START_MS, monotonicMs: 10_000, units: [unit] });
  expect(runs.map(({ outcome }) => outcome)).toEqual(isSuccess ? ['ok'] : []);
  expect(isStartDone(unit)).toBe(isSuccess);
});
