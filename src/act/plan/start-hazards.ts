/** Finds the starts of services that do more than restore the state before a failure. Pure. */

import { unitLabel } from '../../model/actions/action-name.ts';
import type { Cluster, InstanceState } from '../../model/cluster.ts';
import { membersOf } from '../../model/lookup.ts';
import type { UnitSettings } from '../../model/observation.ts';
import { changesOfKind, startedUnits, type UnitChange } from '../../model/planned-change.ts';
import { portsOf, serviceByName, serviceByUnit } from '../../model/topology/graph.ts';
import { isDatabase } from '../../model/topology/replication.ts';
import { hasUnit } from '../../model/topology/service-units.ts';
import type { Service } from '../../model/topology.ts';
import { isUp, unitIn } from '../../model/unit-state.ts';
import { changedInstances } from './changed-instances.ts';
import type { ChangeSet } from './changes.ts';
import { isOneShotUnit } from './one-shots.ts';
import { undoneStopHazards } from './undone-stops.ts';

const hasPrimaryElsewhere = (cluster: Cluster, { service, node }: InstanceState): boolean =>
  membersOf(cluster, service).some((one) => one.node !== node && one.memberRole === 'leader');

/** A unit writes such files itself at each attempt to start, as MariaDB does with its recovered position. */
const RUNTIME_FILE = /^(?:\/var)?\/run\//u;

/** Warns of a database that has never run with its present configuration, which may point it away from its data. */
const untriedFileHazard = (cluster: Cluster, instance: InstanceState): string | undefined => {
  const { service, node, unit } = instance;
  if (unit === undefined || isUp(unit) || !isDatabase(serviceByName(cluster.topology, service)))
    return undefined;
  if (hasPrimaryElsewhere(cluster, instance)) return undefined;
  const parts = cluster.facts.manifest.get(node)?.units.find((one) => one.unit === unit.unit)?.parts;
  const file = parts?.find(
    ({ isUntried, role, path }) => isUntried && role === 'configuration' && !RUNTIME_FILE.test(path),
  );
  return (
    file &&
    `${file.path} has changed since ${service} last started on ${node}, so it may not load the same data`
  );
};

/**
 * Whether a local program without a port has ended, and systemd was not told to repeat it. However it ended, only a
 * copy that keeps running distinguishes it from a job that has done all or half of its work.
 */
const mayBeEndedJob = ({ facts }: Cluster, service: Service, settings: UnitSettings): boolean =>
  settings.isLocalWithoutRestart === true &&
  service.ports.length + portsOf(service).length === 0 &&
  !facts.units.values().some(({ units }) => units.some((one) => hasUnit(service, one.unit) && isUp(one)));

/** Says why the start of a service is as unknown as that of a one-shot unit; undefined if it is an ordinary start. */
const unknownCommandText = (input: ChangeSet, { unit: name, origin }: UnitChange): string | undefined => {
  const service = serviceByUnit(input.topology, name);
  const unit = unitIn(input.snapshot, name);
  const settings = input.settings?.get(name);
  if (service === undefined || settings === undefined || unit?.activeEnterMs === undefined) return undefined;
  if (service.safeToRepeat || origin === 'reboot' || isOneShotUnit(input, name)) return undefined;
  // These may discard what the last run has left, as `docker rm` does.
  if (settings.hasSetupCommands) return 'starts with set-up commands that are not known to be safe to repeat';
  return mayBeEndedJob(input.cluster, service, settings)
    ? 'may be a job that must not run twice: it has no known port and no Restart='
    : undefined;
};

/** Returns the starts of services that would repeat an unknown command, each with the sentence of its hazard. */
export const unknownCommandRuns = (input: ChangeSet): readonly (UnitChange & { readonly hazard: string })[] =>
  changesOfKind(input.changes, 'start', 'restart').flatMap((change) => {
    const text = unknownCommandText(input, change);
    return text === undefined
      ? []
      : { ...change, hazard: `${unitLabel(change.unit)} on ${input.node} ${text}` };
  });

/** Returns one sentence for each such start. */
export const startHazards = (input: ChangeSet): readonly string[] => {
  const { cluster, changes } = input;
  return [
    ...undoneStopHazards(input),
    ...changedInstances(cluster, changes, startedUnits).flatMap(
      (instance) => untriedFileHazard(cluster, instance) ?? [],
    ),
    ...unknownCommandRuns(input).map(({ hazard }) => hazard),
  ];
};
