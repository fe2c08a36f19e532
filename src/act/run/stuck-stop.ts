/** Tells the operator when a command waits for a unit that does not stop, and how to end that wait. */

import { isStuckStopping } from '../../diagnose/steps/stuck-stop.ts';
import type { Action } from '../../model/action.ts';
import { interruptedUnits } from '../../model/planned-change.ts';
import { changedInstances } from '../plan/changed-instances.ts';
import { offersKill, STUCK_STOP } from '../plan/stuck-stops.ts';
import type { RunnerOptions } from './runner-options.ts';

/** Keeps the offer in the action's message while the stop hangs, until the returned function is called. */
export const watchForStuckStop = (
  options: RunnerOptions,
  current: () => Action,
  onChange: (change: Partial<Action>) => void,
): (() => void) => {
  let messageBefore = '';
  return options.subscribe(() => {
    const action = current();
    if (action.phase !== 'running') return;
    const cluster = options.cluster();
    const stuck = changedInstances(cluster, action.plan.changes, interruptedUnits).find((instance) =>
      isStuckStopping(cluster, instance),
    );
    if (stuck === undefined) {
      if (offersKill(action)) onChange({ message: messageBefore, stage: undefined });
      return;
    }
    if (!offersKill(action)) messageBefore = action.message;
    const { service, node } = stuck;
    onChange({
      message: `${service} does not stop; to end it, type :kill ${service} ${node}`,
      stage: STUCK_STOP,
    });
  });
};
