/** Recognises an outage that the number of healthy members hides, because only one of them does the work. Pure. */

import type { ClusterHealth, InstanceState } from '../../model/cluster.ts';
import type { Finding } from '../../model/finding.ts';
import { instancesAmong } from '../../model/lookup.ts';
import { detectorOf } from '../detectors/list.ts';
import { MIN_ABANDONED_CLIENTS } from '../signals/delays.ts';
import { doRequestsWork } from '../signals/entry-points.ts';
import { trafficText } from '../signals/requests.ts';

/**
 * Whether the cause keeps a running primary from serving its clients: they give up on it, or a network fault
 * makes it lose packets. False while requests are seen to succeed.
 */
export const cutsOffPrimary = (cause: Finding, cluster: ClusterHealth): boolean => {
  const isCutOff = ({ node, unit }: InstanceState): boolean => {
    const { abandoned = [], slowPaths = [], hasBaseline } = cluster.facts.waits.get(node) ?? {};
    const signs = [
      ...abandoned.filter(({ count }) => hasBaseline && count >= MIN_ABANDONED_CLIENTS),
      ...(detectorOf(cause).isNetworkFault ? slowPaths : []),
    ];
    return signs.some((flow) => flow.unit === unit?.unit);
  };
  const primaries = instancesAmong(cluster, cause.subjects).filter(
    ({ memberRole, fixedRole }) => memberRole === 'leader' || fixedRole === 'primary',
  );
  return primaries.some(isCutOff) && !doRequestsWork(cluster) && trafficText(cluster) === undefined;
};
