/** The text of `--help`. Pure. */

import { twoColumns, wrapWords } from '../../model/text/columns.ts';
import type { Command, Example, Row } from './command.ts';
import { type CommandName, commands } from './command-table.ts';
import { everywhere, type Flag } from './flags.ts';
import { everywhereFlags } from './parse.ts';

/** A section of a command's help besides its flags: words and their meaning. */
export type HelpSection = {
  readonly title: string;
  readonly rows: readonly Row[];
  /** A paragraph after the rows. */
  readonly after?: string;
};

const WIDTH = 78;

const column = (rows: readonly Row[]): string => twoColumns(rows).join('\n');

/** A flag with its short form and value: `-n, --lines N`. */
export const flagText = (name: string, { short, value }: Flag): string =>
  `${short ? `-${short}, ` : ''}--${name}${value ? ` ${value}` : ''}`;

const flagRows = (flags: Readonly<Record<string, Flag>>): readonly Row[] =>
  Object.entries(flags).map(([name, flag]) => [
    `${flag.short ? '' : '    '}${flagText(name, flag)}`,
    flag.help,
  ]);

export const exitCodes: readonly Row[] = [
  ['0', 'ok; condition met (wait); done and healthy (actions)'],
  ['1', 'degraded (status), warnings (doctor), timeout (wait), not healthy (actions), or a crash'],
  ['2', 'down (status), failures (doctor), will not recover (wait), refused (actions)'],
  ['3', 'unknown (status, actions), a node could not be read (logs)'],
  ['64', 'wrong usage'],
  ['66', 'cannot read a file (audit, init)'],
  ['69', 'cannot listen on the address (metrics)'],
  ['70', 'cannot run here: Node is too old, or plasmatop is not built'],
  ['73', 'the file exists, or cannot be written (init)'],
  ['77', 'read-only, or not confirmed (actions)'],
  ['78', 'wrong configuration or topology'],
  ['128+n', 'ended by signal n'],
];

const titled = (title: string, text: string): string => `${title}\n${text}`;

const exampleText = (examples: readonly Example[]): string =>
  examples.map(([line, why]) => `  ${line}\n      ${why}`).join('\n');

const programHelp = (): readonly string[] => [
  'plasmatop: watch a cluster of systemd services, find the cause, act over SSH',
  titled('Commands', column(Object.values<Command>(commands).map(({ usage, help }) => [usage, help]))),
  titled('Flags', column(flagRows({ ...commands.watch.flags, ...everywhere }))),
  titled('Examples', exampleText([...commands.watch.examples, commands.demo.examples[0]])),
  titled('Exit codes', column(exitCodes)),
  'More about a command: plasmatop COMMAND --help',
];

const commandHelp = (spec: Command, sections: readonly HelpSection[]): readonly string[] => [
  `${spec.usage}\n  ${spec.help}`,
  ...(Object.keys(spec.flags).length === 0 ? [] : [titled('Flags', column(flagRows(spec.flags)))]),
  ...sections.flatMap(({ title, rows, after }) => [
    titled(title, column(rows)),
    ...(after === undefined ? [] : [wrapWords(after, WIDTH).join('\n')]),
  ]),
  titled('Examples', exampleText(spec.examples)),
  ...(spec.exits === undefined ? [] : [titled('Exit codes', column(spec.exits))]),
  titled('Flags of every command', column(flagRows(everywhereFlags(spec)))),
];

/** The help of the program, or of one command with its own sections. */
export const helpText = (command?: CommandName, sections: readonly HelpSection[] = []): string => {
  const parts =
    command === undefined || command === 'watch' ? programHelp() : commandHelp(commands[command], sections);
  return `${parts.join('\n\n')}\n`;
};
