/** What docs/commands.md and the man page say, gathered from the commands themselves. */

import type { Command, HelpSection } from '../src/commands/command.ts';
import { everywhere, type Flags, nodes, type Row } from '../src/commands/command-line/flags.ts';
import { exitRows, flagText } from '../src/commands/command-line/help.ts';
import { COMMANDS, type CommandName, loadCommand, summarise } from '../src/commands/command-line/list.ts';
import { usageLine } from '../src/commands/command-line/parse.ts';

export type CommandReference = {
  readonly name: CommandName;
  readonly spec: Command & { readonly usage: string; readonly help: string };
  readonly flags: readonly Row[];
  readonly sections: readonly HelpSection[];
  /** Of the flags of everywhere, those that it does not take. */
  readonly without: readonly string[];
};

const rowsOf = (flags: Flags): readonly Row[] =>
  Object.entries(flags).map(([name, flag]) => [flagText(name, flag), flag.help]);

export const everywhereRows = rowsOf(everywhere);
export const nodesRows = rowsOf(nodes);

export const commandReferences = (): Promise<readonly CommandReference[]> =>
  Promise.all(
    COMMANDS.map(async (name) => {
      const command = await loadCommand(name);
      const { flags, sections = [], without = [] } = command;
      const spec = {
        ...command,
        usage: usageLine(name, command),
        help: summarise(name),
        exits: command.exits && exitRows(command.exits),
      };
      return { name, spec, flags: rowsOf(flags), sections, without };
    }),
  );

/** What the exit codes of all commands mean. */
export const exitCodes: readonly Row[] = [
  ['0', 'ok; condition met (wait); done and healthy (actions)'],
  ['1', 'degraded (status), warnings (doctor), timeout (wait), not healthy (actions), or a crash'],
  ['2', 'down (status), failures (doctor), will not recover (wait), refused (actions)'],
  ['3', 'unknown (status, actions), a node could not be read (logs)'],
  ['64', 'wrong usage'],
  ['66', 'cannot read a file (audit, replay, report)'],
  ['69', 'cannot listen on the address (metrics), no node could be read (discover)'],
  ['70', 'cannot run here: Node is too old, or plasmatop is not built'],
  ['73', 'the file exists, or cannot be written (discover, report)'],
  ['77', 'read-only, or not confirmed (actions)'],
  ['78', 'wrong configuration or topology'],
  ['128+n', 'ended by signal n'],
];

/** Files that it reads or writes without being told their names. */
export const FILES: readonly Row[] = [
  ['./plasmatop.yaml', 'the configuration; the first existing file is used'],
  ['$XDG_CONFIG_HOME/plasmatop/plasmatop.yaml', 'the same, second; $XDG_CONFIG_HOME is ~/.config by default'],
  ['/etc/plasmatop/plasmatop.yaml', 'the same, third'],
  [
    '$XDG_CONFIG_HOME/plasmatop/known/',
    'your own descriptions of software; /etc/plasmatop/known/ comes second',
  ],
  [
    '$XDG_STATE_HOME/plasmatop/audit.jsonl',
    'the audit: actions sent from this host; $XDG_STATE_HOME is ~/.local/state by default',
  ],
  ['$XDG_STATE_HOME/plasmatop/recordings/', 'what consoles and plasmatop record have seen'],
  ['$XDG_STATE_HOME/plasmatop/clusters/', 'what was found on nodes without a topology; it may be deleted'],
  ['$XDG_STATE_HOME/plasmatop/trusted/', 'what plasmatop trust has allowed; delete a file to take it back'],
  [
    '$XDG_CACHE_HOME/plasmatop/',
    'compiled code, for a faster start; $XDG_CACHE_HOME is ~/.cache by default; may be deleted',
  ],
];

/** Variables that it goes by. */
export const ENVIRONMENT: readonly Row[] = [
  ['PLASMATOP_CONFIG', 'the configuration file; --config overrides it'],
  ['XDG_CONFIG_HOME', 'directory of the user configuration; default ~/.config'],
  ['XDG_STATE_HOME', 'directory of the audit and recordings; default ~/.local/state'],
  ['XDG_CACHE_HOME', 'directory of compiled code; default ~/.cache'],
  ['NO_COLOR', 'if not empty: no colours'],
  ['SHELL', 'the shell that the console opens on this host'],
  ['INK_SCREEN_READER', 'true: the same as --screen-reader'],
  ['PAGER', 'program that shows long texts; default less'],
  ['ANSIBLE_CONFIG', 'read with an inventory, to say which of its settings for ssh are not followed'],
  ['TERM, LC_ALL, LC_CTYPE, LANG', 'read by doctor to check the terminal'],
  ['TMUX', 'set inside tmux: notifications are wrapped, so that tmux passes them on'],
  ['SUDO_USER, SUDO_UID', 'the user behind sudo, recorded in the audit'],
  ['SSH_CONNECTION', 'where the operator logged in from, recorded in the audit'],
];
