/** Validates values against the published JSON Schemas, with another library than the one that generated them. */
import { readFileSync } from 'node:fs';
import { isIPv4 } from 'node:net';
import { Ajv } from 'ajv';
import { Ajv2020 } from 'ajv/dist/2020.js';

// An unknown keyword is an error in the schema.
const options = {
  allErrors: true,
  strictSchema: true,
  strictTuples: true,
  allowUnionTypes: true,
  formats: { ipv4: isIPv4 },
} as const;

/** The schemas of configuration files use the draft that editors support best. */
const DRAFTS = { plasmatop: Ajv, topology: Ajv, status: Ajv2020 } as const;

/** Returns a function that lists the errors of a value against docs/NAME.schema.json, one line each. */
export const createSchemaValidator = (name: keyof typeof DRAFTS): ((value: unknown) => readonly string[]) => {
  const file = new URL(`../../docs/${name}.schema.json`, import.meta.url);
  const validate = new DRAFTS[name](options).compile(JSON.parse(readFileSync(file, 'utf8')));
  return (value) => {
    if (validate(value)) return [];
    return (validate.errors ?? []).map(({ instancePath, message = '' }) => `${instancePath}: ${message}`);
  };
};
