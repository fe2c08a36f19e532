/** Tests how the forecasts of single steps add up. */

import { describe, expect, it } from 'vitest';
import {
  highestRisk,
  withRestoredVotes,
  worstQuorumForecasts,
} from '../../../../src/act/rollout/forecast.ts';
import type { Plan, QuorumForecast, Risk } from '../../../../src/model/action.ts';
import type { StepRole } from '../../../../src/model/rollout.ts';
import { planOn, smallCluster } from '../plan/small-cluster.ts';

const cluster = smallCluster({ services: { app: {}, db: {} } });

/** The votes of a group of five. */
const votes = (
  now: number,
  during: number,
  after: number,
  more: Partial<QuorumForecast> = {},
): QuorumForecast => ({
  service: 'app',
  expected: 5,
  needed: 3,
  now,
  during,
  after,
  breaks: during < 3,
  ...more,
});
const step = (name: string, ...quorum: QuorumForecast[]): Plan => ({
  ...planOn(cluster, 'restart', name),
  quorum,
});
const DB = { service: 'db' };

describe('a step that would break the quorum now', () => {
  const breaking = (): Plan => ({
    ...step('app@node01', votes(3, 2, 3), votes(4, 3, 4, DB)),
    risk: { kind: 'quorum' },
    confirmationText: 'app',
    users: ['Orders fail.'],
  });
  const afterRepair = (plan: Plan, repair = step('app@node02', votes(3, 3, 4)), role: StepRole = 'down') =>
    withRestoredVotes(cluster.topology, plan, [{ plan: repair, role }]);

  it('gains a vote in the repaired group only, and then needs a plain yes', () => {
    const { quorum, users, confirmationText } = afterRepair(breaking());
    expect({ quorum, users, typed: confirmationText }).toEqual({
      quorum: [votes(4, 3, 4), votes(4, 3, 4, DB)],
      users: [],
    });
  });

  it.each<[string, string, QuorumForecast, StepRole]>([
    ['a working member', 'app@node02', votes(3, 2, 3), 'follower'],
    ['a learner', 'app@node02', votes(3, 3, 3), 'down'],
    ['a dependency of a member', 'db@node02', votes(3, 3, 4), 'down'],
  ])('gains nothing from the restart of %s', (_, name, forecast, role) => {
    expect(afterRepair(breaking(), step(name, forecast), role)).toEqual(breaking());
  });

  // biome-ignore format: one case in a line
  it.each<[string, Partial<Plan>, Risk['kind']]>([
    ['one vote is not enough', { quorum: [votes(2, 1, 2)] }, 'quorum'],
    ['a second quorum breaks', { quorum: [votes(3, 2, 3), votes(3, 2, 3, DB)] }, 'quorum'],
    ['a unit stays down', { skips: [{ unit: 'app.service', condition: 'ConditionHost=a' }] }, 'quorum'],
    ['some votes are in doubt', { quorum: [votes(3, 2, 3), votes(5, 4, 5, { ...DB, uncertainty: 'no check' })] }, 'unknown-votes'],
    ['it has a hazard', { hazards: ['the node reboots'] }, 'hazard'],
  ])('still needs the name after a repair if %s', (_, fields, kind) => {
    expect(afterRepair({ ...breaking(), ...fields })).toMatchObject({ risk: { kind }, confirmationText: 'app' });
  });
});

it('asks for the name of the riskiest step', () => {
  const plans: Plan[] = [
    { ...step('app@node01'), risk: { kind: 'hazard' }, confirmationText: 'app' },
    { ...step('db@node01'), risk: { kind: 'quorum' }, confirmationText: 'db' },
  ];
  expect(highestRisk(plans)).toEqual({ risk: { kind: 'quorum' }, confirmationText: 'db' });
});

const AWAY = { away: ['node05'] };

// biome-ignore format: one case in a line
it.each<[string, QuorumForecast, QuorumForecast, boolean, QuorumForecast]>([
  ['restarts of which the first is worse', votes(4, 3, 4), votes(4, 4, 5), true, votes(4, 3, 5)],
  ['restarts beside another action', votes(5, 3, 4, AWAY), votes(5, 3, 4, AWAY), true, votes(5, 3, 4, AWAY)],
  ['restarts of which one has a doubt', votes(5, 4, 5), votes(5, 4, 5, { uncertainty: 'no check' }), true, votes(5, 4, 5, { uncertainty: 'no check' })],
  ['starts that restore the quorum', votes(1, 1, 2), votes(1, 1, 2), false, votes(1, 1, 3, { breaks: false })],
  ['starts that are too few', votes(0, 0, 1), votes(0, 0, 1), false, votes(0, 0, 2)],
])('adds up two %s, apart from other groups', (_, first, second, interrupts, expected) => {
  const other = votes(5, 4, 5, DB);
  const plans = [step('app@node01', first, other), step('app@node02', second)];
  expect(worstQuorumForecasts(plans, plans, interrupts)).toStrictEqual([expected, other]);
});
