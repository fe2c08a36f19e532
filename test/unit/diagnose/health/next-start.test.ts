/**
 * Tests the warnings about an instance that runs now but would fail at its next start, for example because its
 * program is gone or a peer fails with the same changed file. The only service is web.
 */

import { describe, expect, test } from 'vitest';
import { planAction } from '../../../../src/act/plan/plan.ts';
import { cluesOf } from '../../../../src/diagnose/clues/clues.ts';
import { reasonText } from '../../../../src/diagnose/reasons/text.ts';
import { startWarning } from '../../../../src/diagnose/steps/start-warnings.ts';
import type { Cluster } from '../../../../src/model/cluster.ts';
import type { UnitManifest } from '../../../../src/model/manifest.ts';
import type { Change } from '../../../../src/model/node-changes.ts';
import type { UnitFacts } from '../../../../src/model/observation.ts';
import { topologyFromYaml } from '../shop.ts';
import {
  activeFor,
  evaluateWorld,
  makeUnit,
  nodeName,
  START_MS,
  withObservations,
  withSnapshot,
  worldWithTopology,
} from '../world.ts';

const topology = topologyFromYaml(
  '{ name: x, services: [{ name: web, unit: web.service, impact: [{ severity: lost, text: No pages }] }] }',
);

type NodeSetUp = {
  unit?: Partial<UnitFacts>;
  manifest?: Partial<UnitManifest>;
  changes?: readonly Change[];
  errors?: readonly string[];
};

/** Evaluates one node for each argument. By default, web has been running there for ten minutes. */
const clusterOf = (...nodes: readonly NodeSetUp[]): Cluster =>
  evaluateWorld(
    nodes.reduce(
      (world, { unit: facts, manifest, changes = [], errors = [] }, index) => {
        const node = nodeName(index + 1);
        return withObservations(withSnapshot(world, node, [makeUnit('web', activeFor(600_000, 0, facts))]), [
          { kind: 'connection', node, connection: { state: 'up', sinceMs: START_MS } },
          {
            kind: 'manifest',
            node,
            response: { atMs: START_MS, units: [{ unit: 'web.service', parts: [], ...manifest }] },
          },
          { kind: 'changes', node, response: { atMs: START_MS, hasJournal: true, changes } },
          {
            kind: 'log',
            node,
            dropped: 0,
            lines: errors.map((text) => ({
              unit: 'web.service',
              atMs: START_MS,
              priority: 3,
              from: 'unit',
              invocation: 'a',
              text,
            })),
          },
        ]);
      },
      worldWithTopology(topology, { nodes: nodes.length }),
    ),
  );

const reasonOnNode01 = (cluster: Cluster): string => reasonText(cluster.instances.get('web@node01')?.reason);
const planRestartOnNode01 = (cluster: Cluster) =>
  planAction({
    cluster,
    sudo: false,
    verb: 'restart',
    target: { kind: 'instance', service: 'web', node: 'node01' },
  });

const failed = { active: 'failed', sub: 'failed', result: 'exit-code' };
const programWithHash = (hash?: string) => ({
  parts: [{ path: '/bin/web', role: 'program' as const, hash }],
});
const configDatedByManifest: NodeSetUp = {
  manifest: { parts: [{ path: '/opt/web.conf', role: 'configuration', changedMs: START_MS - 9000 }] },
};
/** A node whose /etc/web.conf was edited this long ago, and has this hash. */
const configEditedAgo = (agoMs: number, hash?: string): NodeSetUp => ({
  manifest: { parts: [{ path: '/etc/web.conf', role: 'configuration', hash }] },
  changes: [{ kind: 'file', path: '/etc/web.conf', atMs: START_MS - agoMs }],
});

