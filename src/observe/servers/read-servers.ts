/** Finds the main program of each running unit, and reads the configuration of web servers and load balancers. */

import type { LogSyntax } from '../../model/server-configuration.ts';
import type { UnitName } from '../../model/topology.ts';
import { isUp } from '../../model/unit-state.ts';
import type { NodeShell } from '../collect/shell.ts';
import { baseName } from '../software/unit-files.ts';
import { microsecondsAsMs, raw, repeated, showUnits } from '../systemd/properties.ts';
import { cleanName } from './addresses.ts';
import { readConfiguration } from './read-configuration.ts';
import type { ServerConfiguration } from './types.ts';

/** `program` is empty for a unit without a command, such as one whose file was deleted. */
export type Server = { readonly program: string; readonly configuration?: ServerConfiguration };

const SYNTAX_OF_PROGRAM: readonly (readonly [LogSyntax, RegExp])[] = [
  ['nginx', /^(?:nginx|openresty|angie)(?:-debug|-nodebug)?$/u],
  ['apache', /^(?:apache2|httpd(?:[.-](?:prefork|worker|event))?)$/u],
  ['haproxy', /^haproxy$/u],
];

const PROPERTIES = {
  active: ['ActiveState', raw],
  sub: ['SubState', raw],
  commands: ['ExecStart', repeated],
  startedMs: ['ActiveEnterTimestampMonotonic', microsecondsAsMs],
} as const;

/** Scripts that start Apache. */
const APACHE_SCRIPT = /^(?:apache2?ctl|start_apache2)$/u;
/** Programs that run the command in their arguments. */
const LAUNCHER = /^(?:sh|bash|dash|env|exec|nice|ionice|authbind)$/u;

/** The program of an `ExecStart` property. A launcher is skipped with its options, numbers and assignments. */
const programOf = (command: string): string => {
  const [, path = '', argv = ''] = /^\{ path=(\S*) ; argv\[\]=([^;]*)/u.exec(command) ?? [];
  const tokens = [path, ...argv.split(' ').slice(1)].filter((token) => !/^(?:-|\d*$)|=/u.test(token));
  const program = tokens.map(baseName).find((name) => !LAUNCHER.test(name)) ?? baseName(path);
  return APACHE_SCRIPT.test(program) ? 'apache2' : cleanName(program);
};

/**
 * One entry per running unit: the base name of its main program; with the configuration if that is nginx (openresty,
 * angie), Apache (apache2, httpd) or HAProxy. Undefined if the node does not answer. The configuration is absent if the
 * node refuses the command that reads it, which `shell` reports as a blind spot.
 */
export const readServers = async (
  shell: NodeShell,
  units: readonly UnitName[],
  skipsFileCheck = false,
): Promise<ReadonlyMap<UnitName, Server> | undefined> => {
  const { fieldsByUnit, failure } = await showUnits(shell, PROPERTIES, units);
  if (failure !== undefined) return undefined;
  const servers = new Map<UnitName, Server>();
  for (const [unit, { active, sub, commands, startedMs }] of fieldsByUnit) {
    const program = programOf(commands.at(-1) ?? '');
    if (!isUp({ active, sub })) continue;
    servers.set(unit, { program });
    const [syntax] = SYNTAX_OF_PROGRAM.find(([, pattern]) => pattern.test(program)) ?? [];
    if (syntax === undefined) continue;
    const { hasResponded, configuration } = await readConfiguration(shell, syntax, unit, {
      startedMs,
      skipsFileCheck,
    });
    if (!hasResponded) return undefined;
    if (configuration) servers.set(unit, { program, configuration: { ...configuration, syntax } });
  }
  return servers;
};
