/** Tells which way the checks of a node go. */
import type { ClusterFacts } from '../../model/cluster.ts';
import type { ClusterNode, NodeName } from '../../model/inventory.ts';

/** The way of the last checks; undefined before the first. A check with its own `host` says nothing of the others. */
export const wayOf = (node: NodeName, { checks }: Pick<ClusterFacts, 'checks'>): ClusterNode['via'] => {
  for (const { target, last } of checks.values())
    if (target.node === node && target.spec.host === undefined && last !== undefined)
      return last.fromNode === undefined ? 'direct' : 'ssh';
  return undefined;
};
