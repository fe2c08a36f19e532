/** Recognises starts that left a unit inactive without a failure: systemd skipped them, or the work is done. Pure. */

import type { UnitFacts, UnmetConditions } from '../../model/observation.ts';
import type { SkippedBy } from '../../model/reason.ts';
import { systemctlText } from '../../model/topology/user-units.ts';

/**
 * Why the last start of an inactive unit did not happen; undefined when it ran or was never tried. A skipped start ends
 * with success and leaves the InvocationID as it was. Limit: systemd 252 forgets a unit that no loaded unit refers to
 * right after the skipped start.
 */
export const skippedBy = (unit: UnitFacts): SkippedBy | undefined => {
  if (unit.active !== 'inactive' || (unit.job ?? 0) > 0) return undefined;
  // An `ExecCondition=` runs after the other conditions are met, and has a result of its own.
  if (unit.result === 'exec-condition') return 'condition';
  if (unit.conditionMs === undefined) return undefined;
  if (unit.condition === false) return 'condition';
  return unit.assertion === false ? 'assertion' : undefined;
};

/**
 * The condition for which systemd would skip the next start, too. Undefined when it was met since or cannot be checked:
 * then only a start shows it.
 */
export const unmetNow = (unit: UnitFacts, conditions: UnmetConditions | undefined): string | undefined =>
  skippedBy(unit) === undefined ? undefined : conditions?.get(unit.unit);

/** A oneshot without `RemainAfterExit=` that has completed: it is never `active`. */
const hasRun = (unit: UnitFacts): boolean =>
  unit.type === 'oneshot' &&
  unit.active === 'inactive' &&
  unit.activeEnterMs === undefined &&
  unit.result === 'success' &&
  unit.exitHow === 1 &&
  unit.exitCode === 0;

/**
 * The unit is inactive although its last start succeeded: it has done its work, or an unmet `Condition…=` says that there
 * is none. systemd then starts what requires it. An unmet `Assert…=` is a failure.
 */
export const isStartDone = (unit: UnitFacts): boolean => {
  const by = skippedBy(unit);
  return by === undefined ? hasRun(unit) : by === 'condition';
};

/** How the settings' names begin. */
export const SKIP_SETTING: Readonly<Record<SkippedBy, string>> = {
  condition: 'Condition',
  assertion: 'Assert',
};

/** How to find out which setting it is. */
export const skipAdvice = (unit: string): string =>
  `${systemctlText('status', unit)} names it; once it is met, start the unit`;
