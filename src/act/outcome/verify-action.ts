/** Lists the verifiers of an action in their order, and runs them once its command has been sent. */

import { channel } from 'node:diagnostics_channel';
import { isGoodOutcome, verbs } from '../../model/actions/verbs.ts';
import { stopsNoRunningUnit } from '../plan/conflicts.ts';
import { clientVerifier } from './clients.ts';
import type { ActionEnd } from './goal.ts';
import { verifyGroups } from './groups.ts';
import {
  type Canary,
  canaryVerifier,
  lastLookVerifier,
  lastRequestsVerifier,
  type Reached,
  workingParts,
} from './last-look.ts';
import { standInVerifier } from './lost-peers.ts';
import { comparedUnits, jobLogVerifier, logVerifier, portVerifier } from './regression.ts';
import { readPeersBefore, rejoinVerifier } from './rejoin.ts';
import { outageEndVerifier, peerRequestsVerifier, requestVerifier } from './requests.ts';
import { type TrackedAction, trackAction } from './track.ts';
import { untrackedProcessVerifier } from './untracked-processes.ts';
import { type Baseline, type Verification, type Verifier, verify } from './verifier.ts';

/** Reads what the result of an action is compared with. `limitWait` may stop waiting for a slow node. Never rejects. */
export const readBaseline = async (
  request: Pick<Verification, 'options' | 'plan' | 'signal'>,
  limitWait: (reading: Promise<void> | undefined) => Promise<void>,
  isStep: boolean,
): Promise<Baseline> => {
  const { options, plan, signal } = request;
  const beganMs = options.clock.now();
  const inspected = comparedUnits(options.cluster(), plan);
  const peers = readPeersBefore(request, beganMs);
  const units =
    inspected.units.length > 0 ? options.inspect?.(plan.target.node, inspected, signal) : undefined;
  // The next step of a rollout relies on the peers, so a slow node must not cancel their reading.
  await Promise.all([isStep ? peers : limitWait(peers), limitWait(units)]);
  return { beganMs, inspected, cluster: options.cluster() };
};

export type Submission = Pick<TrackedAction, 'snapshotBefore' | 'lostResult' | 'sinceMs' | 'onRuns'> & {
  readonly sentAt: { readonly wallMs: number; readonly monotonicMs: number };
  /** If set, the job of a timer is watched until it ends, or until this signal aborts. */
  readonly awaitsJobEnd?: AbortSignal | undefined;
  /** Set if the action is the first step of a rollout that could spread a bad version. */
  readonly canary?: Canary | undefined;
  /** The action is a step of a rollout or a fix, whose later steps may be needed to end an outage. */
  readonly isStep: boolean;
  /** Puts the action's servers back into their load balancers, and resolves with the result after that. */
  readonly restoreServers: (end: ActionEnd) => Promise<ActionEnd>;
};

/** The verifiers that compare the services with their state before, once they get requests again. */
const comparisonsOf = (
  { plan, baseline }: Verification,
  { isStep }: Submission,
  { comparesRequests }: Reached,
): readonly Verifier[] => {
  const isCompared = baseline.inspected.units.length > 0;
  const startsService = verbs[plan.verb].needsHealth === true && !plan.isJob && !comparesRequests;
  return [
    rejoinVerifier,
    ...(isCompared ? [portVerifier, logVerifier, requestVerifier, clientVerifier] : []),
    ...(startsService && !isStep ? [outageEndVerifier] : []),
  ];
};

/** Lets a canary prove itself, and looks once more, because a service may have failed during the comparisons. */
const confirm = async (
  verification: Verification,
  { canary }: Submission,
  reached: Reached,
  success: ActionEnd,
) => {
  if (reached.instances.length + reached.runs.length === 0) return success;
  // A fault that only clients notice may show late.
  const canaryVerifiers = canary ? [canaryVerifier(reached, canary), clientVerifier] : [];
  const end = await verify(verification, success, [...canaryVerifiers, lastRequestsVerifier(reached)]);
  if (isGoodOutcome(end.outcome)) await verification.options.readPrograms?.(verification.plan.target.node);
  return verify(verification, end, [lastLookVerifier(reached)]);
};

/** The recorder in bench/traces/ subscribes to this. plasmatop itself never does. */
const traceChannel = channel('plasmatop:verification');

/** Resolves with the result that the facts show for a command that has been sent. Never rejects. */
export const verifyAction = async (verification: Verification, sent: Submission): Promise<ActionEnd> => {
  traceChannel.publish({ verification, sent });
  const { options, plan, before, signal } = verification;
  const { sentAt, awaitsJobEnd } = sent;
  const goalEnd = await trackAction({
    ...verification,
    ...sent,
    sentAtMs: sentAt.monotonicMs,
    signal: awaitsJobEnd ? AbortSignal.any([signal, awaitsJobEnd]) : signal,
    awaitsJobEnd: awaitsJobEnd !== undefined,
  });
  const jobEnd = await verify(verification, goalEnd, [
    jobLogVerifier,
    untrackedProcessVerifier(sentAt.wallMs),
  ]);
  // While a stopped service comes back, the failures of its outage may change their form.
  const comparesRequests = plan.verb === 'reload' || !stopsNoRunningUnit(before, plan);
  const reached: Reached = {
    ...workingParts(options.cluster(), plan, sentAt.wallMs),
    sentAtMs: sentAt.wallMs,
    comparesRequests,
  };
  const restoredEnd = await sent.restoreServers(await verifyGroups(verification, jobEnd));
  const comparedEnd = await verify(verification, restoredEnd, comparisonsOf(verification, sent, reached));
  const end = await verify(verification, await confirm(verification, sent, reached, comparedEnd), [
    standInVerifier,
    ...(comparesRequests ? [peerRequestsVerifier(sent.isStep)] : []),
  ]);
  traceChannel.publish({ end });
  return end;
};
