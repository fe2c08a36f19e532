/**
 * Tests the interval in which a fault is said to have begun, for a service with a main check and a rarely polled
 * secondary check.
 */

import { expect, it } from 'vitest';
import { topologyOf } from './shop.ts';
import { fail, judged, later, pass, round, rounds, seen, worldWithTopology } from './world.ts';

it('dates a fault by the main check, although the last answer of a secondary one is older', () => {
  const baseTopology = topologyOf(`
name: t
services:
  - name: s
    unit: s.service
    checks: [{ id: health, kind: http, port: 80, path: /health }, { id: metrics, kind: http, port: 80, path: /metrics }]`);
  const services = baseTopology.services.map((service) => ({
    ...service,
    checks: service.checks.map((check) =>
      check.id === 'metrics' ? { ...check, isSecondary: true, intervalMs: 14_000 } : check,
    ),
  }));
  let world = later(round(worldWithTopology({ ...baseTopology, services }, { nodes: 3 })), 12_000);
  const mainCheck = world.targets[0]!;
  const lastGoodMs = world.nowMs;
  world = seen(world, [{ kind: 'probe', check: mainCheck.id, result: pass(mainCheck, lastGoodMs) }]);
  world = rounds(world, 3, ({ node }, atMs) => (node === mainCheck.node ? fail(atMs, 'status') : undefined));
  expect(judged(world).findings[0]?.changeInterval).toEqual({ fromMs: lastGoodMs, toMs: lastGoodMs + 2000 });
});
