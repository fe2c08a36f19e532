/** Creates the state before the first data arrives. */
import { emptyFacts } from '../diagnose/facts/fold-facts.ts';
import { withFleet } from '../diagnose/fleet/headline.ts';
import { judge } from '../diagnose/judge.ts';
import type { JudgeOptions } from '../model/cluster.ts';
import type { Inventory } from '../model/inventory.ts';
import { expectedTargets } from '../model/topology/graph.ts';
import type { Topology } from '../model/topology.ts';
import { type AppState, frameOf, type Mode } from './state.ts';

export type AppInit = {
  readonly topology: Topology;
  readonly inventory: Inventory;
  readonly options: JudgeOptions;
  readonly mode: Mode;
  /** Wall time, ms since the epoch. */
  readonly nowMs: number;
  /** Minutes east of UTC. */
  readonly utcOffsetMinutes: number;
};

/** No data, nothing selected, every verdict unknown. */
export const initialState = (init: AppInit): AppState => {
  const { topology, inventory, options, nowMs } = init;
  const facts = emptyFacts(expectedTargets(topology, inventory), inventory.nodes, nowMs);
  const fleet = init.mode.isFleet ? {} : undefined;
  const cluster = judge({ topology, inventory, facts, options, nowMs });
  return {
    topology,
    inventory,
    options,
    facts,
    fleet,
    cluster: fleet === undefined ? cluster : withFleet(cluster, fleet, nowMs),
    events: [],
    jobs: [],
    operations: [],
    logs: undefined,
    logSessions: 0,
    nowMs,
    mode: init.mode,
    config: undefined,
    utcOffsetMinutes: init.utcOffsetMinutes,
    held: undefined,
    later: [],
    laterActs: [],
    journals: [],
    earlier: undefined,
    earlierActs: [],
    actsByHand: [],
    now: undefined,
    ui: {
      stack: [frameOf('tree')],
      remembered: new Map(),
      unfolded: new Set(),
      filter: { text: '', editing: false },
      helpSearch: { text: '', editing: false },
      helpInFull: false,
      onlyBroken: false,
      marks: new Set(),
      treeMode: 'levels',
      autoBoot: 'due',
      byTag: false,
      dialog: undefined,
      palette: undefined,
      notice: undefined,
      hint: false,
      noted: new Set(),
      away: false,
      ignored: undefined,
      bodyRows: 16,
      compact: false,
      roomy: false,
      pageLines: 0,
    },
  };
};
