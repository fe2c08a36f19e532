/** Derives dependencies from known software, connections, configuration files and `After=`. Pure. */

import { baseName } from '../config/topology/known.ts';
import type { Need } from '../config/topology/schema.ts';
import { closure } from '../model/topology/graph.ts';
import { fits, systemdName } from '../model/topology/service-units.ts';
import { backendsCalledBy, backendsWith, type ServedBackend, servedBackends } from './backends.ts';
import { configurationOn } from './configuration.ts';
import { type Draft, type DraftService, isLoopback, type NodeFindings, placesOf } from './draft.ts';

export type FoundNeed = { readonly need: Need; readonly source: string };

type Nodes = readonly NodeFindings[];
type Source = (service: DraftService, all: readonly DraftService[], nodes: Nodes) => readonly FoundNeed[];

const found = (service: string, source: string, sameNode = false, guess = false): FoundNeed => ({
  need: { service, ...(sameNode && { sameNode }), ...(guess && { guess }) },
  source,
});

const shareNode = (one: DraftService, other: DraftService): boolean =>
  [...one.ports.keys()].some((node) => other.ports.has(node));

const fromKnownSoftware: Source = (service, all) =>
  (service.known?.needs ?? []).flatMap((written) => {
    const { unit, sameNode, guess } = typeof written === 'string' ? { unit: written } : written;
    const fitting = all.filter(
      (other) =>
        (other.known?.units.includes(unit) || baseName(systemdName(other.unit.unit)) === unit) &&
        (!sameNode || shareNode(service, other)),
    );
    // If several services fit, it is unknown which one is used.
    const isGuess = guess || fitting.length > 1;
    return fitting.map(({ name }) => found(name, 'usual for this software', sameNode, isGuess));
  });

const fromConnections: Source = ({ needs, sameNodeNeeds }) =>
  // The order in which the connections were seen is left to chance.
  [...needs]
    .toSorted(([a], [b]) => a.localeCompare(b))
    .map(([name, count]) => found(name, `connections seen: ${count}`, sameNodeNeeds?.includes(name)));

/**
 * Guesses the service that listens on a Unix socket. Only root can ask the kernel, but sockets and their folders are
 * usually named after their unit or program. Undefined unless exactly one service fits.
 */
const socketOwner = (path: string, services: readonly DraftService[]): DraftService | undefined => {
  const folder = /^(?:\/var)?\/run\/([\w-]{3,})/u.exec(path)?.[1];
  const parts = path.replace(/\.sock(?:et)?$/u, '').split('/');
  const exact = services.filter(({ unit }) => parts.includes(baseName(unit.unit)));
  const alike = services.filter(
    ({ unit }) => folder && (unit.unit.startsWith(folder) || unit.program === folder),
  );
  const [only, ...others] = exact.length > 0 ? exact : alike;
  return others.length === 0 ? only : undefined;
};

/** An upstream is a guess, because a configuration names it whether or not requests are passed to it. */
const fromConfiguration: Source = (service, all, nodes) => {
  if (service.known?.configuration === undefined) return [];
  const { nodeAt } = placesOf(nodes);
  const needs = [...service.ports.keys()].flatMap((node) =>
    (configurationOn(nodes, node, service)?.upstreams ?? []).flatMap(({ host = '', port = 80, path }) => {
      const target = path ? node : (nodeAt(node, host) ?? '');
      const there = all.filter(({ ports }) => ports.has(target));
      const owner = path
        ? socketOwner(path, there)
        : there.find((one) => one.ports.get(target)?.includes(port));
      return owner ? found(owner.name, 'named in its configuration', !!path || isLoopback(host), true) : [];
    }),
  );
  // The first need for a service counts, and one on another node must win.
  return needs.toSorted((a, b) => Number(!!a.need.sameNode) - Number(!!b.need.sameNode));
};

/** `After=` may be the only sign of a dependency that is reached over a Unix socket. */
const fromOrdering: Source = (service, all) =>
  all
    .filter(
      (other) => service.unit.after.some((unit) => fits(other.unit.unit, unit)) && shareNode(service, other),
    )
    .map(({ name }) => found(name, 'After=', true, true));

const fromClosedConnections: Source = ({ mayCall = [] }) =>
  mayCall.map((name) => found(name, 'closed connections from its node', false, true));

/** The sources of dependencies, the most reliable first. */
const SOURCES: readonly Source[] = [
  (...all) => fromKnownSoftware(...all).filter(({ need }) => !need.guess),
  fromConnections,
  fromConfiguration,
  fromOrdering,
  fromKnownSoftware,
  fromClosedConnections,
];

/** Limits a dependency of a load balancer, or on one, to the backends that it concerns. */
const withBackends = (
  { need, source }: FoundNeed,
  service: DraftService,
  balancers: ReadonlyMap<string, readonly ServedBackend[]>,
): FoundNeed => {
  const [own = [], called = []] = [balancers.get(service.name), balancers.get(need.service)];
  const backends = own.length > 0 ? backendsWith(own, need.service) : backendsCalledBy(called, service);
  return { need: backends.length > 0 ? { ...need, backends: [...backends] } : need, source };
};

/**
 * Returns the dependencies by service name, except for the units that a service already `requires`. A dependency that
 * would close a cycle is omitted, because in a cycle a symptom may be mistaken for the cause. Dependencies on a load
 * balancer are added last, so that a service behind it keeps only its dependency on the service that it calls through it.
 */
export const needsIn = (
  { services }: Draft,
  nodes: Nodes,
  requires: (service: DraftService) => readonly string[],
): ReadonlyMap<string, readonly FoundNeed[]> => {
  const byUnit = Map.groupBy(services, ({ unit }) => unit.unit);
  const required = (service: DraftService): string[] =>
    requires(service).flatMap((unit) => byUnit.get(unit)?.map(({ name }) => name) ?? []);
  const dependencies = new Map(services.map((service) => [service.name, required(service)]));
  const needs = new Map(services.map(({ name }): [string, FoundNeed[]] => [name, []]));
  const leadsTo = (from: string, to: string): boolean =>
    closure([from], (one) => dependencies.get(one) ?? []).includes(to);
  const { nodeAt } = placesOf(nodes);
  const balancers = new Map(services.map((one) => [one.name, servedBackends(one, services, nodes, nodeAt)]));
  const candidates = SOURCES.flatMap((source) =>
    services
      .filter(({ known }) => !known?.observes || source === fromKnownSoftware)
      .flatMap((service) => source(service, services, nodes).map((one) => ({ service, ...one }))),
  );
  const isOnBalancer = ({ need }: FoundNeed): number => Math.sign(balancers.get(need.service)?.length ?? 0);
  for (const { service, ...one } of candidates.toSorted((a, b) => isOnBalancer(a) - isOnBalancer(b))) {
    const [name, other] = [service.name, one.need.service];
    if (dependencies.get(name)?.includes(other) || leadsTo(other, name)) continue;
    dependencies.get(name)?.push(other);
    needs.get(name)?.push(withBackends(one, service, balancers));
  }
  return needs;
};
