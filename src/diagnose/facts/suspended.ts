/** Adds to systemd's facts of a unit what only the kernel knows: that a signal has stopped its main process. Pure. */

import type { NodeUnits, UnitFacts } from '../../model/observation.ts';
import type { ProcessStats } from '../../model/process-stats.ts';

/** Undefined if the snapshot says so already. */
export const withSuspended = (
  snapshot: NodeUnits | undefined,
  processStats: ProcessStats | undefined,
): NodeUnits | undefined => {
  const stopped = processStats?.processes.filter(({ fault }) => fault === 'suspended') ?? [];
  const isSuspended = ({ unit, invocation }: UnitFacts): true | undefined =>
    stopped.some((one) => one.unit === unit && one.invocation === invocation) || undefined;
  const isRight = (unit: UnitFacts): boolean => unit.isSuspended === isSuspended(unit);
  if (snapshot === undefined || snapshot.units.every(isRight)) return undefined;
  const units = snapshot.units.map((one) => (isRight(one) ? one : { ...one, isSuspended: isSuspended(one) }));
  return { ...snapshot, units };
};
