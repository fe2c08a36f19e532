/** Lists the actions and rollouts to report, and the jobs in the queues of the nodes' systemd. */

import type { ActionTarget } from '../model/action.ts';
import { unitLabel } from '../model/actions/action-name.ts';
import type { ClusterEvent } from '../model/cluster.ts';
import type { NodeName } from '../model/inventory.ts';
import { isLinkUp } from '../model/lookup.ts';
import type { QueuedJob } from '../model/observation.ts';
import { unitIn } from '../model/unit.ts';
import { withUi } from './outcome.ts';
import { type AppState, type Entry, type ResourceId, shown, topFrame } from './state.ts';
import { targetOf, unitSubject } from './subjects.ts';

const beganMs = (entry: Entry): number =>
  entry.kind === 'action' ? entry.action.startedAtMs : entry.rollout.startedAtMs;

const idOf = (entry: Entry): string => (entry.kind === 'action' ? entry.action.id : entry.rollout.id);

/** The id of its row among the events. */
export const entryRowId = (entry: Entry): ResourceId => `act:${idOf(entry)}`;

const isOpen = (entry: Entry): boolean =>
  entry.kind === 'action' ? entry.action.outcome === undefined : entry.rollout.endedAtMs === undefined;

/** Newest first. */
export const actionEntries = ({ actions, rollouts }: AppState): readonly Entry[] => {
  const own = actions
    .filter(({ part }) => part === undefined)
    .map((action): Entry => ({ kind: 'action', action }));
  if (rollouts.length === 0) return own;
  const all = [...rollouts.map((rollout): Entry => ({ kind: 'rollout', rollout })), ...own];
  return all.toSorted((a, b) => beganMs(b) - beganMs(a));
};

/** Newest first. */
export const openEntries = (state: AppState): readonly Entry[] =>
  actionEntries(state).filter((entry) => isOpen(entry) || !state.ui.noted.has(idOf(entry)));

/** Running entries of this console. An action that another console watches does not keep this one from quitting. */
export const runningEntries = (state: AppState): readonly Entry[] =>
  actionEntries(state).filter(
    (entry) => isOpen(entry) && (entry.kind === 'rollout' || entry.action.from === undefined),
  );

/** Those of these running entries that have ended by now. */
export const endedEntries = (state: AppState, running: readonly Entry[]): readonly Entry[] =>
  running.length === 0
    ? []
    : actionEntries(state).filter(
        (entry) => !isOpen(entry) && running.some((other) => idOf(other) === idOf(entry)),
      );

/** Acknowledges every end so far. Returns the same state if there is none to acknowledge. */
export const noteEnds = (state: AppState): AppState => {
  const ended = actionEntries(state).flatMap((entry) => (isOpen(entry) ? [] : [idOf(entry)]));
  if (state.cutOff !== undefined) ended.push(state.cutOff.id);
  if (ended.every((id) => state.ui.noted.has(id))) return state;
  return { ...state, ui: { ...state.ui, noted: new Set(ended) } };
};

/** Acknowledges the end of the entry on which the cursor was put: its details were on the screen. */
export const noteEnd = (state: AppState): AppState => {
  const { anchor, subject = anchor?.id } = topFrame(state.ui);
  const entry = actionEntries(state).find((one) => !isOpen(one) && entryRowId(one) === subject);
  return entry === undefined ? state : withUi(state, { noted: new Set(state.ui.noted).add(idOf(entry)) });
};

/** A job of systemd as a row of the events. systemd does not say since when it is queued: its time is now. */
export type QueueRow = ClusterEvent & {
  readonly node: NodeName;
  readonly job: QueuedJob;
  /** Absent if the topology does not know the unit. */
  readonly target?: ActionTarget;
};

export const isQueued = (event: ClusterEvent): event is QueueRow => 'job' in event;

/**
 * Running jobs first, because the others wait for them. Waiting jobs of units that the topology does not know are left
 * out: a boot has hundreds.
 */
export const queueRowsOf = (state: AppState): readonly QueueRow[] => {
  const { facts, cluster, nowMs } = shown(state);
  const rows = state.inventory.nodes.flatMap(({ name: node }) => {
    const snapshot = facts.units.get(node);
    if (!isLinkUp(cluster, node)) return [];
    return (snapshot?.jobs ?? []).flatMap((job): QueueRow[] => {
      // A pushed event may have ended the job since the list was read.
      const unit = unitIn(snapshot, job.unit);
      const target = targetOf(unitSubject(state, job.unit, node));
      const hasJobEnded = unit !== undefined && unit.job !== job.id;
      if (hasJobEnded || (target === undefined && job.state === 'waiting')) return [];
      const subject = { kind: 'instance', service: unitLabel(job.unit), node } as const;
      const reason = `${job.state}, job ${job.id} of systemd`;
      return [{ seq: 0, atMs: nowMs, subject, from: undefined, to: 'starting', reason, node, job, target }];
    });
  });
  return rows.toSorted((one, other) => one.job.state.localeCompare(other.job.state));
};
