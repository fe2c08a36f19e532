/** Counts the connections between the members of a service, from the socket tables of their nodes. */

import type { NodeName } from '../../model/inventory.ts';
import { hasUnit } from '../../model/topology/service-units.ts';
import type { Service } from '../../model/topology.ts';
import type { UnitConnection } from './sockets.ts';

/** A node that did not answer has no entry. */
export type ConnectionsByNode = ReadonlyMap<NodeName, readonly UnitConnection[]>;

/** Counts the peers of the service's units on a node. A connection counts only if the service holds both its ends. */
export const countPeers = (connections: ConnectionsByNode, service: Service, node: NodeName): number => {
  const connectionsOn = (one: NodeName) =>
    (connections.get(one) ?? []).filter(({ unit }) => hasUnit(service, unit));
  const unitByEnds = new Map(
    connectionsOn(node).map(({ unit, local, remote }) => [`${local} ${remote}`, unit]),
  );
  const links = [...connections.keys()]
    .filter((peer) => peer !== node)
    .flatMap((peer) =>
      connectionsOn(peer).flatMap(({ local, remote }) => {
        const unit = unitByEnds.get(`${remote} ${local}`);
        return unit === undefined ? [] : `${unit} ${peer}`;
      }),
    );
  return new Set(links).size;
};
