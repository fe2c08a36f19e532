/** Lists the names that users type or that their scripts read, from the tables and schemas of the program. */
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { ValueType } from '../../src/commands/command-line/flags.ts';
import { COMMANDS, type CommandName, loadCommand } from '../../src/commands/command-line/list.ts';
import { allFlags } from '../../src/commands/command-line/parse.ts';
import { METRICS, type Metric } from '../../src/commands/metrics/table.ts';
import { BINDINGS } from '../../src/state/keys/bindings.ts';
import { chordLabel } from '../../src/state/keys/chords.ts';
import { isFixed, remappable } from '../../src/state/keys/remap.ts';
import { fileSchemas, type JsonSchema } from '../file-schemas.ts';
import { jsonFields } from './json-fields.ts';

type Names = readonly string[];

const choicesOf = (type: ValueType<unknown> | undefined): Names =>
  typeof type?.completions === 'object' ? type.completions : [];

/** `plasmatop maintenance`, and `plasmatop maintenance add`. */
const commandNames = async (name: CommandName): Promise<Names> => {
  const { args } = await loadCommand(name);
  const subcommands = choicesOf(args?.first ?? args?.type);
  return [name, ...subcommands.map((word) => `${name} ${word}`)].map((line) => `plasmatop ${line}`);
};

/** `plasmatop logs --boot`, `plasmatop logs -b`, and `plasmatop watch --view tree`. */
const flagNames = async (name: CommandName): Promise<Names> =>
  Object.entries(allFlags(await loadCommand(name)))
    .flatMap(([flag, { short, type }]) => [
      `--${flag}`,
      ...(short === undefined ? [] : [`-${short}`]),
      ...choicesOf(type).map((value) => `--${flag} ${value}`),
    ])
    .map((flag) => `plasmatop ${name} ${flag}`);

/** The paths below a value, such as `.nodes[].via`, and the words that a key can hold: `.via=ssh`. */
const pathsOf = (schema: JsonSchema['items']): Names => {
  if (Array.isArray(schema)) return schema.flatMap(pathsOf);
  if (typeof schema !== 'object') return [];
  const { properties = {}, items, additionalProperties, anyOf = [], oneOf = [] } = schema;
  const below = (step: string, inner: JsonSchema['items']): Names =>
    pathsOf(inner).map((path) => `${step}${path}`);
  return [
    ...[schema.enum, schema.const].flat().flatMap((word) => (typeof word === 'string' ? `=${word}` : [])),
    ...[...anyOf, ...oneOf].flatMap(pathsOf),
    ...below('[]', items),
    ...below('.NAME', additionalProperties),
    ...Object.entries(properties).flatMap(([key, inner]) => [`.${key}`, ...below(`.${key}`, inner)]),
  ];
};

const keysOf = (schema: JsonSchema): Names => pathsOf(schema).map((path) => path.slice(1));

/** The variables that the program reads from `env`, and those that it sets for the notification command. */
const environmentNames = (): Names =>
  globSync(join(import.meta.dirname, '../../src/**/*.{ts,tsx}')).flatMap(
    (file) => readFileSync(file, 'utf8').match(/(?<=\benv\.)[A-Z_]+\b|\bPLASMATOP_[A-Z_]+(?=: )/gu) ?? [],
  );

/** `plasmatop_ssh_state`, `plasmatop_ssh_state{node}`, and `plasmatop_ssh_state{state="up"}`. */
const metricNames = ([name, { labels, states = [] }]: readonly [string, Metric]): Names => [
  name,
  ...labels.map((label) => `${name}{${label}}`),
  ...states.map((state) => `${name}{${labels.at(-1)}="${state}"}`),
];

const ofAllCommands = async (namesOf: (name: CommandName) => Promise<Names>): Promise<Names> =>
  (await Promise.all(COMMANDS.map(namesOf))).flat();

/** The function that lists each kind of name. A release has one file for each kind. */
export const PROGRAM_NAMES = {
  commands: () => ofAllCommands(commandNames),
  flags: () => ofAllCommands(flagNames),
  'palette-commands': () =>
    BINDINGS.filter((binding) => !isFixed(binding)).map(({ title }) => `:${title.split(' (')[0]}`),
  'key-names': () => remappable(BINDINGS).map((command) => `keys.${command}`),
  'default-keys': () => BINDINGS.flatMap(({ chords }) => chords.map((chord) => chordLabel(chord))),
  settings: () => keysOf(fileSchemas.config()),
  'topology-keys': () => keysOf(fileSchemas.topology()),
  environment: environmentNames,
  'json-fields': jsonFields,
  metrics: () => Object.entries<Metric>(METRICS).flatMap(metricNames),
} satisfies Record<string, () => Names | Promise<Names>>;
