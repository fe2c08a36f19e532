/** Gives all views the log lines of a unit, the status of its journal, and notes on the node's clock. */

import type { Tone } from '../hooks/screen/theme.ts';
import { skewMsOf } from '../logs/align-clocks.ts';
import { ERROR, WARNING } from '../logs/model.ts';
import { unitLabel } from '../model/actions/action-name.ts';
import type { InstanceState } from '../model/cluster.ts';
import type { NodeName } from '../model/inventory.ts';
import { logLinesOn } from '../model/lookup.ts';
import type { FeedState, LogLine } from '../model/observation.ts';
import { formatAge, formatClock } from '../model/text/durations.ts';
import { wallMs } from '../model/text/time-zone.ts';
import { serviceByName } from '../model/topology/graph.ts';
import { hasSeveralUnits, unitsOf } from '../model/topology/service-units.ts';
import type { UnitName } from '../model/topology.ts';
import { type AppState, shown } from '../state/state.ts';

/** Only errors and warnings are coloured. */
export const logTone = ({ priority }: LogLine): Tone =>
  priority <= ERROR ? 'down' : priority === WARNING ? 'degraded' : 'plain';

/** In the operator's time zone: "14:02:31", or "20 Nov 14:02:31" if it is not of today. */
export const logTime = (state: AppState, { atMs }: Pick<LogLine, 'atMs'>): string => {
  const dayOf = (ms: number): string => new Date(wallMs(ms, state.timeZone)).toUTCString().slice(5, 16);
  const clock = formatClock(atMs, state.timeZone);
  return dayOf(atMs) === dayOf(shown(state).nowMs) ? clock : `${dayOf(atMs).slice(0, 6)} ${clock}`;
};

export const logOf = (state: AppState, node: NodeName, unit: UnitName): readonly LogLine[] =>
  logLinesOn(shown(state), node, unit);

/** The log of an instance. The lines of several units are in the order of their times, each with the name of its unit. */
export const instanceLog = (
  state: AppState,
  { service: name, node, unit }: Pick<InstanceState, 'service' | 'node' | 'unit'>,
): readonly LogLine[] => {
  const service = serviceByName(state.topology, name);
  if (service === undefined || !hasSeveralUnits(service)) return unit ? logOf(state, node, unit.unit) : [];
  return unitsOf(service, shown(state).facts.units.get(node))
    .flatMap((one) => logOf(state, node, one.unit))
    .toSorted((one, other) => one.atMs - other.atMs)
    .map((line) => ({ ...line, text: `${unitLabel(line.unit)}: ${line.text}` }));
};

export const journalOf = (state: AppState, node: NodeName): FeedState | undefined =>
  shown(state).facts.pushed.get(node)?.feeds.journal;

/** Rounds a clock offset to seconds or minutes, because the latency of the poll makes it slightly inexact. */
const roundedMs = (ms: number): number => {
  const stepMs = ms < 60_000 ? 1000 : 60_000;
  return Math.round(ms / stepMs) * stepMs;
};

/** A remark about a node's log, beside its lines. */
export type LogNote = { readonly about: string; readonly words: string; readonly tone: 'degraded' | 'faint' };

/** "2 h ahead". */
export const skewText = (skewMs: number): string =>
  `${formatAge(roundedMs(Math.abs(skewMs)))} ${skewMs > 0 ? 'ahead' : 'behind'}`;

/** A note if the node's clock differs from ours; empty if it is right. */
export const clockNotes = (node: NodeName, skewMs: number): readonly LogNote[] => {
  if (skewMs === 0) return [];
  const words = `its clock is ${skewText(skewMs)}${skewMs > 0 ? ' of' : ''} this host's; the sort order allows for that`;
  return [{ about: node, words, tone: 'faint' }];
};

/** How far the clock of the node's journal is ahead of ours, ms. */
export const logSkewMs = (state: AppState, node: NodeName): number => {
  const { pushed, units } = shown(state).facts;
  return skewMsOf(pushed.get(node)?.wall, units.get(node));
};
