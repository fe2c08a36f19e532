/**
 * Reads and writes the files of the state folder. A missing file counts as a first run. A file that exists and cannot
 * be used is reported, and is never replaced: a backup or a newer version of plasmatop may still make use of it.
 * In a folder that another account could change, nothing is read or written.
 */

import { randomUUID } from 'node:crypto';
import { mkdirSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { basename, dirname } from 'node:path';
import type * as z from 'zod';
import { reportWrite } from '../lib/full-disk.ts';
import { FOREIGN_FOLDER_REMEDY, isOutOfReach, OWN_FOLDER_REMEDY } from '../lib/state-folder.ts';
import { type ReadFault, reportUnreadable, type StoredData } from '../lib/unreadable-data.ts';
import { isJsonObject, parseJson } from '../model/json.ts';
import { NO_SUCH_FILE, NOT_TEXT } from './read-text.ts';
import { folderProblem, ONLY_SELF_AND_ROOT, readSafeText } from './safe-file.ts';

/** Neither field is set if the file does not exist. */
export type StateContent<T> = { readonly value?: T; readonly fault?: ReadFault };

export type StateFormat<T> = {
  readonly data: StoredData;
  readonly maxKib?: number;
  /** Returns the value in the text of a file, or why it has none. */
  readonly decode: (text: string) => StateContent<T>;
  readonly encode: (value: T) => string;
};

/** The format of a JSON file. A later format must be an object whose field `version` is above this `version`. */
export const jsonFormat = <T>(
  data: StoredData,
  schema: z.ZodType<T>,
  { maxKib, version = 0 }: { readonly maxKib?: number; readonly version?: number } = {},
): StateFormat<T> => ({
  data,
  maxKib,
  decode: (text) => {
    const json = parseJson(text);
    if (isJsonObject(json) && typeof json.version === 'number' && json.version > version)
      return { fault: { kind: 'newer' } };
    const parsed = schema.safeParse(json);
    return parsed.success ? { value: parsed.data } : { fault: { kind: 'damaged' } };
  },
  encode: (value) => JSON.stringify(value),
});

/** Returns the fault of something in `folder` that has failed to be read, or undefined if that is a first run. */
export const accessFault = (folder: string, reason: string, remedy?: string): ReadFault | undefined => {
  if (isOutOfReach(folder)) return undefined;
  const problem = folderProblem(folder);
  if (problem === undefined) return { kind: 'inaccessible', reason, remedy };
  return {
    kind: 'unused',
    reason: problem.fault,
    remedy:
      problem.remedy === undefined ? FOREIGN_FOLDER_REMEDY : `${problem.remedy}, or ${OWN_FOLDER_REMEDY}`,
  };
};

/** Reads a file without reporting its fault, for a caller that does not know yet whether it needs the file. */
export const peekStateFile = <T>(path: string, { maxKib, decode }: StateFormat<T>): StateContent<T> => {
  // The files decide which commands run, so no other account may be able to change them.
  const content = readSafeText(path, ONLY_SELF_AND_ROOT, maxKib);
  if ('text' in content) return decode(content.text);
  if ('fault' in content) return { fault: accessFault(dirname(path), content.fault, content.remedy) };
  if (content.reason === NO_SUCH_FILE) return {};
  return {
    fault: content.reason === NOT_TEXT ? { kind: 'damaged' } : accessFault(dirname(path), content.reason),
  };
};

/** Throws if the next run would not use a file at this path. */
const refuseUnsafeFolder = (path: string): void => {
  const problem = folderProblem(dirname(path));
  if (problem !== undefined) throw new Error(`${path} is not used: ${problem.fault}`);
};

/** Replaces the file atomically, because another console may be reading it. Returns the error if that fails. */
const replaceFile = (path: string, text: string): unknown => {
  const temporaryPath = `${path}.${randomUUID()}`;
  try {
    refuseUnsafeFolder(path);
    mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
    // In a folder like /tmp, another account may have created the missing part meanwhile.
    refuseUnsafeFolder(path);
    try {
      writeFileSync(temporaryPath, text, { mode: 0o600, flag: 'wx' });
      renameSync(temporaryPath, path);
    } finally {
      rmSync(temporaryPath, { force: true });
    }
    return undefined;
  } catch (error) {
    return error;
  }
};

export type StateFile<T> = StateContent<T> & {
  /**
   * Replaces the content, unless the file has a fault. Returns the error of a failed write instead of throwing it,
   * because a full or read-only home directory must not end the console.
   */
  readonly save: (value: T) => unknown;
};

/** Reads a file, and reports its fault. Never throws. */
export const openStateFile = <T>(path: string, format: StateFormat<T>): StateFile<T> => {
  const content = peekStateFile(path, format);
  if (content.fault !== undefined) reportUnreadable(format.data, path, content.fault);
  const save = (value: T): unknown => {
    if (content.fault?.kind === 'unused') return new Error(`${path} is not used: ${content.fault.reason}`);
    const text = format.encode(value);
    // A value that could not be read back would make the file look damaged to the next run.
    if ((content.fault ?? format.decode(text).fault) !== undefined) return undefined;
    const error = replaceFile(path, text);
    reportWrite(dirname(path), basename(path), error);
    return error;
  };
  return { ...content, save };
};
