/**
 * Decides what the header is about. While a boot or an action runs, that is the story, and what it causes on its way is
 * no news. Only the screen is told so: verdicts, events, notifications and the guard see every change. Pure.
 */

import { ruleFor } from '../diagnose/causes/rules.ts';
import type { Plan } from '../model/action.ts';
import { verbs } from '../model/actions/verbs.ts';
import { hasSubject, type RootCause, type Subject } from '../model/cause.ts';
import type { Cluster, Verdict } from '../model/cluster.ts';
import { instanceAt, sshFailureOf, subjectUnit, subjectUnitName } from '../model/lookup.ts';
import { hardClosure, serviceByUnit } from '../model/topology/graph.ts';
import { elapsedOnNode, hasFailed, isSystemBooting, isSystemUp } from '../model/unit.ts';
import { runningEntries } from './actions.ts';
import { bootOf } from './boot.ts';
import { oncePerState } from './derived.ts';
import { type AppState, type Entry, shown } from './state.ts';

/** How long a crash and its log line may take to arrive, and sshd to open its port. */
const SETTLE_MS = 3000;
/** A node that was off when the boot began may take this long to appear. */
const POWER_ON_MS = 60_000;
/** systemd may say "starting" for ever, because of one job that hangs. */
const BOOT_MAX_MS = 900_000;

const faultsOf = ({ causes }: Cluster): readonly RootCause[] =>
  causes.filter(({ verdict, inMaintenance }) => verdict !== 'starting' && !inMaintenance);

const isJustRetried = (cluster: Cluster, subject: Subject): boolean => {
  const unit = subjectUnit(cluster, subject);
  const snapshot = subject.kind === 'service' ? undefined : cluster.facts.units.get(subject.node);
  if (!unit?.restarts || snapshot === undefined || hasFailed(unit)) return false;
  return (elapsedOnNode(snapshot, unit.inactiveExitMs, cluster.atMs) ?? Infinity) < SETTLE_MS;
};

/** The change may be gone in a moment: systemd tries a failing unit again, or the hosts have only just been switched on. */
const isFleeting = (told: Cluster, now: Cluster): boolean => {
  if (Math.abs(now.atMs - told.atMs) > 2 * SETTLE_MS || now.topology !== told.topology) return false;
  const { units, links, startedAtMs } = now.facts;
  if (units.size === 0 && now.verdict === 'unknown' && now.atMs - startedAtMs < SETTLE_MS)
    return [...links.values()].some((link) => sshFailureOf(link)?.kind === 'refused');
  const known = { subjects: faultsOf(told).flatMap(({ subjects }) => subjects) };
  return (
    (now.verdict !== 'down' || told.verdict === 'down') &&
    known.subjects.some((subject) => isJustRetried(now, subject)) &&
    faultsOf(now).every(({ subjects }) => subjects.every((subject) => hasSubject(known, subject)))
  );
};

const isComingUp = (verdict: Verdict): boolean => verdict === 'starting' || verdict === 'late';

/** When the boot of the whole cluster began; undefined if there is none, or it has ended. */
const bootSince = (state: AppState): number | undefined => {
  const { cluster, facts, nowMs, bootSinceMs } = state;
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
      ? entries.some(({ name, state: its }) => its !== 'done' && name !== 'ready') ||
        (cluster.headline.verdict === 'unknown' && Math.abs(nowMs - readyAtMs) < 2 * SETTLE_MS)
      : cluster.nodes.get(node)?.verdict !== 'ok',
  );
  const sinceMs = bootSinceMs ?? nowMs;
  return (isOpen || isComingUp(cluster.verdict)) && nowMs - sinceMs < BOOT_MAX_MS ? sinceMs : undefined;
};

/** Keeps what the header has to remember from one judgement to the next. */
export const withStory = (before: AppState, state: AppState): AppState => {
  const told = before.steadied ?? before.cluster;
  const steadied = isFleeting(told, state.cluster) ? told : undefined;
  return { ...state, steadied, bootSinceMs: bootSince(state) };
};

