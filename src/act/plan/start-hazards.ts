/** Finds the starts of services that do more than restore the state before a failure. Pure. */

import { isDatabase } from '../../diagnose/health/quorum.ts';
import { stoppedBy, stoppedSinceMs } from '../../diagnose/steps/manual-stop.ts';
import { startSafety } from '../../diagnose/steps/promotion.ts';
import { unitLabel } from '../../model/actions/action-name.ts';
import type { Cluster, InstanceState } from '../../model/cluster.ts';
import { instanceSubject } from '../../model/finding.ts';
import { membersOf } from '../../model/lookup.ts';
import { maintenanceFor } from '../../model/maintenance-windows.ts';
import { changesOfKind, startedUnits, type UnitChange } from '../../model/planned-change.ts';
import { serviceByName, serviceByUnit } from '../../model/topology/graph.ts';
import { instancesWithUnits } from '../../model/topology/shared-unit-names.ts';
import { isInactive, isUp, unitIn } from '../../model/unit-state.ts';
import type { ChangeSet } from './changes.ts';
import { isOneShotUnit } from './one-shots.ts';

const hasPrimaryElsewhere = (cluster: Cluster, { service, node }: InstanceState): boolean =>
  membersOf(cluster, service).some((one) => one.node !== node && one.raft === 'leader');

/** A database does not shut down by itself, even if no log says who stopped it. A group with elections has its own rules. */
const isStoppedDatabase = (cluster: Cluster, instance: InstanceState): boolean => {
  const service = serviceByName(cluster.topology, instance.service);
  return (
    isDatabase(service) &&
    service?.quorum === undefined &&
    isInactive(instance.unit) &&
    instance.stoppedWith === undefined &&
    stoppedSinceMs(cluster, instance) !== undefined &&
    !hasPrimaryElsewhere(cluster, instance)
  );
};

/** Warns of a start that lets clients in while a colleague may rely on their absence. */
const manualStopHazard = (cluster: Cluster, instance: InstanceState): string | undefined => {
  // The console's own stop begins a maintenance, which the confirmation shows, and the fix respects.
  if (maintenanceFor(cluster, instanceSubject(instance)) !== undefined) return undefined;
  const account = stoppedBy(cluster, instance);
  if (account === undefined && isStoppedDatabase(cluster, instance) && startSafety(cluster, instance).isSafe)
    return `${instance.service} on ${instance.node} was shut down cleanly, so somebody may be working on its data`;
  return (
    account &&
    `${account} stopped ${instance.service} on ${instance.node} with sudo, and may need it to stay down`
  );
};

/** Warns of a database that has never run with its present configuration, which may point it away from its data. */
const untriedFileHazard = (cluster: Cluster, instance: InstanceState): string | undefined => {
  const { service, node, unit } = instance;
  if (unit === undefined || isUp(unit) || !isDatabase(serviceByName(cluster.topology, service)))
    return undefined;
  if (hasPrimaryElsewhere(cluster, instance)) return undefined;
  const parts = cluster.facts.manifest.get(node)?.units.find((one) => one.unit === unit.unit)?.parts;
  const file = parts?.find(({ isUntried, role }) => isUntried && role === 'configuration');
  return (
    file &&
    `${file.path} has changed since ${service} last started on ${node}, so it may not load the same data`
  );
};

/**
 * Returns the starts of services whose own set-up commands would run again. These are as unknown as the command of a
 * one-shot unit, and may discard what the last run has left, as `docker rm` does.
 */
export const setupCommandRuns = (input: ChangeSet): readonly UnitChange[] =>
  changesOfKind(input.changes, 'start', 'restart').filter(({ unit: name, origin }) => {
    const service = serviceByUnit(input.topology, name);
    const unit = unitIn(input.snapshot, name);
    if (service === undefined || service.safeToRepeat || origin === 'reboot') return false;
    return (
      input.settings?.get(name)?.hasSetupCommands &&
      unit?.activeEnterMs !== undefined &&
      !isOneShotUnit(input, name)
    );
  });

/** Returns one sentence for each such start. */
export const startHazards = (input: ChangeSet): readonly string[] => {
  const { cluster, node, changes } = input;
  return [
    ...instancesWithUnits(cluster, node, startedUnits(changes)).flatMap((instance) =>
      [manualStopHazard, untriedFileHazard].flatMap((find) => find(cluster, instance) ?? []),
    ),
    ...setupCommandRuns(input).map(
      ({ unit }) =>
        `${unitLabel(unit)} on ${node} starts with set-up commands that are not known to be safe to repeat`,
    ),
  ];
};
