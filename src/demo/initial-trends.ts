/** Computes what a console would have measured before the demo began, so that its graphs have content at once. */

import { aggregateFigures } from '../state/figures.ts';
import type { Figures, ResourceId, TimedSample } from '../state/state.ts';
import type { StateStore } from '../state/store.ts';
import { pathTrendId, SAMPLE_MS, SPANS, spanMs } from '../state/trends.ts';
import { diskAt, memoryAt, nodeCpuMs, requestsAt, unitCpuMs, unitMemoryAt } from './sim/usage.ts';
import type { World } from './sim/world.ts';

type Measurement = readonly [ResourceId, Figures];

/** The figures of one healthy node and its services at a world time, ms. */
const measureNode = (
  world: World,
  { name: node, services }: ReturnType<World['nodes']>[number],
  atMs: number,
): readonly Measurement[] => {
  const upMs = atMs - (world.node(node)?.manager?.bootAtMs ?? 0);
  const percentBusy = (busyMsAt: (upMs: number) => number): number =>
    (100 * (busyMsAt(upMs) - busyMsAt(upMs - SAMPLE_MS))) / SAMPLE_MS;
  const host = {
    memory: Math.round(100 * memoryAt(node, atMs)),
    cpu: Math.round(percentBusy((ms) => nodeCpuMs(node, ms))),
    disk: Math.round(100 * diskAt(node, atMs)),
  };
  const usage = world.topology.services
    .filter(({ name }) => services.includes(name))
    .map(
      ({ name, unit }): Measurement => [
        `service:${name}`,
        { memory: unitMemoryAt(node, unit, atMs), cpu: percentBusy((ms) => unitCpuMs(node, unit, ms)) },
      ],
    );
  const frontService = world.scenario.front?.name ?? '';
  const traffic = (services.includes(frontService) ? requestsAt(upMs / 1000) : []).flatMap(
    ({ path, count, ms }) =>
      [`service:${frontService}`, pathTrendId(frontService, path)].map(
        (id): Measurement => [id, { requests: count, errors: 0, p95: ms }],
      ),
  );
  return [[`node:${node}`, host], ...usage, ...traffic];
};

/** The periods of the last hour before the demo's start, in the slots of the shortest span that has them, ms. */
const PAST_PERIODS = SPANS.slice(0, 2).flatMap(({ slots, slotMs }, spanIndex) =>
  Array.from({ length: slots }, (_, index) => [-(index + 1) * slotMs, -index * slotMs] as const).filter(
    ([, toMs]) => spanIndex === 0 || -toMs >= spanMs(SPANS[0]),
  ),
);

/** A cluster that boots for the first time has no past. */
const pastSamples = (world: World, startedAtMs: number): readonly TimedSample[] =>
  (world.scenario.begins === 'fresh' ? [] : PAST_PERIODS).map(([fromMs, toMs]) => {
    const measurements = world.nodes().flatMap((node) => measureNode(world, node, fromMs));
    const figures = new Map(
      [...Map.groupBy(measurements, ([id]) => id)].map(([id, group]) => [
        id,
        aggregateFigures(group.map(([, one]) => one)),
      ]),
    );
    return { fromMs: startedAtMs + fromMs, toMs: startedAtMs + toMs, figures };
  });

/** Gives a console that has just started the past of this world. */
export const loadDemoTrends = (store: StateStore, world: World): void =>
  store.dispatch({ kind: 'past-samples', samples: pastSamples(world, store.getState().facts.startedAtMs) });
