/** Asks one node what its journal tells of its units. */
import type { JournalEvent } from '../diagnose/logs/model.ts';
import { unitEvents } from '../history/journals/unit-events.ts';
import type { ClusterNode } from '../model/inventory.ts';
import type { NodeUnits } from '../model/observation.ts';
import { watchedUnits } from '../model/topology/graph.ts';
import type { Topology } from '../model/topology.ts';
import type { Link } from '../observe/ssh/types.ts';
import { askChanges, type ChangesAsk } from '../observe/systemd/unit-changes.ts';

export type JournalOf = Omit<ChangesAsk, 'units'> & {
  readonly topology: Topology;
  readonly node: ClusterNode;
  /** Tells its clock, and which instances of templates it has. */
  readonly snapshot: NodeUnits;
};

/** Newest first. Undefined if the node does not answer, or if this account may not read its journal. */
export const askJournal = async (
  link: Link,
  { topology, node, snapshot, ...ask }: JournalOf,
): Promise<readonly JournalEvent[] | undefined> => {
  const records = await askChanges(link, { ...ask, units: watchedUnits(topology, node, snapshot) });
  return records && unitEvents(records, { node, services: topology.services, clock: snapshot });
};
