/**
 * A compile-time test: the schema of recorded facts must have the same fields as the hand-written type ClusterFacts.
 */
import { expect, test } from 'vitest';
import type { StoredFacts } from '../../../../src/history/recording/schema/facts.ts';
import type { ClusterFacts } from '../../../../src/model/cluster.ts';

/** The type with every optional field required and nothing read-only. */
type Shape<T> = T extends string | number | boolean | null
  ? T
  : T extends ReadonlyMap<infer K, infer V>
    ? { readonly key: Shape<K>; readonly value: Shape<V> }
    : T extends readonly (infer Item)[]
      ? { readonly items: Shape<Item> }
      : { readonly [Key in keyof T]-?: Shape<Exclude<T[Key], undefined>> };

type IsSame<One, Type> = [Shape<One>, Shape<Type>] extends [Shape<Type>, Shape<One>] ? true : false;

test('the recording schema has every field of ClusterFacts', () => {
  const hasSameFields: IsSame<Omit<StoredFacts, 'checks'>, Omit<ClusterFacts, 'checks'>> = true;
  expect(hasSameFields).toBe(true);
});
