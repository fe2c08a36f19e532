/** What docs/commands.md and the man page say, gathered from the tables of the program. */

import type { Command, Row } from '../src/commands/command-line/command.ts';
import { type CommandName, commands } from '../src/commands/command-line/command-table.ts';
import { everywhere, type Flag, nodes } from '../src/commands/command-line/flags.ts';
import { sectionsOf } from '../src/commands/command-line/help-sections.ts';
import { flagText, type HelpSection } from '../src/commands/command-line/help-text.ts';
import { everywhereFlags } from '../src/commands/command-line/parse.ts';

export type CommandReference = {
  readonly name: CommandName;
  readonly spec: Command;
  readonly flags: readonly Row[];
  readonly sections: readonly HelpSection[];
  /** Of the flags of everywhere, those that it does not take. */
  readonly without: readonly string[];
};

const rowsOf = (flags: Readonly<Record<string, Flag>>): readonly Row[] =>
  Object.entries(flags).map(([name, flag]) => [flagText(name, flag), flag.help]);

export const everywhereRows = rowsOf(everywhere);
export const nodesRows = rowsOf(nodes);

export const commandReferences = (): Promise<readonly CommandReference[]> =>
  Promise.all(
    (Object.keys(commands) as CommandName[]).map(async (name) => {
      const spec: Command = commands[name];
      const taken = everywhereFlags(spec);
      return {
        name,
        spec,
        flags: rowsOf(spec.flags),
        sections: await sectionsOf(name),
        without: Object.keys(everywhere).filter((flag) => !Object.hasOwn(taken, flag)),
      };
    }),
  );

/** Files that it reads or writes without being told their names. */
export const FILES: readonly Row[] = [
  ['./plasmatop.yaml', 'the configuration; the first existing file is used'],
  ['$XDG_CONFIG_HOME/plasmatop/plasmatop.yaml', 'the same, second; $XDG_CONFIG_HOME is ~/.config by default'],
  ['/etc/plasmatop/plasmatop.yaml', 'the same, third'],
  [
    '$XDG_STATE_HOME/plasmatop/audit.jsonl',
    'the audit: actions sent from this host; $XDG_STATE_HOME is ~/.local/state by default',
  ],
  ['$XDG_STATE_HOME/plasmatop/logs/', 'saved log lines'],
  ['$XDG_STATE_HOME/plasmatop/trusted/', 'what plasmatop trust has allowed; delete a file to take it back'],
  ['$XDG_STATE_HOME/plasmatop/hint-shown', 'marks that this user has seen the first hint'],
  [
    '$XDG_CACHE_HOME/plasmatop/',
    'compiled code, for a faster start; $XDG_CACHE_HOME is ~/.cache by default; may be deleted',
  ],
];

/** Variables that it goes by. */
export const ENVIRONMENT: readonly Row[] = [
  ['PLASMATOP_CONFIG', 'the configuration file; --config overrides it'],
  ['XDG_CONFIG_HOME', 'directory of the user configuration; default ~/.config'],
  ['XDG_STATE_HOME', 'directory of the audit and saved logs; default ~/.local/state'],
  ['XDG_CACHE_HOME', 'directory of compiled code; default ~/.cache'],
  ['NO_COLOR', 'if not empty: no colours'],
  ['INK_SCREEN_READER', 'true: the same as --screen-reader'],
  ['PAGER', 'program that shows long texts; default less'],
  ['TERM, LC_ALL, LC_CTYPE, LANG', 'read by doctor to check the terminal'],
  ['TMUX', 'set inside tmux: notifications are wrapped, so that tmux passes them on'],
  ['SUDO_USER, SUDO_UID', 'the user behind sudo, recorded in the audit'],
  ['SSH_CONNECTION', 'where the operator logged in from, recorded in the audit'],
];
