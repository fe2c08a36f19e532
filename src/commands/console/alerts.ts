/** Decides when an operator who is not looking at the screen gets an alert. Pure. */

import { detectorOf } from '../../diagnose/detectors/list.ts';
import { causeText } from '../../diagnose/reasons/cause-text.ts';
import { lastStarts } from '../../diagnose/summary/episodes.ts';
import type { Cluster, Headline, Verdict } from '../../model/cluster.ts';
import { type Finding, subjectName } from '../../model/finding.ts';
import { sshFailureOf } from '../../model/lookup.ts';
import { isSystemStopping } from '../../model/unit.ts';

export type Alert = {
  readonly verdict: Verdict;
  readonly sentence: string;
  readonly users: string;
  readonly cause: string;
};

export type AlertState = {
  readonly grade: Grade;
  /** The finding id of the last alert, or its headline if it had no cause. */
  readonly about?: string;
  /** When each cause was reported: all since the cluster was last healthy, and in the minute before that. */
  readonly atMs: ReadonlyMap<string, number>;
  /** By subject: how long it has been faulty, and when last. Cause ids do not work: restarts change them. */
  readonly faults?: ReadonlyMap<string, { readonly forMs: number; readonly lastMs: number }>;
  /** By node: when it was last seen shutting down cleanly, or still unreachable after that. */
  readonly reboots?: ReadonlyMap<string, number>;
  readonly judgedMs?: number;
  /** When the cluster was last seen to be down. */
  readonly downMs?: number;
  /** The cluster has recovered, and no alert has said so yet. */
  readonly hasUnreportedRecovery?: true;
};

/** Within one grade, only a new cause raises an alert. One more service that waits for the same cause does not. */
type Grade = 'healthy' | 'degraded' | 'down';

/** A cause is reported at most once in this time. A fault that begins this soon after an alert counts as part of it. */
const REPEAT_MS = 60_000;

/** An alert waits this long: an outage often begins with one failure and is complete some seconds later. */
const SETTLES_MS = 5000;
/** How long a planned restart or reboot may leave the cluster degraded, or a service down, before an alert. */
const RESTART = { degradedMs: 60_000, downMs: 20_000 };
const REBOOT = { degradedMs: 300_000, downMs: 60_000 };

const GRADES: Readonly<Record<Verdict, Grade | undefined>> = {
  ok: 'healthy',
  degraded: 'degraded',
  late: 'degraded',
  down: 'down',
  blocked: 'down',
  // No alert for these: it is not known yet how they end.
  starting: undefined,
  unknown: undefined,
};

export const NO_ALERTS: AlertState = { grade: 'healthy', atMs: new Map() };

/** Returns the keys in `AlertState.faults` for a cause. A fault without a known cause has the key ''. */
const keysOf = (cause?: Finding) => (cause?.subjects.length ? cause.subjects.map(subjectName) : ['']);

/** Updates the fault durations of `keys` and the rebooting nodes. A fault that returns within a minute continues. */
const withTimes = (state: AlertState, { atMs, nodes, facts }: Cluster, keys: string[]): AlertState => {
  const faults = new Map([...(state.faults ?? [])].filter(([, { lastMs }]) => atMs - lastMs < REPEAT_MS));
  for (const key of keys) {
    const { forMs = 0, lastMs = atMs } = state.faults?.get(key) ?? {};
    const moreMs = lastMs === state.judgedMs ? Math.max(0, atMs - lastMs) : 0;
    faults.set(key, { forMs: forMs + moreMs, lastMs: atMs });
  }
  const reboots = new Map([...(state.reboots ?? [])].filter(([, lastMs]) => atMs - lastMs < REPEAT_MS));
  for (const { name, link, power, reachable, sinceMs } of nodes.values()) {
    if (!reachable && atMs - sinceMs >= REBOOT.degradedMs) continue;
    // A clean shutdown closes the ssh connection. After a loss of power or network, the connection only times out.
    const isJustDisconnected = link.state !== 'none' && atMs - (link.goneMs ?? 0) < SETTLES_MS;
    const hasClosed = isJustDisconnected && /closed|refused|no-systemd/u.test(sshFailureOf(link)?.kind ?? '');
    const isStopping = power !== undefined || isSystemStopping(facts.units.get(name) ?? {});
    if (hasClosed || isStopping || (!reachable && reboots.has(name))) reboots.set(name, atMs);
  }
  return { ...state, faults, reboots, judgedMs: atMs };
};

/** Returns how long a fault must last before it raises an alert. Planned restarts and reboots get more time. */
const waitMsOf = (cause: Finding | undefined, cluster: Cluster, { reboots }: AlertState): number => {
  const { nodes = [], rhythm } = cause ?? {};
  const isOutage = cause === undefined ? cluster.verdict === 'down' : cause.causesOutage;
  const isOfReboot = nodes.length > 0 && nodes.every((node) => reboots?.has(node));
  const ownMs = cause && !isOfReboot ? detectorOf(cause).notifyAfterMs : undefined;
  const stops = cluster.causes.filter((one) => detectorOf(one).isDeliberate);
  const changedMs = Math.max(...stops.map(({ sinceMs }) => sinceMs), ...lastStarts(cluster).values());
  const change = reboots?.size ? REBOOT : cluster.atMs - changedMs < RESTART.degradedMs && RESTART;
  if (!change || rhythm || ownMs !== undefined) return isOutage ? 0 : (ownMs ?? SETTLES_MS);
  if (!isOutage) return change.degradedMs;
  // Planned work affects one node at a time, so several unavailable nodes are a real outage.
  const unreachable = [...cluster.nodes.values()].flatMap(({ name, reachable }) => (reachable ? [] : name));
  const stopped = stops.flatMap((one) => (one.causesOutage ? one.nodes : []));
  return new Set([...unreachable, ...stopped]).size > 1 ? SETTLES_MS : change.downMs;
};

