/** Finds the files of a recording and unpacks them. They may be cut short, damaged, or not ours. */
import { createReadStream } from 'node:fs';
import { readdir, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { constants, createGunzip } from 'node:zlib';
import { codeOf, reasonIn } from '../../lib/error-code.ts';
import { Unreadable } from './parse.ts';

/** More than a console writes into one file; a small file can grow to any size when it is unpacked. */
const FILE_CHARS = 512 * 1024 * 1024;

/** Most files are read at once: each further part would wait for other threads, which takes long on a busy host. */
const PART_BYTES = 1024 * 1024;

/** The lines of a file that are complete. `problem`: why there are no more. */
type Lines = { readonly lines: readonly string[]; readonly problem?: string };

export const linesOf = async (path: string): Promise<Lines> => {
  const chunks: Buffer[] = [];
  let size = 0;
  let problem: string | undefined;
  // A file that is still written, or whose console was killed, has no end.
  const gunzip = createGunzip({ finishFlush: constants.Z_SYNC_FLUSH, chunkSize: PART_BYTES });
  const file = createReadStream(path, { highWaterMark: PART_BYTES });
  file.once('error', (error) => gunzip.destroy(error));
  try {
    for await (const chunk of file.pipe(gunzip)) {
      chunks.push(chunk as Buffer);
      size += (chunk as Buffer).length;
      if (size > FILE_CHARS) throw new Unreadable('it is too large');
    }
  } catch (error) {
    problem = codeOf(error).startsWith('Z_') ? 'it is damaged, or no recording' : reasonIn(error);
    file.destroy();
  }
  const lines = Buffer.concat(chunks).toString('utf8').split('\n');
  // The last line is empty, or was not written to its end.
  lines.pop();
  return { lines, problem };
};

/** The same of a file that has a first line; throws `Unreadable` with the reason if it has none. */
export const someLinesOf = async (path: string): Promise<readonly [string, ...string[]]> => {
  const { lines, problem = 'it is empty' } = await linesOf(path);
  const [first, ...rest] = lines;
  if (first === undefined) throw new Unreadable(problem);
  return [first, ...rest];
};

export const filesIn = async (path: string): Promise<readonly string[]> =>
  (await stat(path)).isDirectory() ? (await readdir(path)).map((name) => join(path, name)) : [path];
