/** The cause where a service that belongs on one node runs on several. */

import { instancesAmong } from '../../model/lookup.ts';
import { sentenceList } from '../../model/text/durations.ts';
import { serviceTitle } from '../../model/topology/graph.ts';
import { manualStep } from '../next-steps/proposal.ts';
import { type CauseRule, RANK } from './parts/rule.ts';

export const duplicate: CauseRule = {
  kind: 'duplicate',
  fault: ({ reason }) => (reason?.kind === 'duplicate' ? {} : undefined),
  headline: ({ services: [name = ''], nodes }, { topology }) => ({
    rank: RANK.twoLeaders,
    sentence: `${serviceTitle(topology, name)} runs more than once: on ${sentenceList(nodes)}.`,
    users: 'The copies may accept different changes.',
  }),
  // Only a person can tell which copy has the right data.
  steps: (cause, cluster) => [
    manualStep(
      cause,
      cluster,
      `stop the copy of ${sentenceList(cause.services)} that should not run`,
      instancesAmong(cluster, cause.subjects),
    ),
  ],
};
