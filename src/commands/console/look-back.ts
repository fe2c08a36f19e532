/**
 * Shows recorded moments in a live console. Polling, recording, alerts and running actions continue in the background,
 * because they use only the live store.
 */

import { rolloutName, rolloutText } from '../../act/plan/rollout-text.ts';
import type { App } from '../../app/app.ts';
import type { TerminalEffectKind } from '../../app/effects.ts';
import type { Journals } from '../../app/journals.ts';
import type { Endings } from '../../history/recording/spans.ts';
import type { Clock } from '../../lib/clock.ts';
import { hasEnded } from '../../model/actions/rollouts.ts';
import { pick } from '../../model/pick.ts';
import { share } from '../../model/share.ts';
import { type Destination, type EffectHandlers, runEffect } from '../../state/effects.ts';
import { pastOf, presentOf } from '../../state/past.ts';
import type { ScreenStore } from '../../state/screen-store.ts';
import { type AppStore, createStoreFrom } from '../../state/store.ts';

/** A notice appears if the search takes longer than this. Searching a day of many nodes takes seconds. */
const SLOW_MS = 500;

/** The modules take as long to load as the first jump itself, so they are preloaded this long after the start. */
const LOAD_AFTER_MS = 5000;
const load = () => Promise.all([import('../../history/recording/reader.ts'), import('../replay/player.ts')]);

/** Returns the `travel` handler for the live store. `terminal`: the only effects that a recorded moment may run. */
export const lookBackOn = (
  screen: ScreenStore,
  { store, config }: Pick<App, 'store' | 'config'>,
  clock: Clock,
  journals: Pick<Journals, 'read'>,
  terminal: Partial<EffectHandlers<TerminalEffectKind>>,
): EffectHandlers<'travel'> & { readonly stop: () => void } => {
  const endings: Endings = new Map();
  /** Set while a recorded moment is shown or searched for. */
  let leave: (() => void) | undefined;
  let hasLookedBack = false;

  /** Forwards the present status, notices and journals to the store of the past. */
  const follow = (past: AppStore): (() => void) =>
    store.subscribe((state, before) => {
      const { now } = past.getState();
      const next = presentOf(state);
      if (share(now, next) !== now) past.dispatch({ kind: 'loaded', data: { now: next } });
      for (const { id } of now?.running ?? []) {
        const ended = state.rollouts.find((one) => one.id === id && hasEnded(one));
        const text = ended && `now: ${rolloutName(ended.plan)}: ${rolloutText(ended)}`;
        if (text !== undefined) past.dispatch({ kind: 'notice', text, tone: 'info' });
      }
      past.dispatch({ kind: 'loaded', data: pick(state, 'journals', 'manualActs') });
      const { notice } = state.ui;
      const isBad = notice?.tone === 'bad' && notice !== before.ui.notice;
      if (isBad) past.dispatch({ kind: 'notice', text: `now: ${notice.text}`, tone: 'bad' });
    });

  const enter = async (to: Destination): Promise<void> => {
    const past = createStoreFrom(pastOf(store.getState()));
    const unfollow = follow(past);
    let stop = (): void => {};
    const end = (): void => {
      stop();
      unfollow();
      if (leave === end) leave = undefined;
    };
    leave = end;
    const [{ openRecording }, { createPlayer }] = await load();
    const player = createPlayer({
      store: past,
      clock,
      speed: 1,
      open: () => openRecording([config().record.directory], { known: endings, nowMs: clock.now() }),
      toNow: () => {
        // The operator may have left during the search, and may be viewing another moment by now.
        if (leave !== end) return;
        if (store.getState().held !== undefined) store.dispatch({ kind: 'command', command: 'pause' });
        store.dispatch({ kind: 'look-as', ui: past.getState().ui });
        screen.show(undefined);
        end();
      },
    });
    // The store of the past gets no handlers that can change a node.
    const unlisten = past.onEffect((effect) => runEffect({ ...terminal, travel: player.onTravel }, effect));
    stop = () => {
      unlisten();
      player.stop();
    };
    const slow = setTimeout(() => {
      store.dispatch({ kind: 'notice', text: 'searching the recording', tone: 'info' });
    }, SLOW_MS);
    const isFound = (await player.travel(to)) === 'there';
    clearTimeout(slow);
    // Reading the journals of many nodes is slow too, so it starts only after the moment was found.
    void journals.read();
    const { ui, logs } = store.getState();
    // A dialog, the palette or a log that was opened meanwhile is not replaced by the past.
    const isBusy = ui.dialog !== undefined || ui.palette !== undefined || ui.away || logs !== undefined;
    if (isFound && !isBusy) {
      hasLookedBack = true;
      store.dispatch({ kind: 'loaded', data: { earlier: undefined } });
      past.dispatch({ kind: 'look-as', ui });
      screen.show(past);
      return;
    }
    end();
    const { notice } = past.getState().ui;
    if (!isFound && notice !== undefined) store.dispatch({ kind: 'notice', ...notice });
  };

  /** Loads the last incident and the actions from before the console was opened. */
  const reportEarlier = async (): Promise<void> => {
    const [{ earlierActs, earlierTrouble }] = await Promise.all([import('./earlier.ts'), load()]);
    const { inventory, facts } = store.getState();
    const { audit, record } = config();
    const acts = await earlierActs(audit.file, inventory, facts.startedAtMs);
    if (acts.length > 0) store.dispatch({ kind: 'loaded', data: { earlierActs: acts } });
    const trouble = await earlierTrouble(record.directory, endings, clock.now());
    if (trouble !== undefined && !hasLookedBack)
      store.dispatch({ kind: 'loaded', data: { earlier: trouble } });
  };

  const early = setTimeout(() => void reportEarlier().catch(() => {}), LOAD_AFTER_MS).unref();
  return {
    travel: ({ to }) => {
      if (leave === undefined) void enter(to);
    },
    stop: () => {
      clearTimeout(early);
      leave?.();
    },
  };
};
