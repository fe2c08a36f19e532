/** Finds the accept queues that persist. */

import type { MeasurementOf } from '../model/measurement-schema.ts';
import type { AcceptQueue } from '../model/traffic.ts';
import type { AnalysisContext } from './context.ts';

/** A busy server has a queue for brief moments. A queue counts as persistent if it is never empty for this long, ms. */
const PERSISTENT_MS = { console: 6000, once: 3000 };

/** By socket: since when its queue has never been seen empty. It is changed in place. */
export type QueueHistory = Map<string, number>;

/** Adds a measurement, and returns the persistent queues; undefined while there are only queues that are too young. */
export const analyseQueues = (
  nonEmptySince: QueueHistory,
  { atMs, queues }: MeasurementOf<'queues'>,
  { isOnce }: AnalysisContext,
): readonly AcceptQueue[] | undefined => {
  const datedQueues = queues.map((queue) => ({
    ...queue,
    sinceMs: Math.min(atMs, nonEmptySince.get(queue.socket) ?? atMs),
  }));
  nonEmptySince.clear();
  for (const { socket, sinceMs } of datedQueues) nonEmptySince.set(socket, sinceMs);
  const minDurationMs = isOnce ? PERSISTENT_MS.once : PERSISTENT_MS.console;
  const persistentQueues = datedQueues.filter(({ sinceMs }) => atMs - sinceMs >= minDurationMs);
  return persistentQueues.length > 0 || queues.length === 0 ? persistentQueues : undefined;
};
