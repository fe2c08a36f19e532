/** Checks what a schema cannot express in a topology: unknown references, duplicates, cycles and missing levels. */

import type { BodyField } from '../../model/checks/check-kind.ts';
import { fieldsOf, referencedFields } from '../../model/checks/kinds.ts';
import { isStep } from '../../model/topology/graph.ts';
import {
  hasSeveralUnits,
  hasUnit,
  isUnitGlob,
  isUserUnit,
  matchesUnitPattern,
  systemdName,
  unitNames,
  unitSet,
} from '../../model/topology/service-units.ts';
import type { CheckSpec, Service, Step, Topology, UnitName } from '../../model/topology.ts';
import { MEMBER_ROLE_NAMES } from '../../model/votes.ts';
import { nearestName, suggestName } from './names.ts';
import type { Path, Report } from './parse-yaml.ts';

/** Units that every systemd has; they may be referenced without being described. */
const WELL_KNOWN_UNITS = [
  'basic.target',
  'local-fs.target',
  'network.target',
  'network-online.target',
  'multi-user.target',
  'nss-lookup.target',
  'remote-fs.target',
  'sysinit.target',
  'time-sync.target',
];

export const checkReferences = (topology: Topology, report: Report): void => {
  checkNames(topology, report);
  checkServices(topology, report);
  checkUnits(topology, report);
  checkCycles(topology, report);
  checkFlow(topology, report);
};

/** Reports each duplicate name. `pathOf` returns the location in the file of the name with this index. */
const checkUnique = (
  noun: string,
  names: readonly (string | number)[],
  pathOf: (index: number) => Path,
  report: Report,
): void => {
  names.forEach((name, index) => {
    if (names.indexOf(name) < index)
      report(pathOf(index), `${noun} ${name} is listed twice`, 'remove or rename one of them');
  });
};

/** Reports each item of the list at `path` that has the same `key` as an earlier item. */
const checkUniqueKey = <Key extends string>(
  noun: string,
  items: readonly Readonly<Record<Key, string | number>>[],
  key: Key,
  path: Path,
  report: Report,
): void => {
  const names = items.map((item) => item[key]);
  checkUnique(noun, names, (index) => [...path, index, key], report);
};

/** Reports a name that is none of the known ones, and suggests one of them. */
export const reportIfUnknown = (
  noun: string,
  name: string,
  validNames: readonly string[],
  at: Path,
  report: Report,
): void => {
  if (!validNames.includes(name)) report(at, `there is no ${noun} ${name}`, suggestName(name, validNames));
};

/** Returns a `Report` that prefixes each path with `start`. */
export const reportUnder =
  (report: Report, ...start: Path): Report =>
  (path, message, remedy) =>
    report([...start, ...path], message, remedy);

const checkNames = (topology: Topology, report: Report): void => {
  const { levels, capabilities, bootTargets } = topology;
  checkUniqueKey('level', levels, 'number', ['levels'], report);
  checkUniqueKey('capability', capabilities, 'id', ['capabilities'], report);
  checkUniqueKey('boot target', bootTargets, 'unit', ['bootTargets'], report);
  const owners = ownersIn(topology);
  const names = owners.map(({ owner }) => owner.name);
  checkUnique('name', names, (index) => [...(owners[index]?.at ?? []), 'name'], report);
  checkOwners(topology, report);
};

/** The name or pattern of a unit, and the service or step that lists it. */
type UnitClaim = { readonly name: UnitName; readonly owner: UnitOwner };

const areInConflict = (one: UnitClaim, other: UnitClaim): boolean => {
  const isSharedByTwoServices =
    one.name === other.name && one.owner !== other.owner && !isStep(one.owner) && !isStep(other.owner);
  return (
    !isSharedByTwoServices &&
    (matchesUnitPattern(one.name, other.name) || matchesUnitPattern(other.name, one.name))
  );
};

/**
 * Reports units that are claimed twice, and patterns for user units. A unit may belong to one first-boot step, or to
 * several services that run on different nodes. A service may list it only once.
 */
