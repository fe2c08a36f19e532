/**
 * Reads a file only if no other account can change or replace it. That holds for the file, and for each folder and link
 * on the way to it, so its path is also safe to hand to ssh.
 */
import { lstatSync, readlinkSync, type Stats, statSync } from 'node:fs';
import { dirname, isAbsolute, join } from 'node:path';
import { lookAt, readText, type Unread } from './read-text.ts';

/** `remedy` is absent if the owner is at fault: what helps then depends on the file. */
export type Unsafe = { readonly fault: string; readonly remedy?: string };

/** The ids of the users that own the way to a file, and of the groups that may write to its folders. */
export type Accounts = { readonly users: ReadonlySet<number>; readonly groups: ReadonlySet<number> };

/** Who is trusted besides the operator and root. `any`: the operator has named the file. */
export type Owners = Accounts | 'any';

export const NO_OTHERS: Owners = { users: new Set(), groups: new Set() };

const STICKY = 0o1000;
/** The limit of Linux. */
const MAX_LINKS = 40;

/** In a user namespace root has another number: that of the owner of `/`. */
const isOwner = (uid: number, owners: Owners): boolean =>
  owners === 'any' ||
  uid === 0 ||
  uid === process.getuid?.() ||
  owners.users.has(uid) ||
  uid === statSync('/').uid;

const writerFault = (stats: Stats, path: string, name: string, owners: Owners): Unsafe | undefined => {
  const { mode, gid } = stats;
  if ((mode & 0o002) !== 0) return { fault: `everybody may write to ${name}`, remedy: `chmod o-w ${path}` };
  // Many systems give each user a group of their own, which may write to all their files.
  const isForeignGroup = gid !== process.getgid?.() && gid !== 0;
  // A team keeps its configuration in a folder of its group.
  const isTeam = stats.isDirectory() && (owners === 'any' || owners.groups.has(gid));
  return (mode & 0o020) !== 0 && isForeignGroup && !isTeam
    ? { fault: `group ${gid} may write to ${name}`, remedy: `chmod g-w ${path}` }
    : undefined;
};

const faultOf = (stats: Stats, path: string, owners: Owners): Unsafe | undefined => {
  const name = stats.isDirectory()
    ? `the folder ${path}`
    : stats.isSymbolicLink()
      ? `the link ${path}`
      : 'it';
  if (!isOwner(stats.uid, owners)) return { fault: `${name} belongs to another user (uid ${stats.uid})` };
  // A link has no mode of its own. In a folder like /tmp, nobody can replace what belongs to somebody else.
  const isGuarded = stats.isSymbolicLink() || (stats.isDirectory() && (stats.mode & STICKY) !== 0);
  return isGuarded ? undefined : writerFault(stats, path, name, owners);
};

/**
 * Follows an absolute path as the kernel does, from `/` on, so that nothing that has passed can be replaced meanwhile.
 * Returns the owners on the way. A file that does not exist is safe if no other account can create it. Never throws.
 */
export const checkPath = (path: string, owners: Owners): Unsafe | { readonly owners: Accounts } => {
  const seen = { users: new Set<number>(), groups: new Set<number>() };
  const names = path.split('/');
  let folder = '/';
  try {
    for (let links = 0; names.length > 0; ) {
      const here = join(folder, names.shift() ?? '');
      const stats = lstatSync(here, { throwIfNoEntry: false });
      if (stats === undefined) {
        const shared = writerFault(lstatSync(folder), folder, `the folder ${folder}`, owners);
        return shared === undefined ? { owners: seen } : { fault: shared.fault };
      }
      const fault = faultOf(stats, here, owners);
      if (fault !== undefined) return fault;
      seen.users.add(stats.uid);
      if (stats.isDirectory() && (stats.mode & (0o020 | STICKY)) === 0o020) seen.groups.add(stats.gid);
      if (!stats.isSymbolicLink()) {
        folder = here;
        continue;
      }
      links += 1;
      if (links > MAX_LINKS) return { fault: 'its path has too many links' };
      const target = readlinkSync(here);
      folder = isAbsolute(target) ? '/' : dirname(here);
      names.unshift(...target.split('/'));
    }
    return { owners: seen };
  } catch (error) {
    return {
      fault: `its path cannot be checked (${error instanceof Error ? error.message : String(error)})`,
    };
  }
};

export type SafeText = {
  readonly text: string;
  /** Who owns the file, and the folders and links on the way to it. */
  readonly owners: Accounts;
  /** By the rules of ssh for a key: our own file is readable only for us, another user's at least not for everybody. */
  readonly isPrivate: boolean;
};

/** Reads the file at an absolute path. Never throws. */
export const readSafeText = (path: string, owners: Owners, maxKib?: number): SafeText | Unread | Unsafe => {
  const way = lookAt(path, maxKib) ?? checkPath(path, owners);
  if (!('owners' in way)) return way;
  const read = readText(path, maxKib);
  if ('reason' in read) return read;
  const { text, stats } = read;
  const isPrivate = (stats.mode & (stats.uid === process.getuid?.() ? 0o077 : 0o007)) === 0;
  return faultOf(stats, path, owners) ?? { text, owners: way.owners, isPrivate };
};
