/**
 * Describes what a rerun did to the units that require the rerun unit or are ordered after it: which started, and which
 * are still dead. Pure.
 */

import { hasJob } from '../../diagnose/health/inactive-reason.ts';
import { skippedBy } from '../../diagnose/health/skipped-start.ts';
import { deadUnits } from '../../diagnose/health/units-to-start.ts';
import { unitLabel } from '../../model/actions/action-name.ts';
import type { ClusterNode } from '../../model/inventory.ts';
import type { NodeUnits, UnitFacts } from '../../model/observation.ts';
import { sentenceList } from '../../model/text/durations.ts';
import { requiredBy } from '../../model/topology/graph.ts';
import { topologyOn } from '../../model/topology/same-unit.ts';
import type { Topology, UnitName } from '../../model/topology.ts';

/** The units that require it, directly or indirectly, then those ordered after it. */
const behind = (topology: Topology, unit: UnitName): readonly UnitName[] => {
  const own = topology.firstBoot.steps.find((step) => step.unit === unit);
  const after = [...topology.services, ...topology.firstBoot.steps].filter((other) =>
    other.after.includes(unit),
  );
  return [
    ...new Set([...requiredBy(topology, unit), ...after.map((other) => other.unit), ...(own?.before ?? [])]),
  ];
};

const describe = (units: readonly UnitName[], one: string, many: string, rest = ''): readonly string[] =>
  units.length === 0
    ? []
    : [`${sentenceList(units.map(unitLabel))} ${units.length === 1 ? one : many}${rest}`];

/**
 * For example "; iam-initial-setup is starting; flaredb-cluster-join stays dead: a bring-up starts it". Empty when none
 * of these units has changed.
 */
export const aftermathText = (
  whole: Topology,
  node: ClusterNode,
  unit: UnitName,
  before: NodeUnits | undefined,
  after: NodeUnits,
): string => {
  const topology = topologyOn(whole, node);
  const { starts } = deadUnits(topology, node, after, undefined);
  const factsIn = (snapshot: NodeUnits | undefined, name: UnitName): UnitFacts | undefined =>
    snapshot?.units.find((candidate) => candidate.unit === name);
  const isUp = factsIn(after, unit)?.active === 'active';
  const up: UnitName[] = [];
  const starting: UnitName[] = [];
  const dead: UnitName[] = [];
  for (const name of behind(topology, unit)) {
    const now = factsIn(after, name);
    if (now === undefined || now.load !== 'loaded') continue;
    if (now.active === 'active') {
      const was = factsIn(before, name);
      // A unit that was already starting did not wait for the rerun unit.
      if (was !== undefined && was.active !== 'active' && was.active !== 'activating') up.push(name);
    } else if (hasJob(now) || now.active === 'activating') starting.push(name);
    else if (now.active === 'inactive' && (!isUp || (starts.includes(name) && skippedBy(now) === undefined)))
      dead.push(name);
  }
  const words = [
    ...describe(up, 'is up', 'are up'),
    ...describe(starting, 'is starting', 'are starting'),
    ...describe(
      dead,
      'stays stopped',
      'stay stopped',
      isUp ? `: bring up the node to start ${dead.length === 1 ? 'it' : 'them'}` : '',
    ),
  ];
  return words.map((text) => `; ${text}`).join('');
};
