/** Tests the state of the logs view on a sample store: which journals it opens, scrolling, searching and modes. */

import { describe, expect, it } from 'vitest';
import type { LogEntry, LogRequest, LogRow } from '../../../src/logs/log-types.ts';
import type { Effect } from '../../../src/state/effects.ts';
import { availability, type Command, liveBindings } from '../../../src/state/keys/bindings.ts';
import { press } from '../../../src/state/keys/resolve.ts';
import {
  bottomRowIndex,
  type LogsState,
  linesSincePause,
  logRows,
  selectedRecord,
} from '../../../src/state/logs/state.ts';
import { logSubjectOf } from '../../../src/state/logs/subject.ts';
import { topFrame } from '../../../src/state/state.ts';
import type { AppStore } from '../../../src/state/store.ts';
import { dispatchLogBatches, logEntry, numberedLogBatch } from '../../helpers/log-batches.ts';
import { sampleStore } from '../../helpers/sample-cluster.ts';

const runCommands = (store: AppStore, ...commands: readonly Command[]): void => {
  for (const command of commands) store.dispatch({ kind: 'command', command });
};
const logsOf = (store: AppStore): LogsState => {
  const { logs } = store.getState();
  if (logs === undefined) throw new Error('no log is open');
  return logs;
};
const recordEffects = (store: AppStore): Effect[] => {
  const effects: Effect[] = [];
  store.onEffect((effect) => effects.push(effect));
  return effects;
};
const logRequests = (effects: readonly Effect[]): readonly LogRequest[] =>
  effects.flatMap((effect) => (effect.kind === 'open-logs' ? [effect.request] : []));
const rowTexts = (rows: readonly LogRow[]): readonly string[] =>
  rows.map((row) => (row.kind === 'line' ? row.line.text : row.mark.kind));
const bottomLineText = (store: AppStore): string | undefined => {
  const logs = logsOf(store);
  return rowTexts(logRows(logs))[bottomRowIndex(logs) - 1];
};

/** Opens the log of chainfire with `count` lines of node01. A page has 21 rows here. */
const openLogWithLines = (count = 100): { readonly store: AppStore; readonly effects: readonly Effect[] } => {
  const store = sampleStore('healthy');
  const effects = recordEffects(store);
  store.dispatch({ kind: 'resized', bodyRows: 22 });
  runCommands(store, 'logs');
  dispatchLogBatches(store, [numberedLogBatch('node01', count)]);
  return { store, effects };
};

describe('the log of the selected row', () => {
  it('opening the log of a service requests the journal from all nodes of the service', () => {
    const { store, effects } = openLogWithLines();
    expect(topFrame(store.getState().ui).view).toBe('logs');
    expect(logRequests(effects)).toMatchObject([
      {
        mode: 'latest',
        parts: ['node01', 'node02', 'node03'].map((node) => ({ node, units: ['chainfire.service'] })),
      },
    ]);
  });

  it('the log of an instance covers one unit on one node, and the log of a node covers all watched units there', () => {
    const store = sampleStore('healthy');
    runCommands(store, 'unfold', 'move-down', 'move-down');
    expect(logSubjectOf(store.getState())).toMatchObject({
      title: 'chainfire on node02',
      parts: [{ node: 'node02', units: ['chainfire.service'] }],
    });
    runCommands(store, 'view-nodes');
    const subject = logSubjectOf(store.getState());
    expect(subject).toMatchObject({ title: 'node01', parts: [{ node: 'node01' }] });
    expect(subject).toHaveProperty('parts.0.units.0', 'chainfire.service');
    expect(subject).toHaveProperty('parts.0.units.length', 13);
  });

  it('the logs command is refused with a reason on the heading of a level', () => {
    const store = sampleStore('healthy');
    runCommands(store, 'move-up');
    const key = liveBindings(store.getState()).find(({ command }) => command === 'logs');
    expect(key && availability(store.getState(), key)).toBe('choose a service, a step or a node first');
    runCommands(store, 'logs');
    expect(store.getState().logs).toBeUndefined();
  });

  it('the log of a service on 200 nodes follows 32 nodes and lists the rest as skipped', () => {
    const store = sampleStore('two-hundred-nodes');
    runCommands(store, 'move-last');
    const subject = logSubjectOf(store.getState());
    if (typeof subject === 'string') throw new Error(subject);
    expect(subject.parts).toHaveLength(32);
    expect(subject.skippedNodes).toHaveLength(168);
    expect(subject.why).toBe('more than 32 at once are not followed');
  });

  it('going back or switching views closes the log, but opening the help does not', () => {
    for (const leaveCommand of ['back', 'view-tree', 'view-events'] as const) {
      const { store, effects } = openLogWithLines();
      runCommands(store, 'help', 'back');
      expect(store.getState().logs).toBeDefined();
      runCommands(store, leaveCommand);
      expect(store.getState().logs).toBeUndefined();
      expect(effects.at(-1)).toEqual({ kind: 'close-logs' });
    }
  });

  it('a reopened log view ignores late lines from the previously closed log', () => {
    const { store } = openLogWithLines();
    const { session } = logsOf(store);
    runCommands(store, 'back', 'logs');
    store.dispatch({
      kind: 'logs',
      update: { session, batches: [numberedLogBatch('node01', 3)], sources: new Map() },
    });
    expect(logsOf(store).buffer.rows).toEqual([]);
  });
});

