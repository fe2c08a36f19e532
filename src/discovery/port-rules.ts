/** The rules for which listening ports discovery may probe and put into a topology. Pure. */

import type { StartTlsProtocol } from '../model/checks/kinds.ts';
import type { NodeName } from '../model/inventory.ts';
import { isUsualTlsPort } from '../observe/servers/addresses.ts';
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

/**
 * The well-known ports of other protocols, which never get HTTP unless a web server's configuration or the description
 * of a known program says so. A port that web applications often borrow, such as 5000 or 9000, is not listed.
 */
const PORTS_BY_PROTOCOL: Readonly<Record<string, readonly number[]>> = {
  logins: [22, 23, 512, 513, 3389, 5900],
  mail: [24, 25, 106, 110, 119, 143, 465, 563, 587, 783, 993, 995, 4190],
  kerberos: [88, 464, 543, 544, 749, 754],
  directories: [49, 113, 389, 636, 1812, 1813, 3268, 3269],
  names: [43, 53, 853, 953, 5353, 5355],
  files: [20, 21, 111, 135, 137, 139, 445, 515, 548, 873, 988, 989, 990, 2049, 3260, 3690, 9418, 20048],
  storage: [3300, 6789, 24007],
  network: [179, 199, 647, 847, 1194, 1723, 4460, 5060, 5061],
  monitoring: [514, 601, 2003, 4949, 5666, 6514, 10050, 10051],
  databases: [1433, 1521, 3306, 5432, 6379, 6432, 9042, 11211, 16379, 26379, 27017],
  brokers: [1883, 4222, 4369, 5222, 5269, 5671, 5672, 6667, 8883, 9092, 25672, 61613, 61616],
  clusters: [2181, 2888, 3888, 6641, 6642, 6817, 6818, 6819],
};
export const NON_HTTP_PORTS: ReadonlySet<number> = new Set(Object.values(PORTS_BY_PROTOCOL).flat());

/** The usual ports of protocols that begin with a TLS handshake, such as IMAPS, LDAPS and AMQPS. */
const TLS_PORTS: ReadonlySet<number> = new Set([
  465, 563, 636, 853, 990, 993, 995, 2376, 3269, 4460, 5061, 5223, 5671, 6380, 6514, 6697, 8883, 15671, 61617,
]);

/** Whether a handshake may be the first thing that is sent to the port. */
export const isTlsByConvention = (port: number): boolean => isUsualTlsPort(port) || TLS_PORTS.has(port);

const STARTTLS_PORTS: Readonly<Record<number, StartTlsProtocol>> = {
  21: 'ftp',
  25: 'smtp',
  110: 'pop3',
  143: 'imap',
  587: 'smtp',
  5432: 'postgresql',
};

/**
 * The protocol in which the port may be asked for TLS. A load balancer would only pass the request on, and MariaDB gets
 * nothing but logins on any port.
 */
export const startTlsProtocolOf = (
  { software }: DraftService,
  port: number,
): StartTlsProtocol | undefined => {
  const kinds = new Set(software?.checks.map(({ kind }) => kind));
  if (software?.isLoadBalancer || software?.configuration || kinds.has('mariadb') || kinds.has('mysql'))
    return undefined;
  return kinds.has('postgresql') && !kinds.has('http') ? 'postgresql' : STARTTLS_PORTS[port];
};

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
