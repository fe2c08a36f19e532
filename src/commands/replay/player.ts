/** Plays a recording in a store: at the speed of time, step by step, or from another time on. */

import { actsOf } from '../../history/incident/acts.ts';
import { isTrouble } from '../../history/incident/troubled-times.ts';
import type { Moment } from '../../history/recording/moment.ts';
import type { Recording } from '../../history/recording/reader.ts';
import { troubleAt } from '../../history/recording/troubles.ts';
import type { Clock } from '../../lib/clock.ts';
import { reasonIn } from '../../lib/error-code.ts';
import { pause } from '../../lib/pause.ts';
import { actionsOf } from '../../model/actions/rollouts.ts';
import type { ClusterEvent } from '../../model/cluster.ts';
import { subjectName } from '../../model/finding.ts';
import { lastTimeOfDay } from '../../model/text/clock-time.ts';
import { formatDateTime } from '../../model/text/durations.ts';
import type { Destination, EffectHandlers } from '../../state/effects.ts';
import { NOTICE_MS } from '../../state/reduce.ts';
import { eventSubject } from '../../state/rows.ts';
import type { AppStore } from '../../state/store.ts';

/** A longer time without a moment was not recorded, and is left out. */
const GAP_MS = 10_000;

export type PlayerOptions = {
  /** Called for each journey, because the recording may grow. */
  readonly open: () => Promise<Recording>;
  readonly store: AppStore;
  readonly clock: Clock;
  readonly speed: number;
  /** Called where the recording ends, if the present is behind it. */
  readonly toNow?: () => void;
};

/** `missing`, `failed`: a notice says why. `busy`: another journey was not over. */
type Arrival = 'there' | 'missing' | 'failed' | 'busy';

/** The events after a moment are listed for this time, and up to this number. */
const LATER_MS = 600_000;
const LATER_MAX = 200;

/** Each console counted its own events from 1. Here, later ones have higher numbers. */
const numbered = (event: ClusterEvent): ClusterEvent => ({
  ...event,
  seq: Math.floor(event.atMs) * 1000 + (event.seq % 1000),
});

/** The last moment before a change. Moments have whole milliseconds. */
const before = (changeMs: number | undefined): number | undefined =>
  changeMs === undefined ? undefined : Math.ceil(changeMs) - 1;

/** The time of the first of these changes; the others are not read. */
const firstTime = async (changes: AsyncGenerator<ClusterEvent>): Promise<number | undefined> =>
  (await changes.next()).value?.atMs;

/** Whether the cluster had never been well since the console was opened that recorded this moment. */
const isOlder = ({ events, facts }: Moment): boolean =>
  !events.some(
    ({ subject, to, atMs }) => subject.kind === 'cluster' && to === 'ok' && atMs >= facts.startedAtMs,
  );

/** Describes the first failure in this moment of something that worked before, preferring a root cause. */
const firstChange = (moment: Moment): string => {
  const { changes, cluster } = moment;
  // A node that falls silent is unknown for a moment before it counts as down.
  const wasWell = !isOlder(moment);
  const broken = changes
    .filter(({ subject, from = 'unknown', to }) => {
      return subject.kind !== 'cluster' && (wasWell || from !== 'unknown') && isTrouble(to);
    })
    .toReversed();
  const isToBlame = (change: ClusterEvent): boolean =>
    cluster.causes.some(({ subjects }) => subjects.map(subjectName).includes(eventSubject(change)));
  const first = broken.find(isToBlame) ?? broken[0];
  return first === undefined
    ? 'the fault is older than the recording'
    : `${eventSubject(first)} changed first: ${first.to}, ${first.reason}`;
};

/**
 * Removes notices from a moment that stands still: they cover the line that lists the keys. Returns the function that
 * ends this.
 */
export const endNotices = (store: AppStore): (() => void) => {
  let timer: NodeJS.Timeout | undefined;
  const unsubscribe = store.subscribe(({ ui: { notice } }, before) => {
    if (notice === before.ui.notice) return;
    clearTimeout(timer);
    if (notice === undefined) return;
    timer = setTimeout(() => store.dispatch({ kind: 'notice-over', notice }), NOTICE_MS);
    // The timer must not keep a closed console alive.
    timer.unref();
  });
  return () => {
    unsubscribe();
    clearTimeout(timer);
  };
};

