/**
 * Plays a recording into a store: in real time or faster, step by step, or from a chosen time. A recording is a
 * sequence of moments, each of which is the state of the cluster at one time. To travel is to jump to another moment.
 */

import { operatorActionsOf } from '../../history/incident/operator-actions.ts';
import { findIncidentAt } from '../../history/recording/find-incidents.ts';
import { type Moment, renumberByTime } from '../../history/recording/moment.ts';
import type { Recording } from '../../history/recording/reader.ts';
import type { Clock } from '../../lib/clock.ts';
import { reasonIn } from '../../lib/error-code.ts';
import { pause } from '../../lib/pause.ts';
import { actionsOf } from '../../model/actions/rollouts.ts';
import type { ClusterEvent } from '../../model/cluster.ts';
import { subjectName } from '../../model/finding.ts';
import { isProblemVerdict } from '../../model/lookup.ts';
import { lastTimeOfDay } from '../../model/text/clock-time.ts';
import { formatDateTime } from '../../model/text/durations.ts';
import type { EffectHandlers, TravelDestination } from '../../state/effects.ts';
import { NOTICE_MS } from '../../state/reduce.ts';
import { eventSubject } from '../../state/rows.ts';
import type { AppStore } from '../../state/store.ts';

/** A longer time between two moments is a gap in the recording. Playback waits no longer than this. */
const GAP_MS = 10_000;

export type PlayerOptions = {
  /** Called for each jump, because the recording may grow. */
  readonly open: () => Promise<Recording>;
  readonly store: AppStore;
  readonly clock: Clock;
  readonly speed: number;
  /** Returns to the live view at the end of the recording. Absent in `plasmatop replay`. */
  readonly returnToLive?: () => void;
};

/**
 * The result of a jump. After `missing` and `failed`, a notice says why. `busy`:
 * another jump is still running.
 */
type JumpResult = 'displayed' | 'missing' | 'failed' | 'busy';

/** The events after a moment are listed for this time, and up to this number. */
const UPCOMING_WINDOW_MS = 600_000;
const UPCOMING_EVENTS_MAX = 200;

/** Returns the time just before a change. Moments have whole milliseconds. */
const justBefore = (changeMs: number | undefined): number | undefined =>
  changeMs === undefined ? undefined : Math.ceil(changeMs) - 1;

const firstTime = async (changes: AsyncGenerator<ClusterEvent>): Promise<number | undefined> =>
  (await changes.next()).value?.atMs;

/** Returns true if the cluster has been healthy at some time since the recording console was opened. */
const wasEverHealthy = ({ events, facts }: Moment): boolean =>
  events.some(
    ({ subject, to, atMs }) => subject.kind === 'cluster' && to === 'ok' && atMs >= facts.startedAtMs,
  );

/** Describes the first failure in this moment of something that worked before, preferring a root cause. */
const firstFailureText = (moment: Moment): string => {
  const { changes, cluster } = moment;
  // A node that stops answering is briefly unknown before it is down, so a change from unknown may be a new failure.
  const wasHealthy = wasEverHealthy(moment);
  const failures = changes
    .filter(({ subject, from = 'unknown', to }) => {
      return subject.kind !== 'cluster' && (wasHealthy || from !== 'unknown') && isProblemVerdict(to);
    })
    .toReversed();
  const isRootCause = (change: ClusterEvent): boolean =>
    cluster.causes.some(({ subjects }) => subjects.map(subjectName).includes(eventSubject(change)));
  const first = failures.find(isRootCause) ?? failures[0];
  return first === undefined
    ? 'the fault is older than the recording'
    : `${eventSubject(first)} changed first: ${first.to}, ${first.reason}`;
};

/**
 * Expires notices by a timer, because time stands still in a paused moment and a notice covers the key hints. Returns a
 * function that stops this.
 */
export const expireNotices = (store: AppStore): (() => void) => {
  let timer: NodeJS.Timeout | undefined;
  const unsubscribe = store.subscribe(({ ui: { notice } }, previous) => {
    if (notice === previous.ui.notice) return;
    clearTimeout(timer);
    if (notice === undefined) return;
    timer = setTimeout(() => store.dispatch({ kind: 'notice-expired', notice }), NOTICE_MS);
    // The timer must not keep a closed console alive.
    timer.unref();
  });
  return () => {
    unsubscribe();
    clearTimeout(timer);
  };
};

