/**
 * Evaluates one instance (one service on one node) from its own facts, before its peers and dependencies are
 * considered. `evaluateChecksAndUnit` gives the condition of its checks: if they get no answer, systemd's state of the
 * unit says why. The `ASSESSORS` add the other conditions, and `model/health-conditions.ts` combines them.
 *
 * A check is `passing`, `degraded` (its answer is wrong or slow), `silent` (repeatedly no answer), `pending` (too few
 * failures to decide), `unseen` (never polled) or `stale` (not polled for too long). Pure.
 */

import { nodeTimeAt } from '../../facts/node-clock.ts';
import { expiryMsOf } from '../../model/checks/certificates.ts';
import { isUnreachable } from '../../model/checks/failures.ts';
import type { CheckFacts, InstanceState } from '../../model/cluster.ts';
import { type Aspect, type Conditions, shownCondition } from '../../model/health-conditions.ts';
import { unitNotes, unreadableNote } from '../../model/load-faults.ts';
import type { UnitFacts } from '../../model/observation.ts';
import { note, type Reason } from '../../model/reason.ts';
import { mayBeReplacementGap } from '../../model/replacement-gap.ts';
import { displayedAgeMs, formatLatency } from '../../model/text/durations.ts';
import { fastestCheckIntervalMs } from '../../model/topology/check-schedule.ts';
import { isSystemOrJob } from '../../model/topology/graph.ts';
import { hasSeveralUnits, unitsOf } from '../../model/topology/service-units.ts';
import type { Service, ServiceName } from '../../model/topology.ts';
import {
  awaitsActivation,
  elapsedOnNode,
  hasNeverBeenReady,
  isCrashing,
  isDisabled,
  isFailing,
  isIdle,
  isInactive,
  isOutOfService,
  isStopping,
  isTriggeredOneshot,
  isUnreadable,
  isUp,
  snapshotIfFresh,
  unitIn,
  withoutUnloadedUnits,
} from '../../model/unit-state.ts';
import { reasonCell, reasonText } from '../reasons/text.ts';
import { withLostBackends } from './backends.ts';
import { type EvaluatedCheck, evaluateCheck } from './check-verdict.ts';
import { decidingChecks } from './dates-checks.ts';
import {
  type Assessor,
  type InstanceInput,
  type InstanceVerdict,
  joinChecks,
  plainVerdict,
} from './evaluation-input.ts';
import { faultyStep } from './failed-steps.ts';
import { assessDisk } from './host-faults.ts';
import { assessPrograms, innerReadingOf } from './internal-faults.ts';
import { assessLastRun } from './job-results.ts';
import { isConnectionRefused, type Membership, membershipOf } from './membership.ts';
import { isOnCall } from './on-call.ts';
import { outdatedResponseAgeMs } from './outdated-responses.ts';
import { assessPeers, assessProcess, evaluateProcess } from './process-stats.ts';
import { evaluateIfStarting, healthyRunStartMs, verdictBeforeFirstSnapshot } from './startup-grace.ts';
import { assessBootStep } from './step-faults.ts';
import { evaluateUnit, isBetweenRuns, stoppingReason, unitContradictionOf } from './unit-verdict.ts';
import { withCondition } from './with-condition.ts';

/** Marks a check as unanswered because its unit is down. */
const asSilenced = ({ state }: EvaluatedCheck): EvaluatedCheck => ({
  status: 'silent',
  mayBeSymptom: true,
  disconnectedServices: [],
  state: { ...state, verdict: 'failing', reason: note('its unit is down', { label: 'stopped' }) },
});

/**
 * Counts a check as silent when its last pass is older than its unit's stop, or when its newest poll failed: systemd
 * confirms the failure, so no further polls are needed. A pass after the stop stays valid.
 */
