/**
 * Explains why a unit cannot run, enter, read or write a path, from what the node has reported about that path and
 * about the unit's account and sandbox. Access control lists and security modules are not considered. Pure.
 */

import type { Obstacle } from '../../logs/known-errors.ts';
import type { PathFacts, PathPart, UnitFollowUp } from '../../model/follow-up-schema.ts';

const BITS = { read: 4, write: 2, run: 1, enter: 1 } as const;
type Access = keyof typeof BITS;

/** The folders to which the settings of a sandbox apply. */
const PROTECTED: Readonly<Record<string, readonly string[]>> = {
  'ProtectSystem=strict': ['/'],
  'ProtectSystem=full': ['/usr', '/boot', '/etc'],
  'ProtectSystem=yes': ['/usr', '/boot'],
  'ProtectHome=read-only': ['/home', '/root'],
};
const HIDDEN: Readonly<Record<string, readonly string[]>> = {
  'ProtectHome=yes': ['/home', '/root'],
  'ProtectHome=tmpfs': ['/home', '/root'],
  'PrivateTmp=yes': ['/tmp', '/var/tmp'],
};

const isWithin = (path: string, folder: string): boolean =>
  folder === '/' || path === folder || path.startsWith(`${folder}/`);

const mayAccess = ({ account }: UnitFollowUp, part: PathPart, access: Access): boolean => {
  if (account === undefined || account.uid === 0) return true;
  const groupShift = account.gids.includes(part.gid) ? 3 : 0;
  return ((part.mode >> (part.uid === account.uid ? 6 : groupShift)) & BITS[access]) !== 0;
};

const modeText = ({ mode, owner }: PathPart): string => `mode ${mode.toString(8)}, owner ${owner}`;

const denial = ({ settings }: UnitFollowUp, part: PathPart, ...denied: readonly Access[]): Obstacle => {
  const verb = denied.map((access) => (access === 'write' ? 'write to' : access)).join(' or ');
  const user = settings?.user ?? 'its user';
  return {
    why: `${user} may not ${verb} ${part.path} (${modeText(part)})`,
    // With several missing rights, the needed one is unknown, and the right to write to a key would be harmful.
    remedy:
      denied.length > 1
        ? `give ${user} the access it needs to ${part.path}`
        : `let ${user} ${verb} ${part.path}`,
  };
};

/** The first folder on the way that the unit's account may not enter. */
const closedFolder = (followUp: UnitFollowUp, { parts }: PathFacts): Obstacle | undefined => {
  const folder = parts.find((part) => part.isFolder && !mayAccess(followUp, part, 'enter'));
  return folder && denial(followUp, folder, 'enter');
};

const hiddenBySandbox = ({ settings }: UnitFollowUp, { path, end }: PathFacts): Obstacle | undefined => {
  const setting = settings?.protections.find((one) => HIDDEN[one]?.some((folder) => isWithin(path, folder)));
  return setting === undefined || end === 'missing'
    ? undefined
    : { why: `${setting} hides ${path} from it`, remedy: `move ${path}, or remove ${setting}` };
};

/** `setting` names the path in the unit file, if that is where it comes from. */
const absence = ({ path, parts, end }: PathFacts, setting: string | undefined): Obstacle | undefined => {
  if (end !== 'missing') return undefined;
  const firstMissing = `/${path
    .split('/')
    .filter(Boolean)
    .slice(0, parts.length + 1)
    .join('/')}`;
  const folderText =
    path.startsWith(`${firstMissing}/`) && !path.endsWith('/') ? `, nor does ${firstMissing}` : '';
  return {
    why: `${path}${setting ? ` (${setting})` : ''} does not exist${folderText}`,
    remedy: setting ? `restore ${path}, or correct ${setting}` : `restore ${path}`,
  };
};

/** A path in which nothing is wrong now explains the failure only if somebody has changed it since. */
const repaired = ({ path, isChanged, end }: PathFacts): Obstacle | undefined =>
  isChanged && end !== 'hidden'
    ? { why: `it could not use ${path}, which has changed since`, remedy: 'start it', allowsStart: true }
    : undefined;

/** Why the path is out of the unit's reach, whatever the unit wants to do with it. */
const unreachable = (followUp: UnitFollowUp, facts: PathFacts, setting?: string): Obstacle | undefined =>
  hiddenBySandbox(followUp, facts) ?? closedFolder(followUp, facts) ?? absence(facts, setting);

