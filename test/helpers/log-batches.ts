/** Creates lines for the logs view, as nodes send them. */
import type { LogBatch, LogEntry, LogSource } from '../../src/logs/log-types.ts';
import type { LogLine } from '../../src/model/observation.ts';
import type { AppStore } from '../../src/state/store.ts';
import { NOW_MS } from './sample-cluster.ts';

/** One entry, `afterMs` after NOW_MS. */
export const logEntry = (afterMs: number, text: string, change: Partial<LogLine> = {}): LogEntry => ({
  line: {
    unit: 'chainfire.service',
    atMs: NOW_MS + afterMs,
    priority: 6,
    text,
    from: 'unit',
    ...change,
  },
  atUs: (NOW_MS + afterMs) * 1000,
});

/** Sends log batches and the states of their sources to the open log. */
export const dispatchLogBatches = (
  store: AppStore,
  batches: readonly LogBatch[],
  sources: Readonly<Record<string, LogSource>> = {},
): void => {
  const session = store.getState().logSessions;
  store.dispatch({
    kind: 'logs',
    update: { session, batches, sources: new Map(Object.entries(sources)) },
  });
};

/** `count` lines of one node, one per second up to NOW_MS. */
export const numberedLogBatch = (node: string, count: number, prefix = 'line'): LogBatch => ({
  node,
  entries: Array.from({ length: count }, (_, index) =>
    logEntry((index + 1 - count) * 1000, `${prefix} ${index + 1}`),
  ),
  shed: 0,
});
