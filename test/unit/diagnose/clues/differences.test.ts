import { describe, expect, it } from 'vitest';
import { differencesOf } from '../../../../src/diagnose/clues/differences.ts';
import { unitOn } from '../../../../src/model/lookup.ts';
import type { ManifestPart, UnitManifest } from '../../../../src/model/manifest.ts';
import { failed, NOW_MS, sampleStore } from '../../../helpers/sample-cluster.ts';

type Made = (Partial<UnitManifest> & { atMs?: number }) | undefined;

/** The clue when fiberlb fails on node03. A node without a manifest has not answered. */
const clue = (...made: readonly Made[]): string | undefined => {
  const store = sampleStore('healthy');
  const checks = [...store.getState().facts.checks.keys()].filter((id) => id.startsWith('fiberlb@node03'));
  for (const nowMs of [NOW_MS + 1, NOW_MS + 2, NOW_MS + 3]) {
    const result = failed(nowMs, 'refused', 'connection refused');
    store.dispatch({
      kind: 'observed',
      nowMs,
      observations: checks.map((check) => ({ kind: 'probe', check, result })),
    });
  }
  const observations = made.flatMap((one, index) => {
    const node = `node0${index + 1}`;
    const { invocation } = unitOn(store.getState(), node, 'fiberlb.service') ?? {};
    const response = {
      atMs: one?.atMs ?? NOW_MS + 4,
      units: [{ unit: 'fiberlb.service', invocation, parts: [], ...one }],
    };
    return one ? [{ kind: 'manifest', node, response } as const] : [];
  });
  store.dispatch({ kind: 'observed', nowMs: NOW_MS + 4, observations });
  const { cluster } = store.getState();
  expect(cluster.causes.map(({ where }) => where)).toEqual(['fiberlb on node03']);
  return cluster.causes.map((cause) => differencesOf(cause, cluster)[0]?.text)[0];
};

const file = (path: string, hash?: string, role: ManifestPart['role'] = 'configuration'): Made => ({
  parts: [{ path, role, hash }],
});
const conf = (hash?: string): Made => file('/etc/lb/lb.conf', hash);
const dropIn = file('/etc/systemd/system/fiberlb.service.d/override.conf', undefined, 'drop-in');
const version = (number: string): Made => ({ package: { name: 'lb', version: number } });
const program = file('/usr/bin/lb', 'a', 'program');
const old: Made = { parts: [{ path: '/usr/bin/lb', role: 'program', isNewer: true }] };

describe('the odd one out', () => {
  it.each<[string, ...Made[]]>([
    ['only node03 has override.conf', {}, {}, dropIn],
    ['node03 has override.conf, unlike node02', undefined, {}, dropIn],
    ['lb.conf differs on node03', conf('a'), conf('a'), conf('b')],
    ['only node03 lacks lb.conf', conf('a'), conf('a'), {}],
    ['only node03 lacks the program lb', program, program, { ...program, isProgramMissing: true }],
    ['node03 has lb 1.24.0, the others 1.22.1', version('1.22.1'), version('1.22.1'), version('1.24.0')],
    ['the others still run the old program', old, old, {}],
  ])('says: %s', (text, ...made) => expect(clue(...made)).toBe(text));

  it.each<[string, ...Made[]]>([
    ['a file that differs between all nodes', conf('a'), conf('b'), conf('c')],
    ['a file that differs from that of one peer', undefined, conf('a'), conf('b')],
    ['a file that may not be read', conf('a'), conf('a'), conf()],
    ['a file that was not listed', conf('a'), conf('a'), { isPartial: true }],
    [
      'a file with the name of its node',
      file('/etc/node01.pem', 'a'),
      file('/etc/node02.pem', 'b'),
      file('/etc/node03.pem', 'c'),
    ],
    ['a path that has the name of one node by chance', ...Array(3).fill(file('/etc/lb/node03.conf', 'a'))],
    ['an answer from before the fault', {}, {}, { ...dropIn, atMs: NOW_MS - 600_000 }],
    ['the program of an earlier run', {}, {}, { ...old, invocation: 'earlier' }],
    ['what a healthy node has, too', dropIn, {}, dropIn],
  ])('is not told by %s', (_, ...made) => expect(clue(...made)).toBeUndefined());
});
