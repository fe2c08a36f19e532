/** Makes a long recording out of a short one. */

import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { gunzipSync, gzipSync } from 'node:zlib';
import { fileName, readFileName } from '../src/history/recording/format.ts';

/** Adds a copy of the folder's files for each of the shifts in time, ms. */
export const addShiftedCopies = (directory: string, shiftsMs: readonly number[]): void => {
  const names = readdirSync(directory).toSorted();
  for (const name of names) {
    const file = readFileName(name);
    if (file === undefined) throw new Error(`${name} is no file of a recording`);
    const text = gunzipSync(readFileSync(join(directory, name))).toString();
    for (const [index, shiftMs] of shiftsMs.entries()) {
      // Every timestamp in ms since the epoch has 13 digits before the decimal point.
      const shifted = text.replace(/\b\d{13}\b/gu, (ms) => `${Number(ms) + shiftMs}`);
      const copy = {
        ...file,
        startMs: file.startMs + shiftMs,
        number: file.number + (index + 1) * names.length,
      };
      writeFileSync(join(directory, fileName(copy)), gzipSync(shifted, { level: 1 }), { mode: 0o600 });
    }
  }
};
