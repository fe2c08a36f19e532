/** Parses the mounts that a node has, and those that its /etc/fstab asks for. Pure. */

import { posix } from 'node:path';
import { groupsOf } from '../../model/collections.ts';
import { isWithin } from '../../model/mounts.ts';
import { sanitiseLine } from '../../model/text/sanitise.ts';
import type { Command } from '../collect/parts.ts';

const MAX_MOUNTS = 32;
export const PATH_CHARS = 200;

/** The search terms for the wanted lines of /proc/self/mountinfo, which leave out the many mounts of containers. */
export const MOUNT_TERMS = ['nfs', 'cifs', 'smb3', 'ceph', 'fuse', 'autofs', '/dev/', 'ro,'] as const;

/** Network file systems. `df -l` leaves them out, because they may hang. */
const REMOTE = /^(?:nfs4?|cifs|smb3|ceph|fuse\..+)$/u;

/** In `/proc/self/mountinfo`, a blank in a path is written as \040. */
const unescapeMount = (text: string): string =>
  text.replace(/\\([0-7]{3})/gu, (_, digits: string) => String.fromCharCode(Number.parseInt(digits, 8)));

const WRITABLE_TYPE = /^(?:ext[234]|xfs|btrfs|f2fs)$/u;
/** An image of one of these formats is always full. */
const IMAGE = /^(?:squashfs|iso9660|udf|erofs|cramfs)$/u;

const RUNTIME_MOUNT = /^\/(?:proc|sys|run|var\/lib\/(?:kubelet|docker|containers))\//u;

export type Mount = {
  /** The same for all mounts of a file system. */
  readonly device: string;
  readonly target: string;
  /** False for the kernel's virtual file systems, and for those of containers. */
  readonly holdsData: boolean;
  readonly isImage: boolean;
  readonly isRemote: boolean;
  /** An automounter unmounts what is here or below once nobody uses it. */
  readonly expires: boolean;
  /** A FUSE mount that only the account which has made it may enter, and that account is not root. */
  readonly isPrivate: boolean;
  readonly readOnly?: 'error' | 'deliberate';
};

/**
 * Returns why a mount is read-only; undefined if it is writable. A deliberate read-only mount has `ro` among its mount
 * options. After an error, only the superblock has it.
 */
const readOnlyOf = (type: string, mountOptions: string, superblockOptions: string): Mount['readOnly'] => {
  const has = (options: string, option: string): boolean => options.split(',').includes(option);
  if (has(superblockOptions, 'emergency_ro')) return 'error';
  if (has(mountOptions, 'ro')) return 'deliberate';
  if (!has(superblockOptions, 'ro')) return undefined;
  return WRITABLE_TYPE.test(type) ? 'error' : 'deliberate';
};

const mayHoldData = (target: string, source: string, type: string): boolean => {
  if (target === '/' || source.startsWith('/dev/') || REMOTE.test(type)) return true;
  return type === 'tmpfs' ? !RUNTIME_MOUNT.test(target) : type === 'zfs' || type === 'fuse';
};

/** Parses mountinfo: `ID PARENT DEVICE ROOT TARGET OPTIONS [TAGS] - TYPE SOURCE SUPERBLOCK_OPTIONS`. */
export const mountsIn = (lines: readonly string[]): readonly Mount[] =>
  lines.flatMap((line): Mount | [] => {
    const fields = line.split(' ');
    const separatorIndex = fields.indexOf('-', 6);
    const [, , device, , target, mountOptions = ''] = fields;
    const [type = '', source = '', superblockOptions = ''] =
      separatorIndex < 0 ? [] : fields.slice(separatorIndex + 1);
    if (device === undefined || target === undefined || type === '') return [];
    const readOnly = readOnlyOf(type, mountOptions, superblockOptions);
    return {
      device,
      target: sanitiseLine(unescapeMount(target), PATH_CHARS),
      holdsData: mayHoldData(target, source, type),
      isImage: IMAGE.test(type),
      isRemote: REMOTE.test(type),
      expires: type === 'autofs' && !superblockOptions.split(',').includes('timeout=0'),
      isPrivate: /\buser_id=[1-9]/u.test(superblockOptions) && !superblockOptions.includes('allow_other'),
      ...(readOnly !== undefined && { readOnly }),
    };
  });