export const createPlayer = ({ open, store, clock, speed, returnToLive }: PlayerOptions) => {
  let playback = new AbortController();

  const showNotice = (text: string): void => store.dispatch({ kind: 'notice', text, tone: 'info' });
  const show = (moment: Moment, { isPaused }: { isPaused: boolean }): void =>
    store.dispatch({
      kind: 'moment',
      moment: { ...moment, events: moment.events.map(renumberByTime) },
      isHeld: isPaused,
    });
  /** Loads the events and actions that follow a paused moment, after that moment is on the screen. */
  const showUpcomingEvents = async (
    recording: Recording,
    { nowMs }: Moment,
    signal: AbortSignal,
  ): Promise<void> => {
    const events: ClusterEvent[] = [];
    for await (const change of recording.changes({ fromMs: nowMs + 1, toMs: nowMs + UPCOMING_WINDOW_MS })) {
      events.unshift(renumberByTime(change));
      if (events.length === UPCOMING_EVENTS_MAX || signal.aborted) break;
    }
    // The last moment of this period also has the results of the actions within it.
    const last = signal.aborted
      ? undefined
      : await recording.at(events[0]?.atMs ?? nowMs + UPCOMING_WINDOW_MS);
    const rollouts = last?.rollouts ?? [];
    const actions = operatorActionsOf([], actionsOf(rollouts), rollouts).filter(({ atMs }) => atMs > nowMs);
    if (!signal.aborted && isPaused()) store.dispatch({ kind: 'later', events, operatorActions: actions });
  };
  /** Warns when the wanted time was not recorded, because the last moment before it may be outdated. */
  const warnOfGap = (moment: Moment, wantedMs: number): void => {
    if (wantedMs - moment.nowMs <= GAP_MS) return;
    const [wantedTime, foundTime] = [wantedMs, moment.nowMs].map((atMs) =>
      formatDateTime(atMs, moment.timeZone),
    );
    showNotice(`nothing was recorded at ${wantedTime}; this is ${foundTime}`);
  };
  const isPaused = (): boolean => store.getState().pausedData !== undefined;

  /** Resolves when the operator resumes the playback. */
  const untilResumed = (signal: AbortSignal): Promise<void> =>
    new Promise((resolve) => {
      const end = (): void => {
        unsubscribe();
        resolve();
      };
      const unsubscribe = store.subscribe(() => {
        if (!isPaused()) end();
      });
      signal.addEventListener('abort', end, { once: true });
    });

  /**
   * Shows a moment at `dueMs`, or after the operator's pause. Resolves with that time, or with undefined if aborted.
   */
  const showWhenDue = async (
    moment: Moment,
    dueMs: number,
    signal: AbortSignal,
  ): Promise<number | undefined> => {
    await pause(Math.max(0, dueMs - clock.monotonic()), signal);
    if (signal.aborted) return undefined;
    const wasPaused = isPaused();
    if (wasPaused) await untilResumed(signal);
    if (signal.aborted) return undefined;
    show(moment, { isPaused: false });
    return wasPaused ? clock.monotonic() : dueMs;
  };

  const playAfter = async (recording: Recording, atMs: number, signal: AbortSignal): Promise<void> => {
    // The following moments are read only when playback resumes, because most operators jump again instead.
    if (isPaused()) await untilResumed(signal);
    // `recordedMs` is on the recording's clock, and `displayedAtMs` on this process's monotonic clock.
    let last = { recordedMs: atMs, displayedAtMs: clock.monotonic() };
    for await (const moment of recording.moments({ fromMs: atMs + 1 })) {
      const waitMs = Math.min(GAP_MS, Math.max(0, moment.nowMs - last.recordedMs)) / speed;
      const displayedAtMs = await showWhenDue(moment, last.displayedAtMs + waitMs, signal);
      if (displayedAtMs === undefined) return;
      last = { recordedMs: moment.nowMs, displayedAtMs };
    }
    if (signal.aborted) return;
    if (returnToLive === undefined) showNotice('the recording ends here');
    else returnToLive();
  };

  const playFrom = (
    recording: Recording,
    from: Moment,
    { startsPaused }: { startsPaused: boolean },
  ): void => {
    playback.abort();
    playback = new AbortController();
    const { signal } = playback;
    show(from, { isPaused: startsPaused });
    if (startsPaused) void showUpcomingEvents(recording, from, signal);
    playAfter(recording, from.nowMs, signal).catch((error: unknown) => {
      if (!signal.aborted) showNotice(`the rest of the recording cannot be read: ${reasonIn(error)}`);
    });
  };

  const destinationMs = async (recording: Recording, to: TravelDestination): Promise<number | undefined> => {
    const { nowMs, pausedData, timeZone } = store.getState();
    const displayedMs = pausedData?.nowMs ?? nowMs;
    if (to === 'previous-change')
      return justBefore(await firstTime(recording.changesNewestFirst(displayedMs)));
    if (to === 'next-change') return firstTime(recording.changes({ fromMs: Math.floor(displayedMs) + 1 }));
    // A replay starts before the incident, so the last incident is used if there is none at the current time.
    if (to === 'incident-start')
      return (
        (await findIncidentAt(recording, displayedMs)).fromMs ??
        (await findIncidentAt(recording, recording.toMs)).fromMs
      );
    if (to === 'now') return recording.toMs;
    if ('beforeMs' in to) return justBefore(to.beforeMs);
    return lastTimeOfDay(to.ofDayMs, recording, timeZone);
  };

  const notFoundText = (recording: Recording, to: TravelDestination): string => {
    const [problem] = recording.problems;
    if (problem !== undefined) return `not found, but a part cannot be read: ${problem}`;
    if (to === 'previous-change') return 'nothing had changed before this';
    if (to === 'next-change') return 'nothing changes after this';
    if (to === 'incident-start') return 'nothing was wrong, as far as it was recorded';
    const { timeZone } = store.getState();
    const [from, until] = [recording.fromMs, recording.toMs].map((atMs) => formatDateTime(atMs, timeZone));
    return `not recorded: the recording covers ${from} to ${until}`;
  };

  const travelIn = async (recording: Recording, to: TravelDestination): Promise<JumpResult> => {
    const atMs = await destinationMs(recording, to);
    const moment = atMs === undefined ? undefined : await recording.at(atMs);
    if (moment === undefined || atMs === undefined) {
      showNotice(notFoundText(recording, to));
      return 'missing';
    }
    playFrom(recording, moment, { startsPaused: true });
    if (to === 'incident-start') showNotice(firstFailureText(moment));
    warnOfGap(moment, atMs);
    return 'displayed';
  };

  /** Only one jump runs at a time, because a key that is held down would otherwise start many. */
  let isTravelling = false;
  /** Jumps to another moment and pauses there. */
  const travel = async (to: TravelDestination): Promise<JumpResult> => {
    if (isTravelling) return 'busy';
    isTravelling = true;
    try {
      return await travelIn(await open(), to);
    } catch (error) {
      showNotice(`the past cannot be shown: ${reasonIn(error)}`);
      return 'failed';
    } finally {
      isTravelling = false;
    }
  };
  const stopNotices = expireNotices(store);
  /** Handles the `travel` effect. Unlike `travel` above, it can also return to the live view. */
  const onTravel: EffectHandlers['travel'] = async ({ to }) => {
    if (to === 'now' && returnToLive !== undefined) return returnToLive();
    // Stepping past the last change returns to the live view.
    if ((await travel(to)) === 'missing' && to === 'next-change') returnToLive?.();
  };

  return {
    travel,
    onTravel,
    /** Starts the playback at this moment. */
    play: (recording: Recording, from: Moment): void => {
      playFrom(recording, from, { startsPaused: false });
      const [problem] = recording.problems;
      if (problem !== undefined) showNotice(`a part cannot be read: ${problem}`);
    },
    stop: () => {
      stopNotices();
      playback.abort();
    },
  };
};
