/**
 * Tracks in which boot of its node each instance of a discovered service last ran. A disabled unit that a reboot has
 * left stopped looks exactly like one that was retired on purpose. Only this record tells the two apart. Pure.
 */

import type { ManagedPlacement } from '../../model/cluster-schema.ts';
import type { NodeName } from '../../model/inventory.ts';
import type { NodeUnits } from '../../model/observation.ts';
import type { LastRun } from '../../model/service-history.ts';
import { isSystemOrJob } from '../../model/topology/graph.ts';
import type { Service } from '../../model/topology.ts';
import { isIdle, isMissing, isSystemStopping, isUp, unitIn } from '../../model/unit-state.ts';
import type { EvaluationInput } from './evaluation-input.ts';

/** Identifies a boot. A soft reboot keeps the boot id. */
const bootOf = ({ bootId = '', softReboots }: NodeUnits): string =>
  softReboots ? `${bootId}+${softReboots}` : bootId;

/** The runs as of the previous evaluation, or else as an earlier process has saved them. */
export const earlierRuns = ({ previous, options }: EvaluationInput, { name }: Service): readonly LastRun[] =>
  previous?.services.get(name)?.lastRuns ?? options.history?.find((one) => one.name === name)?.lastRuns ?? [];

const isEndedByShutdown = (boot: string, snapshot: NodeUnits): boolean =>
  boot !== bootOf(snapshot) || isSystemStopping(snapshot);

/** Whether the instance, which is down now, ran until its node shut down, as far as was observed. */
export const ranUntilShutdown = (input: EvaluationInput, service: Service, node: NodeName): boolean => {
  const run = earlierRuns(input, service).find((one) => one.node === node);
  const snapshot = input.facts.units.get(node);
  return run !== undefined && snapshot !== undefined && isEndedByShutdown(run.boot, snapshot);
};

/** The boot in which the unit last ran; undefined once it was removed, or stopped while its node stayed up. */
const lastBoot = (service: Service, snapshot: NodeUnits | undefined, previousBoot: string | undefined) => {
  const unit = unitIn(snapshot, service.unit);
  if (snapshot?.bootId === undefined || unit === undefined) return previousBoot;
  if (isUp(unit)) return unit.triggers === undefined ? bootOf(snapshot) : undefined;
  if (previousBoot === undefined || isMissing(unit)) return undefined;
  // A signal reports the stop, but only the next snapshot shows whether the whole node is shutting down.
  const isStopped = isIdle(unit) && !snapshot.pushedMs?.has(unit.unit);
  return isStopped && !isEndedByShutdown(previousBoot, snapshot) ? undefined : previousBoot;
};

/** Updates the runs of a service's members. Undefined with a topology file, which says itself what should run. */
export const lastRunsOf = (
  input: EvaluationInput,
  service: Service,
  members: readonly { readonly node: NodeName }[],
  placed: ManagedPlacement | undefined,
): readonly LastRun[] | undefined => {
  if (!input.topology.isDiscovered || isSystemOrJob(service)) return undefined;
  const bootByNode = new Map(earlierRuns(input, service).map(({ node, boot }) => [node, boot]));
  for (const { node } of members) {
    const boot = lastBoot(service, input.facts.units.get(node), bootByNode.get(node));
    const hasMovedAway = placed !== undefined && placed.nodes.length > 0 && !placed.nodes.includes(node);
    if (boot === undefined || hasMovedAway) bootByNode.delete(node);
    else bootByNode.set(node, boot);
  }
  return [...bootByNode].map(([node, boot]) => ({ node, boot }));
};
