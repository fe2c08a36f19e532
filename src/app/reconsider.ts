/**
 * Plans an action again while its confirmation is open: a refused action may become possible, and the conditions and
 * settings of its units arrive later.
 */
import { isDeepStrictEqual } from 'node:util';
import type { PlanRequest, RolloutPlan } from '../model/rollout.ts';
import { planOf } from '../state/dialog.ts';
import type { AppState } from '../state/state.ts';
import type { AppStore } from '../state/store.ts';

const openPlan = ({ ui: { dialog } }: AppState): RolloutPlan | undefined => dialog && planOf(dialog);

/** The parts of a plan whose change requires a new confirmation. */
const confirmedPartsOf = ({ refusals, steps }: RolloutPlan): unknown => [
  refusals,
  steps.map(({ plan: { skips, hazards, effects } }) => [skips, hazards, effects]),
];

/** The parts of the cluster on which hazards depend, besides the data that was collected for the plan. */
const hazardInputsOf = ({ cluster }: AppState): string =>
  [
    cluster.oldMs === undefined,
    ...[...cluster.instances.values()].flatMap(({ replica, raft, fixedRole }) => [
      replica?.standing,
      raft,
      fixedRole,
    ]),
  ].join();

/** Watches the store until the returned function is called. */
export const reconsider = (store: AppStore, plan: (request: PlanRequest) => RolloutPlan): (() => void) => {
  let next: NodeJS.Immediate | undefined;
  const check = (): void => {
    next = undefined;
    const of = openPlan(store.getState());
    if (of === undefined) return;
    const fresh = plan(of.verb === 'fix' ? { verb: 'fix' } : { ...of, verb: of.verb });
    if (!isDeepStrictEqual(confirmedPartsOf(fresh), confirmedPartsOf(of)))
      store.dispatch({ kind: 'replanned', of, plan: fresh });
  };
  const unsubscribe = store.subscribe((state, before) => {
    const isRefused = (openPlan(state)?.refusals.length ?? 0) > 0;
    const hasChanged =
      state.facts.conditions !== before.facts.conditions ||
      state.facts.manifest !== before.facts.manifest ||
      state.facts.shutdown !== before.facts.shutdown ||
      state.facts.unitSettings !== before.facts.unitSettings ||
      (openPlan(state) !== undefined && hazardInputsOf(state) !== hazardInputsOf(before)) ||
      (isRefused && (state.cluster !== before.cluster || state.rollouts !== before.rollouts));
    // Deferred until the present event is processed, because it may change more of the state.
    if (hasChanged) next ??= setImmediate(check);
  });
  return () => {
    unsubscribe();
    clearImmediate(next);
  };
};
