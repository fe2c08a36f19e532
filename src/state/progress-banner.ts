/**
 * Decides what the header shows: a progress banner for a boot or an action instead of the temporary faults that it
 * causes, the previous evaluation during a transient change, or a single sentence while nothing is wrong. This affects
 * only the screen. Verdicts, events, notifications and the safety checks of actions see every change. Pure.
 */

import { touchedUnits } from '../act/plan/conflicts.ts';
import { detectorOf } from '../diagnose/detectors/list.ts';
import type { NodeBoot } from '../diagnose/first-boot/boot-types.ts';
import { heldTexts, steadyHeadline } from '../diagnose/incident/steady-headline.ts';
import { reportedVerdict } from '../diagnose/summary/reported-verdict.ts';
import type { Plan } from '../model/action.ts';
import { singleActionOf } from '../model/actions/rollouts.ts';
import { verbs } from '../model/actions/verbs.ts';
import type { Cluster, Verdict } from '../model/cluster.ts';
import { type Finding, hasSubject, type Subject, subjectNode } from '../model/finding.ts';
import { instancesAmong, sshFailureOf, subjectStep, subjectUnit, subjectUnitName } from '../model/lookup.ts';
import type { Rollout } from '../model/rollout.ts';
import { allHardDependencies, serviceByUnit } from '../model/topology/graph.ts';
import { BOOT_MAX_MS, elapsedOnNode, hasFailed, isSystemBooting, isSystemUp } from '../model/unit-state.ts';
import { acknowledgedCount, withoutAcknowledged } from './acknowledged.ts';
import { localRunningRollouts } from './actions.ts';
import { bootOf } from './boot.ts';
import { oncePerState } from './derived.ts';
import { type AppState, displayedData } from './state.ts';

/** How long a crash and its log line may take to arrive, and sshd to open its port. */
const SETTLE_MS = 3000;
/** While everything starts at once, an instance may be slow or unresponsive for this long. */
const BOOT_SLOWDOWN_MS = 15_000;
/** A node that was off when the boot began may take this long to appear. */
const POWER_ON_MS = 60_000;

const faultsOf = ({ causes }: Cluster): readonly Finding[] =>
  causes.filter(({ verdict, inMaintenance }) => verdict !== 'starting' && !inMaintenance);

/** True if systemd has restarted the subject's unit so recently that it may be about to crash again. */
const isJustRetried = (cluster: Cluster, subject: Subject): boolean => {
  const unit = subjectUnit(cluster, subject);
  const snapshot = subject.kind === 'service' ? undefined : cluster.facts.units.get(subject.node);
  if (!unit?.restarts || snapshot === undefined || hasFailed(unit)) return false;
  return (elapsedOnNode(snapshot, unit.inactiveExitMs, cluster.atMs) ?? Infinity) < SETTLE_MS;
};

/** True if the change may be transient: systemd is retrying a failed unit, or the hosts have just powered on. */
const isTransientChange = (previous: Cluster, current: Cluster): boolean => {
  if (Math.abs(current.atMs - previous.atMs) > 2 * SETTLE_MS || current.topology !== previous.topology)
    return false;
  const { units, connections, startedAtMs } = current.facts;
  const awaitsFirstData =
    units.size === 0 &&
    ['unknown', 'starting'].includes(current.verdict) &&
    current.atMs - startedAtMs < SETTLE_MS;
  if (awaitsFirstData)
    return [...connections.values()].some((connection) => sshFailureOf(connection)?.kind === 'refused');
  const previousFaults = { subjects: faultsOf(previous).flatMap(({ subjects }) => subjects) };
  const hasGoneDown = current.verdict === 'down' && previous.verdict !== 'down';
  return (
    !hasGoneDown &&
    previousFaults.subjects.some((subject) => isJustRetried(current, subject)) &&
    faultsOf(current).every(({ subjects }) =>
      subjects.every((subject) => hasSubject(previousFaults, subject)),
    )
  );
};

const isComingUp = (verdict: Verdict): boolean => verdict === 'starting' || verdict === 'late';

