/** Tests that a recording keeps what an evaluation remembers, so that a past moment is diagnosed as it was live. */

import { expect, it } from 'vitest';
import { momentsOf } from '../../../../src/history/recording/play.ts';
import type { Observation, UnitFacts } from '../../../../src/model/observation.ts';
import { topologyFromYaml } from '../../diagnose/shop.ts';
import { makeUnit, START_MS, worldWithTopology } from '../../diagnose/world.ts';
import { linesOf, recordBatches } from './record-batches.ts';

const DB = 'postgresql@17-main.service';
const topology = topologyFromYaml(`name: t\nservices: [{ name: db, unit: ${DB}, replication: async }]`);

const member = (
  atMs: number,
  node: string,
  state: 'leader' | 'follower' | Partial<UnitFacts>,
): Observation[] => {
  const isRunning = typeof state === 'string';
  const units = [makeUnit(DB, { invocation: 'a1', ...(!isRunning && state) })];
  return [
    { kind: 'units', node, snapshot: { atMs, units } },
    { kind: 'titles', node, response: isRunning ? [{ unit: DB, invocation: 'a1', role: state }] : [] },
  ];
};

it('a past moment knows which member was the primary, although that had stopped before', () => {
  const failed = { active: 'failed', sub: 'failed', result: 'signal' };
  const batches = (['leader', failed, failed] as const).map((primary, index) => {
    const nowMs = START_MS + 2000 * (index + 1);
    return {
      nowMs,
      observations: [...member(nowMs, 'node01', primary), ...member(nowMs, 'node02', 'follower')],
    };
  });
  const { live, files } = recordBatches(worldWithTopology(topology, { nodes: 2 }), batches);
  const [past] = momentsOf(linesOf(files[0] ?? ''), START_MS + 6000);
  expect(past?.cluster.instances.get('db@node01')?.fixedRole).toBe('primary');
  expect(past?.cluster.headline).toEqual(live.at(-1)?.cluster.headline);
});
