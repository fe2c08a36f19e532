/** Shows how hosts did in the last hour: a curve, the present value and the highest one of each thing that is measured. */

import { minuteOf, sampleOf } from '../diagnose/facts/host-samples.ts';
import type { Theme } from '../hooks/screen/theme.ts';
import { useAppState } from '../hooks/use-store.ts';
import { useTheme } from '../hooks/use-theme.ts';
import { useViewport } from '../hooks/use-viewport.ts';
import type { HostSample } from '../model/host.ts';
import type { NodeName } from '../model/inventory.ts';
import { freshHost } from '../state/figures.ts';
import { type AppState, shown } from '../state/state.ts';
import { useValueColumns } from './detail/fields.tsx';
import { Row } from './parts/boxes.tsx';
import { type Columns, StaticTable } from './parts/data-table.tsx';
import { Field, Section } from './parts/page.tsx';
import { Cell, Label } from './parts/text.tsx';
import { hourColumns, hourCurve } from './sparkline.ts';
import { width } from './text.ts';

const VALUE_COLUMNS = 6;
/** Fits ", highest 12.34". */
const HIGHEST_COLUMNS = 15;
const GAP = 2;
const NAME_MAX = 18;

type Measure = {
  readonly key: Exclude<keyof HostSample, 'minute'>;
  readonly title: string;
  /** For a narrow column. */
  readonly short: string;
  readonly text: (value: number) => string;
  /** The scale never ends below this. */
  readonly top: number;
};

const percent = (value: number): string => `${value} %`;
const MEASURES: readonly Measure[] = [
  { key: 'load', title: 'load', short: 'load', text: (value) => value.toFixed(2), top: 1 },
  { key: 'memory', title: 'memory used', short: 'memory', text: percent, top: 100 },
  { key: 'disk', title: 'disk used', short: 'disk', text: percent, top: 100 },
];

/** Each measure of a node, with a curve of this width if anything is known of the hour. */
const hourOf = (state: AppState, theme: Theme, node: NodeName, columns: number) => {
  const { facts, nowMs } = shown(state);
  const hour = facts.hosts.get(node)?.hour ?? [];
  const fresh = freshHost(state, node);
  // The present minute has no sample before its first answer.
  const minute = Math.max(hour.at(-1)?.minute ?? 0, minuteOf(nowMs) - 1);
  return MEASURES.map(({ key, title, text, top }) => {
    const value = fresh && sampleOf(fresh.now)[key];
    const now = value === undefined ? theme.symbols.none : text(value);
    const values = hour.flatMap((sample) => sample[key] ?? []);
    if (values.length === 0) return { title, now };
    const highest = Math.max(...values);
    const curve = hourCurve(hour, key, columns, { minute, top: Math.max(top, highest) }, theme);
    return { title, now, curve, highest: text(highest) };
  });
};

/** A section of a node's page, with a line for each curve. */
export const HourSection = ({ node }: { readonly node: NodeName }) => {
  const columns = hourColumns(useValueColumns() - VALUE_COLUMNS - HIGHEST_COLUMNS);
  const known = hourOf(useAppState(), useTheme(), node, Math.max(1, columns)).filter(
    ({ curve }) => curve !== undefined,
  );
  if (known.length === 0) return null;
  return (
    <Section title="Last hour">
      {known.map(({ title, curve, now, highest }) => (
        <Field key={title} label={title}>
          <Row>
            {columns > 0 && (
              <Cell tone="faint" width={columns}>
                {curve}
              </Cell>
            )}
            <Cell width={VALUE_COLUMNS} align="right">
              {now}
            </Cell>
            <Label tone="faint">, highest {highest}</Label>
          </Row>
        </Field>
      ))}
    </Section>
  );
};

/** A heading, and a row for each node. Nothing if the viewport is too narrow for curves. */
export const HourTable = ({ nodes }: { readonly nodes: readonly NodeName[] }) => {
  const state = useAppState();
  const theme = useTheme();
  const { columns } = useViewport();
  const nameColumns = Math.min(NAME_MAX, Math.max('LAST HOUR'.length, ...nodes.map(width)));
  const each = Math.floor((columns - 1 - nameColumns) / MEASURES.length) - GAP;
  const curveColumns = hourColumns(each - 2 * VALUE_COLUMNS);
  if (curveColumns === 0) return null;
  const rows = nodes.map((node) => ({ node, hour: hourOf(state, theme, node, curveColumns) }));
  const value = { width: VALUE_COLUMNS, align: 'right' } as const;
  const table: Columns<(typeof rows)[number]> = [
    { title: 'LAST HOUR', width: nameColumns, gap: GAP, cell: ({ node }) => node },
    ...MEASURES.flatMap(({ title, short }, at): typeof table => [
      {
        title: (title.length <= curveColumns ? title : short).toUpperCase(),
        width: curveColumns,
        gap: 0,
        tone: 'faint',
        cell: ({ hour }) => hour[at]?.curve,
      },
      { ...value, title: 'NOW', gap: 0, cell: ({ hour }) => hour[at]?.now },
      {
        ...value,
        title: 'MAX',
        gap: GAP,
        tone: 'faint',
        cell: ({ hour }) => hour[at]?.highest ?? theme.symbols.none,
      },
    ]),
  ];
  return <StaticTable columns={table} items={rows} />;
};
