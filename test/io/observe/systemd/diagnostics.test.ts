/** Collects the diagnostics of this machine, over a real sshd. */

import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { expect, it, onTestFinished, vi } from 'vitest';
import { systemClock } from '../../../../src/lib/clock.ts';
import { diagnosticsCollector } from '../../../../src/observe/processes/diagnostics.ts';
import { FEW_SESSIONS } from '../../../../src/observe/ssh/session-limit.ts';
import { collectorOn } from '../../../helpers/collector.ts';
import { linksTo } from '../../../helpers/open-links.ts';
import { startSshd } from '../../../helpers/sshd.ts';
import { toolOrSkip } from '../../../helpers/tool.ts';
import { topologyOf } from '../../../unit/diagnose/shop.ts';
import { fail, judged, looked, rounds, seen, unit, worldOf } from '../../../unit/diagnose/world.ts';

it.runIf(['sshd', 'ss'].every((name) => toolOrSkip(name) === undefined))(
  'asks once about a fault, never while all is well, and forgets the answer afterwards',
  async () => {
    const server = createServer((socket) => socket.destroy()).listen(0, '127.0.0.1');
    await once(server, 'listening');
    onTestFinished(() => void server.close());
    const { port } = server.address() as AddressInfo;
    const sshd = await startSshd();
    onTestFinished(sshd.close);
    const connection = { ...linksTo(sshd.configFile).connection };
    const sent = vi.spyOn(connection, 'runLine');
    const topology = topologyOf(
      `{ name: c, services: [{ name: api, unit: api.service, checks: [{ id: up, kind: tcp, port: ${port} }] }] }`,
    );
    const start = seen(worldOf(1, undefined, topology), [
      { kind: 'connection', node: 'node01', connection: { state: 'up', sinceMs: 0 } },
    ]);
    const running = (world: typeof start) => looked(world, 'node01', [unit('api', { invocation: 'a1' })]);
    const well = running(rounds(start, 3));
    const broken = running(rounds(well, 4, (_, atMs) => fail(atMs, 'refused')));
    let monotonicMs = 0;
    const askDiagnostics = collectorOn(diagnosticsCollector, connection, {
      clock: { ...systemClock, now: () => broken.nowMs, monotonic: () => monotonicMs },
    });
    const ask = (world: typeof start) => askDiagnostics({ cluster: judged(world) });

    expect(await ask(well)).toBeUndefined();
    const response = (await ask(broken)) ?? { instances: [], names: [] };
    expect(response.instances).toMatchObject([{ sockets: [{ port, address: '127.0.0.1', waiting: 0 }] }]);
    const told = seen(broken, [{ kind: 'diagnostics', node: 'node01', response }]);
    expect(judged(told).causes).toMatchObject([{ kind: 'loopback-only' }]);
    await ask(told);
    expect(sent).toHaveBeenCalledTimes(1);
    monotonicMs += 10_000;
    sent.mockResolvedValueOnce({ ok: false, failure: FEW_SESSIONS, sent: false, durationMs: 0 });
    expect(await ask(told)).toEqual(response);
    expect(await ask(well)).toEqual({ instances: [], names: [] });
    expect(sent).toHaveBeenCalledTimes(2);
  },
);
