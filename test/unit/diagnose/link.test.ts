/** Tests which faults are merged into one cause, and which fault explains another. */
import { expect, it } from 'vitest';
import { subjectName } from '../../../src/model/finding.ts';
import { topologyFromYaml } from './shop.ts';
import {
  afterPolls,
  evaluateWorld,
  failingProbe,
  makeUnit,
  NODE_CLOCK_MS,
  unhealthyResponse,
  withObservations,
  withSnapshot,
  worldWithTopology,
} from './world.ts';

/** A healthy cluster of this many nodes, each of which runs these services. */
const worldWith = (nodes: number, ...services: readonly { name: string; [key: string]: unknown }[]) => {
  const withUnits = services.map((service) => ({ ...service, unit: `${service.name}.service` }));
  return afterPolls(
    worldWithTopology(topologyFromYaml(JSON.stringify({ name: 'test', services: withUnits })), { nodes }),
    6,
  );
};

/** A unit that exited with code 1 this many ms before the snapshot. */
const failedAgo = (name: string, ms: number) =>
  makeUnit(name, {
    active: 'failed',
    sub: 'failed',
    result: 'exit-code',
    exitCode: 1,
    inactiveEnterMs: NODE_CLOCK_MS - ms,
    stateChangeMs: NODE_CLOCK_MS - ms,
  });

it.each([
  [2000, 1],
  [600_000, 2],
])(
  'merges equal failures on one node only if they are close in time: %d ms apart gives %d causes',
  (apartMs, count) => {
    const world = worldWith(1, { name: 'mail' }, { name: 'web' });
    const units = [failedAgo('mail', 1000), failedAgo('web', 1000 + apartMs)];
    expect(evaluateWorld(withSnapshot(world, 'node01', units)).causes).toHaveLength(count);
  },
);

it.each([
  [{ needs: ['other'] }, 1],
  [{}, 0],
])(
  'blames a failed unit for failing requests only if their service needs it: %j gives %d causes',
  (needs, count) => {
    const units = [failedAgo('other', 1000), makeUnit('web')];
    const world = withSnapshot(worldWith(1, { name: 'other' }, { name: 'web', ...needs }), 'node01', units);
    const atMs = world.nowMs;
    const failures = [
      { path: '', outcome: '502', count: 20, sinceMs: atMs, lastMs: atMs, novelty: 'new' } as const,
    ];
    const response = [
      { unit: 'web.service', atMs, perSecond: 5, failedShare: 0.9, failures, workingPaths: [] },
    ];
    const { findings } = evaluateWorld(
      withObservations(world, [
        { kind: 'connection', node: 'node01', connection: { state: 'up', sinceMs: atMs } },
        { kind: 'traffic', node: 'node01', response },
      ]),
    );
    expect(findings.find((one) => one.kind === 'failing-requests')?.causedBy).toHaveLength(count);
  },
);

it('blames all three quorum members if one refuses connections and the other two report themselves unhealthy', () => {
  const checks = [{ id: 'role', kind: 'http', port: 80, fields: [{ name: 'role', role: 'member-role' }] }];
  const world = afterPolls(worldWith(3, { name: 'db', quorum: {}, checks }), 10, ({ node }, atMs) =>
    node === 'node03' ? failingProbe(atMs, 'refused') : unhealthyResponse(atMs, {}),
  );
  const blamed = evaluateWorld(world).causes.flatMap(({ subjects }) => subjects.map(subjectName));
  expect(blamed.toSorted()).toEqual(['db@node01', 'db@node02', 'db@node03']);
});
