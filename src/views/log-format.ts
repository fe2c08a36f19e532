/** Formats log lines for all views: their colour, their time, and notes on the node's clock. */

import type { Tone } from '../hooks/screen/theme.ts';
import { skewMsOf } from '../logs/align-clocks.ts';
import { ERROR, WARNING } from '../logs/log-types.ts';
import { shownLine } from '../logs/shown-line.ts';
import type { NodeName } from '../model/inventory.ts';
import type { LogLine } from '../model/observation.ts';
import { formatAge, formatTimeOfDay } from '../model/text/durations.ts';
import { type AppState, displayedData } from '../state/state.ts';

/** Returns the colour of a line. Only errors, warnings and slow requests are coloured. */
export const logTone = (line: LogLine): Tone => {
  const { severity, prominence = severity } = shownLine(line);
  if (prominence <= ERROR) return 'down';
  return prominence === WARNING ? 'degraded' : 'plain';
};

/** In the operator's time zone: "14:02:31", or "20 Nov 14:02:31" if it is not of today. */
export const logTime = (state: AppState, { atMs }: Pick<LogLine, 'atMs'>): string =>
  formatTimeOfDay(atMs, displayedData(state).nowMs, state.timeZone);

/** Rounds a clock offset to seconds or minutes, because the latency of the poll makes it slightly inexact. */
const roundedMs = (ms: number): number => {
  const stepMs = ms < 60_000 ? 1000 : 60_000;
  return Math.round(ms / stepMs) * stepMs;
};

/** A note about a node's log, which is shown above its lines. */
export type LogNote = {
  readonly subject: string;
  readonly message: string;
  readonly tone: 'degraded' | 'faint';
};

/** "2 h ahead". */
export const skewText = (skewMs: number): string =>
  `${formatAge(roundedMs(Math.abs(skewMs)))} ${skewMs > 0 ? 'ahead' : 'behind'}`;

/** A note if the node's clock differs from ours; empty if it is right. */
export const clockNotes = (node: NodeName, skewMs: number): readonly LogNote[] => {
  if (skewMs === 0) return [];
  const message = `its clock is ${skewText(skewMs)}${skewMs > 0 ? ' of' : ''} this host's; the sort order allows for that`;
  return [{ subject: node, message, tone: 'faint' }];
};

/** A snapshot that arrives late makes the node's clock seem to be ahead by that delay, which stays below this, ms. */
const MAX_DELAY_MS = 10_000;

/** How far the clock of the node's journal is ahead of ours, ms; 0 if a delay may explain the difference. */
export const logSkewMs = (state: AppState, node: NodeName): number => {
  const { pushed, units } = displayedData(state).facts;
  const skewMs = skewMsOf(pushed.get(node)?.wall, units.get(node));
  return skewMs > 0 && skewMs < MAX_DELAY_MS + (state.options.lag?.slackMs ?? 0) ? 0 : skewMs;
};
