/** Finds the unit that a connection reaches, from the sockets of all nodes. Pure. */
import type { NodeName } from '../../model/inventory.ts';
import type { FoundSockets, HostPort, Listener } from './node-answers.ts';

export const isLoopback = (host: string): boolean => /^(?:127\.|::1$)/u.test(host);
const isAnyAddress = (host: string): boolean => host === '0.0.0.0' || host === '::' || host === '*';

export type Places = {
  /** The node to which this address leads from `node`; undefined for hosts that are not watched. */
  readonly nodeAt: (node: NodeName, host: string) => NodeName | undefined;
  /** The listener that a connection from `node` to this address reaches; undefined for hosts that are not watched. */
  readonly reached: (
    node: NodeName,
    to: HostPort,
  ) => { readonly node: NodeName; readonly listener: Listener } | undefined;
};

export const placesOf = (
  found: readonly { readonly node: NodeName; readonly address: string; readonly sockets?: FoundSockets }[],
): Places => {
  const own = new Map(
    found.map(({ node, address, sockets }) => [node, new Set([address, ...(sockets?.addresses ?? [])])]),
  );
  const former = new Map(found.map(({ node, sockets }) => [node, new Set(sockets?.formerAddresses)]));
  const listeners = new Map(
    found.flatMap(({ node, sockets }) =>
      (sockets?.listeners ?? [])
        .filter(({ protocol }) => protocol === 'tcp')
        .map((one) => [`${node} ${isAnyAddress(one.host) ? '*' : one.host} ${one.port}`, one] as const),
    ),
  );
  /** Bridges for containers have the same address on every node: it means the own one, or nobody. */
  const nodeAt = (from: NodeName, host: string): NodeName | undefined => {
    if (isLoopback(host) || own.get(from)?.has(host)) return from;
    const having = (all: typeof own): readonly NodeName[] =>
      [...all].flatMap(([node, addresses]) => (addresses.has(host) ? [node] : []));
    const now = having(own);
    const [only, ...others] = now.length > 0 ? now : having(former);
    return others.length === 0 ? only : undefined;
  };
  return {
    nodeAt,
    reached: (from, { host, port }) => {
      const node = nodeAt(from, host);
      const listener = listeners.get(`${node} ${host} ${port}`) ?? listeners.get(`${node} * ${port}`);
      return node === undefined || listener === undefined ? undefined : { node, listener };
    },
  };
};
