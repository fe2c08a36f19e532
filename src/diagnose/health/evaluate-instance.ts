/**
 * Evaluates one instance (one service on one node) from its own facts, before its peers and dependencies are
 * considered. Its health checks decide first. When they get no answer, the snapshot of the node's systemd units says
 * why. A missing first-boot step, a full disk or a stuck process then replaces the reason where it explains more. Pure.
 */

import { interpretResponse } from '../../facts/health-response.ts';
import { nodeTimeAt } from '../../facts/node-clock.ts';
import type { CheckFacts, InstanceState, RaftRole } from '../../model/cluster.ts';
import { unitNotes } from '../../model/load-faults.ts';
import type { UnitFacts } from '../../model/observation.ts';
import { note, type Reason } from '../../model/reason.ts';
import { displayedAgeMs, formatLatency } from '../../model/text/durations.ts';
import { fastestCheckIntervalMs } from '../../model/topology/check-schedule.ts';
import { isSystemOrJob } from '../../model/topology/graph.ts';
import { hasSeveralUnits, unitsOf } from '../../model/topology/service-units.ts';
import type { Service, ServiceName } from '../../model/topology.ts';
import type { InternalFault } from '../../model/unit-internals.ts';
import {
  awaitsActivation,
  elapsedOnNode,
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
import { isVotelessRole } from '../../model/votes.ts';
import { reasonCell, reasonText } from '../reasons/text.ts';
import { withLostBackends } from './backends.ts';
import { type EvaluatedCheck, evaluateCheck } from './check-verdict.ts';
import { type InstanceInput, type InstanceVerdict, joinChecks, plainVerdict } from './evaluation-input.ts';
import { faultyStep } from './failed-steps.ts';
import { innerReadingOf, withInnerFault } from './internal-faults.ts';
import { outdatedResponseAgeMs } from './outdated-responses.ts';
import { evaluateProcess, withProcessStats } from './process-stats.ts';
import { isUnreachable } from './reachability.ts';
import { evaluateIfStarting, healthyRunStartMs, verdictBeforeFirstSnapshot } from './startup-grace.ts';
import { withStepFault } from './step-faults.ts';
import { evaluateUnit, stoppingReason, unitContradictionOf } from './unit-verdict.ts';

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
  if (unit === undefined || !isOutOfService(unit)) return check;
  // A command check exits with a code even while the service is down, so that code is not the service's answer.
  if (input.checks.get(state.id)?.target.spec.kind === 'command')
    return awaitsActivation(unit) || snapshotIfFresh(input.snapshot, input.nowMs) === undefined
      ? check
      : asSilenced(check);
  if (status !== 'passing' && status !== 'pending') return check;
  const pushedMs = input.snapshot?.pushedMs?.get(unit.unit) ?? Number.NEGATIVE_INFINITY;
  const onNodeMs = readAtMs === undefined ? undefined : nodeTimeAt(input.clock, readAtMs);
  const isPassOutdated =
    readAtMs !== undefined &&
    (readAtMs < pushedMs || (onNodeMs ?? Number.POSITIVE_INFINITY) < (unit.inactiveEnterMs ?? 0));
  const last = input.checks.get(state.id)?.last;
  // A snapshot much older than a single failure does not confirm it.
  const isSilent = last?.ok === false && snapshotIfFresh(input.snapshot, last.atMs) !== undefined;
  return isPassOutdated || isSilent ? asSilenced(check) : check;
};

/** An instance's state with the extra fields that later stages of the evaluation need. */
export type EvaluatedInstance = Omit<InstanceState, 'sinceMs' | 'downSinceMs'> &
  Pick<InstanceVerdict, 'mayBeSymptom' | 'hasTimeToStart'> & {
    readonly disconnectedServices: readonly ServiceName[];
    /** The time of the latest poll that reported the Raft role, ms. */
    readonly raftSeenMs?: number;
    /** The member reports that it leads, but also that it is unhealthy, so it may be giving way to another leader. */
    readonly mayBeSteppingDown?: true;
    /** How long its unit has been active, ms; undefined when systemd did not report it. */
    readonly upMs?: number;
    /** The instance's node is unreachable: its verdict is unknown, and its vote does not count. */
    readonly unreachable: boolean;
    /** No check of its node is answered in time, though systemd reports its unit as active. */
    readonly overdue: boolean;
  };

const unitVerdictOf = (input: InstanceInput, unit: UnitFacts | undefined): InstanceVerdict | undefined =>
  unit === undefined || input.snapshot === undefined
    ? undefined
    : evaluateUnit(input.service, unit, input.snapshot, input.nowMs);