describe('scrolling in a log', () => {
  it('the log view stops following new lines after a move up, and resumes after a jump to the end', () => {
    const { store } = openLogWithLines();
    runCommands(store, 'move-up');
    expect(bottomLineText(store)).toBe('line 99');
    dispatchLogBatches(store, [{ node: 'node02', entries: [logEntry(5000, 'fresh')], shed: 0 }]);
    expect(bottomLineText(store)).toBe('line 99');
    expect(linesSincePause(logsOf(store))).toBe(1);
    runCommands(store, 'move-last');
    expect(bottomLineText(store)).toBe('fresh');
    expect(logsOf(store).pausedBuffer).toBeUndefined();
  });

  it('a log that is scrolled up keeps showing the same lines while a flood of new lines overflows the buffer', () => {
    const { store } = openLogWithLines();
    runCommands(store, 'page-up');
    const before = bottomLineText(store);
    for (let round = 0; round < 20; round += 1)
      dispatchLogBatches(store, [numberedLogBatch('node01', 1000, `flood ${round}`)]);
    expect(bottomLineText(store)).toBe(before);
    expect(logsOf(store).buffer.rows.length).toBeLessThanOrEqual(8000);
    runCommands(store, 'pause');
    expect(bottomLineText(store)).toBe('flood 19 1000');
  });

  it('scrolling in a log stops at the first page and at the last line', () => {
    const { store } = openLogWithLines();
    store.dispatch({ kind: 'measured', lines: 21 });
    runCommands(store, 'move-first');
    expect(bottomLineText(store)).toBe('line 21');
    runCommands(store, 'move-up');
    expect([bottomLineText(store), ...rowTexts(selectedRecord(logsOf(store)))]).toEqual([
      'line 21',
      'line 20',
    ]);
    runCommands(store, 'move-down', 'move-down');
    expect(bottomLineText(store)).toBe('line 22');
    for (let press = 0; press < 9; press += 1) runCommands(store, 'page-down');
    expect(bottomLineText(store)).toBe('line 100');
  });

  it('the log view keeps its place when the level filter hides lines', () => {
    const { store } = openLogWithLines(0);
    const entries = Array.from({ length: 90 }, (_, index) =>
      logEntry(index, `line ${index}`, { priority: index % 2 === 0 ? 3 : 6 }),
    );
    dispatchLogBatches(store, [{ node: 'node01', entries, shed: 0 }]);
    for (let press = 0; press < 10; press += 1) runCommands(store, 'move-up');
    expect(bottomLineText(store)).toBe('line 79');
    runCommands(store, 'logs-level', 'logs-level', 'logs-level', 'logs-level');
    expect(logsOf(store).priority).toBe(3);
    expect(bottomLineText(store)).toBe('line 78');
  });
});

