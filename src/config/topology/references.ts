/** Checks what a schema cannot express in a topology: unknown references, duplicates, cycles and missing levels. */

import type { BodyField } from '../../model/checks/check-kind.ts';
import { comparedWith, fieldsOf } from '../../model/checks/kinds.ts';
import { isStep } from '../../model/topology/graph.ts';
import {
  fits,
  hasSeveralUnits,
  hasUnit,
  isPattern,
  isUserUnit,
  systemdName,
  unitNames,
  unitSet,
} from '../../model/topology/service-units.ts';
import type { CheckSpec, Service, Step, Topology, UnitName } from '../../model/topology.ts';
import { ROLE_WORDS } from '../../model/votes.ts';
import { nearestName, suggestName } from './names.ts';
import type { Path, Report } from './source.ts';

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
  what: string,
  names: readonly (string | number)[],
  pathOf: (index: number) => Path,
  report: Report,
): void => {
  names.forEach((name, index) => {
    if (names.indexOf(name) < index)
      report(pathOf(index), `${what} ${name} is listed twice`, 'remove or rename one of them');
  });
};

/** Reports each item of the list at `path` that has the same `key` as an earlier item. */
const checkUniqueKey = <Key extends string>(
  what: string,
  items: readonly Readonly<Record<Key, string | number>>[],
  key: Key,
  path: Path,
  report: Report,
): void => {
  const names = items.map((item) => item[key]);
  checkUnique(what, names, (index) => [...path, index, key], report);
};

/** Reports a name that is none of the known ones, and suggests one of them. */
export const checkAmong = (
  what: string,
  name: string,
  known: readonly string[],
  at: Path,
  report: Report,
): void => {
  if (!known.includes(name)) report(at, `there is no ${what} ${name}`, suggestName(name, known));
};

/** Returns a `Report` that prefixes each path with `start`. */
export const within =
  (report: Report, ...start: Path): Report =>
  (path, message, remedy) =>
    report([...start, ...path], message, remedy);

const checkNames = (topology: Topology, report: Report): void => {
  const { levels, capabilities, bootTargets } = topology;
  checkUniqueKey('level', levels, 'number', ['levels'], report);
  checkUniqueKey('capability', capabilities, 'id', ['capabilities'], report);
  checkUniqueKey('boot target', bootTargets, 'unit', ['bootTargets'], report);
  const units = unitsIn(topology);
  const names = units.map(({ unit }) => unit.name);
  checkUnique('name', names, (index) => [...(units[index]?.at ?? []), 'name'], report);
  checkOwners(topology, report);
};

/**
 * A unit may belong to one step, or to several services that run on different nodes. A service may list it only once.
 */
const checkOwners = (topology: Topology, report: Report): void => {
  const owned: { readonly name: UnitName; readonly by: Unit }[] = [];
  for (const { unit, at } of unitsIn(topology)) {
    const isShared = (one: UnitName, other: UnitName, by: Unit): boolean =>
      one === other && by !== unit && !isStep(by) && !isStep(unit);
    for (const name of unitNames(unit)) {
      if (isUserUnit(name) && isPattern(name))
        report(
          [...at, 'unit'],
          `${systemdName(name)} is a pattern`,
          'name each unit: only those of the node itself are found by a pattern',
        );
      const other = owned.find(
        (one) => !isShared(one.name, name, one.by) && (fits(one.name, name) || fits(name, one.name)),
      )?.name;
      const problem = other === name ? 'is listed twice' : `fits ${other}, too`;
      if (other !== undefined)
        report([...at, 'unit'], `unit ${name} ${problem}`, 'remove or rename one of them');
      owned.push({ name, by: unit });
    }
  }
};

type CheckService = (name: string, path: Path, report: Report) => void;

