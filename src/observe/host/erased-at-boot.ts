/** Finds the folders whose files a reboot erases: those in memory, and /tmp if the boot empties it. */

import { sanitiseMessage } from '../../model/text/sanitise.ts';
import { withKillTimeout } from '../../model/text/shell-quote.ts';
import { serviceByUnit } from '../../model/topology/graph.ts';
import type { CollectorRun } from '../collect/collector.ts';
import type { Lines } from '../collect/parts.ts';
import { SCRIPT_TIMEOUT_MS } from '../collect/scripts.ts';
import { listingCommand, parseListings } from '../files/lasting-files.ts';
import { ownerByName } from '../files/owner.ts';

const MAX_FOLDERS = 20;
const PATH_CHARS = 80;

/** What programs leave in /tmp for their own use. The private folders of units are examined with those units. */
const SCRATCH_NAMES =
  `.* *tmp* *temp* *cache* *.log *.pid *.lock sess_* systemd-private-* ssh-* tmux-* krb5cc_*
  hsperfdata_* vmware-* pymp-*`.split(/\s+/u);

/** The filter for read-only keys accepts no brackets, so each alternative has its own action. */
const FIRST_LASTING_FILE = [
  ...SCRATCH_NAMES.flatMap((name) => ['-iname', name, '-prune', '-o']),
  ...'-type f -size +0 -print -quit -o -type d -not -readable -print -quit'.split(' '),
];

export const ERASED_AT_BOOT_PARTS = {
  // A folder in a tmpfs has 40 bytes and 20 for each entry, which shows even if the account may not open it.
  folders: ['find /dev/shm/ /run/ -mindepth 1 -maxdepth 1 -type d -size +40c'.split(' ')],
  mounts: [withKillTimeout(2, 'df', '--output=used,target', '-k', '-t', 'tmpfs')],
  tmpRules: [['systemd-tmpfiles', '--cat-config', '--no-pager']],
  tmpFiles: [withKillTimeout(2, 'find', '/tmp/', '-xdev', '-mindepth', '1', ...FIRST_LASTING_FILE)],
};
type Parts = Readonly<Record<keyof typeof ERASED_AT_BOOT_PARTS, Lines>>;

/** The operating system and the managers of containers and disks mount these, and fill them at every start. */
const MANAGED_MOUNT =
  /^\/(?:$|(?:dev|run|sys|proc|var\/log|var\/snap|var\/lib\/(?:ceph|containers|docker|incus|kubelet|lxd|rancher))(?:\/|$))/u;
/** A name with a process ID, as in `qb-712-730-9-x1YzAb`, is of no use to a later process, nor is the console's own socket for Docker. */
const TEMPORARY_NAME = /cache|tmp|\btemp\b|-\d{3,7}-\d{3}|\/docker-client\./iu;

/**
 * Returns the folders that are seen to hold files. Files directly in /dev/shm do not count, because shm_open(3) creates
 * the segments of shared memory there. It cannot create folders.
 */
export const erasedFoldersIn = ({ folders, mounts, tmpRules, tmpFiles }: Parts): readonly string[] => {
  const usedMounts = mounts.flatMap((line) => /^ *[1-9]\d* (\/.*)/u.exec(line)?.[1] ?? []);
  const isTmpErased = usedMounts.includes('/tmp') || tmpRules.some((rule) => /^D!?\s+\/tmp\s/u.test(rule));
  return [
    ...[
      ...folders.filter((path) => path.startsWith('/dev/shm/')),
      ...usedMounts.filter((path) => !MANAGED_MOUNT.test(path)),
    ].filter((path) => !TEMPORARY_NAME.test(path)),
    ...(isTmpErased && tmpFiles.some((path) => path.startsWith('/tmp/')) ? ['/tmp'] : []),
  ];
};

/** Most of /run belongs to the operating system, so a folder there counts only if it is named after a service. */
const readServiceFolders = async (
  { shell, topology, units }: CollectorRun,
  folders: Lines,
): Promise<Lines> => {
  const candidates = folders.filter((path) => {
    const owner = path.startsWith('/run/') ? ownerByName(path, units) : undefined;
    const service = owner === undefined ? undefined : serviceByUnit(topology, owner);
    return service !== undefined && !service.system && !service.onlyScratchFiles;
  });
  if (candidates.length === 0) return [];
  const lines = await shell.lines(listingCommand(candidates), { timeoutMs: SCRIPT_TIMEOUT_MS });
  const listings = parseListings(lines, candidates.length);
  return candidates.filter((_, index) => listings[index] !== 'empty');
};

/** Resolves with the sanitised paths. `parts` is the answer to `ERASED_AT_BOOT_PARTS`. */
export const readErasedFolders = async (run: CollectorRun, parts: Parts): Promise<readonly string[]> =>
  [...erasedFoldersIn(parts), ...(await readServiceFolders(run, parts.folders))]
    .toSorted()
    .slice(0, MAX_FOLDERS)
    .map((path) => sanitiseMessage(path, PATH_CHARS));
