/** The logs view: one journal, or several merged. Only the visible rows are rendered. */

import { Box } from 'ink';
import { Fragment, memo, useMemo } from 'react';
import type { Tone } from '../../hooks/screen/theme.ts';
import { useKeyLabel } from '../../hooks/use-key-label.ts';
import { usePageLength } from '../../hooks/use-page-length.ts';
import { useAppState, useSelector } from '../../hooks/use-store.ts';
import { useTheme } from '../../hooks/use-theme.ts';
import { useViewport } from '../../hooks/use-viewport.ts';
import { matchRanges } from '../../logs/filter-rows.ts';
import type { LogMark } from '../../logs/log-types.ts';
import { shownLine } from '../../logs/shown-line.ts';
import { markText } from '../../logs/text.ts';
import { unitLabel } from '../../model/actions/action-name.ts';
import type { LogLine } from '../../model/observation.ts';
import { formatClock } from '../../model/text/durations.ts';
import { plural } from '../../model/text/phrases.ts';
import { type LogsState, logRows, selectedRowIndex } from '../../state/logs/state.ts';
import { logTone } from '../log-format.ts';
import { LogNoteField } from '../log-tail.tsx';
import { Area, Region, Row, Stack } from '../parts/boxes.tsx';
import { Clickable } from '../parts/clickable.tsx';
import { Cell, Highlight, Label, Paragraph } from '../parts/text.tsx';
import { firstPageLength, fittedText, type LogFormat, logFormat, logPage, OLDER_LINES } from './log-page.ts';
import { emptyText, logFlags, logNotes } from './log-status.ts';
import { timeStripOf } from './time-strip.ts';
import { TimeStripRow } from './time-strip-row.tsx';

/** Stands between two lines: for a new day, a reboot, or lines that are missing. */
const Divider = memo(({ tone, children }: { readonly tone: Tone; readonly children: string }) => (
  <Row paddingLeft={1}>
    <Label tone={tone}>-- {children} --</Label>
  </Row>
));

/** Returns the colour of a line. systemd's ordinary messages about a unit are fainter than the unit's own. */
const toneOf = (line: LogLine): Tone =>
  logTone(line) === 'plain' && line.from === 'systemd' ? 'faint' : logTone(line);

type LogRowProps = LogFormat & {
  readonly node: string;
  readonly line: LogLine;
  readonly seq: number;
  readonly search: string;
  readonly isSelected: boolean;
};

const LogRow = memo(({ node, line, seq, search, isSelected, ...format }: LogRowProps) => {
  const { cursor } = useTheme().symbols;
  const { timeZone, hasMillis, nodeWidth, unitWidth } = format;
  const fitted = fittedText(line, format).join('\n');
  // The name of the priority is not part of the line, so the search ignores it.
  const start = format.isRaw ? 0 : shownLine(line).label.length;
  const text = fitted.slice(start);
  return (
    <Clickable flexShrink={0} targetAt={() => ({ kind: 'log-row', seq })}>
      <Cell tone="key" width={1}>
        {isSelected && cursor}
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
    </Clickable>
  );
});

const MARK_TONES: Readonly<Record<LogMark['kind'], Tone>> = {
  rebooted: 'strong',
  cut: 'faint',
  gap: 'degraded',
  dropped: 'degraded',
};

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

/** A lower view needs all its rows for lines. */
const STRIP_FROM_ROWS = 10;

const VisibleLines = ({ logs }: Props) => {
  const { columns, rows: viewRows } = useViewport();
  const allRows = logRows(logs);
  const hasMarks = useTheme().glyph('down') !== '';
  const fullStrip = useMemo(() => timeStripOf(allRows, logs.search.text), [allRows, logs.search.text]);
  // A log that fits on the screen shows its errors itself.
  const strip = hasMarks && viewRows >= STRIP_FROM_ROWS && allRows.length >= viewRows ? fullStrip : undefined;
  const height = viewRows - Number(strip !== undefined);
  const timeZone = useSelector((state) => state.timeZone);
  const format = logFormat(logs, columns, timeZone);
  usePageLength(firstPageLength(logs, format, height));
  const { rows, overhang } = logPage(logs, format, height);
  const searchKey = useKeyLabel('filter');
  const olderHint = logs.mode === 'latest' ? `; ${searchKey} searches them` : '';
  // While the log is followed, a cursor on its last line would only flicker.
  const selectedSeq = logs.pausedBuffer && allRows[selectedRowIndex(logs)]?.seq;
  if (rows.length === 0)
    return (
      <Paragraph marginTop={1} marginLeft={3}>
        {emptyText(logs)}
      </Paragraph>
    );
  const lines = (
    <Stack marginTop={-overhang}>
      {rows.map(({ row, heading }) => (
        <Fragment key={row.seq}>
          {heading !== undefined && (
            <Divider tone="faint">{heading === OLDER_LINES ? `${heading}${olderHint}` : heading}</Divider>
          )}
          {row.kind === 'mark' ? (
            <Divider tone={MARK_TONES[row.mark.kind]}>
              {`${markText(row.node, row.mark)}${row.mark.kind === 'cut' ? olderHint : ''}`}
            </Divider>
          ) : (
            <LogRow
              node={row.node}
              line={row.line}
              search={logs.search.text}
              seq={row.seq}
              isSelected={row.seq === selectedSeq}
              {...format}
            />
          )}
        </Fragment>
      ))}
    </Stack>
  );
  return (
    <>
      {strip && <TimeStripRow strip={strip} page={rows.map(({ row }) => row)} />}
      <Area rows={height}>{lines}</Area>
    </>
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
