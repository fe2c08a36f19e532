/** Gives the tests the data that each release has written. write.sh adds the data of a new release. */

import { chmodSync, cpSync, globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { loadConfig } from '../../src/config/load.ts';
import type { Environment } from '../../src/config/paths.ts';
import type { Config } from '../../src/config/types.ts';
import { formatProblems } from '../../src/model/config-problem.ts';
import { newStateHome } from '../helpers/state-home.ts';

/**
 * The checksum of each release's folder. Never change one: users have such files too. If a test fails on these data,
 * make the program read them.
 */
export const CHECKSUMS: Readonly<Record<string, string>> = {
  '5f328633': 'b8acb33ac81ec3f8f807954b962e37f1463f5d6abbc9c003f263813b4c86399a',
  '0.1.0': '47dd50a6871e002ba5d599a9bc62ea953b39dbee653815b5fefe52fb099a80bd',
};

export const RELEASES: readonly string[] = Object.keys(CHECKSUMS);

export const RELEASES_FOLDER = join(import.meta.dirname, '..', 'fixtures', 'releases');

export const storedText = (release: string, path: string): string =>
  readFileSync(join(RELEASES_FOLDER, release, path), 'utf8');

export type Json = Readonly<Record<string, unknown>>;

export const jsonLinesOf = (text: string): readonly Json[] =>
  text
    .trimEnd()
    .split('\n')
    .map((line) => JSON.parse(line));

/** The path of every field in a JSON value. The items of a list share one path. */
const fieldPaths = (value: unknown, path = ''): readonly string[] => {
  if (Array.isArray(value)) return value.flatMap((item) => fieldPaths(item, `${path}[]`));
  if (typeof value !== 'object' || value === null) return [];
  return Object.entries(value).flatMap(([name, inner]) =>
    inner === undefined ? [] : [`${path}.${name}`, ...fieldPaths(inner, `${path}.${name}`)],
  );
};

/** The fields that `stored` has, and `current` lacks. */
export const lostFields = (stored: unknown, current: unknown): readonly string[] => [
  ...new Set(fieldPaths(stored)).difference(new Set(fieldPaths(current))),
];

export type Installation = {
  /** A copy of the release's folder, which a test may change. */
  readonly folder: string;
  readonly environment: Environment;
  readonly config: Config;
};

/** Copies the data of a release, with the modes that git does not keep, and loads its configuration of the lab. */
export const install = (release: string): Installation => {
  const folder = newStateHome();
  cpSync(join(RELEASES_FOLDER, release), folder, { recursive: true });
  for (const entry of globSync('**', { cwd: folder, withFileTypes: true }))
    chmodSync(join(entry.parentPath, entry.name), entry.isDirectory() ? 0o700 : 0o600);
  const environment = { env: { XDG_STATE_HOME: join(folder, 'state') }, cwd: folder, home: folder };
  const loaded = loadConfig({ ...environment, file: 'shop/plasmatop.yaml' });
  if (!loaded.ok) throw new Error(formatProblems(loaded.problems));
  return { folder, environment, config: loaded.config };
};