/**
 * Finds an unreported cause as severe as the current grade that began at least a minute after the last alert. Two
 * leaders are never part of an earlier fault: they often result from its repair, and lose data while all seems to work.
 */
const newCause = ({ grade, atMs }: AlertState, causes: readonly Finding[]): Finding | undefined =>
  causes.find(
    ({ id, verdict, variant, causesOutage, sinceMs }) =>
      (GRADES[verdict] === grade || (causesOutage && grade === 'down')) &&
      !atMs.has(id) &&
      (variant === 'two-leaders' || sinceMs - Math.max(...atMs.values()) >= REPEAT_MS),
  );

/** Returns the report times to keep. After a recovery, only those that still suppress a repeat are kept. */
const remembered = ({ grade, atMs }: AlertState, isHealthy: boolean, nowMs: number): AlertState['atMs'] =>
  isHealthy || grade === 'healthy' ? new Map([...atMs].filter(([, ms]) => nowMs - ms < REPEAT_MS)) : atMs;

/** The alert for the present state, if there is one, and the state after it. */
export const nextAlert = (state: AlertState, cluster: Cluster): Next => {
  const { headline, causes } = cluster;
  if (headline.verdictWithoutMaintenance === undefined) return alertFor(state, cluster);
  // A fault that went into maintenance is not over, so no recovery is reported. It alerts again after the maintenance.
  if (state.grade === 'healthy' || causes.some(({ id }) => id === state.about)) return { state: NO_ALERTS };
  if (headline.verdictWithoutMaintenance === 'unknown') return { state };
  const sentence = `Only maintenance is left. ${headline.sentence}`;
  return alertFor(state, { ...cluster, verdict: 'ok', causes: [], headline: { ...headline, sentence } });
};

const withoutGuess = ({ users = '', guess = '' }: Headline): string => users.replace(guess, '').trim();

type Next = { readonly state: AlertState; readonly alert?: Alert };

const alertFor = (before: AlertState, cluster: Cluster): Next => {
  const { verdict, headline, atMs } = cluster;
  // The verdict is only "degraded" while requests still work, but a lost quorum must alert as "down".
  const isLost = [...cluster.services.values()].some(({ quorum }) => quorum?.standing === 'lost');
  const grade = verdict === 'degraded' && isLost ? 'down' : GRADES[verdict];
  const isHealthy = grade === 'healthy';
  const activeCauses = cluster.causes.filter((one) => !one.inMaintenance);
  const outages = activeCauses.filter((one) => one.causesOutage);
  // User requests may fail without a known cause. `undefined` stands for that fault.
  const unexplained = (grade === 'down' ? outages : cluster.causes).length === 0 ? [undefined] : [];
  const present = grade === undefined || isHealthy ? [] : [...activeCauses, ...unexplained];
  const downMs = grade === 'down' ? atMs : before.downMs;
  const state = withTimes({ ...before, downMs }, cluster, present.flatMap(keysOf));
  const lastedMs = (cause?: Finding) => keysOf(cause).map((key) => state.faults?.get(key)?.forMs ?? 0);
  const isDue = (cause?: Finding) => Math.max(...lastedMs(cause)) >= waitMsOf(cause, cluster, state);
  // After an outage, services recover one by one. That is reported as "degraded" only if it lasts.
  const isRecovering =
    grade === 'degraded' && state.grade === 'down' && atMs - (downMs ?? 0) < RESTART.degradedMs;
  if (grade === undefined || isRecovering) return { state };
  // The reported fault is over, although the cluster is not healthy. If the fault returns, it must alert again.
  if (!isHealthy && present.length === 0 && state.grade !== 'healthy')
    return { state: { ...state, about: undefined, hasUnreportedRecovery: true } };
  if (!isHealthy && !(grade === 'down' ? [...outages, ...unexplained] : present).some(isDue))
    return { state };
  const causes = activeCauses.filter(isDue);
  // A recurring fault that was reported raises no alert when it pauses, nor when it returns.
  const isReported = causes.length > 0 && causes.every(({ id, rhythm }) => rhythm && state.atMs.has(id));
  if (isReported && state.grade === 'down' && !state.hasUnreportedRecovery) return { state };
  if (grade === state.grade && !state.hasUnreportedRecovery) {
    const another = isHealthy ? undefined : newCause(state, causes);
    if (another === undefined) return { state };
    const cause = `${another.where}: ${causeText(another)}`;
    return {
      state: { ...state, atMs: new Map([...state.atMs, [another.id, atMs]]) },
      alert: { verdict, sentence: another.summary, users: withoutGuess(headline), cause },
    };
  }
  const about = (isHealthy ? state.about : causes[0]?.id) ?? headline.sentence;
  const { hasUnreportedRecovery: _, ...rest } = state;
  if (grade === state.grade && about === state.about) return { state: rest };
  const isWorse = grade === 'down' && state.grade === 'degraded';
  if (!isWorse && atMs - (state.atMs.get(about) ?? Number.NEGATIVE_INFINITY) < REPEAT_MS)
    return { state: isHealthy ? { ...rest, hasUnreportedRecovery: true } : rest };
  const { cause = '' } = headline;
  // A warning may lead the header after a fault, and must not read like more of that fault.
  const sentence = `${isHealthy && cluster.warnings.length > 0 ? 'The checks pass again. ' : ''}${headline.sentence}`;
  return {
    state: { ...rest, grade, about, atMs: new Map([...remembered(state, isHealthy, atMs), [about, atMs]]) },
    alert: { verdict, sentence, users: withoutGuess(headline), cause },
  };
};
