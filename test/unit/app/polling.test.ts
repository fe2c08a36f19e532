/**
 * Tests when checks and collectors are polled, by running the poll tasks directly with fake probes. A task's id is
 * `service@node#check` or `node#collector`. A "routine" result changes nothing, so it need not be evaluated at once.
 */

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
  afterPolls,
  type CheckResponder,
  evaluateWorld,
  failingProbe,
  passingProbe,
  refuseConnections,
  START_MS,
  withSnapshot,
  worldWithNodes,
} from '../diagnose/world.ts';

/**
 * Creates the poll tasks for these configuration lines. `probePasses` says for each probe in turn whether it passes.
 */
const createPolling = (
  yaml: readonly string[],
  probePasses: readonly boolean[] = [],
  overrides: Partial<PollTaskOptions> = {},
) => {
  const directory = mkdtempSync(join(tmpdir(), 'pt-paces-'));
  onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
  const nodes = yaml.some((line) => line.startsWith('nodes:')) ? [] : ['nodes: [node01, node02, node03]'];
  writeFileSync(join(directory, 'plasmatop.yaml'), [...nodes, ...yaml].join('\n'));
  const loaded = loadConfig({ env: {}, cwd: directory, home: directory, file: 'plasmatop.yaml' });
  if (!loaded.ok) throw new Error('the configuration is bad');
  const { config } = loaded;
  const world = worldWithNodes(1, undefined, config.topology);
  const remaining = [...probePasses];
  return pollTasks({
    config,
    nodes: [],
    probe: async (target) =>
      remaining.shift() === true ? passingProbe(target, START_MS) : failingProbe(START_MS, 'timeout'),
    clock: systemClock,
    observe: () => {},
    cluster: () => evaluateWorld(world),
    pollNow: async () => {},
    ...overrides,
  });
};
const tasksOf = (...args: Parameters<typeof createPolling>): readonly PollTask[] =>
  createPolling(...args).all;

/** Returns configuration lines for a service with one command check at this interval. */
const commandCheckConfig = (interval: string): readonly string[] => {
  const directory = mkdtempSync(join(tmpdir(), 'pt-paces-'));
  onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
  const check = `{ id: custom, kind: command, run: [id], interval: ${interval} }`;
  const file = join(directory, 'topology.yaml');
  writeFileSync(file, `name: t\nservices: [{ name: iam, unit: iam.service, checks: [${check}] }]`);
  return [`topology: ${file}`];
};

it.each([
  ['1h', 'hung', [2, 3600, 3600]],
  ['1h', 'not-run', [2, 3600, 3600]],
  ['1h', 'status', [2, 10, 10]],
  ['10s', 'hung', [2, 11, 19, 35, 63, 63]],
] as const)(
  'a command check that keeps failing is retried within 10 s, but one that keeps hanging waits at least its interval (interval: %s, result: %s)',
  async (interval, kind, expectedSeconds) => {
    const probe = async () => ({ ...failingProbe(START_MS, kind), phases: { totalMs: 3000 } });
    const task = tasksOf(commandCheckConfig(interval), [], { probe }).find(
      ({ id }) => id === 'iam@node01#custom',
    );
    for (const expectedInterval of expectedSeconds) {
      await task?.run(new AbortController().signal);
      expect(task?.nextIntervalMs?.()).toBe(expectedInterval * 1000);
    }
  },
);

it('an extra poll of a node skips a command check that has just run, unless the checked unit has changed state or 2 s have passed', async () => {
  let nowMs = 0;
  const polled: boolean[] = [];
  const { all, pollNode, recheckChangedUnits } = createPolling(commandCheckConfig('1h'), [true], {
    clock: { ...systemClock, monotonic: () => nowMs },
    pollNow: async (ids) => void polled.push(ids.includes('iam@node01#custom')),
  });
  await all.find(({ id }) => id === 'iam@node01#custom')?.run(new AbortController().signal);
  pollNode('node01');
  recheckChangedUnits('node01', new Set(['iam.service']));
  nowMs = 2000;
  pollNode('node01');
  expect(polled).toEqual([false, true, true]);
});

