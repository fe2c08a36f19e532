/** Decides when an operator who is not looking at the screen gets an alert. Pure. */

import type { RootCause } from '../../model/cause.ts';
import type { Cluster, Verdict } from '../../model/cluster.ts';
import { ruleFor } from '../causes/rules.ts';
import { causeText } from '../reasons/cause-text.ts';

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
  /** Since when the cluster has been degraded, with pauses, without an alert so far. */
  readonly degradedSinceMs?: number;
  /** The cluster has recovered, and no alert has said so yet. */
  readonly hasUnreportedRecovery?: true;
};

/** Changes within a grade are no news, such as one more service that waits for the same cause, unless a new cause makes them. */
type Grade = 'healthy' | 'degraded' | 'down';

/** A cause is reported once in this time. A fault that begins within it after an alert belongs to that one. */
const REPEAT_MS = 60_000;

/** An alert waits this long: an outage often begins with one failure and is complete some seconds later. */
const SETTLES_MS = 5000;

/** When the cluster became degraded. What comes and goes within a minute is one fault. */
const degradedSince = ({ degradedSinceMs = Number.NaN }: AlertState, atMs: number): number =>
  atMs >= degradedSinceMs && atMs - degradedSinceMs < REPEAT_MS ? degradedSinceMs : atMs;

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

/** A cause as bad as the cluster that began well after the last alert: whoever knows of that one expects nothing new. */
const newCause = ({ grade, atMs }: AlertState, causes: readonly RootCause[]): RootCause | undefined =>
  causes.find(
    ({ id, verdict, sinceMs, inMaintenance }) =>
      !inMaintenance &&
      GRADES[verdict] === grade &&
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

type Next = { readonly state: AlertState; readonly alert?: Alert };

const alertFor = (state: AlertState, { verdict, headline, causes, atMs }: Cluster): Next => {
  const grade = GRADES[verdict];
  if (grade === undefined) return { state };
  if (causes.length > 0 && causes.every((one) => ruleFor(one).notifyAfterMs === Infinity)) return { state };
  const isHealthy = grade === 'healthy';
  // Neither the pause of a fault that was reported is news, nor its next episode.
  const isReported = causes.length > 0 && causes.every(({ id, rhythm }) => rhythm && state.atMs.has(id));
  if (isReported && state.grade === 'down' && !state.hasUnreportedRecovery) return { state };
  if (grade === state.grade && !state.hasUnreportedRecovery) {
    const another = isHealthy ? undefined : newCause(state, causes);
    if (another === undefined) return { state };
    const sentence = `${another.where}: ${causeText(another)}`;
    return {
      state: { ...state, atMs: new Map([...state.atMs, [another.id, atMs]]) },
      alert: { verdict, sentence, users: headline.users ?? '', cause: sentence },
    };
  }
  const degradedSinceMs = degradedSince(state, atMs);
  if (state.grade === 'healthy' && grade === 'degraded' && atMs - degradedSinceMs < SETTLES_MS)
    return { state: { ...state, degradedSinceMs } };
  const about = (isHealthy ? state.about : causes[0]?.id) ?? headline.sentence;
  const { hasUnreportedRecovery: _, ...rest } = state;
  if (grade === state.grade && about === state.about) return { state: rest };
  if (atMs - (state.atMs.get(about) ?? Number.NEGATIVE_INFINITY) < REPEAT_MS)
    return { state: isHealthy ? { ...rest, hasUnreportedRecovery: true } : rest };
  const { sentence, users = '', cause = '' } = headline;
  return {
    state: { grade, about, atMs: new Map([...remembered(state, isHealthy, atMs), [about, atMs]]) },
    alert: { verdict, sentence, users, cause },
  };
};
