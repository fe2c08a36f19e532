/**
 * Keeps the headline readable while a fault spreads from node to node, or is repaired in the same way. Only the
 * sentence waits. The colour, the impact, the causes and the steps are always current. Pure.
 */

import { templateOf } from '../../logs/new-lines.ts';
import type { Cluster } from '../../model/cluster.ts';
import { episodeIntervalMs, seriesQuietMs } from '../../model/fault-series.ts';
import { type Finding, hasOnlyAnomaly } from '../../model/finding.ts';
import { detectorOf } from '../detectors/list.ts';
import { isWorse } from '../health/rollup.ts';
import { isDefinite, strengthOf, strongestCause } from '../link/strength.ts';
import { isSideIssue } from '../rank.ts';
import { isSameKind } from './leftovers.ts';

/**
 * How long a new sentence waits for a better one, ms. That depends on whether it only reports another sign of the
 * problem, rewords a known fault, or brings news: a better cause, or the end of one. A worse verdict waits one grade less.
 */
const SETTLE_MS = { sign: 10_000, wording: 6000, news: 2000 };

/** An older anomaly is not the first sign of a fault that appears now, ms. */
const FIRST_SIGN_MS = 30_000;

/** Whether the sentence of `shown` could mislead beside the colour and the lines of `next`. */
const hasOtherState = (shown: Cluster, next: Cluster): boolean => {
  const hasFault = ({ headline }: Cluster): boolean => ['down', 'degraded'].includes(headline.verdict);
  const isProblem = (cluster: Cluster): boolean => hasFault(cluster) || hasOnlyAnomaly(cluster.findings);
  if (shown.headline.verdict === 'starting') return next.headline.verdict !== 'starting';
  // A console that has just discovered more services checks everything again.
  if (next.headline.verdict === 'unknown' && next.topology !== shown.topology) return !isProblem(shown);
  if (next.inventory !== shown.inventory) return true;
  // Checks that have begun to fail leave the state unknown, until the node counts as lost.
  if (next.headline.verdict === 'unknown')
    return !shown.findings.slice(0, 1).some((one) => detectorOf(one).isUnconfirmed);
  return hasFault(shown) ? !hasFault(next) : !(isProblem(shown) && isProblem(next));
};

const repairPhaseOf = ({ incident }: Cluster) =>
  incident?.phase === 'recovering' || incident?.phase === 'unresolved' ? incident.phase : undefined;

const hasBetterCause = (shown: Cluster, next: Cluster): boolean => {
  const { priority = '' } = next.findings[0] ?? {};
  if (['split-brain', 'quorum-lost'].includes(priority) && priority !== shown.findings[0]?.priority)
    return true;
  const shownCause = strongestCause(shown.findings);
  const cause = strongestCause(next.findings);
  if (cause === undefined || !isDefinite(cause)) return false;
  const hasNewReason = cause.obstacle !== undefined && cause.obstacle !== shownCause?.obstacle;
  if (!shownCause || hasNewReason) return true;
  return (
    cause.id !== shownCause.id &&
    (!isSameKind(cause, shownCause) || strengthOf(cause) > strengthOf(shownCause))
  );
};

const settleMsOf = (shown: Cluster, next: Cluster): number => {
  // What changes while the verdict improves is the progress of a repair, and no better cause.
  if (hasBetterCause(shown, next) && !isWorse(shown.headline.verdict, next.headline.verdict))
    return SETTLE_MS.news;
  const cause = strongestCause(next.findings);
  const shownCause = strongestCause(shown.findings);
  // "Fails repeatedly" also holds during each further episode.
  if (cause?.recurrence && cause.id === shownCause?.id && detectorOf(shownCause).isBetweenEpisodes)
    return seriesQuietMs(episodeIntervalMs(cause.recurrence));
  const hasWorsened = isWorse(next.headline.verdict, shown.headline.verdict);
  if (cause && isDefinite(cause)) return hasWorsened ? SETTLE_MS.news : SETTLE_MS.wording;
  if (shownCause && isDefinite(shownCause)) return SETTLE_MS.news;
  return hasWorsened ? SETTLE_MS.wording : SETTLE_MS.sign;
};

const overlaps = (one: Finding, other: Finding): boolean =>
  one.services.length > 0 && other.services.length > 0
    ? one.services.some((name) => other.services.includes(name))
    : one.nodes.some((name) => other.nodes.includes(name));

/** Whether the sentences are about different problems, such as two separate faults. */
const changesSubject = (shown: Cluster, next: Cluster): boolean => {
  const [shownCause, cause] = [shown, next].map(({ findings }) => strongestCause(findings));
  if (shownCause && cause && isDefinite(shownCause) && isDefinite(cause)) return !overlaps(shownCause, cause);
  const [first] = shown.findings;
  if (
    first?.role === 'anomaly' &&
    next.findings[0]?.role !== 'anomaly' &&
    next.atMs - first.sinceMs > FIRST_SIGN_MS
  )
    return true;
  const isAboutSideIssue = (cluster: Cluster) =>
    cluster.findings.slice(0, 1).some((one) => isSideIssue(one, cluster));
  return next.headline.verdict !== 'unknown' && isAboutSideIssue(shown) !== isAboutSideIssue(next);
};

/** Whether the two sentences differ in their figures and times at most. */
const hasSameWording = (shown: Cluster, next: Cluster): boolean =>
  shown.headline === next.headline ||
  templateOf(next.headline.sentence) === templateOf(shown.headline.sentence);

/**
 * Whether the screen may keep the sentence of `shown` for a few seconds more, because `next` only describes the same
 * problem differently. The beginning of a problem, its end and news of a repair never wait.
 */
export const canHeadlineWait = (shown: Cluster, next: Cluster): boolean =>
  !hasOtherState(shown, next) &&
  !hasSameWording(shown, next) &&
  repairPhaseOf(next) === repairPhaseOf(shown) &&
  !changesSubject(shown, next) &&
  Math.abs(next.atMs - shown.atMs) < settleMsOf(shown, next);
