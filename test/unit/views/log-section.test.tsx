/** Tests the log excerpts on the detail page and in the log pane, and the notes about the ssh data of a node. */

import { describe, expect, it } from 'vitest';
import type { FeedState, LogLine, Observation } from '../../../src/model/observation.ts';
import type { AppStore } from '../../../src/state/store.ts';
import { InstanceLogs } from '../../../src/views/detail/log-section.tsx';
import { FeedFields } from '../../../src/views/detail/node-sections.tsx';
import { LogTail } from '../../../src/views/log-tail.tsx';
import { Stack } from '../../../src/views/parts/boxes.tsx';
import { openScreen } from '../../helpers/frame.tsx';
import { textOf } from '../../helpers/mount.tsx';
import { NOW_MS, sampleStore } from '../../helpers/sample-cluster.ts';

const INSTANCE_ID = 'chainfire@node01';
const UNIT = 'chainfire.service';
const linesOf = (text: string): readonly string[] => (text === '' ? [] : text.split('\n'));
const observe = (store: AppStore, ...observations: Observation[]): void =>
  store.dispatch({ kind: 'observed', observations, nowMs: NOW_MS });
const journalState = (state: FeedState): Observation => ({
  kind: 'feed',
  node: 'node01',
  feed: 'journal',
  state,
});
const logLine = (index: number, overrides: Partial<LogLine> = {}): LogLine => ({
  ...{ unit: UNIT, atMs: NOW_MS + index * 1000, priority: 6, from: 'unit', text: `line ${index}` },
  ...overrides,
});
const logBatch = (...lines: readonly LogLine[]): Observation => ({
  kind: 'log',
  node: 'node01',
  lines,
  dropped: 0,
});
/** Renders the log section of chainfire@node01. The first two lines are the heading and its margin. */
const logSectionLines = (store: AppStore, columns = 80): readonly string[] => {
  const state = store.getState();
  const instance = state.cluster.instances.get(INSTANCE_ID);
  if (instance === undefined) throw new Error('no such instance');
  return linesOf(
    textOf(
      <Stack paddingX={1}>
        <InstanceLogs instance={instance} />
      </Stack>,
      state,
      { columns },
    ),
  );
};

