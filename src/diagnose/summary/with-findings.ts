/**
 * Adds the findings to the conditions of the instances. An instance may pass all its checks while its users' requests
 * fail. It has only one state all the same, which the tree, the plans, the forecasts and the reports read. Pure.
 */

import type { ClusterHealth, InstanceState, LevelState } from '../../model/cluster.ts';
import type { Finding } from '../../model/finding.ts';
import type { Aspect } from '../../model/health-conditions.ts';
import type { InstanceId } from '../../model/inventory.ts';
import { instancesAmong } from '../../model/lookup.ts';
import { reuseEqualEntries, reuseIfEqual } from '../../model/structural-sharing.ts';
import { countVerdicts, isWorse } from '../health/rollup.ts';
import { withCondition } from '../health/with-condition.ts';
import { evaluateCapabilities } from '../impact/capabilities.ts';
import { dependantLosses } from '../impact/dependants.ts';

/** Whether the finding is a problem of its subjects that their health checks do not show. */
const degradesSubjects = ({ role, verdict, reason, isUnexplained }: Finding): boolean => {
  if (role === 'cause') return reason?.kind === 'warning';
  return role === 'warning'
    ? verdict === 'degraded'
    : role === 'symptom' && (isUnexplained === true || reason?.kind === 'warning');
};

/** Whether the finding is a problem of a service that none of its members has. */
const isAboutGroup = ({ subjects: [subject], reason }: Finding): boolean =>
  subject?.kind === 'service' && reason?.kind === 'warning';

const aspectOf = ({ role, reason }: Finding): Aspect =>
  role !== 'warning' || (reason?.kind === 'warning' && reason.isFailing) ? 'work' : 'warning';

/** The instances that get a condition from a finding or a lost dependency. For each aspect, the first one counts. */
const degradedInstances = (health: ClusterHealth, findings: readonly Finding[]): readonly InstanceState[] => {
  const { work = [], warning = [] } = Object.groupBy(findings.filter(degradesSubjects), aspectOf);
  const additionsOf = (finding: Finding) =>
    instancesAmong(health, finding.subjects).map((instance) => ({
      ...finding,
      instance,
      aspect: aspectOf(finding),
    }));
  const additions = [
    ...work.flatMap(additionsOf),
    ...dependantLosses(health, findings),
    ...warning.flatMap(additionsOf),
  ];
  const degraded = new Map<InstanceId, InstanceState>();
  for (const { instance: assessed, aspect, reason, sinceMs } of additions) {
    const instance = degraded.get(assessed.id) ?? assessed;
    if (instance.conditions[aspect] || !['ok', 'degraded'].includes(instance.verdict)) continue;
    const next = withCondition(instance, aspect, { verdict: 'degraded', reason });
    degraded.set(next.id, instance.verdict === 'ok' ? { ...next, sinceMs } : next);
  }
  return [...degraded.values()];
};

/**
 * Returns the health in which each instance that is the subject of a finding is at least degraded, and so are its
 * service and its level. Returns the same object if no finding adds anything. `findings` are ranked. Parts that equal
 * those of `previous` are reused.
 */
export const withFindings = (
  health: ClusterHealth,
  findings: readonly Finding[],
  previous?: ClusterHealth,
): ClusterHealth => {
  const degraded = degradedInstances(health, findings);
  const groupFindings = findings.filter(isAboutGroup);
  if (degraded.length + groupFindings.length === 0) return health;
  const instances = new Map(health.instances);
  const services = new Map(health.services);
  for (const instance of degraded) {
    instances.set(instance.id, instance);
    const service = services.get(instance.service);
    if (service?.verdict !== 'ok') continue;
    const { reason, sinceMs } = instance;
    services.set(service.name, { ...service, verdict: 'degraded', reason, sinceMs });
  }
  for (const {
    services: [name = ''],
    verdict,
    reason,
    sinceMs,
  } of groupFindings) {
    const service = services.get(name);
    if (service?.verdict === 'ok') services.set(name, { ...service, verdict, reason, sinceMs });
  }
  const levels = health.levels.map((level): LevelState => {
    const isDegraded = level.services.some((name) =>
      ['degraded', 'down'].includes(services.get(name)?.verdict ?? ''),
    );
    return isDegraded && isWorse('degraded', level.verdict) ? { ...level, verdict: 'degraded' } : level;
  });
  return {
    ...health,
    instances: reuseEqualEntries(previous?.instances, instances),
    services: reuseEqualEntries(previous?.services, services),
    levels: reuseIfEqual(previous?.levels, levels),
    counts: reuseIfEqual(previous?.counts, countVerdicts(instances.values())),
    capabilities: reuseIfEqual(
      previous?.capabilities,
      evaluateCapabilities({ ...health, services, instances }),
    ),
  };
};
