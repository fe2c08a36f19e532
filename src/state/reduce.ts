/** Applies events to the state. The commands of keys are in keys/tables. */

import { rolloutName } from '../act/plan/rollout-text.ts';
import { evaluateCluster } from '../diagnose/evaluate.ts';
import { withFleet, withIncident } from '../diagnose/fleet/headline.ts';
import { lagOf, pausedMsOf } from '../facts/console-lag.ts';
import { applyObservations, carryOverFacts } from '../facts/fold-facts.ts';
import { diffEvents, isRepetition } from '../history/events.ts';
import { evidenceEvents } from '../history/evidence-events.ts';
import { targetName } from '../model/actions/action-name.ts';
import { singlePlanOf, withAction, withRollout } from '../model/actions/rollouts.ts';
import { pick } from '../model/collections.ts';
import { reuseIfEqual } from '../model/structural-sharing.ts';
import { expectedTargets, serviceByName } from '../model/topology/graph.ts';
import { autoSwitchBootView, cancelBootAutoClose } from './auto-boot.ts';
import { afterQuiet, dialogWithNewPlan, initialReasonField, withDialogFields } from './dialog.ts';
import type { AppEvent, EventOf } from './events.ts';
import { withHistoryEntry } from './input-history.ts';
import type { Command } from './keys/bindings.ts';
import { runClick, runWheel } from './keys/mouse.ts';
import { runCommand } from './keys/run-command.ts';
import { addLogBatches, closeLogs, reopenLogs } from './logs/reduce.ts';
import { maintenanceExpiryNotice } from './maintenance.ts';
import { pinCursorIfUsed } from './move.ts';
import { followNewOutage } from './new-outage.ts';
import { type Outcome, outcomeOf, type StateChange, withTopView, withUi } from './outcome.ts';
import { keepSelection, runChoice } from './palette.ts';
import { withLaterEvents, withViewSettings } from './past.ts';
import { withHeaderHistory } from './progress-banner.ts';
import { resolveTarget } from './resolve-target.ts';
import { rowIds } from './rows.ts';
import { cursorIndex, scrollToShow } from './selection.ts';
import { type AppState, type Dialog, type NoticeTone, topFrame } from './state.ts';
import { editText, typeText } from './text-input.ts';
import { withPastSamples, withTrends } from './trends.ts';

export const EVENTS_KEPT = 1000;

/** Evaluates the facts at the state's time and records an event for each change. */
const reevaluate = (state: AppState): AppState => {
  const { topology, inventory, options, facts, nowMs } = state;
  const evaluatedCluster = evaluateCluster({
    topology,
    inventory,
    facts,
    options,
    nowMs,
    // The incident of a fleet is not that of its directly watched nodes.
    previous: state.fleet ? { ...state.cluster, incident: undefined } : state.cluster,
  });
  const cluster =
    state.fleet === undefined ? evaluatedCluster : withFleet(evaluatedCluster, state.fleet, nowMs);
  const nextSeq = (state.events[0]?.seq ?? 0) + 1;
  const changes = diffEvents(state.cluster, cluster, nextSeq);
  const newEvents = [
    ...changes.filter((event) => !isRepetition(event, state.events)),
    ...evidenceEvents(state.cluster, cluster, state.events, nextSeq + changes.length),
  ];
  const notice = maintenanceExpiryNotice(state.cluster, cluster);
  return withHeaderHistory(state, {
    ...(notice === undefined ? state : withNotice(state, notice, 'info')),
    cluster,
    events:
      newEvents.length === 0
        ? state.events
        : [...newEvents.toReversed(), ...state.events].slice(0, EVENTS_KEPT),
  });
};

