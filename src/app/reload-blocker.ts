/** Determines what a changed configuration has to wait for. */

import { operationName } from '../act/plan/rollout-text.ts';
import { actionName } from '../model/actions/action-name.ts';
import type { AppState } from '../state/state.ts';
import type { ClusterSession } from './session.ts';

/** Text that continues "when …"; undefined when nothing blocks the change. */
export const reloadBlocker = (
  state: AppState,
  { runner, operations }: Pick<ClusterSession, 'runner' | 'operations'>,
): string | undefined => {
  const operation = operations?.running()[0];
  if (operation !== undefined) return `${operationName(operation.plan)} has ended`;
  const job = runner?.running()[0];
  if (job !== undefined) return `${actionName(job.plan)} has ended`;
  if (state.ui.dialog !== undefined) return 'the question is answered';
  return state.ui.away ? 'the terminal is back' : undefined;
};
