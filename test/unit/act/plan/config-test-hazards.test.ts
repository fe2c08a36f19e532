/** Tests the results of configuration tests that refuse nothing, but make the operator type the name. */

import { expect, it } from 'vitest';
import type { ConfigTestResult } from '../../../../src/model/config-test.ts';
import { planOn, smallCluster } from './small-cluster.ts';

const planWith = (verb: 'reload' | 'restart', name: string, fields: Partial<ConfigTestResult>) => {
  const result: ConfigTestResult = {
    unit: `${name}.service`,
    invocation: 'first',
    state: 'not-run',
    detail: '',
    ...fields,
  };
  const cluster = smallCluster({
    services: { [name]: {} },
    observations: [{ kind: 'configTests', node: 'node01', response: [result] }],
  });
  return planOn(cluster, verb, `${name}@node01`);
};

it.each(['reload', 'restart'] as const)('a %s of nginx with another user needs the name', (verb) => {
  const changedAccount = { running: 'www-data', configured: 'nobody' };
  const plan = planWith(verb, 'nginx', { state: 'pending', changedAccount });
  expect(plan.hazards).toEqual([expect.stringMatching(/runs as www-data, .* the user nobody/u)]);
  expect(plan.confirmationText).toBe('nginx');
  expect(planWith(verb, 'nginx', { state: 'pending' }).hazards).toBeUndefined();
});

it('an error that may be real refuses nothing, and is a hazard only if the program would not survive it', () => {
  const restart = planWith('restart', 'haproxy', { mayHaveError: true });
  expect(restart.refusals).toEqual([]);
  expect(restart.hazards).toEqual([expect.stringContaining('may not start again')]);
  expect(planWith('reload', 'haproxy', { mayHaveError: true }).confirmationText).toBeUndefined();
});
