/** Finds where a load balancer passes the connections to one of its ports. Pure. */

import type { Backend, Listener } from '../observe/servers/types.ts';

/** The backend that gets all connections of a listener; undefined if requests are routed to several. */
export const soleBackendOf = ({ backends }: Listener): Backend | undefined => {
  const [only, ...others] = backends.filter(({ servers }) => servers.length > 0);
  return others.length === 0 ? only : undefined;
};

/** The addresses to which a balancer passes every connection to this port; empty if they are not known. */
export const serversBehind = (listeners: readonly Listener[] | undefined, port: number) => {
  const listener = listeners?.find(({ ports }) => ports.includes(port));
  const { servers = [] } = (listener && soleBackendOf(listener)) ?? {};
  return servers.map((server) => ({ host: server.host, port: server.port ?? port }));
};
