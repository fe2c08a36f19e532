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

/** Reports all contradictions in a topology that has already passed the schema. */
export const checkReferences = (topology: Topology, report: Report): void => {
  checkNames(topology, report);
  checkServices(topology, report);
  checkUnits(topology, report);
  checkCycles(topology, report);
  checkFlow(topology, report);
};

/** Reports each of the names that an earlier one has, too. `pathOf`: where the name with this index is written. */
const checkUnique = (
  what: string,
  names: readonly (string | number)[],
  pathOf: (index: number) => Path,
  report: Report,
): void => {
  names.forEach((name, index) => {
    if (names.indexOf(name) < index)
      report(pathOf(index), `${what} ${name} is there twice`, 'remove or rename one of them');
  });
};

/** Reports each item of the list at `path` whose `key` an earlier one has, too. */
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
 * A unit belongs to one step, or to services that run on different nodes: the configuration tells which. Within a
 * service, it is there once.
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
      const words = other === name ? 'is there twice' : `fits ${other}, too`;
      if (other !== undefined)
        report([...at, 'unit'], `unit ${name} ${words}`, 'remove or rename one of them');
      owned.push({ name, by: unit });
    }
  }
};

const checkServices = (topology: Topology, report: Report): void => {
  const names = topology.services.map((service) => service.name);
  const levels = topology.levels.map((level) => level.number);
  const capabilities = topology.capabilities.map((capability) => capability.id);
  const known = (name: string, path: Path): void => checkAmong('service', name, names, path, report);

  topology.services.forEach((service, index) => {
    const at = (...rest: Path): Path => ['services', index, ...rest];
    if (!levels.includes(service.level)) {
      report(
        at('level'),
        `level ${service.level} is not described`,
        `add it to "levels" or use one of ${levels.join(', ')}`,
      );
    }
    service.needs.forEach((name, place) => {
      // Guesses stand between them in the file.
      known(name, service.mayNeed === undefined ? at('needs', place) : at('needs'));
    });
    for (const name of service.mayNeed ?? []) known(name, at('needs'));
    if (service.startAfter !== undefined) known(service.startAfter, at('startAfter'));
    if (service.backend !== undefined) known(service.backend.service, at('backend', 'service'));
    for (const key of ['impact', 'mitigations'] as const) {
      service[key].forEach((row, rowIndex) => {
        row.capabilities?.forEach((id, idIndex) => {
          checkAmong('capability', id, capabilities, at(key, rowIndex, 'capabilities', idIndex), report);
        });
      });
    }
    const ports = service.ports.map(({ port, protocol }) => `${port}/${protocol}`);
    checkUnique('port', ports, (place) => at('ports', place, 'port'), report);
    checkChecks(service, at, known, report);
  });
  topology.firstBoot.steps.forEach((step, index) => {
    if (step.service !== undefined) known(step.service, ['firstBoot', 'steps', index, 'service']);
  });
};

const checkChecks = (
  service: Service,
  at: (...rest: Path) => Path,
  known: (name: string, path: Path) => void,
  report: Report,
): void => {
  const ids = service.checks.map((check) => check.id);
  checkUniqueKey('check', service.checks, 'id', at('checks'), report);
  service.checks.forEach((check, index) => {
    checkFields(check, (...rest) => at('checks', index, ...rest), known, report);
  });
  const check = service.quorum?.check;
  if (check === undefined) return;
  const spec = service.checks.find((candidate) => candidate.id === check);
  if (spec === undefined) {
    report(at('quorum', 'check'), `there is no check ${check} in ${service.name}`, suggestName(check, ids));
  } else if (!fieldsOf(spec).some((field) => field.role === 'raft')) {
    report(
      at('quorum', 'check'),
      `check ${check} tells nothing of Raft`,
      'give it a field with "role: raft"',
    );
  }
};

/** The same for a file of known software. There, checks of ports with the same id stand in for each other. */
export const checkKnownChecks = (checks: readonly CheckSpec[], report: Report): void => {
  const ids = checks.map(({ kind, id }, index) => (kind === 'command' ? id : index));
  checkUnique('command', ids, (index) => ['checks', index, 'id'], report);
  const refuse = (name: string, path: Path): void =>
    report(path, `a cluster may have no service ${name}`, 'use "role: status" without "service"');
  checks.forEach((check, index) => {
    checkFields(check, (...rest) => ['checks', index, ...rest], refuse, report);
  });
};

const checkFields = (
  check: CheckSpec,
  at: (...rest: Path) => Path,
  known: (name: string, path: Path) => void,
  report: Report,
): void => {
  const fields = fieldsOf(check);
  checkUniqueKey('field', fields, 'name', at('fields'), report);
  fields.forEach((field, index) => {
    if (field.service !== undefined) known(field.service, at('fields', index, 'service'));
    for (const other of comparedWith(field).filter((one) => !fields.some(({ name }) => name === one)))
      report(at('fields', index), `the check has no field ${other}`, 'add it, with "role: info"');
    if (field.role === 'raft') {
      const role = (word: string, ...place: Path): void => {
        if (ROLE_WORDS.includes(word.toLowerCase())) return;
        const remedy = `who has a vote goes by these: ${ROLE_WORDS.join(', ')}`;
        report(at('fields', index, ...place), `${word} is no Raft role`, remedy);
      };
      // With "roles", the program's own words are on the left.
      field.oneOf?.forEach((word, place) => {
        role(field.roles?.[word] ?? word, 'oneOf', place);
      });
      for (const [said, word] of Object.entries(field.roles ?? {})) role(word, 'roles', said);
    }
    const lacks = missingFor(field);
    if (lacks !== undefined) {
      report(
        at('fields', index),
        `a ${field.role} field needs "${lacks}"`,
        `add "${lacks}:" to ${field.name}`,
      );
    }
  });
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
  for (const { unit, at } of unitsIn(topology)) {
    for (const relation of RELATIONS) {
      namesOf(unit, relation).forEach((name, index) => {
        check(name, [...at, relation, index]);
      });
    }
  }
  topology.bootTargets.forEach((target, index) => {
    if (target.after !== undefined) check(target.after, ['bootTargets', index, 'after']);
  });
  topology.firstBoot.chain.forEach((unit, index) => {
    check(unit, ['firstBoot', 'chain', index]);
  });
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
  for (const [ways, word] of [
    [needs, 'needs'],
    [waits, 'starts after'],
  ] as const) {
    for (const cycle of cyclesOf(ways)) {
      const key = cycle.toSorted().join(' ');
      if (seen.has(key)) continue;
      seen.add(key);
      const [first = ''] = cycle;
      report(
        [...(pathOf.get(first) ?? []), 'unit'],
        `${first} ${word} itself: ${[...cycle, first].join(' → ')}`,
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
  topology.flow.forEach((hop, index) => {
    for (const end of ['from', 'to'] as const) {
      checkAmong('service', hop[end], known, ['flow', index, end], report);
    }
  });
};