/** A unit that takes longer to stop is reported although it still answers. */
const LONG_STOP_MS = 10_000;

/** A service without checks is evaluated by its unit alone. */
const evaluateWithoutChecks = (input: InstanceInput, unit: UnitFacts | undefined): InstanceVerdict => {
  if (unit === undefined) return plainVerdict('unknown', { kind: 'unchecked' });
  if (isUnreadable(unit)) return plainVerdict('unknown', { kind: 'unit-note', how: 'unreadable' });
  // A brief stop of a system service or a job is usually part of a restart, or the job's normal end.
  const stop =
    isStopping(unit) && input.snapshot && stoppingReason(unit, input.snapshot, input.snapshot.atMs);
  if (stop && isSystemOrJob(input.service) && (stop.elapsedMs ?? Infinity) < LONG_STOP_MS)
    return plainVerdict('ok', undefined);
  const unitVerdict = unitVerdictOf(input, unit);
  if (unitVerdict !== undefined) return unitVerdict;
  const isExpectedState =
    isUp(unit) || awaitsActivation(unit) || isTriggeredOneshot(unit) || input.service.job;
  if (!isExpectedState) return plainVerdict('unknown', note(unit.active, { label: unit.active }));
  return plainVerdict('ok', input.service.job && isIdle(unit) ? undefined : unitContradictionOf(unit));
};

