/**
 * Gives a live console the past from before its start: actions, events, incidents, and the samples of its graphs. All of
 * that is read in the background, newest first. Samples come from the recording, and else from the access logs.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import { isOfCluster } from '../../act/audit/records.ts';
import { readRecentAudit } from '../../act/audit-file/read.ts';
import type { App } from '../../app/app.ts';
import { readRequestSamples } from '../../app/past-requests.ts';
import type { EndedIncident } from '../../history/incident/incident-times.ts';
import { type OperatorAction, operatorActionsOf } from '../../history/incident/operator-actions.ts';
import { findRecentIncidents, RECENT_MS } from '../../history/recording/find-incidents.ts';
import { renumberByTime } from '../../history/recording/moment.ts';
import { openRecording, type Recording } from '../../history/recording/reader.ts';
import type { FileSummaryCache } from '../../history/recording/spans.ts';
import type { Clock } from '../../lib/clock.ts';
import type { ClusterEvent } from '../../model/cluster.ts';
import { pick } from '../../model/collections.ts';
import type { Inventory } from '../../model/inventory.ts';
import { activeIncidentOf } from '../../model/lookup.ts';
import { SMALL_CLUSTER_NODES } from '../../model/topology/check-schedule.ts';
import type { AppState, TimedSample } from '../../state/state.ts';
import { graphSpanOf, SAMPLE_MS, SPANS, spanMs, takeSample } from '../../state/trends.ts';

const [MINUTES_MS = 0, HOUR_MS = 0, DAY_MS = 0] = SPANS.map(spanMs);
const EVENTS_MAX = 500;
/** A request figure describes the last half minute, so samples this far apart miss no peak. */
const PEAK_STEP_MS = 30_000;

/** The actions on this cluster before `untilMs`, newest first; empty without an audit. */
export const readEarlierActions = async (
  file: string,
  inventory: Inventory,
  untilMs: number,
): Promise<readonly OperatorAction[]> => {
  const { entries } = await readRecentAudit(file).catch(() => ({ entries: [] }));
  const recentEntries = entries.filter(
    (entry) => isOfCluster(entry, inventory) && entry.atMs < untilMs && entry.atMs >= untilMs - RECENT_MS,
  );
  // The steps of a rollout are omitted, because the rollout itself is listed.
  return operatorActionsOf(recentEntries, [], [])
    .filter(({ partOf }) => partOf === undefined)
    .toReversed();
};

/** Every console begins by finding its subjects healthy, which is no news. */
const isFirstLook = ({ from = 'unknown', to, evidence }: ClusterEvent): boolean =>
  evidence === undefined && from === 'unknown' && (to === 'ok' || to === 'unknown');

/** The recorded events before `untilMs`, newest first. */
const readEarlierEvents = async (recording: Recording, untilMs: number): Promise<readonly ClusterEvent[]> => {
  const events: ClusterEvent[] = [];
  for await (const event of recording.changesNewestFirst(untilMs - 1)) {
    if (event.atMs < untilMs - RECENT_MS || events.length === EVENTS_MAX) break;
    if (!isFirstLook(event)) events.push(renumberByTime(event));
  }
  return events;
};

const MAX_REST_MS = 1000;

/**
 * Returns a function to call between two pieces of work. It rests twice as long as the last piece has stalled this
 * process, which would otherwise fall behind with its polls.
 */
const createRest = ({ monotonic, activeMs }: Clock): (() => Promise<void>) => {
  const stalledMs = (): number => monotonic() - activeMs();
  let beforeMs = stalledMs();
  return async () => {
    await sleep(Math.min(MAX_REST_MS, Math.max(0, 2 * (stalledMs() - beforeMs))));
    beforeMs = stalledMs();
  };
};

type HistoryApp = Pick<App, 'store' | 'config' | 'collect' | 'connections'>;

/** Whether the recording has each minute of the hour before `untilMs`. */
const coversHour = (recording: Recording | undefined, untilMs: number): boolean =>
  Array.from({ length: HOUR_MS / 60_000 }, (_, index) => untilMs - (index + 1) * 60_000).every((atMs) =>
    recording?.covers(atMs),
  );

/** Whether the first reading of the access logs is over on each node that ssh reaches. */
const hasReadLogs = ({ facts, topology }: AppState): boolean =>
  topology.services.length > 0 &&
  facts.traffic.size > 0 &&
  [...facts.connections].every(([node, { state }]) => state !== 'up' || facts.traffic.has(node));