/** Applies a new configuration, and keeps the facts and marks that are still valid under it. */
const applyConfiguration = (
  state: AppState,
  { topology, inventory, options, mode }: EventOf<'configured'>,
): AppState => {
  const { lag } = state.options;
  const next = {
    ...state,
    mode,
    // Unchanged options stay the same object, so that cached verdicts remain valid.
    options: reuseIfEqual(state.options, lag === undefined ? options : { ...options, lag }),
  };
  if (topology === state.topology && inventory === state.inventory) return reevaluate(next);
  const nodes = { before: state.inventory.nodes, now: inventory.nodes };
  const facts = carryOverFacts(state.facts, expectedTargets(topology, inventory), nodes);
  // "No errors" says nothing about a service that was found later, so "healthy" waits for the next reading of the logs.
  const hasNewService = topology.services.some(({ name }) => !serviceByName(state.topology, name));
  const logErrors = new Map(
    [...facts.logErrors].filter(([, { errors }]) => !hasNewService || errors.length > 0),
  );
  const evaluatedState = reevaluate({ ...next, topology, inventory, facts: { ...facts, logErrors } });
  const marks = [...state.ui.marks].filter((id) => evaluatedState.cluster.instances.has(id));
  // The paused view may show nodes and services that the new configuration does not have.
  return { ...evaluatedState, pausedData: undefined, ui: { ...evaluatedState.ui, marks: new Set(marks) } };
};

/** Makes a restored confirmation wait for a quiet keyboard again before it accepts a yes. */
const disarmDialog = (dialog: Dialog | undefined): Dialog | undefined =>
  dialog && {
    ...dialog,
    armedFor: undefined,
    ...(dialog.kind === 'confirm' && { isSeen: false, earlyYes: undefined }),
  };

/** Undoes an Esc that was in fact the start of another key, by restoring from `before` all that an Esc can change. */
const undoEsc = (state: AppState, before: AppState): StateChange => {
  // The Esc has left a recording for the live view, so return to the recorded moment.
  if (before.liveStatus !== undefined && state.liveStatus === undefined) {
    return { state, effects: [{ kind: 'travel', to: { beforeMs: before.nowMs + 1 } }] };
  }
  const restored = withUi(state, {
    ...pick(
      before.ui,
      'stack',
      'remembered',
      'filter',
      'savedFilters',
      'helpInFull',
      'marks',
      'acknowledged',
      'palette',
      'commandLine',
      'pageLines',
      'ignored',
      'isMoving',
    ),
    dialog: state.ui.dialog ?? disarmDialog(before.ui.dialog),
  });
  return before.logs === undefined ? restored : reopenLogs(restored, before.logs);
};

export const NOTICE_MS = 6000;

/** Computes the next state and the requested effects. Pure. */
export const reduce = (state: AppState, event: AppEvent): Outcome => outcomeOf(apply(state, event));

const withRefusal = (
  state: AppState,
  { reason, ignored }: Extract<AppEvent, { kind: 'refused' }>,
): AppState => withNotice(ignored ? withUi(state, { ignored }) : state, reason, 'refused');

