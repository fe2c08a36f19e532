/** Compares the command lines of two instances. A worker for another queue is healthy, but replaces nobody. Pure. */

import type { Cluster, InstanceState } from '../../model/cluster.ts';
import { hasUnit } from '../../model/topology/service-units.ts';
import type { Service } from '../../model/topology.ts';
import type { CommandDigest } from '../../model/unit-contents-schema.ts';

/** Returns the commands of the instance's units at their last reading; undefined if they have not been read. */
const commandsOf = (
  { facts }: Cluster,
  service: Service,
  { node }: InstanceState,
): readonly CommandDigest[] | undefined => {
  const units = [...(facts.unitContents.get(node)?.commands ?? [])].filter(([unit]) =>
    hasUnit(service, unit),
  );
  return units.length === 0 ? undefined : units.flatMap(([, commands]) => commands);
};

const isSameCommand = (one: CommandDigest, other: CommandDigest): boolean =>
  one.length === other.length &&
  one.every((word, index) => word.some((digest) => other[index]?.includes(digest)));

/**
 * Returns the peers that run every command of the instance, apart from their own names and addresses. Only some peers
 * are read, and the others then do not count. All count until the first has been read, which precedes every command.
 */
export const peersWithSameCommands = (
  cluster: Cluster,
  service: Service,
  instance: InstanceState,
  peers: readonly InstanceState[],
): readonly InstanceState[] => {
  const commands = commandsOf(cluster, service, instance);
  if (commands === undefined || peers.every((peer) => commandsOf(cluster, service, peer) === undefined))
    return peers;
  return peers.filter((peer) => {
    const peerCommands = commandsOf(cluster, service, peer);
    return commands.every((command) => peerCommands?.some((other) => isSameCommand(command, other)));
  });
};
