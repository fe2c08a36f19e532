/**
 * Evaluates one health check, a probe that is polled regularly, from its recent results. A check fails only after
 * `fall` failures in a row, and is stale if its last result is too old. The last part of the file decides from the
 * checks whether an instance (one service on one node) refuses its callers. Pure.
 */

import {
  failureReason,
  interpretResponse,
  isNoResponse,
  isWrongResponse,
  type ResponseVerdict,
  statusFaultOf,
} from '../../facts/health-response.ts';
import { HUNG_COMMAND_BACKOFF_MS, isFrontPage, isHttp, responseValues } from '../../model/checks/kinds.ts';
import type {
  CheckFacts,
  CheckSchedule,
  CheckState,
  EvaluationOptions,
  InstanceState,
} from '../../model/cluster.ts';
import type { Phases, ProbeFailureKind, ProbeResult } from '../../model/observation.ts';
import type { Reason } from '../../model/reason.ts';
import { displayedAgeMs, displayedLatencyMs } from '../../model/text/durations.ts';
import { DEFAULT_SLOW_MS, scheduleOf } from '../../model/topology/check-schedule.ts';

/**
 * - `passing`: the answer is as expected.
 * - `degraded`: the answer is wrong or too slow.
 * - `silent`: there was no answer `fall` times in a row.
 * - `pending`: the check fails, but not often enough to decide.
 * - `unseen`, `stale`: the check was never polled, or not for too long.
 */
export type CheckStatus = 'passing' | 'degraded' | 'silent' | 'pending' | 'unseen' | 'stale';

export type EvaluatedCheck = Omit<ResponseVerdict, 'reason'> & {
  readonly status: CheckStatus;
  readonly state: CheckState;
  /**
   * A failing dependency may be the cause. That holds for silence or a wrong answer, not for slowness or a bad
   * certificate.
   */
  readonly mayBeSymptom: boolean;
  /** The time of the poll whose answer was evaluated, ms. */
  readonly readAtMs?: number;
};

/** The poller backs off up to 15 s for a failing check; its result is stale after three such intervals. */
const FAILING_STALE_MS = 45_000;
const INTERVALS_TO_STALE = 3;

const failingStaleMs = ({ failure, phases }: ProbeResult & { readonly ok: false }): number =>
  failure.kind === 'hung'
    ? INTERVALS_TO_STALE * (phases.totalMs + HUNG_COMMAND_BACKOFF_MS)
    : FAILING_STALE_MS;

/** How old a check's last result may be before it is stale, ms. `lag` says how far plasmatop is behind its polls. */
export const staleAfterMs = (last: ProbeResult, intervalMs: number, lag: EvaluationOptions['lag']): number =>
  Math.max(INTERVALS_TO_STALE * intervalMs, last.ok ? 0 : failingStaleMs(last)) + (lag?.slackMs ?? 0);

type Trend = 'pending' | 'passing' | 'wrong' | 'silent';

/**
 * Replays the check's history, and returns the state in which it ends. `fall` failures in a row make the check fail:
 * `silent` when none of them brought an answer, else `wrong`. One pass ends both. A silent check that gives a wrong
 * answer becomes `wrong` at once.
 */
const trendOf = (facts: CheckFacts, schedule: CheckSchedule): Trend => {
  let trend: Trend = 'pending';
  let failures = 0;
  let silences = 0;
  for (const sample of facts.history) {
    if (sample.ok) {
      failures = 0;
      silences = 0;
      trend = 'passing';
      continue;
    }
    const hasResponse = isWrongResponse(sample.failure);
    failures += 1;
    silences = hasResponse ? 0 : silences + 1;
    if (silences >= schedule.fall) trend = 'silent';
    else if (trend === 'silent' ? hasResponse : failures >= schedule.fall) trend = 'wrong';
  }
  return trend;
};

/** A latency is ignored if this process was stalled for at least this fraction of it. */
const STALL_SHARE = 1 / 4;

/** The latency above which an answer of this check is slow, ms. */
export const slowLimitMs = ({ target }: Pick<CheckFacts, 'target'>): number =>
  target.spec.slowMs ?? DEFAULT_SLOW_MS;

/** True if the check exceeded its latency limit, and a stall of this process does not explain that. */
export const tookTooLong = (check: Pick<CheckFacts, 'target'>, { totalMs, lateMs = 0 }: Phases): boolean =>
  totalMs > slowLimitMs(check) && lateMs < STALL_SHARE * totalMs;

/**
 * The latency of a check that has been slow `fall` times since its last quick answer, ms. A late answer for which this
 * process may be to blame proves nothing either way.
 */
const slowLatencyMs = (facts: CheckFacts, fall: number): number | undefined => {
  const { history } = facts;
  const lastQuickIndex = history.findLastIndex(({ ok, totalMs }) => !ok || totalMs <= slowLimitMs(facts));
  if (lastQuickIndex === history.length - 1) return undefined;
  const slowSamples = history.slice(lastQuickIndex + 1).filter((sample) => tookTooLong(facts, sample));
  return slowSamples.length >= fall ? slowSamples.at(-1)?.totalMs : undefined;
};

