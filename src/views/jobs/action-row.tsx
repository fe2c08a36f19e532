/** An action as a row of the jobs view, and the heading above such rows. */
import { Box, Spacer } from 'ink';
import { memo } from 'react';
import type { Tone } from '../../hooks/screen/theme.ts';
import { useViewport } from '../../hooks/use-viewport.ts';
import type { Verdict } from '../../model/cluster.ts';
import { Row } from '../parts/boxes.tsx';
import { ListRow } from '../parts/list.tsx';
import { Glyph } from '../parts/status.tsx';
import { Cell, Label } from '../parts/text.tsx';
import { rowsPerAction } from './job-list.ts';

export const NAME_COLUMNS = 37;
const TIME_COLUMNS = 8;

export const ActionHeading = () => (
  <Row paddingLeft={3} paddingRight={1}>
    <Cell tone="column" width={NAME_COLUMNS} marginRight={1}>
      ACTION
    </Cell>
    {rowsPerAction(useViewport().columns) === 1 && <Cell tone="column">OUTCOME</Cell>}
    <Spacer />
    <Cell tone="column" width={TIME_COLUMNS}>
      SENT
    </Cell>
    <Cell tone="column" width={TIME_COLUMNS} align="right">
      TOOK
    </Cell>
  </Row>
);

type Props = {
  readonly verdict: Verdict;
  readonly name: string;
  /** What it does now, or how it ended. */
  readonly words: string;
  readonly tone?: Tone;
  readonly sent: string;
  readonly took: string;
  readonly isSelected?: boolean;
};

export const ActionRow = memo(({ verdict, name, words, tone, sent, took, isSelected }: Props) => {
  const { columns, compact } = useViewport();
  const isOneRow = rowsPerAction(columns) === 1;
  const outcome = <Label tone={tone}>{words}</Label>;
  return (
    <>
      <ListRow isSelected={isSelected}>
        <Box flexGrow={1} flexBasis={0} gap={1} marginRight={1}>
          <Glyph verdict={verdict} />
          {isOneRow ? <Cell width={NAME_COLUMNS}>{name}</Cell> : <Label>{name}</Label>}
          {isOneRow && outcome}
        </Box>
        {!compact && <Cell tone="faint">{sent}</Cell>}
        <Cell minWidth={compact ? 0 : TIME_COLUMNS} align="right" marginRight={1}>
          {took}
        </Cell>
      </ListRow>
      {!isOneRow && <Row paddingLeft={5}>{outcome}</Row>}
    </>
  );
});
