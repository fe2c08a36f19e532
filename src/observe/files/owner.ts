/** Finds the unit to which a log file or a Unix socket belongs. Only root may ask which process has it open. Pure. */

import { systemdName } from '../../model/topology/service-units.ts';
import type { UnitName } from '../../model/topology.ts';

/** The names that a unit's files may have, the most specific first: `php8.2-fpm`, then `php8.2` and `php`. */
export const fileNamesOfUnit = (unit: UnitName): readonly string[] => {
  const name = systemdName(unit).replace(/\.\w+$/u, '');
  const [template = ''] = name.split('@', 1);
  const [prefix = ''] = template.split('-', 1);
  return [name.replace('@', '-'), template, prefix, /^[a-z]*/iu.exec(prefix)?.[0] ?? ''];
};

/**
 * The unit after which the file or else one of its folders is named: `/var/log/postgresql/pgbouncer.log` belongs to
 * pgbouncer.service, and `/run/php/www.sock` to php8.2-fpm.service. Undefined if there is none.
 */
export const ownerByName = (path: string, units: readonly UnitName[]): UnitName | undefined => {
  const names = units.map((unit) => ({ unit, names: fileNamesOfUnit(unit) }));
  for (const part of path.split('/').toReversed()) {
    const stem = part.replace(/\.service\.d$|\.[a-z]+(?:[.-][\d-]+)?$/u, '');
    const [best] = names
      .map(({ unit, names: candidates }) => ({ unit, rank: stem === '' ? -1 : candidates.indexOf(stem) }))
      .filter(({ rank }) => rank >= 0)
      .toSorted((a, b) => a.rank - b.rank);
    if (best !== undefined) return best.unit;
  }
  return undefined;
};