describe('a search in a log', () => {
  const searchFor = (store: AppStore, text: string): void => {
    runCommands(store, 'filter');
    store.dispatch({ kind: 'text', text });
    runCommands(store, 'search-keep');
  };
  const matchedText = (store: AppStore): string | undefined => {
    const { buffer, selectedSeq } = logsOf(store);
    const row = buffer.rows.find(({ seq }) => seq === selectedSeq);
    return row?.kind === 'line' ? row.line.text : undefined;
  };

  it('a log search selects the newest matching line first, and can then step to older and newer matches', () => {
    const { store } = openLogWithLines();
    searchFor(store, 'LINE 3');
    expect(matchedText(store)).toBe('line 39');
    runCommands(store, 'next-problem');
    expect(matchedText(store)).toBe('line 38');
    runCommands(store, 'logs-newer-match', 'logs-newer-match');
    expect(matchedText(store)).toBe('line 39');
    expect(store.getState().ui.notice?.text).toBe('No line below matches LINE 3');
    const logs = logsOf(store);
    const matchIndex = logRows(logs).findIndex(({ seq }) => seq === logs.selectedSeq);
    expect(bottomRowIndex(logs) - matchIndex).toBeGreaterThan(0);
    expect(bottomRowIndex(logs) - matchIndex).toBeLessThanOrEqual(21);
  });

  it('a log search without a match shows a notice and does not scroll', () => {
    const { store } = openLogWithLines();
    searchFor(store, 'zebra');
    expect(store.getState().ui.notice?.text).toBe('The nodes are searching older lines for zebra …');
    expect(logsOf(store).pausedBuffer).toBeUndefined();
  });

  it('the log view hides non-matching lines in matches-only mode, until the search is cleared', () => {
    const { store } = openLogWithLines();
    searchFor(store, 'line 10');
    runCommands(store, 'logs-matches-only');
    expect(rowTexts(logRows(logsOf(store)))).toEqual(['line 10', 'line 100']);
    runCommands(store, 'filter', 'search-drop');
    expect(logRows(logsOf(store))).toHaveLength(100);
  });

  it('a log search does not change the filter of the tree', () => {
    const { store } = openLogWithLines();
    searchFor(store, 'line');
    expect(store.getState().ui.filter.text).toBe('');
  });
});

describe('the content of a log', () => {
  it('the log view switches to the previous boot and back', () => {
    const { store, effects } = openLogWithLines();
    runCommands(store, 'logs-previous-boot');
    expect(logsOf(store).buffer.rows).toEqual([]);
    runCommands(store, 'logs-previous-boot');
    expect(logRequests(effects).map(({ mode }) => mode)).toEqual(['latest', 'previous', 'latest']);
    const sessions = logRequests(effects).map(({ session }) => session);
    expect(new Set(sessions).size).toBe(3);
  });

  it('the log view can be limited to the current invocation, on nodes that report a valid invocation id', () => {
    const store = sampleStore('healthy');
    const effects = recordEffects(store);
    const invocationId = 'ab'.repeat(16);
    const unit = (invocation: string) => ({
      ...{ unit: 'chainfire.service', load: 'loaded', active: 'active', sub: 'running', result: 'success' },
      invocation,
    });
    const snapshot = (node: string, invocation: string) => ({
      ...{ kind: 'units' as const, node },
      snapshot: { atMs: 1, units: [unit(invocation)] },
    });
    store.dispatch({
      kind: 'observed',
      observations: [
        snapshot('node01', invocationId),
        snapshot('node02', '$(reboot)'),
        snapshot('node03', ''),
      ],
      nowMs: store.getState().nowMs,
    });
    runCommands(store, 'logs', 'logs-current-run');
    expect(logRequests(effects).at(-1)).toMatchObject({
      mode: 'run',
      parts: [{ node: 'node01', runs: [invocationId] }],
    });
    expect(logRequests(effects).at(-1)?.parts).toHaveLength(1);
  });

  it('a log is sent to the pager with the level filter applied', () => {
    const { store, effects } = openLogWithLines(0);
    dispatchLogBatches(store, [
      {
        node: 'node01',
        entries: [logEntry(0, 'fine'), logEntry(1, 'bad', { priority: 3 })],
        shed: 0,
      },
    ]);
    runCommands(store, 'logs-level', 'logs-level', 'logs-level');
    runCommands(store, 'pager');
    expect(effects.at(-1)).toEqual({
      kind: 'page',
      title: 'chainfire',
      text: '2026-11-23T14:02:31.001Z node01 chainfire.service error: bad\n',
    });
  });
});

