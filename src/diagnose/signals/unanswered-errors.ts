/** Finds the services whose log is the only evidence of their work, and ends with an error that is new. Pure. */

import type { ClusterHealth, InstanceState } from '../../model/cluster.ts';
import { groupsOf } from '../../model/collections.ts';
import { instanceSubject } from '../../model/finding.ts';
import type { NewLine } from '../../model/log.ts';
import { oncePerCluster } from '../../model/lookup.ts';
import { isSystemOrJob, serviceByName } from '../../model/topology/graph.ts';
import { withInstances } from './delays.ts';
import { mutingWindow } from './log-errors.ts';
import { instanceTraffic } from './requests.ts';
import { lastStarts } from './starts.ts';

/** A program may complain for this long after its start, and still come to work, ms. */
const AFTER_START_MS = 30_000;

export type UnansweredError = NewLine & { readonly instance: InstanceState };

/** Whether nothing but the instance's unit, its ports and its log show that it works. */
export const isKnownOnlyByLog = (instance: InstanceState, cluster: ClusterHealth): boolean => {
  const service = serviceByName(cluster.topology, instance.service);
  const passesHealthCheck = instance.checks.some(
    ({ id, verdict }) =>
      verdict === 'ok' &&
      cluster.facts.checks.get(id)?.last?.ok === true &&
      cluster.facts.checks.get(id)?.target.spec.kind !== 'tcp',
  );
  return (
    !isSystemOrJob(service) &&
    service?.titles === undefined &&
    !passesHealthCheck &&
    instanceTraffic(cluster).every((traffic) => traffic.instance !== instance)
  );
};

/** Whether a start or a command has followed the error, and may have repaired it. */
const mayBeRepaired = ({ service }: InstanceState, lastMs: number, cluster: ClusterHealth): boolean =>
  [...lastStarts(cluster)].some(
    ([name, startMs]) => lastMs < startMs + (name === service ? AFTER_START_MS : 0),
  ) || [...cluster.facts.logErrors.values()].some(({ lastCommandMs = 0 }) => lastMs < lastCommandMs);

/** The first such error of each healthy instance. */
export const unansweredErrors = oncePerCluster((cluster): readonly UnansweredError[] => {
  const errors = withInstances(cluster, cluster.facts.logErrors, ({ newLines }) => newLines).filter(
    ({ instance, unansweredMs, text }) =>
      unansweredMs !== undefined &&
      instance.verdict === 'ok' &&
      isKnownOnlyByLog(instance, cluster) &&
      !mayBeRepaired(instance, unansweredMs, cluster) &&
      !mutingWindow(cluster, instanceSubject(instance), text),
  );
  return groupsOf(errors, ({ instance }) => instance).map(([first]) => first);
});