const withoutStalePass = (input: InstanceInput, check: EvaluatedCheck): EvaluatedCheck => {
  const { status, readAtMs, state } = check;
  // The snapshot may be of any age: time alone does not make an outdated pass valid again.
  const unit = unitIn(input.snapshot, input.service.unit);
  if (unit === undefined || !isOutOfService(unit) || isOnCall(input, unit)) return check;
  // A command check exits with a code even while the service is down, so that code is not the service's answer.
  if (input.checks.get(state.id)?.target.spec.kind === 'command')
    return awaitsActivation(unit) || snapshotIfFresh(input.snapshot, input.nowMs) === undefined
      ? check
      : asSilenced(check);
  if (status !== 'passing' && status !== 'pending') return check;
  // The stop is dated by the arrival of systemd's signal on our clock, and by systemd itself on the node's clock.
  const stopSignalMs = input.snapshot?.pushedMs?.get(unit.unit) ?? Number.NEGATIVE_INFINITY;
  const readOnNodeClockMs = readAtMs === undefined ? undefined : nodeTimeAt(input.clock, readAtMs);
  const isPassOutdated =
    readAtMs !== undefined &&
    (readAtMs < stopSignalMs ||
      (readOnNodeClockMs ?? Number.POSITIVE_INFINITY) < (unit.inactiveEnterMs ?? 0));
  const last = input.checks.get(state.id)?.last;
  // A snapshot much older than a single failure does not confirm it.
  const isSilent = last?.ok === false && snapshotIfFresh(input.snapshot, last.atMs) !== undefined;
  return isPassOutdated || isSilent ? asSilenced(check) : check;
};

/** Counts a check as passing while a deployment replaces its container. Requests that fail meanwhile are reported. */
const withoutReplacementGap = (input: InstanceInput, check: EvaluatedCheck): EvaluatedCheck => {
  const { snapshot, service, checks } = input;
  const facts = checks.get(check.state.id);
  const unit = unitIn(snapshot, service.unit);
  if (check.status !== 'silent' || !facts || !isUp(unit) || !mayBeReplacementGap(facts, unit, snapshot))
    return check;
  const reason =
    unit?.container?.isBeingReplaced && note('its container is being replaced', { label: 'replacing' });
  return {
    ...check,
    status: 'passing',
    state: { id: check.state.id, name: check.state.name, verdict: 'ok', reason },
  };
};

/** An instance's state with the extra fields that later stages of the evaluation need. */
export type EvaluatedInstance = Omit<InstanceState, 'sinceMs' | 'downSinceMs'> &
  Pick<Membership, 'roleSeenMs' | 'mayBeSteppingDown'> & {
    readonly disconnectedServices: readonly ServiceName[];
    /** How long its unit has been active, ms; undefined when systemd did not report it. */
    readonly upMs?: number;
    /** The instance's node is unreachable: its verdict is unknown, and its vote does not count. */
    readonly unreachable: boolean;
    /** No check of its node is answered in time, though systemd reports its unit as active. */
    readonly overdue: boolean;
  };

/** The verdict that systemd's state of the unit implies; undefined if that state is unknown or shows no problem. */
const unitVerdictOf = (input: InstanceInput, unit: UnitFacts | undefined): InstanceVerdict | undefined =>
  unit === undefined || input.snapshot === undefined
    ? undefined
    : evaluateUnit(input.service, unit, input.snapshot, input.nowMs);

/** A unit that takes longer to stop is reported although it still answers. */
export const LONG_STOP_MS = 10_000;

/** A service without checks is evaluated by its unit alone. */
const evaluateWithoutChecks = (input: InstanceInput, unit: UnitFacts | undefined): InstanceVerdict => {
  if (unit === undefined) return plainVerdict('unknown', { kind: 'unchecked' });
  if (isUnreadable(unit)) return plainVerdict('unknown', { kind: 'unit-note', how: unreadableNote(unit) });
  // A brief stop of a system service or a job is usually part of a restart, or the job's normal end.
  const stop =
    isStopping(unit) && input.snapshot && stoppingReason(unit, input.snapshot, input.snapshot.atMs);
  if (stop && isSystemOrJob(input.service) && (stop.elapsedMs ?? Infinity) < LONG_STOP_MS)
    return plainVerdict('ok', undefined);
  const unitVerdict = unitVerdictOf(input, unit);
  if (unitVerdict !== undefined) return unitVerdict;
  const isExpectedState =
    isUp(unit) ||
    isBetweenRuns(unit, input.snapshot) ||
    awaitsActivation(unit) ||
    isTriggeredOneshot(unit) ||
    input.service.job;
  if (!isExpectedState) return plainVerdict('unknown', note(unit.active, { label: unit.active }));
  return plainVerdict('ok', input.service.job && isIdle(unit) ? undefined : unitContradictionOf(unit));
};

