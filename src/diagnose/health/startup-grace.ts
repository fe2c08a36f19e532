/**
 * Decides whether the failing health checks of an instance (one service on one node) are explained by its start. If so,
 * the verdict is `starting`, or `late` once the start takes too long, instead of `down`. The grace ends as soon as the
 * instance has been healthy once in the present run of its systemd unit. Pure.
 */

import { isNoResponse, isWrongResponse } from '../../facts/health-response.ts';
import { nodeTimeAt } from '../../facts/node-clock.ts';
import type { NodeUnits, ProbeResult, UnitFacts } from '../../model/observation.ts';
import { note } from '../../model/reason.ts';
import { isActiveAtOnce } from '../../model/topology.ts';
import { elapsedOnNode, isInRestartLoop, isSystemBooting, isUp } from '../../model/unit-state.ts';
import type { EvaluatedCheck } from './check-verdict.ts';
import { type InstanceInput, type InstanceVerdict, joinChecks, plainVerdict } from './evaluation-input.ts';
import { evaluateUnit, isLateStart, startingReason } from './unit-verdict.ts';

type FailingCheck = EvaluatedCheck & { readonly last: ProbeResult };

/**
 * The checks with a wrong or slow answer (`degraded`), with none (`silent`), or with too few failures to decide
 * (`pending`).
 */
const failingChecks = (input: InstanceInput, results: readonly EvaluatedCheck[]): readonly FailingCheck[] =>
  results.flatMap((check) => {
    const { status } = check;
    if (status !== 'degraded' && status !== 'silent' && status !== 'pending') return [];
    const last = input.checks.get(check.state.id)?.last;
    return last === undefined ? [] : [{ ...check, last }];
  });

/**
 * Whether the failure may end once the start is complete. That holds for wrong answers, silence and broken connections,
 * but not for a bad certificate.
 */
const mayEndWithStart = ({ last }: FailingCheck): boolean =>
  last.ok ||
  isWrongResponse(last.failure.kind) ||
  isNoResponse(last.failure.kind) ||
  last.failure.kind === 'protocol';

const checksWithBadResponse = (failing: readonly FailingCheck[]): readonly EvaluatedCheck[] =>
  failing.filter((check) => check.status === 'degraded');

/** The verdict for an instance whose own answer says why it is not ready yet. */
const startingWithResponse = (badResponses: readonly EvaluatedCheck[], total: number): InstanceVerdict => ({
  reason: joinChecks(badResponses, total),
  verdict: 'starting',
  mayBeSymptom: badResponses.every((check) => check.mayBeSymptom),
  hasTimeToStart: true,
});

/**
 * Places a poll within the unit's current start: `before` the unit was active, so that its result is outdated; within
 * the `grace` that a start may take; or `after` that, so that a failure counts.
 */
const phaseAtPoll = (
  { service, clock }: InstanceInput,
  unit: UnitFacts,
  atMs: number,
): 'before' | 'grace' | 'after' => {
  const activeMs = unit.activeEnterMs ?? 0;
  const beganMs = unit.inactiveExitMs ?? activeMs;
  const onNodeMs = nodeTimeAt(clock, atMs);
  if (onNodeMs === undefined || beganMs === 0) return 'after';
  if (onNodeMs < activeMs) return 'before';
  return isLateStart(service, unit, onNodeMs - beganMs) ? 'after' : 'grace';
};

const wasHealthyInThisRun = ({ previous }: InstanceInput, unit: UnitFacts): boolean =>
  unit.activeEnterMs !== undefined && previous?.healthyRunStartMs === unit.activeEnterMs;

/** A start counts as `late` instead of `down` for at most this many ms, the default of `TimeoutStartSec=`. */
const LATE_MAX_MS = 90_000;

/** Whether the boot explains silence beyond the grace. All units start at once then, so a port may open late. */
const isDelayedByBoot = (
  { previous }: InstanceInput,
  snapshot: NodeUnits,
  unit: UnitFacts,
  failing: readonly FailingCheck[],
  elapsedMs: number,
): boolean => {
  // A start that is already late stays so when the boot ends.
  const isBootingOrLate = isSystemBooting(snapshot) || previous?.verdict === 'late';
  const isFirstRunSinceBoot = !unit.inactiveEnterMs;
  return (
    isBootingOrLate &&
    isFirstRunSinceBoot &&
    elapsedMs <= LATE_MAX_MS &&
    checksWithBadResponse(failing).length === 0
  );
};

