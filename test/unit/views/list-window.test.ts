/** Tests which lines a list shows if it has more items than rows. */

import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { listWindow } from '../../../src/views/parts/list-window.ts';

const position = fc
  .record({
    count: fc.integer({ min: 1, max: 40 }),
    rows: fc.integer({ min: 4, max: 20 }),
    scroll: fc.nat(40),
  })
  .chain((list) =>
    fc
      .record({ focus: fc.nat(list.count - 1), pinned: fc.nat(list.count - 1) })
      .map((rest) => ({ ...list, ...rest })),
  );

it('a list fills its rows, shows the cursor and the pinned item, and counts exactly what it hides', async () => {
  await fc.assert(
    fc.property(position, (list) => {
      const { slots } = listWindow({ ...list, isHeading: (index) => index % 3 === 0 });
      const shown = slots.flatMap((slot) => (slot.kind === 'item' ? slot.index : []));
      const hiddenCount = slots.reduce((sum, slot) => sum + (slot.kind === 'item' ? 0 : slot.count), 0);
      expect(slots).toHaveLength(Math.min(list.rows, list.count));
      expect(shown).toContain(list.focus);
      expect(shown).toEqual([...new Set(shown)].toSorted((a, b) => a - b));
      expect(shown.length + hiddenCount).toBe(list.count);
      if (list.rows >= 7) expect(shown).toContain(list.pinned);
    }),
    { numRuns: 1000 },
  );
});
