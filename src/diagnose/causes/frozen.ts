/** The cause where the processes of a unit exist, but do not run. systemd still calls the unit active. */

import { targetPhrase } from '../../model/actions/action-name.ts';
import { instanceSubject } from '../../model/cause.ts';
import { instancesAmong } from '../../model/lookup.ts';
import { systemctlText } from '../../model/topology/service-units.ts';
import { byHandOn } from '../next-steps/proposal.ts';
import type { CauseRule } from './parts/rule.ts';
import { instancesHeadline } from './parts/sentences.ts';

export const frozen: CauseRule = {
  kind: 'frozen',
  fault: ({ reason }) => {
    const because = reason?.kind === 'units' ? reason.first.because : reason;
    return because?.kind === 'frozen' ? { variant: because.by } : undefined;
  },
  headline: instancesHeadline,
  // systemd 257 refuses to restart a frozen unit.
  steps: (cause, cluster) =>
    instancesAmong(cluster, cause.subjects).map((instance) => {
      const subject = instanceSubject(instance);
      const thaw = systemctlText('thaw', instance.unit?.unit ?? instance.service);
      return byHandOn(cause, cluster, subject, `${targetPhrase(subject)}: ${thaw}`);
    }),
};
