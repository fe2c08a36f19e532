/**
 * The rows of the key table that work in all or most views: navigation, pausing, quitting, and moving through the
 * past, which is a recording of the cluster. A row's `enabled` returns true or the reason why the key is disabled, and
 * a row without `chords` is only in the command palette.
 */

import { verbPhrase } from '../../../model/actions/action-name.ts';
import { pick } from '../../../model/collections.ts';
import { canLogInAgain } from '../../../model/lookup.ts';
import { displayedCluster, nextStepsOf } from '../../derived.ts';
import type { TravelDestination } from '../../effects.ts';
import { startReading, toggleFollow } from '../../logs/reduce.ts';
import { MAIN_VIEW_SPECS, MAIN_VIEWS, type MainView } from '../../main-views.ts';
import { moveCursor, moveToFirstRow, pageStep } from '../../move.ts';
import { newsOf } from '../../news.ts';
import { type StateChange, withEffect, withTerminalHandover, withUi } from '../../outcome.ts';
import { runningRollout, toggleRolloutPause } from '../../rollouts.ts';
import { rowText } from '../../row-text.ts';
import { selectedEvent } from '../../rows.ts';
import { type AppState, displayedData, topFrame } from '../../state.ts';
import { hasBootToShow, showEvents, showView, stepBack, toggleHelp } from '../../view-stack.ts';
import { INPUT_SCOPES, type KeyRow } from '../binding.ts';
import { needsNoRunningAction, needsRecording } from '../conditions.ts';

const EVERY_SCOPE = ['view', ...INPUT_SCOPES] as const;

/** The views that show the cluster, now or in the past. */
const CLUSTER_VIEWS = [...MAIN_VIEWS, 'steps', 'detail', 'action', 'impact'] as const;

/** This key comes first in the footer while a login is refused, because no action can run on that node. */
export const LOG_IN_KEY: KeyRow<'log-in'> = {
  chords: [],
  command: 'log-in',
  scopes: ['view'],
  title: 'log in',
  help: 'Try the refused logins again. ssh asks for a code or a password, once for all nodes behind a jump host.',
  footer: true,
  when: ({ mode, cluster }) =>
    mode.source !== 'past' && [...cluster.nodes.values()].some(({ connection }) => canLogInAgain(connection)),
  run: (state) => withTerminalHandover(state, { kind: 'log-in' }),
};

const moveKey = <const Name extends string>(
  chords: KeyRow['chords'],
  command: Name,
  title: string,
  help: string,
  run: KeyRow['run'],
): KeyRow<Name> => ({ chords, command, kind: 'move', scopes: ['view'], title, help, run });

const goToTime = (to: TravelDestination) => (state: AppState) => withEffect(state, { kind: 'travel', to });

const needsPast = ({ mode }: AppState): true | string =>
  mode.source === 'past' || 'the present is shown; {previous-change} goes back in time';

/** Goes one step back. When nothing else is left to close, that step leads from the past to now. */
const goBack = (state: AppState): StateChange => {
  const nextState = stepBack(state);
  return nextState === state && state.liveStatus !== undefined ? goToTime('now')(state) : nextState;
};

/**
 * Toggles the pause of the running rollout, or else of the open log, or else of the screen. A paused screen is always
 * resumed first, so that nobody controls a rollout based on outdated data.
 */
const pause = (state: AppState): StateChange => {
  if (state.pausedData !== undefined) return { ...state, pausedData: undefined };
  const rollout = runningRollout(state);
  if (rollout !== undefined) return toggleRolloutPause(state, rollout);
  if (state.logs !== undefined) return toggleFollow(state, state.logs);
  const times = pick(state, 'nowMs', 'bootSinceMs', 'healthySinceMs');
  return {
    ...state,
    pausedData: { ...pick(state, 'facts', 'cluster', 'fleet', 'events', 'trends'), ...times },
  };
};

const pauseTitle = (state: AppState): string => {
  if (state.pausedData !== undefined) return 'continue';
  const rollout = runningRollout(state);
  if (rollout !== undefined)
    return `${rollout.pendingRequest === 'pause' ? 'continue' : 'pause'} ${verbPhrase(rollout.plan.verb)}`;
  return state.logs?.pausedBuffer === undefined ? 'pause' : 'follow';
};

const copy = (state: AppState): StateChange => {
  const text = ['events', 'action'].includes(topFrame(state.ui).view) ? rowText(state) : undefined;
  if (text !== undefined) return { state, effects: [{ kind: 'copy', text }], notice: `Copied: ${text}` };
  const { cluster } = displayedData(state);
  return {
    state,
    effects: [{ kind: 'copy-diagnosis', cluster, news: newsOf(state) }],
    notice: 'Copied the diagnosis.',
  };
};

