/**
 * Finds the units of a node that match a pattern such as `ceph-osd@*.service`. `systemctl show` takes patterns, too,
 * but it stops at the first unit that it cannot print, so the names after that unit would never be known.
 */

import type { UnitFacts } from '../../model/observation.ts';
import { byUnitName, isUnitGlob, matchesUnitPattern } from '../../model/topology/service-units.ts';
import type { UnitName } from '../../model/topology.ts';
import { isEnabled, isIdle, isInactive, isLoaded, isMissing } from '../../model/unit-state.ts';
import type { Command, Lines } from '../collect/parts.ts';
import type { NodeShell } from '../collect/shell.ts';
import { showUnits } from './properties.ts';
import { STATE_PROPERTIES } from './unit-facts.ts';

/** The limit for one node, because every snapshot reads every instance. */
const MAX_INSTANCES = 200;

type Names = readonly UnitName[];

const matchesAny = (patterns: Names, unit: UnitName) =>
  patterns.some((pattern) => matchesUnitPattern(pattern, unit));

/** Lists the units that systemd has loaded: those that run, have failed, or are enabled. No rights are needed. */
export const instancesCommand = (patterns: Names): Command => [
  ...['systemctl', 'list-units', '--all', '--full', '--plain', '--no-legend', '--no-pager', '--'],
  ...patterns,
];

/** The names in the output of `instancesCommand`, without units that are only mentioned by other units. */
export const parseInstances = (lines: Lines, patterns: Names): Names => {
  const names = lines.flatMap((line) => {
    const [name = '', load, active = 'inactive'] = line.trim().split(/\s+/u);
    // An instance keeps running after its template has been deleted.
    const exists = !isMissing({ load }) || !isInactive({ active });
    return exists && matchesAny(patterns, name) ? name : [];
  });
  return [...new Set(names)].toSorted(byUnitName).slice(0, MAX_INSTANCES);
};

/**
 * Removes instances that no longer exist, and marks as `unloaded` those that are stopped and not enabled. `systemctl
 * show` calls these loaded, because it loads what it is asked for, but they are not among `loadedNames`.
 */
export const withUnloaded = (units: readonly UnitFacts[], patterns: Names, loadedNames: Names) =>
  units.flatMap((unit): UnitFacts | [] => {
    if (loadedNames.includes(unit.unit) || !matchesAny(patterns, unit.unit)) return unit;
    if (isMissing(unit)) return [];
    return !isEnabled(unit) && isIdle(unit) ? { ...unit, load: 'unloaded' } : unit;
  });

/** Reads placeholder facts for each pattern that none of `units` matches, to show whether its template exists. */
export const readPlaceholders = async (shell: NodeShell, units: readonly UnitFacts[], patterns: Names) => {
  const unmatchedPatterns = patterns.filter(
    (pattern) => !units.some(({ unit }) => matchesUnitPattern(pattern, unit)),
  );
  // For an instance that nobody has started, systemd reports the state of the template.
  const exampleOf = (pattern: UnitName): UnitName => pattern.replace('*', 'plasmatop');
  const { fieldsByUnit, failure } = await showUnits(
    shell,
    STATE_PROPERTIES,
    unmatchedPatterns.map(exampleOf),
  );
  const placeholders = unmatchedPatterns.map((unit): UnitFacts => {
    const { load = 'not-found', unitFile } = fieldsByUnit.get(exampleOf(unit)) ?? {};
    const idleState = { active: 'inactive', sub: 'dead', result: '' };
    return { unit, load: isLoaded({ load }) ? 'unloaded' : load, ...idleState, unitFile };
  });
  return { units: placeholders, failure };
};

/** The names of the units that were found by the patterns among `watchedUnits`, for the next snapshot. */
export const instancesIn = (units: readonly UnitFacts[], watchedUnits: Names): Names => {
  const patterns = watchedUnits.filter(isUnitGlob);
  const instances = units.filter(({ unit }) => !isUnitGlob(unit) && matchesAny(patterns, unit));
  // Each job or connection may have an instance with a new name, so idle instances are forgotten first.
  if (instances.length > MAX_INSTANCES) instances.sort((a, b) => Number(isIdle(a)) - Number(isIdle(b)));
  return instances.slice(0, MAX_INSTANCES).map(({ unit }) => unit);
};
