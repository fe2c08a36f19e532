/**
 * Renders the first-boot view (key 5) of a simulated cluster at several terminal sizes. Each scene lists the keys to
 * press and the texts that must be on the screen.
 */

import { readableUnitIn } from '../../../src/act/outcome/unit-status.ts';
import type { Observation, UnitFacts } from '../../../src/model/observation.ts';
import type { AppState } from '../../../src/state/state.ts';
import { type AppStore, createStoreFrom } from '../../../src/state/store.ts';
import { ASCII, type Scene, testScenes } from '../../frames/scenes.ts';
import { watchBoot } from '../../helpers/boot-cluster.ts';
import { openScreen } from '../../helpers/frame.tsx';
import { paletteKeys } from '../../helpers/keys.ts';
import { withPlanner } from '../../helpers/planner.ts';
import { sampleStore } from '../../helpers/sample-cluster.ts';

const ENTER = '\r';

type BootScene = Scene & {
  readonly store: () => AppStore;
  readonly keys?: readonly string[];
};

/** Each boot is simulated once, for all sizes. */
const stateCache = new Map<string, AppState>();

const storeAtBootTime = (endMs: number, options: Parameters<typeof watchBoot>[0] = {}): AppStore => {
  const key = JSON.stringify([endMs, options]);
  const cached = stateCache.get(key);
  if (cached !== undefined) return createStoreFrom(cached);
  const { advanceTo, store } = watchBoot({ ...options, endMs });
  advanceTo(endMs);
  stateCache.set(key, store.getState());
  return store;
};

/** The log line of a flaredb-cluster-join that has failed on node03. */
const joinRefusedLog = (atMs: number, invocation: string | undefined): Observation => {
  const text = 'join refused by leader: 409 member id already in use';
  const line = { unit: 'flaredb-cluster-join.service', atMs, priority: 3, text, from: 'unit' } as const;
  return { kind: 'log', node: 'node03', lines: [{ ...line, invocation }], dropped: 0 };
};

/** On node03, flaredb-cluster-join has failed. With another `step`, the units that require it did not start. */
const storeWithFailedStep = (step = 'flaredb-cluster-join'): AppStore => {
  const store = storeAtBootTime(60_000);
  withPlanner(store);
  const { facts, inventory, nowMs } = store.getState();
  const snapshot = facts.units.get('node03');
  if (snapshot === undefined) throw new Error('node03 was not seen');
  const units = snapshot.units.map((unit): UnitFacts => {
    if (unit.unit === `${step}.service` && step === 'flaredb-cluster-join')
      return { ...unit, active: 'failed', sub: 'failed', result: 'exit-code', exitCode: 1, execMainCode: 1 };
    const isNotStarted =
      step !== 'flaredb-cluster-join' && /^(?:flaredb|iam|.*-join|.*-setup)\b/u.test(unit.unit);
    return isNotStarted ? { ...unit, active: 'inactive', sub: 'dead' } : unit;
  });
  store.dispatch({
    kind: 'observed',
    nowMs,
    observations: [
      ...inventory.nodes.map(({ name }) => ({
        kind: 'connection' as const,
        node: name,
        connection: { state: 'up' as const, sinceMs: nowMs },
      })),
      { kind: 'units', node: 'node03', snapshot: { ...snapshot, units } },
      ...(step === 'flaredb-cluster-join'
        ? [joinRefusedLog(nowMs, readableUnitIn(snapshot, 'flaredb-cluster-join.service')?.invocation)]
        : []),
    ],
  });
  return store;
};

