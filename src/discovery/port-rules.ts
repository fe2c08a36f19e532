/** The rules for which listening ports discovery may probe and put into a topology. Pure. */

import type { NodeName } from '../model/inventory.ts';
import type { DraftService } from './draft.ts';
import type { FoundUnit } from './found-unit.ts';

const MARIADB_PORT = 3306;

/**
 * Whether a connection to this port of the unit may end at MariaDB, directly or through HAProxy. MariaDB logs each
 * connection without a login, and blocks a host that makes many, also a load balancer that only passes them on.
 */
export const mayLeadToMariadb = (unit: FoundUnit | undefined, port: number): boolean =>
  port === MARIADB_PORT ||
  (unit?.configuration?.listeners ?? [])
    .filter(({ ports }) => ports.includes(port))
    .flatMap(({ backends }) => backends.flatMap(({ servers }) => servers))
    .some((server) => server.port === MARIADB_PORT);

/** The registered ports of FTP, ssh, mail, DNS, RPC, LDAP, SMB, NFS, databases and brokers. They never get HTTP. */
export const NON_HTTP_PORTS: ReadonlySet<number> = new Set([
  21, 22, 24, 25, 53, 110, 111, 143, 389, 445, 465, 587, 636, 993, 995, 1883, 2049, 5432, 5672, 6379, 11211,
  25672,
]);

/** The start of Linux's ephemeral port range. A program gets a different one of these ports at each start. */
export const FIRST_EPHEMERAL_PORT = 32_768;

/** Returns the stable ports of a service on a node: those that it has on every node, or else the non-ephemeral ones. */
export const stablePorts = (ports: DraftService['ports'], node: NodeName): readonly number[] => {
  const nodePorts = ports.get(node) ?? [];
  const portLists = [...ports.values()].filter(({ length }) => length > 0);
  const commonPorts = nodePorts.filter((port) => portLists.every((other) => other.includes(port)));
  if (portLists.length > 1 && commonPorts.length > 0) return commonPorts;
  const fixedPorts = nodePorts.filter((port) => port < FIRST_EPHEMERAL_PORT);
  return fixedPorts.length > 0 ? fixedPorts : nodePorts;
};
