/** Property tests for the cursor and the scroll position of a list whose rows come and go. */

import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { cursorIndex, parentOf, scrollToShow } from '../../../src/state/selection.ts';

const services = ['chainfire', 'flaredb', 'iam', 'novanet'];
const nodes = ['node01', 'node02', 'node03'];
const ALL_ROW_IDS = services.flatMap((name) => [
  `service:${name}`,
  ...nodes.map((node) => `instance:${name}@${node}`),
]);
/** Generates any rows that a filter can leave, in their order. */
const visibleRowIds = fc.subarray(ALL_ROW_IDS);

describe('the cursor', () => {
  it('the cursor is always on a row unless the list is empty', async () => {
    await fc.assert(
      fc.property(visibleRowIds, fc.constantFrom(...ALL_ROW_IDS), fc.nat(60), (ids, id, index) => {
        const position = cursorIndex(ids, { id, index });
        if (ids.length === 0) return position === -1;
        return position >= 0 && position < ids.length;
      }),
    );
  });

  it('the cursor stays on its row wherever that row moves', async () => {
    await fc.assert(
      fc.property(visibleRowIds, fc.constantFrom(...ALL_ROW_IDS), fc.nat(60), (ids, id, index) => {
        fc.pre(ids.includes(id));
        return ids[cursorIndex(ids, { id, index })] === id;
      }),
    );
  });

  it('when the selected instance row disappears, the cursor moves to the row of the service', async () => {
    await fc.assert(
      fc.property(visibleRowIds, fc.constantFrom(...ALL_ROW_IDS), fc.nat(60), (ids, id, index) => {
        const parent = parentOf(id);
        fc.pre(!ids.includes(id) && parent !== undefined && ids.includes(parent));
        return ids[cursorIndex(ids, { id, index })] === parent;
      }),
    );
  });

  it('the cursor starts below the heading of a level', () => {
    expect(cursorIndex(['level:1', 'service:chainfire'], undefined)).toBe(1);
    expect(cursorIndex(['level:1'], undefined)).toBe(0);
  });
});

describe('the scroll position', () => {
  /** Generates the scroll offset, the index of the row, the height of the list, and the number of rows below it. */
  const scrollCases = [
    fc.integer({ min: -5, max: 50 }),
    fc.nat(40),
    fc.integer({ min: 1, max: 20 }),
    fc.nat(40),
  ] as const;

  it('scrollToShow makes the requested row visible, and never scrolls past the end of the list', async () => {
    await fc.assert(
      fc.property(...scrollCases, (scroll, index, height, rowsBelow) => {
        const count = index + 1 + rowsBelow;
        const top = scrollToShow(scroll, index, height, count);
        expect(top).toBeLessThanOrEqual(index);
        expect(top + height).toBeGreaterThan(index);
        expect(top).toBeGreaterThanOrEqual(0);
        expect(top).toBeLessThanOrEqual(Math.max(0, count - height));
      }),
    );
  });

  it('the scroll position does not change when the requested row is already visible', async () => {
    await fc.assert(
      fc.property(...scrollCases, (scroll, index, height, rowsBelow) => {
        const count = index + 1 + rowsBelow;
        const top = scrollToShow(scroll, index, height, count);
        return scrollToShow(top, index, height, count) === top;
      }),
    );
  });
});