const apply = (state: AppState, event: AppEvent): StateChange => {
  switch (event.kind) {
    case 'command':
      return runKeyCommand(state, (current) => runKey(current, event.command));
    case 'chosen':
      return runKeyCommand(state, (current) =>
        runChoice(withHistoryEntry(current, 'palette', event.text), event.choice),
      );
    case 'clicked':
      return runKeyCommand(state, (current) => runClick(current, event.target));
    case 'wheel':
      return runKeyCommand(state, (current) => runWheel(current, event.direction));
    case 'palette-recall':
      return editText(state, () => event.text);
    case 'esc-undone':
      return undoEsc(state, event.before);
    case 'observed': {
      const evaluatedState = reevaluate({
        ...advanceTime(state, event),
        facts: applyObservations(state.facts, event.observations),
      });
      return autoSwitchBootView(withCursorAfterChange(state, expireNotice(withTrends(evaluatedState))));
    }
    case 'tick':
      return withCursorAfterChange(state, expireNotice(reevaluate(advanceTime(state, event))));
    case 'moment':
      return keepCursorInPlace(state, withHeaderHistory(state, applyMoment(state, event)));
    case 'later':
      return withLaterEvents({ ...state, laterActions: event.operatorActions }, event.events);
    case 'loaded': {
      const isUnchanged = Object.entries(event.data).every(
        ([name, value]) => Reflect.get(state, name) === value,
      );
      return isUnchanged ? state : keepCursorInPlace(state, { ...state, ...event.data });
    }
    case 'past-samples':
      return withPastSamples(state, event.samples);
    case 'copy-view-settings':
      return withViewSettings(state, event.ui);
    case 'fleet':
      return keepCursorInPlace(
        state,
        reevaluate({ ...state, fleet: withIncident(state.fleet, event.report, state.topology, state.nowMs) }),
      );
    case 'action':
      return { ...state, rollouts: withAction(state.rollouts, event.action) };
    case 'rollout':
      return { ...state, rollouts: withRollout(state.rollouts, event.rollout) };
    case 'planned':
      return state.ui.dialog === undefined ? withUi(state, { dialog: dialogOf(state, event) }) : state;
    case 'replanned':
      return withUi(state, { dialog: dialogWithNewPlan(state, event) });
    case 'recent': {
      const { dialog } = state.ui;
      // The confirmation may have been answered or replaced in the meantime.
      const isOpen = dialog?.kind === 'confirm' && rolloutName(dialog.plan) === rolloutName(event.plan);
      return isOpen && event.recent.length > 0
        ? withUi(state, { dialog: { ...dialog, recent: event.recent } })
        : state;
    }
    case 'logs':
      return withNoticeOf(outcomeOf(addLogBatches(state, event.update)));
    case 'remote-page':
      // Another page may have been opened in the meantime.
      return event.remotePage.request === state.remotePage?.request
        ? { ...state, remotePage: event.remotePage }
        : state;
    case 'configured':
      return keepCursorInPlace(state, applyConfiguration(state, event));
    case 'notice':
      return withNotice(state, event.text, event.tone);
    case 'notice-expired':
      return state.ui.notice === event.notice ? withUi(state, { notice: undefined }) : state;
    case 'returned':
      return withUi(state, {
        isTerminalHandedOver: false,
        ...(event.isSudden === true ? { ignored: 'all' } : {}),
      });
    case 'plan-verifying':
      return withDialogFields(state, {
        awaitsNodes: event.awaitsNodes,
        uncheckedNodes: event.uncheckedNodes,
      });
    case 'dialog-warning':
      return withDialogFields(state, { warning: event.text });
    case 'quiet':
      return withNoticeOf(outcomeOf(afterQuiet(state)));
    case 'declined': {
      const closed = withUi(state, {
        dialog: undefined,
        ignored: event.ignored,
        notice: undefined,
        lastInputMs: state.nowMs,
      });
      return event.notice === undefined ? closed : withNotice(closed, event.notice, 'info');
    }
    case 'refused':
      return withRefusal(withUi(cancelBootAutoClose(state), { lastInputMs: state.nowMs }), event);
    case 'resized':
      return withUi(state, { bodyRows: event.bodyRows });
    case 'unreadable':
      return withUi(state, { unreadable: event.reason });
    case 'measured':
      return withUi(withTopView(state, { scroll: Math.min(topFrame(state.ui).scroll, event.lines) }), {
        pageLines: event.lines,
      });
    case 'text':
      return typeText(state, event.text);
    case 'palette-at': {
      const { palette } = state.ui;
      return palette
        ? withUi(state, { palette: { ...palette, selectedId: event.id }, notice: undefined })
        : state;
    }
  }
};

/** Advances the time, and updates `options.lag`: the allowance for stale data while this process is overloaded. */
const advanceTime = (state: AppState, { nowMs, load }: EventOf<'observed' | 'tick'>): AppState => {
  const { lag: previousLag, ...options } = state.options;
  const pausedMs = pausedMsOf(state.cluster, nowMs);
  const pause = pausedMs === undefined ? undefined : { pausedMs, nowMs };
  const lag = load && lagOf(load, state.facts, state.options, pause);
  if (lag === previousLag) return { ...state, nowMs };
  return { ...state, nowMs, options: lag === undefined ? options : { ...options, lag } };
};

