/** Tests an instance with a check that tolerates more failures than usual, on a console that opens during a fault. */
import { expect, it } from 'vitest';
import { topologyFromYaml } from '../shop.ts';
import { advanceClock, afterPolls, instanceStateIn, refuseConnections, worldWithTopology } from '../world.ts';

const TOLERANT = '{ id: backends, kind: http, port: 8404, path: /stats, fall: 6 }';

it.each([
  ['down if its other check fails too', `{ id: port, kind: tcp, port: 80 }, ${TOLERANT}`, 'down'],
  ['unknown if it has no other check', TOLERANT, 'unknown'],
])(
  'after two failures of a check with a threshold of six failures, the instance is %s',
  (_, checks, verdict) => {
    const topology = topologyFromYaml(
      `name: t\nservices: [{ name: proxy, unit: proxy.service, checks: [${checks}] }]`,
    );
    const world = afterPolls(
      advanceClock(worldWithTopology(topology, { nodes: 2 }), 60_000),
      2,
      refuseConnections('proxy@node01'),
    );
    expect(instanceStateIn(world, 'proxy@node01').verdict).toBe(verdict);
  },
);
