/**
 * Shared by the tracking of all verbs: the time from which polls count, how to wait for them, and the possible results.
 */
import type { ActionOutcome, Plan } from '../../model/action.ts';
import type { NodeUnits } from '../../model/observation.ts';
import type { UnitName } from '../../model/topology.ts';
import type { RunnerOptions } from '../run/runner-options.ts';
import type { FactsSource } from './await-facts.ts';
import { factsIn, isNewRun } from './unit-run.ts';

/**
 * A point in time on both clocks: polls are compared by wall time, durations are measured with monotonic time because
 * the wall clock may be set meanwhile.
 */
export type Moment = { readonly wallMs: number; readonly monotonicMs: number };

export type ActionEnd = {
  readonly outcome: ActionOutcome;
  readonly words: string;
  /** `words` without details. */
  readonly brief?: string;
  /** The last line that an own command printed. It may hold a secret, so it is only shown, after `words`. */
  readonly said?: string | undefined;
  readonly exitCode?: number;
  /** The action goes on under systemd, and nothing watches its end. */
  readonly isLeft?: true;
};

/** `exitCode`: systemctl has ended with an error that does not tell whether it has worked. */
export type LostResult = { readonly why: string; readonly timedOut: boolean; readonly exitCode?: number };

export type Tracking = {
  readonly plan: Plan;
  readonly sent: Moment;
  readonly returned: Moment;
  /** The node's systemd snapshot from before the command. */
  readonly before: NodeUnits | undefined;
  /** Why the command's result is not known; absent when the command succeeded. */
  readonly lost: LostResult | undefined;
  /** The last line that an own command printed. */
  readonly said?: string | undefined;
  readonly signal: AbortSignal;
  /** `stage`: the part of `words` that stays the same while a time in it counts up; by default all of `words`. */
  readonly say: (words: string, stage?: string) => void;
  readonly onRuns: (runs: ReadonlyMap<UnitName, string>) => void;
};

const STOPPED_WATCHING = 'no longer watched; systemd continues what was sent';
export const CANCELLED: ActionEnd = { outcome: 'cancelled', words: STOPPED_WATCHING, isLeft: true };

export const sourceOf = (options: RunnerOptions, { plan, signal }: Tracking): FactsSource => ({
  ...options,
  pollNow: () => options.pollNow(plan.target.node),
  signal,
});

/**
 * Wall time from which polls count. A command that did not return may have taken effect at any time since it was sent.
 */
export const sinceMs = ({ lost, sent, returned }: Tracking): number =>
  lost === undefined ? returned.wallMs : Math.min(sent.wallMs, returned.wallMs);

/** The snapshot if it is new enough and contains each of these units: a missing unit is not down, but unknown. */
export const currentSnapshot = (
  snapshot: NodeUnits | undefined,
  sinceMs: number,
  units: readonly UnitName[],
): NodeUnits | undefined =>
  snapshot !== undefined &&
  snapshot.atMs >= sinceMs &&
  units.every((name) => factsIn(snapshot, name) !== undefined)
    ? snapshot
    : undefined;

/** Reports each unit's new run as soon as a snapshot shows it. */
export const reportRuns = (options: RunnerOptions, tracked: Tracking, units: readonly UnitName[]): void => {
  const { plan, before, onRuns } = tracked;
  const snapshot = options.cluster().facts.units.get(plan.target.node);
  if (snapshot === undefined || snapshot.atMs < sinceMs(tracked)) return;
  const runs = units.flatMap((name): [UnitName, string][] => {
    const unit = factsIn(snapshot, name);
    const isNew = unit !== undefined && isNewRun(unit, factsIn(before, name)?.invocation);
    return isNew && unit.invocation !== undefined ? [[name, unit.invocation]] : [];
  });
  onRuns(new Map(runs));
};

/** Prefix of every progress text once the command's result can no longer be learned. */
export const lostText = (lost: LostResult | undefined): string =>
  lost === undefined
    ? ''
    : `${lost.exitCode ? lost.why : `connection lost (${lost.why})`}, it may be running: checking; `;

export const noSign = ({ why, timedOut }: LostResult, what: string): ActionEnd => ({
  outcome: timedOut ? 'timeout' : 'unknown',
  words: `${why}; no sign that ${what}`,
});
