/** Checks that a burst of log lines costs no more rendering than the rows that are seen. */
import { expect, it } from 'vitest';
import type { LogEntry } from '../../../src/logs/log-types.ts';
import { dispatchLogBatches, logEntry } from '../../helpers/log-batches.ts';
import { mount } from '../../helpers/mount.tsx';
import { sampleStore } from '../../helpers/sample-cluster.ts';

it('renders only the visible lines, and none of them again for a new line', () => {
  const renderedLines: number[] = [];
  const trackedEntry = (number: number): LogEntry => {
    const entry = logEntry(number - 5000, `line ${number}.`);
    // `from` is read only to draw a row, for its colour.
    const get = () => {
      renderedLines.push(number);
      return 'unit';
    };
    return { ...entry, line: Object.defineProperty({ ...entry.line }, 'from', { get }) };
  };
  const store = sampleStore('healthy');
  const screen = mount(store);
  screen.press('L');
  const receiveEntries = (entries: readonly LogEntry[]): string => {
    renderedLines.length = 0;
    dispatchLogBatches(store, [{ node: 'node01', entries, shed: 0 }], { node01: { state: 'live' } });
    return screen.text();
  };

  const text = receiveEntries(Array.from({ length: 3000 }, (_, number) => trackedEntry(number)));
  expect(text).toContain('line 2999.');
  expect([...new Set(renderedLines)]).toHaveLength(text.match(/line \d+\./gu)?.length ?? 0);
  expect(receiveEntries([trackedEntry(3000)])).toContain('line 3000.');
  expect(new Set(renderedLines)).toEqual(new Set([3000]));
});

it('says which lines and files were not read, and shows a line as it was logged with w', () => {
  const store = sampleStore('healthy');
  const screen = mount(store, 120);
  screen.press('L');
  const entry = logEntry(0, '[error] 71#71: *9 connect() failed', { file: '/var/log/a.log' });
  const cuts = [{ path: '/var/log/a.log', atUs: entry.atUs }];
  const unreadable = [{ path: '/var/log/b.log', isDenied: true }];
  dispatchLogBatches(store, [{ node: 'node01', entries: [entry], shed: 0, cuts, unreadable }]);
  expect(screen.text()).toMatch(
    /no permission to read \/var\/log\/b.log.*older lines of \/var\/log\/a.log on node01 were not read; \/ searches them.*node01 error connect\(\) failed/su,
  );
  expect(screen.press('w')).toContain('[error] 71#71: *9 connect() failed');
});