describe('the log of an instance', () => {
  it('the log of an instance shows the last eight lines with their times, the newest at the end', () => {
    const store = sampleStore('healthy');
    observe(store, logBatch(...Array.from({ length: 20 }, (_, index) => logLine(index))));
    const displayed = logSectionLines(store).slice(2);
    expect(displayed).toHaveLength(8);
    expect(displayed[0]).toBe('  14:02:43  line 12');
    expect(displayed.at(-1)).toBe('  14:02:50  line 19');
  });

  it('the log of an instance colours errors and warnings, and wraps a long error but no ordinary line', async () => {
    const store = sampleStore('healthy');
    const text = 'cannot open the write-ahead log at its end';
    const ordinaryText = text.replace('cannot', 'safely');
    observe(
      store,
      logBatch(
        logLine(1, { priority: 3, text }),
        logLine(2, { priority: 4 }),
        logLine(3, { text: ordinaryText }),
      ),
    );
    expect(
      logSectionLines(store, 40)
        .slice(2)
        .map((row) => row.trim()),
    ).toEqual([
      '14:02:32  error cannot open the',
      'write-ahead log at its end',
      '14:02:33  warning line 2',
      '14:02:34  safely open the write-ahea…',
    ]);
    const screen = await openScreen(store, 40, 80);
    for (const key of ['2', 'l', '\r']) await screen.press(key);
    const [error, rest, warning, plain] = ['cannot open', 'log at its end', 'line 2', 'ahea…'].map(
      (expected) => screen.find(expected).color,
    );
    screen.close();
    expect(rest).toBe(error);
    expect(new Set([error, warning, plain]).size).toBe(3);
    expect(plain).toBeUndefined();
  });

  it.each([
    [{ state: 'opening', sinceMs: 0 }, ['Opening the journal …']],
    [{ state: 'live', sinceMs: 0 }, ['No lines yet.']],
    [
      { state: 'failed', sinceMs: 0, detail: 'no permission to read the journal', remedy: 'add the user' },
      ['No log: no permission to read the journal', 'add the user'],
    ],
  ] as const)('an empty instance log explains why there are no lines: %o', (state, expected) => {
    const store = sampleStore('healthy');
    observe(store, journalState(state));
    expect(logSectionLines(store).slice(2)).toEqual(expected.map((text) => `  ${text}`));
  });

  it('when the journal stream fails, the log of an instance keeps its lines and adds "The log stopped"', () => {
    const store = sampleStore('healthy');
    observe(
      store,
      logBatch(logLine(1)),
      journalState({ state: 'failed', sinceMs: 0, detail: 'gone', remedy: '' }),
    );
    expect(logSectionLines(store).slice(2)).toEqual(['  14:02:32  line 1', '  The log stopped: gone']);
  });

  it.each([
    [7_200_000, 80, ["  node01  its clock is 2 h ahead of this host's; the sort order allows for that"]],
    [-95_000, 80, ["  node01  its clock is 2 min behind this host's; the sort order allows for that"]],
    [
      7_200_000,
      40,
      [
        '  node01  its clock is 2 h ahead of',
        "          this host's; the sort order",
        '          allows for that',
      ],
    ],
    [1_900, 80, []],
  ])(
    'the log of an instance notes a large offset of the node clock, but not a small offset: %i ms, %i columns',
    (clockOffsetMs, columns, expected) => {
      const store = sampleStore('healthy');
      const original = store.getState().facts.units.get('node01');
      if (original?.monotonicMs === undefined) throw new Error('the sample has no snapshot');
      const snapshot = { ...original, monotonicMs: original.monotonicMs, bootId: '0123abcd-'.repeat(4) };
      observe(store, { kind: 'units', node: 'node01', snapshot });
      const wall = {
        atUs: (snapshot.atMs + clockOffsetMs - 60_000) * 1000,
        monotonicUs: (snapshot.monotonicMs - 60_000) * 1000,
        boot: '0123abcd'.repeat(4),
      };
      observe(store, { kind: 'log', node: 'node01', lines: [logLine(1)], dropped: 0, wall });
      // A batch without clock data does not remove the note.
      observe(store, logBatch(logLine(2)));
      const displayed = logSectionLines(store, columns).slice(2);
      expect(displayed).toEqual([...expected, '  14:02:32  line 1', '  14:02:33  line 2']);
      // After a reboot, the old clock difference no longer applies.
      const rebooted = { ...snapshot, bootId: 'f'.repeat(32), atMs: snapshot.atMs + 1 };
      observe(store, { kind: 'units', node: 'node01', snapshot: rebooted });
      expect(logSectionLines(store, columns).join()).not.toContain('its clock');
    },
  );

  it('the log of an instance shows nothing, not even an error, while ssh is down', () => {
    const store = sampleStore('healthy');
    const failure = { kind: 'timeout', detail: 'timed out', remedy: '' } as const;
    observe(store, {
      kind: 'connection',
      node: 'node01',
      connection: { state: 'failed', sinceMs: NOW_MS, failure },
    });
    expect(logSectionLines(store)).toEqual([]);
  });
});

describe('the tail of several logs', () => {
  it('the log pane fills its viewport with the newest lines', () => {
    const store = sampleStore('healthy');
    const tail = (): string => {
      const state = store.getState();
      const instances = [...state.cluster.instances.values()].filter(({ id }) => id === INSTANCE_ID);
      return textOf(<LogTail scope={{ name: '', instances, wholeNodes: [] }} />, state, {
        rows: 2,
      }).trimEnd();
    };
    observe(store, journalState({ state: 'live', sinceMs: 0 }));
    observe(store, logBatch(logLine(1), logLine(2), logLine(3)));
    expect(tail()).toBe(` 14:02:33  node01  line 2\n 14:02:34  node01  line 3`);
  });
});

