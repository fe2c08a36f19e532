/** Finds the configuration that a flag or the environment names, and lists the clusters that can be chosen by a name. */
import { readdirSync, statSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { codeOf } from '../lib/error-code.ts';
import { candidateFiles, type Environment } from './paths.ts';
import { readSafeText } from './safe-file.ts';

/** A name has neither a dot nor a slash, which tells it from a path. */
const NAME = /^\w[\w-]{0,99}$/u;
const EXTENSION = '.yaml';
/** A topology has none of these keys. */
const CLUSTER_KEY = /^(?:nodes|prometheus):/mu;

const isFile = (path: string): boolean => {
  try {
    return statSync(path).isFile();
  } catch (error) {
    // A file that may exist must not be skipped, because the next one may be for another cluster.
    return codeOf(error) === 'EACCES';
  }
};

/** The operator's own folder, and that of the host. */
const standardFolders = (environment: Environment): readonly string[] =>
  candidateFiles(environment).slice(1).map(dirname);

const requestedText = (flag: string | undefined, { env }: Environment): string | undefined =>
  flag ?? (env.PLASMATOP_CONFIG || undefined);

/**
 * The files that a flag or the environment may mean, in the order in which they are tried; empty if neither is set. For
 * a name, the current folder is not searched: a staging.yaml there may be untrusted, or belong to another program.
 */
export const requestedFiles = (flag: string | undefined, environment: Environment): readonly string[] => {
  const text = requestedText(flag, environment);
  if (text === undefined) return [];
  const folders = NAME.test(text) ? standardFolders(environment) : [];
  return [resolve(environment.cwd, text), ...folders.map((folder) => join(folder, `${text}${EXTENSION}`))];
};

/** The first of the `requestedFiles` that exists, or else the first of all. */
export const requestedFile = (flag: string | undefined, environment: Environment): string | undefined => {
  const files = requestedFiles(flag, environment);
  return files.find(isFile) ?? files[0];
};

const entriesOf = (folder: string): readonly string[] => {
  try {
    return readdirSync(folder);
  } catch {
    return [];
  }
};

/** The configurations in the standard folders, sorted by their names. The operator's own hides that of the host. */
export const clusterFiles = (environment: Environment): ReadonlyMap<string, string> => {
  const entries = standardFolders(environment).flatMap((folder) =>
    entriesOf(folder).flatMap((entry) => {
      const name = entry.slice(0, -EXTENSION.length);
      if (!entry.endsWith(EXTENSION) || !NAME.test(name)) return [];
      const path = join(folder, entry);
      const content = readSafeText(path, 'any');
      return 'text' in content && CLUSTER_KEY.test(content.text) ? [[name, path] as const] : [];
    }),
  );
  return new Map(entries.toReversed().toSorted(([one], [other]) => one.localeCompare(other)));
};

export const clusterNames = (environment: Environment): readonly string[] => [
  ...clusterFiles(environment).keys(),
];
