/** Reads the pools of load balancers from configuration files, with a real shell, awk and resolver. */

import { expect, it } from 'vitest';
import { systemClock } from '../../../src/lib/clock.ts';
import { readPools } from '../../../src/observe/servers/pools.ts';
import { configuredNode, systemctlShowOutput, UNIT } from '../../helpers/configured-node.ts';

const serversOf = async (syntax: 'haproxy' | 'nginx', command: string, text: string) => {
  const node = configuredNode(systemctlShowOutput(command), { 'main.conf': text });
  const pools = await node.withEachAwk(
    async (shell) => (await readPools({ shell, clock: systemClock }, syntax, UNIT)).pools,
  );
  return pools?.flatMap(({ servers }) => servers);
};

const SERVERS = [
  { hosts: ['10.0.0.1'], ports: [8080], isDisabled: false, isBackup: false },
  { hosts: ['10.0.0.2'], isDisabled: true },
  {
    hosts: expect.arrayContaining(['localhost', expect.stringMatching(/^(?:127\.0\.0\.1|::1)$/u)]),
    isBackup: true,
  },
];

it('the pools of HAProxy mark disabled and backup servers, and resolve their names', async () => {
  const text = `listen web
  bind :80
  server a 10.0.0.1:8080 check
  server b 10.0.0.2:8080 check disabled
  server c localhost:8080 backup
`;
  expect(await serversOf('haproxy', '/usr/sbin/haproxy -f ROOT/main.conf', text)).toMatchObject(SERVERS);
});

it('the pools of nginx mark servers that are down or backups, and resolve their names', async () => {
  const text = `http {
  upstream web { server 10.0.0.1:8080; server 10.0.0.2:8080 down; server localhost:8080 backup; }
  server { listen 80; location / { proxy_pass http://web; } }
}
`;
  expect(await serversOf('nginx', '/usr/sbin/nginx -c ROOT/main.conf', text)).toMatchObject(SERVERS);
});

it('a configuration that cannot be read is not taken for one without pools', async () => {
  expect(await serversOf('haproxy', '/usr/sbin/haproxy -f ROOT/missing.conf', '')).toBeUndefined();
});
