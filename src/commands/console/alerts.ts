/**
 * Decides when an operator who is not looking at the screen gets an alert. `nextAlert` is called after each evaluation
 * of the cluster. It alerts when the grade (healthy, degraded or down) has changed or a new cause has appeared, once
 * the fault has lasted long enough. Pure. The rules apply in this order:
 * 1. `nextAlert` handles a cluster whose only faults are in maintenance.
 * 2. `alertFor` waits until the grade is certain, and a fault of that grade is due: it has lasted for `alertDelayMs`.
 * 3. `alertForGrade` reports a changed grade, or else `alertForNewCause` a further cause. Both suppress repeats.
 */

import { evidenceOfHeadline } from '../../diagnose/clues/clues.ts';
import { detectorOf } from '../../diagnose/detectors/list.ts';
import { claimOf } from '../../diagnose/link/claims.ts';
import { causeText } from '../../diagnose/reasons/cause-text.ts';
import { LOG_ERRORS } from '../../diagnose/signals/log-errors.ts';
import { lastStarts } from '../../diagnose/signals/starts.ts';
import { verdictSentence } from '../../diagnose/summary/headline.ts';
import type { Cluster, Headline, Verdict } from '../../model/cluster.ts';
import { type Finding, subjectName } from '../../model/finding.ts';
import { sshFailureOf } from '../../model/lookup.ts';
import { isSystemStopping } from '../../model/unit-state.ts';

/** The texts of an alert: `sentence` is the summary, and `users` the impact on users. The last two may be empty. */
export type Alert = {
  readonly verdict: Verdict;
  readonly sentence: string;
  readonly users: string;
  readonly cause: string;
};

export type AlertState = {
  /** The grade that the last alert reported. */
  readonly grade: Grade;
  /** The finding id of the last alert, or its headline if it had no cause. */
  readonly topic?: string;
  readonly incidentId?: number;
  /** When each cause of that incident was reported. */
  readonly reportedAtMs: ReadonlyMap<string, number>;
  /** By subject: how long it has been faulty, and when last. Cause ids do not work: restarts change them. */
  readonly faults?: ReadonlyMap<string, { readonly durationMs: number; readonly lastSeenMs: number }>;
  /** By node: when it was last seen shutting down cleanly, or still unreachable after that. */
  readonly reboots?: ReadonlyMap<string, number>;
  readonly evaluatedAtMs?: number;
  /** The cluster has recovered, and no alert has said so yet. */
  readonly hasUnreportedRecovery?: true;
};

/**
 * The severity that alerts distinguish. Within one grade, only a new cause raises an alert; one more service that waits
 * for the same cause does not.
 */
type Grade = 'healthy' | 'degraded' | 'down';

/** A cause, or undefined for a fault without a known cause, such as failing user requests. */
type Fault = Finding | undefined;

/** A cause is reported at most once in this time. A fault that begins this soon after an alert counts as part of it. */
const REPEAT_MS = 60_000;

/** An alert waits this long: an outage often begins with one failure and is complete some seconds later. */
const DEFAULT_DELAY_MS = 5000;
/** How long a planned restart or reboot may leave the cluster degraded, or a service down, before an alert. */
const RESTART_GRACE = { degradedMs: 60_000, downMs: 20_000 };
const REBOOT_GRACE = { degradedMs: 300_000, downMs: 60_000 };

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

export const NO_ALERTS: AlertState = { grade: 'healthy', reportedAtMs: new Map() };

/** Returns the keys in `AlertState.faults` for a cause. A fault without a known cause has the key ''. */
const faultKeys = (cause?: Finding) => (cause?.subjects.length ? cause.subjects.map(subjectName) : ['']);

