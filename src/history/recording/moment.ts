/**
 * Defines the recorded state of one moment, which is one evaluation of the cluster, and the helpers that the encoder
 * and the decoder of recordings share.
 */

import type { Action } from '../../model/action.ts';
import { targetName } from '../../model/actions/action-name.ts';
import { withAction, withRollout } from '../../model/actions/rollouts.ts';
import type { Cluster, ClusterEvent, ObservedCluster } from '../../model/cluster.ts';
import type { Observation } from '../../model/observation.ts';
import type { Rollout } from '../../model/rollout.ts';
import type { TimeZone } from '../../model/text/time-zone.ts';
import type { StoredRollout } from './schema/facts.ts';

/** The parts of the console's state that are recorded. */
export type RecordedConsoleState = ObservedCluster & {
  readonly cluster: Cluster;
  /** Newest first. */
  readonly events: readonly ClusterEvent[];
  /** Newest first. */
  readonly rollouts: readonly Rollout[];
  readonly nowMs: number;
  readonly timeZone: TimeZone;
};

/** A moment of a recording, evaluated again. */
export type Moment = RecordedConsoleState & {
  /** The observations since the moment before. */
  readonly observations: readonly Observation[];
  /** The changes since the moment before, newest first; `events` has them, too. */
  readonly changes: readonly ClusterEvent[];
};

const KINDS_STORED_IN_FULL: readonly Observation['kind'][] = [
  'connection',
  'conditions',
  'unit',
  'job-end',
  'log',
  'feed',
];

/**
 * Returns the subject of an observation: the next one about it is written as a delta. Undefined for observations that are
 * always written in full.
 */
export const subjectOf = (observation: Observation): string | undefined => {
  if (observation.kind === 'probe') return `probe ${observation.check}`;
  return KINDS_STORED_IN_FULL.includes(observation.kind)
    ? undefined
    : `${observation.kind} ${observation.node}`;
};

/** Returns the newest observation of each subject in the facts. The first deltas of a file refer to these. */
export const lastObservationsBySubject = (facts: {
  readonly checks: Iterable<{ readonly id: string; readonly last?: unknown }>;
  readonly units: Iterable<readonly [string, unknown]>;
}): Map<string, unknown> => {
  const lastBySubject = new Map<string, unknown>();
  for (const { id, last } of facts.checks) {
    if (last !== undefined) lastBySubject.set(`probe ${id}`, { kind: 'probe', check: id, result: last });
  }
  for (const [node, snapshot] of facts.units)
    lastBySubject.set(`units ${node}`, { kind: 'units', node, snapshot });
  return lastBySubject;
};

/** The fields of `CheckFacts` that hold a result. Often they all hold the same one, which is stored only once. */
export const RESULT_FIELDS = ['last', 'lastOk', 'lastResponse', 'firstFailure', 'lastFailure'] as const;

/** Extrapolates the node's monotonic clock from a snapshot to `atMs`, plus a drift. Returns ms, rounded to µs. */
export const expectedMonotonicMs = (
  before: { readonly atMs: number; readonly monotonicMs: number },
  atMs: number,
  driftUs: number,
): number => Math.round((before.monotonicMs + atMs - before.atMs) * 1000 + driftUs) / 1000;

/** Converts a rollout to its stored form. With `isPlanStored`, the plan is omitted because it was written before. */
export const toStoredRollout = (
  rollout: Rollout,
  { isPlanStored }: { readonly isPlanStored: boolean },
): StoredRollout => {
  const { plan, steps, ...fields } = rollout;
  const stepIndexes = new Map(plan.steps.map((step, index) => [targetName(step.plan.target), index]));
  return {
    ...fields,
    ...(!isPlanStored && { plan: plan as StoredRollout['plan'] }),
    steps: steps.map((step) => ({
      place: stepIndexes.get(targetName(step.plan.target)) ?? -1,
      role: step.role,
      state: step.state,
      ...(step.skipReason !== undefined && { skipReason: step.skipReason }),
    })),
  };
};

/** Applies recorded rollouts and actions to the known rollouts. The result is newest first. */
export const applyStoredRollouts = (
  previousRollouts: readonly Rollout[],
  storedRollouts: readonly StoredRollout[],
  actions: readonly Action[],
): readonly Rollout[] => {
  let rollouts = previousRollouts;
  for (const { plan: newPlan, steps: storedSteps, ...fields } of storedRollouts) {
    const plan = newPlan ?? rollouts.find(({ id }) => id === fields.id)?.plan;
    if (plan === undefined) continue;
    const steps = storedSteps.flatMap(({ place, ...progress }) => {
      const step = plan.steps[place];
      return step === undefined ? [] : { ...step, ...progress };
    });
    rollouts = withRollout(rollouts, { ...fields, plan, steps });
  }
  return actions.reduce(withAction, rollouts);
};

/** Renumbers an event by its time, because each recording console counted its own events from 1. */
export const renumberByTime = (event: ClusterEvent): ClusterEvent => ({
  ...event,
  seq: Math.floor(event.atMs) * 1000 + (event.seq % 1000),
});
