/** Tests how the terminal is divided: the rows of the frame, and the column widths of the service tree. */

import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { frameFor, MIN_COLUMNS, MIN_ROWS } from '../../../../src/hooks/screen/layout.ts';
import type { TreeShape } from '../../../../src/views/tree/columns.ts';
import { CURVE_COLUMNS, treeColumns, UNIT_COLUMNS } from '../../../../src/views/tree/columns.ts';
import { caseCount } from '../../../helpers/cases.ts';
import { sampleInventory } from '../../../helpers/sample-cluster.ts';

const columns = fc.integer({ min: MIN_COLUMNS, max: 400 });

describe('frameFor', () => {
  it('assigns every row exactly once', async () => {
    await fc.assert(
      fc.property(columns, fc.integer({ min: MIN_ROWS, max: 200 }), (width, rows) => {
        const frame = frameFor({ columns: width, rows });
        // The tabs, the column headings, the lower rule and the footer.
        expect(frame.headerRows + frame.listRows + 4).toBe(rows);
        expect(frame.listRows).toBeGreaterThan(0);
      }),
    );
  });

  it('a terminal narrower than 40 columns or shorter than 15 rows is marked as too small', () => {
    expect(frameFor({ columns: 39, rows: 50 }).isTooSmall).toBe(true);
    expect(frameFor({ columns: 200, rows: 14 }).isTooSmall).toBe(true);
    expect(frameFor({ columns: 40, rows: 15 }).isTooSmall).toBe(false);
  });

  it('fits three levels, nine services and two failed steps into 80x24', () => {
    expect(frameFor({ columns: 80, rows: 24 }).listRows).toBeGreaterThanOrEqual(3 + 9 + 2);
  });
});

describe('treeColumns', () => {
  const FIGURES = ['requests', 'errors', 'p95', 'memory', 'cpu', 'uptime', 'restarts'] as const;
  const nodeNames = (count: number) => sampleInventory(count).nodes.map(({ name }) => name);
  const treeShapes = fc.record({
    nodes: fc.constantFrom(1, 2, 3, 5, 10, 11, 200).map(nodeNames),
    nameColumns: fc.integer({ min: 6, max: 70 }),
    needsColumns: fc.integer({ min: 0, max: 60 }),
    hasLevelNumbers: fc.boolean(),
    hasVersions: fc.boolean(),
    measured: fc.subarray([...FIGURES]).map((names) => new Set(names)),
  });
  /** Returns the width of every possible column in a terminal of this width. A hidden column has width 0. */
  const widthsAt = (shape: TreeShape, width: number): readonly number[] => {
    const { level, name, needs, state, cells, exceptions, version, figures, curved } = treeColumns(
      shape,
      width,
    );
    const figureWidths = FIGURES.map((one) => (figures.includes(one) ? UNIT_COLUMNS[one].width : 0));
    const cellsWidth = cells ? shape.nodes.length * (cells.width + 1) : 0;
    return [
      level,
      name,
      state,
      needs,
      cellsWidth,
      exceptions,
      version,
      curved.length * CURVE_COLUMNS,
      ...figureWidths,
    ];
  };

  it('fits the terminal, and narrows no column when the terminal gets wider', async () => {
    await fc.assert(
      fc.property(treeShapes, fc.integer({ min: MIN_COLUMNS, max: 220 }), (shape, width) => {
        const widths = widthsAt(shape, width);
        expect(widths.reduce((sum, one) => sum + one, 3)).toBeLessThanOrEqual(width);
        expect(widthsAt(shape, width + 1).filter((one, index) => one < (widths[index] ?? 0))).toEqual([]);
      }),
      { numRuns: caseCount(1000) },
    );
  });

  it('labels node columns with full names, with their suffixes if space is short, and not at all for 20 nodes', () => {
    const labelsOf = (nodes: readonly string[]) =>
      treeColumns(
        {
          nodes,
          nameColumns: 15,
          needsColumns: 0,
          hasLevelNumbers: false,
          hasVersions: false,
          measured: new Set(),
        },
        80,
      ).cells?.labels;
    expect(labelsOf(nodeNames(3))).toEqual(['node01', 'node02', 'node03']);
    expect(labelsOf(nodeNames(9))?.slice(0, 2)).toEqual(['01', '02']);
    expect(labelsOf(nodeNames(20))).toBeUndefined();
    expect(labelsOf(['ash', 'birch', 'cedar', 'elm', 'fir'])).toEqual([
      'ash',
      'birch',
      'cedar',
      'elm',
      'fir',
    ]);
  });
});
