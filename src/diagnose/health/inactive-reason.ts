/**
 * Explains why a unit without a fault is inactive: held by a required unit, left behind when that came back, or stopped
 * on its own.
 */
import type { LeftBehind } from '../../model/cluster.ts';
import type { NodeUnits, UnitFacts } from '../../model/observation.ts';
import type { UnitName } from '../../model/topology.ts';
import { isStartDone } from './skipped-start.ts';

/** systemd has a job for the unit, waiting or running. */
export const hasJob = ({ job = 0 }: UnitFacts): boolean => job > 0;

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

const OVER_STATES: ReadonlySet<string> = new Set(['running', 'degraded', 'maintenance', 'stopping']);

/** systemd has started all that it will start. If it does not report its state: no job is queued any more. */
export const isBootOver = (snapshot: NodeUnits): boolean =>
  snapshot.systemState === undefined
    ? snapshot.units.every((unit) => !hasJob(unit) || isRecurring(unit))
    : OVER_STATES.has(snapshot.systemState);

/**
 * A snapshot older than this is not used, ms. systemd is polled less often than endpoints, and over a link that
 * reconnects with backoff.
 */
export const SNAPSHOT_FRESH_MS = 45_000;

/** The snapshot, or undefined when it is too old to use. */
export const freshPoll = (snapshot: NodeUnits | undefined, nowMs: number): NodeUnits | undefined =>
  snapshot === undefined || nowMs - snapshot.atMs > SNAPSHOT_FRESH_MS ? undefined : snapshot;

export const unitIn = (snapshot: NodeUnits, unit: UnitName): UnitFacts | undefined =>
  snapshot.units.find((candidate) => candidate.unit === unit);

/** Inactive as intended: its timer, socket or path starts it when there is something to do. */
export const isOnCall = ({ active, triggers = [] }: UnitFacts): boolean =>
  active === 'inactive' && triggers.some((trigger) => (trigger.active ?? 'active') === 'active');

/** It does its work and ends, again and again: a backup, a renewal of certificates. */
export const isRecurring = ({ type, triggers }: UnitFacts): boolean =>
  type === 'oneshot' && triggers !== undefined;

/**
 * Inactive without a fault, and nothing will start it. From systemd 254 on, a restart passes `dead-before-auto-restart`.
 */
export const isIdle = (unit: UnitFacts): boolean =>
  unit.active === 'inactive' && !hasJob(unit) && !unit.sub.includes('auto-restart') && !isOnCall(unit);

/**
 * systemd has forgotten this instance of a template: it was stopped and does not start at boot. That is no fault as long as
 * others run.
 */
export const isForgotten = (unit: UnitFacts): boolean => unit.load === 'unloaded' && isIdle(unit);

/** The units of a service without those that systemd has forgotten; all of them if it has forgotten all. */
export const inService = (units: readonly UnitFacts[]): readonly UnitFacts[] => {
  const remembered = units.filter((unit) => !isForgotten(unit));
  return remembered.length === 0 ? units : remembered;
};

/** Down, and systemd will not start it: a unit that is stopped because its dependency restarts stays stopped. */
export const isDownForGood = (unit: UnitFacts): boolean =>
  isIdle(unit) || (unit.active === 'failed' && !hasJob(unit));

/** systemd sees it as up; `reloading` and `refreshing` (from 257 on) are phases of a running unit. */
export const isUp = ({ active }: UnitFacts): boolean =>
  active === 'active' || active === 'reloading' || active === 'refreshing';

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
    return found === undefined || ['not-found', 'unreadable'].includes(found.load) ? [] : [found];
  });
  const missing = required.find((other) => !isUp(other) && !isStartDone(other) && !isOnCall(other));
  if (missing !== undefined) return { kind: 'held', by: missing.unit };
  const [latest] = required
    .filter((other) => !isStartDone(other) && tookDown(unit, other))
    .toSorted((a, b) => presentStart(b) - presentStart(a));
  if (latest !== undefined) return { kind: 'left-behind', after: latest.unit };
  return (unit.inactiveEnterMs ?? 0) === 0 ? { kind: 'never' } : { kind: 'stopped' };
};
