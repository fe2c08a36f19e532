/** Determines where the configuration is searched for and where the audit and other state are stored. Reads no file. */
import { dirname, isAbsolute, join, resolve } from 'node:path';

export type Environment = {
  readonly env: Readonly<Record<string, string | undefined>>;
  readonly cwd: string;
  readonly home: string;
};

export const CONFIG_FILE = 'plasmatop.yaml';

/** As XDG requires, a variable with a relative path counts as unset. */
const xdg = (value: string | undefined, fallback: string): string =>
  value !== undefined && isAbsolute(value) ? value : fallback;

/** The file named by flag or environment; it must exist. */
export const requestedFile = (
  flag: string | undefined,
  { env, cwd }: Environment,
): { readonly path: string; readonly by: string } | undefined => {
  if (flag !== undefined) return { path: resolve(cwd, flag), by: '--config' };
  const variable = env.PLASMATOP_CONFIG;
  return variable === undefined || variable === ''
    ? undefined
    : { path: resolve(cwd, variable), by: '$PLASMATOP_CONFIG' };
};

/** The files to try when none was named; the first that exists is used. */
export const candidateFiles = ({ env, cwd, home }: Environment): string[] => [
  join(cwd, CONFIG_FILE),
  join(xdg(env.XDG_CONFIG_HOME, join(home, '.config')), 'plasmatop', CONFIG_FILE),
  join('/etc/plasmatop', CONFIG_FILE),
];

/** Where the operator describes software. The current folder is not among them: it may be a cloned repository. */
export const knownFolders = (environment: Environment): string[] =>
  candidateFiles(environment)
    .slice(1)
    .map((file) => join(dirname(file), 'known'));

const stateDirectory = ({ env, home }: Environment): string =>
  join(xdg(env.XDG_STATE_HOME, join(home, '.local', 'state')), 'plasmatop');

/** `$XDG_STATE_HOME/plasmatop/audit.jsonl`. */
export const defaultAuditFile = (environment: Environment): string =>
  join(stateDirectory(environment), 'audit.jsonl');

/** `$XDG_STATE_HOME/plasmatop/hint-shown`: exists once a console has run for this account. */
export const hintMarker = (environment: Environment): string =>
  join(stateDirectory(environment), 'hint-shown');

/** `$XDG_STATE_HOME/plasmatop/trusted`: one file for each configuration that the operator has trusted. */
export const trustDirectory = (environment: Environment): string =>
  join(stateDirectory(environment), 'trusted');

/** `$XDG_STATE_HOME/plasmatop/clusters`: one file for each cluster whose services were found. */
export const memoryDirectory = (environment: Environment): string =>
  join(stateDirectory(environment), 'clusters');

/** `$XDG_STATE_HOME/plasmatop/recordings`: one folder for each cluster, named by its id. */
export const recordingsDirectory = (environment: Environment): string =>
  join(stateDirectory(environment), 'recordings');

/** `$XDG_STATE_HOME/plasmatop/logs`: logs that the operator saved. */
export const logsDirectory = (environment: Environment): string => join(stateDirectory(environment), 'logs');
