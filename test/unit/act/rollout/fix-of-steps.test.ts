/** Tests the fix of a boot step that fails while all services pass their checks. */

import { expect, it } from 'vitest';
import { hasOutageEnded, planRequest } from '../../../../src/act/rollout/fix.ts';
import { targetName } from '../../../../src/model/actions/action-name.ts';
import type { UnitFacts } from '../../../../src/model/observation.ts';
import { FAILED, smallCluster } from '../plan/small-cluster.ts';
import { RETRYING, rolloutWithProgress } from './three-services.ts';

const ATTEMPT = { active: 'activating', sub: 'start', job: 3 };
const DONE = { sub: 'exited' };
const NEVER_STARTED = {
  active: 'inactive',
  sub: 'dead',
  activeEnterMs: undefined,
  inactiveExitMs: undefined,
};

type States = Readonly<Record<string, Partial<UnitFacts>>>;

const clusterWith = (units: States, safeToRepeat = true) =>
  smallCluster({
    steps: {
      join: { safeToRepeat },
      setup: { safeToRepeat: true, requires: ['join.service'], after: ['join.service'] },
    },
    units,
  });

const fixOf = (units: States, safeToRepeat?: boolean) =>
  planRequest({ verb: 'fix', cluster: clusterWith(units, safeToRepeat), sudo: false });

const targetsOf = (units: States, safeToRepeat?: boolean) =>
  fixOf(units, safeToRepeat).steps.map(({ plan }) => targetName(plan.target));

const OFTEN_FAILED = { ...RETRYING, restarts: 7 };

it.each<[string, Partial<UnitFacts>, boolean]>([
  ['has failed', FAILED, false],
  ['waits for a retry', RETRYING, false],
  ['is in its second attempt', { ...ATTEMPT, restarts: 1 }, false],
  ['is in its first attempt', ATTEMPT, false],
  ['has succeeded', DONE, true],
])('the outage is over only once the step is done (the step %s)', (_, state, hasEnded) => {
  const plan = fixOf({ 'join@node01': FAILED });
  const cluster = clusterWith({ 'join@node01': state });
  expect(hasOutageEnded(cluster, rolloutWithProgress(plan).steps, plan.ignoredSubjects)).toBe(hasEnded);
});

it('the outage is not over while a step fails that the fix does not run', () => {
  expect(hasOutageEnded(clusterWith({ 'join@node01': OFTEN_FAILED }), [], [])).toBe(false);
});

it('the fix reruns each step that systemd keeps retrying', () => {
  expect(targetsOf({ 'join@node01': OFTEN_FAILED, 'setup@node02': OFTEN_FAILED }).toSorted()).toEqual([
    'join@node01',
    'node01',
    'setup@node02',
  ]);
});

it('the fix starts what requires a retried step only if it may rerun that step first', () => {
  const units = { 'join@node01': OFTEN_FAILED, 'setup@node01': NEVER_STARTED };
  expect([targetsOf(units), targetsOf(units, false)]).toEqual([['join@node01', 'node01'], []]);
});