/** The verdict for an instance that still answers although its unit keeps crashing or is slow to stop. */
const verdictIfEnding = (
  { service, snapshot, nowMs }: InstanceInput,
  results: readonly EvaluatedCheck[],
): InstanceVerdict | undefined => {
  const responding = results.filter(({ status }) => status === 'passing' || status === 'degraded');
  const respondedMs = Math.max(...responding.map(({ readAtMs = 0 }) => readAtMs));
  // Only a newer answer outdates the snapshot: time alone does not make the instance healthy.
  const validSnapshot = responding.length === 0 ? undefined : snapshotIfFresh(snapshot, respondedMs);
  const unit = unitIn(validSnapshot, service.unit);
  if (validSnapshot === undefined || unit === undefined) return undefined;
  if (isCrashing(unit)) return evaluateUnit(service, unit, validSnapshot, nowMs);
  if (!isStopping(unit)) return undefined;
  const { elapsedMs = 0 } = stoppingReason(unit, validSnapshot, validSnapshot.atMs);
  return elapsedMs < LONG_STOP_MS
    ? undefined
    : plainVerdict('degraded', stoppingReason(unit, validSnapshot, nowMs));
};

/**
 * Whether the check has never been answered, and has failed the default number of times (`fall`). It then confirms
 * another check's silence, even if its own setting tolerates more failures.
 */
const confirmsSilence = ({ checks, options }: InstanceInput, { state }: EvaluatedCheck): boolean => {
  const { failuresInRow = 0, lastResponse } = checks.get(state.id) ?? {};
  return state.reason?.kind === 'failing' && lastResponse === undefined && failuresInRow >= options.fall;
};

/** The verdict when checks are silent or have no result yet, so that systemd's state of the unit may decide. */
const evaluateWithoutResponses = (
  input: InstanceInput,
  results: readonly EvaluatedCheck[],
  unit: UnitFacts | undefined,
): InstanceVerdict => {
  const hasPassingCheck = results.some((check) => check.status === 'passing');
  const unitVerdict = hasPassingCheck ? undefined : unitVerdictOf(input, unit);
  const checkWithoutData = results.find((check) => check.status === 'unseen' || check.status === 'stale');
  if (checkWithoutData !== undefined) {
    // When the checks are replaced, a fault that systemd still reports stays until the new ones have been polled.
    const isUnchanged = [unitVerdict?.verdict, 'blocked'].includes(input.previous?.verdict ?? 'unknown');
    if (unitVerdict !== undefined && isUnchanged && checkWithoutData.status === 'unseen') return unitVerdict;
    return plainVerdict('unknown', checkWithoutData.state.reason);
  }
  if (unitVerdict !== undefined) return unitVerdict;
  const silent = results.filter((check) => check.status === 'silent');
  const pending = results.find(
    (check) => check.status === 'pending' && !(silent.length > 0 && confirmsSilence(input, check)),
  );
  if (pending !== undefined) return plainVerdict('unknown', pending.state.reason);
  const mayBeSymptom = silent.every((check) => check.mayBeSymptom);
  return { ...plainVerdict('down', silent[0]?.state.reason), mayBeSymptom };
};

/** The verdict when all checks pass. A member of a cluster may answer long before it has joined and is ready. */
const evaluatePassing = (
  input: InstanceInput,
  results: readonly EvaluatedCheck[],
  unit: UnitFacts | undefined,
): InstanceVerdict => {
  const startVerdict = unit && hasNeverBeenReady(unit) ? unitVerdictOf(input, unit) : undefined;
  const unitConflict = unit && unitContradictionOf(unit);
  const checkReason = results.find(({ state }) => state.reason)?.state.reason;
  return startVerdict ?? plainVerdict('ok', unitConflict ?? checkReason);
};

/**
 * Combines the checks and the unit's state into one verdict. The first rule that applies decides:
 * 1. There are no checks, none may be sent, or their answers prove nothing: the unit alone decides.
 * 2. The unit keeps crashing or is slow to stop, although it answers.
 * 3. All checks pass: `ok`, unless the program has yet to tell systemd that it is ready.
 * 4. The instance may still be starting.
 * 5. An answer is wrong or slow, or some checks pass while others are silent: `degraded`.
 * 6. Otherwise the unit's state explains the silence. If it does not, the instance is `down` once that is confirmed.
 */
