/** Tests that a rollout waits for the replicas of a database. */

import { expect, it } from 'vitest';
import { baselineOf, whyGateIsClosed } from '../../../../src/act/rollout/health-gate.ts';
import type { Cluster } from '../../../../src/model/cluster.ts';
import { clusterWithMembers } from '../plan/situations.ts';
import { targetOf } from './three-services.ts';

/** A healthy group with its primary on node01, in which the replicas on these nodes are not proved to be current. */
const clusterWithUnprovedReplicas = (nodes: readonly string[]): Cluster => {
  const cluster = clusterWithMembers('failover', 'healthy primary, healthy replica, healthy replica');
  const instances = new Map(cluster.instances);
  for (const instance of instances.values()) {
    if (instance.replica && nodes.includes(instance.node))
      instances.set(instance.id, { ...instance, replica: { ...instance.replica, status: 'unproved' } });
  }
  return { ...cluster, instances };
};

const BOTH_REPLICAS = ['node02', 'node03'];

it.each<[label: string, unprovedBefore: string[], target: string, unprovedAfter: string[], waits: boolean]>([
  ['has caught up', [], 'app@node02', [], false],
  ['was current before', [], 'app@node03', ['node02'], true],
  ['was restarted', ['node02'], 'app@node02', ['node02'], true],
  ['was restarted with its node', ['node02'], 'node02', ['node02'], true],
  ['was restarted, and whose peer was current before', ['node02'], 'app@node02', BOTH_REPLICAS, true],
  ['was neither current nor restarted', ['node02'], 'app@node03', ['node02'], false],
  ['only shares its node with the target', ['node02'], 'dump@node02', ['node02'], false],
  ['belongs to a group that never shows its progress', BOTH_REPLICAS, 'app@node02', BOTH_REPLICAS, false],
])(
  'the health gate waits only for replicas that are expected to catch up: a replica that %s',
  (_, unprovedBefore, target, unprovedAfter, waits) => {
    const cluster = clusterWithUnprovedReplicas(unprovedAfter);
    const baseline = baselineOf(cluster, baselineOf(clusterWithUnprovedReplicas(unprovedBefore)), [
      targetOf(target),
    ]);
    expect(whyGateIsClosed(baseline, cluster, 0, new Set(), [])).toBe(
      waits ? 'waiting for app on node02 to catch up with its leader' : undefined,
    );
  },
);

it('does not wait for a replica that has become the primary', () => {
  const promoted = clusterWithMembers('failover', 'healthy replica, healthy primary, healthy replica');
  expect(
    whyGateIsClosed(baselineOf(clusterWithUnprovedReplicas([])), promoted, 0, new Set(), []),
  ).toBeUndefined();
});
