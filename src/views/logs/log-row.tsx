/** The rows of a log. They have plain props, so that a new line does not render the others again. */
import { Box } from 'ink';
import { memo } from 'react';
import { placesOf } from '../../diagnose/logs/filter-rows.ts';
import type { Tone } from '../../hooks/screen/theme.ts';
import { useTheme } from '../../hooks/use-theme.ts';
import { unitLabel } from '../../model/actions/action-name.ts';
import type { LogLine } from '../../model/observation.ts';
import { formatClock } from '../../model/text/durations.ts';
import { logTone } from '../log-words.ts';
import { Row } from '../parts/boxes.tsx';
import { Highlight } from '../parts/highlight.tsx';
import { Cell, Label } from '../parts/text.tsx';
import { fittedText, type LogFormat, priorityPrefix, WARNING } from './log-page.ts';

/** Stands between two lines: for a new day, a reboot, or lines that are missing. */
export const Divider = memo(({ tone, children }: { readonly tone: Tone; readonly children: string }) => (
  <Row paddingLeft={1}>
    <Label tone={tone}>-- {children} --</Label>
  </Row>
));

/** systemd's messages about a unit are fainter than the unit's own. */
const toneOf = (line: LogLine): Tone =>
  line.priority > WARNING && line.from === 'systemd' ? 'faint' : logTone(line);

type Props = LogFormat & {
  readonly node: string;
  readonly line: LogLine;
  readonly search: string;
  /** The search stands on this line. */
  readonly isFound: boolean;
};

export const LogRow = memo(({ node, line, search, isFound, ...format }: Props) => {
  const { cursor } = useTheme().symbols;
  const { utcOffsetMinutes, hasMillis, nodeWidth, unitWidth } = format;
  const fitted = fittedText(line, format).join('\n');
  // The name of the priority is not part of the line, so the search ignores it.
  const start = priorityPrefix(line).length;
  const text = fitted.slice(start);
  return (
    <Box flexShrink={0}>
      <Cell tone="key" width={1}>
        {isFound && cursor}
      </Cell>
      <Cell tone="faint" marginRight={1}>
        {formatClock(line.atMs, utcOffsetMinutes)}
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
        <Highlight ranges={placesOf(text, search)} tone="cursor">
          {text}
        </Highlight>
      </Cell>
    </Box>
  );
});
