import { query } from 'jsonpath-rfc9535';
import { expect, test } from 'vitest';
import { topologyOf } from '../../diagnose/shop.ts';

const load = (name: string) => () => {
  const check = { id: 'health', kind: 'http', port: 80, fields: [{ name, role: 'info' }] };
  return topologyOf(
    JSON.stringify({ name: 'shop', services: [{ name: 'api', unit: 'api.service', checks: [check] }] }),
  );
};

test('a path that the library would misread is refused, for as long as it does', () => {
  const path = '$[?@.a && @.b && @.c]';
  expect(query([{ a: 1, b: 1 }], path)).toHaveLength(1);
  expect(load(path)).toThrow(/joins three conditions.*put two of them in brackets/su);
});

test.each(['$[?(@.a && @.b) && @.c]', '$[?@.a && @.b || @.c && @.d]', "$[?@.a && @.b == '&&'][?@.c && @.d]"])(
  '%s is accepted',
  (path) => expect(load(path)).not.toThrow(),
);
