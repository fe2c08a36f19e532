/** Tests the kill of a unit that does not stop: when it is proposed, and what the guard makes of it. */

import { expect, it } from 'vitest';
import { objectionsSinceConfirmation } from '../../../../src/act/plan/compare-plans.ts';
import { recommendedActions } from '../../../../src/act/plan/fix-steps.ts';
import { plannedSteps } from '../../../../src/act/plan/steps.ts';
import { offersKill, resumesRestart, STUCK_STOP } from '../../../../src/act/plan/stuck-stops.ts';
import { runningAction } from './situations.ts';
import { planOn, smallCluster } from './small-cluster.ts';

const services = { app: {}, web: {} };
const healthy = () => smallCluster({ services });

/** app on node01 has been stopping for this long, for a job of this type. */
const stoppingFor = (ms: number, type = 'restart') =>
  smallCluster({
    services,
    snapshot: { monotonicMs: 600_000, jobs: [{ id: 7, unit: 'app.service', type, state: 'running' }] },
    units: {
      'app@node01': { active: 'deactivating', sub: 'stop-sigterm', job: 7, activeExitMs: 600_000 - ms },
    },
  });

it('a kill is a next step only after a long stop, and never a step of the fix', () => {
  const verbsAfter = (ms: number) =>
    plannedSteps(stoppingFor(ms)).flatMap(({ action }) => action?.verb ?? []);
  expect([verbsAfter(3000), verbsAfter(12_000)]).toEqual([[], ['kill']]);
  expect(recommendedActions(stoppingFor(12_000))).toEqual([]);
});

it('the kill may run beside the restart that waits for the stop, and needs the name', () => {
  const running = [runningAction(planOn(healthy(), 'restart'))];
  expect(planOn(stoppingFor(12_000), 'kill', 'app@node01', { running })).toMatchObject({
    refusals: [],
    confirmationText: 'app',
    hazards: [expect.stringContaining('is still shutting down')],
  });
});

it.each([
  ['the unit is not stopping', healthy, 'app@node01', 'app@node01'],
  ['it is for another unit', () => stoppingFor(12_000), 'app@node01', 'web@node01'],
  ['the running action does not wait for that unit', () => stoppingFor(12_000), 'web@node01', 'app@node01'],
])('a running action still refuses a kill if %s', (_, cluster, restarted, killed) => {
  const running = [runningAction(planOn(healthy(), 'restart', restarted))];
  expect(planOn(cluster(), 'kill', killed, { running }).refusals).toEqual([
    `restart ${restarted} is still running`,
  ]);
});

it('a confirmed kill does not hit the run that follows the stop', () => {
  const confirmed = planOn(stoppingFor(12_000), 'kill');
  expect(objectionsSinceConfirmation(confirmed, planOn(stoppingFor(15_000), 'kill'), 0)).toEqual([]);
  expect(objectionsSinceConfirmation(confirmed, planOn(healthy(), 'kill'), 0)).toContain(
    'app has stopped by now',
  );
});

it('the unit is expected back only if its stop belongs to a restart', () => {
  const plans = ['restart', 'stop'].map((type) => planOn(stoppingFor(12_000, type), 'kill'));
  expect(plans.map(resumesRestart)).toEqual([true, false]);
});

it('a kill is offered only while the action waits for a stop that is stuck', () => {
  const stuck = runningAction(planOn(healthy(), 'restart'), { stage: STUCK_STOP });
  expect(offersKill(stuck)).toBe(true);
  expect(offersKill({ ...stuck, phase: 'done' })).toBe(false);
  expect(offersKill(runningAction(stuck.plan))).toBe(false);
  expect(offersKill(undefined)).toBe(false);
});
