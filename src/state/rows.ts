/**
 * Computes the rows of each view as the screen shows them now, and finds the row under the cursor. A frame is the entry
 * of a view on the view stack, and its anchor is the row on which the operator has put the cursor. A subject is the
 * service, instance, boot step or node that a command acts on. Pure.
 */

import { reasonText } from '../diagnose/reasons/text.ts';
import { frontTraffic } from '../diagnose/signals/requests.ts';
import { isEvidence } from '../history/evidence-events.ts';
import {
  isOperatorActionEvent,
  mergeEventsByTime,
  type OperatorActionEvent,
  operatorActionEvent,
} from '../history/incident/action-events.ts';
import { incidentEvent, isIncidentEvent } from '../history/incident/incident-events.ts';
import type { EndedIncident } from '../history/incident/incident-times.ts';
import { type OperatorAction, operatorActionsOf } from '../history/incident/operator-actions.ts';
import { isNodeEvent, type NodeEvent, nodeEvents } from '../history/node-events.ts';
import type { Action, ActionTarget } from '../model/action.ts';
import { targetName } from '../model/actions/action-name.ts';
import { actionsOf, singleActionOf } from '../model/actions/rollouts.ts';
import type { Cluster, ClusterEvent, InstanceState, NodeState } from '../model/cluster.ts';
import type { NodeName } from '../model/inventory.ts';
import { instanceAt, nodeByName } from '../model/lookup.ts';
import { parseResourceRef } from '../model/resource-ref.ts';
import type { Rollout } from '../model/rollout.ts';
import { listNodes, nodeRanges } from '../model/text/name-lists.ts';
import { serviceByName, stepByName } from '../model/topology/graph.ts';
import { isQueued, openRollouts, queueRowsOf, rolloutRowId } from './actions.ts';
import { bootRowIds, slowestNodeRowId } from './boot.ts';
import { displayedCluster, memoizeByInputs, nextStepId, nextStepsOf, oncePerState } from './derived.ts';
import { hostFigures, instanceFiguresOf, sortByFigure } from './figures.ts';
import { groupNodes, type NodeGroup } from './node-groups.ts';
import { cursorIndex, parentOf } from './selection.ts';
import { shownHealthOf, wordOf } from './shown-health.ts';
import {
  type AppState,
  type DisplayedData,
  displayedData,
  type ResourceId,
  topFrame,
  treeFrame,
  type ViewId,
  type ViewState,
} from './state.ts';
import { nodeRowId, subjectOf } from './subjects.ts';
import { filterOf } from './tree/filter.ts';
import { type FleetRow, filteredRows, fleetRows } from './tree/fleet-rows.ts';
import { causeRow, type TreeRow, treeRows } from './tree/rows.ts';
import { foldedLevelsOf } from './tree-folding.ts';
import { unitRowSubject, unitRowsOf } from './unit-rows.ts';
import { NEEDS_REBOOT, NEEDS_RESTART, needsRestart, rebootReasonOf } from './versions.ts';

/**
 * Returns a row for each action, newest first, from any console or run by hand. The steps of a listed rollout get no
 * rows. Tracked actions are those in `state.rollouts`; the others come from the audit, sudo logs or a recording.
 */
export const actionEventsOf = (state: AppState): readonly OperatorActionEvent[] => {
  const { rollouts, laterEvents, laterActions, mode } = state;
  const consoleName = mode.source === 'past' ? 'the recording console' : 'this console';
  const byId = new Map<string, OperatorActionEvent>();
  const add = (records: readonly OperatorAction[], { isRunning }: { isRunning: boolean }): void => {
    for (const record of records) byId.set(record.id, operatorActionEvent(record, isRunning));
  };
  const withAuthor = (record: OperatorAction): OperatorAction =>
    record.operator === '' ? { ...record, operator: consoleName } : record;
  add([...state.earlierActions, ...state.manualActions], { isRunning: false });
  add(laterActions.map(withAuthor), { isRunning: true });
  // Tracked actions come last, so that they replace other records. `operatorActionsOf` would drop an
  // unsent one, so that flag is removed: its row must show why it was not sent.
  const requestedActions = actionsOf(rollouts).map(({ isUnsent: _isUnsent, ...action }) => action);
  const trackedRecords = operatorActionsOf([], requestedActions, rollouts).map(withAuthor);
  add(trackedRecords, { isRunning: true });
  const trackedIds = new Set(trackedRecords.map(({ id }) => id));
  const isStepOfListedRollout = ({ partOf }: OperatorAction): boolean =>
    partOf !== undefined && byId.has(partOf);
  // A recording lists only the actions up to shortly after the displayed moment.
  const lastMs = Math.max(
    displayedData(state).nowMs,
    laterEvents[0]?.atMs ?? 0,
    laterActions.at(-1)?.atMs ?? 0,
  );
  return [...byId.values()]
    .filter(
      ({ atMs, action }) => (atMs <= lastMs || trackedIds.has(action.id)) && !isStepOfListedRollout(action),
    )
    .toSorted((one, other) => other.atMs - one.atMs);
};

