/** Decides whether a node is reachable, so that an unreachable node is one fact and not one per service. */
import type { CheckFacts, CheckSchedule, JudgeOptions, Sample } from '../../model/cluster.ts';
import type { LinkState, NodeUnits, ProbeFailureKind } from '../../model/observation.ts';
import { scheduleOf } from '../../model/topology/check-schedule.ts';
import { sshFailureOf } from './first-poll.ts';

/** A systemd snapshot older than this no longer proves that the node answers. */
const SSH_PROOF_MS = 15_000;

/** No request has left this host, or the one that goes over ssh. */
const isUnsent = (kind: ProbeFailureKind): boolean => kind === 'dns' || kind === 'ssh';

/** Nothing came back, not even a refusal. */
export const isUnreachable = (kind: ProbeFailureKind): boolean =>
  kind === 'timeout' || kind === 'unreachable' || isUnsent(kind);

/** ssh gets no response from the node. That is all that can be known of a node without checks. */
export const isSshSilent = (link: LinkState | undefined): boolean => {
  const failure = sshFailureOf(link);
  return failure?.atJump !== true && (failure?.kind === 'timeout' || failure?.kind === 'unreachable');
};

const isUnreachableFor = (
  facts: CheckFacts,
  fall: number,
  counts: (kind: ProbeFailureKind) => boolean = isUnreachable,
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
export type Answering =
  | { readonly answers: true }
  | { readonly answers: false; readonly unreachableSinceMs: number; readonly allTimedOut: boolean };

const isResponse = ({ failure }: Sample): boolean => failure === undefined || !isUnreachable(failure);

/** When this check last got any response, ms; -Infinity: never, as far as is remembered. */
const respondedAtMs = ({ history }: CheckFacts): number =>
  history.findLast(isResponse)?.atMs ?? Number.NEGATIVE_INFINITY;

/** When this check got its first timeout in a row, ms. A refusal before it is a failure, too, and a response. */
const silentSinceMs = ({ history, firstFailure }: CheckFacts): number => {
  const responded = history.findLastIndex(isResponse);
  return (responded < 0 ? firstFailure : history[responded + 1])?.atMs ?? 0;
};

/**
 * A node is silent when each of its checks got no response `fall` times in a row. A check with a longer interval than
 * the common one does not prevent this if its last response came before the others went silent. A node without checks
 * counts as answering. So does one whose name does not resolve or whose ssh connection fails, because no request
 * reached it.
 */
export const answering = (checks: Iterable<CheckFacts>, common: CheckSchedule): Answering => {
  let unreachableSinceMs: number | undefined;
  let respondedMs = Number.NEGATIVE_INFINITY;
  let allTimedOut = true;
  let isAsked = false;
  for (const facts of checks) {
    const { fall, intervalMs } = scheduleOf(facts.target.spec, common);
    if (!isUnreachableFor(facts, fall)) {
      if (facts.last === undefined || intervalMs <= common.intervalMs) return { answers: true };
      respondedMs = Math.max(respondedMs, respondedAtMs(facts));
      continue;
    }
    isAsked ||= !isUnreachableFor(facts, fall, isUnsent);
    allTimedOut &&= isUnreachableFor(facts, fall, (kind) => kind === 'timeout');
    unreachableSinceMs = Math.max(unreachableSinceMs ?? 0, silentSinceMs(facts));
  }
  return unreachableSinceMs === undefined || !isAsked || respondedMs > unreachableSinceMs
    ? { answers: true }
    : { answers: false, unreachableSinceMs, allTimedOut };
};

/**
 * A silent node is still reachable when a snapshot over ssh was taken after it went silent: then something drops the
 * checks, but the node runs.
 */
export const isReachable = (
  node: Answering,
  snapshot: NodeUnits | undefined,
  { lag }: Pick<JudgeOptions, 'lag'>,
  nowMs: number,
): boolean => {
  if (node.answers) return true;
  const isSnapshotFresh =
    snapshot !== undefined && nowMs - snapshot.atMs <= SSH_PROOF_MS + (lag?.slackMs ?? 0);
  return isSnapshotFresh && snapshot.atMs > node.unreachableSinceMs;
};