it("polls at the service's interval if it has one, and otherwise at the global interval", () => {
  const all = tasksOf(['poll: { interval: 3s }', 'services:', '  flashdns: { interval: 10s }']);
  const intervalById = new Map(all.map(({ id, intervalMs }) => [id, intervalMs]));
  expect(intervalById.get('flashdns@node01#https')).toBe(10_000);
  expect(intervalById.get('iam@node01#health')).toBe(3000);
});

it.each([
  ['fails', [false, false, true, false], [2000, 600_000, 600_000, 600_000]],
  ['passes', [true, true, true, false], [600_000, 600_000, 600_000, 600_000]],
])(
  'a check with a 10-minute interval is repeated after 2 s only if its very first poll fails: the first poll %s',
  async (_, probePasses, expectedIntervals) => {
    const task = tasksOf(['services: { iam: { interval: 10m } }'], probePasses).find(
      ({ id }) => id === 'iam@node01#health',
    );
    for (const expectedInterval of expectedIntervals) {
      await task?.run(new AbortController().signal);
      expect(task?.nextIntervalMs?.()).toBe(expectedInterval);
    }
  },
);

it('flags a passing check result as a routine repeat only if the previous poll also passed and no action waits for the result', async () => {
  const routineFlags: (boolean | undefined)[] = [];
  let isAwaited = false;
  const probePasses = [true, true, true, false, true, true, true, true];
  const task = tasksOf([], probePasses, {
    observe: (_, isRoutine) => routineFlags.push(isRoutine),
    isActionWaiting: () => isAwaited,
  }).find(({ id }) => id === 'iam@node01#health');
  for (const [index] of probePasses.entries()) {
    isAwaited = index === probePasses.length - 1;
    await task?.run(new AbortController().signal);
  }
  expect(routineFlags).toEqual([false, true, true, false, false, true, true, false]);
});

it('does not mark a response as routine if its body changes or it is slow', async () => {
  const routineFlags: (boolean | undefined)[] = [];
  const responses: [Record<string, string>, number][] = [
    [{}, 4],
    [{}, 4],
    [{ database: 'disconnected' }, 4],
    [{}, 4],
    [{}, 4],
    [{}, 900],
  ];
  const remaining = [...responses];
  const task = tasksOf([], [], {
    observe: (_, isRoutine) => routineFlags.push(isRoutine),
    probe: async (target) => {
      const [body, ms] = remaining.shift() ?? [{}, 4];
      return passingProbe(target, START_MS, body, ms);
    },
  }).find(({ id }) => id === 'iam@node01#health');
  for (const _ of responses) await task?.run(new AbortController().signal);
  expect(routineFlags).toEqual([false, true, false, false, true, false]);
});

it("polls a node's failing checks at once after its first systemd snapshot", async () => {
  const cluster = evaluateWorld(
    afterPolls(worldWithNodes(3), 6, refuseConnections('iam@node02', 'iam@node03')),
  );
  const polled: string[][] = [];
  const stdout = [
    ...['plasmatop:begin', 'plasmatop:manager', 'Version=252', 'plasmatop:units'],
    ...['Id=iam.service', 'ActiveState=active', 'SubState=running', 'plasmatop:jobs', 'plasmatop:end', ''],
  ].join('\n');
  const runResult = { ok: true, exitCode: 0, stdout, stderr: '', truncated: false, durationMs: 1 } as const;
  const fakeRun = async () => runResult;
  const state = () => ({ state: 'up', sinceMs: 0 });
  const connection = { node: 'node02', state, run: fakeRun, runLine: fakeRun, spareChannels: () => 1 };
  const { topology, inventory } = worldWithNodes(3);
  const services = topology.services.filter(({ name }) => name === 'iam');
  const iamOnlyTopology = { ...topology, services, firstBoot: { ...topology.firstBoot, steps: [] } };
  const context = { node: inventory.nodes[1], connection, topology: iamOnlyTopology, clock: systemClock };
  const task = tasksOf([], [], {
    cluster: () => cluster,
    nodes: [createNodeCollector(context as never, { optInCollectors: [] })],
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
    ['node02#jobs'],
    ['iam@node02#health'],
  ]);
});