/** Returns the tree's row under the cursor, which must stay listed. Levels and services always do, and are skipped. */
const pinnedRowId = ({ ui }: AppState): ResourceId | undefined => {
  const { id } = treeFrame(ui).anchor ?? {};
  return /^(?:level|service):/u.test(id ?? '') ? undefined : id;
};

const buildTreeRows = (state: AppState): readonly TreeRow[] => {
  if (state.fleet !== undefined) return [];
  const { sort } = treeFrame(state.ui);
  const rows = treeRows({
    cluster: displayedCluster(state),
    mode: sort === undefined ? state.ui.treeMode : 'instances',
    unfolded: state.ui.unfolded,
    cursorId: pinnedRowId(state),
    foldedLevels: foldedLevelsOf(state),
    filter: state.ui.filter.text,
    extraSearchText: (instance) =>
      `${wordOf(shownHealthOf(state).instances.get(instance.id) ?? instance)} ${needsRestart(state, instance) ? NEEDS_RESTART : ''}`,
  });
  if (sort === undefined) return rows;
  const figures = instanceFiguresOf(state);
  return sortByFigure(rows, sort, (row) =>
    row.kind === 'instance' ? figures.get(row.instance.id) : undefined,
  );
};

/** Lists the values on which `buildTreeRows` depends, for its cache. */
const treeInputsOf = (state: AppState): readonly unknown[] => {
  const { ui, fleet, versions } = state;
  const layout = [
    treeFrame(ui).sort,
    ui.treeMode,
    ui.unfolded,
    ui.filter.text,
    [...foldedLevelsOf(state)].join(),
  ];
  return [displayedCluster(state), fleet, versions, pinnedRowId(state), ...layout];
};

export const treeRowsOf = oncePerState(memoizeByInputs(treeInputsOf, buildTreeRows));

/** Rows of the home view if only Prometheus knows the nodes: those that are not healthy. */
export const fleetRowsOf = oncePerState((state): readonly FleetRow[] => {
  const fleet = displayedData(state).fleet?.fleet;
  return fleet === undefined ? [] : filteredRows(fleetRows(fleet, state.topology), state.ui.filter.text);
});

const filteredNodes = (state: AppState): readonly NodeState[] => {
  const { cluster } = displayedData(state);
  const matches = filterOf(state.ui.filter.text);
  const titles = new Map(state.topology.services.map(({ name, title }) => [name, title]));
  return state.inventory.nodes.flatMap((node) => {
    const nodeState = cluster.nodes.get(node.name);
    if (nodeState === undefined) return [];
    const services = node.services.map((name) => `${name} ${titles.get(name)}`);
    const text = [
      node.name,
      ...node.tags,
      nodeState.verdict,
      reasonText(nodeState.reason),
      rebootReasonOf(state, node.name) && NEEDS_REBOOT,
      ...services,
    ].join(' ');
    return (matches?.(text, node.tags) ?? true) ? [nodeState] : [];
  });
};

export type GroupRow = NodeGroup & { readonly kind: 'group'; readonly isFolded: boolean };

type NodeRow = GroupRow | { readonly kind: 'node'; readonly id: ResourceId; readonly node: NodeState };

const nodeRow = (node: NodeState): NodeRow => ({ kind: 'node', id: nodeRowId(node.name), node });

/** Up to this many nodes, each has a row of its own. */
const UNGROUPED_MAX = 20;

/**
 * Returns a row for each group of nodes, followed by its members if it is unfolded. The node under the cursor keeps its
 * row even in a folded group. Otherwise a recovery would move the cursor, and the next action would apply to another
 * node.
 */
const groupedRows = (state: AppState, nodes: readonly NodeState[]): readonly NodeRow[] => {
  const cursorId = state.ui.stack.find(({ view }) => view === 'nodes')?.anchor?.id;
  return groupNodes(nodes, displayedData(state).cluster).flatMap((group): readonly NodeRow[] => {
    const rows = group.nodes.map(nodeRow);
    if (rows.length === 1) return rows;
    const isFolded = !state.ui.unfolded.has(group.id);
    return [{ ...group, kind: 'group', isFolded }, ...rows.filter(({ id }) => !isFolded || id === cursorId)];
  });
};