const checkOwners = (topology: Topology, report: Report): void => {
  const claims: UnitClaim[] = [];
  for (const { owner, at } of ownersIn(topology)) {
    for (const name of unitNames(owner)) {
      if (isUserUnit(name) && isUnitGlob(name))
        report(
          [...at, 'unit'],
          `${systemdName(name)} is a pattern`,
          'name each unit: only those of the node itself are found by a pattern',
        );
      const claim = { name, owner };
      const other = claims.find((earlier) => areInConflict(earlier, claim))?.name;
      const problem = other === name ? 'is listed twice' : `fits ${other}, too`;
      if (other !== undefined)
        report([...at, 'unit'], `unit ${name} ${problem}`, 'remove or rename one of them');
      claims.push(claim);
    }
  }
};

type ServiceNameCheck = (name: string, path: Path, report: Report) => void;

const checkServiceReferences = (
  { needs, mayNeed, startAfter, backend }: Service,
  checkServiceName: ServiceNameCheck,
  report: Report,
): void => {
  // In the file, guessed needs are mixed with the others, so the index is right only if there are none.
  for (const [position, name] of needs.entries())
    checkServiceName(name, mayNeed ? ['needs'] : ['needs', position], report);
  for (const name of mayNeed ?? []) checkServiceName(name, ['needs'], report);
  if (startAfter !== undefined) checkServiceName(startAfter, ['startAfter'], report);
  if (backend !== undefined) checkServiceName(backend.service, ['backend', 'service'], report);
};

const checkCapabilityReferences = (
  service: Service,
  capabilities: readonly string[],
  report: Report,
): void => {
  for (const key of ['impact', 'mitigations'] as const)
    for (const [row, { capabilities: ids = [] }] of service[key].entries())
      for (const [position, id] of ids.entries())
        reportIfUnknown('capability', id, capabilities, [key, row, 'capabilities', position], report);
};

const checkServices = (topology: Topology, reportAtRoot: Report): void => {
  const names = topology.services.map((service) => service.name);
  const levels = topology.levels.map((level) => level.number);
  const capabilities = topology.capabilities.map((capability) => capability.id);
  const checkServiceName: ServiceNameCheck = (name, path, report) =>
    reportIfUnknown('service', name, names, path, report);

  for (const [index, service] of topology.services.entries()) {
    const report = reportUnder(reportAtRoot, 'services', index);
    const { level } = service;
    if (!levels.includes(level))
      report(
        ['level'],
        `level ${level} is not described`,
        `add it to "levels" or use one of ${levels.join(', ')}`,
      );
    checkServiceReferences(service, checkServiceName, report);
    checkCapabilityReferences(service, capabilities, report);
    const ports = service.ports.map(({ port, protocol }) => `${port}/${protocol}`);
    checkUnique('port', ports, (position) => ['ports', position, 'port'], report);
    checkHealthChecks(service, checkServiceName, report);
  }
  for (const [index, { service }] of topology.firstBoot.steps.entries())
    if (service !== undefined)
      checkServiceName(service, ['firstBoot', 'steps', index, 'service'], reportAtRoot);
};

const checkHealthChecks = (
  { name, checks, quorum }: Service,
  checkServiceName: ServiceNameCheck,
  report: Report,
): void => {
  const ids = checks.map((check) => check.id);
  checkUniqueKey('check', checks, 'id', ['checks'], report);
  checkFields(checks, checkServiceName, report);
  const check = quorum?.check;
  if (check === undefined) return;
  const spec = checks.find((candidate) => candidate.id === check);
  if (spec === undefined)
    report(['quorum', 'check'], `there is no check ${check} in ${name}`, suggestName(check, ids));
  else if (spec.group)
    report(['quorum', 'check'], `check ${check} speaks for the whole group`, 'name a check of each member');
  else if (!fieldsOf(spec).some((field) => field.role === 'member-role'))
    report(
      ['quorum', 'check'],
      `check ${check} reports no member role`,
      'give it a field with "role: member-role"',
    );
};