/** The verdict for an instance that still answers although its unit keeps crashing or is slow to stop. */
const verdictIfEnding = (
  { service, snapshot, nowMs }: InstanceInput,
  results: readonly EvaluatedCheck[],
): InstanceVerdict | undefined => {
  const responding = results.filter(({ status }) => status === 'passing' || status === 'answering');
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

/**
 * Combines the checks into one verdict: `ok` if all pass, and `degraded` if some answer while others fail or answer
 * wrongly. If none passes, systemd's state of the unit decides, and the instance is `down` if systemd sees nothing
 * wrong.
 */
const evaluateChecksAndUnit = (
  input: InstanceInput,
  results: readonly EvaluatedCheck[],
  unit: UnitFacts | undefined,
): InstanceVerdict => {
  // The kernel accepts connections for a frozen unit, so that a check of its port passes.
  if (results.length === 0 || unit?.isFrozen) return evaluateWithoutChecks(input, unit);
  if (unit && isFailing(unit) && input.nodeContext.displaced.includes(input.service.name))
    return evaluateWithoutChecks(input, unit);
  const endingVerdict = verdictIfEnding(input, results);
  if (endingVerdict !== undefined) return endingVerdict;
  const failing = results.filter((check) => check.status === 'answering' || check.status === 'silent');
  const silent = results.filter((check) => check.status === 'silent');
  const passing = results.filter((check) => check.status === 'passing');

  if (passing.length === results.length) {
    const unitConflict = unit && unitContradictionOf(unit);
    return plainVerdict('ok', unitConflict ?? results.find(({ state }) => state.reason)?.state.reason);
  }
  const graceVerdict =
    verdictBeforeFirstSnapshot(input, results) ?? (unit && evaluateIfStarting(input, unit, results));
  if (graceVerdict !== undefined) return graceVerdict;

  const hasWrongResponse = failing.length > silent.length;
  if (hasWrongResponse || (silent.length > 0 && passing.length > 0)) {
    const reason = joinChecks(failing, results.length);
    // A failing dependency can make a request hang, but cannot close the service's port.
    const mayBeSymptom =
      (hasWrongResponse || !failing.some(isRefused)) && failing.every((check) => check.mayBeSymptom);
    return { verdict: 'degraded', reason, mayBeSymptom, hasTimeToStart: false };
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
  if (checks.length > 0) return '';
  if (unit === undefined || isUp(unit)) return 'active';
  if (!isInactive(unit)) return 'running';
  if (job && !awaitsActivation(unit)) return 'idle';
  // The job's timer may not have elapsed since the boot.
  return isTriggeredOneshot(unit) && unit.inactiveEnterMs ? 'done' : 'on call';
};

/**
 * Blames the disk if the instance's data is on one that is full or read-only: that explains more than an exit code, a
 * timeout or an error message. Passing checks do not write, so the instance is degraded even then.
 */
const withDiskFault = (
  { nodeContext, service }: InstanceInput,
  baseVerdict: InstanceVerdict,
  unit: UnitFacts | undefined,
): InstanceVerdict => {
  const fault = nodeContext.hostFaults
    .filter((one) => 'mount' in one)
    .find(({ kind, services }) => kind !== 'filling' && services.includes(service.name));
  if (fault === undefined) return baseVerdict;
  const reason = { kind: 'host', fault } as const;
  const isDown = baseVerdict.verdict === 'down' && unit !== undefined;
  if (isDown && isFailing(unit)) return { ...baseVerdict, reason };
  if (fault.isDeliberate) return baseVerdict;
  if (baseVerdict.verdict === 'ok') return plainVerdict('degraded', reason);
  const hangs = isDown && isUp(unit) && !nodeContext.allTimedOut;
  return hangs || (baseVerdict.verdict === 'degraded' && baseVerdict.mayBeSymptom)
    ? { ...baseVerdict, reason }
    : baseVerdict;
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

/** The Raft role in the newest answer, good or bad, of a member that is silent now. */
export const lastRole = (facts: readonly CheckFacts[]): RaftRole | undefined =>
  facts
    .flatMap(({ target, last, lastOk, lastFailure }) =>
      [last, lastOk, lastFailure].flatMap((result) =>
        result?.response === undefined
          ? []
          : [{ atMs: result.atMs, raft: interpretResponse(target.spec, result).raft }],
      ),
    )
    .filter(({ raft }) => raft !== undefined)
    .toSorted((a, b) => b.atMs - a.atMs)[0]?.raft;

/**
 * When the current Raft role and cluster size were first seen, ms. The result is never later than the latest poll;
 * otherwise the group would count as unsettled for a long time after the clock was set back.
 */
const raftSince = (
  { raft, clusterSize, raftSeenMs }: Pick<EvaluatedInstance, 'raft' | 'clusterSize' | 'raftSeenMs'>,
  previous: InstanceState | undefined,
): number | undefined => {
  const isSame = previous?.raft === raft && previous?.clusterSize === clusterSize;
  if (!isSame || previous?.raftSinceMs === undefined) return raftSeenMs;
  return Math.min(previous.raftSinceMs, raftSeenMs ?? Infinity);
};

const isRefused = ({ status, state: { reason } }: EvaluatedCheck): boolean =>
  status === 'silent' && reason?.kind === 'no-answer' && reason.failure === 'refused';

/**
 * The member reports the leader's role in an unhealthy answer. That happens where an external tool chooses the leader,
 * such as Patroni during a handover or a pause. If another port of the member refuses connections, its role is ignored.
 */
const isUnhealthyLeader = ({ quorum }: Service, { status, state, raft }: EvaluatedCheck): boolean =>
  quorum?.votes !== undefined &&
  status === 'answering' &&
  state.reason?.kind === 'response' &&
  raft === 'leader';

/** The instance's Raft role and group size, from those of its checks that report them. */
const membershipOf = (
  { service, nodeContext, previous }: InstanceInput,
  verdict: InstanceVerdict['verdict'],
  facts: readonly CheckFacts[],
  results: readonly EvaluatedCheck[],
): Pick<
  EvaluatedInstance,
  'raft' | 'clusterSize' | 'raftSeenMs' | 'raftSinceMs' | 'mayBeSteppingDown' | 'nonVoting'
> => {
  // A member that keeps crashing has no vote to count on, even while it answers.
  const checksWithRole = (nodeContext.reachable && verdict !== 'down' ? results : []).filter(
    (check) => check.raft !== undefined && !(isUnhealthyLeader(service, check) && results.some(isRefused)),
  );
  const { raft, readAtMs: raftSeenMs } = checksWithRole.at(-1) ?? {};
  const clusterSize = results.findLast((check) => check.clusterSize !== undefined)?.clusterSize;
  const role = service.quorum && (raft ?? lastRole(facts));
  return {
    raft,
    clusterSize,
    raftSeenMs,
    raftSinceMs: raft && raftSince({ raft, clusterSize, raftSeenMs }, previous),
    mayBeSteppingDown: checksWithRole.some((check) => isUnhealthyLeader(service, check)) || undefined,
    nonVoting: (role !== undefined && isVotelessRole(role)) || undefined,
  };
};

/** The check's last poll brought back a problem: a wrong answer, or a refusal. */
const respondsUnhealthy = ({ checks }: InstanceInput, { status, state }: EvaluatedCheck): boolean => {
  const last = checks.get(state.id)?.last;
  if (last === undefined) return false;
  // A first pass after silence is not a problem.
  return last.ok ? status === 'answering' : status !== 'passing' && !isUnreachable(last.failure.kind);
};

/** True if the unit is disabled, and has been so since it was first seen running. */
const wasNeverEnabled = (
  unit: UnitFacts | undefined,
  previousValue: boolean | undefined,
): boolean | undefined =>
  unit === undefined ? previousValue : isDisabled(unit) && (previousValue ?? isUp(unit));

/** The verdict from the checks and systemd, refined by boot steps, faults inside the unit, disks and processes. */
const verdictFromAllFacts = (
  input: InstanceInput,
  results: readonly EvaluatedCheck[],
  unit: UnitFacts | undefined,
  innerFault: InternalFault | undefined,
): InstanceVerdict => {
  const { nodeContext } = input;
  const fromChecks = nodeContext.reachable
    ? withStepFault(input, evaluateChecksAndUnit(input, results, unit), unit)
    : plainVerdict('unknown', {
        kind: 'node-unreachable',
        ...(nodeContext.power && { power: nodeContext.power }),
      });
  // While the cause of the silence is undecided, neither the silence nor an older answer counts.
  const isUndecided = nodeContext.reachable && nodeContext.isUndecided && fromChecks.verdict !== 'ok';
  // The checks are merely unanswered if neither an answer nor systemd's state of the unit shows a problem.
  const isOnlySilent =
    isUndecided && !results.some((check) => respondsUnhealthy(input, check)) && !unitVerdictOf(input, unit);
  if (isOnlySilent) return plainVerdict('unknown', { kind: 'rechecking' });
  return withProcessStats(input, withDiskFault(input, withInnerFault(fromChecks, innerFault), unit), unit);
};

const earliestCertificateExpiryMs = (facts: readonly CheckFacts[]): number | undefined => {
  const expiryTimes = facts.flatMap(
    ({ last, lastOk }) => (last?.certificate ?? lastOk?.certificate)?.notAfterMs ?? [],
  );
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
    return withoutStalePass(input, evaluateCheck(check, name, input.checks.get(check), options, nowMs));
  });
  const unit = unitIn(snapshotIfFresh(input.snapshot, nowMs), service.unit);
  const results = withLostBackends(input, unit, probeResults);
  const { role, fault } = innerReadingOf(input, unit);
  const latestVerdict = verdictFromAllFacts(input, results, unit, fault);
  const outdatedAgeMs = latestVerdict.verdict === 'ok' ? outdatedResponseAgeMs(input) : undefined;
  const result =
    outdatedAgeMs === undefined
      ? latestVerdict
      : plainVerdict('unknown', { kind: 'stale', ageMs: displayedAgeMs(outdatedAgeMs) });
  const isOk = result.verdict === 'ok';
  const latencyMs = highest(facts.flatMap(({ last }) => (last?.ok ? Math.round(last.phases.totalMs) : [])));
  const notAfterMs = earliestCertificateExpiryMs(facts);
  const polledChecks = probeResults.filter((check) => check.status !== 'unseen');

  const newestPollMs = highest(facts.flatMap(({ last }) => last?.atMs ?? []));
  const intervalMs = fastestCheckIntervalMs(service, options);
  return {
    id,
    service: service.name,
    node,
    verdict: result.verdict,
    label: isOk ? okLabel(service, unit, latencyMs) : reasonCell(result.reason),
    reason: isOk ? (result.reason ?? warningOf(input, unit, notAfterMs)) : result.reason,
    mayBeSymptom: result.mayBeSymptom,
    hasTimeToStart: result.hasTimeToStart,
    unreachable: !nodeContext.reachable && !nodeContext.isUndecided,
    overdue: nodeContext.allTimedOut && result.verdict === 'down' && unit !== undefined && isUp(unit),
    stale:
      outdatedAgeMs !== undefined ||
      (polledChecks.length > 0 && polledChecks.every((check) => check.status === 'stale')),
    checks: results.map((check) => check.state),
    disconnectedServices: results.flatMap((check) => check.disconnectedServices),
    insecure: facts.some((one) => one.last?.insecure === true),
    latencyMs,
    certificateNotAfterMs: notAfterMs,
    unit,
    left: result.left,
    unmet: result.unmet,
    ageMs:
      outdatedAgeMs ??
      (newestPollMs && Math.floor(Math.max(0, nowMs - newestPollMs) / intervalMs) * intervalMs),
    wasNeverEnabled: wasNeverEnabled(unit, input.previous?.wasNeverEnabled),
    healthyRunStartMs: unit && healthyRunStartMs(input, unit, latestVerdict.verdict === 'ok'),
    upMs: unit && input.snapshot && elapsedOnNode(input.snapshot, unit.activeEnterMs, nowMs),
    ...membershipOf(input, result.verdict, facts, results),
    ...(role && result.verdict !== 'down' && { raft: role }),
    fixedRole: role ? FIXED_ROLES[role] : input.previous?.fixedRole,
  };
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
  const verdict = instance.verdict === 'ok' ? 'degraded' : instance.verdict;
  return { ...instance, verdict, reason, label: reasonCell(reason), unit: worst.unit };
};
