/** Instances that run now, and would not come back. */
import { describe, expect, test } from 'vitest';
import { planAction } from '../../../../src/act/plan/plan.ts';
import { cluesOf } from '../../../../src/diagnose/clues/clues.ts';
import { reasonText } from '../../../../src/diagnose/reasons/text.ts';
import { startWarning } from '../../../../src/diagnose/steps/start-warnings.ts';
import type { Cluster } from '../../../../src/model/cluster.ts';
import type { UnitManifest } from '../../../../src/model/manifest.ts';
import type { Change } from '../../../../src/model/node-changes.ts';
import type { UnitFacts } from '../../../../src/model/observation.ts';
import { topologyOf } from '../shop.ts';
import { activeFor, judged, looked, nodeName, START, seen, unit, worldOf } from '../world.ts';

const topology = topologyOf(
  '{ name: x, services: [{ name: web, unit: web.service, impact: [{ severity: lost, text: No pages }] }] }',
);

type Node = { unit?: Partial<UnitFacts>; manifest?: Partial<UnitManifest>; changes?: readonly Change[] };

const clusterOf = (...nodes: readonly Node[]): Cluster =>
  judged(
    nodes.reduce(
      (world, { unit: facts, manifest, changes = [] }, index) => {
        const node = nodeName(index + 1);
        return seen(looked(world, node, [unit('web', activeFor(600_000, 0, facts))]), [
          { kind: 'connection', node, connection: { state: 'up', sinceMs: START } },
          {
            kind: 'manifest',
            node,
            response: { atMs: START, units: [{ unit: 'web.service', parts: [], ...manifest }] },
          },
          { kind: 'changes', node, response: { atMs: START, hasJournal: true, changes } },
        ]);
      },
      worldOf(nodes.length, undefined, topology),
    ),
  );

const rowOf = (cluster: Cluster): string => reasonText(cluster.instances.get('web@node01')?.reason);
const restart = (cluster: Cluster) =>
  planAction({
    cluster,
    sudo: false,
    verb: 'restart',
    target: { kind: 'instance', service: 'web', node: 'node01' },
  });

const failed = { active: 'failed', sub: 'failed', result: 'exit-code' };
const program = (hash?: string) => ({ parts: [{ path: '/bin/web', role: 'program' as const, hash }] });
const inOpt: Node = {
  manifest: { parts: [{ path: '/opt/web.conf', role: 'configuration', changedMs: START - 9000 }] },
};
const edited = (agoMs: number, hash?: string): Node => ({
  manifest: { parts: [{ path: '/etc/web.conf', role: 'configuration', hash }] },
  changes: [{ kind: 'file', path: '/etc/web.conf', atMs: START - agoMs }],
});

describe('a file with which a peer fails to start', () => {
  const replaced = {
    manifest: { parts: program('a1').parts.map((part) => ({ ...part, isNewer: true as const })) },
  };

  test('is a warning in the row, under the cause and in the question, and a yes is not enough', () => {
    const cluster = clusterOf(replaced, { unit: failed, manifest: program('a1') });
    const warning = 'will not start again: node02 fails with the same new web';
    expect(rowOf(cluster)).toBe(warning);
    expect(cluster.causes.flatMap((cause) => cluesOf(cause, cluster))).toContainEqual({
      label: 'warning',
      grade: 'inferred',
      text: `web on node01 ${warning}`,
    });
    expect(startWarning([restart(cluster)], cluster)).toBe(`web on node01: ${warning}`);
    expect(
      restart(clusterOf(replaced, { unit: failed, manifest: program('a1') }, replaced)).confirmationText,
    ).toBe('web');
    expect(
      restart(clusterOf(replaced, { unit: failed, manifest: program('b2') }, replaced)).confirmationText,
    ).toBeUndefined();
  });

  test.each([
    ['the same hash', [edited(9000, 'a1'), { ...edited(9000, 'a1'), unit: failed }], true],
    [
      'a peer that was killed',
      [edited(9000, 'a1'), { ...edited(9000, 'a1'), unit: { ...failed, result: 'oom-kill' } }],
      false,
    ],
    ['no hash, and the same time', [edited(9000), { ...edited(20_000), unit: failed }], true],
    ['a file that only the manifest dates', [inOpt, { ...inOpt, unit: failed }], true],
    ['no hash, and another time', [edited(9000), { ...edited(900_000), unit: failed }], false],
    ['a process that is newer', [edited(900_000, 'a1'), { ...edited(9000, 'a1'), unit: failed }], false],
    [
      'a third that runs with it',
      [edited(9000, 'a1'), { ...edited(9000, 'a1'), unit: failed }, edited(900_000, 'a1')],
      false,
    ],
  ])('with %s', (_, nodes, isWarned) => {
    expect(rowOf(clusterOf(...nodes)).includes('web.conf')).toBe(isWarned);
  });
});

test('a program that is gone is a note in the header', () => {
  const { headline } = clusterOf({ manifest: { ...program(), isProgramMissing: true } }, {});
  expect(headline.cause).toBe('web on node01 · will not start again: /bin/web is gone');
  const asked = seen(looked(worldOf(1, undefined, topology), 'node01', [unit('web', { invocation: 'a' })]), [
    {
      kind: 'manifest',
      node: 'node01',
      response: {
        atMs: START,
        units: [{ unit: 'web.service', invocation: 'a', ...program(), isProgramMissing: true }],
      },
    },
  ]);
  expect(rowOf(judged(asked))).toContain('is gone');
  expect(rowOf(judged(looked(asked, 'node01', [unit('web', { invocation: 'b' })])))).toBe('');
});

test('a disabled unit is a note in the header, unless something else starts it', () => {
  const disabled = { unitFile: 'disabled' };
  expect(clusterOf({ unit: disabled }, {}).headline.cause).toBe(
    'web on node01 · disabled: will not start at boot',
  );
  expect(rowOf(clusterOf({ unit: disabled }, { unit: disabled }))).toBe('');
  expect(rowOf(clusterOf({ unit: { ...disabled, triggers: [{ unit: 'web.socket' }] } }, {}))).toBe('');
});

test('a running unit whose file and program were both removed has a warning, and is not called healthy', () => {
  const cluster = clusterOf({
    unit: { load: 'not-found' },
    manifest: { ...program(), isProgramMissing: true },
  });
  expect(cluster.warnings).toMatchObject([{ kind: 'unit-file' }]);
  expect(cluster.headline.verdict).toBe('degraded');
});

test('a service that was killed by different signals on two nodes has two causes', () => {
  const killed = (exitCode: number) => ({ unit: { ...failed, result: 'signal', exitHow: 2, exitCode } });
  expect(clusterOf(killed(9), killed(11)).causes).toHaveLength(2);
  expect(clusterOf(killed(9), killed(9)).causes).toHaveLength(1);
});
