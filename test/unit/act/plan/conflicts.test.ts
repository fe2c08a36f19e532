/** Tests when a restart of app on node01 is queued behind earlier restarts whose recovery is still being watched. */

import { expect, it } from 'vitest';
import { runningAction } from './situations.ts';
import { planOn, smallCluster } from './small-cluster.ts';

// biome-ignore format: one case in a line
it.each<[label: string, nodes: number, targets: string[], otherOperator: string | undefined, awaitedNodes: string[], typedName: string | undefined]>([
  ['its only peer', 2, ['app@node02'], undefined, ['node02'], undefined],
  ['one of two peers', 3, ['app@node02'], undefined, [], undefined],
  ['itself and its peer', 2, ['app@node01', 'app@node02'], undefined, ['node01', 'node02'], undefined],
  ['another service', 2, ['web@node01'], undefined, [], undefined],
  ['its only peer by another console', 2, ['app@node02'], 'alice', [], 'app'],
])("a restart waits only for this console's restarts of the same instance or its last peer (earlier restart: %s)", (_, nodes, targets, otherOperator, awaitedNodes, typedName) => {
  const cluster = smallCluster({ services: { app: {}, web: {} }, nodes });
  const running = targets.map((target) =>
    runningAction(planOn(cluster, 'restart', target), { phase: 'watching', hasReturned: true, from: otherOperator }),
  );
  const { precedingActions = [], confirmationText } = planOn(cluster, 'restart', 'app@node01', { running });
  expect([precedingActions.map(({ target }) => target.node), confirmationText]).toEqual([awaitedNodes, typedName]);
});
