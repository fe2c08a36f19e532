/** Checks that the repairs which the README shows on the demo need only a plain yes. */

import { expect, it } from 'vitest';
import { planRequest } from '../../../../src/act/rollout/fix.ts';
import type { ScenarioName } from '../../../../src/demo/sim/scenarios.ts';
import type { PlanRequest } from '../../../../src/model/rollout.ts';
import { startIncident } from '../../diagnose/situations/incident.ts';

const planIn = (scenario: ScenarioName, seconds: number, request: PlanRequest) => {
  const incident = startIncident(3, scenario);
  incident.wait(seconds);
  return planRequest({ ...request, cluster: incident.state(), sudo: true });
};

it('fixes the lost quorum on a plain yes', () => {
  const { refusals, confirmationText, leftOut, targets } = planIn('quorum-loss', 70, { verb: 'fix' });
  expect({ refusals, typed: confirmationText, leftOut }).toEqual({ refusals: [], leftOut: [] });
  for (const node of ['node02', 'node03'])
    expect(targets).toContainEqual({ kind: 'instance', service: 'chainfire', node });
});

it('reruns the failed join on a plain yes', () => {
  const target = { kind: 'step', step: 'flaredb-cluster-join', node: 'node03' } as const;
  const { refusals, confirmationText } = planIn('join-failure', 120, { verb: 'rerun', target });
  expect({ refusals, typed: confirmationText }).toEqual({ refusals: [] });
});
