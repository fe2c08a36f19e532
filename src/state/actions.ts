/**
 * Lists the rollouts whose progress or result the screen reports, and the jobs in systemd's queue on each node. A
 * rollout is one action, or several that the operator has confirmed together.
 */

import type { ActionTarget } from '../model/action.ts';
import { targetName, unitLabel } from '../model/actions/action-name.ts';
import { hasEnded, singleActionOf } from '../model/actions/rollouts.ts';
import type { ClusterEvent } from '../model/cluster.ts';
import type { NodeName } from '../model/inventory.ts';
import { isProblemVerdict, isSshUp } from '../model/lookup.ts';
import type { QueuedJob } from '../model/observation.ts';
import type { Rollout } from '../model/rollout.ts';
import { unitIn } from '../model/unit-state.ts';
import { withUi } from './outcome.ts';
import { type AppState, displayedData, type ResourceId, topFrame } from './state.ts';
import { targetOf, unitSubject } from './subjects.ts';

/** Returns the id of the rollout's row among the events. */
export const rolloutRowId = ({ id }: Rollout): ResourceId => `act:${id}`;

/** A success is shown for this long, ms. The list of what is new keeps it. */
const SUCCESS_SHOWN_MS = 120_000;

export const hasSucceeded = ({ state, steps }: Rollout): boolean =>
  state === 'done' && steps.every(({ action }) => action === undefined || action.outcome === 'succeeded');

/** Whether `later` deals with what `failed` has left: it is a fix, or has one of the same targets. */
const followsUp = ({ plan, steps }: Rollout, failed: Rollout): boolean =>
  plan.verb === 'fix' ||
  steps.some(({ plan: { target } }) =>
    failed.steps.some((step) => targetName(step.plan.target) === targetName(target)),
  );

/** A failure is old once the operator has followed it up. A success is old after any action, a while, or a new fault. */
const isOldResult = (state: AppState, rollout: Rollout): boolean => {
  const { endedAtMs = Infinity } = rollout;
  const laterOnes = state.rollouts.filter(
    (other) =>
      other !== rollout && other.startedAtMs > endedAtMs && singleActionOf(other)?.from === undefined,
  );
  if (!hasSucceeded(rollout)) return laterOnes.some((later) => followsUp(later, rollout));
  if (laterOnes.length > 0) return true;
  const isNewFault = ({ subject, from, to, atMs }: ClusterEvent): boolean =>
    atMs > endedAtMs && subject.kind === 'cluster' && from === 'ok' && isProblemVerdict(to);
  return state.nowMs - endedAtMs > SUCCESS_SHOWN_MS || state.events.some(isNewFault);
};

/** Returns the rollouts that run, or whose result is neither old nor acknowledged, newest first. */
export const openRollouts = (state: AppState): readonly Rollout[] =>
  state.rollouts.filter(
    (rollout) =>
      !hasEnded(rollout) || !(state.ui.acknowledged.has(rollout.id) || isOldResult(state, rollout)),
  );

/** Returns this console's running rollouts. An action of another console does not keep this one from quitting. */
export const localRunningRollouts = ({ rollouts }: AppState): readonly Rollout[] =>
  rollouts.filter((rollout) => !hasEnded(rollout) && singleActionOf(rollout)?.from === undefined);

/** Acknowledges the result of every ended rollout. Returns the same state if all are acknowledged already. */
export const acknowledgeAllResults = (state: AppState): AppState => {
  const endedIds = openRollouts(state)
    .filter(hasEnded)
    .map(({ id }) => id);
  if (state.interrupted !== undefined) endedIds.push(state.interrupted.id);
  if (endedIds.every((id) => state.ui.acknowledged.has(id))) return state;
  return withUi(state, { acknowledged: state.ui.acknowledged.union(new Set(endedIds)) });
};

/** Clears the status line of successes, so that it can show the effect of something that is no rollout. */
export const acknowledgeSuccesses = (state: AppState): AppState => {
  const ids = openRollouts(state)
    .filter(hasSucceeded)
    .map(({ id }) => id);
  return withUi(state, { acknowledged: state.ui.acknowledged.union(new Set(ids)) });
};

/** Acknowledges the end of the rollout under the cursor, because its details were on the screen. */
export const acknowledgeSelectedResult = (state: AppState): AppState => {
  const { anchor, subject = anchor?.id } = topFrame(state.ui);
  const rollout = state.rollouts.find((one) => hasEnded(one) && rolloutRowId(one) === subject);
  return rollout === undefined
    ? state
    : withUi(state, { acknowledged: new Set(state.ui.acknowledged).add(rollout.id) });
};

/** A systemd job as a row of the events view. systemd does not report when it was queued, so `atMs` is now. */
export type QueueRow = ClusterEvent & {
  readonly node: NodeName;
  readonly job: QueuedJob;
  /** Absent if the topology does not know the unit. */
  readonly target?: ActionTarget;
};

export const isQueued = (event: ClusterEvent): event is QueueRow => 'job' in event;

/**
 * Returns the queued jobs, running ones first, because the others wait for them. Waiting jobs of units that the
 * topology does not know are left out, because a boot has hundreds of them.
 */
export const queueRowsOf = (state: AppState): readonly QueueRow[] => {
  const { facts, cluster, nowMs } = displayedData(state);
  const rows = state.inventory.nodes.flatMap(({ name: node }) => {
    const snapshot = facts.units.get(node);
    if (!isSshUp(cluster, node)) return [];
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
