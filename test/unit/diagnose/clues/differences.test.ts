/**
 * Tests the clue that says how a failing instance (fiberlb on node03) differs from its healthy peers in files and
 * package versions. Each table row ends with the manifests of node01, node02 and node03.
 */

import { describe, expect, it } from 'vitest';
import { differencesOf } from '../../../../src/diagnose/clues/differences.ts';
import { unitOn } from '../../../../src/model/lookup.ts';
import type { ManifestPart, UnitManifest } from '../../../../src/model/manifest.ts';
import { failedProbeResult, NOW_MS, sampleStore } from '../../../helpers/sample-cluster.ts';

/** The files and the package of the unit on one node; undefined if the node has not reported them. */
type NodeManifest = (Partial<UnitManifest> & { atMs?: number }) | undefined;

/** The first difference that is reported when fiberlb fails on node03, given one manifest for each node. */
const differenceClue = (...manifests: readonly NodeManifest[]): string | undefined => {
  const store = sampleStore('healthy');
  const checks = [...store.getState().facts.checks.keys()].filter((id) => id.startsWith('fiberlb@node03'));
  for (const nowMs of [NOW_MS + 1, NOW_MS + 2, NOW_MS + 3]) {
    const result = failedProbeResult(nowMs, 'refused', 'connection refused');
    store.dispatch({
      kind: 'observed',
      nowMs,
      observations: checks.map((check) => ({ kind: 'probe', check, result })),
    });
  }
  const observations = manifests.flatMap((manifest, index) => {
    const node = `node0${index + 1}`;
    const { invocation } = unitOn(store.getState(), node, 'fiberlb.service') ?? {};
    const response = {
      atMs: manifest?.atMs ?? NOW_MS + 4,
      units: [{ unit: 'fiberlb.service', invocation, parts: [], ...manifest }],
    };
    return manifest ? [{ kind: 'manifest', node, response } as const] : [];
  });
  store.dispatch({ kind: 'observed', nowMs: NOW_MS + 4, observations });
  const { cluster } = store.getState();
  expect(cluster.causes.map(({ where }) => where)).toEqual(['fiberlb on node03']);
  return cluster.causes.map((cause) => differencesOf(cause, cluster)[0]?.text)[0];
};

const withFile = (
  path: string,
  hash?: string,
  role: ManifestPart['role'] = 'configuration',
): NodeManifest => ({
  parts: [{ path, role, hash }],
});
const configWithHash = (hash?: string): NodeManifest => withFile('/etc/lb/lb.conf', hash);
const withDropIn = withFile('/etc/systemd/system/fiberlb.service.d/override.conf', undefined, 'drop-in');
const withVersion = (number: string): NodeManifest => ({ package: { name: 'lb', version: number } });
const withProgram = withFile('/usr/bin/lb', 'a', 'program');
const runsReplacedProgram: NodeManifest = {
  parts: [{ path: '/usr/bin/lb', role: 'program', isNewer: true }],
};

describe('the difference between a failing instance and its healthy peers', () => {
  it.each<[string, ...NodeManifest[]]>([
    ['only node03 has override.conf', {}, {}, withDropIn],
    ['node03 has override.conf, unlike node02', undefined, {}, withDropIn],
    ['lb.conf differs on node03', configWithHash('a'), configWithHash('a'), configWithHash('b')],
    ['only node03 lacks lb.conf', configWithHash('a'), configWithHash('a'), {}],
    [
      'only node03 lacks the program lb',
      withProgram,
      withProgram,
      { ...withProgram, isProgramMissing: true },
    ],
    [
      'node03 has lb 1.24.0, the others 1.22.1',
      withVersion('1.22.1'),
      withVersion('1.22.1'),
      withVersion('1.24.0'),
    ],
    ['the program lb differs on node03', withProgram, withProgram, withFile('/usr/bin/lb', 'b', 'program')],
    ['node03 still runs the old program', {}, {}, runsReplacedProgram],
    ['the others still run the old program', runsReplacedProgram, runsReplacedProgram, {}],
  ])(
    'a failing instance whose files or package differ from its healthy peers gets a clue that names the difference: "%s"',
    (text, ...manifests) => expect(differenceClue(...manifests)).toBe(text),
  );

  it.each<[string, ...NodeManifest[]]>([
    ['a file that differs between all nodes', configWithHash('a'), configWithHash('b'), configWithHash('c')],
    ['a file that differs from that of one peer', undefined, configWithHash('a'), configWithHash('b')],
    ['an unreadable file', configWithHash('a'), configWithHash('a'), configWithHash()],
    ['a file that was not listed', configWithHash('a'), configWithHash('a'), { isPartial: true }],
    [
      'a file with the name of its node',
      withFile('/etc/node01.pem', 'a'),
      withFile('/etc/node02.pem', 'b'),
      withFile('/etc/node03.pem', 'c'),
    ],
    [
      'a path that has the name of one node by chance',
      ...Array(3).fill(withFile('/etc/lb/node03.conf', 'a')),
    ],
    ['a manifest from before the fault', {}, {}, { ...withDropIn, atMs: NOW_MS - 600_000 }],
    ['the program of an earlier run', {}, {}, { ...runsReplacedProgram, invocation: 'earlier' }],
    ['a drop-in that a healthy node also has', withDropIn, {}, withDropIn],
  ])(
    'a failing instance gets no clue from an inconclusive comparison with its healthy peers: %s',
    (_, ...manifests) => expect(differenceClue(...manifests)).toBeUndefined(),
  );
});