/** Starts loading. `hasOpenedPast` says whether the operator has looked at the past. Returns a function that stops. */
export const loadRecentHistory = (
  app: HistoryApp,
  clock: Clock,
  cache: FileSummaryCache,
  hasOpenedPast: () => boolean,
): (() => void) => {
  const { store, config } = app;
  const { startedAtMs } = store.getState().facts;
  const closing = new AbortController();
  const { signal } = closing;
  const rest = createRest(clock);
  const open = (): Promise<Recording | undefined> =>
    openRecording([config().record.directory], { cache, nowMs: clock.now() }).catch(() => undefined);
  const addSamples = (samples: readonly TimedSample[]): void => {
    if (samples.length > 0 && !signal.aborted) store.dispatch({ kind: 'past-samples', samples });
  };

  /** Far from the present, only the files with events are sampled closely. Of the others, the first moment is enough. */
  const stepMsAt = (untilMs: number, hasChanges: boolean): number => {
    if (startedAtMs - untilMs < MINUTES_MS) return SAMPLE_MS;
    return hasChanges || startedAtMs - untilMs < HOUR_MS ? PEAK_STEP_MS : Infinity;
  };
  const loadSamples = async (fromMs: number, toMs: number): Promise<void> => {
    let samples: TimedSample[] = [];
    for await (const { state, ...period } of (await open())?.samples({ fromMs, toMs }, stepMsAt) ?? []) {
      if (signal.aborted) return;
      // Each file is shown as soon as the next older one begins.
      if (period.fromMs < (samples.at(-1)?.fromMs ?? 0)) {
        addSamples(samples);
        samples = [];
      }
      const recorded = pick(state, 'topology', 'facts', 'cluster', 'nowMs');
      samples.push({ ...period, figures: takeSample({ ...store.getState(), ...recorded }) });
      await rest();
    }
    addSamples(samples);
  };

  /** Loads the incidents that have ended since the last call. */
  const loadIncidents = async (): Promise<readonly EndedIncident[]> => {
    const { pastIncidents: known = [] } = store.getState();
    const recording = await open();
    if (recording === undefined) return [];
    const at: Recording['at'] = (atMs) => recording.at(atMs).finally(rest);
    const found: EndedIncident[] = [];
    const sinceMs = known[0]?.toMs ?? startedAtMs - RECENT_MS;
    for await (const incident of findRecentIncidents({ ...recording, at }, clock.now(), sinceMs)) {
      if (signal.aborted) break;
      found.push(incident);
      store.dispatch({ kind: 'loaded', data: { pastIncidents: [...found, ...known] } });
      const isLast = found.length === 1 && incident.fromMs < startedAtMs && !hasOpenedPast();
      if (isLast && known.length === 0)
        store.dispatch({ kind: 'loaded', data: { earlierIncident: incident } });
    }
    return found;
  };

  const loadRecorded = async (): Promise<void> => {
    const actions = await readEarlierActions(config().audit.file, store.getState().inventory, startedAtMs);
    if (actions.length > 0) store.dispatch({ kind: 'loaded', data: { earlierActions: actions } });
    const recording = await open();
    if (recording === undefined) return;
    const earlierEvents = await readEarlierEvents(recording, startedAtMs);
    if (earlierEvents.length > 0) store.dispatch({ kind: 'loaded', data: { earlierEvents } });
    await loadSamples(startedAtMs - MINUTES_MS, startedAtMs);
    await loadIncidents();
  };

  const loadRequests = async (): Promise<void> => {
    if (coversHour(await open(), startedAtMs)) return;
    addSamples(await readRequestSamples(app, { withinMs: HOUR_MS, untilMs: startedAtMs }, signal));
  };

  /** A gap in the graphs means nothing while a reading runs. One that fails leaves a gap, and is reported elsewhere. */
  let runningCount = 0;
  const countRunning = (change: number): void => {
    runningCount += change;
    if (!signal.aborted) store.dispatch({ kind: 'loaded', data: { isReadingPast: runningCount > 0 } });
  };
  const announce = async (reading: Promise<unknown>): Promise<void> => {
    // The store is still notifying its subscribers.
    await Promise.resolve();
    countRunning(1);
    await reading.catch(() => {});
    countRunning(-1);
  };
  /** The readings of the recording run one after the other. */
  let queue: Promise<void> = Promise.resolve();
  const enqueue = (load: () => Promise<unknown>): void => {
    queue = announce(queue.then(load));
  };
  const pending = new Map<(state: AppState) => boolean, () => void>([
    [
      (state) => graphSpanOf(state) !== SPANS[0],
      () => enqueue(() => loadSamples(startedAtMs - HOUR_MS, startedAtMs - MINUTES_MS)),
    ],
    [
      (state) => graphSpanOf(state) === SPANS[2],
      () => enqueue(() => loadSamples(startedAtMs - DAY_MS, startedAtMs - HOUR_MS)),
    ],
    [
      // In a large cluster, the nodes are asked only once the operator wants a longer span.
      (state) =>
        state.mode.source === 'live' &&
        hasReadLogs(state) &&
        (state.inventory.nodes.length <= SMALL_CLUSTER_NODES || graphSpanOf(state) !== SPANS[0]),
      () => void announce(loadRequests()),
    ],
  ]);
  const startDueLoads = (state: AppState): void => {
    for (const [isDue, start] of pending) if (isDue(state) && pending.delete(isDue)) start();
  };
  const unsubscribe = store.subscribe((state, before) => {
    startDueLoads(state);
    // The end of the incident must reach the recording first.
    if (activeIncidentOf(before.cluster) && !activeIncidentOf(state.cluster))
      setTimeout(() => signal.aborted || enqueue(loadIncidents), SAMPLE_MS).unref();
  });
  enqueue(loadRecorded);
  startDueLoads(store.getState());
  return () => {
    unsubscribe();
    closing.abort();
  };
};
