/**
 * Decides whether the header shows a "story": the progress of a boot or an action, instead of the temporary faults that
 * it causes. This affects only the screen. Verdicts, events, notifications and the guard see every change. Pure.
 */

import { touchedUnits } from '../act/plan/turn.ts';
import { detectorOf } from '../diagnose/detectors/list.ts';
import type { Plan } from '../model/action.ts';
import { singleActionOf } from '../model/actions/rollouts.ts';
import { verbs } from '../model/actions/verbs.ts';
import type { Cluster, Verdict } from '../model/cluster.ts';
import { type Finding, hasOnlyAnomaly, hasSubject, type Subject, subjectNode } from '../model/finding.ts';
import { instancesAmong, sshFailureOf, subjectStep, subjectUnit, subjectUnitName } from '../model/lookup.ts';
import type { Rollout } from '../model/rollout.ts';
import { hardClosure, serviceByUnit } from '../model/topology/graph.ts';
import { BOOT_MAX_MS, elapsedOnNode, hasFailed, isSystemBooting, isSystemUp } from '../model/unit.ts';
import { ownRunningRollouts } from './actions.ts';
import { bootOf } from './boot.ts';
import { oncePerState } from './derived.ts';
import { type AppState, shown } from './state.ts';

/** How long a crash and its log line may take to arrive, and sshd to open its port. */
const SETTLE_MS = 3000;
/** While everything starts at once, an instance may be slow or unresponsive for this long. */
const HICCUP_MS = 15_000;
/** A node that was off when the boot began may take this long to appear. */
const POWER_ON_MS = 60_000;

const faultsOf = ({ causes }: Cluster): readonly Finding[] =>
  causes.filter(({ verdict, inMaintenance }) => verdict !== 'starting' && !inMaintenance);

const isJustRetried = (cluster: Cluster, subject: Subject): boolean => {
  const unit = subjectUnit(cluster, subject);
  const snapshot = subject.kind === 'service' ? undefined : cluster.facts.units.get(subject.node);
  if (!unit?.restarts || snapshot === undefined || hasFailed(unit)) return false;
  return (elapsedOnNode(snapshot, unit.inactiveExitMs, cluster.atMs) ?? Infinity) < SETTLE_MS;
};

/** True if the change may be transient: systemd is retrying a failed unit, or the hosts have just powered on. */
const isTransientChange = (previous: Cluster, now: Cluster): boolean => {
  if (Math.abs(now.atMs - previous.atMs) > 2 * SETTLE_MS || now.topology !== previous.topology) return false;
  const { units, links, startedAtMs } = now.facts;
  if (units.size === 0 && ['unknown', 'starting'].includes(now.verdict) && now.atMs - startedAtMs < SETTLE_MS)
    return [...links.values()].some((link) => sshFailureOf(link)?.kind === 'refused');
  const known = { subjects: faultsOf(previous).flatMap(({ subjects }) => subjects) };
  return (
    (now.verdict !== 'down' || previous.verdict === 'down') &&
    known.subjects.some((subject) => isJustRetried(now, subject)) &&
    faultsOf(now).every(({ subjects }) => subjects.every((subject) => hasSubject(known, subject)))
  );
};

const isComingUp = (verdict: Verdict): boolean => verdict === 'starting' || verdict === 'late';

