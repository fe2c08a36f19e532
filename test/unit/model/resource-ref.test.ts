/** Tests the parsing of row ids, such as `instance:iam@node01`, into resource references and action targets. */
import { describe, expect, test } from 'vitest';
import { parseResourceRef, splitInstanceId } from '../../../src/model/resource-ref.ts';
import { subjectOf, targetOf } from '../../../src/state/subjects.ts';

describe('a row id', () => {
  test.each([
    ['instance:chainfire@node02', { kind: 'instance', service: 'chainfire', node: 'node02' }],
    ['step:flaredb-cluster-join@node03', { kind: 'step', step: 'flaredb-cluster-join', node: 'node03' }],
    ['node:node01', { kind: 'node', node: 'node01' }],
    ['service:iam', { kind: 'service', service: 'iam' }],
    ['level:2', { kind: 'level', level: 2 }],
    ['event:12', undefined],
    ['instance:chainfire', undefined],
    ['', undefined],
  ])(
    'a row id that names a resource is parsed into a reference, and any other id yields undefined: %s',
    (id, ref) => {
      expect(parseResourceRef(id)).toEqual(ref);
    },
  );

  test('the row id of an instance, a step or a node converts to an action target and back', () => {
    for (const id of ['instance:chainfire@node02', 'step:join@node03', 'node:node01']) {
      const target = targetOf(id);
      expect(target && subjectOf(target)).toBe(id);
    }
    expect(targetOf('service:iam')).toBeUndefined();
  });
});

test('an id without an @ has a name but no node', () => {
  expect(splitInstanceId('chainfire@node02')).toEqual({ name: 'chainfire', node: 'node02' });
  expect(splitInstanceId('node02')).toEqual({ name: 'node02', node: '' });
});
