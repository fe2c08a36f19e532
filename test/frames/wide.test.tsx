/**
 * Tests the extra panes of a large terminal and the graphs of host usage. Each scene opens the sample cluster in a
 * `situation`, presses `keys`, and expects the texts in `shows`.
 */

import { describe, expect, it } from 'vitest';
import type { Observation } from '../../src/model/observation.ts';
import type { AppStore } from '../../src/state/store.ts';
import { openScreen } from '../helpers/frame.tsx';
import { NOW_MS, type Situation, sampleStore } from '../helpers/sample-cluster.ts';
import { ASCII, type Scene, testScenes } from './scenes.ts';

const KIB_PER_GIB = 1024 ** 2;
const MINUTE_MS = 60_000;
const MINUTES_WITHOUT_DATA = [20, 21, 22, 23, 24, 25, 26, 27];

/** Adds an hour of host readings: a load peak on node01, and a filling disk and a gap in the data on node02. */
const addHourOfHostReadings = (store: AppStore): void => {
  const minutes = Array.from({ length: 60 }, (_, minute) => minute);
  const observations = minutes.flatMap((minute): Observation[] =>
    store.getState().inventory.nodes.flatMap(({ name }, index) => {
      if (index === 1 && MINUTES_WITHOUT_DATA.includes(minute)) return [];
      const freeGib = index === 1 ? 20 - minute / 8 : 25;
      const host = {
        atMs: NOW_MS - (59 - minute) * MINUTE_MS,
        load: index === 0 && minute > 30 && minute < 40 ? 6.5 : 0.2 + (minute % 7) / 10,
        memoryKib: {
          total: 8 * KIB_PER_GIB,
          available: ((index % 3) + 2) * KIB_PER_GIB + (minute * KIB_PER_GIB) / 60,
        },
        fileSystems: [{ mounts: ['/'], sizeKib: 40 * KIB_PER_GIB, freeKib: freeGib * KIB_PER_GIB }],
      };
      return [{ kind: 'host', node: name, host }];
    }),
  );
  store.dispatch({ kind: 'observed', observations, nowMs: NOW_MS });
  // The graphs include the host readings from their next sample on.
  store.dispatch({ kind: 'observed', observations: [], nowMs: NOW_MS + 5000 });
};

type WideScene = Scene & {
  readonly situation: Situation;
  readonly keys?: readonly string[];
};

const LARGE = [200, 60] as const;
const ENTER = '\r';
const SCENES: readonly WideScene[] = [
  {
    name: 'hosts-tree-healthy',
    situation: 'healthy',
    size: [120, 40],
    hasSnapshot: true,
    shows: [
      'disk node02 / will be full in 1 h',
      'health check, peak 8 ms',
      'note: node02 · / will be full in 1 h',
    ],
  },
  {
    name: 'hosts-tree-healthy-tall',
    situation: 'healthy',
    size: [100, 45],
    keys: ['\t'],
    shows: ['node02 health ● ok 8 ms', 'note: node02 · / will be full in 1 h'],
  },
  {
    name: 'hosts-tree-healthy-large',
    situation: 'healthy',
    keys: ['g'],
    size: [200, 60],
    hasSnapshot: true,
    shows: ['chainfire: [checks]', '─ chainfire: graphs ─', 'health check, peak 8 ms'],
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
    shows: ['◐ node[062-065] ● 196 ok', 'node064 ◐ degraded dns check: timeout', 'nodes, the worst first'],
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
    shows: ['chainfire: details [log]', 'bad magic at offset 4096'],
  },
  {
    name: 'hosts-tree-instance',
    situation: 'quorum-lost',
    keys: ['l', 'j', 'j'],
    size: [200, 60],
    hasSnapshot: true,
    shows: ['chainfire on node02 ✖ down', 'chainfire.service · enabled at boot', 'bad magic at offset 4096'],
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

testScenes(SCENES, async ({ situation, theme, keys = [] }, columns, rows) => {
  const store = sampleStore(situation);
  addHourOfHostReadings(store);
  const screen = await openScreen(store, columns, rows, theme);
  for (const key of keys) await screen.press(key);
  return screen;
});

describe('the home view of a large terminal', () => {
  it('when log lines arrive, the title of each pane stays on the same row', async () => {
    const store = sampleStore('healthy');
    addHourOfHostReadings(store);
    const screen = await openScreen(store, ...LARGE);
    await screen.press('g');
    const titleRows = (): readonly number[] =>
      ['SERVICE', '─ chainfire: graphs', 'chainfire: [log]'].map((title) =>
        screen.lines().findIndex((line) => line.includes(` ${title} `)),
      );
    const receiveLogLines = async (text: string, length: number): Promise<void> => {
      const entry = { unit: 'chainfire.service', priority: 6, from: 'unit', text } as const;
      const lines = Array.from({ length }, (_, index) => ({ ...entry, atMs: NOW_MS + length + index }));
      const observations = [{ kind: 'log', node: 'node01', lines, dropped: 0 }] as const;
      store.dispatch({ kind: 'observed', observations, nowMs: NOW_MS + 5000 });
      await screen.settle();
      expect(screen.text()).toContain(text);
    };
    await receiveLogLines('elected', 1);
    const before = titleRows();
    expect(Math.min(...before)).toBeGreaterThan(0);
    await receiveLogLines('compacted', 40);
    expect(titleRows()).toEqual(before);
    screen.close();
  });
});
