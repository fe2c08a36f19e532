/** Tests that a service is not called healthy as a whole while a node has never been read. */

import { expect, test } from 'vitest';
import { selectInstances, selectionText } from '../../../../src/commands/status/services.ts';
import { conditionsOf, unmetOf } from '../../../../src/commands/wait/conditions.ts';
import type { Cluster } from '../../../../src/model/cluster.ts';
import { afterPolls, evaluateWorld, worldWithNodes } from '../../diagnose/world.ts';

const withUnreadNode = (): Cluster => {
  const cluster = evaluateWorld(afterPolls(worldWithNodes(3), 5));
  const { inventory, topology } = cluster;
  const nodes = inventory.nodes.flatMap((node, index) =>
    index === 0 ? [node, { ...node, name: 'node04', services: [] }] : [node],
  );
  return {
    ...cluster,
    inventory: { ...inventory, nodes },
    topology: { ...topology, unreadNodes: ['node04'] },
  };
};

test.each([
  ['iam', 'unknown'],
  ['iam@node01', 'ok'],
])('status %s is %s', (target, verdict) => {
  expect(selectInstances(withUnreadNode(), [target]).verdict).toBe(verdict);
});

test('status lists the node', () => {
  const cluster = withUnreadNode();
  expect(selectionText(cluster, selectInstances(cluster, ['iam']), 0)).toMatch(/^\? +node04 +unknown /mu);
});

test('wait waits for the node', () => {
  const only = { name: 'iam', unit: 'iam.service' };
  const goal = { title: 'iam', source: 'health', nodes: ['node01'], only, needsQuorum: true } as const;
  expect(unmetOf(conditionsOf(withUnreadNode(), goal))).toMatchObject([
    { node: 'node04', state: 'unconnected' },
  ]);
});