const evaluateChecksAndUnit = (
  input: InstanceInput,
  results: readonly EvaluatedCheck[],
  unit: UnitFacts | undefined,
): InstanceVerdict => {
  // The kernel accepts connections for a frozen unit, so that a check of its port passes.
  if (results.length === 0 || unit?.isFrozen) return evaluateWithoutChecks(input, unit);
  if (isOnCall(input, unit))
    return (
      unitVerdictOf(input, unit) ??
      plainVerdict(
        'ok',
        note('not running, and not checked: the next request starts it', { label: 'on call' }),
      )
    );
  // If another unit holds the port, the answers come from that unit.
  if (unit && isFailing(unit) && input.nodeContext.servicesWithTakenPort.includes(input.service.name))
    return evaluateWithoutChecks(input, unit);
  const endingVerdict = verdictIfEnding(input, results);
  if (endingVerdict !== undefined) return endingVerdict;
  const failing = results.filter((check) => check.status === 'degraded' || check.status === 'silent');
  const silent = results.filter((check) => check.status === 'silent');
  const passing = results.filter((check) => check.status === 'passing');

  if (passing.length === results.length) return evaluatePassing(input, results, unit);
  const graceVerdict =
    verdictBeforeFirstSnapshot(input, results) ?? (unit && evaluateIfStarting(input, unit, results));
  if (graceVerdict !== undefined) return graceVerdict;

  const hasWrongResponse = failing.length > silent.length;
  if (hasWrongResponse || (silent.length > 0 && passing.length > 0)) {
    const reason = joinChecks(failing, results.length);
    // A failing dependency can make a request hang, but cannot close the service's port.
    const mayBeSymptom =
      (hasWrongResponse || !failing.some(isConnectionRefused)) &&
      failing.every((check) => check.mayBeSymptom);
    return { verdict: 'degraded', reason, mayBeSymptom };
  }
  return evaluateWithoutResponses(input, results, unit);
};

/** The replication role that each role in a process title stands for. */
const FIXED_ROLES = { leader: 'primary', follower: 'standby', candidate: 'standby' } as const;

const highest = (values: readonly number[]): number | undefined =>
  values.length === 0 ? undefined : Math.max(...values);

/** The label for the table cell of a healthy instance: its latency or, without checks, the state of its unit. */
const okLabel = (
  { checks, job }: Service,
  unit: UnitFacts | undefined,
  latencyMs: number | undefined,
): string => {
  if (latencyMs !== undefined) return formatLatency(latencyMs);
  if (checks.length > 0 && !(unit && awaitsActivation(unit))) return '';
  if (unit === undefined || isUp(unit)) return 'active';
  if (!isInactive(unit)) return 'running';
  if (job && !awaitsActivation(unit)) return 'idle';
  // The job's timer may not have elapsed since the boot.
  return isTriggeredOneshot(unit) && unit.inactiveEnterMs ? 'done' : 'on call';
};

/** A warning about a healthy instance, the most urgent one first; usually undefined. */
const warningOf = (
  input: InstanceInput,
  unit: UnitFacts | undefined,
  notAfterMs: number | undefined,
): Reason | undefined => {
  const remainingMs = (notAfterMs ?? Infinity) - input.nowMs;
  if (notAfterMs !== undefined && remainingMs <= input.options.certificateWarnMs)
    return {
      kind: 'certificate-expiring',
      hasExpired: remainingMs <= 0,
      ms: displayedAgeMs(Math.abs(remainingMs)),
    };
  const step = faultyStep(input.nodeContext.steps, input.service.name);
  if (step !== undefined) return note(`ok, but ${step.name} ${reasonText(step.reason)}`);
  // A disabled unit is reported in a later stage, because that matters only if its peers are enabled.
  const unitNote = unit && unitNotes(unit).find(({ how }) => how !== 'disabled');
  return unitNote && { kind: 'unit-note', how: unitNote.how };
};

