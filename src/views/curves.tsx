/** Shows what services and hosts have used recently, as curves side by side. */

import { Box } from 'ink';
import type { Tone } from '../hooks/screen/theme.ts';
import { useAppState } from '../hooks/use-store.ts';
import { useTheme } from '../hooks/use-theme.ts';
import { useViewport } from '../hooks/use-viewport.ts';
import { groupsOf } from '../model/collections.ts';
import type { NodeName } from '../model/inventory.ts';
import { formatLatency } from '../model/text/durations.ts';
import { FULL_PERCENT, HOST_FIGURES, NOTABLE_ERROR_SHARE } from '../state/figures.ts';
import { trendIdsOf } from '../state/pane/tabs.ts';
import { shownHealthOf } from '../state/shown-health.ts';
import type { AppState, Figures } from '../state/state.ts';
import { isOneHost } from '../state/state.ts';
import { drawnSamples, trendOf } from '../state/trends.ts';
import type { ScopeProps } from './pane/fitted-table.tsx';
import { Row, Stack } from './parts/boxes.tsx';
import { Label } from './parts/text.tsx';
import {
  curve,
  onTimeAxis,
  peakOf,
  type Series,
  serviceSeries,
  timeAxis,
  timeAxisText,
} from './sparkline.ts';
import { GRAPHED_FIGURES, UNIT_COLUMNS } from './tree/columns.ts';

type Chart = Series & {
  readonly name: string;
  readonly text: (value: number) => string;
  /** The curve is red while its newest value is at least this. */
  readonly badFrom?: number;
};

const isBad = ({ values, badFrom = Infinity }: Chart): boolean =>
  (values.findLast((value) => value !== undefined) ?? 0) >= badFrom;

const hasValues = ({ values }: Series): boolean => peakOf(values) !== undefined;

const serviceCharts = (trend: readonly Figures[]): readonly Chart[] =>
  GRAPHED_FIGURES.map((name) => ({
    name,
    text: name === 'latency' ? formatLatency : UNIT_COLUMNS[name].text,
    badFrom: name === 'errors' ? NOTABLE_ERROR_SHARE : undefined,
    ...serviceSeries(trend, name),
  })).filter(hasValues);

export const hostCharts = (state: AppState, node: NodeName): readonly Chart[] => {
  const trend = trendOf(drawnSamples(state), [`node:${node}`]);
  const text = (percent: number): string => `${percent} %`;
  const valuesOf = (name: keyof Figures) => onTimeAxis(trend.map((one) => one[name]));
  return HOST_FIGURES.map((name) => ({
    name,
    text,
    top: 100,
    badFrom: FULL_PERCENT,
    values: valuesOf(name),
  })).filter(hasValues);
};

const GAP = 2;
/** Fits "1.0 GiB" and a blank. */
const SCALE_COLUMNS = 8;
const MIN_COLUMNS = 23;
const MARGINS = 4;
const CHART_TITLES: Readonly<Record<string, string>> = {
  cpu: 'CPU',
  requests: 'requests/s',
  latency: 'health check',
};

type Props = { readonly charts: readonly Chart[]; readonly tone?: Tone; readonly rows: number };

/** Draws as many curves as fit side by side. `rows` is their height without their titles and their time axes. */
export const Curves = ({ charts, tone = 'ok', rows }: Props) => {
  const theme = useTheme();
  const viewport = useViewport();
  const space = viewport.columns - MARGINS + GAP;
  const visibleCharts = charts.slice(0, Math.max(1, Math.floor(space / (MIN_COLUMNS + GAP))));
  const columns = Math.floor(space / visibleCharts.length) - GAP;
  const size = { columns: columns - SCALE_COLUMNS, rows };
  return (
    <Box paddingX={1} columnGap={GAP} flexShrink={0}>
      {visibleCharts.map(({ name, text, ...series }) => (
        <Stack key={name} width={columns}>
          <Label>{`${CHART_TITLES[name] ?? name}, peak ${text(peakOf(series.values) ?? 0)}`}</Label>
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
            <Label tone={isBad({ name, text, ...series }) ? 'down' : tone}>
              {curve(series, size, theme, theme.symbols.dot)}
            </Label>
          </Box>
          <Row paddingLeft={SCALE_COLUMNS}>
            <Label tone="faint">{timeAxis(series.values.length, size.columns)}</Label>
          </Row>
        </Stack>
      ))}
    </Box>
  );
};

/** The least and the greatest height of a row of curves, with their titles and their time axes. */
const HEIGHT = { min: 5, max: 13 };
const PREFERRED_COLUMNS = 1.6 * MIN_COLUMNS;

/**
 * The graphs of the pane, in as many rows as fit. Errors are drawn if there were any, and the checks' latency if
 * there is little else.
 */
export const Graphs = ({ scope }: ScopeProps) => {
  const state = useAppState();
  const { columns, rows } = useViewport();
  const samples = drawnSamples(state) ?? [];
  const [node] = scope.wholeNodes.length === 1 ? scope.wholeNodes : [];
  const availableCharts = node ? hostCharts(state, node) : serviceCharts(trendOf(samples, trendIdsOf(scope)));
  const charts = availableCharts.filter(({ name, values }) =>
    name === 'errors' ? peakOf(values) : name !== 'latency' || availableCharts.length <= 2,
  );
  // A band is one row of charts. The last line of the pane is for the caption.
  const preferredPerBand = Math.max(1, Math.floor(columns / PREFERRED_COLUMNS));
  const preferredBands = Math.ceil(charts.length / preferredPerBand);
  const bands = Math.max(1, Math.min(preferredBands, Math.floor((rows - 1) / HEIGHT.min)));
  const chartsPerBand = Math.ceil(charts.length / bands);
  const height = Math.min(HEIGHT.max, Math.floor((rows - 1) / bands));
  const { instances } = shownHealthOf(state);
  const tone = scope.instances.every(({ id }) => instances.get(id)?.verdict === 'ok') ? 'ok' : 'faint';
  return (
    <>
      {groupsOf(charts, (_, index) => Math.floor(index / chartsPerBand)).map((band) => (
        <Curves key={band[0].name} charts={band} tone={tone} rows={Math.max(2, height - 2)} />
      ))}
      <Row paddingLeft={1}>
        <Label tone="faint">{`The ${timeAxisText(samples.length)}${node || isOneHost(state) ? '' : ', on all nodes together'}.`}</Label>
      </Row>
    </>
  );
};
