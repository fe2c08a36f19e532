/** The logs view: one journal, or several merged. Only the visible rows are rendered. */
import { Box } from 'ink';
import { Fragment } from 'react';
import { markText } from '../../diagnose/logs/text.ts';
import { usePageLength } from '../../hooks/use-page-length.ts';
import { useAppState, useSelector } from '../../hooks/use-store.ts';
import { useViewport } from '../../hooks/use-viewport.ts';
import { plural } from '../../model/text/durations.ts';
import type { LogsState } from '../../state/logs/state.ts';
import type { LogNote } from '../log-words.ts';
import { Region, Row, Stack } from '../parts/boxes.tsx';
import { Cell, Label, Paragraph } from '../parts/text.tsx';
import { firstPageLength, logFormat, logPage } from './log-page.ts';
import { Divider, LogRow } from './log-row.tsx';
import { emptyText, logFlags, logNotes } from './log-status.ts';

const NOTE_MAX_ROWS = 3;

type Props = { readonly logs: LogsState };

/** The title is cut before the flags are. */
const LogHead = ({ logs }: Props) => (
  <Row paddingX={1} gap={1}>
    <Box flexGrow={1} flexBasis={0} overflowX="hidden">
      <Label>
        <Label tone="column">LOG</Label> <Label tone="strong">{logs.subject.title}</Label>
        {logs.sources.size > 1 && <Label tone="faint">{`  ${plural(logs.sources.size, 'node')}`}</Label>}
      </Label>
    </Box>
    <Label>
      {logFlags(useAppState(), logs).map(({ text, tone }, index) => (
        <Fragment key={text}>
          {index > 0 && <Label tone="faint"> · </Label>}
          <Label tone={tone}>{text}</Label>
        </Fragment>
      ))}
    </Label>
  </Row>
);

const Note = ({ about, words, tone }: LogNote) => (
  <Box flexShrink={0} paddingX={1} gap={2} maxHeight={NOTE_MAX_ROWS} overflowY="hidden">
    <Cell tone="strong">{about}</Cell>
    <Paragraph tone={tone} flexGrow={1} flexBasis={0}>
      {words}
    </Paragraph>
  </Box>
);

const VisibleLines = ({ logs }: Props) => {
  const { columns, rows: height } = useViewport();
  const utcOffsetMinutes = useSelector((state) => state.utcOffsetMinutes);
  const format = logFormat(logs, columns, utcOffsetMinutes);
  usePageLength(firstPageLength(logs, format, height));
  const { rows, overhang } = logPage(logs, format, height);
  if (rows.length === 0)
    return (
      <Paragraph marginTop={1} marginLeft={3}>
        {emptyText(logs)}
      </Paragraph>
    );
  return (
    <Stack marginTop={-overhang}>
      {rows.map(({ row, heading }) => (
        <Fragment key={row.seq}>
          {heading !== undefined && <Divider tone="faint">{heading}</Divider>}
          {row.kind === 'mark' ? (
            <Divider tone={row.mark.kind === 'rebooted' ? 'strong' : 'degraded'}>
              {markText(row.node, row.mark)}
            </Divider>
          ) : (
            <LogRow
              node={row.node}
              line={row.line}
              search={logs.search.text}
              isFound={row.seq === logs.found}
              {...format}
            />
          )}
        </Fragment>
      ))}
    </Stack>
  );
};

export const LogsView = () => {
  const logs = useSelector((state) => state.logs);
  if (logs === undefined) return null;
  return (
    <>
      <LogHead logs={logs} />
      {logNotes(logs).map((note) => (
        <Note key={`${note.about} ${note.words}`} {...note} />
      ))}
      <Region minHeight={1}>
        <VisibleLines logs={logs} />
      </Region>
    </>
  );
};
