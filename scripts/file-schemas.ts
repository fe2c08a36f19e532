/** Converts the schemas of plasmatop.yaml and of topology files to JSON Schema, for editors and other tools. */
import { readFileSync } from 'node:fs';
import { parse } from 'yaml';
import * as z from 'zod';
import { configSchema } from '../src/config/schema.ts';
import { topologySchema } from '../src/config/topology/schema.ts';

export type JsonSchema = z.core.JSONSchema.BaseSchema;

/** The newest draft that common YAML language servers support completely. */
const TARGET = 'draft-7';

/** Removes the safe-integer bounds that zod adds to every integer without explicit bounds. */
const withoutNumberLimits = (schema: JsonSchema): void => {
  if (schema.minimum === Number.MIN_SAFE_INTEGER) delete schema.minimum;
  if (schema.maximum === Number.MAX_SAFE_INTEGER) delete schema.maximum;
};

/**
 * Restores defaults and examples. zod omits them for transformed values, because it assumes that they describe the
 * output. In these schemas they describe the input.
 */
const withMetadata = (schema: JsonSchema, metadata: z.GlobalMeta | undefined): void => {
  if (metadata?.default !== undefined) schema.default = metadata.default;
  // An empty default of a block is dropped, because its keys have their own defaults.
  else if (JSON.stringify(schema.default) === '{}') delete schema.default;
  if (Array.isArray(metadata?.examples)) schema.examples = metadata.examples;
};

/** If a block has a `shorthand` key, also allows the value of that key in place of the whole block. */
const withShorthand = (schema: JsonSchema): void => {
  const { shorthand, ...block } = schema;
  if (typeof shorthand !== 'string') return;
  const shorthandSchema = block.properties?.[shorthand];
  if (typeof shorthandSchema !== 'object') return;
  for (const key of Object.keys(schema)) delete schema[key];
  schema.anyOf = [shorthandSchema, block];
};

const DESCRIPTIONS: Record<string, Record<string, string>> = parse(
  readFileSync(new URL('topology-descriptions.yaml', import.meta.url), 'utf8'),
);

/** Returns the schemas of the alternatives, list items and mapping values of a schema. */
export const innerSchemas = ({ anyOf, oneOf, items, additionalProperties }: JsonSchema): JsonSchema[] =>
  [anyOf, oneOf, items, additionalProperties].flat().filter((inner) => typeof inner === 'object');

/** Describes the keys of a topology. Their zod schemas have no descriptions, because recordings share them. */
const addDescriptions = (schema: JsonSchema, parentKey: string): void => {
  for (const inner of innerSchemas(schema)) addDescriptions(inner, parentKey);
  for (const [key, property] of Object.entries(schema.properties ?? {})) {
    if (typeof property !== 'object') continue;
    property.description ??= DESCRIPTIONS[parentKey]?.[key];
    addDescriptions(property, key);
  }
};

/** The JSON Schema for a file that `schema` reads, before any transformation. */
const jsonSchemaOf = (schema: z.ZodType, title: string, description: string): JsonSchema => {
  const { $schema, ...rest } = z.toJSONSchema(schema, {
    io: 'input',
    target: TARGET,
    override: ({ zodSchema, jsonSchema }) => {
      withMetadata(jsonSchema, z.globalRegistry.get(zodSchema));
      withoutNumberLimits(jsonSchema);
      withShorthand(jsonSchema);
    },
  });
  addDescriptions(rest, 'topology');
  return { $schema, title, description, ...rest };
};

export const fileSchemas = {
  config: () => jsonSchemaOf(configSchema, 'plasmatop.yaml', 'The configuration of plasmatop.'),
  topology: () =>
    jsonSchemaOf(topologySchema, 'A plasmatop topology', 'The services of a cluster and their dependencies.'),
} as const satisfies Record<string, () => JsonSchema>;
