/** Tests that a cached verdict expires together with the systemd snapshot on which it is based. */

import { expect, it } from 'vitest';
import { SNAPSHOT_FRESH_MS } from '../../../../src/model/unit-state.ts';
import { topologyOf } from '../shop.ts';
import { instanceIn, judged, later, looked, round, rounds, unit, worldWithTopology } from '../world.ts';

it('does not keep a healthy verdict once the snapshot behind it is too old', () => {
  const topology = topologyOf(`
name: test
services:
  - { name: worker, unit: worker.service }
  - { name: web, unit: web.service, checks: [{ id: port, kind: tcp, port: 80 }] }
`);
  const polled = looked(rounds(worldWithTopology(topology, { nodes: 1 }), 6), 'node01', [
    unit('worker'),
    unit('web'),
  ]);
  // The checks of web keep the node reachable, so that only the age of the snapshot changes.
  const world = round(polled, undefined, SNAPSHOT_FRESH_MS);
  expect(judged(world).instances.get('worker@node01')?.verdict).toBe('ok');
  expect(instanceIn(later(world, 1), 'worker@node01').verdict).toBe('unknown');
});
