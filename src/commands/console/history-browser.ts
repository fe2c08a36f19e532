/**
 * Shows recorded moments in a live console. The `travel` effect requests a jump to such a moment, which is played into
 * a second store that the screen then displays. Polling, recording, alerts and running actions continue in the
 * background, because they use only the live store.
 */

import { rolloutName, rolloutText } from '../../act/plan/rollout-text.ts';
import type { App } from '../../app/app.ts';
import type { TerminalEffectKind } from '../../app/effects.ts';
import type { Journals } from '../../app/journals.ts';
import type { FileSummaryCache } from '../../history/recording/spans.ts';
import type { Clock } from '../../lib/clock.ts';
import { hasEnded } from '../../model/actions/rollouts.ts';
import { pick } from '../../model/collections.ts';
import { reuseIfEqual } from '../../model/structural-sharing.ts';
import { type EffectHandlers, runEffect, type TravelDestination } from '../../state/effects.ts';
import { createPastState, liveStatusOf } from '../../state/past.ts';
import type { ScreenStore } from '../../state/screen-store.ts';
import { type AppStore, createStoreFrom } from '../../state/store.ts';

/** A notice appears if the search takes longer than this. Searching a day of many nodes takes seconds. */
const SLOW_SEARCH_MS = 500;

/** Reading the past must not delay the first verdict, so it begins once the cluster is healthy, or after this time. */
const LOAD_AFTER_MS = 5000;
/** The modules take as long to load as the first jump itself, so they are loaded together with the past. */
const loadModules = () =>
  Promise.all([import('../../history/recording/reader.ts'), import('../replay/player.ts')]);

/**
 * Returns the `travel` handler for the live store. `terminalEffects`: the only effects that a recorded moment may run.
 */
export const createHistoryBrowser = (
  screen: ScreenStore,
  app: Pick<App, 'store' | 'config' | 'collect' | 'connections'>,
  clock: Clock,
  journals: Pick<Journals, 'read'>,
  terminalEffects: Partial<EffectHandlers<TerminalEffectKind>>,
): EffectHandlers<'travel'> & { readonly stop: () => void } => {
  const { store, config } = app;
  const recordingCache: FileSummaryCache = new Map();
  /** Set while a recorded moment is shown or searched for. */
  let closeCurrentVisit: (() => void) | undefined;
  let hasOpenedPast = false;

  /** Forwards the present status, notices and journals to the store of the past. */
  const forwardLiveState = (pastStore: AppStore): (() => void) =>
    store.subscribe((state, before) => {
      const { liveStatus: forwardedStatus } = pastStore.getState();
      const liveStatus = liveStatusOf(state);
      if (reuseIfEqual(forwardedStatus, liveStatus) !== forwardedStatus)
        pastStore.dispatch({ kind: 'loaded', data: { liveStatus } });
      for (const { id } of forwardedStatus?.running ?? []) {
        const endedRollout = state.rollouts.find((rollout) => rollout.id === id && hasEnded(rollout));
        const text = endedRollout && `now: ${rolloutName(endedRollout.plan)}: ${rolloutText(endedRollout)}`;
        if (text !== undefined) pastStore.dispatch({ kind: 'notice', text, tone: 'info' });
      }
      pastStore.dispatch({
        kind: 'loaded',
        data: pick(state, 'journals', 'manualActions', 'unreadableData'),
      });
      const { notice } = state.ui;
      const isNewError = notice?.tone === 'bad' && notice !== before.ui.notice;
      if (isNewError) pastStore.dispatch({ kind: 'notice', text: `now: ${notice.text}`, tone: 'bad' });
    });

  /** Searches the recording for the moment, and switches the screen to it if it is found. */
  const visitPast = async (destination: TravelDestination): Promise<void> => {
    const pastStore = createStoreFrom(createPastState(store.getState()));
    const stopForwarding = forwardLiveState(pastStore);
    let stopPlayer = (): void => {};
    const closeVisit = (): void => {
      stopPlayer();
      stopForwarding();
      if (closeCurrentVisit === closeVisit) closeCurrentVisit = undefined;
    };
    closeCurrentVisit = closeVisit;
    const [{ openRecording }, { createPlayer }] = await loadModules();
    const player = createPlayer({
      store: pastStore,
      clock,
      speed: 1,
      open: () => openRecording([config().record.directory], { cache: recordingCache, nowMs: clock.now() }),
      returnToLive: () => {
        // The operator may have left during the search, and may be viewing another moment by now.
        if (closeCurrentVisit !== closeVisit) return;
        if (store.getState().pausedData !== undefined) store.dispatch({ kind: 'command', command: 'pause' });
        // The live screen continues with the view that was open in the past.
        store.dispatch({ kind: 'copy-view-settings', ui: pastStore.getState().ui });
        screen.show(undefined);
        closeVisit();
      },
    });
    // The store of the past gets no handlers that can change a node.
    const stopHandlingEffects = pastStore.onEffect((effect) =>
      runEffect({ ...terminalEffects, travel: player.onTravel }, effect),
    );
    stopPlayer = () => {
      stopHandlingEffects();
      player.stop();
    };
    const slowNoticeTimer = setTimeout(() => {
      store.dispatch({ kind: 'notice', text: 'searching the recording', tone: 'info' });
    }, SLOW_SEARCH_MS);
    const isFound = (await player.travel(destination)) === 'displayed';
    clearTimeout(slowNoticeTimer);
    // Reading the journals of many nodes is slow too, so it starts only after the moment was found.
    void journals.read();
    const { ui, logs } = store.getState();
    // A dialog, the palette or a log that was opened meanwhile is not replaced by the past.
    const isBusy =
      ui.dialog !== undefined || ui.palette !== undefined || ui.isTerminalHandedOver || logs !== undefined;
    if (isFound && !isBusy) {
      hasOpenedPast = true;
      store.dispatch({ kind: 'loaded', data: { earlierIncident: undefined } });
      pastStore.dispatch({ kind: 'copy-view-settings', ui });
      screen.show(pastStore);
      return;
    }
    closeVisit();
    const { notice } = pastStore.getState().ui;
    if (!isFound && notice !== undefined) store.dispatch({ kind: 'notice', ...notice });
  };

  let isStopped = false;
  let stopLoading: (() => void) | undefined;
  const startLoading = async (): Promise<void> => {
    unsubscribe();
    clearTimeout(loadTimer);
    const [{ loadRecentHistory }] = await Promise.all([import('./recent-history.ts'), loadModules()]);
    if (!isStopped) stopLoading ??= loadRecentHistory(app, clock, recordingCache, () => hasOpenedPast);
  };
  const loadTimer = setTimeout(() => void startLoading(), LOAD_AFTER_MS).unref();
  const unsubscribe = store.subscribe(({ cluster }) => {
    if (cluster.headline.verdict === 'ok') void startLoading();
  });
  return {
    travel: ({ to }) => {
      if (closeCurrentVisit === undefined) void visitPast(to);
    },
    stop: () => {
      isStopped = true;
      unsubscribe();
      clearTimeout(loadTimer);
      stopLoading?.();
      closeCurrentVisit?.();
    },
  };
};
