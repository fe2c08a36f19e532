/** Draws one node's boot as a chart, with a bar on a time axis for each service or step. */
import type { BootEntry, NodeBoot } from '../../diagnose/first-boot/boot-types.ts';
import { useAppState } from '../../hooks/use-store.ts';
import { useTheme } from '../../hooks/use-theme.ts';
import { useViewport } from '../../hooks/use-viewport.ts';
import { formatElapsed } from '../../model/text/durations.ts';
import { bootLines, problemOf } from '../../state/boot.ts';
import { Row, Stack } from '../parts/boxes.tsx';
import { List } from '../parts/list.tsx';
import { Glyph } from '../parts/status.tsx';
import { Cell, Label } from '../parts/text.tsx';
import { width } from '../text.ts';
import { BOOT_VERDICTS, bootTone, entryText } from './boot-labels.ts';

/** The time axis. It begins with the boot, and `ticksMs` are the times that get a label. */
type Axis = {
  readonly columns: number;
  readonly msPerColumn: number;
  readonly ticksMs: readonly number[];
};

const TICKS_MS = [1, 2, 5, 10, 15, 30, 60, 120, 300, 600, 1800, 3600, 21_600, 86_400].map((s) => s * 1000);
/** The width of a tick's label, including one space. */
const TICK_COLUMNS = 6;

/** Fits the entries into `columns` columns. The axis changes only by half ticks, so that bars stay in place. */
const axisFor = (entries: readonly BootEntry[], columns: number, nowMs?: number): Axis => {
  const barEndMs = ({ expected, endMs, failedAttempts, beginMs }: BootEntry): number =>
    expected?.endMs ?? endMs ?? (failedAttempts ? nowMs : beginMs) ?? 0;
  const lengthMs = Math.max(1000, ...entries.map(barEndMs));
  const tickMs = TICKS_MS.find((tick) => lengthMs / tick <= columns / TICK_COLUMNS) ?? lengthMs;
  const ticks = Math.ceil((2 * lengthMs) / tickMs) / 2;
  return {
    columns,
    msPerColumn: (ticks * tickMs) / columns,
    ticksMs: Array.from({ length: Math.ceil(ticks) }, (_, index) => index * tickMs),
  };
};

const columnAt = ({ columns, msPerColumn }: Axis, ms: number): number =>
  Math.min(columns, Math.max(0, Math.round(ms / msPerColumn)));

/** In columns: where a bar begins, how much of it has passed, and how much is still expected. */
type BarExtent = { readonly from: number; readonly passed: number; readonly rest: number };

/** `nowMs` is the time since the boot began. A bar has at least one column, and none if no time is known. */
const barOf = (
  { state, beginMs, endMs, expected }: BootEntry,
  nowMs: number | undefined,
  axis: Axis,
): BarExtent => {
  const hasBegun = state !== 'waiting' && beginMs !== undefined;
  const fromMs = hasBegun ? beginMs : expected?.beginMs;
  if (fromMs === undefined) return { from: 0, passed: 0, rest: 0 };
  const from = Math.min(axis.columns - 1, columnAt(axis, fromMs));
  const passed = hasBegun ? Math.max(1, columnAt(axis, endMs ?? nowMs ?? fromMs) - from) : 0;
  const length = Math.max(1, passed, columnAt(axis, expected?.endMs ?? 0) - from);
  return { from, passed, rest: length - passed };
};

/** The columns for the cursor and the mark before a name. */
const INDENT = 3;
/** The columns for the text after the longest bar. "failed 3 times, done at 1:20" fits. */
const STATUS_COLUMNS = 30;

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
  const { symbols, glyph } = useTheme();
  const { from, passed, rest } = barOf(entry, nowMs, axis);
  const tone = bootTone(entry.state);
  const failureColumns = new Set(
    entry.failedAttempts?.map(({ endMs }) => Math.min(passed - 1, columnAt(axis, endMs) - from)),
  );
  // Between failed attempts, the unit only waits.
  const fill = (column: number): string =>
    failureColumns.size > 0 && column < passed - 1 ? symbols.rule : symbols.passed;
  const bar = Array.from({ length: passed }, (_, column) =>
    failureColumns.has(column) ? glyph('down') : fill(column),
  );
  return (
    <>
      {passed + rest > 0 && (
        <Cell tone={tone} marginLeft={from} marginRight={2}>
          {bar.join('')}
          {(passed > 0 ? symbols.rest : symbols.dot).repeat(rest)}
        </Cell>
      )}
      <Label tone={entry.state === 'done' ? 'faint' : tone}>{entryText(entry)}</Label>
    </>
  );
};

/**
 * The chart takes at most half of the rows, and shrinks further if the table of nodes above it (`BootMatrix`) needs
 * them. It scrolls to the step that has failed or is running.
 */
export const BootChart = ({ boot }: { readonly boot: NodeBoot }) => {
  const lines = bootLines(useAppState(), boot);
  const { columns, rows } = useViewport();
  const entries = lines.map(({ entry }) => entry);
  const longestName = Math.max(width(boot.node), ...entries.map(({ name }) => width(name)));
  const nameWidth = Math.min(longestName + 1, Math.floor(columns / 3));
  const axis = axisFor(
    entries,
    Math.max(TICK_COLUMNS, columns - INDENT - nameWidth - STATUS_COLUMNS),
    boot.elapsedMs,
  );
  const focusedEntry = problemOf(boot) ?? boot.blockingEntry;
  return (
    <Stack
      height={1 + Math.min(lines.length, Math.floor(rows / 2))}
      minHeight={2}
      flexShrink={1}
      overflow="hidden"
    >
      <Row paddingLeft={1}>
        <Cell width={INDENT - 1 + nameWidth} tone="strong">
          {boot.node}
        </Cell>
        <Ticks axis={axis} />
      </Row>
      <List items={lines} idOf={({ id }) => id} isKept={({ entry }) => entry === focusedEntry}>
        {({ entry }) => (
          <>
            <Glyph verdict={BOOT_VERDICTS[entry.state]} />
            <Cell width={nameWidth + 1} paddingX={1}>
              {entry.name}
            </Cell>
            <StepBar entry={entry} nowMs={boot.elapsedMs} axis={axis} />
          </>
        )}
      </List>
    </Stack>
  );
};
