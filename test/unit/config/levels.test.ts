/** Tests the levels (dependency tiers of services) that are generated if a topology file defines none. */
import { expect, it } from 'vitest';
import { topologyFromYaml } from '../diagnose/shop.ts';

it('generates dependency levels with an empty title and description if the topology defines none', () => {
  const { levels } = topologyFromYaml(`name: t
services:
  - { name: db, unit: db.service }
  - { name: containerd, unit: containerd.service }
  - { name: pooler, unit: pooler.service, needs: [db] }
  - { name: docker, unit: docker.service, needs: [containerd] }`);
  expect(levels).toEqual([1, 2].map((number) => ({ number, title: '', description: '' })));
});
