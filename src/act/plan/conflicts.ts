/**
 * Decides which of this console's unfinished actions a new action must wait for. An action whose command has returned,
 * but whose recovery is still being watched, does not refuse a new action on the same units. The new one is queued
 * behind it instead. Pure.
 */

import type { Action, Plan, Risk } from '../../model/action.ts';
import { verbs } from '../../model/actions/verbs.ts';
import type { Cluster } from '../../model/cluster.ts';
import { unitOn } from '../../model/lookup.ts';
import { interruptedUnits } from '../../model/planned-change.ts';
import { isSameService } from '../../model/topology/shared-unit-names.ts';
import type { UnitName } from '../../model/topology.ts';
import { isUp } from '../../model/unit-state.ts';
import { isHigherRisk } from './risk.ts';

type UnitsOfPlan = Pick<Plan, 'verb' | 'target' | 'units' | 'propagatesTo' | 'starts'>;

/** Whether this is an action of this console that sends nothing at present: it is only watched, or is queued itself. */
export const isIdleAction = ({ phase, from, hasReturned }: Action): boolean =>
  from === undefined && (phase === 'waiting' || (phase === 'watching' && hasReturned === true));

/** Returns all units that a plan names, stops or starts. */
export const touchedUnits = (plan: Pick<Plan, 'units' | 'propagatesTo' | 'starts'>): readonly UnitName[] => [
  ...plan.units,
  ...plan.propagatesTo,
  ...plan.starts,
];

/** Whether both plans affect the same unit. On two nodes, that unit must belong to the same service. */
const sharesUnit = (cluster: Cluster, plan: UnitsOfPlan, otherPlan: UnitsOfPlan): boolean =>
  touchedUnits(plan).some(
    (unit) =>
      touchedUnits(otherPlan).includes(unit) &&
      isSameService(cluster, unit, plan.target.node, otherPlan.target.node),
  );

/**
 * Returns the forecast of the action as `costs`, and as `behind` the actions that it must wait for: earlier ones on the
 * same units of its node, and those on other nodes whose end lowers its risk. The argument `costs` forecasts the action
 * while the given actions are running.
 */
export const resolveConflicts = <Costs extends { readonly risk?: Risk }>(
  { cluster, running = [] }: { readonly cluster: Cluster; readonly running?: readonly Action[] },
  plan: UnitsOfPlan,
  costs: (running: readonly Action[]) => Costs,
): { readonly costs: Costs; readonly behind: readonly Action[] } => {
  // The job of a timer may take hours, so a repair or a stop of the job must not wait for it.
  const overlapping = running.filter(
    (action) => isIdleAction(action) && !action.plan.isJob && sharesUnit(cluster, action.plan, plan),
  );
  // If two actions ran on the same node at once, their effects could not be distinguished.
  const onSameNode = overlapping.filter((action) => action.plan.target.node === plan.target.node);
  const costsNow = costs(running);
  const onOtherNodes = overlapping.filter(
    (action) =>
      costsNow.risk !== undefined && !onSameNode.includes(action) && verbs[action.plan.verb].interrupts,
  );
  if (onOtherNodes.length === 0) return { costs: costsNow, behind: onSameNode };
  const costsAfterWaiting = costs(running.filter((action) => !onOtherNodes.includes(action)));
  return isHigherRisk(costsNow.risk, costsAfterWaiting.risk)
    ? { costs: costsAfterWaiting, behind: [...onSameNode, ...onOtherNodes] }
    : { costs: costsNow, behind: onSameNode };
};

/** Whether the plan stops no running unit, and so has nothing to lose. */
export const stopsNoRunningUnit = (cluster: Cluster, { target, changes }: Plan): boolean =>
  !interruptedUnits(changes).some((unit) => isUp(unitOn(cluster, target.node, unit)));
