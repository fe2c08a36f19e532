/** Looks up dependencies between services, and lists the checks and units that an inventory calls for. Pure. */

import { appliesTo, checkKindOf } from '../checks/kinds.ts';
import type { CheckId, CheckTarget, ClusterNode, Inventory } from '../inventory.ts';
import { checkId, entryPointTarget, instanceId } from '../inventory.ts';
import type { NodeUnits } from '../observation.ts';
import type { CheckSpec, ImpactRow, Service, ServiceName, Step, Topology, UnitName } from '../topology.ts';
import { ENTRY_POINT_SERVICE, SYSTEM_LEVEL } from '../topology.ts';
import { expandUnitPatterns, hasUnit, matchesUnitPattern, unitNames } from './service-units.ts';

/**
 * A direct dependency between services: on the same node by Requires= or Wants=, or `needs` on any node. `may need`
 * is a guess. After= alone only orders.
 */
export type Dependency = {
  readonly service: ServiceName;
  readonly by: 'requires' | 'needs' | 'wants' | 'may need';
};

/**
 * Whether dependants still work without a service of this impact, as without a cache: its failure degrades some
 * capability, and loses none.
 */
export const isDispensable = (impact: readonly Pick<ImpactRow, 'severity'>[]): boolean =>
  impact.some(({ severity }) => severity === 'degraded') &&
  impact.every(({ severity }) => severity !== 'lost');

/** Splits a service's needs into those that it cannot work without, and those that only make it work better. */
export const needsOf = (
  topology: Topology,
  { needs }: Pick<Service, 'needs'>,
): { readonly vital: readonly ServiceName[]; readonly helpful: readonly ServiceName[] } => {
  const isHelpful = (name: ServiceName): boolean => {
    const service = serviceByName(topology, name);
    return service !== undefined && isDispensable(service.impact);
  };
  return { vital: needs.filter((name) => !isHelpful(name)), helpful: needs.filter(isHelpful) };
};

/** Whether the service is a system unit or a job. These are watched, but are not among the cluster's main services. */
export const isSystemOrJob = (service: Pick<Service, 'system' | 'job'> | undefined): boolean =>
  service?.system === true || service?.job === true;

/** Whether the service shares one row with the other system units while they are all healthy. */
export const isFolded = ({ system, level }: Service): boolean => system === true && level === SYSTEM_LEVEL;

export const mainServices = ({ services }: Pick<Topology, 'services'>): readonly Service[] =>
  services.filter((service) => !isSystemOrJob(service));

/** Whether the dependent service fails without the dependency. */
export const isHardDependency = ({ by }: Pick<Dependency, 'by'>): boolean =>
  by === 'requires' || by === 'needs';

/** A service in the tree of dependencies, drawn once, under its strongest dependency. */
export type DependencyNode = {
  readonly service: ServiceName;
  /** The kind of dependency on the parent; absent at a root. */
  readonly edge?: Dependency['by'];
  readonly children: readonly DependencyNode[];
};

export const serviceByName = (topology: Topology, name: ServiceName): Service | undefined =>
  topology.services.find((service) => service.name === name);

/**
 * The first service that has this unit. Several services may share a unit name. If the node is known, pass the result
 * of `topologyOn` as `topology`.
 */
export const serviceByUnit = (topology: Topology, unit: UnitName): Service | undefined =>
  topology.services.find((service) => hasUnit(service, unit));

/** The TCP ports that the topology lists or checks for a service. */
export const portsOf = ({ ports, checks }: Service): readonly number[] => [
  ...new Set([
    ...checks.flatMap((check) => (checkKindOf(check).protocol === 'tcp' && check.port) || []),
    ...ports.flatMap(({ port, protocol }) => (protocol === 'tcp' ? port : [])),
  ]),
];

/** The first-boot step with this unit or this short name. */
export const stepByName = (topology: Topology, name: string): Step | undefined =>
  topology.firstBoot.steps.find((step) => step.unit === name || step.name === name);

export const ownerOfUnit = (topology: Topology, unit: UnitName): Service | Step | undefined =>
  serviceByUnit(topology, unit) ?? stepByName(topology, unit);