describe('a search in a log that goes further back than what was read', () => {
  const search = (store: AppStore, text: string): void => press(store, ['/', ...text, 'enter']);
  const answer = (store: AppStore, matchesOf: string, node: string, ...entries: LogEntry[]): void =>
    store.dispatch({
      kind: 'logs',
      update: {
        session: logsOf(store).session,
        batches: [{ node, entries, shed: 0 }],
        sources: new Map([[node, { state: 'read' }]]),
        matchesOf,
      },
    });

  it('asks the nodes, and goes to their newest match', () => {
    const { store, effects } = openLogWithLines();
    search(store, 'needle');
    expect(effects.at(-1)).toMatchObject({ kind: 'search-open-log', text: 'needle', parts: { length: 3 } });
    expect(store.getState().ui.notice?.text).toMatch(/searching older lines/u);
    answer(store, 'needle', 'node01', logEntry(-900_000, 'needle 1'), logEntry(-800_000, 'needle 2'));
    expect(rowTexts(selectedRecord(logsOf(store)))).toEqual(['needle 2']);
    expect(store.getState().ui.notice).toBeUndefined();
  });

  it('lists a line once that was both read and found, and drops the older ones with the search', () => {
    const { store } = openLogWithLines(3);
    search(store, 'line');
    answer(store, 'line', 'node01', logEntry(-2000, 'line 0'), ...numberedLogBatch('node01', 3).entries);
    expect(rowTexts(logRows(logsOf(store)))).toEqual(['line 0', 'line 1', 'line 2', 'line 3']);
    press(store, ['/', 'esc']);
    expect(logRows(logsOf(store))).toHaveLength(3);
  });

  it('shows a match that was dropped from the lines that it has read', () => {
    const { store } = openLogWithLines(3);
    search(store, 'needle');
    answer(store, 'needle', 'node01', logEntry(0, 'needle'));
    expect(rowTexts(selectedRecord(logsOf(store)))).toEqual(['needle']);
  });

  it('says so if only the level hides the matches', () => {
    const { store } = openLogWithLines(3);
    press(store, ['v', 'v']);
    search(store, 'line');
    expect(store.getState().ui.notice?.text).toBe('Only lines below the chosen level match line');
  });

  it('says that nothing matches only when all nodes have answered, and ignores the answer to an earlier search', () => {
    const { store } = openLogWithLines();
    search(store, 'needle');
    answer(store, 'other', 'node01', logEntry(-900_000, 'other needle'));
    for (const node of ['node01', 'node02']) answer(store, 'needle', node);
    expect(store.getState().ui.notice?.text).toMatch(/searching older lines/u);
    answer(store, 'needle', 'node03');
    expect(store.getState().ui.notice?.text).toBe('No line matches needle in the last 24 h.');
  });
});

it('the copy key copies the selected error with its stack trace', () => {
  const { store, effects } = openLogWithLines(2);
  const texts = [
    'java.io.IOException: full',
    'at shop.Store.save(Store.java:7)',
    'at shop.Main.run(Main.java:3)',
    'next',
  ];
  const entries = texts.map((text, index) => logEntry(5000 + index, text));
  dispatchLogBatches(store, [{ node: 'node02', entries, shed: 0 }]);
  press(store, ['k', 'c']);
  const [effect] = effects.filter((one) => one.kind === 'copy');
  expect(effect?.text.split('\n').map((line) => line.replace(/^\S+ node02 \S+ /u, ''))).toEqual(
    texts.slice(0, 3),
  );
});
