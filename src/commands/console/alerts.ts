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

/** Which alerts were sent, and when. */
export type AlertState = {
  readonly grade: Grade;
  /** The cause of the last alert. */
  readonly about?: string;
  /** When each cause was reported: all since the cluster was last healthy, and in the minute before that. */
  readonly atMs: ReadonlyMap<string, number>;
  /** How long each subject has been at fault, and when last. A cause changes its id as a unit stops and starts. */
  readonly faults?: ReadonlyMap<string, { readonly forMs: number; readonly lastMs: number }>;
  /** When each node was last seen to shut down cleanly, or to be away after that. */
  readonly reboots?: ReadonlyMap<string, number>;
  readonly judgedMs?: number;
  /** When the cluster was last seen to be down. */
  readonly downMs?: number;
  /** The cluster has recovered, and no alert has said so yet. */
  readonly hasUnreportedRecovery?: true;
};

/** Changes within a grade are no news, such as one more service that waits for the same cause, unless a new cause makes them. */
type Grade = 'healthy' | 'degraded' | 'down';

/** A cause is reported once in this time. A fault that begins within it after an alert belongs to that one. */
const REPEAT_MS = 60_000;

/** An alert waits this long: an outage often begins with one failure and is complete some seconds later. */
const SETTLES_MS = 5000;
/** How long an orderly change may degrade the cluster, and how long it may take a service away, ms. */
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

/** `cause` is undefined for trouble that has none. */
const keysOf = (cause?: Finding) => (cause?.subjects.length ? cause.subjects.map(subjectName) : ['']);

/** The state after these subjects were seen at fault. What comes and goes within a minute is one fault. */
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
    // A node that loses its power or its network closes nothing: it only falls silent.
    const isJustGone = link.state !== 'none' && atMs - (link.goneMs ?? 0) < SETTLES_MS;
    const hasClosed = isJustGone && /closed|refused|no-systemd/u.test(sshFailureOf(link)?.kind ?? '');
    const isStopping = power !== undefined || isSystemStopping(facts.units.get(name) ?? {});
    if (hasClosed || isStopping || (!reachable && reboots.has(name))) reboots.set(name, atMs);
  }
  return { ...state, faults, reboots, judgedMs: atMs };
};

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
  // Orderly work takes one node at a time.
  const away = [...cluster.nodes.values()].flatMap(({ name, reachable }) => (reachable ? [] : name));
  const stopped = stops.flatMap((one) => (one.causesOutage ? one.nodes : []));
  return new Set([...away, ...stopped]).size > 1 ? SETTLES_MS : change.downMs;
};

/** A cause as bad as the cluster that began well after the last alert: whoever knows of that one expects nothing new. */
const newCause = ({ grade, atMs }: AlertState, causes: readonly Finding[]): Finding | undefined =>
  causes.find(
    ({ id, verdict, causesOutage, sinceMs }) =>
      (GRADES[verdict] === grade || (causesOutage && grade === 'down')) &&
      !atMs.has(id) &&
      sinceMs - Math.max(...atMs.values()) >= REPEAT_MS,
  );

/** An outage that is over counts only as long as its causes may not be reported again. */
const remembered = ({ grade, atMs }: AlertState, isHealthy: boolean, nowMs: number): AlertState['atMs'] =>
  isHealthy || grade === 'healthy' ? new Map([...atMs].filter(([, ms]) => nowMs - ms < REPEAT_MS)) : atMs;

/** The alert for the present state, if there is one, and the state after it. */
export const nextAlert = (state: AlertState, cluster: Cluster): Next => {
  const { headline, causes } = cluster;
  if (headline.verdictWithoutMaintenance === undefined) return alertFor(state, cluster);
  // A fault that somebody has acknowledged is not over, so no alert is sent. It is news again when the maintenance ends.
  if (state.grade === 'healthy' || causes.some(({ id }) => id === state.about)) return { state: NO_ALERTS };
  if (headline.verdictWithoutMaintenance === 'unknown') return { state };
  const sentence = `Only maintenance is left. ${headline.sentence}`;
  return alertFor(state, { ...cluster, verdict: 'ok', causes: [], headline: { ...headline, sentence } });
};

const withoutGuess = ({ users = '', guess = '' }: Headline): string => users.replace(guess, '').trim();

type Next = { readonly state: AlertState; readonly alert?: Alert };

const alertFor = (before: AlertState, cluster: Cluster): Next => {
  const { verdict, headline, atMs } = cluster;
  // Requests that still work make the colour milder, but a lost quorum is news all the same.
  const isLost = [...cluster.services.values()].some(({ quorum }) => quorum?.standing === 'lost');
  const grade = verdict === 'degraded' && isLost ? 'down' : GRADES[verdict];
  const isHealthy = grade === 'healthy';
  const loud = cluster.causes.filter((one) => !one.inMaintenance);
  const outages = loud.filter((one) => one.causesOutage);
  // Users may fail although no cause says why.
  const unexplained = (grade === 'down' ? outages : cluster.causes).length === 0 ? [undefined] : [];
  const present = grade === undefined || isHealthy ? [] : [...loud, ...unexplained];
  const downMs = grade === 'down' ? atMs : before.downMs;
  const state = withTimes({ ...before, downMs }, cluster, present.flatMap(keysOf));
  const lastedMs = (cause?: Finding) => keysOf(cause).map((key) => state.faults?.get(key)?.forMs ?? 0);
  const isDue = (cause?: Finding) => Math.max(...lastedMs(cause)) >= waitMsOf(cause, cluster, state);
  // After an outage, services recover one by one. That is reported as "degraded" only if it lasts.
  const isRecovering =
    grade === 'degraded' && state.grade === 'down' && atMs - (downMs ?? 0) < RESTART.degradedMs;
  if (grade === undefined || isRecovering) return { state };
  // What was reported is over, though the cluster is not healthy: it is news if it comes back.
  if (!isHealthy && present.length === 0 && state.grade !== 'healthy')
    return { state: { ...state, about: undefined, hasUnreportedRecovery: true } };
  if (!isHealthy && !(grade === 'down' ? [...outages, ...unexplained] : present).some(isDue))
    return { state };
  const causes = loud.filter(isDue);
  // Neither the pause of a fault that was reported is news, nor its next episode.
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