it("collects fault details only after the node's snapshot is evaluated, and retries three times if none are returned", async () => {
  let world = worldWithNodes(3);
  const snapshot = withSnapshot(world, 'node02', []).facts.units.get('node02');
  const collectors = [{ name: 'why', dueAt: ['fault'], collect: async () => undefined }];
  const readSnapshot = async () => ({ ok: true, snapshot });
  const nodeCollector = {
    node: { name: 'node02' },
    units: [],
    collectors,
    snapshot: readSnapshot,
    readMemoryUsage: readSnapshot,
    confirm: async () => undefined,
    blindSpots: () => [],
  };
  const polled: string[] = [];
  const { all, fire, fireOnFaults } = createPolling([], [], {
    cluster: () => evaluateWorld(world),
    nodes: [nodeCollector as unknown as NodeCollector],
    pollNow: async (ids) => void polled.push(...ids.filter((id) => id === 'node02#why')),
  });
  const run = (name: string) =>
    all.find(({ id }) => id === `node02#${name}`)?.run(new AbortController().signal);
  fire('node02', 'fault');
  await run('units');
  expect(polled).toHaveLength(0);
  world = withSnapshot(world, 'node02', []);
  fireOnFaults();
  expect(polled).toHaveLength(1);
  for (let polls = 0; polls < 6; polls += 1) for (const name of ['why', 'units']) await run(name);
  expect(polled).toHaveLength(4);
});

it('repeats a costly collector for a new cause, but not for a further effect within a minute', async () => {
  let nowMs = 0;
  const healthy = withSnapshot(worldWithNodes(3), 'node02', []);
  let world = healthy;
  const collect = async () => ({ kind: 'view', data: {} });
  const collectors = [{ name: 'files', dueAt: ['fault'], isCostly: true, collect }];
  const nodeCollector = { node: { name: 'node02' }, units: [], collectors, blindSpots: () => [] };
  const runs: Promise<unknown>[] = [];
  const { all, fire, fireOnFaults } = createPolling([], [], {
    clock: { ...systemClock, monotonic: () => nowMs },
    cluster: () => evaluateWorld(world),
    nodes: [nodeCollector as unknown as NodeCollector],
    pollNow: async (ids) => {
      for (const task of all.filter(({ id }) => ids.includes(id)))
        runs.push(task.run(new AbortController().signal));
    },
  });
  const runsAfter = async (ms: number, event: () => void): Promise<number> => {
    nowMs += ms;
    event();
    await Promise.all(runs);
    return runs.length;
  };
  const effect = () => fire('node02', 'fault');
  const cause = () => {
    world = afterPolls(healthy, 3, refuseConnections('iam@node02'));
    fireOnFaults();
  };
  expect(await runsAfter(0, effect)).toBe(1);
  expect(await runsAfter(20_000, effect)).toBe(1);
  expect(await runsAfter(1000, cause)).toBe(2);
  expect(await runsAfter(59_000, effect)).toBe(2);
  expect(await runsAfter(1000, effect)).toBe(3);
});

/** Makes every check on these nodes time out. */
const timeoutsOn =
  (...nodes: readonly string[]): CheckResponder =>
  (target, atMs) =>
    nodes.includes(target.node) ? failingProbe(atMs, 'timeout') : undefined;

