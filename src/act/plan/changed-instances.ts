/** Finds the instances that planned changes concern. Pure. */

import type { Cluster, InstanceState } from '../../model/cluster.ts';
import { changedUnits, type PlannedChange } from '../../model/planned-change.ts';
import { instancesWithUnits } from '../../model/topology/shared-unit-names.ts';

/** Returns the instances of the units that `unitsOf` selects from the changes, each once. */
export const changedInstances = (
  cluster: Cluster,
  changes: readonly PlannedChange[],
  unitsOf = changedUnits,
): readonly InstanceState[] =>
  [...Map.groupBy(changes, ({ node }) => node)].flatMap(([node, nodeChanges]) =>
    instancesWithUnits(cluster, node, unitsOf(nodeChanges)),
  );
