/** Recognises a unit that does not stop, for which systemd waits until `TimeoutStopSec=`, and proposes its kill. Pure. */

import type { Cluster, InstanceState } from '../../model/cluster.ts';
import { type Finding, instanceSubject } from '../../model/finding.ts';
import { instancesAmong } from '../../model/lookup.ts';
import { elapsedOnNode, isStopping } from '../../model/unit-state.ts';
import { LONG_STOP_MS } from '../health/evaluate-instance.ts';
import { actionStep, type Proposal } from './proposal.ts';

/** Whether the instance's unit has been stopping for longer than an ordinary stop takes. */
export const isStuckStopping = ({ facts, atMs }: Cluster, { node, unit }: InstanceState): boolean => {
  const snapshot = facts.units.get(node);
  if (snapshot === undefined || unit === undefined || !isStopping(unit)) return false;
  // A unit that is stopped during its start was not active before.
  const sinceMs =
    (unit.activeExitMs ?? 0) > (unit.inactiveExitMs ?? 0) ? unit.activeExitMs : unit.stateChangeMs;
  return (elapsedOnNode(snapshot, sinceMs, atMs) ?? 0) >= LONG_STOP_MS;
};

/** A kill is a last resort, so the automatic fix never runs it. */
export const killIfStuck = (cause: Finding, cluster: Cluster): readonly Proposal[] =>
  instancesAmong(cluster, cause.subjects)
    .filter((instance) => isStuckStopping(cluster, instance))
    .flatMap((instance) => actionStep(cause, cluster, 'kill', instanceSubject(instance)) ?? [])
    .map((step) => ({ ...step, lastResort: true, position: { ...step.position, phase: 'prepare' } }));
