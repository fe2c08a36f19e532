/**
 * Runs tasks repeatedly, each on its own schedule, until stopped. Never throws, never gives up on a task, and never
 * runs a task twice at once. Their number is not limited, so that unreachable nodes cannot delay the others.
 */
import { getEventListeners } from 'node:events';
import type { Clock } from '../../lib/clock.ts';
import {
  begin,
  FIRST_CONTACT_SPACING_MS,
  finish,
  firstSchedule,
  pollNow,
  type Schedule,
  towardsStep,
} from './schedule.ts';

export type PollTask = {
  readonly id: string;
  /** Infinity: it runs only when it is nudged. */
  readonly intervalMs: number;
  /** How many failures in a row pass before the interval grows. */
  readonly patience?: number;
  /** Its last run has succeeded, but has seen a fault. Such a task never leaves out a turn. */
  readonly isInTrouble?: () => boolean;
  /** Called after each run: returns the next interval, for tasks whose interval changes. */
  readonly paceMs?: () => number;
  /**
   * Runs one poll; resolves to true on success, and a throw counts as a failure. The task must set its own deadline and
   * obey the signal.
   */
  readonly run: (signal: AbortSignal) => Promise<boolean>;
};

export type PollerOptions = {
  readonly tasks: readonly PollTask[];
  readonly clock: Clock;
  /** In [0, 1). */
  readonly random: () => number;
  /** A factor ≥ 1 for the interval of successful tasks, to reduce the load when this process cannot keep up. */
  readonly stretch?: () => number;
  /** Successful tasks fall into step, so that the process and the nodes wake once in a round. For few tasks. */
  readonly inStep?: boolean;
};

export type Poller = {
  readonly start: () => void;
  /**
   * Aborts running tasks; resolves when they have ended, at the latest after STOP_GRACE_MS. The poller cannot be
   * started again.
   */
  readonly stop: () => Promise<void>;
  /** The largest delay among tasks whose last run succeeded, ms; normally 0. */
  readonly behindMs: () => number;
  /** Runs these tasks now. */
  readonly pollNow: (ids: Iterable<string>) => void;
};

/** A task is late only after two intervals: one for the wait with its jitter, and one for the run itself. */
const INTERVALS_IN_TIME = 2;

/** How long stop() waits for tasks that ignore their signal. */
export const STOP_GRACE_MS = 500;

/** While fewer first runs than this are under way, the next ones do not wait for their time. */
const FIRST_AT_ONCE = 32;
/** As long as that goes on, a task that has succeeded leaves out its turns for up to this time: the unknown comes first. */
const YIELD_MS = 10_000;

/** Tasks that repeat begin up to this much early, together: to wake for each costs more than its poll. */
const GRAIN_MS = 20;

type Entry = {
  readonly task: PollTask;
  schedule: Schedule;
  /** When the last finished run began; undefined before it, and after a failed run. */
  polledMs?: number | undefined;
  slot?: Slot | undefined;
  /** Nobody has asked for its next run. */
  mayYield?: boolean;
};

/** The tasks that wait for one timer. */
type Slot = { readonly waiting: Entry[]; readonly timer: NodeJS.Timeout };