/** The check's last poll brought back a problem: a wrong answer, or a refusal. */
const respondsUnhealthy = ({ checks }: InstanceInput, { status, state }: EvaluatedCheck): boolean => {
  const last = checks.get(state.id)?.last;
  if (last === undefined) return false;
  // A first pass after silence is not a problem.
  return last.ok ? status === 'degraded' : status !== 'passing' && !isUnreachable(last.failure.kind);
};

/** True if the unit is disabled, and has been so since it was first seen running. */
const wasNeverEnabled = (
  unit: UnitFacts | undefined,
  previousValue: boolean | undefined,
): boolean | undefined =>
  unit === undefined ? previousValue : isDisabled(unit) && (previousValue ?? isUp(unit));

/** The checks are merely unanswered: neither an answer nor systemd's state of the unit shows a problem. */
const isOnlySilent = (
  input: InstanceInput,
  results: readonly EvaluatedCheck[],
  unit: UnitFacts | undefined,
): boolean => !results.some((check) => respondsUnhealthy(input, check)) && !unitVerdictOf(input, unit);

/** The assessors that need only the instance's own facts. Each is in the file of its subject. */
const ASSESSORS: readonly (readonly [Aspect, Assessor])[] = [
  ['bootStep', assessBootStep],
  ['lastRun', assessLastRun],
  ['programs', assessPrograms],
  ['disk', assessDisk],
  ['peers', assessPeers],
  ['process', assessProcess],
];

/** The conditions of an instance on its own facts, apart from their age. */
const conditionsOf = (
  input: InstanceInput,
  results: readonly EvaluatedCheck[],
  unit: UnitFacts | undefined,
  notAfterMs: number | undefined,
): Conditions => {
  const { reachable, power, isUndecided } = input.nodeContext;
  const fromChecks = evaluateChecksAndUnit(input, results, unit);
  const isOk = fromChecks.verdict === 'ok';
  const checks = isOk
    ? plainVerdict('ok', fromChecks.reason ?? warningOf(input, unit, notAfterMs))
    : fromChecks;
  const conditions: { -readonly [Name in keyof Conditions]: Conditions[Name] } = { checks };
  for (const [aspect, assess] of ASSESSORS) {
    const condition = assess(input, unit, checks);
    if (condition !== undefined) conditions[aspect] = condition;
  }
  if (!reachable)
    conditions.reachability = plainVerdict('unknown', { kind: 'node-unreachable', ...(power && { power }) });
  // The node's silence may still turn out to be a fault of the console's own network.
  else if (isUndecided && !isOk && isOnlySilent(input, results, unit))
    conditions.reachability = plainVerdict('unknown', { kind: 'rechecking' });
  return conditions;
};

const earliestCertificateExpiryMs = (facts: readonly CheckFacts[]): number | undefined => {
  const expiryTimes = facts
    .flatMap(({ last, lastOk }) => last?.certificate ?? lastOk?.certificate ?? [])
    .map(expiryMsOf);
  return expiryTimes.length === 0 ? undefined : Math.min(...expiryTimes);
};

/**
 * Evaluates one instance on its own facts. Ages are rounded to whole poll intervals, so that the state of a healthy
 * instance does not change.
 */
