/** Causes where a service is still starting. Neither is a headline: `headline/starting-up.ts` tells the progress. */

import { instancesAmong } from '../../model/lookup.ts';
import { manualStep, readLog } from '../next-steps/proposal.ts';
import type { CauseRule } from './parts/rule.ts';

/** Its start takes much longer than it should. */
export const late: CauseRule = {
  kind: 'late',
  verdict: 'late',
  passes: true,
  fault: ({ verdict }) => (verdict === 'late' ? { reason: { kind: 'start-overdue' } } : undefined),
  headline: () => undefined,
  steps: (cause, cluster) => {
    const instances = instancesAmong(cluster, cause.subjects);
    return [manualStep(cause, cluster, readLog(instances), instances)];
  },
};

/** Something fails for want of an instance that starts, or of a quorum that forms. There is nothing to do but wait. */
export const starting: CauseRule = {
  kind: 'starting',
  verdict: 'starting',
  passes: true,
  isUnderWay: true,
  isOfGroup: true,
  fault: ({ verdict }) => (verdict === 'starting' ? { reason: { kind: 'still-starting' } } : undefined),
  groupFault: ({ quorum }) => quorum?.standing === 'forming',
  headline: () => undefined,
};
