/** Finds the starts that would undo a deliberate stop. Pure. */

import { isStoppedOnPurpose, stoppedBy } from '../../diagnose/steps/manual-stop.ts';
import { unitLabel } from '../../model/actions/action-name.ts';
import type { Cluster } from '../../model/cluster.ts';
import { isOwnStop } from '../../model/maintenance-windows.ts';
import { changesOfKind, type PlannedChange, type UnitChange } from '../../model/planned-change.ts';
import type { ChangeSet } from './changes.ts';

/** Returns the changes that undo a stop, whoever has made it. The automatic fix makes none of them. */
export const undoneStops = (cluster: Cluster, changes: readonly PlannedChange[]): readonly UnitChange[] =>
  changesOfKind(changes, 'start', 'restart').filter((change) => isStoppedOnPurpose(cluster, change));

export const undoneStopText = ({ unit, node }: UnitChange): string =>
  `${unitLabel(unit)} on ${node} was stopped, and somebody may need it to stay down`;

const foreignStops = ({ cluster, changes }: ChangeSet): readonly UnitChange[] =>
  undoneStops(cluster, changes).filter(({ node, unit }) => !isOwnStop(cluster, node, unit));

/** Returns a hazard for each such start, unless the audit log shows that this operator has stopped the unit. */
export const undoneStopHazards = (input: ChangeSet): readonly string[] =>
  foreignStops(input).map(undoneStopText);

/** Names the accounts that made those stops. sudo's log may be read late, and the sentence of a hazard must not change. */
export const stopAuthorEffects = (input: ChangeSet): readonly string[] =>
  foreignStops(input).flatMap((change) => {
    const account = stoppedBy(input.cluster, change);
    return account === undefined
      ? []
      : `${account} stopped ${unitLabel(change.unit)} on ${change.node} with sudo`;
  });
