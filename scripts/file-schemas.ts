/** Converts the schemas of plasmatop.yaml and of topology files to JSON Schema, for editors and other tools. */
import * as z from 'zod';
import { configSchema } from '../src/config/schema.ts';
import { topologySchema } from '../src/config/topology/schema.ts';

export type JsonSchema = z.core.JSONSchema.BaseSchema;

/** The newest draft that common YAML language servers support completely. */
const TARGET = 'draft-7';

/** Removes JavaScript's own limits, which zod adds to every whole number without a limit. */
const withoutNumberLimits = (schema: JsonSchema): void => {
  if (schema.minimum === Number.MIN_SAFE_INTEGER) delete schema.minimum;
  if (schema.maximum === Number.MAX_SAFE_INTEGER) delete schema.maximum;
};

/**
 * zod omits defaults and examples of transformed values, because there they would describe the result. Here they
 * describe the written value, so they are added again.
 */
const withAbout = (schema: JsonSchema, about: z.GlobalMeta | undefined): void => {
  if (about?.default !== undefined) schema.default = about.default;
  // The keys of a block have their own.
  else if (JSON.stringify(schema.default) === '{}') delete schema.default;
  if (Array.isArray(about?.examples)) schema.examples = about.examples;
};

/** Allows a block or, in its place, the single value that can stand for it. */
const withShorthand = (schema: JsonSchema): void => {
  const { shorthand, ...block } = schema;
  if (typeof shorthand !== 'string') return;
  const word = block.properties?.[shorthand];
  if (typeof word !== 'object') return;
  for (const key of Object.keys(schema)) delete schema[key];
  schema.anyOf = [word, block];
};

/** The JSON Schema for a file that `schema` reads, before any transformation. */
const jsonSchemaOf = (schema: z.ZodType, title: string, description: string): JsonSchema => {
  const { $schema, ...rest } = z.toJSONSchema(schema, {
    io: 'input',
    target: TARGET,
    override: ({ zodSchema, jsonSchema }) => {
      withAbout(jsonSchema, z.globalRegistry.get(zodSchema));
      withoutNumberLimits(jsonSchema);
      withShorthand(jsonSchema);
    },
  });
  return { $schema, title, description, ...rest };
};

export const fileSchemas = {
  config: () => jsonSchemaOf(configSchema, 'plasmatop.yaml', 'The configuration of plasmatop.'),
  topology: () =>
    jsonSchemaOf(topologySchema, 'A plasmatop topology', 'The services of a cluster and their dependencies.'),
} as const satisfies Record<string, () => JsonSchema>;
