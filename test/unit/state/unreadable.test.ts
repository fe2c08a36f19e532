/** Tests that an observation which makes the evaluation throw does not affect the other observations in its batch. */

import { expect, it } from 'vitest';
import { checkSchema } from '../../../src/config/topology/schema.ts';
import { interpretResponse } from '../../../src/facts/health-response.ts';
import type { Observation, ProbeResult } from '../../../src/model/observation.ts';
import { createStoreFrom, dispatchObserved } from '../../../src/state/store.ts';
import { failedProbeResult, NOW_MS, sampleStore } from '../../helpers/sample-cluster.ts';

const nowMs = NOW_MS + 100;

/** Returns a copy that throws when `key` is read, to simulate a bug that only one response triggers. */
const withThrowingField = <T extends object>(value: T, key: string): T =>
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
  const refusedProbes = probe('k8shost@node01', () => failedProbeResult(nowMs, 'refused', 'refused'));
  const unhealthyVerdicts = () =>
    [...store.getState().cluster.instances.values()].flatMap(({ id, verdict }) =>
      verdict === 'ok' ? [] : [`${id} ${verdict}`],
    );
  return { store, units, probe, unhealthyVerdicts, refusedProbes };
};

it('a check result that throws makes its instance unknown, and the other results are still evaluated', () => {
  const { store, probe, unhealthyVerdicts, refusedProbes } = setUp();
  const unreadable = probe('iam@node02', (last) => withThrowingField({ ...last, atMs: nowMs }, 'response'));
  const applied = dispatchObserved(store, [...refusedProbes, ...unreadable, ...refusedProbes], { nowMs });
  expect(unhealthyVerdicts()).toEqual(['iam@node02 unknown', 'k8shost@node01 down']);
  const detail = 'its answer could not be read: out of range';
  expect(store.getState().cluster.instances.get('iam@node02')?.reason).toMatchObject({ detail });
  expect(applied[refusedProbes.length]).toMatchObject({
    result: { failure: { kind: 'internal-error', detail } },
  });
});

it('a snapshot that throws is dropped with a notice, and the other observations are still evaluated', () => {
  const { store, units, unhealthyVerdicts, refusedProbes } = setUp();
  const snapshot = units.get('node02');
  if (snapshot === undefined) throw new Error('the sample has no snapshot');
  const unreadable: Observation = {
    kind: 'units',
    node: 'node02',
    snapshot: withThrowingField(snapshot, 'units'),
  };
  expect(dispatchObserved(store, [unreadable, ...refusedProbes, ...refusedProbes], { nowMs })).toEqual([
    ...refusedProbes,
    ...refusedProbes,
  ]);
  expect(unhealthyVerdicts()).toEqual(['k8shost@node01 down']);
  expect(JSON.stringify(store.getState().ui)).toContain('node02: its answer could not be read: out of range');
});

it.each(['constructor', '__proto__', 'toString'])(
  'does not map the Object.prototype key %s to a Raft role',
  (roleName) => {
    const fields = [{ name: 'leads', role: 'member-role', roles: { 1: 'leader' } }];
    const spec = checkSchema.parse({ id: 'role', kind: 'http', port: 1, fields });
    const response = { kind: 'http', status: 200, body: '', json: { leads: roleName } } as const;
    expect(
      interpretResponse(spec, { ok: true, atMs: 0, phases: { totalMs: 1 }, response }).memberRole,
    ).toBeUndefined();
  },
);
