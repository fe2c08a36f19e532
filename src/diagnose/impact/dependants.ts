/**
 * Degrades the dependants of a lost service. The impact matrix of the topology file may say what they lose with it
 * (`dependantsLose`), such as their configuration. Such a dependant may keep running and pass its checks, but it must
 * not look healthy. Pure.
 */

import type { ClusterHealth, InstanceState } from '../../model/cluster.ts';
import type { Finding } from '../../model/finding.ts';
import { membersOf } from '../../model/lookup.ts';
import { allDependencies } from '../../model/topology/graph.ts';
import type { Service } from '../../model/topology.ts';
import { servesNobody } from '../health/rollup.ts';
import { reasonCell } from '../reasons/text.ts';

/** The service may be lost only as seen from this host, so its dependants may still reach it. */
const isLossUncertain = ({ name }: Service, findings: readonly Finding[]): boolean =>
  findings.some(({ services, priority }) => priority === 'doubtful-outage' && services.includes(name));

const degradedDependantsOf = (
  dependency: Service,
  health: ClusterHealth,
  findings: readonly Finding[],
): readonly InstanceState[] => {
  const { topology, services } = health;
  const lostFeature = dependency.impact.find(
    ({ dependantsLose, guess }) => dependantsLose && !guess,
  )?.dependantsLose;
  const state = services.get(dependency.name);
  if (lostFeature === undefined || state === undefined) return [];
  if (!servesNobody(health, state) || isLossUncertain(dependency, findings)) return [];
  const reason = { kind: 'lost-with', what: lostFeature, dependency: dependency.name } as const;
  return topology.services
    .filter(({ name }) => allDependencies(topology, name).includes(dependency.name))
    .flatMap(({ name }) => membersOf(health, name))
    .filter(({ verdict }) => verdict === 'ok')
    .map((instance) => ({
      ...instance,
      verdict: 'degraded',
      // The instance is not known to fail at its work, so the loss changes no capability and no plan.
      degradedBy: 'warning',
      reason,
      label: reasonCell(reason),
      sinceMs: Math.max(state.sinceMs, instance.sinceMs),
    }));
};

/** Returns the otherwise healthy instances that a lost dependency degrades, in their degraded state. */
export const degradedDependants = (
  health: ClusterHealth,
  findings: readonly Finding[],
): readonly InstanceState[] =>
  health.topology.services.flatMap((service) => degradedDependantsOf(service, health, findings));

/** The instance without such a loss, which is concluded from the topology and was not observed on the instance. */
export const asObserved = (instance: InstanceState): InstanceState =>
  instance.reason?.kind === 'lost-with'
    ? { ...instance, verdict: 'ok', reason: undefined, degradedBy: undefined }
    : instance;
