/** Lists the nodes of a large cluster that are not healthy, each with what is wrong there. Pure. */

import { worst } from '../../diagnose/health/rollup.ts';
import type { Verdict } from '../../model/cluster.ts';
import { FAULT_KINDS, type Fleet, NODE_FAULT_KINDS } from '../../model/fleet.ts';
import type { NodeName } from '../../model/inventory.ts';
import type { Topology } from '../../model/topology.ts';
import { filterOf } from './filter.ts';

export type FleetRow = {
  readonly node: NodeName;
  readonly group: string;
  readonly verdict: Verdict;
  /** "FlashDNS is stopped, IAM failed". */
  readonly message: string;
};

/** Returns a row for each node that a fault names. Faults of whole nodes come first. */
export const fleetRows = ({ faults, nodeFaults }: Fleet, { services }: Topology): readonly FleetRow[] => {
  const titles = new Map(services.map(({ name, title }) => [name, title]));
  const rows = new Map<NodeName, FleetRow>();
  for (const { node, group, kind } of nodeFaults) {
    if (node === undefined) continue;
    const { verdict, one: singularText } = NODE_FAULT_KINDS[kind];
    rows.set(node, { node, group, verdict, message: singularText });
  }
  for (const [node, serviceFaults] of Map.groupBy(faults, (fault) => fault.node)) {
    // A fault of the node itself replaces the faults of its services, which are then only unknown.
    if (node === undefined || rows.has(node)) continue;
    const text = serviceFaults
      .map(({ service, kind }) => `${titles.get(service)} ${FAULT_KINDS[kind].one}`)
      .join(', ');
    rows.set(node, {
      node,
      message: text,
      group: serviceFaults[0]?.group ?? '',
      verdict: worst(serviceFaults.map(({ kind }) => FAULT_KINDS[kind].verdict)),
    });
  }
  return [...rows.values()];
};

const NODE_NAME = /^[A-Za-z\d][\w.:-]*$/u;

/** The rows that pass the filter. If none does, the filter may be the name of a healthy node, which is then offered. */
export const filteredRows = (rows: readonly FleetRow[], filterText: string): readonly FleetRow[] => {
  const matches = filterOf(filterText);
  if (matches === undefined) return rows;
  const matchingRows = rows.filter(({ node, group, message }) =>
    matches(`${node} ${group} ${message}`, [group]),
  );
  const node = filterText.trim();
  return matchingRows.length > 0 || !NODE_NAME.test(node)
    ? matchingRows
    : [{ node, group: '', verdict: 'unknown', message: 'has no known fault, if there is such a node' }];
};