/** Updates the fault durations of `keys` and the rebooting nodes. A fault that returns within a minute continues. */
const trackFaultsAndReboots = (
  state: AlertState,
  { atMs, nodes, facts }: Cluster,
  keys: string[],
): AlertState => {
  const faults = new Map(
    [...(state.faults ?? [])].filter(([, { lastSeenMs }]) => atMs - lastSeenMs < REPEAT_MS),
  );
  for (const key of keys) {
    const { durationMs = 0, lastSeenMs = atMs } = state.faults?.get(key) ?? {};
    // Time counts only if the fault was also present at the previous evaluation.
    const elapsedMs = lastSeenMs === state.evaluatedAtMs ? Math.max(0, atMs - lastSeenMs) : 0;
    faults.set(key, { durationMs: durationMs + elapsedMs, lastSeenMs: atMs });
  }
  const reboots = new Map(
    [...(state.reboots ?? [])].filter(([, lastSeenMs]) => atMs - lastSeenMs < REPEAT_MS),
  );
  for (const { name, connection, power, reachable, sinceMs } of nodes.values()) {
    // A node that stays away for this long no longer counts as rebooting.
    if (!reachable && atMs - sinceMs >= REBOOT_GRACE.degradedMs) continue;
    // A clean shutdown closes the ssh connection. After a loss of power or network, the connection only times out.
    const isJustDisconnected =
      connection.state !== 'none' && atMs - (connection.disconnectedAtMs ?? 0) < DEFAULT_DELAY_MS;
    const hasClosed =
      isJustDisconnected && /closed|refused|no-systemd/u.test(sshFailureOf(connection)?.kind ?? '');
    // `power` is set while a node boots or shuts down.
    const isBootingOrStopping = power !== undefined || isSystemStopping(facts.units.get(name) ?? {});
    if (hasClosed || isBootingOrStopping || (!reachable && reboots.has(name))) reboots.set(name, atMs);
  }
  return { ...state, faults, reboots, evaluatedAtMs: atMs };
};

/** The grace periods that apply while a node reboots, or shortly after a unit was stopped or started. */
const plannedWorkGrace = (
  cluster: Cluster,
  deliberateStops: readonly Finding[],
  reboots: AlertState['reboots'],
) => {
  if (reboots?.size) return REBOOT_GRACE;
  const lastChangeMs = Math.max(
    ...deliberateStops.map(({ sinceMs }) => sinceMs),
    ...lastStarts(cluster).values(),
  );
  return cluster.atMs - lastChangeMs < RESTART_GRACE.degradedMs ? RESTART_GRACE : undefined;
};

/** Returns how long a fault must last before it raises an alert. Planned restarts and reboots get more time. */
const alertDelayMs = (cause: Fault, cluster: Cluster, { reboots }: AlertState): number => {
  const { nodes = [], recurrence } = cause ?? {};
  const isOutage = cause === undefined ? cluster.verdict === 'down' : cause.causesOutage;
  const isOnRebootingNodes = nodes.length > 0 && nodes.every((node) => reboots?.has(node));
  const detectorDelayMs = cause && !isOnRebootingNodes ? detectorOf(cause).notifyAfterMs : undefined;
  const deliberateStops = cluster.causes.filter((finding) => detectorOf(finding).isDeliberate);
  const grace = plannedWorkGrace(cluster, deliberateStops, reboots);
  // Planned work does not excuse a recurring fault, nor one whose detector sets a delay of its own.
  const isExcused = grace !== undefined && !recurrence && detectorDelayMs === undefined;
  if (!isExcused) return isOutage ? 0 : (detectorDelayMs ?? DEFAULT_DELAY_MS);
  if (!isOutage) return grace.degradedMs;
  // Planned work affects one node at a time, so several unavailable nodes are a real outage.
  const unreachableNodes = [...cluster.nodes.values()].flatMap(({ name, reachable }) =>
    reachable ? [] : name,
  );
  const nodesWithStops = deliberateStops.flatMap((finding) => (finding.causesOutage ? finding.nodes : []));
  return new Set([...unreachableNodes, ...nodesWithStops]).size > 1 ? DEFAULT_DELAY_MS : grace.downMs;
};

/**
 * Finds an unreported cause as severe as the current grade that began at least a minute after the last alert. Two
 * leaders are never part of an earlier fault: they often result from its repair, and lose data while all seems to work.
 */
