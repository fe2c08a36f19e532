/** Finds out what the account may do on a node: from sudo, or from systemd and polkit where sudo is not used. */
import type { NodeRights } from '../../model/observation.ts';
import type { Topology, UnitName } from '../../model/topology.ts';
import type { Link } from '../ssh/types.ts';
import { askAccount } from './account-rights.ts';
import { askRights } from './sudo-rights.ts';

type WithoutTime<T> = T extends unknown ? Omit<T, 'atMs'> : never;

/** Never rejects. */
export const askNodeRights = async (
  link: Link,
  topology: Topology,
  units: readonly UnitName[],
  sudo: boolean,
  signal: AbortSignal,
): Promise<WithoutTime<NodeRights>> => {
  if (sudo) {
    const rights = await askRights(link, topology, units, signal);
    return rights === undefined ? { by: 'unknown' } : { by: 'sudo', ...rights };
  }
  const privilege = await askAccount(link, signal);
  return privilege === undefined ? { by: 'unknown' } : { by: 'account', privilege };
};
