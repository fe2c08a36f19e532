/**
 * Keeps what discovery has found in one file for each cluster, in the state folder. The file has the memory, which
 * completes later results (memory.ts), and the last result, with which a command can skip discovery (last-result.ts). A
 * missing or invalid file counts as a first run.
 */

import { join } from 'node:path';
import { type Environment, statePath } from '../config/paths.ts';
import { ONLY_SELF_AND_ROOT, readSafeText, saveState } from '../config/safe-file.ts';
import { isJsonObject, parseJson } from '../model/json.ts';

const MAX_KIB = 32 * 1024;

/** `content` is not validated. `save` replaces it, unless the file is one that must not be trusted. Never throws. */
export const openDiscoveryStore = (environment: Environment, clusterId = '') => {
  const file = join(statePath(environment, 'clusters'), `${clusterId}.json`);
  // The checks may run commands, so no other account may be able to change the file.
  const result = readSafeText(file, ONLY_SELF_AND_ROOT, MAX_KIB);
  const json = 'text' in result ? parseJson(result.text) : undefined;
  return {
    content: isJsonObject(json) ? json : {},
    save: (content: object): void => void ('fault' in result || saveState(file, content)),
  };
};