const findNewCause = ({ grade, reportedAtMs }: AlertState, causes: readonly Finding[]): Finding | undefined =>
  causes.find(
    ({ id, verdict, variant, causesOutage, sinceMs }) =>
      (GRADES[verdict] === grade || (causesOutage && grade === 'down')) &&
      !reportedAtMs.has(id) &&
      (variant === 'two-leaders' ||
        variant === 'clusters' ||
        sinceMs - Math.max(...reportedAtMs.values()) >= REPEAT_MS),
  );

/** The alert for the present state, if there is one, and the state after it. */
export const nextAlert = (state: AlertState, cluster: Cluster): AlertDecision => {
  const { headline, causes } = cluster;
  const hasOnlyMaintenance = headline.verdictWithoutMaintenance !== undefined;
  if (!hasOnlyMaintenance) return alertFor(state, cluster);
  // A fault that went into maintenance is not over, so no recovery is reported. It alerts again after the maintenance.
  if (state.grade === 'healthy' || causes.some(({ id }) => id === state.topic)) return { state: NO_ALERTS };
  if (headline.verdictWithoutMaintenance === 'unknown') return { state };
  const sentence = `Only maintenance is left. ${headline.sentence}`;
  return alertFor(state, { ...cluster, verdict: 'ok', causes: [], headline: { ...headline, sentence } });
};

/** The impact on users, without the part that is only presumed. */
const withoutGuess = ({ users = '', guess = '' }: Headline): string => users.replace(guess, '').trim();

/** A notification has no labels, so the text itself says if it is less than an observed cause. */
const withClaim = (label: Headline['causeLabel'], text: string): string =>
  label === 'suspect' || label === 'symptom' ? `${label}: ${text}` : text;

/** The error that the header quotes below a finding about a log; empty if there is none. */
const loggedError = (cluster: Cluster): string =>
  (cluster.findings[0]?.kind === LOG_ERRORS && evidenceOfHeadline(cluster)[0]?.text) || '';

type AlertDecision = { readonly state: AlertState; readonly alert?: Alert };

/** The cluster's verdict is only "degraded" while requests still work, but a lost quorum must alert as "down". */
const alertVerdict = ({ verdict, services }: Cluster): Verdict => {
  const hasLostQuorum = [...services.values()].some(({ quorum }) => quorum?.status === 'lost');
  return verdict === 'degraded' && hasLostQuorum ? 'down' : verdict;
};

/** Returns the causes outside maintenance, and an additional `undefined` if no cause explains the grade. */
const activeFaults = ({ causes }: Cluster, grade: Grade | undefined): readonly Fault[] => {
  if (grade === undefined || grade === 'healthy') return [];
  const activeCauses = causes.filter((cause) => !cause.inMaintenance);
  const isExplained = grade === 'down' ? activeCauses.some((cause) => cause.causesOutage) : causes.length > 0;
  return isExplained ? activeCauses : [...activeCauses, undefined];
};

const hasLastedLongEnough = (fault: Fault, cluster: Cluster, state: AlertState): boolean => {
  const durationsMs = faultKeys(fault).map((key) => state.faults?.get(key)?.durationMs ?? 0);
  return Math.max(...durationsMs) >= alertDelayMs(fault, cluster, state);
};

/** Alerts about a further cause while the grade stays the same. */
const alertForNewCause = (
  state: AlertState,
  cluster: Cluster,
  dueCauses: readonly Finding[],
): AlertDecision => {
  const finding = state.grade === 'healthy' ? undefined : findNewCause(state, dueCauses);
  if (finding === undefined) return { state };
  const { headline, atMs } = cluster;
  const cause = withClaim(claimOf(finding), `${finding.where}: ${causeText(finding)}`);
  return {
    state: { ...state, reportedAtMs: new Map([...state.reportedAtMs, [finding.id, atMs]]) },
    alert: {
      verdict: alertVerdict(cluster),
      sentence: finding.summary,
      users: withoutGuess(headline),
      cause,
    },
  };
};

/**
 * Alerts about a new grade, or about the state after an unreported recovery, unless that would repeat a recent alert.
 */
