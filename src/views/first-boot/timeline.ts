/** Places the steps of a boot on a time axis. Pure arithmetic from times to columns. */
import type { BootEntry } from '../../diagnose/first-boot/model.ts';

/** Columns from the start of a boot, each `msPerColumn` long, and the times that get a label. */
export type Axis = {
  readonly columns: number;
  readonly msPerColumn: number;
  readonly ticksMs: readonly number[];
};

const TICKS_MS = [1, 2, 5, 10, 15, 30, 60, 120, 300, 600, 1800, 3600, 21_600, 86_400].map((s) => s * 1000);
/** Width of a tick's time and a blank. */
const TICK_COLUMNS = 6;

/** Fits the entries into `columns` columns. The axis changes only by half ticks, so that bars stay in place. */
export const axisFor = (entries: readonly BootEntry[], columns: number): Axis => {
  const lengthMs = Math.max(
    1000,
    ...entries.map((one) => one.expected?.endMs ?? one.endMs ?? one.beginMs ?? 0),
  );
  const tickMs = TICKS_MS.find((tick) => lengthMs / tick <= columns / TICK_COLUMNS) ?? lengthMs;
  const ticks = Math.ceil((2 * lengthMs) / tickMs) / 2;
  return {
    columns,
    msPerColumn: (ticks * tickMs) / columns,
    ticksMs: Array.from({ length: Math.ceil(ticks) }, (_, index) => index * tickMs),
  };
};

export const columnAt = ({ columns, msPerColumn }: Axis, ms: number): number =>
  Math.min(columns, Math.max(0, Math.round(ms / msPerColumn)));

/** In columns: where a bar begins, how much of it has passed, and how much is still expected. */
type Extent = { readonly from: number; readonly passed: number; readonly rest: number };

/** `nowMs` is the time since the boot began. A bar has at least one column, and none if no time is known. */
export const barOf = (
  { state, beginMs, endMs, expected }: BootEntry,
  nowMs: number | undefined,
  axis: Axis,
): Extent => {
  const hasBegun = state !== 'waiting' && beginMs !== undefined;
  const fromMs = hasBegun ? beginMs : expected?.beginMs;
  if (fromMs === undefined) return { from: 0, passed: 0, rest: 0 };
  const from = Math.min(axis.columns - 1, columnAt(axis, fromMs));
  const passed = hasBegun ? Math.max(1, columnAt(axis, endMs ?? nowMs ?? fromMs) - from) : 0;
  return { from, passed, rest: Math.max(1, passed, columnAt(axis, expected?.endMs ?? 0) - from) - passed };
};