/** True if at least one node is booting, and no node is known to be up. */
const isWholeClusterBooting = ({ cluster, facts }: AppState): boolean => {
  const snapshots = [...facts.units].flatMap(([node, snapshot]) =>
    cluster.nodes.get(node)?.reachable ? snapshot : [],
  );
  // A healthy node is up, even if its systemd has not been read yet.
  const hasHealthyNode = [...cluster.nodes.values()].some(({ verdict }) => verdict === 'ok');
  return snapshots.some(isSystemBooting) && !snapshots.some(isSystemUp) && !hasHealthyNode;
};

/** True if the cluster's boot still waits for this node: to power on, to finish its steps, or to pass its checks. */
const isNodeBootPending = (
  { cluster, nowMs }: AppState,
  { node, hasSnapshot, entries, readyAtMs = 0 }: NodeBoot,
  bootSinceMs: number,
): boolean => {
  if (!hasSnapshot) return cluster.nodes.get(node)?.verdict !== 'ok' && nowMs - bootSinceMs < POWER_ON_MS;
  // The entry named `ready` is the systemd target that ends the boot, and no step.
  const hasUnfinishedStep = entries.some(({ name, state }) => state !== 'done' && name !== 'ready');
  const awaitsFirstVerdict =
    cluster.headline.verdict === 'unknown' && Math.abs(nowMs - readyAtMs) < 2 * SETTLE_MS;
  return hasUnfinishedStep || awaitsFirstVerdict;
};

/** When the boot of the whole cluster began; undefined if there is none, or it has ended. */
const clusterBootStartMs = (state: AppState): number | undefined => {
  const { cluster, nowMs } = state;
  // A recording can be rewound to before the remembered start, which then does not count.
  const bootSinceMs = (state.bootSinceMs ?? 0) <= nowMs ? state.bootSinceMs : undefined;
  const sinceMs = bootSinceMs ?? nowMs;
  if (bootSinceMs === undefined && !isWholeClusterBooting(state)) return undefined;
  const { nodes } = bootOf({ ...state, pausedData: undefined });
  if (nodes.some(({ isBootFinished, elapsedMs = 0 }) => !isBootFinished && elapsedMs > BOOT_MAX_MS))
    return undefined;
  const hasPendingNode = nodes.some((boot) => isNodeBootPending(state, boot, sinceMs));
  return (hasPendingNode || isComingUp(cluster.verdict)) && nowMs - sinceMs < BOOT_MAX_MS
    ? sinceMs
    : undefined;
};

/** Updates the fields that the header carries from one evaluation to the next. */
export const withHeaderHistory = (before: AppState, state: AppState): AppState => {
  const previous = before.debouncedCluster ?? before.cluster;
  const isLive = state.mode.source !== 'past';
  const isHealthy = isLive && reportedVerdict(state.cluster) === 'ok';
  return {
    ...state,
    debouncedCluster: isLive && isTransientChange(previous, state.cluster) ? previous : undefined,
    ...steadyHeadline(isLive && !state.fleet ? before : {}, before.cluster, state.cluster),
    // Once this console has seen an incident, the one from before its start is no longer the last.
    earlierIncident: state.cluster.incident ? undefined : state.earlierIncident,
    bootSinceMs: clusterBootStartMs(state),
    healthySinceMs: isHealthy ? (state.healthySinceMs ?? state.nowMs) : undefined,
  };
};

/**
 * Returns the state for the header, which leaves out acknowledged faults, and keeps the previous evaluation, or its
 * sentence, during a transient change.
 */
export const headerState = oncePerState((state): AppState => {
  const { debouncedCluster: evaluated = state.cluster, sentenceSource, pausedData } = state;
  if (pausedData !== undefined && acknowledgedCount(pausedData.cluster) > 0)
    return { ...state, pausedData: { ...pausedData, cluster: withoutAcknowledged(pausedData.cluster) } };
  const cluster = withoutAcknowledged(evaluated);
  if (sentenceSource === undefined || cluster !== evaluated)
    return cluster === state.cluster ? state : { ...state, cluster };
  const headline = { ...cluster.headline, ...heldTexts(sentenceSource, cluster), isUnexplained: undefined };
  return { ...state, cluster: { ...cluster, headline } };
});

/** True if a subject of the finding has already worked in this boot, so that it no longer counts as starting. */
const hasWorked = (cluster: Cluster, { subjects }: Finding): boolean =>
  instancesAmong(cluster, subjects).some(({ healthyRunStartMs }) => healthyRunStartMs !== undefined) ||
  subjects.some(
    (subject) => subject.kind === 'service' && cluster.services.get(subject.service)?.quorum?.everHeld,
  );