/** Validates the checks of known software. Port checks may share an id there, because they are alternatives. */
export const checkKnownChecks = (checks: readonly CheckSpec[], report: Report): void => {
  // A port check is represented by its index, which is never a duplicate.
  const ids = checks.map(({ kind, id }, index) => (kind === 'command' ? id : index));
  checkUnique('command', ids, (index) => ['checks', index, 'id'], report);
  const refuse: ServiceNameCheck = (name, path, report) =>
    report(path, `a cluster may have no service ${name}`, 'use "role: status" without "service"');
  checkFields(checks, refuse, report);
};

const checkFields = (
  checks: readonly CheckSpec[],
  checkServiceName: ServiceNameCheck,
  reportAtService: Report,
): void => {
  for (const [checkIndex, fields] of checks.map(fieldsOf).entries()) {
    checkUniqueKey('field', fields, 'name', ['checks', checkIndex, 'fields'], reportAtService);
    for (const [index, field] of fields.entries()) {
      const report = reportUnder(reportAtService, 'checks', checkIndex, 'fields', index);
      if (field.service !== undefined) checkServiceName(field.service, ['service'], report);
      for (const other of referencedFields(field).filter((one) => !fields.some(({ name }) => name === one)))
        report([], `the check has no field ${other}`, 'add it, with "role: info"');
      if (field.role === 'member-role') checkRoles(field, report);
      const missingKey = missingKeyOf(field);
      if (missingKey !== undefined)
        report([], `a ${field.role} field needs "${missingKey}"`, `add "${missingKey}:" to ${field.name}`);
    }
  }
};

const checkRoles = ({ oneOf = [], roles }: BodyField, report: Report): void => {
  const checkRole = (roleName: string, ...path: Path): void => {
    if (!MEMBER_ROLE_NAMES.includes(roleName.toLowerCase()))
      report(path, `${roleName} is not a member role`, `use one of ${MEMBER_ROLE_NAMES.join(', ')}`);
  };
  // `roles` maps the values that the program reports to the standard role names.
  for (const [position, roleName] of oneOf.entries())
    checkRole(roles?.[roleName] ?? roleName, 'oneOf', position);
  for (const [reported, roleName] of Object.entries(roles ?? {})) checkRole(roleName, 'roles', reported);
};

/** The key that a field of this role lacks. */
const missingKeyOf = ({ role, equals, oneOf, service }: BodyField): string | undefined => {
  if (role === 'status') return (equals ?? oneOf) === undefined ? 'equals' : undefined;
  if (role !== 'connection') return undefined;
  if (equals === undefined) return 'equals';
  return service === undefined ? 'service' : undefined;
};

type UnitOwner = Service | Step;

const RELATIONS = ['after', 'requires', 'wants', 'before'] as const;

const ownersIn = (topology: Topology): { readonly owner: UnitOwner; readonly at: Path }[] => [
  ...topology.services.map((owner, index) => ({ owner, at: ['services', index] })),
  ...topology.firstBoot.steps.map((owner, index) => ({ owner, at: ['firstBoot', 'steps', index] })),
];

const relatedUnits = (owner: UnitOwner, relation: (typeof RELATIONS)[number]): readonly UnitName[] => {
  if (relation !== 'before') return owner[relation];
  return 'before' in owner ? owner.before : [];
};

