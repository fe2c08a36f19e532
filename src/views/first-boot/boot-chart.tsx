/** The steps of one node as bars on a time axis. */
import type { BootEntry, NodeBoot } from '../../diagnose/first-boot/model.ts';
import { useAppState } from '../../hooks/use-store.ts';
import { useTheme } from '../../hooks/use-theme.ts';
import { useViewport } from '../../hooks/use-viewport.ts';
import { formatElapsed } from '../../model/text/durations.ts';
import { bootLines, problemOf } from '../../state/boot.ts';
import { Row, Stack } from '../parts/boxes.tsx';
import { List } from '../parts/list.tsx';
import { Cell, Label } from '../parts/text.tsx';
import { width } from '../text.ts';
import { BootMark } from './boot-mark.tsx';
import { bootTone, entryText } from './boot-words.ts';
import { type Axis, axisFor, barOf, columnAt } from './timeline.ts';

/** For the cursor and the mark before a name. */
const INDENT = 3;
/** For the text after the longest bar: "starting 0:07 of 0:15" fits. */
const WORDS_COLUMNS = 24;

const Ticks = ({ axis }: { readonly axis: Axis }) => (
  <Row flexGrow={1}>
    {axis.ticksMs.map((ms) => (
      <Cell key={ms} position="absolute" left={columnAt(axis, ms)} tone="column">
        {formatElapsed(ms)}
      </Cell>
    ))}
  </Row>
);

type StepBarProps = { readonly entry: BootEntry; readonly nowMs: number | undefined; readonly axis: Axis };

const StepBar = ({ entry, nowMs, axis }: StepBarProps) => {
  const { symbols } = useTheme();
  const { from, passed, rest } = barOf(entry, nowMs, axis);
  const tone = bootTone(entry.state);
  return (
    <>
      {passed + rest > 0 && (
        <Cell tone={tone} marginLeft={from} marginRight={2}>
          {symbols.passed.repeat(passed)}
          {(passed > 0 ? symbols.rest : symbols.dot).repeat(rest)}
        </Cell>
      )}
      <Label tone={entry.state === 'done' ? 'faint' : tone}>{entryText(entry)}</Label>
    </>
  );
};

/** It takes at most half of the rows, and yields to the matrix. It scrolls to the step that fails or runs. */
export const BootChart = ({ boot }: { readonly boot: NodeBoot }) => {
  const lines = bootLines(useAppState(), boot);
  const { columns, rows } = useViewport();
  const entries = lines.map(({ entry }) => entry);
  const longest = Math.max(width(boot.node), ...entries.map(({ name }) => width(name)));
  const nameWidth = Math.min(longest + 1, Math.floor(columns / 3));
  const axis = axisFor(entries, columns - INDENT - nameWidth - WORDS_COLUMNS);
  const kept = problemOf(boot) ?? boot.at;
  return (
    <Stack height={1 + Math.min(lines.length, Math.floor(rows / 2))} flexShrink={1} overflow="hidden">
      <Row paddingLeft={1}>
        <Cell width={INDENT - 1 + nameWidth} tone="strong">
          {boot.node}
        </Cell>
        <Ticks axis={axis} />
      </Row>
      <List items={lines} idOf={({ id }) => id} isKept={({ entry }) => entry === kept}>
        {({ entry }) => (
          <>
            <Cell width={2}>
              <BootMark state={entry.state} />
            </Cell>
            <Cell width={nameWidth} paddingRight={1}>
              {entry.name}
            </Cell>
            <StepBar entry={entry} nowMs={boot.elapsedMs} axis={axis} />
          </>
        )}
      </List>
    </Stack>
  );
};