/** True if the fault is normal during a boot of the whole cluster that began at `bootSinceMs`. */
const isExpectedDuringBoot = (state: AppState, cause: Finding, bootSinceMs: number): boolean => {
  const { cluster, nowMs } = displayedData(state);
  const { phase, nodes } = bootOf(state);
  // `isStarting`: a unit or node is starting. `hidesInstances`: instances are not observed, as on an unreachable node.
  const { hidesInstances, isStarting, isTransient } = detectorOf(cause);
  const mayStillPowerOn = nowMs - bootSinceMs < POWER_ON_MS;
  if (isStarting) return mayStillPowerOn;
  if (hidesInstances) {
    // A node that was absent from the beginning may still be off. A node that disappears during its boot has a fault.
    const wasSeenBooting = nodes.some(
      ({ node, hasSnapshot, isBootFinished }) => cause.nodes.includes(node) && hasSnapshot && !isBootFinished,
    );
    const wasAbsentFromStart = !wasSeenBooting && cause.sinceMs <= bootSinceMs + 2 * SETTLE_MS;
    return wasAbsentFromStart && mayStillPowerOn;
  }
  // A first attempt may be late, but not for long if its log says why. A late step or job may hang, so the header shows it.
  if (cause.verdict === 'late' && cause.subjects.every(({ kind }) => kind === 'instance')) {
    const isRetry = cause.subjects.some((subject) => subjectUnit(cluster, subject)?.restarts);
    return !isRetry && (cause.log === undefined || nowMs - cause.sinceMs < BOOT_SLOWDOWN_MS);
  }
  if (!isTransient || phase !== 'booting') return false;
  const isBriefSlowdown = cause.verdict !== 'down' && nowMs - cause.sinceMs < BOOT_SLOWDOWN_MS;
  return isBriefSlowdown || !hasWorked(cluster, cause);
};

const isNodeBooting = ({ hasSnapshot, isBootFinished, elapsedMs = 0 }: NodeBoot): boolean =>
  hasSnapshot && !isBootFinished && elapsedMs < BOOT_MAX_MS;

/** True if the cluster or some of its nodes are booting, and the boot explains every fault. */
const showsBootProgress = (state: AppState): boolean => {
  const { cluster, nowMs, bootSinceMs = Infinity } = displayedData(state);
  const isClusterBoot = bootSinceMs <= nowMs;
  if (!isClusterBoot)
    return cluster.headline.verdict === 'starting' && bootOf(state).nodes.some(isNodeBooting);
  const { nodes } = bootOf(state);
  return (
    faultsOf(cluster).every((cause) => isExpectedDuringBoot(state, cause, bootSinceMs)) &&
    nodes.every(({ entries }) => entries.every((entry) => entry.state !== 'failed'))
  );
};

/** True if the plan stops or starts the subject's unit, or reboots its node. */
const touches = (plan: Plan, cluster: Cluster, subject: Subject): boolean =>
  subjectNode(subject) === plan.target.node &&
  (plan.customCommand?.reboots === true ||
    touchedUnits(plan).includes(subjectUnitName(cluster, subject) ?? ''));

/** True if the cause is a transient symptom of the services that the plans touch, or of their dependants. */
const isSideEffectOf = (plans: readonly Plan[], cause: Finding, cluster: Cluster): boolean => {
  const { topology } = cluster;
  const services = plans.flatMap(touchedUnits).map((unit) => serviceByUnit(topology, unit)?.name);
  // Another member that goes down during the restart is a real fault.
  const hasDownInstance = instancesAmong(cluster, cause.subjects).some(({ verdict }) => verdict === 'down');
  return (
    detectorOf(cause).isTransient === true &&
    !hasDownInstance &&
    cause.services.every((name) =>
      [name, ...allHardDependencies(topology, name)].some((one) => services.includes(one)),
    )
  );
};

/** Returns when this subject began to fail. The cause's own `sinceMs` is that of its first subject. */
const faultStartMs = (cluster: Cluster, cause: Finding, subject: Subject): number => {
  const [instance] = instancesAmong(cluster, [subject]);
  const subjectState =
    subject.kind === 'node' ? cluster.nodes.get(subject.node) : (instance ?? subjectStep(cluster, subject));
  // A late step has been waiting since its start, perhaps for the very unit that is being repaired.
  const waitedMs = subjectState?.reason?.kind === 'step-late' ? subjectState.reason.limitMs : 0;
  return instance?.downSinceMs ?? (subjectState ?? cause).sinceMs - waitedMs;
};

