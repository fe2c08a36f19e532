/** Answers a store's requests for plans as the composition root does. */

import { planRequest } from '../../src/act/rollout/fix.ts';
import type { Plan } from '../../src/model/action.ts';
import { singlePlanOf } from '../../src/model/actions/rollouts.ts';
import type { Effect } from '../../src/state/effects.ts';
import type { AppStore } from '../../src/state/store.ts';

/** Returns the effects in an array that grows. `recent` holds the recent actions of others on the targets. */
export const withPlanner = (store: AppStore, recent: readonly string[] = []): readonly Effect[] => {
  const effects: Effect[] = [];
  store.onEffect((effect) => {
    effects.push(effect);
    if (effect.kind !== 'plan') return;
    const plan = planRequest({ ...effect.request, cluster: store.getState().cluster, sudo: true });
    store.dispatch({ kind: 'planned', plan, recent });
  });
  return effects;
};

/** The action that the open dialog asks about. */
export const planInDialog = (store: AppStore): Plan => {
  const { dialog } = store.getState().ui;
  const plan = dialog?.kind === 'confirm' ? singlePlanOf(dialog.plan) : undefined;
  if (plan === undefined) throw new Error('no single action is asked about');
  return plan;
};
