/** The cause where systemd calls a unit active, but its process is frozen or suspended, or can open no file. */

import { targetPhrase } from '../../model/actions/action-name.ts';
import { instanceSubject } from '../../model/cause.ts';
import { instancesAmong } from '../../model/lookup.ts';
import { systemctlText } from '../../model/topology/service-units.ts';
import { byHandOn, onUnit } from '../next-steps/proposal.ts';
import type { CauseRule } from './parts/rule.ts';
import { instancesHeadline } from './parts/sentences.ts';

export const stuckProcess: CauseRule = {
  kind: 'process',
  fault: ({ reason }) => {
    const own = reason?.kind === 'units' ? reason.first.because : reason;
    return own?.kind === 'process' ? { variant: own.fault } : undefined;
  },
  headline: instancesHeadline,
  // systemd lets a suspended process go on when it stops the unit. But 257 refuses to restart a frozen one.
  steps: (cause, cluster) =>
    instancesAmong(cluster, cause.subjects).flatMap((instance) => {
      const subject = instanceSubject(instance);
      if (!instance.unit?.isFrozen) return onUnit(cause, cluster, 'restart', subject) ?? [];
      const thaw = systemctlText('thaw', instance.unit.unit);
      return byHandOn(cause, cluster, subject, `${targetPhrase(subject)}: ${thaw}`);
    }),
};