export const isStep = (owner: Service | Step): owner is Step => 'remainAfterExit' in owner;

/** Whether the node runs this service or first-boot step. */
export const runsOn = (owner: Service | Step, node: Pick<ClusterNode, 'name' | 'services'>): boolean => {
  if (!isStep(owner)) return node.services.includes(owner.name);
  return (
    owner.nodes?.includes(node.name) ?? (owner.service === undefined || node.services.includes(owner.service))
  );
};

/** The proper name of a service; an unknown name stays as it is. */
export const serviceTitle = (topology: Topology, name: ServiceName): string =>
  serviceByName(topology, name)?.title ?? name;

/** `starts`, and everything that `next` leads to from them, directly or through others; nearest first. */
export const transitiveClosure = <T>(starts: Iterable<T>, next: (item: T) => Iterable<T>): T[] => {
  const visited = new Set(starts);
  // The iterator of a set also yields the items that are added meanwhile.
  for (const item of visited) {
    for (const successor of next(item)) visited.add(successor);
  }
  return [...visited];
};

/** The units that `unit` starts after: by its own After=, or by the Before= of a first-boot step. */
export const predecessorsOf = (topology: Topology, unit: UnitName): readonly UnitName[] => [
  ...(ownerOfUnit(topology, unit)?.after ?? []),
  ...topology.firstBoot.steps.flatMap((step) => (step.before.includes(unit) ? step.unit : [])),
];

export const requirementsOf = (topology: Topology, unit: UnitName): readonly UnitName[] =>
  ownerOfUnit(topology, unit)?.requires ?? [];

/**
 * Every unit that systemd stops and restarts together with `unit`, because it requires it directly or through others:
 * nearest first, services before first-boot steps at the same distance. `unit` itself is not included. `exists`:
 * whether the node has a unit; a missing one passes nothing on to its dependents.
 */
export const requiredBy = (
  topology: Topology,
  unit: UnitName,
  exists: (unit: UnitName) => boolean = () => true,
): UnitName[] => {
  // One unit of a service may require another one of it.
  const units = [...topology.services, ...topology.firstBoot.steps].flatMap((owner) =>
    unitNames(owner).map((name) => ({ name, requires: owner.requires })),
  );
  const visited = new Set([unit]);
  let frontier = [unit];
  while (frontier.length > 0) {
    const isInFrontier = (required: UnitName): boolean =>
      frontier.some((other) => matchesUnitPattern(other, required));
    frontier = units
      .filter(({ name, requires }) => !visited.has(name) && exists(name) && requires.some(isInFrontier))
      .map(({ name }) => name);
    for (const name of frontier) visited.add(name);
  }
  return [...visited].slice(1);
};

/** The services that this one depends on, hard ones first; an unknown name has none. */
export const dependenciesOf = (topology: Topology, name: ServiceName): Dependency[] => {
  const service = serviceByName(topology, name);
  if (service === undefined) return [];
  const dependencies = new Map<ServiceName, Dependency>();
  const add = (names: readonly ServiceName[], by: Dependency['by']): void => {
    for (const other of names)
      if (other !== name && !dependencies.has(other)) dependencies.set(other, { service: other, by });
  };
  // Several services may have the unit: which of them is meant depends on the node.
  const servicesOwning = (units: readonly UnitName[]) =>
    units
      .filter((unit) => !hasUnit(service, unit))
      .flatMap((unit) => topology.services.filter((candidate) => hasUnit(candidate, unit)))
      .map((candidate) => candidate.name);
  add(servicesOwning(service.requires), 'requires');
  add(service.needs, 'needs');
  add(servicesOwning(service.wants), 'wants');
  add(service.mayNeed ?? [], 'may need');
  return [...dependencies.values()];
};

/** The services that depend on this one directly, in topology order. */
export const dependentsOf = (topology: Topology, name: ServiceName): Dependency[] =>
  topology.services.flatMap((service) => {
    const dependency = dependenciesOf(topology, service.name).find((entry) => entry.service === name);
    return dependency === undefined ? [] : [{ service: service.name, by: dependency.by }];
  });

