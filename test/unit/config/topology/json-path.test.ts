/**
 * Tests the validation of JSONPath field names in a topology. The JSONPath library ignores the third condition of `a
 * && b && c`, so such paths are refused. The first test fails once the library is fixed.
 */
import { query } from 'jsonpath-rfc9535';
import { expect, test } from 'vitest';
import { topologyFromYaml } from '../../diagnose/shop.ts';

const loaderWithField = (name: string) => () => {
  const check = { id: 'health', kind: 'http', port: 80, fields: [{ name, role: 'info' }] };
  return topologyFromYaml(
    JSON.stringify({ name: 'shop', services: [{ name: 'api', unit: 'api.service', checks: [check] }] }),
  );
};

test('refuses a JSONPath filter with three chained && conditions, which the library evaluates wrongly', () => {
  const path = '$[?@.a && @.b && @.c]';
  expect(query([{ a: 1, b: 1 }], path)).toHaveLength(1);
  expect(loaderWithField(path)).toThrow(/joins three conditions.*put two of them in brackets/su);
});

test.each(['$[?(@.a && @.b) && @.c]', '$[?@.a && @.b || @.c && @.d]', "$[?@.a && @.b == '&&'][?@.c && @.d]"])(
  'accepts the JSONPath %s',
  (path) => expect(loaderWithField(path)).not.toThrow(),
);
