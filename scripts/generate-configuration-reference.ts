/** Writes docs/configuration-reference.md from the schema of plasmatop.yaml; a test fails when the file is stale. */
import { writeFileSync } from 'node:fs';
import { inlineYaml } from '../src/config/topology/source.ts';
import { fileSchemas, type JsonSchema } from './file-schemas.ts';

export type ConfigKey = {
  /** The name without its block: `interval`. */
  readonly name: string;
  /** Describes the allowed values: "duration", "whole number, 1 to 20". */
  readonly kind: string;
  readonly about: string;
  readonly needed: boolean;
  /** The default value, as YAML on one line. */
  readonly default?: string;
  /** An example value, as YAML on one line. */
  readonly example?: string;
};

type ConfigBlock = {
  /** `poll`; `nodes[]` for the items of a list; empty for the top level. */
  readonly path: string;
  readonly about: string;
  readonly keys: readonly ConfigKey[];
};

const isSchema = (schema: unknown): schema is JsonSchema => typeof schema === 'object' && schema !== null;

const rangeOf = ({ minimum, maximum }: JsonSchema): string =>
  minimum !== undefined && maximum !== undefined ? `, ${minimum} to ${maximum}` : '';

/** Describes the allowed values. */
const kindOf = (schema: JsonSchema): string => {
  if (schema.title !== undefined) return schema.title;
  if (schema.enum !== undefined) return schema.enum.map(String).join(', ');
  switch (schema.type) {
    case 'boolean':
      return 'true or false';
    case 'integer':
      return `whole number${rangeOf(schema)}`;
    case 'number':
      return `number${rangeOf(schema)}`;
    case 'array':
      return isSchema(schema.items) ? `list: ${kindOf(schema.items)}` : 'list';
    case 'object':
      return 'block';
    default:
      if (schema.oneOf !== undefined) return 'block';
      return (schema.anyOf ?? []).filter(isSchema).map(kindOf).join(', or ') || 'text';
  }
};

const keyOf = (name: string, schema: JsonSchema, needed: boolean): ConfigKey => {
  const [example] = schema.examples ?? [];
  return {
    name,
    kind: kindOf(schema),
    about: schema.description ?? '',
    needed,
    ...(schema.default === undefined ? {} : { default: inlineYaml(schema.default) }),
    ...(example === undefined ? {} : { example: inlineYaml(example) }),
  };
};

const schemasOf = (properties: JsonSchema['properties']): (readonly [string, JsonSchema])[] =>
  Object.entries(properties ?? {}).flatMap(([name, schema]) =>
    isSchema(schema) ? [[name, schema] as const] : [],
  );

/** The block of a schema and its inner blocks, outermost first. */
const blocksOf = (path: string, about: string, schema: JsonSchema): ConfigBlock[] => {
  const inside = (deeper: string, value: JsonSchema): ConfigBlock[] =>
    blocksOf(deeper, value.description ?? '', value);
  if (schema.anyOf !== undefined) return schema.anyOf.filter(isSchema).flatMap((one) => inside(path, one));
  if (isSchema(schema.items)) return inside(`${path}[]`, schema.items);
  if (isSchema(schema.additionalProperties)) return inside(`${path}.NAME`, schema.additionalProperties);
  if (schema.properties === undefined) return [];
  const entries = schemasOf(schema.properties);
  const keys = entries.map(([name, value]) => keyOf(name, value, schema.required?.includes(name) ?? false));
  return [
    { path, about, keys },
    ...entries.flatMap(([name, value]) =>
      blocksOf(path === '' ? name : `${path}.${name}`, value.description ?? '', value),
    ),
  ];
};

/** Every block of plasmatop.yaml with its keys, in the order of the schema. */
export const configBlocks = (): ConfigBlock[] => blocksOf('', '', fileSchemas.config());

const FILE = new URL('../docs/configuration-reference.md', import.meta.url);

const code = (text: string): string => `\`${text}\``;
const cell = (text: string): string => text.replaceAll('|', '\\|');

const withoutIt = (key: ConfigKey): string => {
  if (key.default !== undefined) return code(key.default);
  return key.needed ? 'needed' : '';
};

const row = (key: ConfigKey): string => {
  const example = key.example === undefined ? '' : ` Example: ${code(key.example)}`;
  return `| ${[code(key.name), key.kind, withoutIt(key), `${key.about}${example}`].map(cell).join(' | ')} |`;
};

const section = ({ path, about, keys }: ConfigBlock): string => {
  const [title, text] = path === '' ? ['The file', []] : [code(path), about === '' ? [] : ['', about]];
  const table = ['| key | value | default | meaning |', '| --- | --- | --- | --- |', ...keys.map(row)];
  return [`## ${title}`, ...text, '', ...table].join('\n');
};

/** The whole document. */
export const configurationReference = (): string => {
  const head = [
    '# Every key of plasmatop.yaml',
    '',
    'Generated from `src/config/schema.ts` by `scripts/generate-configuration-reference.ts`; change the schema, not this file. [configuration.md](configuration.md) says how the file is found, has a complete example, and lists what is refused.',
    '',
    'A duration is `500ms`, `2s`, `1m`, `1h` or a number of milliseconds, at most 24h. Relative paths start at the directory of the file; `~/` is the home directory. [plasmatop.schema.json](plasmatop.schema.json) is the JSON Schema for editors.',
  ].join('\n');
  return `${[head, ...configBlocks().map(section)].join('\n\n')}\n`;
};

if (import.meta.main) writeFileSync(FILE, configurationReference());