/** A mount's path becomes part of a command, and a filter on the node refuses a whole line for one odd character. */
const PLAIN_PATH = /^\/[\w ./:,@%+=-]*$/u;

/** Returns one mount point of each file system in `/proc/self/mountinfo` that may hold data, the shortest first. */
export const mountsToQuery = (lines: readonly string[]): readonly string[] => {
  const mounts = mountsIn(lines)
    .filter(({ holdsData, isImage, target }) => holdsData && !isImage && PLAIN_PATH.test(target))
    .toSorted((a, b) => a.target.length - b.target.length);
  const mountPoints = groupsOf(mounts, ({ device }) => device).map(([{ target }]) => target);
  return [...new Set(mountPoints)].slice(0, MAX_MOUNTS);
};

/** The places of kernel file systems, of temporary mounts, and of those that belong to the boot or to containers. */
const NOT_FOR_DATA =
  /^\/(?:proc|sys|dev|run|snap|tmp|boot|efi|var\/lib\/(?:kubelet|docker|containers|containerd))(?:\/|$)/u;

const isPlaceForData = (target: string): boolean => PLAIN_PATH.test(target) && !NOT_FOR_DATA.test(target);

/**
 * Returns one mount point of each file system with data that `df` has not `listed`: it is remote, fails, or is closed to
 * the account. A mount that expires is left out, because each access would keep it mounted.
 */
export const unlistedMounts = (mounts: readonly Mount[], listed: readonly string[]): readonly string[] => {
  const listedDevices = new Set(
    mounts.flatMap(({ target, device }) => (listed.includes(target) ? device : [])),
  );
  const mayExpire = (path: string): boolean =>
    mounts.some(({ expires, target }) => expires && isWithin(path, target));
  const unlisted = mounts
    .filter(({ holdsData, isImage, device }) => holdsData && !isImage && !listedDevices.has(device))
    .filter(({ target, isPrivate }) => target !== '/' && !(isPrivate && isWithin(target, '/home')))
    .filter(({ target }) => isPlaceForData(target) && !mayExpire(target));
  const mountPoints = groupsOf(unlisted, ({ device }) => device).map(([{ target }]) => target);
  return [...new Set(mountPoints)].slice(0, MAX_MOUNTS);
};

/** Lists the entries of /etc/fstab with an option. Their sources and most options, which may be secret, are not printed. */
const fstabCommand = (option: string): Command => [
  ...['findmnt', '--fstab', '-n', '-r', '-o', 'TARGET,FSTYPE,VFS-OPTIONS', '-O', option],
];

/** For findmnt, a leading `no` negates an option, and a plus sign prevents that. */
export const FSTAB_COMMANDS = { fstab: fstabCommand('nonoauto'), optional: fstabCommand('+nofail') };

/** A mount that /etc/fstab asks for at each boot. */
export type FstabEntry = { readonly target: string; readonly isWritable: boolean };

/** Parses the output of one of `FSTAB_COMMANDS`, which writes a blank in a path as \x20. */
export const fstabEntriesIn = (lines: readonly string[]): readonly FstabEntry[] =>
  lines
    .flatMap((line): FstabEntry | [] => {
      const [path = '', type = '', options = ''] = line.split(' ');
      const target = posix.normalize(path.replaceAll('\\x20', ' ')).replace(/\/$/u, '');
      if (type === 'swap' || target.length > PATH_CHARS || !isPlaceForData(target)) return [];
      // A system that is updated as a whole keeps /usr read-only, whatever the table says.
      const isWritable = !options.split(',').includes('ro') && !IMAGE.test(type) && target !== '/usr';
      return { target, isWritable };
    })
    .slice(0, MAX_MOUNTS);
