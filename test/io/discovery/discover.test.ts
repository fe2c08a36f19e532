/**
 * Tests discovery over several rounds on two fake nodes. Connections from HAProxy to MariaDB appear only from the
 * second socket listing on.
 */

import { expect, it } from 'vitest';
import { discover } from '../../../src/discovery/discover.ts';
import type { DiscoveryResult } from '../../../src/discovery/discovery-result.ts';
import { systemClock } from '../../../src/lib/clock.ts';
import { createProber } from '../../../src/observe/checks/prober.ts';
import type { SshConnection } from '../../../src/observe/ssh/types.ts';

const UNITS = ['haproxy', 'mariadb'].map((name) =>
  [`Id=${name}.service`, 'LoadState=loaded', 'ActiveState=active', 'Type=notify', ''].join('\n'),
);

it('finds the backend of a load balancer even if the connections to it are missing from the first socket listing', async () => {
  const listingsByNode = new Map<string, number>();
  /** Returns a node's output for a discovery command. Each `plasmatop:` line starts a section. */
  const outputFor = (node: string, command: string): string => {
    if (command.includes('--user')) return '';
    if (command.includes('plasmatop:units')) return ['plasmatop:units', ...UNITS, 'plasmatop:end'].join('\n');
    if (!command.includes('plasmatop:open')) return 'plasmatop:connections\nplasmatop:end';
    const listingCount = (listingsByNode.get(node) ?? 0) + 1;
    listingsByNode.set(node, listingCount);
    const closed = [1, 2, 3].map((index) => `0 0 10.0.0.1:${40_000 + index} 10.0.0.2:3306`);
    return [
      ...['plasmatop:addresses', 'plasmatop:open', 'plasmatop:listeners'],
      'tcp LISTEN 0 9 0.0.0.0:3306 0.0.0.0:* cgroup:/system.slice/mariadb.service',
      ...['plasmatop:connections', 'plasmatop:closed'],
      ...(node === 'a' && listingCount > 1 ? closed : []),
      'plasmatop:end',
    ].join('\n');
  };
  const connectionTo = (node: string): SshConnection =>
    ({
      state: () => ({ state: 'up' }),
      isIndirect: async () => false,
      forward: async () => ({ ok: false, failure: { kind: 'refused', detail: 'refused', remedy: '' } }),
      runLine: async (command: string) => ({ ok: true, truncated: false, stdout: outputFor(node, command) }),
    }) as unknown as SshConnection;
  const prober = createProber({
    ...{ tls: { insecure: false }, timeoutMs: 100, clock: systemClock, random: Math.random },
    connection: connectionTo,
  });
  const nodes = [
    { name: 'a', address: '10.0.0.1' },
    { name: 'b', address: '10.0.0.2' },
  ];
  const { signal } = new AbortController();
  const needsPerRound: (readonly string[])[] = [];
  for await (const { draft } of discover({
    nodes: () => nodes,
    connection: connectionTo,
    prober,
    signal,
    rounds: 6,
  }) as AsyncGenerator<DiscoveryResult>)
    needsPerRound.push([...(draft.services.find(({ name }) => name === 'haproxy')?.needs.keys() ?? [])]);
  await prober.close();
  expect(needsPerRound[1]).toEqual([]);
  expect(needsPerRound.at(-1)).toEqual(['mariadb']);
});
