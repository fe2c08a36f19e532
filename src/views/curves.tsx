/** Shows what services and hosts have used recently, as curves side by side. */

import { Box } from 'ink';
import type { Tone } from '../hooks/screen/theme.ts';
import { useKeyLabel } from '../hooks/use-key-label.ts';
import { useAppState } from '../hooks/use-store.ts';
import { useTheme } from '../hooks/use-theme.ts';
import { useViewport } from '../hooks/use-viewport.ts';
import { groupsOf } from '../model/collections.ts';
import type { NodeName } from '../model/inventory.ts';
import { sortByScores } from '../model/sort-by-scores.ts';
import { formatClock, formatLatency } from '../model/text/durations.ts';
import { FULL_PERCENT, HOST_FIGURES, NOTABLE_ERROR_SHARE } from '../state/figures.ts';
import { trendIdsOf } from '../state/pane/tabs.ts';
import { shownHealthOf } from '../state/shown-health.ts';
import type { AppState, Figures } from '../state/state.ts';
import { isOneHost } from '../state/state.ts';
import { drawnSpan, graphSpanOf, SPANS, spanText, trendOf } from '../state/trends.ts';
import type { ScopeProps } from './pane/fitted-table.tsx';
import { Row, Stack } from './parts/boxes.tsx';
import { Label } from './parts/text.tsx';
import { curve, peakOf, type Series, serviceSeries } from './sparkline.ts';
import { width } from './text.ts';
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

const graphedSpan = (state: AppState) => drawnSpan(state, graphSpanOf(state));

export const hostCharts = (state: AppState, node: NodeName): readonly Chart[] => {
  const trend = trendOf(graphedSpan(state)?.samples, [`node:${node}`]);
  const text = (percent: number): string => `${percent} %`;
  const valuesOf = (name: keyof Figures) => trend.map((one) => one[name]);
  return HOST_FIGURES.map((name) => ({
    name,
    text,
    top: 100,
    badFrom: FULL_PERCENT,
    values: valuesOf(name),
  })).filter(hasValues);
};

/** The CPU of the `count` nodes with the highest peaks, in the order of the inventory. A busy CPU is no fault here. */
const nodeCpuCharts = (state: AppState, count: number): readonly Chart[] => {
  const charts = state.inventory.nodes.flatMap(({ name: node }) =>
    hostCharts(state, node).flatMap(({ badFrom: _, ...chart }) =>
      chart.name === 'cpu' ? { ...chart, name: `CPU of ${node}` } : [],
    ),
  );
  const busiest = new Set(sortByScores(charts, ({ values }) => [peakOf(values) ?? 0]).slice(0, count));
  return charts.filter((chart) => busiest.has(chart));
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

/** "14:40": the time at this position, which counts slots. */
const slotTime = (state: AppState, index: number): string => {
  const { fromMs = 0, slotMs = 0 } = graphedSpan(state) ?? {};
  return formatClock(fromMs + index * slotMs, state.timeZone).slice(0, 'hh:mm'.length);
};

/** A peak stands out if it is this many times the median. Only then is its time worth knowing. */
const OUTSTANDING_FACTOR = 2;

/** "p95, peak 2.1 s at 14:40", or as much of that as fits. */
const chartTitle = (state: AppState, { name, text, values }: Chart, columns: number): string => {
  const sorted = values.filter((value) => value !== undefined).toSorted((a, b) => a - b);
  const peak = sorted.at(-1) ?? 0;
  const title = `${CHART_TITLES[name] ?? name}, peak ${text(peak)}`;
  const timedTitle = `${title} at ${slotTime(state, values.indexOf(peak) + 0.5)}`;
  const standsOut = peak > OUTSTANDING_FACTOR * (sorted[Math.floor((sorted.length - 1) / 2)] ?? 0);
  return standsOut && width(timedTitle) <= columns ? timedTitle : title;
};

/** The least number of columns from one label of the time axis to the next. */
const LABEL_COLUMNS = 12;

/** The times below a curve of `slots` values: "14:05      14:25      14:45       now". */
const timeAxis = (state: AppState, slots: number, columns: number): string => {
  const minutes = (slots * (graphedSpan(state)?.slotMs ?? 0)) / 60_000;
  const count = Math.max(1, Math.floor(Math.min(minutes, (columns - 'now'.length) / LABEL_COLUMNS)));
  const step = Math.floor((columns - 'now'.length) / count);
  const times = Array.from({ length: count }, (_, at) => slotTime(state, (at * step * slots) / columns));
  const labels = times.map((time, at) => (time === times[at - 1] ? '' : time).padEnd(step));
  return `${labels.join('').padEnd(columns - 'now'.length)}now`;
};

type Props = { readonly charts: readonly Chart[]; readonly tone?: Tone; readonly rows: number };

/** Draws as many curves as fit side by side. `rows` is their height without their titles and their time axes. */
export const Curves = ({ charts, tone = 'graph', rows }: Props) => {
  const state = useAppState();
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
          <Label>{chartTitle(state, { name, text, ...series }, columns)}</Label>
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
            <Label tone="faint">{timeAxis(state, series.values.length, size.columns)}</Label>
          </Row>
        </Stack>
      ))}
    </Box>
  );
};

/** The heights of a row of curves, with their titles and their time axes. From `roomy` on, spare rows go to the nodes. */
const HEIGHT = { min: 5, roomy: 9, max: 14 };
const PREFERRED_COLUMNS = 1.6 * MIN_COLUMNS;

/** "The last hour, on all nodes together. t shows the last day." */
const captionText = (state: AppState, isOfAllNodes: boolean, key: string | undefined): string => {
  const span = graphSpanOf(state);
  const next = SPANS[(SPANS.indexOf(span) + 1) % SPANS.length] ?? span;
  const hint = key === undefined ? '' : ` ${key} shows the last ${next.name}.`;
  const scope = state.isReadingPast ? ' is still being read' : isOfAllNodes && ', on all nodes together';
  return `The ${spanText(state, span)}${scope || ''}.${hint}`;
};

/**
 * The graphs of the pane, in as many rows as fit. Errors are drawn if there were any, and the checks' latency if
 * there is little else.
 */
export const Graphs = ({ scope }: ScopeProps) => {
  const state = useAppState();
  const { columns, rows } = useViewport();
  const samples = graphedSpan(state)?.samples ?? [];
  const spanKey = useKeyLabel('graph-span');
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
  const hasSpareBand = node === undefined && rows - 1 >= (bands + 1) * HEIGHT.roomy;
  const nodeCharts = hasSpareBand ? nodeCpuCharts(state, preferredPerBand) : [];
  const height = Math.min(HEIGHT.max, Math.floor((rows - 1) / (bands + Math.min(1, nodeCharts.length))));
  const { instances } = shownHealthOf(state);
  const tone = scope.instances.every(({ id }) => instances.get(id)?.verdict === 'ok') ? 'graph' : 'faint';
  return (
    <>
      {groupsOf(charts, (_, index) => Math.floor(index / chartsPerBand)).map((band) => (
        <Curves key={band[0].name} charts={band} tone={tone} rows={Math.max(2, height - 2)} />
      ))}
      {nodeCharts.length > 0 && <Curves charts={nodeCharts} rows={height - 2} />}
      <Row paddingLeft={1}>
        <Label tone="faint">{captionText(state, node === undefined && !isOneHost(state), spanKey)}</Label>
      </Row>
    </>
  );
};
