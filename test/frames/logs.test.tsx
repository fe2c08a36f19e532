/**
 * Tests how the logs view is drawn. Each scene opens the view on the healthy sample cluster, receives log lines in
 * `prepare`, presses `keys`, and expects the texts in `shows`.
 */

import { expect, it } from 'vitest';
import type { AppStore } from '../../src/state/store.ts';
import { logFlags } from '../../src/views/logs/log-status.ts';
import { openScreen } from '../helpers/frame.tsx';
import { dispatchLogBatches, logEntry, numberedLogBatch } from '../helpers/log-batches.ts';
import { sampleStore } from '../helpers/sample-cluster.ts';
import { ASCII, type Scene, testScenes } from './scenes.ts';

const LONG_MESSAGE =
  'cannot open raft log /var/lib/chainfire/wal-000042.log: checksum mismatch at offset 1048576, refusing to start with a torn log';

const ALL_SOURCES_LIVE = {
  node01: { state: 'live' },
  node02: { state: 'live' },
  node03: { state: 'live' },
} as const;

/** Delivers the logs of three nodes. node02 reboots, and node03 logs so fast that lines are dropped (`shed`). */
const withThreeNodeLogs = (store: AppStore): void => {
  const boot = (digit: string) => ({ boot: digit.repeat(32) });
  dispatchLogBatches(
    store,
    [
      {
        node: 'node01',
        entries: [
          logEntry(-60_000, 'raft: became leader, term 5'),
          logEntry(-41_000, 'raft: lost node02', { priority: 4 }),
        ],
        shed: 0,
      },
      {
        node: 'node02',
        entries: [
          { ...logEntry(-86_400_000, 'listening on :2379'), ...boot('a') },
          { ...logEntry(-42_000, LONG_MESSAGE, { priority: 3 }), ...boot('a') },
          {
            ...logEntry(-41_900, "chainfire.service: Failed with result 'exit-code'.", {
              from: 'systemd',
              priority: 4,
            }),
            ...boot('a'),
          },
          { ...logEntry(-20_000, 'Starting chainfire.service…', { from: 'systemd' }), ...boot('b') },
        ],
        shed: 0,
      },
      { node: 'node03', entries: [logEntry(-1000, 'peer 日本語 answered')], shed: 312 },
      { node: 'node03', entries: [logEntry(-500, 'peer is slow', { priority: 4 })], shed: 312 },
    ],
    ALL_SOURCES_LIVE,
  );
};

/** Delivers a line from node01, while the journals of the other nodes cannot be read. */
const withUnreadableJournals = (store: AppStore): void =>
  dispatchLogBatches(
    store,
    [{ node: 'node01', entries: [logEntry(-1000, 'raft: became leader, term 5')], shed: 0 }],
    {
      node01: { state: 'live' },
      node02: {
        state: 'failed',
        detail: 'no permission to read the journal',
        remedy: 'add the user to group systemd-journal',
      },
      node03: { state: 'failed', detail: 'Connection timed out', remedy: 'check that the node is up' },
    },
  );

type LogsScene = Scene & {
  readonly keysBeforeOpening?: readonly string[];
  readonly prepare?: (store: AppStore) => void;
  readonly keys?: readonly string[];
};

const ENTER = '\r';

