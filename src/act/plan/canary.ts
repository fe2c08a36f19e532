/**
 * Decides which steps of a rollout are canaries. A new version may pass its checks and die seconds later, so the first
 * instance of a service must work for a while if later steps would take its last old instance or its old majority. Pure.
 */

import { drainsInFrontOf } from '../../diagnose/health/drains.ts';
import type { Plan } from '../../model/action.ts';
import type { Cluster, InstanceState } from '../../model/cluster.ts';
import { passesChecks } from '../../model/health-conditions.ts';
import { membersOf } from '../../model/lookup.ts';
import { changesOfKind } from '../../model/planned-change.ts';
import { serviceByName } from '../../model/topology/graph.ts';
import type { ServiceName } from '../../model/topology.ts';
import { changedInstances } from './changed-instances.ts';

/** The times between which the operator can choose, ms. The first is the default. */
export const CANARY_CHOICES_MS = [30_000, 10_000, 0] as const;

/** The `stage` of an action while it proves itself as a canary. */
export const CANARY_STAGE = 'canary';

/** Returns the instances that get new code or a new configuration. One that stays drained proves and serves nothing. */
const renewedInstances = (cluster: Cluster, plans: readonly Plan[]): readonly InstanceState[] =>
  plans.flatMap(({ changes, drains = [] }) =>
    changedInstances(cluster, changesOfKind(changes, 'restart', 'reload')).filter((instance) =>
      drainsInFrontOf(cluster, instance).every(({ name }) => drains.some((one) => one.name === name)),
    ),
  );

/** The steps of a rollout, as seen from one batch. */
export type BatchPosition = {
  readonly earlier: readonly Plan[];
  readonly batch: readonly Plan[];
  readonly later: readonly Plan[];
};

/** Whether the steps of the batch must prove themselves before the later ones begin. */
export const isCanaryBatch = (cluster: Cluster, { earlier, batch, later }: BatchPosition): boolean => {
  const provedServices = new Set(renewedInstances(cluster, earlier).map(({ service }) => service));
  const current = renewedInstances(cluster, batch);
  const following = renewedInstances(cluster, later);
  const losesOldMajority = (service: ServiceName): boolean => {
    const members = membersOf(cluster, service);
    const kept = members.filter(
      (one) =>
        passesChecks(one) &&
        drainsInFrontOf(cluster, one).length === 0 &&
        !current.includes(one) &&
        !following.includes(one),
    );
    const needed = cluster.services.get(service)?.quorum?.needed ?? 0;
    return 2 * kept.length <= members.length || kept.length < needed;
  };
  return [...new Set(current.map(({ service }) => service))].some(
    (service) =>
      !provedServices.has(service) &&
      !serviceByName(cluster.topology, service)?.job &&
      following.some((one) => one.service === service && passesChecks(one)) &&
      losesOldMajority(service),
  );
};

/** Counts the batches of a planned rollout that are canaries. */
export const countCanaries = (cluster: Cluster, batches: readonly (readonly Plan[])[]): number =>
  batches.filter((batch, index) =>
    isCanaryBatch(cluster, {
      earlier: batches.slice(0, index).flat(),
      batch,
      later: batches.slice(index + 1).flat(),
    }),
  ).length;
