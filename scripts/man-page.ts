/** Generates the manual page, using only the man(7) macros that both groff and mandoc support. */
import { readFileSync } from 'node:fs';
import type { Row } from '../src/commands/command-line/flags.ts';
import { wrapWords } from '../src/model/text/columns.ts';
import { BINDINGS, type Binding, bindingLabel, withKeyLabels } from '../src/state/keys/bindings.ts';
import { chordLabel } from '../src/state/keys/chords.ts';
import {
  type CommandReference,
  commandReferences,
  ENVIRONMENT,
  everywhereRows,
  exitCodes,
  FILES,
  nodesRows,
} from './command-reference.ts';

/** Escapes for the characters that roff would interpret, or would typeset as a different glyph. */
const ESCAPES: Readonly<Record<string, string>> = {
  '\\': '\\e',
  '-': '\\-',
  "'": '\\(aq',
  '`': '\\(ga',
  '^': '\\(ha',
  '~': '\\(ti',
  '"': '\\(dq',
};

/** Escapes text so that roff prints it literally, and reads no part of it as a request, an escape or a quote. */
export const roff = (text: string): string =>
  text
    .replace(/[\\\-'`^~"]/gu, (special) => ESCAPES[special] ?? special)
    .replace(/[^\x20-\x7e]/gu, (character) => {
      const code = character.codePointAt(0)?.toString(16).toUpperCase().padStart(4, '0');
      return `\\[u${code}]`;
    })
    .replace(/^\./u, '\\&.');

const bold = (text: string): string => `\\fB${roff(text)}\\fR`;

/** Wraps a paragraph into short input lines, because linters for man pages warn about long ones. */
const prose = (text: string): readonly string[] => wrapWords(text, 60).map(roff);

const items = (rows: readonly Row[]): readonly string[] =>
  rows.flatMap(([term, description]) => ['.TP', bold(term), ...prose(description)]);

const exampleLines = (examples: readonly Row[]): readonly string[] =>
  examples.flatMap(([line, purpose]) => [
    '.PP',
    `${roff(purpose)}:`,
    '.PP',
    '.RS 4',
    '.EX',
    roff(line),
    '.EE',
    '.RE',
  ]);

const chapter = ({ name, spec, flags, sections, without }: CommandReference): readonly string[] => [
  `.SS ${roff(name)}`,
  `${bold(spec.usage)}: ${roff(spec.help)}.`,
  ...items(flags),
  ...sections.flatMap(({ title, rows, after }) => [
    '.PP',
    `${roff(title)}:`,
    ...items(rows),
    ...(after === undefined ? [] : ['.PP', ...prose(after)]),
  ]),
  ...exampleLines(spec.examples),
  ...(spec.exits === undefined ? [] : ['.PP', 'Exit codes:', ...items(spec.exits)]),
  ...(without.length === 0
    ? []
    : [
        '.PP',
        'Does not accept:',
        ...without.map((flag, index) => `${bold(`--${flag}`)}${index + 1 < without.length ? ',' : '.'}`),
      ]),
];

const withDefaults = { mode: { readOnly: false, source: 'live' } } as const;

const keyRow = (binding: Binding): Row => [
  binding.chords.map((chord) => chordLabel(chord)).join(', ') || (bindingLabel(withDefaults, binding) ?? ''),
  withKeyLabels(withDefaults, binding.help),
];

/** The key bindings that work in the tree, which is the console's first view. */
const HOME_KEYS = BINDINGS.filter(({ scopes }) => scopes.includes('view') || scopes.includes('tree'));

const DESCRIPTION = [
  'plasmatop is a terminal console for a cluster of systemd services. It checks the health endpoints of every node and reads systemd over SSH. It names the one cause behind many failures and what that means for users. It restarts services over SSH, after showing exactly what will happen.',
  'Without a command it opens the console. Other commands print the status once, wait for a condition, run actions from a script, or print journals and the audit. --nodes works without a configuration. "plasmatop demo" simulates a cluster on this host.',
] as const;

const { version } = JSON.parse(readFileSync(new URL('../package.json', import.meta.url), 'utf8')) as {
  readonly version: string;
};

/** The whole of man/plasmatop.1. */
export const manPage = async (): Promise<string> => {
  const references = await commandReferences();
  const lines = [
    '.\\" Generated from src/commands/ and the key table by scripts/generate-command-docs.ts.',
    `.TH PLASMATOP 1 "" "plasmatop ${version}" "User Commands"`,
    '.SH NAME',
    'plasmatop \\- watch a cluster of systemd services, find the cause, act over SSH',
    '.SH SYNOPSIS',
    ...references.flatMap(({ spec }, index) => [...(index === 0 ? [] : ['.br']), bold(spec.usage)]),
    '.SH DESCRIPTION',
    ...prose(DESCRIPTION[0]),
    '.PP',
    ...prose(DESCRIPTION[1]),
    '.SH OPTIONS',
    'Every command accepts these, unless it says otherwise:',
    ...items(everywhereRows),
    '.PP',
    'Commands that watch a cluster also accept:',
    ...items(nodesRows),
    '.SH COMMANDS',
    ...references.flatMap(chapter),
    '.SH KEYS',
    'These keys work in the tree, the first view of the console.',
    'Other views have more keys: press ? there.',
    ...items(HOME_KEYS.map(keyRow)),
    '.SH EXIT STATUS',
    ...items(exitCodes),
    '.SH ENVIRONMENT',
    ...items(ENVIRONMENT),
    '.SH FILES',
    ...items(FILES),
    '.SH SEE ALSO',
    ['systemctl(1)', 'journalctl(1)', 'ssh(1)', 'ssh_config(5)', 'sudoers(5)']
      .map((page) => page.replace(/^([a-z_]+)/u, (name) => bold(name)))
      .join(',\n'),
    '.PP',
    ...prose(
      'The pages in docs/ of the package: guide.md, keys.md, actions.md, configuration.md, settings.md, topology.md, scripts.md, security.md, rights.md, limits.md.',
    ),
  ];
  return `${lines.join('\n')}\n`;
};
