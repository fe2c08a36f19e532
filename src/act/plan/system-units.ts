/** Decides whether a running unit of the operating system, such as cron, may be restarted without harm. Pure. */

import { unitLabel } from '../../model/actions/action-name.ts';
import { type Safety, safe, type UnitChange, unproved } from '../../model/planned-change.ts';
import { settingValues } from '../../model/propagation.ts';
import { serviceByUnit } from '../../model/topology/graph.ts';
import { isRunning, unitIn } from '../../model/unit-state.ts';
import type { ChangeSet } from './changes.ts';
import { configTestOf } from './config-tests.ts';
import { filesChangedSinceStart } from './hazards.ts';

/** Says why the restart may end work in progress; undefined if it ends only the daemon itself. */
const workInProgress = (
  { cluster, node, settings, snapshot }: ChangeSet,
  name: string,
): string | undefined => {
  if (settingValues(settings?.get(name), 'KillMode').includes('process')) return undefined;
  const contents = cluster.facts.unitContents.get(node)?.units?.find(({ unit }) => unit === name);
  if (contents === undefined || contents.invocation !== unitIn(snapshot, name)?.invocation)
    return 'its processes have not been read';
  return contents.programs.length > 1
    ? `it would end its processes ${contents.programs.join(', ')}`
    : undefined;
};

/** No test covers a unit file, whether or not systemd has loaded it yet. */
const hasNewUnitFile = ({ cluster, snapshot }: ChangeSet, change: UnitChange): boolean =>
  unitIn(snapshot, change.unit)?.needsReload === true ||
  filesChangedSinceStart(cluster, [change]).some(({ paths }) =>
    paths.some((path) => /^\/(?:etc|run)\/systemd\/system\//u.test(path)),
  );

/** Returns undefined unless the unit runs, and `known/` says that its program tolerates a restart. */
export const systemUnitSafety = (input: ChangeSet, change: UnitChange): Safety | undefined => {
  const { cluster, topology, snapshot, changes } = input;
  const service = serviceByUnit(topology, change.unit);
  const applies = service?.toleratesRestart && change.origin !== 'reboot' && change.staysDown === undefined;
  if (!applies || !isRunning(unitIn(snapshot, change.unit))) return undefined;
  if (change.origin !== 'named') return unproved('it is a part of the operating system');
  if (hasNewUnitFile(input, change)) return unproved('its unit file has changed, so it may not start');
  if (service.configTest !== undefined && configTestOf(cluster, change)?.state !== 'passed')
    return unproved(
      'its configuration has not been tested, and the node may be cut off if it does not start',
    );
  const dependant = changes.find(
    (other) => 'unit' in other && other.origin !== 'named' && other.kind === 'restart',
  );
  if (dependant !== undefined && 'unit' in dependant)
    return unproved(`${unitLabel(dependant.unit)} depends on it`);
  const work = workInProgress(input, change.unit);
  return work === undefined ? safe('nothing depends on it, and no work in progress ends') : unproved(work);
};
