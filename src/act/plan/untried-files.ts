/** Finds the files that a restart would read for the first time, and says when nothing would stand in after a bad one. Pure. */

import type { Plan } from '../../model/action.ts';
import { unitLabel } from '../../model/actions/action-name.ts';
import type { Cluster } from '../../model/cluster.ts';
import { membersOf, unitOn } from '../../model/lookup.ts';
import { serviceByUnit } from '../../model/topology/graph.ts';
import type { UnitName } from '../../model/topology.ts';
import { isUp } from '../../model/unit.ts';
import type { ActionContext, AffectedUnits } from './affected-units.ts';

type Restart = Pick<Plan, 'verb' | 'target' | 'units' | 'takesAlong'>;

/** The running units that the action restarts, each with the paths that have changed since its process started. */
export const untriedFiles = (
  cluster: Cluster,
  { verb, target: { node }, units, takesAlong }: Restart,
): readonly { readonly unit: UnitName; readonly paths: readonly string[] }[] =>
  (verb === 'restart' || verb === 'rerun' ? (cluster.facts.manifest.get(node)?.units ?? []) : []).flatMap(
    ({ unit, invocation, parts }) => {
      const now = unitOn(cluster, node, unit);
      const paths = parts.flatMap(({ path, isNewer }) => (isNewer ? path : []));
      const isRestarted =
        [...units, ...takesAlong].includes(unit) && isUp(now) && now?.invocation === invocation;
      return isRestarted && paths.length > 0 ? { unit, paths } : [];
    },
  );

/** A restart tries such files at the users' cost, unless another instance works and nothing on the node needs this one. */
export const untriedFileHazards = (input: ActionContext & AffectedUnits): readonly string[] => {
  const { cluster, topology, known, target, takesAlong } = input;
  return untriedFiles(cluster, input).flatMap(({ unit }) => {
    const service = serviceByUnit(topology, unit);
    if (service === undefined) return [];
    const members = membersOf(cluster, service.name);
    const works = members.filter(({ verdict }) => verdict === 'ok').map(({ node }) => node);
    // A new file may be the repair of an instance that does not work.
    if (!works.includes(target.node)) return [];
    const isNeededHere =
      service.impact.some(({ perNode }) => perNode) ||
      takesAlong.some((other) => other !== unit && serviceByUnit(topology, other) !== undefined) ||
      topology.services.some(
        ({ name, sameNode }) => known?.services.includes(name) && sameNode?.includes(service.name),
      );
    return works.length > 1 && !isNeededHere
      ? []
      : `${unitLabel(unit)} on ${target.node} would start with changed files, and nothing stands in if that fails`;
  });
};
