/** What the pages of services, nodes and steps are made of, beside the shared sections and fields. */
import { Box } from 'ink';
import type { PropsWithChildren } from 'react';
import { driftLine, driftText } from '../../diagnose/drift.ts';
import type { Tone } from '../../hooks/screen/theme.ts';
import { useAppState } from '../../hooks/use-store.ts';
import { useViewport } from '../../hooks/use-viewport.ts';
import type { NodeName } from '../../model/inventory.ts';
import { plural } from '../../model/text/durations.ts';
import type { UnitName } from '../../model/topology.ts';
import { driftOf } from '../../state/derived.ts';
import { Field } from '../parts/page.tsx';
import { Label, Paragraph } from '../parts/text.tsx';
import { width } from '../text.ts';

/** A field's label, and the margins of the page. */
const AROUND_VALUE = 15;

/** The columns that a value has beside its label. */
export const useValueColumns = (): number => useViewport().columns - AROUND_VALUE;

/** What a page is about, and beside it how that is. */
export const Title = ({ name, children }: PropsWithChildren<{ readonly name: string }>) => (
  <Box gap={2}>
    <Label tone="strong">{name}</Label>
    {children}
  </Box>
);

/** Sentences in line with the labels of fields. Nothing without text. */
export const Note = ({ tone, children }: { readonly tone?: Tone; readonly children?: string }) =>
  children ? (
    <Paragraph tone={tone} paddingLeft={1}>
      {children}
    </Paragraph>
  ) : null;

const packed = (items: readonly string[], columns: number): string => {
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
    {packed(items, useValueColumns())}
  </Field>
);

/** What is left out does not narrow the differences down. */
type DriftProps = { readonly unit?: UnitName; readonly node?: NodeName };

const useDrift = ({ unit, node }: DriftProps) =>
  driftOf(useAppState()).filter(
    (drift) =>
      (unit === undefined || drift.unit === unit) && (node === undefined || drift.nodes.includes(node)),
  );

const countText = (count: number): string =>
  `${plural(count, 'dependency', 'dependencies')} different from the topology`;

/** A short warning for the top of a page; the details are in the section on dependencies. */
export const DriftWarning = (props: DriftProps) => {
  const { length } = useDrift(props);
  return (
    <Field label="drift" tone="degraded">
      {length > 0 && `${countText(length)}, see Depends`}
    </Field>
  );
};

/** The differences of one unit, on one node or on all. */
export const UnitDrift = (props: DriftProps) => (
  <Field label="drift" tone="degraded">
    {useDrift(props)
      .map((drift) => (props.node === undefined ? driftLine(drift) : driftText(drift)))
      .join('\n')}
  </Field>
);

/** The number of differences on a node, and each of them. */
export const NodeDrift = ({ node }: { readonly node: NodeName }) => {
  const found = useDrift({ node });
  return (
    <>
      <Field label="drift" tone="degraded">
        {found.length > 0 && countText(found.length)}
      </Field>
      <Field label="">{found.map((drift) => driftText(drift)).join('\n')}</Field>
    </>
  );
};
