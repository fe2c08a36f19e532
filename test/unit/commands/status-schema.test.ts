/** Checks that the published JSON Schema of `status --json` is up to date. */

import { readFileSync } from 'node:fs';
import { expect, expectTypeOf, test } from 'vitest';
import type { z } from 'zod';
import { statusJsonSchema } from '../../../scripts/generate-status-schema.ts';
import type { statusSchema } from '../../../scripts/status-schema.ts';
import type { StatusDocument } from '../../../src/commands/status/json.ts';

test('docs/status.schema.json matches the generated schema', () => {
  const file = readFileSync(new URL('../../../docs/status.schema.json', import.meta.url), 'utf8');
  expect(JSON.parse(file), 'run npm run generate').toEqual(JSON.parse(JSON.stringify(statusJsonSchema())));
});

/** The union of all paths through a JSON type, each with its value, such as ".nodes.verdict=ok". */
type Paths<T> = T extends readonly (infer Element)[]
  ? Paths<Element>
  : T extends object
    ? { [Key in keyof T & string]: `.${Key}${Paths<T[Key]>}` }[keyof T & string]
    : T extends number
      ? ' is a number'
      : `=${Extract<T, string | boolean | null>}`;

// `npm run typecheck` enforces this. Validating examples would miss the fields that no example contains.
test('the schema allows every field and value that the type of the status document can hold', () => {
  // The types are wider than the data: no step suggests a custom command, a drain or an undrain, and a deliberate
  // mount is no node's fault.
  type Impossible =
    | '.next.action.verb=run'
    | '.next.action.verb=drain'
    | '.next.action.verb=undrain'
    | '.nodes.hostFaults.isDeliberate=true';
  type Undocumented = Exclude<Paths<StatusDocument>, Paths<z.infer<typeof statusSchema>>>;
  expectTypeOf<Undocumented>().toEqualTypeOf<Impossible>();
});
