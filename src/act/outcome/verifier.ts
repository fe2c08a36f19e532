/**
 * Defines a verifier, which compares the cluster after an action with the cluster before it, in one respect. A verifier
 * reads only facts, and says which further ones it needs, so a trace can replay its result.
 */

import type { Plan } from '../../model/action.ts';
import { isGoodOutcome, verbs } from '../../model/actions/verbs.ts';
import type { Cluster } from '../../model/cluster.ts';
import type { InspectionRequest } from '../../observe/processes/inspect.ts';
import type { RunnerOptions } from '../run/runner-options.ts';
import { ABANDONED, type ActionEnd } from './goal.ts';
import { type Moment, settle, type Waiting } from './settle.ts';

/** The readings from before the command: when they began (a wall time), the inspected units, and the cluster after them. */
export type Baseline = {
  readonly beganMs: number;
  readonly inspected: InspectionRequest;
  readonly cluster: Cluster;
};

/** What is the same for all verifiers of an action. */
export type Verification = {
  readonly options: RunnerOptions;
  readonly plan: Plan;
  /** The cluster before anything was changed. */
  readonly before: Cluster;
  readonly baseline: Baseline;
  readonly signal: AbortSignal;
  readonly onProgress: (message: string, stage?: string) => void;
};

/** The beginning of one verifier's turn. `end` is the result so far, and `startMs` is a wall time. */
export type Turn = Verification & {
  readonly end: ActionEnd;
  readonly start: Cluster;
  readonly startMs: number;
};

export type Look = Moment & { readonly cluster: Cluster };

/** Returns the function that looks at the cluster until it can give a result; undefined if there is nothing to verify. */
export type Verifier = (turn: Turn) => ((look: Look) => ActionEnd | Waiting) | undefined;

/** Resolves with the result that the verifier makes of `end`. Never rejects. */
export const runVerifier = async (
  verification: Verification,
  end: ActionEnd,
  verifier: Verifier,
): Promise<ActionEnd> => {
  const { options, signal, onProgress } = verification;
  const look = verifier({ ...verification, end, start: options.cluster(), startMs: options.clock.now() });
  if (look === undefined) return end;
  const source = { ...options, signal, onProgress };
  const verifiedEnd = await settle(source, (moment) => look({ ...moment, cluster: options.cluster() }));
  return verifiedEnd === 'cancelled' ? ABANDONED : verifiedEnd;
};

/** Runs the verifiers in turn, until one of them withdraws the success. */
export const verify = async (
  verification: Verification,
  success: ActionEnd,
  verifiers: readonly Verifier[],
): Promise<ActionEnd> => {
  let end = success;
  for (const verifier of verifiers)
    if (isGoodOutcome(end.outcome)) end = await runVerifier(verification, end, verifier);
  return end;
};

/** The result of an action that has made something worse, as in "restarted, but it no longer listens on port 80". */
export const worsened = ({ verb }: Plan, text: string): ActionEnd => ({
  outcome: 'not-healthy',
  message: `${verb === 'run' ? 'the command ran' : verbs[verb].pastTense}, but ${text}`,
});
