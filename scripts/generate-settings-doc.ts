/** Writes docs/settings.md from the schema of plasmatop.yaml; a test fails when the file is stale. */
import { writeFileSync } from 'node:fs';
import { type ConfigBlock, type ConfigKey, configBlocks } from './config-settings.ts';
import type { JsonSchema } from './file-schemas.ts';

const INTRODUCTION = `This page lists every setting of \`plasmatop.yaml\`. [Configuration](configuration.md) explains where the file goes, and has a complete example.

- A name such as \`poll.interval\` means the key \`interval\` in the block \`poll\`. \`nodes[]\` stands for one entry of the list \`nodes\`, and \`NAME\` for the name of a service.
- A duration is written like \`500ms\`, \`2s\` or \`1h30m\`, and can be at most 24 hours. A number without a unit means milliseconds.
- A relative file name starts at the directory of \`plasmatop.yaml\`, and \`~/\` starts at your home directory.
- "This host" is the host on which plasmatop runs.`;

const code = (text: string): string => `\`${text}\``;

const TYPES: Readonly<Record<string, string>> = {
  array: 'list',
  object: 'mapping',
  boolean: 'boolean',
  integer: 'number',
};

const typeOf = ({ enum: choices, type, title = '', anyOf, oneOf }: JsonSchema): string => {
  if (choices !== undefined) return choices.map((choice) => code(String(choice))).join(', ');
  if (['duration', 'file', 'URL'].includes(title)) return title;
  if (oneOf !== undefined) return 'mapping';
  if (anyOf?.some((one) => typeof one === 'object' && one.const === false)) return 'text, or `false`';
  return TYPES[String(type)] ?? 'text';
};

/** Matches the parts of a plain-text description that are formatted as code. */
const LITERALS =
  /\b(?:changes: true|(?:true|false)(?=:)|(?:ssh|tls|poll)\.[a-zA-Z]+|PLASMATOP_[A-Z_]+|this-host|plasmacloud|found(?= discovers|,))|--[a-z-]+|\$[\w/.]*\w|ssh:\/\/\S*\w|\{node\}|@TAG|\*/gu;

const markdown = (text: string): string =>
  text.replace(LITERALS, code).replace(/\b[a-z-]+\.md\b/gu, (page) => `[${page}](${page})`);

const exampleOf = ({ name, example }: ConfigKey): string =>
  example === undefined ? '' : ` Example: ${code(`${name}: ${example}`)}`;

const row = (path: string, key: ConfigKey): string => {
  const { about, needed, schema, default: value } = key;
  // A default that depends on other settings is the last sentence of the description.
  const [description = '', dependent] = about.split(' Default: ');
  const fallback = needed ? '*required*' : markdown(dependent?.replace(/\.$/u, '') ?? 'none');
  const cells = [
    code(path),
    typeOf(schema),
    value === undefined ? fallback : code(value),
    `${markdown(description)}${exampleOf(key)}`,
  ];
  return `| ${cells.join(' | ')} |`;
};

const table = ({ path, keys }: ConfigBlock): string =>
  [
    '| Setting | Type | Default | Description |',
    '|---|---|---|---|',
    ...keys.map((key) => row(path === '' ? key.name : `${path}.${key.name}`, key)),
  ].join('\n');

/** The whole of docs/settings.md. */
export const settingsDocument = (): string => {
  const [top, ...blocks] = configBlocks();
  const topKeys = top?.keys ?? [];
  const blockOf = ({ name }: ConfigKey) => blocks.find(({ path }) => path.split(/[.[]/u)[0] === name);
  const sections = topKeys.flatMap((key) => {
    const block = blockOf(key);
    if (block === undefined) return [];
    return [`## ${key.name}`, `${markdown(key.about)}${exampleOf(key)}`, table(block)];
  });
  return `${[
    '# Settings',
    '<!-- Written by npm run generate. -->',
    INTRODUCTION,
    '## General settings',
    table({ path: '', keys: topKeys.filter((key) => blockOf(key) === undefined) }),
    ...sections,
  ].join('\n\n')}\n`;
};

if (import.meta.main) writeFileSync(new URL('../docs/settings.md', import.meta.url), settingsDocument());