/** Every service that this one may call, directly or through others, nearest first, itself excluded. */
export const allDependencies = (topology: Topology, name: ServiceName): ServiceName[] =>
  transitiveClosure([name], (dependant) =>
    dependenciesOf(topology, dependant).map(({ service }) => service),
  ).slice(1);

/**
 * Every service without which this one cannot run: hard dependencies followed to the end, nearest first, itself
 * excluded.
 */
export const allHardDependencies = (topology: Topology, name: ServiceName): ServiceName[] =>
  transitiveClosure([name], (dependant) =>
    dependenciesOf(topology, dependant)
      .filter(isHardDependency)
      .map(({ service }) => service),
  ).slice(1);

/** Every service whose unit systemd starts only after this one's, directly or through others, itself excluded. */
export const startedAfter = (topology: Topology, name: ServiceName): ReadonlySet<ServiceName> => {
  const firstService = serviceByName(topology, name);
  const laterUnits = transitiveClosure(
    firstService === undefined ? [] : unitNames(firstService),
    (earlierUnit) =>
      topology.services
        .filter(({ after }) => after.some((unit) => matchesUnitPattern(earlierUnit, unit)))
        .flatMap(unitNames),
  );
  return new Set(
    topology.services
      .filter(
        (service) =>
          laterUnits.includes(service.unit) &&
          firstService !== undefined &&
          !hasUnit(firstService, service.unit),
      )
      .map((service) => service.name),
  );
};

/**
 * The dependencies as trees for drawing. Each service appears exactly once: under a service that it requires if there
 * is one, else under one that it wants; among several, under the deepest. Siblings and roots keep the topology's order.
 */
export const dependencyForest = (topology: Topology): DependencyNode[] => {
  const placed = new Map<ServiceName, { depth: number; parent?: Dependency }>();
  const place = (name: ServiceName): void => {
    const dependencies = dependenciesOf(topology, name);
    const depthOf = (dependency: Dependency): number => placed.get(dependency.service)?.depth ?? -1;
    // A dependency that is not placed yet closes a cycle; it cannot be a parent.
    const [parent] = dependencies
      .filter((dependency) => depthOf(dependency) >= 0)
      .sort((a, b) => Number(isHardDependency(b)) - Number(isHardDependency(a)) || depthOf(b) - depthOf(a));
    placed.set(name, { depth: parent === undefined ? 0 : depthOf(parent) + 1, parent });
  };

  const names = topology.services.map((service) => service.name);
  const isReady = (name: ServiceName): boolean =>
    !placed.has(name) && dependenciesOf(topology, name).every((entry) => placed.has(entry.service));
  while (placed.size < names.length) {
    const ready = names.filter(isReady);
    // If no service is ready, the remaining ones wait for a cycle, and the first of them is placed anyway.
    const firstUnplaced = names.find((name) => !placed.has(name));
    if (ready.length > 0) ready.forEach(place);
    else if (firstUnplaced !== undefined) place(firstUnplaced);
    else break;
  }

  const childrenOf = (name: ServiceName | undefined): DependencyNode[] =>
    names.flatMap((child) => {
      const entry = placed.get(child);
      if (entry === undefined || entry.parent?.service !== name) return [];
      return { service: child, edge: entry.parent?.by, children: childrenOf(child) };
    });
  return childrenOf(undefined);
};

/** Whether the service has checks, but they only test that its ports accept connections. */
export const isPortOnly = (service: Pick<Service, 'checks'> | undefined): boolean =>
  service !== undefined && service.checks.length > 0 && service.checks.every(({ kind }) => kind === 'tcp');

export const checksOn = ({ checks }: Service, node: string) =>
  checks.filter((check) => appliesTo(check, node));

const targetOf = (node: ClusterNode, service: Service, spec: CheckSpec): CheckTarget => {
  const instance = instanceId(service.name, node.name);
  const via = spec.host === undefined && spec.kind !== 'command' ? node.via : 'ssh';
  return {
    id: checkId(instance, spec.id),
    instance,
    service: service.name,
    node: node.name,
    spec,
    host: spec.host?.replace('{address}', node.address) ?? node.address,
    port: node.ports.get(spec.port) ?? spec.port,
    ...(via && { via }),
    serverName: spec.site ?? node.serverName ?? node.address,
    units: unitNames(service),
  };
};