/** True if the rollout is working towards a healthy state, and explains every fault. */
const showsRolloutProgress = (rollout: Rollout, cluster: Cluster): boolean => {
  const { plan, startedAtMs } = rollout;
  const isOnHold = rollout.state === 'paused' || singleActionOf(rollout)?.phase === 'waiting';
  const isFix = plan.verb === 'fix';
  const endsWhenHealthy =
    plan.verb === 'fix' || (verbs[plan.verb].needsHealth && plan.customCommand?.reboots !== false);
  if (isOnHold || !endsWhenHealthy) return false;
  // A fix accounts for the faults that its later steps will repair. Other rollouts explain only what they have begun.
  const steps = rollout.steps.filter(({ state }) => isFix || state !== 'waiting');
  const plans = steps.map((step) => step.plan);
  // A unit that fails after its step has ended is unexpected. Faults that began before the fix are shown again when it ends.
  const isSubjectExpected = (cause: Finding, subject: Subject): boolean =>
    steps.some((step) => step.state !== 'ended' && touches(step.plan, cluster, subject)) ||
    (isFix && faultStartMs(cluster, cause, subject) < startedAtMs);
  const isExpected = (cause: Finding): boolean =>
    isSideEffectOf(plans, cause, cluster) ||
    (cause.subjects.length > 0 &&
      (isFix || !detectorOf(cause).blamesAction) &&
      cause.subjects.every((subject) => isSubjectExpected(cause, subject)));
  // Errors of clients are expected during a restart. Errors of the restarted unit may mean a bad setting.
  const wasRestarted = (subject: Subject): boolean =>
    steps.some((step) => step.state === 'ended' && touches(step.plan, cluster, subject));
  const hasWarningAfterRestart =
    !isFix &&
    cluster.warnings.some(({ subjects, sinceMs }) => sinceMs > startedAtMs && subjects.some(wasRestarted));
  return !hasWarningAfterRestart && faultsOf(cluster).every(isExpected);
};

export type ProgressBanner =
  { readonly kind: 'rollout'; readonly rollout: Rollout } | { readonly kind: 'boot' };

/** Returns the boot or rollout for the header; undefined if there is none, data are stale, or another fault exists. */
export const progressBannerOf = (state: AppState): ProgressBanner | undefined => {
  const { cluster } = displayedData(state);
  if (state.fleet !== undefined || cluster.oldestOutdatedAgeMs !== undefined) return undefined;
  const rollout = localRunningRollouts(state).find((one) => showsRolloutProgress(one, cluster));
  if (rollout !== undefined) return { kind: 'rollout', rollout };
  return showsBootProgress(state) ? { kind: 'boot' } : undefined;
};

/** True if the header needs only one sentence: the cluster is healthy, or its first poll has not ended. */
export const hasQuietHeader = (state: AppState): boolean => {
  const { headline, findings } = displayedData(headerState(state)).cluster;
  const { verdict, users, cause, remedy, localProblem } = headline;
  const isWaiting = verdict === 'unknown' && (users ?? cause ?? remedy ?? localProblem) === undefined;
  const isHealthy = verdict === 'ok' && findings.every(({ role }) => role === 'notice');
  return (isWaiting || isHealthy) && progressBannerOf(state) === undefined;
};

/** True if nothing is wrong with a boot. While everything starts at once, a service may be late for a short time. */
export const isBootOnTime = (state: AppState): boolean => {
  const { cluster, nowMs } = displayedData(state);
  const faults = faultsOf(cluster);
  // The banner is shown beside a node that does not answer only while that node may still be powered on.
  const isAwaited = (cause: Finding): boolean => detectorOf(cause).hidesInstances === true;
  const isBrieflyLate = ({ verdict, sinceMs }: Finding): boolean =>
    verdict === 'late' && nowMs - sinceMs < BOOT_SLOWDOWN_MS;
  return (
    ['ok', 'starting', 'unknown'].includes(cluster.headline.verdict) ||
    (faults.length > 0 && faults.every((cause) => isAwaited(cause) || isBrieflyLate(cause)))
  );
};
