/**
 * Decides whether a node is reachable, from the results of its health checks and the age of its last systemd snapshot,
 * which arrives over ssh. A check is silent after `fall` polls in a row without any response; a refusal is a response.
 * This file also decides whether a node's silence could still be a failure of the console's own network. Pure.
 */

import { isUnreachable, isUnsent } from '../../model/checks/failures.ts';
import type { CheckFacts, CheckSchedule, EvaluationOptions } from '../../model/cluster.ts';
import type { CheckSample } from '../../model/cluster-schema.ts';
import { sshFailureOf } from '../../model/lookup.ts';
import type { NodeUnits, ProbeFailureKind, SshState } from '../../model/observation.ts';
import { scheduleOf } from '../../model/topology/check-schedule.ts';

/** A systemd snapshot older than this no longer proves that the node answers. */
const SSH_PROOF_MS = 15_000;

/** True if ssh gets no response from the node. For a node without checks, this is the only sign of an outage. */
export const isSshSilent = (connection: SshState | undefined): boolean => {
  const failure = sshFailureOf(connection);
  if (failure === undefined || failure.atJump || failure.isHostUp) return false;
  return failure.kind === 'timeout' || failure.kind === 'unreachable';
};

/** True if the check's last `fall` polls all failed with a kind for which `counts` is true. */
const hasFailedInRow = (
  facts: CheckFacts,
  fall: number,
  counts: (kind: ProbeFailureKind) => boolean,
): boolean => {
  if (facts.last === undefined || facts.last.ok || facts.failuresInRow < fall) return false;
  return facts.history
    .slice(-Math.max(1, fall))
    .every((sample) => sample.failure !== undefined && counts(sample.failure));
};

/**
 * Whether a node answers its checks. `unreachableSinceMs`: when the last of them went silent. `allTimedOut`: each of
 * them timed out.
 */
export type Responsiveness =
  | { readonly responds: true }
  | { readonly responds: false; readonly unreachableSinceMs: number; readonly allTimedOut: boolean };

const isResponse = ({ failure }: CheckSample): boolean => failure === undefined || !isUnreachable(failure);

/** When this check last got any response, ms; -Infinity if its history has none. */
const respondedAtMs = ({ history }: CheckFacts): number =>
  history.findLast(isResponse)?.atMs ?? Number.NEGATIVE_INFINITY;

/** When the check's current run of unanswered polls began, ms. An earlier refusal counts as a response. */
const silentSinceMs = ({ history, firstFailure }: CheckFacts): number => {
  const lastResponseIndex = history.findLastIndex(isResponse);
  return (lastResponseIndex < 0 ? firstFailure : history[lastResponseIndex + 1])?.atMs ?? 0;
};

/**
 * A node is silent when each of its checks got no response `fall` times in a row. A check with a longer interval than
 * the common one does not prevent this if its last response came before the others went silent. A node without checks
 * counts as answering. So does one whose name does not resolve or whose ssh connection fails, because no request
 * reached it.
 */
export const responsivenessOf = (checks: Iterable<CheckFacts>, defaults: CheckSchedule): Responsiveness => {
  let unreachableSinceMs: number | undefined;
  let respondedMs = Number.NEGATIVE_INFINITY;
  let allTimedOut = true;
  let wasSent = false;
  for (const facts of checks) {
    const { fall, intervalMs } = scheduleOf(facts.target.spec, defaults);
    if (!hasFailedInRow(facts, fall, isUnreachable)) {
      if (facts.last === undefined || intervalMs <= defaults.intervalMs) return { responds: true };
      respondedMs = Math.max(respondedMs, respondedAtMs(facts));
      continue;
    }
    wasSent ||= !hasFailedInRow(facts, fall, isUnsent);
    allTimedOut &&= hasFailedInRow(facts, fall, (kind) => kind === 'timeout');
    unreachableSinceMs = Math.max(unreachableSinceMs ?? 0, silentSinceMs(facts));
  }
  return unreachableSinceMs === undefined || !wasSent || respondedMs > unreachableSinceMs
    ? { responds: true }
    : { responds: false, unreachableSinceMs, allTimedOut };
};

/**
 * A silent node is still reachable when a snapshot over ssh was taken after it went silent: then something drops the
 * checks, but the node runs.
 */
export const hasSignOfLife = (
  node: Responsiveness,
  snapshot: NodeUnits | undefined,
  { lag }: Pick<EvaluationOptions, 'lag'>,
  nowMs: number,
): boolean => {
  if (node.responds) return true;
  const isSnapshotFresh =
    snapshot !== undefined && nowMs - snapshot.atMs <= SSH_PROOF_MS + (lag?.slackMs ?? 0);
  return isSnapshotFresh && snapshot.atMs > node.unreachableSinceMs;
};

