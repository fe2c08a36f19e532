/**
 * Reads a file only if no other account can change or replace it. Every folder and symbolic link in its path is checked
 * too, so the path is also safe to pass to ssh.
 */

import { existsSync, lstatSync, readlinkSync, type Stats, statSync } from 'node:fs';
import { dirname, isAbsolute, join } from 'node:path';
import { checkReadable, type FileReadFailure, readText } from './read-text.ts';
import type { Report } from './topology/parse-yaml.ts';

/** `remedy` is absent if the file has the wrong owner, because the fix then depends on the kind of file. */
type PermissionProblem = { readonly fault: string; readonly remedy?: string };

/** The ids of the users that own the components of a path, and of the groups that may write to its folders. */
type Accounts = { readonly users: ReadonlySet<number>; readonly groups: ReadonlySet<number> };

/** Who is trusted besides the operator and root. `any`: the operator has named the file. */
export type TrustedOwners = Accounts | 'any';

export const ONLY_SELF_AND_ROOT: TrustedOwners = { users: new Set(), groups: new Set() };

const WORLD_WRITABLE = 0o002;
const GROUP_WRITABLE = 0o020;
const GROUP_OR_WORLD_ACCESS = 0o077;
const WORLD_ACCESS = 0o007;
const STICKY = 0o1000;
/** The limit of Linux. */
const MAX_LINKS = 40;

/**
 * Whether the uid is that of the operator, root or one of `owners`. In a user namespace root has another number: that
 * of the owner of `/`.
 */
const isTrustedOwner = (uid: number, owners: TrustedOwners): boolean =>
  owners === 'any' ||
  uid === 0 ||
  uid === process.getuid?.() ||
  owners.users.has(uid) ||
  uid === statSync('/').uid;

const writeAccessProblem = (
  stats: Stats,
  path: string,
  name: string,
  owners: TrustedOwners,
): PermissionProblem | undefined => {
  const { mode, gid } = stats;
  if ((mode & WORLD_WRITABLE) !== 0)
    return { fault: `everybody may write to ${name}`, remedy: `chmod o-w ${path}` };
  // Many systems give each user a group of their own, which may write to all their files.
  const isForeignGroup = gid !== process.getgid?.() && gid !== 0;
  // A team keeps its configuration in a folder of its group.
  const isTeam = stats.isDirectory() && (owners === 'any' || owners.groups.has(gid));
  return (mode & GROUP_WRITABLE) !== 0 && isForeignGroup && !isTeam
    ? { fault: `group ${gid} may write to ${name}`, remedy: `chmod g-w ${path}` }
    : undefined;
};

const componentLabel = (stats: Stats, path: string): string => {
  if (stats.isDirectory()) return `the folder ${path}`;
  return stats.isSymbolicLink() ? `the link ${path}` : 'it';
};

const componentProblem = (
  stats: Stats,
  path: string,
  owners: TrustedOwners,
): PermissionProblem | undefined => {
  const name = componentLabel(stats, path);
  if (!isTrustedOwner(stats.uid, owners))
    return { fault: `${name} belongs to another user (uid ${stats.uid})` };
  // A link has no mode of its own. In a folder like /tmp, nobody can replace what belongs to somebody else.
  const isModeIrrelevant = stats.isSymbolicLink() || (stats.isDirectory() && (stats.mode & STICKY) !== 0);
  return isModeIrrelevant ? undefined : writeAccessProblem(stats, path, name, owners);
};

/**
 * Resolves an absolute path as the kernel does, starting at `/`, so that a checked component cannot be replaced later.
 * Returns the owners of the components. A missing file is safe if no other account can create it.
 */
const walkPath = (path: string, owners: TrustedOwners): PermissionProblem | { readonly owners: Accounts } => {
  const accounts = { users: new Set<number>(), groups: new Set<number>() };
  const components = path.split('/');
  let folder = '/';
  let symlinkCount = 0;
  while (components.length > 0) {
    const componentPath = join(folder, components.shift() ?? '');
    const stats = lstatSync(componentPath, { throwIfNoEntry: false });
    if (stats === undefined) {
      const parentProblem = writeAccessProblem(lstatSync(folder), folder, `the folder ${folder}`, owners);
      return parentProblem === undefined ? { owners: accounts } : { fault: parentProblem.fault };
    }
    const fault = componentProblem(stats, componentPath, owners);
    if (fault !== undefined) return fault;
    accounts.users.add(stats.uid);
    if (stats.isDirectory() && (stats.mode & (GROUP_WRITABLE | STICKY)) === GROUP_WRITABLE)
      accounts.groups.add(stats.gid);
    if (!stats.isSymbolicLink()) {
      folder = componentPath;
      continue;
    }
    symlinkCount += 1;
    if (symlinkCount > MAX_LINKS) return { fault: 'its path has too many links' };
    const target = readlinkSync(componentPath);
    folder = isAbsolute(target) ? '/' : dirname(componentPath);
    components.unshift(...target.split('/'));
  }
  return { owners: accounts };
};

