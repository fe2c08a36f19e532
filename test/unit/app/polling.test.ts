/** Tests that each check is polled at its own interval. systemd and checks without one use the general interval. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import type { PollTaskOptions } from '../../../src/app/poll-options.ts';
import { pollTasks } from '../../../src/app/polling.ts';
import { loadConfig } from '../../../src/config/load.ts';
import { systemClock } from '../../../src/lib/clock.ts';
import type { Plan } from '../../../src/model/action.ts';
import type { CollectRequest } from '../../../src/observe/collect/collector.ts';
import { createNodeCollector, type NodeCollector } from '../../../src/observe/poll/node-collector.ts';
import { createPoller, type PollTask } from '../../../src/observe/poll/poller.ts';
import {
  type Answers,
  fail,
  judged,
  looked,
  pass,
  rounds,
  START,
  silentOn,
  worldOf,
} from '../diagnose/world.ts';

const pollingOf = (
  yaml: readonly string[],
  looks: readonly boolean[] = [],
  others: Partial<PollTaskOptions> = {},
) => {
  const directory = mkdtempSync(join(tmpdir(), 'pt-paces-'));
  onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
  const nodes = yaml.some((line) => line.startsWith('nodes:')) ? [] : ['nodes: [node01, node02, node03]'];
  writeFileSync(join(directory, 'plasmatop.yaml'), [...nodes, ...yaml].join('\n'));
  const loaded = loadConfig({ env: {}, cwd: directory, home: directory, file: 'plasmatop.yaml' });
  if (!loaded.ok) throw new Error('the configuration is bad');
  const { config } = loaded;
  const world = worldOf(1, undefined, config.topology);
  const coming = [...looks];
  return pollTasks({
    config,
    nodes: [],
    probe: async (target) => (coming.shift() === true ? pass(target, START) : fail(START, 'timeout')),
    clock: systemClock,
    observe: () => {},
    cluster: () => judged(world),
    pollNow: async () => {},
    ...others,
  });
};
const tasksOf = (...given: Parameters<typeof pollingOf>): readonly PollTask[] => pollingOf(...given).all;

const withCommand = (interval: string): readonly string[] => {
  const directory = mkdtempSync(join(tmpdir(), 'pt-paces-'));
  onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
  const check = `{ id: own, kind: command, run: [id], interval: ${interval} }`;
  const file = join(directory, 'topology.yaml');
  writeFileSync(file, `name: t\nservices: [{ name: iam, unit: iam.service, checks: [${check}] }]`);
  return [`topology: ${file}`];
};

it.each([
  ['1h', 'hung', [2, 3600, 3600]],
  ['1h', 'not-run', [2, 3600, 3600]],
  ['1h', 'status', [2, 10, 10]],
  ['10s', 'hung', [2, 11, 19, 35, 63, 63]],
] as const)('paces a command with the interval %s that ends as %s', async (interval, kind, seconds) => {
  const probe = async () => ({ ...fail(START, kind), phases: { totalMs: 3000 } });
  const task = tasksOf(withCommand(interval), [], { probe }).find(({ id }) => id === 'iam@node01#own');
  for (const pace of seconds) {
    await task?.run(new AbortController().signal);
    expect(task?.nextIntervalMs?.()).toBe(pace * 1000);
  }
});

it('lets a command rest during an action, unless its unit moves', async () => {
  let nowMs = 0;
  const polled: boolean[] = [];
  const { all, pollNode, recheckChangedUnits } = pollingOf(withCommand('1h'), [true], {
    clock: { ...systemClock, monotonic: () => nowMs },
    pollNow: async (ids) => void polled.push(ids.includes('iam@node01#own')),
  });
  await all.find(({ id }) => id === 'iam@node01#own')?.run(new AbortController().signal);
  pollNode('node01');
  recheckChangedUnits('node01', new Set(['iam.service']));
  nowMs = 2000;
  pollNode('node01');
  expect(polled).toEqual([false, true, true]);
});

it('uses the interval of the service, else the general one', () => {
  const all = tasksOf(['poll: { interval: 3s }', 'services:', '  flashdns: { interval: 10s }']);
  const every = new Map(all.map(({ id, intervalMs }) => [id, intervalMs]));
  expect(every.get('flashdns@node01#https')).toBe(10_000);
  expect(every.get('iam@node01#health')).toBe(3000);
});

it.each([
  ['fails', [false, false, true, false], [2000, 600_000, 600_000, 600_000]],
  ['passes', [true, true, true, false], [600_000, 600_000, 600_000, 600_000]],
])('polls a slow check at the general interval until its first verdict: %s', async (_, looks, paces) => {
  const task = tasksOf(['services: { iam: { interval: 10m } }'], looks).find(
    ({ id }) => id === 'iam@node01#health',
  );
  for (const pace of paces) {
    await task?.run(new AbortController().signal);
    expect(task?.nextIntervalMs?.()).toBe(pace);
  }
});

it('marks an answer as routine only when it brings nothing new and is not awaited', async () => {
  const told: (boolean | undefined)[] = [];
  let isAwaited = false;
  const looks = [true, true, true, false, true, true, true, true];
  const task = tasksOf([], looks, {
    observe: (_, isRoutine) => told.push(isRoutine),
    isActionWaiting: () => isAwaited,
  }).find(({ id }) => id === 'iam@node01#health');
  for (const [index] of looks.entries()) {
    isAwaited = index === looks.length - 1;
    await task?.run(new AbortController().signal);
  }
  expect(told).toEqual([false, true, true, false, false, true, true, false]);
});

it('does not mark an answer as routine when its content changes or it is slow', async () => {
  const told: (boolean | undefined)[] = [];
  const answers: [Record<string, string>, number][] = [
    [{}, 4],
    [{}, 4],
    [{ database: 'disconnected' }, 4],
    [{}, 4],
    [{}, 4],
    [{}, 900],
  ];
  const coming = [...answers];
  const task = tasksOf([], [], {
    observe: (_, isRoutine) => told.push(isRoutine),
    probe: async (target) => {
      const [body, ms] = coming.shift() ?? [{}, 4];
      return pass(target, START, body, ms);
    },
  }).find(({ id }) => id === 'iam@node01#health');
  for (const _ of answers) await task?.run(new AbortController().signal);
  expect(told).toEqual([false, true, false, false, true, false]);
});

it('polls failing checks at once when systemd answers for the first time', async () => {
  const cluster = judged(rounds(worldOf(3), 6, silentOn('iam@node02', 'iam@node03')));
  const polled: string[][] = [];
  const stdout = [
    ...['plasmatop:begin', 'plasmatop:manager', 'Version=252', 'plasmatop:units'],
    ...['Id=iam.service', 'ActiveState=active', 'SubState=running', 'plasmatop:jobs', 'plasmatop:end', ''],
  ].join('\n');
  const ran = { ok: true, exitCode: 0, stdout, stderr: '', truncated: false, durationMs: 1 } as const;
  const answer = async () => ran;
  const state = () => ({ state: 'up', sinceMs: 0 });
  const connection = { node: 'node02', state, run: answer, runLine: answer, spareChannels: () => 1 };
  const { topology, inventory } = worldOf(3);
  const services = topology.services.filter(({ name }) => name === 'iam');
  const only = { ...topology, services, firstBoot: { ...topology.firstBoot, steps: [] } };
  const asked = { node: inventory.nodes[1], connection, topology: only, clock: systemClock };
  const task = tasksOf([], [], {
    cluster: () => cluster,
    nodes: [createNodeCollector(asked as never, { optInCollectors: [] })],
    pollNow: async (ids) => void polled.push([...ids]),
  }).find(({ id }) => id === 'node02#units');
  for (let polls = 0; polls < 2; polls += 1) await task?.run(new AbortController().signal);
  expect(polled).toEqual([
    ['node02#processStats'],
    ['node02#titles'],
    ['node02#programs'],
    ['node02#backends'],
    ['node02#logErrors'],
    ['node02#traffic'],
    ['iam@node02#health'],
  ]);
});

it('asks about a fault once the snapshot is judged, and at three later ones if no answer comes', async () => {
  let world = worldOf(3);
  const snapshot = looked(world, 'node02', []).facts.units.get('node02');
  const collectors = [{ name: 'why', dueAt: ['fault'], ask: async () => undefined }];
  const look = async () => ({ ok: true, snapshot });
  const nodeCollector = {
    node: { name: 'node02' },
    units: [],
    collectors,
    snapshot: look,
    readMemoryUsage: look,
    confirm: async () => undefined,
    blindSpots: () => [],
  };
  const polled: string[] = [];
  const { all, fire, fireOnFaults } = pollingOf([], [], {
    cluster: () => judged(world),
    nodes: [nodeCollector as unknown as NodeCollector],
    pollNow: async (ids) => void polled.push(...ids.filter((id) => id === 'node02#why')),
  });
  const run = (name: string) =>
    all.find(({ id }) => id === `node02#${name}`)?.run(new AbortController().signal);
  fire('node02', 'fault');
  await run('units');
  expect(polled).toHaveLength(0);
  world = looked(world, 'node02', []);
  fireOnFaults();
  expect(polled).toHaveLength(1);
  for (let polls = 0; polls < 6; polls += 1) for (const name of ['why', 'units']) await run(name);
  expect(polled).toHaveLength(4);
});

const darkOn =
  (...nodes: readonly string[]): Answers =>
  (target, atMs) =>
    nodes.includes(target.node) ? fail(atMs, 'timeout') : undefined;

it.each([
  { unreachable: ['node02'], heard: 'node02', asked: ['node02'] },
  // When all nodes were silent, the network path to them was the cause.
  { unreachable: ['node01', 'node02', 'node03'], heard: 'node02', asked: ['node01', 'node02', 'node03'] },
  { unreachable: ['node02'], heard: 'node01', asked: [] },
])(
  'polls silent nodes again after a refused connection: $unreachable, then $heard',
  async ({ unreachable, heard, asked }) => {
    const cluster = judged(rounds(rounds(worldOf(3), 2), 2, darkOn(...unreachable)));
    const told: string[] = [];
    const polled = new Set<string>();
    const tasks = tasksOf([], [], {
      cluster: () => cluster,
      probe: async () => fail(START, 'refused'),
      pollNow: async (ids) => {
        for (const id of ids) polled.add(id.replace(/^(?:.*@)?(node\d+)#.*$/u, '$1'));
      },
      onResponse: (node) => told.push(node),
    });
    await tasks.find(({ id }) => id === `iam@${heard}#health`)?.run(new AbortController().signal);
    expect(told).toEqual(asked);
    expect([...polled]).toEqual(asked);
  },
);

it('serves the callers of a collector with one run, for the plans that need it', async () => {
  const requests: CollectRequest[] = [];
  const ask = async (_: AbortSignal, request: CollectRequest) => {
    requests.push(request);
    return { kind: 'view', data: { sudoActions: [] } };
  };
  const collectors = [{ name: 'why', dueAt: ['plan'], isNeededBy: ({ verb }: Plan) => verb !== 'stop', ask }];
  const { all, collect } = pollingOf([], [], {
    cluster: () => judged(worldOf(3)),
    nodes: [{ node: { name: 'node02' }, collectors, blindSpots: () => [] } as unknown as NodeCollector],
    pollNow: (ids) => poller.pollNow(ids),
  });
  const tasks = all.filter(({ id }) => id === 'node02#why');
  const poller = createPoller({ tasks, clock: systemClock, random: Math.random });
  onTestFinished(poller.stop);
  poller.start();
  const answers = ['start', 'stop', 'restart'].map((verb) =>
    collect('node02', 'plan', { plans: [{ verb } as Plan] }),
  );
  expect(await Promise.all(answers)).toEqual([{ sudoActions: [] }, {}, { sudoActions: [] }]);
  expect(requests).toEqual([{ plans: [{ verb: 'start' }, { verb: 'restart' }] }]);
});

it('begins with one check of every node', () => {
  expect(
    tasksOf([])
      .slice(0, 3)
      .map(({ id }) => /node\d+/u.exec(id)?.[0]),
  ).toEqual(['node01', 'node02', 'node03']);
});

it.each([
  [false, 9],
  [true, 0],
])('if the first check of a node passes: %s, runs %i other checks of it early', async (passes, count) => {
  const early: string[] = [];
  const [first] = tasksOf([], [passes], { pollNow: async (ids) => void early.push(...ids) });
  await first?.run(new AbortController().signal);
  expect(early).toEqual(Array(count).fill(expect.stringContaining('@node01#')));
});

it('treats a failure as routine only after it is confirmed, and its end as news', async () => {
  const areRoutine: unknown[] = [];
  const passes = [false, false, false, false, false, true];
  const [first] = tasksOf([], passes, { observe: (_, isRoutine) => areRoutine.push(isRoutine) });
  for (const _ of passes) await first?.run(new AbortController().signal);
  expect(areRoutine).toEqual([false, false, false, true, true, false]);
});
