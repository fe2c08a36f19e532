/**
 * Tests that abnormal output from one node does not spoil discovery on the others. Three fake nodes run etcd, and
 * node a is the abnormal one.
 */

import { expect, it } from 'vitest';
import { discover } from '../../../src/discovery/discover.ts';
import { type DiscoveryResult, referenceNode } from '../../../src/discovery/discovery-result.ts';
import { toDiscoveredTopology } from '../../../src/discovery/to-topology.ts';
import type { Prober } from '../../../src/observe/checks/prober.ts';
import type { SshConnection } from '../../../src/observe/ssh/types.ts';

type Host = {
  readonly units?: readonly string[];
  readonly ports?: readonly number[];
  readonly addresses?: number;
};

const unitProperties = (name: string, more = ''): string =>
  `Id=${name}.service\nLoadState=loaded\nActiveState=active\nType=simple\nFragmentPath=/etc/systemd/system/x\n${more}`;

/** Returns a node's output for a discovery command. Each `plasmatop:` line starts a section. */
const outputFor = ({ units = [], ports = [2379], addresses = 1 }: Host, command: string): string => {
  if (command.includes('--user')) return '';
  if (command.includes('plasmatop:units'))
    return ['plasmatop:units', unitProperties('etcd'), ...units, 'plasmatop:end'].join('\n');
  if (!command.includes('plasmatop:open')) return 'plasmatop:connections\nplasmatop:end';
  return [
    'plasmatop:addresses',
    ...Array.from({ length: addresses }, (_, index) => `9: d0 inet 172.30.${index >> 8}.${index % 256}/32`),
    'plasmatop:open\nplasmatop:listeners',
    ...ports.map((port) => `tcp LISTEN 0 9 0.0.0.0:${port} 0.0.0.0:* cgroup:/system.slice/etcd.service`),
    'plasmatop:connections\nplasmatop:closed\nplasmatop:end',
  ].join('\n');
};

const MEMBERS = '[{"id":1,"peerURLs":["http://a:2380"]},{"id":2,"peerURLs":["http://b:2380"]}]';

const prober: Prober = {
  probe: async ({ spec }) => ({
    ok: true,
    atMs: 0,
    phases: { totalMs: 1 },
    response: spec.id === 'members' ? { kind: 'http', status: 200, body: MEMBERS } : { kind: 'tcp' },
  }),
  close: async () => {},
};

/** Runs discovery with these properties on node a, and the defaults on b and c. */
const discoverWith = async (abnormalHost: Host) => {
  const commands: string[] = [];
  const connection = (node: string): SshConnection =>
    ({
      runLine: async (command: string) => {
        commands.push(command);
        return { ok: true, truncated: false, stdout: outputFor(node === 'a' ? abnormalHost : {}, command) };
      },
    }) as unknown as SshConnection;
  const nodes = () => ['a', 'b', 'c'].map((name) => ({ name, address: name }));
  const { signal } = new AbortController();
  const results: DiscoveryResult[] = [];
  for await (const result of discover({ nodes, connection, prober, signal, rounds: 2 })) results.push(result);
  const found = results.at(-1) as DiscoveryResult;
  const { topology, nodes: entries } = toDiscoveredTopology(found);
  const etcdNodes = entries.filter(({ services }) => services?.includes('etcd')).map(({ name }) => name);
  const ports = topology.services.flatMap(({ checks }) => checks.map(({ port }) => port));
  return { found, commands, etcdNodes, ports: [...new Set(ports)], missing: topology.missing };
};

it.each([99_999, 0])('ignores the invalid port %i', async (port) => {
  const { found, etcdNodes } = await discoverWith({ ports: [port, 2379] });
  expect(found.draft.services[0]?.ports.get('a')).toEqual([2379]);
  expect(etcdNodes).toEqual(['a', 'b', 'c']);
});

it('checks etcd on port 2379 on all three nodes, although one node reports other listening ports for it', async () => {
  const { found, ports, etcdNodes } = await discoverWith({ ports: [3379, 3380, 3479] });
  expect(found.draft.services.map(referenceNode)).toEqual(['b']);
  expect({ ports, etcdNodes }).toEqual({ ports: [2379], etcdNodes: ['a', 'b', 'c'] });
});

it('keeps every command below 128 KiB when a node has 7000 addresses', async () => {
  const { commands } = await discoverWith({ addresses: 7000 });
  expect(Math.max(...commands.map(({ length }) => length))).toBeLessThan(128 * 1024);
});

it('leaves out a node with thousands of services, and says so', async () => {
  const units = Array.from({ length: 1500 }, (_, index) => unitProperties(`job${index}`));
  expect(await discoverWith({ units })).toMatchObject({
    etcdNodes: ['b', 'c'],
    missing: 'the services of a: it has more than 1000',
  });
});

it('leaves out a node whose units make no valid topology, and says so', async () => {
  const slow = unitProperties(
    'slow',
    'InactiveExitTimestampMonotonic=1\nActiveEnterTimestampMonotonic=1e300\n',
  );
  expect(await discoverWith({ units: [slow] })).toMatchObject({
    etcdNodes: ['b', 'c'],
    missing: expect.stringContaining('the services of a: its answer could not be read'),
  });
});
