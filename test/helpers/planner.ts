/** Answers a store's requests for plans as the composition root does. */

import { planAction } from '../../src/act/plan/plan.ts';
import { planSeveral } from '../../src/act/rollout/fix.ts';
import type { Plan } from '../../src/model/action.ts';
import type { Effect } from '../../src/state/events.ts';
import type { AppStore } from '../../src/state/store.ts';

/** Returns the effects in an array that grows. `recent` holds the recent actions of others on the targets. */
export const withPlanner = (store: AppStore, recent: readonly string[] = []): readonly Effect[] => {
  const effects: Effect[] = [];
  store.onEffect((effect) => {
    effects.push(effect);
    if (effect.kind !== 'plan' && effect.kind !== 'plan-rollout') return;
    const known = { cluster: store.getState().cluster, sudo: true };
    if (effect.kind === 'plan') {
      store.dispatch({ kind: 'planned', plan: planAction({ ...effect.request, ...known }), recent });
    } else {
      store.dispatch({
        kind: 'planned-rollout',
        plan: planSeveral({ ...effect.request, ...known }),
        recent,
      });
    }
  });
  return effects;
};

/** The action that the open dialog asks about. */
export const askedPlan = (store: AppStore): Plan => {
  const { dialog } = store.getState().ui;
  if (dialog?.kind !== 'confirm') throw new Error('no action is asked about');
  return dialog.plan;
};
