/** Tests the reading of accept queues and of waiting connections, with the output of `ss` from Debian 12. */

import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { parseQueues, parseWaits, queuesCollector } from '../../../../src/observe/systemd/queues.ts';

/** Two PHP workers wait for a provider over TLS 1.3, while they hold idle connections to PgBouncer and Redis. */
const OUTGOING = readFileSync(new URL('../../../fixtures/traffic/ss-outgoing.out', import.meta.url), 'utf8');

it('tells connections that wait for an answer from idle ones', () => {
  expect(parseWaits(OUTGOING.split('\n'), (host) => !host.startsWith('10.'))).toEqual([
    { unit: 'php8.2-fpm.service', host: '203.0.113.10', port: 443, count: 2, isConnecting: false },
    { unit: 'haproxy.service', host: '10.77.0.12', port: 8080, count: 2, isConnecting: false },
  ]);
});

it('finds the queues of watched units on ports and on Unix sockets', () => {
  const lines = [
    'u_str LISTEN 21     4096   /run/php/php8.2-fpm.sock 8425520       * 0 <-> ino:146 dev:0/103 peers:',
    'u_str LISTEN 3      4096   /run/dbus/system_bus_socket 8424243    * 0 <-> ino:111 dev:0/103 peers:',
    'u_dgr UNCONN 768    0      /run/nginx/log 8424439                 * 0 -->',
    'tcp   LISTEN 0      511    0.0.0.0:8080    0.0.0.0:* ino:8424390 sk:2cdf0 cgroup:/system.slice/nginx.service <->',
    'tcp   LISTEN 4      128    0.0.0.0:8000    0.0.0.0:* ino:8424391 sk:2cdf1 cgroup:/system.slice/api.socket <->',
  ];
  expect(parseQueues(lines, ['nginx.service', 'php8.2-fpm.service', 'api.service'])).toEqual([
    { unit: 'api.service', socket: '8000', length: 4 },
    { unit: 'php8.2-fpm.service', socket: '/run/php/php8.2-fpm.sock', length: 21 },
  ]);
});

it('keeps its full speed on a calm node while any node of the cluster serves real requests', () => {
  const maySlowDownAt = (perSecond: number) =>
    queuesCollector.maySlowDown?.(new Map(), {
      facts: { traffic: new Map([['node02', [{ perSecond }]]]) },
    } as never);
  expect([0, 0.2].map(maySlowDownAt)).toEqual([true, false]);
});
