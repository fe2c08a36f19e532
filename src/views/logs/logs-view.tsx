/** The logs view: one journal, or several merged. Only the visible rows are rendered. */

import { Box } from 'ink';
import { Fragment, memo } from 'react';
import type { Tone } from '../../hooks/screen/theme.ts';
import { usePageLength } from '../../hooks/use-page-length.ts';
import { useAppState, useSelector } from '../../hooks/use-store.ts';
import { useTheme } from '../../hooks/use-theme.ts';
import { useViewport } from '../../hooks/use-viewport.ts';
import { matchRanges } from '../../logs/filter-rows.ts';
import { WARNING } from '../../logs/log-types.ts';
import { markText } from '../../logs/text.ts';
import { unitLabel } from '../../model/actions/action-name.ts';
import type { LogLine } from '../../model/observation.ts';
import { formatClock } from '../../model/text/durations.ts';
import { plural } from '../../model/text/phrases.ts';
import type { LogsState } from '../../state/logs/state.ts';
import { logTone } from '../log-format.ts';
import { LogNoteField } from '../log-tail.tsx';
import { Region, Row, Stack } from '../parts/boxes.tsx';
import { Cell, Highlight, Label, Paragraph } from '../parts/text.tsx';
import {
  firstPageLength,
  fittedText,
  type LogFormat,
  logFormat,
  logPage,
  priorityPrefix,
} from './log-page.ts';
import { emptyText, logFlags, logNotes } from './log-status.ts';

/** Stands between two lines: for a new day, a reboot, or lines that are missing. */
const Divider = memo(({ tone, children }: { readonly tone: Tone; readonly children: string }) => (
  <Row paddingLeft={1}>
    <Label tone={tone}>-- {children} --</Label>
  </Row>
));

/** Returns the colour of a line. systemd's ordinary messages about a unit are fainter than the unit's own. */
const toneOf = (line: LogLine): Tone =>
  line.priority > WARNING && line.from === 'systemd' ? 'faint' : logTone(line);

type LogRowProps = LogFormat & {
  readonly node: string;
  readonly line: LogLine;
  readonly search: string;
  /** True if this line is the current match of the search. */
  readonly isMatch: boolean;
};

const LogRow = memo(({ node, line, search, isMatch, ...format }: LogRowProps) => {
  const { cursor } = useTheme().symbols;
  const { timeZone, hasMillis, nodeWidth, unitWidth } = format;
  const fitted = fittedText(line, format).join('\n');
  // The name of the priority is not part of the line, so the search ignores it.
  const start = priorityPrefix(line).length;
  const text = fitted.slice(start);
  return (
    <Box flexShrink={0}>
      <Cell tone="key" width={1}>
        {isMatch && cursor}
      </Cell>
      <Cell tone="faint" marginRight={1}>
        {formatClock(line.atMs, timeZone)}
        {hasMillis && `.${String(line.atMs % 1000).padStart(3, '0')}`}
      </Cell>
      {nodeWidth > 0 && (
        <Cell tone="column" width={nodeWidth} marginRight={1}>
          {node}
        </Cell>
      )}
      {unitWidth > 0 && (
        <Cell tone="column" width={unitWidth} marginRight={1}>
          {unitLabel(line.unit)}
        </Cell>
      )}
      <Cell tone={toneOf(line)}>
        {fitted.slice(0, start)}
        <Highlight ranges={matchRanges(text, search)} tone="cursor">
          {text}
        </Highlight>
      </Cell>
    </Box>
  );
});

const NOTE_MAX_ROWS = 3;

type Props = { readonly logs: LogsState };

/** Shows the log's title and its flags. If space is short, the title is clipped first. */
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

const VisibleLines = ({ logs }: Props) => {
  const { columns, rows: height } = useViewport();
  const timeZone = useSelector((state) => state.timeZone);
  const format = logFormat(logs, columns, timeZone);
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
              isMatch={row.seq === logs.matchSeq}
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
        <Stack
          key={`${note.subject} ${note.message}`}
          paddingRight={1}
          maxHeight={NOTE_MAX_ROWS}
          overflowY="hidden"
        >
          <LogNoteField {...note} />
        </Stack>
      ))}
      <Region minHeight={1}>
        <VisibleLines logs={logs} />
      </Region>
    </>
  );
};
