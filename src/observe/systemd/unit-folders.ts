/**
 * Looks into the folders that systemd erases when a unit stops, before an action interrupts one. A private folder is
 * open only to root and to the unit's own account, so this uses sudo where sudo allows it.
 */

import type { UnitFacts } from '../../model/observation.ts';
import { interruptedUnits } from '../../model/planned-change.ts';
import { sanitiseLine } from '../../model/text/sanitise.ts';
import { serviceByUnit } from '../../model/topology/graph.ts';
import { isUserUnit } from '../../model/topology/service-units.ts';
import type { UnitFolder } from '../../model/unit-folders.ts';
import { hasProcesses, isUp } from '../../model/unit-state.ts';
import { type CollectorRun, defineCollector } from '../collect/collector.ts';
import { SCRIPT_TIMEOUT_MS } from '../collect/scripts.ts';
import { type Listing, listingCommand, parseListings } from '../files/lasting-files.ts';
import { asRoot } from '../sudo/as-root.ts';
import { type Fields, positive, raw, repeated, showUnits } from './properties.ts';

const PATH_CHARS = 120;

const PROPERTIES = {
  mainPid: ['MainPID', positive],
  privateTmp: ['PrivateTmp', raw],
  runtimeDirectories: ['RuntimeDirectory', raw],
  fileSystems: ['TemporaryFileSystem', repeated],
} as const;

/** `location` is the path by which the ssh account reaches the folder; undefined if there is none. */
type Folder = Omit<UnitFolder, 'hasFiles'> & { readonly location: string | undefined };

/** Returns the mount points in values such as `/var/spool:size=10M`. Nobody can write to one with the option `ro`. */
const writableMounts = (values: readonly string[]): readonly string[] =>
  values
    .flatMap((value) => value.split(' '))
    .flatMap((mount) => {
      const [path = '', options = ''] = mount.split(':');
      return path.startsWith('/') && !options.split(',').includes('ro') ? path : [];
    });

/** `runtimeRoot` is the folder below which the unit's manager makes runtime directories. */
const foldersOf = (
  facts: UnitFacts,
  { mainPid, privateTmp, runtimeDirectories, fileSystems }: Fields<typeof PROPERTIES>,
  runtimeRoot: string,
): readonly Folder[] => {
  const { unit, invocation } = facts;
  const privateFolder =
    (setting: Folder['setting']) =>
    (path: string): Folder => ({
      unit,
      invocation,
      setting,
      path,
      location: mainPid === undefined ? undefined : `/proc/${mainPid}/root${path}`,
    });
  const privateFolders = [
    ...(['', 'no'].includes(privateTmp) ? [] : ['/tmp', '/var/tmp']).map(privateFolder('PrivateTmp')),
    ...writableMounts(fileSystems).map(privateFolder('TemporaryFileSystem')),
  ];
  const runtimeFolders = runtimeDirectories
    .split(' ')
    .filter((name) => name !== '')
    .map((name): Folder => {
      const path = `${runtimeRoot}/${name}`;
      return { unit, invocation, setting: 'RuntimeDirectory', path, location: path };
    });
  // Once its processes have ended, nothing can reach a unit's private folders.
  return [...(hasProcesses(facts) || mainPid !== undefined ? privateFolders : []), ...runtimeFolders];
};

/** Lists the folders as the ssh account, and the remaining ones as root if one of them belongs to `interrupted` units. */
const listFolders = async (
  { shell, rootAccess }: CollectorRun,
  folders: readonly Folder[],
  interrupted: readonly string[],
): Promise<ReadonlyMap<Folder, Listing>> => {
  const listings = new Map<Folder, Listing>();
  const unlisted = (): readonly Folder[] =>
    folders.filter(
      (folder) => folder.location !== undefined && (listings.get(folder) ?? 'unlisted') === 'unlisted',
    );
  const commandFor = (pending: readonly Folder[]) =>
    listingCommand(pending.flatMap(({ location }) => location ?? []));
  const list = async (pending: readonly Folder[], argv: readonly string[], input?: string): Promise<void> => {
    const lines = await shell.lines(argv, { input, timeoutMs: SCRIPT_TIMEOUT_MS });
    for (const [index, listing] of parseListings(lines, pending.length).entries())
      listings.set(pending[index] as Folder, listing);
  };
  if (unlisted().length > 0) await list(unlisted(), commandFor(unlisted()));
  const closed = unlisted();
  if (rootAccess !== undefined && closed.some(({ unit }) => interrupted.includes(unit))) {
    const command = await asRoot(shell, commandFor(closed), rootAccess);
    if ('argv' in command) await list(closed, command.argv, command.input);
  }
  return listings;
};

/** Resolves with undefined if systemd did not describe each of the units. */
const readFolders = async (
  { shell }: CollectorRun,
  units: readonly UnitFacts[],
): Promise<readonly Folder[] | undefined> => {
  const account = units.find((unit) => unit.account)?.account;
  const names = units.map(({ unit }) => unit);
  const { fieldsByUnit } = await showUnits(shell, PROPERTIES, names, account?.runtimeDir);
  if (fieldsByUnit.size < units.length) return undefined;
  const userRuntimeRoot =
    account && (account.runtimeDir ?? `/run/user/${(await shell.lines(['id', '-u']))?.[0]}`);
  return units.flatMap((facts) => {
    const fields = fieldsByUnit.get(facts.unit);
    const runtimeRoot = isUserUnit(facts.unit) ? (userRuntimeRoot ?? '') : '/run';
    return fields === undefined ? [] : foldersOf(facts, fields, runtimeRoot);
  });
};

/** Reads all running services, because the first plan does not know yet to which of them systemd passes a stop on. */
export const unitFoldersCollector = defineCollector({
  name: 'unitFolders',
  dueAt: ['plan', 'send'],
  isNeededBy: ({ changes }) => interruptedUnits(changes).length > 0,
  // The automatic fix skips the actions on a node that could not be read, so it would never ask again.
  repeatsWhile: ({ facts }, { name }) => facts.unitFolders.has(name) && !facts.unitFolders.get(name)?.folders,
  read: async (run) => {
    const { snapshot, topology, cluster, node, plans = [] } = run;
    const previous = cluster?.facts.unitFolders.get(node.name);
    const hasFailedBefore = previous !== undefined && previous.folders === undefined;
    if (snapshot === undefined || (plans.length === 0 && !hasFailedBefore)) return undefined;
    const units = snapshot.units.filter((facts) => {
      const service = serviceByUnit(topology, facts.unit);
      return (
        isUp(facts) && facts.container === undefined && service !== undefined && !service.onlyScratchFiles
      );
    });
    const folders = await readFolders(run, units);
    if (folders === undefined) return {};
    const listings = await listFolders(
      run,
      folders,
      interruptedUnits(plans.flatMap(({ changes }) => changes)),
    );
    return {
      folders: folders.flatMap((folder): UnitFolder | [] => {
        const { location: _, path, ...fields } = folder;
        const listing = listings.get(folder);
        return listing === 'empty'
          ? []
          : { ...fields, path: sanitiseLine(path, PATH_CHARS), hasFiles: listing === 'files' };
      }),
    };
  },
});