const checkServices = (topology: Topology, whole: Report): void => {
  const names = topology.services.map((service) => service.name);
  const levels = topology.levels.map((level) => level.number);
  const capabilities = topology.capabilities.map((capability) => capability.id);
  const known: CheckService = (name, path, report) => checkAmong('service', name, names, path, report);

  for (const [index, service] of topology.services.entries()) {
    const report = within(whole, 'services', index);
    const { level, needs, mayNeed, startAfter, backend } = service;
    if (!levels.includes(level))
      report(
        ['level'],
        `level ${level} is not described`,
        `add it to "levels" or use one of ${levels.join(', ')}`,
      );
    // In the file, guessed needs are mixed with the others, so the index is right only if there are none.
    for (const [place, name] of needs.entries()) known(name, mayNeed ? ['needs'] : ['needs', place], report);
    for (const name of mayNeed ?? []) known(name, ['needs'], report);
    if (startAfter !== undefined) known(startAfter, ['startAfter'], report);
    if (backend !== undefined) known(backend.service, ['backend', 'service'], report);
    for (const key of ['impact', 'mitigations'] as const)
      for (const [row, { capabilities: ids = [] }] of service[key].entries())
        for (const [place, id] of ids.entries())
          checkAmong('capability', id, capabilities, [key, row, 'capabilities', place], report);
    const ports = service.ports.map(({ port, protocol }) => `${port}/${protocol}`);
    checkUnique('port', ports, (place) => ['ports', place, 'port'], report);
    checkChecks(service, known, report);
  }
  for (const [index, { service }] of topology.firstBoot.steps.entries())
    if (service !== undefined) known(service, ['firstBoot', 'steps', index, 'service'], whole);
};

const checkChecks = ({ name, checks, quorum }: Service, known: CheckService, report: Report): void => {
  const ids = checks.map((check) => check.id);
  checkUniqueKey('check', checks, 'id', ['checks'], report);
  checkFields(checks, known, report);
  const check = quorum?.check;
  if (check === undefined) return;
  const spec = checks.find((candidate) => candidate.id === check);
  if (spec === undefined)
    report(['quorum', 'check'], `there is no check ${check} in ${name}`, suggestName(check, ids));
  else if (!fieldsOf(spec).some((field) => field.role === 'raft'))
    report(['quorum', 'check'], `check ${check} reports no Raft role`, 'give it a field with "role: raft"');
};

/** Validates the checks of known software. Port checks may share an id there, because they are alternatives. */
export const checkKnownChecks = (checks: readonly CheckSpec[], report: Report): void => {
  const ids = checks.map(({ kind, id }, index) => (kind === 'command' ? id : index));
  checkUnique('command', ids, (index) => ['checks', index, 'id'], report);
  const refuse: CheckService = (name, path, report) =>
    report(path, `a cluster may have no service ${name}`, 'use "role: status" without "service"');
  checkFields(checks, refuse, report);
};

const checkFields = (checks: readonly CheckSpec[], known: CheckService, ofChecks: Report): void => {
  for (const [at, fields] of checks.map(fieldsOf).entries()) {
    checkUniqueKey('field', fields, 'name', ['checks', at, 'fields'], ofChecks);
    for (const [index, field] of fields.entries()) {
      const report = within(ofChecks, 'checks', at, 'fields', index);
      if (field.service !== undefined) known(field.service, ['service'], report);
      for (const other of comparedWith(field).filter((one) => !fields.some(({ name }) => name === one)))
        report([], `the check has no field ${other}`, 'add it, with "role: info"');
      if (field.role === 'raft') checkRoles(field, report);
      const lacks = missingFor(field);
      if (lacks !== undefined)
        report([], `a ${field.role} field needs "${lacks}"`, `add "${lacks}:" to ${field.name}`);
    }
  }
};

const checkRoles = ({ oneOf = [], roles }: BodyField, report: Report): void => {
  const role = (word: string, ...path: Path): void => {
    if (!ROLE_WORDS.includes(word.toLowerCase()))
      report(path, `${word} is not a Raft role`, `use one of ${ROLE_WORDS.join(', ')}`);
  };
  // With "roles", the program's own words are on the left.
  for (const [place, word] of oneOf.entries()) role(roles?.[word] ?? word, 'oneOf', place);
  for (const [reported, word] of Object.entries(roles ?? {})) role(word, 'roles', reported);
};

/** The key that a field of this role lacks. */
const missingFor = ({ role, equals, oneOf, service }: BodyField): string | undefined => {
  if (role === 'status') return (equals ?? oneOf) === undefined ? 'equals' : undefined;
  if (role !== 'link') return undefined;
  if (equals === undefined) return 'equals';
  return service === undefined ? 'service' : undefined;
};

