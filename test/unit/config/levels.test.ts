/** Tests the levels that no topology file describes. */
import { expect, it } from 'vitest';
import { topologyOf } from '../diagnose/shop.ts';

it('does not attribute the dependencies of one service to its whole level', () => {
  const { levels } = topologyOf(`name: t
services:
  - { name: db, unit: db.service }
  - { name: containerd, unit: containerd.service }
  - { name: pooler, unit: pooler.service, needs: [db] }
  - { name: docker, unit: docker.service, needs: [containerd] }`);
  expect(levels).toEqual([1, 2].map((number) => ({ number, title: '', description: '' })));
});
