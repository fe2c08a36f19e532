/**
 * Decides whether a step of a rollout has lost its success. A version may work for minutes before it fails, so each
 * finished step is watched until the rollout ends. Pure.
 */

import { INTERVAL_MS } from '../../analyse/request-series.ts';
import { failingRequestsText } from '../../diagnose/signals/requests.ts';
import type { Action, Plan } from '../../model/action.ts';
import type { Cluster } from '../../model/cluster.ts';
import type { NodeName } from '../../model/inventory.ts';
import type { RolloutPlan } from '../../model/rollout.ts';
import { serviceByName } from '../../model/topology/graph.ts';
import { peerPortOf } from '../../model/topology/replication.ts';
import { blamedFaultText, laterFailures } from '../outcome/attribution.ts';
import { endedRunText, instanceFaultText, type Reached, workingParts } from '../outcome/last-look.ts';

/** A step that has succeeded, with what worked in the cluster `end`, at its end. */
export type ProvedStep = Pick<Reached, 'runs' | 'instances'> & {
  readonly action: Action;
  readonly end: Cluster;
  /** A later step interrupts another service or a whole node, which may disturb this one for a while. */
  readonly isDisturbed?: true;
};

export const provedStep = (cluster: Cluster, action: Action): ProvedStep => ({
  ...workingParts(cluster, action.plan, action.startedAtMs),
  action,
  end: cluster,
});

/** Returns the steps that the interrupted rollout had finished, if the plan continues one. */
export const inheritedSteps = (cluster: Cluster, { finished = [] }: RolloutPlan): readonly ProvedStep[] =>
  finished.flatMap(({ plan, id, startedAtMs }) =>
    plan === undefined
      ? []
      : provedStep(cluster, { id, plan, phase: 'done', outcome: 'succeeded', message: '', startedAtMs }),
  );

/** Returns the step as it is watched once `later` has begun. A client may crash when another service restarts. */
export const watchedDuring = (proved: ProvedStep, { target: later }: Plan): ProvedStep => {
  const { target } = proved.action.plan;
  const isIndependent =
    target.kind === 'instance' && later.kind === 'instance' && target.service === later.service;
  return isIndependent ? proved : { ...proved, isDisturbed: true };
};

export type RelapseScope = {
  /** The cluster before the rollout. */
  readonly before: Cluster;
  readonly touchedNodes: ReadonlySet<NodeName>;
  /** The rollout has given up waiting for health, so no fault is a passing effect of a later step. */
  readonly isOverdue: boolean;
};

/** Says how the step's services have failed since its end; undefined if they are not known to have. */
export const relapseText = (
  cluster: Cluster,
  { action, end, runs, instances, isDisturbed }: ProvedStep,
  { before, touchedNodes, isOverdue }: RelapseScope,
): string | undefined => {
  const blamedFault = blamedFaultText(cluster, action.plan, action.startedAtMs);
  if (blamedFault !== undefined) return blamedFault;
  if (isDisturbed && !isOverdue) return undefined;
  const endedRun = isDisturbed ? undefined : endedRunText(cluster, runs, end.atMs);
  if (endedRun !== undefined) return endedRun;
  const [fault] = instances.flatMap((instance) => {
    const service = serviceByName(cluster.topology, instance.service);
    // The members of a group may fail their checks while another one restarts.
    const isMember = instance.memberRole ?? service?.quorum ?? (service && peerPortOf(service));
    return isMember !== undefined && !isOverdue ? [] : instanceFaultText(end, cluster, instance);
  });
  if (fault !== undefined || instances.length === 0) return fault;
  const sinceMs = (action.servesSinceMs ?? end.atMs) + INTERVAL_MS;
  const failing = laterFailures(before, cluster, action.plan, { sinceMs, touchedNodes });
  return failing && failingRequestsText(failing, cluster);
};
