/**
 * Determines which running actions a new one has to wait for: only those whose commands have run and whose result is
 * still watched. Pure.
 */

import type { Action, Plan, Risk } from '../../model/action.ts';
import { verbs } from '../../model/actions/verbs.ts';
import type { Cluster } from '../../model/cluster.ts';
import { isSameService } from '../../model/topology/same-unit.ts';
import type { UnitName } from '../../model/topology.ts';
import { isHigherRisk } from './risk.ts';

type Touching = Pick<Plan, 'verb' | 'target' | 'units' | 'takesAlong' | 'starts'>;

/** An action of this console that is not sending anything: it is only watched, or waits itself. */
export const isIdleAction = ({ phase, from, hasReturned }: Action): boolean =>
  from === undefined && (phase === 'waiting' || (phase === 'watching' && hasReturned === true));

export const touchedUnits = (plan: Pick<Plan, 'units' | 'takesAlong' | 'starts'>): readonly UnitName[] => [
  ...plan.units,
  ...plan.takesAlong,
  ...plan.starts,
];

type Present = { readonly cluster: Cluster; readonly running?: readonly Action[] };

/** Both affect the same unit, and on two nodes it belongs to the same service. */
const isShared = (cluster: Cluster, one: Touching, other: Touching): boolean =>
  touchedUnits(one).some(
    (unit) =>
      touchedUnits(other).includes(unit) && isSameService(cluster, unit, one.target.node, other.target.node),
  );

type Costs = { readonly risk?: Risk };

/**
 * Returns the cost of the action and the actions it waits for: earlier ones on its node, and those on other nodes whose
 * end lowers its risk. `costs` computes the cost beside the given running actions.
 */
export const turnOf = <C extends Costs>(
  present: Present,
  plan: Touching,
  costs: (running: readonly Action[]) => C,
): { readonly costs: C; readonly behind: readonly Action[] } => {
  const { cluster, running = [] } = present;
  const sharing = running.filter((action) => isIdleAction(action) && isShared(cluster, action.plan, plan));
  // If two on the same node ran at once, their effects could not be told apart.
  const here = sharing.filter((action) => action.plan.target.node === plan.target.node);
  const now = costs(running);
  const others = sharing.filter(
    (action) => now.risk !== undefined && !here.includes(action) && verbs[action.plan.verb].interrupts,
  );
  if (others.length === 0) return { costs: now, behind: here };
  const later = costs(running.filter((action) => !others.includes(action)));
  return isHigherRisk(now.risk, later.risk)
    ? { costs: later, behind: [...here, ...others] }
    : { costs: now, behind: here };
};
