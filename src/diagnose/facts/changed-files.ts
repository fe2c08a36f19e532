/** Corrects systemd's `NeedDaemonReload`, which is wrong in both directions, by what the node reports its files. Pure. */

import type { HostFacts } from '../../model/host.ts';
import type { NodeUnits, UnitFacts } from '../../model/observation.ts';
import { isUserUnit } from '../../model/topology/service-units.ts';
import { isLoaded } from '../../model/unit.ts';

/**
 * systemd misses an older file that is put back, and a new one that overrides another. Only systemd notices a file that is
 * gone. But after `disable --no-reload` of any unit, version 257 says yes for all: then only the files count.
 */
export const withChangedFiles = (snapshot: NodeUnits, host: HostFacts | undefined): NodeUnits => {
  const changed = host?.changedUnits ?? [];
  if (changed.length === 0 && !snapshot.units.some(({ needsReload }) => needsReload)) return snapshot;
  const isCompared = (facts: UnitFacts): boolean => isLoaded(facts) && !isUserUnit(facts.unit);
  const isSaidOfAll = snapshot.units.filter(isCompared).every(({ needsReload }) => needsReload);
  const units = snapshot.units.map((facts) => {
    const template = facts.unit.replace(/@[^@]*$/u, '@.service');
    const needsReload =
      changed.includes(facts.unit) || changed.includes(template) || (facts.needsReload && !isSaidOfAll);
    return !isCompared(facts) || needsReload === facts.needsReload ? facts : { ...facts, needsReload };
  });
  return { ...snapshot, units };
};
