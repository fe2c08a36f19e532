/** Shows the last log lines of several instances in the order of their times. */
import type { InstanceState } from '../core/model/cluster.ts';
import { formatClock } from '../core/text/durations.ts';
import type { AppState } from '../store/state.ts';
import { instanceLog, logSkewMs, logTone } from './log-words.ts';
import { field, type Line, spacer, span } from './paint.ts';
import { width } from './text.ts';

/** At most `rows` lines, the newest last. The times are those of this host's clock. */
export const logTail = (
  state: AppState,
  instances: readonly InstanceState[],
  rows: number,
): readonly Line[] => {
  const names = Math.max(...instances.map(({ id }) => width(id)));
  return instances
    .flatMap((instance) => {
      const { id, node } = instance;
      const skewMs = logSkewMs(state, node);
      const entries = instanceLog(state, instance).slice(-rows);
      return entries.map((entry) => ({ id, entry, atMs: entry.atMs - skewMs }));
    })
    .toSorted((one, other) => one.atMs - other.atMs)
    .slice(-rows)
    .map(({ id, entry, atMs }) => [
      spacer(1),
      field(formatClock(atMs, state.utcOffsetMinutes), 8, 'faint'),
      spacer(2),
      field(id, names, 'faint'),
      spacer(2),
      span(entry.text, logTone(entry)),
    ]);
};
