/** Tests discovery and the accept queues with a real port whose process accepts nothing, and the real `ss`. */
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { connect } from 'node:net';
import { describe, expect, it, onTestFinished } from 'vitest';
import { discover } from '../../../src/discovery/discover.ts';
import type { DiscoveryResult } from '../../../src/discovery/discovery-result.ts';
import { systemClock } from '../../../src/lib/clock.ts';
import { createProber } from '../../../src/observe/checks/prober.ts';
import { linesOf, partsLine } from '../../../src/observe/collect/parts.ts';
import { queuesCollector } from '../../../src/observe/sockets/accept-queues.ts';
import { LISTENING_PARTS } from '../../../src/observe/sockets/tables.ts';
import { ABANDONED_COMMAND, queueContentOf } from '../../../src/observe/sockets/unused-ports.ts';
import type { SshConnection } from '../../../src/observe/ssh/types.ts';
import { collectorOn } from '../../helpers/collector.ts';
import { missingToolReason } from '../../helpers/tool.ts';
import { topologyFromYaml } from '../../unit/diagnose/shop.ts';
import { makeUnit } from '../../unit/diagnose/world.ts';
import { serveHttpStatus } from './serve.ts';

/** A program that listens, prints its port, and then blocks without ever accepting a connection. */
const NEVER_ACCEPT_SCRIPT = `const server = require('net').createServer().listen(0, '127.0.0.1', () => {
  require('fs').writeSync(1, String(server.address().port));
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0);
});`;
const CGROUP = 'cgroup:/system.slice/importer.service';

const startBlockedListener = async (): Promise<number> => {
  const child = spawn(process.execPath, ['-e', NEVER_ACCEPT_SCRIPT], { stdio: ['ignore', 'pipe', 'ignore'] });
  const ended = once(child, 'exit');
  onTestFinished(async () => void (child.kill('SIGKILL') && (await ended)));
  return Number(String(await once(child.stdout, 'data')));
};

const shell = (line: string): string => execFileSync('sh', ['-c', line], { encoding: 'utf8' });
const queueLength = (port: number): number => Number(shell(`ss -Hltn sport :${port}`).split(/\s+/u)[1]);

/** A node on which the port belongs to importer.service. `ss` is real, apart from the unit that it names. */
const nodeWith = (port: number, closed = ''): SshConnection => {
  const outputFor = (line: string): string => {
    if (line.startsWith('ss ') || line === partsLine(LISTENING_PARTS))
      return shell(
        `{ ${line}; } | grep -e '^plasmatop:' -e ':${port} ' | sed '/^plasmatop:/b; s|cgroup:[^ ]*||; s|$| ${CGROUP}|'`,
      );
    if (line.includes('--user')) return '';
    if (line.includes('plasmatop:units'))
      return 'plasmatop:units\nId=importer.service\nLoadState=loaded\nActiveState=active\nType=simple\n\nplasmatop:end';
    const listener = `tcp LISTEN 0 9 0.0.0.0:${port} 0.0.0.0:* ${CGROUP}`;
    return `plasmatop:addresses\nplasmatop:open\nplasmatop:listeners\n${listener}\nplasmatop:connections\nplasmatop:closed\n${closed}plasmatop:end`;
  };
  const runLine = async (line: string) => ({ ok: true, exitCode: 0, stderr: '', stdout: outputFor(line) });
  const run = (command: readonly string[]) => runLine(command.join(' '));
  return { state: () => ({ state: 'up' }), runLine, run } as unknown as SshConnection;
};

/** `closed` holds the lines of `ss` for the connections that the node has just closed. */
const discoveredChecks = async (port: number, closed = '') => {
  const prober = createProber({
    tls: { insecure: false },
    timeoutMs: 5000,
    clock: systemClock,
    random: Math.random,
  });
  const { signal } = new AbortController();
  const nodes = () => [{ name: 'a', address: '127.0.0.1' }];
  let last: DiscoveryResult | undefined;
  for await (const found of discover({
    nodes,
    connection: () => nodeWith(port, closed),
    prober,
    signal,
    rounds: 1,
  }))
    last = found;
  await prober.close();
  return last?.checks.get('importer');
};