/** Rows of the nodes view: few nodes in the inventory's order, many grouped by their problems. */
export const nodeRowsOf = oncePerState((state): readonly NodeRow[] => {
  const sort = state.ui.stack.find(({ view }) => view === 'nodes')?.sort;
  const nodes = filteredNodes(state);
  if (sort !== undefined)
    return sortByFigure(nodes, sort, ({ name }) => hostFigures(state, name)).map(nodeRow);
  return nodes.length > UNGROUPED_MAX ? groupedRows(state, nodes) : nodes.map(nodeRow);
});

const placeText = (source: string | undefined, nodes: readonly NodeName[]): string =>
  source === undefined ? listNodes(nodes) : `${source}@${nodeRanges(nodes)}`;

/** Returns the name of what an event is about: "chainfire@node02", "node02", "cluster". */
export const eventSubject = (event: ClusterEvent, isOneHost = false): string => {
  if (isNodeEvent(event)) return placeText(event.report.unit && event.report.source, event.report.nodes);
  if (isEvidence(event) && event.evidence.nodes.length > 0)
    return placeText(event.evidence.source, event.evidence.nodes);
  const { subject } = event;
  if (subject.kind === 'cluster') return isOneHost ? 'host' : 'cluster';
  return subject.kind === 'instance' ? targetName(subject) : subject.name;
};

/** The tags of the event's node; empty if the event is not about one node. */
const eventTags = ({ inventory }: AppState, { subject }: ClusterEvent): readonly string[] => {
  if (subject.kind !== 'instance' && subject.kind !== 'node') return [];
  const name = subject.kind === 'node' ? subject.name : subject.node;
  return nodeByName(inventory, name)?.tags ?? [];
};

export const nodeEventsOf = memoizeByInputs(
  (state) => {
    const { facts, cluster } = displayedData(state);
    return [facts.changes, facts.logErrors, facts.units.size, cluster.topology];
  },
  (state) => nodeEvents(displayedCluster(state)),
);

/** Two records of one start, stop or command are at most this far apart, ms. */
const SAME_EVENT_MS = 10_000;

/** Whether a command or a job that a node has reported has another row, which knows more about it. */
const hasOtherRow = (
  { atMs, report }: NodeEvent,
  actions: readonly ClusterEvent[],
  journalEvents: AppState['journals'],
): boolean => {
  const mayBeOnNode = ({ subject }: ClusterEvent): boolean => {
    if (subject.kind === 'instance') return report.nodes.includes(subject.node);
    return subject.kind !== 'node' || report.nodes.includes(subject.name);
  };
  const isSimultaneous = (other: ClusterEvent): boolean =>
    mayBeOnNode(other) && Math.abs(other.atMs - atMs) < SAME_EVENT_MS;
  if (report.controlsUnits) return actions.some(isSimultaneous);
  const isJob = report.unit !== undefined && report.line === undefined;
  return isJob && journalEvents.some((other) => other.unit === report.unit && isSimultaneous(other));
};

/** Whether the event is the beginning of a fault, which the changes of verdicts at the same time already show. */
const repeatsVerdict = (event: ClusterEvent, verdictTimes: ReadonlySet<number>): boolean =>
  isEvidence(event) &&
  event.to !== 'unknown' &&
  event.evidence.quote === undefined &&
  verdictTimes.has(event.atMs);

/** A journal notes a change at most this long before or after a console does, ms. */
const SAME_CHANGE_MS = 10_000;

const isSameChange = (one: ClusterEvent, other: ClusterEvent): boolean =>
  Math.abs(one.atMs - other.atMs) < SAME_CHANGE_MS && eventSubject(one) === eventSubject(other);

/** Returns all events, actions and changes, newest first. Events before the console started come from journals. */
const allEventsOf = (state: AppState): readonly ClusterEvent[] => {
  const { events, facts } = displayedData(state);
  const { earlierEvents = [], pastIncidents = [] } = state;
  const journalEvents = state.journals.filter(
    (event) => event.atMs < facts.startedAtMs && !earlierEvents.some((other) => isSameChange(event, other)),
  );
  const ownEvents = [...state.laterEvents, ...events, ...earlierEvents];
  const verdictTimes = new Set(ownEvents.flatMap((event) => (isEvidence(event) ? [] : event.atMs)));
  const actions = actionEventsOf(state);
  return mergeEventsByTime(
    mergeEventsByTime(
      mergeEventsByTime(
        ownEvents.filter((event) => !repeatsVerdict(event, verdictTimes)),
        journalEvents,
      ),
      mergeEventsByTime(pastIncidents.map(incidentEvent), actions),
    ),
    nodeEventsOf(state).filter((event) => !hasOtherRow(event, actions, journalEvents)),
  );
};

