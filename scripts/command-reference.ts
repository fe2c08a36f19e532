/** Collects the content of docs/commands.md and the man page from the definitions of the commands. */

import type { Command, HelpSection } from '../src/commands/command.ts';
import { type Flags, globalFlags, nodes, type Row } from '../src/commands/command-line/flags.ts';
import { exitRows, flagText } from '../src/commands/command-line/help.ts';
import {
  COMMANDS,
  type CommandName,
  commandSummary,
  loadCommand,
} from '../src/commands/command-line/list.ts';
import { usageLine } from '../src/commands/command-line/parse.ts';

export type CommandReference = {
  readonly name: CommandName;
  readonly spec: Command & { readonly usage: string; readonly help: string };
  readonly flags: readonly Row[];
  readonly sections: readonly HelpSection[];
  /** The global flags that this command does not accept. */
  readonly without: readonly string[];
};

const rowsOf = (flags: Flags): readonly Row[] =>
  Object.entries(flags).map(([name, flag]) => [flagText(name, flag), flag.help]);

export const everywhereRows = rowsOf(globalFlags);
export const nodesRows = rowsOf(nodes);

export const commandReferences = (): Promise<readonly CommandReference[]> =>
  Promise.all(
    COMMANDS.map(async (name) => {
      const command = await loadCommand(name);
      const { flags, sections = [], without = [] } = command;
      const spec = {
        ...command,
        usage: usageLine(name, command),
        help: commandSummary(name),
        exits: command.exits && exitRows(command.exits),
      };
      return { name, spec, flags: rowsOf(flags), sections, without };
    }),
  );

/** The exit codes of all commands, with their meanings. */
export const exitCodes: readonly Row[] = [
  ['0', 'ok; condition met (wait); done and healthy (actions)'],
  ['1', 'degraded (status), warnings (doctor), timeout (wait), not healthy (actions), or a crash'],
  ['2', 'down (status), failures (doctor), will not recover (wait), refused (actions)'],
  ['3', 'unknown (status, actions), a node could not be read (logs)'],
  ['64', 'wrong usage'],
  ['66', 'cannot read a file (audit, replay, report), or succeeded although stored data cannot be read'],
  ['69', 'cannot listen on the address (metrics), no node could be read (discover)'],
  ['70', 'cannot run here: Node is too old, or plasmatop is not built'],
  ['73', 'the file exists, or cannot be written (discover, report)'],
  ['77', 'read-only, or not confirmed (actions)'],
  ['78', 'wrong configuration or topology'],
  ['128+n', 'ended by signal n; 141 (SIGPIPE) means that the reader of the output closed the pipe'],
];

/** The files that plasmatop reads or writes by default. */
export const FILES: readonly Row[] = [
  [
    './plasmatop.yaml',
    'The configuration file. Unless --config or PLASMATOP_CONFIG names a file, plasmatop looks here first and uses the first file that exists.',
  ],
  [
    '$XDG_CONFIG_HOME/plasmatop/plasmatop.yaml',
    'The per-user configuration file, used if ./plasmatop.yaml does not exist. $XDG_CONFIG_HOME defaults to ~/.config.',
  ],
  [
    '/etc/plasmatop/plasmatop.yaml',
    'The system-wide configuration file, used if neither of the files above exists.',
  ],
  [
    '$XDG_CONFIG_HOME/plasmatop/known/',
    'Your own descriptions of software that plasmatop should recognise and check. This directory is searched before /etc/plasmatop/known/.',
  ],
  [
    '$XDG_STATE_HOME/plasmatop/audit.jsonl',
    'The audit log, which records the actions run from this host. $XDG_STATE_HOME defaults to ~/.local/state.',
  ],
  [
    '$XDG_STATE_HOME/plasmatop/recordings/',
    'Recordings of the cluster state, written by the console and by "plasmatop record". Each cluster has its own subdirectory.',
  ],
  [
    '$XDG_STATE_HOME/plasmatop/clusters/',
    'The services that plasmatop discovered on clusters that have no topology file. You can safely delete this directory.',
  ],
  [
    '$XDG_STATE_HOME/plasmatop/trusted/',
    'One file for each configuration that "plasmatop trust" has allowed to run programs. Delete a file to revoke that permission.',
  ],
  [
    '$XDG_CACHE_HOME/plasmatop/',
    'A cache of compiled code that makes plasmatop start faster, and that you can safely delete. $XDG_CACHE_HOME defaults to ~/.cache.',
  ],
];

/** The environment variables that plasmatop reads. */
export const ENVIRONMENT: readonly Row[] = [
  ['PLASMATOP_CONFIG', 'The path of the configuration file. The --config option overrides this variable.'],
  ['XDG_CONFIG_HOME', 'The base directory for the per-user configuration. The default is ~/.config.'],
  [
    'XDG_STATE_HOME',
    'The base directory for the audit log, recordings and other saved state. The default is ~/.local/state.',
  ],
  ['XDG_CACHE_HOME', 'The base directory for the cache of compiled code. The default is ~/.cache.'],
  ['NO_COLOR', 'If this variable is set and not empty, plasmatop does not use colours.'],
  ['SHELL', 'The console starts this program when you open a shell on the local host. The default is sh.'],
  ['INK_SCREEN_READER', 'Setting this variable to "true" has the same effect as the --screen-reader option.'],
  ['PAGER', 'The console uses this program to show long text, such as logs. The default is less.'],
  [
    'ANSIBLE_CONFIG',
    'The path of the Ansible configuration file. When plasmatop reads an Ansible inventory, it checks this file for ssh settings and reports that it does not apply them.',
  ],
  [
    'TERM, LC_ALL, LC_CTYPE, LANG',
    'plasmatop uses these variables to detect the capabilities of the terminal, including UTF-8 support.',
  ],
  [
    'TMUX',
    'tmux sets this variable in its sessions. If it is set, plasmatop wraps notifications so that tmux forwards them to the terminal.',
  ],
  [
    'SUDO_USER, SUDO_UID',
    'sudo sets these variables to the name and ID of the invoking user. plasmatop records the name in the audit log, and accepts that user as an owner of the audit log.',
  ],
  [
    'SSH_CONNECTION',
    'sshd sets this variable to the addresses and ports of your ssh session. plasmatop records it in the audit log to show where you logged in from.',
  ],
];
