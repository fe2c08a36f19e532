/** Finds the start limits that apply to a plan. Pure. */

import type { Plan } from '../action.ts';
import type { ClusterFacts } from '../cluster.ts';
import type { StartLimit } from '../observation.ts';
import type { UnitName } from '../topology.ts';
import { verbs } from './verbs.ts';

/** The start limits that may block the plan, because this account may not run `systemctl reset-failed` first. */
export const startLimits = (
  plan: Plan,
  { relations }: Pick<ClusterFacts, 'relations'>,
): ReadonlyMap<UnitName, StartLimit> => {
  if (!verbs[plan.verb].needsHealth || plan.verb === 'run') return new Map();
  const startedUnits = new Set([...plan.units, ...plan.propagatesTo, ...plan.starts]);
  // Any `reset-failed` precedes the last command, so a unit that an earlier command names is taken to be reset.
  const earlierCommands = plan.commands.slice(0, -1);
  const resetArguments = new Set(earlierCommands.flat());
  return new Map(
    relations
      .get(plan.target.node)
      ?.flatMap(({ unit, startLimit }) =>
        startLimit !== undefined && startedUnits.has(unit) && !resetArguments.has(unit)
          ? [[unit, startLimit]]
          : [],
      ),
  );
};
