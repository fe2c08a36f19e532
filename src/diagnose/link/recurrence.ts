/** Recognises a present cause as one episode of a recurring fault. Pure. */

import type { ClusterHealth } from '../../model/cluster.ts';
import type { Finding } from '../../model/finding.ts';
import { hasSubject } from '../../model/finding.ts';
import { instancesAmong, isNodeUnreachable, isUnhealthy } from '../../model/lookup.ts';
import type { Detected } from '../detectors/detector.ts';
import { detectorOf } from '../detectors/list.ts';
import { buildFinding } from './build-finding.ts';

/** Whether the present cause is an episode of a recurring fault. */
const isEpisodeOf = (recurring: Finding, episodeKind: Finding['kind'] | undefined, cause: Finding): boolean =>
  isSignOf(cause, { ...recurring, kind: episodeKind ?? recurring.kind }) ||
  (cause.kind === episodeKind && recurring.subjects.some((subject) => hasSubject(cause, subject)));

/** A cause with the detections that were merged into it. */
export type Cause = { readonly finding: Finding; readonly sources: readonly Detected[] };

/**
 * Gives each present cause the id and the episode counts of the recurring fault of which it is an episode.
 * A recurring fault that is between two episodes becomes a cause itself, unless its subjects have another problem.
 */
export const joinEpisodes = (
  presentCauses: readonly Cause[],
  recurring: readonly Detected[],
  cluster: ClusterHealth,
) => {
  const causes = [...presentCauses];
  for (const detection of recurring) {
    const series = buildFinding([detection], [], cluster);
    const causeWithSameId = causes.find(({ finding }) => finding.id === series.id);
    const episode =
      causeWithSameId ??
      causes.find(
        ({ finding }) => !finding.recurrence && isEpisodeOf(series, detection.episodeKind, finding),
      );
    if (episode !== undefined) {
      const { finding, sources } = episode;
      const { sinceMs, changeInterval } = series.sinceMs < finding.changeInterval.fromMs ? series : finding;
      const joinedFinding = {
        ...finding,
        id: series.id,
        recurrence: series.recurrence,
        sinceMs,
        changeInterval,
      };
      causes[causes.indexOf(episode)] = { finding: joinedFinding, sources };
      continue;
    }
    const hasOtherProblem =
      instancesAmong(cluster, series.subjects).some(
        (one) => isUnhealthy(one) || isNodeUnreachable(cluster, one.node),
      ) || causes.some(({ finding }) => series.subjects.some((subject) => hasSubject(finding, subject)));
    if (!hasOtherProblem) causes.push({ finding: series, sources: [detection] });
  }
  return causes;
};

/**
 * Whether `sign` is merely a sign of `fault`: `sign` is transient, such as a failing check, and `fault` is a definite
 * fault that shares a service and a node with it.
 */
export const isSignOf = (sign: FaultScope, fault: FaultScope): boolean =>
  detectorOf(sign).isTransient === true &&
  detectorOf(fault).isTransient !== true &&
  sign.services.some((name) => fault.services.includes(name)) &&
  sign.nodes.some((name) => fault.nodes.includes(name));

type FaultScope = Pick<Finding, 'kind' | 'nodes' | 'services'>;
