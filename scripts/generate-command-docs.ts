/** Writes docs/commands.md and man/plasmatop.1 from the commands; `--check` fails when one is stale. */
import { readFileSync, writeFileSync } from 'node:fs';
import type { Row } from '../src/commands/command-line/flags.ts';
import { type CommandReference, commandReferences, everywhereRows, exitCodes } from './command-reference.ts';
import { manPage } from './man-page.ts';

const list = (rows: readonly Row[]): string =>
  rows.map(([term, description]) => `- \`${term}\`: ${description}`).join('\n');

type Use = { readonly command: string; readonly flag: string; readonly help: string };

const commandsOf = (uses: readonly Use[]): string => uses.map(({ command }) => command).join(', ');

/** Formats a flag as a list item, with a nested item for each meaning if commands use it differently. */
const flagItem = (name: string, uses: readonly Use[]): string => {
  const meanings = [...Map.groupBy(uses, ({ help }) => help)];
  if (meanings.length === 1) return `- \`${uses[0]?.flag}\` (*${commandsOf(uses)}*): ${uses[0]?.help}`;
  const items = meanings.map(([help, same]) => {
    const shortFlag = /^-\w\b/u.exec(same[0]?.flag ?? '')?.[0];
    return `  - *${commandsOf(same)}*${shortFlag ? `, also as \`${shortFlag}\`` : ''}: ${help}`;
  });
  return [`- \`${name}\``, ...items].join('\n');
};

const flagList = (commands: readonly CommandReference[]): string => {
  const uses = commands.flatMap(({ name, flags }) =>
    // "see below" refers to a section of the command's own help, which this page does not include.
    flags.map(([flag, help]) => ({ command: name, flag, help: help.replace('; see below', '') })),
  );
  const byName = Map.groupBy(uses, ({ flag }) => /--[a-z-]+/u.exec(flag)?.[0] ?? flag);
  const names = [...byName.keys()].sort();
  return names.map((name) => flagItem(name, byName.get(name) ?? [])).join('\n');
};

/** The whole of docs/commands.md. */
export const commandsDocument = async (): Promise<string> => {
  const commands = await commandReferences();
  return `${[
    '# Commands',
    '<!-- Written by npm run generate. -->',
    'This page lists the commands of plasmatop, their flags and their exit codes. [Scripts](scripts.md) explains how to use them without a terminal.',
    '`plasmatop help COMMAND` prints the details of one command, with examples. `man plasmatop` has the details of all commands, and also lists the files and environment variables. In a checkout of the source, use `man -l man/plasmatop.1`.',
    'A `NODE` is a host of the cluster. A `TARGET` is a service on one node (`nginx@web01`), a service on all its nodes (`nginx`), or a whole node (`web01`). A step is a oneshot unit that runs during a [first boot](guide.md#a-first-boot), and is named like a service.',
    list(commands.map(({ spec }) => [spec.usage, spec.help])),
    '## Common flags',
    'Every command accepts these flags, unless its help says otherwise.',
    list(everywhereRows),
    '## Flags of some commands',
    'The commands that accept a flag are named in italics.',
    flagList(commands),
    '## Exit codes',
    'Where the meaning of a code depends on the command, the command is named in parentheses. The actions are `restart`, `reload`, `start`, `stop` and `systemctl`.',
    list(exitCodes),
  ].join('\n\n')}\n`;
};

if (import.meta.main) {
  for (const [name, wanted] of [
    ['docs/commands.md', await commandsDocument()],
    ['man/plasmatop.1', await manPage()],
  ] as const) {
    const file = new URL(`../${name}`, import.meta.url);
    if (!process.argv.includes('--check')) writeFileSync(file, wanted);
    else if (readFileSync(file, 'utf8') !== wanted) {
      console.error(`${name} is stale: run npm run generate`);
      process.exitCode = 1;
    }
  }
}
