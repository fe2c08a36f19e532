/**
 * Lists the suspects of a finding that the graph could not explain: faults in its dependencies, its group or its
 * network that are too partial or too late to count as its cause. They are shown and repaired first, but labelled as
 * suspects.
 *
 * A finding is `isUnexplained` if only the failure is known, and not its reason. A detector is `isTransient` if its
 * fault may be the effect of another one, and `isGroupFault` if the fault concerns a whole group, as an election does.
 */

import type { ClusterHealth } from '../../model/cluster.ts';
import type { Finding } from '../../model/finding.ts';
import { instancesAmong, membersOf } from '../../model/lookup.ts';
import type { ServiceName } from '../../model/topology.ts';
import { detectorOf } from '../detectors/list.ts';
import { hasHangingPages } from '../health/front-checks.ts';
import { dependencyPaths } from '../signals/dependencies.ts';
import { isTooEarly } from './relations.ts';

/** The services that the finding's services call, and their own peers where the members work together. */
const usedServices = (finding: Finding, cluster: ClusterHealth): readonly ServiceName[] =>
  finding.services.flatMap((name) => {
    const needsPeers =
      finding.role !== 'cause' || detectorOf(finding).isGroupFault || cluster.services.get(name)?.quorum;
    return [...(needsPeers ? [name] : []), ...dependencyPaths(cluster, name).keys()];
  });

/** Whether the fault is in a service that the effect uses. A fault of a whole node concerns every service there. */
const canAffect = (fault: Finding, effect: Finding, cluster: ClusterHealth): boolean => {
  const sharesNode = fault.nodes.some((node) => effect.nodes.includes(node));
  // A disk on which no service keeps its data harms only its own node.
  if (fault.reason?.kind === 'host' && fault.services.length === 0) return sharesNode;
  return [...usedServices(effect, cluster), ...(sharesNode ? effect.services : [])].some((name) =>
    fault.services.length > 0
      ? fault.services.includes(name)
      : membersOf(cluster, name).some(({ node }) => fault.nodes.includes(node)),
  );
};

/** Whether connections are refused. No dependency explains that: a service that lacks one keeps its port open. */
const isPortClosed = (effect: Finding): boolean => {
  const reason = effect.reason?.kind === 'checks' ? effect.reason.first?.because : effect.reason;
  return reason?.kind === 'no-answer' && reason.failure === 'refused';
};

/**
 * Whether `fault` could be the reason for `effect`. The fault must be present, unplanned and able to harm others. For a
 * network fault, it is then enough that it can affect the effect. Any other fault must be a failure that is not much
 * older than the effect, and the effect must lack an explanation. Two unexplained causes do not suspect each other.
 */
const isSuspectFor = (fault: Finding, effect: Finding, cluster: ClusterHealth): boolean => {
  const { isNetworkFault, isBetweenEpisodes } = detectorOf(fault);
  if (fault === effect || fault.inMaintenance || isBetweenEpisodes || fault.isHarmlessToOthers) return false;
  if (isNetworkFault) return canAffect(fault, effect, cluster);
  const isFailure = fault.verdict === 'down' || fault.verdict === 'degraded';
  const isMutual =
    effect.role === 'cause' && fault.isUnexplained === true && canAffect(effect, fault, cluster);
  const isOpenToExplanation = effect.isUnexplained === true && !isPortClosed(effect);
  if (!isFailure || isMutual || !isOpenToExplanation || isTooEarly(fault, effect.sinceMs, cluster))
    return false;
  // A page that hangs is waiting for something, and not every dependency is known, so any lost node is a suspect.
  const mayAwaitNode =
    fault.priority === 'node-lost' && instancesAmong(cluster, effect.subjects).some(hasHangingPages);
  return mayAwaitNode || canAffect(fault, effect, cluster);
};

/** Adds the ids of its suspects among `causes` to a finding, the definite faults first. */
export const withSuspects = (
  finding: Finding,
  causes: readonly Finding[],
  cluster: ClusterHealth,
): Finding => {
  const { isTransient, isGroupFault } = detectorOf(finding);
  const mayBeEffect =
    finding.role === 'cause'
      ? isTransient || isGroupFault
      : finding.isUnexplained && finding.causedBy.length === 0;
  const suspects = (mayBeEffect ? causes : [])
    .filter((fault) => isSuspectFor(fault, finding, cluster))
    .toSorted((a, b) => Number(a.isUnexplained) - Number(b.isUnexplained))
    .map(({ id }) => id);
  return suspects.length === 0 ? finding : { ...finding, suspects };
};
