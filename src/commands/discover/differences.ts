/** Compares the services that discovery has found on the nodes (the draft) with the configured topology. Pure. */

import type { Config } from '../../config/types.ts';
import type { DiscoveryResult } from '../../discovery/discovery-result.ts';
import type { DraftService } from '../../discovery/draft.ts';
import type { ClusterNode } from '../../model/inventory.ts';
import { sentenceList } from '../../model/text/phrases.ts';
import { dependenciesOf, isSystemOrJob, portsOf, stepByName } from '../../model/topology/graph.ts';
import { hasUnit, matchesUnitPattern, unitNames } from '../../model/topology/service-units.ts';
import { topologyOn } from '../../model/topology/shared-unit-names.ts';
import type { Service, Topology } from '../../model/topology.ts';

/** Whether the discovered service is one of the configured service's units, or an instance of its template. */
const matches = (service: Service, { unit: { unit } }: DraftService): boolean =>
  hasUnit(service, unit) || unitNames(service).some((name) => matchesUnitPattern(unit, name));

/** Returns the configured services that have the discovered unit. There may be several, on different nodes. */
const configuredMatches = (topology: Topology, draftService: DraftService): readonly Service[] =>
  topology.services.filter((service) => matches(service, draftService));

const discoveredMatches = (
  draftServices: readonly DraftService[],
  service: Service,
): readonly DraftService[] => draftServices.filter((draftService) => matches(service, draftService));

/** Reports that a service has appeared on a node, has left it, or listens on other ports there. */
const changesOnNode = (
  service: Service,
  matchingDrafts: readonly DraftService[],
  node: ClusterNode,
): readonly string[] => {
  const instance = `${service.name} on ${node.name}`;
  const isConfigured = node.services.includes(service.name);
  const isDiscovered = matchingDrafts.some(({ ports }) => ports.has(node.name));
  if (!isDiscovered) return isConfigured ? [`gone: ${instance}`] : [];
  if (!isConfigured) return [`new: ${instance}`];
  const openPorts = matchingDrafts.flatMap(({ ports }) => ports.get(node.name) ?? []);
  return portsOf(service)
    .map((port) => node.ports.get(port) ?? port)
    .filter((port) => openPorts.length > 0 && !openPorts.includes(port))
    .map((port) => `moved: ${instance} no longer listens on port ${port}, but on ${openPorts.join(', ')}`);
};

/** Reports connections without a configured dependency, and configured dependencies without a connection. */
const dependencyChanges = (
  service: Service,
  topology: Topology,
  draftServices: readonly DraftService[],
): readonly string[] => {
  const configuredNamesOf = (draftName: string): readonly string[] =>
    draftServices
      .filter(({ name }) => name === draftName)
      .flatMap((draftService) => configuredMatches(topology, draftService).map(({ name }) => name));
  const isDiscovered = (name: string): boolean =>
    topology.services.some(
      (candidate) => candidate.name === name && discoveredMatches(draftServices, candidate).length > 0,
    );

  const configuredDependencies = dependenciesOf(topology, service.name).map(
    (dependency) => dependency.service,
  );
  const serverDraftNames = new Set(
    discoveredMatches(draftServices, service).flatMap(({ needs }) => [...needs.keys()]),
  );
  // Each server that the service connects to may be any of several configured services.
  const namesPerServer = [...serverDraftNames].map(configuredNamesOf);
  const newServers = namesPerServer.filter(
    (names) => names.length > 0 && !names.some((name) => configuredDependencies.includes(name)),
  );
  const unusedDependencies = service.needs.filter(
    (name) => isDiscovered(name) && !namesPerServer.flat().includes(name),
  );
  return [
    ...newServers.map((names) => `new: ${service.name} connects to ${sentenceList(names, 'or')}`),
    ...unusedDependencies.map((name) => `gone: no connection from ${service.name} to ${name} was seen`),
  ];
};

/** Returns one line for each new or missing service, moved port, and new or missing connection. */
export const differences = (
  { topology, inventory }: Pick<Config, 'topology' | 'inventory'>,
  { draft, nodes }: DiscoveryResult,
): readonly string[] => {
  const nodesRead = new Set(nodes.map(({ node }) => node));
  const changesOf = (service: Service, draftService: DraftService): readonly string[] => {
    const matchingDrafts = discoveredMatches(draft.services, service);
    // A service with several units is compared only once.
    if (matchingDrafts[0] !== draftService) return [];
    const comparableNodes = inventory.nodes.filter(
      (node) => nodesRead.has(node.name) && topologyOn(topology, node).services.includes(service),
    );
    return [
      ...comparableNodes.flatMap((node) => changesOnNode(service, matchingDrafts, node)),
      ...dependencyChanges(service, topology, draft.services),
    ];
  };
  const changes = draft.services.flatMap((draftService): readonly string[] => {
    const { unit } = draftService.unit;
    if (stepByName(topology, unit) !== undefined) return [];
    const services = configuredMatches(topology, draftService);
    if (services.length > 0) return services.flatMap((service) => changesOf(service, draftService));
    return [`new: ${draftService.name} (${unit}) on ${[...draftService.ports.keys()].join(', ')}`];
  });
  const missingServices = topology.services.filter(
    (service) => !isSystemOrJob(service) && discoveredMatches(draft.services, service).length === 0,
  );
  return [...changes, ...missingServices.map(({ name, unit }) => `gone: ${name} (${unit}) runs on no node`)];
};