type CheckDefaults = CheckSchedule & Pick<EvaluationOptions, 'lag'>;

type CheckEvaluation = Omit<EvaluatedCheck, 'state'> & Pick<CheckState, 'verdict' | 'reason'>;

const NO_EVIDENCE = { mayBeSymptom: false, disconnectedServices: [] } as const;

/** Evaluates a poll that has passed. The check is degraded all the same if it is slow or reports a fault. */
const evaluatePassing = (
  facts: CheckFacts,
  result: ProbeResult,
  schedule: CheckSchedule,
): CheckEvaluation => {
  const { reason, disconnectedServices, memberRole, clusterSize } = interpretResponse(
    facts.target.spec,
    result,
  );
  const fromResponse = { disconnectedServices, memberRole, clusterSize, readAtMs: result.atMs };
  if (reason?.kind === 'response') {
    return { ...fromResponse, status: 'degraded', verdict: 'degraded', reason, mayBeSymptom: true };
  }
  const slowMs = slowLatencyMs(facts, schedule.fall);
  if (slowMs !== undefined) {
    const slow = { kind: 'slow', ms: displayedLatencyMs(slowMs) } as const;
    return { ...fromResponse, status: 'degraded', verdict: 'degraded', reason: slow, mayBeSymptom: false };
  }
  return { ...fromResponse, status: 'passing', verdict: 'ok', reason, mayBeSymptom: false };
};

const wasLastResponseRefusal = ({ target, lastResponse }: CheckFacts): boolean =>
  lastResponse !== undefined && isRefusal(interpretResponse(target.spec, lastResponse).reason);

/** Evaluates a check whose last poll has failed. Its history decides whether the failure counts yet. */
const evaluateFailed = (facts: CheckFacts, last: ProbeResult, schedule: CheckSchedule): CheckEvaluation => {
  const hasResponse = last.ok || isWrongResponse(last.failure.kind);
  const { reason, ...fromResponse } = hasResponse
    ? interpretResponse(facts.target.spec, last)
    : { reason: failureReason(last.failure), disconnectedServices: [] };
  const mayBeSymptom = hasResponse || isNoResponse(last.failure.kind);
  const unconfirmedFailure = { kind: 'failing', after: 'nothing', because: reason } as const;
  switch (trendOf(facts, schedule)) {
    case 'passing': {
      // Too few failures to count: the last good answer is still valid.
      const lastGood = evaluatePassing(facts, facts.lastOk ?? last, schedule);
      return hasResponse && lastGood.status === 'passing'
        ? { ...lastGood, reason: unconfirmedFailure }
        : lastGood;
    }
    case 'wrong': {
      const degraded = { status: 'degraded', verdict: 'degraded', mayBeSymptom } as const;
      if (hasResponse) return { ...fromResponse, ...degraded, readAtMs: last.atMs, reason };
      const after = wasLastResponseRefusal(facts) ? 'refusal' : 'wrong-answer';
      return { ...NO_EVIDENCE, ...degraded, reason: { ...unconfirmedFailure, after } };
    }
    case 'silent':
      return { ...NO_EVIDENCE, status: 'silent', verdict: 'failing', reason, mayBeSymptom };
    case 'pending':
      return { ...NO_EVIDENCE, status: 'pending', verdict: 'unknown', reason: unconfirmedFailure };
  }
};

/**
 * The check could not be run, so its failure says nothing about the service. After one ssh failure, the last pass still
 * counts.
 */
const isInconclusive = (kind: ProbeFailureKind, facts: CheckFacts, schedule: CheckSchedule): boolean =>
  kind === 'internal-error' ||
  kind === 'not-run' ||
  (kind === 'not-sent' && trendOf(facts, schedule) !== 'passing');

const evaluateResults = (
  facts: CheckFacts | undefined,
  defaults: CheckDefaults,
  nowMs: number,
): CheckEvaluation => {
  const last = facts?.last;
  if (facts === undefined || last === undefined) {
    return { ...NO_EVIDENCE, status: 'unseen', verdict: 'unknown', reason: { kind: 'unseen' } };
  }
  const schedule = scheduleOf(facts.target.spec, defaults);
  const ageMs = nowMs - last.atMs;
  if (ageMs > staleAfterMs(last, schedule.intervalMs, defaults.lag)) {
    const reason = { kind: 'stale', ageMs: displayedAgeMs(ageMs) } as const;
    return { ...NO_EVIDENCE, status: 'stale', verdict: 'unknown', reason };
  }
  if (!last.ok && isInconclusive(last.failure.kind, facts, schedule))
    return { ...NO_EVIDENCE, status: 'pending', verdict: 'unknown', reason: failureReason(last.failure) };
  return facts.failuresInRow > 0
    ? evaluateFailed(facts, last, schedule)
    : evaluatePassing(facts, last, schedule);
};

/** True for HTTP 403 or 404. For a page that users load, this is a failure only if the page was served before. */
export const isLostPage = (reason: Reason | undefined): boolean =>
  reason?.kind === 'response' && ['403', '404'].includes(reason.code ?? '');

