/** The overview of a quiet day: what is due, and what is new. */

import { Box } from 'ink';
import { useDerived, useSelector } from '../../hooks/use-store.ts';
import { useViewport } from '../../hooks/use-viewport.ts';
import { type DueItem, dueItemsOf } from '../../state/due.ts';
import { newsOf } from '../../state/news.ts';
import { Area, Rule } from '../parts/boxes.tsx';
import { type Columns, StaticTable } from '../parts/data-table.tsx';
import { KeyHint } from '../parts/key-hint.tsx';
import { Label } from '../parts/text.tsx';
import { NewsList } from './news-list.tsx';
import type { OverviewLayout } from './overview-layout.ts';

const DUE_COLUMNS: Columns<DueItem> = [
  { width: 'fit', gap: 2, tone: 'faint', cell: ({ kind }) => kind },
  { width: 'fit', maxWidth: 20, gap: 2, cell: ({ subject }) => subject },
  { tone: ({ isUrgent }) => (isUrgent ? 'degraded' : 'plain'), cell: ({ text }) => text },
];

const DUE_LABEL: Columns<DueItem>[number] = { width: 'fit', gap: 2, tone: 'strong', cell: () => 'due' };

const Due = () => {
  const items = useDerived(dueItemsOf);
  const shownItems = items.slice(0, useViewport().rows - 1);
  const hiddenCount = items.length - shownItems.length;
  return (
    <>
      <Rule right={hiddenCount > 0 && <Label tone="faint">{`+${hiddenCount} more`}</Label>}>
        <Label tone="strong">due</Label>
      </Rule>
      <StaticTable columns={DUE_COLUMNS} items={shownItems} />
    </>
  );
};

/** A single item needs no heading. */
const OnlyDueItem = () => {
  const items = useDerived(dueItemsOf);
  return <StaticTable columns={[DUE_LABEL, ...DUE_COLUMNS]} items={items} />;
};

const News = () => {
  const rows = useViewport().rows - 1;
  const hiddenCount = useSelector((state) => newsOf(state).length) - rows;
  return (
    <>
      <Rule
        right={
          <Box columnGap={2}>
            {hiddenCount > 0 && <Label tone="faint">{`+${hiddenCount} more`}</Label>}
            <KeyHint command="view-events">all events</KeyHint>
          </Box>
        }
      >
        <Label tone="strong">what is new</Label>
      </Rule>
      <Area rows={rows}>
        <NewsList />
      </Area>
    </>
  );
};

export const Overview = ({ layout: { isSideBySide, due, news } }: { readonly layout: OverviewLayout }) => (
  <Box flexDirection={isSideBySide ? 'row' : 'column'} columnGap={1} flexShrink={0}>
    <Area {...due}>{due.rows === 1 ? <OnlyDueItem /> : <Due />}</Area>
    <Area {...news}>
      <News />
    </Area>
  </Box>
);
