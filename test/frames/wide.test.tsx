/** Compares what a large terminal shows beside the tree, and the curves of the last hour, with the files in __snapshots__. */
import { describe, expect, it } from 'vitest';
import type { ThemeOptions } from '../../src/hooks/screen/theme.ts';
import type { Observation } from '../../src/model/observation.ts';
import type { AppStore } from '../../src/state/store.ts';
import { openScreen } from '../helpers/frame.tsx';
import { NOW_MS, type Situation, sampleStore } from '../helpers/sample-cluster.ts';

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

type Shot = {
  readonly name: string;
  readonly situation: Situation;
  readonly keys?: readonly string[];
  readonly sizes: readonly (readonly [number, number])[];
  readonly theme?: ThemeOptions;
};

const LARGE = [200, 60] as const;
const ENTER = '\r';
const SHOTS: readonly Shot[] = [
  { name: 'hosts-tree-healthy', situation: 'healthy', sizes: [LARGE, [120, 40], [100, 45]] },
  { name: 'hosts-tree-two-hundred', situation: 'two-hundred-nodes', sizes: [[120, 40]] },
  { name: 'hosts-nodes-two-hundred', situation: 'two-hundred-nodes', keys: ['2'], sizes: [[120, 40]] },
  { name: 'hosts-tree-quorum-lost', situation: 'quorum-lost', sizes: [LARGE, [120, 40]] },
  { name: 'hosts-tree-instance', situation: 'quorum-lost', keys: ['j', 'j'], sizes: [LARGE] },
  { name: 'hosts-tree-forty-nodes', situation: 'forty-nodes', keys: ['n'], sizes: [LARGE] },
  { name: 'hosts-nodes', situation: 'quorum-lost', keys: ['2', 'j'], sizes: [LARGE] },
  {
    name: 'hosts-node',
    situation: 'healthy',
    keys: ['2', 'j', ENTER],
    sizes: [LARGE, [80, 24], [40, 15]],
  },
  {
    name: 'hosts-node-ascii',
    situation: 'healthy',
    keys: ['2', 'j', ENTER],
    sizes: [[80, 24]],
    theme: { ascii: true, color: 'none' },
  },
];

const cases = SHOTS.flatMap((shot) => shot.sizes.map(([columns, rows]) => ({ shot, columns, rows })));

describe('what is known of the hosts', () => {
  it.each(cases)('matches $shot.name at $columns x $rows', async ({ shot, columns, rows }) => {
    const store = sampleStore(shot.situation);
    withHour(store);
    const screen = await openScreen(store, columns, rows, shot.theme);
    for (const key of shot.keys ?? []) await screen.press(key);
    expect(screen.overflowed()).toBe(false);
    if (shot.theme?.ascii) expect(screen.text()).toMatch(/^[\x20-\x7e\n]*$/u);
    await expect(
      `${screen
        .lines()
        .map((line) => line.trimEnd())
        .join('\n')}\n`,
    ).toMatchFileSnapshot(`__snapshots__/${shot.name}-${columns}x${rows}.txt`);
    screen.close();
  });

  it('keeps every title in its place when log lines arrive', async () => {
    const store = sampleStore('healthy');
    withHour(store);
    const screen = await openScreen(store, ...LARGE);
    const titles = (): readonly number[] =>
      ['SERVICE', 'DISK', 'log of chainfire'].map((title) =>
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
