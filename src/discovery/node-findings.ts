/** Defines what discovery has read from one node, and resolves addresses to nodes and listeners. Pure. */

import { type KnownSoftware, knownSoftware } from '../config/topology/known-software.ts';
import type { NodeName } from '../model/inventory.ts';
import type { HostPort } from '../observe/sockets/sockets.ts';
import type { FoundUnit } from './found-unit.ts';
import type { FoundSockets, Listener } from './node-queries.ts';

export type NodeFindings = {
  readonly node: NodeName;
  /** Host name or address by which the configuration knows it. */
  readonly address: string;
  readonly units: readonly FoundUnit[];
  /** The sockets, with the connections of all rounds so far; undefined until the node has listed them. */
  readonly sockets?: FoundSockets;
  /** The running units and open ports of the last answer, as `parseRunning` returns them. */
  readonly running?: ReadonlySet<string>;
  /** The node was asked for its sockets, and did not list them. */
  readonly hidesSockets?: boolean;
};

export const softwareOfUnit = ({ unit, program }: FoundUnit): KnownSoftware | undefined =>
  knownSoftware(unit, program);

export const tcpListenersOf = (unit: string, sockets: FoundSockets | undefined): readonly Listener[] =>
  (sockets?.listeners ?? []).filter((listener) => listener.unit === unit && listener.protocol === 'tcp');

export const isLoopback = (host: string): boolean => /^(?:127\.|::1$)/u.test(host);

export const isAnyAddress = (host: string): boolean => host === '0.0.0.0' || host === '::' || host === '*';

export type AddressIndex = ReturnType<typeof createAddressIndex>;

/** Finds the unit that a connection reaches, from the sockets of all nodes. */
export const createAddressIndex = (nodes: readonly NodeFindings[]) => {
  const currentAddresses = new Map(
    nodes.map(({ node, address, sockets }) => [node, new Set([address, ...(sockets?.addresses ?? [])])]),
  );
  const formerAddresses = new Map(
    nodes.map(({ node, sockets }) => [node, new Set(sockets?.formerAddresses)]),
  );
  const listeners = new Map(
    nodes.flatMap(({ node, sockets }) =>
      (sockets?.listeners ?? [])
        .filter(({ protocol }) => protocol === 'tcp')
        .map(
          (listener) =>
            [
              `${node} ${isAnyAddress(listener.host) ? '*' : listener.host} ${listener.port}`,
              listener,
            ] as const,
        ),
    ),
  );
  /** Container bridges have the same address on every node, so a shared address means the local node or none. */
  const nodeAt = (from: NodeName, host: string): NodeName | undefined => {
    if (isLoopback(host) || currentAddresses.get(from)?.has(host)) return from;
    const ownersIn = (addressesByNode: typeof currentAddresses): readonly NodeName[] =>
      [...addressesByNode].flatMap(([node, addresses]) => (addresses.has(host) ? [node] : []));
    const currentOwners = ownersIn(currentAddresses);
    const [owner, ...otherOwners] = currentOwners.length > 0 ? currentOwners : ownersIn(formerAddresses);
    return otherOwners.length === 0 ? owner : undefined;
  };
  return {
    /** The node to which this address leads from a node; undefined for hosts that are not watched. */
    nodeAt,
    /** The listener that a connection from a node to this address reaches; undefined for hosts that are not watched. */
    listenerAt: (from: NodeName, { host, port }: HostPort) => {
      const node = nodeAt(from, host);
      const listener = listeners.get(`${node} ${host} ${port}`) ?? listeners.get(`${node} * ${port}`);
      return node === undefined || listener === undefined ? undefined : { node, listener };
    },
  };
};