/** The kind of an event that changes no verdict, in one word: "log", "package", "cause". */
export const eventLabel = (event: ClusterEvent): string | undefined => {
  if (isIncidentEvent(event)) return 'incident';
  return isNodeEvent(event) ? event.report.label : event.evidence?.label;
};

/** The text of an event, with the account that ran a command, or the number of equal log lines. */
export const eventText = (event: ClusterEvent): string => {
  if (!isNodeEvent(event)) return event.reason;
  const { source, unit, line } = event.report;
  if (line !== undefined && line.count > 1) return `${event.reason} (${line.count} times)`;
  return source !== undefined && unit === undefined ? `${source} ${event.reason}` : event.reason;
};

/** The text of an event that the filter is matched against. */
const searchableText = (event: ClusterEvent): string => {
  if (isOperatorActionEvent(event)) return `${event.action.description} ${event.reason}`;
  return `${eventSubject(event)} ${event.from ?? ''} ${eventLabel(event) ?? event.to} ${eventText(event)}`;
};

export const eventRowsOf = oncePerState((state): readonly ClusterEvent[] => {
  const matches = filterOf(state.ui.filter.text);
  const matchesFilter = (event: ClusterEvent): boolean =>
    matches?.(searchableText(event), eventTags(state, event)) ?? true;
  // No filter hides an action that runs, or whose end is unread.
  const openRolloutIds = new Set(openRollouts(state).map(rolloutRowId));
  return [...queueRowsOf(state), ...allEventsOf(state)].filter(
    (event) => openRolloutIds.has(eventRowId(event)) || matchesFilter(event),
  );
});

export const eventRowId = (event: ClusterEvent): ResourceId => {
  if (isQueued(event)) return `queued:${event.job.id}@${event.node}`;
  if (isNodeEvent(event)) return `act:${event.report.id}`;
  if (isIncidentEvent(event)) return `act:incident ${event.atMs}`;
  return isOperatorActionEvent(event) ? `act:${event.action.id}` : `event:${event.seq}`;
};

/** Ids of the rows that the cursor can reach in this view, top to bottom; empty for pages that only scroll. */
export const rowIds = (state: AppState, frame: ViewState): readonly ResourceId[] => {
  switch (frame.view) {
    case 'tree':
      return state.fleet === undefined
        ? treeRowsOf(state).map((row) => row.id)
        : fleetRowsOf(state).map(({ node }) => nodeRowId(node));
    case 'nodes':
      return nodeRowsOf(state).map((row) => row.id);
    case 'events':
      return eventRowsOf(state).map(eventRowId);
    case 'steps':
      return nextStepsOf(state).map(nextStepId);
    case 'units':
      return unitRowsOf(state).map((row) => row.id);
    case 'first-boot':
      return bootRowIds(state);
    default:
      return [];
  }
};

/** The id of the row of the service that users call: the highest that logs requests, or else the first of the flow. */
export const entryRowId = (cluster: Cluster): ResourceId | undefined => {
  const service = frontTraffic(cluster)?.service ?? cluster.topology.flow[0]?.to;
  return service && `service:${service}`;
};

/** The row of the cause or, without one, of the service that users call. */
const mostRelevantRow = (rows: readonly TreeRow[], cluster: Cluster): TreeRow | undefined => {
  const cause = causeRow(rows, cluster);
  if (cause !== undefined) return cause;
  const front = frontTraffic(cluster);
  const hasRequests = front?.all.some(({ perSecond, totals }) => perSecond > 0 || totals?.requests);
  const isFront = ({ id }: TreeRow): boolean => (parentOf(id) ?? id) === `service:${front?.service}`;
  return hasRequests ? rows.find(isFront) : undefined;
};

/**
 * Returns the id of the row under the cursor. Until the operator moves it, the cursor follows the most relevant row of
 * the unfiltered tree, and the slowest node in the boot view.
 */
export const selectedRow = (state: AppState): ResourceId | undefined => {
  const frame = topFrame(state.ui);
  const ids = rowIds(state, frame);
  const isFollowing = frame.view === 'tree' && frame.anchor === undefined && state.ui.filter.text === '';
  const followed = isFollowing ? mostRelevantRow(treeRowsOf(state), displayedData(state).cluster) : undefined;
  const slowestNodeId =
    frame.view === 'first-boot' && frame.anchor === undefined ? slowestNodeRowId(state) : undefined;
  return followed?.id ?? slowestNodeId ?? ids[cursorIndex(ids, frame.anchor)];
};

