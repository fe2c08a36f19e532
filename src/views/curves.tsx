/** Shows what services and hosts have used in the last 15 minutes, as curves side by side. */

import { Box } from 'ink';
import type { Tone } from '../hooks/screen/theme.ts';
import { useTheme } from '../hooks/use-theme.ts';
import { useViewport } from '../hooks/use-viewport.ts';
import type { NodeName } from '../model/inventory.ts';
import { HOST_FIGURES } from '../state/figures.ts';
import type { AppState, Figures } from '../state/state.ts';
import { drawnSamples, trendOf } from '../state/trends.ts';
import { Stack } from './parts/boxes.tsx';
import { Label } from './parts/text.tsx';
import { curve, onTimeAxis, peakOf, type Series, serviceSeries } from './sparkline.ts';
import { CURVED, UNIT_COLUMNS } from './tree/columns.ts';

type Chart = Series & { readonly name: string; readonly text: (value: number) => string };

const isKnown = ({ values }: Series): boolean => peakOf(values) !== undefined;

export const serviceCharts = (trend: readonly Figures[]): readonly Chart[] =>
  CURVED.map((name) => ({ name, text: UNIT_COLUMNS[name].text, ...serviceSeries(trend, name) })).filter(
    isKnown,
  );

export const hostCharts = (state: AppState, node: NodeName): readonly Chart[] => {
  const trend = trendOf(drawnSamples(state), [`node:${node}`]);
  const text = (percent: number): string => `${percent} %`;
  const valuesOf = (name: keyof Figures) => onTimeAxis(trend.map((one) => one[name]));
  return HOST_FIGURES.map((name) => ({ name, text, top: 100, values: valuesOf(name) })).filter(isKnown);
};

/** The time from the left edge of every curve to its right edge. */
export const CURVE_SPAN = 'last 15 min';

const GAP = 2;
/** Fits "1.0 GiB" and a blank. */
const SCALE_COLUMNS = 8;
const MIN_COLUMNS = 20;
const NAMES: Readonly<Record<string, string>> = { cpu: 'CPU', requests: 'requests/s', errors: 'failed' };

/** The newest value of the last minute, which is a fifteenth of the curve. */
const currentText = (values: Chart['values'], text: Chart['text']): string => {
  const value = values.slice(-Math.ceil(values.length / 15)).findLast((one) => one !== undefined);
  return value === undefined ? 'no data' : text(value);
};

type Props = { readonly charts: readonly Chart[]; readonly tone?: Tone; readonly rows?: number };

/** Draws as many curves as fit side by side. They fill the viewport, unless `rows` gives their height in a page. */
export const Curves = ({ charts, tone = 'ok', rows }: Props) => {
  const theme = useTheme();
  const viewport = useViewport();
  const space = viewport.columns - (rows === undefined ? 2 : 4) + GAP;
  const fitting = charts.slice(0, Math.max(1, Math.floor(space / (MIN_COLUMNS + GAP))));
  const columns = Math.floor(space / fitting.length) - GAP;
  const size = { columns: columns - SCALE_COLUMNS, rows: rows ?? viewport.rows - 1 };
  return (
    <Box paddingX={1} columnGap={GAP} flexShrink={0}>
      {fitting.map(({ name, text, ...series }) => (
        <Stack key={name} width={columns}>
          <Label>{`${NAMES[name] ?? name}: ${currentText(series.values, text)}`}</Label>
          <Box>
            <Stack
              width={SCALE_COLUMNS}
              paddingRight={1}
              alignItems="flex-end"
              justifyContent="space-between"
            >
              <Label tone="faint">{text(series.top)}</Label>
              <Label tone="faint">0</Label>
            </Stack>
            <Label tone={tone}>{curve(series, size, theme, theme.symbols.dot)}</Label>
          </Box>
        </Stack>
      ))}
    </Box>
  );
};