/** Replaces the data of the state by those of a recorded moment. */
const applyMoment = (state: AppState, { moment, isHeld }: EventOf<'moment'>): AppState => {
  const recordedData = pick(moment, 'facts', 'cluster', 'events', 'nowMs');
  return expireNotice({
    ...state,
    ...pick(moment, 'topology', 'inventory', 'options', 'rollouts', 'timeZone'),
    ...recordedData,
    laterEvents: [],
    laterActions: [],
    pausedData: isHeld ? { ...recordedData, fleet: undefined } : undefined,
  });
};

/** The commands of Esc. They may clear a filter or an order, after which the next key must not act on another row. */
const KEEP_SELECTION: readonly Command[] = ['back', 'close', 'text-drop'];

const runKey = (state: AppState, command: Command): Outcome => {
  const outcome = outcomeOf(runCommand(state, command));
  return KEEP_SELECTION.includes(command)
    ? { ...outcome, state: keepSelection(state, outcome.state) }
    : outcome;
};

/** Runs a key's command. Every key first removes the notice, because the notice covers the list of keys. */
const runKeyCommand = (state: AppState, run: (state: AppState) => StateChange): Outcome => {
  const cleared = withUi(cancelBootAutoClose(state), {
    notice: undefined,
    ignored: undefined,
    isMoving: false,
    lastInputMs: state.nowMs,
  });
  const outcome = closeLogs(outcomeOf(run(cleared)));
  return withNoticeOf({ ...outcome, state: pinCursorIfUsed(state, outcome) });
};

const withNoticeOf = (outcome: Outcome): Outcome =>
  outcome.notice === undefined
    ? outcome
    : { ...outcome, state: withNotice(outcome.state, outcome.notice, 'info') };

/** Creates the confirmation of a plan. If the console has chosen the target below the selected row, it says why. */
const dialogOf = (state: AppState, { plan, recent = [] }: EventOf<'planned'>): Dialog => {
  const inputs = {
    typed: '',
    ...initialReasonField(state, plan.refusals),
    ...(recent.length > 0 && { recent }),
  };
  const singlePlan = plan.customCommand ? undefined : singlePlanOf(plan);
  const resolved = singlePlan && resolveTarget(state, singlePlan.verb);
  const targetNote = resolved?.targets.map(targetName).join() === plan.name ? resolved.note : undefined;
  return { kind: 'confirm', plan, ...inputs, ...(targetNote !== undefined && { targetNote }) };
};

/** Keeps the selected row at the same place on the screen when rows appear or disappear above it. */
const keepCursorInPlace = (before: AppState, after: AppState): AppState => {
  const frame = topFrame(after.ui);
  if (frame.anchor === undefined || after.pausedData !== undefined) return after;
  const ids = rowIds(after, frame);
  const index = cursorIndex(ids, frame.anchor);
  const rowShift = index - cursorIndex(rowIds(before, frame), frame.anchor);
  if (rowShift === 0) return after;
  const scroll = scrollToShow(frame.scroll + rowShift, index, after.ui.bodyRows, ids.length);
  return withTopView(after, { scroll });
};

const withCursorAfterChange = (before: AppState, after: AppState): AppState =>
  followNewOutage(before, keepCursorInPlace(before, after));

const withNotice = (state: AppState, text: string, tone: NoticeTone): AppState =>
  withUi(state, { notice: { text, tone, untilMs: state.nowMs + NOTICE_MS } });

const expireNotice = (state: AppState): AppState =>
  state.ui.notice !== undefined && state.ui.notice.untilMs <= state.nowMs
    ? withUi(state, { notice: undefined })
    : state;
