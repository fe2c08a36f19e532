/** Describes what stays down after a stop when only the target is started again. */
import { unitLabel } from '../../model/actions/action-name.ts';
import type { Cascade, Stop } from './model.ts';

/** "the other 5 stay down if only chainfire is started: bring up the node"; empty when nothing stays down. */
export const laterText = (stop: Stop, { leftDown }: Cascade): string => {
  if (stop.kind === 'node') return 'its next boot starts everything again';
  if (leftDown.length === 0) return '';
  const rest =
    leftDown.length === 1
      ? `${unitLabel(leftDown[0] ?? '')} stays down`
      : `the other ${leftDown.length} stay down`;
  return `${rest} if only ${stop.service} is started: bring up the node`;
};