/** Returns the accept queues that the collector reports as stuck. `checks` is YAML for the service. */
const reportedQueues = (port: number, checks = '') => {
  const topology = topologyFromYaml(
    `{ name: c, services: [{ name: importer, unit: importer.service, ${checks} }] }`,
  );
  const snapshot = { atMs: 0, units: [makeUnit('importer')] };
  let nowMs = 0;
  const clock = { ...systemClock, now: () => (nowMs += 10_000) };
  return collectorOn(queuesCollector, nodeWith(port), { topology, snapshot, clock })();
};

const connectClient = async (port: number) => {
  const socket = connect(port, '127.0.0.1').on('error', () => {});
  onTestFinished(() => void socket.destroy());
  await once(socket, 'connect');
  return socket;
};

describe.skipIf(missingToolReason('ss') !== undefined)('a port that accepts no connections', () => {
  it('three discoveries probe a never-accepting port once and disable its check, and the queued probe is not reported as a client', async () => {
    const port = await startBlockedListener();
    for (let runs = 0; runs < 3; runs += 1)
      expect(await discoveredChecks(port)).toMatchObject([{ isOff: true, check: { port } }]);
    expect([queueLength(port), await reportedQueues(port)]).toEqual([1, []]);
  });

  it('discovery checks a never-accepting port that has just served a client', async () => {
    const port = await startBlockedListener();
    const checks = await discoveredChecks(port, `0 0 127.0.0.1:${port} 127.0.0.1:50000\n`);
    expect(checks?.map(({ isOff }) => isOff)).toEqual([undefined]);
  });

  it('discovery chooses an HTTP check for a port that accepts connections and serves /health', async () => {
    const port = await serveHttpStatus((path) => (path === '/health' ? 200 : 404));
    expect(await discoveredChecks(port)).toMatchObject([{ check: { kind: 'http', path: '/health' } }]);
  });

  it('the accept queue of a never-accepting port is reported while a client waits, and after the client sends a request and disconnects', async () => {
    const port = await startBlockedListener();
    await discoveredChecks(port);
    const waiting = await connectClient(port);
    expect(await reportedQueues(port)).toMatchObject([{ length: 2 }]);
    await once(waiting.end('GET / HTTP/1.0\r\n\r\n'), 'finish');
    expect(await reportedQueues(port)).toMatchObject([{ length: 2 }]);
  });

  it('when clients are queued at a never-accepting port, a second discovery adds no probe to the accept queue', async () => {
    const port = await startBlockedListener();
    await discoveredChecks(port);
    await connectClient(port);
    await once((await connectClient(port)).end('GET / HTTP/1.0\r\n\r\n'), 'finish');
    expect(await discoveredChecks(port)).toMatchObject([{ isOff: true, check: { port } }]);
    expect(await reportedQueues(port)).toMatchObject([{ length: 3 }]);
  });

  it('after many clients leave a never-accepting port without sending data, the accept queue is reported and discovery enables the check', async () => {
    const port = await startBlockedListener();
    for (let clients = 0; clients < 4; clients += 1) await once((await connectClient(port)).end(), 'finish');
    expect(await reportedQueues(port)).toMatchObject([{ length: 4 }]);
    for (let clients = 0; clients < 2; clients += 1) await once((await connectClient(port)).end(), 'finish');
    expect((await discoveredChecks(port))?.map(({ isOff }) => isOff)).toEqual([undefined]);
  });

  it('when a never-accepting port has a TCP check, an accept queue with a single empty, closed connection is reported as stuck', async () => {
    const port = await startBlockedListener();
    (await connectClient(port)).end();
    await expect.poll(() => queueContentOf(linesOf(shell(ABANDONED_COMMAND.join(' '))), port)).toBe('probes');
    const checks = `checks: [{ id: port, kind: tcp, port: ${port} }]`;
    expect(await reportedQueues(port, checks)).toMatchObject([{ length: 1 }]);
  });
});