/** In a large cluster, four nodes have the same failure, and nothing is known of two. */
const largeClusterStore = (nodes: number): AppStore => {
  const state = storeAtBootTime(6000, { nodes }).getState();
  const names = state.inventory.nodes.map(({ name }) => name);
  const units = new Map(state.facts.units);
  for (const name of names.slice(-2)) units.delete(name);
  const store = createStoreFrom({ ...state, facts: { ...state.facts, units } });
  const fail = (unit: UnitFacts): UnitFacts =>
    unit.unit === 'flashdns.service'
      ? { ...unit, active: 'failed', sub: 'failed', result: 'timeout', job: 0 }
      : unit;
  const observations = [...units]
    .filter(([node]) => names.slice(11, 15).includes(node))
    .map(
      ([node, snapshot]): Observation => ({
        kind: 'units',
        node,
        snapshot: { ...snapshot, units: snapshot.units.map(fail) },
      }),
    );
  store.dispatch({ kind: 'observed', nowMs: state.nowMs, observations });
  return store;
};

const SCENES: readonly BootScene[] = [
  {
    name: 'first-boot-begins',
    store: () => storeAtBootTime(7000),
    shows: ['Booting 3 nodes: 3 of 45 steps done', 'Waiting for chainfire on node03'],
  },
  {
    name: 'first-boot-middle',
    store: () => storeAtBootTime(26_000),
    hasSnapshot: true,
    shows: ['12 of 45 steps done, about 0:34 left.', 'the slowest node', 'took 0:14, expected 0:10'],
  },
  {
    name: 'first-boot-middle-last',
    store: () => storeAtBootTime(26_000),
    keys: ['g', ENTER, 'G'],
    shows: ['▾ node01', '❯· cluster-health-check', 'log No lines yet.'],
  },
  {
    name: 'first-boot-middle-ascii',
    store: () => storeAtBootTime(26_000),
    theme: ASCII,
    shows: ['####===== starting 0:06 of about 0:15'],
  },
  {
    name: 'first-boot-end',
    store: () => storeAtBootTime(64_000),
    hasSnapshot: true,
    shows: [
      'Ready after 0:59; node03 was the last node.',
      'Delayed by chainfire on node03, which took 0:14 instead of 0:10.',
    ],
  },
  {
    name: 'first-boot-join-fails',
    store: () => storeAtBootTime(64_000, { scenario: 'join-failure' }),
    hasSnapshot: true,
    shows: ['is not ready without it', '14:02:21 error join refused by leader'],
  },
  {
    name: 'step-rerun',
    store: () => storeWithFailedStep(),
    keys: ['n', 'r'],
    shows: ['Rerun flaredb-cluster-join on node03?', 'systemctl restart --no-block'],
  },
  {
    name: 'step-page',
    store: () => storeWithFailedStep(),
    keys: ['n', ENTER],
    hasSnapshot: true,
    shows: ['a first-boot step', 'join refused by leader', 'requires ● flaredb'],
  },
  {
    name: 'node-bring-up',
    store: () => storeWithFailedStep('chainfire-cluster-join'),
    keys: ['g', 'j', 'j', ...paletteKeys('bring up')],
    shows: ['Bring up node03?', 'systemctl start --no-block -- '],
  },
  {
    name: 'first-boot-node',
    store: () => storeAtBootTime(26_000),
    keys: ['2', ENTER],
    shows: ['jobs 1 running: start flaredb; 10 wait'],
  },
  {
    name: 'first-boot-past',
    store: () => storeAtBootTime(4000, { scenario: 'steady' }),
    keys: ['j', ENTER],
    hasSnapshot: true,
    shows: ['Ready after 0:55, 3 d ago', '❯▾ node02'],
  },
  {
    name: 'first-boot-many',
    store: () => largeClusterStore(50),
    hasSnapshot: true,
    shows: ['node[13-15]', 'node[49-50]', '44 others'],
  },
  {
    name: 'first-boot-unseen',
    store: () => sampleStore('unseen'),
    shows: ['No data from systemd on any node yet.'],
  },
];

testScenes(SCENES, async ({ store, theme, keys = [] }, columns, rows) => {
  const screen = await openScreen(store(), columns, rows, theme);
  for (const key of ['5', ...keys]) await screen.press(key);
  return screen;
});
