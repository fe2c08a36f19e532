/** Describes the finding that stands for a repaired incident. `incident/recovery.ts` creates it. */

import { explainedBy, instancesAmong } from '../../model/lookup.ts';
import { manualStep } from '../steps/proposal.ts';
import type { Detector } from './detector.ts';

export const recovering: Detector = {
  kind: 'recovering',
  title: 'Recovering',
  condition:
    'The cause of an incident is gone, and only queues, errors or failing checks that began with it are left.',
  isInferred: true,
  isTransient: true,
  isRecovery: true,
  // Only the course of an incident shows a recovery, and a detector sees one moment.
  detect: () => [],
  steps: (cause, cluster) => {
    const instances = [...instancesAmong(cluster, cause.subjects), ...explainedBy(cause, cluster)];
    const unhealthy = instances.filter(({ verdict }) => verdict !== 'ok');
    const services = [...cluster.services.values()].filter(({ verdict }) => verdict !== 'ok');
    // A quorum that awaits its members has a more precise step of its own.
    const awaitsQuorum = services.some(
      ({ name, quorum }) =>
        ['lost', 'forming'].includes(quorum?.status ?? '') &&
        unhealthy.some((one) => one.service === name && one.verdict === 'starting'),
    );
    if (awaitsQuorum) return [];
    const step = manualStep(cause, cluster, 'wait for the recovery', unhealthy);
    return [{ ...step, why: 'the cause is gone, and its effects should fade soon', isWait: true }];
  },
};
