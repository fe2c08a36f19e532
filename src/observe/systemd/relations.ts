/**
 * Asks a node's systemd for the dependencies of its units. This is a separate command because they hardly ever change.
 */
import type { UnitRelations } from '../../model/observation.ts';
import { remoteSequence } from '../../model/text/shell-quote.ts';
import { isUserUnit, unitNames } from '../../model/topology/service-units.ts';
import type { Topology, UnitName } from '../../model/topology.ts';
import type { Link } from '../ssh/types.ts';
import { linesOf, marker } from './parts.ts';
import { askSingly, blocksIn, parseProperties, parseSpan, showProperties } from './show.ts';

const TIMEOUT_MS = 10_000;

const RELATIONS = ['Requires', 'Requisite', 'BindsTo', 'PartOf', 'Wants', 'After'] as const;

/** The `systemctl show` command for the dependencies of these units; needs no rights. */
export const relationsCommand = (units: readonly UnitName[]): string[] =>
  showProperties(['Id', 'LoadState', ...RELATIONS, 'StartLimitIntervalUSec', 'StartLimitBurst'], units);

/** The units that are kept in a relation; units that the topology does not know are ignored. */
export const knownUnits = (topology: Topology): ReadonlyMap<string, UnitName> =>
  new Map(
    [
      ...topology.services.flatMap(unitNames),
      ...[...topology.firstBoot.steps, ...topology.bootTargets].map(({ unit }) => unit),
    ].map((unit) => [unit, unit]),
  );

/**
 * Parses one block of `show`. Undefined for an unknown unit or one that systemd has not loaded. LoadState comes after
 * all relations, so a block without it was cut off.
 */
const relationsOf = (
  lines: readonly string[],
  known: ReadonlyMap<string, UnitName>,
): UnitRelations | undefined => {
  const properties = parseProperties(lines);
  const unit = known.get(properties.get('Id') ?? '');
  if (unit === undefined || properties.get('LoadState') !== 'loaded') return undefined;
  const names = (property: (typeof RELATIONS)[number]): readonly UnitName[] =>
    (properties.get(property) ?? '').split(' ').flatMap((name) => known.get(name) ?? []);
  const withinMs = parseSpan(properties.get('StartLimitIntervalUSec') ?? '');
  const starts = Number(properties.get('StartLimitBurst'));
  return {
    unit,
    startLimit: withinMs && starts > 0 ? { starts, withinMs } : undefined,
    requires: names('Requires'),
    requisite: names('Requisite'),
    bindsTo: names('BindsTo'),
    partOf: names('PartOf'),
    wants: names('Wants'),
    after: names('After'),
  };
};

/** Parses the output of `relationsCommand`. A last line without a line end was cut off and is ignored. */
export const parseRelations = (
  stdout: string,
  known: ReadonlyMap<string, UnitName>,
): readonly UnitRelations[] =>
  blocksIn(linesOf(stdout).slice(0, -1)).flatMap((lines) => relationsOf(lines, known) ?? []);

/**
 * Reads the dependencies of the units of the node's own systemd, some of which only the node may know; undefined when
 * the node did not answer. Never rejects.
 */
export const askRelations = async (
  link: Link,
  watched: readonly UnitName[],
  named: ReadonlyMap<string, UnitName>,
  signal: AbortSignal,
): Promise<readonly UnitRelations[] | undefined> => {
  const units = watched.filter((unit) => !isUserUnit(unit));
  const known = new Map([...named, ...units.map((unit) => [unit, unit] as const)]);
  // Without units, `show` would print the properties of the manager.
  if (units.length === 0) return [];
  const options = { timeoutMs: TIMEOUT_MS, signal, isShared: true };
  // This may be the first command on a node: the marker sets its answer apart from what login scripts print.
  const ran = await link.runLine(
    remoteSequence([['echo', marker('begin')], relationsCommand(units)]),
    options,
  );
  if (!ran.ok || ran.truncated) return undefined;
  if (ran.exitCode === 0) return parseRelations(ran.stdout, known);
  const singly = await askSingly(link, units, (unit) => relationsCommand([unit]), options);
  const found = singly.ok
    ? [...singly.answers.values()].flatMap((lines) => relationsOf(lines, known) ?? [])
    : [];
  return found.length === 0 ? undefined : found;
};