/** Builds a selector for the row under the cursor. It returns undefined while another view is on the screen. */
const selectedIn =
  <Row>(view: ViewId, rowsOf: (state: AppState) => readonly Row[]) =>
  (state: AppState): Row | undefined => {
    const frame = topFrame(state.ui);
    return frame.view === view
      ? rowsOf(state)[rowIds(state, frame).indexOf(selectedRow(state) ?? '')]
      : undefined;
  };

export const selectedEvent = selectedIn('events', eventRowsOf);

export const selectedIncident = (state: AppState): EndedIncident | undefined => {
  const event = selectedEvent(state);
  return event !== undefined && isIncidentEvent(event) ? event.incident : undefined;
};
export const selectedUnit = selectedIn('units', unitRowsOf);
export const selectedStep = selectedIn('steps', nextStepsOf);

export const selectedGroup = (state: AppState): GroupRow | undefined => {
  const row = selectedIn('nodes', nodeRowsOf)(state);
  return row?.kind === 'group' ? row : undefined;
};

/** The action or rollout under the cursor of the events, or on the open page. */
export const selectedRollout = (state: AppState): Rollout | undefined => {
  const { view, subject } = topFrame(state.ui);
  const id = view === 'events' ? selectedRow(state) : subject;
  return state.rollouts.find((rollout) => rolloutRowId(rollout) === id);
};

export const selectedAction = (state: AppState): Action | undefined => {
  const rollout = selectedRollout(state);
  return rollout && singleActionOf(rollout);
};

/** The selected node, if only Prometheus knows it so far. */
export const nodeToWatch = (state: AppState): NodeName | undefined => {
  const ref = parseResourceRef(selectedSubject(state));
  const isKnown = ref?.kind !== 'node' || state.cluster.nodes.has(ref.node);
  return state.fleet === undefined || isKnown ? undefined : ref.node;
};

/** Returns the subject that commands act on: that of the selected row, cell, event or action, or of the open page. */
export const selectedSubject = (state: AppState): ResourceId | undefined => {
  const frame = topFrame(state.ui);
  const id = ['detail', 'action'].includes(frame.view) ? frame.subject : selectedRow(state);
  if (id === undefined) return undefined;
  switch (frame.view) {
    case 'nodes': {
      const ref = parseResourceRef(id);
      if (ref?.kind !== 'node') return undefined;
      return frame.column === undefined
        ? id
        : subjectOf({ kind: 'instance', service: frame.column, node: ref.node });
    }
    case 'events':
    case 'action': {
      const target = currentTarget(selectedRollout(state));
      return target ? subjectOf(target) : eventTarget(state, selectedEvent(state));
    }
    case 'units': {
      const row = selectedUnit(state);
      return row && unitRowSubject(state, row);
    }
    case 'steps': {
      const step = selectedStep(state);
      const target = step?.action?.target ?? step?.manualTarget;
      return target && subjectOf(target);
    }
    default:
      return id;
  }
};

/** The target of the rollout's running step; otherwise of the next, the last or the first one. */
const currentTarget = (rollout: Rollout | undefined): ActionTarget | undefined => {
  const steps = rollout?.steps ?? [];
  const step =
    steps.find(({ state }) => state === 'running') ??
    steps.find(({ state }) => state === 'waiting') ??
    steps.findLast(({ state }) => state === 'ended') ??
    steps[0];
  return step?.plan.target;
};

/** Returns the subject that commands act on while this event is selected; undefined if it has none. */
const eventTarget = ({ topology }: AppState, event: ClusterEvent | undefined): ResourceId | undefined => {
  if (event === undefined || event.subject.kind === 'cluster') return undefined;
  if (isQueued(event)) return event.target && subjectOf(event.target);
  const { subject } = event;
  if (subject.kind !== 'instance') return `${subject.kind}:${subject.name}`;
  const { service: name, node } = subject;
  // An action may be on a step, or on a unit that has no page.
  if (!isOperatorActionEvent(event) || serviceByName(topology, name) !== undefined) return subjectOf(subject);
  return stepByName(topology, name) === undefined ? nodeRowId(node) : `step:${targetName(subject)}`;
};

export const instanceOfSubject = (
  data: DisplayedData,
  id: ResourceId | undefined,
): InstanceState | undefined => {
  const ref = parseResourceRef(id);
  return ref?.kind === 'instance' ? instanceAt(data.cluster, ref) : undefined;
};
