/** Computes the steps that would repair what is broken now; cached per cluster state. */

import type { NextStep } from '../diagnose/next-steps/model.ts';
import { nextSteps } from '../diagnose/next-steps/next-steps.ts';
import type { ClusterState } from '../model/cluster.ts';
import { type AppState, type ResourceId, shown } from './state.ts';

const cache = new WeakMap<ClusterState, readonly NextStep[]>();

/** The steps for the state that the screen shows, in the order in which to do them. */
export const nextStepsOf = (state: AppState): readonly NextStep[] => {
  const { cluster, facts } = shown(state);
  const known = cache.get(cluster);
  if (known !== undefined) return known;
  const { topology, inventory } = state;
  const next = nextSteps({ topology, inventory, cluster, facts });
  cache.set(cluster, next);
  return next;
};

export const nextStepId = (step: NextStep): ResourceId => `next:${step.id}`;
