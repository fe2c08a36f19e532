/** Decides when an operator who is not looking at the screen should be told. Pure. */

import type { RootCause } from '../../model/cause.ts';
import type { Cluster, Verdict } from '../../model/cluster.ts';
import { causeText } from '../reasons/cause-text.ts';

export type Alert = {
  readonly verdict: Verdict;
  readonly sentence: string;
  readonly users: string;
  readonly cause: string;
};

/** What was told, and when. */
export type AlertState = {
  readonly grade: Grade;
  /** The cause that was told last. */
  readonly about?: string;
  /** By cause; all that were told since the cluster was well, and in the minute before that. */
  readonly atMs: ReadonlyMap<string, number>;
  /** It has been unwell since then, with pauses, which nobody was told yet. */
  readonly unwellSinceMs?: number;
  /** All has been well since, which nobody was told yet. */
  readonly isOver?: true;
};

/** Changes within a grade are no news, such as one more service that waits for the same cause, unless a new cause makes them. */
type Grade = 'well' | 'unwell' | 'down';

/** A cause is told once in this time, whether it comes or goes. What begins within it after an alert belongs to that. */
const AGAIN_MS = 60_000;

/** An outage often begins with one failure and is complete some seconds later; only what it has become by then is told. */
const SETTLES_MS = 5000;

/** When it began to be unwell. What comes and goes within a minute is one fault. */
const unwellSince = ({ unwellSinceMs = Number.NaN }: AlertState, atMs: number): number =>
  atMs >= unwellSinceMs && atMs - unwellSinceMs < AGAIN_MS ? unwellSinceMs : atMs;

const GRADES: Readonly<Record<Verdict, Grade | undefined>> = {
  ok: 'well',
  degraded: 'unwell',
  late: 'unwell',
  down: 'down',
  blocked: 'down',
  // Neither is an answer: it is still open how it ends.
  starting: undefined,
  unknown: undefined,
};

export const NO_ALERTS: AlertState = { grade: 'well', atMs: new Map() };

/** A cause as bad as the cluster that began well after the last alert: whoever knows of that one expects nothing new. */
const newcomer = ({ grade, atMs }: AlertState, causes: readonly RootCause[]): RootCause | undefined =>
  causes.find(
    ({ id, verdict, sinceMs, isPlanned }) =>
      !isPlanned &&
      GRADES[verdict] === grade &&
      !atMs.has(id) &&
      sinceMs - Math.max(...atMs.values()) >= AGAIN_MS,
  );

/** An outage that is over counts only as long as its causes may not be told again. */
const remembered = ({ grade, atMs }: AlertState, isWell: boolean, nowMs: number): AlertState['atMs'] =>
  isWell || grade === 'well' ? new Map([...atMs].filter(([, ms]) => nowMs - ms < AGAIN_MS)) : atMs;

/** The alert for the present state, if there is one, and what has been told by then. */
export const nextAlert = (told: AlertState, cluster: Cluster): Next => {
  const { headline, causes } = cluster;
  if (headline.unplanned === undefined) return alertFor(told, cluster);
  // A fault that somebody has acknowledged is not over, so nothing is told. It is news again when the work ends.
  if (told.grade === 'well' || causes.some(({ id }) => id === told.about)) return { told: NO_ALERTS };
  if (headline.unplanned === 'unknown') return { told };
  const sentence = `Only planned work is left. ${headline.sentence}`;
  return alertFor(told, { ...cluster, verdict: 'ok', causes: [], headline: { ...headline, sentence } });
};

type Next = { readonly told: AlertState; readonly alert?: Alert };

const alertFor = (told: AlertState, { verdict, headline, causes, atMs }: Cluster): Next => {
  const grade = GRADES[verdict];
  if (grade === undefined) return { told };
  const isWell = grade === 'well';
  // Neither the pause of a fault that was told is news, nor its next episode.
  const isTold = causes.length > 0 && causes.every(({ id, rhythm }) => rhythm && told.atMs.has(id));
  if (isTold && told.grade === 'down' && !told.isOver) return { told };
  if (grade === told.grade && !told.isOver) {
    const another = isWell ? undefined : newcomer(told, causes);
    if (another === undefined) return { told };
    const sentence = `${another.where}: ${causeText(another)}`;
    return {
      told: { ...told, atMs: new Map([...told.atMs, [another.id, atMs]]) },
      alert: { verdict, sentence, users: headline.users ?? '', cause: sentence },
    };
  }
  const unwellSinceMs = unwellSince(told, atMs);
  if (told.grade === 'well' && grade === 'unwell' && atMs - unwellSinceMs < SETTLES_MS)
    return { told: { ...told, unwellSinceMs } };
  const about = (isWell ? told.about : causes[0]?.id) ?? headline.sentence;
  const { isOver: _, ...rest } = told;
  if (grade === told.grade && about === told.about) return { told: rest };
  if (atMs - (told.atMs.get(about) ?? Number.NEGATIVE_INFINITY) < AGAIN_MS)
    return { told: isWell ? { ...rest, isOver: true } : rest };
  const { sentence, users = '', cause = '' } = headline;
  return {
    told: { grade, about, atMs: new Map([...remembered(told, isWell, atMs), [about, atMs]]) },
    alert: { verdict, sentence, users, cause },
  };
};
