/** Reads a topology file: validates it against the schema, fills in derived values, and checks its references. */
import type { Problem } from '../../model/problem.ts';
import { isDispensable, isFolded } from '../../model/topology/graph.ts';
import { hasUnit } from '../../model/topology/service-units.ts';
import { type Level, type Service, SYSTEM_LEVEL, type Topology } from '../../model/topology.ts';
import { knownSoftware } from './known.ts';
import { checkReferences } from './references.ts';
import { topologySchema, type WrittenService, type WrittenTopology } from './schema.ts';
import { parseYaml, type Refused, refused } from './source.ts';

const dependsOn = (service: WrittenService, other: WrittenService): boolean =>
  service.needs.includes(other.name) ||
  service.mayNeed?.includes(other.name) ||
  [...service.requires, ...service.wants].some((unit) => hasUnit(other, unit) && !hasUnit(service, unit));

/** The level of each service: as written, or one above the highest level that it depends on, also by Wants=. */
const levelsOf = (services: readonly WrittenService[]): ReadonlyMap<Service['name'], number> => {
  const levels = new Map<Service['name'], number>();
  const entered = new Set<WrittenService>();
  const levelOf = (service: WrittenService): number => {
    const known = service.level ?? (service.system ? SYSTEM_LEVEL : levels.get(service.name));
    if (known !== undefined) return known;
    entered.add(service);
    const below = services.filter((other) => dependsOn(service, other));
    // A dependency cycle is broken at the edge that closes it.
    const open = below.filter((other) => levels.has(other.name) || !entered.has(other));
    const level = 1 + Math.max(0, ...open.map(levelOf));
    levels.set(service.name, level);
    return level;
  };
  for (const service of services) levels.set(service.name, levelOf(service));
  return levels;
};

export const SYSTEM: Level = {
  number: SYSTEM_LEVEL,
  title: 'Operating system',
  description: 'its own units',
};

/** A level that no file describes has only a number, because its services may have nothing else in common. */
const unnamedLevel = (number: number): Level => ({ number, title: '', description: '' });

/** Defaults to the known impact of a cache, without which programs only work worse, if the file states no impact. */
const completeImpact = ({ impact, unit }: WrittenService): Service['impact'] => {
  const known = impact.length > 0 ? [] : (knownSoftware(unit)?.impact ?? []);
  return isDispensable(known) ? known.map((row) => ({ ...row, capabilities: [], guess: true })) : impact;
};

/** Converts a service's part in the flow to rows of the impact matrix, from which all user impact is derived. */
const flowImpact = ({ name, impact }: WrittenService, topology: WrittenTopology): Service['impact'] =>
  topology.capabilities
    .filter(({ flow }) => flow && topology.flow.some(({ to }) => to === name))
    .filter(({ id }) => !impact.some((row) => row.severity === 'lost' && row.capabilities.includes(id)))
    .map(({ id, title }) => ({
      severity: 'lost',
      text: `${title} fail`,
      capabilities: [id],
      isDerived: true,
    }));

/** Fills in the title, the levels, the impact of losing a cache, and the settings that only `known/` has. */
const complete = (written: WrittenTopology): Topology => {
  const levels = levelsOf(written.services);
  const services = written.services.map((service) => ({
    ...service,
    ...(knownSoftware(service.unit)?.titles && { titles: knownSoftware(service.unit)?.titles }),
    ...(knownSoftware(service.unit)?.bootstrap && { bootstrap: knownSoftware(service.unit)?.bootstrap }),
    ...(knownSoftware(service.unit)?.logsBackends && { logsBackends: true }),
    level: levels.get(service.name) ?? 1,
    impact: [...completeImpact(service), ...flowImpact(service, written)],
  }));
  const isDescribed = (number: number): boolean => written.levels.some((level) => level.number === number);
  // An explicit level is generated only if the file describes no levels. Otherwise the file must describe it.
  const added = new Set(
    written.services.flatMap(({ name, level, system }) =>
      (level === undefined ? !system : written.levels.length === 0) ? (levels.get(name) ?? []) : [],
    ),
  );
  return {
    ...written,
    title: written.title ?? written.name,
    services,
    levels: [
      ...[
        ...written.levels,
        ...[...added].filter((number) => !isDescribed(number)).map(unnamedLevel),
      ].toSorted((a, b) => a.number - b.number),
      // The operating system's level matters least, so it comes last.
      ...(services.some(isFolded) && !isDescribed(SYSTEM_LEVEL) && !added.has(SYSTEM_LEVEL) ? [SYSTEM] : []),
    ],
  };
};

export type LoadedTopology = { readonly ok: true; readonly topology: Topology } | Refused;

/** Parses the text of a topology file. `path` only appears in problems; no file is read. Never throws. */
export const loadTopology = (source: { readonly path?: string; readonly text: string }): LoadedTopology => {
  const parsed = parseYaml({ file: source.path, text: source.text, schema: topologySchema });
  if (!parsed.ok) return parsed;
  const topology = complete(parsed.value);
  const problems: Problem[] = [];
  checkReferences(topology, (...problem) => problems.push(parsed.problemAt(...problem)));
  return problems.length === 0 ? { ok: true, topology } : refused(problems);
};
