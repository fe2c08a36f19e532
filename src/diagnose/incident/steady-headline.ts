/** Keeps the headline readable while a fault spreads from node to node, or is repaired in the same way. Pure. */

import { templateOf } from '../../logs/new-lines.ts';
import type { Cluster } from '../../model/cluster.ts';
import { hasOnlyAnomaly } from '../../model/finding.ts';
import { isWorse } from '../health/rollup.ts';
import { hasNoUserImpact } from '../impact/evidence.ts';
import { isDefinite, strengthOf, strongestCause } from '../link/strength.ts';
import { isSameKind, sharesSubject } from './leftovers.ts';

/** The checks and logs that one change affects report it within about this time of each other, ms. */
const SETTLE_MS = 6000;

/** A change from one of these states to another is always news. */
const stateOf = ({ headline: { verdict }, findings }: Cluster): string => {
  if (hasOnlyAnomaly(findings)) return 'anomaly';
  return verdict === 'down' || verdict === 'degraded' ? 'fault' : verdict;
};

const hasBetterCause = (shown: Cluster, next: Cluster): boolean => {
  const shownCause = strongestCause(shown.findings);
  const cause = strongestCause(next.findings);
  if (cause === undefined || !isDefinite(cause)) return false;
  const hasNewReason = cause.obstacle !== undefined && cause.obstacle !== shownCause?.obstacle;
  return (
    !shownCause ||
    hasNewReason ||
    !isSameKind(cause, shownCause) ||
    strengthOf(cause) > strengthOf(shownCause) ||
    !sharesSubject(cause, shownCause)
  );
};

/**
 * Whether the screen may keep the header of `shown` for a few seconds more, because `next` only words the same problem
 * differently. A worse verdict, a better cause, a new phase of the incident and the end of "No user impact"
 * never wait.
 */
export const canHeadlineWait = (shown: Cluster, next: Cluster): boolean =>
  Math.abs(next.atMs - shown.atMs) < SETTLE_MS &&
  next.inventory === shown.inventory &&
  stateOf(next) === stateOf(shown) &&
  ['fault', 'anomaly', 'starting'].includes(stateOf(next)) &&
  // A new figure in the same sentence is shown at once.
  templateOf(next.headline.sentence) !== templateOf(shown.headline.sentence) &&
  next.incident?.phase === shown.incident?.phase &&
  !isWorse(next.headline.verdict, shown.headline.verdict) &&
  !hasBetterCause(shown, next) &&
  (hasNoUserImpact(next) || !hasNoUserImpact(shown));