export const createPlayer = ({ open, store, clock, speed, toNow }: PlayerOptions) => {
  let playing = new AbortController();

  const say = (text: string): void => store.dispatch({ kind: 'notice', text, tone: 'info' });
  const show = (moment: Moment, isHeld: boolean): void =>
    store.dispatch({ kind: 'moment', moment: { ...moment, events: moment.events.map(numbered) }, isHeld });
  /** The later events are read after the moment is on the screen. */
  const showLater = async (recording: Recording, { nowMs }: Moment, signal: AbortSignal): Promise<void> => {
    const events: ClusterEvent[] = [];
    for await (const change of recording.changes({ fromMs: nowMs + 1, toMs: nowMs + LATER_MS })) {
      events.unshift(numbered(change));
      if (events.length === LATER_MAX || signal.aborted) break;
    }
    // The last moment of this time also knows how what was done in it has ended.
    const last = signal.aborted ? undefined : await recording.at(events[0]?.atMs ?? nowMs + LATER_MS);
    const rollouts = last?.rollouts ?? [];
    const acts = actsOf([], actionsOf(rollouts), rollouts).filter(({ atMs }) => atMs > nowMs);
    if (!signal.aborted && isHeld()) store.dispatch({ kind: 'later', events, acts });
  };
  /** Warns when the wanted time was not recorded, because the last moment before it may be outdated. */
  const warnOfGap = (moment: Moment, wantedMs: number): void => {
    if (wantedMs - moment.nowMs <= GAP_MS) return;
    const [wanted, found] = [wantedMs, moment.nowMs].map((atMs) => formatDateTime(atMs, moment.timeZone));
    say(`nothing was recorded at ${wanted}; this is ${found}`);
  };
  const isHeld = (): boolean => store.getState().held !== undefined;

  /** Resolves when the operator continues. */
  const continued = (signal: AbortSignal): Promise<void> =>
    new Promise((resolve) => {
      const end = (): void => {
        unsubscribe();
        resolve();
      };
      const unsubscribe = store.subscribe(() => {
        if (!isHeld()) end();
      });
      signal.addEventListener('abort', end, { once: true });
    });

  const playAfter = async (recording: Recording, atMs: number, signal: AbortSignal): Promise<void> => {
    // The moments after it are not read before they are needed: most operators step on.
    if (isHeld()) await continued(signal);
    let [shownMs, shownAt] = [atMs, clock.monotonic()];
    for await (const moment of recording.moments({ fromMs: atMs + 1 })) {
      const waitMs = Math.min(GAP_MS, Math.max(0, moment.nowMs - shownMs)) / speed;
      const dueAt = shownAt + waitMs;
      await pause(Math.max(0, dueAt - clock.monotonic()), signal);
      if (signal.aborted) return;
      const wasHeld = isHeld();
      if (wasHeld) await continued(signal);
      if (signal.aborted) return;
      show(moment, false);
      [shownMs, shownAt] = [moment.nowMs, wasHeld ? clock.monotonic() : dueAt];
    }
    if (signal.aborted) return;
    if (toNow === undefined) say('the recording ends here');
    else toNow();
  };

  const playFrom = (recording: Recording, from: Moment, isStep: boolean): void => {
    playing.abort();
    playing = new AbortController();
    const { signal } = playing;
    show(from, isStep);
    if (isStep) void showLater(recording, from, signal);
    playAfter(recording, from.nowMs, signal).catch((error: unknown) => {
      if (!signal.aborted) say(`the rest of the recording cannot be read: ${reasonIn(error)}`);
    });
  };

  const timeOf = async (recording: Recording, to: Destination): Promise<number | undefined> => {
    const { nowMs, held, timeZone } = store.getState();
    const shownMs = held?.nowMs ?? nowMs;
    if (to === 'change-before') return before(await firstTime(recording.changesBack(shownMs)));
    if (to === 'change-after') return firstTime(recording.changes({ fromMs: Math.floor(shownMs) + 1 }));
    // A replay begins before the trouble that it was opened for.
    if (to === 'beginning')
      return (
        (await troubleAt(recording, shownMs)).fromMs ?? (await troubleAt(recording, recording.toMs)).fromMs
      );
    if (to === 'now') return recording.toMs;
    if ('beforeMs' in to) return before(to.beforeMs);
    return lastTimeOfDay(to.ofDayMs, recording, timeZone);
  };

  const missing = (recording: Recording, to: Destination): string => {
    if (to === 'change-before') return 'nothing had changed before this';
    if (to === 'change-after') return 'nothing changes after this';
    if (to === 'beginning') return 'nothing was wrong, as far as it was recorded';
    const { timeZone } = store.getState();
    const [from, until] = [recording.fromMs, recording.toMs].map((atMs) => formatDateTime(atMs, timeZone));
    return `not recorded: the recording covers ${from} to ${until}`;
  };

  const travelIn = async (recording: Recording, to: Destination): Promise<Arrival> => {
    const atMs = await timeOf(recording, to);
    const moment = atMs === undefined ? undefined : await recording.at(atMs);
    if (moment === undefined || atMs === undefined) {
      say(missing(recording, to));
      return 'missing';
    }
    playFrom(recording, moment, true);
    if (to === 'beginning') say(firstChange(moment));
    warnOfGap(moment, atMs);
    return 'there';
  };

  /** One journey at a time: a key that is held down would otherwise start many. */
  let isTravelling = false;
  /** Shows another moment, and stays there. */
  const travel = async (to: Destination): Promise<Arrival> => {
    if (isTravelling) return 'busy';
    isTravelling = true;
    try {
      return await travelIn(await open(), to);
    } catch (error) {
      say(`the past cannot be shown: ${reasonIn(error)}`);
      return 'failed';
    } finally {
      isTravelling = false;
    }
  };
  const stopNotices = endNotices(store);
  /** Handles the effect `travel`: as `travel`, but it may also lead back to now. */
  const onTravel: EffectHandlers['travel'] = async ({ to }) => {
    if (to === 'now' && toNow !== undefined) return toNow();
    // After the last change, there is only now.
    if ((await travel(to)) === 'missing' && to === 'change-after') toNow?.();
  };

  return {
    travel,
    onTravel,
    /** Goes on from this moment. */
    play: (recording: Recording, from: Moment): void => {
      playFrom(recording, from, false);
      const [problem] = recording.problems;
      if (problem !== undefined) say(`a part cannot be read: ${problem}`);
    },
    stop: () => {
      stopNotices();
      playing.abort();
    },
  };
};
