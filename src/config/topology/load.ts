/** Reads a topology file: validates it against the schema, fills in derived values, and checks its references. */
import type { Problem } from '../../model/config-problem.ts';
import { isDispensable, isFolded } from '../../model/topology/graph.ts';
import { hasUnit } from '../../model/topology/service-units.ts';
import { type Level, type Service, SYSTEM_LEVEL, type Topology } from '../../model/topology.ts';
import { inheritedTraitsOf, knownSoftware, systemSoftware } from './known-software.ts';
import { type LoadFailure, loadFailure, parseYaml } from './parse-yaml.ts';
import { checkReferences } from './references.ts';
import { type ParsedService, type ParsedTopology, topologySchema } from './schema.ts';

const dependsOn = (service: ParsedService, other: ParsedService): boolean =>
  service.needs.includes(other.name) ||
  service.mayNeed?.includes(other.name) ||
  [...service.requires, ...service.wants].some((unit) => hasUnit(other, unit) && !hasUnit(service, unit));

/** The level of each service: as written, or one above the highest level that it depends on, also by Wants=. */
const levelsOf = (services: readonly ParsedService[]): ReadonlyMap<Service['name'], number> => {
  const levels = new Map<Service['name'], number>();
  const visited = new Set<ParsedService>();
  const levelOf = (service: ParsedService): number => {
    const knownLevel = service.level ?? (service.system ? SYSTEM_LEVEL : levels.get(service.name));
    if (knownLevel !== undefined) return knownLevel;
    visited.add(service);
    const dependencies = services.filter((other) => dependsOn(service, other));
    // A dependency cycle is broken at the edge that closes it.
    const acyclicDependencies = dependencies.filter((other) => levels.has(other.name) || !visited.has(other));
    const level = 1 + Math.max(0, ...acyclicDependencies.map(levelOf));
    levels.set(service.name, level);
    return level;
  };
  for (const service of services) levels.set(service.name, levelOf(service));
  return levels;
};

export const OPERATING_SYSTEM_LEVEL: Level = {
  number: SYSTEM_LEVEL,
  title: 'Operating system',
  description: 'its own units',
};

/** A level that no file describes has only a number, because its services may have nothing else in common. */
const unnamedLevel = (number: number): Level => ({ number, title: '', description: '' });

/** Returns the impact that the file states. Without one, dispensable software such as a cache gets its known impact. */
const completeImpact = ({ impact, unit }: ParsedService): Service['impact'] => {
  const knownImpact = impact.length > 0 ? [] : (knownSoftware(unit)?.impact ?? []);
  return isDispensable(knownImpact)
    ? knownImpact.map((row) => ({ ...row, capabilities: [], guess: true }))
    : impact;
};

/** Adds that a capability is lost if its requests pass through this service, according to the topology's `flow`. */
const flowImpact = ({ name, impact }: ParsedService, topology: ParsedTopology): Service['impact'] =>
  topology.capabilities
    .filter(({ flow }) => flow && topology.flow.some(({ to }) => to === name))
    .filter(({ id }) => !impact.some((row) => row.severity === 'lost' && row.capabilities.includes(id)))
    .map(({ id, title }) => ({
      severity: 'lost',
      text: `${title} fail`,
      capabilities: [id],
      isDerived: true,
    }));

/** Returns the levels that the file describes, and an unnamed one for each other level in use, in order. */
const completeLevels = (
  parsedTopology: ParsedTopology,
  services: readonly Service[],
  levelByService: ReadonlyMap<Service['name'], number>,
): readonly Level[] => {
  const isDescribed = (number: number): boolean =>
    parsedTopology.levels.some((level) => level.number === number);
  // An explicit level is generated only if the file describes no levels. Otherwise the file must describe it.
  const mayGenerateLevel = ({ level, system }: ParsedService): boolean =>
    level === undefined ? !system : parsedTopology.levels.length === 0;
  const usedNumbers = new Set(
    parsedTopology.services.filter(mayGenerateLevel).flatMap(({ name }) => levelByService.get(name) ?? []),
  );
  const generatedLevels = [...usedNumbers].filter((number) => !isDescribed(number)).map(unnamedLevel);
  const levels = [...parsedTopology.levels, ...generatedLevels].toSorted((a, b) => a.number - b.number);
  const needsSystemLevel =
    services.some(isFolded) && !isDescribed(SYSTEM_LEVEL) && !usedNumbers.has(SYSTEM_LEVEL);
  // The operating system's level matters least, so it comes last.
  return needsSystemLevel ? [...levels, OPERATING_SYSTEM_LEVEL] : levels;
};

/** Fills in the title, the levels, the impact of losing a cache, and the settings that only `known/` has. */
const completeTopology = (parsedTopology: ParsedTopology): Topology => {
  const levels = levelsOf(parsedTopology.services);
  const services = parsedTopology.services.map((service) => {
    const software = knownSoftware(service.unit);
    return {
      ...inheritedTraitsOf(software ?? (service.system ? systemSoftware(service.unit) : undefined)),
      ...service,
      ...(service.interchangeable && { isDeclaredInterchangeable: true }),
      ...(software?.titles && { titles: software.titles }),
      ...(software?.bootstrap && { bootstrap: software.bootstrap }),
      ...(software?.logsBackends && { logsBackends: true }),
      level: levels.get(service.name) ?? 1,
      impact: [...completeImpact(service), ...flowImpact(service, parsedTopology)],
    };
  });
  return {
    ...parsedTopology,
    title: parsedTopology.title ?? parsedTopology.name,
    services,
    levels: completeLevels(parsedTopology, services, levels),
  };
};

/** Separates the checks that speak for a whole group. Until then, a problem is reported at a check's place in the file. */
const withGroupChecks = (service: Service): Service => {
  const { groupChecks, checks = [] } = Object.groupBy(service.checks, ({ group }) =>
    group ? 'groupChecks' : 'checks',
  );
  return groupChecks === undefined ? service : { ...service, checks, groupChecks };
};

export type LoadedTopology = { readonly ok: true; readonly topology: Topology } | LoadFailure;

/** Parses the text of a topology file. `path` only appears in problems; no file is read. Never throws. */
export const loadTopology = (source: { readonly path?: string; readonly text: string }): LoadedTopology => {
  const parsed = parseYaml({ file: source.path, text: source.text, schema: topologySchema });
  if (!parsed.ok) return parsed;
  const topology = completeTopology(parsed.value);
  const problems: Problem[] = [];
  checkReferences(topology, (...problem) => problems.push(parsed.problemAt(...problem)));
  if (problems.length > 0) return loadFailure(problems);
  return { ok: true, topology: { ...topology, services: topology.services.map(withGroupChecks) } };
};
