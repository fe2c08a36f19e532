/** Chooses the verb that the selected row needs. */

import { isOffered } from '../act/plan/eligibility.ts';
import { askGuard } from '../act/plan/steps.ts';
import type { Verb } from '../model/action.ts';
import { refOf } from '../model/resource-ref.ts';
import { isFailing, isInactive, isRecurring } from '../model/unit.ts';
import { nextStepsOf } from './derived.ts';
import { markedTargets } from './marks.ts';
import { areAll, resolveTarget, rowTargets } from './resolve-target.ts';
import { selectedSubject, selectedUnit } from './rows.ts';
import type { AppState } from './state.ts';

/** Marked rows may need different things: a restart suits them all. */
export const rowVerb = (state: AppState): Verb => {
  if (markedTargets(state).length > 0) return 'restart';
  const ref = refOf(selectedSubject(state));
  // Of a unit that is not watched, only its line in the list is known.
  if (ref === undefined) return isInactive(selectedUnit(state)?.listed) ? 'start' : 'restart';
  if (ref.kind === 'step' || ref.kind === 'timing' || areAll(state, isRecurring)) return 'rerun';
  const nodes = ref.kind === 'node' ? [ref.node] : rowTargets(state).map(({ node }) => node);
  const next = nextStepsOf(state).find(({ action }) => action && nodes.includes(action.target.node))?.action;
  if (ref.kind === 'node')
    return next && next.target.kind !== 'instance' && next.verb !== 'cancel' ? next.verb : 'restart';
  if (areAll(state, (unit) => isOffered('thaw', unit))) return 'thaw';
  if (!areAll(state, (unit) => isOffered('start', unit) && !isFailing(unit))) return 'restart';
  if (next?.verb !== 'bring-up' || !('target' in resolveTarget(state, 'bring-up'))) return 'start';
  const { starts } = askGuard(state.cluster, next).affected;
  return areAll(state, ({ unit }) => starts.includes(unit)) ? 'bring-up' : 'start';
};
