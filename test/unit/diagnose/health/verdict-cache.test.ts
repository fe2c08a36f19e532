/** Tests that a cached verdict expires together with the systemd snapshot on which it is based. */

import { expect, it } from 'vitest';
import { SNAPSHOT_FRESH_MS } from '../../../../src/model/unit-state.ts';
import { topologyFromYaml } from '../shop.ts';
import {
  advanceClock,
  afterPoll,
  afterPolls,
  evaluateWorld,
  instanceStateIn,
  makeUnit,
  withSnapshot,
  worldWithTopology,
} from '../world.ts';

it('does not keep a healthy verdict once the snapshot behind it is too old', () => {
  const topology = topologyFromYaml(`
name: test
services:
  - { name: worker, unit: worker.service }
  - { name: web, unit: web.service, checks: [{ id: port, kind: tcp, port: 80 }] }
`);
  const polled = withSnapshot(afterPolls(worldWithTopology(topology, { nodes: 1 }), 6), 'node01', [
    makeUnit('worker'),
    makeUnit('web'),
  ]);
  // The checks of web keep the node reachable, so that only the age of the snapshot changes.
  const world = afterPoll(polled, undefined, SNAPSHOT_FRESH_MS);
  expect(evaluateWorld(world).instances.get('worker@node01')?.verdict).toBe('ok');
  expect(instanceStateIn(advanceClock(world, 1), 'worker@node01').verdict).toBe('unknown');
});
