/**
 * Explains why a unit without a fault is inactive: held by a required unit, left behind when that came back, or stopped
 * on its own.
 */

import type { LeftBehind } from '../../model/cluster.ts';
import type { NodeUnits, UnitFacts } from '../../model/observation.ts';
import type { UnitName } from '../../model/topology.ts';
import { isOnCall, isReported, isStartDone, isUp, unitIn } from '../../model/unit.ts';

/**
 * `held`: a unit that it requires is not up. `left-behind`: all units that it requires are up, but one of them went
 * down or failed when this one went down; systemd starts a unit only once, so it stays down. `stopped`: it went down on
 * its own. `never`: it was not started in this boot, and the reason is unknown.
 */
export type InactiveReason =
  | { readonly kind: 'held'; readonly by: UnitName }
  | ({ readonly kind: 'left-behind' } & LeftBehind)
  | { readonly kind: 'stopped' }
  | { readonly kind: 'never' };

/** Two units that began to stop within this time of each other were stopped together. */
const TOGETHER_MS = 2000;

/** When the unit's current run began; 0 when systemd did not report it. */
const presentStart = (unit: UnitFacts): number => unit.activeEnterMs ?? unit.inactiveExitMs ?? 0;

const wentTogether = (unit: UnitFacts, required: UnitFacts): boolean =>
  unit.activeExitMs !== undefined &&
  required.activeExitMs !== undefined &&
  Math.abs(unit.activeExitMs - required.activeExitMs) <= TOGETHER_MS;

/** The unit went down because of `required`, although that is up again. */
const tookDown = (unit: UnitFacts, required: UnitFacts): boolean => {
  const downMs = unit.inactiveEnterMs ?? 0;
  // Never up in this boot: systemd dropped its start job if the required unit failed at first.
  if (downMs === 0) return (required.inactiveEnterMs ?? 0) > 0 || (required.restarts ?? 0) > 0;
  return presentStart(required) > downMs || wentTogether(unit, required);
};

/** Explains an idle unit. `requires`: its Requires=; units that the node does not know are ignored. */
export const inactiveReasonOf = (
  unit: UnitFacts,
  requires: readonly UnitName[],
  snapshot: NodeUnits,
): InactiveReason => {
  const required = requires.flatMap((name) => {
    const found = unitIn(snapshot, name);
    return found === undefined || !isReported(found) ? [] : [found];
  });
  const missing = required.find((other) => !isUp(other) && !isStartDone(other) && !isOnCall(other));
  if (missing !== undefined) return { kind: 'held', by: missing.unit };
  const [latest] = required
    .filter((other) => !isStartDone(other) && tookDown(unit, other))
    .toSorted((a, b) => presentStart(b) - presentStart(a));
  if (latest !== undefined) return { kind: 'left-behind', after: latest.unit };
  return (unit.inactiveEnterMs ?? 0) === 0 ? { kind: 'never' } : { kind: 'stopped' };
};
