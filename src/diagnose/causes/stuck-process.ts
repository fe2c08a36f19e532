/** The cause where systemd calls a unit active, but its process is frozen or suspended, or can open no file. */

import { instanceSubject } from '../../model/cause.ts';
import { instancesAmong } from '../../model/lookup.ts';
import { actionStep } from '../next-steps/proposal.ts';
import type { CauseRule } from './parts/rule.ts';
import { instancesHeadline } from './parts/sentences.ts';

export const stuckProcess: CauseRule = {
  kind: 'process',
  fault: ({ reason }) => {
    const own = reason?.kind === 'units' ? reason.first.because : reason;
    return own?.kind === 'process' ? { variant: own.fault } : undefined;
  },
  headline: instancesHeadline,
  // To let it go on is milder than a restart, and loses nothing that it holds.
  steps: (cause, cluster) =>
    instancesAmong(cluster, cause.subjects).flatMap((instance) => {
      const verb = instance.unit?.isFrozen || instance.unit?.isSuspended ? 'thaw' : 'restart';
      return actionStep(cause, cluster, verb, instanceSubject(instance)) ?? [];
    }),
};
