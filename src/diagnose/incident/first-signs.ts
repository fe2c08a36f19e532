/**
 * Decides whether a first sign replaces the word "healthy". On a noisy cluster, most signs are followed by no fault, so
 * such a kind of sign is ignored for a while, on all nodes. The detectors that confirm a fault are not affected. Pure.
 */

import type { Cluster, ClusterHealth } from '../../model/cluster.ts';
import type { Finding } from '../../model/finding.ts';
import type { Incident } from '../../model/incident.ts';
import type { Memory } from '../../model/memory-schema.ts';
import { RELATED_CHECKS, UNANSWERED_ERROR } from '../detectors/first-signs.ts';
import { detectorOf } from '../detectors/list.ts';
import { isSideIssue } from '../rank.ts';
import { LATE_EFFECT_MS } from './leftovers.ts';
import type { Tracked } from './track.ts';

/** A kind of sign that no fault has followed is ignored for this long, ms. */
const IGNORED_MS = 3_600_000;

export const isFirstSign = (finding: Pick<Finding, 'kind'>): boolean =>
  detectorOf(finding).isUnconfirmed === true;

/** Whether the header reports no problem that a sign could belong to. */
const isQuiet = (findings: readonly Finding[], cluster: ClusterHealth): boolean =>
  findings.every((one) => one.role === 'notice' || one.inMaintenance || isSideIssue(one, cluster));

/** Logs and sockets show the effects of a repaired incident late, whereas checks are never late. */
const isLateEffect = ({ variant, sinceMs }: Finding, incident: Incident | undefined): boolean =>
  variant !== RELATED_CHECKS && sinceMs <= (incident?.readyMs ?? 0) + LATE_EFFECT_MS;

/**
 * Puts one of the `signs`, which come oldest first, before the findings of a quiet cluster. Also returns the kinds of
 * sign that are ignored.
 */
export const withFirstSign = (
  { findings, incident }: Tracked,
  signs: readonly Finding[],
  cluster: ClusterHealth,
  previous: Memory | undefined,
): Pick<Cluster, 'findings'> & Pick<Memory, 'dismissedSigns'> => {
  const dismissedSigns = previous?.dismissedSigns;
  if (!isQuiet(findings, cluster)) return { findings, dismissedSigns };
  const sign = signs
    .filter((one) => !isLateEffect(one, incident))
    .find(
      ({ variant = '' }) =>
        [RELATED_CHECKS, UNANSWERED_ERROR].includes(variant) ||
        Math.abs(cluster.atMs - (dismissedSigns?.[variant] ?? 0)) >= IGNORED_MS,
    );
  if (sign !== undefined) return { findings: [sign, ...findings], dismissedSigns };
  const variant =
    previous?.firstFinding && isFirstSign(previous.firstFinding) && previous.firstFinding.variant;
  return {
    findings,
    dismissedSigns: variant ? { ...dismissedSigns, [variant]: cluster.atMs } : dismissedSigns,
  };
};