/** Creates a poller that does nothing until `start()`. */
export const createPoller = (options: PollerOptions): Poller => {
  const { clock, random, stretch = () => 1 } = options;
  const entries = new Map<string, Entry>();
  const running = new Map<Entry, { readonly controller: AbortController; readonly done: Promise<void> }>();
  let state: 'new' | 'going' | 'stopped' = 'new';
  let stopping: Promise<void> | undefined;

  /** The tasks that wait for their first run, in their order, and those that are in it. */
  const unbegun = new Set<Entry>();
  const beginning = new Set<Entry>();
  let hurriedMs = Number.NEGATIVE_INFINITY;

  /** By the time at which they are due. */
  const slots = new Map<number, Slot>();
  /** Those of ended runs: a new one is costly. */
  const spare: AbortController[] = [];

  const openSlot = (atMs: number): Slot => {
    const fire = (): void => {
      slots.delete(atMs);
      // A task that was nudged meanwhile waits in another one.
      for (const entry of slot.waiting) if (entry.slot === slot) takeTurn(entry);
    };
    const slot: Slot = {
      waiting: [],
      timer: setTimeout(fire, Math.max(0, Math.ceil(atMs - clock.monotonic()))),
    };
    slots.set(atMs, slot);
    return slot;
  };

  const arm = (entry: Entry, grainMs = 1): void => {
    const { dueMs } = entry.schedule;
    if (state !== 'going' || running.has(entry) || dueMs === Infinity) return;
    const atMs = Math.floor(Math.round(dueMs) / grainMs) * grainMs;
    entry.slot = slots.get(atMs) ?? openSlot(atMs);
    entry.slot.waiting.push(entry);
  };

  const takeTurn = (entry: Entry): void => {
    const { schedule, polledMs, mayYield } = entry;
    const nowMs = clock.monotonic();
    const dueMs = nowMs + schedule.intervalMs;
    const isRush = unbegun.size > 0 && nowMs - hurriedMs < schedule.intervalMs;
    if (isRush && mayYield && polledMs !== undefined && dueMs - polledMs <= YIELD_MS) {
      entry.schedule = { ...schedule, dueMs };
      arm(entry, GRAIN_MS);
    } else launch(entry);
  };

  const launch = (entry: Entry): void => {
    entry.schedule = begin(entry.schedule, clock.monotonic());
    if (unbegun.delete(entry)) beginning.add(entry);
    entry.slot = undefined;
    const controller = spare.pop() ?? new AbortController();
    running.set(entry, { controller, done: pollOnce(entry, controller) });
  };

  const pollOnce = async (entry: Entry, controller: AbortController): Promise<void> => {
    const { signal } = controller;
    let ok = false;
    try {
      // Yields first, so that launch() has recorded the run before a task that never yields can end.
      await Promise.resolve();
      ok = await entry.task.run(signal);
    } catch {
      // A task reports its own errors; for the schedule it is one more failure.
    }
    running.delete(entry);
    entry.mayYield = !entry.schedule.again && entry.task.isInTrouble?.() !== true;
    if (getEventListeners(signal, 'abort').length === 0) spare.push(controller);
    entry.polledMs = ok ? entry.schedule.runningSinceMs : undefined;
    const plainMs = entry.task.paceMs?.() ?? entry.task.intervalMs;
    // The interval is not stretched after a failure, so that faults are confirmed as fast as usual.
    const intervalMs = ok ? plainMs * stretch() : plainMs;
    const jitter = options.inStep && entry.polledMs ? towardsStep(entry.polledMs, intervalMs) : random();
    entry.schedule = finish({ ...entry.schedule, intervalMs }, ok, clock.monotonic(), jitter);
    arm(entry, Math.min(GRAIN_MS, Math.ceil(intervalMs / 100)));
    if (beginning.delete(entry) && ok) hurry();
  };

  /** A first run that has succeeded makes room for two more: the pace is what the nodes and this host can take. */
  const hurry = (): void => {
    const [next, another] = unbegun;
    for (const entry of [next, another]) {
      if (entry === undefined || state !== 'going' || beginning.size >= FIRST_AT_ONCE) return;
      hurriedMs = clock.monotonic();
      launch(entry);
    }
  };

  const stop = async (): Promise<void> => {
    state = 'stopped';
    for (const { timer } of slots.values()) clearTimeout(timer);
    const inFlight = [...running.values()];
    for (const { controller } of inFlight) controller.abort();
    let grace: NodeJS.Timeout | undefined;
    const graceOver = new Promise<void>((resolve) => {
      grace = setTimeout(resolve, STOP_GRACE_MS);
    });
    await Promise.race([Promise.all(inFlight.map(({ done }) => done)), graceOver]);
    clearTimeout(grace);
  };

  return {
    start: () => {
      if (state !== 'new') return;
      state = 'going';
      for (const [index, task] of options.tasks.entries()) {
        const schedule = firstSchedule(task.intervalMs, index, clock.monotonic(), task.patience);
        entries.set(task.id, { task, schedule });
      }
      for (const entry of entries.values()) {
        if (entry.schedule.dueMs !== Infinity) unbegun.add(entry);
        arm(entry);
      }
    },
    stop: () => {
      stopping ??= stop();
      return stopping;
    },
    behindMs: () => {
      if (state !== 'going') return 0;
      const nowMs = clock.monotonic();
      let behindMs = 0;
      for (const { polledMs = nowMs, schedule } of entries.values()) {
        behindMs = Math.max(behindMs, nowMs - polledMs - INTERVALS_IN_TIME * schedule.intervalMs);
      }
      return behindMs;
    },
    pollNow: (ids) => {
      const nowMs = clock.monotonic();
      let position = 0;
      for (const id of ids) {
        const entry = entries.get(id);
        if (entry === undefined) continue;
        entry.schedule = pollNow(entry.schedule, nowMs + position * FIRST_CONTACT_SPACING_MS);
        entry.mayYield = false;
        position += 1;
        arm(entry);
      }
    },
  };
};
