/** Checks that the repairs which the README shows on the demo cluster need no typed name to be confirmed. */

import { expect, it } from 'vitest';
import { planRequest } from '../../../../src/act/rollout/fix.ts';
import type { ScenarioName } from '../../../../src/demo/sim/scenarios.ts';
import type { PlanRequest } from '../../../../src/model/rollout.ts';
import { startIncident } from '../../diagnose/situations/incident.ts';

/** Runs a demo scenario on three nodes for `seconds`, and then plans the request. */
const planInScenario = (scenario: ScenarioName, seconds: number, request: PlanRequest) => {
  const incident = startIncident(3, scenario);
  incident.wait(seconds);
  return planRequest({ ...request, cluster: incident.state(), sudo: true });
};

it('plans the fix of the lost quorum without a refusal or a typed name', () => {
  const { refusals, confirmationText, leftOut, targets } = planInScenario('quorum-loss', 70, { verb: 'fix' });
  expect({ refusals, confirmationText, leftOut }).toEqual({ refusals: [], leftOut: [] });
  for (const node of ['node02', 'node03'])
    expect(targets).toContainEqual({ kind: 'instance', service: 'chainfire', node });
});

it('plans the rerun of the failed cluster join without a refusal or a typed name', () => {
  const target = { kind: 'step', step: 'flaredb-cluster-join', node: 'node03' } as const;
  const { refusals, confirmationText } = planInScenario('join-failure', 120, { verb: 'rerun', target });
  expect({ refusals, confirmationText }).toEqual({ refusals: [] });
});
