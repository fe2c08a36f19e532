/** Restores a plan, as far as it was recorded, from the audit or from a note on a node. Pure. */

import type { Plan, Verb } from '../../model/action.ts';
import type { Topology } from '../../model/topology.ts';
import { type AuditEntry, recordedTarget } from '../audit/model.ts';

export type Recorded = Pick<AuditEntry, 'target' | 'node' | 'units' | 'takesAlong'> &
  Partial<Pick<AuditEntry, 'commands' | 'commandLines' | 'starts' | 'expectedMs'>>;

export const recordedPlan = (recorded: Recorded, verb: Verb, topology: Topology): Plan => {
  const { units, takesAlong, commands = [], commandLines = [], starts = [], expectedMs = 0 } = recorded;
  return {
    verb,
    target: recordedTarget(recorded, topology),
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
