/** Checks that a burst of log lines costs no more rendering than the rows that are seen. */
import { expect, it } from 'vitest';
import type { LogEntry } from '../../../src/logs/log-types.ts';
import { dispatchLogBatches, logEntry } from '../../helpers/log-batches.ts';
import { mount } from '../../helpers/mount.tsx';
import { sampleStore } from '../../helpers/sample-cluster.ts';

it('renders only the visible lines, and each of them once', () => {
  const renderedLines: number[] = [];
  const trackedEntry = (number: number): LogEntry => {
    const entry = logEntry(number - 5000, `line ${number}.`);
    // Only the row component reads `from`, to choose a colour, so each read counts as one render.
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
  expect(renderedLines).toHaveLength(text.match(/line \d+\./gu)?.length ?? 0);
  expect(receiveEntries([trackedEntry(3000)])).toContain('line 3000.');
  expect(renderedLines).toEqual([3000]);
});
