/** Lists the actions and rollouts to report, and the jobs in the queues of the nodes' systemd. */

import type { ActionTarget } from '../model/action.ts';
import type { NodeName } from '../model/inventory.ts';
import { isLinkUp } from '../model/lookup.ts';
import type { QueuedJob } from '../model/observation.ts';
import { unitIn } from '../model/unit.ts';
import { type AppState, type Entry, type ResourceId, shown } from './state.ts';
import { targetOf, unitSubject } from './subjects.ts';

const beganMs = (entry: Entry): number =>
  entry.kind === 'action' ? entry.action.startedAtMs : entry.rollout.startedAtMs;

const idOf = (entry: Entry): string => (entry.kind === 'action' ? entry.action.id : entry.rollout.id);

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

export type QueueRow = {
  readonly id: ResourceId;
  readonly node: NodeName;
  readonly job: QueuedJob;
  /** Absent if the topology does not know the unit. */
  readonly target?: ActionTarget;
};

/**
 * Running jobs first, because the others wait for them. Waiting jobs of units that the topology does not know are left
 * out: a boot has hundreds.
 */
export const queueRowsOf = (state: AppState): readonly QueueRow[] => {
  const { facts, cluster } = shown(state);
  const rows = state.inventory.nodes.flatMap(({ name: node }) => {
    const snapshot = facts.units.get(node);
    if (!isLinkUp(cluster, node)) return [];
    return (snapshot?.jobs ?? []).flatMap((job): QueueRow[] => {
      // A pushed event may have ended the job since the list was read.
      const unit = unitIn(snapshot, job.unit);
      const target = targetOf(unitSubject(state, job.unit, node));
      const hasJobEnded = unit !== undefined && unit.job !== job.id;
      if (hasJobEnded || (target === undefined && job.state === 'waiting')) return [];
      return [{ id: `queued:${job.id}@${node}`, node, job, ...(target !== undefined && { target }) }];
    });
  });
  return rows.toSorted((one, other) => one.job.state.localeCompare(other.job.state));
};
