/**
 * Tests the diagnostics collector on this machine over a real sshd. The service listens only on loopback, and its
 * check results are simulated.
 */

import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { expect, it, onTestFinished, vi } from 'vitest';
import { systemClock } from '../../../../src/lib/clock.ts';
import { diagnosticsCollector } from '../../../../src/observe/processes/diagnostics.ts';
import { FEW_SESSIONS } from '../../../../src/observe/ssh/session-limit.ts';
import { collectorOn } from '../../../helpers/collector.ts';
import { openSshPool } from '../../../helpers/ssh-pool.ts';
import { startSshd } from '../../../helpers/sshd.ts';
import { missingToolReason } from '../../../helpers/tool.ts';
import { topologyFromYaml } from '../../../unit/diagnose/shop.ts';
import {
  afterPolls,
  evaluateWorld,
  failingProbe,
  makeUnit,
  withObservations,
  withSnapshot,
  worldWithNodes,
} from '../../../unit/diagnose/world.ts';

it.runIf(['sshd', 'ss'].every((name) => missingToolReason(name) === undefined))(
  'collects diagnostics only during a fault, caches them, and clears them after recovery',
  async () => {
    const server = createServer((socket) => socket.destroy()).listen(0, '127.0.0.1');
    await once(server, 'listening');
    onTestFinished(() => void server.close());
    const { port } = server.address() as AddressInfo;
    const sshd = await startSshd();
    onTestFinished(sshd.close);
    const connection = { ...openSshPool(sshd.configFile).connection };
    const runLineSpy = vi.spyOn(connection, 'runLine');
    const topology = topologyFromYaml(
      `{ name: c, services: [{ name: api, unit: api.service, checks: [{ id: up, kind: tcp, port: ${port} }] }] }`,
    );
    const initialWorld = withObservations(worldWithNodes(1, undefined, topology), [
      { kind: 'connection', node: 'node01', connection: { state: 'up', sinceMs: 0 } },
    ]);
    const withRunningUnit = (world: typeof initialWorld) =>
      withSnapshot(world, 'node01', [makeUnit('api', { invocation: 'a1' })]);
    const healthyWorld = withRunningUnit(afterPolls(initialWorld, 3));
    const failingWorld = withRunningUnit(
      afterPolls(healthyWorld, 4, (_, atMs) => failingProbe(atMs, 'refused')),
    );
    let monotonicMs = 0;
    const runCollector = collectorOn(diagnosticsCollector, connection, {
      clock: { ...systemClock, now: () => failingWorld.nowMs, monotonic: () => monotonicMs },
    });
    const collectFor = (world: typeof initialWorld) => runCollector({ cluster: evaluateWorld(world) });

    expect(await collectFor(healthyWorld)).toBeUndefined();
    const response = (await collectFor(failingWorld)) ?? { instances: [] };
    expect(response.instances).toMatchObject([{ sockets: [{ port, address: '127.0.0.1', waiting: 0 }] }]);
    const diagnosedWorld = withObservations(failingWorld, [
      { kind: 'diagnostics', node: 'node01', response },
    ]);
    expect(evaluateWorld(diagnosedWorld).causes).toMatchObject([{ kind: 'loopback-only' }]);
    await collectFor(diagnosedWorld);
    expect(runLineSpy).toHaveBeenCalledTimes(1);
    // A failed refresh keeps the previous result.
    monotonicMs += 10_000;
    runLineSpy.mockResolvedValueOnce({ ok: false, failure: FEW_SESSIONS, sent: false, durationMs: 0 });
    expect(await collectFor(diagnosedWorld)).toEqual(response);
    expect(await collectFor(healthyWorld)).toEqual({ instances: [] });
    expect(runLineSpy).toHaveBeenCalledTimes(2);
  },
);
