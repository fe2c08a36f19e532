/** Tests the headline of a unit without checks that systemd restarts again and again, and that of repeated boots. */

import { expect, it } from 'vitest';
import { type SteadyHeadline, steadyHeadline } from '../../../src/diagnose/incident/steady-headline.ts';
import { BOOT_SERIES_KEY } from '../../../src/model/fault-series.ts';
import type { UnitFacts } from '../../../src/model/observation.ts';
import { topologyFromYaml } from './shop.ts';
import {
  activeFor,
  advanceClock,
  evaluateWorld,
  makeUnit,
  NODE_CLOCK_MS,
  withObservations,
  withSnapshot,
  worldWithTopology,
} from './world.ts';

const node = 'node01';
const topology = topologyFromYaml('{ name: x, services: [{ name: worker, unit: worker.service }] }');
const emptyWorld = worldWithTopology(topology, { nodes: 1 });
const FAILED = { result: 'exit-code', execMainCode: 1, exitCode: 1 };

/** The worker at this time of a loop. Its runs end with the exit codes 1 and 2 in turn. */
const workerAt = (ms: number, runMs: number, restartMs: number): UnitFacts => {
  const restarts = Math.floor(ms / (runMs + restartMs));
  const activeEnterMs = NODE_CLOCK_MS + restarts * (runMs + restartMs);
  const run = {
    restarts,
    restartMs,
    invocation: `run${restarts}`,
    activeEnterMs,
    inactiveExitMs: activeEnterMs,
  };
  if (NODE_CLOCK_MS + ms < activeEnterMs + runMs)
    return makeUnit('worker', { ...run, ...(restarts > 0 && { activeExitMs: activeEnterMs - restartMs }) });
  const end = { ...FAILED, exitCode: 1 + (restarts % 2), activeExitMs: activeEnterMs + runMs };
  return makeUnit('worker', { ...run, ...end, active: 'activating', sub: 'auto-restart' });
};

/** The successive headlines from the second crash on, and the last one after `finalUnit` has replaced the loop. */
const headlinesOf = (runMs: number, restartMs: number, finalUnit?: UnitFacts): readonly string[] => {
  let world = emptyWorld;
  let steady: SteadyHeadline = {};
  const sentences: string[] = [];
  for (let ms = 0; ms < 180_000; ms += 1000) {
    const unit = (ms >= 160_000 && finalUnit) || workerAt(ms, runMs, restartMs);
    world = withSnapshot(advanceClock(world, 1000), node, [unit], NODE_CLOCK_MS + ms);
    const cluster = evaluateWorld(world);
    steady = steadyHeadline(steady, world.previous ?? cluster, cluster);
    world = { ...world, previous: cluster };
    const sentence = (steady.sentenceSource ?? cluster).headline.sentence.replace(/exit \d/u, 'exit N');
    if (ms >= 2 * (runMs + restartMs) + 6000 && sentence !== sentences.at(-1)) sentences.push(sentence);
  }
  return sentences;
};

it.each([
  [2000, 1000, 'worker is down on node01: keeps crashing, exit N.'],
  [1000, 30_000, 'worker is down on node01: keeps crashing, exit N.'],
  [18_000, 3000, 'worker on node01 fails repeatedly: keeps crashing, exit N.'],
  [10_000, 10_000, 'worker on node01 fails repeatedly: keeps crashing, exit N.'],
])('a unit that runs for %i ms and waits for %i ms has one headline', (runMs, restartMs, sentence) => {
  expect(headlinesOf(runMs, restartMs)).toEqual([sentence]);
});

it('gives up the headline of the loop when systemd gives up', () => {
  const failed = makeUnit('worker', { ...FAILED, active: 'failed', sub: 'failed' });
  expect(headlinesOf(18_000, 3000, failed).at(-1)).toBe('worker is down on node01: failed, exit N.');
});

it('calls a unit stopped that exits with an error during a shutdown', () => {
  const units = [makeUnit('worker', { ...FAILED, active: 'failed', sub: 'failed' })];
  const kindsIn = (systemState: string) => {
    const snapshot = { atMs: emptyWorld.nowMs, monotonicMs: NODE_CLOCK_MS, systemState, units };
    const { causes } = evaluateWorld(withObservations(emptyWorld, [{ kind: 'units', node, snapshot }]));
    return causes.map(({ kind }) => kind);
  };
  expect([kindsIn('stopping'), kindsIn('degraded')]).toEqual([['stopped'], ['failed']]);
});

it('does not take a unit that a shutdown has stopped for one that the boot has left out', () => {
  const units = [makeUnit('worker', { active: 'inactive', sub: 'dead', unitFile: 'enabled' })];
  const snapshot = { atMs: emptyWorld.nowMs, monotonicMs: NODE_CLOCK_MS, systemState: 'stopping', units };
  const { causes } = evaluateWorld(withObservations(emptyWorld, [{ kind: 'units', node, snapshot }]));
  expect(causes).toMatchObject([{ reason: { how: 'stopped' } }]);
});

it.each([
  [4, 0, []],
  [4, 1, []],
  [3, 2, ['it reboots without a shutdown']],
  [6, 0, ['it reboots']],
])('%i boots of which %i are abrupt give the causes %j', (count, abruptCount, causes) => {
  const world = withSnapshot(emptyWorld, node, [makeUnit('worker', activeFor(20_000))]);
  const boots = { count, abruptCount, firstMs: world.nowMs - 600_000, lastMs: world.nowMs - 30_000 };
  const response = { series: new Map([[BOOT_SERIES_KEY, boots]]) };
  const cluster = evaluateWorld(withObservations(world, [{ kind: 'restarts', node, response }]));
  expect(cluster.causes.map(({ why }) => why)).toEqual(causes);
});