export const GLOBAL_KEYS = [
  {
    chords: ['esc'],
    command: 'back',
    scopes: ['view'],
    title: 'back',
    help: 'Return to the previous view. In the home view, each press clears one of these: the result of an action, the marks, the filter and the sort order. The last press returns from the past.',
    footer: ({ ui }) => ui.stack.length > 1,
    run: goBack,
  },
  {
    chords: [':'],
    command: 'palette',
    kind: 'move',
    scopes: ['view'],
    title: 'palette',
    help: 'Find any action, view, service, node or step by a few letters, and run it or go there.',
    footer: true,
    run: (state) => withUi(state, { palette: { text: '', selectedId: undefined } }),
  },
  {
    chords: ['p'],
    command: 'pause',
    scopes: ['view'],
    title: 'pause',
    help: 'Pause or continue a running rollout after its current step. Without a rollout, pause or continue the screen or the log; data are still collected.',
    footer: true,
    titleNow: pauseTitle,
    run: pause,
  },
  {
    chords: ['<'],
    command: 'previous-change',
    kind: 'move',
    scopes: CLUSTER_VIEWS,
    title: 'earlier change',
    help: 'Show the past: the moment before the last change, or before the selected event. Press again for the change before that. In the palette, @03:10 goes to that time.',
    footer: 'past',
    enabled: needsRecording,
    run: (state) => {
      const event = selectedEvent(state);
      return goToTime(event === undefined ? 'previous-change' : { beforeMs: event.atMs })(state);
    },
  },
  {
    chords: ['>'],
    command: 'next-change',
    kind: 'move',
    scopes: CLUSTER_VIEWS,
    title: 'later change',
    help: 'In the past: go to the next change. {pause} plays on from there.',
    footer: 'past',
    past: true,
    enabled: needsPast,
    run: goToTime('next-change'),
  },
  {
    chords: [],
    command: 'incident-start',
    scopes: CLUSTER_VIEWS,
    title: 'how it began',
    help: 'Show what came first: the moment when the present incident began, or the last one. {next-change} then shows what followed, change by change.',
    footer: 'past',
    enabled: needsRecording,
    run: goToTime('incident-start'),
  },
  {
    chords: [],
    command: 'now',
    scopes: CLUSTER_VIEWS,
    title: 'now',
    help: 'Return from the past to now. In a replay: go to the end.',
    footer: 'past',
    past: true,
    enabled: needsPast,
    titleNow: ({ mode, liveStatus }) => mode.source === 'past' && liveStatus === undefined && 'end',
    run: goToTime('now'),
  },
  {
    chords: ['c'],
    command: 'copy',
    scopes: CLUSTER_VIEWS,
    title: 'copy',
    help: 'Copy the whole diagnosis to the clipboard, as text for a chat. In the events: the selected one. This works in remote sessions and tmux (OSC 52).',
    footer: (state) => displayedData(state).cluster.verdict !== 'ok',
    run: copy,
  },
  {
    chords: [],
    command: 'next-steps',
    scopes: ['view'],
    title: 'next steps',
    help: 'Open the next steps: the actions that would fix what is broken, in the best order.',
    when: (state) => displayedCluster(state).verdict !== 'ok' || nextStepsOf(state).length > 0,
    run: (state) => showView(state, 'steps'),
  },
  {
    chords: [],
    command: 'impact',
    scopes: ['view'],
    title: 'impact',
    synonyms: ['flow', 'users'],
    help: 'Open the impact: which functions users have, why others fail, and where a request stops.',
    when: (state) => displayedCluster(state).capabilities.length + state.topology.flow.length > 0,
    run: (state) => showView(state, 'impact'),
  },
  ...MAIN_VIEWS.map(
    (view, index): KeyRow<`view-${MainView}`> => ({
      chords: [String(index + 1)],
      command: `view-${view}`,
      kind: 'tab',
      scopes: ['view'],
      ...MAIN_VIEW_SPECS[view],
      when: view === 'first-boot' ? hasBootToShow : undefined,
      run: (state) =>
        view === 'events' ? withEffect(showEvents(state), { kind: 'read-journals' }) : showView(state, view),
    }),
  ),
  moveKey(['j', 'down'], 'move-down', 'down', 'Move down one row.', (state) => moveCursor(state, 1)),
  moveKey(['k', 'up'], 'move-up', 'up', 'Move up one row.', (state) => moveCursor(state, -1)),
  moveKey(
    ['g', 'home'],
    'move-first',
    'first',
    'Go to the first row. In the events: follow new ones.',
    moveToFirstRow,
  ),
  moveKey(['G', 'end'], 'move-last', 'last', 'Go to the last row. In a log: follow new lines.', (state) =>
    state.logs?.mode === 'earlier' && topFrame(state.ui).view === 'logs'
      ? startReading(state, state.logs.subject, 'latest')
      : moveCursor(state, Infinity),
  ),
  moveKey(['pagedown'], 'page-down', 'page down', 'Move down one page.', (state) =>
    moveCursor(state, pageStep(state)),
  ),
  moveKey(['pageup'], 'page-up', 'page up', 'Move up one page.', (state) =>
    moveCursor(state, -pageStep(state)),
  ),
  {
    chords: ['?'],
    command: 'help',
    scopes: ['view'],
    title: 'help',
    help: 'List all keys, and say why some are not available now.',
    footer: true,
    run: toggleHelp,
  },
  {
    chords: ['q'],
    command: 'close',
    scopes: ['view'],
    title: 'close',
    help: 'Close this view. In the home view, that quits, unless an action is running.',
    enabled: (state) => state.ui.stack.length > 1 || needsNoRunningAction(state),
    run: (state) => (state.ui.stack.length > 1 ? goBack(state) : withEffect(state, { kind: 'quit' })),
  },
  {
    chords: ['ctrl-c'],
    command: 'quit',
    scopes: EVERY_SCOPE,
    title: 'quit',
    synonyms: ['exit'],
    help: 'Quit from anywhere. Actions that were sent continue on the node.',
    run: (state) => withEffect(state, { kind: 'quit' }),
  },
  {
    chords: ['ctrl-z'],
    command: 'suspend',
    scopes: EVERY_SCOPE,
    title: 'suspend',
    help: 'Suspend the console and return to the shell; `fg` continues it. Nothing is watched meanwhile.',
    run: (state) => withTerminalHandover(state, { kind: 'suspend' }),
  },
] as const satisfies readonly KeyRow[];