const evaluateSingleUnit = (input: InstanceInput): EvaluatedInstance => {
  const { id, checkIds, service, node, nodeContext, options, nowMs } = input;
  const facts = checkIds.flatMap((check) => input.checks.get(check) ?? []);
  const probeResults = checkIds.map((check) => {
    const name = check.slice(`${id}#`.length);
    const result = evaluateCheck(check, name, input.checks.get(check), options, nowMs);
    return withoutReplacementGap(input, withoutStalePass(input, result));
  });
  const unit = unitIn(snapshotIfFresh(input.snapshot, nowMs), service.unit);
  const results = withLostBackends(input, unit, probeResults);
  const { role: titleRole } = innerReadingOf(input, unit);
  const notAfterMs = earliestCertificateExpiryMs(facts);
  const conditions = conditionsOf(input, decidingChecks(input, results), unit, notAfterMs);
  const { verdict, reason, stoppedWith, missingStep }: InstanceVerdict = shownCondition({ conditions });
  const isOk = verdict === 'ok';
  const outdatedAgeMs = isOk ? outdatedResponseAgeMs(input) : undefined;
  const latencyMs = highest(facts.flatMap(({ last }) => (last?.ok ? Math.round(last.phases.totalMs) : [])));
  const polledChecks = probeResults.filter((check) => check.status !== 'unseen');

  const newestPollMs = highest(facts.flatMap(({ last }) => last?.atMs ?? []));
  const intervalMs = fastestCheckIntervalMs(service, options);
  const membership = membershipOf(input, verdict, facts, results);
  const instance: EvaluatedInstance = {
    id,
    service: service.name,
    node,
    conditions,
    verdict,
    label: isOk ? okLabel(service, unit, latencyMs) : reasonCell(reason),
    reason,
    unreachable: !nodeContext.reachable && !nodeContext.isUndecided,
    overdue: nodeContext.allTimedOut && verdict === 'down' && isUp(unit),
    stale:
      outdatedAgeMs !== undefined ||
      (polledChecks.length > 0 && polledChecks.every((check) => check.status === 'stale')),
    checks: results.map((check) => check.state),
    disconnectedServices: results.flatMap((check) => check.disconnectedServices),
    insecure: facts.some((one) => one.last?.insecure === true),
    latencyMs,
    certificateNotAfterMs: notAfterMs,
    unit,
    stoppedWith,
    missingStep,
    ageMs:
      outdatedAgeMs ??
      (newestPollMs && Math.floor(Math.max(0, nowMs - newestPollMs) / intervalMs) * intervalMs),
    wasNeverEnabled: wasNeverEnabled(unit, input.previous?.wasNeverEnabled),
    healthyRunStartMs: unit && healthyRunStartMs(input, unit, isOk),
    upMs: unit && input.snapshot && elapsedOnNode(input.snapshot, unit.activeEnterMs, nowMs),
    ...membership,
    // A role in the process titles takes precedence over one that a check reports.
    memberRole: titleRole && verdict !== 'down' ? titleRole : membership.memberRole,
    fixedRole: titleRole ? FIXED_ROLES[titleRole] : input.previous?.fixedRole,
  };
  return outdatedAgeMs === undefined
    ? instance
    : withCondition(
        instance,
        'age',
        plainVerdict('unknown', { kind: 'stale', ageMs: displayedAgeMs(outdatedAgeMs) }),
      );
};

/**
 * Evaluates an instance that may consist of several units. One unit represents it: a running one if there is any, else
 * the worst. If some units are down while others run, the instance is degraded.
 */
export const evaluateInstance = (input: InstanceInput): EvaluatedInstance => {
  const { service, nowMs } = input;
  const snapshot = hasSeveralUnits(service) ? snapshotIfFresh(input.snapshot, nowMs) : undefined;
  if (snapshot === undefined) return evaluateSingleUnit(input);
  const units = withoutUnloadedUnits(unitsOf(service, snapshot)).map((unit) => ({
    unit,
    unitVerdict: evaluateProcess(input.nodeContext, unit) ?? evaluateUnit(service, unit, snapshot, nowMs),
  }));
  // A unit that is starting is no fault as long as others run.
  const failing = units.filter(
    ({ unitVerdict }) => unitVerdict?.verdict === 'down' || unitVerdict?.verdict === 'late',
  );
  const worst = failing.find(({ unit }) => isFailing(unit)) ?? failing[0];
  const otherUnits = units.filter((one) => !failing.includes(one));
  const representative = otherUnits.find(({ unit }) => isUp(unit)) ?? otherUnits[0] ?? worst;
  if (representative === undefined) return evaluateSingleUnit(input);
  const instance = evaluateSingleUnit({ ...input, service: { ...service, unit: representative.unit.unit } });
  const hasClearVerdict = ['ok', 'degraded', 'down'].includes(instance.verdict);
  if (worst === undefined || representative === worst || !hasClearVerdict) return instance;
  const first = { unit: worst.unit.unit, because: worst.unitVerdict?.reason };
  const reason: Reason = { kind: 'units', down: failing.length, total: units.length, first };
  const { mayBeSymptom } = shownCondition(instance);
  return withCondition({ ...instance, unit: worst.unit }, 'units', {
    verdict: 'degraded',
    reason,
    mayBeSymptom,
  });
};
