/**
 * Lists every field and every fixed value that the schemas of the stored data allow, including those that no lab
 * happens to produce. As a program, it prints the list of the checkout in its argument.
 */

import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import type * as z from 'zod';

/** The file and the export of each schema. If one moves, change its entry, and keep its name. */
const SCHEMAS: Readonly<Record<string, readonly [file: string, name: string]>> = {
  topology: ['model/topology-schema.ts', 'topologySchema'],
  inventory: ['model/inventory-schema.ts', 'inventorySchema'],
  options: ['model/cluster-schema.ts', 'evaluationOptionsSchema'],
  zone: ['history/recording/zone.ts', 'zoneSchema'],
  facts: ['history/recording/schema/facts.ts', 'factsSchema'],
  memory: ['history/recording/schema/facts.ts', 'memorySchema'],
  rollout: ['history/recording/schema/facts.ts', 'rolloutSchema'],
  observation: ['model/observation.ts', 'observationSchema'],
  event: ['model/cluster-schema.ts', 'eventSchema'],
  action: ['model/action.ts', 'actionSchema'],
  services: ['discovery/memory.ts', 'memorySchema'],
  history: ['model/service-history.ts', 'serviceHistorySchema'],
};

/**
 * The keys are `.name` for an optional field, `.name!` for a required one, `[]` for the items of a list, `[0]` for one
 * of a tuple, `*` for the values of a record, `=value` for a fixed value, and `<kind>` for one variant of a union.
 */
export type FieldTree = { readonly [step: string]: FieldTree };

type JsonSchema = z.core.JSONSchema.JSONSchema;

const asSchemas = (value: unknown): readonly JsonSchema[] =>
  [value].flat().filter((one): one is JsonSchema => typeof one === 'object' && one !== null);

/** The first field with only one value tells the variants of a union apart. */
const variantOf = ({ properties = {} }: JsonSchema): unknown =>
  asSchemas(Object.values(properties)).find((property) => 'const' in property)?.const;

type Branch = readonly [step: string, tree: FieldTree];

const merged = (branches: readonly Branch[]): FieldTree =>
  Object.fromEntries(
    [...Map.groupBy(branches, ([step]) => step)].map(([step, same]) => [
      step,
      merged(same.flatMap(([, tree]) => Object.entries(tree))),
    ]),
  );

const branchesOf = (schema: JsonSchema): readonly Branch[] => {
  const { properties = {}, required = [], anyOf = [], oneOf = [], allOf = [] } = schema;
  const below = (step: string, value: unknown): readonly Branch[] =>
    asSchemas(value).map((inner) => [step, merged(branchesOf(inner))]);
  const values = 'const' in schema ? [schema.const] : (schema.enum ?? []);
  return [
    ...Object.entries(properties).flatMap(([name, inner]) =>
      below(`.${name}${required.includes(name) ? '!' : ''}`, inner),
    ),
    ...below('[]', schema.items),
    ...(schema.prefixItems ?? []).flatMap((inner, index) => below(`[${index}]`, inner)),
    ...below('*', schema.additionalProperties),
    ...values.map((value): Branch => [`=${value}`, {}]),
    ...[...anyOf, ...oneOf, ...allOf].flatMap((variant) =>
      variantOf(variant) === undefined ? branchesOf(variant) : below(`<${variantOf(variant)}>`, variant),
    ),
  ];
};

/** `load` imports a file of src/. */
export const storedFields = async (
  load: (file: string) => Promise<Readonly<Record<string, z.ZodType>>>,
): Promise<FieldTree> => {
  const branches: Branch[] = [];
  for (const [name, [file, exportName]] of Object.entries(SCHEMAS)) {
    const schema = (await load(file))[exportName];
    if (schema === undefined) throw new Error(`${file} does not export ${exportName}`);
    branches.push([name, merged(branchesOf(schema.toJSONSchema({ io: 'input', unrepresentable: 'any' })))]);
  }
  return merged(branches);
};

if (import.meta.main) {
  const [, , checkout = '.'] = process.argv;
  const fields = await storedFields((file) => import(pathToFileURL(join(checkout, 'src', file)).href));
  console.log(JSON.stringify(fields));
}