/** When the boot of the whole cluster began; undefined if there is none, or it has ended. */
const bootSince = (state: AppState): number | undefined => {
  const { cluster, facts, nowMs } = state;
  // In the past, time may run backwards.
  const bootSinceMs = (state.bootSinceMs ?? 0) <= nowMs ? state.bootSinceMs : undefined;
  const sinceMs = bootSinceMs ?? nowMs;
  if (bootSinceMs === undefined) {
    const reached = [...facts.units].flatMap(([node, one]) =>
      cluster.nodes.get(node)?.reachable ? one : [],
    );
    // Nodes whose systemd is not known yet may have been serving all along.
    const isServing = [...cluster.nodes.values()].some(({ verdict }) => verdict === 'ok');
    if (!reached.some(isSystemBooting) || reached.some(isSystemUp) || isServing) return undefined;
  }
  const { nodes } = bootOf({ ...state, held: undefined });
  if (nodes.some(({ over, elapsedMs = 0 }) => !over && elapsedMs > BOOT_MAX_MS)) return undefined;
  const isOpen = nodes.some(({ node, seen, entries, readyAtMs = 0 }) =>
    seen
      ? entries.some(({ name, state: entryState }) => entryState !== 'done' && name !== 'ready') ||
        (cluster.headline.verdict === 'unknown' && Math.abs(nowMs - readyAtMs) < 2 * SETTLE_MS)
      : cluster.nodes.get(node)?.verdict !== 'ok' && nowMs - sinceMs < POWER_ON_MS,
  );
  return (isOpen || isComingUp(cluster.verdict)) && nowMs - sinceMs < BOOT_MAX_MS ? sinceMs : undefined;
};

/** Updates the fields that the header carries from one judgement to the next. */
export const withStory = (before: AppState, state: AppState): AppState => {
  const previous = before.steadied ?? before.cluster;
  const isLive = state.mode.source !== 'past';
  const { headline, findings } = state.cluster;
  const isHealthy = isLive && headline.verdict === 'ok' && !hasOnlyAnomaly(findings);
  return {
    ...state,
    steadied: isLive && isTransientChange(previous, state.cluster) ? previous : undefined,
    bootSinceMs: bootSince(state),
    healthySinceMs: isHealthy ? (state.healthySinceMs ?? state.nowMs) : undefined,
  };
};

/** Returns the state for the header, which keeps the previous judgement during a transient change. */
export const toldState = oncePerState((state) =>
  state.steadied === undefined ? state : { ...state, cluster: state.steadied },
);

/** True if a subject of the finding has already worked in this boot, so that it no longer counts as starting. */
const hasWorked = (cluster: Cluster, { subjects }: Finding): boolean =>
  instancesAmong(cluster, subjects).some(({ provenMs }) => provenMs !== undefined) ||
  subjects.some((one) => one.kind === 'service' && cluster.services.get(one.service)?.quorum?.everHeld);

const isBootStory = (state: AppState): boolean => {
  const { cluster, nowMs, bootSinceMs = Infinity } = shown(state);
  if (bootSinceMs > nowMs)
    return (
      cluster.headline.verdict === 'starting' &&
      bootOf(state).nodes.some(({ seen, over, elapsedMs = 0 }) => seen && !over && elapsedMs < BOOT_MAX_MS)
    );
  const { phase, nodes } = bootOf(state);
  const isExpected = (cause: Finding): boolean => {
    const { hidesInstances, isStarting, isTransient } = detectorOf(cause);
    if (hidesInstances || isStarting) {
      const hasBegun = nodes.some(({ node, seen, over }) => cause.nodes.includes(node) && seen && !over);
      const wasOff = isStarting || (!hasBegun && cause.sinceMs <= bootSinceMs + 2 * SETTLE_MS);
      return wasOff && nowMs - bootSinceMs < POWER_ON_MS;
    }
    const isHiccup = cause.verdict !== 'down' && nowMs - cause.sinceMs < HICCUP_MS;
    return (
      // A step that is late may hang, so the header shows it with its log instead of the progress.
      (cause.verdict === 'late' && cause.subjects.every(({ kind }) => kind !== 'step')) ||
      (!!isTransient && phase === 'booting' && (isHiccup || !hasWorked(cluster, cause)))
    );
  };
  return (
    faultsOf(cluster).every(isExpected) &&
    nodes.every(({ entries }) => entries.every((entry) => entry.state !== 'failed'))
  );
};

/** True if the plan stops or starts the subject's unit. */
const touches = (plan: Plan, cluster: Cluster, subject: Subject): boolean =>
  subjectNode(subject) === plan.target.node &&
  touchedUnits(plan).includes(subjectUnitName(cluster, subject) ?? '');

