/** Determines where the configuration is searched for and where the audit and other state are stored. Reads no file. */
import { dirname, isAbsolute, join } from 'node:path';
import type { STATE_NAMES } from '../lib/state-folder.ts';

export type Environment = {
  readonly env: Readonly<Record<string, string | undefined>>;
  readonly cwd: string;
  readonly home: string;
};

export const CONFIG_FILE = 'plasmatop.yaml';

/** As XDG requires, a variable with a relative path counts as unset. */
const xdg = (value: string | undefined, fallback: string): string =>
  value !== undefined && isAbsolute(value) ? value : fallback;

/** The files to try when none was named; the first that exists is used. */
export const candidateFiles = ({ env, cwd, home }: Environment): string[] => [
  join(cwd, CONFIG_FILE),
  join(xdg(env.XDG_CONFIG_HOME, join(home, '.config')), 'plasmatop', CONFIG_FILE),
  join('/etc/plasmatop', CONFIG_FILE),
];

/** The folders for the operator's own software descriptions. The current folder is excluded: it may be untrusted. */
export const knownFolders = (environment: Environment): string[] =>
  candidateFiles(environment)
    .slice(1)
    .map((file) => join(dirname(file), 'known'));

/**
 * A path in `$XDG_STATE_HOME/plasmatop`:
 * - `trusted` has one file for each configuration that the operator has trusted.
 * - `clusters` has one file for each cluster whose services were found.
 * - `recordings` has one folder for each cluster, named by its id.
 */
export const statePath = ({ env, home }: Environment, name: (typeof STATE_NAMES)[number]): string =>
  join(xdg(env.XDG_STATE_HOME, join(home, '.local', 'state')), 'plasmatop', name);
