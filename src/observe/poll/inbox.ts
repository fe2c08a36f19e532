/**
 * Batches observations, so that a poll round is drawn as one frame, while events that a node pushes are delivered
 * almost at once.
 */

import type { Clock } from '../../lib/clock.ts';
import type { NodeName } from '../../model/inventory.ts';
import type { Observation, UnitFacts } from '../../model/observation.ts';
import type { UnitName } from '../../model/topology.ts';
import { unitIn } from '../../model/unit-state.ts';

/** Delay for poll results, which come in rounds: one frame for each round. */
const BATCH_MS = 100;
/** Delay for pushed events, which should appear at once. Their feed has already waited for the end of a burst. */
const PUSH_MS = 5;
/** Minimum time between two deliveries of pushed events. */
const PUSH_PACE_MS = 50;

/**
 * In a large cluster, the next delivery waits `factor` times the duration of the last, which leaves time for keys.
 * After a gap of ten seconds, the diagnosis would assume that this process was suspended.
 */
const COOLDOWNS = { change: { factor: 8, maxMs: 1000 }, routine: { factor: 50, maxMs: 6000 } };

type InboxOptions = {
  readonly clock: Clock;
  /** Whether the cluster is large enough for `COOLDOWNS`. */
  readonly isLarge?: () => boolean;
  readonly deliver: (observations: readonly Observation[]) => void;
};

export type Inbox = ReturnType<typeof createInbox>;

const factsIn = (observation: Observation, node: NodeName, unit: UnitName): UnitFacts | undefined => {
  if (observation.kind === 'unit' && observation.node === node && observation.unit.unit === unit) {
    return observation.unit;
  }
  if (observation.kind !== 'units' || observation.node !== node) return undefined;
  return unitIn(observation.snapshot, unit);
};

/** Creates an inbox, which buffers all observations until `start` is called. */
export const createInbox = ({ clock, isLarge, deliver }: InboxOptions) => {
  let pending: Observation[] = [];
  let state: 'new' | 'running' | 'stopped' = 'new';
  let timer: NodeJS.Timeout | undefined;
  let dueMs = Number.POSITIVE_INFINITY;
  let deliveryDurationMs = 0;
  let deliveredMs = Number.NEGATIVE_INFINITY;
  let logDeliveredMs = Number.NEGATIVE_INFINITY;

  const flush = (): void => {
    const observations = pending;
    pending = [];
    dueMs = Number.POSITIVE_INFINITY;
    deliveredMs = clock.monotonic();
    if (observations.some(({ kind }) => kind === 'log')) logDeliveredMs = deliveredMs;
    deliver(observations);
    deliveryDurationMs = isLarge?.() ? clock.monotonic() - deliveredMs : 0;
  };
  const cooldownMs = (kind: keyof typeof COOLDOWNS): number =>
    Math.min(COOLDOWNS[kind].maxMs, COOLDOWNS[kind].factor * deliveryDurationMs);
  const delayMs = (minMs: number, afterDeliveryMs: number): number =>
    Math.max(minMs, deliveredMs + afterDeliveryMs - clock.monotonic());

  const enqueue = (observation: Observation, waitMs: number): void => {
    if (state === 'stopped') return;
    pending.push(observation);
    const nowMs = clock.monotonic();
    if (state !== 'running' || nowMs + waitMs >= dueMs) return;
    clearTimeout(timer);
    dueMs = nowMs + waitMs;
    timer = setTimeout(flush, waitMs);
  };

  return {
    /** Takes a poll result. `isRoutine`: the result holds nothing new, and can wait for the next delivery. */
    observe: (observation: Observation, isRoutine = false): void =>
      enqueue(observation, isRoutine ? Number.POSITIVE_INFINITY : delayMs(BATCH_MS, cooldownMs('change'))),
    /** Takes log lines. They are delivered at most every `everyMs`, unless something else is delivered sooner. */
    observeLog: (observation: Observation, everyMs: number): void =>
      enqueue(
        observation,
        Math.max(delayMs(BATCH_MS, cooldownMs('change')), logDeliveredMs + everyMs - clock.monotonic()),
      ),
    /** Takes an event that should be drawn at once. The change of a unit does not wait for a cooldown. */
    push: (observation: Observation): void =>
      enqueue(
        observation,
        delayMs(PUSH_MS, Math.max(PUSH_PACE_MS, observation.kind === 'unit' ? 0 : cooldownMs('change'))),
      ),
    /** Returns the newest undelivered facts of a unit, if there are any. */
    pendingFacts: (node: NodeName, unit: UnitName): UnitFacts | undefined => {
      for (const observation of pending.toReversed()) {
        const facts = factsIn(observation, node, unit);
        if (facts !== undefined) return facts;
      }
      return undefined;
    },
    /** Whether routine results should wait longer, because the last delivery was slow. */
    isCoolingDown: (): boolean => clock.monotonic() < deliveredMs + cooldownMs('routine'),
    /** Delivers what is waiting now. Returns false if there is nothing, or before the start. */
    flush: (): boolean => {
      if (state !== 'running' || pending.length === 0) return false;
      clearTimeout(timer);
      flush();
      return true;
    },
    /** Delivers everything received so far, and from then on whatever arrives. */
    start: () => {
      state = 'running';
      flush();
    },
    /** Discards what is waiting, and delivers nothing more. */
    stop: () => {
      state = 'stopped';
      clearTimeout(timer);
      pending = [];
    },
  };
};
