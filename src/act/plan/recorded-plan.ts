/** Restores a plan, as far as it was recorded, from the audit or from a note on a node. Pure. */

import type { ActionTarget, Plan, Verb } from '../../model/action.ts';
import { partsOf } from '../../model/resource-ref.ts';
import { serviceByName } from '../../model/topology/graph.ts';
import type { Topology } from '../../model/topology.ts';
import type { AuditEntry } from '../audit/model.ts';

export type Recorded = Pick<AuditEntry, 'target' | 'node' | 'units' | 'takesAlong'> &
  Partial<Pick<AuditEntry, 'commands' | 'commandLines' | 'starts' | 'expectedMs'>>;

const targetOf = ({ target, node }: Recorded, topology: Topology): ActionTarget => {
  if (target === node) return { kind: 'node', node };
  const { name } = partsOf(target);
  return serviceByName(topology, name) === undefined
    ? { kind: 'step', step: name, node }
    : { kind: 'instance', service: name, node };
};

export const recordedPlan = (recorded: Recorded, verb: Verb, topology: Topology): Plan => {
  const { units, takesAlong, commands = [], commandLines = [], starts = [], expectedMs = 0 } = recorded;
  return {
    verb,
    target: targetOf(recorded, topology),
    unit: units[0] ?? '',
    units,
    commands,
    commandLines,
    takesAlong,
    leavesStopped: [],
    starts,
    pending: [],
    leftDown: [],
    expectedMs,
    quorum: [],
    users: [],
    refusals: [],
  };
};
