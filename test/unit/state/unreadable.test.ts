/** An observation at which the judge itself fails makes its node unknown, and nothing else. */
import { expect, it } from 'vitest';
import { checkSchema } from '../../../src/config/topology/schema.ts';
import { interpretResponse } from '../../../src/facts/health-response.ts';
import type { Observation, ProbeResult } from '../../../src/model/observation.ts';
import { createStoreFrom, dispatchObserved } from '../../../src/state/store.ts';
import { failed, NOW_MS, sampleStore } from '../../helpers/sample-cluster.ts';

const nowMs = NOW_MS + 100;

/** Stands for any fault of ours that only one answer brings out. */
const trap = <T extends object>(value: T, key: string): T =>
  Object.defineProperty({ ...value }, key, {
    enumerable: true,
    get: () => {
      throw new Error('out of range');
    },
  });

const setUp = () => {
  const store = createStoreFrom(sampleStore('healthy').getState());
  const { checks, units } = store.getState().facts;
  const probe = (instance: string, result: (last: ProbeResult) => ProbeResult): readonly Observation[] =>
    [...checks.values()].flatMap(({ target, last }) =>
      target.instance === instance && last ? [{ kind: 'probe', check: target.id, result: result(last) }] : [],
    );
  const down = probe('k8shost@node01', () => failed(nowMs, 'refused', 'refused'));
  const verdicts = () =>
    [...store.getState().cluster.instances.values()].flatMap(({ id, verdict }) =>
      verdict === 'ok' ? [] : [`${id} ${verdict}`],
    );
  return { store, units, probe, verdicts, down };
};

it('makes the instance of such a result unknown, says why, and judges the others', () => {
  const { store, probe, verdicts, down } = setUp();
  const odd = probe('iam@node02', (last) => trap({ ...last, atMs: nowMs }, 'response'));
  const judged = dispatchObserved(store, [...down, ...odd, ...down], { nowMs });
  expect(verdicts()).toEqual(['iam@node02 unknown', 'k8shost@node01 down']);
  const detail = 'its answer could not be read: out of range';
  expect(store.getState().cluster.instances.get('iam@node02')?.reason).toMatchObject({ detail });
  expect(judged[down.length]).toMatchObject({ result: { failure: { kind: 'unread', detail } } });
});

it('leaves out such a snapshot, says so, and judges the others', () => {
  const { store, units, verdicts, down } = setUp();
  const known = units.get('node02');
  if (known === undefined) throw new Error('the sample has no snapshot');
  const odd: Observation = { kind: 'units', node: 'node02', snapshot: trap(known, 'units') };
  expect(dispatchObserved(store, [odd, ...down, ...down], { nowMs })).toEqual([...down, ...down]);
  expect(verdicts()).toEqual(['k8shost@node01 down']);
  expect(JSON.stringify(store.getState().ui)).toContain('node02: its answer could not be read: out of range');
});

it.each(['constructor', '__proto__', 'toString'])('takes %s for a word without a role', (word) => {
  const fields = [{ name: 'leads', role: 'raft', roles: { 1: 'leader' } }];
  const spec = checkSchema.parse({ id: 'role', kind: 'http', port: 1, fields });
  const response = { kind: 'http', status: 200, body: '', json: { leads: word } } as const;
  expect(
    interpretResponse(spec, { ok: true, atMs: 0, phases: { totalMs: 1 }, response }).raft,
  ).toBeUndefined();
});
