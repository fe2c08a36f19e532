import { expect, it } from 'vitest';
import { topologyOf } from './shop.ts';
import { fail, judged, later, pass, round, rounds, seen, worldOf } from './world.ts';

it('dates a fault by the main check, although the last answer of a secondary one is older', () => {
  const written = topologyOf(`
name: t
services:
  - name: s
    unit: s.service
    checks: [{ id: health, kind: http, port: 80, path: /health }, { id: metrics, kind: http, port: 80, path: /metrics }]`);
  const services = written.services.map((service) => ({
    ...service,
    checks: service.checks.map((check) =>
      check.id === 'metrics' ? { ...check, isSecondary: true, intervalMs: 14_000 } : check,
    ),
  }));
  let world = later(round(worldOf(3, undefined, { ...written, services })), 12_000);
  const main = world.targets[0]!;
  const lastGoodMs = world.nowMs;
  world = seen(world, [{ kind: 'probe', check: main.id, result: pass(main, lastGoodMs) }]);
  world = rounds(world, 3, ({ node }, atMs) => (node === main.node ? fail(atMs, 'status') : undefined));
  expect(judged(world).findings[0]?.changeInterval).toEqual({ fromMs: lastGoodMs, toMs: lastGoodMs + 2000 });
});
