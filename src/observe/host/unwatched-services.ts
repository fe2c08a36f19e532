/** Finds the services that a reboot stops or starts although the topology lacks them, so that no other check sees them. */

import { OS_UNIT_NAMES } from '../../model/os-units.ts';
import type { ShutdownFacts } from '../../model/shutdown.ts';
import { isEnabled, resolveUnitAliases } from '../../model/unit-state.ts';
import type { CollectorRun } from '../collect/collector.ts';
import { positive, raw, showUnits } from '../systemd/properties.ts';

/** A node with more such units than this counts as not read. */
const MAX_UNITS = 1000;

const PROPERTIES = {
  type: ['Type', raw],
  unitFile: ['UnitFileState', raw],
  stoppedAt: ['ActiveExitTimestampMonotonic', positive],
  triggers: ['TriggeredBy', raw],
} as const;

/** Besides systemd's own units, these keep the time, or are started on demand by D-Bus. */
const NODE_DAEMON = /^(?:systemd-|dbus-:|(?:chronyd?|ntpd?|ntpsec)\.)/u;

const isOsService = (unit: string): boolean =>
  NODE_DAEMON.test(unit) || OS_UNIT_NAMES.has(unit.replace(/(?:@.{0,255})?\.service$/u, ''));

/** The units of a node that have processes, and those that are inactive without a failure. */
export type ListedUnits = { readonly running: readonly string[]; readonly inactive: readonly string[] };

/** Resolves with undefined if some unit could not be read. */
export const readUnwatchedServices = async (
  { shell, snapshot, units }: CollectorRun,
  { running, inactive }: ListedUnits,
): Promise<ShutdownFacts['unwatched']> => {
  const watchedUnits = new Set(resolveUnitAliases(snapshot, units));
  const candidates = [...running, ...inactive].filter(
    (unit) => unit.endsWith('.service') && !watchedUnits.has(unit) && !isOsService(unit),
  );
  if (candidates.length > MAX_UNITS) return undefined;
  const { fieldsByUnit } = await showUnits(shell, PROPERTIES, candidates);
  if (fieldsByUnit.size < candidates.length) return undefined;
  const lasting = [...fieldsByUnit].filter(([, { type }]) => type !== 'oneshot' && type !== 'dbus');
  return {
    running: lasting.flatMap(([unit]) => (running.includes(unit) ? unit : [])),
    stopped: lasting.flatMap(([unit, fields]) =>
      inactive.includes(unit) && isEnabled(fields) && fields.stoppedAt && fields.triggers === '' ? unit : [],
    ),
  };
};
