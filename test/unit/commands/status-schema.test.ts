/** Checks that the published JSON Schema of `status --json` is up to date. */

import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { statusJsonSchema } from '../../../scripts/generate-status-schema.ts';

test('docs/status.schema.json matches the generated schema', () => {
  const file = readFileSync(new URL('../../../docs/status.schema.json', import.meta.url), 'utf8');
  expect(JSON.parse(file), 'run npm run generate').toEqual(JSON.parse(JSON.stringify(statusJsonSchema())));
});