const checkUnits = (topology: Topology, report: Report): void => {
  const describedUnits = [
    ...topology.services.flatMap(unitNames),
    ...topology.firstBoot.steps.map((step) => step.unit),
    ...topology.bootTargets.map((target) => target.unit),
  ];
  const names = [...describedUnits, ...WELL_KNOWN_UNITS];
  const knownUnits = unitSet(names);
  // Units outside the file may be named. A name that is nearly one of the file's is a mistake.
  const check = (unit: UnitName, path: Path): void => {
    const sameScopeNames = names.filter((name) => isUserUnit(name) === isUserUnit(unit)).map(systemdName);
    const nearest = knownUnits.has(unit) ? undefined : nearestName(systemdName(unit), sameScopeNames);
    if (nearest !== undefined)
      report(path, `there is no unit ${systemdName(unit)}`, `did you mean ${nearest}?`);
  };
  for (const { owner, at } of ownersIn(topology))
    for (const relation of RELATIONS)
      for (const [index, name] of relatedUnits(owner, relation).entries())
        check(name, [...at, relation, index]);
  for (const [index, { after }] of topology.bootTargets.entries())
    if (after !== undefined) check(after, ['bootTargets', index, 'after']);
  for (const [index, unit] of topology.firstBoot.chain.entries()) check(unit, ['firstBoot', 'chain', index]);
  checkUnique('unit', topology.firstBoot.chain, (index) => ['firstBoot', 'chain', index], report);
  check(topology.firstBoot.ready.unit, ['firstBoot', 'ready', 'unit']);
};

/** Reports each cycle of dependencies once, at the unit where it was found. */
const checkCycles = (topology: Topology, report: Report): void => {
  const owners = ownersIn(topology);
  const pathOf = new Map(owners.map(({ owner, at }) => [owner.unit, at]));
  const mainUnitOf = (name: UnitName): UnitName =>
    owners.find(({ owner }) => hasUnit(owner, name))?.owner.unit ?? name;
  // Requires= and Wants= can form a cycle of needs. After=, and Before= reversed, can form a cycle of waiting, which
  // systemd breaks by dropping a job.
  const dependencyOwners = (dependant: UnitOwner, names: readonly UnitName[]): UnitName[] =>
    // The units of one service may need each other.
    names.filter((name) => !hasSeveralUnits(dependant) || !hasUnit(dependant, name)).map(mainUnitOf);
  const buildGraph = (
    dependenciesOf: (owner: UnitOwner) => readonly UnitName[],
  ): Map<UnitName, UnitName[]> => {
    const graph = new Map<UnitName, UnitName[]>();
    for (const { owner } of owners)
      graph.set(owner.unit, [
        ...(graph.get(owner.unit) ?? []),
        ...dependencyOwners(owner, dependenciesOf(owner)),
      ]);
    return graph;
  };
  const needs = buildGraph((owner) => [...owner.requires, ...owner.wants]);
  const ordering = buildGraph((owner) => owner.after);
  for (const { owner } of owners) {
    for (const later of relatedUnits(owner, 'before')) ordering.get(mainUnitOf(later))?.push(owner.unit);
  }
  const reportedCycles = new Set<string>();
  for (const [relation, graph] of Object.entries({ needs, 'starts after': ordering })) {
    for (const cycle of cyclesOf(graph)) {
      const key = cycle.toSorted().join(' ');
      if (reportedCycles.has(key)) continue;
      reportedCycles.add(key);
      const [first = ''] = cycle;
      report(
        [...(pathOf.get(first) ?? []), 'unit'],
        `${first} ${relation} itself: ${[...cycle, first].join(' → ')}`,
        'remove one of these dependencies',
      );
    }
  }
};

const cyclesOf = (edges: ReadonlyMap<UnitName, readonly UnitName[]>): UnitName[][] => {
  const cycles: UnitName[][] = [];
  const done = new Set<UnitName>();
  const walk = (unit: UnitName, trail: readonly UnitName[]): void => {
    const start = trail.indexOf(unit);
    if (start >= 0) {
      cycles.push(trail.slice(start));
      return;
    }
    if (done.has(unit)) return;
    for (const next of edges.get(unit) ?? []) walk(next, [...trail, unit]);
    done.add(unit);
  };
  for (const unit of edges.keys()) walk(unit, []);
  return cycles;
};

const checkFlow = (topology: Topology, report: Report): void => {
  const validNames = [
    ...[...topology.services, ...(topology.external ?? [])].map(({ name }) => name),
    'client',
  ];
  for (const [index, hop] of topology.flow.entries())
    for (const end of ['from', 'to'] as const)
      reportIfUnknown('service', hop[end], validNames, ['flow', index, end], report);
};
