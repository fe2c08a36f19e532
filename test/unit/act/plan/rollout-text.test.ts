/** Tests the title of a rollout in which some of the marked targets need no command. */

import { expect, it } from 'vitest';
import { rolloutTitle } from '../../../../src/act/plan/rollout-text.ts';
import { planRollout } from '../../../../src/act/rollout/plan.ts';
import type { InstanceId } from '../../../../src/model/inventory.ts';
import { instanceTarget } from '../../../helpers/plan-restart.ts';
import { sampleStore } from '../../../helpers/sample-cluster.ts';

/** The title of a stop, in a cluster whose chainfire on node02 has failed. */
const stopTitle = (name: string, instances: readonly InstanceId[]): string => {
  const { topology, inventory, cluster, facts, options } = sampleStore('quorum-lost').getState();
  const targets = instances.map(instanceTarget);
  const planInput = { topology, inventory, cluster, facts, options, sudo: true };
  return rolloutTitle(planRollout({ verb: 'stop', targets, name, batch: 1, ...planInput }));
};

it('the title of a rollout says "2 of 3" if one target needs no command', () => {
  const members: readonly InstanceId[] = ['chainfire@node01', 'chainfire@node02', 'chainfire@node03'];
  expect(stopTitle('3 marked', members)).toBe('Stop chainfire on 2 of 3 nodes');
  expect(stopTitle('3 marked', ['chainfire@node02', 'iam@node01', 'iam@node03'])).toBe('Stop 2 of 3 targets');
  expect(stopTitle('1 marked', ['chainfire@node01'])).toBe('Stop chainfire on node01');
});
