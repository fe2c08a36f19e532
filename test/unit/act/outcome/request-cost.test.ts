/** Tests the count of failed requests in the result of an action. The balancer `front` passes requests to `app`. */

import { expect, it } from 'vitest';
import { requestCostText } from '../../../../src/act/outcome/request-cost.ts';
import type { Observation } from '../../../../src/model/observation.ts';
import { START_MS } from '../../diagnose/world.ts';
import { planOn, smallCluster } from '../plan/small-cluster.ts';

type Totals = Readonly<Record<string, readonly [requests: number, errors: number]>>;

const clusterWith = (totals: Totals, nodes = 1) => {
  const response = Object.entries(totals).map(([name, [requests, errors]]) => ({
    ...{
      unit: `${name}.service`,
      atMs: START_MS,
      perSecond: 4,
      failedShare: 0,
      failures: [],
      workingPaths: [],
    },
    totals: { requests, errors },
  }));
  const traffic: Observation = { kind: 'traffic', node: 'node01', response };
  return smallCluster({
    services: { app: {}, front: { needs: ['app'] }, other: {} },
    nodes,
    observations: [traffic],
  });
};

// biome-ignore format: one case in a line
it.each<[string, Totals, Totals, isComplete: boolean, string | undefined]>([
  ['the outermost service', { front: [100, 5], app: [50, 5] }, { front: [160, 5], app: [70, 5] }, true, 'none of 60 requests to front failed'],
  ['the failures', { front: [100, 5] }, { front: [160, 22] }, true, '17 of 60 requests to front failed'],
  ['that a server logs nothing while it is down', { app: [0, 0] }, { app: [9, 0] }, true, 'none of 9 requests to app failed, not counting refused connections'],
  ['a lower limit after a failure', { front: [0, 0] }, { front: [9, 2] }, false, 'at least 2 requests to front failed'],
  ['no success after a failure', { front: [0, 0] }, { front: [9, 0] }, false, undefined],
  ['nothing of a log that was not read before', {}, { front: [160, 22] }, true, undefined],
  ['nothing of an unrelated service', { other: [0, 0] }, { other: [9, 9] }, true, undefined],
])('the cost of a restart reports %s', (_, before, after, isComplete, expected) => {
  const cluster = clusterWith(before);
  expect(requestCostText(cluster, clusterWith(after), [planOn(cluster, 'restart')], isComplete)).toBe(expected);
});

it('the cost of a restart says so if the log of an instance was not read', () => {
  const before = clusterWith({ front: [0, 0] }, 2);
  expect(requestCostText(before, clusterWith({ front: [9, 0] }, 2), [planOn(before, 'restart')], true)).toBe(
    'none of 9 requests to front failed, not counting unread logs',
  );
});
