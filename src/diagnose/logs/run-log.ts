/** Finds the log lines of the runs that an action started. Pure. */
import type { ClusterFacts } from '../../model/cluster.ts';
import type { NodeName } from '../../model/inventory.ts';
import type { LogLine } from '../../model/observation.ts';
import type { UnitName } from '../../model/topology.ts';

/** InvocationIDs by unit. */
export type Runs = ReadonlyMap<UnitName, string>;

/** The stored log lines of these runs, oldest first; empty when the node's journal is not read. */
export const runLog = (facts: ClusterFacts, node: NodeName, runs: Runs): readonly LogLine[] => {
  const logs = facts.pushed.get(node)?.logs;
  return [...runs]
    .flatMap(([unit, run]) => (logs?.get(unit) ?? []).filter((line) => line.invocation === run))
    .toSorted((one, other) => one.atMs - other.atMs);
};

/** The last line that the run's own processes logged; undefined when none is stored. */
export const lastMessages = (facts: ClusterFacts, node: NodeName, runs: Runs): string | undefined =>
  runLog(facts, node, runs).findLast((line) => line.from === 'unit')?.text;

/** True while the node pushes its journal lines. */
export const hearsLog = (facts: ClusterFacts, node: NodeName): boolean =>
  facts.pushed.get(node)?.feeds.journal?.state === 'live';
