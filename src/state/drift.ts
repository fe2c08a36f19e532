/** Finds units whose dependencies on the nodes differ from the topology. The result is cached per set of relations. */
import { findDrift } from '../diagnose/drift/drift.ts';
import type { Drift } from '../diagnose/drift/model.ts';
import type { ClusterFacts } from '../model/cluster.ts';
import { type AppState, shown } from './state.ts';

const found = new WeakMap<ClusterFacts['relations'], readonly Drift[]>();

/** The differences that the screen shows now. */
export const driftOf = (state: AppState): readonly Drift[] => {
  const { relations } = shown(state).facts;
  const known = found.get(relations);
  if (known !== undefined) return known;
  const next = findDrift({ topology: state.topology, inventory: state.inventory, relations });
  found.set(relations, next);
  return next;
};
