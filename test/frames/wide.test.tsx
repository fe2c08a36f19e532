/** Scenes with the panes of a large terminal, and with the hosts' curves of the last hour. */
import { describe, expect, it } from 'vitest';
import type { Observation } from '../../src/model/observation.ts';
import type { AppStore } from '../../src/state/store.ts';
import { openScreen } from '../helpers/frame.tsx';
import { NOW_MS, type Situation, sampleStore } from '../helpers/sample-cluster.ts';
import { ASCII, type Scene, testScenes } from './scenes.ts';

const GIB = 1024 ** 2;
const MINUTE_MS = 60_000;
const SILENT_MINUTES = [20, 21, 22, 23, 24, 25, 26, 27];

/** An hour of answers from each host: a peak of load on node01, a disk that fills up on node02, and some silence there. */
const withHour = (store: AppStore): void => {
  const minutes = Array.from({ length: 60 }, (_, minute) => minute);
  const observations = minutes.flatMap((minute): Observation[] =>
    store.getState().inventory.nodes.flatMap(({ name }, index) => {
      if (index === 1 && SILENT_MINUTES.includes(minute)) return [];
      const free = index === 1 ? 20 - minute / 8 : 25;
      const host = {
        atMs: NOW_MS - (59 - minute) * MINUTE_MS,
        load: index === 0 && minute > 30 && minute < 40 ? 6.5 : 0.2 + (minute % 7) / 10,
        memoryKib: { total: 8 * GIB, available: ((index % 3) + 2) * GIB + (minute * GIB) / 60 },
        fileSystems: [{ mounts: ['/'], sizeKib: 40 * GIB, freeKib: free * GIB }],
      };
      return [{ kind: 'host', node: name, host }];
    }),
  );
  store.dispatch({ kind: 'observed', observations, nowMs: NOW_MS });
  // The next sample of the curves has the hosts.
  store.dispatch({ kind: 'observed', observations: [], nowMs: NOW_MS + 5000 });
};

type Shot = Scene & {
  readonly situation: Situation;
  readonly keys?: readonly string[];
};

const LARGE = [200, 60] as const;
const ENTER = '\r';
const SHOTS: readonly Shot[] = [
  {
    name: 'hosts-tree-healthy',
    situation: 'healthy',
    size: [120, 40],
    hasSnapshot: true,
    shows: ['node02 health ● ok 8 ms', 'note: node02 · / will be full in 1 h'],
  },
  {
    name: 'hosts-tree-healthy-tall',
    situation: 'healthy',
    size: [100, 45],
    keys: ['\t', '\t'],
    shows: ['health check, peak 8 ms', 'note: node02 · / will be full in 1 h'],
  },
  {
    name: 'hosts-tree-healthy-large',
    situation: 'healthy',
    size: [200, 60],
    hasSnapshot: true,
    shows: ['chainfire: [checks]', '─ graphs ─', 'health check, peak 8 ms'],
  },
  {
    name: 'hosts-node-large',
    situation: 'healthy',
    keys: ['2', 'j', ENTER],
    size: [200, 60],
    hasSnapshot: true,
    shows: ['Usage, last 1 min', 'disk, peak 68 %'],
  },
  {
    name: 'hosts-tree-two-hundred',
    situation: 'two-hundred-nodes',
    size: [120, 40],
    shows: ['node065 degraded dns check: timeout ● 196 ok'],
  },
  {
    name: 'hosts-nodes-two-hundred',
    situation: 'two-hundred-nodes',
    keys: ['2'],
    size: [120, 40],
    shows: ['195 others', 'details'],
  },
  {
    name: 'hosts-tree-quorum-lost',
    situation: 'quorum-lost',
    size: [120, 40],
    hasSnapshot: true,
    shows: ['chainfire: [log]', 'bad magic at offset 4096'],
  },
  {
    name: 'hosts-tree-instance',
    situation: 'quorum-lost',
    keys: ['l', 'j', 'j'],
    size: [200, 60],
    hasSnapshot: true,
    shows: ['chainfire on node02 ✖ down', 'chainfire.service · enabled at boot', 'last good 14:01:50'],
  },
  {
    name: 'hosts-tree-forty-nodes',
    situation: 'forty-nodes',
    keys: ['n'],
    size: [200, 60],
    shows: ['node23 ✖ down refused', '● 38 ok'],
  },
  {
    name: 'hosts-nodes',
    situation: 'quorum-lost',
    keys: ['2', 'j'],
    size: [200, 60],
    hasSnapshot: true,
    shows: ['chainfire flaredb iam', '✖ exit 3', 'Usage, last 1 min'],
  },
  {
    name: 'hosts-node',
    situation: 'healthy',
    keys: ['2', 'j', ENTER],
    shows: ['problem / will be full in 1 h', 'memory 4.0 of 8.0 GiB free'],
  },
  {
    name: 'hosts-node-ascii',
    situation: 'healthy',
    keys: ['2', 'j', ENTER],
    theme: ASCII,
    shows: ['Node node02 ~ degraded'],
  },
];

testScenes(SHOTS, async ({ situation, theme, keys = [] }, columns, rows) => {
  const store = sampleStore(situation);
  withHour(store);
  const screen = await openScreen(store, columns, rows, theme);
  for (const key of keys) await screen.press(key);
  return screen;
});

describe('the home view of a large terminal', () => {
  it('keeps every title in its place when log lines arrive', async () => {
    const store = sampleStore('healthy');
    withHour(store);
    const screen = await openScreen(store, ...LARGE);
    const titles = (): readonly number[] =>
      ['SERVICE', '─ graphs', 'chainfire: [log]'].map((title) =>
        screen.lines().findIndex((line) => line.includes(` ${title} `)),
      );
    const log = async (text: string, length: number): Promise<void> => {
      const entry = { unit: 'chainfire.service', priority: 6, from: 'unit', text } as const;
      const lines = Array.from({ length }, (_, at) => ({ ...entry, atMs: NOW_MS + length + at }));
      const observations = [{ kind: 'log', node: 'node01', lines, dropped: 0 }] as const;
      store.dispatch({ kind: 'observed', observations, nowMs: NOW_MS + 5000 });
      await screen.settle();
      expect(screen.text()).toContain(text);
    };
    await log('elected', 1);
    const before = titles();
    expect(Math.min(...before)).toBeGreaterThan(0);
    await log('compacted', 40);
    expect(titles()).toEqual(before);
    screen.close();
  });
});
