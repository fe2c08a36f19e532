/** Tests the small Braille charts that show a series of values. */

import { expect, it } from 'vitest';
import { createTheme } from '../../../src/hooks/screen/theme.ts';
import { curve, type Series, serviceSeries } from '../../../src/views/sparkline.ts';

const theme = createTheme({ ascii: false, color: 'none' });
/** Draws the values on a scale from 0 to 100. */
const draw = (values: Series['values'], columns: number, rows = 1): string =>
  curve({ values, top: 100 }, { columns, rows }, theme);

it('stretches a short series to the chart width, and draws zero differently from a missing value', () => {
  expect(draw([0, undefined, 100], 6)).toBe('⣀⣀  ⣿⣿');
});

it('draws the maximum where several values share a column', () => {
  expect(draw([0, 100, 0, 0, 0, 0, 50], 2)).toBe('⣿⣤');
});

it('fills a chart of several rows from the bottom', () => {
  expect(draw([25, 50, 75, 100], 4, 2)).toBe('  ⣤⣿\n⣤⣿⣿⣿');
});

it('draws a very low CPU usage at the baseline instead of scaling it up', () => {
  expect(curve(serviceSeries([{ cpu: 0.1 }, { cpu: 0.3 }], 'cpu'), { columns: 2, rows: 1 }, theme)).toBe(
    '⣀⣀',
  );
});
