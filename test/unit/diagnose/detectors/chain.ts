/** Reads the chain of evidence that the page of an instance shows. */

import { evidenceChainThrough } from '../../../../src/diagnose/clues/evidence.ts';
import type { Cluster } from '../../../../src/model/cluster.ts';
import type { Evidence } from '../../../../src/model/finding.ts';
import type { InstanceId } from '../../../../src/model/inventory.ts';

export const evidenceChainOf = (cluster: Cluster, id: InstanceId): readonly Evidence[] => {
  const instance = cluster.instances.get(id);
  if (instance === undefined) throw new Error(`the cluster has no instance ${id}`);
  return evidenceChainThrough(cluster, instance);
};
