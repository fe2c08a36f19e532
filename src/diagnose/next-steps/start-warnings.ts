/** Finds what an operator should know before units are started again, although it is no reason to refuse. Pure. */

import type { Plan } from '../../model/action.ts';
import { unitLabel } from '../../model/actions/action-name.ts';
import { verbs } from '../../model/actions/verbs.ts';
import type { Cluster } from '../../model/cluster.ts';
import { unitIn } from '../../model/unit.ts';
import { hostFaultText } from '../reasons/host-text.ts';
import { restartWarning } from '../reasons/units.ts';

/** One line; usually undefined. A shutdown of any node counts: it may take a vote away meanwhile. */
export const startWarning = (plans: readonly Plan[], { facts, nodes }: Cluster): string | undefined => {
  const starting = plans.filter(({ verb, refusals }) => verbs[verb].needsHealth && refusals.length === 0);
  if (starting.length === 0) return undefined;
  const ofUnits = starting.flatMap(({ target: { node }, units, takesAlong }) =>
    [...units, ...takesAlong].flatMap((unit) => {
      const warning = restartWarning(unitIn(facts.units.get(node), unit));
      return warning === undefined ? [] : [`${unitLabel(unit)} on ${node}: ${warning}`];
    }),
  );
  const ofNodes = [...nodes.values()].flatMap(({ name, hostFaults }) =>
    hostFaults.flatMap((fault) => (fault.kind === 'shutdown' ? [`${name} ${hostFaultText(fault)}`] : [])),
  );
  const all = [...new Set([...ofUnits, ...ofNodes])];
  return all.length <= 2 ? all.join('; ') || undefined : `${all[0]}; +${all.length - 1} more`;
};