const formatObstacle = ({ path, format, missingInterpreter }: PathFacts): Obstacle | undefined => {
  if (format === 'text')
    return { why: `${path} has no #! line`, remedy: `begin ${path} with #!/bin/sh or the like` };
  if (missingInterpreter === undefined) return undefined;
  return missingInterpreter.hasCr
    ? { why: `${path} has Windows line endings`, remedy: `convert ${path} with dos2unix` }
    : {
        why: `${missingInterpreter.path}, the interpreter of ${path}, does not exist`,
        remedy: `correct the first line of ${path}`,
      };
};

const fileObstacle = (
  followUp: UnitFollowUp,
  { path, parts, mount, end }: PathFacts,
): Obstacle | undefined => {
  const file = parts.at(-1);
  if (file === undefined || end !== 'found') return undefined;
  if (file.isFolder) return { why: `${path} is a folder, not a program`, remedy: 'correct its ExecStart=' };
  if ((file.mode & 0o111) === 0)
    return { why: `${path} is not executable (${modeText(file)})`, remedy: `chmod +x ${path}` };
  if (!mayAccess(followUp, file, 'run')) return denial(followUp, file, 'run');
  return mount?.isNoExec
    ? { why: `${path} is on ${mount.path}, which is mounted noexec`, remedy: `move ${path} to another disk` }
    : undefined;
};

/** Why the unit cannot execute this file. */
export const programObstacle = (followUp: UnitFollowUp, facts: PathFacts): Obstacle | undefined =>
  unreachable(followUp, facts, facts.path === followUp.settings?.program ? 'ExecStart=' : undefined) ??
  fileObstacle(followUp, facts) ??
  formatObstacle(facts) ??
  repaired(facts);

/** Why the unit cannot find or enter this path. */
export const missingPathObstacle = (followUp: UnitFollowUp, facts: PathFacts, setting?: string) =>
  unreachable(followUp, facts, setting) ?? repaired(facts);

/** Why systemd, which has all rights and no sandbox, cannot find one of the paths of a setting. */
export const missingSettingObstacle = (paths: readonly PathFacts[], setting: string): Obstacle | undefined =>
  paths.flatMap((facts) => absence(facts, setting) ?? [])[0] ??
  paths.flatMap((one) => repaired(one) ?? [])[0];

/** Why the unit was denied access. Its error does not say whether it wanted to read, to write or to run the file. */
export const deniedPathObstacle = (followUp: UnitFollowUp, facts: PathFacts): Obstacle | undefined => {
  const last = facts.end === 'hidden' ? undefined : facts.parts.at(-1);
  // A new file needs the right to write to its folder.
  const wanted = facts.end === 'missing' ? (['write'] as const) : (['read', 'write'] as const);
  const denied = wanted.filter((access) => last !== undefined && !mayAccess(followUp, last, access));
  return (
    hiddenBySandbox(followUp, facts) ??
    closedFolder(followUp, facts) ??
    (facts.format === 'script' || facts.format === 'binary' ? fileObstacle(followUp, facts) : undefined) ??
    (last && denied.length > 0 ? denial(followUp, last, ...denied) : undefined) ??
    (followUp.account?.uid ? repaired(facts) : undefined)
  );
};

/** Why the path is read-only for the unit. */
export const readOnlyObstacle = ({ settings }: UnitFollowUp, facts: PathFacts): Obstacle | undefined => {
  const { path, mount, parts, end } = facts;
  if (mount?.isReadOnly)
    return { why: `${mount.path} is mounted read-only`, remedy: `make ${mount.path} writable (dmesg, fsck)` };
  const setting = settings?.protections.find((one) =>
    (PROTECTED[one] ?? /^ReadOnlyPaths=(.+)/u.exec(one)?.slice(1))?.some((folder) => isWithin(path, folder)),
  );
  const folder = end === 'found' && parts.at(-1)?.isFolder ? path : path.replace(/(?<=.)\/[^/]*$/u, '');
  return setting === undefined
    ? undefined
    : {
        why: `${setting} makes ${folder} read-only for it`,
        remedy: `add ReadWritePaths=${folder} to its unit`,
      };
};

/** Why Docker cannot mount the path: a file and a folder do not fit. Docker creates a folder for a missing path. */
export const mountTypeObstacle = ({ path, parts, end }: PathFacts): Obstacle | undefined => {
  if (end !== 'found') return undefined;
  return parts.at(-1)?.isFolder
    ? {
        why: `${path} is a folder, but is mounted onto a file`,
        remedy: `replace the folder ${path} with the file`,
      }
    : { why: `${path} is a file, but is mounted onto a folder`, remedy: 'correct its volumes' };
};