const alertForGrade = (
  state: AlertState,
  cluster: Cluster,
  grade: Grade,
  dueCauses: readonly Finding[],
): AlertDecision => {
  const { headline, atMs } = cluster;
  const isHealthy = grade === 'healthy';
  const topic = (isHealthy ? state.topic : dueCauses[0]?.id) ?? verdictSentence(cluster);
  const { hasUnreportedRecovery: _, ...clearedState } = state;
  if (grade === state.grade && topic === state.topic) return { state: clearedState };

  const isWorse = grade === 'down' && state.grade === 'degraded';
  const isRepeat = atMs - (state.reportedAtMs.get(topic) ?? Number.NEGATIVE_INFINITY) < REPEAT_MS;
  if (isRepeat && !isWorse)
    return { state: isHealthy ? { ...clearedState, hasUnreportedRecovery: true } : clearedState };

  // A warning may lead the header after a fault, and must not read like more of that fault.
  const prefix = isHealthy && cluster.warnings.length > 0 ? 'The checks pass again. ' : '';
  const reportedAtMs = new Map([...state.reportedAtMs, [topic, atMs]]);
  return {
    state: { ...clearedState, grade, topic, reportedAtMs },
    alert: {
      verdict: alertVerdict(cluster),
      sentence: `${prefix}${verdictSentence(cluster)}`,
      users: withoutGuess(headline),
      cause: withClaim(headline.causeLabel, headline.cause ?? loggedError(cluster)),
    },
  };
};

/** Forgets what was reported of an earlier incident, once the cluster has been reported as healthy. */
const forIncident = (state: AlertState, { incident }: Cluster): AlertState => {
  if (incident === undefined || incident.id === state.incidentId) return state;
  const reportedAtMs = state.grade === 'healthy' ? NO_ALERTS.reportedAtMs : state.reportedAtMs;
  return { ...state, incidentId: incident.id, reportedAtMs };
};

/** Updates how long each fault has lasted, and decides whether a new grade or a new cause is due for an alert. */
const alertFor = (previous: AlertState, cluster: Cluster): AlertDecision => {
  const grade = GRADES[alertVerdict(cluster)];
  const faults = activeFaults(cluster, grade);
  const state = trackFaultsAndReboots(forIncident(previous, cluster), cluster, faults.flatMap(faultKeys));
  const isDue = (fault: Fault): boolean => hasLastedLongEnough(fault, cluster, state);

  // After an outage, services recover one by one. That is reported as "degraded" only if it lasts.
  const isRecovering =
    grade === 'degraded' &&
    state.grade === 'down' &&
    cluster.atMs - (cluster.incident?.outageEndMs ?? 0) < RESTART_GRACE.degradedMs;
  // What a reported fault leaves behind is no news, and the all-clear waits until it has faded.
  const isLeftover =
    cluster.incident?.phase === 'recovering' &&
    (state.grade === 'down' || (state.grade === 'degraded' && grade !== 'down')) &&
    cluster.causes.every((cause) => detectorOf(cause).isRecovery);
  if (grade === undefined || isRecovering || isLeftover) return { state };

  if (grade !== 'healthy') {
    // The reported fault is over, although the cluster is not healthy. If the fault returns, it must alert again.
    if (faults.length === 0 && state.grade !== 'healthy')
      return { state: { ...state, topic: undefined, hasUnreportedRecovery: true } };
    const justifiesGrade = (fault: Fault) =>
      grade === 'degraded' || fault === undefined || fault.causesOutage;
    if (!faults.filter(justifiesGrade).some(isDue)) return { state };
  }

  const dueCauses = cluster.causes.filter((cause) => !cause.inMaintenance && isDue(cause));
  if (state.hasUnreportedRecovery) return alertForGrade(state, cluster, grade, dueCauses);
  // A recurring fault that was reported raises no alert when it pauses, nor when it returns.
  const isKnownRecurrence =
    dueCauses.length > 0 && dueCauses.every(({ id, recurrence }) => recurrence && state.reportedAtMs.has(id));
  if (isKnownRecurrence && state.grade === 'down') return { state };
  return grade === state.grade
    ? alertForNewCause(state, cluster, dueCauses)
    : alertForGrade(state, cluster, grade, dueCauses);
};
