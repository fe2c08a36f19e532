/** The text of `--help`. Pure. */
import { twoColumns, wrapWords } from '../../model/text/columns.ts';
import type { Command } from '../command.ts';
import { type Flag, type Flags, globalFlags, type Row } from './flags.ts';
import { COMMANDS, type CommandName, commandSummary } from './list.ts';
import { commonFlags, usageLine } from './parse.ts';

const WIDTH = 78;

/** The commands that the program's help describes. All others are only named. */
const GROUPS: readonly (readonly [title: string, commands: readonly CommandName[]])[] = [
  ['Watch', ['watch', 'status', 'logs']],
  ['Act and report', ['restart', 'report']],
  ['Set up', ['demo', 'discover', 'doctor']],
];

const table = (title: string, rows: readonly Row[]): string => [title, ...twoColumns(rows)].join('\n');

const paragraph = (text: string): string => wrapWords(text, WIDTH).join('\n');

/** A flag with its short form and value: `-n, --lines N`. */
export const flagText = (name: string, { short, type }: Flag): string =>
  `${short ? `-${short}, ` : ''}--${name}${type ? ` ${type.placeholder}` : ''}`;

const flagRows = (flags: Flags): readonly Row[] =>
  Object.entries(flags).map(([name, flag]) => [
    `${flag.short ? '' : '    '}${flagText(name, flag)}`,
    flag.help,
  ]);

/** The help of the program. It fits a terminal of 80×24. */
export const programHelp = (): string => {
  const featuredCommands = GROUPS.flatMap(([, names]) => names);
  const width = Math.max(...featuredCommands.map((name) => name.length));
  const groups = GROUPS.map(([title, names]) =>
    table(
      title,
      names.map((name) => [name.padEnd(width), commandSummary(name)]),
    ),
  );
  const otherCommands = COMMANDS.filter((name) => !featuredCommands.includes(name));
  return `${[
    'plasmatop: watch a cluster of systemd services, find the cause, act over SSH',
    groups.join('\n'),
    paragraph(`More commands: ${otherCommands.join(', ')}`),
    twoColumns([
      [flagText('config', globalFlags.config), 'the configuration (default: the first plasmatop.yaml)'],
      ['NODE..., -i FILE', 'these nodes, or an Ansible inventory; else this host'],
      ['--read-only', globalFlags['read-only'].help],
    ]).join('\n'),
    'All flags, examples and exit codes: plasmatop help COMMAND',
  ].join('\n\n')}\n`;
};

const COMMON_EXITS: readonly Row[] = [
  ['64', 'wrong usage'],
  ['78', 'wrong configuration'],
];

/** Merges a command's own exit codes with the common ones, sorted by number. */
export const exitRows = (commandExits: readonly Row[]): readonly Row[] =>
  [...new Map([...COMMON_EXITS, ...commandExits])].toSorted(
    ([a], [b]) => Number.parseInt(a, 10) - Number.parseInt(b, 10),
  );

export const commandHelp = (name: CommandName, command: Command): string => {
  const { flags, sections = [], examples, exits } = command;
  return `${[
    `${usageLine(name, command)}\n  ${commandSummary(name)}`,
    ...(Object.keys(flags).length === 0 ? [] : [table('Flags', flagRows(flags))]),
    ...sections.flatMap(({ title, rows, after }) => [
      table(title, rows),
      ...(after === undefined ? [] : [paragraph(after)]),
    ]),
    ['Examples', ...examples.map(([line, purpose]) => `  ${line}\n      ${purpose}`)].join('\n'),
    ...(exits === undefined ? [] : [table('Exit codes', exitRows(exits))]),
    table('Common flags', flagRows(commonFlags(command))),
  ].join('\n\n')}\n`;
};
