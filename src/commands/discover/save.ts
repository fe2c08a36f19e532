/** Saves the files of `discover`, each completely or not at all, and keeps copies of those that it replaces. */
import {
  constants,
  copyFileSync,
  existsSync,
  linkSync,
  mkdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { dirname } from 'node:path';
import { reasonIn } from '../../lib/error-code.ts';
import { exitCode, type Refusal, refusal } from '../command.ts';

/** Copies the file to the first free name of `FILE.old`, `FILE.old2`, …, and returns that name. */
const backUp = (path: string): string => {
  let backupPath = `${path}.old`;
  for (let number = 2; existsSync(backupPath); number += 1) backupPath = `${path}.old${number}`;
  copyFileSync(path, backupPath, constants.COPYFILE_EXCL);
  return backupPath;
};

const cannotCreate = (message: string, remedy = 'Choose another directory with --out DIR.'): Refusal =>
  refusal(message, remedy, exitCode.cannotCreate);

/** Throws a `Refusal` if it is known beforehand that the file cannot be written. */
export const checkDestination = (path: string, force: boolean): void => {
  if (!existsSync(path)) return;
  if (!statSync(path).isFile()) throw cannotCreate(`${path} is not a regular file`);
  if (force) return;
  throw cannotCreate(
    `${path} already exists`,
    'Choose another directory with --out DIR, or replace it with --force.',
  );
};

/** Backs up a file whose content would change, because it may have been edited by hand. Returns the line to print. */
const backUpIfChanged = (path: string, text: string): readonly string[] => {
  const existingText = existsSync(path) ? readFileSync(path, 'utf8') : text;
  return existingText === text ? [] : [`kept ${backUp(path)}`];
};

/** The files are world-readable: they hold no secret, and other users of the host may want to use them. */
const MODE = 0o644;

/** Writes a temporary file in the same directory, and gives it the final name once it is complete. */
const writeAtomically = (path: string, text: string, force: boolean): void => {
  const temporaryPath = `${path}.${process.pid}.new`;
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(temporaryPath, text, { mode: MODE, flag: 'wx' });
  try {
    // A link fails if the name is taken; a rename overwrites.
    if (force) renameSync(temporaryPath, path);
    else linkSync(temporaryPath, path);
  } finally {
    rmSync(temporaryPath, { force: true });
  }
};

/** Writes the file; only `force` replaces one. Returns the lines that say what was done, or throws a `Refusal`. */
export const saveFile = (path: string, text: string, force: boolean): readonly string[] => {
  try {
    const backupLines = force ? backUpIfChanged(path, text) : [];
    writeAtomically(path, text, force);
    return [`wrote ${path}`, ...backupLines];
  } catch (error) {
    throw cannotCreate(`${path} cannot be written: ${reasonIn(error)}`);
  }
};
