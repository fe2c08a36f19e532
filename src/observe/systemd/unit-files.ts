/** Tells from the settings of a unit which files it is made of, and where its configuration may be. Pure. */

import { parseProperties } from './show.ts';

export const FILE_PROPERTIES = [
  ...['Id', 'FragmentPath', 'DropInPaths', 'ExecStart', 'ExecStartPre', 'Environment', 'EnvironmentFiles'],
  ...['RootDirectory', 'RootImage', 'MainPID', 'InvocationID', 'ExecMainStartTimestampMonotonic'],
];

export type UnitFiles = {
  readonly id: string;
  readonly invocation: string | undefined;
  readonly unitFile: string | undefined;
  readonly dropIns: readonly string[];
  readonly program: string | undefined;
  /** The files and folders of configuration that it names. */
  readonly named: readonly string[];
  /** When its running main process started, on the node's monotonic clock, ms. */
  readonly startedMs: number | undefined;
};

/** Only such paths are sent back to the node: they need no quotes, and cannot be taken for an option. */
export const isPlainPath = (path: string): boolean => /^\/[\w./:@+-]{1,250}$/u.test(path);

const baseName = (path: string): string => path.slice(path.lastIndexOf('/') + 1);

const NIX_UNITS = /\/nix\/store\/\w{32}-system-units\//gu;
const PATHS_MAX = 20;
const pathsIn = (text = ''): readonly string[] =>
  text
    .split(/[\s"'=;,]/u, 1000)
    .filter(isPlainPath)
    .map((path) => (path.endsWith('/') ? path.slice(0, -1) : path));

const INTERPRETER = /^(?:python|perl|ruby|php|node|java|sh|bash|dash|env)[\d.]*$/u;

/** `{ path=/usr/bin/python3 ; argv[]=/usr/bin/python3 /opt/app.py ; … }` runs /opt/app.py. */
const programOf = (command = ''): string | undefined => {
  const [path = '', argv = ''] = command.replace('{ path=', '').split(' ; ', 2);
  if (!isPlainPath(path)) return undefined;
  if (!INTERPRETER.test(baseName(path))) return path;
  // In a line of code, or behind a module, a path may be anything.
  const isCode = / -[cem] /u.test(argv);
  const paths = pathsIn(argv.slice(argv.indexOf(' ') + 1)).filter((one) => one !== path);
  return paths.find((one) => (isCode ? /\/s?bin\//u.test(one) : !isConfiguration(one))) ?? path;
};

/** Other arguments are data, sockets and logs, which differ from node to node anyway. */
const isConfiguration = (path: string): boolean =>
  path.startsWith('/etc/') || /\.(?:conf|cfg|cf|cnf|ini|env|ya?ml|toml|json|xml|hcl|properties)$/u.test(path);

/** `lines`: what `systemctl show` says of one unit. */
export const unitFilesOf = (lines: readonly string[]): UnitFiles => {
  const properties = parseProperties(lines);
  const all = (name: string): readonly string[] =>
    lines.filter((line) => line.startsWith(`${name}=`)).map((line) => line.slice(name.length + 1));
  // Its paths are then not those of the node.
  const hasOwnRoot = Boolean(properties.get('RootDirectory') || properties.get('RootImage'));
  const program = hasOwnRoot ? undefined : programOf(all('ExecStart')[0]);
  const named = [
    ...all('EnvironmentFiles').flatMap(pathsIn),
    ...['ExecStart', 'ExecStartPre', 'Environment'].flatMap(all).flatMap(pathsIn).filter(isConfiguration),
  ];
  // systemd names the drop-ins of NixOS by their place in the store, so that each would be found twice.
  const dropIns = properties.get('DropInPaths')?.replaceAll(NIX_UNITS, '/etc/systemd/system/');
  const startedMs = Number(properties.get('ExecMainStartTimestampMonotonic')) / 1000;
  return {
    id: properties.get('Id') ?? '',
    invocation: /^\w{1,64}$/u.exec(properties.get('InvocationID') ?? '')?.[0],
    unitFile: pathsIn(properties.get('FragmentPath'))[0],
    dropIns: pathsIn(dropIns).slice(0, PATHS_MAX),
    program,
    named: [...new Set(named)].filter((path) => path !== program).slice(0, PATHS_MAX),
    startedMs: Number(properties.get('MainPID')) > 0 && startedMs > 0 ? startedMs : undefined,
  };
};

/**
 * The entries of /etc that have the very name of the unit, its program or its packages, or the first word of that name:
 * /etc/dnsmasq.d, and /etc/redis for redis-server. The list of the package is not enough: on Debian, /etc/nginx belongs to
 * nginx-common.
 */
export const ownEntries = (
  { id, program = '' }: UnitFiles,
  packages: readonly string[],
  inEtc: readonly string[],
): readonly string[] => {
  const names = [id, baseName(program), ...packages]
    .filter((name) => !INTERPRETER.test(name))
    .flatMap((name) => [...name.split(/[.@]/u, 1), ...name.split(/[-.@]/u, 1)])
    .filter((name) => name !== 'systemd' && name !== '');
  const found = inEtc.filter((path) => names.includes(path.slice('/etc/'.length).split('.', 1)[0] ?? ''));
  return [...new Set(found)].slice(0, PATHS_MAX);
};

/** What editors, package managers and careful people leave beside a file. No program reads it. */
export const isLeftOver = (path: string): boolean =>
  /(?:[~-]|\.(?:bak|old|orig|save|tmp|sw[a-p]|dpkg-[a-z]{3,6}|ucf-[a-z]{3,4}|rpm[a-z]{3,4}))$/u.test(path);

/** The name and the version in nginx-core-1.20.1-14.el9.x86_64. */
export const splitRpmName = (full: string): readonly [name: string, version: string] => {
  const words = full.replace(/\.\w{1,20}$/u, '').split('-');
  return [words.slice(0, -2).join('-'), words.slice(-2).join('-')];
};
