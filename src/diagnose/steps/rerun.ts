/** Proposes the steps that run a failed service or boot step again. Pure. */

import { targetPhrase } from '../../model/actions/action-name.ts';
import { CLOUD_INIT_REMEDY, isCloudInit } from '../../model/cloud-init.ts';
import type { Cluster } from '../../model/cluster.ts';
import type { Finding, Subject } from '../../model/finding.ts';
import { subjectUnit } from '../../model/lookup.ts';
import { unmetConditionOf } from '../../model/unit-state.ts';
import { withObstacles } from './obstacles.ts';
import type { Proposal } from './proposal.ts';
import { actionStep, manualStepOn } from './proposal.ts';

/** The step for a unit whose next start systemd would skip, too; undefined for other units. */
export const unmetConditionStep = (
  cause: Finding,
  cluster: Cluster,
  subject: Subject,
): Proposal | undefined => {
  if (subject.kind === 'service') return undefined;
  const unit = subjectUnit(cluster, subject);
  const unmetCondition = unit && unmetConditionOf(unit, cluster.facts.conditions.get(subject.node));
  return unmetCondition === undefined
    ? undefined
    : manualStepOn(cause, cluster, subject, `${targetPhrase(subject)}: meet ${unmetCondition}`);
};

/**
 * The manual step for a cloud-init unit; undefined for other units. cloud-init runs each module only once, so a rerun
 * of its unit would do nothing.
 */
const repeatCloudInit = (cause: Finding, cluster: Cluster, subject: Subject): Proposal | undefined =>
  subject.kind !== 'service' && isCloudInit(subjectUnit(cluster, subject)?.unit ?? '')
    ? manualStepOn(cause, cluster, subject, `cloud-init on ${subject.node}: ${CLOUD_INIT_REMEDY}`)
    : undefined;

/** The steps that rerun the failed units of a cause, after whatever has to be fixed first. */
export const rerunFailed = (cause: Finding, cluster: Cluster): readonly Proposal[] =>
  withObstacles(
    cluster,
    cause.subjects.flatMap(
      (subject) =>
        repeatCloudInit(cause, cluster, subject) ??
        unmetConditionStep(cause, cluster, subject) ??
        actionStep(cause, cluster, 'rerun', subject) ??
        [],
    ),
  );