/** How the check shows that callers fail: a page that users load fails, or a load balancer's backend has no server. */
const userFacingFailureOf = (
  { target: { spec }, last, lastOk }: CheckFacts,
  reason: Reason | undefined,
): CheckState['clientFailure'] => {
  if (isFrontPage(spec))
    return isRefusal(reason) || isLostPage(reason) || reason?.kind === 'no-answer' ? 'page' : undefined;
  const hasBackendTable =
    isHttp(spec) && spec.samples?.servers && responseValues(last?.response)?.[spec.samples.name];
  if (!hasBackendTable || reason?.kind !== 'response') return undefined;
  // If the backend was never seen to serve and its servers are in maintenance, it was drained on purpose.
  const { detail = '' } = reason;
  const isOnlyInMaintenance = /MAINT|DRAIN/u.test(detail) && !/ DOWN/u.test(detail);
  return !lastOk && isOnlyInMaintenance ? 'drained' : 'no-server';
};

/** Evaluates one check at `nowMs`, by its own schedule or else by `defaults`. `facts` is undefined if never polled. */
export const evaluateCheck = (
  id: CheckState['id'],
  name: string,
  facts: CheckFacts | undefined,
  defaults: CheckDefaults,
  nowMs: number,
): EvaluatedCheck => {
  const { verdict, reason, ...evaluation } = evaluateResults(facts, defaults, nowMs);
  const clientFailure = facts && userFacingFailureOf(facts, reason);
  return { ...evaluation, state: { id, name, verdict, reason, ...(clientFailure && { clientFailure }) } };
};

/**
 * Codes of an HTTP server error, a failed command, or a DNS or gRPC server that fails or refuses. A body that merely
 * says "degraded" has none of these.
 */
const REFUSAL_CODES = /^(?:5\d\d|SERVFAIL|REFUSED|NOT_SERVING|exit \d+)$/u;

/** The reason means that the service answers, but rejects the request. */
export const isRefusal = (reason: Reason | undefined): boolean =>
  (reason?.kind === 'response' &&
    REFUSAL_CODES.test(reason.code ?? '') &&
    // A member without a leader may be in an election; the quorum state decides about that.
    reason.defects.every(({ kind }) => kind !== 'no-leader')) ||
  // The service refused before, and fails now, but not often enough yet to count as silent.
  (reason?.kind === 'failing' && reason.after === 'refusal');

/** True if the instance reports that it rejects clients or writes. A candidate in an election does not count. */
export const reportsRefusal = ({ verdict, checks, memberRole }: Omit<ServingFacts, 'unreachable'>): boolean =>
  verdict === 'degraded' &&
  memberRole !== 'candidate' &&
  checks.some(({ reason }) => statusFaultOf(reason)?.rejectsClients);

/** The instance runs but rejects its callers: it reports so, or every check is answered with a refusal. */
export const isRefusing = (instance: Omit<ServingFacts, 'unreachable'>): boolean => {
  const { verdict, checks } = instance;
  if (reportsRefusal(instance)) return true;
  return verdict === 'degraded' && checks.length > 0 && checks.every(({ reason }) => isRefusal(reason));
};

export type ServingFacts = Pick<
  InstanceState,
  'verdict' | 'checks' | 'memberRole' | 'fixedRole' | 'lacksPrimary'
> & {
  readonly unreachable: boolean;
};

/** The instance does no work: it is down, blocked, unreachable, or refuses every request. */
export const isNotServing = (instance: ServingFacts): boolean =>
  instance.verdict === 'down' ||
  instance.verdict === 'blocked' ||
  instance.unreachable ||
  isRefusing(instance);

/**
 * True if only standbys serve, and none of them takes over automatically. Either the primary is known to be down, or no
 * standby receives data from a primary, which gives a standby the role `candidate`. Where a failover is possible,
 * `missing-primary.ts` allows time for it, and then sets `lacksPrimary`.
 */
export const isPrimaryLost = (members: readonly ServingFacts[]): boolean => {
  const { serving = [], lost = [] } = Object.groupBy(members, (member) =>
    isNotServing(member) ? 'lost' : 'serving',
  );
  if (serving.length > 0 && serving.every(({ lacksPrimary }) => lacksPrimary)) return true;
  if (lost.length === 0 || serving.length === 0 || serving.some(({ fixedRole }) => fixedRole !== 'standby'))
    return false;
  return (
    lost.some(({ fixedRole }) => fixedRole === 'primary') ||
    serving.every(({ memberRole }) => memberRole === 'candidate')
  );
};

/** True if no member serves clients. Followers cannot stand in for a leader that refuses requests or is lost. */
export const isNoneServing = (members: readonly ServingFacts[]): boolean => {
  if (isPrimaryLost(members)) return true;
  const isLeaderRefusing = members.some((member) => member.memberRole === 'leader' && reportsRefusal(member));
  return members.every(
    (member) =>
      isNotServing(member) ||
      (isLeaderRefusing && member.memberRole !== undefined && member.memberRole !== 'leader'),
  );
};
