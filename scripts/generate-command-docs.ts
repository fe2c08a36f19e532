/** Writes docs/commands.md and man/plasmatop.1 from the commands; `--check` fails when one is stale. */
import { readFileSync, writeFileSync } from 'node:fs';
import type { Row } from '../src/commands/command-line/flags.ts';
import {
  type CommandReference,
  commandReferences,
  ENVIRONMENT,
  everywhereRows,
  exitCodes,
  FILES,
  nodesRows,
} from './command-reference.ts';
import { manPage } from './man-page.ts';

const cell = (text: string): string => text.replaceAll('|', '\\|');

const table = (left: string, right: string, rows: readonly Row[]): string =>
  [
    `| ${left} | ${right} |`,
    '| --- | --- |',
    ...rows.map(([word, means]) => `| \`${cell(word)}\` | ${cell(means)} |`),
  ].join('\n');

const chapter = ({ name, spec, flags, sections, without }: CommandReference): string =>
  [
    `## ${name}`,
    `\`${spec.usage}\`: ${spec.help}.`,
    ...(flags.length === 0 ? [] : [table('flag', 'does', flags)]),
    ...sections.flatMap(({ title, rows, after }) => [
      `${title}:`,
      table('value', 'meaning', rows),
      ...(after === undefined ? [] : [after]),
    ]),
    ['```sh', ...spec.examples.flatMap(([line, why]) => [`# ${why}`, line]), '```'].join('\n'),
    ...(spec.exits === undefined ? [] : [table('exit code', 'meaning', spec.exits)]),
    ...(without.length === 0
      ? []
      : [`Does not accept: ${without.map((flag) => `\`--${flag}\``).join(', ')}.`]),
  ].join('\n\n');

/** The whole of docs/commands.md. */
export const commandsDocument = async (): Promise<string> =>
  `${[
    '# Commands',
    'Generated from the modules in `src/commands/` by `scripts/generate-command-docs.ts`; change those, not this file. `plasmatop COMMAND --help` prints the same for one command. `man plasmatop` shows this whole page; in a checkout, use `man -l man/plasmatop.1`.',
    table(
      'command',
      'does',
      (await commandReferences()).map(({ spec }) => [spec.usage, spec.help]),
    ),
    table('flag of every command', 'does', everywhereRows),
    `Commands that watch a cluster also accept \`${nodesRows[0]?.[0]}\`. Flags can stand before or after the command.`,
    ...(await commandReferences()).map(chapter),
    '## Exit codes',
    table('exit code', 'meaning', exitCodes),
    '## Files',
    table('file', 'content', FILES),
    '## Environment',
    table('variable', 'meaning', ENVIRONMENT),
  ].join('\n\n')}\n`;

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
