/** Tests the diagnosis of a service that serves existing connections but rejects new ones. */

import { expect, test } from 'vitest';
import { nextSteps } from '../../../../src/diagnose/next-steps.ts';
import { afterPolls, evaluateWorld, failingProbe, worldWithNodes } from '../world.ts';

/** Three nodes. On these nodes, the checks of iam succeed only over an existing connection. */
const clusterRejectingOn = (...nodes: readonly string[]) =>
  evaluateWorld(
    afterPolls(afterPolls(worldWithNodes(3), 3), 10, ({ service, node }, atMs) =>
      service === 'iam' && nodes.includes(node) ? failingProbe(atMs, 'new-connections-fail') : undefined,
    ),
  );

test('a service that rejects new connections on one node is a cause, and no restart is proposed', () => {
  const cluster = clusterRejectingOn('node02');
  expect(cluster.headline.cause).toMatch(/^iam on node02 · an old connection works, a new one does not/u);
  const steps = nextSteps(cluster);
  expect(steps.map(({ action }) => action)).toEqual([undefined]);
  expect(steps[0]?.message).toMatch(/firewall of node02 for port \d+, and the server's limit of files/u);
});

test('a service that rejects new connections on all nodes is the cause, although its dependants still work', () => {
  expect(clusterRejectingOn('node01', 'node02', 'node03').causes).toMatchObject([
    { kind: 'connections-rejected' },
  ]);
});
