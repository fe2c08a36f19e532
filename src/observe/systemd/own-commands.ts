/**
 * Finds the units to which an administrator has given commands of their own for the start or the stop. Nobody can tell
 * what such a command does, whereas those of a package are made for every start and stop.
 */

import { basename } from 'node:path/posix';
import type { UnitName } from '../../model/topology.ts';
import { linesOf } from '../collect/parts.ts';
import { catCommand } from '../collect/read-file.ts';
import type { NodeShell } from '../collect/shell.ts';

/** The values of a unit's properties, by the names that `systemctl show` prints. */
type UnitFields = Readonly<Record<string, readonly string[] | undefined>>;

const SETUP_COMMANDS = ['ExecStartPre', 'ExecStartPost'];
export const STOP_COMMANDS = ['ExecStop', 'ExecStopPost'];

const PACKAGED_UNIT = /^(?:\/usr)?\/lib\//u;
const HARMLESS_COMMAND = /^(?:\/\S*\/)?(?:mkdir|chown|chmod|test|sleep|true)(?: |$)/u;
/** These signal a process, wait for it, write to the log, or remove a pid file, a socket or a lock. */
const PLAIN_STOP =
  /^(?:\/\S*\/)?(?:(?:kill|pkill|killall|start-stop-daemon|echo|logger)(?: |$)|rm(?: -f)?(?: \S+\.(?:pid|sock|socket|lock))+$)/u;
/** With one of these words, a program's own stop command may also discard data, as in `docker compose down -v`. */
const DISCARDING_WORD =
  / (?:rm|purge|delete|destroy|flush\w*|reset|clean\w*|prune|--volumes)(?: |$)| down .{0,200}-v(?: |$)/u;
const INTERPRETER = /^(?:[bd]a)?sh$|^(?:env|python[\d.]*|perl|php|ruby|node|java)$/u;

export const isLocalFile = (path = ''): boolean => !PACKAGED_UNIT.test(path);

/** Whether a local file in the output of `systemctl cat` has such a command. A comment line names each file. */
const addsCommand = (
  lines: readonly string[],
  settings: readonly string[],
  isHarmless: (command: string) => boolean,
): boolean => {
  let isLocal = false;
  return lines.some((line) => {
    if (/^# \/\S+\.d\/[^\s/]+\.conf$/u.test(line)) isLocal = isLocalFile(line.slice(2));
    const [, setting = '', command = ''] = /^\s*(Exec\w+)\s*=[\s@:+!-]*(\S.*)/u.exec(line) ?? [];
    return isLocal && settings.includes(setting) && !isHarmless(command);
  });
};

/** Whether a local file gives one of the `settings` a command that is not harmless. */
const hasLocalCommand = async (
  shell: NodeShell,
  unit: UnitName,
  fields: UnitFields,
  settings: readonly string[],
  isHarmless: (command: string) => boolean,
): Promise<boolean> => {
  const { FragmentPath = [], DropInPaths = [] } = fields;
  if (settings.flatMap((name) => fields[name] ?? []).every(isHarmless)) return false;
  if (isLocalFile(FragmentPath[0])) return true;
  if (!DropInPaths.some(isLocalFile)) return false;
  const result = await shell.run(catCommand({ unit }));
  return !result.ok || result.exitCode !== 0 || addsCommand(linesOf(result.stdout), settings, isHarmless);
};

/** The set-up commands of a unit that systemd restarts by itself are made for every start, too. */
export const hasLocalSetup = async (shell: NodeShell, unit: UnitName, fields: UnitFields): Promise<boolean> =>
  (fields.Restart ?? []).length === 0 &&
  hasLocalCommand(shell, unit, fields, SETUP_COMMANDS, (command) => HARMLESS_COMMAND.test(command));

/** Returns the program of a command, or the script that an interpreter runs. */
const programOf = (command: string): string => {
  const [program = '', ...args] = command.split(' ');
  if (!INTERPRETER.test(basename(program))) return basename(program);
  return args.includes('-c') ? command : (args.find((word) => !word.startsWith('-')) ?? command);
};

/** Whether the command only asks the program to end: by a signal, or through the program that has started it. */
export const isPlainStop = (command: string, startCommands: readonly string[]): boolean => {
  if (HARMLESS_COMMAND.test(command) || PLAIN_STOP.test(command)) return true;
  const program = programOf(command);
  const isOwnProgram = startCommands.some((start) => programOf(start) === program);
  // Examples are `redis-cli shutdown`, `pg_ctl stop` and Tomcat's `shutdown.sh`.
  const isControlProgram =
    /(?:ctl|-cli|admin) .{0,200}\b(?:stop|shutdown|quit)\b|\/bin\/shutdown\.sh\b/u.test(command);
  return (isOwnProgram || isControlProgram) && !DISCARDING_WORD.test(command);
};

export const hasLocalTeardown = (shell: NodeShell, unit: UnitName, fields: UnitFields): Promise<boolean> =>
  hasLocalCommand(shell, unit, fields, STOP_COMMANDS, (command) =>
    isPlainStop(command, fields.ExecStart ?? []),
  );