/** The state as the header tells it: without a change that may be gone in a moment. */
export const toldState = oncePerState((state) =>
  state.steadied === undefined ? state : { ...state, cluster: state.steadied },
);

const isBootStory = (state: AppState): boolean => {
  const { cluster, facts, nowMs } = shown(state);
  const { bootSinceMs } = state;
  if (bootSinceMs === undefined)
    return cluster.headline.verdict === 'starting' && [...facts.units.values()].some(isSystemBooting);
  const { phase, nodes } = bootOf(state);
  const isOnTheWay = (cause: RootCause): boolean =>
    ruleFor(cause).hidesInstances
      ? nowMs - bootSinceMs < POWER_ON_MS &&
        nodes.every(({ node, seen, over }) => !cause.nodes.includes(node) || !seen || over) &&
        cause.sinceMs <= bootSinceMs + 2 * SETTLE_MS
      : cause.verdict === 'late' ||
        (phase === 'booting' && (ruleFor(cause).passes ?? ruleFor(cause).isUnderWay ?? false));
  return (
    faultsOf(cluster).every(isOnTheWay) &&
    nodes.every(({ entries }) => entries.every((entry) => entry.state !== 'failed'))
  );
};

/** The units that an action stops or starts. */
const touchedUnits = ({ units, takesAlong, starts }: Plan): readonly string[] => [
  ...units,
  ...takesAlong,
  ...starts,
];

/** The cause is on units that the plans touch, or is a passing symptom of their services and of those that need them. */
const isCausedBy = (plans: readonly Plan[], cause: RootCause, cluster: Cluster): boolean => {
  const { topology } = cluster;
  const isTouched = (subject: Subject): boolean =>
    plans.some(
      (plan) =>
        subject.kind !== 'service' &&
        subject.node === plan.target.node &&
        touchedUnits(plan).includes(subjectUnitName(cluster, subject) ?? ''),
    );
  if (cause.subjects.length > 0 && cause.subjects.every(isTouched)) return true;
  const services = plans.flatMap(touchedUnits).map((unit) => serviceByUnit(topology, unit)?.name);
  const { passes, isOfGroup } = ruleFor(cause);
  // A member that falls silent beside the one that is restarted is news.
  const isSilent = cause.subjects.some(
    (one) => one.kind === 'instance' && instanceAt(cluster, one)?.verdict === 'down',
  );
  return (
    passes === true &&
    (isOfGroup || cause.after !== undefined || !isSilent) &&
    cause.services.every((name) =>
      [name, ...hardClosure(topology, name)].some((one) => services.includes(one)),
    )
  );
};

const isActionStory = (entry: Entry, cluster: Cluster): boolean => {
  if (entry.kind === 'action') {
    const { plan, phase } = entry.action;
    const isStart = verbs[plan.verb].needsHealth === true && plan.own === undefined && phase !== 'waiting';
    return isStart && faultsOf(cluster).every((cause) => isCausedBy([plan], cause, cluster));
  }
  const { plan, steps, state, startedAtMs } = entry.rollout;
  const isFix = plan.verb === 'fix';
  if (state === 'paused' || (plan.verb !== 'fix' && (!verbs[plan.verb].needsHealth || plan.own)))
    return false;
  const plans = steps.flatMap((step) => (isFix || step.state !== 'waiting' ? step.plan : []));
  // The confirmation of a fix has named what it leaves out.
  return faultsOf(cluster).every(
    (cause) => isCausedBy(plans, cause, cluster) || (isFix && cause.sinceMs < startedAtMs),
  );
};

export type Story = Entry | { readonly kind: 'boot' };

/** Undefined if nothing runs, if the data are old, or if something else has failed: then the header tells that. */
export const storyOf = (state: AppState): Story | undefined => {
  const { cluster } = shown(state);
  if (state.fleet !== undefined || cluster.oldMs !== undefined) return undefined;
  const entry = runningEntries(state).find((one) => state.held === undefined && isActionStory(one, cluster));
  return entry ?? (isBootStory(state) ? { kind: 'boot' } : undefined);
};
