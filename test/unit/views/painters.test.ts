/** Checks that a view never draws outside its viewport, whatever the situation, the size and the keys. */
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import type { Command } from '../../../src/store/events.ts';
import { reduce } from '../../../src/store/reduce.ts';
import { type AppState, topFrame } from '../../../src/store/state.ts';
import { footerLine } from '../../../src/views/footer.ts';
import { headerLines, tinyLines } from '../../../src/views/header.ts';
import { frameFor } from '../../../src/views/layout.ts';
import { type Line, paintLine } from '../../../src/views/paint.ts';
import type { Viewport } from '../../../src/views/renderer.ts';
import { ruleLine } from '../../../src/views/rule.ts';
import { width } from '../../../src/views/text.ts';
import { createTheme } from '../../../src/views/theme.ts';
import { treeLines } from '../../../src/views/tree/tree-lines.ts';
import { cases } from '../../helpers/cases.ts';
import { sampleStore } from '../../helpers/sample-cluster.ts';

const THEMES = [createTheme({ ascii: false, color: 'none' }), createTheme({ ascii: true, color: 'none' })];

const KEYS: readonly Command[] = [
  'move-down',
  'what-if',
  'move-last',
  'page-down',
  'unfold',
  'open',
  'back',
  'column-right',
  'view-tree',
  'view-nodes',
  'view-events',
  'view-jobs',
  'view-impact',
  'help',
  'help-search',
  'only-broken',
  'next-problem',
  'tree-mode',
  'pause',
];

/** Built once, because judging two hundred nodes in every run would be slow. */
const STATES: readonly AppState[] = (
  ['unseen', 'healthy', 'quorum-lost', 'node-lost', 'starting', 'wide-glyphs', 'two-hundred-nodes'] as const
).map((situation) => sampleStore(situation).getState());

const viewLines = (state: AppState, viewport: Viewport, theme: (typeof THEMES)[number]): readonly Line[] => {
  const { view } = topFrame(state.ui);
  switch (view) {
    case 'tree':
      return treeLines(state, viewport, theme);
    default:
      return [];
  }
};

const expectInside = (
  lines: readonly Line[],
  columns: number,
  rows: number,
  theme: (typeof THEMES)[number],
): void => {
  expect(lines.length).toBeLessThanOrEqual(rows);
  for (const line of lines) {
    const text = paintLine(line, columns, theme);
    expect(width(text)).toBeLessThanOrEqual(columns);
    expect(text).not.toMatch(/\p{Control}/u);
  }
};

describe('the views', () => {
  it('stay inside their viewport', () => {
    fc.assert(
      fc.property(
        fc.constantFrom(...STATES),
        fc.array(fc.constantFrom(...KEYS), { maxLength: 12 }),
        fc.integer({ min: 40, max: 230 }),
        fc.integer({ min: 15, max: 70 }),
        fc.constantFrom(...THEMES),
        (start, keys, columns, rows, theme) => {
          const frame = frameFor({ columns, rows });
          const compact = frame.kind !== 'full';
          let state = reduce(start, { kind: 'resized', bodyRows: frame.listRows, compact }).state;
          for (const command of keys) state = reduce(state, { kind: 'command', command }).state;
          const viewport = { columns, rows: frame.bodyRows, compact };
          expectInside(viewLines(state, viewport, theme), columns, frame.bodyRows, theme);
          expectInside(headerLines(state, frame, theme), columns, frame.headerRows, theme);
          expectInside(
            [ruleLine(state, columns, theme), footerLine(state, columns, theme)],
            columns,
            2,
            theme,
          );
        },
      ),
      { numRuns: cases(300) },
    );
  });

  it('stay inside a tiny viewport', () => {
    fc.assert(
      fc.property(
        fc.constantFrom(...STATES),
        fc.integer({ min: 1, max: 50 }),
        fc.integer({ min: 1, max: 14 }),
        (state, columns, rows) => {
          for (const theme of THEMES)
            expectInside(tinyLines(state, frameFor({ columns, rows }), theme), columns, rows, theme);
        },
      ),
    );
  });

  it('show the selected row in every list', () => {
    fc.assert(
      fc.property(
        fc.constantFrom(...STATES),
        fc.array(fc.constantFrom(...KEYS), { maxLength: 12 }),
        fc.integer({ min: 40, max: 230 }),
        fc.integer({ min: 15, max: 70 }),
        (start, keys, columns, rows) => {
          const frame = frameFor({ columns, rows });
          const compact = frame.kind !== 'full';
          let state = reduce(start, { kind: 'resized', bodyRows: frame.listRows, compact }).state;
          for (const command of keys) state = reduce(state, { kind: 'command', command }).state;
          const { view } = topFrame(state.ui);
          fc.pre(view === 'tree');
          const [theme] = THEMES;
          if (theme === undefined) throw new Error('no theme');
          const lines = viewLines(state, { columns, rows: frame.bodyRows, compact }, theme);
          const isEmpty = lines.some((line) => line.some(({ text }) => text.includes('Nothing is broken')));
          expect(lines.filter((line) => line[0]?.text === theme.symbols.cursor)).toHaveLength(
            isEmpty ? 0 : 1,
          );
        },
      ),
      { numRuns: cases(200) },
    );
  });
});
