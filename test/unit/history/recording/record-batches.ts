/** Helpers that record observations, so that tests can compare the live evaluation with that of the replay. */

import { beginFile } from '../../../../src/history/recording/encode.ts';
import type { RecordedConsoleState } from '../../../../src/history/recording/moment.ts';
import type { Cluster } from '../../../../src/model/cluster.ts';
import type { Observation } from '../../../../src/model/observation.ts';
import { reduce } from '../../../../src/state/reduce.ts';
import type { AppState } from '../../../../src/state/state.ts';
import { createAppStore } from '../../../../src/state/store.ts';
import type { World } from '../../diagnose/world.ts';

export type Batch = { readonly nowMs: number; readonly observations: readonly Observation[] };

export const initialAppState = ({ topology, inventory, options, nowMs }: World): AppState =>
  createAppStore({
    ...{ topology, inventory, options, nowMs },
    mode: { readOnly: false, source: 'live' },
    timeZone: 60,
  }).getState();

/**
 * Returns the live state after each batch, and the recorded files. `filesFrom` lists the batches that begin a file.
 */
export const recordBatches = (
  world: World,
  batches: readonly Batch[],
  filesFrom: readonly number[] = [0],
): { readonly live: readonly RecordedConsoleState[]; readonly files: readonly string[] } => {
  const live: RecordedConsoleState[] = [];
  const files: string[] = [];
  let state = initialAppState(world);
  let { encoder, lines } = beginFile(state);
  for (const [index, { nowMs, observations }] of batches.entries()) {
    if (filesFrom.includes(index) && index > 0) {
      files.push(lines);
      ({ encoder, lines } = beginFile(state));
    }
    const before = state;
    state = reduce(state, { kind: 'observed', observations, nowMs }).state;
    lines += encoder.moment(observations, before, state);
    live.push(state);
  }
  files.push(lines);
  return { live, files };
};

export const linesOf = (file: string): readonly string[] => file.split('\n').filter((line) => line !== '');

/** The evaluation without latencies, which are recorded only roughly. */
export const comparableEvaluation = ({ atMs, facts, instances, services, nodes, ...cluster }: Cluster) => ({
  ...cluster,
  atMs,
  services: [...services.values()],
  nodes: [...nodes.values()],
  instances: [...instances.values()].map(({ latencyMs: _, label, ...instance }) => ({
    ...instance,
    label: label.replace(/^\d+ ms$/u, 'fast'),
  })),
});
