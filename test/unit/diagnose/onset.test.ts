/**
 * Tests the interval in which a fault is said to have begun, for a service with a main check and a rarely polled
 * secondary check.
 */

import { expect, it } from 'vitest';
import { topologyFromYaml } from './shop.ts';
import {
  advanceClock,
  afterPoll,
  afterPolls,
  evaluateWorld,
  failingProbe,
  passingProbe,
  withObservations,
  worldWithTopology,
} from './world.ts';

it('dates the start of a fault after the last pass of the main check, not after the older pass of a rarely polled secondary check', () => {
  const baseTopology = topologyFromYaml(`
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
  let world = advanceClock(afterPoll(worldWithTopology({ ...baseTopology, services }, { nodes: 3 })), 12_000);
  const mainCheck = world.targets[0]!;
  const lastGoodMs = world.nowMs;
  world = withObservations(world, [
    { kind: 'probe', check: mainCheck.id, result: passingProbe(mainCheck, lastGoodMs) },
  ]);
  world = afterPolls(world, 3, ({ node }, atMs) =>
    node === mainCheck.node ? failingProbe(atMs, 'status') : undefined,
  );
  expect(evaluateWorld(world).findings[0]?.changeInterval).toEqual({
    fromMs: lastGoodMs,
    toMs: lastGoodMs + 2000,
  });
});
