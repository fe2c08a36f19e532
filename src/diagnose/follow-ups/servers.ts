/**
 * Explains why a running service cannot connect to a server on its own node. systemd forgets a unit that is neither
 * enabled nor running, so discovery has not found it. Pure.
 */

import type { Obstacle } from '../../logs/known-errors.ts';
import { unreachableServerIn } from '../../logs/known-errors.ts';
import type { ClusterHealth, InstanceState } from '../../model/cluster.ts';
import { isContainer } from '../../model/containers.ts';
import { followUpOn } from '../../model/follow-ups.ts';
import { unitOn } from '../../model/lookup.ts';
import { portsOf } from '../../model/topology/graph.ts';

/** The local port or socket at which the instance keeps finding no server. A container has a loopback of its own. */
export const missingServerOf = (
  { node, unit }: InstanceState,
  { facts }: ClusterHealth,
): string | undefined =>
  unit === undefined || isContainer(unit.unit)
    ? undefined
    : facts.logErrors
        .get(node)
        ?.errors.flatMap((error) => (error.unit === unit.unit && unreachableServerIn(error.text)) || [])[0];

/** Names the stopped unit that should be that server. A watched one has a finding of its own. */
export const idleServerObstacle = (instance: InstanceState, cluster: ClusterHealth): Obstacle | undefined => {
  const { idleServer } = followUpOn(cluster.facts, instance.node, instance.unit?.unit ?? '') ?? {};
  if (idleServer === undefined || unitOn(cluster, instance.node, idleServer.unit)) return undefined;
  const { unit, address, isDisabled } = idleServer;
  const hasWatchedServer = cluster.topology.services.some((service) =>
    portsOf(service).includes(Number(address)),
  );
  if (hasWatchedServer) return undefined;
  const place = address.endsWith('.sock') ? address : `port ${address}`;
  return {
    why: `${unit}, whose file names ${place}, is stopped${isDisabled ? ' and not enabled' : ''}`,
    remedy: `${isDisabled ? 'enable and start' : 'start'} ${unit}, if it is that server,`,
  };
};