describe('the section about the ssh data of a node', () => {
  const feedFieldLines = (store: AppStore): string[] => {
    const state = store.getState();
    const node = state.cluster.nodes.get('node01');
    return node === undefined
      ? []
      : linesOf(textOf(<FeedFields node={node} />, state, { columns: 78 })).map((text) => text.trim());
  };

  it('the ssh section of a node page is empty when no data is missing', () => {
    expect(feedFieldLines(sampleStore('healthy'))).toEqual([]);
  });

  it('the page of a node without ssh says that data about units and join steps is missing', () => {
    const store = sampleStore('healthy');
    observe(store, { kind: 'connection', node: 'node01', connection: { state: 'none' } });
    expect(feedFieldLines(store)).toEqual(['No ssh: no data about units and join steps.']);
  });

  it('the ssh section of a node page lists the current systemd jobs', () => {
    const store = sampleStore('healthy');
    const snapshot = store.getState().facts.units.get('node01');
    if (snapshot === undefined) throw new Error('the sample has no snapshot');
    const job = (id: number, state: 'running' | 'waiting') =>
      ({ id, unit: `u${id}.service`, type: 'start', state }) as const;
    const jobs = [...Array.from({ length: 6 }, (_, id) => job(id, 'running' as const)), job(9, 'waiting')];
    observe(store, { kind: 'units', node: 'node01', snapshot: { ...snapshot, jobs } });
    expect(feedFieldLines(store)).toEqual([
      'jobs        6 running: start u0, start u1, start u2, start u3 and 2 more; 1',
      'waiting',
    ]);
  });
});

it("leaves plasmatop's own requests and their rejections out of the log pane", () => {
  const store = sampleStore('healthy');
  const texts = [
    'LOG:  invalid length of startup packet',
    'Not Found: /no-such-page-of-plasmatop',
    '<address> - - "GET /health HTTP/1.1" 200 2 ',
  ];
  observe(store, logBatch(logLine(0), ...texts.map((text) => logLine(1, { text }))));
  const instances = [...store.getState().cluster.instances.values()].filter(({ id }) => id === INSTANCE_ID);
  expect(
    linesOf(textOf(<LogTail scope={{ name: '', instances, wholeNodes: [] }} />, store.getState())),
  ).toEqual([expect.stringContaining('line 0'), expect.stringContaining('L opens the whole log')]);
});

it.each([
  [
    'the message of a logfmt line first',
    ['ts=12:00 level=warn caller=a.go msg="disk \\"a\\" is slow" ms=40'],
    'warning disk "a" is slow  caller=a.go ms=40',
  ],
  [
    'a rejected request for the page of a check',
    ['"GET /health HTTP/1.1" 403 2 -'],
    '"GET /health HTTP/1.1" 403 2 -',
  ],
  [
    'the status and the path of a request first, in any format',
    ['<address>:38215 [31/Dec/2026:18:39:17.052] web/a 0/0/0/2/2 200 378 "GET /cart HTTP/1.1"'],
    `200  ${'GET /cart'.padEnd(28)}  <address>:38215 web/a 0/…`,
  ],
  ['a logfmt line that was cut', ['level=info msg="start with a long…'], 'start with a long…'],
  ['a line unchanged that only begins like logfmt', ['a=1 msg=x and more'], 'a=1 msg=x and more'],
  [
    'a stack trace as one line',
    ['Traceback (most recent call last):', 'File "app.py", line 3, in main', 'run()', 'KeyError: cart'],
    'KeyError: cart (stack trace folded)',
  ],
  [
    'a health check that got a server error',
    ['"GET /health HTTP/1.1" 503 2 -'],
    '"GET /health HTTP/1.1" 503 2 -',
  ],
])('shows %s in the log pane', (_, texts, expected) => {
  const store = sampleStore('healthy');
  observe(store, logBatch(...texts.map((text) => logLine(1, { text }))));
  const instances = [...store.getState().cluster.instances.values()].filter(({ id }) => id === INSTANCE_ID);
  const text = textOf(<LogTail scope={{ name: '', instances, wholeNodes: [] }} />, store.getState(), {
    rows: 6,
  });
  expect(text.trim()).toBe(`14:02:32  node01  ${expected}`);
});
