/** Derives from the properties of a unit which files it consists of, and where its configuration may be. Pure. */

import { type Fields, microsecondsAsMs, positive, raw, repeated } from '../systemd/properties.ts';

export const FILE_PROPERTIES = {
  fragmentPath: ['FragmentPath', raw],
  dropInPaths: ['DropInPaths', raw],
  execStart: ['ExecStart', repeated],
  execStartPre: ['ExecStartPre', repeated],
  environment: ['Environment', repeated],
  environmentFiles: ['EnvironmentFiles', repeated],
  rootDirectory: ['RootDirectory', raw],
  rootImage: ['RootImage', raw],
  mainPid: ['MainPID', positive],
  invocation: ['InvocationID', (value = '') => /^\w{1,64}$/u.exec(value)?.[0]],
  mainStartedMs: ['ExecMainStartTimestampMonotonic', microsecondsAsMs],
  activeEnterMs: ['ActiveEnterTimestampMonotonic', microsecondsAsMs],
} as const;

export type UnitFiles = ReturnType<typeof unitFilesOf>;

/** Only such paths are sent back to the node: they need no quotes, and cannot be taken for an option. */
export const isPlainPath = (path: string): boolean => /^\/[\w./:@+-]{1,250}$/u.test(path);

/** The text after the last slash. Unlike Node's `basename`, this is empty if the path ends with a slash. */
export const baseName = (path: string): string => path.slice(path.lastIndexOf('/') + 1);

const NIX_UNITS = /\/nix\/store\/\w{32}-system-units\//gu;
const PATHS_MAX = 20;
const pathsIn = (text = ''): readonly string[] =>
  text
    .split(/[\s"'=;,]/u, 1000)
    .filter(isPlainPath)
    .map((path) => (path.endsWith('/') ? path.slice(0, -1) : path));

export const INTERPRETER = /^(?:python|perl|ruby|php|node|java|sh|bash|dash|env)[\d.]*$/u;

/**
 * Returns the program of an `ExecStart` value, or for an interpreter its script: `{ path=/usr/bin/python3 ;
 * argv[]=/usr/bin/python3 /opt/app.py ; … }` gives /opt/app.py.
 */
const programOf = (command = ''): string | undefined => {
  const [path = '', argv = ''] = command.replace('{ path=', '').split(' ; ', 2);
  if (!isPlainPath(path)) return undefined;
  if (!INTERPRETER.test(baseName(path))) return path;
  // With inline code (-c, -e) or a module (-m), a path among the arguments need not be the program.
  const isCode = / -[cem] /u.test(argv);
  const paths = pathsIn(argv.slice(argv.indexOf(' ') + 1)).filter((argument) => argument !== path);
  return (
    paths.find((argument) => (isCode ? /\/s?bin\//u.test(argument) : !isConfiguration(argument))) ?? path
  );
};

/**
 * Whether a path in a unit's command or environment looks like configuration. Other arguments are data, sockets and
 * logs, which differ from node to node anyway.
 */
const isConfiguration = (path: string): boolean =>
  path.startsWith('/etc/') || /\.(?:conf|cfg|cf|cnf|ini|env|ya?ml|toml|json|xml|hcl|properties)$/u.test(path);

/** Finds the paths in the properties of one unit. All paths pass `isPlainPath`. */
export const unitFilesOf = (unit: Fields<typeof FILE_PROPERTIES> & { id: string }) => {
  // The paths of a unit with its own root are not those of the node.
  const program = unit.rootDirectory || unit.rootImage ? undefined : programOf(unit.execStart[0]);
  const configPaths = [
    ...unit.environmentFiles.flatMap(pathsIn),
    ...[...unit.execStart, ...unit.execStartPre, ...unit.environment]
      .flatMap(pathsIn)
      .filter(isConfiguration),
  ];
  return {
    id: unit.id,
    invocation: unit.invocation,
    unitFile: pathsIn(unit.fragmentPath)[0],
    // systemd names the drop-ins of NixOS by their place in the store, so each would be found twice.
    dropIns: pathsIn(unit.dropInPaths.replaceAll(NIX_UNITS, '/etc/systemd/system/')).slice(0, PATHS_MAX),
    program,
    /** The configuration files and folders that the unit names. */
    configPaths: [...new Set(configPaths)].filter((path) => path !== program).slice(0, PATHS_MAX),
    /** When the running main process started, on the node's monotonic clock, ms. */
    startedMs: unit.mainPid && unit.mainStartedMs,
    /** When the last successful start ended, on the same clock, unless the process of that start still runs. */
    lastStartedMs:
      unit.mainPid && (unit.mainStartedMs ?? 0) <= (unit.activeEnterMs ?? 0) ? undefined : unit.activeEnterMs,
  };
};

/**
 * Returns the entries of /etc that are named after the unit, its program or its packages, or after the first word of
 * such a name: /etc/dnsmasq.d, and /etc/redis for redis-server. The package's file list is not enough: on Debian,
 * /etc/nginx belongs to nginx-common.
 */
export const etcEntriesOfUnit = (
  { id, program = '' }: UnitFiles,
  packages: readonly string[],
  etcEntries: readonly string[],
): readonly string[] => {
  const names = [id, baseName(program), ...packages]
    .filter((name) => !INTERPRETER.test(name))
    .flatMap((name) => [...name.split(/[.@]/u, 1), ...name.split(/[-.@]/u, 1)])
    .filter((name) => name !== 'systemd' && name !== '');
  const entries = etcEntries.filter((path) =>
    names.includes(path.slice('/etc/'.length).split('.', 1)[0] ?? ''),
  );
  // cron reads its jobs in /etc/cron.d and the like by itself, so a new one needs no restart.
  return [...new Set(entries)].filter((path) => !path.startsWith('/etc/cron.')).slice(0, PATHS_MAX);
};

/** Whether the path is a backup or temporary copy, as editors and package managers leave them. No program reads it. */
export const isBackupFile = (path: string): boolean =>
  /(?:[~-]|\.(?:bak|old|orig|save|tmp|sw[a-p]|dpkg-[a-z]{3,6}|ucf-[a-z]{3,4}|rpm[a-z]{3,4}))$/u.test(path);

/** Splits a full package name such as nginx-core-1.20.1-14.el9.x86_64. */
export const splitRpmName = (fullName: string): readonly [name: string, version: string] => {
  const pieces = fullName.replace(/\.\w{1,20}$/u, '').split('-');
  return [pieces.slice(0, -2).join('-'), pieces.slice(-2).join('-')];
};
