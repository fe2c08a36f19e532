import { describe, expect, it } from 'vitest';
import { createTheme } from '../../../src/hooks/screen/theme.ts';
import type { HostSample } from '../../../src/model/host.ts';
import { hourColumns, hourCurve } from '../../../src/views/sparkline.ts';

const theme = createTheme({ ascii: false, color: 'none' });
const sample = (minute: number, disk?: number): HostSample => ({
  minute,
  ...(disk !== undefined && { disk }),
});
const curve = (hour: readonly HostSample[], columns: number, minute: number): string =>
  hourCurve(hour, 'disk', columns, { minute, top: 100 }, theme);

describe('the curve of an hour', () => {
  it('ends at the present minute, and is blank where nothing is known', () => {
    const hour = [sample(941, 0), sample(998, 100), sample(999), sample(1000, 50)];
    expect(curve(hour, 60, 1000)).toBe(`▁${' '.repeat(56)}█ ▄`);
    expect(curve(hour, 60, 1002)).toBe(`${' '.repeat(55)}█ ▄  `);
  });

  it('has the highest value of the minutes that share a mark', () => {
    const hour = [sample(954, 0), sample(955, 100), sample(956, 0), sample(1013, 50)];
    expect(curve(hour, 20, 1013)).toBe(`█${' '.repeat(18)}▄`);
  });

  it('moves on without changing its marks', () => {
    const hour = Array.from({ length: 60 }, (_, at) => sample(1000 + at, (at * 37) % 100));
    const before = curve(hour, 12, 1059);
    expect(curve(hour, 12, 1060)).toBe(`${before.slice(1)} `);
    expect(curve(hour, 12, 1064)).toBe(`${before.slice(1)} `);
  });

  it('is as wide as it may be with the same number of minutes in each mark', () => {
    expect([100, 59, 14, 7, 4].map(hourColumns)).toEqual([60, 30, 12, 6, 0]);
  });
});
