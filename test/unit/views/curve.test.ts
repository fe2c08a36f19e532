import { expect, it } from 'vitest';
import { createTheme } from '../../../src/hooks/screen/theme.ts';
import { curve, type Series, serviceSeries } from '../../../src/views/sparkline.ts';

const theme = createTheme({ ascii: false, color: 'none' });
const draw = (values: Series['values'], columns: number, rows = 1): string =>
  curve({ values, top: 100 }, { columns, rows }, theme);

it('stretches few values to its width, and tells zero from unknown', () => {
  expect(draw([0, undefined, 100], 6)).toBe('⣀⣀  ⣿⣿');
});

it('loses no peak where values share a column', () => {
  expect(draw([0, 100, 0, 0, 0, 0, 50], 2)).toBe('⣿⣤');
});

it('fills its rows from below', () => {
  expect(draw([25, 50, 75, 100], 4, 2)).toBe('  ⣤⣿\n⣤⣿⣿⣿');
});

it('does not make an idle service look busy', () => {
  expect(curve(serviceSeries([{ cpu: 0.1 }, { cpu: 0.3 }], 'cpu'), { columns: 2, rows: 1 }, theme)).toBe(
    ' ⣀',
  );
});