const SCENES: readonly LogsScene[] = [
  {
    name: 'logs',
    prepare: withThreeNodeLogs,
    hasSnapshot: true,
    shows: [
      '624 dropped · following',
      '-- Mon 2026-11-23 --',
      '-- node02 rebooted --',
      '312 lines of node03 dropped',
    ],
  },
  { name: 'logs-ascii', prepare: withThreeNodeLogs, theme: ASCII, shows: ['624 dropped . following'] },
  {
    name: 'logs-raw',
    prepare: withThreeNodeLogs,
    keys: ['w'],
    hasSnapshot: true,
    shows: ['refusing to start with a torn log', 'w messages'],
  },
  {
    name: 'logs-search',
    prepare: withThreeNodeLogs,
    keys: ['/', 'raft'],
    shows: ['/raft: 3 lines', '/ raft▏ enter find'],
  },
  {
    name: 'logs-found',
    prepare: withThreeNodeLogs,
    keys: ['/', 'raft', ENTER, 'n'],
    shows: ['/raft: 3 lines', '❯14:01:49 node02 error'],
  },
  {
    name: 'logs-errors',
    prepare: withThreeNodeLogs,
    keys: ['v', 'v', 'v', 'v'],
    hasSnapshot: true,
    shows: ['error+', 'error cannot open raft log'],
  },
  { name: 'logs-opening', shows: ['Opening the journal …'] },
  {
    name: 'logs-without-rights',
    prepare: withUnreadableJournals,
    hasSnapshot: true,
    shows: ['following 1 of 3', 'node02 no permission to read the journal', 'node03 Connection timed out'],
  },
  {
    name: 'logs-paused',
    prepare: (store) => {
      dispatchLogBatches(store, [numberedLogBatch('node01', 200)], ALL_SOURCES_LIVE);
      store.dispatch({ kind: 'command', command: 'page-up' });
      dispatchLogBatches(store, [{ node: 'node02', entries: [logEntry(0, 'one more')], shed: 0 }]);
    },
    shows: ['paused, 1 new', 'line 184'],
  },
  {
    name: 'logs-first',
    prepare: (store) => dispatchLogBatches(store, [numberedLogBatch('node01', 9000)], ALL_SOURCES_LIVE),
    keys: ['g'],
    shows: ['older lines are not shown; / searches them', 'line 6335'],
  },
  {
    name: 'logs-node',
    keysBeforeOpening: ['2'],
    prepare: (store) =>
      dispatchLogBatches(
        store,
        [
          {
            node: 'node01',
            entries: [
              logEntry(-2000, 'raft: became leader, term 5'),
              logEntry(-1000, 'token cache warm', { unit: 'iam.service' }),
              logEntry(0, 'joined 1 of 3, bootstrap', { unit: 'chainfire-cluster-join.service' }),
            ],
            shed: 0,
          },
        ],
        { node01: { state: 'live' } },
      ),
    shows: ['14:02:30 iam token cache warm'],
  },
];

testScenes(SCENES, async ({ theme, keysBeforeOpening = [], prepare, keys = [] }, columns, rows) => {
  const store = sampleStore('healthy');
  const screen = await openScreen(store, columns, rows, theme);
  for (const key of [...keysBeforeOpening, 'L']) await screen.press(key);
  prepare?.(store);
  await screen.settle();
  for (const key of keys) await screen.press(key);
  await screen.settle();
  return screen;
});

it('a log line whose width the terminal measures differently leaves no stray characters in other views', async () => {
  const store = sampleStore('healthy');
  const screen = await openScreen(store, 80, 24, undefined, true);
  const treeLines = screen.lines();
  await screen.press('L');
  // A circled number on a square has one column for Ink, and two in this terminal.
  const wideText = '\u3248'.repeat(60);
  const texts = ['plain', wideText, wideText, 'last plain line'];
  const entries = texts.map((text, index) => logEntry(index, text));
  dispatchLogBatches(store, [{ node: 'node01', entries, shed: 0 }], ALL_SOURCES_LIVE);
  await screen.settle();
  const rowOf = (text: string) => screen.lines().findIndex((line) => line.includes(text));
  expect(rowOf('last plain line') - rowOf('plain')).toBe(3);
  await screen.press('1');
  expect(screen.lines()).toEqual(treeLines);
  screen.close();
});

it.each([
  [{ state: 'opening' }, '1 line, searching on 1 of 3 nodes'],
  [{ state: 'failed', detail: 'no permission', remedy: '' }, '1 line, incomplete on 1 of 3 nodes'],
] as const)(
  'the log search summary counts a node with matches as unfinished while its search is in the state %j',
  (source, text) => {
    const store = sampleStore('healthy');
    store.dispatch({ kind: 'command', command: 'logs' });
    const read = { state: 'read' } as const;
    dispatchLogBatches(store, [{ node: 'node01', entries: [logEntry(0, 'hit')], shed: 0 }], {
      node01: source,
      node02: read,
      node03: read,
    });
    const state = store.getState();
    expect(state.logs && logFlags(state, { ...state.logs, mode: 'search' }).at(-1)?.text).toBe(text);
  },
);