const delayedStartVerdict = (
  { service }: InstanceInput,
  unit: UnitFacts,
  elapsedMs: number,
): InstanceVerdict => ({
  // Before the node's clock is known, every poll counts as `after`, although the start may still be on time.
  verdict: isLateStart(service, unit, elapsedMs) ? 'late' : 'starting',
  reason: startingReason(service, elapsedMs),
  mayBeSymptom: true,
});

/** Evaluates an active unit whose failed polls date from before it became active, or from its first moments. */
const evaluateJustActivated = (
  input: InstanceInput,
  unit: UnitFacts,
  failing: readonly FailingCheck[],
  total: number,
): InstanceVerdict | undefined => {
  if (input.snapshot === undefined || isInRestartLoop(unit) || wasHealthyInThisRun(input, unit))
    return undefined;
  const phases = failing.map(({ last }) => phaseAtPoll(input, unit, last.atMs));
  const { service, snapshot, nowMs } = input;
  const elapsedMs = elapsedOnNode(snapshot, unit.inactiveExitMs ?? unit.activeEnterMs, nowMs) ?? 0;
  if (phases.includes('after'))
    return isDelayedByBoot(input, snapshot, unit, failing, elapsedMs)
      ? delayedStartVerdict(input, unit, elapsedMs)
      : undefined;
  const duringGrace = failing.filter((_, index) => phases[index] === 'grace');
  if (duringGrace.length === 0) return plainVerdict('starting', note('just came up', { label: 'starting' }));
  const badResponses = checksWithBadResponse(duringGrace);
  if (badResponses.length > 0) return startingWithResponse(badResponses, total);
  // A unit of a type such as `simple` is active before its port opens, so its silence is not worth reporting.
  const isExpected = isActiveAtOnce(unit.type ?? service.type);
  const because = isExpected ? undefined : joinChecks(duringGrace, total);
  const reason = { ...startingReason(service, elapsedMs), ...(because && { because }) };
  return { verdict: 'starting', reason, mayBeSymptom: true, hasTimeToStart: true };
};

/**
 * The verdict for an instance whose failures its start explains: systemd starts its unit or has queued it, or the unit
 * has been active for less than a start may take and was not healthy since. Undefined: the failures count.
 */
export const evaluateIfStarting = (
  input: InstanceInput,
  unit: UnitFacts,
  results: readonly EvaluatedCheck[],
): InstanceVerdict | undefined => {
  const failing = failingChecks(input, results);
  if (input.snapshot === undefined || failing.length === 0 || !failing.every(mayEndWithStart))
    return undefined;
  if (isUp(unit)) return evaluateJustActivated(input, unit, failing, results.length);

  const unitVerdict = evaluateUnit(input.service, unit, input.snapshot, input.nowMs);
  if (unitVerdict === undefined || unitVerdict.verdict === 'down') return undefined;
  const badResponses = checksWithBadResponse(failing);
  return unitVerdict.verdict === 'starting' && badResponses.length > 0
    ? startingWithResponse(badResponses, results.length)
    : unitVerdict;
};

/** The unit's `activeEnterMs`, once every check has passed in this run of the unit; undefined until then. */
export const healthyRunStartMs = (
  input: InstanceInput,
  unit: UnitFacts,
  isHealthy: boolean,
): number | undefined => {
  const { activeEnterMs } = unit;
  if (!isUp(unit) || activeEnterMs === undefined) return undefined;
  if (wasHealthyInThisRun(input, unit)) return activeEnterMs;
  const isNewEnough = (passedMs: number | undefined): boolean =>
    passedMs !== undefined && (nodeTimeAt(input.clock, passedMs) ?? 0) >= activeEnterMs;
  const passTimesMs = input.checkIds.map((id) => input.checks.get(id)?.lastOk?.atMs);
  return isHealthy && passTimesMs.every(isNewEnough) ? activeEnterMs : undefined;
};

/**
 * The verdict for silence while the node's first systemd snapshot is on its way: its units may be starting. Undefined:
 * no snapshot is awaited, or it does not explain the failures.
 */
export const verdictBeforeFirstSnapshot = (
  input: InstanceInput,
  results: readonly EvaluatedCheck[],
): InstanceVerdict | undefined => {
  const failing = failingChecks(input, results).filter((check) => check.status !== 'pending');
  if (!input.nodeContext.awaitsFirstPoll || failing.length === 0 || !failing.every(mayEndWithStart))
    return undefined;
  if (checksWithBadResponse(failing).length > 0) return undefined;
  const because = joinChecks(failing, results.length);
  return plainVerdict('unknown', { kind: 'systemd-not-asked', because });
};