it.each([
  { unreachable: ['node02'], refusingNode: 'node02', expectedPolls: ['node02'] },
  // When all nodes were silent, the network path to them was the cause.
  {
    unreachable: ['node01', 'node02', 'node03'],
    refusingNode: 'node02',
    expectedPolls: ['node01', 'node02', 'node03'],
  },
  { unreachable: ['node02'], refusingNode: 'node01', expectedPolls: [] },
])(
  '"connection refused" from a node that had timed out triggers an immediate poll of the timed-out nodes ($unreachable timed out, $refusingNode refuses)',
  async ({ unreachable, refusingNode, expectedPolls }) => {
    const cluster = evaluateWorld(
      afterPolls(afterPolls(worldWithNodes(3), 2), 2, timeoutsOn(...unreachable)),
    );
    const respondingNodes: string[] = [];
    const polled = new Set<string>();
    const tasks = tasksOf([], [], {
      cluster: () => cluster,
      probe: async () => failingProbe(START_MS, 'refused'),
      pollNow: async (ids) => {
        for (const id of ids) polled.add(id.replace(/^(?:.*@)?(node\d+)#.*$/u, '$1'));
      },
      onResponse: (node) => respondingNodes.push(node),
    });
    await tasks.find(({ id }) => id === `iam@${refusingNode}#health`)?.run(new AbortController().signal);
    expect(respondingNodes).toEqual(expectedPolls);
    expect([...polled]).toEqual(expectedPolls);
  },
);

it('runs a collector once for concurrent action plans, and passes it only the plans that need its data', async () => {
  const requests: CollectRequest[] = [];
  const recordRequest = async (_: AbortSignal, request: CollectRequest) => {
    requests.push(request);
    return { kind: 'view', data: { sudoActions: [] } };
  };
  const collectors = [
    { name: 'why', dueAt: ['plan'], isNeededBy: ({ verb }: Plan) => verb !== 'stop', collect: recordRequest },
  ];
  const { all, collect } = createPolling([], [], {
    cluster: () => evaluateWorld(worldWithNodes(3)),
    nodes: [{ node: { name: 'node02' }, collectors, blindSpots: () => [] } as unknown as NodeCollector],
    pollNow: (ids) => poller.pollNow(ids),
  });
  const tasks = all.filter(({ id }) => id === 'node02#why');
  const poller = createPoller({ tasks, clock: systemClock, random: Math.random });
  onTestFinished(poller.stop);
  poller.start();
  const responses = ['start', 'stop', 'restart'].map((verb) =>
    collect('node02', 'plan', { plans: [{ verb } as Plan] }),
  );
  expect(await Promise.all(responses)).toEqual([{ sudoActions: [] }, {}, { sudoActions: [] }]);
  expect(requests.map(({ plans }) => plans)).toEqual([[{ verb: 'start' }, { verb: 'restart' }]]);
});

it('orders the tasks so that one check of every node comes first', () => {
  expect(
    tasksOf([])
      .slice(0, 3)
      .map(({ id }) => /node\d+/u.exec(id)?.[0]),
  ).toEqual(['node01', 'node02', 'node03']);
});

it.each([
  [false, 9],
  [true, 0],
])(
  'runs all other checks of a node immediately, ahead of schedule, only if its first check fails (passes: %s, immediate checks: %i)',
  async (passes, count) => {
    const earlyPolls: string[] = [];
    const [first] = tasksOf([], [passes], { pollNow: async (ids) => void earlyPolls.push(...ids) });
    await first?.run(new AbortController().signal);
    expect(earlyPolls).toEqual(Array(count).fill(expect.stringContaining('@node01#')));
  },
);

it('flags the fourth and later consecutive failures of a check as routine repeats, but not the first three or the recovery', async () => {
  const routineFlags: unknown[] = [];
  const passes = [false, false, false, false, false, true];
  const [first] = tasksOf([], passes, { observe: (_, isRoutine) => routineFlags.push(isRoutine) });
  for (const _ of passes) await first?.run(new AbortController().signal);
  expect(routineFlags).toEqual([false, false, false, true, true, false]);
});