type Unit = Service | Step;

const RELATIONS = ['after', 'requires', 'wants', 'before'] as const;

const unitsIn = (topology: Topology): { readonly unit: Unit; readonly at: Path }[] => [
  ...topology.services.map((unit, index) => ({ unit, at: ['services', index] })),
  ...topology.firstBoot.steps.map((unit, index) => ({ unit, at: ['firstBoot', 'steps', index] })),
];

const namesOf = (unit: Unit, relation: (typeof RELATIONS)[number]): readonly UnitName[] =>
  relation === 'before' ? ('before' in unit ? unit.before : []) : unit[relation];

const checkUnits = (topology: Topology, report: Report): void => {
  const described = [
    ...topology.services.flatMap(unitNames),
    ...topology.firstBoot.steps.map((step) => step.unit),
    ...topology.bootTargets.map((target) => target.unit),
  ];
  const names = [...described, ...WELL_KNOWN_UNITS];
  const known = unitSet(names);
  // Units outside the file may be named. A name that is nearly one of the file's is a mistake.
  const check = (unit: UnitName, path: Path): void => {
    const alike = names.filter((name) => isUserUnit(name) === isUserUnit(unit)).map(systemdName);
    const near = known.has(unit) ? undefined : nearestName(systemdName(unit), alike);
    if (near !== undefined) report(path, `there is no unit ${systemdName(unit)}`, `did you mean ${near}?`);
  };
  for (const { unit, at } of unitsIn(topology))
    for (const relation of RELATIONS)
      for (const [index, name] of namesOf(unit, relation).entries()) check(name, [...at, relation, index]);
  for (const [index, { after }] of topology.bootTargets.entries())
    if (after !== undefined) check(after, ['bootTargets', index, 'after']);
  for (const [index, unit] of topology.firstBoot.chain.entries()) check(unit, ['firstBoot', 'chain', index]);
  checkUnique('unit', topology.firstBoot.chain, (index) => ['firstBoot', 'chain', index], report);
  check(topology.firstBoot.ready.unit, ['firstBoot', 'ready', 'unit']);
};

/** Reports each cycle of dependencies once, at the unit where it was found. */
const checkCycles = (topology: Topology, report: Report): void => {
  const all = unitsIn(topology);
  const pathOf = new Map(all.map(({ unit, at }) => [unit.unit, at]));
  const ownerOf = (name: UnitName): UnitName =>
    all.find(({ unit }) => hasUnit(unit, name))?.unit.unit ?? name;
  // Requires= and Wants= can form a cycle of needs. After=, and Before= reversed, can form a cycle of waiting, which
  // systemd breaks by dropping a job.
  const others = (of: Unit, names: readonly UnitName[]): UnitName[] =>
    // The units of one service may need each other.
    names.filter((name) => !hasSeveralUnits(of) || !hasUnit(of, name)).map(ownerOf);
  const edges = (namesOf: (unit: Unit) => readonly UnitName[]): Map<UnitName, UnitName[]> => {
    const found = new Map<UnitName, UnitName[]>();
    for (const { unit } of all)
      found.set(unit.unit, [...(found.get(unit.unit) ?? []), ...others(unit, namesOf(unit))]);
    return found;
  };
  const needs = edges((unit) => [...unit.requires, ...unit.wants]);
  const waits = edges((unit) => unit.after);
  for (const { unit } of all) {
    for (const later of namesOf(unit, 'before')) waits.get(ownerOf(later))?.push(unit.unit);
  }
  const seen = new Set<string>();
  for (const [relation, graph] of Object.entries({ needs, 'starts after': waits })) {
    for (const cycle of cyclesOf(graph)) {
      const key = cycle.toSorted().join(' ');
      if (seen.has(key)) continue;
      seen.add(key);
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
  const known = [...[...topology.services, ...(topology.outside ?? [])].map(({ name }) => name), 'client'];
  for (const [index, hop] of topology.flow.entries())
    for (const end of ['from', 'to'] as const)
      checkAmong('service', hop[end], known, ['flow', index, end], report);
};