/** True if the cause is a transient symptom of the services that the plans touch, or of their dependants. */
const isSideEffectOf = (plans: readonly Plan[], cause: Finding, cluster: Cluster): boolean => {
  const { topology } = cluster;
  const services = plans.flatMap(touchedUnits).map((unit) => serviceByUnit(topology, unit)?.name);
  // Another member that goes down during the restart is a real fault.
  const isSilent = instancesAmong(cluster, cause.subjects).some(({ verdict }) => verdict === 'down');
  return (
    detectorOf(cause).isTransient === true &&
    (cause.after !== undefined || !isSilent) &&
    cause.services.every((name) =>
      [name, ...hardClosure(topology, name)].some((one) => services.includes(one)),
    )
  );
};

/** Returns when this subject began to fail. The cause's own `sinceMs` is that of its first subject. */
const faultSince = (cluster: Cluster, cause: Finding, subject: Subject): number => {
  const [instance] = instancesAmong(cluster, [subject]);
  const own =
    subject.kind === 'node' ? cluster.nodes.get(subject.node) : (instance ?? subjectStep(cluster, subject));
  return instance?.downSinceMs ?? (own ?? cause).sinceMs;
};

const isActionStory = (rollout: Rollout, cluster: Cluster): boolean => {
  const { plan, startedAtMs } = rollout;
  const isOnHold = rollout.state === 'paused' || singleActionOf(rollout)?.phase === 'waiting';
  const isFix = plan.verb === 'fix';
  if (isOnHold || (plan.verb !== 'fix' && (!verbs[plan.verb].needsHealth || plan.own))) return false;
  const steps = rollout.steps.filter(({ state }) => isFix || state !== 'waiting');
  const plans = steps.map((step) => step.plan);
  // A unit that fails after its step has ended is unexpected. Older faults were listed in the fix's confirmation.
  const isExpected = (cause: Finding): boolean =>
    isSideEffectOf(plans, cause, cluster) ||
    (cause.subjects.length > 0 &&
      cause.subjects.every(
        (subject) =>
          steps.some((step) => step.state !== 'ended' && touches(step.plan, cluster, subject)) ||
          (isFix && faultSince(cluster, cause, subject) < startedAtMs),
      ));
  // Errors of clients are expected during a restart. Errors of the restarted unit may mean a bad setting.
  const isSpreading = cluster.warnings.some(({ subjects, sinceMs }) =>
    steps.some(
      (step) =>
        !isFix &&
        sinceMs > startedAtMs &&
        step.state === 'ended' &&
        subjects.some((one) => touches(step.plan, cluster, one)),
    ),
  );
  return !isSpreading && faultsOf(cluster).every(isExpected);
};

export type Story = { readonly kind: 'rollout'; readonly rollout: Rollout } | { readonly kind: 'boot' };

/** Returns the boot or rollout for the header; undefined if there is none, data are stale, or another fault exists. */
export const storyOf = (state: AppState): Story | undefined => {
  const { cluster } = shown(state);
  if (state.fleet !== undefined || cluster.oldMs !== undefined) return undefined;
  const rollout = ownRunningRollouts(state).find((one) => isActionStory(one, cluster));
  if (rollout !== undefined) return { kind: 'rollout', rollout };
  return isBootStory(state) ? { kind: 'boot' } : undefined;
};

/** Whether one sentence says it all: the cluster is healthy, or its first answers are still awaited. */
export const hasQuietHeader = (state: AppState): boolean => {
  const { headline, findings } = shown(toldState(state)).cluster;
  const { verdict, users, cause, remedy, here } = headline;
  const isWaiting = verdict === 'unknown' && (users ?? cause ?? remedy ?? here) === undefined;
  const isHealthy = verdict === 'ok' && findings.every(({ role }) => role === 'notice');
  return (isWaiting || isHealthy) && storyOf(state) === undefined;
};
