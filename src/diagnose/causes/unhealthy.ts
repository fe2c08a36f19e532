/** Causes where the endpoint is slow or fails, and nothing tells why. A restart is only worth a try. */

import { targetPhrase } from '../../model/actions/action-name.ts';
import { instanceSubject, type RootCause } from '../../model/cause.ts';
import type { Cluster, InstanceState, JudgedCluster } from '../../model/cluster.ts';
import { instancesAmong, isSystemdSilent } from '../../model/lookup.ts';
import { namedFault } from '../facts/answer.ts';
import { withObstacles } from '../next-steps/obstacles.ts';
import {
  firstAndOthers,
  manualStep,
  manualStepOn,
  type Proposal,
  tryRestart,
} from '../next-steps/proposal.ts';
import { readRunningLogs, unanimous } from './parts/instances.ts';
import type { CauseRule } from './parts/rule.ts';
import { instancesHeadline } from './parts/sentences.ts';

/** A remedy that the topology names takes the place of the restart. */
const remedySteps = (
  cause: RootCause,
  cluster: Cluster,
  all: readonly InstanceState[],
): readonly Proposal[] =>
  [...Map.groupBy(all, ({ reason }) => namedFault(reason)?.remedy)].flatMap(([remedy, instances]) => {
    if (remedy === undefined) return withObstacles(cluster, tryRestart(cause, cluster, instances));
    const nodes = instances.map(({ node }) => node);
    return manualStep({ ...cause, nodes }, cluster, `${remedy}: ${firstAndOthers(instances)}`, instances);
  });

const restartSteps = (cause: RootCause, cluster: Cluster): readonly Proposal[] => {
  const instances = instancesAmong(cluster, cause.subjects);
  if (cause.reason?.kind !== 'overrun') return remedySteps(cause, cluster, instances);
  // Only its log tells whether a job hangs or has much to do.
  return instances
    .map(instanceSubject)
    .map((job) => manualStepOn(cause, cluster, job, `stop ${targetPhrase(job)} if its log says nothing new`));
};

export const slow: CauseRule = {
  kind: 'slow',
  passes: true,
  fault: ({ reason }) => (reason?.kind === 'slow' ? {} : undefined),
  inspect: readRunningLogs,
  headline: instancesHeadline,
  steps: restartSteps,
};

/** In rescue mode systemd has stopped everything, itself included: each service only refuses its connections. */
const muteSystemd = ({ node }: InstanceState, { nodes }: JudgedCluster): string | undefined => {
  const link = nodes.get(node)?.link;
  return link?.state === 'failed' && isSystemdSilent(link) ? link.failure.detail : undefined;
};

export const unhealthy: CauseRule = {
  kind: 'unhealthy',
  passes: true,
  fault: () => ({}),
  inspect: (draft, cluster) => ({
    ...readRunningLogs(draft, cluster),
    // A single service may as well have failed by itself on a host that has no systemd.
    ...(draft.instances.length > 1 && {
      obstacle: unanimous(draft.instances.map((one) => muteSystemd(one, cluster))),
    }),
  }),
  headline: instancesHeadline,
  steps: restartSteps,
};
