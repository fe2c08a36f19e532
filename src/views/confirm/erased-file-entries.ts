/** Builds the confirmation's lines about the folders that systemd erases. */

import { endedRuns, erasedFolders, erasesFolders, hasOnlyScratchFiles } from '../../act/plan/erased-files.ts';
import type { Plan } from '../../model/action.ts';
import { unitLabel } from '../../model/actions/action-name.ts';
import type { Cluster } from '../../model/cluster.ts';
import type { UnitChange } from '../../model/planned-change.ts';
import { listNames } from '../../model/text/name-lists.ts';
import { serviceAt } from '../../model/topology/shared-unit-names.ts';
import { type Detail, type Entry, optionalEntry } from './entry.ts';

const namesText = (names: readonly string[]): string => listNames([...new Set(names)]);

/** Says what was seen in the folders that the hazards name, and which setting declares them harmless. */
const evidenceText = (cluster: Cluster, changes: readonly UnitChange[]): string | undefined => {
  const [first] = changes.filter((change) => erasedFolders(cluster, change).length > 0);
  if (first === undefined) return undefined;
  const paths = changes
    .flatMap((change) => erasedFolders(cluster, change))
    .flatMap(({ hasFiles, path }) => (hasFiles ? path : []));
  const evidence =
    paths.length > 0
      ? `There are files in ${namesText(paths)}.`
      : 'The account may not see whether files are there.';
  const service = serviceAt(cluster, first.node, first.unit)?.name;
  return `${evidence} If they are only scratch files, put "services: { ${service}: { onlyScratchFiles: true } }" into plasmatop.yaml.`;
};

/** These lines follow the hazards. Folders that are declared harmless are mentioned only in full. */
export const erasedFileEntries = (
  plans: readonly Plan[],
  cluster: Cluster,
  detail: Detail,
): readonly Entry[] => {
  const changes = endedRuns(
    cluster,
    plans.flatMap((plan) => plan.changes),
  );
  const scratchUnits = changes
    .filter(
      (change) => detail === 'full' && hasOnlyScratchFiles(cluster, change) && erasesFolders(cluster, change),
    )
    .map(({ unit }) => unitLabel(unit));
  return [
    ...optionalEntry('files', evidenceText(cluster, changes)),
    ...optionalEntry(
      'files',
      scratchUnits.length === 0
        ? undefined
        : `The temporary folders of ${namesText(scratchUnits)} will be erased ("onlyScratchFiles: true").`,
    ),
  ];
};
