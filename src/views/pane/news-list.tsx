/** Shows the list of what is new: the most important entries that fit, oldest first. */

import { isActionOrIncident, isChange, isLogLine, type NewsEntry } from '../../history/news-entry.ts';
import type { Tone } from '../../hooks/screen/theme.ts';
import { useAppState } from '../../hooks/use-store.ts';
import { useViewport } from '../../hooks/use-viewport.ts';
import { hasNewsOfProblem } from '../../state/pane/tabs.ts';
import type { NewsRow } from '../news-text.ts';
import { Row, Stack } from '../parts/boxes.tsx';
import { type Columns, StaticTable } from '../parts/data-table.tsx';
import { KeyHint } from '../parts/key-hint.tsx';
import { Label } from '../parts/text.tsx';
import { newsPaneOf } from './news-pane.ts';

const TONES: Readonly<Record<NewsRow['entry']['severity'], Tone>> = {
  error: 'down',
  warning: 'degraded',
  info: 'plain',
};

/** While there is no problem, nothing has a colour. Actions and incidents stand out, and log lines recede. */
const quietToneOf = (entry: NewsEntry): Tone => {
  if (isLogLine(entry)) return 'faint';
  return isActionOrIncident(entry) ? 'strong' : 'plain';
};

const toneOf = ({ entry }: NewsRow, isQuiet: boolean): Tone => {
  if (isQuiet) return quietToneOf(entry);
  return entry.severity === 'info' && isChange(entry) ? 'strong' : TONES[entry.severity];
};

const textCell = (row: NewsRow, isQuiet: boolean) => (
  <Label>
    <Label tone={toneOf(row, isQuiet)}>{row.text}</Label>
    {row.count && <Label tone="faint">{`  ${row.count}`}</Label>}
  </Label>
);

type NewsTableProps = { readonly rows: readonly NewsRow[]; readonly isQuiet?: boolean };

export const NewsTable = ({ rows, isQuiet = false }: NewsTableProps) => {
  const hasAny = (name: 'nodes' | 'source'): boolean => rows.some((row) => row[name] !== '');
  const columns: Columns<NewsRow> = [
    { width: 'fit', gap: 2, align: 'right', tone: 'faint', cell: ({ time }) => time },
    hasAny('nodes') && { width: 'fit', gap: 2, tone: 'faint', cell: ({ nodes }) => nodes },
    hasAny('source') && { width: 'fit', gap: 2, cell: ({ source }) => source },
    { cell: (row) => textCell(row, isQuiet) },
  ];
  return <StaticTable columns={columns} items={rows} />;
};

export const NewsList = () => {
  const state = useAppState();
  const { rows, omittedCount, hasHint } = newsPaneOf(state, useViewport());
  const omittedText = omittedCount > 0 ? ` (${omittedCount} more)` : '';
  return (
    <Stack paddingRight={1}>
      <NewsTable rows={rows} isQuiet={!hasNewsOfProblem(state)} />
      {hasHint && (
        <Row paddingLeft={1}>
          <KeyHint command="view-events">{`shows all events${omittedText}, where enter opens the log at a log line`}</KeyHint>
        </Row>
      )}
    </Stack>
  );
};
