/** Orders the services of a topology for evaluation, so that every cause is evaluated before its symptoms. */

import { fieldsOf } from '../checks/kinds.ts';
import type { Service, ServiceName, Topology } from '../topology.ts';
import { type Dependency, dependenciesOf, isHardDependency, needsOf } from './graph.ts';
import { servicesSharingUnit } from './shared-unit-names.ts';

export type DependencyOrder = {
  readonly service: Service;
  /** The services that this one requires on its own node. */
  readonly requires: readonly ServiceName[];
  /** The entries of `requires` whose unit is another service on some nodes: each counts only where it runs. */
  readonly nodeSpecificRequires: ReadonlySet<ServiceName>;
  /** The services that this one needs on any node. */
  readonly needs: readonly ServiceName[];
  /** Like `needs`, but the service works without them, only worse. */
  readonly optionalNeeds: readonly ServiceName[];
  /** The services that this one probably needs. */
  readonly guessedNeeds: readonly ServiceName[];
  /** No file describes the cluster. */
  readonly isDiscovered: boolean;
};

/** The services whose connection state this service reports in its health answers. */
const connectedServices = (service: Service): ServiceName[] =>
  service.checks
    .flatMap(fieldsOf)
    .flatMap((field) => (field.role === 'connection' && field.service !== undefined ? [field.service] : []));

/**
 * Every service once, dependencies before dependents. A dependency cycle is cut where it closes: of its services, the
 * one that comes first in `entries` comes last.
 */
export const dependencyOrderOf = (topology: Topology, entries: readonly Service[]): DependencyOrder[] => {
  const services = new Map(topology.services.map((service) => [service.name, service]));
  const sharingUnit = servicesSharingUnit(topology);
  const ordered = new Map<ServiceName, DependencyOrder>();
  const visited = new Set<ServiceName>();
  const visit = (name: ServiceName): void => {
    const service = services.get(name);
    if (service === undefined || visited.has(name)) return;
    visited.add(name);
    const hardDependencies = dependenciesOf(topology, name).filter(isHardDependency);
    for (const other of [
      ...hardDependencies.map((dependency) => dependency.service),
      ...connectedServices(service),
    ])
      visit(other);
    service.mayNeed?.forEach(visit);
    const hardDependenciesBy = (kind: Dependency['by']) =>
      hardDependencies.flatMap((dependency) => (dependency.by === kind ? dependency.service : []));
    const { vital, helpful } = needsOf(topology, { needs: hardDependenciesBy('needs') });
    const requires = hardDependenciesBy('requires');
    const nodeSpecificRequires = new Set(requires.filter((other) => sharingUnit.has(other)));
    const guessedNeeds = needsOf(topology, { needs: service.mayNeed ?? [] });
    ordered.set(name, {
      service,
      requires,
      nodeSpecificRequires,
      needs: vital,
      guessedNeeds: guessedNeeds.vital,
      optionalNeeds: [...helpful, ...guessedNeeds.helpful],
      isDiscovered: topology.isDiscovered === true,
    });
  };
  for (const service of entries) visit(service.name);
  return [...ordered.values()];
};