/** Like `walkPath`, but never throws. */
const checkPath = (
  path: string,
  owners: TrustedOwners,
): PermissionProblem | { readonly owners: Accounts } => {
  try {
    return walkPath(path, owners);
  } catch (error) {
    return {
      fault: `its path cannot be checked (${error instanceof Error ? error.message : String(error)})`,
    };
  }
};

/** Returns why another account could change a folder, or the part of its path that exists. Never throws. */
export const folderProblem = (folder: string): PermissionProblem | undefined => {
  if (!existsSync(folder) && dirname(folder) !== folder) return folderProblem(dirname(folder));
  const pathCheck = checkPath(folder, ONLY_SELF_AND_ROOT);
  return 'fault' in pathCheck ? pathCheck : undefined;
};

export type SafeText = {
  readonly text: string;
  readonly owners: Accounts;
  /** ssh's rule for keys: our own file must be readable only by us, and another user's must not be world-readable. */
  readonly isPrivate: boolean;
};

/** Reads the file at an absolute path. Never throws. */
export const readSafeText = (
  path: string,
  owners: TrustedOwners,
  maxKib?: number,
): SafeText | FileReadFailure | PermissionProblem => {
  const pathCheck = checkReadable(path, maxKib) ?? checkPath(path, owners);
  if (!('owners' in pathCheck)) return pathCheck;
  const content = readText(path, maxKib);
  if ('reason' in content) return content;
  const { text, stats } = content;
  const isPrivate =
    (stats.mode & (stats.uid === process.getuid?.() ? GROUP_OR_WORLD_ACCESS : WORLD_ACCESS)) === 0;
  return componentProblem(stats, path, owners) ?? { text, owners: pathCheck.owners, isPrivate };
};

type FileRequirements = {
  /** The remedy to report if the file cannot be read. */
  readonly remedy: string;
  readonly maxKib?: number;
  /** Other users must not be able to read the file. */
  readonly isSecret?: boolean;
  /** The file may belong to a service account, as the certificates in /etc/etcd do. Such a file can run nothing. */
  readonly allowsServiceOwner?: boolean;
};

/** In these methods, `file` is a path as written in the configuration, and `at` is the path of its key. */
export type SafeFileReader = ReturnType<typeof createSafeFileReader>;

/** The first uid of human accounts (UID_MIN in login.defs). Lower uids are service accounts. */
const FIRST_HUMAN_UID = 1000;

const withServiceAccounts = (owners: TrustedOwners): TrustedOwners =>
  owners === 'any'
    ? owners
    : { ...owners, users: owners.users.union(new Set(Array.from({ length: FIRST_HUMAN_UID }).keys())) };

const COPY_REMEDY = 'if you trust it, copy it to a folder of your own';

/**
 * Reads the files that a configuration names. All must be as safe from other accounts as the configuration itself,
 * which has these `owners`.
 */
export const createSafeFileReader = (
  resolvePath: (path: string) => string,
  owners: TrustedOwners,
  report: Report,
) => {
  const paths: string[] = [];
  const refuse = (
    file: string,
    at: readonly string[],
    { fault, remedy = COPY_REMEDY }: PermissionProblem,
  ): void => report(at, `"${file}" is not used: ${fault}`, remedy);
  return {
    report,
    /** The absolute paths of all files that were to be read so far. */
    paths,
    /** The text of the file; undefined after a problem was reported. */
    read: (
      file: string,
      at: readonly string[],
      { remedy, maxKib, isSecret, allowsServiceOwner }: FileRequirements,
    ) => {
      const path = resolvePath(file);
      paths.push(path);
      const content = readSafeText(path, allowsServiceOwner ? withServiceAccounts(owners) : owners, maxKib);
      if ('reason' in content) report(at, `"${file}" cannot be read: ${content.reason}`, remedy);
      else if ('fault' in content) refuse(file, at, content);
      else if (isSecret && !content.isPrivate)
        report(at, `"${file}" can be read by others`, `chmod 600 ${path}`);
      else return content.text;
      return undefined;
    },
    /** The absolute path of a program, which need not exist yet. */
    program: (file: string, at: readonly string[]): string => {
      const path = resolvePath(file);
      const pathCheck = checkPath(path, owners);
      if ('fault' in pathCheck) refuse(file, at, pathCheck);
      return path;
    },
  };
};
