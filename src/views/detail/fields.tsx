/** The parts that the pages of services, nodes and steps share. */
import { Box } from 'ink';
import type { PropsWithChildren } from 'react';
import type { Tone } from '../../hooks/screen/theme.ts';
import { useViewport } from '../../hooks/use-viewport.ts';
import type { Verdict } from '../../model/cluster.ts';
import { sanitiseBlock } from '../../model/text/sanitise.ts';
import { type Columns, StaticTable } from '../parts/data-table.tsx';
import { Field, Section } from '../parts/page.tsx';
import { Glyph } from '../parts/status.tsx';
import { Label, Paragraph } from '../parts/text.tsx';
import { width } from '../text.ts';

/** The columns that a field's label and the page's margins take. */
const LABEL_AND_MARGIN_COLUMNS = 15;

export const useValueColumns = (): number => useViewport().columns - LABEL_AND_MARGIN_COLUMNS;

export const Title = ({ name, children }: PropsWithChildren<{ readonly name: string }>) => (
  <Box gap={2}>
    <Label tone="strong">{name}</Label>
    {children}
  </Box>
);

/** A service, an instance or a step in a list on another subject's page. */
export type VerdictRow = {
  /** Undefined for a step whose turn has not come. */
  readonly verdict: Verdict | undefined;
  readonly name: string;
  /** One word in the verdict's colour. */
  readonly state?: string;
  /** A latency, or the kind of a dependency. */
  readonly detail?: string;
  readonly reason: string;
};

type RowsProps = { readonly rows: readonly VerdictRow[] };

/** A mark, a name and a reason in each row. The other columns appear if a row has them. */
export const VerdictTable = ({ rows, indent }: RowsProps & { readonly indent?: number }) => {
  const hasStates = rows.some(({ state }) => state);
  const tone = ({ verdict }: VerdictRow): Tone => verdict ?? 'faint';
  const columns: Columns<VerdictRow> = [
    { width: 1, cell: ({ verdict }) => <Glyph verdict={verdict} /> },
    { width: 'fit', gap: 2, cell: ({ name }) => name },
    hasStates && { width: 8, tone, cell: ({ state = '' }) => state },
    rows.some(({ detail }) => detail) && {
      width: 'fit',
      gap: 2,
      tone: 'faint',
      cell: ({ detail = '' }) => detail,
    },
    { tone: hasStates ? 'plain' : tone, cell: ({ reason }) => reason },
  ];
  return <StaticTable columns={columns} items={rows} indent={indent} />;
};

/** A labelled list of what a unit depends on, or of what depends on it. Renders nothing without rows. */
export const Dependencies = ({ label, rows }: RowsProps & { readonly label: string }) => (
  <Field label={label}>{rows.length > 0 && <VerdictTable rows={rows} indent={0} />}</Field>
);

/** The unit file as the topology documents it. */
export const ExcerptSection = ({ excerpt }: { readonly excerpt: string | undefined }) =>
  excerpt !== undefined && (
    <Section title="Documented unit file">
      <Note>{sanitiseBlock(excerpt.trim(), excerpt.length)}</Note>
    </Section>
  );

/** A paragraph that is aligned with the labels of fields. Renders nothing without text. */
export const Note = ({ tone, children }: { readonly tone?: Tone; readonly children?: string }) =>
  children ? (
    <Paragraph tone={tone} paddingLeft={1}>
      {children}
    </Paragraph>
  ) : null;

const wrapItems = (items: readonly string[], columns: number): string => {
  const lines: string[] = [];
  for (const item of items) {
    const joined = `${lines.at(-1)} · ${item}`;
    if (lines.length > 0 && width(joined) <= columns) lines.splice(-1, 1, joined);
    else lines.push(item);
  }
  return lines.join('\n');
};

type ItemsProps = { readonly label: string; readonly items: readonly string[]; readonly tone?: Tone };

/** `label  one · two · three`, wrapped between items where possible. Nothing without items. */
export const ItemsField = ({ label, items, tone }: ItemsProps) => (
  <Field label={label} tone={tone}>
    {wrapItems(items, useValueColumns())}
  </Field>
);
