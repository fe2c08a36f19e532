/** Creates a store that watches a simulated cluster without sockets: the real parser reads its `systemctl show`. */

import type { Scenario, ScenarioName } from '../../src/demo/sim/scenarios.ts';
import type { World } from '../../src/demo/sim/world.ts';
import type { JsonScalar } from '../../src/model/checks/check-kind.ts';
import type { CheckTarget } from '../../src/model/inventory.ts';
import type { Observation, ProbeResult } from '../../src/model/observation.ts';
import { remoteCommand } from '../../src/model/text/shell-quote.ts';
import { expectedTargets, watchedUnits } from '../../src/model/topology/graph.ts';
import { createJournalIntake } from '../../src/observe/journal/journal-intake.ts';
import { journalctl } from '../../src/observe/journal/journalctl.ts';
import type { AppState } from '../../src/state/state.ts';
import { type AppStore, createAppStore } from '../../src/state/store.ts';
import { startScriptOn } from '../unit/demo/shells.ts';
import { simulatedWorld } from '../unit/demo/worlds.ts';
import { failedProbeResult, healthyProbeResult, NOW_MS, sampleInventory } from './sample-cluster.ts';
import { createSnapshotReader } from './snapshots.ts';

export type WatchedBoot = {
  readonly world: World;
  readonly store: AppStore;
  /** Advances the world to `toMs` of its time, and polls everything once a second. */
  readonly advanceTo: (toMs: number) => void;
};

type Options = {
  readonly scenario?: ScenarioName;
  readonly change?: Partial<Scenario>;
  readonly nodes?: number;
  readonly seed?: number;
  /** The world time that is NOW_MS on the console's clock. */
  readonly endMs?: number;
  /** Called as a recorder is, after each poll. */
  readonly onMoment?: (observations: readonly Observation[], before: AppState, after: AppState) => void;
};

const SNAPSHOT_MS = 1000;

/** Returns the result of a check against the simulated world: a timeout, a refusal or a response. */
export const simulatedProbeResult = (world: World, target: CheckTarget, atMs: number): ProbeResult => {
  const { service, node, host, port } = target;
  const endpoint = world.endpoint(node, service);
  if (endpoint.kind === 'silent')
    return failedProbeResult(atMs, 'timeout', `no answer from ${host}:${port}`, 1500);
  if (endpoint.kind === 'closed') {
    return failedProbeResult(atMs, 'refused', `connect ECONNREFUSED ${host}:${port}`);
  }
  const result = runningInstanceResult(world, target, atMs);
  const { phases } = result;
  return endpoint.delayMs === 0 ? result : { ...result, phases: { ...phases, totalMs: endpoint.delayMs } };
};

/** Returns the result of a check against a running instance. */
export const runningInstanceResult = (world: World, target: CheckTarget, atMs: number): ProbeResult => {
  const { service, node, spec } = target;
  const healthyResult = healthyProbeResult(target, atMs, 0);
  if (spec.kind !== 'https' || !spec.json) return healthyResult;
  const { status, body } = world.response(node, service, spec);
  const json = JSON.parse(body) as Record<string, JsonScalar>;
  const response = { kind: 'http' as const, status, body, json };
  if (spec.status.includes(status)) return { ...healthyResult, response, ok: true };
  return { ...failedProbeResult(atMs, 'status', `${status} Service Unavailable`), response };
};

/** Watching begins at world time 0, unless the scenario's nodes are already up. */
export const watchBoot = ({
  scenario = 'first-boot',
  change,
  nodes = 3,
  seed = 1,
  endMs = 0,
  onMoment,
}: Options = {}): WatchedBoot => {
  const world = simulatedWorld(scenario, { nodes, seed, change });
  const { topology } = world;
  const sample = sampleInventory(nodes);
  const nodesWithServices = sample.nodes.map((node) => ({
    ...node,
    services: world.node(node.name)?.services ?? [],
  }));
  const inventory = { ...sample, nodes: nodesWithServices };
  const targets = expectedTargets(topology, inventory);
  const wallMs = (worldMs: number): number => NOW_MS - endMs + worldMs;
  const store = createAppStore({
    topology,
    inventory,
    options: {
      fall: 2,
      intervalMs: 2000,
      timeoutMs: 1500,
      firstPollMs: 10_000,
      certificateWarnMs: 14 * 86_400_000,
    },
    mode: { readOnly: false, source: 'demo' },
    nowMs: wallMs(world.nowMs),
    timeZone: 0,
  });
  const journals = new Map(
    inventory.nodes.map((node) => {
      const units = watchedUnits(topology, node);
      return [
        node.name,
        {
          intake: createJournalIntake(new Set(units), { linesPerUnit: () => 50 }),
          command: journalctl({ units, follow: true, boot: 0, lines: 200 }),
        },
      ];
    }),
  );
  const journalFollowers = new Map<string, ReturnType<typeof startScriptOn>>();
  /** Returns the lines that journalctl on the node has printed since the last poll. */
  const logOf = (node: string): readonly Observation[] => {
    const journal = journals.get(node);
    if (journal === undefined) return [];
    const run =
      journalFollowers.get(node) ?? startScriptOn(world, node, remoteCommand(journal.command), wallMs);
    journalFollowers.set(node, run);
    journal.intake.take(Buffer.from(run.poll().out));
    const { entries, dropped } = journal.intake.drain();
    return [{ kind: 'log', node, lines: entries.map(({ line }) => line), dropped }];
  };
  const connectedNodes = new Set<string>();
  const snapshotOf = createSnapshotReader(world);
  const pollAll = (): void => {
    const atMs = wallMs(world.nowMs);
    const observations: Observation[] = targets.map((target) => ({
      kind: 'probe',
      check: target.id,
      result: simulatedProbeResult(world, target, atMs),
    }));
    for (const node of inventory.nodes) {
      if (world.node(node.name)?.power !== 'up') continue;
      const snapshot = snapshotOf(node.name, watchedUnits(topology, node), atMs);
      observations.push({ kind: 'units', node: node.name, snapshot });
      if (!connectedNodes.has(node.name)) {
        observations.push(
          { kind: 'connection', node: node.name, connection: { state: 'up', sinceMs: atMs } },
          { kind: 'logErrors', node: node.name, response: { errors: [] } },
          { kind: 'traffic', node: node.name, response: [] },
          { kind: 'feed', node: node.name, feed: 'journal', state: { state: 'live', sinceMs: atMs } },
        );
      }
      connectedNodes.add(node.name);
      observations.push(...logOf(node.name));
    }
    const before = store.getState();
    store.dispatch({ kind: 'observed', observations, nowMs: atMs });
    onMoment?.(observations, before, store.getState());
  };
  return {
    world,
    store,
    advanceTo: (toMs) => {
      while (world.nowMs < toMs) {
        world.advance(Math.min(toMs, world.nowMs + SNAPSHOT_MS));
        pollAll();
      }
      store.dispatch({ kind: 'tick', nowMs: wallMs(world.nowMs) });
    },
  };
};
