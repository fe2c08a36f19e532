/** The nodes on the home screen: their CPU, memory, fullest disk and uptime. */

import { Fragment } from 'react';
import { useAppState } from '../../hooks/use-store.ts';
import { useTheme } from '../../hooks/use-theme.ts';
import { useViewport } from '../../hooks/use-viewport.ts';
import { groupsOf } from '../../model/collections.ts';
import { formatSize } from '../../model/text/quantities.ts';
import { FULL_PERCENT } from '../../state/figures.ts';
import { type NodeMeter, nodeMetersOf, worstFirst } from '../../state/node-meters.ts';
import { Row, Rule } from '../parts/boxes.tsx';
import { KeyHint } from '../parts/key-hint.tsx';
import { Label, Span, Spans } from '../parts/text.tsx';
import { clip, width } from '../text.ts';
import { UNIT_COLUMNS } from '../tree/columns.ts';
import { GRID, gridCapacity, type MeterLayout } from './meter-layout.ts';
import { MeterBar, nodeWord, Percentage } from './node-cells.tsx';

const FIGURES = [
  ['cpu', 'cpu'],
  ['memory', 'mem'],
  ['disk', 'disk'],
] as const;

type Props = { readonly meters: readonly NodeMeter[]; readonly layout: MeterLayout };

const uptimeText = ({ uptimeMs }: NodeMeter): string =>
  uptimeMs === undefined ? '' : UNIT_COLUMNS.uptime.text(uptimeMs);

const MOUNT_MAX = 14;

const diskText = ({ fullestDisk }: NodeMeter): string =>
  fullestDisk ? `${formatSize(fullestDisk.freeBytes)} free in ${clip(fullestDisk.mount, MOUNT_MAX)}` : '';

const Name = ({
  meter: { node, verdict },
  columns,
}: {
  readonly meter: NodeMeter;
  readonly columns: number;
}) => (
  <>
    <Span tone={verdict} gap={1} text={useTheme().glyph(verdict)} />
    <Span tone={verdict === 'ok' ? 'plain' : 'strong'} width={columns} text={node.name} />
  </>
);

/** The width of a row without its name, its bars and its note on the disk. */
const ROW_COLUMNS = 53;
/** The note on the disk is shown if the bars keep `min` columns beside it. */
const BAR = { min: 6, max: 36 };
/** Fits "1023 MiB free in /var/lib/mysql" and the gap before it. */
const DISK_NOTE_COLUMNS = 32;

const MeterRows = ({ meters, layout: { nameColumns } }: Props) => {
  const freeColumns = useViewport().columns - nameColumns - ROW_COLUMNS;
  const hasDiskNote = freeColumns - DISK_NOTE_COLUMNS >= FIGURES.length * BAR.min;
  const barsColumns = freeColumns - (hasDiskNote ? DISK_NOTE_COLUMNS : 0);
  const bar = Math.max(0, Math.min(BAR.max, Math.floor(barsColumns / FIGURES.length)));
  const noteColumns = Math.min(DISK_NOTE_COLUMNS, Math.max(...meters.map((one) => width(diskText(one)))) + 1);
  const figuresOf = (meter: NodeMeter) => (
    <>
      {FIGURES.map(([name, label]) => (
        <Fragment key={name}>
          <Span tone="faint" text={`  ${label} `} />
          <Percentage percent={meter[name]} />
          <Span gap={1} />
          <MeterBar percent={meter[name]} columns={bar} />
        </Fragment>
      ))}
      {hasDiskNote && <Span width={noteColumns} text={` ${diskText(meter)}`} />}
      <Span tone="faint" text={uptimeText(meter) && '   up '} />
      <Span text={uptimeText(meter)} />
    </>
  );
  return meters.map((meter) => (
    <Row key={meter.node.name} paddingLeft={1}>
      <Spans>
        <Name meter={meter} columns={nameColumns} />
        {meter.node.reachable ? (
          figuresOf(meter)
        ) : (
          <Span tone={meter.verdict} text={`   ${nodeWord(meter.node)}`} />
        )}
      </Spans>
    </Row>
  ));
};

