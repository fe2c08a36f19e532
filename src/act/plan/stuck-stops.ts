/** Holds the rules for the kill of a unit that is stopping, which spares the wait for systemd's stop timeout. Pure. */

import type { Action, Plan } from '../../model/action.ts';
import { unitLabel } from '../../model/actions/action-name.ts';
import { changedUnits, changesOfKind } from '../../model/planned-change.ts';
import type { UnitName } from '../../model/topology.ts';
import { isStopping, unitIn } from '../../model/unit-state.ts';
import type { ChangeSet } from './changes.ts';

/** Returns the units that the changes kill in the middle of their stop. */
export const killedStops = ({ changes, snapshot }: ChangeSet): readonly UnitName[] =>
  changedUnits(changesOfKind(changes, 'kill')).filter((unit) => isStopping(unitIn(snapshot, unit)));

/** A unit that is stopping counts as down, but may be slow only because it writes its data or finishes its work. */
export const killedStopHazards = (input: ChangeSet): readonly string[] =>
  killedStops(input).map(
    (unit) => `${unitLabel(unit)} on ${input.node} is still shutting down, and loses any unsaved work`,
  );

/** Whether the plan's kill ends the stop of a restart, which systemd then completes. */
export const resumesRestart = ({ endsStop, units, pending }: Plan): boolean =>
  endsStop === true &&
  units.every((unit) => pending.some((job) => job.unit === unit && job.type === 'restart'));

/** The `stage` of an action whose message offers a kill. */
export const STUCK_STOP = 'stuck-stop';

export const offersKill = (action: Action | undefined): boolean =>
  action?.phase === 'running' && action.stage === STUCK_STOP;
