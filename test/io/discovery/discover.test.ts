/** Finds a cluster in answers that change while it is asked. */
import { expect, it } from 'vitest';
import { discover } from '../../../src/discovery/discover.ts';
import type { DiscoveryResult } from '../../../src/discovery/discovery-result.ts';
import { systemClock } from '../../../src/lib/clock.ts';
import { createProber } from '../../../src/observe/checks/prober.ts';
import type { SshConnection } from '../../../src/observe/ssh/types.ts';

const UNITS = ['haproxy', 'mariadb'].map((name) =>
  [`Id=${name}.service`, 'LoadState=loaded', 'ActiveState=active', 'Type=notify', ''].join('\n'),
);

it('finds what a load balancer checks also if it has checked nothing before the first look', async () => {
  const looks = new Map<string, number>();
  const answer = (node: string, question: string): string => {
    if (question.includes('--user')) return '';
    if (question.includes('plasmatop:units'))
      return ['plasmatop:units', ...UNITS, 'plasmatop:end'].join('\n');
    if (!question.includes('plasmatop:open')) return 'plasmatop:connections\nplasmatop:end';
    const look = (looks.get(node) ?? 0) + 1;
    looks.set(node, look);
    const closed = [1, 2, 3].map((index) => `0 0 10.0.0.1:${40_000 + index} 10.0.0.2:3306`);
    return [
      ...['plasmatop:addresses', 'plasmatop:open', 'plasmatop:listeners'],
      'tcp LISTEN 0 9 0.0.0.0:3306 0.0.0.0:* cgroup:/system.slice/mariadb.service',
      ...['plasmatop:connections', 'plasmatop:closed'],
      ...(node === 'a' && look > 1 ? closed : []),
      'plasmatop:end',
    ].join('\n');
  };
  const linkTo = (node: string): SshConnection =>
    ({
      state: () => ({ state: 'up' }),
      isIndirect: async () => false,
      forward: async () => ({ ok: false, failure: { kind: 'refused', detail: 'refused', remedy: '' } }),
      runLine: async (question: string) => ({ ok: true, truncated: false, stdout: answer(node, question) }),
    }) as unknown as SshConnection;
  const prober = createProber({
    ...{ tls: { insecure: false }, timeoutMs: 100, clock: systemClock, random: Math.random },
    connection: linkTo,
  });
  const nodes = [
    { name: 'a', address: '10.0.0.1' },
    { name: 'b', address: '10.0.0.2' },
  ];
  const { signal } = new AbortController();
  const needs: (readonly string[])[] = [];
  for await (const { draft } of discover({
    nodes: () => nodes,
    connection: linkTo,
    prober,
    signal,
    rounds: 6,
  }) as AsyncGenerator<DiscoveryResult>)
    needs.push([...(draft.services.find(({ name }) => name === 'haproxy')?.needs.keys() ?? [])]);
  await prober.close();
  expect(needs[1]).toEqual([]);
  expect(needs.at(-1)).toEqual(['mariadb']);
});
