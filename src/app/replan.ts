/** Plans an action again while its confirmation is open, so that the confirmation always shows the present plan. */

import { isDeepStrictEqual } from 'node:util';
import { isHigherRisk } from '../act/plan/risk.ts';
import { withUncheckedNodes } from '../act/plan/unchecked.ts';
import type { CancelTimer, Clock } from '../lib/clock.ts';
import { targetName } from '../model/actions/action-name.ts';
import type { PlanRequest, RolloutPlan } from '../model/rollout.ts';
import { planOf } from '../state/dialog.ts';
import type { AppState } from '../state/state.ts';
import type { AppStore } from '../state/store.ts';

/** The shortest pause between two plans, ms. */
const MIN_PAUSE_MS = 250;
/** The pause is at least this many times as long as planning took, which limits its share of the CPU. */
const PAUSE_FACTOR = 10;

const planInDialog = ({ ui: { dialog } }: AppState): RolloutPlan | undefined => dialog && planOf(dialog);

/** Keeps the order of the displayed plan, unless its risk has risen, and another order avoids that. */
const planAgain = (displayedPlan: RolloutPlan, plan: (request: PlanRequest) => RolloutPlan): RolloutPlan => {
  const { verb, customCommand, targets, name, batch, canaryMs, finished, dropped, steps } = displayedPlan;
  if (verb === 'fix') return plan({ verb, dropped });
  const request = { verb, customCommand, targets, name, batch, canaryMs, finished };
  const inShownOrder = plan({ ...request, shownOrder: steps.map((step) => targetName(step.plan.target)) });
  if (steps.length < 2 || !isHigherRisk(inShownOrder.risk, displayedPlan.risk)) return inShownOrder;
  const inBestOrder = plan(request);
  return isHigherRisk(inShownOrder.risk, inBestOrder.risk) ? inBestOrder : inShownOrder;
};

/** The name to type is that of the riskiest step. It stays while its step has a risk, or the operator types it. */
const withNameOf = (
  { confirmationText, verb }: RolloutPlan,
  plan: RolloutPlan,
  isTyping: boolean,
): RolloutPlan => {
  if (confirmationText === undefined || plan.confirmationText === undefined || verb === 'fix') return plan;
  const isStillNeeded = plan.steps.some((step) => step.plan.confirmationText === confirmationText);
  return isStillNeeded || isTyping ? { ...plan, confirmationText } : plan;
};

/** Watches the store until the returned function is called. */
export const replanWhileConfirming = (
  store: AppStore,
  plan: (request: PlanRequest) => RolloutPlan,
  clock: Pick<Clock, 'after' | 'activeMs'>,
): (() => void) => {
  let cancelTimer: CancelTimer | undefined;
  let notBeforeMs = 0;
  const replan = (): void => {
    cancelTimer = undefined;
    const displayedPlan = planInDialog(store.getState());
    if (displayedPlan === undefined) return;
    const startedMs = clock.activeMs();
    const { dialog } = store.getState().ui;
    const freshPlan = withNameOf(
      displayedPlan,
      withUncheckedNodes(planAgain(displayedPlan, plan), dialog?.uncheckedNodes ?? []),
      dialog?.kind === 'confirm' && dialog.typed !== '',
    );
    const endedMs = clock.activeMs();
    notBeforeMs = endedMs + Math.max(MIN_PAUSE_MS, PAUSE_FACTOR * (endedMs - startedMs));
    if (!isDeepStrictEqual(freshPlan, displayedPlan))
      store.dispatch({ kind: 'replanned', of: displayedPlan, plan: freshPlan });
  };
  const unsubscribe = store.subscribe((state, before) => {
    if (planInDialog(state) === undefined) return;
    const hasWaitEnded = before.ui.dialog?.awaitsNodes && !state.ui.dialog?.awaitsNodes;
    if (hasWaitEnded || before.ui.dialog?.uncheckedNodes !== state.ui.dialog?.uncheckedNodes) {
      // The responses of the nodes must be in the plan before it can be confirmed, or they would count as a change.
      cancelTimer?.();
      cancelTimer = clock.after(0, replan);
      return;
    }
    const haveInputsChanged =
      state.cluster !== before.cluster || state.facts !== before.facts || state.rollouts !== before.rollouts;
    if (haveInputsChanged) cancelTimer ??= clock.after(Math.max(0, notBeforeMs - clock.activeMs()), replan);
  });
  return () => {
    unsubscribe();
    cancelTimer?.();
  };
};
