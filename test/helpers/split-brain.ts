/** Gives Chainfire two leaders: node01, which sees two members, and node03, which sees only itself. */

import { countVerdicts } from '../../src/diagnose/health/rollup.ts';
import { withSplit } from '../../src/diagnose/health/split.ts';
import type { Cluster, ServiceState } from '../../src/model/cluster.ts';

export const splitBrain = (cluster: Cluster): Cluster => {
  const instances = new Map(cluster.instances);
  for (const [node, clusterSize] of [
    ['node01', 2],
    ['node03', 1],
  ] as const) {
    const leader = instances.get(`chainfire@${node}`);
    if (leader === undefined) throw new Error('no such instance');
    instances.set(leader.id, { ...leader, memberRole: 'leader', clusterSize });
  }
  const chainfire = cluster.services.get('chainfire');
  if (chainfire?.quorum === undefined) throw new Error('no quorum');
  const faults = [{ kind: 'two-leaders', nodes: ['node01', 'node03'] }] as const;
  const split: ServiceState = {
    ...chainfire,
    verdict: 'down',
    reason: faults[0],
    quorum: { ...chainfire.quorum, faults },
  };
  const members = split.instances.flatMap((id) => instances.get(id) ?? []);
  for (const member of withSplit(members, split)) instances.set(member.id, member);
  const services = new Map(cluster.services).set('chainfire', split);
  return { ...cluster, instances, services, counts: countVerdicts(instances.values()) };
};
