/** A fault that comes again and again, between two of its episodes. `engine/series.ts` finds it. */

import { instancesAmong } from '../../model/lookup.ts';
import { manualStep, readLog } from '../next-steps/proposal.ts';
import { causeText } from '../reasons/cause-text.ts';
import { type CauseRule, RANK } from './parts/rule.ts';

export const recurring: CauseRule = {
  kind: 'recurring',
  isPaused: true,
  headline: (cause) => ({
    rank: RANK.warning,
    sentence: [
      `${cause.where} fails again and again: ${causeText(cause)}.`,
      `${cause.where} fails again and again.`,
    ],
    users: 'It works at this moment. Users may notice each time that it fails.',
  }),
  steps: (cause, cluster) => {
    const instances = instancesAmong(cluster, cause.subjects);
    const words = instances.length > 0 ? readLog(instances) : `look for what comes and goes: ${cause.where}`;
    return [manualStep(cause, cluster, words, [])];
  },
};
