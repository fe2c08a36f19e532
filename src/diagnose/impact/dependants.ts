/**
 * Finds what the dependants of a lost service lack. The impact matrix of the topology file may say what they lose with it
 * (`dependantsLose`), such as their configuration. Such a dependant may keep running and pass its checks, but it must
 * not look healthy. Pure.
 */

import type { ClusterHealth } from '../../model/cluster.ts';
import type { Finding } from '../../model/finding.ts';
import { membersOf } from '../../model/lookup.ts';
import { allDependencies } from '../../model/topology/graph.ts';
import type { Service } from '../../model/topology.ts';
import { servesNobody } from '../health/rollup.ts';

/** The service may be lost only as seen from this host, so its dependants may still reach it. */
const isLossUncertain = ({ name }: Service, findings: readonly Finding[]): boolean =>
  findings.some(({ services, priority }) => priority === 'doubtful-outage' && services.includes(name));

const lossesWith = (dependency: Service, health: ClusterHealth, findings: readonly Finding[]) => {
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
      instance,
      aspect: 'needs' as const,
      reason,
      sinceMs: Math.max(state.sinceMs, instance.sinceMs),
    }));
};

/** What the healthy instances lack while a dependency is lost, and since when. */
export const dependantLosses = (health: ClusterHealth, findings: readonly Finding[]) =>
  health.topology.services.flatMap((service) => lossesWith(service, health, findings));
