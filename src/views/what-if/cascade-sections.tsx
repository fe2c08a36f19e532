/** Shows which units systemd stops on each node, and in which order. */

import { laterText } from '../../diagnose/what-if/later.ts';
import type { Cascade, Stop, StoppedUnit } from '../../diagnose/what-if/model.ts';
import { useSelector } from '../../hooks/use-store.ts';
import { useTheme } from '../../hooks/use-theme.ts';
import { plural } from '../../model/text/durations.ts';
import { onNodes } from '../../model/text/fit-line.ts';
import { ItemsField } from '../detail/fields.tsx';
import { Row } from '../parts/boxes.tsx';
import { Field, Section } from '../parts/page.tsx';
import { Cell, Label } from '../parts/text.tsx';
import { width } from '../text.ts';
import { alikeCascades, cascadeRows, stopNote } from './cascade-rows.ts';

const UnitTree = ({ stops }: { readonly stops: readonly StoppedUnit[] }) => {
  const rows = cascadeRows(stops, useTheme().symbols);
  const nameColumns = Math.max(...rows.map(({ unit, prefix }) => width(prefix + unit.name)));
  return rows.map(({ unit, prefix }) => (
    <Row key={unit.unit} paddingLeft={1} gap={2}>
      <Cell tone="faint" width={String(stops.length).length} align="right">
        {stops.indexOf(unit) + 1}
      </Cell>
      <Cell width={nameColumns}>
        <Label tone="faint">{prefix}</Label>
        {unit.name}
      </Cell>
      <Label tone="faint">{stopNote(unit)}</Label>
    </Row>
  ));
};

const bare = (unit: string): string => unit.replace(/\.service$/u, '');

/** "On all 3 nodes 4 units stop per node, number 1 first" */
const titleText = (units: number, nodes: readonly string[], total: number): string => {
  const what = `${plural(units, 'unit stops', 'units stop')}${nodes.length > 1 ? ' per node' : ''}`;
  return `On ${onNodes(nodes, total)} ${what}${units === 1 ? '' : ', number 1 first'}`;
};

/** A section for each group of nodes on which the same happens. */
export const CascadeSections = ({
  stop,
  cascades,
}: {
  readonly stop: Stop;
  readonly cascades: readonly Cascade[];
}) => {
  const total = useSelector(({ inventory }) => inventory.nodes.length);
  return alikeCascades(cascades).map(({ cascade, nodes }) => (
    <Section key={cascade.node} title={titleText(cascade.stops.length, nodes, total)}>
      <UnitTree stops={cascade.stops} />
      <ItemsField label="stay up" items={cascade.stays.map(bare)} />
      <ItemsField label="down now" items={cascade.idle.map(bare)} />
      <Field label="later">{laterText(stop, cascade)}</Field>
    </Section>
  ));
};
