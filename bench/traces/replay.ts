/** Replays the entries of a trace through the analysis and the console's own reducer. Pure. */
import { isDeepStrictEqual } from 'node:util';
import { addMeasurement, type NodeAnalysis, newNodeAnalysis } from '../../src/analyse/analyse.ts';
import { focusOn } from '../../src/diagnose/focus.ts';
import type { AnalysedFact } from '../../src/model/collector-results.ts';
import type { NodeName } from '../../src/model/inventory.ts';
import type { Measurement } from '../../src/model/measurement-schema.ts';
import type { ResultObservation } from '../../src/model/observation.ts';
import { reduce } from '../../src/state/reduce.ts';
import type { AppState } from '../../src/state/state.ts';
import { initialState } from '../../src/state/store.ts';
import type { Entry } from './format.ts';

const MODE = { readOnly: false, source: 'live' } as const;

const stateAtStart = (first: Entry | undefined): AppState => {
  if (first?.kind !== 'configured' || !first.topology || !first.inventory)
    throw new Error('the trace does not begin with a configuration');
  const { topology, inventory, options, atMs } = first;
  return initialState({ topology, inventory, options, mode: MODE, nowMs: atMs, timeZone: 0 });
};

/** Takes the place of the collectors: it analyses their measurements, and holds the results for the next evaluation. */
const createAnalyses = () => {
  const analyses = new Map<NodeName, NodeAnalysis>();
  const pending: ResultObservation[] = [];
  return {
    add: ({ cluster, facts }: AppState, node: NodeName, measurement: Measurement): void => {
      const analysis = analyses.get(node) ?? newNodeAnalysis();
      analyses.set(node, analysis);
      addMeasurement(analysis, measurement, {
        focus: focusOn(cluster, node),
        snapshot: facts.units.get(node),
        topology: cluster.topology,
      });
    },
    report: ({ facts }: AppState, node: NodeName, kind: AnalysedFact): void => {
      const response = analyses.get(node)?.results[kind];
      const previous =
        pending.findLast((one) => one.kind === kind && one.node === node)?.response ?? facts[kind].get(node);
      if (response !== undefined && !isDeepStrictEqual(response, previous))
        pending.push({ kind, node, response } as ResultObservation);
    },
    takeResults: () => pending.splice(0),
  };
};

/** Yields each entry with the console's state after it. Throws if the first entry is not a configuration. */
export function* replayEntries([first, ...entries]: readonly Entry[]): Generator<readonly [Entry, AppState]> {
  let state = stateAtStart(first);
  const analyses = createAnalyses();
  for (const entry of entries) {
    switch (entry.kind) {
      case 'configured': {
        const { topology = state.topology, inventory = state.inventory, options } = entry;
        state = reduce(state, { kind: 'configured', topology, inventory, options, mode: MODE }).state;
        break;
      }
      case 'measured':
        analyses.add(state, entry.node, entry.measurement);
        break;
      case 'collected':
        analyses.report(state, entry.node, entry.collector);
        break;
      case 'evaluated': {
        const observations = [...entry.observations, ...analyses.takeResults()];
        state = reduce(state, { kind: 'observed', observations, nowMs: entry.atMs, load: entry.load }).state;
      }
    }
    yield [entry, state];
  }
}

/** Yields the console's state after each evaluation. Throws if the first entry is not a configuration. */
export function* replay(entries: readonly Entry[]): Generator<AppState> {
  for (const [{ kind }, state] of replayEntries(entries)) if (kind === 'evaluated') yield state;
}
