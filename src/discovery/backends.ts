/**
 * Relates services to the backends of a load balancer. One balancer may stand in front of both an API and the database
 * that this API calls, so a dependency on it, or of it, concerns only some of its backends. Pure.
 */

import type { DraftService } from './draft.ts';
import { soleBackendOf } from './listeners.ts';
import type { createAddressIndex, NodeFindings } from './node-findings.ts';
import { configurationOn } from './server-configuration.ts';

type NodeAt = ReturnType<typeof createAddressIndex>['nodeAt'];

/** A backend with the services that its servers belong to. `isSole`: it gets all connections of its listener. */
export type ResolvedBackend = {
  readonly name: string;
  readonly services: readonly string[];
  readonly isSole: boolean;
};

/** The backends of a service on each of its nodes; empty unless it is a balancer whose configuration was read. */
export const resolveBackends = (
  balancer: DraftService,
  allServices: readonly DraftService[],
  nodes: readonly NodeFindings[],
  nodeAt: NodeAt,
): readonly ResolvedBackend[] =>
  [...balancer.ports.keys()].flatMap((node) =>
    (configurationOn(nodes, node, balancer)?.listeners ?? []).flatMap((listener) =>
      listener.backends.flatMap((backend) => {
        const servesAny = ({ ports }: DraftService): boolean =>
          backend.servers.some(({ host, port }) =>
            ports
              .get(nodeAt(node, host) ?? '')
              ?.some((servicePort) => (port ? servicePort === port : listener.ports.includes(servicePort))),
          );
        const services = allServices.filter(servesAny).map(({ name }) => name);
        const isSole = soleBackendOf(listener) === backend;
        return backend.servers.length > 0 ? { name: backend.name, services, isSole } : [];
      }),
    ),
  );

const namesOf = (backends: readonly ResolvedBackend[]) =>
  [...new Set(backends.map(({ name }) => name))].toSorted();

/** The backends in which a service has its servers. */
export const backendsWith = (backends: readonly ResolvedBackend[], service: string): readonly string[] =>
  namesOf(backends.filter(({ services }) => services.includes(service)));

/**
 * The backends that a client of the balancer may call. A connection to a listener with one backend makes the client
 * need the services behind it, so such a backend is ruled out if the client needs none of them.
 */
export const backendsCalledBy = (
  backends: readonly ResolvedBackend[],
  { needs }: DraftService,
): readonly string[] =>
  namesOf(
    backends.filter(
      ({ services, isSole }) => !isSole || services.length === 0 || services.some((name) => needs.has(name)),
    ),
  );
