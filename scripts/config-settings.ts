/** Lists the settings of plasmatop.yaml, as its JSON Schema describes them. */
import { inlineYaml } from '../src/config/topology/parse-yaml.ts';
import { fileSchemas, type JsonSchema } from './file-schemas.ts';

export type ConfigKey = {
  /** The name without its block: `interval`. */
  readonly name: string;
  /** The description from the schema. */
  readonly about: string;
  /** Whether the key is required. */
  readonly needed: boolean;
  readonly schema: JsonSchema;
  /** The default value, as YAML on one line. */
  readonly default?: string;
  /** An example value, as YAML on one line. */
  readonly example?: string;
};

export type ConfigBlock = {
  /** `poll`; `nodes[]` for the items of a list; empty for the top level. */
  readonly path: string;
  readonly keys: readonly ConfigKey[];
};

const isSchema = (schema: unknown): schema is JsonSchema => typeof schema === 'object' && schema !== null;

const keyOf = (name: string, schema: JsonSchema, needed: boolean): ConfigKey => {
  const [example] = schema.examples ?? [];
  return {
    name,
    about: schema.description ?? '',
    needed,
    schema,
    ...(schema.default === undefined ? {} : { default: inlineYaml(schema.default) }),
    ...(example === undefined ? {} : { example: inlineYaml(example) }),
  };
};

const schemasOf = (properties: JsonSchema['properties']): (readonly [string, JsonSchema])[] =>
  Object.entries(properties ?? {}).flatMap(([name, schema]) =>
    isSchema(schema) ? [[name, schema] as const] : [],
  );

/** The block of a schema and its inner blocks, outermost first. */
const blocksOf = (path: string, schema: JsonSchema): ConfigBlock[] => {
  if (schema.anyOf !== undefined) return schema.anyOf.filter(isSchema).flatMap((one) => blocksOf(path, one));
  if (isSchema(schema.items)) return blocksOf(`${path}[]`, schema.items);
  if (isSchema(schema.additionalProperties)) return blocksOf(`${path}.NAME`, schema.additionalProperties);
  if (schema.properties === undefined) return [];
  const entries = schemasOf(schema.properties);
  const keys = entries.map(([name, value]) => keyOf(name, value, schema.required?.includes(name) ?? false));
  return [
    { path, keys },
    ...entries.flatMap(([name, value]) => blocksOf(path === '' ? name : `${path}.${name}`, value)),
  ];
};

/** Every block of plasmatop.yaml with its keys, in the order of the schema. */
export const configBlocks = (): ConfigBlock[] => blocksOf('', fileSchemas.config());
