/** Skips a test whose program is not installed, but not in CI, where a skipped test would prove nothing. */
import { accessSync, constants } from 'node:fs';
import { delimiter, join } from 'node:path';

/** Daemons are not on the path of every user. */
const DAEMONS = '/usr/sbin';

/** Where the program is; undefined if it is not installed. */
export const toolPath = (name: string): string | undefined =>
  [...(process.env.PATH ?? '').split(delimiter), DAEMONS]
    .map((directory) => join(directory, name))
    .find((path) => {
      try {
        accessSync(path, constants.X_OK);
        return true;
      } catch {
        return false;
      }
    });

/** Undefined if the program is installed, otherwise the reason for the skip. Throws in CI instead. */
export const missingToolReason = (name: string): string | undefined => {
  if (toolPath(name) !== undefined) return undefined;
  const why = `${name} is not installed`;
  if (process.env.CI === 'true') throw new Error(`${why}: .ci/common.sh or .ci/full should have done it`);
  process.stderr.write(`skipped: ${why}\n`);
  return why;
};
