/** Orders the services of a topology for judging, so that every cause is judged before its symptoms. */

import { fieldsOf } from '../checks/kinds.ts';
import type { Service, ServiceName, Topology } from '../topology.ts';
import { type Dependency, dependenciesOf, isHard, needsOf } from './graph.ts';
import { servicesAlike } from './same-unit.ts';

export type DependencyOrder = {
  readonly service: Service;
  /** The services that this one requires on its own node. */
  readonly requires: readonly ServiceName[];
  /** The entries of `requires` whose unit is another service on some nodes: each counts only where it runs. */
  readonly onlyHere: ReadonlySet<ServiceName>;
  /** The services that this one needs on any node. */
  readonly needs: readonly ServiceName[];
  /** Like `needs`, but the service works without them, only worse. */
  readonly helpful: readonly ServiceName[];
  /** The services that this one probably needs. */
  readonly guesses: readonly ServiceName[];
  /** No file describes the cluster. */
  readonly isFound: boolean;
};

/** The services whose connection state this service reports in its health answers. */
const linkedServices = (service: Service): ServiceName[] =>
  service.checks
    .flatMap(fieldsOf)
    .flatMap((field) => (field.role === 'link' && field.service !== undefined ? [field.service] : []));

/**
 * Every service once, dependencies before dependents. A dependency cycle is cut where it closes: of its services, the
 * one that comes first in `entries` comes last.
 */
export const dependencyOrderOf = (topology: Topology, entries: readonly Service[]): DependencyOrder[] => {
  const services = new Map(topology.services.map((service) => [service.name, service]));
  const alike = servicesAlike(topology);
  const ordered = new Map<ServiceName, DependencyOrder>();
  const entered = new Set<ServiceName>();
  const visit = (name: ServiceName): void => {
    const service = services.get(name);
    if (service === undefined || entered.has(name)) return;
    entered.add(name);
    const hard = dependenciesOf(topology, name).filter(isHard);
    for (const other of [...hard.map((dependency) => dependency.service), ...linkedServices(service)])
      visit(other);
    service.mayNeed?.forEach(visit);
    const named = (kind: Dependency['by']) =>
      hard.flatMap((dependency) => (dependency.by === kind ? dependency.service : []));
    const { vital, helpful } = needsOf(topology, { needs: named('needs') });
    const requires = named('requires');
    const onlyHere = new Set(requires.filter((other) => alike.has(other)));
    const guessed = needsOf(topology, { needs: service.mayNeed ?? [] });
    ordered.set(name, {
      service,
      requires,
      onlyHere,
      needs: vital,
      guesses: guessed.vital,
      helpful: [...helpful, ...guessed.helpful],
      isFound: topology.isFound === true,
    });
  };
  for (const service of entries) visit(service.name);
  return [...ordered.values()];
};