/** The recent responses of one node. Times are by our clock, ms; -Infinity means that the history has none. */
export type Responses = {
  /** Each check got no response `fall` times in a row. Checks with a longer than usual interval are ignored. */
  readonly isSilent: boolean;
  /** When the last of the silent checks went silent; absent when none is silent. */
  readonly wentSilentMs?: number;
  /** When the newest response came, even if it was a refusal. */
  readonly respondedMs: number;
  /** When the first check got responses again after a silence. -Infinity while the node is silent. */
  readonly resumedMs: number;
  /** Every silent check was polled at or after this time, and was still silent. Infinity if none is silent. */
  readonly silenceConfirmedMs: number;
};

/** When the run of responses began that ends at `lastResponseIndex`; -Infinity: there was no silence before it. */
const resumedAtMs = (history: CheckFacts['history'], lastResponseIndex: number): number => {
  const lastSilenceIndex = history.findLastIndex(
    (sample, index) => index <= lastResponseIndex && !isResponse(sample),
  );
  return (lastSilenceIndex < 0 ? undefined : history[lastSilenceIndex + 1]?.atMs) ?? Number.NEGATIVE_INFINITY;
};

/** True if the check's last poll got a response, even a refusal. */
export const isResponding = ({ last }: CheckFacts): boolean =>
  last !== undefined && (last.ok || !isUnreachable(last.failure.kind));

/** True when some check got no response at its last poll; usually false. */
export const hasSilence = (checks: readonly CheckFacts[]): boolean =>
  checks.some(({ last }) => last?.ok === false && isUnreachable(last.failure.kind));

/** Summarises the recent responses of one node. Its `snapshot` came over ssh, and counts as a response, too. */
export const responsesOf = (
  checks: Iterable<CheckFacts>,
  snapshot: NodeUnits | undefined,
  defaults: CheckSchedule,
): Responses => {
  let isSilent = true;
  let wentSilentMs = Number.NEGATIVE_INFINITY;
  let respondedMs = snapshot?.atMs ?? Number.NEGATIVE_INFINITY;
  let silenceConfirmedMs = Number.POSITIVE_INFINITY;
  let resumedMs = Number.POSITIVE_INFINITY;
  for (const { history, target } of checks) {
    const { fall, intervalMs } = scheduleOf(target.spec, defaults);
    const lastResponseIndex = history.findLastIndex(isResponse);
    const silentPolls = history.length - 1 - lastResponseIndex;
    respondedMs = Math.max(respondedMs, history[lastResponseIndex]?.atMs ?? respondedMs);
    if (silentPolls >= fall) {
      wentSilentMs = Math.max(wentSilentMs, history[lastResponseIndex + 1]?.atMs ?? wentSilentMs);
      silenceConfirmedMs = Math.min(silenceConfirmedMs, history.at(-1)?.atMs ?? silenceConfirmedMs);
    } else if (intervalMs <= defaults.intervalMs) isSilent = false;
    if (silentPolls < fall && lastResponseIndex >= 0)
      resumedMs = Math.min(resumedMs, resumedAtMs(history, lastResponseIndex));
  }
  // A node that is silent now still proves that the network worked until its last response.
  const responses = {
    isSilent,
    respondedMs,
    resumedMs: isSilent ? Number.NEGATIVE_INFINITY : resumedMs,
    silenceConfirmedMs,
  };
  return wentSilentMs === Number.NEGATIVE_INFINITY ? responses : { ...responses, wentSilentMs };
};

/**
 * True while the cause of a node's silence is not known. To know it, a response must have come since, from this node or
 * another: otherwise the network from here may have failed, and all nodes are about to go silent. When responses return
 * after a silence, the checks that were silent at the same time must be polled again first.
 */
export const isUndecided = (
  { isSilent, wentSilentMs, respondedMs, resumedMs, silenceConfirmedMs }: Responses,
  otherNodes: () => Iterable<Responses>,
): boolean => {
  if (wentSilentMs === undefined) return false;
  // Only some checks are silent, so the node's other responses can prove that the network works.
  if (!isSilent) return respondedMs <= wentSilentMs || silenceConfirmedMs <= resumedMs;
  let areAllSilent = true;
  for (const other of otherNodes()) {
    const provesNetworkWorks = other.respondedMs > wentSilentMs && silenceConfirmedMs > other.resumedMs;
    if (provesNetworkWorks) return false;
    areAllSilent &&= other.isSilent;
  }
  // Once every node is silent, there is no response left to wait for.
  return !areAllSilent;
};
