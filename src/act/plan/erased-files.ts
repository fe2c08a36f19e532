/** Finds the files that systemd would erase when it stops a unit. Pure. */

import { unitLabel } from '../../model/actions/action-name.ts';
import type { Cluster } from '../../model/cluster.ts';
import { unitOn } from '../../model/lookup.ts';
import type { UnitSettings } from '../../model/observation.ts';
import { changesOfKind, type PlannedChange, type UnitChange } from '../../model/planned-change.ts';
import { removedDirectories, settingValues } from '../../model/propagation.ts';
import { serviceAt } from '../../model/topology/shared-unit-names.ts';
import type { UnitFolder } from '../../model/unit-folders.ts';
import { isUp } from '../../model/unit-state.ts';
import type { ChangeSet } from './changes.ts';
import { unreadHazard } from './unchecked.ts';

const settingsOf = ({ facts }: Cluster, { node, unit }: UnitChange): UnitSettings | undefined =>
  facts.unitSettings.get(node)?.find((settings) => settings.unit === unit);

/** Returns the changes that end a run. A unit that is down has lost its folders already. */
export const endedRuns = (cluster: Cluster, changes: readonly PlannedChange[]): readonly UnitChange[] =>
  changesOfKind(changes, 'restart', 'stop', 'kill').filter(({ node, unit }) =>
    isUp(unitOn(cluster, node, unit)),
  );

/** Whether the unit's settings show a folder that the change erases, with or without files. */
export const erasesFolders = (cluster: Cluster, change: UnitChange): boolean => {
  const settings = settingsOf(cluster, change);
  return settingValues(settings, 'PrivateTmp').length + removedDirectories(settings, change.kind).length > 0;
};

export const hasOnlyScratchFiles = (cluster: Cluster, { node, unit }: UnitChange): boolean =>
  serviceAt(cluster, node, unit)?.onlyScratchFiles === true;

/** Returns the folders that the change erases, and that have files or could not be listed. */
export const erasedFolders = (cluster: Cluster, change: UnitChange): readonly UnitFolder[] => {
  const { node, unit, kind, origin } = change;
  if (hasOnlyScratchFiles(cluster, change)) return [];
  const removedNames = removedDirectories(settingsOf(cluster, change), kind);
  const isErased = ({ setting, path }: UnitFolder): boolean =>
    origin === 'reboot' ||
    setting !== 'RuntimeDirectory' ||
    removedNames.some((name) => path.endsWith(`/${name}`));
  return (cluster.facts.unitFolders.get(node)?.folders ?? []).filter(
    (folder) =>
      folder.unit === unit &&
      folder.invocation === unitOn(cluster, node, unit)?.invocation &&
      isErased(folder),
  );
};

/** Does not say whether files were seen, because sudo's password may let a later reading see more. */
const hazardText = ({ unit, setting, path }: UnitFolder, node: string): string => {
  const place = {
    PrivateTmp: 'the private /tmp and /var/tmp',
    TemporaryFileSystem: `the private ${path}`,
    RuntimeDirectory: `the folder ${path}`,
  }[setting];
  return `${place} of ${unitLabel(unit)} on ${node} would be erased`;
};

/** Returns one sentence for each such folder. There are none until the node has been read, which precedes every command. */
export const erasedFileHazards = ({ cluster, changes, node }: ChangeSet): readonly string[] => {
  const reading = cluster.facts.unitFolders.get(node);
  const hasReadingFailed = reading !== undefined && reading.folders === undefined;
  return endedRuns(cluster, changes).flatMap((change) =>
    hasReadingFailed && erasesFolders(cluster, change) && !hasOnlyScratchFiles(cluster, change)
      ? unreadHazard(`the temporary folders of ${node}`)
      : erasedFolders(cluster, change).map((folder) => hazardText(folder, node)),
  );
};
