/** Applies a new configuration to the state, and keeps the facts of everything that remains. */
import { carriedFacts } from '../diagnose/facts/fold-facts.ts';
import { share } from '../model/share.ts';
import { expectedTargets } from '../model/topology/graph.ts';
import { evaluate } from './evaluate.ts';
import type { AppEvent } from './events.ts';
import type { AppState } from './state.ts';

type Configured = Extract<AppEvent, { readonly kind: 'configured' }>;

export const configured = (state: AppState, { topology, inventory, options, mode }: Configured): AppState => {
  const { lag } = state.options;
  const next = {
    ...state,
    mode,
    // Unchanged options stay the same object, so that cached verdicts remain valid.
    options: share(state.options, lag === undefined ? options : { ...options, lag }),
  };
  if (topology === state.topology && inventory === state.inventory) return evaluate(next);
  const nodes = { before: state.inventory.nodes, now: inventory.nodes };
  const facts = carriedFacts(state.facts, expectedTargets(topology, inventory), nodes);
  const judged = evaluate({ ...next, topology, inventory, facts });
  const marks = [...state.ui.marks].filter((id) => judged.cluster.instances.has(id));
  // The paused view may show nodes and services that the new configuration does not have.
  return { ...judged, held: undefined, ui: { ...judged.ui, marks: new Set(marks) } };
};
