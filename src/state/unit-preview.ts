/**
 * A plan needs its unit to be watched, but watching a unit changes verdicts and events. Until its confirmation, an
 * action on an unwatched unit is therefore planned on a copy of the state in which that unit is watched. Pure.
 */

import { evaluateCluster } from '../diagnose/evaluate.ts';
import { applyObservations } from '../facts/fold-facts.ts';
import type { ActionTarget } from '../model/action.ts';
import type { ClusterFacts } from '../model/cluster.ts';
import type { Inventory } from '../model/inventory.ts';
import { nodeByName } from '../model/lookup.ts';
import type { Observation } from '../model/observation.ts';
import type { PlanRequest, RolloutPlan } from '../model/rollout.ts';
import { unitIn } from '../model/unit-state.ts';
import { oncePerState } from './derived.ts';
import type { AppState, UnitPreview } from './state.ts';

/**
 * Adds an observation of the preview. A snapshot only adds its new units, so the watched ones keep their live state.
 */
const withObservation = (facts: ClusterFacts, observation: Observation): ClusterFacts => {
  if (observation.kind !== 'units') return applyObservations(facts, [observation]);
  const { node, snapshot } = observation;
  const liveSnapshot = facts.units.get(node) ?? snapshot;
  const addedUnits = snapshot.units.filter(({ unit }) => unitIn(liveSnapshot, unit) === undefined);
  return {
    ...facts,
    units: new Map(facts.units).set(node, { ...liveSnapshot, units: [...liveSnapshot.units, ...addedUnits] }),
  };
};

/** Returns the copy of the state in which the unit of its preview is watched. */
export const previewState = oncePerState((state): AppState => {
  if (state.unitPreview === undefined) return state;
  const { topology, inventory, observations } = state.unitPreview;
  const { options, nowMs, cluster: previous } = state;
  const facts = observations.reduce(withObservation, state.facts);
  const cluster = evaluateCluster({ topology, inventory, facts, options, nowMs, previous });
  return { ...state, topology, inventory, facts, cluster, pausedData: undefined };
});

const hasInstance = (inventory: Inventory, target: ActionTarget): boolean =>
  target.kind === 'instance' &&
  nodeByName(inventory, target.node)?.services.includes(target.service) === true;

const targetsOf = (request: PlanRequest | RolloutPlan): readonly ActionTarget[] => {
  if (request.verb === 'fix') return [];
  return 'targets' in request ? request.targets : [request.target];
};

/** Returns the preview if a target of the request exists only there. */
export const previewFor = (
  { unitPreview, inventory }: AppState,
  request: PlanRequest | RolloutPlan,
): UnitPreview | undefined =>
  unitPreview &&
  targetsOf(request).some(
    (target) => hasInstance(unitPreview.inventory, target) && !hasInstance(inventory, target),
  )
    ? unitPreview
    : undefined;

/** Returns the state on which a request is planned, and from which its confirmation is built. */
export const planningState = (state: AppState, request: PlanRequest | RolloutPlan): AppState =>
  previewFor(state, request) === undefined ? state : previewState(state);
