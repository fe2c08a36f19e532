/** The cause where the main process of an active unit cannot work: a signal has stopped it, or it can open no file. */

import { onUnit } from '../next-steps/proposal.ts';
import type { CauseRule } from './parts/rule.ts';
import { instancesHeadline } from './parts/sentences.ts';

export const stuckProcess: CauseRule = {
  kind: 'process',
  fault: ({ reason }) => {
    const own = reason?.kind === 'units' ? reason.first.because : reason;
    return own?.kind === 'process' ? { variant: own.fault } : undefined;
  },
  headline: instancesHeadline,
  // systemd lets a suspended process go on when it stops the unit, and a new process has no open files.
  steps: (cause, cluster) =>
    cause.subjects.flatMap((subject) => onUnit(cause, cluster, 'restart', subject) ?? []),
};
