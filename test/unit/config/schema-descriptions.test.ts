/** Tests that the published JSON Schemas describe every field and name each of its fixed values. */
import { expect, test } from 'vitest';
import { fileSchemas, innerSchemas, type JsonSchema } from '../../../scripts/file-schemas.ts';
import { statusJsonSchema } from '../../../scripts/generate-status-schema.ts';

const fixedValues = (schema: JsonSchema): string[] =>
  [schema.const, ...(schema.enum ?? []), ...innerSchemas(schema).flatMap(fixedValues)].filter(
    (value) => typeof value === 'string',
  );

const undescribed = (schema: JsonSchema, parent = ''): string[] => [
  ...innerSchemas(schema).flatMap((inner) => undescribed(inner, parent)),
  ...Object.entries(schema.properties ?? {}).flatMap(([key, field]) => {
    const path = `${parent}.${key}`;
    if (typeof field !== 'object' || !field.description) return [path];
    const words = field.description.split(/[^\w-]+/u);
    const missingValues = fixedValues(field).filter((value) => !words.includes(value));
    return [...missingValues.map((value) => `${path}=${value}`), ...undescribed(field, path)];
  }),
];

test.each(Object.entries({ ...fileSchemas, status: statusJsonSchema }))(
  'the %s schema describes every field and value',
  (_name, generate) => {
    expect(undescribed(generate() as JsonSchema)).toEqual([]);
  },
);

test('the check for missing schema descriptions lists a field without a description and an enum value that its description omits', () => {
  const properties = { name: {}, state: { enum: ['up', 'down'], description: 'With up, it works.' } };
  expect(undescribed({ items: { properties } })).toEqual(['.name', '.state=down']);
});
