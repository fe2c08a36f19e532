/** Records incidents of the demo, makes scenarios of the recordings, and compares what happens in them. */
import { expect, test } from 'vitest';
import { createRecordedScenario } from '../../src/demo/sim/recorded-scenario.ts';
import { buildScenario, type Scenario, type ScenarioName } from '../../src/demo/sim/scenarios.ts';
import { beginFile } from '../../src/history/recording/encode.ts';
import { momentsOf } from '../../src/history/recording/play.ts';
import { watchBoot } from '../helpers/boot-cluster.ts';
import { nodeNames, stateOf, topology } from '../unit/demo/worlds.ts';
import { linesOf } from '../unit/history/recording/replayed.ts';

const QUIET_MS = 15_000;

/** A recording of a scenario that begins after a quiet time. `mend`: what somebody does after half a minute. */
const record = (scenario: ScenarioName, mend?: (world: ReturnType<typeof watchBoot>['world']) => void) => {
  let file = '';
  let encoder: ReturnType<typeof beginFile>['encoder'] | undefined;
  const { timeline } = buildScenario(scenario, topology, nodeNames(3));
  const watched = watchBoot({
    scenario,
    change: { timeline: timeline.map(({ atMs, fault }) => ({ atMs: atMs + QUIET_MS, fault })) },
    onMoment: (observations, before, after) => {
      if (encoder === undefined) ({ encoder, lines: file } = beginFile(before));
      file += encoder.moment(observations, before, after);
    },
  });
  const { world, watch } = watched;
  watch(30_000);
  mend?.(world);
  watch(45_000);
  const maker = createRecordedScenario();
  for (const moment of momentsOf(linesOf(file))) maker.add(moment);
  return { ...watched, made: maker.scenario() };
};

const play = (change: Scenario | undefined) => {
  const watched = watchBoot({ scenario: 'steady', change });
  watched.watch(30_000);
  return watched;
};

test.each(['quorum-loss', 'node-loss', 'split-brain', 'slow'] as const)('%s happens again', (name) => {
  const { made, store } = record(name);
  expect(made?.leftOut).toEqual([]);
  if (name === 'split-brain') expect(made?.scenario.timeline).toHaveLength(1);
  const again = play(made?.scenario);
  const { sentence, users, causes } = store.getState().cluster.headline;
  expect(again.store.getState().cluster.headline).toMatchObject({
    ...{ sentence, users },
    causes: causes?.map(({ where }) => ({ where })),
  });
});

test('a crash has its time, exit code and log line, and the restart that helped', () => {
  const { made } = record('quorum-loss', (world) => world.request('node02', 'restart', 'chainfire.service'));
  expect(made?.simulated).toEqual([expect.stringMatching(/^chainfire on node02, node03: failed, exit 3/u)]);
  expect(made?.leftOut).toEqual([]);
  const timeline = made?.scenario.timeline ?? [];
  expect(timeline.map(({ fault }) => fault)).toMatchObject(
    ['node02', 'node03'].map((node) => ({
      ...{ kind: 'exits', node, unit: 'chainfire.service', code: 3, heals: { by: 'restart', times: 1 } },
      line: expect.stringMatching(/^FATAL cannot open raft log/u) as unknown,
    })),
  );
  const [first = 0, second = 0] = timeline.map(({ atMs }) => atMs);
  expect(first).toBe(5000);
  expect(Math.round((second - first) / 100)).toBe(20);
  const { world, store, watch } = play(made?.scenario);
  for (const node of ['node02', 'node03']) world.request(node, 'restart', 'chainfire.service');
  watch(50_000);
  expect(stateOf(world, 'node02', 'chainfire.service')).toBe('active/running');
  expect(store.getState().cluster.services.get('chainfire')?.verdict).toBe('ok');
});

test('a service that somebody stopped is stopped again', () => {
  const { made } = record('steady', (world) => world.request('node02', 'stop', 'iam.service'));
  expect(made?.scenario.timeline.map(({ fault }) => fault)).toContainEqual({
    ...{ kind: 'stop', node: 'node02', unit: 'iam.service' },
  });
});

test('what cannot be simulated is named, and a quiet time makes no scenario', () => {
  const { made } = record('missing-file', (world) => world.request('node02', 'restart', 'chainfire.service'));
  expect(made?.leftOut).toEqual([expect.stringMatching(/^chainfire on node02: /u)]);
  expect(record('steady').made).toBeUndefined();
});

test('a node runs what it ran then, and nothing that is unknown here', () => {
  const services = new Map([['node02', ['flashdns', 'iam], ssh: {']]]);
  const { world } = watchBoot({ scenario: 'steady', change: { services } });
  expect(world.node('node02')?.services).toEqual(['flashdns']);
  expect(world.node('node01')?.services).toEqual(topology.services.map(({ name }) => name));
});
