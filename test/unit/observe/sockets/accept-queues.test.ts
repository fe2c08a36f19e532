/** Tests the reading of accept queues, with the output of `ss` from Debian 12. */

import { expect, it } from 'vitest';
import { newNodeAnalysis } from '../../../../src/analyse/analyse.ts';
import { queuesCollector, queuesOf } from '../../../../src/observe/sockets/accept-queues.ts';
import { parseListeners } from '../../../../src/observe/sockets/tables.ts';

it('finds the non-empty accept queues of watched units on ports and on Unix sockets', () => {
  const lines = [
    'u_str LISTEN 21     4096   /run/php/php8.2-fpm.sock 8425520       * 0 <-> ino:146 dev:0/103 peers:',
    'u_str LISTEN 3      4096   /run/dbus/system_bus_socket 8424243    * 0 <-> ino:111 dev:0/103 peers:',
    'u_dgr UNCONN 768    0      /run/nginx/log 8424439                 * 0 -->',
    'tcp   LISTEN 0      511    0.0.0.0:8080    0.0.0.0:* ino:8424390 sk:2cdf0 cgroup:/system.slice/nginx.service <->',
    'tcp   LISTEN 4      128    0.0.0.0:8000    0.0.0.0:* ino:8424391 sk:2cdf1 cgroup:/system.slice/api.socket <->',
  ];
  expect(queuesOf(parseListeners(lines), ['nginx.service', 'php8.2-fpm.service', 'api.service'])).toEqual([
    { unit: 'api.service', socket: '8000', length: 4 },
    { unit: 'php8.2-fpm.service', socket: '/run/php/php8.2-fpm.sock', length: 21 },
  ]);
});

it('the polling interval for accept queues may grow while the cluster is idle, but not while any node serves requests', () => {
  const maySlowDownAt = (perSecond: number) =>
    queuesCollector.maySlowDown?.(undefined, {
      analysis: newNodeAnalysis(),
      cluster: {
        facts: { traffic: new Map([['node02', [{ perSecond }]]]) },
      } as never,
    });
  expect([0, 0.2].map(maySlowDownAt)).toEqual([true, false]);
});
