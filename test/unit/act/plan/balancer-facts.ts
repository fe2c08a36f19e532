/** Builds what is read from an HAProxy with the backend `web`. */

import type { PoolServer, UnusableServer } from '../../../../src/model/backends.ts';
import type { Observation } from '../../../../src/model/observation.ts';
import { START_MS } from '../../diagnose/world.ts';

/** The server of a node, at the address that the node has in every test cluster. */
export const poolServer = (node: string, fields: Partial<PoolServer> = {}): PoolServer => ({
  name: `web-${node}`,
  hosts: [`10.0.0.${Number(node.slice(-2))}`],
  ports: [80],
  isBackup: false,
  isDisabled: false,
  ...fields,
});

/** The configuration of the balancer on `node` lists these servers. */
export const configuredServers = (node: string, servers: readonly PoolServer[]): Observation => ({
  kind: 'pools',
  node,
  response: [{ unit: 'haproxy.service', pools: [{ name: 'web', servers }] }],
});

/** The log of the balancer on `node` gives these states, by the node of the server. */
export const loggedServers = (
  node: string,
  states: Readonly<Record<string, UnusableServer['state']>> = {},
): Observation => {
  const unusable = Object.entries(states).map(([server, state]) => ({
    name: `web-${server}`,
    state,
    sinceMs: START_MS,
  }));
  const backends = unusable.length === 0 ? [] : [{ name: 'web', usable: 1, usual: 2, unusable }];
  return { kind: 'backends', node, response: [{ unit: 'haproxy.service', invocation: 'first', backends }] };
};

/** The log of the balancer on `node` says that the server of `serverNode` has been drained since `sinceMs`. */
export const loggedDrain = (node: string, serverNode: string, sinceMs: number): Observation => {
  const { name, hosts, ports } = poolServer(serverNode);
  const backends = [
    { name: 'web', usable: 1, usual: 2, unusable: [{ name, state: 'maintenance', sinceMs } as const] },
  ];
  const drained = [{ backend: 'web', name, sinceMs, hosts, ports }];
  return {
    kind: 'backends',
    node,
    response: [{ unit: 'haproxy.service', invocation: 'first', backends, drained }],
  };
};
