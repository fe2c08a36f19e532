/** Tests when members that report different groups are still one service. */
import { expect, it } from 'vitest';
import { draftOf } from '../../../src/discovery/draft.ts';
import { groupsIn } from '../../../src/discovery/groups.ts';
import { syntheticNode } from './synthetic-node.ts';

const AT_BOOT = { WantedBy: 'multi-user.target' };
const STEP = { Type: 'oneshot', RemainAfterExit: 'yes', InactiveExitTimestampMonotonic: 5e6, ...AT_BOOT };

// Each letter is an id that a node reports. All nodes but the first have the step.
it.each([
  ['vault', 'join', ['a', 'b'], [2]],
  ['vault', 'join', ['a', 'a', 'b'], [3]],
  ['vault', 'join', ['a', 'a', 'b', 'b'], [2, 2]],
  ['vault', 'unseal', ['a', 'b'], ['standalone']],
  ['etcd', 'add-member', ['ab', 'ab', 'c'], [3]],
  ['etcd', 'join', ['ab', 'cd'], ['standalone']],
  ['consul', 'join', ['a', 'b'], ['standalone']],
])('%s with the step %s and the ids %j gives services of the sizes %j', (program, step, ids, sizes) => {
  const nodes = ids.map((_, index) =>
    syntheticNode(index + 1, { [program]: AT_BOOT, ...(index > 0 && { [`${program}-${step}`]: STEP }) }),
  );
  const reports = new Map(ids.map((letters, index) => [`node0${index + 1}`, { ids: [...letters] }]));
  const { services } = draftOf(nodes, new Map(), groupsIn(new Map([[`${program}.service`, reports]])));
  expect(services.map((one) => (one.hasStandaloneMembers ? 'standalone' : one.ports.size))).toEqual(sizes);
});
