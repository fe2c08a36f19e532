/** Explains why a path in `$XDG_STATE_HOME/plasmatop` cannot be accessed. */

import { lstatSync } from 'node:fs';
import { dirname } from 'node:path';
import { codeOf } from './error-code.ts';
import { tryRead } from './try-read.ts';

export const STATE_NAMES = ['audit.jsonl', 'trusted', 'clusters', 'recordings'] as const;

export const OWN_FOLDER_REMEDY = 'set XDG_STATE_HOME to a folder of your own';
export const FOREIGN_FOLDER_REMEDY = `use sudo -H, or ${OWN_FOLDER_REMEDY}`;

/** Undefined for a path that is in no state folder. */
const stateFolderOf = (path: string): string | undefined => {
  const components = path.split('/');
  const index = components.findLastIndex(
    (name, at) => name === 'plasmatop' && STATE_NAMES.some((next) => components[at + 1]?.startsWith(next)),
  );
  return index < 0 ? undefined : components.slice(0, index + 1).join('/');
};

/**
 * Whether the path is in a state home that this account cannot enter, as a service without access to its home directory
 * cannot. It has then stored nothing there, so nothing is missing. A locked folder inside the state home is no excuse.
 */
export const isOutOfReach = (path: string): boolean => {
  const folder = stateFolderOf(path);
  if (folder === undefined) return false;
  try {
    lstatSync(folder);
    return false;
  } catch (error) {
    return ['EACCES', 'EPERM'].includes(codeOf(error));
  }
};

/** The remedy if a path in the state folder, or the folder that blocks the way to it, belongs to another account. */
export const ownerRemedy = (path: string): string | undefined => {
  const folder = stateFolderOf(path);
  if (folder === undefined) return undefined;
  const ownUid = process.geteuid?.();
  for (let part = path; part.startsWith(folder); part = dirname(part)) {
    const owner = tryRead(() => lstatSync(part).uid);
    if (!owner.ok) continue;
    if (owner.value === ownUid) return undefined;
    // `sudo -E` leaves root's files in the folder of the account that has called it.
    return owner.value === 0
      ? `use sudo -H in future, and take back root's files with sudo chown -R ${ownUid} ${folder}`
      : `${FOREIGN_FOLDER_REMEDY}, because another user owns ${part}`;
  }
  return undefined;
};
