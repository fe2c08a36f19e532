/** Tests how the quorum forecasts of single steps combine into the forecast of a rollout. */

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

/** Builds the forecast for a group of five from its votes before, during and after a step. */
const votes = (
  now: number,
  during: number,
  after: number,
  overrides: Partial<QuorumForecast> = {},
): QuorumForecast => ({
  service: 'app',
  expected: 5,
  needed: 3,
  now,
  during,
  after,
  breaks: during < 3,
  ...overrides,
});
const stepPlan = (name: string, ...quorum: QuorumForecast[]): Plan => ({
  ...planOn(cluster, 'restart', name),
  quorum,
});
const IN_DB_GROUP = { service: 'db' };

describe('votes restored by earlier steps', () => {
  const quorumBreakingStep = (): Plan => ({
    ...stepPlan('app@node01', votes(3, 2, 3), votes(4, 3, 4, IN_DB_GROUP)),
    risk: { kind: 'quorum' },
    confirmationText: 'app',
    users: ['Orders fail.'],
  });
  /** Returns the plan adjusted for an earlier step, which by default restores one vote of app. */
  const afterRepair = (
    plan: Plan,
    repair = stepPlan('app@node02', votes(3, 3, 4)),
    role: StepRole = 'down',
  ) => withRestoredVotes(cluster.topology, plan, [{ plan: repair, role }]);

  it('a restart that would break the quorum by itself requires no typed name if an earlier rollout step restores a vote', () => {
    const { quorum, users, confirmationText } = afterRepair(quorumBreakingStep());
    expect({ quorum, users, confirmationText }).toEqual({
      quorum: [votes(4, 3, 4), votes(4, 3, 4, IN_DB_GROUP)],
      users: [],
    });
  });

  it.each<[label: string, name: string, forecast: QuorumForecast, role: StepRole]>([
    ['a working member', 'app@node02', votes(3, 2, 3), 'follower'],
    ['a learner', 'app@node02', votes(3, 3, 3), 'down'],
    ['a dependency of a member', 'db@node02', votes(3, 3, 4), 'down'],
  ])(
    'a quorum-breaking restart requires a typed name if the preceding step does not repair a voter itself (preceding target: %s)',
    (_, name, forecast, role) => {
      expect(afterRepair(quorumBreakingStep(), stepPlan(name, forecast), role)).toEqual(quorumBreakingStep());
    },
  );

  // biome-ignore format: one case in a line
  it.each<[label: string, fields: Partial<Plan>, kind: Risk['kind']]>([
    ['one vote is not enough', { quorum: [votes(2, 1, 2)] }, 'quorum'],
    ['a second quorum breaks', { quorum: [votes(3, 2, 3), votes(3, 2, 3, IN_DB_GROUP)] }, 'quorum'],
    ['a unit stays down', { skips: [{ unit: 'app.service', condition: 'ConditionHost=a' }] }, 'quorum'],
    ['some votes are uncertain', { quorum: [votes(3, 2, 3), votes(5, 4, 5, { ...IN_DB_GROUP, uncertainty: 'no check' })] }, 'unknown-votes'],
    ['it has a hazard', { hazards: ['the node reboots'] }, 'hazard'],
  ])('a restart requires a typed name if a risk remains after an earlier step has restored a vote (remaining risk: %s)', (_, fields, kind) => {
    expect(afterRepair({ ...quorumBreakingStep(), ...fields })).toMatchObject({ risk: { kind }, confirmationText: 'app' });
  });
});

it('a rollout takes its risk and typed name from its riskiest step', () => {
  const plans: Plan[] = [
    { ...stepPlan('app@node01'), risk: { kind: 'hazard' }, confirmationText: 'app' },
    { ...stepPlan('db@node01'), risk: { kind: 'quorum' }, confirmationText: 'db' },
  ];
  expect(highestRisk(plans)).toEqual({ risk: { kind: 'quorum' }, confirmationText: 'db' });
});

const NODE05_RESTARTING = { away: ['node05'] };

// biome-ignore format: one case in a line
it.each<[label: string, first: QuorumForecast, second: QuorumForecast, interrupts: boolean, expected: QuorumForecast]>([
  ['restarts of which the first is worse', votes(4, 3, 4), votes(4, 4, 5), true, votes(4, 3, 5)],
  ['restarts during another action', votes(5, 3, 4, NODE05_RESTARTING), votes(5, 3, 4, NODE05_RESTARTING), true, votes(5, 3, 4, NODE05_RESTARTING)],
  ['restarts of which one is uncertain', votes(5, 4, 5), votes(5, 4, 5, { uncertainty: 'no check' }), true, votes(5, 4, 5, { uncertainty: 'no check' })],
  ['starts that restore the quorum', votes(1, 1, 2), votes(1, 1, 2), false, votes(1, 1, 3, { breaks: false })],
  ['starts that are too few', votes(0, 0, 1), votes(0, 0, 1), false, votes(0, 0, 2)],
])("the quorum forecast of a rollout has the lowest vote count of its steps, for each group: two %s", (_, first, second, interrupts, expected) => {
  const otherGroup = votes(5, 4, 5, IN_DB_GROUP);
  const plans = [stepPlan('app@node01', first, otherGroup), stepPlan('app@node02', second)];
  expect(worstQuorumForecasts(plans, plans, interrupts)).toStrictEqual([expected, otherGroup]);
});