/** A percentage after a meter of one column. */
const SmallMeter = ({ percent }: { readonly percent: number | undefined }) => {
  const { spark } = useTheme().symbols;
  if (percent === undefined) return <Span width={GRID.figure} />;
  const isFull = percent >= FULL_PERCENT;
  const level = spark[Math.min(spark.length - 1, Math.floor((percent / 100) * spark.length))];
  return (
    <>
      <Span tone={isFull ? 'degraded' : 'plain'} width={GRID.figure - 1} align="right" text={`${percent}%`} />
      <Span tone={isFull ? 'degraded' : 'ok'} text={level} />
    </>
  );
};

const GridCell = ({ meter, nameColumns }: { readonly meter: NodeMeter; readonly nameColumns: number }) => (
  <>
    <Name meter={meter} columns={nameColumns} />
    {meter.node.reachable ? (
      FIGURES.map(([name]) => <SmallMeter key={name} percent={meter[name]} />)
    ) : (
      <Span tone={meter.verdict} width={FIGURES.length * GRID.figure} text={`  ${nodeWord(meter.node)}`} />
    )}
    <Span width={GRID.uptime} gap={GRID.gap} align="right" text={uptimeText(meter)} />
  </>
);

const MeterGrid = ({ meters, layout }: Props) => {
  const { nameColumns, cellsPerRow } = layout;
  const visibleMeters = worstFirst(meters).slice(0, gridCapacity(layout));
  const figureHeadings = FIGURES.map(([, label]) => `${label.toUpperCase()} `.padStart(GRID.figure)).join('');
  const headings = `  ${'NODE'.padEnd(nameColumns)}${figureHeadings}${'UP'.padStart(GRID.uptime)}${' '.repeat(GRID.gap)}`;
  return (
    <>
      <Row paddingLeft={1}>
        <Label tone="column">{headings.repeat(Math.min(cellsPerRow, meters.length)).trimEnd()}</Label>
      </Row>
      {groupsOf(visibleMeters, (_, index) => Math.floor(index / cellsPerRow)).map((cells) => (
        <Row key={cells[0].node.name} paddingLeft={1} overflowX="hidden">
          <Label wrap="hard">
            {cells.map((meter) => (
              <GridCell key={meter.node.name} meter={meter} nameColumns={nameColumns} />
            ))}
          </Label>
        </Row>
      ))}
    </>
  );
};

/** The highest value of each figure, and the node that has it. */
const HighestFigures = ({ meters }: Pick<Props, 'meters'>) =>
  FIGURES.map(([name, label]) => {
    const [highest] = meters.toSorted((one, other) => (other[name] ?? -1) - (one[name] ?? -1));
    const percent = highest?.[name];
    return (
      percent !== undefined && (
        <Fragment key={name}>
          <Span tone="faint" text={`  ${label} `} />
          <Span tone={percent >= FULL_PERCENT ? 'degraded' : 'plain'} gap={1} text={`${percent} %`} />
          <Span text={highest?.node.name} />
        </Fragment>
      )
    );
  });

export const NodeMeters = ({ layout }: Pick<Props, 'layout'>) => {
  const meters = nodeMetersOf(useAppState());
  const { kind } = layout;
  const hiddenCount = kind === 'grid' ? meters.length - gridCapacity(layout) : 0;
  return (
    <>
      <Rule right={hiddenCount > 0 && <KeyHint command="view-nodes">{`shows ${hiddenCount} more`}</KeyHint>}>
        <Spans>
          <Span tone="strong" text="nodes" />
          {kind === 'grid' && <Span tone="faint" text=", the worst first" />}
          {kind === 'line' && <Span tone="faint" text=", highest:" />}
          {kind === 'line' && <HighestFigures meters={meters} />}
        </Spans>
      </Rule>
      {kind === 'rows' && <MeterRows meters={meters} layout={layout} />}
      {kind === 'grid' && <MeterGrid meters={meters} layout={layout} />}
    </>
  );
};