describe('a running instance whose peer fails to start with the same changed file', () => {
  const programReplaced = {
    manifest: { parts: programWithHash('a1').parts.map((part) => ({ ...part, isNewer: true as const })) },
  };

  test('when a peer fails with the same new program, a running instance is marked "will not start again" and needs a typed name to restart', () => {
    const cluster = clusterOf(programReplaced, { unit: failed, manifest: programWithHash('a1') });
    const warning = 'will not start again: node02 fails with the same new web';
    expect(reasonOnNode01(cluster)).toBe(warning);
    expect(cluster.causes.flatMap((cause) => cluesOf(cause, cluster))).toContainEqual({
      label: 'warning',
      grade: 'inferred',
      text: `web on node01 ${warning}`,
    });
    expect(startWarning([planRestartOnNode01(cluster)], cluster)).toBe(`web on node01: ${warning}`);
    expect(
      planRestartOnNode01(
        clusterOf(programReplaced, { unit: failed, manifest: programWithHash('a1') }, programReplaced),
      ).confirmationText,
    ).toBe('web');
    expect(
      planRestartOnNode01(
        clusterOf(programReplaced, { unit: failed, manifest: programWithHash('b2') }, programReplaced),
      ).confirmationText,
    ).toBeUndefined();
  });

  test('of several new files, the warning names the one that the error of the peer names', () => {
    const parts = ['/etc/upload.conf', '/etc/web.conf'].map(
      (path) => ({ path, role: 'configuration', hash: path, isNewer: true }) as const,
    );
    const peer = { unit: { ...failed, invocation: 'a' }, manifest: { parts } };
    const errors = ['unknown directive "lisen" in /etc/web.conf:12'];
    expect(reasonOnNode01(clusterOf({ manifest: { parts } }, peer))).toMatch(/same new upload\.conf$/u);
    expect(reasonOnNode01(clusterOf({ manifest: { parts } }, { ...peer, errors }))).toMatch(
      /same new web\.conf$/u,
    );
  });

  test.each([
    ['gets a warning if the peer has the same version', '2.0', true],
    ['gets no warning if the peer has another version', '2.1', false],
  ])(
    'when a peer fails after a package upgrade, the versions are compared: a running instance %s',
    (_, peerVersion, isWarned) => {
      const upgradedTo = (version: string): NodeSetUp => ({
        manifest: { ...programWithHash(), package: { name: 'web', version } },
        changes: [{ kind: 'package', name: 'web', from: '1.0', to: version, atMs: START_MS - 9000 }],
      });
      const cluster = clusterOf(upgradedTo('2.0'), { ...upgradedTo(peerVersion), unit: failed });
      expect(cluster.instances.get('web@node01')?.reason?.kind === 'next-start').toBe(isWarned);
    },
  );

  test.each([
    [
      'both files have the same hash',
      [configEditedAgo(9000, 'a1'), { ...configEditedAgo(9000, 'a1'), unit: failed }],
      true,
    ],
    [
      'the peer was killed for lack of memory',
      [
        configEditedAgo(9000, 'a1'),
        { ...configEditedAgo(9000, 'a1'), unit: { ...failed, result: 'oom-kill' } },
      ],
      false,
    ],
    [
      'both files changed at about the same time',
      [configEditedAgo(9000), { ...configEditedAgo(20_000), unit: failed }],
      true,
    ],
    [
      'only the manifest has the time of the change',
      [configDatedByManifest, { ...configDatedByManifest, unit: failed }],
      true,
    ],
    [
      'the files changed at different times',
      [configEditedAgo(9000), { ...configEditedAgo(900_000), unit: failed }],
      false,
    ],
    [
      'the instance started after the change',
      [configEditedAgo(900_000, 'a1'), { ...configEditedAgo(9000, 'a1'), unit: failed }],
      false,
    ],
    [
      'a third node already runs with the file',
      [
        configEditedAgo(9000, 'a1'),
        { ...configEditedAgo(9000, 'a1'), unit: failed },
        configEditedAgo(900_000, 'a1'),
      ],
      false,
    ],
  ])(
    'a running instance gets a warning exactly if the file change that broke a peer is likely to break its own next start: %s',
    (_, nodes, isWarned) => {
      expect(reasonOnNode01(clusterOf(...nodes)).includes('web.conf')).toBe(isWarned);
    },
  );
});

test('the header warns of a running unit whose executable was deleted', () => {
  const { headline } = clusterOf({ manifest: { ...programWithHash(), isProgramMissing: true } }, {});
  expect(headline.cause).toBe('web on node01 · will not start again: /bin/web is gone');
  const withMissingProgram = withObservations(
    withSnapshot(worldWithTopology(topology, { nodes: 1 }), 'node01', [makeUnit('web', { invocation: 'a' })]),
    [
      {
        kind: 'manifest',
        node: 'node01',
        response: {
          atMs: START_MS,
          units: [{ unit: 'web.service', invocation: 'a', ...programWithHash(), isProgramMissing: true }],
        },
      },
    ],
  );
  expect(reasonOnNode01(evaluateWorld(withMissingProgram))).toContain('is gone');
  expect(
    reasonOnNode01(
      evaluateWorld(withSnapshot(withMissingProgram, 'node01', [makeUnit('web', { invocation: 'b' })])),
    ),
  ).toBe('');
});

test('the header warns of a disabled unit, unless a socket starts it or it is disabled on all nodes', () => {
  const disabled = { unitFile: 'disabled' };
  expect(clusterOf({ unit: disabled }, {}).headline.cause).toBe(
    'web on node01 · disabled: will not start at boot (:enable)',
  );
  expect(reasonOnNode01(clusterOf({ unit: disabled }, { unit: disabled }))).toBe('');
  expect(reasonOnNode01(clusterOf({ unit: { ...disabled, triggers: [{ unit: 'web.socket' }] } }, {}))).toBe(
    '',
  );
});

test('a running unit whose file and program were both removed has a warning, and is not called healthy', () => {
  const cluster = clusterOf({
    unit: { load: 'not-found' },
    manifest: { ...programWithHash(), isProgramMissing: true },
  });
  expect(cluster.warnings).toMatchObject([{ kind: 'unit-problem' }]);
  expect(cluster.headline.verdict).toBe('degraded');
});

test('a service that was killed by different signals on two nodes has two causes', () => {
  const killed = (exitCode: number) => ({ unit: { ...failed, result: 'signal', execMainCode: 2, exitCode } });
  expect(clusterOf(killed(9), killed(11)).causes).toHaveLength(2);
  expect(clusterOf(killed(9), killed(9)).causes).toHaveLength(1);
});
