/**
 * Tests the detection of slow requests from the socket timers of `ss`, and of blocked processes from /proc/locks,
 * with real sockets and file locks.
 */

import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { describe, expect, it, onTestFinished } from 'vitest';
import { measureFlows } from '../../../../src/analyse/flows.ts';
import { limitsBetween } from '../../../../src/analyse/limits.ts';
import { parseCgroupFiles, parseProcessGroups } from '../../../../src/observe/processes/limits.ts';
import { parseConnections } from '../../../../src/observe/sockets/connections.ts';
import { CONNECTIONS_PARTS } from '../../../../src/observe/sockets/tables.ts';
import { missingToolReason } from '../../../helpers/tool.ts';

/** Connects to a server that answers only `PING`, and exchanges one such message. */
const openConnection = async () => {
  const sockets: Socket[] = [];
  const server = createServer({ allowHalfOpen: true }, (socket) => {
    sockets.push(
      socket.on('error', () => {}).on('data', (data) => `${data}` === 'PING' && socket.write('PONG')),
    );
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  const client = connect({ port, host: '127.0.0.1' });
  onTestFinished(async () => {
    for (const socket of [client, ...sockets]) socket.destroy();
    await once(server.close(), 'close');
  });
  client.write('PING');
  await once(client, 'data');
  const [file = '', ...args] = CONNECTIONS_PARTS.connections[0] ?? [];
  const connections = () => {
    // The test does not run in a unit, so its sockets are given one.
    const lines = `${execFileSync(file, [...args, `( sport = :${port} or dport = :${port} )`])}`
      .replaceAll(' ino:', ' cgroup:/system.slice/app.service ino:')
      .split('\n');
    return parseConnections(lines, new Set([port]), () => false);
  };
  /**
   * Returns a timer of the client socket: the ms since its last send (lastsnd), receive (lastrcv) or ACK (lastack).
   */
  const timer = (name: 'lastsnd' | 'lastrcv' | 'lastack'): number =>
    connections().find(({ isIncoming }) => !isIncoming)?.info[name] ?? 0;
  const flowKinds = () =>
    measureFlows(connections())
      .map(({ kind }) => kind)
      .filter((kind) => !kind.endsWith('path'));
  return { client, sockets, timer, flowKinds };
};

describe.runIf(missingToolReason('ss') === undefined)('socket timers', () => {
  it('socket timers reveal a pending request, a slow response, and a client that gives up', async () => {
    const { client, sockets, timer, flowKinds } = await openConnection();
    await expect.poll(() => timer('lastrcv')).toBeGreaterThan(20);
    client.write('QUERY');
    await expect.poll(() => timer('lastsnd')).toBeGreaterThan(400);
    expect(flowKinds()).toEqual(['wait']);
    sockets[0]?.write('ROWS');
    await once(client, 'data');
    expect(flowKinds()).toEqual(['wait']);

    await expect.poll(() => timer('lastrcv')).toBeGreaterThan(20);
    client.write('QUERY');
    await expect.poll(() => timer('lastsnd')).toBeGreaterThan(1100);
    client.end();
    await expect.poll(flowKinds).toEqual(['abandoned']);
  });

  it('socket timers do not count a TCP keepalive as a pending request', async () => {
    const { client, timer, flowKinds } = await openConnection();
    client.setKeepAlive(true, 1000);
    await expect.poll(() => timer('lastrcv') - timer('lastack')).toBeGreaterThan(900);
    await expect.poll(flowKinds).toEqual([]);
  });
});

it.runIf(missingToolReason('flock') === undefined)(
  'names the holder of a file lock, unless it is in the same unit',
  async () => {
    const lock = () => spawn('flock', ['--no-fork', import.meta.filename, 'sh', '-c', 'echo; exec cat']);
    const holder = lock();
    await once(holder.stdout, 'data');
    const waiter = lock();
    onTestFinished(async () => {
      await Promise.all([waiter, holder].map((child) => child.kill() && once(child, 'close')));
    });
    const limitsWithHolderIn = (holderUnit: string) => {
      const reading = {
        processes: parseProcessGroups([
          `${holder.pid} S 0::/system.slice/${holderUnit}`,
          `${waiter.pid} S 0::/system.slice/app.service`,
        ]),
        locks: readFileSync('/proc/locks', 'utf8').split('\n'),
        files: parseCgroupFiles([]),
      };
      return limitsBetween(['app.service'], reading, reading);
    };
    await expect
      .poll(() => limitsWithHolderIn('backup.service'))
      .toEqual([{ unit: 'app.service', kind: 'lock', owner: 'backup.service', value: holder.pid }]);
    expect(limitsWithHolderIn('app.service')).toEqual([]);
  },
);