export const groupCheckId = ({ name }: Service, { id }: CheckSpec): CheckId =>
  checkId(instanceId(name, ''), id);

/** One target for each group check of the service. Like an entry point, it belongs to no instance and to no node. */
const groupTargets = (service: Service, { nodes }: Inventory): readonly CheckTarget[] =>
  (service.groupChecks ?? []).flatMap((spec) => {
    const members = nodes
      .filter(({ name, services }) => services.includes(service.name) && appliesTo(spec, name))
      .map((node) => targetOf(node, service, spec));
    const [first] = members;
    if (first === undefined) return [];
    const identity = { id: groupCheckId(service, spec), instance: instanceId(service.name, '') };
    return {
      ...first,
      ...identity,
      service: ENTRY_POINT_SERVICE,
      node: '',
      via: first.via ?? 'direct',
      members,
    };
  });

/** An entry point that the operator has described may be at the address of a node. */
const withHolder = (target: CheckTarget, { nodes }: Inventory): CheckTarget => {
  const node = nodes.find(({ name, address }) => target.host === address || target.host === name);
  return node === undefined ? target : { holder: node.name, ...target };
};

/** Every probe that the inventory calls for: node by node, its services in topology order, their checks in order. */
export const expectedTargets = (topology: Topology, inventory: Inventory): CheckTarget[] => [
  ...inventory.nodes.flatMap((node) =>
    topology.services
      .filter((service) => node.services.includes(service.name))
      .flatMap((service) => checksOn(service, node.name).map((spec) => targetOf(node, service, spec))),
  ),
  ...(topology.entryPoints ?? []).map(entryPointTarget).map((target) => withHolder(target, inventory)),
  ...topology.services.flatMap((service) => groupTargets(service, inventory)),
];

/** The service's data folder. The default is where systemd's `StateDirectory=` puts it. */
export const dataFolder = ({ name, dataDir }: Pick<Service, 'name' | 'dataDir'>): string =>
  dataDir ?? `/var/lib/${name}`;

export const dataFolders = (topology: Topology, node: ClusterNode): readonly string[] => [
  ...new Set(
    mainServices(topology)
      .filter(({ name }) => node.services.includes(name))
      .map(dataFolder),
  ),
];

/**
 * The units to poll on a node: those of its services, then its first-boot steps. With a `snapshot`, patterns are
 * expanded to the units that the node has.
 */
export const watchedUnits = (
  topology: Topology,
  node: ClusterNode,
  snapshot?: Pick<NodeUnits, 'units'>,
): readonly UnitName[] => {
  const names = [...topology.services, ...topology.firstBoot.steps]
    .filter((owner) => runsOn(owner, node))
    .flatMap(unitNames);
  return snapshot === undefined ? names : expandUnitPatterns(names, snapshot);
};

/** Expected time until all `units` are up, ms. Each starts once its dependencies among them are up. */
export const expectedStartupMs = (topology: Topology, units: readonly UnitName[]): number => {
  const readyMs = new Map<UnitName, number>();
  const readyAt = (name: UnitName): number => {
    const cachedMs = readyMs.get(name);
    if (cachedMs !== undefined) return cachedMs;
    // Set before the dependencies are visited, so that a cycle ends.
    readyMs.set(name, 0);
    const unit = ownerOfUnit(topology, name);
    const waitsFor = [...(unit?.requires ?? []), ...(unit?.after ?? [])].filter((other) =>
      units.includes(other),
    );
    const ready = Math.max(0, ...waitsFor.map(readyAt)) + (unit?.startMs ?? 0);
    readyMs.set(name, ready);
    return ready;
  };
  return Math.max(0, ...units.map(readyAt));
};

/** The units of other accounts that hold an entry point on the node. Only their ports and their logs can be seen. */
export const otherAccountUnits = ({ entryPoints = [] }: Topology, node: string): readonly UnitName[] =>
  entryPoints.flatMap(({ holder, userUnit }) => (holder?.node === node ? (userUnit ?? []) : []));
